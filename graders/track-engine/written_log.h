// This file writes random logs with the student's writer, and checks what the student's reader
// makes of them after any change to their bytes.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/env/file_system.h"
#include "graders/track-engine/script.h"
#include "lsm/log/log_reader.h"

namespace tinykv::lsm::track {

inline constexpr char kLogName[] = "the.log";

// A reader corrects a wrong bit in records of up to this size.
inline constexpr uint64_t kCorrectedBytesMax = 4 << 10;

// Draws the sizes of the records of one log. One in `large_one_in` logs has records of a MiB.
Values DrawRecordSizes(Random& random, uint64_t large_one_in);
std::string DrawRecord(Random& random, size_t size);

struct WrittenLog {
  // A part is the header, the frame of a record, or the end mark.
  struct Part {
    uint64_t begin = 0;
    uint64_t end = 0;
    uint64_t synced = 0;  // bytes, when the part was written
  };

  uint64_t number = 0;
  std::vector<std::string> records = {};  // The last one may have failed.
  std::vector<Part> parts = {};
  size_t synced_records = 0;
  bool finished = false;
  std::string content = {};  // set by the caller
};

struct LogPlan {
  uint64_t number = 0;
  Values sizes = {};
  uint64_t sync_one_in = 3;
  bool finishes = false;
  bool has_huge_record = false;

  static LogPlan Of(Random& random);
};

// Writes a record for each number, until the first error.
WrittenLog WriteLog(WritableFile& file, const LogPlan& plan, std::span<const uint64_t> numbers,
                    Lines& done);

// Reading is everything that a reader has returned.
struct Reading {
  std::vector<std::string> records;
  std::vector<uint64_t> offsets;  // offset() before each call of ReadRecord(), and at the end
  absl::Status status;
  bool forgets_error = false;  // The call after an error has succeeded.
};

Reading ReadLog(FileSystem& disk, const LogReader::Options& options);
Reading ReadLog(std::string_view content, const LogReader::Options& options);

// Returns a finding unless the reader has returned only written records, in order.
Result ExpectPrefix(const Reading& reading, const WrittenLog& log, std::string_view name);

// Reads `changed`, which was the content of `log`, and compares the result with the table in
// docs/formats/wal.md. Counts the work "whole logs", "torn tails" and "reports of damage".
Result CheckReading(const WrittenLog& log, std::string_view changed, bool torn_end_allowed,
                    std::string_view name);

}  // namespace tinykv::lsm::track
