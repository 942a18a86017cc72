# Generate the messages of the inputs, in the same way as proto/CMakeLists.txt.
set(gen ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen}/proto)
foreach(name engine_inputs fuzz_inputs)
  set(generated "")
  tinykv_generate(${name} pb -I ${PROJECT_SOURCE_DIR}/database/proto --cpp_out=${gen}/proto)
  add_custom_target(${name}_headers DEPENDS ${generated})
  add_dependencies(generated_headers ${name}_headers)
  add_library(${name} STATIC ${generated})
  tinykv_speed(${name} cold)
  add_dependencies(${name} ${name}_headers)
  target_include_directories(${name} SYSTEM PUBLIC ${gen})
endforeach()
target_link_libraries(engine_inputs PUBLIC tinykv_protobuf)
target_link_libraries(fuzz_inputs PUBLIC lock_proto)

# Each fuzzer links only the code that it tests, because libFuzzer reads all coverage counters after each input.
tinykv_library(fuzz_files SOURCES engine_files.cc DEPENDS engine_inputs lsm_format SPEED cold)
tinykv_library(fuzz_engine SOURCES log_fuzzer.cc manifest_fuzzer.cc table_fuzzer.cc DEPENDS fuzz_files lsm sim SPEED cold)
tinykv_library(fuzz_batches SOURCES batches_fuzzer.cc DEPENDS fuzz_inputs sim tikv_raw SPEED cold)
tinykv_library(fuzz_config SOURCES config_fuzzer.cc DEPENDS fuzz_files fuzz_inputs common_server SPEED cold)
tinykv_library(fuzz_raft SOURCES raft_fuzzer.cc DEPENDS fuzz_inputs stage2_raft_wire stage3_raft SPEED cold)
tinykv_library(fuzz_requests
  SOURCES client_handlers.cc requests_fuzzer.cc txn_oracle.cc
  DEPENDS fuzz_inputs model_storage stage4_coprocessor database_locks tikv_txn stage4_verified database_raw_keys
  SPEED cold)
tinykv_library(fuzz_scheduler SOURCES scheduler_fuzzer.cc DEPENDS fuzz_inputs model_storage stage3_scheduler_service SPEED cold)
tinykv_library(fuzz_store SOURCES store_fuzzer.cc DEPENDS fuzz_files fuzz_requests stage2_program stage3_region_changes SPEED cold)
set(libraries fuzz_batches fuzz_config fuzz_engine fuzz_raft fuzz_requests fuzz_scheduler fuzz_store)

tinykv_test(fuzz_corpus_test SOURCES corpus_test.cc DEPENDS child_process ${libraries} LABELS fuzz)
tinykv_test(fuzz_requests_test SOURCES requests_test.cc DEPENDS fuzz_requests LABELS fuzz)

tinykv_library(fuzz_mutator SOURCES mutator.cc DEPENDS common_base tinykv_protobuf)
set_target_properties(fuzz_mutator PROPERTIES EXCLUDE_FROM_ALL ON)
if(TINYKV_FUZZ)
  # The mutator runs for each input, and is not the code under test.
  # Set the flags for the file, so that they come after those of tinykv_flags.
  get_target_property(sources fuzz_mutator SOURCES)
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS
    "-O2;-fno-sanitize=all;-fno-sanitize-coverage=inline-8bit-counters,pc-table")
endif()

# tinykv_fuzzer(Name LIBRARY) creates the program name-fuzzer. Only the presets fuzz and fuzz-fast can link it. In
# the others, the target tells clang-tidy how to read main.cc.
function(tinykv_fuzzer name library)
  string(TOLOWER ${name}-fuzzer program)
  tinykv_program(${program} SOURCES main.cc DEPENDS fuzz_mutator ${library})
  target_compile_definitions(${program} PRIVATE TINYKV_FUZZER=${name}Fuzzer)
  target_link_options(${program} PRIVATE -fsanitize=fuzzer)
  set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
endfunction()

tinykv_fuzzer(Batches fuzz_batches)
tinykv_fuzzer(Config fuzz_config)
tinykv_fuzzer(Log fuzz_engine)
tinykv_fuzzer(Manifest fuzz_engine)
tinykv_fuzzer(Raft fuzz_raft)
tinykv_fuzzer(Requests fuzz_requests)
tinykv_fuzzer(Scheduler fuzz_scheduler)
tinykv_fuzzer(Store fuzz_store)
tinykv_fuzzer(Table fuzz_engine)
