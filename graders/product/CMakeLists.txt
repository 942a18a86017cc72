add_subdirectory(lsm)        # the planner of compactions
if(TINYKV_WITH_GRPC)
  add_subdirectory(stage3)   # learners, ingested tables and merges
  add_subdirectory(stage4)   # pessimistic transactions and raw keys
endif()
# A sanitizer does not understand the stacks of simulated threads.
if(TINYKV_WITH_GRPC AND NOT TINYKV_SANITIZE)
  add_subdirectory(simulation) # the servers, their clients and an operator, as users run them
endif()
