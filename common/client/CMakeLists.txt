# This folder has the C++ client library.

# common_region_routes is apart from common_client, because the simulations use it without gRPC.
tinykv_library(common_region_routes SOURCES region_routes.cc DEPENDS common_base cluster_proto)

tinykv_library(common_client
  SOURCES
    attempt.cc
    backup.cc
    call_gate.cc
    client_channel.cc
    cluster_routes.cc
    cluster_status.cc
    connection.cc
    failed_attempts.cc
    grpc_scheduler_client.cc
    raw_client.cc
    raw_loader.cc
    raw_scanner.cc
    refusal.cc
    region_change.cc
    region_reader.cc
    region_report_stream.cc
    removed_stores.cc
    retry_schedule.cc
    scheduler_connection.cc
    scheduler_members.cc
    server_link.cc
    store_routes.cc
  DEPENDS common_credentials common_storage common_region_routes cluster_stub_proto)
if(NOT TINYKV_HAS_DATABASE)
  tinykv_extend(common_client SOURCES no_shortcuts.cc)
endif()

add_subdirectory(txn)  # transactions

tinykv_test(common_client_test
  SOURCES
    cluster_client_test.cc
    cluster_routes_test.cc
    grpc_scheduler_client_test.cc
    region_client_test.cc
    region_routes_test.cc
    raw_client_test.cc
    removed_stores_test.cc
    retry_schedule_test.cc
    scan_regions_test.cc
    server_link_test.cc
  DEPENDS common_client common_toy_store LABELS common)
