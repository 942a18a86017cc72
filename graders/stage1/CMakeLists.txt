# This folder contains the tasks of part 1, and tests of the server that are not tasks.

find_package(nlohmann_json REQUIRED)
tinykv_library(running_server
  SOURCES running_server.cc
  DEPENDS child_process store_stub_proto PkgConfig::HTTPLIB nlohmann_json::nlohmann_json
  SPEED cold)
tinykv_test(stage1_server_test SOURCES server_test.cc DEPENDS running_server
  RUNS stage1-server
  LABELS stage1)

tinykv_library(stage1_grading
  SOURCES
    checked_iterator.cc
    raw_clients_task.cc
    raw_program.cc
    raw_tasks.cc
    storage_crash_task.cc
    storage_linearizable_task.cc
    storage_read_tasks.cc
    storage_write_task.cc
  DEPENDS grader_task history_check jepsen_writer model_storage sim_store stage1_storage stage1_handlers)

tinykv_program(grade-1-first SOURCES main_first.cc DEPENDS stage1_grading SPEED cold)
tinykv_program(grade-1
  SOURCES main.cc server_api_task.cc server_budget_task.cc server_kill_task.cc
  DEPENDS running_server stage1_grading)
add_dependencies(grade-1 stage1-server)
tinykv_only_on_request(grade-1 grade-1-first stage1_grading)
