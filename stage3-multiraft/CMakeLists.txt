# Stage 3 lets regions split, move and change their leaders. stage3_raft extends the Raft core.
tinykv_library(stage3_raft
  SOURCES raft/leader_transfer.cc raft/membership_change.cc
  DEPENDS stage2_raft)
tinykv_test(stage3_raft_test SOURCES raft/features_test.cc DEPENDS stage3_raft LABELS stage3)

tinykv_library(stage3_raftstore
  SOURCES
    raftstore/begin_store.cc
    raftstore/change_peer.cc
    raftstore/led_regions.cc
    raftstore/region_commands.cc
    raftstore/region_extensions.cc
    raftstore/region_size.cc
    raftstore/reporter.cc
    raftstore/divide_work.cc
    raftstore/request_sample.cc
    raftstore/split.cc
    raftstore/stranger_policy.cc
    raftstore/transfer_leader.cc
  DEPENDS cluster_proto stage3_raft stage2_raftstore)

# stage3_scheduler decides where regions and leaders should be.
tinykv_library(stage3_scheduler
  SOURCES
    scheduler/balance_leader.cc
    scheduler/balance_region.cc
    scheduler/check_report.cc
    scheduler/cluster_summary.cc
    scheduler/full_stores.cc
    scheduler/id_range.cc
    scheduler/next_step.cc
    scheduler/operator.cc
    scheduler/operator_log.cc
    scheduler/region_report.cc
    scheduler/region_tree.cc
    scheduler/repair_region.cc
    scheduler/requested_move.cc
    scheduler/scatter_region.cc
    scheduler/scheduler_core.cc
    scheduler/store_state.cc
    scheduler/store_table.cc
    scheduler/targets.cc
    scheduler/timestamp_window.cc
  DEPENDS common_base cluster_proto)
tinykv_test(stage3_scheduler_test
  SOURCES
    scheduler/balance_test.cc
    scheduler/cluster_summary_test.cc
    scheduler/next_step_test.cc
    scheduler/region_tree_test.cc
    scheduler/repair_region_test.cc
    scheduler/scatter_region_test.cc
    scheduler/scheduler_core_test.cc
    scheduler/store_table_test.cc
    scheduler/timestamp_window_test.cc
  DEPENDS stage3_fake_cluster
  LABELS stage3)

# stage3_scheduler_service answers the requests of clients and stores. It keeps its records in a Raft group.
tinykv_library(stage3_scheduler_service
  SOURCES
    scheduler/service/clock_record.cc
    scheduler/service/cluster_calls.cc
    scheduler/service/etcd_calls.cc
    scheduler/service/leadership.cc
    scheduler/service/pd_calls.cc
    scheduler/service/records.cc
    scheduler/service/region_calls.cc
    scheduler/service/scheduler.cc
    scheduler/service/store_calls.cc
    scheduler/service/timestamp_oracle.cc
  DEPENDS stage3_scheduler stage2_raftstore)
tinykv_test(stage3_scheduler_service_test
  SOURCES scheduler/service/calls_test.cc scheduler/service/clock_record_test.cc scheduler/service/leadership_test.cc
  DEPENDS stage3_scheduler_service stage1_storage sim
  LABELS stage3)

tinykv_test(stage3_raftstore_test
  SOURCES
    raftstore/begin_store_test.cc
    raftstore/region_size_test.cc
    raftstore/reporter_test.cc
    raftstore/request_sample_test.cc
  DEPENDS stage3_raftstore stage3_scheduler sim
  LABELS stage3)

# stage3_region_changes handles the rpc ChangeRegion.
tinykv_library(stage3_region_changes
  SOURCES server/id_source.cc server/region_changes.cc
  DEPENDS stage3_raftstore common_server)

# stage3_raw adds expiry, compare-and-swap and batches to the raw requests of stage 1.
tinykv_library(stage3_raw
  SOURCES
    extras/raw/expiry_sweeper.cc
    extras/raw/raw_commands.cc
    extras/raw/raw_storage.cc
    extras/raw/stored_value.cc
    extras/raw/write_gate.cc
  DEPENDS cluster_proto stage1_raw stage2_raftstore)
tinykv_test(stage3_raw_test
  SOURCES extras/raw/raw_commands_test.cc
  DEPENDS stage3_raw model_storage sim
  LABELS stage3)

# stage3-server is the server program.
tinykv_library(stage3_program
  SOURCES
    server/members_file.cc
    server/region_handover.cc
    server/region_server.cc
    server/sampled_storage.cc
    server/stage3_program.cc
  DEPENDS stage3_region_changes stage3_raw stage2_program common_client)
tinykv_test(region_changes_test
  SOURCES server/region_changes_test.cc
  DEPENDS stage3_program stage3_scheduler sim
  LABELS stage3)
tinykv_server(stage3-server SOURCES server/main.cc DEPENDS stage3_program COURSE)

# stage3_cluster_json describes a cluster for the dashboard.
tinykv_library(stage3_cluster_json
  SOURCES dashboard/cluster_json.cc dashboard/history.cc
  DEPENDS stage3_scheduler common_metrics)
tinykv_test(cluster_json_test
  SOURCES dashboard/cluster_json_test.cc dashboard/history_test.cc
  DEPENDS stage3_cluster_json
  LABELS stage3)

# tinyscheduler-server is the program of the scheduler.
tinykv_library(stage3_scheduler_program
  SOURCES
    dashboard/dashboard.cc
    server/scheduler_program.cc
    server/scheduler_server.cc
    server/scheduler_service.cc
    server/pd_service.cc
  DEPENDS stage3_cluster_json stage3_scheduler_service stage3_program)
tinykv_embed(stage3_scheduler_program
  FUNCTION DashboardFiles
  FILES
    dashboard/busy_ranges.js
    dashboard/causes.js
    dashboard/charts.js
    dashboard/dashboard.css
    dashboard/dashboard.js
    dashboard/findings.js
    dashboard/icon.svg
    dashboard/index.html
    dashboard/key_map.js
    dashboard/members.js
    dashboard/speed.js
    dashboard/stores.js
    dashboard/text.js
    dashboard/tip.js)
tinykv_server(tinyscheduler-server SOURCES server/scheduler_main.cc DEPENDS stage3_scheduler_program COURSE)

tinykv_test(stage3_program_test
  SOURCES server/stage3_program_test.cc
  DEPENDS stage3_program common_client common_toy_store child_process PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="stage3-server"
  RUNS stage3-server tinyscheduler-server
  LABELS server)

tinykv_test(scheduler_program_test
  SOURCES server/scheduler_program_test.cc
  DEPENDS child_process stage3_scheduler_program common_client PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="tinyscheduler-server"
  RUNS tinyscheduler-server
  LABELS server)

tinykv_test(scheduler_ctl_test
  SOURCES server/scheduler_ctl_test.cc
  DEPENDS child_process common_client common_toy_store PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="tinyscheduler-server"
  RUNS tinykv-ctl tinyscheduler-server
  LABELS server)
