# These tasks check each part of the engine through its public interface, and accept other designs. They need no gRPC.
tinykv_library(track_scripts SOURCES entries.cc history.cc rewrite.cc script.cc
  DEPENDS grader_task ${TINYKV_TRACK}lsm_format SPEED cold)
tinykv_library(track_memtables SOURCES memtable_check.cc DEPENDS track_scripts ${TINYKV_TRACK}lsm_memtable SPEED cold)
tinykv_library(track_whole_engine SOURCES whole_engine.cc DEPENDS lsm_programs track_scripts SPEED cold)

# watched_list is a second copy of the skip list, with the sync points of turns.h. It is a shared library, so that its
# names do not collide with those of the first copy.
set(memtable ${PROJECT_SOURCE_DIR}/lsm/memtable)
set(own "")
if(EXISTS ${PROJECT_SOURCE_DIR}/engine-track/lsm/memtable/skip_list.cc)  # It is missing if part e1 is given solved.
  set(memtable ${PROJECT_SOURCE_DIR}/engine-track/lsm/memtable)
  file(GLOB own CONFIGURE_DEPENDS ${memtable}/own/*.cc ${memtable}/own/*.cpp)
endif()
add_library(watched_list SHARED watched_list.cc ${memtable}/skip_list.cc ${own})
target_link_libraries(watched_list PRIVATE tinykv_absl tinykv_flags)
target_compile_options(watched_list PRIVATE -O1 -finstrument-functions -fvisibility=hidden
  $<TARGET_PROPERTY:${TINYKV_TRACK}lsm_memtable,INTERFACE_COMPILE_OPTIONS> -w)  # The first copy shows the warnings.
if(TINYKV_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Without these sync points, more turns end at an access to shared memory.
  target_compile_options(watched_list PRIVATE
    -finstrument-functions-exclude-file-list=string_view,char_traits,basic_string,bits/stl_,absl/,common/base/,lsm/format/)
endif()
target_link_options(watched_list PRIVATE
  LINKER:-Bsymbolic,--wrap=pthread_mutex_lock,--wrap=pthread_rwlock_rdlock,--wrap=pthread_rwlock_wrlock)

tinykv_program(grade-e1 SOURCES list_threads.cc memtable_tasks.cc turns.cc
  DEPENDS watched_list track_memtables SPEED cold)
set_target_properties(grade-e1 PROPERTIES BUILD_RPATH_USE_ORIGIN ON)
tinykv_program(grade-e2 SOURCES log_tasks.cc written_log.cc DEPENDS track_scripts sim SPEED cold)
tinykv_program(grade-e3 SOURCES block_tasks.cc filter_task.cc table_tasks.cc DEPENDS track_scripts SPEED cold)
tinykv_program(grade-e4 SOURCES iterator_tasks.cc DEPENDS track_scripts ${TINYKV_TRACK}lsm SPEED cold)
tinykv_program(grade-e5 SOURCES manifest_tasks.cc recovery_tasks.cc replay_task.cc
  DEPENDS track_memtables track_whole_engine SPEED cold)
tinykv_program(grade-e6 SOURCES compaction_tasks.cc costs.cc engine_cost_task.cc
  DEPENDS track_whole_engine SPEED cold)

tinykv_only_on_request(grade-e1 grade-e2 grade-e3 grade-e4 grade-e5 grade-e6 track_scripts track_whole_engine
  track_memtables watched_list)
