#include "graders/track-engine/costs.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_format.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"

namespace tinykv::lsm::track {
namespace {

// The engine is a thousand times smaller than a real one, and so is the data.
constexpr uint64_t kWorkloadKeys = 16'000;
constexpr uint64_t kWorkloadWrites = 64'000;
constexpr uint64_t kWritesPerBatch = 20;
constexpr size_t kPairBytes = 208;
constexpr int kCompactionsAfterWriteMax = 5000;

struct Engine {
  sim::SimFileSystem disk;
  sim::SimClock clock;
  sim::SimExecutor background{clock};
  std::unique_ptr<DB> db;
};

uint64_t NextKey(Workload workload, uint64_t write, Random& random) {
  if (workload == Workload::kSorted) return write;
  const bool is_hot = workload == Workload::kSkewed && !random.OneIn(10);
  return is_hot ? kWorkloadKeys / 2 + random.Uniform(kWorkloadKeys / 20)
                : random.Uniform(kWorkloadKeys);
}

uint64_t TableBytesOf(const Statistics& statistics) {
  return statistics.flush_bytes + statistics.compaction_bytes_written;
}

// Runs one flush or compaction. What it writes counts for the deepest level that has changed.
void RunOneJob(Engine& engine, Measurement* measurement) {
  const Statistics before = engine.db->GetStatistics();
  engine.background.RunOne();
  const Statistics after = engine.db->GetStatistics();
  const std::vector<LevelStatistics>& levels = after.levels.front();
  size_t level = levels.size() - 1;
  while (level > 0 && levels[level].bytes == before.levels.front()[level].bytes) --level;
  measurement->written.resize(levels.size());
  measurement->written[level] += TableBytesOf(after) - TableBytesOf(before);
}

Result RunWorkload(Engine& engine, Workload workload, uint64_t seed, Measurement* measurement) {
  Random random(seed);
  std::vector<bool> is_written(kWorkloadWrites);
  uint64_t live_bytes = 0;
  uint64_t flushes = 0;
  int averaged = 0;
  Costs sums;
  for (uint64_t writes = 0; writes < kWorkloadWrites;) {
    WriteBatch batch;
    while (batch.count() < kWritesPerBatch) {
      const uint64_t number = NextKey(workload, writes++, random);
      const std::string key = Concat(10'000'000 + number);
      batch.Put(0, key, std::string(kPairBytes - key.size(), 'v'));
      if (!is_written[number]) live_bytes += kPairBytes;
      is_written[number] = true;
    }
    TKV_RETURN_IF_FOUND(ExpectOk(engine.db->Write({.sync = false}, batch), "Write()"));
    for (int tasks = 0; engine.background.ready_count() > 0; RunOneJob(engine, measurement)) {
      if (++tasks > kCompactionsAfterWriteMax) return Stuck("a compaction is due again and again");
    }
    const Statistics statistics = engine.db->GetStatistics();
    if (std::exchange(flushes, statistics.flushes) == statistics.flushes) continue;
    const std::vector<LevelStatistics>& levels = statistics.levels.front();
    measurement->moments.push_back({writes * kPairBytes, levels});
    if (writes < kWorkloadWrites / 2) continue;
    ++averaged;
    for (const LevelStatistics& level : levels) {
      sums.space += 1.0 * level.bytes / live_bytes;
      sums.reads += &level == levels.data() ? level.tables : std::min(level.tables, 1);
    }
    measurement->costs = {1.0 * TableBytesOf(statistics) / (writes * kPairBytes),
                          sums.space / averaged, sums.reads / averaged};
  }
  return averaged > 0 ? Result() : Wrong("the counter of flushes does not grow");
}

// Returns the size of a level over time, or nothing if it is always empty.
std::string Diagram(const Measurement& measurement, size_t level) {
  constexpr double kWidth = 900;
  constexpr double kHeight = 90;
  LevelStatistics most;
  for (const Measurement::Moment& moment : measurement.moments) {
    most.bytes = std::max(most.bytes, moment.levels[level].bytes);
    most.tables = std::max(most.tables, moment.levels[level].tables);
  }
  const uint64_t written = level < measurement.written.size() ? measurement.written[level] : 0;
  if (most.bytes == 0 && written == 0) return "";
  std::string outline = Concat("M0 ", static_cast<int>(kHeight));
  for (const Measurement::Moment& moment : measurement.moments) {
    absl::StrAppendFormat(
        &outline, "H%.1fV%.1f", kWidth * moment.user_bytes / measurement.moments.back().user_bytes,
        kHeight - kHeight * moment.levels[level].bytes / std::max<uint64_t>(most.bytes, 1));
  }
  return absl::StrFormat(
      "<h2>Level %d <small>up to %d KiB and %s; %d KiB written, which is %.2f of the cost of "
      "writes</small></h2>\n"
      "<svg viewBox=\"0 0 %.0f %.0f\" role=\"img\" aria-label=\"bytes in level %d over time\">"
      "<path d=\"%sV%.0fZ\"/></svg>\n",
      level, most.bytes >> 10, Counted(most.tables, "table"), written >> 10,
      1.0 * written / measurement.moments.back().user_bytes, kWidth, kHeight, level, outline,
      kHeight);
}

}  // namespace

std::string Costs::Text() const {
  return absl::StrFormat("writes %.2f, space %.2f, reads %.2f", writes, space, reads);
}

Options CostOptions(FileSystem& disk, Executor& background) {
  return {.file_system = &disk,
          .background = &background,
          .memtable_bytes = 64 << 10,
          .block_bytes = 4 << 10,
          .table_bytes = 32 << 10,
          .zstd_level = 0,
          .level_bytes_base = 256 << 10};
}

Result Measure(Workload workload, uint64_t seed, Measurement* measurement) {
  // After a failure, Close() might never return. So such an engine stays open.
  static auto& engines = *new std::vector<std::unique_ptr<Engine>>();
  Engine& engine = *engines.emplace_back(std::make_unique<Engine>());
  engine.background.SetStuckHook(
      [] { TKV_CHECK(false && "writers wait for a compaction of level 0, but none is due"); });
  auto db = DB::Open(CostOptions(engine.disk, engine.background), "db");
  TKV_RETURN_IF_FOUND(ExpectOk(db.status(), "DB::Open()"));
  engine.db = *std::move(db);
  TKV_RETURN_IF_FOUND(RunWorkload(engine, workload, seed, measurement));
  engines.pop_back();
  return {};
}

std::string LevelsPage(const std::string& task, uint64_t seed, const Measurement& measurement,
                       const Costs& limits) {
  const auto& moments = measurement.moments;
  std::string page = absl::StrFormat(
      "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>%s</title>\n"
      "<style>:root{color-scheme:light dark}body{font:16px system-ui;max-width:56em;margin:2em "
      "auto}"
      "h2{font-size:1em;margin:1em 0 .2em}small{font-weight:400}"
      "svg{width:100%%;fill:#3b82c4;border:solid gray;border-width:0 0 1px 1px}</style>\n"
      "<h1>%s, seed %d</h1>\n<p>Costs: %s.<br>Limits: %s.</p>\n"
      "<p>Each diagram shows the bytes in one level, on its own scale. From left to right, users "
      "write %d KiB.</p>\n",
      task, task, seed, measurement.costs.Text(), limits.Text(),
      moments.empty() ? 0 : moments.back().user_bytes >> 10);
  for (size_t level = 0; !moments.empty() && level < moments.front().levels.size(); ++level) {
    page += Diagram(measurement, level);
  }
  return page + "</html>\n";
}

}  // namespace tinykv::lsm::track
