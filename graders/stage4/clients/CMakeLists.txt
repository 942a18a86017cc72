# grade-4d runs the tasks of part 4d.
tinykv_library(stage4d_tasks
  SOURCES
    clients_task.cc
    commit_requests.cc
    commit_results.cc
    committer_checks.cc
    locks_task.cc
    run_task.cc
    txn_cost_task.cc
  DEPENDS model_storage txn_clients)
tinykv_program(grade-4d SOURCES main_4d.cc DEPENDS stage4d_tasks)

# grade-4f runs the finale: transactions on the whole system, simulated and real.
tinykv_program(grade-4f
  SOURCES bank_server_task.cc main_4f.cc
  DEPENDS real_cluster txn_cluster)
add_dependencies(grade-4f stage4-server tinyscheduler-server)

tinykv_only_on_request(grade-4d grade-4f stage4d_tasks)
