# tinykv-ctl is the command line of users and operators.
pkg_check_modules(LIBEDIT REQUIRED IMPORTED_TARGET libedit)
find_package(nlohmann_json REQUIRED)
find_package(Iconv REQUIRED)  # This is a part of the C library on Debian, but not with conda-forge.

# ctl_records and ctl_files have the code that runs for each record of a dump or a load. Only this code needs to be fast.
tinykv_library(ctl_records SOURCES key_access.cc text_format.cc tuple_reader.cc DEPENDS common_ctl)

# common_ctl has the commands for single keys, which are enough for stage 1.
tinykv_library(common_ctl
  SOURCES
    arguments.cc
    command_deadline.cc
    key_commands.cc
    line_editor.cc
    program.cc
    repl.cc
    session.cc
    time_text.cc
  DEPENDS ctl_records common_client common_config nlohmann_json::nlohmann_json PkgConfig::LIBEDIT
  SPEED cold)

tinykv_library(ctl_files
  SOURCES cluster_time.cc
          load/json_pairs.cc load/pair_file.cc load/table_pairs.cc load/text_file.cc progress_bar.cc transfer_commands.cc
          txn_keys.cc
  DEPENDS common_ctl common_txn Iconv::Iconv)

tinykv_library(ctl_cluster
  SOURCES
    check_command.cc
    cluster_arguments.cc
    cluster_commands.cc
    cluster_view.cc
    record_arguments.cc
    record_commands.cc
    region_commands.cc
    region_show.cc
    scheduler_arguments.cc
    scheduler_commands.cc
    sql_commands.cc
    sql_schema.cc
    store_commands.cc
    table.cc
    txn_session.cc
    watch_command.cc
  DEPENDS ctl_files common_sql
  SPEED cold)

# The hand-out of stage 1 lacks ctl_cluster.
if(TARGET ctl_cluster)
  target_link_libraries(common_ctl PUBLIC ctl_cluster)
else()
  tinykv_extend(common_ctl SOURCES only_keys.cc)
endif()

tinykv_program(tinykv-ctl SOURCES main.cc DEPENDS common_ctl SPEED cold COURSE)

tinykv_test(tinykv_ctl_test
  SOURCES
    cluster_view_test.cc
    load/pair_file_test.cc
    progress_bar_test.cc
    region_commands_test.cc
    text_format_test.cc
    time_text_test.cc
    tinykv_ctl_test.cc
    tuple_reader_test.cc
  DEPENDS child_process common_ctl common_toy_store
  RUNS tinykv-ctl
  LABELS common)
