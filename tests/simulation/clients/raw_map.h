// RawMap knows which raw keys a cluster must have and may have, if they have only one writer.
// Times are true times.
//
// Thread-safety: none.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/client/raw_client.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {

// A RawSpan has the keys of a column family from `start` on, and before `end`.
struct RawSpan {
  ColumnFamily family = ColumnFamily::kDefault;
  std::string start = {};
  std::string end = start + '\0';

  bool Contains(const std::string& key) const { return start <= key && key < end; }
};

class RawMap {
 public:
  struct Read {
    std::string name = {};  // of the call
    RawSpan span = {};
    uint64_t limit = UINT64_MAX;
    bool is_reverse = false;
    bool has_values = true;
  };

  explicit RawMap(const Cluster& cluster) : cluster_(cluster) {}

  // Notes that a request begins now. The other methods are about this request.
  void Begin() { began_ = cluster_.Now(); }

  // A write whose answer is lost may take effect at any time, so its keys are never checked again.
  // The writer calls Doubt() before each request, and Trust() if it learns the outcome.
  void Doubt(RawSpan span) { doubts_.push_back(std::move(span)); }
  void Trust() { doubts_.pop_back(); }
  size_t doubts() const { return doubts_.size(); }

  void Put(ColumnFamily family, const KeyValue& pair, std::chrono::seconds ttl);
  void Delete(const RawSpan& span);

  // A wrong answer is a finding. `ttl` is 0 for a key that does not expire, and empty without one.
  void CheckPairs(Read read, const std::vector<KeyValue>& pairs) const;
  void CheckTtl(const RawSpan& key, std::optional<std::chrono::seconds> ttl) const;
  // Returns the pairs of a span, or nothing if more than one answer is right.
  std::optional<std::vector<KeyValue>> CertainPairs(const RawSpan& span) const;

 private:
  // An Entry expires between these two times.
  struct Entry {
    std::string value;
    Duration earliest_end = Duration::max();
    Duration latest_end = Duration::max();
  };
  using Entries = std::map<std::pair<ColumnFamily, std::string>, Entry>;

  bool IsInDoubt(const RawSpan& span) const;
  // Returns the entries of `span` that are not in doubt, and may still exist.
  std::map<std::string, Entry> EntriesIn(const RawSpan& span) const;

  const Cluster& cluster_;
  Duration began_ = {};
  Entries entries_;
  std::vector<RawSpan> doubts_;
};

}  // namespace tinykv::simulation
