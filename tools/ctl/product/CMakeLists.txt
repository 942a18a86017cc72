# These commands are for operators. Hand-outs lack them.
add_subdirectory(backup)
tinykv_library(ctl_extras
  SOURCES
    backup_commands.cc
    compact_command.cc
    completion.cc
    directory_commands.cc
    doctor.cc
    dump_sums.cc
    gc_commands.cc
    operator_arguments.cc
    recover_commands.cc
    stopped_store.cc
  DEPENDS ctl_backup ctl_cluster stage3_caller stage3_raw stage3_rebuild
  SPEED cold)
target_link_libraries(common_ctl PUBLIC ctl_extras)
target_compile_definitions(common_ctl PRIVATE TINYKV_CTL_EXTRAS)

tinykv_library(ctl_sorted_load SOURCES sorted_load.cc DEPENDS common_txn)
target_link_libraries(ctl_files PUBLIC ctl_sorted_load)
target_compile_definitions(ctl_files PRIVATE TINYKV_CTL_EXTRAS)

tinykv_library(ctl_lock_waits SOURCES lock_waits.cc DEPENDS common_client SPEED cold)
target_link_libraries(ctl_cluster PUBLIC ctl_lock_waits)
target_compile_definitions(ctl_cluster PRIVATE TINYKV_CTL_EXTRAS)
