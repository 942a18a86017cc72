# This test adds the product's learners, ingested tables and merges to the regions of the course.
tinykv_test(product_regions_test
  SOURCES learners_test.cc merges_test.cc
  DEPENDS regions_world stage3_care txn_cluster
  LABELS simulation
  SPEED warm)
