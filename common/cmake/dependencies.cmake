# This file finds Abseil and gRPC, which most targets need. Other libraries are found where they are used.
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(absl REQUIRED)

# Creates the target PkgConfig::NAME for a library that some distributions describe only for CMake.
function(tinykv_find name module package)
  pkg_check_modules(${name} QUIET IMPORTED_TARGET GLOBAL ${module})
  if(NOT ${name}_FOUND)
    find_package(${package} REQUIRED)
    add_library(PkgConfig::${name} INTERFACE IMPORTED GLOBAL)
    target_link_libraries(PkgConfig::${name} INTERFACE ${package}::${package})
  endif()
endfunction()

# tinykv_absl is Abseil, and tinykv_grpc is gRPC with protobuf and reflection. Tests use the shared libraries,
# which link fast. A target with the property TINYKV_ARCHIVES uses the static libraries. Calls between them need no
# jump table, so a server handles 6 to 8 % more puts. A program must not use both kinds.
add_library(tinykv_absl INTERFACE)
add_library(tinykv_grpc INTERFACE)
set(archives $<BOOL:$<TARGET_PROPERTY:TINYKV_ARCHIVES>>)
set(no_archives $<NOT:${archives}>)
set(absl_libraries absl::status absl::statusor absl::strings absl::any_invocable absl::function_ref
    absl::flat_hash_map absl::btree)
target_link_libraries(tinykv_absl INTERFACE "$<${no_archives}:${absl_libraries}>")

# Debian's Abseil includes <ciso646>, which has a #warning since C++20.
add_compile_options($<IF:$<CXX_COMPILER_ID:GNU>,-Wno-cpp,-Wno-\#warnings>)

# Since version 18, clang gives some templates other names than g++ does. Then it does not find them in a library that
# g++ has compiled, unless it uses the old names.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 18)
  include(CheckCXXSourceCompiles)
  set(CMAKE_REQUIRED_LIBRARIES absl::cord)
  check_cxx_source_compiles("#include <absl/strings/cord.h>\nint main() { absl::Cord cord(std::string(1, 'a')); }"
    TINYKV_CORD_LINKS)
  unset(CMAKE_REQUIRED_LIBRARIES)
  if(NOT TINYKV_CORD_LINKS)
    add_compile_options(-fclang-abi-compat=17)
  endif()
endif()

# tinykv_protobuf is all that the messages of Raft need. So part 2a also builds without gRPC.
add_library(tinykv_protobuf INTERFACE)
if(TINYKV_WITH_GRPC)
  set(TINYKV_WITH_PROTOBUF ON)
elseif(TINYKV_WITH_PROTOBUF)
  pkg_check_modules(PROTOBUF REQUIRED IMPORTED_TARGET GLOBAL protobuf)
  target_link_libraries(tinykv_protobuf INTERFACE PkgConfig::PROTOBUF)
endif()
if(TINYKV_WITH_PROTOBUF)
  # Generated code compiles only with the library of its own version, and PATH may begin with another protoc.
  if(PROJECT_IS_TOP_LEVEL AND NOT PROTOC_PROGRAM)
    execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --variable=exec_prefix protobuf
                    OUTPUT_VARIABLE protobuf_prefix OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    list(TRANSFORM protobuf_prefix APPEND /bin OUTPUT_VARIABLE protoc_folder)
  endif()
  find_program(PROTOC_PROGRAM protoc HINTS ${protoc_folder} REQUIRED)
  execute_process(COMMAND ${PROTOC_PROGRAM} --version OUTPUT_VARIABLE protoc_version)
  string(REGEX MATCH "^libprotoc 3\\." TINYKV_HAS_PROTOBUF_3 "${protoc_version}")
endif()
if(NOT TINYKV_WITH_GRPC)
  return()
endif()

# tinykv_allocator is jemalloc, if that replaces all of the C library's allocator. conda-forge's lacks aligned_alloc(),
# so its free() would crash on Asio's memory.
add_library(tinykv_allocator INTERFACE)
pkg_check_modules(JEMALLOC QUIET IMPORTED_TARGET jemalloc)
if(JEMALLOC_FOUND)
  execute_process(COMMAND ${CMAKE_NM} --dynamic --defined-only ${pkgcfg_lib_JEMALLOC_jemalloc} OUTPUT_VARIABLE symbols)
endif()
if(JEMALLOC_FOUND AND symbols MATCHES " aligned_alloc\n")
  target_link_libraries(tinykv_allocator INTERFACE PkgConfig::JEMALLOC)
else()
  message(STATUS "No usable jemalloc; servers use the allocator of the C library")
endif()

find_program(GRPC_CPP_PLUGIN_PROGRAM grpc_cpp_plugin REQUIRED)

# pkg-config needs seconds to list gRPC's libraries, and pkg_check_modules() would call it more than ten times.
if(PROJECT_IS_TOP_LEVEL AND NOT DEFINED TINYKV_GRPC_ARCHIVE)
  execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --variable=libdir grpc++
                  OUTPUT_VARIABLE folder OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  find_file(TINYKV_GRPC_ARCHIVE libgrpc++.a PATHS ${folder} ${folder}/${CMAKE_LIBRARY_ARCHITECTURE} NO_DEFAULT_PATH)
  if(TINYKV_GRPC_ARCHIVE)
    execute_process(COMMAND ${PKG_CONFIG_EXECUTABLE} --static --libs-only-l grpc++ protobuf
                    OUTPUT_VARIABLE names OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    string(REGEX REPLACE " *-l" ";" names "${names}")
  endif()
  set(TINYKV_GRPC_LIBRARIES "${names}" CACHE INTERNAL "libraries that a static gRPC needs")
endif()

# Some distributions, such as conda-forge, have only shared libraries. Another project gets the gRPC that it uses itself.
if(NOT TINYKV_GRPC_ARCHIVE)
  # gRPC does not look for these if pkg_check_modules() has cached variables with the same names.
  find_package(OpenSSL REQUIRED)
  find_package(ZLIB REQUIRED)
  find_package(Protobuf CONFIG QUIET)
  find_package(gRPC CONFIG REQUIRED)
  target_link_libraries(tinykv_grpc INTERFACE $<$<BOOL:${PROJECT_IS_TOP_LEVEL}>:gRPC::grpc++_reflection> gRPC::grpc++
    "$<TARGET_NAME_IF_EXISTS:absl::log_initialize>")
  target_link_libraries(tinykv_protobuf INTERFACE tinykv_grpc)  # It knows which protobuf it was built with.
  # An Abseil that was built with NDEBUG lacks an empty function that its header calls without NDEBUG. We keep
  # assertions on, so we add the function.
  include(CheckCXXSourceCompiles)
  set(CMAKE_REQUIRED_LIBRARIES absl::synchronization)
  set(mutex "#include <absl/synchronization/mutex.h>\n")
  check_cxx_source_compiles("${mutex}int main() { absl::Mutex mutex; }" TINYKV_MUTEX_LINKS)
  unset(CMAKE_REQUIRED_LIBRARIES)
  if(NOT TINYKV_MUTEX_LINKS)
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/absl_mutex.cc CONTENT "${mutex}[[gnu::weak]] void absl::Mutex::Dtor() {}\n")
    add_library(tinykv_absl_mutex STATIC ${PROJECT_BINARY_DIR}/absl_mutex.cc)
    target_link_libraries(tinykv_absl_mutex PRIVATE absl::synchronization)
    target_link_libraries(tinykv_grpc INTERFACE tinykv_absl_mutex)
  endif()
  return()
endif()

# Link these libraries statically. Their dependencies (OpenSSL, zlib, …) stay shared.
set(theirs ${TINYKV_GRPC_LIBRARIES})
list(FILTER theirs INCLUDE REGEX "absl|grpc|gpr|upb|address_sorting|protobuf")
set(others ${TINYKV_GRPC_LIBRARIES})
list(REMOVE_ITEM others ${theirs} "")
list(REMOVE_DUPLICATES theirs)
list(REMOVE_DUPLICATES others)
list(JOIN theirs ",-l" theirs)
# Write this as one word, because CMake removes repeated words.
set(theirs -Wl,--start-group,-Bstatic,-lgrpc++_reflection,-l${theirs},-Bdynamic,--end-group)
target_link_libraries(tinykv_grpc INTERFACE
  "$<${no_archives}:grpc++_reflection;grpc++;grpc;gpr;protobuf;absl::synchronization>" "$<${archives}:${theirs};${others}>")
target_link_libraries(tinykv_protobuf INTERFACE $<${no_archives}:protobuf>)
