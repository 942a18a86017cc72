# Stage 1 is a single store without replication.
tinykv_library(stage1_storage
  SOURCES group_commit.cc standalone_storage.cc
  DEPENDS common_storage lsm)

tinykv_library(stage1_handlers SOURCES raw_handlers.cc raw_keys.cc DEPENDS common_storage)
tinykv_library(stage1_raw SOURCES raw_server.cc DEPENDS stage1_handlers common_server)

tinykv_library(stage1_engine
  SOURCES server_engine.cc
  DEPENDS common_server common_storage lsm)

tinykv_library(stage1_program
  SOURCES stage1_program.cc
  DEPENDS stage1_storage stage1_raw stage1_engine)

tinykv_server(stage1-server SOURCES main.cc DEPENDS stage1_program)

tinykv_test(stage1_test
  SOURCES raw_handlers_test.cc server_engine_test.cc standalone_storage_test.cc
  DEPENDS stage1_engine stage1_raw stage1_storage LABELS stage1)
