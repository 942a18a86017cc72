#include "database/txn/large_data/ingesting_storage.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "common/base/limit.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "common/storage/txn_records.h"
#include "lsm/format/internal_key.h"
#include "lsm/string_file.h"
#include "lsm/table/table_builder.h"
#include "stage1-standalone/engine_access.h"

namespace tinykv::txn {
namespace {

// These are the padding of the key, two timestamps, and the tags.
constexpr size_t kRecordOverheadBytes = 28;

// Returns whether `writes` are many versions, in the order of their keys.
bool IsWorthTables(const WriteSet& writes) {
  std::array<std::string_view, kColumnFamilyNames.size()> last_keys;
  size_t bytes = 0;
  size_t largest = 0;
  for (const Modify& modify : writes.modifies()) {
    if (modify.type != Modify::Type::kPut || modify.column_family == ColumnFamily::kLock ||
        std::exchange(last_keys[EngineId(modify.column_family)], modify.key) >= modify.key) {
      return false;
    }
    // Count at most the bytes that the client has sent.
    const size_t record = modify.key.size() * 8 / 9 + modify.value.size();
    const size_t own = modify.column_family == ColumnFamily::kDefault
                           ? modify.value.size()
                           : record - std::min(record, kRecordOverheadBytes);
    bytes += own;
    largest = std::max(largest, own);
  }
  return bytes - largest >= LimitOf("bytes of an ingestion", kIngestedBytesMin, 8 << 10);
}

// Returns whether `writes` put a value. Only ordinary writes may use the reserve of a full disk.
bool HasValues(const WriteSet& writes) {
  return std::ranges::any_of(writes.modifies(), [](const Modify& modify) {
    if (modify.column_family != ColumnFamily::kWrite) return true;
    const absl::StatusOr<WriteRecord> record = DecodeWrite(modify.value);
    return !record.ok() || record->kind == RecordKind::kPut;
  });
}

// Adds a table with the writes to `family`, if there are any.
absl::Status AddTable(const lsm::Options& options, const WriteSet& writes, ColumnFamily family,
                      raft_cmdpb::IngestRequest& ingest) {
  std::string bytes;
  lsm::StringWritableFile file(bytes);
  lsm::TableBuilder builder(options, file, /*versioned=*/true);
  for (const Modify& modify : writes.modifies()) {
    if (modify.column_family != family) continue;
    TKV_RETURN_IF_ERROR(
        builder.Add(lsm::EncodeInternalKey({modify.key, 0, lsm::ValueType::kPut}), modify.value));
  }
  if (builder.empty()) return absl::OkStatus();
  TKV_RETURN_IF_ERROR(builder.Finish());
  raft_cmdpb::IngestRequest::Table& table = *ingest.add_tables();
  table.set_cf(std::string(NameOf(family)));
  table.set_data(std::move(bytes));
  return absl::OkStatus();
}

}  // namespace

asio::awaitable<absl::Status> IngestingStorage::Write(const kvrpcpb::Context& context,
                                                      WriteSet writes) {
  if (IsWorthTables(writes) && HasValues(writes) && is_allowed_())
    return Ingest(context, std::move(writes));
  return storage_.Write(context, std::move(writes));
}

asio::awaitable<absl::Status> IngestingStorage::Ingest(const kvrpcpb::Context& context,
                                                       WriteSet writes) {
  TKV_CO_RETURN_IF_ERROR(CheckKeySizes(writes));
  raft_cmdpb::RaftCmdRequest command;
  raft_cmdpb::RaftRequestHeader& header = *command.mutable_header();
  header.set_region_id(context.region_id());
  *header.mutable_peer() = context.peer();
  *header.mutable_region_epoch() = context.region_epoch();
  header.set_term(context.term());
  command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Ingest);
  raft_cmdpb::IngestRequest& ingest = *command.mutable_admin_request()->mutable_ingest();
  const auto bounds = std::ranges::minmax_element(writes.modifies(), {}, &Modify::key);
  ingest.set_first_key(bounds.min->key);
  ingest.set_last_key(bounds.max->key);
  TKV_CO_RETURN_IF_ERROR(AddTable(tables_, writes, ColumnFamily::kDefault, ingest));
  TKV_CO_RETURN_IF_ERROR(AddTable(tables_, writes, ColumnFamily::kWrite, ingest));
  writes = {};
  TKV_CO_RETURN_IF_ERROR(co_await AwaitCallback<absl::Status>(
      [&](raftstore::CommandDone done) { store_.Propose(std::move(command), std::move(done)); }));
  ++ingested_;
  co_return absl::OkStatus();
}

}  // namespace tinykv::txn
