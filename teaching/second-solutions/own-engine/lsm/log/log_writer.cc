#include "lsm/log/log_writer.h"

#include <cstring>

#include "common/base/check.h"
#include "common/base/coding.h"
#include "common/base/status.h"
#include "lsm/log/log_format.h"

namespace tinykv::lsm {

LogWriter::LogWriter(WritableFile& file, uint64_t log_number)
    : file_(file), log_number_(log_number) {}

absl::Status LogWriter::WriteHeader() {
  TKV_RETURN_IF_ERROR(refusal_);
  TKV_CHECK(size_ == 0);
  PutFixed64(&buffer_, kLogMagic);
  PutFixed32(&buffer_, kLogFormatVersion);
  PutFixed64(&buffer_, log_number_);
  PutFixed64(&buffer_, LogChecksum(log_number_, 0, buffer_));
  return AppendBuffer();
}

absl::Status LogWriter::AddRecord(std::string_view payload) {
  TKV_RETURN_IF_ERROR(refusal_);
  TKV_CHECK(!payload.empty() && payload.size() <= UINT32_MAX);
  return AppendFrame(payload);
}

absl::Status LogWriter::Sync() {
  TKV_RETURN_IF_ERROR(refusal_);
  refusal_ = file_.Sync();
  if (refusal_.ok()) synced_ = size_;
  return refusal_;
}

absl::Status LogWriter::Finish() {
  TKV_RETURN_IF_ERROR(Sync());
  TKV_RETURN_IF_ERROR(AppendFrame({}));
  TKV_RETURN_IF_ERROR(Sync());
  refusal_ = FailedPrecondition("log ", log_number_, " is finished");
  return absl::OkStatus();
}

absl::Status LogWriter::AppendFrame(std::string_view payload) {
  buffer_.assign(kFrameLengthOffset, '\0');
  PutFixed32(&buffer_, static_cast<uint32_t>(payload.size()));
  PutFixed64(&buffer_, synced_);
  buffer_.append(payload);
  const uint64_t checksum =
      LogChecksum(log_number_, size_, std::string_view(buffer_).substr(kFrameLengthOffset));
  std::memcpy(buffer_.data(), &checksum, sizeof(checksum));
  return AppendBuffer();
}

absl::Status LogWriter::AppendBuffer() {
  constexpr size_t kKeptBytesMax = 1 << 20;
  refusal_ = file_.Append(buffer_);
  if (refusal_.ok()) size_ += buffer_.size();
  buffer_.clear();
  if (buffer_.capacity() > kKeptBytesMax) buffer_.shrink_to_fit();
  return refusal_;
}

}  // namespace tinykv::lsm
