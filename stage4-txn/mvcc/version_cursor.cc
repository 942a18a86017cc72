#include "stage4-txn/mvcc/version_cursor.h"

#include "common/base/key_codec.h"
#include "common/base/status.h"

namespace tinykv::txn {

VersionCursor::VersionCursor(StorageReader& reader, const std::string& key, uint64_t timestamp)
    : key_(key), iterator_(reader.NewIterator(ColumnFamily::kWrite, {.prefix = EncodeBytes(key)})) {
  iterator_->Seek(Encode(VersionKey{key, timestamp}));
  Update();
}

void VersionCursor::Next() {
  iterator_->Next();
  Update();
}

absl::Status VersionCursor::Read() {
  TKV_ASSIGN_OR_RETURN(const VersionKey version, DecodeVersionKey(iterator_->key()));
  TKV_ASSIGN_OR_RETURN(record_, DecodeWrite(iterator_->value()));
  timestamp_ = version.timestamp;
  return absl::OkStatus();
}

void VersionCursor::Update() {
  is_valid_ = iterator_->Valid();
  status_ = is_valid_ ? Read() : iterator_->status();
  if (!is_valid_ || status_.ok()) return;
  is_valid_ = false;
  status_ = Annotate(status_, Concat("key ", Quote(key_)));
}

}  // namespace tinykv::txn
