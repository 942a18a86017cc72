# This folder implements server/care.h. tinykv-ctl needs only stage3_rebuild.
tinykv_library(stage3_rebuild
  SOURCES rebuild_plan.cc rebuild_store.cc
  DEPENDS care_proto stage3_raftstore
  SPEED cold)
tinykv_library(stage3_care
  SOURCES check_in.cc record_file.cc registrar.cc roster.cc
  DEPENDS stage3_rebuild stage3_scheduler_service common_client common_server)
tinykv_test(stage3_care_test
  SOURCES rebuild_plan_test.cc record_file_test.cc roster_test.cc
  DEPENDS stage3_care sim
  LABELS stage3)
