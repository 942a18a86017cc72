# The files of this folder are generated next to those of proto/, so sources include "proto/carepb.pb.h".
set(gen ${TINYKV_GENERATED})
foreach(package carepb rangepb loadpb lockpb)
  tinykv_generate(${package} pb --cpp_out=${gen}/proto)
endforeach()
foreach(package carepb lockpb)
  tinykv_generate(${package} grpc.pb --grpc_out=${gen}/proto --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN_PROGRAM})
endforeach()
tinykv_includes(database_proto DEPENDS proto_includes)

tinykv_messages(lock_proto warm FILES lockpb lockpb.grpc DEPENDS cluster_proto database_proto_includes)
tinykv_messages(range_proto cold FILES rangepb loadpb DEPENDS cluster_proto database_proto_includes)
tinykv_messages(care_proto cold FILES carepb carepb.grpc DEPENDS cluster_proto database_proto_includes)
