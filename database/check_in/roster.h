// Roster judges the stores of a cluster by their check-ins (database/proto/carepb.proto): their
// age, their kind, whether they reach each other, their disks and their clocks.
//
// It is pure: the owner passes in the time, and saves record(). Students' stores, and those of the
// original TinyKV, never check in, and the roster has no opinion of them.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "database/health/symptoms.h"
#include "database/upgrades/format_level.h"
#include "proto/carepb.pb.h"
#include "stage3-multiraft/scheduler/store_table.h"

namespace tinykv::control {

struct Judgement {
  scheduler::StoreHealth health = {};
  Finding finding = {};  // Its problem is empty if there is none.
  // If this is not 0, the store may be removed when this one has got its copies.
  StoreId heir = 0;
};

class Roster {
 public:
  Roster(carepb::RosterRecord record, Duration now) : record_(std::move(record)), began_(now) {}

  // Returns the answer, without the memento. `unix_ms` is the scheduler's date.
  carepb::CheckInResponse CheckIn(const carepb::CheckInRequest& request, Duration now,
                                  int64_t unix_ms);
  // Forgets a store that was removed from the cluster.
  void Remove(StoreId store);
  void SetLevel(const carepb::FormatLevel& level) { RaiseLevel(*record_.mutable_level(), level); }

  // Counts the time since the last call as the silence of each store without a sign of life. It
  // does not count if the scheduler did not run, or heard no store at all. Call this often.
  void CountSilence(const scheduler::StoreTable& stores, Duration now);
  // Returns the counted time since the last sign of life.
  Duration SilenceOf(StoreId store) const;

  Judgement Judge(const scheduler::StoreInfo& store, Duration now) const;
  ServerLevel LevelOf(StoreId store, Duration now) const;
  // Returns the last check-ins of the stores that are not silent.
  std::vector<const carepb::CheckInRequest*> Present(Duration now) const;
  // Returns whether most stores of the record have checked in with this roster.
  bool HasHeardMost() const;
  // Returns how far most clocks are ahead of the scheduler's.
  int64_t UsualLeadMillis(Duration now) const;

  // Returns the store with the newest of the old copies that were started, or 0.
  StoreId NewestOldCopy() const;

  const carepb::RosterRecord& record() const { return record_; }

 private:
  // Both numbers grow with the time of a copy's last check-in. The first is the bound of the
  // timestamps, which moves only every few seconds, and the second counts all stores' check-ins.
  using CopyDate = std::pair<uint64_t, uint64_t>;
  struct Entry {
    carepb::CheckInRequest last = {};
    Duration first_at{0};  // since its last silence
    Duration last_at{0};
    bool has_had_regions = false;
    int64_t lead_ms = 0;  // of its clock over the scheduler's
  };
  struct Reach {
    bool is_proven = false;
    std::string error = {};  // If neither is set, the greetings are still on their way.
  };

  // Returns whether a store that checks in reaches `store`.
  bool IsGreeted(StoreId store, Duration now) const;
  Reach ReachOf(const Entry& store, Duration now) const;
  Judgement JudgePresent(const Entry& store, const Subject& subject, Duration now) const;
  Judgement JudgeSilent(const scheduler::StoreInfo& store, const Subject& subject,
                        Duration now) const;
  // Returns the store that has long checked in with the address of `store`, or null.
  const Entry* FindSuccessor(const scheduler::StoreInfo& store, Duration now) const;

  carepb::RosterRecord record_;
  Duration began_;
  Duration counted_at_ = began_;
  std::map<StoreId, Duration> silences_;
  std::map<StoreId, Entry> entries_;
  std::set<StoreId> removed_;
  // These copies were started since the last check-in of the real store.
  std::map<StoreId, CopyDate> old_copies_;
};

}  // namespace tinykv::control
