// TxnSession runs one request after the other on a FaultyStorage. It checks that the answers and
// the content of the storage keep the promises of txn_promises.h.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/stage4/faulty_storage.h"
#include "graders/stage4/txn_model.h"
#include "graders/stage4/txn_request.h"
#include "graders/task/finding.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

// Keeps an object until the process ends. Handlers can't be destroyed while a request waits
// forever, because the request may hold latches.
template <typename T>
void KeepForever(std::unique_ptr<T> object) {
  static auto& kept = *new std::vector<std::unique_ptr<T>>;
  kept.push_back(std::move(object));
}

class TxnSession {
 public:
  explicit TxnSession(TxnModel model);

  const TxnModel& model() const { return model_; }
  const Content& content() const { return parts_->storage.content(); }
  // Returns the last answer that was not an error of the storage.
  const Answer& answer() const { return answer_; }
  // Returns how the last request has used the storage.
  const FaultyStorage::Seen& seen() const { return parts_->storage.seen(); }

  // Replaces all data by that of `model`.
  void Reset(TxnModel model);

  // Runs the request and checks its answer and its effect. If a call of the storage fails, the
  // client must get its error, and nothing may change. Only a KvResolveLock may have done a part of
  // its work then. A request that does not need the result of a failed read may also succeed.
  // REQUIRES: no earlier check has found an error. Only a command has a fault with a region.
  Result Check(TxnRequest request, const StorageFault& fault = {});

 private:
  // Portions describes the writes of one request.
  struct Portions {
    size_t keys = 0;
    size_t keys_max = 0;  // in one write
    size_t pauses = 0;    // the number of writes before which another task has run
    bool has_paused = false;
  };
  struct Parts {
    sim::SimClock clock;
    sim::SimExecutor executor{clock};
    FaultyStorage storage;
    txn::TxnHandlers handlers{storage, executor, {}};
    Portions portions;
  };

  // These functions return the rest of a sentence that begins with the request, or "".
  std::string WrongStatus(const TxnRequest& request, const StorageFault& fault,
                          const absl::Status& status) const;
  std::string WrongUse(const TxnRequest& request) const;
  // Also updates the model.
  std::string WrongEffect(const TxnRequest& request, const absl::StatusOr<Answer>& answer);

  std::unique_ptr<Parts> parts_ = std::make_unique<Parts>();
  TxnModel model_;
  Answer answer_;
};

}  // namespace tinykv::grading
