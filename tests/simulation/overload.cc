#include "tests/simulation/overload.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "common/base/read_budget.h"
#include "common/client/cluster_status.h"
#include "common/client/txn/txn_status.h"
#include "common/env/coroutine.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/sickness.h"

namespace tinykv::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array kRegions = {"a/", "h/", "p/"};
constexpr uint64_t kUsualClients = 48;
// The crowd has as many clients as the cluster serves in this time.
constexpr double kCrowdSeconds = 7;
constexpr uint64_t kCrowdMax = 4000;
// A server must receive a request or a connection before it can delay it. So in each tenth of a
// second, a machine adds only as many clients as the slow servers can receive.
constexpr size_t kOpenedAtOnce = 5;
constexpr size_t kStartedAtOnce = 50;
constexpr uint64_t kLargeRows = 20;
constexpr uint64_t kHotKeys = 60;
constexpr uint64_t kScannedRows = 100;
// A scan of these rows passes two records for each, which is more than a short read may.
constexpr uint64_t kDeletedRows = 12'000;
constexpr uint64_t kRecordsPerStep = 8;
constexpr seconds kModestWaitMax{4};
constexpr seconds kPauseMax{6};

class Crowd {
 public:
  explicit Crowd(Cluster& cluster) : cluster_(cluster) {}

  void Play() {
    Prepare();
    if (load_.grows) {
      Grow();
    } else if (load_.work == Work::kSpike) {
      Spike();
    } else if (load_.work == Work::kCounter) {
      CrowdAtCounter();
    } else if (load_.work == Work::kEmptied) {
      ScanEmptiedRange();
    } else {
      Swell();
    }
    SetClients(0);
    if (!Thread::Await([this] { return running_ == 0; }, seconds(45)))
      Found(running_, " clients never end");
    CheckCounters();
  }

 private:
  using Work = Overload::Work;

  // Each client begins an operation when its last one has ended, and they become far too many.
  void Swell() {
    SetSituation("without overload");
    SetClients(kUsualClients);
    const double usual = Measure(seconds(3), seconds(5));
    BeginOverload();
    SetClients(std::min(static_cast<uint64_t>(kCrowdSeconds * usual), kCrowdMax));
    Thread::Await([this] { return running_ == wanted_; });
    // The usual clients have no conflicts. At the hot keys, only those of one connection take
    // turns.
    const double share = load_.work == Work::kHotKeys && load_.connections > kHotKeys ? 0.25 : 0.7;
    const double crowded = Measure(seconds(8), seconds(10));
    Expect(crowded, share * usual);
    // Clients that wait for each other's keys need not overload a store. Nor does a crowd whose
    // large batches let the cluster serve all of it in about a second.
    CheckDoctor(load_.work != Work::kHotKeys && static_cast<double>(wanted_) > 1.5 * crowded);
    is_overloaded_ = false;
    const double least = 0.4 * usual * (share / 0.7);
    if (load_.work != Work::kTimestamps) load_.loses_store ? LoseStore(least) : MoveRegions(least);
    SetSituation("after an overload");
    SetClients(kUsualClients);
    // The last requests of the crowd are part of the overload.
    if (!Thread::Await([this] { return running_ <= kUsualClients; }, seconds(45)))
      Found(running_, " clients are still waiting");
    Expect(Measure(seconds(3), seconds(5)), (load_.loses_store ? 0.4 : 0.6) * usual);
  }

  // Operations arrive on their own schedule, so a slow cluster does not slow them down.
  void Spike() {
    SetClients(256);
    const double best = Measure(seconds(2), seconds(3));
    SetClients(0);
    BeginOverload();
    arrivals_per_second_ = 4 * best;
    Expect(Measure(seconds(3), seconds(5)), 0.7 * best);
    SetSituation("five seconds after a spike");
    arrivals_per_second_ = 0.3 * best;
    Expect(Measure(seconds(5), seconds(5)), 0.8 * arrivals_per_second_);
    arrivals_per_second_ = 0;
    is_overloaded_ = false;
  }

  void CrowdAtCounter() {
    SetClients(16);
    const double usual = Measure(seconds(2), seconds(5));
    BeginOverload();
    SetClients(600);
    Thread::Await([this] { return running_ == wanted_; });
    Expect(Measure(seconds(5), seconds(10)), 0.8 * usual);
    CheckDoctor(/*overloads=*/false);
    is_overloaded_ = false;
  }

  void ScanEmptiedRange() {
    ReadBudget::on_spend = [](uint64_t records) {
      static uint64_t unpaid = 0;
      unpaid += records;
      const uint64_t steps = std::exchange(unpaid, unpaid % kRecordsPerStep) / kRecordsPerStep;
      if (steps > 0) Process::Current().Compute(static_cast<int>(steps));
    };
    BeginOverload();
    SetClients(32);
    Expect(Measure(seconds(2), seconds(8)), 1);
    CheckDoctor(/*overloads=*/false);
    is_overloaded_ = false;
  }

  void BeginOverload() {
    SetSituation(Concat("during an overload by ", NameOf(load_.work)));
    is_overloaded_ = true;
    cluster_.AddClient("modest", [this] { BeModest(); });
  }

  void EmptyARange() {
    constexpr uint64_t kRowsAtOnce = 1000;
    const auto database = OpenDatabase(cluster_);
    for (uint64_t first = 0; first < 2 * kDeletedRows; first += kRowsAtOnce) {
      const auto write = [first](blocking::Transaction& txn) {
        for (uint64_t row = first; row < first + kRowsAtOnce; ++row) {
          const std::string key = Concat("p/gone/", row % kDeletedRows);
          row < kDeletedRows ? txn.Put(key, "x") : txn.Delete(key);
        }
        return absl::OkStatus();
      };
      Insist(cluster_, "empty a range", [&] { return blocking::Run(*database, write).status(); });
    }
  }

  void Prepare() {
    for (const char* key : kRegions) {
      Insist(cluster_, "split", [&]() -> absl::Status {
        TKV_ASSIGN_OR_RETURN(const auto status, ReadClusterStatus(cluster_.OptionsOfClient()));
        const RegionLeader* region = status.FindKey(key);
        if (region == nullptr) return Unavailable("no region has ", key);
        if (region->region.start_key().starts_with(key)) return absl::OkStatus();
        return RunCtl(cluster_, Concat("region split ", region->region_id, ' ', key));
      });
    }
    const auto fill = [](blocking::Transaction& txn) {
      for (const char* region : kRegions) {
        for (uint64_t row = 0; row < kScannedRows; ++row) txn.Put(Concat(region, "row/", row), "x");
      }
      return absl::OkStatus();
    };
    Insist(cluster_, "write rows",
           [&] { return blocking::Run(*OpenDatabase(cluster_), fill).status(); });
    if (load_.work == Work::kEmptied) EmptyARange();
    Insist(cluster_, "come to rest", [this] { return CheckRest(cluster_); });
    const bool hits_scheduler = load_.work == Work::kTimestamps;
    for (Host* server : hits_scheduler ? cluster_.schedulers() : cluster_.stores())
      server->process().step_time = load_.step_time;
    cluster_.on_event = [this](const std::string& kind, const Process& server) {
      if (is_overloaded_ && (kind == "MsgRequestPreVote" || kind.starts_with("warning gave")))
        Found(server.name(), " has begun an election or a handover at ", running_, " clients");
    };
    cluster_.traffic().Watch([this](const Exchange& exchange) {
      if (exchange.stage == Stage::kRequested && exchange.client.name().starts_with("crowd"))
        ++requests_[std::string(exchange.path)];
    });
    for (uint64_t machine = 0; machine < kMachines; ++machine)
      cluster_.AddClient(Concat("crowd-", machine), [this, machine] { RunMachine(machine); });
  }

  void SetClients(uint64_t clients) {
    cluster_.Log(Concat(clients, " clients"));
    wanted_ = clients;
  }

  // Each machine runs the clients whose connections leave the rest `machine`. An arrival is a
  // client with one operation.
  void RunMachine(uint64_t machine) {
    const auto timers = MakeThreadExecutor({.name = "client-timers"});
    std::map<uint64_t, std::unique_ptr<Database>> databases;
    std::set<uint64_t> running;
    const auto start = [&](uint64_t client) {
      const uint64_t connection = client % load_.connections;
      if (connection % kMachines != machine || !running.insert(client).second) return;
      std::unique_ptr<Database>& database = databases[connection];
      if (database == nullptr) {
        ClientOptions options = cluster_.OptionsOfClient();
        options.executor = timers.get();
        database =
            Database::Open(options, {.seed = options.seed, .isolation = IsolationLevel::kSnapshot})
                .value();
      }
      ++running_;
      StartCoroutine(InlineExecutor(), RunClient(*database, client), [&, client](const auto&) {
        running.erase(client);
        --running_;
      });
    };
    uint64_t next_arrival = kCrowdMax;
    double due = 0;
    for (;; Thread::Sleep(milliseconds(100))) {
      const size_t open_max = databases.size() + kOpenedAtOnce;
      const size_t running_max = running.size() + kStartedAtOnce;
      for (uint64_t client = 0; client < wanted_; ++client) {
        if (databases.size() >= open_max || running.size() >= running_max) break;
        start(client);
      }
      due += arrivals_per_second_ / 10;
      while (static_cast<double>(next_arrival - kCrowdMax + 1) <= due) start(next_arrival++);
    }
  }

  asio::awaitable<void> RunClient(Database& database, uint64_t client) {
    for (bool is_first = true; is_first || client < wanted_; is_first = false) {
      const absl::Status status = co_await Operate(database, client);
      if (status.ok()) {
        ++done_;
        longest_pause_ = std::max(longest_pause_, cluster_.Now() - done_at_);
        done_at_ = cluster_.Now();
      } else if (is_growing_) {
        Found("a request has failed: ", MessageOf(status));
      } else if (MayHaveCommitted(status)) {
        ++unknown_;
        if (is_overloaded_) Found("the result of a commit is unknown: ", MessageOf(status));
      }
    }
  }

  asio::awaitable<absl::Status> Operate(Database& database, uint64_t client) {
    const std::string region = kRegions[client % kRegions.size()];
    if (load_.work == Work::kTimestamps) co_return (co_await database.Read()).status();
    if (load_.work == Work::kScans || load_.work == Work::kEmptied) {
      TKV_CO_ASSIGN_OR_RETURN(const Snapshot snapshot, co_await database.Read());
      if (load_.work == Work::kEmptied)
        co_return (co_await snapshot.Scan("p/gone/", "p/row0", 10)).status();
      co_return (co_await snapshot.Scan(region + "row/", region + "row0")).status();
    }
    const bool is_hot = load_.work == Work::kHotKeys;
    const std::string counter = Concat(region, "counter/", is_hot ? client % kHotKeys : client);
    Database::Body body = [&](Transaction& txn) { return Increment(txn, counter, client); };
    const absl::Status status = (co_await database.Run(std::move(body))).status();
    if (status.ok()) ++increments_;
    co_return status;
  }

  asio::awaitable<absl::Status> Increment(Transaction& txn, std::string counter,
                                          uint64_t client) const {
    if (load_.work == Work::kCounter) co_return (co_await txn.Add("p/counter/hot", 1)).status();
    auto read = load_.work == Work::kLocks ? txn.GetForUpdate(counter) : txn.Get(counter);
    TKV_CO_ASSIGN_OR_RETURN(const auto value, co_await std::move(read));
    txn.Put(counter, Concat(std::stoull(value.value_or("0")) + 1));
    const bool spans_regions = load_.work == Work::kRegions;
    const uint64_t rows = load_.work == Work::kLarge ? kLargeRows : spans_regions ? 2 : 0;
    for (uint64_t row = 1; row <= rows; ++row) {
      const char* region = kRegions[(client + (spans_regions ? row : 0)) % kRegions.size()];
      txn.Put(Concat(region, "written/", client, '/', row), "x");
    }
    co_return absl::OkStatus();
  }

  // If each client has its own connection, none is more modest than the others.
  void BeModest() {
    const auto database =
        Database::Open(cluster_.OptionsOfClient(), {.isolation = IsolationLevel::kSnapshot})
            .value();
    for (; is_overloaded_ && load_.connections <= kMachines; Thread::Sleep(milliseconds(200))) {
      const Duration began = cluster_.Now();
      const auto commit = blocking::Run(*database, [](blocking::Transaction& txn) {
        txn.Put("a/modest", "x");
        return txn.Get("h/modest").status();
      });
      if (is_overloaded_ && (!commit.ok() || cluster_.Now() - began > kModestWaitMax)) {
        Found("a modest client has waited for ", (cluster_.Now() - began) / milliseconds(1),
              " ms: ", commit.status().ToString());
      }
    }
  }

  // Returns the successful operations per second.
  double Measure(seconds warm_up, seconds time) {
    Thread::Sleep(warm_up);
    const uint64_t before = done_;
    requests_.clear();
    Thread::Sleep(time);
    std::string requests;
    for (const auto& [path, count] : requests_)
      requests += Concat(", ", count / time.count(), path.substr(path.rfind('/')));
    const double rate = static_cast<double>(done_ - before) / static_cast<double>(time.count());
    cluster_.Log(Concat("rate with ", wanted_, " clients: ", std::lround(rate), requests));
    return rate;
  }

  void Expect(double rate, double least) const {
    if (rate >= least && rate > 0) return;
    Found(wanted_, " clients finish ", std::lround(rate), " operations per second, instead of ",
          std::lround(least), " or more");
  }

  void CheckDoctor(bool overloads) {
    const CtlResult doctor = RunCtlForOutput(cluster_, "doctor", {}, /*json=*/true);
    if (!doctor.is_ok) Found("the doctor finds a problem: ", doctor.output);
    if (overloads && !absl::StrContains(doctor.output, "\"overloaded\""))
      Found("the doctor does not name the overload: ", doctor.output);
    if (const absl::Status ready = CheckReady(cluster_.servers()); !ready.ok())
      Found(MessageOf(ready));
  }

  void ExpectProgress(double least) {
    longest_pause_ = {};
    Expect(Measure(seconds(10), seconds(15)), least);
    const Duration pause = std::max(longest_pause_, cluster_.Now() - done_at_);
    cluster_.Log(Concat("longest pause: ", pause / milliseconds(1), " ms"));
    if (pause > kPauseMax) Found("no client has got an answer for ", pause / seconds(1), " s");
  }

  void LoseStore(double least) {
    Host& store = *cluster_.stores()[cluster_.random().Uniform(cluster_.stores().size())];
    SetSituation("during an overload, and after a crash of " + store.name());
    RunInWorld(cluster_, [&] { store.Crash(sim::CrashKind::kProcess); });
    ExpectProgress(least);
  }

  // A store that is taken offline gives all its replicas to a new one.
  void MoveRegions(double least) {
    SetSituation("during an overload, while regions move");
    Host& added = cluster_.AddStore();
    Thread::Await([&] { return added.starts() > 0; });
    added.process().step_time = load_.step_time;
    Insist(cluster_, "take a store offline", [this]() -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const auto status, ReadClusterStatus(cluster_.OptionsOfClient()));
      if (status.stores.size() < cluster_.stores().size()) return Unavailable("a store is missing");
      return RunCtl(cluster_, Concat("store offline ", status.stores.front().store_id));
    });
    ExpectProgress(least);
  }

  // Nine or three stores are added to three fully used ones.
  void Grow() {
    constexpr uint64_t kClients = 100;
    SetClients(kClients);
    const double before = Measure(seconds(25), seconds(10));
    const int stores = cluster_.plan().seed % 2 == 1 ? 9 : 3;
    SetSituation(Concat("after ", stores, " stores were added"));
    is_growing_ = true;
    for (int i = 0; i < stores; ++i) {
      Host& added = cluster_.AddStore();
      Thread::Await([&] { return added.starts() > 0; });
      added.process().step_time = load_.step_time;
    }
    SetClients(2 * kClients);
    for (int window = 0; window < 15; ++window)
      Expect(Measure(seconds(0), seconds(5)), 0.5 * before);
    Expect(Measure(seconds(0), seconds(10)), 1.5 * before);
    Insist(cluster_, "come to rest under load", [this] { return CheckRest(cluster_); });
    is_growing_ = false;
    if (load_.loses_store) LoseStore(before / 4);
  }

  void CheckCounters() {
    uint64_t sum = 0;
    Insist(cluster_, "read the counters", [&]() -> absl::Status {
      const auto database = OpenDatabase(cluster_);
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
      TKV_ASSIGN_OR_RETURN(const Pairs all, ReadRange(now, "", ""));
      for (const auto& [key, value] : all)
        sum += absl::StrContains(key, "/counter/") ? std::stoull(value) : 0;
      return absl::OkStatus();
    });
    if (sum < increments_ || sum > increments_ + unknown_) {
      Found("the counters add up to ", sum, " after ", increments_, " commits and ", unknown_,
            " unknown results");
    }
  }

  static constexpr uint64_t kMachines = 4;

  Cluster& cluster_;
  const Overload load_ = cluster_.plan().overload.value_or(Overload());
  bool is_overloaded_ = false;  // and there is no other trouble
  bool is_growing_ = false;
  double arrivals_per_second_ = 0;
  uint64_t wanted_ = 0;
  uint64_t running_ = 0;
  uint64_t done_ = 0;
  uint64_t increments_ = 0;
  uint64_t unknown_ = 0;
  std::map<std::string, uint64_t> requests_;  // in the current measurement, by their paths
  Duration done_at_ = {};
  Duration longest_pause_ = {};
};

}  // namespace

void PlayOverload(Cluster& cluster) {
  // The clients refer to the crowd until the world ends.
  std::make_unique<Crowd>(cluster).release()->Play();
}

}  // namespace tinykv::simulation
