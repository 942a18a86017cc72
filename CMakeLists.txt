# Each folder below is a layer. A folder may use only the folders that are listed before it, but all
# tests may also use graders. docs/internals/architecture.md describes the layers.
cmake_minimum_required(VERSION 4.4)
project(tinykv LANGUAGES CXX)

include(common/cmake/tinykv.cmake)

# As a part of another project (FetchContent), this one has only the client library.
if(NOT PROJECT_IS_TOP_LEVEL)
  find_path(TinyKV_ASIO_DIR asio.hpp REQUIRED)
  include_directories(SYSTEM ${TinyKV_ASIO_DIR})
  include_directories(BEFORE ${PROJECT_SOURCE_DIR})  # The other project may have a folder common/, too.
  add_subdirectory(proto)
  add_subdirectory(common)
  if(TINYKV_HAS_DATABASE)
    add_subdirectory(database/client)
    include(tools/packaging/cmake/install.cmake)
  endif()
  return()
endif()

if(BUILD_TESTING)
  enable_testing()
  find_package(GTest REQUIRED)
  find_package(rapidcheck REQUIRED)
  add_library(tinykv_testing INTERFACE)
  target_link_libraries(tinykv_testing INTERFACE rapidcheck rapidcheck_gtest GTest::gtest_main)
endif()

if(TINYKV_WITH_PROTOBUF)
  add_subdirectory(proto)             # messages and services of the protocol
endif()
add_subdirectory(common)              # environment, Storage interface, server, client
add_subdirectory(lsm)                 # the storage engine; does not use proto, gRPC or stages
if(TINYKV_WITH_GRPC)
  add_subdirectory(stage1-standalone) # a single store: StandaloneStorage, raw handlers
endif()
if(TINYKV_WITH_PROTOBUF)
  add_subdirectory(stage2-raftkv)     # a replicated store: Raft core, raftstore, server
endif()
if(TINYKV_WITH_GRPC)
  add_subdirectory(stage3-multiraft)  # many regions: splits, membership changes, leader transfers
  add_subdirectory(stage4-txn)        # transactions
  add_subdirectory(clients/ctl)       # the program tinykv-ctl
endif()
if(BUILD_TESTING)
  add_subdirectory(graders)           # simulation, checkers, tasks
endif()
if(BUILD_TESTING AND TINYKV_WITH_GRPC)
  add_subdirectory(project EXCLUDE_FROM_ALL) # final projects; only ./tinykv project compiles them
endif()
if(BUILD_TESTING AND TINYKV_WITH_GRPC AND NOT TINYKV_SANITIZE)
  add_subdirectory(tools/tinykv/soak/load_generator)
endif()

# Hand-outs lack the folders below.
if(TINYKV_HAS_DATABASE)
  add_subdirectory(database)          # what the finished database adds to the course, and its programs
  if(BUILD_TESTING AND TINYKV_WITH_GRPC)
    add_subdirectory(tests)           # the simulation of the whole database, and the fuzzers
    add_subdirectory(benchmarks)
  endif()
  if(TARGET raft-play)
    add_subdirectory(teaching/play_site/browser) # the playground of the book
  endif()
  if(TINYKV_WITH_GRPC AND NOT TINYKV_SANITIZE)
    include(tools/packaging/cmake/install.cmake)
  endif()
endif()
tinykv_finish_targets()
