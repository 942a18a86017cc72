#include <algorithm>
#include <future>

#include "benchmarks/lsm/measure.h"
#include "benchmarks/lsm/reads.h"
#include "benchmarks/lsm/records.h"
#include "benchmarks/lsm/workloads.h"

namespace tinykv::bench {
namespace {

// Overwrites 20,000 records per second until `stop` is ready. Returns the time of the longest put.
Duration PutSlowly(const Run& run, Engine& engine, const std::future<void>& stop) {
  constexpr std::chrono::milliseconds kPeriod(1);
  constexpr int kPutsPerPeriod = 20;
  const auto writer = engine.NewWriter();
  Random random(1);
  Duration longest = {};
  auto next = std::chrono::steady_clock::now();
  while (stop.wait_until(next) == std::future_status::timeout) {
    next += kPeriod;
    for (int i = 0; i < kPutsPerPeriod; ++i) {
      const uint64_t record = random.Uniform(run.records());
      const Duration begin = SystemClock().Now();
      writer->Put(0, Key(record).view(), run.ValueOf(record).view());
      writer->Commit(/*sync=*/false);
      longest = std::max(longest, SystemClock().Now() - begin);
    }
  }
  return longest;
}

// Deletes `count` records behind each other, beginning with a random one.
void DeleteSome(const Run& run, Client& client, uint64_t count) {
  const uint64_t first = client.random.Uniform(run.records() - count);
  client.writer->DeleteRecords(first, first + count);
  client.writer->Commit(/*sync=*/false);
}

}  // namespace

void GetWhileWriting(Run& run) {
  Engine& engine = run.OpenWithRecords();
  std::promise<void> stop;
  std::future<Duration> longest_put =
      std::async(std::launch::async,
                 [&, stopped = stop.get_future()] { return PutSlowly(run, engine, stopped); });
  const auto get = [&](Client& client) { GetRecord(engine, client.random.Uniform(run.records())); };
  run.Report("gets/s", MeasureRate(engine, 1, 2 * run.duration(), get));
  stop.set_value();
  run.Report("longest put, ms", Milliseconds(longest_put.get()));
}

void CompactAll(Run& run) {
  Engine& engine = run.OpenWithRecords();
  engine.Flush();
  const Duration begin = SystemClock().Now();
  engine.CompactAll();
  const double seconds = SecondsSince(begin);
  run.Report("MB/s", static_cast<double>(run.records() * kRecordBytes) / 1e6 / seconds);
}

void DeleteRanges(Run& run) {
  constexpr int kRanges = 5'000;
  Engine& engine = run.OpenWithRecords();
  run.set_has_records(false);
  Client deleter = {Random(1), engine.NewWriter()};
  Duration begin = SystemClock().Now();
  for (int i = 0; i < kRanges; ++i) DeleteSome(run, deleter, /*count=*/100);
  run.Report("ranges/s", kRanges / SecondsSince(begin));

  begin = SystemClock().Now();
  const uint64_t records_left = ScanForward(engine);
  run.Report("then scan, records/s", static_cast<double>(records_left) / SecondsSince(begin));

  // A server may serve reads between its range deletes.
  const auto delete_and_get = [&](Client& client) {
    DeleteSome(run, client, /*count=*/5);
    engine.Get(Key(client.random.Uniform(run.records())).view());
  };
  run.Report("then range and get, pairs/s", MeasureRate(engine, 1, run.duration(), delete_and_get));
}

void OpenColdFiles(Run& run) {
  run.CloseAndDropCaches();
  const Duration begin = SystemClock().Now();
  run.Reopen();
  run.Report("ms", Milliseconds(SystemClock().Now() - begin));
}

void GetFromColdFiles(Run& run) {
  run.CloseAndDropCaches();
  Engine& engine = run.Reopen();
  const auto get = [&](Client& client) { GetRecord(engine, client.random.Uniform(run.records())); };
  run.Report("gets/s", MeasureRate(engine, 1, run.duration(), get));
}

void ScanColdFiles(Run& run) {
  run.CloseAndDropCaches();
  Engine& engine = run.Reopen();
  const Duration begin = SystemClock().Now();
  const uint64_t records = ScanForward(engine);
  run.Report("records/s", static_cast<double>(records) / SecondsSince(begin));
}

}  // namespace tinykv::bench
