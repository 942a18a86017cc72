# These tests run the client library against the locks and raw keys of the product.
tinykv_test(mixed_clients_test
  SOURCES locking_extension.cc mixed_clients.cc mixed_clients_test.cc
  DEPENDS stage3_checks stage4_locks tinykv_raw_key_space txn_cluster
  LABELS simulation
  SPEED warm)
tinykv_test(client_locks_test
  SOURCES client_locks_test.cc
  DEPENDS model_storage stage4_locks txn_clients
  LABELS stage4)
