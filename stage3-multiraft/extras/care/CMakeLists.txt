# This folder implements server/care.h. tinykv-ctl needs only stage3_rebuild, and the simulation stage3_checks.
tinykv_library(stage3_rebuild
  SOURCES ingest.cc merge_command.cc rebuild_plan.cc rebuild_store.cc
  DEPENDS care_proto stage3_raftstore
  SPEED cold)
tinykv_library(stage3_checks
  SOURCES learners.cc merge_policy.cc merges.cc record_file.cc registrar.cc roster.cc store_check.cc
  DEPENDS stage3_history stage3_rebuild stage3_scheduler_service common_server)
tinykv_library(stage3_deadlocks SOURCES deadlock_service.cc wait_graph.cc DEPENDS common_server lock_proto)
tinykv_library(stage3_care
  SOURCES check_in.cc raw_port.cc scheduler_care.cc
  DEPENDS stage3_checks stage3_deadlocks stage3_ranges common_client
  SPEED cold)
tinykv_test(stage3_care_test
  SOURCES merge_policy_test.cc rebuild_plan_test.cc record_file_test.cc roster_test.cc
  DEPENDS stage3_checks sim
  LABELS stage3)
