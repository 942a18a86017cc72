// PairRun runs two requests at the same time. A search decides which of them continues next. It
// begins with the orders that switch least often from one request to the other.
//
// A handler waits before each call of the storage takes effect, and again before it gets the
// result. So the other request can do anything in between.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "graders/sim/model_storage.h"
#include "graders/stage4/txn_request.h"

namespace tinykv::grading {

// Choices enumerates all sequences of decisions. Those with fewer times "true" come first.
class Choices {
 public:
  // Returns the next decision.
  bool Choose();
  // Prepares the next sequence. Returns false if all were tried.
  bool Advance();

 private:
  std::vector<bool> taken_;
  std::deque<std::vector<bool>> untried_;  // the beginnings of further sequences
  size_t next_ = 0;
};

struct PairOutcome {
  // An answer is missing if the handler waits forever.
  std::array<std::optional<absl::StatusOr<Answer>>, 2> answers = {};
  // Whether this request was answered before the other one was sent.
  std::array<bool, 2> was_first = {};
  Content content = {};
  std::vector<std::string> events = {};
};

// Runs both requests on a storage with this content.
PairOutcome RunPair(const Content& content, const std::array<TxnRequest, 2>& requests,
                    Choices& choices);

// The first request goes to this store. At some moment, another store becomes the leader and
// executes the second request, and then this store leads again.
struct Elsewhere {
  const Content& only_second;  // the result of the second request alone
  const Content& both;         // its result after the first one
};
PairOutcome RunPairOnTwoStores(const Content& content, const std::array<TxnRequest, 2>& requests,
                               const Elsewhere& elsewhere, Choices& choices);

}  // namespace tinykv::grading
