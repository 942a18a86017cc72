#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

KeyResult Commit(const MvccReader& reader, const std::string& key, uint64_t start,
                 uint64_t commit_timestamp, MvccWriter& writer) {
  // >>> SOLUTION 4B-commit: the request may be a repetition, or too late
  TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  if (lock && lock->start == start) {
    writer.Commit(key, *lock, commit_timestamp);
    return std::nullopt;
  }
  TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, start));
  if (history.own && history.own->kind != RecordKind::kRollback) return std::nullopt;
  const std::string reason = history.own ? "was rolled back" : "has not prewritten the key";
  return RetryableError(Concat("transaction ", start, " at key ", Quote(key), ' ', reason));
  // <<< SOLUTION
}

}  // namespace tinykv::txn
