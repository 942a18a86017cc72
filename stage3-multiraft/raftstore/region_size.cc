#include "stage3-multiraft/raftstore/region_size.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/storage/column_family.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// Returns the keys of the region. They refer to `region` and `end`.
lsm::KeyRange RangeOf(const metapb::Region& region, const std::optional<std::string>& end) {
  lsm::KeyRange range;
  if (!region.start_key().empty()) range.lower = region.start_key();
  if (end) range.upper = *end;
  return range;
}

// SplitKeys reads the stored keys of a region in all column families, as a rule turns them into
// split keys.
class SplitKeys {
 public:
  SplitKeys(lsm::DB& kv, const metapb::Region& region, SplitKeyRule rule) : rule_(rule) {
    for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
      iterators_.push_back(kv.NewIterator(
          {.lower_bound = region.start_key(), .upper_bound = EndOf(region), .fill_cache = false},
          family));
    }
  }

  // Returns the lowest split key above `skipped` among the stored keys from `start` on.
  absl::StatusOr<std::optional<std::string>> First(
      std::string_view start, const std::optional<std::string>& skipped = std::nullopt) {
    std::optional<std::string> lowest;
    for (const auto& at : iterators_) {
      for (at->Seek(start); at->Valid(); at->Next()) {
        TKV_ASSIGN_OR_RETURN(std::string key, rule_(at->key()));
        if (skipped && key <= *skipped) continue;
        if (!lowest || key < *lowest) lowest = std::move(key);
        break;
      }
      TKV_RETURN_IF_ERROR(at->status());
    }
    return lowest;
  }

  absl::StatusOr<std::optional<std::string>> Last() {
    std::optional<std::string> highest;
    for (const auto& at : iterators_) {
      at->SeekToLast();
      TKV_RETURN_IF_ERROR(at->status());
      if (!at->Valid()) continue;
      TKV_ASSIGN_OR_RETURN(std::string key, rule_(at->key()));
      if (!highest || key > *highest) highest = std::move(key);
    }
    return highest;
  }

 private:
  const SplitKeyRule rule_;
  std::vector<std::unique_ptr<lsm::Iterator>> iterators_;
};

}  // namespace

absl::StatusOr<uint64_t> SizeOf(lsm::DB& kv, const metapb::Region& region) {
  const std::optional<std::string> end = EndOf(region);
  uint64_t bytes = 0;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    TKV_ASSIGN_OR_RETURN(const uint64_t part, kv.ApproximateSize(family, RangeOf(region, end)));
    bytes += part;
  }
  return bytes;
}

absl::StatusOr<std::string> MiddleOf(lsm::DB& kv, const metapb::Region& region, SplitKeyRule rule) {
  const std::optional<std::string> end = EndOf(region);
  // Transactions may keep most of their data in the column family kWrite.
  lsm::ColumnFamilyId largest = 0;
  uint64_t largest_bytes = 0;
  for (lsm::ColumnFamilyId family = 0; family < kColumnFamilyNames.size(); ++family) {
    TKV_ASSIGN_OR_RETURN(const uint64_t bytes, kv.ApproximateSize(family, RangeOf(region, end)));
    if (bytes <= largest_bytes) continue;
    largest = family;
    largest_bytes = bytes;
  }
  SplitKeys keys(kv, region, rule);
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> first, keys.First(region.start_key()));
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> last, keys.Last());
  if (!first || !last || *first >= *last) {
    return FailedPrecondition(NameOf(region.id()),
                              " has too little data to find its middle; name a key");
  }
  // The engine's middle may be a shortened key from the index of a table, which `rule` does not
  // know, or one of many versions of the first key. So take the next stored key that divides.
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> middle,
                       kv.MiddleKey(largest, RangeOf(region, end)));
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> next,
                       keys.First(middle.value_or(*first), first));
  return next.value_or(*last);
}

}  // namespace tinykv::raftstore
