# This folder completes the C++ library. It implements common/client/shortcuts.h and common/client/txn/locking.h.
tinykv_extend(common_client SOURCES call_stream.cc region_lookup.cc shortcuts.cc)
tinykv_extend(common_txn
  SOURCES async_commit.cc locking.cc pessimistic_locks.cc range_calls.cc range_set.cc reservation.cc serializable_commit.cc)

tinykv_test(shortcuts_test
  SOURCES expiry_test.cc shortcuts_test.cc
  DEPENDS common_client common_server common_toy_store sim LABELS common)

# This test runs the library against the locks of a store.
tinykv_test(client_locks_test
  SOURCES client_locks_test.cc client_reservations_test.cc crowd_test.cc read_and_lock_test.cc
  DEPENDS database_large_data database_locks database_serializable model_storage txn_clients
  LABELS stage4 slow)
