find_package(nlohmann_json REQUIRED)

tinykv_library(soak_parts
  SOURCES
    bank.cc
    bank_load.cc
    cluster_load.cc
    counters.cc
    recorded_txns.cc
    register_checker.cc
    soak_load.cc
    soak_values.cc
    store_probe.cc
    timestamp_checker.cc
    timestamp_probe.cc
  DEPENDS common_client common_txn jepsen_writer nlohmann_json::nlohmann_json)
tinykv_test(soak_parts_test
  SOURCES
    counters_test.cc
    register_checker_test.cc
    soak_load_test.cc
    soak_values_test.cc
    store_probe_test.cc
    timestamp_checker_test.cc
    timestamp_probe_test.cc
  DEPENDS soak_parts common_toy_store
  LABELS graders)

# This test runs a cluster of stage 4.
tinykv_test(bank_test
  SOURCES bank_test.cc
  DEPENDS soak_parts child_process PkgConfig::HTTPLIB
  DEFINITIONS TINYKV_STORE_SERVER="stage4-server"
  RUNS stage4-server tinyscheduler-server
  LABELS server)

tinykv_program(tinykv-soak-load SOURCES main.cc DEPENDS common_config soak_parts)
