#include "lsm/log/log_reader.h"

#include <utility>

#include "common/base/coding.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "lsm/log/log_format.h"

namespace tinykv::lsm {
namespace {

constexpr size_t kVersionInLogHeader = 8;
constexpr size_t kNumberInLogHeader = 12;
constexpr size_t kRepairablePayloadBytes = 4 << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<LogReader>> LogReader::Open(FileSystem& file_system,
                                                           const std::string& path,
                                                           const Options& options) {
  TKV_ASSIGN_OR_RETURN(std::string bytes, ReadFile(file_system, path));
  std::unique_ptr<LogReader> reader(new LogReader(path, options, std::move(bytes)));
  TKV_RETURN_IF_ERROR(reader->ReadHeader());
  return reader;
}

LogReader::LogReader(std::string path, const Options& options, std::string bytes)
    : path_(std::move(path)), options_(options), bytes_(std::move(bytes)) {}

absl::Status LogReader::ReadHeader() {
  const char* header = bytes_.data();
  const bool intact = bytes_.size() >= kLogHeaderBytes && DecodeFixed64(header) == kLogMagic &&
                      DecodeFixed64(header + kLogHeaderChecksumOffset) ==
                          LogChecksum(DecodeFixed64(header + kNumberInLogHeader), 0,
                                      {header, kLogHeaderChecksumOffset});
  if (!intact) {
    at_end_ = true;
    return CheckMayBeTorn("no valid header");
  }
  if (const uint32_t version = DecodeFixed32(header + kVersionInLogHeader);
      version != kLogFormatVersion) {
    return FailedPrecondition(path_, ": log format version ", version, "; this build knows ",
                              kLogFormatVersion);
  }
  if (const uint64_t number = DecodeFixed64(header + kNumberInLogHeader);
      number != options_.log_number) {
    return Damage(0, Concat("the header of log ", number, ", not of log ", options_.log_number));
  }
  offset_ = kLogHeaderBytes;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string_view>> LogReader::ReadRecord() {
  if (at_end_) return std::nullopt;
  std::optional<std::string_view> payload = PayloadAt(offset_);
  if (!payload) {
    TKV_RETURN_IF_ERROR(CheckMayBeTorn("no valid frame"));
    if (!RepairOneBit()) {
      at_end_ = true;
      return std::nullopt;
    }
    log::Warning("corrected one bit of a log", {{"path", path_}, {"offset", offset_}});
    payload = PayloadAt(offset_);
  }
  const uint64_t end = offset_ + kFrameHeaderBytes + payload->size();
  if (payload->empty()) {
    if (bytes_.find_first_not_of('\0', end) != std::string::npos) {
      return Damage(end, "bytes after the end mark");
    }
    at_end_ = true;
    payload.reset();
  }
  offset_ = end;
  return payload;
}

std::optional<std::string_view> LogReader::PayloadAt(uint64_t offset) const {
  const std::string_view rest = std::string_view(bytes_).substr(offset);
  if (rest.size() < kFrameHeaderBytes) return std::nullopt;
  const uint64_t length = DecodeFixed32(rest.data() + kFrameLengthOffset);
  const uint64_t synced = DecodeFixed64(rest.data() + kFrameSyncedOffset);
  if (length > rest.size() - kFrameHeaderBytes || synced > offset) return std::nullopt;
  if (length == 0 && synced != offset) return std::nullopt;
  const std::string_view frame = rest.substr(0, kFrameHeaderBytes + length);
  const uint64_t checksum =
      LogChecksum(options_.log_number, offset, frame.substr(kFrameLengthOffset));
  if (checksum != DecodeFixed64(frame.data())) return std::nullopt;
  return frame.substr(kFrameHeaderBytes);
}

absl::Status LogReader::CheckMayBeTorn(std::string_view what) const {
  if (!options_.torn_end_allowed) {
    return Damage(offset_, Concat(what, ", but the log was finished with an end mark"));
  }
  for (uint64_t at = offset_ + 1; at + kFrameHeaderBytes <= bytes_.size(); ++at) {
    const uint64_t synced = DecodeFixed64(bytes_.data() + at + kFrameSyncedOffset);
    if (synced > offset_ && synced <= at && PayloadAt(at)) {
      return Damage(offset_, Concat(what, ", but the frame at ", at, " proves a sync"));
    }
  }
  return absl::OkStatus();
}

bool LogReader::RepairOneBit() {
  const uint64_t payload_offset = offset_ + kFrameHeaderBytes;
  if (payload_offset > bytes_.size()) return false;
  if (RepairOneBitIn(offset_ + kFrameLengthOffset, offset_ + kFrameSyncedOffset)) return true;
  // The wrong bit is not in the length, so the length can be trusted.
  const uint64_t length = DecodeFixed32(bytes_.data() + offset_ + kFrameLengthOffset);
  if (length > kRepairablePayloadBytes || length > bytes_.size() - payload_offset) return false;
  return RepairOneBitIn(offset_, payload_offset + length);
}

bool LogReader::RepairOneBitIn(uint64_t begin, uint64_t end) {
  for (uint64_t bit = begin * 8; bit < end * 8; ++bit) {
    const auto mask = static_cast<char>(1 << (bit % 8));
    bytes_[bit / 8] ^= mask;
    const auto payload = PayloadAt(offset_);
    if (payload && payload->size() <= kRepairablePayloadBytes) return true;
    bytes_[bit / 8] ^= mask;
  }
  return false;
}

absl::Status LogReader::Damage(uint64_t offset, std::string_view what) const {
  return DataLoss(path_, ": offset ", offset, ": ", what);
}

}  // namespace tinykv::lsm
