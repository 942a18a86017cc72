add_subdirectory(lsm)        # the planner of compactions
if(TINYKV_WITH_GRPC)
  add_subdirectory(stage4)   # pessimistic transactions and raw keys
  add_subdirectory(mistakes) # a simulated cluster with learners, and with operators who make mistakes
endif()
