// LoneReads calls Database::Get() for keys that other clients are just committing.
//
// Such a read has no timestamp. So the client takes one before it and one after it, and the read
// must return what a snapshot between these two contains. Then it sees all that an earlier snapshot
// sees, and a later snapshot sees all that it has seen. The timestamps of commits follow real time,
// so this also makes the reads linearizable.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "graders/check/snapshot_isolation.h"
#include "tests/simulation/clients/shift.h"

namespace tinykv::simulation {

class LoneReads {
 public:
  // Starts a client that reads keys below `prefix`. `shift` must outlive this object.
  LoneReads(Shift& shift, std::string prefix);

  LoneReads(const LoneReads&) = delete;
  LoneReads& operator=(const LoneReads&) = delete;

  // Compares the reads with all versions of their keys, which are sorted by their commits.
  void Check(const std::vector<check::CommittedVersion>& versions) const;

 private:
  struct Read {
    std::string key;
    std::optional<std::string> value;
    uint64_t before = 0;
    uint64_t after = 0;
  };

  void NotePrewrite(const Exchange& exchange);
  void ReadDuringCommit(Database& database);

  Cluster& cluster_;
  const std::string prefix_;
  std::string prewritten_;  // a key of the latest prewrite
  std::vector<Read> reads_;
};

}  // namespace tinykv::simulation
