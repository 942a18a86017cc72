# This folder has the C++ client library and the program tinykv-ctl, which uses it.
pkg_check_modules(LIBEDIT REQUIRED IMPORTED_TARGET libedit)
find_package(nlohmann_json REQUIRED)

# common_region_routes is apart from common_client, because the simulations use it without gRPC.
tinykv_library(common_region_routes SOURCES region_routes.cc DEPENDS common_base tinykv_proto)

tinykv_library(common_client
  SOURCES
    attempt.cc
    backup.cc
    client_channel.cc
    cluster_routes.cc
    cluster_status.cc
    connection.cc
    failed_attempts.cc
    grpc_scheduler_client.cc
    raw_client.cc
    raw_loader.cc
    raw_scanner.cc
    region_change.cc
    region_reader.cc
    region_report_stream.cc
    retry_schedule.cc
    scheduler_connection.cc
    store_routes.cc
  DEPENDS common_credentials common_storage common_region_routes tinykv_proto)

add_subdirectory(txn)  # transactions

tinykv_library(common_ctl
  SOURCES
    ctl/arguments.cc
    ctl/check_command.cc
    ctl/cluster_commands.cc
    ctl/cluster_view.cc
    ctl/key_access.cc
    ctl/key_commands.cc
    ctl/line_editor.cc
    ctl/progress_bar.cc
    ctl/record_arguments.cc
    ctl/record_commands.cc
    ctl/region_commands.cc
    ctl/region_show.cc
    ctl/repl.cc
    ctl/scheduler_arguments.cc
    ctl/scheduler_commands.cc
    ctl/session.cc
    ctl/sql_commands.cc
    ctl/sql_schema.cc
    ctl/store_commands.cc
    ctl/table.cc
    ctl/text_format.cc
    ctl/time_text.cc
    ctl/transfer_commands.cc
    ctl/txn_session.cc
    ctl/watch_command.cc
  DEPENDS common_client common_sql common_txn nlohmann_json::nlohmann_json PkgConfig::LIBEDIT)

tinykv_program(tinykv-ctl SOURCES ctl/main.cc DEPENDS common_ctl)

tinykv_test(common_client_test
  SOURCES
    cluster_client_test.cc
    grpc_scheduler_client_test.cc
    region_client_test.cc
    region_routes_test.cc
    ctl/cluster_view_test.cc
    ctl/progress_bar_test.cc
    ctl/repl_test.cc
    ctl/text_format_test.cc
    ctl/time_text_test.cc
    raw_client_test.cc
    retry_schedule_test.cc
    scan_regions_test.cc
  DEPENDS common_ctl common_toy_store LABELS common)
tinykv_test(tinykv_ctl_test
  SOURCES ctl/region_commands_test.cc ctl/tinykv_ctl_test.cc
  DEPENDS common_toy_store common_client nlohmann_json::nlohmann_json
  LABELS common)
target_compile_definitions(tinykv_ctl_test PRIVATE TINYKV_CTL="$<TARGET_FILE:tinykv-ctl>")
add_dependencies(tinykv_ctl_test tinykv-ctl)
