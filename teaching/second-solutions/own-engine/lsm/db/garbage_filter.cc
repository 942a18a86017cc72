#include "lsm/db/garbage_filter.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace tinykv::lsm {

GarbageFilter::GarbageFilter(std::vector<SequenceNumber> snapshots, NothingBelow nothing_below,
                             const FragmentedTombstones* tombstones)
    : snapshots_(std::move(snapshots)),
      nothing_below_(std::move(nothing_below)),
      tombstones_(tombstones) {}

bool GarbageFilter::IsGarbage(const ParsedInternalKey& key) {
  const size_t layer = LayerOf(key.sequence);
  const bool same_key = started_ && key.user_key == user_key_;
  if (same_key && layer == layer_) return true;  // rule 1
  if (!same_key) user_key_.assign(key.user_key);
  started_ = true;
  layer_ = layer;
  const SequenceNumber layer_top = IsInSnapshot() ? snapshots_[layer] : kMaxSequenceNumber;
  if (TombstoneOver(key.user_key, layer_top) > key.sequence) return true;  // rule 3
  return key.type == ValueType::kDelete && HidesNothing(key);              // rule 2
}

bool GarbageFilter::HidesNothing(const ParsedInternalKey& key) const {
  return layer_ == 0 && nothing_below_ && nothing_below_(key.user_key);
}

bool GarbageFilter::NeedsNoSequence(const ParsedInternalKey& key) const {
  // An older tombstone may stay because of other keys in its range. It would hide number 0.
  return key.type == ValueType::kPut && HidesNothing(key) &&
         TombstoneOver(key.user_key, key.sequence) == 0;
}

std::vector<RangeTombstone> GarbageFilter::NeededTombstones(NothingBelowRange nothing_below) const {
  std::vector<RangeTombstone> needed;
  if (tombstones_ == nullptr) return needed;
  for (const FragmentedTombstones::Fragment& fragment : tombstones_->fragments()) {
    std::optional<size_t> previous_layer;
    for (const SequenceNumber sequence : fragment.sequences) {
      const size_t layer = LayerOf(sequence);
      if (std::exchange(previous_layer, layer) == layer) continue;
      const RangeTombstone tombstone{fragment.begin, fragment.end, sequence};
      if (layer > 0 || !nothing_below(tombstone)) needed.push_back(tombstone);
    }
  }
  return needed;
}

size_t GarbageFilter::LayerOf(SequenceNumber sequence) const {
  return std::ranges::lower_bound(snapshots_, sequence) - snapshots_.begin();
}

SequenceNumber GarbageFilter::TombstoneOver(std::string_view user_key,
                                            SequenceNumber sequence) const {
  return tombstones_ == nullptr ? 0 : tombstones_->Newest(user_key, sequence);
}

}  // namespace tinykv::lsm
