# This folder implements db/planner.h for the servers of the product.
tinykv_library(lsm_product
  SOURCES early_merges.cc merges.cc output_size.cc scan_watch.cc sweep.cc tiered_picker.cc tiered_planner.cc
  DEPENDS lsm
  SPEED hot)
tinykv_test(lsm_product_test SOURCES tiered_planner_test.cc DEPENDS lsm_product sim LABELS lsm)
