# This folder lets the leaders of regions answer reads by themselves, without trusting their clocks.
tinykv_library(stage4_leases SOURCES timestamp_leases.cc DEPENDS stage2_raftstore stage4_txn)

tinykv_test(stage4_leases_test
  SOURCES timestamp_leases_test.cc
  DEPENDS model_storage sim stage4_leases
  LABELS stage4)
