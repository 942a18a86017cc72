#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

KeyResult RollBack(const MvccReader& reader, const std::string& key, uint64_t start,
                   MvccWriter& writer) {
  // >>> SOLUTION 4C-rollback: the request may be too early, or too late
  TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  if (lock && lock->start == start) {
    writer.RollBack(key, start, lock);
    return std::nullopt;
  }
  TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, start));
  if (!history.own) {
    writer.RollBack(key, start, std::nullopt);
    return std::nullopt;
  }
  if (history.own->kind == RecordKind::kRollback) return std::nullopt;
  return AbortError(Concat("transaction ", start, " has committed key ", Quote(key), " at ",
                           history.own->timestamp));
  // <<< SOLUTION
}

}  // namespace tinykv::txn
