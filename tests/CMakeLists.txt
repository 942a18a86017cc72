# These tests may use the graders. ./tinykv clients builds the drivers in clients/.
add_subdirectory(fuzz)         # the fuzzers of ./tinykv fuzz, and a test with their inputs
if(NOT TINYKV_SANITIZE)        # A sanitizer does not understand the stacks of simulated threads.
  add_subdirectory(simulation) # the servers, their clients and an operator, as users run them
endif()
