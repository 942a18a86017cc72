tinykv_library(raft_log_task SOURCES raft_log_task.cc DEPENDS drawn_steps)
tinykv_program(grade-2a-first SOURCES main_2a_first.cc DEPENDS raft_log_task SPEED cold)

# stage2a_tasks contains the other tasks of part 2a.
tinykv_library(stage2a_tasks
  SOURCES
    raft_budget_task.cc
    raft_cost_task.cc
    raft_flow_task.cc
    raft_follower_task.cc
    raft_progress_task.cc
    raft_ready_task.cc
    raft_script_tasks.cc
    raft_search_task.cc
    raft_sim_tasks.cc
    raft_timeout_task.cc
  DEPENDS raft_log_task raft_world)
tinykv_program(grade-2a SOURCES main_2a.cc DEPENDS stage2a_tasks)

if(NOT TINYKV_WITH_GRPC)
  return()
endif()

# stage2bc_tasks contains the tasks of parts 2b and 2c.
tinykv_library(stage2bc_tasks
  SOURCES
    kv_answers_task.cc
    kv_apply_task.cc
    kv_choice_task.cc
    kv_cost_task.cc
    kv_peer_task.cc
    kv_requests_task.cc
    kv_save_task.cc
    kv_sim_tasks.cc
    kv_snapshot_task.cc
    kv_steps.cc
  DEPENDS cluster_world)
tinykv_program(grade-2b SOURCES main_2b.cc DEPENDS stage2bc_tasks)
tinykv_program(grade-2c SOURCES main_2c.cc DEPENDS stage2bc_tasks)

tinykv_program(grade-2d SOURCES main_2d.cc DEPENDS real_cluster)
add_dependencies(grade-2d stage2-server)

tinykv_only_on_request(grade-2a grade-2a-first grade-2b grade-2c grade-2d real_cluster stage2a_tasks stage2bc_tasks)
