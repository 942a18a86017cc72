add_subdirectory(locks)   # pessimistic locks
add_subdirectory(async)   # async commit
add_subdirectory(ranges)  # deleting ranges, and breaks in the history
add_subdirectory(serializable)
add_subdirectory(leases)  # reads that need no clock
add_subdirectory(scale)   # large loads
add_subdirectory(raw)     # raw keys beside transactions
