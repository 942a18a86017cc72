# `cmake --install build/release --prefix DIR` installs two components: the programs, and the client library with its
# headers. Other projects use the library with find_package(TinyKV).
#
# The library is one archive of everything that clients need. So its users need not know our targets.
set(objects "")
foreach(part raft_proto tinykv_proto common_base cluster_proto common_credentials common_storage common_region_routes
             common_client common_txn store_stub_proto cluster_stub_proto)
  tinykv_prefix(part)
  list(APPEND objects $<TARGET_OBJECTS:${part}>)
endforeach()
add_library(tinykv STATIC ${objects} $<$<TARGET_EXISTS:tinykv_absl_mutex>:$<TARGET_OBJECTS:tinykv_absl_mutex>>)
set_target_properties(tinykv PROPERTIES LINKER_LANGUAGE CXX)

# Users get copies of the headers, which include one another as "tinykv/common/…". So a user's own common/base/status.h
# cannot replace ours.
set(include ${PROJECT_BINARY_DIR}/include)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt headers REGEX "^(interface|internal) ")
list(TRANSFORM headers REPLACE "^[a-z]+ " "")
list(TRANSFORM headers PREPEND ${include}/tinykv/ OUTPUT_VARIABLE copies)
foreach(header copy IN ZIP_LISTS headers copies)
  if(header STREQUAL "tinykv.h")
    set(root ${PROJECT_SOURCE_DIR}/common/client)
  elseif(header MATCHES "^proto/")
    set(root ${PROJECT_BINARY_DIR}/proto/gen)
  else()
    set(root ${PROJECT_SOURCE_DIR})
  endif()
  cmake_path(GET copy PARENT_PATH folder)
  add_custom_command(OUTPUT ${copy} DEPENDS ${root}/${header} COMMAND ${CMAKE_COMMAND} -E make_directory ${folder}
    COMMAND sed -E [[s,include "(common|proto)/,include "tinykv/\1/,]] ${root}/${header} > ${copy} VERBATIM)
endforeach()
add_custom_target(tinykv_public_headers DEPENDS ${copies})
add_dependencies(tinykv_public_headers ${TINYKV_HEADERS})
add_dependencies(tinykv tinykv_public_headers)

# With FetchContent, the target has what TinyKVConfig.cmake.in gives to the installed library.
if(NOT PROJECT_IS_TOP_LEVEL)
  target_include_directories(tinykv SYSTEM INTERFACE ${include} ${include}/tinykv ${TinyKV_ASIO_DIR})
  target_compile_features(tinykv INTERFACE cxx_std_23)
  target_compile_definitions(tinykv INTERFACE $<TARGET_PROPERTY:tinykv_flags,INTERFACE_COMPILE_DEFINITIONS>)
  target_link_libraries(tinykv INTERFACE tinykv_absl tinykv_grpc PkgConfig::SPDLOG PkgConfig::CRYPTO Threads::Threads)
  add_library(TinyKV::tinykv ALIAS tinykv)
  return()
endif()

include(GNUInstallDirs)

# Installs a program under the name that it has in the packages; install(TARGETS) cannot rename. The program is optional,
# because users of the library build only the target tinykv.
function(tinykv_install_program target name)
  install(PROGRAMS $<TARGET_FILE:${target}> TYPE BIN RENAME ${name} COMPONENT programs OPTIONAL)
  install(CODE "
    cmake_path(APPEND CMAKE_INSTALL_PREFIX [[${CMAKE_INSTALL_BINDIR}/${name}]] OUTPUT_VARIABLE program)
    if(CMAKE_INSTALL_DO_STRIP AND EXISTS \"\$ENV{DESTDIR}\${program}\")
      execute_process(COMMAND [[${CMAKE_STRIP}]] \"\$ENV{DESTDIR}\${program}\" COMMAND_ERROR_IS_FATAL ANY)
    endif()" COMPONENT programs)
endfunction()

tinykv_install_program(stage4-server tinykv-server)
tinykv_install_program(stage3-server tinykv-raw-server)
tinykv_install_program(tinyscheduler-server tinykv-scheduler)
tinykv_install_program(tinykv-ctl tinykv-ctl)
tinykv_install_program(tinykv-dev tinykv-dev)

install(TARGETS tinykv ARCHIVE COMPONENT library)
foreach(header ${headers})
  cmake_path(GET header PARENT_PATH folder)
  install(FILES ${include}/tinykv/${header} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/tinykv/${folder} COMPONENT library)
endforeach()

# The package has the version of the programs. It satisfies a request for any earlier version, also one with a lower
# major number, because the programs of the last release still compile.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/common/base/version.h)
file(STRINGS ${PROJECT_SOURCE_DIR}/common/base/version.h version REGEX "char kVersion")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" version "${version}")
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/TinyKVConfigVersion.cmake
  VERSION ${version} COMPATIBILITY AnyNewerVersion)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/TinyKV)
configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/TinyKVConfig.cmake.in ${PROJECT_BINARY_DIR}/TinyKVConfig.cmake
  INSTALL_DESTINATION ${package} PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR
  NO_SET_AND_CHECK_MACRO NO_CHECK_REQUIRED_COMPONENTS_MACRO)
install(FILES ${PROJECT_BINARY_DIR}/TinyKVConfig.cmake ${PROJECT_BINARY_DIR}/TinyKVConfigVersion.cmake
  DESTINATION ${package} COMPONENT library)

if(BUILD_TESTING)
  set(script -DSOURCE=${PROJECT_SOURCE_DIR} -DGENERATOR=${CMAKE_GENERATOR} -P ${CMAKE_CURRENT_LIST_DIR}/install_test.cmake)
  add_custom_target(install_test DEPENDS tinykv)  # ./tinykv test --label builds the target with the name of a test.
  add_custom_target(fetch_content_test)
  add_test(NAME install_test COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} ${script})
  add_test(NAME fetch_content_test COMMAND ${CMAKE_COMMAND} ${script})
  set_tests_properties(install_test PROPERTIES TIMEOUT 1200 LABELS "common;slow")
  set_tests_properties(fetch_content_test PROPERTIES TIMEOUT 1200 LABELS long)
endif()
