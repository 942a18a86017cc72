# A batch is a file that includes many source files ("unity build"). They share their instances of templates. They also
# share their unnamed namespaces, so the names in them must differ.

option(TINYKV_UNITY "compile the source files of a target at once" ON)
option(TINYKV_LARGE_BATCHES "compile several targets at once: the first build is faster, but an edit is slower" ON)

# Declares that `ARGN` are compiled at once, as the target `batch`. All must have the same speed, and may be missing.
function(tinykv_large_batch batch)
  if(TINYKV_UNITY AND TINYKV_LARGE_BATCHES AND PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    foreach(member ${ARGN})
      set(TINYKV_BATCH_OF_${member} ${batch} PARENT_SCOPE)
    endforeach()
  endif()
endfunction()

# A program that needs one of these libraries gets its whole batch, and all that this needs. No grader may get more of a
# student's files in this way, because one that does not compile would cost the points of another part.
if(NOT EXISTS ${PROJECT_SOURCE_DIR}/engine-track)
  tinykv_large_batch(engine_batch lsm_format lsm_memtable lsm_version lsm)
endif()
tinykv_large_batch(stage1_batch stage1_raw stage1_engine)
tinykv_large_batch(scheduler_batch stage3_scheduler stage3_scheduler_service)
tinykv_large_batch(stage3_batch stage3_region_changes stage3_raw stage3_program stage3_scheduler_program
  stage3_cluster_json)
tinykv_large_batch(stage4_batch stage4_verified stage4_program)
tinykv_large_batch(ctl_warm_batch ctl_records ctl_files)
tinykv_large_batch(ctl_cold_batch common_ctl ctl_cluster)
tinykv_large_batch(database_hooks_batch tikv_raw cluster_caller database_holds database_services database_recovery
  database_checks database_deadlocks database_hooks)
tinykv_large_batch(database_hot_batch tikv_txn database_locks)
tinykv_large_batch(database_store_batch database_async database_history database_leases database_large_data
  database_raw_keys database_store)
tinykv_large_batch(backup_batch ctl_backup ctl_undo ctl_sorted_load)
tinykv_large_batch(raft_log_batch drawn_steps raft_log_task)
tinykv_large_batch(raft_tasks_batch raft_world stage2a_tasks)
tinykv_large_batch(store_process_batch store_process leader_faults)
tinykv_large_batch(scheduler_tasks_batch scheduler_world stage3c_tasks)

# These tests become one program. Their own names are links to it.
tinykv_large_batch(common_test wire_test common_server_test common_client_test shortcuts_test common_txn_test)
tinykv_large_batch(lsm_test lsm_format_test lsm_memtable_test lsm_version_test lsm_db_test lsm_db_stress_test
  tiered_planner_test)
tinykv_large_batch(stage2_test raft_parts_test raft_node_test raft_wire_test raft_core_test raftstore_test)
tinykv_large_batch(stage3_test stage3_raft_test stage3_scheduler_test stage3_scheduler_service_test stage3_raftstore_test
  stage3_raw_test tikv_raw_test region_changes_test cluster_json_test database_hooks_test database_holds_test)
tinykv_large_batch(stage4_test stage4_txn_test tikv_txn_test database_locks_test database_large_data_test database_raw_test
  database_async_test database_leases_test)

# A hand-out lists the files that students edit.
set(TINYKV_STUDENT_FILES "")
if(EXISTS ${PROJECT_SOURCE_DIR}/graders/handout-files.txt)
  file(STRINGS ${PROJECT_SOURCE_DIR}/graders/handout-files.txt TINYKV_STUDENT_FILES)
  set_property(DIRECTORY ${PROJECT_SOURCE_DIR} APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
               ${PROJECT_SOURCE_DIR}/graders/handout-files.txt)
endif()

# Sets `result` to the sources that a student has added in the folder own/ next to the file `path`. Only the first call
# for a folder gets them.
function(tinykv_own_files path result)
  cmake_path(REPLACE_FILENAME path own OUTPUT_VARIABLE folder)
  get_property(taken GLOBAL PROPERTY TINYKV_OWN_FOLDERS)
  set(files "")
  if(EXISTS ${PROJECT_SOURCE_DIR}/${folder} AND NOT folder IN_LIST taken)
    set_property(GLOBAL APPEND PROPERTY TINYKV_OWN_FOLDERS ${folder})
    string(REGEX REPLACE "([][*?])" "[\\1]" pattern ${PROJECT_SOURCE_DIR}/${folder})  # The path itself has no wildcards.
    file(GLOB files CONFIGURE_DEPENDS ${pattern}/*.cc ${pattern}/*.cpp)
  endif()
  set(${result} ${files} PARENT_SCOPE)
endfunction()

# Adds `sources` to the batch of the target `owner`. Files that students edit are compiled alone, so that a change
# recompiles only one file; `alone` gets those. (CMake's own UNITY_BUILD writes absolute paths, so checkouts could not share
# a compiler cache.)
function(tinykv_add_to_batch owner sources alone)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(files "")
  set(text "")
  foreach(source ${sources})
    cmake_path(SET path NORMALIZE "${folder}/${source}")
    if(path IN_LIST TINYKV_STUDENT_FILES)
      tinykv_own_files(${path} own)
      list(APPEND files ${source} ${own})
    elseif(NOT TINYKV_UNITY)
      list(APPEND files ${source})
    else()
      string(APPEND text "#include \"${folder}/${source}\"\n")
    endif()
  endforeach()
  get_target_property(earlier ${owner} TINYKV_BATCH_TEXT)
  if(text AND NOT earlier)
    set(file ${CMAKE_CURRENT_BINARY_DIR}/${owner}_all.cc)
    file(GENERATE OUTPUT ${file} CONTENT "$<TARGET_PROPERTY:${owner},TINYKV_BATCH_TEXT>")
    target_sources(${owner} PRIVATE ${file})
  endif()
  set_property(TARGET ${owner} APPEND_STRING PROPERTY TINYKV_BATCH_TEXT "${text}")
  set(${alone} ${files} PARENT_SCOPE)
endfunction()

# Lets the library `batch` compile for the library `member`. Each then needs the other.
function(tinykv_join_batch batch member speed)
  if(NOT TARGET ${batch})
    tinykv_empty_library(${batch} ${speed})
  endif()
  get_target_property(batch_speed ${batch} TINYKV_SPEED)
  if(NOT speed STREQUAL batch_speed)
    message(FATAL_ERROR "${member} is ${speed}, but ${batch} is ${batch_speed}")
  endif()
  target_link_libraries(${member} PRIVATE ${batch})
  target_link_libraries(${batch} PRIVATE ${member})
  target_compile_definitions(${batch} PRIVATE $<TARGET_PROPERTY:${member},COMPILE_DEFINITIONS>)
endfunction()

# Creates a library. It stays empty if all its sources go to a large batch.
function(tinykv_empty_library name speed)
  add_library(${name} STATIC ${CMAKE_CURRENT_FUNCTION_LIST_FILE})
  set_target_properties(${name} PROPERTIES LINKER_LANGUAGE CXX)
  tinykv_speed(${name} ${speed})
endfunction()
