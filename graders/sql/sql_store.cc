#include "graders/sql/sql_store.h"

#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/strings.h"

namespace tinykv::grading {
namespace {

void AddVersion(const std::string& key, const std::optional<std::string>& value, uint64_t start,
                txn::MvccWriter& writer) {
  txn::LockRecord lock = {.kind = value ? txn::RecordKind::kPut : txn::RecordKind::kDelete,
                          .start = start,
                          .primary = key};
  writer.Lock(key, lock, value.value_or(""));
  if (value && value->size() <= txn::kShortValueBytesMax) lock.short_value = *value;
  writer.Commit(key, lock, start + 1);
}

// Adds what readers at kQueryTime must ignore. All of it is damaged, so that they notice.
void AddOthers(const std::string& key, Random& random, txn::MvccWriter& writer) {
  if (random.OneIn(3)) AddVersion(key, std::string(random.OneIn(2) ? 5 : 300, 'o'), 1, writer);
  if (random.OneIn(6)) AddVersion(key, std::nullopt, 3, writer);
  if (random.OneIn(6)) writer.RollBack(key, kQueryTime - 1, std::nullopt);
  if (random.OneIn(6)) AddVersion(key, "newer", kQueryTime + 1, writer);
}

StandaloneStorage& StartedStorage(SimStore& store) {
  TKV_CHECK(store.Start().ok());
  return store.storage();
}

}  // namespace

SqlStore::SqlStore(uint64_t seed)
    : store_({.seed = seed}),
      handlers_(StartedStorage(store_), store_.executor(), {}),
      coprocessor_(handlers_, store_.executor()) {}

void SqlStore::Write(const SqlTable& table, Random& random) {
  txn::MvccWriter writer;
  const auto add = [&](const std::map<std::string, SqlEntry>& entries) {
    for (const auto& [key, entry] : entries) {
      AddOthers(key, random, writer);
      AddVersion(key, entry.bytes, 10, writer);
      if (!random.OneIn(10)) continue;
      const std::string deleted = key + '\1';
      AddVersion(deleted, "deleted", 1, writer);
      AddVersion(deleted, std::nullopt, 10, writer);
    }
  };
  add(EntriesOf(table, nullptr));
  for (const SqlIndex& index : table.indexes) add(EntriesOf(table, &index));
  for (const int64_t other : {table.id - 1, table.id + 1}) {
    AddVersion(RowKey(other, 1), "other table", 10, writer);
    AddVersion(IndexPrefix(other, 1) + KeyForm(int64_t{1}), "other table", 10, writer);
  }
  Apply(std::move(writer));
}

void SqlStore::Put(const std::string& key, const std::string& value) {
  txn::MvccWriter writer;
  AddVersion(key, value, 10, writer);
  Apply(std::move(writer));
}

void SqlStore::Apply(txn::MvccWriter writer) {
  const kvrpcpb::Context context;
  const auto status = store_.RunToEnd(store_.storage().Write(context, std::move(writer).Take()));
  TKV_CHECK(status && status->ok());
}

absl::StatusOr<coprocessor::Response> SqlStore::Ask(const coprocessor::Request& request) {
  auto response = store_.RunToEnd(coprocessor_.Handle(request));
  TKV_CHECK(response.has_value());
  return *std::move(response);
}

std::string ResultOf(SqlStore& store, const coprocessor::Request& request) {
  const auto response = store.Ask(request);
  if (!response.ok()) return response.status().ToString();
  if (response->has_locked()) return Concat("locked: ", Escape(response->locked().key()));
  tipb::SelectResponse result;
  if (!result.ParseFromString(response->data())) return "malformed";
  if (result.has_error()) return Concat("error ", result.error().code());
  std::string rows;
  for (const tipb::Chunk& chunk : result.chunks()) rows += chunk.rows_data();
  return rows;
}

}  // namespace tinykv::grading
