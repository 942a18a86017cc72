// This program has the tasks of part e2: the writer and the reader of a log.
#include <algorithm>

#include "absl/strings/match.h"
#include "common/base/log.h"
#include "graders/sim/sim_file_system.h"
#include "graders/track-engine/entries.h"
#include "lsm/log/log_format.h"
#include "lsm/log/log_reader.h"
#include "lsm/log/log_writer.h"
#include "lsm/string_file.h"

namespace tinykv::lsm::track {
namespace {

using Records = std::vector<std::string>;
using Code = absl::StatusCode;

const std::string kPath = "the.log";

// This is the example of docs/formats/wal.md.
constexpr uint64_t kExampleNumber = 7;
constexpr std::string_view kExample =
    "74696e796b766c670100000007000000000000003d94fc01879de151"
    "d2386f981d1f4b530300000000000000000000006f6e65"
    "8432aa4ed7f1a69403000000330000000000000074776f"
    "fee9b9cf5302d686000000004a00000000000000";

struct Reading {
  Records records;
  uint64_t offset = 0;
  absl::Status status;
};

Reading ReadAll(FileSystem& disk, const LogReader::Options& options) {
  constexpr size_t kRecordsMax = 1000;
  Reading reading;
  const auto reader = LogReader::Open(disk, kPath, options);
  reading.status = reader.status();
  // The views must stay valid, so they are copied at the end.
  std::vector<std::string_view> views;
  while (reading.status.ok() && views.size() < kRecordsMax) {
    const auto record = (*reader)->ReadRecord();
    reading.status = record.status();
    if (!record.ok() || !*record) break;
    views.push_back(**record);
  }
  if (reading.status.ok()) {
    reading.offset = (*reader)->offset();
    const auto again = (*reader)->ReadRecord();
    if (!again.ok() || *again) reading.status = absl::UnknownError("no end after the end");
  }
  reading.records.assign(views.begin(), views.end());
  return reading;
}

Reading ReadAll(std::string_view content, const LogReader::Options& options) {
  sim::SimFileSystem disk;
  TKV_CHECK(disk.Create(kPath).value()->Append(content).ok());
  return ReadAll(disk, options);
}

// The reader must return between `least` and `most` of the written records, and no error.
Result ExpectPrefix(const Reading& reading, const Records& written, size_t least, size_t most,
                    std::string_view log) {
  TKV_RETURN_IF_FOUND(ExpectOk(reading.status, Concat("reading ", log)));
  const Records& read = reading.records;
  if (const auto wrong = std::ranges::mismatch(read, written).in1; wrong != read.end()) {
    return Wrong(Concat("in ", log, ", the reader finds ", Quote(*wrong, 16), " as record ",
                        wrong - read.begin() + 1, ", which was not written there"));
  }
  if (read.size() >= least && read.size() <= most) return {};
  return Wrong(Concat("in ", log, ", the reader must find ", least == most ? "" : "at least ",
                      Counted(least, "record"), ", but finds ", read.size()));
}

Result ExpectDamage(const Reading& reading, std::string_view log) {
  TKV_RETURN_IF_FOUND(ExpectError(reading.status, Code::kDataLoss, Concat("this is ", log)));
  if (absl::StrContains(reading.status.message(), kPath)) return {};
  return Wrong(Concat("the error must name the file: ", reading.status.ToString()));
}

Result CheckWrittenExample() {
  std::string content;
  StringWritableFile file(content);
  LogWriter writer(file, kExampleNumber);
  TKV_RETURN_IF_FOUND(ExpectOk(writer.WriteHeader(), "WriteHeader()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.AddRecord("one"), "AddRecord()"));
  if (!content.ends_with("one")) return Wrong("after AddRecord(), the file must have the record");
  if (file.syncs() > 0) return Wrong("only Sync() and Finish() may sync the file");
  TKV_RETURN_IF_FOUND(ExpectOk(writer.Sync(), "Sync()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.AddRecord("two"), "AddRecord()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.Finish(), "Finish()"));
  TKV_RETURN_IF_FOUND(ExpectBytes(content, kExample, "the example of docs/formats/wal.md"));
  for (const absl::Status& status : {writer.AddRecord("three"), writer.Sync(), writer.Finish()}) {
    TKV_RETURN_IF_FOUND(ExpectError(status, Code::kFailedPrecondition, "the log is finished"));
  }
  return {};
}

// One change of the disk fails. The writer must report this, and must not touch the file again.
Result CheckWriter(const Script& script, Lines& done) {
  TKV_RETURN_IF_FOUND(CheckWrittenExample());
  sim::SimFileSystem disk;
  const auto file = disk.Create(kPath).value();
  const uint64_t failing = Random(script.setup).Between(1, script.data.size() + 5);
  disk.SetFaults({.failed_change = {{.at = failing}}});
  LogWriter writer(*file, script.setup);
  absl::Status first;
  const auto check = [&](std::string_view call, const absl::Status& status) -> Result {
    done.emplace_back(call);
    if (disk.changes() < failing) {
      TKV_RETURN_IF_FOUND(ExpectOk(status, call));
      if (writer.size() == disk.contents()[kPath].size()) return {};
      return Wrong(Concat("after ", call, ", size() is not the size of the file"));
    }
    if (first.ok()) done.push_back("the disk has failed in this call");
    first.Update(status);
    if (status.ok() || status != first) {
      return Wrong(Concat(call, " must return the first error of the disk: ", status.ToString()));
    }
    if (disk.changes() == failing) return {};
    return Wrong("after an error, the content of the file is unknown, so it must be left alone");
  };
  TKV_RETURN_IF_FOUND(check("WriteHeader()", writer.WriteHeader()));
  for (const uint64_t number : script.data) {
    TKV_RETURN_IF_FOUND(Random(number).OneIn(3) ? check("Sync()", writer.Sync())
                                                : check("AddRecord()", writer.AddRecord("x")));
  }
  return check("Finish()", writer.Finish());
}

Result CheckReader(uint64_t /*seed*/) {
  const Records records = {"one", "two"};
  const std::string example = BytesOf(kExample);
  for (const bool may_be_torn : {false, true}) {
    const LogReader::Options options{kExampleNumber, may_be_torn};
    const Reading reading = ReadAll(example + std::string(50, '\0'), options);
    TKV_RETURN_IF_FOUND(ExpectPrefix(reading, records, 2, 2, "the example, followed by zeros"));
    if (reading.offset != example.size()) {
      return Wrong(
          Concat("at the end, offset() must be ", example.size(), ", not ", reading.offset));
    }
    TKV_RETURN_IF_FOUND(ExpectDamage(ReadAll(example + std::string("\0x", 2), options),
                                     "a log with data after its end mark"));
    TKV_RETURN_IF_FOUND(
        ExpectDamage(ReadAll(example, {8, may_be_torn}), "log 7, which is opened as log 8"));
    std::string header = example.substr(0, kLogHeaderChecksumOffset);
    header[sizeof(kLogMagic)] = 2;
    PutFixed64(&header, LogChecksum(kExampleNumber, 0, header));
    TKV_RETURN_IF_FOUND(ExpectError(ReadAll(header, options).status, Code::kFailedPrecondition,
                                    "the header has version 2"));
  }
  sim::SimFileSystem empty;
  return ExpectError(ReadAll(empty, {}).status, Code::kNotFound, "the file does not exist");
}

// WrittenLog is a log that the student's writer has written.
struct WrittenLog {
  uint64_t number = 0;
  Records records;
  std::vector<uint64_t> ends;  // of the header, and of each frame
  size_t synced = 0;           // records
  uint64_t witnessed = 0;      // bytes that were synced before the last frame was written
  bool finished = false;

  // Returns the number of records that end at or before `offset`.
  size_t RecordsBefore(uint64_t offset) const {
    return std::ranges::upper_bound(ends.begin() + 1, ends.end(), offset) - ends.begin() - 1;
  }
};

// Writes up to `records_max` records, until the first error.
WrittenLog Write(WritableFile& file, const Script& script, size_t records_max, Lines& done) {
  WrittenLog log;
  Random setup(script.setup);
  log.number = setup.Next() >> setup.Uniform(64);
  LogWriter writer(file, log.number);
  const bool has_header = writer.WriteHeader().ok();
  log.ends.push_back(kLogHeaderBytes);
  if (!has_header) return log;
  uint64_t synced_bytes = 0;
  for (const uint64_t number :
       std::span(script.data).first(std::min(script.data.size(), records_max))) {
    Random random(number);
    std::string record = Concat('r', log.records.size() + 1);
    record.resize(random.Between(1, 30), random.OneIn(2) ? '\0' : '.');
    done.push_back(Concat("AddRecord(", Quote(record, 8), ") at offset ", log.ends.back()));
    log.records.push_back(record);
    if (!writer.AddRecord(record).ok()) return log;
    log.ends.push_back(writer.size());
    log.witnessed = synced_bytes;
    if (!random.OneIn(3)) continue;
    done.push_back("Sync()");
    if (!writer.Sync().ok()) return log;
    log.synced = log.records.size();
    synced_bytes = writer.size();
  }
  if (!setup.OneIn(3)) return log;
  done.push_back("Finish()");
  log.finished = writer.Finish().ok();
  if (log.finished) log.synced = log.records.size();
  return log;
}

Result CheckPowerLoss(const Script& script, Lines& done) {
  for (uint64_t change = 1;; ++change) {
    done.clear();
    sim::SimFileSystem disk;
    auto file = disk.Create(kPath).value();
    TKV_CHECK(disk.SyncDirectory(DirectoryOf(kPath)).ok());
    disk.SetFaults({.halt_at_change = change});
    const WrittenLog log = Write(*file, script, 12, done);
    const bool was_cut_short = disk.halted();
    disk.Halt();
    file.reset();
    Random random(script.setup + change);
    disk.Crash(random);
    disk.SetFaults({});
    done.push_back(Concat("power loss at change ", change, " of the disk"));
    TKV_RETURN_IF_FOUND(ExpectPrefix(ReadAll(disk, {log.number, !log.finished}), log.records,
                                     log.synced, SIZE_MAX, "a log after power loss"));
    if (!was_cut_short) return {};
  }
}

Result CheckCuts(const Script& script, Lines& done) {
  std::string content;
  StringWritableFile file(content);
  const WrittenLog log = Write(file, script, 4, done);
  for (size_t size = 0; size < content.size(); ++size) {
    const std::string name = Concat("a log that is cut to ", size, " bytes");
    const std::string cut = content.substr(0, size);
    const size_t whole = log.RecordsBefore(size);
    TKV_RETURN_IF_FOUND(ExpectPrefix(ReadAll(cut, {log.number}), log.records, whole, whole, name));
    TKV_RETURN_IF_FOUND(
        ExpectDamage(ReadAll(cut, {log.number, false}), Concat(name, ", but was finished")));
  }
  // File systems reuse the space of removed files.
  const std::string_view frames = std::string_view(content).substr(kLogHeaderBytes);
  const size_t all = log.records.size();
  if (log.finished) return {};
  return ExpectPrefix(ReadAll(Concat(content, frames), {log.number}), log.records, all, all,
                      "a log that is followed by frames from other offsets");
}

Result CheckDamagedBytes(const Script& script, Lines& done) {
  std::string content;
  StringWritableFile file(content);
  const WrittenLog log = Write(file, script, 5, done);
  const size_t all = log.records.size();
  for (const uint64_t number : script.moves) {
    Random random(number);
    const uint64_t offset = random.Uniform(content.size());
    const bool is_one_bit = random.OneIn(2);
    std::string damaged = content;
    damaged[offset] =
        static_cast<char>(content[offset] ^ ((is_one_bit ? 1 : 3) << random.Uniform(7)));
    const std::string name = Concat("a log with ", is_one_bit ? "one wrong bit" : "two wrong bits",
                                    " at offset ", offset);
    const Reading reading = ReadAll(damaged, {log.number, !log.finished});
    if (reading.status.ok() && reading.records == log.records && is_one_bit) continue;
    if (log.finished || offset < log.witnessed) {
      TKV_RETURN_IF_FOUND(ExpectDamage(reading, Concat(name, ", which was synced")));
    } else {
      const size_t kept = is_one_bit && offset >= kLogHeaderBytes ? all : log.RecordsBefore(offset);
      TKV_RETURN_IF_FOUND(
          ExpectPrefix(reading, log.records, kept, all, Concat(name, ", without a witness")));
    }
  }
  return {};
}

std::vector<Task> Tasks() {
  log::SetLevel(log::Level::kError);  // A reader warns of each bit that it corrects.
  return {ScriptedTask("e2-write", CheckWriter),
          {"e2-read", CheckReader},
          ScriptedTask("e2-cuts", CheckCuts),
          ScriptedTask("e2-power", CheckPowerLoss),
          ScriptedTask("e2-damage", CheckDamagedBytes)};
}

}  // namespace
}  // namespace tinykv::lsm::track

int main(int argc, char** argv) {
  return tinykv::grading::GraderMain(tinykv::lsm::track::Tasks(), argc, argv);
}
