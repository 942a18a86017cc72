# common_txn runs transactions on a cluster.
tinykv_library(common_txn
  SOURCES
    background.cc
    blocking.cc
    change_backlog.cc
    change_stream.cc
    collect_garbage.cc
    commit.cc
    committer.cc
    database.cc
    grpc_cluster.cc
    lock_resolver.cc
    one_phase.cc
    resolve.cc
    retries.cc
    run.cc
    run_scope.cc
    services.cc
    snapshot.cc
    timed_operation.cc
    timestamp_client.cc
    timestamp_stream.cc
    transaction.cc
    turns.cc
    txn_loader.cc
    txn_status.cc
  DEPENDS common_client)
if(NOT TINYKV_HAS_DATABASE)
  tinykv_extend(common_txn SOURCES no_locking.cc)
endif()

tinykv_test(common_txn_test SOURCES overload_test.cc turns_test.cc DEPENDS common_txn sim LABELS common)
