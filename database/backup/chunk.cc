#include "database/backup/chunk.h"

#include <memory>
#include <utility>

#include "common/base/check.h"
#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "common/storage/txn_records.h"
#include "database/backup/table_cursor.h"
#include "lsm/format/internal_key.h"
#include "lsm/string_file.h"
#include "lsm/table/table_builder.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv::ctl::backup {
namespace {

// The deletion of a raw key is a value that has expired at this time.
constexpr int64_t kDeletionExpiresMillis = 1;

// TableInMemory writes the same entries as lsm::TableWriter. Unlike that, it can write the Bloom
// filter that readers of transactions need.
class TableInMemory {
 public:
  TableInMemory(ColumnFamily family, bool is_versioned)
      : table_{.family = family}, builder_(options_, file_, is_versioned) {}

  absl::Status Add(std::string_view key, std::string_view value) {
    return builder_.Add(lsm::EncodeInternalKey({key, 0, lsm::ValueType::kPut}), value);
  }

  // Adds the table to `chunk`, unless it is empty.
  absl::Status Finish(Chunk& chunk) {
    if (builder_.empty()) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(builder_.Finish());
    chunk.tables.push_back(std::move(table_));
    return absl::OkStatus();
  }

 private:
  const lsm::Options options_;
  ChunkTable table_;
  lsm::StringWritableFile file_{table_.bytes};
  lsm::TableBuilder builder_;
};

absl::Status EncodeVersions(std::span<const Record> records, Chunk& chunk) {
  TableInMemory writes(ColumnFamily::kWrite, /*is_versioned=*/true);
  TableInMemory values(ColumnFamily::kDefault, /*is_versioned=*/true);
  const uint64_t timestamp = chunk.encoding.timestamp;
  for (const Record& record : records) {
    const std::string key = txn::Encode(txn::VersionKey{record.position.key, timestamp});
    txn::WriteRecord write = {.start = timestamp};
    if (record.is_deletion) {
      write.kind = txn::RecordKind::kDelete;
    } else if (record.value.size() <= txn::kShortValueBytesMax) {
      write.short_value = record.value;
    } else {
      TKV_RETURN_IF_ERROR(values.Add(key, record.value));
    }
    TKV_RETURN_IF_ERROR(writes.Add(key, txn::Encode(write)));
  }
  TKV_RETURN_IF_ERROR(writes.Finish(chunk));
  return values.Finish(chunk);
}

absl::Status EncodeRawKeys(std::span<const Record> records, Chunk& chunk) {
  const ColumnFamily family = records.front().position.family;
  TableInMemory table(family == kRawRecords ? ColumnFamily::kDefault : family,
                      /*is_versioned=*/family == kRawRecords);
  for (const Record& record : records) {
    const int64_t expires_ms = record.is_deletion ? kDeletionExpiresMillis : record.expires_ms;
    TKV_RETURN_IF_ERROR(table.Add(record.position.key, EncodeValue({record.value, expires_ms})));
  }
  return table.Finish(chunk);
}

absl::StatusOr<TableCursor> CursorOf(ChunkTable& table, const std::string& name) {
  return TableCursor::Open(std::make_unique<lsm::StringRandomAccessFile>(std::move(table.bytes)),
                           name);
}

absl::StatusOr<Record> DecodeVersion(std::string_view key, std::string_view entry,
                                     TableCursor& values) {
  TKV_ASSIGN_OR_RETURN(txn::VersionKey version, txn::DecodeVersionKey(key));
  TKV_ASSIGN_OR_RETURN(txn::WriteRecord write, txn::DecodeWrite(entry));
  Record record = {.position = {.key = std::move(version.key)},
                   .is_deletion = write.kind == txn::RecordKind::kDelete};
  if (write.short_value) {
    record.value = *std::move(write.short_value);
  } else if (!record.is_deletion) {
    TKV_ASSIGN_OR_RETURN(const auto value_key, values.Key());
    if (value_key != key)
      return DataLoss("the value of ", Quote(record.position.key), " is missing");
    record.value = values.entries->value();
    values.entries->Next();
  }
  return record;
}

absl::StatusOr<Record> DecodeRawKey(Position position, std::string_view entry) {
  if (position.family == kRawRecords && !IsRawRecord(position.key)) {
    return DataLoss(Quote(position.key), " is not the key of a raw record");
  }
  const StoredValue stored = DecodeValue(entry);
  if (stored.expires_ms == kDeletionExpiresMillis) {
    return Record{.position = std::move(position), .is_deletion = true};
  }
  return Record{std::move(position), std::string(stored.value), stored.expires_ms};
}

}  // namespace

std::string Encoding::BoundAt(const Position& position) const {
  if (position.family == kRawRecords) {
    return EncodeBytes(DecodeRawRecordKey(position.key).value_or(RawKey()).key);
  }
  return has_transactions ? EncodeBytes(position.key) : position.key;
}

ColumnFamily Chunk::family() const {
  if (!encoding.has_transactions) return tables[0].family;
  return tables[0].family == ColumnFamily::kWrite ? ColumnFamily::kDefault : kRawRecords;
}

absl::StatusOr<Chunk> EncodeChunk(std::span<const Record> records, const Encoding& encoding) {
  TKV_CHECK(!records.empty());
  Chunk chunk = {encoding, records.front().position.key, records.back().position.key};
  const bool has_versions = encoding.has_transactions && records[0].position.family != kRawRecords;
  TKV_RETURN_IF_ERROR(has_versions ? EncodeVersions(records, chunk)
                                   : EncodeRawKeys(records, chunk));
  return chunk;
}

absl::StatusOr<RecordSource> DecodeChunk(Chunk chunk, const std::string& name) {
  TKV_CHECK(!chunk.tables.empty());
  struct Cursors {
    TableCursor keys;
    TableCursor values;
  };
  auto cursors = std::make_unique<Cursors>();
  TKV_ASSIGN_OR_RETURN(cursors->keys, CursorOf(chunk.tables[0], name));
  if (chunk.tables.size() > 1) {
    TKV_ASSIGN_OR_RETURN(cursors->values, CursorOf(chunk.tables[1], name));
  }
  return RecordSource([cursors = std::move(cursors), encoding = chunk.encoding, name,
                       family = chunk.family()]() -> absl::StatusOr<std::optional<Record>> {
    TKV_ASSIGN_OR_RETURN(const auto key, cursors->keys.Key());
    if (!key) return std::nullopt;
    lsm::Iterator& entries = *cursors->keys.entries;
    absl::StatusOr<Record> record =
        encoding.has_transactions && family != kRawRecords
            ? DecodeVersion(*key, entries.value(), cursors->values)
            : DecodeRawKey({family, std::string(*key)}, entries.value());
    if (!record.ok()) return Annotate(record.status(), name);
    entries.Next();
    return *std::move(record);
  });
}

absl::StatusOr<Records> RecordsOf(Chunk chunk, const std::string& name) {
  TKV_ASSIGN_OR_RETURN(RecordSource source, DecodeChunk(std::move(chunk), name));
  return InBatches(std::move(source), UINT64_MAX)();
}

}  // namespace tinykv::ctl::backup
