// These functions return the tasks of part 3c, in the recommended order. Each comment names the
// file of the tasks below it.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

// Defined in region_report_task.cc:
Task SchedulerReport();
// Defined in next_step_task.cc:
Task SchedulerStep();
// Defined in repair_task.cc:
Task SchedulerRepair();
// Defined in balance_task.cc:
Task SchedulerBalance();
// Defined in placement_tasks.cc:
Task SchedulerMoves();
Task SchedulerRecovery();
// Defined in timestamp_task.cc:
Task SchedulerTimestamps();
// Defined in scheduler_group_task.cc:
Task SchedulerGroup();
// Defined in scheduler_cost_task.cc:
Task SchedulerCost();

}  // namespace tinykv::grading
