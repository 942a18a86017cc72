# engine_with_sync_points is the engine, built so that a test can hold its threads at sync points.
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
tinykv_sync_points(engine_with_sync_points
  LIBRARIES common_base lsm_format lsm_memtable lsm_version lsm
  SOURCES
    graders/sim/fault_plan.cc
    graders/sim/sim_disk.cc
    graders/sim/sim_file_system.cc
    graders/task/crash_stack.cc
  DEPENDS tinykv_absl PkgConfig::SPDLOG PkgConfig::ZSTD PkgConfig::XXHASH)

tinykv_test(engine_threads_test
  SOURCES
    engine_history.cc
    engine_run.cc
    engine_threads_test.cc
    freed_memory.cc
    held_thread.cc
    seeded_schedule.cc
  DEPENDS engine_with_sync_points LABELS lsm)
