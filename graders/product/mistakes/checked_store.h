// CheckedStore runs a store of the product as a process of a simulated world. It is a
// ScheduledStore that has learners, and checks in with the scheduler.
//
// Thread-safety: none.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "graders/cluster/scheduled_store.h"
#include "stage3-multiraft/product/checks/store_check.h"

namespace tinykv::grading {

class CheckedStore final : public sim::Process {
 public:
  using Answered = std::function<void(const carepb::CheckInResponse&)>;
  struct Outside {
    // Sends a check-in. Calls its last argument later, or never.
    std::function<void(const carepb::CheckInRequest&, const Answered&)> check_in;
    // Returns whether this store can reach another one.
    std::function<bool(StoreId)> reaches;
    // Called with the reason why the process must end.
    std::function<void(const absl::Status&)> end;
  };

  // See ScheduledStore.
  CheckedStore(sim::Machine& machine, StoreSetup setup, SchedulerGroup& schedulers,
               StoreProcess*& opened, Outside outside);

  const care::StoreCheck& check() const { return check_; }
  bool IsSuspended() const { return !is_loaded_ || check_.is_suspended(); }

 private:
  // Sends the next check-in after `pause`, unless this is called again before.
  void AskAfter(Duration pause);
  void Ask();
  void OnAnswer(uint64_t round, const carepb::CheckInResponse& answer);
  void Save();

  Executor& actor_;
  const Outside outside_;
  care::StoreCheck check_;
  const uint64_t id_;
  StoreProcess*& opened_;
  std::map<StoreId, carepb::Greeting> greetings_;
  bool is_loaded_ = false;
  uint64_t round_ = 0;
  std::optional<ScheduledStore> store_;
};

}  // namespace tinykv::grading
