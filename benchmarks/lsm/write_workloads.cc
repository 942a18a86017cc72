#include <algorithm>

#include "benchmarks/lsm/measure.h"
#include "benchmarks/lsm/records.h"
#include "benchmarks/lsm/workloads.h"

namespace tinykv::bench {
namespace {

// Puts `count` records from one thread, one by one. `record_at` returns the number of the i-th.
void MeasurePuts(Run& run, Engine& engine, uint64_t count,
                 const std::function<uint64_t(uint64_t)>& record_at) {
  const auto writer = engine.NewWriter();
  ResetPeakMemory();
  const uint64_t written_before = BytesWritten();
  const Duration begin = SystemClock().Now();
  Duration longest = {};
  Duration last = begin;
  for (uint64_t i = 0; i < count; ++i) {
    writer->Put(0, Key(record_at(i)).view(), run.ValueOf(i).view());
    writer->Commit(/*sync=*/false);
    const Duration now = SystemClock().Now();
    longest = std::max(longest, now - last);
    last = now;
  }
  const auto puts = static_cast<double>(count);
  const auto rate_until = [&](Duration end) {
    return puts / std::chrono::duration<double>(end - begin).count();
  };
  run.Report("puts/s", rate_until(last));
  engine.Flush();
  run.Report("until compacted, puts/s", rate_until(AwaitIdle()));
  run.Report("longest put, ms", Milliseconds(longest));
  run.Report("peak memory, MiB", PeakMemoryMiB());
  run.Report("bytes written per byte put",
             static_cast<double>(BytesWritten() - written_before) / (puts * kRecordBytes));
  run.Report("tables, MiB", TablesMiB(run.folder()));
}

// Lets several threads put random records.
void MeasureParallelPuts(Run& run, Engine& engine, bool sync) {
  const double rate = MeasureRate(engine, run.threads(), run.duration(), [&](Client& client) {
    const uint64_t record = client.random.Uniform(run.records());
    client.writer->Put(0, Key(record).view(), run.ValueOf(record).view());
    client.writer->Commit(sync);
  });
  run.Report("puts/s", rate);
}

}  // namespace

void FillInOrder(Run& run) {
  MeasurePuts(run, run.OpenEmpty(), run.records(), [](uint64_t i) { return i; });
  run.set_has_records(true);
}

void FillAtRandom(Run& run) {
  const uint64_t records = run.records();
  MeasurePuts(run, run.OpenEmpty(), records,
              [records](uint64_t i) { return ShuffledRecord(i, records); });
  run.set_has_records(true);
}

void Overwrite(Run& run) {
  constexpr uint64_t kPutsMax = 5'000'000;
  // With a seed of MeasureRate(), later gets would read only the records that were put first here.
  Random random(1000);
  MeasurePuts(run, run.OpenWithRecords(), std::min(run.records(), kPutsMax),
              [&](uint64_t) { return random.Uniform(run.records()); });
}

void PutSynced(Run& run) { MeasureParallelPuts(run, run.OpenWithRecords(), /*sync=*/true); }

void PutInParallel(Run& run) { MeasureParallelPuts(run, run.OpenEmpty(), /*sync=*/false); }

void WriteBatches(Run& run) {
  if (run.subject() == "leveldb") return;  // It has no column families.
  const uint64_t batches = run.records() / 5;
  const auto writer = run.OpenEmpty(/*column_families=*/3).NewWriter();
  const Duration begin = SystemClock().Now();
  for (uint64_t i = 0; i < batches; ++i) {
    const Key key(ShuffledRecord(i, batches));
    const Value value = run.ValueOf(i);
    writer->Put(0, key.view(), value.view());
    writer->Put(1, key.view(), value.view().substr(0, 30));
    writer->Delete(1, key.view());
    writer->Put(2, key.view(), value.view().substr(0, 20));
    writer->Commit(/*sync=*/false);
  }
  run.Report("batches/s", static_cast<double>(batches) / SecondsSince(begin));
}

}  // namespace tinykv::bench
