// LogReader reads a log of LogWriter. An incomplete end, left by a crash, is called a torn tail.
//
// A header or a frame with a field that docs/formats/wal.md rules out is invalid, even if its
// checksum is right.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/env/file_system.h"

namespace tinykv::lsm {

class LogReader {
 public:
  struct Options {
    uint64_t log_number = 0;
    // Set this to false for a log that was finished. It must end with the end mark that
    // LogWriter::Finish() writes, and any other end is damage.
    bool torn_end_allowed = true;
  };

  // Reads `path` and checks its header. If a torn tail is allowed, a file shorter than the header
  // is an empty log. The same applies to a file with a damaged header, unless a later frame proves
  // that the header was synced.
  // Errors: kDataLoss if the log is damaged; kFailedPrecondition if the format version is unknown;
  // the errors of the file.
  static absl::StatusOr<std::unique_ptr<LogReader>> Open(FileSystem& file_system,
                                                         const std::string& path,
                                                         const Options& options);

  // Returns the next record, or nullopt at the end. The view is valid as long as the reader.
  // If a record of up to 4 KiB looks like a torn tail only because of one wrong bit, returns it
  // corrected.
  // Errors: kDataLoss, with the file and the offset, for an invalid frame that is not a torn tail,
  // for example because a later frame proves that its bytes were synced.
  absl::StatusOr<std::optional<std::string_view>> ReadRecord();

  // Returns the offset of the next frame or, at the end of the log, the end of the valid bytes.
  uint64_t offset() const { return offset_; }

 private:
  struct Frame {
    std::string_view payload;
    uint64_t synced = 0;
  };

  LogReader(std::string path, std::string content, const Options& options);

  absl::Status ReadHeader();
  // Returns the frame at `offset`, or nullopt if there is no complete, valid frame.
  std::optional<Frame> FrameAt(uint64_t offset) const;
  // Corrects the last frame, at `offset`, if it differs from a valid one in a single bit. Returns
  // the corrected frame.
  std::optional<Frame> CorrectLastFrame(uint64_t offset);
  // Ends the log at `offset` if the bytes from there on can be a torn tail.
  // Errors: kDataLoss if they cannot, because then they are damaged.
  absl::Status CutAt(uint64_t offset);
  // Returns the offset of a witness: a valid frame after `offset` whose `synced` field proves that
  // the byte at `offset` was synced.
  std::optional<uint64_t> FindWitness(uint64_t offset) const;
  absl::Status Damage(uint64_t offset, std::string_view what) const;

  const std::string path_;
  std::string content_;
  const Options options_;
  uint64_t offset_ = 0;
  bool at_end_ = false;  // true after the end mark or a torn tail
};

}  // namespace tinykv::lsm
