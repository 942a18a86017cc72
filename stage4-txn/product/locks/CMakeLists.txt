# This folder implements txn/extras/lock_extension.h. stage4_locks needs no network.
tinykv_library(stage4_locks
  SOURCES handovers.cc key_hash.cc lock_keys.cc lock_waits.cc memory_locks.cc pessimistic_locks.cc prewrite_key.cc
    unlock_keys.cc
  DEPENDS common_txn stage3_deadlocks stage4_tikv
  SPEED hot)
tinykv_library(stage4_locking SOURCES store_locks.cc DEPENDS care_proto stage2_raftstore stage3_caller stage4_locks)

tinykv_test(stage4_locks_test
  SOURCES handovers_test.cc lock_keys_test.cc lock_outcomes_test.cc lock_waits_test.cc own_protocol_test.cc
    tikv_reads_test.cc tikv_writes_test.cc
  DEPENDS stage4_locks stage4_verified model_storage sim
  LABELS stage4)
