# The libraries of this folder contain the messages and services that are generated from the .proto files.
#
# Sources include "proto/kvrpcpb.pb.h" and "proto/tinykvpb.grpc.pb.h". The .proto files import one
# another without a folder, so both gen and gen/proto are on the include path. They are system
# folders, and the libraries lack our warning flags, because we cannot fix code that protoc writes.

set(gen ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${gen}/proto)
set(generated)
set(TINYKV_GENERATED ${gen} PARENT_SCOPE)

# Sets `result` to the file `source` and the files of proto/ that it imports, directly or not. protoc could write this
# list to a depfile, but it does not escape spaces there. Ninja would then repeat the work in every build.
function(tinykv_imports source result)
  set(files ${source})
  file(STRINGS ${source} lines REGEX "^import ")
  string(REGEX MATCHALL "[^\"]+[.]proto" names "${lines}")
  foreach(name ${names})
    foreach(folder proto database/proto)
      if(EXISTS ${PROJECT_SOURCE_DIR}/${folder}/${name})
        tinykv_imports(${PROJECT_SOURCE_DIR}/${folder}/${name} imported)
        list(APPEND files ${imported})
      endif()
    endforeach()
  endforeach()
  list(REMOVE_DUPLICATES files)
  set(${result} ${files} PARENT_SCOPE)
endfunction()

# Generates PACKAGE.SUFFIX.cc and .h from PACKAGE.proto with protoc, and adds them to `generated`.
# `path` is PACKAGE or FOLDER/PACKAGE; the generated files do not depend on the folder.
# A change of a .proto file regenerates only the files that depend on it.
function(tinykv_generate path suffix)
  cmake_path(SET source NORMALIZE ${CMAKE_CURRENT_SOURCE_DIR}/${path}.proto)
  cmake_path(GET source PARENT_PATH folder)
  cmake_path(GET source STEM package)
  set(outputs ${gen}/proto/${package}.${suffix}.cc ${gen}/proto/${package}.${suffix}.h)
  tinykv_imports(${source} inputs)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${inputs})  # An edit may add an import.
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND ${PROTOC_PROGRAM} -I ${folder} -I ${PROJECT_SOURCE_DIR}/proto ${ARGN} ${source}
    DEPENDS ${inputs} ${PROTOC_PROGRAM} ${GRPC_CPP_PLUGIN_PROGRAM}
    COMMENT "Generating proto/${package}.${suffix}.cc"
    VERBATIM)
  set(generated ${generated} ${outputs} PARENT_SCOPE)
endfunction()

# Creates the target NAME_includes for code that includes the files in `generated`, and empties this list.
function(tinykv_includes name)
  cmake_parse_arguments(ARG "" "" "DEPENDS" ${ARGN})
  tinykv_prefix(name ARG_DEPENDS)
  add_custom_target(${name}_headers DEPENDS ${generated})
  add_dependencies(${TINYKV_HEADERS} ${name}_headers)
  add_library(${name}_includes INTERFACE)
  add_dependencies(${name}_includes ${name}_headers)
  target_include_directories(${name}_includes SYSTEM INTERFACE ${gen} ${gen}/proto)
  target_link_libraries(${name}_includes INTERFACE ${ARG_DEPENDS})
  set(generated "" PARENT_SCOPE)
endfunction()

# Creates a library from generated files. Those of protobuf 3 share only two static names, so they are compiled at once.
function(tinykv_messages name speed)
  cmake_parse_arguments(ARG "" "" "FILES;DEPENDS" ${ARGN})
  tinykv_prefix(name ARG_DEPENDS)
  set(text "")
  foreach(file ${ARG_FILES})
    string(MAKE_C_IDENTIFIER ${file} id)
    string(APPEND text "#define schemas schemas_${id}\n#define file_default_instances instances_${id}\n"
           "#include \"proto/${file}.pb.cc\"\n#undef schemas\n#undef file_default_instances\n")
  endforeach()
  if(TINYKV_HAS_PROTOBUF_3)
    set(sources ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
    file(GENERATE OUTPUT ${sources} CONTENT "${text}")
  else()
    list(TRANSFORM ARG_FILES REPLACE "(.+)" "${gen}/proto/\\1.pb.cc" OUTPUT_VARIABLE sources)
  endif()
  add_library(${name} STATIC ${sources})
  tinykv_speed(${name} ${speed})
  # Line numbers of generated code help no reader of a stack trace, and are a third of its objects.
  if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT TINYKV_SANITIZE AND NOT speed STREQUAL "cold")
    target_compile_options(${name} PRIVATE -g0)
  endif()
  target_link_libraries(${name} PUBLIC ${ARG_DEPENDS} Threads::Threads)
endfunction()

# The messages of Raft need no gRPC.
set(raft_packages metapb errorpb eraftpb raft_cmdpb raft_serverpb)
foreach(package ${raft_packages})
  tinykv_generate(${package} pb --cpp_out=${gen}/proto)
endforeach()
tinykv_includes(raft_proto DEPENDS tinykv_protobuf)
tinykv_messages(raft_proto hot FILES ${raft_packages} DEPENDS raft_proto_includes)
if(NOT TINYKV_WITH_GRPC)
  return()
endif()

foreach(package kvrpcpb coprocessor schedulerpb kvextpb tinykvpb etcdserverpb tipb pdpb tikvpb)
  tinykv_generate(${package} pb --cpp_out=${gen}/proto)
endforeach()
foreach(package schedulerpb tinykvpb etcdserverpb)
  tinykv_generate(${package} grpc.pb
    --grpc_out=${gen}/proto --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN_PROGRAM})
endforeach()
tinykv_includes(proto DEPENDS raft_proto_includes tinykv_grpc)

tinykv_messages(tinykv_proto hot FILES kvrpcpb kvextpb coprocessor tinykvpb DEPENDS raft_proto proto_includes)
tinykv_messages(cluster_proto warm FILES schedulerpb pdpb etcdserverpb tikvpb tipb DEPENDS tinykv_proto)
# Only clients and fakes need gRPC's stubs.
tinykv_messages(store_stub_proto warm FILES tinykvpb.grpc DEPENDS tinykv_proto)
tinykv_messages(cluster_stub_proto cold FILES schedulerpb.grpc etcdserverpb.grpc DEPENDS cluster_proto store_stub_proto)
# tinykvpb has a service but no messages, so no code refers to its descriptor. Without this option,
# the linker would omit it, and server reflection would not know the service.
target_link_options(tinykv_proto INTERFACE -Wl,--undefined=descriptor_table_tinykvpb_2eproto)

if(PROJECT_IS_TOP_LEVEL)
  tinykv_test(wire_test SOURCES wire_test.cc DEPENDS child_process cluster_proto LABELS common)
endif()
