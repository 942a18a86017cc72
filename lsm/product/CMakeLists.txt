# This folder implements db/planner.h for the servers of the product. Hand-outs lack it.
tinykv_library(lsm_extras
  SOURCES merges.cc output_size.cc scan_watch.cc sweep.cc tiered_picker.cc tiered_planner.cc
  DEPENDS lsm
  SPEED hot)
tinykv_test(lsm_extras_test SOURCES tiered_planner_test.cc DEPENDS lsm_extras sim LABELS lsm)
