// AnswerWatch checks the answers of all servers to all programs, at the moment when they are sent:
//
//   1. A timestamp, also that of a new break in the history, is above all that were told before its
//      request. No id is given out twice.
//   2. A safe point is not below one that was told before its request.
//   3. While a scheduler leads, the epoch that it tells for a region does not go back.
//   4. All answers about the end of a transaction agree, until the safe point passes its start.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "tests/simulation/watches/traffic.h"

namespace tinykv::simulation {

class AnswerWatch {
 public:
  void See(const Exchange& exchange);
  // Forgets the regions of a scheduler that has begun to lead.
  void OnElection(const Process& scheduler) { epochs_.erase(scheduler.name()); }

  uint64_t safe_point() const { return safe_points_.highest(); }
  uint64_t newest_timestamp() const {
    return lowest_timestamps_.empty() ? 0 : lowest_timestamps_.rbegin()->first;
  }
  // Returns when each second was first told, as the milliseconds of a timestamp.
  const std::map<int64_t, Duration>& told_times() const { return told_times_; }

 private:
  // Rising has the answers that have raised a number.
  class Rising {
   public:
    // Notes `told`. It is a finding if this is below an answer from before the request.
    void Note(const Exchange& exchange, std::string_view what, uint64_t told);
    uint64_t highest() const { return told_.empty() ? 0 : told_.rbegin()->second; }

   private:
    std::map<Duration, uint64_t> told_;
  };
  struct End {
    uint64_t commit = 0;  // 0 after a rollback
    std::string witness;
  };

  void SeeScheduler(const Exchange& exchange, std::string_view name);
  void SeeTimestamps(const Exchange& exchange);
  void SeeRegion(const Exchange& exchange);
  void NoteId(const Exchange& exchange, uint64_t id);
  void SeeStore(const Exchange& exchange, std::string_view name);
  void SeeStatus(const Exchange& exchange, bool is_tikv);
  void NoteEnd(const Exchange& exchange, uint64_t start, uint64_t commit);

  Rising timestamps_;
  std::map<uint64_t, uint64_t> lowest_timestamps_;  // of each answer, by its highest one
  std::map<int64_t, Duration> told_times_;
  Rising safe_points_;
  std::set<uint64_t> ids_;
  // This map has the versions and the versions of the members, by scheduler and region.
  std::map<std::string, std::map<uint64_t, std::pair<Rising, Rising>>> epochs_;
  std::map<uint64_t, End> ends_;  // by start timestamp
};

}  // namespace tinykv::simulation
