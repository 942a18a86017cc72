// TxnSession runs one request after the other on a ModelStorage. It checks that the answers and the
// content of the storage keep the promises of txn_promises.h.
//
// Thread-safety: none.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/stage1/model_storage.h"
#include "graders/stage4/txn_model.h"
#include "graders/stage4/txn_request.h"
#include "graders/task/finding.h"
#include "stage4-txn/txn/txn_handlers.h"

namespace tinykv::grading {

// TxnFault makes all calls of one type fail.
struct TxnFault {
  enum class Kind { kNone, kRegionError, kDiskError };

  Kind kind = Kind::kNone;
  ModelStorage::Call call = ModelStorage::Call::kReader;
};
std::string ToText(const TxnFault& fault);

// TxnParts has the handlers, and all that they need.
struct TxnParts {
  sim::SimClock clock;
  sim::SimExecutor executor{clock};
  ModelStorage storage{executor};
  txn::TxnHandlers handlers{storage, executor, {}};
};

// Keeps an object until the process ends. Handlers can't be destroyed while a request waits
// forever, because the request may hold latches.
template <typename T>
void KeepForever(std::unique_ptr<T> object) {
  static auto& kept = *new std::vector<std::unique_ptr<T>>;
  kept.push_back(std::move(object));
}

class TxnSession {
 public:
  explicit TxnSession(TxnModel model) { Reset(std::move(model)); }

  const TxnModel& model() const { return model_; }
  const Content& content() const { return content_; }
  // Returns the last answer that was not an error of the storage.
  const Answer& answer() const { return answer_; }
  const ModelStorage::Seen& seen() const { return parts_->storage.seen(); }

  // Replaces all data by that of `model`.
  void Reset(TxnModel model);

  // Runs the request and checks its answer and its effect. If a call of the storage fails, the
  // client must get its error, and nothing may change.
  // REQUIRES: no earlier check has found an error.
  Result Check(TxnRequest request, const TxnFault& fault = {});

 private:
  Result CheckFailure(const std::string& what, const absl::Status& failure,
                      const absl::Status& status) const;
  Result CheckReaders(const std::string& what) const;
  // Checks the answer and the effect of a request, and updates the model.
  Result CheckEffect(const std::string& what, const TxnRequest& request);

  std::unique_ptr<TxnParts> parts_ = std::make_unique<TxnParts>();
  TxnModel model_;
  Content content_;  // the records of model_
  Answer answer_;
};

}  // namespace tinykv::grading
