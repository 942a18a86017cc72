// CheckIn is the StoreCare of the product. It tells the scheduler how the store is, and ends the
// store if the answer shows that it must not run. It also greets the other stores, and takes the
// orders of `tinykv-ctl recover`.
//
// A store starts even if the scheduler does not answer. It is then checked as soon as possible.
#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "absl/strings/str_replace.h"
#include "common/base/log.h"
#include "common/server/rpc.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage3-multiraft/extras/care/care_client.h"
#include "stage3-multiraft/extras/care/rebuild.h"
#include "stage3-multiraft/extras/care/record_file.h"
#include "stage3-multiraft/extras/care/roster.h"
#include "stage3-multiraft/server/care.h"

namespace tinykv::care {
namespace {

using std::chrono::milliseconds;

constexpr Duration kCheckInInterval = std::chrono::seconds(1);
// The store asks again after this time if others may be waiting for it.
constexpr Duration kHurriedInterval = milliseconds(200);
// Before the start, each of three schedulers gets a chance.
constexpr int kFirstAttempts = 3;
constexpr int64_t kNever = int64_t{1} << 60;  // a date that no clock shows

// Returns a text that fits into a message, which must have valid UTF-8.
std::string SafeText(const absl::Status& status) {
  return Escape(MessageOf(status).substr(0, 300));
}

class CheckIn final : public StoreCare {
 public:
  CheckIn(const ServerConfig& config, const ClientOptions& options, const Clock& clock,
          bool has_transactions)
      : clock_(clock),
        options_(options),
        directory_(config.data),
        file_(PosixFileSystem(), config.data, clock) {
    request_.set_address(AddressOf(config));
    request_.set_has_transactions(has_transactions);
  }

  absl::Status Admit(raftstore::Engines engines, const raft_serverpb::StoreIdent& ident) override {
    engines_.emplace(engines);
    self_.set_cluster_id(ident.cluster_id());
    self_.set_store_id(ident.store_id());
    request_.mutable_header()->set_cluster_id(ident.cluster_id());
    request_.set_store_id(ident.store_id());
    TKV_RETURN_IF_ERROR(file_.Load());
    if (!file_.knows_count())
      log::Warning("the file CHECK-IN is empty or damaged, so the age of the data is not checked");
    TKV_ASSIGN_OR_RETURN(const auto states, raftstore::ReadRegionStates(engines.kv));
    uint64_t id_max = ident.store_id();
    for (const auto& local : states) {
      if (local.state() != raft_serverpb::Tombstone) request_.set_has_regions(true);
      id_max = std::max(id_max, local.region().id());
      for (const auto& peer : local.region().peers())
        id_max = std::max({id_max, peer.id(), peer.store_id()});
    }
    request_.set_id_max(id_max);
    for (int attempt = 0; attempt < kFirstAttempts; ++attempt) {
      if (Ask().ok()) break;
    }
    TKV_RETURN_IF_ERROR(verdict());
    // From the next check-in on, every copy from before this start is too old.
    file_.Save().IgnoreError();
    return absl::OkStatus();
  }

  void Start(raftstore::Store& store, Server& server, Metrics& metrics) override {
    store_ = &store;
    server.AddRpc({"/carepb.Care/Greet", Role::kStore, Serving(&CheckIn::CheckIdentity)});
    server.AddRpc({"/carepb.Care/Rebuild", Role::kAdmin, Serving(&CheckIn::TakeOrder)});
    collector_ = metrics.AddCollector([this](MetricSink& sink) {
      sink.Gauge("tinykv_store_sync_seconds",
                 "The time of a sync, or for how long the disk has not answered.",
                 std::chrono::duration<double>(std::max(file_.sync_time(), StallTime())).count());
    });
    Repeat(*asking_, &CheckIn::Round);
    Repeat(*saving_, &CheckIn::Probe);
  }

  void Close() override {
    collector_.reset();
    asking_.reset();
    saving_.reset();
    MutexLock lock(mutex_);
    if (!order_) return;
    store_->Close();
    if (const absl::Status status = RebuildStore(*engines_, *std::exchange(order_, {}));
        !status.ok()) {
      log::Error("the recovery has failed, and has changed nothing here", {{"error", status}});
    }
  }

  absl::Status Health() const override {
    absl::Status status = verdict();
    if (absl::IsAborted(status)) return status;
    if (!status.ok()) return Internal(MessageOf(status));  // This code ends the process.
    if (StallTime() <= kStallMax) return absl::OkStatus();
    return FailedPrecondition("the store has waited for its disk for ",
                              StallTime() / std::chrono::seconds(1), " s");
  }

  bool IsBusy() const override {
    return HasSlowDisk() || (!is_reachable_ && store_->views().size() == 0);
  }
  bool TrustsClock() const override {
    return std::abs(EpochMillis() - trusted_epoch_ms_) <= kClockErrorMillisMax;
  }

 private:
  // Runs `step` again and again, after the pause that it returns.
  void Repeat(Executor& thread, Duration (CheckIn::*step)(), Duration pause = {}) {
    thread.PostAfter(pause, [this, &thread, step] { Repeat(thread, step, (this->*step)()); });
  }

  template <typename Request>
  Rpc::Unary Serving(absl::Status (CheckIn::*handle)(const Request&)) {
    return [this, handle](UnaryCall& call) {
      Request request;
      absl::Status status = call.Parse(request);
      if (status.ok()) status = (this->*handle)(request);
      call.SetResponse(self_);
      call.Finish(status);
    };
  }

  absl::Status CheckIdentity(const carepb::Identity& meant) {
    if (meant.cluster_id() == self_.cluster_id() && meant.store_id() == self_.store_id())
      return absl::OkStatus();
    return FailedPrecondition("this is store ", self_.store_id(), " of cluster ",
                              self_.cluster_id());
  }

  absl::Status TakeOrder(const carepb::RebuildRequest& order) {
    TKV_RETURN_IF_ERROR(CheckIdentity(order.store()));
    TKV_RETURN_IF_ERROR(CheckRebuild(engines_->kv, order));
    MutexLock lock(mutex_);
    TKV_RETURN_IF_ERROR(verdict_);
    order_ = order;
    verdict_ = absl::AbortedError("the store opens again for a recovery");
    return absl::OkStatus();
  }

  absl::Status verdict() const {
    MutexLock lock(mutex_);
    return verdict_;
  }

  // Returns the date at which Clock::Now() was 0. It changes only if the date jumps.
  int64_t EpochMillis() const { return clock_.UnixMillis() - clock_.Now() / milliseconds(1); }

  Duration StallTime() const {
    const Duration asked = actor_asked_at_->load();
    return std::max(file_.waiting_time(), asked == Duration(0) ? asked : clock_.Now() - asked);
  }
  bool HasSlowDisk() const {
    return file_.sync_time() > milliseconds(kSyncMillisMax) || StallTime() > kStallMax;
  }

  // Gives the disk and the store's actor something to do.
  Duration Probe() {
    if (actor_asked_at_->load() == Duration(0)) {
      *actor_asked_at_ = clock_.Now();
      store_->Inspect([asked = actor_asked_at_](const raftstore::Peers&) { *asked = Duration(0); });
    }
    file_.Save().IgnoreError();  // The engines report a full or broken disk.
    return kCheckInInterval;
  }

  Duration Round() {
    request_.set_has_regions(store_->views().size() > 0 ||
                             (request_.has_regions() && !store_->status().ok()));
    request_.set_sync_ms(file_.sync_time() / milliseconds(1));
    request_.set_stall_ms(StallTime() / milliseconds(1));
    // Users who may only read see these texts, so they must not have the path of the data.
    request_.set_stopped(absl::StrReplaceAll(SafeText(store_->status()), {{directory_, "DATA"}}));
    request_.set_refuses_writes(
        absl::StrReplaceAll(SafeText(store_->disk_space().MayPropose()), {{directory_, "DATA"}}));
    const bool is_slow = HasSlowDisk();
    if (!std::exchange(was_slow_, is_slow) && is_slow) {
      log::Warning("the disk is slow, so the store hands over its leaderships",
                   {{"sync_ms", std::max(request_.sync_ms(), request_.stall_ms())}});
    }
    const auto answer = Ask();
    if (!answer.ok()) return kHurriedInterval;
    if (GreetNext(*answer)) return Duration(0);
    return is_reachable_ || request_.has_regions() ? kCheckInInterval : kHurriedInterval;
  }

  // Checks in once, and acts on the answer.
  absl::StatusOr<carepb::CheckInResponse> Ask() {
    TKV_RETURN_IF_ERROR(verdict());
    if (scheduler_ == nullptr) {
      TKV_ASSIGN_OR_RETURN(scheduler_, SchedulerConnection::Open(options_));
    }
    const bool knows_count = file_.knows_count();
    *request_.mutable_record() = file_.record();
    const int64_t epoch_ms = EpochMillis();
    request_.set_unix_ms(clock_.UnixMillis());
    auto answer = to_scheduler_.Ask(*scheduler_, &CareClient::Stub::CheckIn, request_);
    if (absl::IsUnimplemented(answer.status())) {  // The scheduler is of an older version.
      is_reachable_ = true;
      trusted_epoch_ms_ = epoch_ms;
      return carepb::CheckInResponse();
    }
    // The connection stays with the cluster that it has met first, which may be the wrong one.
    if (absl::IsFailedPrecondition(answer.status())) scheduler_.reset();
    TKV_RETURN_IF_ERROR(answer.status());
    if (!answer->refusal().empty()) return End(FailedPrecondition(answer->refusal()));
    if (knows_count && answer->count() > request_.record().count()) {
      request_.set_is_old_copy(true);
      to_scheduler_.Ask(*scheduler_, &CareClient::Stub::CheckIn, request_).IgnoreError();
      return End(DataLoss("this is an old copy of store ", self_.store_id(),
                          ", which has forgotten votes and acknowledged writes. If no better copy "
                          "is left, see \"Old copies\" in docs/recovery.md"));
    }
    file_.Advance(*answer);
    is_reachable_ = answer->is_reachable();
    if (answer->has_wrong_clock() && !had_wrong_clock_) {
      log::Warning("the clock differs from those of the other servers; correct it");
    }
    had_wrong_clock_ = answer->has_wrong_clock();
    trusted_epoch_ms_ = had_wrong_clock_ ? kNever : epoch_ms;
    return answer;
  }

  absl::Status End(const absl::Status& why) {
    MutexLock lock(mutex_);
    verdict_ = why;
    return why;
  }

  // Greets one of the stores that have not answered yet, in turn. Returns whether it has answered.
  bool GreetNext(const carepb::CheckInResponse& answer) {
    auto& greetings = *request_.mutable_greetings();
    std::map<StoreId, std::string> due;
    for (const auto& [id, address] : answer.addresses()) {
      const auto last = greetings.find(id);
      if (last == greetings.end() || last->second.address() != address ||
          !last->second.error().empty())
        due[id] = address;
    }
    for (const StoreId removed : answer.memento().removed_stores()) greetings.erase(removed);
    if (due.empty()) return false;
    const auto next = due.upper_bound(greeted_last_);
    const auto& [id, address] = next == due.end() ? *due.begin() : *next;
    greeted_last_ = id;
    carepb::Identity meant = self_;
    meant.set_store_id(id);
    const absl::Status status =
        CareClient(options_).Ask(address, &CareClient::Stub::Greet, meant).status();
    greetings[id].set_address(address);
    greetings[id].set_error(SafeText(status));
    return status.ok();
  }

  const Clock& clock_;
  const ClientOptions options_;
  const std::string directory_;
  RecordFile file_;
  // Admit() and Start() set these.
  std::optional<raftstore::Engines> engines_;
  carepb::Identity self_;
  raftstore::Store* store_ = nullptr;

  // After Start(), only asking_ uses these.
  std::unique_ptr<SchedulerConnection> scheduler_;
  CareClient to_scheduler_{options_};
  carepb::CheckInRequest request_;
  StoreId greeted_last_ = 0;
  bool was_slow_ = false;
  bool had_wrong_clock_ = false;

  std::atomic<bool> is_reachable_ = false;
  std::atomic<int64_t> trusted_epoch_ms_ = kNever;  // when the scheduler last accepted the date
  // This is 0 if the actor has answered. It may do so when this object is gone.
  const std::shared_ptr<std::atomic<Duration>> actor_asked_at_ =
      std::make_shared<std::atomic<Duration>>(Duration(0));
  mutable Mutex mutex_;
  absl::Status verdict_ ABSL_GUARDED_BY(mutex_);
  std::optional<carepb::RebuildRequest> order_ ABSL_GUARDED_BY(mutex_);

  std::unique_ptr<Metrics::Registration> collector_;
  // A disk that hangs must not stop the check-ins, so there are two threads.
  std::unique_ptr<Executor> saving_ = MakeThreadExecutor({.name = "disk-probe"});
  std::unique_ptr<Executor> asking_ = MakeThreadExecutor({.name = "check-in"});
};

}  // namespace
}  // namespace tinykv::care

namespace tinykv {

std::unique_ptr<StoreCare> MakeStoreCare(const ServerConfig& config, const Server& server,
                                         const Clock& clock, bool has_transactions) {
  const ClientOptions options = {.address = config.cluster.scheduler,
                                 .credentials = server.credentials(),
                                 .deadline = std::chrono::milliseconds(1500),
                                 .backoff_max = care::kHurriedInterval};
  return std::make_unique<care::CheckIn>(config, options, clock, has_transactions);
}

}  // namespace tinykv
