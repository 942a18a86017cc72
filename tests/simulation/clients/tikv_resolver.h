// TikvResolver ends the transactions whose locks a client of TiKV's protocol has met.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "proto/lockpb.pb.h"
#include "tests/simulation/clients/tikv_regions.h"

namespace tinykv::simulation {

enum class TikvKind {
  kGo,    // It ends an expired async commit itself.
  kRust,  // It waits for the store to do so, and cannot fall back from its own async commits.
  kOld,   // It knows no async commit, and rolls back a transaction if one of its locks has expired.
};

class TikvResolver {
 public:
  // A Reading is a snapshot, with the transactions whose locks it need not wait for.
  struct Reading {
    uint64_t timestamp = 0;
    lockpb::ContextAdditions passed = {};
  };

  TikvResolver(Cluster& cluster, TikvRegions& regions, TikvKind kind)
      : cluster_(cluster), regions_(regions), kind_(kind) {}

  // Removes `lock` if its transaction has ended at the timestamp `now`, and otherwise pauses. It
  // may let `reading` pass the lock instead. `reading` is null for a writer.
  absl::Status Settle(const lockpb::LockInfo& lock, uint64_t now, Reading* reading = nullptr);

  // Removes a pessimistic lock.
  absl::Status Unlock(const std::string& key, uint64_t start);

  // Asks how a transaction has ended, with any of the calls for that. This rolls it back unless it
  // has committed. AnswerWatch checks the answer. REQUIRES: its client has prewritten `key`.
  void AskAboutEnd(const std::string& primary, const std::string& key, uint64_t start);

 private:
  // End is a commit timestamp, 0 after a rollback, or nothing while the transaction is running.
  using End = std::optional<uint64_t>;

  absl::StatusOr<End> CheckStatus(const lockpb::LockInfo& lock, uint64_t now, bool is_forced,
                                  Reading* reading = nullptr);
  absl::StatusOr<End> CheckSecondaries(const lockpb::LockInfo& lock,
                                       const lockpb::LockInfo& primary, uint64_t now);
  absl::StatusOr<End> CleanUp(const lockpb::LockInfo& lock);

  Cluster& cluster_;
  TikvRegions& regions_;
  const TikvKind kind_;
};

}  // namespace tinykv::simulation
