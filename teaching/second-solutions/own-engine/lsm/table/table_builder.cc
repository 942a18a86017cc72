#include "lsm/table/table_builder.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/status.h"

namespace tinykv::lsm {

TableBuilder::~TableBuilder() = default;

TableBuilder::TableBuilder(const Options& options, WritableFile& file, bool versioned)
    : block_bytes_(options.block_bytes),
      bloom_bits_per_key_(options.bloom_bits_per_key),
      writer_(file, options.zstd_level),
      data_(/*restart_interval=*/16),
      index_(/*restart_interval=*/1),
      tombstones_(/*restart_interval=*/1),
      filter_(versioned) {}

absl::Status TableBuilder::Add(std::string_view internal_key, std::string_view value) {
  TKV_RETURN_IF_ERROR(error_);
  ParsedInternalKey key;
  TKV_CHECK(ParseInternalKey(internal_key, &key));
  if (!unindexed_.absent()) IndexLastBlock(SeparatorBetween(last_key_, internal_key));
  data_.Add(internal_key, value);
  if (bloom_bits_per_key_ > 0) filter_.Add(key.user_key);

  if (properties_.entries++ == 0) first_key_.assign(internal_key);
  last_key_.assign(internal_key);
  if (key.type == ValueType::kDelete) ++properties_.deletions;
  properties_.raw_bytes += internal_key.size() + value.size();
  CountSequence(key.sequence);

  if (data_.size_bytes() >= block_bytes_) error_ = WriteDataBlock();
  return error_;
}

void TableBuilder::AddTombstone(const RangeTombstone& tombstone) {
  const std::string key = SmallestOf(tombstone);
  if (tombstones_.empty()) tombstones_smallest_ = key;
  tombstones_largest_ = LargestOf(tombstone);
  tombstones_.Add(key, tombstone.end);
  CountSequence(tombstone.sequence);
}

absl::Status TableBuilder::Finish() {
  TKV_RETURN_IF_ERROR(error_);
  TKV_CHECK(!empty());
  return error_ = WriteRest();
}

void TableBuilder::CountSequence(SequenceNumber sequence) {
  properties_.smallest_sequence = std::min(properties_.smallest_sequence, sequence);
  properties_.largest_sequence = std::max(properties_.largest_sequence, sequence);
}

absl::Status TableBuilder::WriteDataBlock() {
  TKV_ASSIGN_OR_RETURN(unindexed_, writer_.Write(data_.Finish()));
  data_.Reset();
  ++properties_.data_blocks;
  return absl::OkStatus();
}

void TableBuilder::IndexLastBlock(std::string_view separator) {
  std::string handle;
  AppendBlockHandle(&handle, unindexed_);
  index_.Add(separator, handle);
  unindexed_ = {};
}

absl::Status TableBuilder::WriteRest() {
  if (!data_.empty()) TKV_RETURN_IF_ERROR(WriteDataBlock());
  if (!unindexed_.absent()) IndexLastBlock(last_key_);
  Footer footer;
  if (!tombstones_.empty()) {
    TKV_ASSIGN_OR_RETURN(footer.range_deletes, writer_.Write(tombstones_.Finish()));
  }
  if (entries() > 0 && bloom_bits_per_key_ > 0) {
    TKV_ASSIGN_OR_RETURN(footer.filter, writer_.Write(filter_.Finish(bloom_bits_per_key_)));
  }
  TKV_ASSIGN_OR_RETURN(footer.properties, writer_.Write(EncodeProperties(properties_)));
  if (!index_.empty()) {
    TKV_ASSIGN_OR_RETURN(footer.index, writer_.Write(index_.Finish()));
  }
  return writer_.Finish(footer);
}

uint64_t TableBuilder::entries() const { return properties_.entries; }

uint64_t TableBuilder::file_bytes() const { return writer_.offset(); }

bool TableBuilder::empty() const { return entries() == 0 && tombstones_.empty(); }

std::string TableBuilder::smallest() const {
  if (tombstones_.empty()) return first_key_;
  const bool entry_wins =
      entries() > 0 && CompareInternalKeys(first_key_, tombstones_smallest_) < 0;
  return entry_wins ? first_key_ : tombstones_smallest_;
}

std::string TableBuilder::largest() const {
  if (tombstones_.empty()) return last_key_;
  const bool entry_wins = entries() > 0 && CompareLargest(last_key_, tombstones_largest_) > 0;
  return entry_wins ? last_key_ : tombstones_largest_;
}

}  // namespace tinykv::lsm
