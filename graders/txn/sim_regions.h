// SimRegions are the regions of a simulated cluster with two stores. They can change at any time.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "proto/kvrpcpb.pb.h"
#include "proto/metapb.pb.h"

namespace tinykv::grading {

class SimRegions {
 public:
  static constexpr uint64_t kStores = 2;  // They have the numbers 1 and 2.

  struct Region {
    metapb::Region region = {};
    metapb::Peer leader = {};
    uint64_t term = 1;
  };

  // There is one region at first. Store 1 leads it.
  SimRegions();

  // Return the region that contains a storage key, or the keys just before it. An empty `end` is
  // the end of all keys.
  const metapb::Region& RegionOf(std::string_view key) const;
  const metapb::Region& RegionBefore(std::string_view end) const;

  // Divides the region of `key` there. If a region begins at `key`, joins it with the one before.
  void SplitOrMerge(const std::string& key);
  // Changes the epoch of the region of `key`, as a change of its peers does.
  void ChangePeers(const std::string& key);
  // Makes the other store lead the region of `key`. If a write is being applied, does nothing: a
  // new leader would wait for it before it reads.
  void Transfer(const std::string& key);

  // Returns the region that `context` names. Errors: region errors if it has changed, or if `store`
  // does not lead it. If the context has a term, it must be the current one.
  absl::StatusOr<Region> Match(uint64_t store, const kvrpcpb::Context& context) const;

  // Applying counts the writes that are being applied.
  class Applying {
   public:
    explicit Applying(SimRegions& regions) : regions_(regions) { ++regions_.applying_; }
    ~Applying() { --regions_.applying_; }

    Applying(const Applying&) = delete;
    Applying& operator=(const Applying&) = delete;

   private:
    SimRegions& regions_;
  };

 private:
  // The regions are ordered by their first key.
  using Regions = std::map<std::string, Region, std::less<>>;

  Regions::iterator Find(std::string_view key) { return std::prev(regions_.upper_bound(key)); }
  void Renew(metapb::Region& region);

  Regions regions_;
  uint64_t last_id_ = 1;
  uint64_t last_version_ = 1;
  int applying_ = 0;
};

}  // namespace tinykv::grading
