// BrokenPromise() judges one request of a transaction by what a client and a later reader can see.
//
// It does not compute an answer. It asks two questions: may the records change like this, and is
// everything true that the answer claims? stage4-txn/txn/commands.h states the promises.
#pragma once

#include <string>

#include "graders/stage4/txn_model.h"
#include "graders/stage4/txn_request.h"

namespace tinykv::grading {

// Returns a sentence that says what is wrong, or "" if nothing is. `before` and `after` are the
// storage before and after the request. The answer of a KvResolveLock that has failed is empty.
std::string BrokenPromise(const TxnModel& before, const TxnRequest& request, const Answer& answer,
                          const TxnModel& after);

}  // namespace tinykv::grading
