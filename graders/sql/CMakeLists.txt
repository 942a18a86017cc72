# These tests compare the coprocessor with a simple model, which computes one row after the other.
tinykv_test(sql_test
  SOURCES
    analysis_test.cc
    error_test.cc
    expression_test.cc
    format_test.cc
    lock_test.cc
    plan_model.cc
    query_test.cc
    random_expression.cc
    random_plan.cc
    row_model.cc
    simple_query.cc
    sql_format.cc
    sql_store.cc
    sql_table.cc
  DEPENDS sim_store stage4_coprocessor
  LABELS stage4)
