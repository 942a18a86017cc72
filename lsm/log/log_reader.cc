#include "lsm/log/log_reader.h"

#include <algorithm>
#include <utility>

#include "common/base/coding.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "lsm/log/log_format.h"

namespace tinykv::lsm {
namespace {

// The time to search a frame for a flipped bit grows with the square of its size.
constexpr uint64_t kCorrectedPayloadBytesMax = 4 << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<LogReader>> LogReader::Open(FileSystem& file_system,
                                                           const std::string& path,
                                                           const Options& options) {
  TKV_ASSIGN_OR_RETURN(std::string content, ReadFile(file_system, path));
  std::unique_ptr<LogReader> reader(new LogReader(path, std::move(content), options));
  TKV_RETURN_IF_ERROR(reader->ReadHeader());
  return reader;
}

LogReader::LogReader(std::string path, std::string content, const Options& options)
    : path_(std::move(path)), content_(std::move(content)), options_(options) {}

absl::Status LogReader::ReadHeader() {
  if (content_.size() < kLogHeaderBytes) return CutAt(0);
  std::string_view header(content_.data(), kLogHeaderChecksumOffset);
  const uint64_t checksum = DecodeFixed64(content_.data() + kLogHeaderChecksumOffset);
  const uint64_t magic = DecodeFixed64(header.data());
  const uint32_t version = DecodeFixed32(header.data() + 8);
  const uint64_t log_number = DecodeFixed64(header.data() + 12);

  // Verify the checksum with the log number from the header, not with the expected one. Otherwise,
  // the intact header of another log would look like a torn header.
  if (magic != kLogMagic || checksum != LogChecksum(log_number, 0, header)) return CutAt(0);
  if (version != kLogFormatVersion) {
    return FailedPrecondition(path_, ": log format version ", version, "; this build knows ",
                              kLogFormatVersion);
  }
  if (log_number != options_.log_number) {
    return Damage(0, Concat("this is log ", log_number, ", not log ", options_.log_number));
  }
  offset_ = kLogHeaderBytes;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string_view>> LogReader::ReadRecord() {
  if (at_end_) return std::nullopt;
  if (offset_ == content_.size()) {
    // There is no end mark. CutAt() returns an error if this log should have one.
    TKV_RETURN_IF_ERROR(CutAt(offset_));
    return std::nullopt;
  }
  std::optional<Frame> frame = FrameAt(offset_);
  if (!frame) {
    TKV_RETURN_IF_ERROR(CutAt(offset_));
    frame = CorrectLastFrame(offset_);
    if (!frame) return std::nullopt;
    at_end_ = false;
  }
  const uint64_t next = offset_ + kFrameHeaderBytes + frame->payload.size();
  if (frame->payload.empty()) {
    const size_t more = content_.find_first_not_of('\0', next);
    if (more != std::string::npos) return Damage(more, "there is data after the end mark");
    at_end_ = true;
    offset_ = next;
    return std::nullopt;
  }
  offset_ = next;
  return frame->payload;
}

std::optional<LogReader::Frame> LogReader::FrameAt(uint64_t offset) const {
  const std::string_view rest = std::string_view(content_).substr(offset);
  if (rest.size() < kFrameHeaderBytes) return std::nullopt;
  const uint64_t checksum = DecodeFixed64(rest.data());
  const uint32_t length = DecodeFixed32(rest.data() + kFrameLengthOffset);
  const uint64_t synced = DecodeFixed64(rest.data() + kFrameSyncedOffset);
  if (synced > offset || length > rest.size() - kFrameHeaderBytes) return std::nullopt;
  if (length == 0 && synced != offset) return std::nullopt;  // An end mark contains its own offset.

  const size_t covered_bytes = kFrameHeaderBytes - kFrameLengthOffset + length;
  const std::string_view covered = rest.substr(kFrameLengthOffset, covered_bytes);
  if (checksum != LogChecksum(options_.log_number, offset, covered)) return std::nullopt;
  return Frame{rest.substr(kFrameHeaderBytes, length), synced};
}

// Power loss may have removed the witness of a synced frame. It is unknown then whether the write
// was acknowledged. But it is always right to keep a write that was appended.
std::optional<LogReader::Frame> LogReader::CorrectLastFrame(uint64_t offset) {
  const uint64_t rest = content_.size() - offset;
  if (rest < kFrameHeaderBytes) return std::nullopt;
  // If the length is too large, the wrong bit may be in the length itself.
  const uint64_t length = DecodeFixed32(content_.data() + offset + kFrameLengthOffset);
  const bool tries_payload =
      length <= std::min(kCorrectedPayloadBytesMax, rest - kFrameHeaderBytes);
  const uint64_t bits = 8 * (kFrameHeaderBytes + (tries_payload ? length : 0));
  for (uint64_t bit = 0; bit < bits; ++bit) {
    char& byte = content_[offset + bit / 8];
    const char found = byte;
    byte = static_cast<char>(found ^ (1 << bit % 8));
    if (const std::optional<Frame> frame = FrameAt(offset)) {
      log::Warning("corrected a flipped bit", {{"file", path_}, {"offset", offset + bit / 8}});
      return frame;
    }
    byte = found;
  }
  return std::nullopt;
}

absl::Status LogReader::CutAt(uint64_t offset) {
  if (!options_.torn_end_allowed) {
    return Damage(offset, "there is no valid frame, but this log was finished with an end mark");
  }
  if (const std::optional<uint64_t> witness = FindWitness(offset)) {
    return Damage(offset, Concat("there is no valid frame, but the frame at offset ", *witness,
                                 " proves that these bytes were synced"));
  }
  at_end_ = true;
  return absl::OkStatus();
}

std::optional<uint64_t> LogReader::FindWitness(uint64_t offset) const {
  // The damage may affect the length of a frame, so the next frame may start at any byte.
  for (uint64_t at = offset + 1; at + kFrameHeaderBytes <= content_.size(); ++at) {
    // Check `synced` first. It is rarely valid by chance, so few checksums must be computed.
    const uint64_t synced = DecodeFixed64(content_.data() + at + kFrameSyncedOffset);
    if (synced > offset && synced <= at && FrameAt(at)) return at;
  }
  return std::nullopt;
}

absl::Status LogReader::Damage(uint64_t offset, std::string_view what) const {
  return DataLoss(path_, ": offset ", offset, ": ", what);
}

}  // namespace tinykv::lsm
