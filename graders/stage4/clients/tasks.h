// These functions return the tasks of parts 4d and 4f, in the recommended order.
#pragma once

#include "graders/task/task.h"

namespace tinykv::grading {

Task TxnCommit();   // clients_task.cc
Task TxnLocks();    // locks_task.cc
Task TxnRun();      // run_task.cc
Task TxnClients();  // clients_task.cc
Task TxnCost();     // txn_cost_task.cc
Task BankServer();  // bank_server_task.cc

}  // namespace tinykv::grading
