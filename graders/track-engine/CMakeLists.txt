# These tasks check each part of the engine through its public interface, and accept other designs. They need no gRPC.
tinykv_library(track_scripts SOURCES entries.cc history.cc script.cc
  DEPENDS grader_task lsm_format SPEED cold)
tinykv_library(track_whole_engine SOURCES whole_engine.cc DEPENDS lsm_programs track_scripts SPEED cold)

tinykv_program(grade-e1 SOURCES memtable_tasks.cc DEPENDS track_scripts lsm_memtable SPEED cold)
tinykv_program(grade-e2 SOURCES log_tasks.cc DEPENDS track_scripts sim SPEED cold)
tinykv_program(grade-e3 SOURCES table_tasks.cc DEPENDS track_scripts SPEED cold)
tinykv_program(grade-e4 SOURCES iterator_tasks.cc DEPENDS track_scripts lsm SPEED cold)
tinykv_program(grade-e5 SOURCES recovery_tasks.cc DEPENDS track_whole_engine SPEED cold)
tinykv_program(grade-e6 SOURCES compaction_tasks.cc costs.cc DEPENDS track_whole_engine SPEED cold)

# The tasks have no points, so ctest runs them.
foreach(program grade-e1 grade-e2 grade-e3 grade-e4 grade-e5 grade-e6)
  add_test(NAME ${program} COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/run_all.sh $<TARGET_FILE:${program}>)
  set_tests_properties(${program} PROPERTIES TIMEOUT 1200 LABELS lsm)
endforeach()
