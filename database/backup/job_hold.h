// JobHold keeps the safe point from passing the timestamp of a running backup or dump.
//
// It is a named hold with a short time to live, so it ends soon after the death of the process. A
// thread renews it, because a job may wait for its disk or its pipe for any time.
//
// Jobs also call Database::Keep() while they make progress. That weaker hold yields to `gc run`,
// but outlasts a long outage of the scheduler, and leaves time to continue an interrupted backup.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/client/client_options.h"

namespace tinykv {
class Database;
}

namespace tinykv::ctl {

class JobHold {
 public:
  static constexpr std::string_view kNamePrefix = "tinykv-ctl/";
  static constexpr std::chrono::seconds kTtl{30};
  // A collection can pass a new timestamp before it is held. A job tries this many of them.
  static constexpr int kTimestampsMax = 5;

  struct Job {
    std::string kind;  // "backup", "dump" or "undo"
    uint64_t timestamp = 0;
    // This function tells the user of trouble. Only Take() and the destructor call it.
    std::function<void(const std::string&)> on_note;
  };

  // Holds the timestamp of `job`. Returns null if the safe point has passed it. If the cluster
  // refuses the hold for another reason, the job gets a note and may run without it.
  // Errors: those of `database`.
  static absl::StatusOr<std::unique_ptr<JobHold>> Take(Database& database,
                                                       const ClientOptions& options,
                                                       const Job& job);

  // Ends the hold. Waits only a few seconds for the scheduler.
  virtual ~JobHold() = default;
};

}  // namespace tinykv::ctl
