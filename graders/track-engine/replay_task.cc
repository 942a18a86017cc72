// This file has the task for the replay of logs.
#include <algorithm>
#include <array>
#include <numeric>

#include "graders/track-engine/memtable_check.h"
#include "graders/track-engine/scenarios.h"
#include "graders/track-engine/whole_engine.h"
#include "lsm/db/log_replay.h"
#include "lsm/db/write_ahead_log.h"
#include "lsm/log/log_format.h"

namespace tinykv::lsm::track {
namespace {

// PlannedRecord is a mark, or else a batch.
struct PlannedRecord {
  std::optional<LogMark> mark = {};
  std::span<const History::Event> events = {};
  bool follows_sync = false;

  std::string Encode() const { return mark ? mark->Encode() : BatchOf(events).encoded(); }
  std::string Text() const {
    if (mark) return Concat("a mark with last ", mark->last, " and durable ", mark->durable);
    return Concat("a batch with the writes ", events.front().sequence, " to ",
                  events.back().sequence);
  }
};

struct PlannedLog {
  FileNumber number = 0;
  std::vector<PlannedRecord> records = {};
};

// Replay is one database that is recovered. Its logs are those that the engine would write.
class Replay {
 public:
  Replay(const Script& script, Lines& done)
      : random_(script.setup), shape_(random_), moves_(AtMost(8, script.moves)), done_(done) {
    const size_t families = DrawFamilies(random_, shape_);
    history_ =
        History::Of(shape_, AtMost(random_.Between(1, 30), script.data), {.has_gaps = false}, done);
    request_.last_sequence = shape_.origin;
    request_.column_families_now = families + random_.Uniform(3);
    request_.column_families.resize(request_.column_families_now);
    std::iota(request_.column_families.begin(), request_.column_families.end(), 0);
    if (!random_.OneIn(4)) random_.Shuffle(request_.column_families);
    request_.column_families.resize(families);
    PlanLogs();
  }

  Result Run() {
    enum Fate { kLosses, kWrongRecord, kPerhapsNoLogs, kWrongFiles };
    const Fate fate = DrawWeighted<Fate>(
        random_, {{kLosses, 3}, {kWrongRecord, 2}, {kPerhapsNoLogs, 1}, {kWrongFiles, 2}});
    if (fate == kLosses) return CheckLosses();
    if (fate == kWrongRecord && !history_.events.empty()) return CheckWrongRecord();
    Write();
    TKV_RETURN_IF_FOUND(ExpectWrites(history_.events.size()));
    TKV_RETURN_IF_FOUND(CheckFailedRead());
    if (fate == kPerhapsNoLogs && random_.OneIn(3)) return CheckNoLogs();
    return CheckWrongFiles();
  }

 private:
  void PlanLogs() {
    const uint64_t count = random_.Between(1, 5);
    const uint64_t sync_one_in = random_.OneIn(2) ? 3 : 20;
    FileNumber number = DrawOrigin(random_, 5, kNumberMax - 100);
    SequenceNumber last = shape_.origin;
    SequenceNumber durable = last;
    std::span<const History::Event> rest = history_.events;
    while (logs_.size() < count) {
      // An ingestion may have used sequence numbers after the first mark of the oldest log.
      const SequenceNumber ingested = logs_.empty() ? std::min(last, random_.Uniform(3)) : 0;
      const LogMark first{last - ingested, durable - ingested, random_.Next()};
      PlannedLog& log = logs_.emplace_back(PlannedLog{number += random_.Between(1, 3), {{first}}});
      while (!rest.empty() && (logs_.size() == count || !random_.OneIn(3))) {
        const uint64_t size = Draw(random_, {1, rest.size(), /*usual=*/1 + rest.size() / 4, {}, 8});
        log.records.push_back({.events = rest.first(size)});
        rest = rest.subspan(size);
        last += size;
        if (!random_.OneIn(sync_one_in)) continue;
        durable = last;
        log.records.push_back({.mark = LogMark{last, durable}, .follows_sync = true});
      }
    }
    if (!random_.OneIn(4)) return;
    logs_.back().records.push_back({.mark = LogMark{last, last}, .follows_sync = true});
    request_.closed_log = number;
  }

  // Writes the logs, and returns the offset of `special`. It is stored as `replacement`.
  uint64_t Write(const PlannedRecord* special = nullptr, std::string_view replacement = {}) {
    CreateFolder(disk_);
    uint64_t offset = 0;
    for (const PlannedLog& log : logs_) {
      request_.logs.push_back(log.number);
      done_.push_back(
          Concat("log ", log.number, log.number == request_.closed_log ? ", closed:" : ":"));
      const auto file = disk_.Create(LogPath(kFolder, log.number)).value();
      if (log.records.empty() && random_.OneIn(2)) continue;
      LogWriter writer(*file, log.number);
      absl::Status status = writer.WriteHeader();
      for (const PlannedRecord& record : log.records) {
        if (record.follows_sync) status.Update(writer.Sync());
        if (&record == special) offset = writer.size();
        status.Update(writer.AddRecord(&record == special ? replacement : record.Encode()));
        done_.push_back("  " + record.Text());
      }
      status.Update(log.number == request_.closed_log ? writer.Finish() : absl::OkStatus());
      TKV_CHECK(status.ok() && "the writer of a log has failed without a reason");
    }
    done_.push_back(Concat("the tables end with write ", request_.last_sequence));
    return offset;
  }

  // The memtable must have the first `count` writes, in the current column families.
  Result ExpectWrites(size_t count) {
    disk_.SetFaults({});
    const auto replayed = ReplayLogs(request_);
    TKV_RETURN_IF_FOUND(ExpectOk(replayed.status(), "ReplayLogs()"));
    if (disk_.changes() > 0) return Wrong("ReplayLogs() must not change files");
    const MemTable& memtable = **replayed;
    if (memtable.log_number() != request_.logs.back() ||
        memtable.column_families() != request_.column_families_now) {
      return Wrong(Concat("the memtable must have the number of the last log, ",
                          request_.logs.back(), ", and ", request_.column_families_now,
                          " column families, not ", memtable.log_number(), " and ",
                          memtable.column_families()));
    }
    History expected = history_;
    expected.events.resize(count);
    for (History::Event& event : expected.events) {
      event.family = request_.column_families[event.family];
    }
    Shape shape = shape_;
    for (ColumnFamilyId& family : shape.families) {
      done_.push_back(
          Concat("column family ", family, " is now ", request_.column_families[family]));
      family = request_.column_families[family];
    }
    TKV_RETURN_IF_FOUND(CheckReads(memtable, shape, expected, random_, /*gets=*/30));
    CountWork("replayed writes", count);
    return CheckIterators(memtable, shape, expected, moves_, done_);
  }

  // The error must have the name of the file `path`, or else of any log.
  Result ExpectLoss(std::string_view what, std::string_view path = "/.log",
                    std::optional<uint64_t> offset = std::nullopt) {
    CountWork("reports of damage");
    return ExpectDamage(ReplayLogs(request_).status(), what, path.substr(path.find('/') + 1),
                        offset);
  }

  // Some logs lose their end, or vanish. That is damage exactly if a mark proves a sync.
  Result CheckLosses() {
    SequenceNumber kept = shape_.origin + history_.events.size();
    SequenceNumber durable = 0;
    for (PlannedLog& log : logs_) {
      size_t size = log.records.size();
      if (log.number != request_.closed_log && random_.OneIn(2)) {
        size = random_.OneIn(2) ? size - 1 : random_.Uniform(size);
      }
      for (size_t i = 0; i < log.records.size(); ++i) {
        const PlannedRecord& record = log.records[i];
        if (i < size && record.mark) durable = std::max(durable, record.mark->durable);
        if (i >= size && !record.mark) kept = std::min(kept, record.events.front().sequence - 1);
      }
      log.records.resize(size);
    }
    // The name of the oldest log is durable.
    const FileNumber oldest = logs_.front().number;
    std::erase_if(logs_, [&](const PlannedLog& log) {
      return log.records.empty() && log.number != oldest && random_.OneIn(2);
    });
    Write();
    if (durable <= kept) return ExpectWrites(kept - shape_.origin);
    return ExpectLoss(
        Concat("write ", kept + 1, " is missing, but a mark says that it was durable"));
  }

  // One batch is valid as a record, but not as a batch in this place.
  Result CheckWrongRecord() {
    std::vector<std::pair<FileNumber, const PlannedRecord*>> batches;
    for (const PlannedLog& log : logs_) {
      for (const PlannedRecord& one : log.records) {
        if (!one.mark) batches.emplace_back(log.number, &one);
      }
    }
    // Nothing but its own check notices a mistake in the last batch.
    const auto chosen =
        random_.OneIn(2) ? batches.back() : batches[random_.Uniform(batches.size())];
    const PlannedRecord& record = *chosen.second;
    std::vector<History::Event> events(record.events.begin(), record.events.end());
    enum Flaw { kUnknownFamily, kSmallSequence, kLargeSequence, kMalformed };
    const Flaw flaw = DrawWeighted<Flaw>(
        random_, {{kUnknownFamily, 1}, {kSmallSequence, 1}, {kLargeSequence, 1}, {kMalformed, 1}});
    if (flaw == kUnknownFamily) {
      const uint32_t beyond = std::array{0U, 0U, 1U << 8, 1U << 16, 1U << 31}[random_.Uniform(5)];
      events[random_.Uniform(events.size())].family =
          static_cast<ColumnFamilyId>(request_.column_families.size() + beyond);
    }
    WriteBatch batch = BatchOf(events);
    if (flaw == kSmallSequence) batch.set_sequence(batch.sequence() - 1);
    if (flaw == kLargeSequence) {
      batch.set_sequence(batch.sequence() + (uint64_t{1} << random_.Uniform(2) * 32));
    }
    const uint64_t offset =
        Write(&record, batch.encoded().substr(0, batch.size_bytes() - (flaw == kMalformed)));
    const char* what = flaw == kUnknownFamily   ? " writes to an unknown column family"
                       : flaw == kSmallSequence ? " has too small a sequence number"
                       : flaw == kLargeSequence ? " has too large a sequence number"
                                                : " is malformed";
    return ExpectLoss(record.Text() + what, LogPath(kFolder, chosen.first), offset);
  }

  Result CheckFailedRead() {
    const uint64_t failing = random_.Between(1, 3 * logs_.size());
    disk_.SetFaults({.failed_read = {{.at = failing}}});
    const bool is_ignored = ReplayLogs(request_).ok() && disk_.reads() >= failing;
    disk_.SetFaults({});
    if (!is_ignored) return {};
    return Wrong(Concat("read ", failing, " of the disk fails, but ReplayLogs() returns OK"));
  }

  // A new database has no logs. A closed one must have its last log, whatever its number is.
  Result CheckNoLogs() {
    done_.push_back("the request lists none of these logs");
    request_.logs.clear();
    request_.closed_log.reset();
    const auto replayed = ReplayLogs(request_);
    TKV_RETURN_IF_FOUND(ExpectOk(replayed.status(), "ReplayLogs() without logs"));
    if (*replayed == nullptr || (*replayed)->column_families() != request_.column_families_now) {
      return Wrong("without logs, ReplayLogs() must return a memtable with all column families");
    }
    request_.closed_log = Draw(random_, {.low = 1, .high = kNumberMax, .usual = 2});
    return ExpectLoss(Concat("the closed log, ", *request_.closed_log, ", is missing"));
  }

  // Changes the files or the request of a database that has lost nothing so far.
  Result CheckWrongFiles() {
    const PlannedLog& log = logs_[random_.Uniform(logs_.size())];
    const std::string path = LogPath(kFolder, log.number);
    enum Flaw { kDamagedFrame, kWrongClosedLog, kUnknownVersion };
    const Flaw flaw = DrawWeighted<Flaw>(
        random_,
        {{kDamagedFrame, 1}, {kWrongClosedLog, 1}, {kUnknownVersion, 1}, {kWrongClosedLog, 1}});
    if (random_.OneIn(2) && logs_.size() > 1 && logs_[1].records[0].mark->last > shape_.origin) {
      request_.logs.erase(request_.logs.begin());
      return ExpectLoss(Concat("the oldest log, ", logs_[0].number, ", is missing"));
    }
    if (flaw == kDamagedFrame && std::ranges::any_of(log.records, &PlannedRecord::follows_sync)) {
      TKV_CHECK(disk_.FlipBit(path, kLogHeaderBytes, 0).ok());
      TKV_CHECK(disk_.FlipBit(path, kLogHeaderBytes, 1).ok());
      return ExpectLoss(Concat("a synced frame of log ", log.number, " is damaged"), path);
    }
    if (flaw == kUnknownVersion) {
      std::string header = disk_.contents()[path].substr(0, kLogHeaderChecksumOffset);
      ++header[sizeof(kLogMagic)];
      PutFixed64(&header, LogChecksum(log.number, 0, header));
      TKV_CHECK(disk_.Create(path).value()->Append(header).ok());
      return ExpectError(ReplayLogs(request_).status(), absl::StatusCode::kFailedPrecondition,
                         Concat("log ", log.number, " has an unknown format version"));
    }
    if (!request_.closed_log) {
      request_.closed_log = logs_.back().number;
      return ExpectLoss("the manifest says that the last log was closed, but it has no end mark");
    }
    if (random_.OneIn(2)) {
      request_.logs.resize(random_.OneIn(2) ? 0 : logs_.size() - 1);
      return ExpectLoss("the closed log is missing");
    }
    request_.logs.push_back(*request_.closed_log + 1);
    TKV_CHECK(disk_.Create(LogPath(kFolder, request_.logs.back())).ok());
    return ExpectLoss("a log is newer than the closed one");
  }

  Random random_;
  Shape shape_;
  const std::span<const uint64_t> moves_;
  Lines& done_;
  History history_;
  std::vector<PlannedLog> logs_;
  sim::SimFileSystem disk_;
  LogReplayRequest request_{.file_system = disk_, .directory = kFolder};
};

}  // namespace

Result CheckReplay(const Script& script, Lines& done) { return Replay(script, done).Run(); }

}  // namespace tinykv::lsm::track
