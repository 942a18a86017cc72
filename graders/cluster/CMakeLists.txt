# store_process runs a whole store in a simulated world.
tinykv_library(store_process SOURCES store_process.cc DEPENDS sim stage2_raftstore)

# store_watch checks running stores and their regions from outside.
tinykv_library(store_watch SOURCES region_watch.cc store_watch.cc DEPENDS grader_task stage2_raftstore)

# leader_faults lets new leaders fail.
tinykv_library(leader_faults SOURCES leader_faults.cc DEPENDS raft_world tinykv_proto)

# cluster_world simulates a cluster of whole stores with one region, with clients and faults. It has nothing of stage 3.
tinykv_library(cluster_world
  SOURCES
    applier_bench.cc
    client_data.cc
    cluster_clients.cc
    cluster_plan.cc
    cluster_world.cc
    cluster_world_checks.cc
    power_cuts.cc
    read_latency.cc
    situations.cc
    wrong_requests.cc
  DEPENDS store_process leader_faults history_check jepsen_writer store_watch)

# regions_world simulates a cluster with many regions and a scheduler.
tinykv_library(regions_world
  SOURCES
    region_clients.cc
    regions_plan.cc
    regions_world.cc
    regions_world_checks.cc
    scheduled_store.cc
    scheduler_group.cc
  DEPENDS cluster_world common_region_routes stage3_raftstore stage3_scheduler_service)

tinykv_test(cluster_world_test
  SOURCES cluster_world_test.cc rejoin_property_test.cc DEPENDS cluster_world LABELS simulation)
tinykv_test(regions_world_test
  SOURCES regions_world_test.cc DEPENDS regions_world LABELS simulation)
# scheduler_world simulates the members of a scheduler.
tinykv_library(scheduler_world
  SOURCES scheduler_world.cc DEPENDS store_process leader_faults stage3_scheduler_service)
tinykv_test(scheduler_world_test
  SOURCES scheduler_world_test.cc DEPENDS scheduler_world LABELS simulation)
tinykv_test(store_watch_test
  SOURCES store_watch_test.cc DEPENDS store_process store_watch LABELS simulation)
tinykv_test(lost_update_test SOURCES lost_update_test.cc DEPENDS store_process LABELS simulation)
tinykv_test(store_property_test
  SOURCES store_property_test.cc DEPENDS grader_task sim stage2_raftstore LABELS stage2)
