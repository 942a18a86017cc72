# This script installs the client library, and builds the program in docs/use/cpp.md with it. It also checks FetchContent.
# Usage: cmake -DSOURCE=… -DBUILD=… -DGENERATOR=… -DINCLUDEDIR=… -P install_test.cmake
set(folder ${BUILD}/install-test)
file(REMOVE_RECURSE ${folder})

function(run)
  execute_process(COMMAND ${ARGN} RESULT_VARIABLE status OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT status EQUAL 0)
    list(JOIN ARGN " " command)
    message(FATAL_ERROR "${command}\n${output}")
  endif()
endfunction()

# Writes the first code block in `language` to a file.
function(extract language file)
  file(READ ${SOURCE}/docs/use/cpp.md text)
  string(FIND "${text}" "```${language}\n" begin)
  if(begin EQUAL -1)
    message(FATAL_ERROR "docs/use/cpp.md has no block in ${language}")
  endif()
  string(SUBSTRING "${text}" ${begin} -1 text)
  string(FIND "${text}" "\n" begin)
  string(FIND "${text}" "\n```\n" end)
  math(EXPR length "${end} - ${begin}")
  string(SUBSTRING "${text}" ${begin} ${length} text)
  file(WRITE ${file} "${text}\n")
endfunction()

extract(cpp ${folder}/program/main.cc)
extract(cmake ${folder}/program/CMakeLists.txt)
# The package satisfies requests for earlier versions, but not for a later one.
file(APPEND ${folder}/program/CMakeLists.txt [[
if(TinyKV_FOUND)
  find_package(TinyKV 1.2 REQUIRED)
  find_package(TinyKV 1000 QUIET)
  if(TinyKV_FOUND)
    message(FATAL_ERROR "the package claims to be version 1000")
  endif()
endif()
]])
file(APPEND ${folder}/program/CMakeLists.txt
     "add_executable(released \"${SOURCE}/tests/releases/119de00d.cpp\")\ntarget_link_libraries(released TinyKV::tinykv)\n")
run(${CMAKE_COMMAND} --install ${BUILD} --prefix ${folder}/installed)
run(${CMAKE_COMMAND} -G ${GENERATOR} -S ${folder}/program -B ${folder}/build -DCMAKE_PREFIX_PATH=${folder}/installed)
run(${CMAKE_COMMAND} --build ${folder}/build)

# With FetchContent, the same program needs neither servers nor tests. Only plan its build, which takes minutes.
file(READ ${folder}/program/CMakeLists.txt text)
string(REGEX REPLACE "find_package\\(TinyKV[^)]*\\)"
       "include(FetchContent)\nFetchContent_Declare(TinyKV SOURCE_DIR \"${SOURCE}\")\nFetchContent_MakeAvailable(TinyKV)"
       text "${text}")
file(WRITE ${folder}/program/CMakeLists.txt "${text}")
run(${CMAKE_COMMAND} -S ${folder}/program -B ${folder}/fetched -G ${GENERATOR})
file(READ ${folder}/fetched/compile_commands.json plan)
if(NOT plan MATCHES "common_client_all" OR plan MATCHES "common_server|_test_all")
  message(FATAL_ERROR "FetchContent must build the client library, and nothing else")
endif()
