add_subdirectory(lsm)  # compares storage engines
if(NOT TINYKV_SANITIZE)  # Measurements under a sanitizer mean nothing.
  add_subdirectory(apps)  # compares databases
endif()
