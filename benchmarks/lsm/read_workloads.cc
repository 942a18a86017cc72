#include <algorithm>

#include "benchmarks/lsm/measure.h"
#include "benchmarks/lsm/reads.h"
#include "benchmarks/lsm/records.h"
#include "benchmarks/lsm/workloads.h"

namespace tinykv::bench {
namespace {

// Measures gets after a warm-up, which fills the caches.
void MeasureGets(Run& run, Engine& engine, const std::function<void(Client&)>& get) {
  MeasureRate(engine, 1, run.duration() / 2, get);
  run.Report("gets/s", MeasureRate(engine, run.threads(), run.duration(), get));
}

uint64_t RandomHotRecord(const Run& run, Client& client) {
  const uint64_t hot_records = std::max<uint64_t>(run.records() / 100, 1);
  return run.records() / 2 + client.random.Uniform(hot_records);
}

// Returns a random record with at least ten records after it.
uint64_t RandomStart(const Run& run, Client& client) {
  return client.random.Uniform(run.records() - 10);
}

void MeasureScans(Run& run, uint64_t (*scan)(Engine&)) {
  Engine& engine = run.OpenWithRecords();
  uint64_t scans = 0;
  const Duration begin = SystemClock().Now();
  do {
    if (scan(engine) != run.records()) Fail("a scan has found the wrong number of records");
    ++scans;
  } while (SystemClock().Now() - begin < run.duration());
  run.Report("records/s", static_cast<double>(scans * run.records()) / SecondsSince(begin));
}

}  // namespace

void GetAtRandom(Run& run) {
  Engine& engine = run.OpenWithRecords();
  ResetPeakMemory();
  MeasureGets(run, engine,
              [&](Client& client) { GetRecord(engine, client.random.Uniform(run.records())); });
  run.Report("peak memory, MiB", PeakMemoryMiB());
}

void GetHotRecords(Run& run) {
  Engine& engine = run.OpenWithRecords();
  MeasureGets(run, engine,
              [&](Client& client) { GetRecord(engine, RandomHotRecord(run, client)); });
}

void GetHotRecordsAtSnapshots(Run& run) {
  Engine& engine = run.OpenWithRecords();
  MeasureGets(run, engine, [&](Client& client) {
    const Key key(RandomHotRecord(run, client));
    if (!engine.GetAtNewSnapshot(key.view())) Fail("a record is missing at a snapshot");
  });
}

void GetMissingRecords(Run& run) {
  Engine& engine = run.OpenWithRecords();
  MeasureGets(run, engine, [&](Client& client) {
    const Key missing(client.random.Uniform(run.records()), 'x');
    if (engine.Get(missing.view())) Fail("a record exists that was never written");
  });
}

void SeekAtRandom(Run& run) {
  Engine& engine = run.OpenWithRecords();
  const auto cursor = engine.NewCursor();
  const auto seek = [&](Client& client) { ReadTen(*cursor, RandomStart(run, client)); };
  run.Report("seeks/s", MeasureRate(engine, 1, run.duration(), seek));
}

void SeekWithNewCursors(Run& run) {
  Engine& engine = run.OpenWithRecords();
  const auto seek = [&](Client& client) { ReadTen(*engine.NewCursor(), RandomStart(run, client)); };
  run.Report("seeks/s", MeasureRate(engine, 1, run.duration(), seek));
}

void CreateCursors(Run& run) {
  Engine& engine = run.OpenWithRecords();
  const auto create = [&](Client&) { engine.NewCursor(); };
  run.Report("iterators/s", MeasureRate(engine, 1, run.duration(), create));
}

void ScanInOrder(Run& run) { MeasureScans(run, ScanForward); }

void ScanInReverse(Run& run) { MeasureScans(run, ScanBackward); }

}  // namespace tinykv::bench
