#include "database/compaction/scan_watch.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/random.h"
#include "lsm/db/tombstone_cursor.h"

namespace tinykv::lsm {
namespace {

constexpr uint64_t kScansPerSample = 8;
constexpr uint64_t kWastedStepsMin = 64;  // in one scan; fewer cost no more than a seek
constexpr size_t kWatchedRangesMax = 16;

}  // namespace

class ScanWatch::Observer final : public Iterator {
 public:
  Observer(ScanWatch& watch, std::unique_ptr<Iterator> versions, const TombstoneLists& tombstones)
      : watch_(watch),
        versions_(std::move(versions)),
        tombstones_(tombstones, kMaxSequenceNumber) {}

  ~Observer() override {
    if (wasted_ < kWastedStepsMin || wasted_ < steps_ / 8) return;
    watch_.Add({.begin = first_, .end = last_ + '\0', .steps = wasted_ * kScansPerSample});
  }

  bool Valid() const override { return versions_->Valid(); }
  void SeekToFirst() override { versions_->SeekToFirst(); }
  void SeekToLast() override { versions_->SeekToLast(); }
  void Seek(std::string_view target) override { versions_->Seek(target); }
  void SeekForPrev(std::string_view target) override { versions_->SeekForPrev(target); }
  void Next() override {
    Count();
    versions_->Next();
  }
  void Prev() override {
    Count();
    versions_->Prev();
  }
  std::string_view key() const override { return versions_->key(); }
  std::string_view value() const override { return versions_->value(); }
  absl::Status status() const override { return versions_->status(); }

 private:
  void Count() {
    ++steps_;
    ParsedInternalKey entry;
    if (!ParseInternalKey(versions_->key(), &entry)) return;
    const std::string_view user_key = entry.user_key;
    if (entry.type == ValueType::kPut && entry.sequence >= tombstones_.Newest(user_key)) return;
    if (wasted_++ == 0 || user_key < first_) first_ = user_key;
    if (user_key > last_) last_ = user_key;
  }

  ScanWatch& watch_;
  const std::unique_ptr<Iterator> versions_;
  TombstoneCursor tombstones_;
  uint64_t steps_ = 0;
  uint64_t wasted_ = 0;
  std::string first_;
  std::string last_;
};

std::unique_ptr<Iterator> ScanWatch::Watch(std::unique_ptr<Iterator> versions,
                                           const TombstoneLists& tombstones) {
  // A fixed period could always miss one scan of a repeated pattern.
  Random random(scans_.fetch_add(1, std::memory_order_relaxed));
  if (!random.OneIn(kScansPerSample)) return versions;
  return std::make_unique<Observer>(*this, std::move(versions), tombstones);
}

std::optional<ScanWatch::Waste> ScanWatch::Take(absl::FunctionRef<bool(const Waste&)> is_due) {
  MutexLock lock(mutex_);
  const auto found = std::find_if(ranges_.begin(), ranges_.end(), is_due);
  if (found == ranges_.end()) return std::nullopt;
  Waste waste = std::move(*found);
  ranges_.erase(found);
  return waste;
}

void ScanWatch::Add(Waste waste) {
  MutexLock lock(mutex_);
  std::erase_if(ranges_, [&waste](const Waste& known) {
    if (known.end <= waste.begin || waste.end <= known.begin) return false;
    waste = {.begin = std::min(waste.begin, known.begin),
             .end = std::max(waste.end, known.end),
             .steps = waste.steps + known.steps};
    return true;
  });
  if (ranges_.size() == kWatchedRangesMax) {
    // The new range inherits the steps. Otherwise, many ranges could displace each other forever.
    waste.steps += ranges_.back().steps;
    ranges_.pop_back();
  }
  ranges_.push_back(std::move(waste));
  std::ranges::stable_sort(ranges_, std::greater(), &Waste::steps);
}

}  // namespace tinykv::lsm
