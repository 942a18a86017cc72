#include "lsm/table/block_iterator.h"

#include <algorithm>

#include "common/base/coding.h"
#include "lsm/format/internal_key.h"

namespace tinykv::lsm {
namespace {

constexpr size_t kRestartFieldBytes = sizeof(uint32_t);

}  // namespace

void BlockIterator::Reset(std::string_view block) {
  Clear();
  if (block.size() < kRestartFieldBytes) return MarkDamaged();
  const size_t rest = block.size() - kRestartFieldBytes;
  const size_t runs = DecodeFixed32(block.data() + rest);
  if (runs == 0 || runs > rest / kRestartFieldBytes) return MarkDamaged();
  entries_ = block.substr(0, rest - runs * kRestartFieldBytes);
  restarts_ = entries_.data() + entries_.size();
  runs_ = runs;
  if (DecodeFixed32(restarts_) != 0) MarkDamaged();
}

void BlockIterator::Clear() {
  runs_ = 0;
  run_.clear();
  damaged_ = false;
}

void BlockIterator::MarkDamaged() {
  Clear();
  damaged_ = true;
}

void BlockIterator::SeekToFirst() { EnterRun(0); }

void BlockIterator::SeekToLast() {
  if (runs_ > 0) EnterRunAtEnd(runs_ - 1);
}

void BlockIterator::Seek(std::string_view target) {
  // `target` may be key(), which the search overwrites.
  const absl::InlinedVector<char, 128> copy(target.begin(), target.end());
  target = {copy.data(), copy.size()};
  // Find the last run that begins at or before the target, or else the first run.
  size_t low = 0;
  for (size_t high = runs_; high - low > 1;) {
    const size_t middle = low + (high - low) / 2;
    std::string_view bytes = BytesOfRun(middle);
    Entry first;
    if (!TakeEntry(&bytes, 0, &first)) return MarkDamaged();
    (CompareInternalKeys(first.own, target) <= 0 ? low : high) = middle;
  }
  EnterRun(low);
  while (Valid() && CompareInternalKeys(key_, target) < 0) Next();
}

void BlockIterator::SeekForPrev(std::string_view target) {
  if (Valid() && key_ == target) return;  // So `target` is not key() below.
  Seek(target);
  if (!Valid()) return SeekToLast();
  if (key_ != target) Prev();
}

void BlockIterator::Next() {
  if (position_ + 1 == run_.size()) {
    EnterRun(run_index_ + 1);
    return;
  }
  const Entry& entry = run_[position_ + 1];
  const bool previous_is_buffered = run_[position_].shared > 0;
  if (entry.shared == 0 || !previous_is_buffered) return JumpTo(position_ + 1);
  ++position_;
  key_buffer_.resize(entry.shared + entry.own.size());
  std::ranges::copy(entry.own, key_buffer_.data() + entry.shared);
  key_ = {key_buffer_.data(), key_buffer_.size()};
}

void BlockIterator::Prev() {
  if (position_ > 0) return JumpTo(position_ - 1);
  if (run_index_ > 0) return EnterRunAtEnd(run_index_ - 1);
  run_.clear();
}

bool BlockIterator::TakeEntry(std::string_view* input, size_t previous_key_bytes, Entry* entry) {
  uint32_t own = 0;
  uint32_t value = 0;
  if (!GetVarint32(input, &entry->shared) || !GetVarint32(input, &own) ||
      !GetVarint32(input, &value)) {
    return false;
  }
  if (entry->shared > previous_key_bytes || uint64_t{own} + value > input->size()) return false;
  entry->own = input->substr(0, own);
  entry->value = input->substr(own, value);
  input->remove_prefix(size_t{own} + value);
  return uint64_t{entry->shared} + own >= kInternalKeyTrailerBytes;
}

std::string_view BlockIterator::BytesOfRun(size_t run) const {
  const char* field = restarts_ + run * kRestartFieldBytes;
  const size_t begin = DecodeFixed32(field);
  const size_t end = run + 1 < runs_ ? DecodeFixed32(field + kRestartFieldBytes) : entries_.size();
  if (begin >= end || end > entries_.size()) return {};
  return entries_.substr(begin, end - begin);
}

bool BlockIterator::EnterRun(size_t run) {
  run_.clear();
  if (run >= runs_) return false;
  std::string_view bytes = BytesOfRun(run);
  size_t key_bytes = 0;
  do {
    Entry entry;
    if (!TakeEntry(&bytes, key_bytes, &entry)) {
      MarkDamaged();
      return false;
    }
    key_bytes = entry.shared + entry.own.size();
    run_.push_back(entry);
  } while (!bytes.empty());
  run_index_ = run;
  JumpTo(0);
  return true;
}

void BlockIterator::EnterRunAtEnd(size_t run) {
  if (EnterRun(run)) JumpTo(run_.size() - 1);
}

void BlockIterator::JumpTo(size_t position) {
  position_ = position;
  if (run_[position].shared == 0) {
    key_ = run_[position].own;
    return;
  }
  // Fill the key from its end. Each earlier entry supplies a part of the prefix that is missing.
  size_t missing = run_[position].shared + run_[position].own.size();
  key_buffer_.resize(missing);
  for (size_t i = position; missing > 0; --i) {
    const Entry& entry = run_[i];
    if (entry.shared >= missing) continue;
    std::copy_n(entry.own.data(), missing - entry.shared, key_buffer_.data() + entry.shared);
    missing = entry.shared;
  }
  key_ = {key_buffer_.data(), key_buffer_.size()};
}

}  // namespace tinykv::lsm
