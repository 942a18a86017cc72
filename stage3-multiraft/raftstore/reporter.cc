#include "stage3-multiraft/raftstore/reporter.h"

#include <algorithm>
#include <exception>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage3-multiraft/raftstore/region_commands.h"
#include "stage3-multiraft/raftstore/region_size.h"

namespace tinykv::raftstore {
namespace {

constexpr Duration kStoreInterval = std::chrono::seconds(10);
// The reporter looks for changed regions at this interval.
constexpr Duration kLookInterval = std::chrono::milliseconds(50);
// A region with this much work per second, and with a hundredth of its store's work, reports at a
// shorter interval. So the scheduler can relieve a busy store sooner.
constexpr uint64_t kNotableWork = 1000;
constexpr Duration kNotableInterval = std::chrono::seconds(2);
// After an error, the reporter waits for this time.
constexpr Duration kErrorPause = std::chrono::seconds(1);

// The scheduler repeats an order after each report of its region.
constexpr Monitor::Job kOrderJob = {
    .name = "order",
    .trouble = "cannot execute an order of the scheduler",
    .remedy = "look at the region with: tinykv-ctl region show REGION",
    .tolerance = std::chrono::minutes(1),
    .is_remote = true};

void Execute(Store& store, Monitor& monitor, const SchedulerClient::Order& order) {
  const RegionId region = order.region_id();
  absl::StatusOr<raft_cmdpb::RaftCmdRequest> command = CommandFor(order);
  if (!command.ok()) {
    monitor.Report(kOrderJob, command.status(), region);
    return log::Warning("the scheduler sent a wrong order", {{"error", command.status()}});
  }
  store.Propose(*std::move(command), [&monitor, region](const absl::Status& status) {
    monitor.Report(kOrderJob, Annotate(status, Concat("region ", region)), region);
    if (status.ok()) return log::Info("executed an order of the scheduler", {{"region", region}});
    log::Debug("refused an order of the scheduler", {{"region", region}, {"error", status}});
  });
}

}  // namespace

class Reporter::KnownStores {
 public:
  void Add(StoreId store) {
    MutexLock lock(mutex_);
    stores_.insert(store);
  }
  // Returns whether the order adds no peer on an unknown store.
  bool Allow(const SchedulerClient::Order& order) {
    if (order.change_peer().change_type() != eraftpb::AddNode) return true;
    const StoreId store = order.change_peer().peer().store_id();
    MutexLock lock(mutex_);
    if (store == 0 || stores_.contains(store)) return true;
    lacks_store_ = true;
    return false;
  }
  // Returns whether Allow() has refused an order since the last call.
  bool TakeLack() {
    MutexLock lock(mutex_);
    return std::exchange(lacks_store_, false);
  }

 private:
  Mutex mutex_;
  std::set<StoreId> stores_ ABSL_GUARDED_BY(mutex_);
  bool lacks_store_ ABSL_GUARDED_BY(mutex_) = false;
};

class Reporter::Splits {
 public:
  void Add(RegionId region) {
    MutexLock lock(mutex_);
    regions_.insert(region);
  }
  std::optional<RegionId> Take() {
    MutexLock lock(mutex_);
    if (regions_.empty()) return std::nullopt;
    return regions_.extract(regions_.begin()).value();
  }

 private:
  Mutex mutex_;
  std::set<RegionId> regions_ ABSL_GUARDED_BY(mutex_);
};

Reporter::Reporter(Parts parts)
    : parts_(std::move(parts)),
      known_(std::make_shared<KnownStores>()),
      splits_(std::make_shared<Splits>()) {
  parts_.scheduler.SetReceiver([&store = parts_.store, &monitor = *parts_.monitor, known = known_,
                                splits = splits_](const SchedulerClient::Order& order) {
    if (order.divide_work()) return splits->Add(order.region_id());
    if (known->Allow(order)) Execute(store, monitor, order);
  });
  StartCoroutine(AsioExecutor(parts_.executor), Run(), [this](const std::exception_ptr& error) {
    if (error != nullptr) std::rethrow_exception(error);
    MutexLock lock(mutex_);
    is_running_ = false;
    ended_.NotifyAll();
  });
}

Reporter::~Reporter() {
  {
    MutexLock lock(mutex_);
    is_closing_ = true;
  }
  while (true) {
    const bool has_run = parts_.executor.RunOne();
    MutexLock lock(mutex_);
    if (!is_running_) return;
    if (!has_run) ended_.Wait(mutex_);
  }
}

bool Reporter::was_removed() const {
  MutexLock lock(mutex_);
  return was_removed_;
}

std::optional<schedulerpb::StoreStats> Reporter::Stop() {
  MutexLock lock(mutex_);
  is_closing_ = true;
  return reported_;
}

asio::awaitable<void> Reporter::Run() {
  Duration next_store_report{0};
  while (!IsOver()) {
    absl::Status status;
    const bool is_full = !parts_.store.disk_space().MayPropose().ok();
    const bool was_busy = std::exchange(is_busy_, is_full || (parts_.is_busy && parts_.is_busy()));
    if (known_->TakeLack() || is_busy_ != was_busy) {
      next_store_report = Duration(0);
      parts_.regions.ReportAll();  // The scheduler then repeats the order.
    }
    if (parts_.clock.Now() >= next_store_report) {
      status = co_await ReportStore();
      if (status.ok()) next_store_report = parts_.clock.Now() + kStoreInterval;
    }
    if (status.ok()) status = co_await ReportRegions();
    // A split needs the scheduler, too. So one in each turn keeps the reports going.
    if (const auto region = splits_->Take(); region && parts_.divide_work && status.ok())
      co_await parts_.divide_work(*region);
    LogChange(status);
    parts_.monitor->Report(kJob, status);
    co_await SleepFor(parts_.executor, status.ok() ? kLookInterval : kErrorPause);
  }
}

asio::awaitable<absl::Status> Reporter::ReportStore() {
  const metapb::Store& own = parts_.record;
  TKV_CO_ASSIGN_OR_RETURN(const uint64_t cluster, co_await parts_.scheduler.ClusterId());
  if (cluster != parts_.cluster_id) {
    co_return FailedPrecondition("store ", own.id(), " belongs to cluster ", parts_.cluster_id,
                                 ", but the scheduler to cluster ", cluster);
  }
  TKV_CO_ASSIGN_OR_RETURN(const std::vector<metapb::Store> stores,
                          co_await parts_.scheduler.GetStores());
  bool is_registered = false;
  for (const metapb::Store& store : stores) {
    const bool was_removed = store.state() == metapb::Tombstone;
    if (store.id() != own.id()) {
      if (was_removed) continue;
      parts_.learn(store);
      known_->Add(store.id());
    } else if (was_removed) {
      co_return EndForGood();
    } else {
      is_registered = store.address() == own.address() && store.location() == own.location() &&
                      store.format_level_max() == own.format_level_max();
    }
  }
  if (!is_registered) TKV_CO_RETURN_IF_ERROR(co_await parts_.scheduler.PutStore(own));
  if (IsOver()) co_return absl::OkStatus();  // The owner may have sent a later report.
  if (const auto all = parts_.requests.WorkOf(/*region=*/{}, Duration::min()))
    work_ = all->reads() + all->writes();
  const schedulerpb::StoreStats stats = Measure();
  TKV_CO_RETURN_IF_ERROR(co_await parts_.scheduler.ReportStore(stats));
  MutexLock lock(mutex_);
  reported_ = stats;
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Reporter::ReportRegions() {
  while (!IsOver()) {
    auto due = parts_.regions.TakeDue(parts_.store.views(), parts_.clock.Now());
    if (!due) break;
    LedRegions::Report& report = due->report;
    if (report.approximate_size() == 0) {
      TKV_CO_ASSIGN_OR_RETURN(const uint64_t bytes, SizeOf(parts_.kv, report.region()));
      report.set_approximate_size(bytes);
    }
    AddWork(*due);
    const absl::Status status = co_await parts_.scheduler.ReportRegion(std::move(report));
    if (status.ok()) continue;
    parts_.regions.ReportAll();
    co_return status;
  }
  co_return absl::OkStatus();
}

void Reporter::AddWork(LedRegions::Due& due) {
  const metapb::Region& region = due.report.region();
  const auto rate = parts_.requests.RateOf(region, due.led_since);
  if (rate) due.report.set_requests_per_second(*rate);
  std::optional<schedulerpb::RegionWork> work = parts_.requests.WorkOf(region, due.led_since);
  const bool is_notable =
      work && work->reads() + work->writes() >= std::max(kNotableWork, work_ / 100);
  // A new leader that gets requests should report their work as soon as it knows it.
  if (is_notable || (!work && parts_.requests.RateOf(region, Duration::min()) > 0U)) {
    parts_.regions.ReportBy(region.id(), parts_.clock.Now() + kNotableInterval,
                            due.report.approximate_size());
  }
  if (is_notable && parts_.divide_work)
    work->set_is_divisible(parts_.requests.FindSplitKey(region, 0).has_value());
  if (work) *due.report.mutable_work() = *std::move(work);
}

schedulerpb::StoreStats Reporter::Measure() const {
  const Store& store = parts_.store;
  schedulerpb::StoreStats stats = parts_.measure_disk();
  stats.set_store_id(store.id());
  stats.set_region_count(static_cast<uint32_t>(store.views().size()));
  stats.set_is_busy(is_busy_ || !store.status().ok());
  stats.set_used_size(SizeOf(parts_.kv, /*region=*/{}).value_or(0));
  return stats;
}

absl::Status Reporter::EndForGood() {
  MutexLock lock(mutex_);
  was_removed_ = true;
  return FailedPrecondition("store ", parts_.record.id(),
                            " was removed from the cluster; stop it, and move its directory aside");
}

bool Reporter::IsOver() const {
  MutexLock lock(mutex_);
  return is_closing_ || was_removed_;
}

void Reporter::LogChange(const absl::Status& status) {
  if (std::exchange(has_error_, !status.ok()) == !status.ok()) return;
  if (status.ok()) {
    log::Info("the scheduler gets reports again");
  } else {
    log::Warning("the scheduler gets no reports", {{"error", status}});
  }
}

}  // namespace tinykv::raftstore
