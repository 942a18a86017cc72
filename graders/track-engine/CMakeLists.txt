# These tasks check each part of the engine through its public interface, and accept other designs. They need no gRPC.
tinykv_library(track_scripts SOURCES entries.cc history.cc script.cc
  DEPENDS grader_task ${TINYKV_TRACK}lsm_format SPEED cold)
tinykv_library(track_whole_engine SOURCES whole_engine.cc DEPENDS lsm_programs track_scripts SPEED cold)

tinykv_program(grade-e1 SOURCES memtable_tasks.cc DEPENDS track_scripts ${TINYKV_TRACK}lsm_memtable SPEED cold)
tinykv_program(grade-e2 SOURCES log_tasks.cc DEPENDS track_scripts sim SPEED cold)
tinykv_program(grade-e3 SOURCES table_tasks.cc DEPENDS track_scripts SPEED cold)
tinykv_program(grade-e4 SOURCES iterator_tasks.cc DEPENDS track_scripts ${TINYKV_TRACK}lsm SPEED cold)
tinykv_program(grade-e5 SOURCES recovery_tasks.cc DEPENDS track_whole_engine SPEED cold)
tinykv_program(grade-e6 SOURCES compaction_tasks.cc costs.cc DEPENDS track_whole_engine SPEED cold)

tinykv_only_on_request(grade-e1 grade-e2 grade-e3 grade-e4 grade-e5 grade-e6 track_scripts track_whole_engine)
