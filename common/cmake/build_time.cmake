# This file keeps the build short. Most of its time goes into the templates of other projects. So they are read once
# (precompiled headers), instantiated once for many files (batches), and optimized only where that pays (speeds).

include(${CMAKE_CURRENT_LIST_DIR}/batches.cmake)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND PROJECT_IS_TOP_LEVEL)
  # ccache needs these settings for precompiled headers. It does not recognize g++ behind a script named c++, and would
  # then compile these headers, and all that use them, again in each checkout.
  set(settings CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    list(APPEND settings CCACHE_COMPILERTYPE=gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER env ${settings} ${CCACHE_PROGRAM})
endif()

if(PROJECT_IS_TOP_LEVEL)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold TINYKV_HAS_MOLD)
  if(TINYKV_HAS_MOLD)
    add_link_options(-fuse-ld=mold)
  endif()
  add_compile_options(-pipe)
  # The compiler cache gives an object to other checkouts, so its debug information names files from the root.
  add_compile_options("-fdebug-prefix-map=${PROJECT_SOURCE_DIR}=.")
endif()
# clang-tidy and clangd do not know this flag of g++. They read the commands of a build without batches.
if(PROJECT_IS_TOP_LEVEL AND TINYKV_UNITY)
  include(CheckCXXCompilerFlag)
  check_cxx_compiler_flag(-ffold-simple-inlines TINYKV_CAN_FOLD_INLINES)
endif()

# At -O1, g++ sees too little to tell whether these warnings are true. Only students' files get them there.
# CI does not fail on them in a hand-out; DOUBTFUL in tools/tinykv/build.py has the same names.
set(TINYKV_DOUBTFUL_WARNINGS "")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(TINYKV_DOUBTFUL_WARNINGS array-bounds maybe-uninitialized stringop-overflow stringop-overread)
endif()

# Sets how much the compiler optimizes a target:
#   hot   as the preset says; for the engine, Raft, and what else decides the speed of a server
#   warm  -O1, which takes half the time of -O2
#   cold  -O0; for code that runs once or waits for people, and for tests
# A build for a debugger, a fuzzer or another project keeps its flags.
function(tinykv_speed target speed)
  if(NOT speed MATCHES "^(hot|warm|cold)$")
    message(FATAL_ERROR "${target} has the speed '${speed}'; it must be hot, warm or cold")
  endif()
  set_target_properties(${target} PROPERTIES TINYKV_SPEED ${speed})
  set_property(GLOBAL APPEND PROPERTY TINYKV_TARGETS ${target})
  if(PROJECT_IS_TOP_LEVEL AND NOT TINYKV_FUZZ AND (TINYKV_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo"))
    if(speed STREQUAL "warm")
      list(TRANSFORM TINYKV_DOUBTFUL_WARNINGS PREPEND -Wno- OUTPUT_VARIABLE quiet)
      target_compile_options(${target} PRIVATE -O1 ${quiet})
    elseif(speed STREQUAL "cold")
      target_compile_options(${target} PRIVATE -O0 $<$<NOT:$<BOOL:${TINYKV_SANITIZE}>>:-g0>
        $<$<BOOL:${TINYKV_CAN_FOLD_INLINES}>:-ffold-simple-inlines>)
    endif()
  endif()
endfunction()

# Sets `result` to those of `candidates` that `target` needs, directly or not.
function(tinykv_needed_by target candidates result)
  set(found "")
  set(waiting ${target})
  while(waiting)
    list(POP_FRONT waiting next)
    get_target_property(libraries ${next} LINK_LIBRARIES)
    foreach(library ${libraries})
      if(library IN_LIST candidates AND NOT library IN_LIST found)
        list(APPEND found ${library})
        list(APPEND waiting ${library})
      endif()
    endforeach()
  endwhile()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# Many objects have a copy of the same template, and the linker keeps the first. So it must get optimized objects first.
function(tinykv_link_fast_code_first program libraries)
  foreach(wanted hot warm)
    foreach(library ${libraries})
      get_target_property(speed ${library} TINYKV_SPEED)
      if(speed STREQUAL wanted)
        target_sources(${program} PRIVATE $<TARGET_OBJECTS:${library}>)
      endif()
    endforeach()
  endforeach()
endfunction()

# Creates a target that only precompiles `headers`. Its users must have the same speed.
function(tinykv_precompile name speed)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPENDS" ${ARGN})
  file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/${name}.cc)
  target_link_libraries(${name} PRIVATE ${ARG_DEPENDS} tinykv_absl tinykv_flags)
  tinykv_speed(${name} ${speed})
  list(TRANSFORM ARG_HEADERS REPLACE "(.+)" "<\\1>")
  target_precompile_headers(${name} PRIVATE ${ARG_HEADERS})
  set_target_properties(${name} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  # ccache takes the old precompiled header for an input of the new one. A new checkout has none, so it would miss this
  # result in the cache, and with it all objects that use the header. So delete the old one first.
  if(CCACHE_PROGRAM AND PROJECT_IS_TOP_LEVEL)
    set(launcher sh ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/without_old_header.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
  endif()
endfunction()

# Creates the precompiled headers. They have only generated files and those of other projects, so they rarely change.
function(tinykv_precompile_all)
  set(basic algorithm atomic chrono deque filesystem functional future map memory optional set sstream string
      unordered_map variant vector absl/container/btree_map.h absl/container/flat_hash_map.h
      absl/functional/any_invocable.h absl/status/statusor.h)
  set(tests gtest/gtest.h rapidcheck.h rapidcheck/gtest.h)
  set(service asio/co_spawn.hpp asio/detached.hpp asio/use_awaitable.hpp nlohmann/json.hpp grpcpp/grpcpp.h
      proto/kvextpb.pb.h proto/kvrpcpb.pb.h proto/raft_cmdpb.pb.h proto/raft_serverpb.pb.h)
  if(BUILD_TESTING)
    tinykv_precompile(headers_of_tests cold HEADERS ${basic} ${tests} DEPENDS tinykv_testing)
  endif()
  if(TINYKV_WITH_GRPC)
    tinykv_precompile(headers_of_services warm HEADERS ${basic} ${service} DEPENDS proto_includes)
  endif()
  if(BUILD_TESTING AND TINYKV_WITH_GRPC)
    tinykv_precompile(headers_of_service_tests cold HEADERS ${basic} ${service} ${tests}
      DEPENDS proto_includes tinykv_testing)
  endif()
endfunction()

# Applies the rules that depend on what a target needs. Call it when all targets exist.
function(tinykv_finish_targets)
  get_property(all_targets GLOBAL PROPERTY TINYKV_TARGETS)
  set(precompiles OFF)
  if(TINYKV_UNITY AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(precompiles ON)
    tinykv_precompile_all()
  endif()
  foreach(target ${all_targets})
    tinykv_needed_by(${target} "${all_targets}" needed)
    get_target_property(type ${target} TYPE)
    get_target_property(speed ${target} TINYKV_SPEED)
    if(type STREQUAL "EXECUTABLE")
      tinykv_link_fast_code_first(${target} "${needed}")
    endif()
    get_target_property(sources ${target} SOURCES)
    if(NOT precompiles OR target MATCHES "_proto$|_inputs$" OR NOT sources MATCHES "[.](cc|cpp)")
      continue()
    elseif(speed STREQUAL "warm" AND "tinykv_proto" IN_LIST needed)
      target_precompile_headers(${target} REUSE_FROM headers_of_services)
    elseif(speed STREQUAL "cold" AND target MATCHES "_test$|^fuzz_" AND "raft_proto" IN_LIST needed
           AND TINYKV_WITH_GRPC)
      target_precompile_headers(${target} REUSE_FROM headers_of_service_tests)
      target_link_libraries(${target} PRIVATE proto_includes tinykv_testing)  # The headers were compiled with these.
    elseif(speed STREQUAL "cold" AND target MATCHES "_test$")
      target_precompile_headers(${target} REUSE_FROM headers_of_tests)
    endif()
  endforeach()
endfunction()
