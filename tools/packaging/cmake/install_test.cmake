# This script builds the program in docs/use/cpp.md outside the checkout. With BUILD, it installs the library from that
# folder. Without, it uses FetchContent. It keeps its temporary folder only after a failure.
# Usage: cmake -DSOURCE=… -DGENERATOR=… [-DBUILD=…] -P install_test.cmake
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE folder OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)

function(run)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${folder} COMMAND_ECHO STDOUT COMMAND_ERROR_IS_FATAL ANY)
endfunction()

# Sets `result` to the code block of the page that begins with `start`.
function(extract start result)
  file(READ ${SOURCE}/docs/use/cpp.md page)
  if(NOT page MATCHES "```[a-z]+\n(${start}[^`]+)```")
    message(FATAL_ERROR "docs/use/cpp.md has no block that begins with ${start}")
  endif()
  set(${result} "${CMAKE_MATCH_1}" PARENT_SCOPE)
endfunction()

extract("#include" program)
extract(cmake_minimum_required project)
if(BUILD)
  run(${CMAKE_COMMAND} --install ${BUILD} --component library --prefix ${folder}/installed)
  # The package satisfies requests for earlier versions, but not for a later one.
  set(find [[
find_package(TinyKV 1000 QUIET)
if(TinyKV_FOUND)
  message(FATAL_ERROR "the package claims to be version 1000")
endif()
find_package(TinyKV 1.2 REQUIRED)
find_package(TinyKV REQUIRED)]])
else()
  # A new repository also has the changes that are not committed.
  set(git git --git-dir=${folder}/tinykv.git --work-tree=${SOURCE} -c user.name=test -c user.email=test@example.org)
  run(git init --quiet --bare --initial-branch=main tinykv.git)
  run(${git} add --all)
  run(${git} commit --quiet --no-gpg-sign --no-verify --message=test)
  extract("include.FetchContent" find)
  string(REPLACE "URL GIT_TAG COMMIT" "file://${folder}/tinykv.git GIT_TAG main" find "${find}")
endif()

# The project has a header and targets with the same names as ours.
string(REPLACE "find_package(TinyKV REQUIRED)" "include_directories(.)\n${find}" project "${project}")
file(WRITE ${folder}/bank/main.cc "${program}")
file(WRITE ${folder}/bank/common/base/status.h "constexpr int kOwnHeader = 0;\n")
file(WRITE ${folder}/bank/clash.cc [[
#include <tinykv.h>
#include <tinykv/common/base/status.h>
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "proto/kvrpcpb.pb.h"
int main() { return *tinykv::tuples::Pack({"room", 9}) < *tinykv::tuples::Pack({"room", 10}) ? kOwnHeader : 1; }
]])
file(WRITE ${folder}/bank/CMakeLists.txt "${project}
foreach(name common_base common_client common_server raft_proto proto_headers generated_headers)
  add_custom_target(\${name})
endforeach()
add_executable(clash clash.cc)
add_executable(released \"${SOURCE}/tests/releases/119de00d.cpp\")
target_link_libraries(clash TinyKV::tinykv)
target_link_libraries(released TinyKV::tinykv)
")
run(${CMAKE_COMMAND} -G ${GENERATOR} -S bank -B build -DCMAKE_PREFIX_PATH=${folder}/installed -DCMAKE_EXPORT_COMPILE_COMMANDS=ON)
file(READ ${folder}/build/compile_commands.json plan)
if(plan MATCHES "common_server|_test_all")
  message(FATAL_ERROR "FetchContent must build neither servers nor tests")
endif()
run(${CMAKE_COMMAND} --build build)
run(${folder}/build/clash)
file(REMOVE_RECURSE ${folder})
