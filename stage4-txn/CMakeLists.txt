# Stage 4 adds transactions. stage4_mvcc keeps several versions of each key.
tinykv_library(stage4_mvcc
  SOURCES
    txn/extras/garbage.cc
    mvcc/mvcc_reader.cc
    mvcc/mvcc_reader_locks.cc
    mvcc/mvcc_scanner.cc
    mvcc/mvcc_writer.cc
    mvcc/scan_range.cc
    mvcc/scanners.cc
    mvcc/version_cursor.cc
  DEPENDS common_storage
  SPEED hot)

# stage4_txn handles the requests of transactions on any Storage.
tinykv_library(stage4_txn
  SOURCES
    txn/extras/changes.cc
    txn/extras/check_primary.cc
    txn/check_status.cc
    txn/extras/collect_garbage.cc
    txn/extras/collected_storage.cc
    txn/command_runner.cc
    txn/extras/command_storage.cc
    txn/commands.cc
    txn/commit.cc
    txn/extras/committed.cc
    txn/get.cc
    txn/extras/heart_beat.cc
    txn/key_errors.cc
    txn/latches.cc
    txn/extras/one_phase.cc
    txn/extras/pending_commits.cc
    txn/prewrite.cc
    txn/extras/prewrite_steps.cc
    txn/extras/prewriter.cc
    txn/extras/resolve_storage.cc
    txn/extras/read_view.cc
    txn/extras/leader_writes.cc
    txn/resolve_lock.cc
    txn/roll_back.cc
    txn/scan.cc
    txn/extras/timestamp_limit.cc
    txn/txn_handlers.cc
    txn/extras/write_edits.cc
  DEPENDS stage4_mvcc common_server
  SPEED hot)

tinykv_test(stage4_txn_test
  SOURCES
    txn/extras/garbage_test.cc
    txn/extras/collect_garbage_test.cc
    txn/key_limit_test.cc
    txn/latches_test.cc
    txn/extras/leader_writes_test.cc
    txn/extras/pending_commits_test.cc
    txn/read_size_test.cc
    txn/extras/timestamp_limit_test.cc
  DEPENDS stage4_txn model_storage sim sim_store
  LABELS stage4)

# With some solutions, the large coroutines of stage4_txn cause this false warning even without AddressSanitizer.
# See common/cmake/tinykv.cmake.
target_compile_options(stage4_txn PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

# common_sql reads and writes the rows of a SQL layer.
tinykv_library(common_sql
  SOURCES coprocessor/rows/column.cc coprocessor/rows/datum.cc coprocessor/rows/row_format.cc
  DEPENDS common_base cluster_proto)

# stage4_coprocessor processes rows for a SQL layer.
tinykv_library(stage4_coprocessor
  SOURCES
    coprocessor/aggregation.cc
    coprocessor/analysis.cc
    coprocessor/coprocessor.cc
    coprocessor/expression.cc
    coprocessor/filter.cc
    coprocessor/functions.cc
    coprocessor/histogram.cc
    coprocessor/pipeline.cc
    coprocessor/producers.cc
    coprocessor/query.cc
    coprocessor/result.cc
    coprocessor/row_source.cc
    coprocessor/top_n.cc
  DEPENDS common_sql stage4_txn)

# stage4_verified handles the requests for which a store must ask other regions.
tinykv_library(stage4_verified SOURCES server/verified_calls.cc DEPENDS common_txn stage4_txn)

# stage4-server is the server program.
tinykv_library(stage4_program
  SOURCES server/call_table.cc server/garbage_collector.cc server/stage4_program.cc
  DEPENDS stage4_verified stage4_coprocessor stage3_scheduler_program)
tinykv_server(stage4-server SOURCES server/main.cc DEPENDS stage4_program COURSE)

tinykv_test(txn_ctl_test
  SOURCES server/check_ctl_test.cc server/txn_ctl_test.cc
  DEPENDS child_process common_client common_server common_toy_store PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="stage4-server"
  RUNS tinykv-ctl stage4-server
  LABELS server)
