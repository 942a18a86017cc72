#include "tests/simulation/plan.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <initializer_list>

#include "absl/strings/str_join.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "graders/task/values.h"

namespace tinykv::simulation {
namespace {

using grading::Draw;
using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr uint64_t kKibibyte = 1024;

uint64_t OneOf(Random& random, std::initializer_list<uint64_t> values) {
  return values.begin()[random.Uniform(values.size())];
}

std::set<Feature> DrawFeatures(Random& random) {
  using enum Feature;
  std::set<Feature> features;
  for (const Feature feature :
       {kOptimistic, kPessimistic, kTikv, kLargeTxn, kIngestion, kRawKeys, kChangeStream, kBackup,
        kRangeDeletion, kPlacement, kMerge, kGarbageCollection}) {
    if (random.Percent(80)) features.insert(feature);
  }
  for (const Feature feature :
       {kCrash, kPowerLoss, kOrderlyStop, kPause, kPartition, kSlowDisk, kSlowThread, kLateCall}) {
    if (random.Percent(60)) features.insert(feature);
  }
  if (random.Percent(35)) features.insert(kRestore);
  for (const Feature feature : {kFullDisk, kLostStore}) {
    if (random.Percent(25)) features.insert(feature);
  }
  return features;
}

// Returns the lowest cluster.region_requests at which regions without clients still merge. A pair
// may have a quarter of it, and frequent garbage collection alone can send more.
uint64_t RegionRequestsMin(const Plan& plan, uint64_t keep_seconds) {
  if (!plan.Has(Feature::kMerge) || plan.manual_gc) return 0;
  // Each store sends a region up to this many requests in the time for which it keeps versions.
  constexpr uint64_t kRequestsOfCollector = 30;
  const uint64_t requests_of_pair = 2 * plan.stores * kRequestsOfCollector / keep_seconds;
  return 4 * requests_of_pair;
}

void DrawFlags(Random& random, Plan& plan) {
  std::vector<std::string> common;
  const auto set = [](std::vector<std::string>& flags, const char* name, const auto& value) {
    flags.push_back(Concat("--", name, '=', value));
  };
  set(common, "raft.lease", random.OneIn(4) ? "true" : "false");
  set(common, "raft.log-entries-max", Draw(random, {.low = 5, .high = 500, .usual = 60}));
  set(common, "engine.memtable-bytes", plan.memtable_bytes);
  set(common, "engine.block-bytes", OneOf(random, {1, 4, 16}) * kKibibyte);
  set(common, "engine.table-bytes", OneOf(random, {64, 256}) * kKibibyte);
  set(common, "engine.block-cache-bytes", OneOf(random, {64, 1024, 8192}) * kKibibyte);
  set(common, "engine.zstd-level", OneOf(random, {0, 1}));
  set(common, "engine.background-threads", OneOf(random, {1, 2}));
  set(common, "engine.bloom-bits-per-key", Draw(random, {.high = 64, .usual = 10}));
  set(common, "raft.snapshot-bytes-per-second", OneOf(random, {0, 0, 1024}) * kKibibyte);
  set(common, "raft.disk-reserve", Plan::kReserveBytes);

  std::vector<std::string>& store = plan.store_flags = common;
  set(store, "cluster.region-bytes", plan.region_bytes);
  const uint64_t region_requests = OneOf(random, {60, 10'000});
  const uint64_t keep_seconds = OneOf(random, {10, 20});
  set(store, "cluster.region-requests",
      std::max(region_requests, RegionRequestsMin(plan, keep_seconds)));
  set(store, "txn.keep-versions", Concat(keep_seconds, 's'));
  set(store, "txn.manual-gc", plan.manual_gc ? "true" : "false");

  std::vector<std::string>& scheduler = plan.scheduler_flags = common;
  // The repair after a lost disk must not wait for this time. Other faults need it to be short.
  const bool only_loses_disk = plan.lasting_faults == std::vector{LastingFault::kLostDisk};
  set(scheduler, "scheduler.max-store-down-time",
      Concat(Plan::kStoreDownTime.count() * (only_loses_disk ? 60 : 1), 's'));
  set(scheduler, "scheduler.merge-delay", Concat(OneOf(random, {0, 0, 2, 10}), 's'));
  set(scheduler, "scheduler.raw-port-offset", 1);
  set(scheduler, "scheduler.merge-region-bytes", plan.Has(Feature::kMerge) ? plan.region_bytes : 0);
}

}  // namespace

Plan Plan::Draw(uint64_t seed) {
  Random random(seed);
  Plan plan = {
      .seed = seed,
      .stores = OneOf(random, {3, 3, 4, 5}),
      .schedulers = OneOf(random, {1, 3}),
      .features = DrawFeatures(random),
      .busy_time = std::chrono::seconds(random.Between(20, 35)),
      .network_delay = microseconds(OneOf(random, {200, 1000, 2000, 5000, 20'000})),
      .sync_time = microseconds(OneOf(random, {200, 1000, 2000, 5000, 20'000})),
      .locks_per_preemption = OneOf(random, {0, 0, 1000, 100}),
      .table_data_bytes = OneOf(random, {256, 512, 1024}) * kKibibyte,
      .think_time = milliseconds(OneOf(random, {100, 200, 300})),
      .scheduler_clock_error = milliseconds(OneOf(random, {200, 4000})),
      // The encoding of keys has groups of 8 bytes.
      .shared_keys = grading::DrawKeys(random, random.Between(12, 30), {.high = 300, .usual = 10}),
      .hot_keys = grading::Draw(random, {.low = 2, .high = 12, .usual = 6}),
      .seems_busy = seed % 3 == 2,
      .aims_faults = !random.OneIn(4),
      .region_bytes = OneOf(random, {128, 256, 512}) * kKibibyte,
      .memtable_bytes = OneOf(random, {64, 128, 256}) * kKibibyte,
      .manual_gc = random.OneIn(5)};
  if (plan.Has(Feature::kFullDisk)) {
    plan.disk_bytes = kReserveBytes + OneOf(random, {768, 1024, 1536}) * kKibibyte;
    plan.table_data_bytes = plan.disk_bytes;
  }
  random.Shuffle(plan.shared_keys);
  DrawFlags(random, plan);
  plan.has_only_tikv_clients = plan.Has(Feature::kTikv) && random.OneIn(2);
  if (random.Percent(75)) plan.features.insert(Feature::kAsyncCommit);
  // Clients also ask for async commit while the format level does not allow it yet.
  if (random.OneIn(20)) plan.scheduler_flags.emplace_back("--scheduler.format-level-max=3");
  plan.lasting_faults.resize(2);
  for (LastingFault& fault : plan.lasting_faults) {
    fault = static_cast<LastingFault>(random.Uniform(kLastingFaults));
    // The only scheduler has to lead, whatever its date is.
    if (fault == LastingFault::kWrongDate && plan.schedulers == 1)
      fault = LastingFault::kStalledActor;
  }
  if (random.Percent(80)) plan.features.insert(Feature::kSerializable);
  if (random.Percent(60)) plan.features.insert(Feature::kLateAddress);
  plan.bootstraps = !random.OneIn(5);
  if (plan.bootstraps) plan.scheduler_flags.emplace_back("--cluster.bootstrap=true");
  if (plan.bootstraps && plan.schedulers == 3 && random.Percent(75))
    plan.features.insert(Feature::kLostSchedulerDisk);
  plan.features.insert(Feature::kUnequalSettings);
  if (random.Percent(50)) plan.features.insert({Feature::kContinuousBackup, Feature::kUndo});
  return plan;
}

Plan Plan::DrawWithMistakes(uint64_t seed) {
  using enum Feature;
  Plan plan = Draw(seed);
  Random random = Random(seed).Fork();
  plan.stores = random.Between(3, 4);
  plan.features = {kRawKeys, kPlacement};
  for (const Feature feature : {kMerge, kCrash, kPowerLoss, kPause, kPartition, kLateCall}) {
    if (random.Percent(60)) plan.features.insert(feature);
  }
  plan.has_only_tikv_clients = false;
  plan.busy_time = std::chrono::seconds(5);
  plan.disk_bytes = 0;
  plan.lasting_faults.clear();
  // A scheduler that has lost its records relies on its clock for timestamps, and may go back to
  // the safe point of a second ago.
  plan.scheduler_clock_error = milliseconds(1);
  plan.manual_gc = true;
  DrawFlags(random, plan);
  plan.bootstraps = true;
  plan.scheduler_flags.emplace_back("--cluster.bootstrap=true");
  plan.mistakes.resize(random.Between(1, 2));
  for (Mistake& mistake : plan.mistakes) mistake = static_cast<Mistake>(random.Uniform(kMistakes));
  return plan;
}

Plan Plan::DrawWithOnly(LastingFault fault, uint64_t seed) {
  Plan plan = Draw(seed);
  Random random = Random(seed).Fork();
  if (fault == LastingFault::kWrongDate) plan.schedulers = 3;
  plan.features.clear();
  plan.disk_bytes = 0;
  plan.lasting_faults = {fault};
  plan.has_only_episodes = true;
  plan.bootstraps = false;
  DrawFlags(random, plan);
  return plan;
}

// The servers have their default settings, but their regions stay as they are.
Plan Plan::DrawWithOverload(uint64_t seed) {
  using Work = Overload::Work;
  Random random(seed);
  const auto work = static_cast<Work>(seed % Overload::kWorks);
  // A client asks for the timestamps of all its callers at once.
  uint64_t connections = work == Work::kTimestamps ? 4000 : OneOf(random, {1, 4, 40, 4000});
  // A service has some processes, and not a connection for each arrival.
  if (work == Work::kSpike) connections = OneOf(random, {1, 4, 40});
  // The first seed lets each client wait for the lock on its own connection.
  if (work == Work::kCounter && seed < Overload::kWorks) connections = 4000;
  if (work == Work::kEmptied) connections = OneOf(random, {1, 4});
  const std::string reserve = Concat("--raft.disk-reserve=", kReserveBytes);
  return {.seed = seed,
          .stores = 3,
          .schedulers = 3,
          .overload = Overload{.work = work,
                               .connections = connections,
                               .step_time = microseconds(OneOf(random, {10, 15, 20})),
                               .loses_store = random.OneIn(2)},
          .network_delay = microseconds(OneOf(random, {200, 1000})),
          .sync_time = microseconds(OneOf(random, {200, 2000})),
          .scheduler_clock_error = milliseconds(1),
          .store_flags = {reserve, "--cluster.region-requests=0"},
          .scheduler_flags = {reserve, "--scheduler.merge-region-bytes=0"}};
}

Plan Plan::DrawWithGrowth(uint64_t seed) {
  Plan plan = DrawWithOverload(seed);
  plan.overload->work = Overload::Work::kSmall;
  plan.overload->connections = 4;
  plan.overload->step_time *= 3;
  plan.overload->grows = true;
  std::erase(plan.store_flags, "--cluster.region-requests=0");
  return plan;
}

Plan Plan::DrawWithSlowSyncs(uint64_t seed) {
  Plan plan = DrawWithOverload(seed);
  plan.schedulers = 1;
  plan.overload.reset();
  plan.has_only_slow_syncs = true;
  return plan;
}

const char* NameOf(Overload::Work work) {
  constexpr std::array<const char*, Overload::kWorks> kNames = {
      "small transactions",
      "large transactions",
      "transactions across regions",
      "locks",
      "hot keys",
      "scans",
      "timestamps",
      "a spike",
      "a hot counter",
      "scans of deleted keys",
  };
  return kNames.at(static_cast<size_t>(work));
}

const char* NameOf(Mistake mistake) {
  constexpr std::array<const char*, kMistakes> kNames = {
      "stale store",    "stale scheduler", "stale store and scheduler",
      "lost scheduler", "lost stores",     "unreachable store",
      "wrong clock",    "lost minority",   "lost majority"};
  return kNames.at(static_cast<size_t>(mistake));
}

std::string TextOf(const Plan& plan) {
  std::string features;
  for (const Feature feature : plan.features) features += Concat(", ", NameOf(feature));
  if (plan.has_only_tikv_clients) features += ", only TiKV's clients on the shared keys";
  if (plan.seems_busy) features += ", stores that seem busy";
  if (plan.aims_faults) features += ", aimed faults";
  for (const LastingFault fault : plan.lasting_faults)
    features += Concat("; lasting: ", NameOf(fault));
  for (const Mistake mistake : plan.mistakes) features += Concat("; mistake: ", NameOf(mistake));
  if (plan.overload) {
    features += Concat("; overload: ", NameOf(plan.overload->work), " on up to ",
                       Counted(plan.overload->connections, "connection"));
  }
  return Concat(Counted(plan.stores, "store"), ", ", Counted(plan.schedulers, "scheduler"),
                features, "\nbusy for ", plan.busy_time / std::chrono::seconds(1),
                " s, network delay ", plan.network_delay / microseconds(1), " us, sync ",
                plan.sync_time / microseconds(1),
                " us\nstores: ", absl::StrJoin(plan.store_flags, " "),
                "\nschedulers: ", absl::StrJoin(plan.scheduler_flags, " "), '\n');
}

}  // namespace tinykv::simulation
