#include "lsm/db/db_iterator.h"

#include <utility>

#include "common/base/status.h"

namespace tinykv::lsm {
namespace {

// After this many steps, the iterator uses a seek to skip the other versions of the current key. If
// the key has many versions, this is cheaper than further steps. A seek takes as long as 15 steps
// in a memtable, and as 80 in a table.
constexpr int kStepsBeforeSeek = 16;

// DBIterator returns the newest visible version of each user key.
//
// When it moves forward, versions_ is at the version that the user sees, because the newest visible
// version of a key comes first. When it moves backward, the newest version comes last, and is known
// to be the newest only after versions_ has reached the previous key. Therefore versions_ is then
// before all versions of the current key, and the iterator keeps copies of the key and the value.
//
// Thread-safety: none.
class DBIterator final : public Iterator {
 public:
  DBIterator(std::unique_ptr<Iterator> versions, DBIteratorOptions options)
      : options_(std::move(options)),
        versions_(std::move(versions)),
        tombstones_(options_.tombstones, options_.sequence) {}

  bool Valid() const override { return valid_; }
  void SeekToFirst() override;
  void SeekToLast() override;
  void Seek(std::string_view target) override;
  void SeekForPrev(std::string_view target) override;
  void Next() override;
  void Prev() override;
  std::string_view key() const override {
    return forward_ ? UserKeyOf(versions_->key()) : std::string_view(user_key_);
  }
  std::string_view value() const override {
    return forward_ ? versions_->value() : std::string_view(value_);
  }
  absl::Status status() const override { return status_.ok() ? versions_->status() : status_; }

 private:
  // Place is a position relative to the versions of one user key.
  enum class Place { kBeforeAll, kFirstVisible, kBehindAll };

  // Moves versions_ to the first version at or after `place`.
  void SeekVersions(std::string_view user_key, Place place);
  // Moves versions_ to the last version before all versions of `user_key`.
  void SeekVersionsBefore(std::string_view user_key);
  // Returns the internal key for `place`. Its sequence number need not belong to an existing
  // version.
  const std::string& Target(std::string_view user_key, Place place);

  // Moves versions_ forward, starting at its current position, to the next key with a visible
  // value. If `passing` is true, first skips the remaining versions of user_key_.
  void FindForward(bool passing);
  void FindBackward();
  // Returns false if the version is a deletion or is hidden by a visible range tombstone.
  bool IsValue(const ParsedInternalKey& visible_version);
  // Processes one version of user_key_ for FindBackward(). Returns whether the key has a value,
  // according to the versions seen so far.
  bool TakeVersion(const ParsedInternalKey& version);
  // Sets `version` to the current version. Returns false at the end or after an error.
  bool ParseVersion(ParsedInternalKey* version);

  const DBIteratorOptions options_;
  const std::unique_ptr<Iterator> versions_;
  TombstoneCursor tombstones_;
  bool forward_ = true;
  bool valid_ = false;
  std::string user_key_;  // backward: current key; forward: key whose other versions are skipped
  std::string value_;     // used only when moving backward
  std::string target_;    // reused for every seek
  absl::Status status_;   // set if a key is malformed
};

void DBIterator::SeekToFirst() {
  if (options_.lower_bound) return Seek(*options_.lower_bound);
  status_ = absl::OkStatus();
  versions_->SeekToFirst();
  FindForward(/*passing=*/false);
}

void DBIterator::SeekToLast() {
  status_ = absl::OkStatus();
  if (options_.upper_bound) {
    SeekVersionsBefore(*options_.upper_bound);
  } else {
    versions_->SeekToLast();
  }
  FindBackward();
}

void DBIterator::Seek(std::string_view target) {
  status_ = absl::OkStatus();
  if (options_.lower_bound && target < *options_.lower_bound) target = *options_.lower_bound;
  SeekVersions(target, Place::kFirstVisible);
  FindForward(/*passing=*/false);
}

void DBIterator::SeekForPrev(std::string_view target) {
  if (options_.upper_bound && target >= *options_.upper_bound) return SeekToLast();
  status_ = absl::OkStatus();
  versions_->SeekForPrev(Target(target, Place::kBehindAll));
  FindBackward();
}

void DBIterator::Next() {
  if (!forward_) {
    SeekVersions(user_key_, Place::kBehindAll);
    FindForward(/*passing=*/false);
    return;
  }
  user_key_.assign(UserKeyOf(versions_->key()));
  versions_->Next();
  FindForward(/*passing=*/true);
}

void DBIterator::Prev() {
  if (forward_) {
    user_key_.assign(UserKeyOf(versions_->key()));
    SeekVersionsBefore(user_key_);
  }
  FindBackward();
}

void DBIterator::SeekVersions(std::string_view user_key, Place place) {
  versions_->Seek(Target(user_key, place));
}

void DBIterator::SeekVersionsBefore(std::string_view user_key) {
  versions_->SeekForPrev(Target(user_key, Place::kBeforeAll));
}

const std::string& DBIterator::Target(std::string_view user_key, Place place) {
  ParsedInternalKey target{user_key, options_.sequence, kMaxValueType};
  if (place == Place::kBeforeAll) target.sequence = kMaxSequenceNumber;
  // Only values can have sequence number 0, not deletions. So this target comes after all versions.
  if (place == Place::kBehindAll) target = {user_key, 0, ValueType::kDelete};
  target_.clear();
  AppendInternalKey(&target_, target);
  return target_;
}

void DBIterator::FindForward(bool passing) {
  forward_ = true;
  valid_ = false;
  int steps = 0;
  ParsedInternalKey version;
  while (ParseVersion(&version)) {
    if (options_.upper_bound && version.user_key >= *options_.upper_bound) return;
    const bool too_new = version.sequence > options_.sequence;
    const bool passed = passing && version.user_key == user_key_;
    if (!too_new && !passed) {
      valid_ = IsValue(version);
      if (valid_) return;
      // The key is deleted, so skip its older versions.
      user_key_.assign(version.user_key);
      passing = true;
      steps = 0;
    }
    if (++steps % kStepsBeforeSeek == 0) {
      SeekVersions(version.user_key, too_new && !passed ? Place::kFirstVisible : Place::kBehindAll);
    } else {
      versions_->Next();
    }
  }
}

void DBIterator::FindBackward() {
  forward_ = false;
  valid_ = false;
  bool has_value = false;  // true if user_key_ has a visible value
  int steps = 0;
  ParsedInternalKey version;
  while (ParseVersion(&version)) {
    const bool is_next_key = version.user_key != user_key_;
    if (has_value && is_next_key) break;
    if (options_.lower_bound && version.user_key < *options_.lower_bound) break;
    if (is_next_key) {
      user_key_.assign(version.user_key);
      steps = 0;
    }
    if (++steps % kStepsBeforeSeek == 0) {
      // Seek directly to the newest visible version, instead of stepping over all older ones.
      SeekVersions(user_key_, Place::kFirstVisible);
      has_value = ParseVersion(&version) && version.user_key == user_key_ && TakeVersion(version);
      if (status().ok()) SeekVersionsBefore(user_key_);
      continue;
    }
    if (version.sequence <= options_.sequence) has_value = TakeVersion(version);
    versions_->Prev();
  }
  valid_ = has_value && status().ok();
}

bool DBIterator::IsValue(const ParsedInternalKey& visible_version) {
  return visible_version.type == ValueType::kPut &&
         visible_version.sequence >= tombstones_.Newest(visible_version.user_key);
}

bool DBIterator::TakeVersion(const ParsedInternalKey& version) {
  const bool has_value = IsValue(version);
  if (has_value) value_.assign(versions_->value());
  return has_value;
}

bool DBIterator::ParseVersion(ParsedInternalKey* version) {
  if (!status_.ok() || !versions_->Valid()) return false;
  if (ParseInternalKey(versions_->key(), version)) return true;
  status_ = DataLoss("an iterator found the malformed internal key ", Quote(versions_->key()));
  return false;
}

}  // namespace

std::unique_ptr<Iterator> NewDBIterator(std::unique_ptr<Iterator> versions,
                                        DBIteratorOptions options) {
  return std::make_unique<DBIterator>(std::move(versions), std::move(options));
}

}  // namespace tinykv::lsm
