# This folder implements txn/extras/serializable_extension.h.
tinykv_library(stage4_serializable
  SOURCES changed_reads.cc reservations.cc serializable_calls.cc
  DEPENDS common_txn stage2_raftstore stage4_ranges)
