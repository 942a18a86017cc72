// The commands in this file show the records of transactions. They read them with raw requests, so
// they change nothing, and also work if the code of transactions has a bug.
#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "clients/ctl/additions.h"
#include "clients/ctl/cluster_time.h"
#include "clients/ctl/commands.h"
#include "clients/ctl/table.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/raw_scanner.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/storage/timestamp.h"
#include "common/storage/txn_records.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;
using txn::LockRecord;
using txn::RecordKind;
using txn::VersionKey;
using txn::WriteRecord;

constexpr size_t kValueColumnsMax = 40;

const char* NameOf(RecordKind kind) {
  switch (kind) {
    case RecordKind::kPut:
      return "put";
    case RecordKind::kDelete:
      return "delete";
    case RecordKind::kRollback:
      return "rollback";
    case RecordKind::kLock:
      return "lock";
  }
  return "?";
}

const char* NameOf(const WriteRecord& write) { return NameOf(write.kind); }
const char* NameOf(const LockRecord& lock) {
  return lock.is_pessimistic() ? "pessimistic" : NameOf(lock.kind);
}

// Write is a write record with its timestamp.
struct Write {
  uint64_t timestamp = 0;
  WriteRecord record = {};
};

absl::StatusOr<std::optional<LockRecord>> ReadLock(RawClient& client, const std::string& key) {
  TKV_ASSIGN_OR_RETURN(const auto bytes, client.Get(EncodeBytes(key), ColumnFamily::kLock));
  if (!bytes) return std::nullopt;
  return txn::DecodeLock(*bytes);
}

// Returns the write records of a key, the newest ones first. Stops as soon as it has more than
// `limit`.
absl::StatusOr<std::vector<Write>> ReadWrites(RawClient& client, const std::string& key,
                                              uint64_t limit) {
  RawScanner scanner(client, {.start = EncodeBytes(key),
                              .end = Encode(VersionKey{.key = key, .timestamp = 0}),
                              .column_family = ColumnFamily::kWrite});
  std::vector<Write> writes;
  while (true) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, scanner.Next());
    for (const KeyValue& pair : page) {
      if (writes.size() > limit) return writes;
      TKV_ASSIGN_OR_RETURN(const VersionKey version, txn::DecodeVersionKey(pair.key));
      TKV_ASSIGN_OR_RETURN(WriteRecord record, txn::DecodeWrite(pair.value));
      writes.push_back({.timestamp = version.timestamp, .record = std::move(record)});
    }
    if (page.empty()) return writes;
  }
}

// Returns the value that a record of `key` has put, or nullopt if it has put none.
template <typename Record>
absl::StatusOr<std::optional<std::string>> ValueOf(RawClient& client, const std::string& key,
                                                   const Record& record) {
  if (record.kind != RecordKind::kPut) return std::nullopt;
  if (record.short_value) return record.short_value;
  return client.Get(Encode(VersionKey{.key = key, .timestamp = record.start}));
}

// Returns whether a lock is so old that others may roll back its transaction.
bool IsExpired(const LockRecord& lock, uint64_t now) {
  const uint64_t start_ms = MillisecondsOf(lock.start);
  return MillisecondsOf(now) >= start_ms && MillisecondsOf(now) - start_ms >= lock.ttl_ms;
}

// Returns the state of a lock's transaction, according to the records of its primary key.
absl::StatusOr<std::string> StateOf(RawClient& client, const LockRecord& lock, uint64_t now) {
  TKV_ASSIGN_OR_RETURN(const auto primary, ReadLock(client, lock.primary));
  if (primary && primary->start == lock.start) {
    return IsExpired(*primary, now) ? "expired" : "running";
  }
  TKV_ASSIGN_OR_RETURN(const std::vector<Write> writes,
                       ReadWrites(client, lock.primary, std::numeric_limits<uint64_t>::max()));
  const auto own = std::find_if(writes.begin(), writes.end(), [&](const Write& write) {
    return write.record.start == lock.start;
  });
  // The client may lock the primary key last. Until then, this lock says how long it may take.
  if (own == writes.end()) return IsExpired(lock, now) ? "expired" : "running";
  if (own->record.kind == RecordKind::kRollback) return "rolled back";
  return Concat("committed at ", TimeOfDay(own->timestamp));
}

absl::StatusOr<uint64_t> NewTimestamp(const Session& session) {
  TKV_ASSIGN_OR_RETURN(const auto database, Database::Open(session.options));
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, blocking::Read(*database));
  return snapshot.timestamp();
}

template <typename Record>
Json ObjectOf(const Record& record, const std::optional<std::string>& value) {
  Json object = {{"kind", NameOf(record)}, {"start", Concat(record.start)}};
  if (value) object["value"] = Escape(*value);
  return object;
}

std::string ValueText(const std::optional<std::string>& value) {
  return value ? ShortText(*value, kValueColumnsMax) : "";
}

TableRow RowOfWait(const kvextpb::LockWait& wait) {
  return {ShortKey(wait.key(), kValueColumnsMax), TimeOfDay(wait.waiter()),
          TimeOfDay(wait.owner())};
}

// Returns the time to live as a lock has it: counted from the start of the transaction.
uint64_t TtlOf(const kvextpb::ListedReservation& reservation, uint64_t now) {
  const uint64_t began_ms = MillisecondsOf(reservation.owner());
  return std::max<uint64_t>(MillisecondsOf(now), began_ms) - began_ms + reservation.remaining_ms();
}

// Returns the first range, and the number of the others. REQUIRES: there is a range.
std::string ReservedKeysText(const kvextpb::ListedReservation& reservation) {
  const std::string& start = reservation.ranges(0).start_key();
  const std::string& end = reservation.ranges(0).end_key();
  std::string text = ShortKey(start, kValueColumnsMax);
  if (end != start + '\0')
    text += " to " + (end.empty() ? "the end" : ShortKey(end, kValueColumnsMax));
  const uint64_t others = reservation.ranges_size() - 1 + reservation.more_ranges();
  return others == 0 ? text : Concat(text, " and ", others, " more");
}

// The result has all fields of a lock, because programs expect them in each line.
// REQUIRES: there is a range.
Json ObjectOf(const kvextpb::ListedReservation& reservation, uint64_t ttl_ms) {
  Json object = {{"key", Escape(reservation.ranges(0).start_key())},
                 {"kind", "reservation"},
                 {"start", Concat(reservation.owner())},
                 {"ttl_ms", ttl_ms},
                 {"primary", ""},
                 {"transaction", "running"}};
  for (const kvrpcpb::Range& range : reservation.ranges()) {
    object["ranges"].push_back(
        {{"start", Escape(range.start_key())}, {"end", Escape(range.end_key())}});
  }
  object["more_ranges"] = reservation.more_ranges();
  for (const kvextpb::LockWait& wait : reservation.waits()) {
    object["waits"].push_back({{"waiter", Concat(wait.waiter())},
                               {"owner", Concat(wait.owner())},
                               {"key", Escape(wait.key())}});
  }
  return object;
}

}  // namespace

absl::Status RunMvcc(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const std::string key, BytesOfText(arguments.key, arguments.form()));
  const uint64_t limit = session.LimitOf(arguments.limit);
  std::vector<TableRow> rows = {{"record", "time", "kind", "value", "transaction"}};
  TKV_ASSIGN_OR_RETURN(const auto lock, ReadLock(session.client.Records(), key));
  if (lock) {
    TKV_ASSIGN_OR_RETURN(const auto value, ValueOf(session.client.Records(), key, *lock));
    rows.push_back({"lock", "", NameOf(*lock), ValueText(value),
                    Concat("began at ", TimeOfDay(lock->start), ", primary key ",
                           ShortKey(lock->primary, kValueColumnsMax))});
    Json object = {
        {"record", "lock"}, {"primary", Escape(lock->primary)}, {"ttl_ms", lock->ttl_ms}};
    object.update(ObjectOf(*lock, value));
    if (session.json) session.PrintJson(object);
  }
  session.deadline.ForEachCall();  // Each page and each long value needs another call.
  TKV_ASSIGN_OR_RETURN(std::vector<Write> writes, ReadWrites(session.client.Records(), key, limit));
  const bool has_more = writes.size() > limit;
  if (has_more) writes.pop_back();
  for (const Write& write : writes) {
    TKV_ASSIGN_OR_RETURN(const auto value, ValueOf(session.client.Records(), key, write.record));
    rows.push_back({"write", TimeOfDay(write.timestamp), NameOf(write.record.kind),
                    ValueText(value), Concat("began at ", TimeOfDay(write.record.start))});
    Json object = {{"record", "write"}, {"timestamp", Concat(write.timestamp)}};
    object.update(ObjectOf(write.record, value));
    if (session.json) session.PrintJson(object);
  }
  if (!session.json) session.out << (rows.size() > 1 ? TableText(rows) : "no records\n");
  if (has_more) session.NoteMore();
  return absl::OkStatus();
}

absl::Status RunLocks(Session& session, const Arguments& arguments) {
  std::vector<TableRow> rows = {{"key", "kind", "began", "ttl", "transaction"}};
  std::vector<TableRow> wait_rows = {{"key", "waiter began", "waits for the one that began"}};
  std::optional<kvextpb::LockWaitsResponse> waits;  // is read after the first page
  TKV_ASSIGN_OR_RETURN(const uint64_t now, NewTimestamp(session));
  uint64_t newest = std::numeric_limits<uint64_t>::max();
  if (!arguments.moment.empty()) {
    TKV_ASSIGN_OR_RETURN(newest, ReadMoment(session.options, session.clock, arguments.moment, now));
  }
  RawScanner scanner(session.client.Records(), {.column_family = ColumnFamily::kLock});
  const uint64_t limit = session.LimitOf(arguments.limit);
  uint64_t found = 0;
  while (found <= limit) {
    TKV_ASSIGN_OR_RETURN(const std::vector<KeyValue> page, scanner.Next());
    session.deadline.ForEachCall();  // The waits and each lock need further calls.
    if (!waits) {
      // No request waits in the stores of the course.
      const auto read = session.additions.read_lock_waits;
      waits = read != nullptr ? read(session.options, session.err) : kvextpb::LockWaitsResponse();
    }
    if (page.empty()) break;
    for (const KeyValue& pair : page) {
      std::string_view encoded = pair.key;
      std::string key;
      if (!GetEncodedBytes(&encoded, &key)) return DataLoss("a lock has no encoded key");
      TKV_ASSIGN_OR_RETURN(const LockRecord lock, txn::DecodeLock(pair.value));
      if (lock.start > newest) continue;
      if (++found > limit) break;
      TKV_ASSIGN_OR_RETURN(const std::string state, StateOf(session.client.Records(), lock, now));
      rows.push_back({ShortKey(key, kValueColumnsMax), NameOf(lock), TimeOfDay(lock.start),
                      Concat(lock.ttl_ms, " ms"), state});
      Json object = {{"key", Escape(key)},
                     {"kind", NameOf(lock)},
                     {"start", Concat(lock.start)},
                     {"ttl_ms", lock.ttl_ms},
                     {"primary", Escape(lock.primary)},
                     {"transaction", state}};
      for (const kvextpb::LockWait& wait : waits->waits()) {
        if (wait.key() != key) continue;
        wait_rows.push_back(RowOfWait(wait));
        object["waits"].push_back(
            {{"waiter", Concat(wait.waiter())}, {"owner", Concat(wait.owner())}});
      }
      if (session.json) session.PrintJson(object);
    }
  }
  for (const kvextpb::ListedReservation& reservation : waits->reservations()) {
    if (reservation.owner() > newest || reservation.ranges().empty()) continue;
    if (++found > limit) break;
    const uint64_t ttl_ms = TtlOf(reservation, now);
    rows.push_back({ReservedKeysText(reservation), "reservation", TimeOfDay(reservation.owner()),
                    Concat(ttl_ms, " ms"), "running"});
    for (const kvextpb::LockWait& wait : reservation.waits()) wait_rows.push_back(RowOfWait(wait));
    if (session.json) session.PrintJson(ObjectOf(reservation, ttl_ms));
  }
  if (!session.json) session.out << (rows.size() > 1 ? TableText(rows) : "no locks\n");
  if (!session.json && wait_rows.size() > 1) session.out << '\n' << TableText(wait_rows);
  if (found > limit) session.NoteMore();
  return absl::OkStatus();
}

}  // namespace tinykv::ctl
