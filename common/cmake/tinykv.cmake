# The functions in this file create all targets, except for code that protoc generates. So all have
# the same flags, warnings and sanitizers. Sources are listed by name, not with wildcards.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "TinyKV needs g++ 16 or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "docs/book/setup.md says how to get it. Afterwards, delete ${PROJECT_BINARY_DIR}.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # No file has modules, and the scan would read each one twice.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

if(PROJECT_IS_TOP_LEVEL)
  # Without a build type, CMake would not optimize. So the default is the preset release, unless CXXFLAGS has a level.
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES AND NOT CMAKE_CXX_FLAGS MATCHES "(^| )-O")
    set_property(CACHE CMAKE_BUILD_TYPE PROPERTY VALUE RelWithDebInfo)
    set_property(CACHE CMAKE_CXX_FLAGS_RELWITHDEBINFO PROPERTY VALUE "-O2 -g1")
    message(STATUS "No build type is set; using the settings of the preset release")
  endif()
  option(BUILD_TESTING "build the tests, the graders and the benchmarks" ON)
endif()

# The presets set TINYKV_SANITIZE to "", "address" (which includes undefined behaviour) or "thread".
set(TINYKV_SANITIZE "" CACHE STRING "sanitizer to build with: empty, address or thread")

# This is off under ThreadSanitizer, which would report races in Debian's gRPC, protobuf and Abseil,
# because they are not instrumented. The core of common, the engine and the simulation do not need
# gRPC, so ThreadSanitizer still checks them.
option(TINYKV_WITH_GRPC "build what needs gRPC: server, client, stages" ON)
option(TINYKV_WITH_PROTOBUF "without gRPC: build part 2a, which needs only protobuf" OFF)

# A hand-out lacks database/ and the other folders above the course.
set(TINYKV_HAS_DATABASE OFF)
if(EXISTS ${PROJECT_SOURCE_DIR}/database/CMakeLists.txt AND NOT EXISTS ${PROJECT_SOURCE_DIR}/HANDOUT)
  set(TINYKV_HAS_DATABASE ON)
endif()

include(${CMAKE_CURRENT_LIST_DIR}/dependencies.cmake)

# CI has the same flags as any other checkout, so they share a compiler cache. It finds warnings in the build's output.
add_library(tinykv_flags INTERFACE)
target_include_directories(tinykv_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(tinykv_flags INTERFACE -Wall -Wextra -Wshadow -Wnon-virtual-dtor)
# A unity build includes the .cc files. g++ then warns about types that use their unnamed
# namespaces, as it does for headers.
target_compile_options(tinykv_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
# g++ wrongly warns that Asio frees the frames of coroutines with another allocator.
target_compile_options(tinykv_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
# Debian's Abseil, and solutions that were written for older compilers, expect other standard headers to include <cstdint>.
# The precompiled headers have it, and must be the first that a file includes.
set(precompiled "$<TARGET_PROPERTY:PRECOMPILE_HEADERS>$<TARGET_PROPERTY:PRECOMPILE_HEADERS_REUSE_FROM>")
target_compile_options(tinykv_flags INTERFACE "$<$<NOT:$<BOOL:${precompiled}>>:SHELL:-include cstdint>")
# Asio uses aligned_alloc only if a macro from some standard header is defined. Without this definition, the
# allocator would depend on the order of includes, and memory could be freed by the wrong function.
target_compile_definitions(tinykv_flags INTERFACE ASIO_NO_DEPRECATED ASIO_HAS_STD_ALIGNED_ALLOC=1)
target_link_libraries(tinykv_flags INTERFACE Threads::Threads)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_options(tinykv_flags INTERFACE -Wthread-safety)
  # Debian's RapidCheck uses std::aligned_storage, which C++23 deprecates. Unlike g++, clang reports this even in a
  # system header. The builds with g++ still find deprecated names in our own code.
  target_compile_options(tinykv_flags INTERFACE -Wno-deprecated-declarations)
  # Debian's Asio does not detect that clang supports coroutines. It also expects the
  # coroutines of clang's own standard library, but those of libstdc++ work too.
  target_compile_definitions(tinykv_flags INTERFACE ASIO_HAS_CO_AWAIT=1 ASIO_HAS_STD_COROUTINE=1)
endif()
if(TINYKV_SANITIZE STREQUAL "address")
  # Omit the checks that take a third of the compile time: those of pointers (null, object-size,
  # pointer-overflow), which AddressSanitizer covers, and vptr, because there are no casts between classes.
  set(TINYKV_SANITIZE_FLAGS -fsanitize=address,undefined -fno-sanitize=null,object-size,pointer-overflow,vptr
      -fno-sanitize-recover=all -fno-omit-frame-pointer)
  # The kernels of WSL 2 and Ubuntu randomize 32 bits of an address. They often load a position-independent program
  # where older versions of AddressSanitizer keep their heap (google/sanitizers#1614).
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
elseif(TINYKV_SANITIZE STREQUAL "thread")
  set(TINYKV_SANITIZE_FLAGS -fsanitize=thread -fno-omit-frame-pointer)
  # ThreadSanitizer does not support fences. Asio does not need them, because its locks order all accesses.
  target_compile_definitions(tinykv_flags INTERFACE ASIO_DISABLE_FENCED_BLOCK)
elseif(NOT TINYKV_SANITIZE STREQUAL "")
  message(FATAL_ERROR "TINYKV_SANITIZE is '${TINYKV_SANITIZE}'; it must be empty, address or thread")
endif()
# Code that protoc generates does not use tinykv_flags, so it has no sanitizer.
target_compile_options(tinykv_flags INTERFACE ${TINYKV_SANITIZE_FLAGS})
add_link_options(${TINYKV_SANITIZE_FLAGS})

# The presets for fuzzers set TINYKV_FUZZ. libFuzzer then sees which branches an input has taken. For speed, it does not
# see the operands of comparisons, and AddressSanitizer does not look for uses of a stack frame after its return.
option(TINYKV_FUZZ "build the fuzzers of tests/fuzz; needs clang" OFF)
if(TINYKV_FUZZ)
  target_compile_options(tinykv_flags INTERFACE -fsanitize-coverage=inline-8bit-counters,pc-table
    $<$<BOOL:${TINYKV_SANITIZE}>:-fsanitize-address-use-after-return=never>)
endif()

include(${CMAKE_CURRENT_LIST_DIR}/build_time.cmake)

# Tests find their data through this file; see graders/process/source_path_test_util.h.
file(WRITE ${PROJECT_BINARY_DIR}/source-root.txt "${PROJECT_SOURCE_DIR}\n")

# Lets the targets in the given variables begin with tinykv_, if they share their namespace with another project.
macro(tinykv_prefix)
  if(NOT PROJECT_IS_TOP_LEVEL)
    foreach(variable ${ARGN})
      list(TRANSFORM ${variable} REPLACE "^(tinykv_)?([a-z0-9_]+)$" "tinykv_\\2")
    endforeach()
  endif()
endmacro()

# This target generates all headers and compiles nothing. clang-tidy and clangd need the headers.
set(TINYKV_HEADERS generated_headers)
tinykv_prefix(TINYKV_HEADERS)
add_custom_target(${TINYKV_HEADERS})

# In a hand-out, holes leave some variables and functions unused. Allow this in the folders that have
# the holes. Other files keep the solution's flags, so a compiler cache has their results.
set(TINYKV_HOLE_FLAGS "")
if(EXISTS ${PROJECT_SOURCE_DIR}/HANDOUT)
  set(TINYKV_HOLE_FLAGS -Wno-unused-parameter -Wno-unused-variable -Wno-unused-but-set-variable -Wno-unused-function)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    list(APPEND TINYKV_HOLE_FLAGS -Wno-unused-private-field)
  endif()
  foreach(warning ${TINYKV_DOUBTFUL_WARNINGS})
    list(APPEND TINYKV_HOLE_FLAGS -W${warning})
  endforeach()
endif()

# Parses the arguments of a library, a program or a test into ARG_SOURCES, ARG_DEPENDS and so on.
macro(tinykv_parse_target default_speed)
  cmake_parse_arguments(ARG "COURSE" "SPEED" "SOURCES;DEPENDS;DEFINITIONS;LABELS;RUNS" SPEED ${default_speed} ${ARGN})
  tinykv_prefix(name ARG_DEPENDS)
endmacro()

# tinykv_library(NAME SOURCES a.cc b.cc DEPENDS other_targets [SPEED hot]) creates a static library. It is warm by
# default; see tinykv_speed().
function(tinykv_library name)
  tinykv_parse_target(warm ${ARGN})
  tinykv_empty_library(${name} ${ARG_SPEED})
  set(owner ${name})
  if(TINYKV_BATCH_OF_${name})
    set(owner ${TINYKV_BATCH_OF_${name}})
    tinykv_join_batch(${owner} ${name} ${ARG_SPEED})
  endif()
  tinykv_add_to_batch(${owner} "${ARG_SOURCES}" sources)
  target_sources(${name} PRIVATE ${sources})
  target_compile_definitions(${name} PRIVATE ${ARG_DEFINITIONS})
  if(sources AND TINYKV_HOLE_FLAGS AND CMAKE_CURRENT_SOURCE_DIR MATCHES "/stage[0-9]-|/common/client/txn$|/lsm$")
    # Set these flags for the files, so that they come after the warnings of tinykv_flags.
    set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "${TINYKV_HOLE_FLAGS}")
  endif()
  target_link_libraries(${name} PUBLIC ${ARG_DEPENDS} tinykv_flags)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  list(TRANSFORM ARG_SOURCES PREPEND "${folder}/")
  set_target_properties(${name} PROPERTIES TINYKV_SOURCES "${ARG_SOURCES}")
endfunction()

# tinykv_extend(NAME SOURCES a.cc DEPENDS …) adds to a library, also to one of another folder.
function(tinykv_extend name)
  tinykv_parse_target(warm ${ARGN})
  set(owner ${name})
  if(TINYKV_BATCH_OF_${name})
    set(owner ${TINYKV_BATCH_OF_${name}})
  endif()
  tinykv_add_to_batch(${owner} "${ARG_SOURCES}" sources)
  target_sources(${name} PRIVATE ${sources})
  target_link_libraries(${name} PUBLIC ${ARG_DEPENDS})
endfunction()

# tinykv_sync_points(NAME LIBRARIES lsm … SOURCES a.cc … DEPENDS …) creates a library from the sources of other
# libraries, compiled with the sync points of common/base/sync_point.h. The sources have paths from the root. All are
# compiled at once, which takes the least time. A program must not use the original libraries, too.
function(tinykv_sync_points name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES;SOURCES;DEPENDS" ${ARGN})
  foreach(library ${ARG_LIBRARIES})
    get_target_property(sources ${library} TINYKV_SOURCES)
    list(APPEND ARG_SOURCES ${sources})
  endforeach()
  list(TRANSFORM ARG_SOURCES REPLACE "(.+)" "#include \"\\1\"\n")
  list(JOIN ARG_SOURCES "" text)
  file(GENERATE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc CONTENT "${text}")
  add_library(${name} STATIC ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  tinykv_speed(${name} warm)
  target_compile_definitions(${name} PUBLIC TINYKV_SYNC_POINTS)
  target_link_libraries(${name} PUBLIC ${ARG_DEPENDS} tinykv_flags)
endfunction()

# tinykv_commit has the commit for --version. A hand-out names the commit that it was made from, so a student's own
# commits cause no new links.
set(commit "")
if(EXISTS ${PROJECT_SOURCE_DIR}/HANDOUT)
  file(READ ${PROJECT_SOURCE_DIR}/HANDOUT origin)
  if(origin MATCHES "made from ([0-9a-f][0-9a-f]+)")
    set(commit ${CMAKE_MATCH_1})
  endif()
elseif(EXISTS ${PROJECT_SOURCE_DIR}/.git)
  set(in_git WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND git rev-parse --verify HEAD OUTPUT_VARIABLE commit ${in_git})
  execute_process(COMMAND git rev-parse --absolute-git-dir OUTPUT_VARIABLE git_folder ${in_git})
  if(commit AND EXISTS ${git_folder}/logs/HEAD)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_folder}/logs/HEAD)
  endif()
endif()
string(SUBSTRING "${commit}" 0 7 commit)
file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/commit.cc
     CONTENT "extern \"C\" const char* TinyKvCommit() { return \"${commit}\"; }\n")
add_library(tinykv_commit OBJECT ${PROJECT_BINARY_DIR}/commit.cc)

# tinykv_program(NAME SOURCES main.cc DEPENDS …) creates an executable in <build>/bin, or adds to it.
#
# COURSE marks a program that database/ builds, too, with more parts. In a tree with that folder, the marked one is called
# course-NAME, and is built only on request.
function(tinykv_program name)
  tinykv_parse_target(warm ${ARGN})
  set(on_request "")
  if(ARG_COURSE AND TINYKV_HAS_DATABASE)
    set(name course-${name})
    set(on_request EXCLUDE_FROM_ALL)
  endif()
  set(program ${name} PARENT_SCOPE)
  if(NOT TARGET ${name})
    add_executable(${name} ${on_request})
    tinykv_speed(${name} ${ARG_SPEED})
  endif()
  tinykv_add_to_batch(${name} "${ARG_SOURCES}" sources)
  target_sources(${name} PRIVATE ${sources})
  target_compile_definitions(${name} PRIVATE ${ARG_DEFINITIONS})
  if(NOT name MATCHES "_test$")
    target_link_libraries(${name} PRIVATE tinykv_commit)
  endif()
  target_link_libraries(${name} PRIVATE ${ARG_DEPENDS} tinykv_flags)
endfunction()

# tinykv_server(NAME SOURCES main.cc DEPENDS …) creates a program that is optimized for speed. Its threads often free
# memory that other threads have allocated, which jemalloc does fast. Sanitizers have their own allocators.
function(tinykv_server name)
  tinykv_program(${name} ${ARGN})
  if(TINYKV_SANITIZE STREQUAL "")
    target_link_libraries(${program} PRIVATE tinykv_allocator)
    set_target_properties(${program} PROPERTIES TINYKV_ARCHIVES "${TINYKV_GRPC_ARCHIVE}")
  endif()
endfunction()

# tinykv_test(NAME SOURCES foo_test.cc DEPENDS … LABELS stage1) creates a GoogleTest program, which is one ctest case.
# RUNS lists the programs that the test starts. They are built with it.
#
# It also gets one of the labels "quick", "slow" and "long". `./tinykv test` builds and runs the quick ones, `--all` adds
# the slow ones, and the long ones belong to `./tinykv check-all`. A test is slow if it starts servers, or belongs to the
# graders or the tools. The tests of the benchmarks are long.
function(tinykv_test name)
  if(NOT PROJECT_IS_TOP_LEVEL OR NOT BUILD_TESTING)
    return()
  endif()
  tinykv_parse_target(cold ${ARGN})
  set(program ${name})
  if(TINYKV_BATCH_OF_${name})
    set(program ${TINYKV_BATCH_OF_${name}})
    add_custom_target(${name} ALL DEPENDS ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
    add_custom_command(OUTPUT ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} DEPENDS ${program}
      COMMAND ${CMAKE_COMMAND} -E create_symlink ${program} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name})
  endif()
  tinykv_program(${program} SOURCES ${ARG_SOURCES} SPEED ${ARG_SPEED} DEFINITIONS ${ARG_DEFINITIONS}
    DEPENDS ${ARG_DEPENDS} tinykv_testing)
  if(ARG_RUNS)
    add_dependencies(${program} ${ARG_RUNS})
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(folder MATCHES "^benchmarks(/|$)" OR "long" IN_LIST ARG_LABELS)
    list(APPEND ARG_LABELS long)
  elseif(folder MATCHES "^(graders|tools|tests)(/|$)" OR ARG_LABELS MATCHES "(^|;)(server|slow)(;|$)")
    list(APPEND ARG_LABELS slow)
  else()
    list(APPEND ARG_LABELS quick)
  endif()
  get_target_property(has_test ${program} TINYKV_LABELS)
  set_property(TARGET ${program} APPEND PROPERTY TINYKV_LABELS ${ARG_LABELS})
  if(NOT has_test)
    add_test(NAME ${program} COMMAND ${program})
    # RapidCheck gets a fixed seed, so that failures are reproducible. A seed in the caller's RC_PARAMS overrides it.
    set_tests_properties(${program} PROPERTIES ENVIRONMENT_MODIFICATION "RC_PARAMS=string_prepend:seed=1 "
      LABELS "$<REMOVE_DUPLICATES:$<TARGET_PROPERTY:${program},TINYKV_LABELS>>")
  endif()
endfunction()

# tinykv_embed(TARGET FUNCTION TracePageFiles FILES a.html scripts/b.txt) compiles files into a target. The function
# `std::span<const EmbeddedFile> TracePageFiles()` returns them; see common/base/embedded_file.h.
function(tinykv_embed target)
  cmake_parse_arguments(ARG "" "FUNCTION" "FILES" ${ARGN})
  set(script ${PROJECT_SOURCE_DIR}/common/cmake/embed.cmake)
  set(output ${CMAKE_CURRENT_BINARY_DIR}/${ARG_FUNCTION}.embedded.cc)
  list(TRANSFORM ARG_FILES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE inputs)
  add_custom_command(
    OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} "-DFUNCTION=${ARG_FUNCTION}" "-DFILES=${ARG_FILES}"
            "-DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}" "-DOUTPUT=${output}" -P ${script}
    DEPENDS ${inputs} ${script}
    VERBATIM)
  target_sources(${target} PRIVATE ${output})
  set_source_files_properties(${output} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()
