// These functions return the tasks of part 1. graders/stage1/points.toml contains their points.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

Task StorageWrite();
Task StorageCrash();
Task StorageGet();
Task StorageIterate();
Task StorageSnapshot();
Task StorageLinearizable();
Task RawGet();
Task RawPut();
Task RawDelete();
Task RawScan();
Task RawClients();
Task ServerApi();
Task ServerKill();
Task ServerBudget();

}  // namespace tinykv::grading
