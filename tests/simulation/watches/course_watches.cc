#include "tests/simulation/watches/course_watches.h"

#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

#include "proto/tikvpb.pb.h"
#include "tests/simulation/cluster.h"

namespace tinykv::simulation {
namespace {

constexpr Duration kRegionLookInterval = std::chrono::milliseconds(10);
constexpr Duration kStoreLookInterval = std::chrono::milliseconds(250);

void EndIfBroken(const grading::Result& finding) {
  if (finding) Found(finding->sentence);
}

template <typename Request, typename Response>
void ShowCall(const Exchange& exchange, uint64_t sender, grading::ClientWatch& watch) {
  const auto request = Parsed<Request>(exchange.request);
  if (exchange.stage == Stage::kRequested) {
    watch.OnRequest(sender, request);
  } else {
    watch.OnResponse(request, Parsed<Response>(exchange.response));
  }
}

}  // namespace

void CourseWatches::OnSend(const RunningStore& sender, const raft_serverpb::RaftMessage& sent) {
  grading::StoreWatch& watch = WatchOf(sender);
  watch.OnSend(sent, sender.environment.engines);
  EndIfBroken(watch.finding());
  CheckLeaseOfSender(sender, sent);
}

void CourseWatches::See(const Exchange& exchange) {
  using Show = void (*)(const Exchange&, uint64_t, grading::ClientWatch&);
  namespace pb = kvrpcpb;
  static const std::map<std::string_view, Show> kCalls = {
      {"KvPrewrite", ShowCall<pb::PrewriteRequest, pb::PrewriteResponse>},
      {"KvCommit", ShowCall<pb::CommitRequest, pb::CommitResponse>},
      {"KvBatchRollback", ShowCall<pb::BatchRollbackRequest, pb::BatchRollbackResponse>},
      {"KvCheckTxnStatus", ShowCall<pb::CheckTxnStatusRequest, pb::CheckTxnStatusResponse>},
      {"KvResolveLock", ShowCall<pb::ResolveLockRequest, pb::ResolveLockResponse>},
      {"KvTxnHeartBeat", ShowCall<pb::TxnHeartBeatRequest, pb::TxnHeartBeatResponse>},
      {"KvScanLock", ShowCall<pb::ScanLockRequest, pb::ScanLockResponse>}};
  if (IsOnBehalfOfTikvClient(exchange)) return;
  if (exchange.stage == Stage::kAnswered || exchange.path.starts_with("/tikvpb.")) return;
  const auto call = kCalls.find(exchange.path.substr(exchange.path.rfind('/') + 1));
  if (call == kCalls.end()) return;
  const uint64_t sender = senders_.try_emplace(&exchange.client, senders_.size() + 1).first->second;
  call->second(exchange, sender, clients_);
  if (const auto& finding = clients_.finding()) {
    Found(finding->sentence, " (", exchange.client.name(), ')');
  }
}

void CourseWatches::Look(RunningStores& stores, Duration now) {
  if (now < next_regions_) return;
  next_regions_ = now + kRegionLookInterval;
  const bool reads_engines = now >= next_stores_;
  if (reads_engines) next_stores_ = now + kStoreLookInterval;
  std::array<std::vector<grading::RegionWatch::Running>, 2> at_rest;
  for (const RunningStore* running : stores.All()) {
    if (!running->has_no_locks() || !running->store->status().ok()) continue;
    if (running->is_at_rest()) {
      at_rest[running->is_scheduler() ? 1 : 0].push_back(
          {.store = running->store, .now = running->process.machine().clock().Now()});
    }
    if (!reads_engines) continue;
    running->store->Inspect([this, running](const raftstore::Peers&) {
      if (running->store == nullptr) return;
      grading::StoreWatch& watch = WatchOf(*running);
      watch.Check(*running->store, running->environment.engines);
      EndIfBroken(watch.finding());
    });
  }
  for (size_t i = 0; i < regions_.size(); ++i) EndIfBroken(regions_[i].Check(at_rest[i]));
}

bool CourseWatches::IsOnBehalfOfTikvClient(const Exchange& exchange) {
  if (exchange.stage != Stage::kRequested) return false;
  if (exchange.path == "/tikvpb.Tikv/KvResolveLock") {
    const auto request = Parsed<tikvpb::ResolveLockRequest>(exchange.request);
    resolved_by_tikv_clients_.insert(request.start_version());
    for (const tikvpb::TxnInfo& txn : request.txn_infos())
      resolved_by_tikv_clients_.insert(txn.txn());
  }
  return exchange.path.ends_with("/KvCheckTxnStatus") &&
         exchange.client.name().starts_with("store") &&
         resolved_by_tikv_clients_.contains(
             Parsed<kvrpcpb::CheckTxnStatusRequest>(exchange.request).lock_ts());
}

grading::StoreWatch& CourseWatches::WatchOf(const RunningStore& store) {
  Machine& machine = machines_[store.process.machine().id()];
  if (machine.last != &store) machine.watch.OnRestart();
  machine.last = &store;
  const int erasures = store.process.disk().erasures();
  if (std::exchange(machine.erasures, erasures) != erasures) {
    machine.watch.OnDiskLost();
    machine.called_elections.clear();
  }
  return machine.watch;
}

void CourseWatches::CheckLeaseOfSender(const RunningStore& sender,
                                       const raft_serverpb::RaftMessage& sent) {
  auto& called = machines_[sender.process.machine().id()].called_elections;
  const raftstore::RegionId region = sent.region_id();
  const raft::Term term = sent.message().term();
  if (sent.message().msg_type() == eraftpb::MsgTimeoutNow) called.emplace(region, term);
  if (sender.store == nullptr || !called.contains({region, term})) return;
  const auto view = sender.store->views().Find(region);
  if (view == nullptr || view->term != term) return;
  if (!view->HoldsLease(sender.environment.clock.Now())) return;
  Found(sender.process.name(), " has a lease for region ", region, " in term ", term,
        ", although it has told another member to campaign, so it may return old values");
}

}  // namespace tinykv::simulation
