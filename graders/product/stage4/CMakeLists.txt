# This test runs the client library against the locks of the product.
tinykv_test(client_locks_test
  SOURCES client_locks_test.cc client_reservations_test.cc read_and_lock_test.cc
  DEPENDS model_storage stage4_locks stage4_scale stage4_serializable txn_clients
  LABELS stage4)
