# This folder implements server/care.h. tinykv-ctl needs only stage3_rebuild, and the simulation stage3_checks.
add_subdirectory(ranges)

tinykv_library(stage3_rebuild
  SOURCES
    checks/orphans.cc
    health/causes.cc
    health/diagnosis.cc
    health/symptoms.cc
    ingestion/ingest.cc
    merges/merge_command.cc
    recovery/rebuild_plan.cc
    recovery/rebuild_store.cc
  DEPENDS care_proto common_client stage3_raftstore stage3_scheduler)
tinykv_library(stage3_checks
  SOURCES
    learners/learners.cc
    merges/merge_policy.cc
    merges/merges.cc
    placement/load_plan.cc
    placement/load_policy.cc
    placement/store_groups.cc
    checks/record_file.cc
    checks/registrar.cc
    checks/roster.cc
    checks/store_check.cc
    health/agreed_clock.cc
  DEPENDS stage3_history stage3_rebuild stage3_scheduler_service common_server)
tinykv_library(stage3_deadlocks
  SOURCES deadlocks/deadlock_service.cc deadlocks/wait_graph.cc
  DEPENDS common_server lock_proto)
tinykv_library(stage3_care
  SOURCES
    check_in.cc
    checks/first_start.cc
    checks/scheduler_probe.cc
    health/facts.cc
    health/findings_board.cc
    health/health_watch.cc
    health/neighbours.cc
    health/self_check.cc
    health/waits.cc
    load/load_board.cc
    load/load_meter.cc
    load/load_reporter.cc
    load/load_service.cc
    raw_port/raw_port.cc
    scheduler_care.cc
  DEPENDS stage3_checks stage3_cluster_json stage3_deadlocks stage3_ranges common_txn)
tinykv_test(stage3_care_test
  SOURCES
    merges/merge_policy_test.cc
    placement/load_policy_test.cc
    recovery/rebuild_plan_test.cc
    checks/first_start_test.cc
    checks/orphans_test.cc
    checks/record_file_test.cc
    checks/roster_test.cc
    health/agreed_clock_test.cc
    health/diagnosis_test.cc
    health/facts_test.cc
    health/waits_test.cc
    load/load_test.cc
  DEPENDS stage3_care sim
  LABELS stage3)
