# lsm_bench contains the workloads, and the engines that they compare. The other engines are loaded
# at run time.
tinykv_library(lsm_bench
  SOURCES comparison.cc engine.cc leveldb_engine.cc measure.cc peer_engine.cc peer_library.cc rocksdb_engine.cc
    run.cc tinykv_engine.cc workloads.cc
  DEPENDS common_base lsm_planner ${CMAKE_DL_LIBS})
tinykv_test(lsm_bench_test
  SOURCES comparison_test.cc records_test.cc workloads_test.cc
  DEPENDS lsm_bench
  LABELS graders bench)

if(NOT TINYKV_SANITIZE)
  # Link this program like a server, although it does not use gRPC: with jemalloc, which the other engines then use,
  # too, and with the static Abseil, which comes with tinykv_grpc.
  tinykv_server(lsm-bench SOURCES main.cc DEPENDS child_process lsm_bench tinykv_grpc)
endif()
