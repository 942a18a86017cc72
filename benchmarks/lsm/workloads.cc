#include "benchmarks/lsm/workloads.h"

#include <algorithm>
#include <future>

#include "benchmarks/lsm/measure.h"
#include "benchmarks/lsm/records.h"
#include "common/base/strings.h"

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

// Puts each record once, from the first to the last.
void FillInOrder(Run& run) {
  MeasurePuts(run, run.OpenEmpty(), run.records(), [](uint64_t i) { return i; });
  run.set_has_records(true);
}

// Puts each record once, in random order.
void FillAtRandom(Run& run) {
  const uint64_t records = run.records();
  MeasurePuts(run, run.OpenEmpty(), records,
              [records](uint64_t i) { return ShuffledRecord(i, records); });
  run.set_has_records(true);
}

// Puts random records that exist.
void Overwrite(Run& run) {
  constexpr uint64_t kPutsMax = 5'000'000;
  // With a seed of MeasureRate(), later gets would read only the records that were put first here.
  Random random(1000);
  MeasurePuts(run, run.OpenWithRecords(), std::min(run.records(), kPutsMax),
              [&](uint64_t) { return random.Uniform(run.records()); });
}

// Puts random records that exist, and waits for the disk. All other puts are unsynced.
void PutSynced(Run& run) { MeasureParallelPuts(run, run.OpenWithRecords(), /*sync=*/true); }

void PutInParallel(Run& run) { MeasureParallelPuts(run, run.OpenEmpty(), /*sync=*/false); }

// Writes to three column families, as the commit of a transaction does.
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

void CheckRecord(Cursor& cursor) {
  if (cursor.RecordBytes() != kRecordBytes) Fail("a record has a wrong size");
}

// Gets a record that exists.
void GetRecord(Engine& engine, uint64_t record) {
  if (!engine.Get(Key(record).view())) Fail(Concat("record ", record, " is missing"));
}

// Reads ten records, beginning with `first`. REQUIRES: they exist.
void ReadTen(Cursor& cursor, uint64_t first) {
  cursor.Seek(Key(first).view());
  for (int i = 0; i < 10; ++i, cursor.Next()) {
    if (!cursor.Valid()) Fail(Concat("there are too few records from ", first, " on"));
    CheckRecord(cursor);
  }
}

// These two functions read all records, and return their number.
uint64_t ScanForward(Engine& engine) {
  uint64_t records = 0;
  const auto cursor = engine.NewCursor();
  for (cursor->SeekToFirst(); cursor->Valid(); cursor->Next(), ++records) CheckRecord(*cursor);
  return records;
}

uint64_t ScanBackward(Engine& engine) {
  uint64_t records = 0;
  const auto cursor = engine.NewCursor();
  for (cursor->SeekToLast(); cursor->Valid(); cursor->Prev(), ++records) CheckRecord(*cursor);
  return records;
}

// Measures gets after a warm-up, which fills the caches.
void MeasureGets(Run& run, Engine& engine, const std::function<void(Client&)>& get) {
  MeasureRate(engine, 1, run.duration() / 2, get);
  run.Report("gets/s", MeasureRate(engine, run.threads(), run.duration(), get));
}

// Returns a record from 1 % of the keys, which are all cached.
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

// Moves an iterator to a random record, and reads ten from there.
void SeekAtRandom(Run& run) {
  Engine& engine = run.OpenWithRecords();
  const auto cursor = engine.NewCursor();
  const auto seek = [&](Client& client) { ReadTen(*cursor, RandomStart(run, client)); };
  run.Report("seeks/s", MeasureRate(engine, 1, run.duration(), seek));
}

// Does the same, with a new iterator each time.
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

// Gets random records, while another thread overwrites some.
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

// "Cold" means that the page cache does not contain the files.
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

// The number in the name of a workload is its number of threads.
const std::vector<Workload> kWrites = {
    {"fillseq", FillInOrder},     {"fillrandom", FillAtRandom}, {"overwrite", Overwrite},
    {"fillsync-1", PutSynced, 1}, {"fillsync-8", PutSynced, 8}, {"fillrandom-4", PutInParallel, 4},
    {"batch", WriteBatches}};

const std::vector<Workload> kReads = {{"readrandom-1", GetAtRandom, 1},
                                      {"readrandom-2", GetAtRandom, 2},
                                      {"readhot-1", GetHotRecords, 1},
                                      {"readhot-2", GetHotRecords, 2},
                                      {"readsnapshot-2", GetHotRecordsAtSnapshots, 2},
                                      {"readmissing", GetMissingRecords},
                                      {"seekrandom", SeekAtRandom},
                                      {"seeknew", SeekWithNewCursors},
                                      {"newiterator", CreateCursors},
                                      {"readseq", ScanInOrder},
                                      {"readreverse", ScanInReverse}};

const std::vector<Workload> kMixed = {{"readwhilewriting", GetWhileWriting},
                                      {"compactall", CompactAll},
                                      {"deleterange", DeleteRanges}};

const std::vector<Workload> kLarge = {{"fillrandom", FillAtRandom},
                                      {"overwrite", Overwrite},
                                      {"opencold", OpenColdFiles},
                                      {"readcold", GetFromColdFiles},
                                      {"readseqcold", ScanColdFiles}};

std::vector<Workload> Join(std::vector<Workload> first, const std::vector<Workload>& second) {
  first.append_range(second);
  return first;
}

}  // namespace

std::vector<Group> Groups(bool is_large) {
  if (is_large) return {{"large", Join(kLarge, kReads)}};
  return {{"write", kWrites}, {"read", Join(kReads, kMixed)}};
}

}  // namespace tinykv::bench
