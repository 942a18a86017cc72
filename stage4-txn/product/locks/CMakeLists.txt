# This folder implements server/locking.h. stage4_locks needs no network.
tinykv_library(stage4_locks
  SOURCES
    check_primary.cc
    command_storage.cc
    key_hash.cc
    lock_keys.cc
    lock_messages.cc
    lock_waits.cc
    locking_handlers.cc
    prewrite_keys.cc
    read_view.cc
    release_keys.cc
    resolve_keys.cc
    tikv_reads.cc
    tikv_writes.cc
  DEPENDS stage3_deadlocks stage4_txn
  SPEED hot)
tinykv_library(stage4_locking
  SOURCES deadlock_client.cc locking.cc
  DEPENDS care_proto stage2_raftstore stage4_locks stage4_tikv stage4_verified)

tinykv_test(stage4_locks_test
  SOURCES lock_keys_test.cc lock_outcomes_test.cc lock_waits_test.cc locking_handlers_test.cc tikv_reads_test.cc
    tikv_writes_test.cc
  DEPENDS stage4_locks stage4_verified model_storage sim
  LABELS stage4)
