# This folder has simple stand-ins for parts of the servers.
tinykv_library(common_toy_store
  SOURCES toy_regions.cc toy_scheduler.cc toy_store.cc
  DEPENDS common_storage common_region_routes cluster_stub_proto
  SPEED cold)

tinykv_library(stage3_fake_cluster SOURCES fake_cluster.cc DEPENDS stage3_scheduler)
tinykv_test(fake_cluster_test SOURCES fake_cluster_test.cc DEPENDS stage3_fake_cluster LABELS stage3)
