#include "tests/simulation/slow_syncs.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "common/client/cluster_status.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/goals.h"
#include "tests/simulation/lasting/sickness.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array kPrefixes = {"a/", "h/", "p/"};
constexpr size_t kWriters = 2 * kPrefixes.size();
// A sync of a simulated disk takes between half of its time and all of it.
constexpr milliseconds kSlowSync{200};
constexpr milliseconds kMedianWriteMax = (kSlowSync * 3 / 4) * 24 / 10;
constexpr milliseconds kLongSync{1600};
constexpr milliseconds kReadTimeMax{700};
constexpr int kPowerLosses = 5;

class SlowSyncs {
 public:
  explicit SlowSyncs(Cluster& cluster) : cluster_(cluster) {}

  void Play() {
    for (size_t i = 0; i < kPrefixes.size(); ++i) {
      Insist(cluster_, "spread the leaders", [&] { return PlaceRegion(i); });
    }
    Insist(cluster_, "come to rest", [this] { return CheckRest(cluster_); });
    auto clients = MakeThreadExecutor({.threads = 2 * kWriters, .name = "clients"});
    for (size_t writer = 0; writer < kWriters; ++writer) {
      clients->Post([this, writer] { Write(writer); });
      clients->Post([this, writer] { Read(writer); });
    }
    Thread::Sleep(seconds(2));
    SlowDownWithoutHarm();
    SetSituation("while stores lose their power during slow syncs");
    for (int i = 0; i < kPowerLosses; ++i) CutPower();
    is_over_ = true;
    clients.reset();
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    Insist(cluster_, "read all keys", [&]() -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const Pairs stored, ReadRawKeys(*client, ColumnFamily::kDefault));
      for (const std::string& key : acknowledged_) {
        if (!stored.contains(key)) Found("the acknowledged key ", key, " is lost");
      }
      return absl::OkStatus();
    });
  }

 private:
  // Gives a prefix a region of its own, and lets the store with the same position lead it.
  absl::Status PlaceRegion(size_t position) {
    const char* const prefix = kPrefixes.at(position);
    TKV_ASSIGN_OR_RETURN(const auto status, ReadClusterStatus(cluster_.OptionsOfClient()));
    const RegionLeader* region = status.FindKey(prefix);
    if (region == nullptr || !status.IsWhole())
      return Unavailable("a region or a store is missing");
    const StoreId store = status.stores.at(position).store_id;
    const bool is_split = position == 0 || region->region.start_key().starts_with(prefix);
    if (is_split && region->store_id == store) return absl::OkStatus();
    TKV_RETURN_IF_ERROR(
        RunCtl(cluster_, is_split ? Concat("region transfer ", region->region_id, ' ', store)
                                  : Concat("region split ", region->region_id, ' ', prefix)));
    return Unavailable("the region has just changed");
  }

  void Write(size_t writer) {
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (uint64_t number = 0; !is_over_; ++number) {
      Rest(cluster_, milliseconds(100));
      const std::string key = Concat(kPrefixes.at(writer % kPrefixes.size()), writer, '/', number);
      const Duration began = cluster_.Now();
      const bool is_written = client->Put(key, "x").ok();
      write_times_.push_back(is_written ? cluster_.Now() - began : Duration::max());
      if (is_written) last_keys_.at(writer) = acknowledged_.emplace_back(key);
    }
  }

  void Read(size_t writer) {
    const auto client = RawClient::Open(cluster_.OptionsOfClient()).value();
    for (; !is_over_; Rest(cluster_, milliseconds(200))) {
      const std::string key = last_keys_.at(writer);
      if (key.empty()) continue;
      const Duration began = cluster_.Now();
      const auto value = client->Get(key);
      if (value.ok() && !value->has_value()) Found("a read misses the acknowledged key ", key);
      if (expects_service_ && (!value.ok() || cluster_.Now() - began > kReadTimeMax)) {
        Found("a read has taken ", (cluster_.Now() - began) / milliseconds(1),
              " ms: ", value.status().ToString());
      }
    }
  }

  void SlowDownWithoutHarm() {
    expects_service_ = true;
    cluster_.on_event = [this](const std::string& kind, const Process& server) {
      if (expects_service_ && (kind == "MsgRequestPreVote" || kind == "MsgRequestVote"))
        Found(server.name(), " has begun an election");
    };
    SetSituation("during a sudden long sync");
    for (Host* store : cluster_.stores()) {
      store->disk().sync_time = kLongSync;
      Thread::Sleep(milliseconds(300));
      store->disk().sync_time = cluster_.plan().sync_time;
      Thread::Sleep(seconds(3));
    }
    SetSituation("while all syncs are slow");
    SetSyncTimes(kSlowSync);
    Thread::Sleep(seconds(2));
    write_times_.clear();
    Thread::Sleep(seconds(10));
    std::ranges::sort(write_times_);
    if (write_times_.empty()) Found("no write has ended");
    const auto median = write_times_[write_times_.size() / 2] / milliseconds(1);
    cluster_.Log(Concat("the median write takes ", median, " ms"));
    if (median > kMedianWriteMax.count()) Found("the median write takes ", median, " ms");
    SetSituation("while all syncs are long");
    SetSyncTimes(kLongSync);
    Thread::Sleep(seconds(12));
    expects_service_ = false;
  }

  // The first victim is in the middle of a write. The others may go on with a new leader.
  void CutPower() {
    std::vector<Host*> victims = cluster_.stores();
    for (Host* store : victims) store->disk().sync_time = random_.OneIn(2) ? kSlowSync : kLongSync;
    random_.Shuffle(victims);
    victims.resize(random_.Between(1, victims.size()));
    Rest(cluster_, seconds(3));
    if (!Thread::Await([&] { return IsWriting(*victims.front()); }, seconds(60), milliseconds(20)))
      Found(victims.front()->name(), " writes nothing to its log");
    RunInWorld(cluster_, [&] {
      for (Host* store : victims) store->Crash(sim::CrashKind::kPower);
    });
    Rest(cluster_, seconds(4));
    SetSyncTimes(cluster_.plan().sync_time);
    RunInWorld(cluster_, [&] {
      for (Host* store : victims) cluster_.Boot(*store);
    });
    Insist(cluster_, "get ready", [this] { return CheckReady(cluster_.servers()); });
  }

  bool IsWriting(Host& store) {
    return std::ranges::any_of(cluster_.running_stores().All(), [&](const RunningStore* running) {
      return &running->process == &store.process() && running->store->write_wait() > kSlowSync / 4;
    });
  }

  void SetSyncTimes(Duration time) {
    for (Host* store : cluster_.stores()) store->disk().sync_time = time;
  }

  Cluster& cluster_;
  Random random_ = cluster_.random().Fork();
  bool expects_service_ = false;
  bool is_over_ = false;
  std::vector<std::string> acknowledged_;
  std::array<std::string, kWriters> last_keys_;
  std::vector<Duration> write_times_;
};

}  // namespace

void PlaySlowSyncs(Cluster& cluster) {
  // The events of the world refer to this object until its end.
  std::make_unique<SlowSyncs>(cluster).release()->Play();
}

}  // namespace tinykv::simulation
