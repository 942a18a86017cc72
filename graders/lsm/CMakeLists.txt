# These property and fault tests run the engine on a simulated disk.
tinykv_library(lsm_grading
  SOURCES
    damage.cc
    fixed_program.cc
    model.cc
    program.cc
    session.cc
    session_check.cc
    session_ingest.cc
    session_read.cc
  DEPENDS ${TINYKV_TRACK}lsm sim)
tinykv_library(lsm_programs SOURCES program_generator.cc DEPENDS lsm_grading grader_task SPEED cold)

if(NOT TINYKV_SANITIZE AND TINYKV_ENGINE STREQUAL "given")
  add_subdirectory(threads) # real threads in an order that a seed determines
endif()

if(EXISTS ${PROJECT_SOURCE_DIR}/engine-track)
  return()  # The libraries above use the student's engine, which the tasks of the track check.
endif()

tinykv_test(lsm_crash_test SOURCES crash_test.cc DEPENDS lsm_grading LABELS lsm)
tinykv_test(lsm_damage_test SOURCES damage_test.cc DEPENDS lsm_grading LABELS lsm)
tinykv_test(lsm_fault_test SOURCES fault_test.cc DEPENDS lsm_grading LABELS lsm)
tinykv_test(lsm_model_test SOURCES model_test.cc DEPENDS lsm_grading LABELS lsm)
tinykv_test(lsm_property_test SOURCES property_test.cc DEPENDS lsm_programs LABELS lsm)
