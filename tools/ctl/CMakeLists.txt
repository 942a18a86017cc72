# tinykv-ctl is the command line of users and operators.
pkg_check_modules(LIBEDIT REQUIRED IMPORTED_TARGET libedit)
find_package(nlohmann_json REQUIRED)

# ctl_records has the code that runs for each record of a dump or a load. Only this code needs to be fast.
tinykv_library(ctl_records
  SOURCES key_access.cc progress_bar.cc text_format.cc transfer_commands.cc
  DEPENDS common_ctl)

tinykv_library(common_ctl
  SOURCES
    arguments.cc
    check_command.cc
    cluster_commands.cc
    cluster_view.cc
    key_commands.cc
    line_editor.cc
    program.cc
    record_arguments.cc
    record_commands.cc
    region_commands.cc
    region_show.cc
    repl.cc
    scheduler_arguments.cc
    scheduler_commands.cc
    session.cc
    sql_commands.cc
    sql_schema.cc
    store_commands.cc
    table.cc
    time_text.cc
    txn_session.cc
    watch_command.cc
  DEPENDS ctl_records common_client common_sql common_txn nlohmann_json::nlohmann_json PkgConfig::LIBEDIT
  SPEED cold)

tinykv_program(tinykv-ctl SOURCES main.cc DEPENDS common_ctl SPEED cold)

tinykv_test(tinykv_ctl_test
  SOURCES
    cluster_view_test.cc
    progress_bar_test.cc
    region_commands_test.cc
    repl_test.cc
    text_format_test.cc
    time_text_test.cc
    tinykv_ctl_test.cc
  DEPENDS child_process common_ctl common_toy_store
  LABELS common)
target_compile_definitions(tinykv_ctl_test PRIVATE TINYKV_CTL="$<TARGET_FILE:tinykv-ctl>")
add_dependencies(tinykv_ctl_test tinykv-ctl)
