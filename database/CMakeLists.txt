# This folder has what the finished database adds to the course, with one folder for each feature, and its programs.

# ---- the engine ----

tinykv_library(lsm_planner
  SOURCES compaction/early_merges.cc compaction/merges.cc compaction/output_size.cc compaction/scan_watch.cc
    compaction/sweep.cc compaction/tiered_picker.cc compaction/tiered_planner.cc
  DEPENDS lsm
  SPEED hot)
tinykv_test(tiered_planner_test SOURCES compaction/tiered_planner_test.cc DEPENDS lsm_planner sim LABELS lsm)
if(TARGET lsm_programs)
  tinykv_test(lsm_planner_test SOURCES compaction/planner_test.cc DEPENDS lsm_planner lsm_programs LABELS lsm threads slow)
endif()

if(NOT TINYKV_WITH_GRPC)
  return()
endif()

add_subdirectory(proto)
add_subdirectory(client)

# ---- TiKV's protocol ----

tinykv_library(tikv_raw SOURCES tikv/batch_commands.cc tikv/raw_calls.cc tikv/tikv_service.cc DEPENDS stage3_raw)
tinykv_test(tikv_raw_test SOURCES tikv/tikv_service_test.cc DEPENDS tikv_raw model_storage sim LABELS stage3)
tinykv_library(database_scan SOURCES txn/large_data/direct_scan.cc DEPENDS stage4_txn SPEED hot)
tinykv_library(tikv_txn
  SOURCES tikv/lock_messages.cc tikv/tikv_locks.cc tikv/tikv_reads.cc tikv/tikv_writes.cc
  DEPENDS database_scan lock_proto
  SPEED hot)
tinykv_test(tikv_txn_test SOURCES tikv/tikv_calls_test.cc DEPENDS tikv_txn model_storage sim LABELS stage4)

# ---- what the scheduler and all stores add to stage 3 ----

tinykv_library(cluster_caller SOURCES client/cluster_caller.cc DEPENDS range_proto common_client)
tinykv_library(database_holds
  SOURCES history/deleted_ranges.cc history/holds.cc
  DEPENDS range_proto stage3_scheduler_service)
tinykv_library(database_services
  SOURCES history/history_service.cc placement/placement_service.cc placement/split_region.cc
    tikv/store_calls.cc
  DEPENDS cluster_caller database_holds stage3_region_changes tikv_raw)
tinykv_test(database_holds_test
  SOURCES client/cluster_caller_test.cc history/deleted_ranges_test.cc history/holds_test.cc
  DEPENDS common_server cluster_caller database_holds
  LABELS stage3)

# tinykv-ctl needs only this library.
tinykv_library(database_recovery
  SOURCES
    check_in/orphans.cc
    health/causes.cc
    health/diagnosis.cc
    health/symptoms.cc
    regions/ingestion/ingest.cc
    regions/merges/merge_command.cc
    recovery/rebuild_plan.cc
    recovery/rebuild_store.cc
  DEPENDS care_proto common_client stage3_raftstore stage3_scheduler)
tinykv_library(database_checks
  SOURCES
    regions/learners/learners.cc
    regions/merges/merge_policy.cc
    regions/merges/merges.cc
    placement/load_plan.cc
    placement/load_policy.cc
    placement/store_groups.cc
    check_in/record_file.cc
    check_in/registrar.cc
    check_in/roster.cc
    check_in/store_check.cc
    health/agreed_clock.cc
  DEPENDS database_holds database_recovery stage3_scheduler_service common_server)
tinykv_library(database_deadlocks
  SOURCES txn/deadlocks/deadlock_service.cc txn/deadlocks/wait_graph.cc
  DEPENDS common_server lock_proto)
# database_hooks implements stage3-multiraft/server/hooks.h.
tinykv_library(database_hooks
  SOURCES
    server/store_hooks.cc
    check_in/first_start.cc
    check_in/scheduler_probe.cc
    health/facts.cc
    health/findings_board.cc
    health/health_watch.cc
    health/neighbours.cc
    health/self_check.cc
    health/waits.cc
    placement/load_board.cc
    placement/load_meter.cc
    placement/load_reporter.cc
    placement/load_service.cc
    raw/raw_port.cc
    server/scheduler_hooks.cc
  DEPENDS common_txn database_checks database_deadlocks database_services lsm_planner stage3_scheduler_program)
tinykv_test(database_hooks_test
  SOURCES
    regions/merges/merge_policy_test.cc
    placement/load_policy_test.cc
    recovery/rebuild_plan_test.cc
    check_in/first_start_test.cc
    check_in/orphans_test.cc
    check_in/record_file_test.cc
    check_in/roster_test.cc
    check_in/store_check_test.cc
    health/agreed_clock_test.cc
    health/diagnosis_test.cc
    health/facts_test.cc
    health/waits_test.cc
    placement/load_test.cc
  DEPENDS database_hooks sim
  LABELS stage3)
# This test adds learners, ingested tables and merges to the simulated regions of the course.
tinykv_test(database_regions_test
  SOURCES regions/learners/learners_test.cc regions/merges/merges_test.cc
  DEPENDS database_hooks regions_world txn_cluster
  LABELS simulation slow
  SPEED warm)

# ---- what a store adds to stage 4 ----

# database_locks implements stage4-txn/txn/extras/lock_extension.h, and needs no network.
tinykv_library(database_locks
  SOURCES txn/locks/handovers.cc txn/locks/key_hash.cc txn/locks/lock_keys.cc txn/locks/lock_waits.cc
    txn/locks/memory_locks.cc txn/locks/pessimistic_locks.cc txn/locks/prewrite_key.cc txn/locks/unlock_keys.cc
  DEPENDS common_txn database_deadlocks tikv_txn
  SPEED hot)
tinykv_test(database_locks_test
  SOURCES txn/locks/confirmation_test.cc
    txn/locks/handovers_test.cc txn/locks/lock_keys_test.cc txn/locks/lock_outcomes_test.cc
    txn/locks/lock_waits_test.cc txn/locks/own_protocol_test.cc txn/locks/tikv_reads_test.cc txn/locks/tikv_writes_test.cc
  DEPENDS database_locks stage4_verified model_storage sim
  LABELS stage4)

tinykv_library(database_async
  SOURCES txn/async_commit/async_commits.cc txn/async_commit/async_prewrite.cc
  DEPENDS common_txn tikv_txn)
tinykv_test(database_async_test
  SOURCES txn/async_commit/async_client_test.cc txn/async_commit/async_commits_test.cc
  DEPENDS database_async database_locks stage4_verified model_storage sim
  LABELS stage4)

# database_history deletes ranges of transactional keys, and guards readers against all changes of old versions.
tinykv_library(database_history
  SOURCES history/erase_versions.cc history/guarded_reads.cc history/history_calls.cc history/history_guard.cc
    history/range_deleter.cc
  DEPENDS lock_proto database_services stage4_verified)
tinykv_test(database_history_test
  SOURCES history/range_calls_test.cc txn/serializable/serializable_test.cc
  DEPENDS child_process common_txn cluster_caller
  RUNS stage4-server tinykv-dev tinyscheduler-server
  LABELS server)

tinykv_library(database_serializable
  SOURCES txn/serializable/changed_reads.cc txn/serializable/reservations.cc txn/serializable/serializable_calls.cc
  DEPENDS common_txn stage2_raftstore database_history)

tinykv_library(database_leases SOURCES txn/leases/timestamp_leases.cc DEPENDS stage2_raftstore stage4_txn)
tinykv_test(database_leases_test
  SOURCES txn/leases/timestamp_leases_test.cc
  DEPENDS database_leases model_storage sim
  LABELS stage4)

tinykv_library(database_large_data
  SOURCES txn/large_data/ingesting_storage.cc txn/large_data/large_data.cc
    txn/large_data/search_saver.cc txn/large_data/seek_saver.cc
  DEPENDS care_proto stage2_raftstore database_history stage4_verified)
tinykv_test(database_large_data_test
  SOURCES txn/large_data/direct_scan_test.cc txn/large_data/search_saver_test.cc txn/large_data/seek_saver_test.cc
  DEPENDS database_large_data database_scan model_storage sim
  LABELS stage4)

tinykv_library(database_raw_keys SOURCES raw/raw_key_space.cc raw/raw_page.cc DEPENDS stage3_raw)
tinykv_test(database_raw_test SOURCES raw/raw_key_space_test.cc DEPENDS database_raw_keys model_storage sim LABELS stage4)
tinykv_test(raw_port_test SOURCES raw/raw_port_test.cc DEPENDS child_process common_client RUNS tinykv-dev LABELS server)

tinykv_library(database_store
  SOURCES raw/raw_key_access.cc raw/raw_port_calls.cc server/call_table.cc server/storage_chain.cc server/store_program.cc
    txn/locks/store_locks.cc
  DEPENDS database_async database_hooks database_large_data database_leases database_locks database_raw_keys
    database_serializable stage4_program)

# ---- the servers; the packages call them tinykv-server, tinykv-raw-server and tinykv-scheduler ----

tinykv_server(stage4-server SOURCES server/store_main.cc DEPENDS database_store)
tinykv_server(stage3-server SOURCES server/raw_store_main.cc DEPENDS database_hooks)
tinykv_server(tinyscheduler-server SOURCES server/scheduler_main.cc DEPENDS database_hooks)

# tinykv-dev is a whole cluster in one process and in memory, for the tests of applications.
tinykv_server(tinykv-dev SOURCES dev/dev_cluster.cc dev/dev_main.cc DEPENDS database_store)
tinykv_test(tinykv_dev_test
  SOURCES dev/dev_test.cc
  DEPENDS child_process common_txn PkgConfig::HTTPLIB
  RUNS tinykv-ctl tinykv-dev
  LABELS server)

# ---- what tinykv-ctl adds for operators ----

tinykv_library(ctl_backup
  SOURCES
    backup/backup_folder.cc
    backup/catalog.cc
    backup/chain.cc
    backup/change_sorter.cc
    backup/chunk.cc
    backup/clock_file.cc
    backup/cluster_history.cc
    backup/follow.cc
    backup/full_backups.cc
    backup/ingester.cc
    backup/job_hold.cc
    backup/manifest.cc
    backup/records.cc
    backup/remote_cluster.cc
    backup/replay.cc
    backup/restore.cc
    backup/scrubber.cc
    backup/segment_file.cc
    backup/witnesses.cc
    backup/write_backup.cc
  DEPENDS care_proto cluster_caller ctl_files database_holds lsm_format stage3_raw)
tinykv_test(ctl_backup_test
  SOURCES backup/continuous_test.cc backup/manifest_test.cc backup/transfer_test.cc
  DEPENDS ctl_backup sim
  LABELS stage4 slow)

tinykv_library(ctl_undo SOURCES undo/bursts.cc undo/range_history.cc undo/undo.cc DEPENDS ctl_backup)
tinykv_library(ctl_sorted_load SOURCES ctl/sorted_load.cc DEPENDS common_txn)

tinykv_library(ctl_operator
  SOURCES
    backup/backup_commands.cc
    backup/continuous_commands.cc
    ctl/compact_command.cc
    ctl/completion.cc
    ctl/dump_check.cc
    ctl/dump_sums.cc
    ctl/gc_commands.cc
    ctl/lock_waits.cc
    ctl/operator_arguments.cc
    doctor/commands.cc
    doctor/evidence.cc
    doctor/examination.cc
    doctor/stop_check.cc
    recovery/directory_commands.cc
    recovery/recover_commands.cc
    recovery/stopped_store.cc
    undo/burst_report.cc
    undo/command.cc
    undo/watch_backup.cc
  DEPENDS cluster_caller ctl_backup ctl_cluster ctl_sorted_load ctl_undo database_recovery stage3_raw
  SPEED cold)
tinykv_test(ctl_operator_test
  SOURCES ctl/repl_test.cc doctor/judgement_test.cc undo/bursts_test.cc
  DEPENDS ctl_operator database_checks
  LABELS stage3 slow)

tinykv_program(tinykv-ctl SOURCES ctl/main.cc DEPENDS ctl_operator SPEED cold)
