# These simulations test what only the product has.
tinykv_test(mistakes_test
  SOURCES checked_store.cc learners_test.cc merges_test.cc mistakes_test.cc mistakes_world.cc
          mistakes_world_operator.cc
  DEPENDS regions_world stage3_care txn_cluster
  LABELS simulation
  SPEED warm)
