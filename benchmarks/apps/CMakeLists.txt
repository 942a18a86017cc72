# app-bench is the load generator of ./tinykv bench apps. It speaks the protocols of the other systems, so it needs
# none of their libraries.
set(gen ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen})
add_custom_command(
  OUTPUT ${gen}/etcd_txn.pb.cc ${gen}/etcd_txn.pb.h
  COMMAND ${PROTOC_PROGRAM} -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${gen} etcd_txn.proto
  DEPENDS etcd_txn.proto ${PROTOC_PROGRAM}
  VERBATIM)
add_custom_target(app_bench_headers DEPENDS ${gen}/etcd_txn.pb.h)
add_dependencies(generated_headers app_bench_headers)
add_library(app_bench_proto STATIC ${gen}/etcd_txn.pb.cc)
add_dependencies(app_bench_proto app_bench_headers)
tinykv_speed(app_bench_proto warm)
target_include_directories(app_bench_proto SYSTEM PUBLIC ${gen})
target_link_libraries(app_bench_proto PUBLIC tinykv_grpc)

tinykv_server(app-bench
  SOURCES delay.cc etcd_system.cc generator.cc hot_rows.cc main.cc orders.cc postgres_system.cc raw_system.cc
    rows.cc socket.cc tinykv_system.cc workload.cc
  DEPENDS app_bench_proto common_client common_txn tinykv_proto)
