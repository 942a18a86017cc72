// Registrar is the scheduler's part of the check-ins (database/proto/carepb.proto). It answers them
// with a Roster, raises the format level, and checks the scheduler's own records against the
// mementos of the stores.
//
// Each leadership begins at the bounds that all earlier ones have saved. So if a store remembers a
// higher bound of another leadership, the records are an old copy, or were lost. The registrar then
// raises them, and begins a new leadership. A new process waits for the mementos.
//
// Thread-safety: the const methods are safe. The scheduler's actor calls all others.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "database/check_in/roster.h"
#include "database/health/agreed_clock.h"
#include "stage3-multiraft/scheduler/service/scheduler.h"

namespace tinykv::control {

class Registrar {
 public:
  struct Options {
    uint64_t seed = 0;  // must differ from that of all earlier processes
    uint32_t format_level_max = kFormatLevelMax;
    bool has_stores = true;     // false if no store can have data of an earlier scheduler
    bool has_directory = true;  // If the data is in memory, the format level stays 1.
  };

  // `actor` and `clock` must outlive this object.
  Registrar(Executor& actor, const AgreedClock& clock, const Options& options)
      : actor_(actor), clock_(clock), options_(options), source_(options.seed << 32) {}

  // Begins to judge the stores. `scheduler` must live as long as the actor runs.
  void Start(scheduler::Scheduler& scheduler);
  // See Leadership::Environment::check_records.
  absl::Status CheckRecords(scheduler::Leadership& leadership, bool for_ids);
  // Says how all members of the scheduler are. Until then, the format level does not rise.
  void SetMembers(ServerLevels members) { members_ = std::move(members); }

  // These answer the calls of the same names. `request` must be valid until the coroutine ends.
  scheduler::Answer<carepb::CheckInResponse> CheckIn(const carepb::CheckInRequest& request);
  scheduler::Answer<carepb::ExamineResponse> Examine(const carepb::ExamineRequest& request);
  scheduler::Answer<carepb::RecoverResponse> Recover(const carepb::RecoverRequest& request);

  // Returns the problems of the last judgement. There are none unless this member leads.
  std::vector<carepb::Problem> Problems();

  // These return what this member has seen while it led.
  uint32_t announced_level() const { return announced_level_; }
  uint32_t active_level() const { return active_level_; }

 private:
  using Leadership = scheduler::Leadership;

  absl::StatusOr<std::shared_ptr<Leadership>> LeadershipFor(
      const schedulerpb::RequestHeader& header);
  // The result is valid until the caller waits.
  Roster& RosterOf(Leadership& leadership);
  // Gives a new cluster its format level, as soon as its first store is known.
  void ChooseFirstLevel(Leadership& leadership);
  // Lets the records and the const methods follow the level of the roster.
  void PublishLevel(Leadership& leadership);
  bool NeedsRecovery(Leadership& leadership);
  bool KnowsMore(const carepb::CheckInRequest& request, Leadership& leadership);
  // Takes over the settings of a former scheduler, if they are later than those so far. Returns
  // whether they are. The caller must save `writes`.
  bool Inherit(Leadership& leadership, const carepb::Memento& memento, WriteSet& writes);
  carepb::Memento MementoOf(Leadership& leadership);
  ServerLevels LevelsOf(Leadership& leadership);
  // Tells the core how the stores are. Returns the problems by store, and logs new ones.
  std::map<StoreId, carepb::Problem> Judge(Leadership& leadership);
  // Saves the roster if it has changed, with the next step of the format level.
  asio::awaitable<void> SaveRoster(Leadership& leadership);
  // Removes the stores whose successors have got their copies (Judgement::heir).
  asio::awaitable<void> RemoveObsoleteStores(Leadership& leadership);
  asio::awaitable<void> Work();

  Executor& actor_;
  const AgreedClock& clock_;
  const Options options_;
  Duration started_{0};  // when Start() was called; opening the directory may take long
  scheduler::Scheduler* scheduler_ = nullptr;  // null before Start()
  bool has_heard_ = false;                     // whether enough stores have shown their mementos
  bool knows_counts_ = false;                  // The same, but an empty roster proves nothing.
  // This is the latest memento of a former scheduler, if the records were behind.
  std::optional<carepb::Memento> inherited_;
  StoreId store_with_data_ = 0;  // any that has checked in
  ServerLevels members_;

  // These belong to the current leadership.
  std::optional<Roster> roster_;
  Duration roster_since_{0};
  uint64_t source_;  // The upper half stands for the process.
  bool is_saved_ = true;
  bool needs_first_level_ = false;  // The cluster is new, and has no format level yet.

  std::map<StoreId, carepb::Problem> logged_;
  std::atomic<uint32_t> announced_level_ = 1;
  std::atomic<uint32_t> active_level_ = 1;
};

}  // namespace tinykv::control
