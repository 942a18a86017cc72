# history_check contains pure functions that check histories. The graders of all stages use them.
tinykv_library(history_check
  SOURCES linearizability.cc snapshot_isolation.cc
  DEPENDS common_base)

tinykv_test(linearizability_test SOURCES linearizability_test.cc DEPENDS history_check LABELS check)
tinykv_test(snapshot_isolation_test
  SOURCES snapshot_isolation_test.cc
  DEPENDS history_check
  LABELS check)

# jepsen_writer writes histories for the checkers of other projects (./tinykv check-history).
find_package(nlohmann_json REQUIRED)
tinykv_library(jepsen_writer
  SOURCES jepsen_writer.cc to_jepsen.cc
  DEPENDS common_base nlohmann_json::nlohmann_json
  SPEED cold)
tinykv_test(to_jepsen_test SOURCES to_jepsen_test.cc DEPENDS jepsen_writer LABELS check)
