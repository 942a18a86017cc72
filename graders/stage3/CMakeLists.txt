# stage3a_tasks contains the tasks of part 3a.
tinykv_library(stage3a_tasks
  SOURCES
    member_checks.cc
    member_features.cc
    member_script_tasks.cc
    member_search_task.cc
    member_sim_task.cc
  DEPENDS raft_world stage3_raft)
tinykv_program(grade-3a SOURCES main_3a.cc DEPENDS stage3a_tasks)

# drawn_program runs the random programs of parts 3b and 3c.
tinykv_library(drawn_program SOURCES drawn_program.cc DEPENDS grader_task)

# stage3b_tasks contains the tasks of part 3b.
tinykv_library(stage3b_tasks
  SOURCES
    life_story.cc
    life_watch.cc
    lone_store.cc
    region_begin_task.cc
    region_change_task.cc
    region_command_cases.cc
    region_draws.cc
    region_history.cc
    region_life_cases.cc
    region_life_scenes.cc
    region_sim_tasks.cc
    region_split_task.cc
    region_state_cases.cc
  DEPENDS drawn_program regions_world stage3_raftstore)
tinykv_program(grade-3b SOURCES main_3b.cc DEPENDS stage3b_tasks)

# stage3c_tasks contains the tasks of part 3c.
tinykv_library(stage3c_tasks
  SOURCES
    balance_task.cc
    next_step_task.cc
    placement_checks.cc
    placement_scene.cc
    placement_tasks.cc
    region_report_task.cc
    repair_task.cc
    scheduler_cost_task.cc
    scheduler_group_task.cc
    timestamp_task.cc
  DEPENDS drawn_program grader_task scheduler_world stage3_fake_cluster)
tinykv_program(grade-3c SOURCES main_3c.cc DEPENDS stage3c_tasks)

tinykv_program(grade-3d SOURCES main_3d.cc DEPENDS real_cluster regions_world)
add_dependencies(grade-3d stage3-server tinyscheduler-server)

tinykv_only_on_request(
  drawn_program grade-3a grade-3b grade-3c grade-3d stage3a_tasks stage3b_tasks stage3c_tasks)
