find_package(nlohmann_json REQUIRED)

# sim implements the interfaces of common/env as a simulation.
tinykv_library(sim
  SOURCES
    drifting_clock.cc
    fault_plan.cc
    lane.cc
    machine.cc
    network.cc
    sim_disk.cc
    sim_executor.cc
    sim_file_system.cc
    timeline.cc
    trace.cc
    transfer_frame.cc
    transfers.cc
    world.cc
  DEPENDS common_base)

if(TINYKV_SANITIZE STREQUAL "thread")
  return()  # The tests below have only one thread, so this sanitizer would find nothing.
endif()

# trace_page turns a trace into an HTML page.
tinykv_library(trace_page SOURCES trace_page.cc DEPENDS sim nlohmann_json::nlohmann_json SPEED cold)
tinykv_embed(trace_page FUNCTION TracePageFiles FILES trace_page.html)

# The tasks of stages 1 and 4 use these storages. They are not part of sim, which needs no gRPC.
if(TINYKV_WITH_GRPC)
  # model_storage consists of a map.
  tinykv_library(model_storage
    SOURCES model_storage.cc planned_write.cc
    DEPENDS grader_task sim tinykv_proto common_storage)

  # sim_store is the storage of stage 1, with a simulated disk and simulated threads.
  tinykv_library(sim_store SOURCES sim_store.cc DEPENDS rapidcheck sim stage1_storage)
  tinykv_only_on_request(model_storage sim_store)
endif()

tinykv_test(sim_test
  SOURCES
    drifting_clock_test.cc
    engine_in_world_test.cc
    file_system_conformance_test.cc
    lane_test.cc
    network_test.cc
    sim_executor_test.cc
    sim_file_system_test.cc
    store_in_world_test.cc
    trace_page_test.cc
    trace_test.cc
    transfers_test.cc
    world_test.cc
  DEPENDS lsm trace_page LABELS sim)
