set(gen ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen})
set(generated ${gen}/echo.pb.cc ${gen}/echo.grpc.pb.cc)
add_custom_command(
  OUTPUT ${generated} ${gen}/echo.pb.h ${gen}/echo.grpc.pb.h
  COMMAND ${PROTOC_PROGRAM} -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${gen} echo.proto
  COMMAND ${PROTOC_PROGRAM} -I ${CMAKE_CURRENT_SOURCE_DIR} --grpc_out=${gen}
          --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN_PROGRAM} echo.proto
  DEPENDS echo.proto ${PROTOC_PROGRAM} ${GRPC_CPP_PLUGIN_PROGRAM}
  VERBATIM)
add_custom_target(bench_headers DEPENDS ${generated})
add_dependencies(generated_headers bench_headers)
add_library(bench_proto STATIC ${generated})
tinykv_speed(bench_proto warm)
target_include_directories(bench_proto SYSTEM PUBLIC ${gen})
target_link_libraries(bench_proto PUBLIC tinykv_grpc)

# bench_parts contains the code that can be tested without a server.
tinykv_library(bench_parts
  SOURCES bars.cc load.cc pgbench_log.cc process_usage.cc report.cc servers.cc
  DEPENDS common_base)
tinykv_test(bench_parts_test
  SOURCES bars_test.cc load_test.cc pgbench_test.cc process_usage_test.cc report_test.cc servers_test.cc
  DEPENDS bench_parts
  LABELS graders bench)

# bench_client is the load generator's gRPC client.
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)
tinykv_library(bench_client
  SOURCES link.cc unary_client.cc unary_connection.cc
  DEPENDS common_base PkgConfig::NGHTTP2 PkgConfig::OPENSSL)
tinykv_test(bench_client_test
  SOURCES unary_client_test.cc
  DEPENDS bench_client bench_proto
  LABELS graders bench)

add_subdirectory(lsm)  # compares storage engines

if(TINYKV_SANITIZE)
  return()  # Measurements under a sanitizer mean nothing.
endif()
add_subdirectory(apps)  # compares databases
tinykv_server(tinykv-bench
  SOURCES calls.cc cluster_bench.cc main.cc pgbench.cc raft_bench.cc region_bench.cc region_cluster.cc
    scheduler_bench.cc server_bench.cc serve.cc timestamp_bench.cc txn_bench.cc txn_calls.cc txn_systems.cc
    versions_bench.cc
  DEPENDS bench_client bench_parts bench_proto child_process common_client common_txn stage1_program stage2_raft
    stage4_txn tinykv_proto)
