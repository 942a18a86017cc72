#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/txn/key_commands.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

KeyResult Prewrite(const MvccReader& reader, const kvrpcpb::PrewriteRequest& request,
                   const kvrpcpb::Mutation& mutation, MvccWriter& writer) {
  // >>> SOLUTION 4B-prewrite: several reasons may apply to a key at once
  const std::string& key = mutation.key();
  const uint64_t start = request.start_version();
  TKV_ASSIGN_OR_RETURN(const auto lock, reader.GetLock(key));
  if (lock && lock->start == start) return std::nullopt;
  TKV_ASSIGN_OR_RETURN(const History history, reader.GetHistory(key, start));
  if (history.own) {
    if (history.own->kind != RecordKind::kRollback) return std::nullopt;
    return ConflictError(key, request, start);
  }
  if (history.conflict != 0) return ConflictError(key, request, history.conflict);
  if (lock) return LockedError({.key = key, .lock = *lock});
  writer.Lock(key,
              {.kind = KindOf(mutation.op()),
               .start = start,
               .ttl_ms = request.lock_ttl(),
               .primary = request.primary_lock()},
              mutation.value());
  return std::nullopt;
  // <<< SOLUTION
}

}  // namespace tinykv::txn
