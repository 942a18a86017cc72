#include "graders/process/real_cluster.h"

#include <sys/wait.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/client/region_change.h"
#include "common/env/coroutine.h"
#include "common/env/file_system.h"
#include "common/env/wait_for.h"
#include "stage2-raftkv/server/ports_test_util.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;

constexpr Duration kStepDeadline = std::chrono::seconds(90);
constexpr int kFirstStores = 3;
constexpr size_t kLogBytesShown = 1500;
// Grow() writes so many values. They fill twelve memtables, or three regions.
constexpr int kGrowthValues = 192;
constexpr size_t kGrowthValueBytes = 4096;

bool HasEnded(const ChildProcess& process) {
  siginfo_t info = {};
  waitid(P_PID, process.pid(), &info, WEXITED | WNOHANG | WNOWAIT);
  return info.si_pid != 0;
}

// Returns how many stores have the data of the region as it is now.
int64_t CopiesOf(const RegionLeader& region, const ClusterStatus& status) {
  return std::ranges::count_if(status.stores, [&](const StoreCondition& store) {
    return std::ranges::any_of(store.status.peers(), [&](const kvrpcpb::PeerStatus& peer) {
      return peer.region().SerializeAsString() == region.region.SerializeAsString();
    });
  });
}

bool IsReplicated(const ClusterStatus& status) {
  return status.IsWhole() && !status.regions.empty() &&
         std::ranges::all_of(status.regions, [&](const RegionLeader& region) {
           return CopiesOf(region, status) >= kFirstStores;
         });
}

// A member of a new cluster that has missed the first election votes only when it has an entry of a
// later term. Until then, the cluster does not survive the loss of another member.
bool MayVote(const StoreCondition& store) {
  return std::ranges::all_of(store.status.peers(), [](const kvrpcpb::PeerStatus& peer) {
    return peer.leader_store_id() != 0 && peer.last_term() == peer.term();
  });
}

asio::awaitable<bool> Paused(Executor& timers, Duration time) {
  co_await SleepFor(timers, time);
  co_return true;
}

}  // namespace

RealCluster::RealCluster(int stage) : stage_(stage) {
  if (stage_ >= 3) {
    Server& scheduler = AddServer("the scheduler", "tinyscheduler-server");
    scheduler.command.push_back("--cluster.stores=1=" + scheduler.address);
    scheduler.command.emplace_back("--cluster.store-id=1");
    for (int i = 0; i < kFirstStores; ++i) AddScheduledStore();
    return;
  }
  std::string members;
  for (int id = 1; id <= kFirstStores; ++id) {
    Server& store = AddServer(Concat("store ", id), "stage2-server");
    store.command.push_back(Concat("--cluster.store-id=", id));
    members += Concat(id == 1 ? "" : ",", id, '=', store.address);
    stores_ += Concat(id == 1 ? "" : ",", store.address);
  }
  for (Server& store : servers_) store.command.push_back("--cluster.stores=" + members);
}

RealCluster::~RealCluster() { (void)StopClients(); }

RealCluster::Server& RealCluster::AddServer(const std::string& name, const std::string& program) {
  const std::string address = Local(FreePort());
  // The logs are short, so that a store needs a snapshot after it was down.
  return servers_.emplace_back(
      Server{name,
             address,
             {ProgramPath(program), "--listen=" + address, "--status-listen=127.0.0.1:0",
              Concat("--data=", folder_.path(), '/', servers_.size()), "--raft.log-entries-max=50",
              "--raft.disk-reserve=1MiB"}});
}

void RealCluster::AddScheduledStore() {
  Server& store = AddServer(Concat("store ", servers_.size()), Concat("stage", stage_, "-server"));
  store.command.push_back("--cluster.scheduler=" + servers_.front().address);
  store.command.insert(store.command.end(),
                       {"--engine.memtable-bytes=64KiB", "--cluster.region-bytes=256KiB"});
  store.is_new = false;  // The scheduler creates the cluster.
  stores_ += Concat(stores_.empty() ? "" : ",", store.address);
}

ClientOptions RealCluster::options(uint64_t seed) const {
  return {.address = stores_, .backoff_max = milliseconds(200), .seed = seed};
}

std::string RealCluster::LogOf(const Server& server) const {
  return Concat(folder_.path(), '/', server.name, ".log");
}

Result RealCluster::Run(const std::vector<std::function<Result()>>& steps) {
  Result finding;
  for (auto step = steps.begin(); step != steps.end() && !finding; ++step) finding = Guarded(*step);
  Result late = StopClients();
  if (!finding) finding = std::move(late);
  if (finding) finding->events.insert(finding->events.begin(), events_.begin(), events_.end());
  return finding;
}

Result RealCluster::Start() {
  for (Server& server : servers_) {
    if (server.process != nullptr) continue;
    std::vector<std::string> command = server.command;
    if (std::exchange(server.is_new, false)) {
      command.insert(command.end(), {"--cluster.new=true", "--cluster.id=1"});
    }
    auto process =
        ChildProcess::StartWith({.output_file = "/dev/null", .error_file = LogOf(server)}, command);
    if (!process.ok())
      return Wrong(Concat(server.name, " cannot start: ", MessageOf(process.status())));
    server.process = *std::move(process);
    events_.push_back(server.name + " starts");
  }
  return AwaitStatus("each region has a leader and three copies", [&](const ClusterStatus& status) {
    return IsReplicated(status) && (stage_ >= 3 || std::ranges::all_of(status.stores, MayVote));
  });
}

Result RealCluster::StartClients(const ClientStep& step, uint64_t seed) {
  events_.push_back(Concat(kClients, " clients start"));
  for (size_t client = 0; client < kClients; ++client) {
    clients_.emplace_back(
        [this, step, client, random = Random(seed * kClients + client)]() mutable {
          while (!is_stopping_) {
            bool has_succeeded = false;
            if (Result finding = Guarded([&] { return step(client, random, has_succeeded); })) {
              MutexLock lock(mutex_);
              if (!of_clients_) of_clients_ = std::move(finding);
              return;
            }
            if (has_succeeded) ++successes_[client];
            Pause(milliseconds(random.Between(1, 20)));
          }
        });
  }
  return Work();
}

Result RealCluster::StopClients() {
  is_stopping_ = true;
  for (std::thread& client : std::exchange(clients_, {})) client.join();
  return Trouble();
}

Result RealCluster::Work(uint64_t successes) {
  for (std::atomic<uint64_t>& count : successes_) count = 0;
  return Await(Concat("each client has succeeded ", successes, " more times"), [&] {
    return std::ranges::all_of(successes_, [&](const auto& count) { return count >= successes; });
  });
}

Result RealCluster::Split(const std::string& key) {
  const auto is_split = [&](const ClusterStatus& status) {
    const RegionLeader* region = status.FindKey(key);
    if (region == nullptr) return false;
    if (region->region.start_key() == key) return true;
    kvrpcpb::ChangeRegionRequest request;
    request.set_split_at(status.HasTransactions() ? EncodeBytes(key) : key);
    request.mutable_context()->set_region_id(region->region_id);
    *request.mutable_context()->mutable_region_epoch() = region->region.region_epoch();
    ChangeRegion(options(0), std::move(request)).IgnoreError();  // The next status tells.
    return false;
  };
  if (Result finding = AwaitStatus(Concat("a region is split at ", Quote(key)), is_split)) {
    return finding;
  }
  return Work();
}

Result RealCluster::KillLeaderOf(const std::string& key) {
  std::string address;
  const auto find = [&](const ClusterStatus& status) {
    const RegionLeader* region = status.FindKey(key);
    if (region == nullptr || !IsReplicated(status)) return false;
    for (const StoreCondition& store : status.stores) {
      if (store.store_id == region->store_id) address = store.address;
    }
    return std::ranges::count(servers_, address, &Server::address) == 1;
  };
  if (Result finding = AwaitStatus(Concat("key ", Quote(key), " has a leader"), find)) {
    return finding;
  }
  Server& leader = *std::ranges::find(servers_, address, &Server::address);
  events_.push_back(Concat("kill -9 of this leader, ", leader.name));
  leader.process = nullptr;
  return Work(40);
}

Result RealCluster::KillAll() {
  events_.emplace_back("kill -9 of all servers");
  for (Server& server : servers_) server.process = nullptr;
  if (Result finding = Start()) return finding;
  return Work();
}

Result RealCluster::AddStore() {
  AddScheduledStore();
  if (Result finding = Start()) return finding;
  return AwaitStatus("the new store has a region", [&](const ClusterStatus& status) {
    return std::ranges::any_of(status.stores, [&](const StoreCondition& store) {
      return store.address == servers_.back().address &&
             std::ranges::any_of(store.status.peers(),
                                 [](const auto& peer) { return !peer.region().peers().empty(); });
    });
  });
}

Result RealCluster::Grow(const Access& access, uint64_t seed) {
  Random random(seed);
  std::map<std::string, std::string> pairs;
  for (int i = 0; i < kGrowthValues; ++i) {
    std::string& value = pairs[Concat('~', random.Next(), "/profile")];
    while (value.size() < kGrowthValueBytes) value += static_cast<char>(random.Uniform(256));
  }
  auto next = pairs.begin();
  const auto write = [&] {
    while (next != pairs.end() && access.put(next->first, next->second).ok()) ++next;
    return next == pairs.end();
  };
  if (Result finding = Await("a client has filled several tables", write)) return finding;
  const auto has_split = [](const ClusterStatus& status) {
    return std::ranges::count_if(status.regions, [](const RegionLeader& led) {
             return led.region.start_key().starts_with('~');
           }) >= 2;
  };
  if (Result finding = AwaitStatus("the large region has split twice by itself", has_split)) {
    return finding;
  }
  next = pairs.begin();
  Result wrong;
  const auto read = [&] {
    for (; next != pairs.end() && !wrong; ++next) {
      const auto value = access.get(next->first);
      if (!value.ok()) return false;
      if (*value == next->second) continue;
      wrong = Wrong(Concat("after the splits, key ", Quote(next->first), " has ",
                           value->has_value() ? "another value" : "no value"));
    }
    return true;
  };
  if (Result finding = Await("the client has read this data again", read)) return finding;
  return wrong;
}

Result RealCluster::Trouble() {
  for (const Server& server : servers_) {
    if (server.process == nullptr || !HasEnded(*server.process)) continue;
    const std::string log = ReadFile(PosixFileSystem(), LogOf(server)).value_or("");
    Finding finding = WrongUnlessNotStarted(Internal(log), server.name + " has ended by itself");
    if (finding.verdict == Verdict::kNotStarted) return finding;
    finding.verdict = Verdict::kCrashed;
    finding.events = {"its log ends with:",
                      log.substr(log.size() - std::min(log.size(), kLogBytesShown))};
    return finding;
  }
  MutexLock lock(mutex_);
  return of_clients_;
}

Result RealCluster::Await(const std::string& what, absl::FunctionRef<bool()> holds) {
  const Duration end = SystemClock().Now() + kStepDeadline;
  while (true) {
    if (Result finding = Trouble()) return finding;
    if (holds()) break;
    if (SystemClock().Now() > end) return Stuck(Concat("it takes too long until ", what));
    Pause(milliseconds(50));
  }
  events_.push_back(what);
  return std::nullopt;
}

Result RealCluster::AwaitStatus(const std::string& what,
                                absl::FunctionRef<bool(const ClusterStatus&)> holds) {
  return Await(what, [&] {
    const auto status = ReadClusterStatus(options(0));
    return status.ok() && holds(*status);
  });
}

void RealCluster::Pause(Duration time) { WaitFor(InlineExecutor(), Paused(*timers_, time)); }

}  // namespace tinykv::grading
