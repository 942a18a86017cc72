# This test runs the servers' own code on simulated machines; see docs/simulation.md.
tinykv_test(simulation_test
  SOURCES
    clients/mirror.cc
    clients/placement.cc
    clients/raw_keys.cc
    clients/shared_keys.cc
    clients/shift.cc
    clients/tables.cc
    clients/tikv_client.cc
    clients/tikv_regions.cc
    clients/tikv_resolver.cc
    cluster.cc
    coverage.cc
    faults.cc
    goals.cc
    operations.cc
    operator.cc
    plan.cc
    run.cc
    simulation_test.cc
    system/call.cc
    system/disk.cc
    system/grpc_client.cc
    system/grpc_server.cc
    system/host.cc
    system/network.cc
    system/system_calls.cc
    system/thread.cc
    system/thread_pool.cc
  DEPENDS common_ctl history_check sim stage4_program tinykv_allocator
  LABELS simulation
  SPEED warm)
# The exported names make the stack of a crash readable.
set_target_properties(simulation_test PROPERTIES ENABLE_EXPORTS ON)
target_link_options(simulation_test PRIVATE
  LINKER:--wrap=gpr_now,--wrap=pthread_mutex_lock,--wrap=pthread_mutex_unlock,--wrap=syscall)
