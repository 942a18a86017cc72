// These functions return the tasks of parts 2b and 2c, in the recommended order.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

// These tasks belong to part 2b.
Task KvSave();
Task KvApply();
Task KvAnswers();
Task KvCalm();
Task KvNetwork();
Task KvCrash();
Task KvDisk();
Task KvCost();  // for ./tinykv cost
// These tasks belong to part 2c.
Task KvLog();
Task KvSnapshot();
Task KvSnapshotNetwork();
Task KvSnapshotCrash();
Task KvSnapshotInterrupt();
Task KvSnapshotDisk();
Task KvRejoin();

// Defined in kv_choice_task.cc, a part of task 2c-network:
Result CheckCompactionChoice(uint64_t seed);
// Defined in kv_peer_task.cc, a part of task 2b-calm:
Result CheckSinglePeer(uint64_t seed);
// Defined in kv_requests_task.cc, a part of task 2b-network:
Result CheckSingleRequests(uint64_t seed);

}  // namespace tinykv::grading
