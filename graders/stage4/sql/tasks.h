// These functions return the tasks of part 4e, in the recommended order.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

Task SqlFilter();     // query_tasks.cc
Task SqlAggregate();  // query_tasks.cc
Task SqlTopN();       // query_tasks.cc
Task SqlMemory();     // memory_task.cc

}  // namespace tinykv::grading
