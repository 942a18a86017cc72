# These tools may use the graders. ./tinykv clients builds the drivers in clients/.
add_subdirectory(bench)  # load generators and comparisons
add_subdirectory(fuzz)   # the fuzzers of ./tinykv fuzz, and a test with their inputs
