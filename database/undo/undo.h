// Undo reverts what was committed in a range between two timestamps, which is called the mistake.
//
// For each key of the mistake, it compares three values: the one before the mistake, the wrong one
// after it, and the current one. It writes only if the key has had no commit since the mistake.
// Its transactions lock the keys first, and then check this again. A key that already has its old
// value needs nothing, so an interrupted undo can be repeated.
//
// Thread-safety: none.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "database/backup/change_sorter.h"
#include "database/undo/range_history.h"

namespace tinykv::ctl::undo {

struct Request {
  uint64_t after = 0;  // The mistake has the commits after this timestamp,
  uint64_t until = 0;  // and up to this one.
  // The mistake is only the last deletion of each key. All writes after it count as later ones.
  bool only_deletions = false;
  bool overwrites = false;  // Keys that were written again are reverted, too.
};

enum class Fate : uint8_t {
  kReturns,       // It was deleted.
  kReverts,       // It was overwritten.
  kGoes,          // It was added.
  kWrittenAgain,  // It is left alone, unless Request::overwrites is set.
  kAsBefore,      // It already has its old value.
};
inline constexpr size_t kFates = static_cast<size_t>(Fate::kAsBefore) + 1;

// A plan looks at this many transactions, to find those that it reverts only in part.
inline constexpr size_t kCountedCommitsMax = 1 << 19;

// An Item is a key that the mistake has changed. A missing value means that it does not exist.
struct Item {
  std::string key = {};
  std::optional<std::string> before = {};
  std::optional<std::string> wrong = {};
  std::optional<std::string> current = {};
  bool has_later_commit = false;
  bool was_put = false;                // during the mistake
  std::vector<uint64_t> commits = {};  // of the mistake; at most kCountedCommitsMax

  Fate fate() const;
};

using ItemVisitor = absl::FunctionRef<void(const Item&)>;

struct Plan {
  std::array<uint64_t, kFates> keys = {};  // by their fates
  uint64_t writes = 0;
  bool is_atomic = true;
  // These keys are no items, because they have the same value before and after the mistake.
  uint64_t added_and_deleted = 0;
  uint64_t same_after = 0;  // all the others
  // The undo reverts some changes of these transactions, and keeps others.
  uint64_t split_transactions = 0;
  absl::Status split_count_error = {};  // If this is not OK, there may be more.
};

struct Outcome {
  uint64_t undone = 0;
  uint64_t left_alone = 0;
  uint64_t transactions = 0;
  uint64_t first_commit = 0;
  uint64_t last_commit = 0;
};

class Undo {
 public:
  // `history` must outlive this object.
  Undo(RangeHistory& history, const Request& request)
      : history_(history), request_(request), changes_(history.sources().disk) {}

  // Shows each key of the mistake to `visit`, in ascending order. Writes nothing. Call it once.
  // Errors: those of RangeHistory.
  absl::StatusOr<Plan> Preview(ItemVisitor visit);

  // Does what Preview() has returned, except for the keys that have been written since. Shows each
  // key that it leaves alone to `on_left_alone`. Keeps `outcome` up to date, also for
  // `on_progress`. Errors: those of RangeHistory and of transactions.
  absl::Status Apply(const Plan& plan, Outcome& outcome, ItemVisitor on_left_alone,
                     absl::FunctionRef<void()> on_progress);

 private:
  bool Writes(const Item& item) const;
  // Also visits the keys that have the same value before and after the mistake.
  absl::Status ForEachItem(absl::FunctionRef<absl::Status(Item&)> visit);
  // Notes the commits since `after` in the sorted `items`. Returns up to which timestamp it did so.
  absl::StatusOr<uint64_t> NoteLaterCommits(std::vector<Item>& items, uint64_t after);
  // Reverts the sorted `items` in one transaction.
  absl::Status Commit(std::vector<Item> items, Outcome& outcome, ItemVisitor on_left_alone);

  RangeHistory& history_;
  const Request request_;
  backup::ChangeSorter changes_;  // all since the mistake began
};

}  // namespace tinykv::ctl::undo
