tinykv_library(child_process SOURCES child_process.cc DEPENDS common_base)

if(TINYKV_WITH_GRPC)
  # real_cluster runs the student's servers for the last part of stages 2 to 4.
  tinykv_library(real_cluster
    SOURCES raw_load.cc real_cluster.cc
    DEPENDS child_process common_client grader_task)
endif()
