# find_package(TinyKV) defines the target TinyKV::tinykv, the client library. It needs the same packages as our build.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(absl)

if(NOT TARGET TinyKV::tinykv)
  get_filename_component(prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
  add_library(TinyKV::tinykv STATIC IMPORTED)
  set_target_properties(TinyKV::tinykv PROPERTIES
    IMPORTED_LOCATION "${prefix}/lib/libtinykv.a"
    # Generated headers include one another without a folder.
    INTERFACE_INCLUDE_DIRECTORIES "${prefix}/include/tinykv;${prefix}/include/tinykv/proto"
    INTERFACE_COMPILE_FEATURES cxx_std_20
    # Asio must be compiled in the same way everywhere in a program.
    INTERFACE_COMPILE_DEFINITIONS "ASIO_NO_DEPRECATED;ASIO_HAS_STD_ALIGNED_ALLOC=1"
    INTERFACE_LINK_LIBRARIES
      "grpc++;grpc;gpr;protobuf;crypto;spdlog;fmt;absl::any_invocable;absl::cord;absl::flat_hash_map;absl::function_ref;absl::status;absl::statusor;absl::strings;absl::synchronization;Threads::Threads")
endif()
