#include "stage4-txn/mvcc/mvcc_scanner.h"

#include "common/base/status.h"
#include "common/base/your_code_here.h"

namespace tinykv::txn {

absl::StatusOr<std::optional<Pair>> MvccScanner::Next() {
  // >>> SOLUTION 4A-scan: one pair for each key, however many versions it has
  while (iterator_->Valid()) {
    TKV_ASSIGN_OR_RETURN(VersionKey at, DecodeVersionKey(iterator_->key()));
    if (at.timestamp > timestamp_) {
      at.timestamp = timestamp_;
      SkipTo(at);
      continue;
    }
    TKV_ASSIGN_OR_RETURN(WriteRecord write, DecodeWrite(iterator_->value()));
    if (write.kind == RecordKind::kRollback || write.kind == RecordKind::kLock) {
      iterator_->Next();
      continue;
    }
    at.timestamp = 0;
    SkipTo(at);
    if (write.kind == RecordKind::kDelete) continue;
    TKV_ASSIGN_OR_RETURN(std::string value, ValueOf(reader_, at.key, std::move(write)));
    return Pair{.key = std::move(at.key), .value = std::move(value)};
  }
  TKV_RETURN_IF_ERROR(iterator_->status());
  return std::nullopt;
  // <<< SOLUTION
}

}  // namespace tinykv::txn
