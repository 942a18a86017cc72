// WrongRequests sends requests that a store must refuse: for another peer, another version of the
// region or an old term, with a key that is too long, or with an unknown admin command.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "graders/cluster/cluster_plan.h"
#include "graders/cluster/store_process.h"
#include "graders/task/finding.h"

namespace tinykv::grading {

class WrongRequests {
 public:
  // `is_running` returns whether this process of a store still runs.
  explicit WrongRequests(std::function<bool(const StoreProcess&)> is_running)
      : is_running_(std::move(is_running)) {}

  // Draws a wrong request, and sends it to `store` if it is of one of the `kinds`. This object must
  // outlive the process.
  void Send(StoreProcess& store, const std::vector<WrongRequest>& kinds, Random& random);

  // Returns a finding if a request was not refused, or not with the right error.
  const Result& finding() const { return finding_; }

 private:
  using Mistake = WrongRequest;

  void Answer(const StoreProcess& store, Mistake mistake, std::optional<raft::Term> term,
              const absl::Status& status);

  const std::function<bool(const StoreProcess&)> is_running_;
  Result finding_;
};

}  // namespace tinykv::grading
