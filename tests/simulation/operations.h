// These are the steps that clients, the operator and the goals share. All block the calling thread.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "common/client/raw_client.h"
#include "common/client/txn/blocking.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

using Pairs = std::map<std::string, std::string>;

inline constexpr std::array kAllFamilies = {ColumnFamily::kDefault, ColumnFamily::kLock,
                                            ColumnFamily::kWrite};

// Repeats `attempt` until it succeeds. If that takes much longer than faults last, this is a
// finding: "cannot `goal`".
void Insist(Cluster& cluster, const std::string& goal, absl::FunctionRef<absl::Status()> attempt,
            Duration pause = std::chrono::seconds(1));

// Runs a command of tinykv-ctl. Errors: what it has printed, unless its exit status is 0.
// `time` is its deadline, or 0 for the default.
absl::Status RunCtl(Cluster& cluster, const std::string& command, Duration time = {},
                    bool json = false);

struct CtlResult {
  bool is_ok = false;  // whether the exit status is 0
  std::string output = {};
};
// Does the same as RunCtl(), but also returns the output of a command that succeeds.
CtlResult RunCtlForOutput(Cluster& cluster, const std::string& command, Duration time, bool json);

absl::StatusOr<Pairs> ReadRange(const blocking::Snapshot& snapshot, const std::string& start,
                                const std::string& end);
absl::StatusOr<Pairs> ReadRawKeys(RawClient& client, ColumnFamily family);
// Returns whether a read has failed because its old versions are gone.
bool IsHistoryLost(const absl::Status& status);
std::optional<std::string> FirstDifference(const Pairs& one, const Pairs& other);

// Deletes a range with its history, with the call of TiKV's clients.
absl::Status DeleteRange(Cluster& cluster, const std::string& start, const std::string& end);

}  // namespace tinykv::simulation
