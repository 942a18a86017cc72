# stage4a_tasks contains the tasks of part 4a.
tinykv_library(stage4a_tasks
  SOURCES
    faulty_storage.cc
    planned_run.cc
    planned_versions.cc
    reader_calls.cc
    record_tasks.cc
    record_text.cc
    txn_model.cc
    version_tasks.cc
  DEPENDS grader_task model_storage stage4_mvcc)
tinykv_program(grade-4a SOURCES main_4a.cc DEPENDS stage4a_tasks)

# stage4bc_tasks contains the tasks of parts 4b and 4c.
tinykv_library(stage4bc_tasks
  SOURCES
    latch_checks.cc
    pair_run.cc
    pair_task.cc
    planned_requests.cc
    read_tasks.cc
    request_task.cc
    sequence_task.cc
    txn_promises.cc
    txn_request.cc
    txn_scene.cc
    txn_session.cc
    waiting_checks.cc
  DEPENDS stage4a_tasks stage4_txn)
tinykv_program(grade-4b SOURCES main_4b.cc DEPENDS stage4bc_tasks)
tinykv_program(grade-4c SOURCES main_4c.cc DEPENDS stage4bc_tasks)

tinykv_only_on_request(grade-4a grade-4b grade-4c stage4a_tasks stage4bc_tasks)

add_subdirectory(clients)  # the tasks of parts 4d and 4f
add_subdirectory(sql)      # the tasks of part 4e
