// This program has the tasks of part e2: the writer and the reader of a log.
#include <algorithm>
#include <array>
#include <cstring>

#include "common/base/log.h"
#include "graders/sim/sim_file_system.h"
#include "graders/track-engine/entries.h"
#include "graders/track-engine/watched_file.h"
#include "graders/track-engine/written_log.h"
#include "lsm/log/log_format.h"
#include "lsm/log/log_writer.h"
#include "lsm/string_file.h"

namespace tinykv::lsm::track {
namespace {

using Code = absl::StatusCode;

// This is the example of docs/formats/wal.md.
constexpr uint64_t kExampleNumber = 7;
constexpr std::string_view kExample =
    "74696e796b766c670100000007000000000000003d94fc01879de151"
    "d2386f981d1f4b530300000000000000000000006f6e65"
    "8432aa4ed7f1a69403000000330000000000000074776f"
    "fee9b9cf5302d686000000004a00000000000000";

Result CheckWrittenExample() {
  std::string content;
  StringWritableFile file(content);
  LogWriter writer(file, kExampleNumber);
  TKV_RETURN_IF_FOUND(ExpectOk(writer.WriteHeader(), "WriteHeader()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.AddRecord("one"), "AddRecord()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.Sync(), "Sync()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.AddRecord("two"), "AddRecord()"));
  TKV_RETURN_IF_FOUND(ExpectOk(writer.Finish(), "Finish()"));
  return ExpectBytes(content, kExample, "the example of docs/formats/wal.md");
}

// Checks that the file ends with one frame, which begins at `offset`.
Result CheckFrame(const WatchedFile& file, uint64_t log_number, uint64_t offset,
                  std::string_view payload, uint64_t synced) {
  const std::string_view frame = std::string_view(file.content).substr(offset);
  const auto wrong = [&](std::string_view what) {
    return Wrong(Concat("the frame at offset ", offset, " must have ", what));
  };
  if (frame.size() < kFrameHeaderBytes || frame.substr(kFrameHeaderBytes) != payload ||
      DecodeFixed32(frame.data() + kFrameLengthOffset) != payload.size()) {
    return wrong(Concat("the payload ", Quote(payload, 8), " and its length"));
  }
  if (const uint64_t found = DecodeFixed64(frame.data() + kFrameSyncedOffset); found != synced) {
    return wrong(Concat("`synced` ", synced, ", not ", found));
  }
  if (DecodeFixed64(frame.data()) !=
      LogChecksum(log_number, offset, frame.substr(kFrameLengthOffset))) {
    return wrong(Concat("the checksum for this offset in log ", log_number));
  }
  CountWork("frames");
  return {};
}

// WriterCheck makes the calls of a writer, and looks at the file after each one.
class WriterCheck {
 public:
  WriterCheck(Random& random, uint64_t calls, Lines& done)
      : number_(Draw(random, {.rare = 2})), file_(random, calls), done_(done) {}

  Result WriteHeader() {
    TKV_RETURN_IF_FOUND(After(Concat("WriteHeader() of log ", number_), writer_.WriteHeader()));
    const std::string& header = file_.content;
    if (file_.has_failed ||
        (header.size() == kLogHeaderBytes && header.starts_with(BytesOf(kExample.substr(0, 24))) &&
         DecodeFixed64(header.data() + 12) == number_ &&
         DecodeFixed64(header.data() + kLogHeaderChecksumOffset) ==
             LogChecksum(number_, 0, header.substr(0, kLogHeaderChecksumOffset)))) {
      return {};
    }
    return Wrong(Concat("the header of log ", number_, " differs from docs/formats/wal.md"));
  }

  Result AddRecord(const std::string& record) {
    const uint64_t offset = file_.content.size();
    const uint64_t calls = file_.calls;
    TKV_RETURN_IF_FOUND(
        After(Concat("AddRecord(", Quote(record, 8), ')'), writer_.AddRecord(record)));
    if (file_.has_failed) return {};
    if (file_.calls != calls + 1) {
      return Wrong(Concat("AddRecord() must call Append() once, and nothing else, but makes ",
                          Counted(file_.calls - calls, "call"), " of the file"));
    }
    return CheckFrame(file_, number_, offset, record, file_.synced_bytes);
  }

  Result Sync() {
    const uint64_t size = file_.content.size();
    TKV_RETURN_IF_FOUND(After("Sync()", writer_.Sync()));
    if (file_.has_failed || (file_.synced_bytes == size && file_.content.size() == size)) return {};
    return Wrong("Sync() must make all bytes of the file durable, and add none");
  }

  Result Finish() {
    const uint64_t offset = file_.content.size();
    TKV_RETURN_IF_FOUND(After("Finish()", writer_.Finish()));
    if (!file_.has_failed) {
      TKV_RETURN_IF_FOUND(CheckFrame(file_, number_, offset, "", offset));
      if (file_.synced_before_append != offset || file_.synced_bytes != file_.content.size()) {
        return Wrong("Finish() must sync the file before and after it appends the end mark");
      }
    }
    const uint64_t calls = file_.calls;
    done_.push_back("AddRecord(), Sync() and Finish()");
    for (const absl::Status& status : {writer_.AddRecord("x"), writer_.Sync(), writer_.Finish()}) {
      TKV_RETURN_IF_FOUND(
          file_.has_failed ? file_.CheckStatus(status, "a call after Finish()")
                           : ExpectError(status, Code::kFailedPrecondition, "the log is finished"));
    }
    return file_.calls == calls ? Result() : Wrong("a finished file must be left alone");
  }

 private:
  Result After(const std::string& call, const absl::Status& status) {
    done_.push_back(file_.has_failed ? call + "; the file has failed" : call);
    TKV_RETURN_IF_FOUND(file_.CheckStatus(status, call));
    if (writer_.size() == file_.content.size()) return {};
    const std::string sentence = Concat("after ", call, ", size() must be ", file_.content.size(),
                                        ", the size of the file, but is ", writer_.size());
    return file_.has_failed ? Remark(sentence) : Wrong(sentence);
  }

  const uint64_t number_;
  WatchedFile file_;
  LogWriter writer_{file_, number_};
  Lines& done_;
};

Result CheckWriter(const Script& script, Lines& done) {
  TKV_RETURN_IF_FOUND(CheckWrittenExample());
  Random setup(script.setup);
  const Values sizes = DrawRecordSizes(setup, /*large_one_in=*/6);
  const auto numbers = AtMost(setup.OneIn(8) ? SIZE_MAX : setup.Uniform(12), script.data);
  WriterCheck check(setup, numbers.size() + 3, done);
  TKV_RETURN_IF_FOUND(check.WriteHeader());
  for (const uint64_t number : numbers) {
    Random random(number);
    TKV_RETURN_IF_FOUND(random.OneIn(3) ? check.Sync()
                                        : check.AddRecord(DrawRecord(random, Draw(random, sizes))));
  }
  return check.Finish();
}

// Returns the example with another number in one field, and with the checksum that is then right.
std::string ChangedExample(size_t checksum_at, size_t begin, size_t end, size_t field_at,
                           uint32_t number) {
  std::string log = BytesOf(kExample);
  std::memcpy(log.data() + field_at, &number, sizeof(number));
  const uint64_t checksum =
      LogChecksum(kExampleNumber, std::min(begin, checksum_at), log.substr(begin, end - begin));
  std::memcpy(log.data() + checksum_at, &checksum, sizeof(checksum));
  return log;
}

// The checksums are right, so only the fields themselves show that they are wrong.
Result CheckImpossibleFields() {
  const auto check = [](const std::string& log, size_t records, std::string_view what) {
    if (ReadLog(log.substr(0, 74), {kExampleNumber}).records.size() <= records) return Result();
    return Remark(Concat("the reader should not return record ", records + 1, " of the example if ",
                         what, ", although the checksum is right"));
  };
  TKV_RETURN_IF_FOUND(check(ChangedExample(20, 0, 20, 4, 0), 0, "the magic is wrong"));
  TKV_RETURN_IF_FOUND(check(ChangedExample(51, 59, 74, 59, 4), 1, "its length exceeds the file"));
  for (const std::string& log :
       {ChangedExample(51, 59, 74, 63, 52), ChangedExample(51, 59, 74, 67, 1),
        ChangedExample(51, 59, 74, 67, UINT32_MAX)}) {
    TKV_RETURN_IF_FOUND(check(log, 1, "its `synced` exceeds its offset"));
  }
  return {};
}

// The missing byte of the header is a zero, so the header looks whole to a reader that pads it.
Result CheckShortHeader(bool may_be_torn) {
  WrittenLog log{.parts = {{0, kLogHeaderBytes}}, .content = BytesOf(kExample.substr(0, 24))};
  do {
    log.content.resize(12);
    PutFixed64(&log.content, ++log.number);
    PutFixed64(&log.content, LogChecksum(log.number, 0, log.content));
  } while (log.content.back() != '\0');
  return CheckReading(log, log.content.substr(0, kLogHeaderBytes - 1), may_be_torn,
                      Concat("log ", log.number, " without the last byte of its header"));
}

// This task has no writer, so it changes the example.
Result CheckReader(uint64_t seed) {
  Random random(seed);
  const WrittenLog log{.number = kExampleNumber,
                       .records = {"one", "two"},
                       .parts = {{0, 28}, {28, 51}, {51, 74, 51}, {74, 94, 74}},
                       .finished = true,
                       .content = BytesOf(kExample)};
  const bool may_be_torn = random.OneIn(2);
  const LogReader::Options options{kExampleNumber, may_be_torn};
  const std::string zeros(Draw(random, {.high = 300'000, .usual = 50, .rare = 8}), '\0');
  const std::string name = Concat("the example with ", zeros.size(), " zeros after it");
  TKV_RETURN_IF_FOUND(CheckReading(log, log.content + zeros, may_be_torn, name));
  TKV_RETURN_IF_FOUND(CheckReading(log, Concat(log.content, zeros, 'x', zeros.substr(0, seed % 3)),
                                   may_be_torn, name + " and then an x"));
  const uint64_t other = kExampleNumber ^ uint64_t { 1 } << random.Uniform(64);
  const std::string start = log.content.substr(0, log.parts[random.Uniform(4)].end);
  TKV_RETURN_IF_FOUND(ExpectDamage(ReadLog(start, {other, may_be_torn}).status,
                                   Concat("log 7 is opened as log ", other), kLogName));
  const auto version = static_cast<uint32_t>(Draw(random, {.high = UINT32_MAX, .rare = 2}));
  if (version != kLogFormatVersion) {
    TKV_RETURN_IF_FOUND(ExpectError(ReadLog(ChangedExample(20, 0, 20, 8, version), options).status,
                                    Code::kFailedPrecondition,
                                    Concat("the header has version ", version)));
  }
  TKV_RETURN_IF_FOUND(ExpectDamage(
      ReadLog(ChangedExample(74, 82, 94, 86, 51), {kExampleNumber, false}).status,
      "a finished log ends with an empty frame whose `synced` is not its offset", kLogName));
  if (seed % 20 == 0) {
    TKV_RETURN_IF_FOUND(CheckShortHeader(may_be_torn));
    TKV_RETURN_IF_FOUND(CheckImpossibleFields());
  }
  sim::SimFileSystem disk;
  TKV_RETURN_IF_FOUND(
      ExpectError(ReadLog(disk, options).status, Code::kNotFound, "the file does not exist"));
  TKV_CHECK(disk.Create(kLogName).value()->Append(log.content).ok());
  const uint64_t failing = random.Between(1, 3);
  disk.SetFaults({.failed_read = {{.at = failing, .sticky = true}}});
  const absl::Status status = ReadLog(disk, options).status;
  if (disk.changes() > 0) return Wrong("a reader must not change the disk");
  if (disk.reads() < failing) return {};
  return ExpectError(status, Code::kInternal, Concat("read ", failing, " of the disk has failed"));
}

Result CheckPowerLoss(const Script& script, Lines& done) {
  Random setup(script.setup);
  LogPlan plan = LogPlan::Of(setup);
  plan.sizes.high = 600;  // The search for a wrong bit in a torn frame takes quadratic time.
  for (uint64_t change = 1;; ++change) {
    done.clear();
    sim::SimFileSystem disk;
    auto file = disk.Create(kLogName).value();
    TKV_CHECK(disk.SyncDirectory(".").ok());
    if (script.setup % 2 == 0) file->KeepZerosAhead(100);
    disk.SetFaults({.halt_at_change = change});
    const WrittenLog log = WriteLog(*file, plan, AtMost(8, script.data), done);
    const bool was_cut_short = disk.halted();
    disk.Halt();
    file.reset();
    disk.Crash(setup);
    disk.SetFaults({});
    done.push_back(Concat("power loss at change ", change, " of the disk"));
    const Reading reading = ReadLog(disk, {log.number, !log.finished});
    TKV_RETURN_IF_FOUND(ExpectOk(reading.status, "reading a log after power loss"));
    TKV_RETURN_IF_FOUND(ExpectPrefix(reading, log, "a log after power loss"));
    if (reading.records.size() < log.synced_records) {
      return Wrong(Concat("after power loss, the reader must find at least ",
                          Counted(log.synced_records, "record"), ", but finds ",
                          reading.records.size()));
    }
    CountWork("power losses");
    CountWork("synced records", log.synced_records);
    if (!was_cut_short) return {};
  }
}

// Writes a log to a file that does not fail.
Result WriteWholeLog(const LogPlan& plan, std::span<const uint64_t> numbers, WrittenLog& log,
                     Lines& done) {
  std::string content;
  StringWritableFile file(content);
  log = WriteLog(file, plan, numbers, done);
  log.content = std::move(content);
  if (log.synced_records == numbers.size() && log.finished == plan.finishes && !log.parts.empty() &&
      log.parts.back().end == log.content.size()) {
    return {};
  }
  return Wrong("the writer has failed, or the log does not have the size that the format says");
}

// Draws an offset in the log. Each part has the same probability, and its edges are favoured.
uint64_t DrawOffset(Random& random, const WrittenLog& log) {
  const WrittenLog::Part& part = log.parts[random.Uniform(log.parts.size())];
  const Values places = {.high = part.end - part.begin - 1, .usual = 30, .rare = 2};
  return part.begin + Draw(random, places);
}

// Returns fewer moves for a larger log, because each move reads all of it.
std::span<const uint64_t> MovesFor(const WrittenLog& log, const Script& script) {
  return AtMost(std::min<size_t>(16, 2 + 200'000 / log.content.size()), script.moves);
}

Result CheckCuts(const Script& script, Lines& done) {
  Random setup(script.setup);
  LogPlan plan = LogPlan::Of(setup);
  const auto numbers = AtMost(setup.OneIn(8) ? SIZE_MAX : 4, script.data);
  WrittenLog log;
  TKV_RETURN_IF_FOUND(WriteWholeLog(plan, numbers, log, done));
  for (const bool may_be_torn : {true, false}) {
    TKV_RETURN_IF_FOUND(CheckReading(log, log.content, may_be_torn, "the whole log"));
  }
  // File systems reuse the space of removed files.
  WrittenLog other;
  Lines ignored;
  plan.number ^= uint64_t{1} << setup.Uniform(64);
  plan.sync_one_in = 1;
  TKV_RETURN_IF_FOUND(WriteWholeLog(plan, numbers, other, ignored));
  for (const uint64_t number : MovesFor(log, script)) {
    Random random(number);
    const uint64_t size = random.OneIn(8) ? log.content.size() : DrawOffset(random, log);
    std::string changed = log.content.substr(0, size);
    std::string name = Concat("a log that is cut to ", size, " bytes");
    enum Tail { kNothing, kZeros, kOtherFrames, kMovedFrames };
    const bool has_header = size >= kLogHeaderBytes;
    switch (DrawWeighted<Tail>(random, {{kNothing, 3},
                                        {kZeros, 1},
                                        {kOtherFrames, has_header ? 1 : 0},
                                        {kMovedFrames, has_header ? 1 : 0}})) {
      case kNothing:
        break;
      case kZeros:
        changed.append(Draw(random, {.high = 70'000, .usual = 40, .rare = 16}), '\0');
        name += " and followed by zeros";
        break;
      case kOtherFrames:
        changed.append(other.content, std::min(size, other.content.size()));
        name += " and followed by frames of another log";
        break;
      case kMovedFrames:
        changed.append(log.content, kLogHeaderBytes);
        name += " and followed by moved frames";
        break;
    }
    TKV_RETURN_IF_FOUND(CheckReading(log, changed, !random.OneIn(4), name));
  }
  return {};
}

// Changes some bytes of `content`, and returns a description.
std::string Damage(Random& random, const WrittenLog& log, std::string& content) {
  const uint64_t offset = DrawOffset(random, log);
  enum Extent { kOneBit, kTwoBits, kManyBytes };
  const Extent extent =
      DrawWeighted<Extent>(random, {{kOneBit, 2}, {kTwoBits, 1}, {kManyBytes, 1}});
  if (extent != kManyBytes) {
    const int mask = extent == kOneBit ? 1 << random.Uniform(8) : 3 << random.Uniform(7);
    content[offset] = static_cast<char>(content[offset] ^ mask);
    return Concat(extent == kOneBit ? "one wrong bit" : "two wrong bits", " at offset ", offset);
  }
  const uint64_t count = Draw(random, {.low = 1, .high = content.size() - offset, .usual = 80});
  const bool has_zeros = random.OneIn(2);
  content.replace(offset, count, count, has_zeros ? '\0' : '\xee');
  return Concat(count, has_zeros ? " zeros" : " wrong bytes", " from offset ", offset);
}

// Gives one frame wrong fields that look right, and returns a description.
std::string DamagePlausibly(Random& random, const WrittenLog& log, std::string& content) {
  const auto draw_frame = [&] { return log.parts[random.Between(1, log.parts.size() - 1)].begin; };
  const uint64_t frame = draw_frame();
  enum Field { kWholeHeader, kSynced, kLength };
  const Field field = DrawWeighted<Field>(random, {{kWholeHeader, 1}, {kSynced, 1}, {kLength, 2}});
  if (field == kWholeHeader) {
    const uint64_t source = draw_frame();
    content.replace(frame, kFrameHeaderBytes, log.content, source, kFrameHeaderBytes);
    return Concat("the header of the frame at ", source, " copied to offset ", frame);
  }
  if (field == kSynced) {
    const uint64_t synced = log.parts[random.Uniform(log.parts.size())].begin;
    std::memcpy(content.data() + frame + kFrameSyncedOffset, &synced, sizeof(synced));
    return Concat("`synced` set to ", synced, " in the frame at ", frame);
  }
  // The frame seems to end at another frame, at the end of the file, or anywhere.
  const uint64_t payload = frame + kFrameHeaderBytes;
  const std::array<uint64_t, 3> ends = {std::max(draw_frame(), payload), content.size(),
                                        random.Between(payload, content.size())};
  const auto length = static_cast<uint32_t>(ends[random.Uniform(ends.size())] - payload);
  std::memcpy(content.data() + frame + kFrameLengthOffset, &length, sizeof(length));
  return Concat("the length set to ", length, " in the frame at ", frame);
}

Result CheckPlausibleDamage(Random& random, const WrittenLog& log) {
  // The search for a wrong bit takes quadratic time, so large logs are left out.
  if (log.records.empty() || log.content.size() > 600) return {};
  for (int i = 0; i < 3; ++i) {
    const size_t zeros = random.OneIn(3) ? random.Between(1, 60) : 0;
    std::string changed = log.content + std::string(zeros, '\0');
    std::string name = "a log with " + DamagePlausibly(random, log, changed);
    if (random.OneIn(4)) name += " and " + DamagePlausibly(random, log, changed);
    if (zeros > 0) name += ", and zeros at its end";
    TKV_RETURN_IF_FOUND(CheckReading(log, changed, /*torn_end_allowed=*/true, name));
  }
  return {};
}

// The only record of a log is as large as correction allows, or nearly so. In one run, it is huge,
// so the end mark is a witness that is far away.
Result CheckLargeRecord(uint64_t seed, Lines& done) {
  const bool is_huge = seed % 100 == 0;
  Random random(seed);
  const LogPlan plan = {.sizes = {1, kCorrectedBytesMax, 1, {kCorrectedBytesMax}, /*rare=*/1},
                        .sync_one_in = UINT64_MAX,
                        .finishes = is_huge,
                        .has_huge_record = is_huge};
  WrittenLog log;
  done.clear();
  TKV_RETURN_IF_FOUND(WriteWholeLog(plan, {&seed, 1}, log, done));
  TKV_RETURN_IF_FOUND(CheckReading(log, log.content, true, "the whole log"));
  const uint64_t end = log.parts[1].end;
  const uint64_t offset = random.OneIn(2) ? end - 1 : random.Between(kLogHeaderBytes, end - 1);
  std::string changed = log.content;
  changed[offset] = static_cast<char>(changed[offset] ^ (is_huge ? 3 : 1 << random.Uniform(8)));
  return CheckReading(log, changed, true, Concat("a log with a wrong byte at offset ", offset));
}

// The last frame begins after more than 64 KiB, and one bit before its payload is wrong.
Result CheckLateRecord(uint64_t seed, Lines& done) {
  Random random(seed);
  const LogPlan plan = {.number = seed, .sizes = {kCorrectedBytesMax, kCorrectedBytesMax}};
  std::vector<uint64_t> numbers(17);
  for (uint64_t& number : numbers) number = random.Next();
  WrittenLog log;
  done.clear();
  TKV_RETURN_IF_FOUND(WriteWholeLog(plan, numbers, log, done));
  for (const uint64_t bit : {uint64_t{0}, random.Uniform(8 * kFrameHeaderBytes)}) {
    const uint64_t offset = log.parts.back().begin + bit / 8;
    std::string changed = log.content;
    changed[offset] = static_cast<char>(changed[offset] ^ (1 << bit % 8));
    TKV_RETURN_IF_FOUND(
        CheckReading(log, changed, true, Concat("a log with one wrong bit at offset ", offset)));
  }
  return {};
}

Result CheckDamagedBytes(const Script& script, Lines& done) {
  Random setup(script.setup);
  LogPlan plan = LogPlan::Of(setup);
  WrittenLog log;
  const size_t records = setup.OneIn(8) ? SIZE_MAX : setup.Between(1, 6);
  TKV_RETURN_IF_FOUND(WriteWholeLog(plan, AtMost(records, script.data), log, done));
  for (const uint64_t number : MovesFor(log, script)) {
    Random random(number);
    std::string changed = log.content;
    std::string name = "a log with " + Damage(random, log, changed);
    if (random.OneIn(3)) name += " and " + Damage(random, log, changed);
    if (random.OneIn(4)) {
      changed.append(random.Between(1, 100), '\0');
      name += ", and zeros at its end";
    }
    TKV_RETURN_IF_FOUND(CheckReading(log, changed, !log.finished || !random.OneIn(3), name));
  }
  TKV_RETURN_IF_FOUND(CheckPlausibleDamage(setup, log));
  if (script.setup % 10 == 1) return CheckLateRecord(script.setup, done);
  return script.setup % 10 == 0 ? CheckLargeRecord(script.setup, done) : Result();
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
