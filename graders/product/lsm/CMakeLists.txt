tinykv_test(lsm_planner_test SOURCES planner_test.cc DEPENDS lsm_product lsm_programs LABELS lsm threads)
