# This test runs the servers' own code on simulated machines; see docs/internals/simulation.md.

# It replaces private classes of gRPC, which differ between versions. The answer is cached, because pkg-config is slow.
if(NOT TINYKV_GRPC_VERSION)
  execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --modversion grpc++
                  OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  set(TINYKV_GRPC_VERSION ${version} CACHE INTERNAL "the version of gRPC")
endif()
if(NOT TINYKV_GRPC_VERSION MATCHES "^1[.]51[.]")
  message(STATUS "simulation_test is left out: it needs gRPC 1.51, and this is ${TINYKV_GRPC_VERSION}")
  return()
endif()

tinykv_test(simulation_test
  SOURCES
    backups.cc
    clients/bank.cc
    clients/bookings.cc
    clients/counters.cc
    clients/holds.cc
    clients/lone_reads.cc
    clients/lookups.cc
    clients/mirror.cc
    clients/placement.cc
    clients/queries.cc
    clients/raw_keys.cc
    clients/raw_map.cc
    clients/raw_model.cc
    clients/shared_keys.cc
    clients/shift.cc
    clients/tables.cc
    clients/tickets.cc
    clients/tikv_client.cc
    clients/tikv_reader.cc
    clients/tikv_regions.cc
    clients/tikv_resolver.cc
    cluster.cc
    continuous_backup.cc
    coverage.cc
    faults.cc
    goals.cc
    lasting/episodes.cc
    lasting/probes.cc
    lasting/replicas.cc
    lasting/sickness.cc
    limits.cc
    methods.cc
    mistakes/mistakes.cc
    operations.cc
    operator.cc
    overload.cc
    pauses.cc
    plan.cc
    rolling_change.cc
    run.cc
    settings.cc
    simulation_test.cc
    slow_reports.cc
    slow_syncs.cc
    system/call.cc
    system/disk.cc
    system/grpc_client.cc
    system/grpc_server.cc
    system/host.cc
    system/network.cc
    system/system_calls.cc
    system/thread.cc
    system/thread_pool.cc
    watches/answer_watch.cc
    watches/copy_watch.cc
    watches/course_watches.cc
    watches/record_watch.cc
    watches/running_stores.cc
    watches/seek_watch.cc
    watches/traffic.cc
  DEPENDS client_watch ctl_operator database_store grader_task history_check sim sql_model store_watch tinykv_allocator
  LABELS simulation
  SPEED warm)
# The exported names make the stack of a crash readable.
set_target_properties(simulation_test PROPERTIES ENABLE_EXPORTS ON)
target_link_options(simulation_test PRIVATE
  LINKER:--wrap=gpr_now,--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock,--wrap=syscall)
