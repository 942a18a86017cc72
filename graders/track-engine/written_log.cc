#include "graders/track-engine/written_log.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "graders/sim/sim_file_system.h"
#include "lsm/log/log_format.h"
#include "lsm/log/log_writer.h"

namespace tinykv::lsm::track {
namespace {

// Returns the number of wrong bits in a part, but at most 2.
int WrongBits(const WrittenLog& log, const WrittenLog::Part& part, std::string_view changed) {
  constexpr uint64_t kChunkBytes = 512;
  if (part.end > changed.size()) return 2;
  int bits = 0;
  for (uint64_t chunk = part.begin; chunk < part.end && bits < 2; chunk += kChunkBytes) {
    const uint64_t size = std::min(kChunkBytes, part.end - chunk);
    const char* before = log.content.data() + chunk;
    const char* after = changed.data() + chunk;
    if (std::memcmp(before, after, size) == 0) continue;
    for (uint64_t i = 0; i < size && bits < 2; ++i) {
      if (before[i] != after[i]) bits += std::popcount(static_cast<uint8_t>(before[i] ^ after[i]));
    }
  }
  return std::min(bits, 2);
}

// The reader must end without an error after the first `parts` parts.
Result ExpectEnd(const Reading& reading, const WrittenLog& log, size_t parts,
                 std::string_view name) {
  TKV_RETURN_IF_FOUND(ExpectOk(reading.status, Concat("reading ", name)));
  const size_t records = std::min(parts == 0 ? 0 : parts - 1, log.records.size());
  if (reading.records.size() != records) {
    return Wrong(Concat("in ", name, ", the reader must find ", Counted(records, "record"),
                        ", but finds ", reading.records.size()));
  }
  for (size_t i = 0; i < reading.offsets.size(); ++i) {
    const bool is_end = i + 1 == reading.offsets.size();
    const uint64_t expected = parts == 0 ? 0 : log.parts[is_end ? parts - 1 : i].end;
    if (reading.offsets[i] == expected) continue;
    return Wrong(Concat("in ", name, ", offset() must be ", expected, ' ',
                        is_end ? "at the end" : Concat("after ", Counted(i, "record")), ", but is ",
                        reading.offsets[i]));
  }
  CountWork(parts == log.parts.size() ? "whole logs" : "torn tails");
  return {};
}

Result ExpectReport(const Reading& reading, const std::string& what,
                    std::optional<uint64_t> offset) {
  TKV_RETURN_IF_FOUND(ExpectDamage(reading.status, what, kLogName, offset));
  CountWork("reports of damage");
  if (!reading.forgets_error) return {};
  return Remark("after ReadRecord() has reported damage, the next call should report it again");
}

}  // namespace

Values DrawRecordSizes(Random& random, uint64_t large_one_in) {
  const bool is_large = random.OneIn(large_one_in);
  return {.low = 1,
          .high = is_large ? 1'200'000U : 70'000U,
          .usual = 30,
          .limits = {is_large ? 1 << 20 : kCorrectedBytesMax},
          .rare = is_large || random.OneIn(3) ? 3U : 30U};
}

// Most bytes of a large record cannot be the length of a frame. Otherwise, a simple search for a
// witness would compute too many checksums.
std::string DrawRecord(Random& random, size_t size) {
  constexpr size_t kDrawnMax = 200;
  std::string record = DrawBytes(random, std::min(size, kDrawnMax));
  record.resize(size, random.OneIn(3) && size < kHugeBytes ? '\0' : '.');
  if (random.OneIn(2)) record.back() = random.OneIn(2) ? '\0' : '!';
  return record;
}

LogPlan LogPlan::Of(Random& random) {
  return {.number = Draw(random, {.rare = 2}),
          .sizes = DrawRecordSizes(random, /*large_one_in=*/40),
          .sync_one_in = random.OneIn(4) ? 20 : random.Between(1, 4),
          .finishes = random.OneIn(3)};
}

WrittenLog WriteLog(WritableFile& file, const LogPlan& plan, std::span<const uint64_t> numbers,
                    Lines& done) {
  WrittenLog log{.number = plan.number};
  LogWriter writer(file, log.number);
  done.push_back(Concat("WriteHeader() of log ", log.number));
  if (!writer.WriteHeader().ok()) return log;
  log.parts.push_back({0, kLogHeaderBytes});
  uint64_t synced = 0;
  const auto add_part = [&](uint64_t payload_bytes) {
    const uint64_t begin = log.parts.back().end;
    log.parts.push_back({begin, begin + kFrameHeaderBytes + payload_bytes, synced});
  };
  for (const uint64_t number : numbers) {
    Random random(number);
    if (random.OneIn(plan.sync_one_in)) {
      done.push_back("Sync()");
      if (!writer.Sync().ok()) return log;
      log.synced_records = log.records.size();
      synced = log.parts.back().end;
    }
    const bool is_huge = plan.has_huge_record && log.records.empty();
    const std::string& record = log.records.emplace_back(
        DrawRecord(random, is_huge ? kHugeBytes : Draw(random, plan.sizes)));
    done.push_back(Concat("AddRecord(", Quote(record, 8), ") at offset ", log.parts.back().end));
    if (!writer.AddRecord(record).ok()) return log;
    add_part(record.size());
  }
  done.push_back(plan.finishes ? "Finish()" : "Sync()");
  if (!(plan.finishes ? writer.Finish() : writer.Sync()).ok()) return log;
  log.synced_records = log.records.size();
  log.finished = plan.finishes;
  synced = log.parts.back().end;
  if (log.finished) add_part(0);
  return log;
}

Reading ReadLog(FileSystem& disk, const LogReader::Options& options) {
  constexpr size_t kRecordsMax = 1000;
  Reading reading;
  const auto reader = LogReader::Open(disk, kLogName, options);
  reading.status = reader.status();
  // The views must stay valid, so they are copied at the end.
  std::vector<std::string_view> views;
  while (reading.status.ok() && views.size() < kRecordsMax) {
    reading.offsets.push_back((*reader)->offset());
    const auto record = (*reader)->ReadRecord();
    reading.status = record.status();
    if (!record.ok()) reading.forgets_error = (*reader)->ReadRecord().ok();
    if (!record.ok() || !*record) break;
    views.push_back(**record);
  }
  if (reading.status.ok()) {
    reading.offsets.push_back((*reader)->offset());
    const auto again = (*reader)->ReadRecord();
    if (!again.ok() || *again || (*reader)->offset() != reading.offsets.back()) {
      reading.status = absl::UnknownError("another result or offset() in a call after the end");
    }
  }
  reading.records.assign(views.begin(), views.end());
  return reading;
}

Reading ReadLog(std::string_view content, const LogReader::Options& options) {
  sim::SimFileSystem disk;
  TKV_CHECK(disk.Create(kLogName).value()->Append(content).ok());
  return ReadLog(disk, options);
}

Result ExpectPrefix(const Reading& reading, const WrittenLog& log, std::string_view name) {
  const auto wrong = std::ranges::mismatch(reading.records, log.records).in1;
  if (wrong == reading.records.end()) return {};
  return Wrong(Concat("in ", name, ", the reader finds ", Quote(*wrong, 16), " as record ",
                      wrong - reading.records.begin() + 1, ", which was not written there"));
}

Result CheckReading(const WrittenLog& log, std::string_view changed, bool torn_end_allowed,
                    std::string_view name) {
  const Reading reading = ReadLog(changed, {log.number, torn_end_allowed});
  TKV_RETURN_IF_FOUND(ExpectPrefix(reading, log, name));
  std::vector<int> wrong_bits;
  uint64_t witnessed = 0;
  for (const WrittenLog::Part& part : log.parts) {
    wrong_bits.push_back(WrongBits(log, part, changed));
    if (wrong_bits.back() == 0) witnessed = part.synced;
  }
  for (size_t i = 0; i < log.parts.size(); ++i) {
    if (wrong_bits[i] == 0) continue;
    const WrittenLog::Part& part = log.parts[i];
    const bool is_damage = !torn_end_allowed || witnessed > part.begin;
    const bool is_record = i > 0 && i <= log.records.size();
    const bool must_correct =
        !is_damage && is_record && part.end - part.begin <= kFrameHeaderBytes + kCorrectedBytesMax;
    const auto offset = i > 0 ? std::optional(part.begin) : std::nullopt;
    Result found =
        !is_damage ? ExpectEnd(reading, log, i, Concat(name, ", without a witness"))
                   : ExpectReport(reading,
                                  Concat("in ", name, ", the bytes at ", part.begin,
                                         torn_end_allowed ? " have a witness" : " were finished"),
                                  offset);
    // A reader may correct any single bit.
    if (wrong_bits[i] == 1 &&
        (must_correct || (is_record ? reading.records.size() >= i : found.has_value())))
      continue;
    return found;
  }
  if (!log.finished && !torn_end_allowed) {
    return ExpectReport(reading, Concat(name, " must have an end mark"), log.parts.back().end);
  }
  if (log.finished && changed.find_first_not_of('\0', log.parts.back().end) != changed.npos) {
    return ExpectReport(reading, Concat(name, " has data after its end mark"), std::nullopt);
  }
  return ExpectEnd(reading, log, log.parts.size(), name);
}

}  // namespace tinykv::lsm::track
