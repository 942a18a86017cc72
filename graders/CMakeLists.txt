# Only tests, graders, benchmarks and tools/tinykv/soak use the code in this folder.

# With a sanitizer, the tasks would take a quarter of all compile time. So these targets are
# compiled only when `./tinykv grade --preset asan` needs them.
function(tinykv_only_on_request)
  if(TINYKV_SANITIZE)
    set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

add_subdirectory(sim)       # simulated disk, clock, executor
if(TINYKV_SANITIZE STREQUAL "thread")
  return()                  # the folders below have one thread or need gRPC
endif()
add_subdirectory(check)     # checks of recorded requests
add_subdirectory(process)   # child processes
add_subdirectory(task)      # tasks: verdicts, properties, the main() of a part
add_subdirectory(lsm)       # property and fault tests of the engine
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/track-engine/CMakeLists.txt)
  add_subdirectory(track-engine) # the tasks of parts e1 to e6
endif()
if(TINYKV_WITH_GRPC)
  add_subdirectory(fakes)   # stand-ins for stores, schedulers and clusters
  add_subdirectory(stage1)  # the tasks of part 1
  add_subdirectory(cluster) # a simulated cluster of stores
endif()
if(TINYKV_WITH_PROTOBUF)
  add_subdirectory(raft)    # a simulated Raft group
  add_subdirectory(stage2)  # the tasks of parts 2a to 2d
endif()
if(TINYKV_WITH_GRPC)
  add_subdirectory(stage3)
  add_subdirectory(txn)     # simulated clients of transactions
  add_subdirectory(sql)     # a model of SQL queries, and tests of SQL
  add_subdirectory(stage4)  # the tasks of parts 4a to 4f
endif()
