#include "graders/stage4/txn_model.h"

#include <algorithm>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "graders/stage4/record_text.h"

namespace tinykv::grading {
namespace {

using txn::RecordKind;

std::optional<std::string> IfShort(const std::string& value, RecordKind kind) {
  const bool is_short = kind == RecordKind::kPut && value.size() <= txn::kShortValueBytesMax;
  return is_short ? std::optional(value) : std::nullopt;
}

void AddLongValue(const std::string& key, uint64_t start, RecordKind kind, const std::string& value,
                  Content& content) {
  if (kind != RecordKind::kPut || IfShort(value, kind)) return;
  content[{ColumnFamily::kDefault, Encode(txn::VersionKey{key, start})}] = value;
}

// Returns the value of a lock or of a write record.
template <typename Record>
absl::StatusOr<std::string> StoredValue(const std::string& key, const Record& record,
                                        const Content& content) {
  if (record.kind != RecordKind::kPut || record.short_value) return record.short_value.value_or("");
  const auto at =
      content.find({ColumnFamily::kDefault, Encode(txn::VersionKey{key, record.start})});
  if (at != content.end()) return at->second;
  return DataLoss("its long value is missing");
}

absl::Status AddRecord(const Place& place, const Content& content, TxnModel& model) {
  if (place.first == ColumnFamily::kLock) {
    std::string_view input = place.second;
    std::string name;
    if (!GetEncodedBytes(&input, &name)) return DataLoss("its key is not encoded");
    TKV_ASSIGN_OR_RETURN(const txn::LockRecord lock, txn::DecodeLock(content.at(place)));
    TKV_ASSIGN_OR_RETURN(std::string value, StoredValue(name, lock, content));
    model.keys[name].lock = {lock.kind, lock.start, lock.ttl_ms, lock.primary, std::move(value)};
  } else if (place.first == ColumnFamily::kWrite) {
    TKV_ASSIGN_OR_RETURN(const txn::VersionKey at, txn::DecodeVersionKey(place.second));
    TKV_ASSIGN_OR_RETURN(const txn::WriteRecord write, txn::DecodeWrite(content.at(place)));
    TxnModel::Key& key = model.keys[at.key];
    if (key.ends.contains(write.start)) return DataLoss("its transaction has ended twice there");
    TKV_ASSIGN_OR_RETURN(std::string value, StoredValue(at.key, write, content));
    key.Finish({write.kind, write.start, at.timestamp, std::move(value)});
  }
  return absl::OkStatus();
}

}  // namespace

txn::LockRecord TxnModel::Lock::ToRecord() const {
  return {kind, start, ttl_ms, primary, IfShort(value, kind)};
}

txn::WriteRecord TxnModel::End::ToRecord() const { return {kind, start, IfShort(value, kind)}; }

const TxnModel::End* TxnModel::Key::VisibleAt(uint64_t timestamp) const {
  const End* visible = nullptr;
  for (const auto& [start, end] : ends) {
    if (end.kind != RecordKind::kPut && end.kind != RecordKind::kDelete) continue;
    if (end.timestamp > timestamp) continue;
    if (visible == nullptr || end.timestamp > visible->timestamp) visible = &end;
  }
  return visible != nullptr && visible->kind == RecordKind::kPut ? visible : nullptr;
}

uint64_t TxnModel::Key::ConflictOf(uint64_t start) const {
  uint64_t newest = 0;
  for (const auto& [other, end] : ends) {
    const bool counts = other != start && end.kind != RecordKind::kRollback;
    if (counts && end.timestamp > start) newest = std::max(newest, end.timestamp);
  }
  return newest;
}

bool TxnModel::Key::MayBlockReadAt(uint64_t timestamp) const {
  return lock && lock->kind != RecordKind::kLock && lock->start <= timestamp;
}

bool TxnModel::Key::BlocksReadAt(uint64_t timestamp, const std::string& key) const {
  return MayBlockReadAt(timestamp) && (timestamp != kLatest || lock->primary != key);
}

const TxnModel::End* TxnModel::Key::EndOf(uint64_t start) const {
  const auto found = ends.find(start);
  return found == ends.end() ? nullptr : &found->second;
}

const TxnModel::Key& TxnModel::Of(const std::string& key) const {
  static const Key kEmpty;
  const auto found = keys.find(key);
  return found == keys.end() ? kEmpty : found->second;
}

absl::StatusOr<TxnModel> TxnModel::From(const Content& content) {
  TxnModel model;
  for (const auto& [place, bytes] : content) {
    const absl::Status status = AddRecord(place, content, model);
    if (!status.ok())
      return DataLoss("there is ", RecordText(place, bytes), "; ", MessageOf(status));
  }
  const std::string difference = RecordDifference(model.ToContent(), content);
  if (!difference.empty()) return DataLoss(difference);
  return model;
}

Content TxnModel::ToContent() const {
  Content content;
  for (const auto& [name, key] : keys) {
    if (const auto& lock = key.lock) {
      content[{ColumnFamily::kLock, EncodeBytes(name)}] = Encode(lock->ToRecord());
      AddLongValue(name, lock->start, lock->kind, lock->value, content);
    }
    for (const auto& [start, end] : key.ends) {
      content[{ColumnFamily::kWrite, Encode(txn::VersionKey{name, end.timestamp})}] =
          Encode(end.ToRecord());
      AddLongValue(name, start, end.kind, end.value, content);
    }
  }
  return content;
}

}  // namespace tinykv::grading
