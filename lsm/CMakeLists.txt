# This folder contains the storage engine in layers: formats, then memtable and versions, then the DB.
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)

# In a hand-out with the engine track, the student's files in engine-track/lsm/ take the place of some files here.
# The tasks of the track use the libraries whose names begin with TINYKV_TRACK. The stages use the given engine, unless
# engine-of-stages.txt says "own".
set(track ${PROJECT_SOURCE_DIR}/engine-track)
set(TINYKV_TRACK "")
set(TINYKV_ENGINE given)
if(EXISTS ${track})
  file(STRINGS ${track}/engine-of-stages.txt TINYKV_ENGINE REGEX "^[^#]*[a-z]")
  string(REGEX REPLACE "[^a-z]" "" TINYKV_ENGINE "${TINYKV_ENGINE}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${track}/engine-of-stages.txt)
  if(TINYKV_ENGINE STREQUAL "given" AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/log/log_writer.cc)
    set(TINYKV_TRACK own_)
  elseif(NOT TINYKV_ENGINE STREQUAL "own")
    message(FATAL_ERROR "engine-track/engine-of-stages.txt must say own, or given if this tree has the given engine")
  endif()
endif()
set(TINYKV_TRACK "${TINYKV_TRACK}" PARENT_SCOPE)
set(TINYKV_ENGINE ${TINYKV_ENGINE} PARENT_SCOPE)

# lsm_layer(NAME SOURCES a.cc … DEPENDS …) creates a library of the given engine, of the student's, or of both.
function(lsm_layer name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPENDS" ${ARGN})
  if(TINYKV_ENGINE STREQUAL "given")
    tinykv_library(${name} SOURCES ${ARG_SOURCES} DEPENDS ${ARG_DEPENDS} SPEED hot)
  endif()
  if(NOT EXISTS ${track})
    return()
  endif()
  set(sources "")
  foreach(source ${ARG_SOURCES})
    if(EXISTS ${track}/lsm/${source})
      set(source ../engine-track/lsm/${source})
    endif()
    list(APPEND sources ${source})
  endforeach()
  list(TRANSFORM ARG_DEPENDS REPLACE "^lsm" "${TINYKV_TRACK}lsm")
  tinykv_library(${TINYKV_TRACK}${name} SOURCES ${sources} DEPENDS ${ARG_DEPENDS} SPEED hot)
  target_compile_options(${TINYKV_TRACK}${name} PUBLIC -iquote${track})
endfunction()

lsm_layer(lsm_format
  SOURCES
    format/fragmented_tombstones.cc
    format/internal_key.cc
    log/log_reader.cc
    log/log_writer.cc
    table/block_builder.cc
    table/block_cache.cc
    table/block_iterator.cc
    table/block_reader.cc
    table/block_writer.cc
    table/bloom_filter.cc
    table/global_sequence_iterator.cc
    table/merging_iterator.cc
    table/table.cc
    table/table_builder.cc
    table/table_format.cc
    table/table_iterator.cc
  DEPENDS common_base PkgConfig::ZSTD PkgConfig::XXHASH)

# lsm_memtable holds recent writes in memory.
lsm_layer(lsm_memtable
  SOURCES
    memtable/arena.cc
    memtable/memtable.cc
    memtable/skip_list.cc
    memtable/tombstone_list.cc
    write_batch.cc
  DEPENDS lsm_format)

# lsm_version keeps the list of tables, on disk and in memory, and picks the tables to merge next.
lsm_layer(lsm_version
  SOURCES
    version/compaction_picker.cc
    version/file_names.cc
    version/level_iterator.cc
    version/manifest.cc
    version/table_file.cc
    version/version.cc
    version/version_edit.cc
  DEPENDS lsm_memtable)

# lsm is the engine. Users of lsm/db.h link this library.
lsm_layer(lsm
  SOURCES
    db/compaction_job.cc
    db/db_background.cc
    db/db_checkpoint.cc
    db/db_damage.cc
    db/db_impl.cc
    db/db_ingest.cc
    db/db_iterator.cc
    db/db_lost_files.cc
    db/db_open.cc
    db/db_sizes.cc
    db/db_write.cc
    db/flush_job.cc
    db/garbage_filter.cc
    db/ingest_job.cc
    db/log_replay.cc
    db/lost_keys.cc
    db/recovery.cc
    db/snapshot_list.cc
    db/table_output.cc
    db/write_queue.cc
    table_checker.cc
    table_writer.cc
  DEPENDS lsm_version)

if(TINYKV_ENGINE STREQUAL "own")
  return()  # The tests below expect the design of the given engine.
endif()

tinykv_test(lsm_format_test
  SOURCES
    format/fragmented_tombstones_test.cc
    format/golden_test.cc
    format/internal_key_test.cc
    log/log_reader_test.cc
    log/log_writer_test.cc
    table/block_cache_test.cc
    table/block_iterator_test.cc
    table/block_writer_test.cc
    table/bloom_filter_test.cc
    table/global_sequence_iterator_test.cc
    table/merging_iterator_test.cc
    table/table_builder_test.cc
    table/table_damage_test.cc
    table/table_test.cc
  DEPENDS lsm_format LABELS lsm)

tinykv_test(lsm_memtable_test
  SOURCES
    memtable/arena_test.cc
    memtable/memtable_test.cc
    memtable/skip_list_test.cc
    write_batch_test.cc
  DEPENDS lsm_memtable LABELS lsm threads)

tinykv_test(lsm_version_test
  SOURCES
    version/compaction_picker_test.cc
    version/file_names_test.cc
    version/level_iterator_test.cc
    version/manifest_test.cc
    version/version_edit_test.cc
    version/version_test.cc
  DEPENDS lsm_version sim LABELS lsm)

tinykv_test(lsm_db_test
  SOURCES
    db/db_checkpoint_test.cc
    db/db_damage_test.cc
    db/db_fault_test.cc
    db/db_ingest_test.cc
    db/db_iterator_test.cc
    db/db_range_delete_test.cc
    db/db_sizes_test.cc
    db/db_statistics_test.cc
    db/db_test.cc
    db/db_versioned_test.cc
    db/garbage_filter_test.cc
    db/recovery_test.cc
    db/snapshot_list_test.cc
    db/table_output_test.cc
    db/tombstone_cursor_test.cc
    db/write_queue_test.cc
    table_checker_test.cc
    table_writer_test.cc
  DEPENDS lsm sim LABELS lsm threads)

# This test replaces a function of the C library, so it needs a program of its own.
tinykv_test(lsm_db_real_log_test SOURCES db/db_real_log_test.cc DEPENDS lsm LABELS lsm threads)

tinykv_test(lsm_db_stress_test SOURCES db_stress_test.cc DEPENDS lsm LABELS lsm small threads)
