#include "database/backup/records.h"

#include <cstdlib>
#include <utility>

#include "common/base/status.h"

namespace tinykv::ctl::backup {
namespace {

// Lookahead shows the next record of a source before it is taken.
class Lookahead {
 public:
  explicit Lookahead(RecordSource source) : source_(std::move(source)) {}

  // Returns null at the end.
  absl::StatusOr<const Record*> Peek() {
    if (is_taken_) {
      TKV_ASSIGN_OR_RETURN(next_, source_());
      is_taken_ = false;
    }
    return next_ ? &*next_ : nullptr;
  }

  // REQUIRES: Peek() has returned a record.
  Record Take() {
    is_taken_ = true;
    return *std::move(next_);
  }

 private:
  RecordSource source_;
  std::optional<Record> next_;
  bool is_taken_ = true;
};

absl::StatusOr<std::optional<Record>> TakeLowest(std::vector<Lookahead>& sources) {
  Lookahead* owner = nullptr;
  const Record* lowest = nullptr;
  for (Lookahead& source : sources) {
    TKV_ASSIGN_OR_RETURN(const Record* record, source.Peek());
    if (record == nullptr) continue;
    if (lowest == nullptr || record->position < lowest->position) {
      owner = &source;
      lowest = record;
    } else if (record->position == lowest->position) {
      source.Take();
    }
  }
  if (owner == nullptr) return std::nullopt;
  return owner->Take();
}

bool HasSameContent(const Record& a, const Record& b, int64_t tolerance_ms) {
  return a.value == b.value && (a.expires_ms == 0) == (b.expires_ms == 0) &&
         std::abs(a.expires_ms - b.expires_ms) <= tolerance_ms;
}

}  // namespace

RecordSource Merge(std::vector<RecordSource> sources) {
  std::vector<Lookahead> all;
  for (RecordSource& source : sources) all.emplace_back(std::move(source));
  return [all = std::move(all)]() mutable {
    while (true) {
      absl::StatusOr<std::optional<Record>> record = TakeLowest(all);
      if (!record.ok() || !*record || !(*record)->is_deletion) return record;
    }
  };
}

RecordSource Difference(RecordSource newer, RecordSource older, int64_t tolerance_ms) {
  return [after = Lookahead(std::move(newer)), before = Lookahead(std::move(older)),
          tolerance_ms]() mutable -> absl::StatusOr<std::optional<Record>> {
    while (true) {
      TKV_ASSIGN_OR_RETURN(const Record* now, after.Peek());
      TKV_ASSIGN_OR_RETURN(const Record* then, before.Peek());
      if (now == nullptr && then == nullptr) return std::nullopt;
      if (now == nullptr || (then != nullptr && then->position < now->position)) {
        return Record{.position = before.Take().position, .is_deletion = true};
      }
      if (then == nullptr || now->position != then->position) return after.Take();
      if (!HasSameContent(*now, before.Take(), tolerance_ms)) return after.Take();
      after.Take();
    }
  };
}

BatchSource InBatches(RecordSource source, uint64_t bytes_max) {
  return [records = Lookahead(std::move(source)), bytes_max]() mutable -> absl::StatusOr<Records> {
    // A key may be in two tables, and timestamps and lengths are added.
    constexpr uint64_t kOverheadBytes = 32;
    Records batch;
    for (uint64_t bytes = 0;;) {
      TKV_ASSIGN_OR_RETURN(const Record* next, records.Peek());
      if (next == nullptr) return batch;
      bytes += next->bytes() + next->position.key.size() + kOverheadBytes;
      if (!batch.empty() &&
          (bytes > bytes_max || next->position.family != batch.back().position.family)) {
        return batch;
      }
      batch.push_back(records.Take());
    }
  };
}

}  // namespace tinykv::ctl::backup
