#include "lsm/db/db_iterator.h"

#include <utility>

#include "common/base/status.h"

namespace tinykv::lsm {
namespace {

// VisibleKeysIterator handles one user key at a time: it finds the version that the reader sees,
// and then leaves the key. Both take a few steps, or else a seek.
//
// Invariant: while Valid() and moving forwards, the input is at the version that is shown. While
// moving backwards, it is before all versions of key_, and value_ is a copy.
class VisibleKeysIterator final : public Iterator {
 public:
  VisibleKeysIterator(std::unique_ptr<Iterator> versions, DBIteratorOptions options)
      : options_(std::move(options)),
        tombstones_(options_.tombstones, options_.sequence),
        input_(std::move(versions)) {}

  bool Valid() const override { return valid_; }
  void SeekToFirst() override { Seek({}); }
  void SeekToLast() override;
  void Seek(std::string_view target) override;
  void SeekForPrev(std::string_view target) override;
  void Next() override;
  void Prev() override;
  std::string_view key() const override { return key_; }
  std::string_view value() const override {
    return forward_ ? input_->value() : std::string_view(value_);
  }
  absl::Status status() const override { return status_; }

 private:
  static constexpr int kStepsBeforeSeek = 8;

  // Parses the key of the input into at_. Returns false at the end, and after any error.
  bool Load();
  bool IsAtCurrentKey() { return Load() && at_.user_key == key_; }
  bool IsLiveValue() {
    return at_.type == ValueType::kPut && at_.sequence >= tombstones_.Newest(at_.user_key);
  }

  void SeekVisible(std::string_view user_key) {
    input_->Seek(EncodeInternalKey({user_key, options_.sequence, kMaxValueType}));
  }
  void SeekBefore(std::string_view user_key) {
    input_->SeekForPrev(EncodeInternalKey({user_key, kMaxSequenceNumber, ValueType::kDeleteRange}));
  }
  void SeekAfterCurrentKey() { SeekVisible(key_ + '\0'); }

  void FindForwards();
  void FindBackwards();
  // Skips the versions of key_ that are too new. Returns true if the next one is a live value.
  bool ResolveForwards();
  // Moves before all versions of key_. Returns true if it has a live value, which is in value_.
  bool ResolveBackwards();
  void LeaveForwards();

  const DBIteratorOptions options_;  // first, because it keeps the data of the others alive
  TombstoneCursor tombstones_;
  const std::unique_ptr<Iterator> input_;
  ParsedInternalKey at_;
  bool valid_ = false;
  bool forward_ = true;
  std::string key_;
  std::string value_;
  absl::Status status_;
};

void VisibleKeysIterator::SeekToLast() {
  status_ = absl::OkStatus();
  options_.upper_bound ? SeekBefore(*options_.upper_bound) : input_->SeekToLast();
  FindBackwards();
}

void VisibleKeysIterator::Seek(std::string_view target) {
  status_ = absl::OkStatus();
  if (options_.lower_bound && target < *options_.lower_bound) target = *options_.lower_bound;
  target.empty() ? input_->SeekToFirst() : SeekVisible(target);
  FindForwards();
}

void VisibleKeysIterator::SeekForPrev(std::string_view target) {
  if (options_.upper_bound && target >= *options_.upper_bound) return SeekToLast();
  status_ = absl::OkStatus();
  input_->SeekForPrev(EncodeInternalKey({target, 0, ValueType::kDelete}));
  FindBackwards();
}

void VisibleKeysIterator::Next() {
  forward_ ? LeaveForwards() : SeekAfterCurrentKey();
  FindForwards();
}

void VisibleKeysIterator::Prev() {
  if (forward_) SeekBefore(key_);
  FindBackwards();
}

bool VisibleKeysIterator::Load() {
  if (!status_.ok()) return false;
  if (!input_->Valid()) {
    status_ = input_->status();
    return false;
  }
  if (ParseInternalKey(input_->key(), &at_)) return true;
  status_ = DataLoss("an iterator found the malformed internal key ", Quote(input_->key()));
  return false;
}

void VisibleKeysIterator::FindForwards() {
  forward_ = true;
  valid_ = false;
  while (Load() && !(options_.upper_bound && at_.user_key >= *options_.upper_bound)) {
    key_.assign(at_.user_key);
    valid_ = ResolveForwards();
    if (valid_) return;
    LeaveForwards();
  }
}

void VisibleKeysIterator::FindBackwards() {
  forward_ = false;
  valid_ = false;
  while (!valid_ && Load() && !(options_.lower_bound && at_.user_key < *options_.lower_bound)) {
    key_.assign(at_.user_key);
    // After an error, a newer version may be missing.
    valid_ = ResolveBackwards() && status_.ok();
  }
}

bool VisibleKeysIterator::ResolveForwards() {
  for (int steps = 0; at_.sequence > options_.sequence; ++steps) {
    steps == kStepsBeforeSeek ? SeekVisible(key_) : input_->Next();
    if (!IsAtCurrentKey()) return false;
  }
  return IsLiveValue();
}

void VisibleKeysIterator::LeaveForwards() {
  for (int steps = 0; IsAtCurrentKey(); ++steps) {
    steps == kStepsBeforeSeek ? SeekAfterCurrentKey() : input_->Next();
  }
}

bool VisibleKeysIterator::ResolveBackwards() {
  bool live = false;
  const auto remember = [&] {
    if (at_.sequence > options_.sequence) return;
    live = IsLiveValue();
    if (live) value_.assign(input_->value());
  };
  for (int steps = 0; steps < kStepsBeforeSeek; ++steps) {
    remember();
    input_->Prev();
    if (!IsAtCurrentKey()) return live;
  }
  if (at_.sequence <= options_.sequence) {
    SeekVisible(key_);
    if (IsAtCurrentKey()) remember();
    if (!status_.ok()) return false;
  }
  SeekBefore(key_);
  Load();  // notices an error of the seek
  return live;
}

}  // namespace

std::unique_ptr<Iterator> NewDBIterator(std::unique_ptr<Iterator> versions,
                                        DBIteratorOptions options) {
  return std::make_unique<VisibleKeysIterator>(std::move(versions), std::move(options));
}

}  // namespace tinykv::lsm
