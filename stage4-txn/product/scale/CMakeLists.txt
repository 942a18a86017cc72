# This folder has what a store needs for gigabytes.
tinykv_library(stage4_scale
  SOURCES changed_keys.cc ingesting_storage.cc large_data.cc packed_pairs.cc unchanged_regions.cc
  DEPENDS care_proto stage2_raftstore stage4_ranges stage4_verified)

tinykv_test(stage4_scale_test
  SOURCES changed_keys_test.cc unchanged_regions_test.cc
  DEPENDS stage4_scale model_storage sim
  LABELS stage4)
