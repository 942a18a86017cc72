# Hand-outs lack this folder, like lsm/product/.
tinykv_test(lsm_planner_test SOURCES planner_test.cc DEPENDS lsm_extras lsm_programs LABELS lsm threads)
