# grade-4e runs the tasks of part 4e.
tinykv_program(grade-4e
  SOURCES main_4e.cc memory_task.cc query_tasks.cc shop_query.cc
  DEPENDS grader_task sql_model stage4_coprocessor)
tinykv_only_on_request(grade-4e)
