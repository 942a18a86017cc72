#include "database/check_in/record_file.h"

#include <zlib.h>

#include <algorithm>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/env/small_file.h"

namespace tinykv::control {
namespace {

uint64_t ChecksumOf(std::string_view bytes) {
  return crc32_z(0, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

}  // namespace

absl::Status RecordFile::Load() {
  if (!disk_.Exists(path_)) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const std::string content, ReadSmallFile(disk_, path_));
  // A crash of the process may have left a name that is not durable yet.
  TKV_RETURN_IF_ERROR(disk_.SyncDirectory(DirectoryOf(path_)));
  std::string_view rest = content;
  uint64_t checksum = 0;
  MutexLock lock(mutex_);
  if (!GetOrdered64(&rest, &checksum) || checksum != ChecksumOf(rest) ||
      !durable_.ParseFromString(std::string(rest))) {
    durable_.Clear();
    knows_count_ = false;
  }
  next_ = durable_;
  return absl::OkStatus();
}

bool RecordFile::knows_count() const {
  MutexLock lock(mutex_);
  return knows_count_;
}

carepb::StoreRecord RecordFile::record() const {
  MutexLock lock(mutex_);
  return durable_;
}

void RecordFile::Advance(const carepb::CheckInResponse& answer) {
  MutexLock lock(mutex_);
  next_.set_count(std::max(durable_.count(), answer.count()) + 1);
  if (answer.has_memento()) *next_.mutable_memento() = answer.memento();
}

absl::Status RecordFile::Save() {
  constexpr int kSyncs = 2;  // of the file, and of its folder
  const Duration began = clock_.Now();
  carepb::StoreRecord saved;
  {
    MutexLock lock(mutex_);
    if (!knows_count_ && next_.count() == 0) return absl::OkStatus();
    saved = next_;
    saving_since_ = began;
  }
  const std::string bytes = saved.SerializeAsString();
  std::string content;
  PutOrdered64(&content, ChecksumOf(bytes));
  absl::Status status = WriteFileAtomically(disk_, path_, content + bytes);
  MutexLock lock(mutex_);
  saving_since_.reset();
  sync_times_[saves_++ % sync_times_.size()] = (clock_.Now() - began) / kSyncs;
  if (!status.ok()) return status;
  durable_ = std::move(saved);
  knows_count_ = true;
  return status;
}

Duration RecordFile::sync_time() const {
  MutexLock lock(mutex_);
  return std::ranges::min(sync_times_);
}

Duration RecordFile::longest_sync_time() const {
  MutexLock lock(mutex_);
  return std::ranges::max(sync_times_);
}

Duration RecordFile::waiting_time() const {
  MutexLock lock(mutex_);
  return saving_since_ ? clock_.Now() - *saving_since_ : Duration(0);
}

}  // namespace tinykv::control
