#include "database/ctl/dump_check.h"

#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "database/backup/remote_cluster.h"
#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

struct RawKeyQuery {
  std::optional<ColumnFamily> family = std::nullopt;  // Only next to transactions it may be any.
  bool must_expire = false;
};

// Returns the first raw key in `range` that matches `query`.
absl::StatusOr<std::optional<RawKey>> FindRawKey(const KeySpan& range, bool has_transactions,
                                                 RawKeyReader read, const RawKeyQuery& query) {
  const ColumnFamily stored_in = has_transactions ? backup::kRawRecords : query.family.value();
  const auto position_of = [&](const std::string& key) {
    return backup::Position{stored_in, has_transactions ? EncodeBytes(key) : key};
  };
  const backup::Position next_family = {
      static_cast<ColumnFamily>(std::to_underlying(stored_in) + 1)};
  const backup::Position end = range.end.empty() ? next_family : position_of(range.end);
  TKV_ASSIGN_OR_RETURN(backup::RecordSource records, read(position_of(range.start), end));
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::optional<backup::Record> record, records());
    if (!record || record->position >= end) return std::nullopt;
    if (query.must_expire && record->expires_ms == 0) continue;
    const std::string& key = record->position.key;
    std::optional<RawKey> raw = has_transactions ? DecodeRawRecordKey(key) : RawKey{stored_in, key};
    if (!raw) return DataLoss(Quote(key), " is not the key of a raw record");
    if (!query.family || raw->column_family == query.family) return raw;
  }
}

}  // namespace

absl::Status CheckDumpIsComplete(const Arguments& arguments, const KeySpan& range,
                                 bool has_transactions, RawKeyReader read) {
  const auto refuse_any = [&](const RawKeyQuery& query, const char* lost,
                              const char* kind) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto found, FindRawKey(range, has_transactions, read, query));
    if (!found) return absl::OkStatus();
    return FailedPrecondition("the dump would lack ", lost, ", such as ",
                              query.must_expire ? "that of " : "", Quote(found->key), " (--cf ",
                              NameOf(found->column_family),
                              "); backup and restore copy all data, or add --without ", kind);
  };
  const Without& without = arguments.without;
  const bool wants_all = !arguments.column_family_name;
  if (wants_all && has_transactions) {
    return without.raw_keys ? absl::OkStatus() : refuse_any({}, "the raw keys", "raw-keys");
  }
  if (wants_all && !without.column_families) {
    for (const ColumnFamily other : {ColumnFamily::kLock, ColumnFamily::kWrite}) {
      TKV_RETURN_IF_ERROR(
          refuse_any({.family = other}, "the keys of other column families", "column-families"));
    }
  }
  if (without.ttl) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const ColumnFamily family, arguments.column_family());
  return refuse_any({.family = family, .must_expire = true}, "the times to live", "ttl");
}

absl::Status CheckDumpOfCluster(Session& session, const Arguments& arguments,
                                const KeySpan& range) {
  TKV_ASSIGN_OR_RETURN(const bool has_transactions, session.HasTransactions());
  TKV_RETURN_IF_ERROR(CheckNoUnfinishedRestore(session));
  ClientOptions options = session.options;
  options.clock = &session.clock;
  return CheckDumpIsComplete(arguments, range, has_transactions,
                             [&](const backup::Position& start, const backup::Position& end) {
                               return backup::ReadRawKeys(options, start, end);
                             });
}

}  // namespace tinykv::ctl
