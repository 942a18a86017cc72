// This file contains what the operator of a MistakesWorld does.
#include <algorithm>
#include <utility>

#include "graders/cluster/region_clients.h"
#include "graders/product/mistakes/mistakes_world.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::grading {
namespace {

using std::chrono::seconds;

constexpr int64_t kDayMillis = int64_t{24} * 3600 * 1000;

kvrpcpb::PeerStatus StatusOf(const raftstore::Peer& peer) {
  kvrpcpb::PeerStatus status;
  *status.mutable_region() = peer.region();
  status.set_role(raft::ToString(peer.core().role()));
  status.set_term(peer.core().term());
  status.set_last_index(peer.core().log().last_index());
  status.set_last_term(peer.core().log().last().term);
  status.set_committed(peer.core().log().committed());
  return status;
}

absl::Status RebuildOn(FileSystem& disk, const carepb::RebuildRequest& order) {
  sim::SimClock clock;
  sim::SimExecutor background(clock, Random(order.store().store_id()));
  const auto open = [&](std::vector<std::string> families, const char* folder) {
    return lsm::DB::Open(
        StoreEngineOptions(disk, background, /*small_tables=*/true, std::move(families)), folder);
  };
  TKV_ASSIGN_OR_RETURN(const auto raft, open(raftstore::RaftColumnFamilies(), kRaftFolder));
  TKV_ASSIGN_OR_RETURN(const auto kv, open(raftstore::KvColumnFamilies(), kKvFolder));
  return care::RebuildStore({.raft = *raft, .kv = *kv}, order);
}

}  // namespace

void MistakesWorld::Make(const Mistake& mistake) {
  switch (mistake.kind) {
    case Mistake::Kind::kOldStore:
      return StartFromOldCopies(mistake, /*of_store=*/true, /*of_scheduler=*/false);
    case Mistake::Kind::kOldScheduler:
      return StartFromOldCopies(mistake, /*of_store=*/false, /*of_scheduler=*/true);
    case Mistake::Kind::kOldMachine:
      return StartFromOldCopies(mistake, /*of_store=*/true, /*of_scheduler=*/true);
    case Mistake::Kind::kLostScheduler:
      return LoseScheduler(mistake);
    case Mistake::Kind::kLostStores:
      return LoseStores(mistake);
    case Mistake::Kind::kWrongAddress:
      return JoinWithWrongAddress(mistake);
    case Mistake::Kind::kWrongClock:
      return SetWrongClock(mistake);
  }
}

// ---- mistakes ----

void MistakesWorld::StartFromOldCopies(const Mistake& mistake, bool of_store, bool of_scheduler) {
  const uint64_t store = AnyStore();
  Copies copies;
  if (of_store) copies[store] = CopyOf(store);
  for (const uint64_t member : members_) {
    if (of_scheduler) copies[member] = CopyOf(member);
  }
  // The store may have saved one more count than it knows of.
  if (!Await("the store starts", [&] { return IsWell(); })) return;
  const uint64_t old_count = Checked(store)->check().file().record().count() + 1;
  const auto knows_more = [&](const auto& entry) {
    const carepb::Memento memento = Checked(entry.first)->check().file().record().memento();
    return memento.counts().contains(store) && memento.counts().at(store) > old_count;
  };
  if (!Await("the copies are old",
             [&] { return IsWell() && std::ranges::all_of(processes_, knows_more); }))
    return;

  Note(Concat("the operator puts back ", Counted(copies.size(), "old disk")));
  for (const auto& [node, files] : copies) PutBack(node, files);
  if (of_store) unwanted_.insert(store);
  for (const auto& [node, files] : copies) Restart(node);
  // After a clock was ahead, an old scheduler must hear a store soon (docs/recovery.md).
  if (!of_scheduler || !was_clock_ahead_) BeginFaults(mistake);
  // With an old store, it must hear the others within 10 s. Bad links can keep it from leading.
  if (of_store && of_scheduler)
    world_.network().SetLinks({.delay_max = std::chrono::milliseconds(5)});
  if (!of_store || !Await("the old store ends", [&] { return !processes_.contains(store); }))
    return;
  AddSpare();
  if (Await("the old store is replaced", [this] { return IsWell(); })) RecoverStores({store});
}

void MistakesWorld::LoseScheduler(const Mistake& mistake) {
  Note("the scheduler is lost");
  takes_ids_ = plan_.faults.empty() && plan_.loss_percent == 0 && mistakes_.mistakes.size() == 1 &&
               mistake.faults.empty();
  for (const uint64_t member : members_) Halt(member);
  world_.RunFor(seconds(random_.Between(0, 8)));
  for (const auto& [member, files] : empty_schedulers_) PutBack(member, files);
  for (const uint64_t member : members_) Restart(member);
  if (!was_clock_ahead_) BeginFaults(mistake);
  const auto have_checked_in = [this] {
    const auto known = Examine();
    return known && std::cmp_equal(known->stores_size(), processes_.size());
  };
  if (!Await("all stores have checked in", have_checked_in)) return;
  carepb::RecoverRequest request;
  request.set_adopts_stores(true);
  Await("the scheduler has taken over", [&] {
    Recover(request);
    return have_checked_in() && !Examine().value_or(carepb::ExamineResponse()).needs_recovery();
  });
  takes_ids_ = true;
}

void MistakesWorld::LoseStores(const Mistake& mistake) {
  std::set<uint64_t> lost;
  while (lost.size() < 2) {
    const uint64_t store = AnyStore();
    lost.insert(store);
    Note(Concat("store ", store, " is lost"));
    Retire(store);
    world_.RunFor(std::chrono::milliseconds(random_.Uniform(2000)));
  }
  BeginFaults(mistake);
  RecoverStores(lost);
  for (const uint64_t store : lost) {
    AddSpare();
    unwanted_.insert(store);
    Revive(store);
  }
  // A store without regions only stays suspended.
  const auto is_out = [this](uint64_t store) {
    return !processes_.contains(store) ||
           (Working(store) != nullptr && Working(store)->store().views().size() == 0);
  };
  world_.RunFor(seconds(1));
  Await("the lost stores end", [&] { return std::ranges::all_of(lost, is_out); });
  for (const uint64_t store : lost) Retire(store);
}

void MistakesWorld::JoinWithWrongAddress(const Mistake& mistake) {
  const uint64_t store = AddSpare();
  const Duration until = world_.clock().Now() + seconds(20);
  BeginFaults(mistake);
  // The end of a fault repairs links, so cut them before each event.
  const auto gets_a_vote = [&] {
    for (uint64_t other = 1; other < store; ++other) {
      if (!world_.network().IsCut(other, store)) world_.network().Cut(other, store);
    }
    return std::ranges::any_of(Leaders(), [&](const auto& led) {
      const metapb::Peer* peer = raftstore::FindPeerOnStore(led.second.peer->region(), store);
      return peer != nullptr && !peer->is_learner();
    });
  };
  if (world_.RunUntil(gets_a_vote, until - world_.clock().Now()))
    finding_ = Wrong(Concat("store ", store, " has a vote, although no store can reach it"));
  for (uint64_t other = 1; other < store; ++other) world_.network().Repair(other, store);
}

void MistakesWorld::SetWrongClock(const Mistake& mistake) {
  was_clock_ahead_ = true;
  for (const int64_t error_ms : {kDayMillis, int64_t{0}}) {
    schedulers_->SetDateError(error_ms);
    for (const uint64_t member : members_) Restart(member);
    if (error_ms != 0) BeginFaults(mistake);
    world_.RunFor(seconds(15));
  }
}

// ---- the manual ----

void MistakesWorld::RecoverStores(const std::set<uint64_t>& lost) {
  Await("the recovery is complete", [&] { return TryToRecoverStores(lost); });
}

// Does what `tinykv-ctl recover stores` does. Returns whether there was nothing left to do.
bool MistakesWorld::TryToRecoverStores(const std::set<uint64_t>& lost) {
  const auto known = Examine();
  if (!known) return false;
  care::Survivors survivors;
  uint64_t version = known->version_max();
  for (const auto& [store, process] : processes_) {
    if (Working(store) == nullptr) return false;
    auto& peers = survivors[store];
    for (const auto& [id, peer] : process->store().peers()) {
      peers.push_back(StatusOf(*peer));
      version = std::max(version, peer->region().region_epoch().version());
    }
  }
  const auto plan = care::PlanRebuild(survivors);
  const auto is_lost = [&](const metapb::Store& store) { return lost.contains(store.id()); };
  if (!plan.ok() || std::ranges::any_of(known->stores(), is_lost)) return false;
  if (lost.size() == 1 && !plan->pieces.empty())
    finding_ = Wrong("the loss of one store has cost a region its majority");

  carepb::RecoverRequest request;
  request.mutable_lost_stores()->Add(lost.begin(), lost.end());
  request.set_ids(static_cast<uint32_t>(2 * plan->pieces.size()));
  const auto numbers = Recover(request);
  if (!numbers) return false;
  const std::vector<uint64_t> ids(numbers->ids().begin(), numbers->ids().end());
  for (auto& [store, order] : care::OrdersFor(*plan, ids, version + care::kVersionMargin)) {
    if (Working(store) == nullptr) break;
    Rebuild(store, std::move(order));
    world_.RunFor(std::chrono::milliseconds(random_.Uniform(300)));
  }
  const check::History history = static_cast<RegionClients&>(*clients_).recorder().history();
  for (const care::RebuildPlan::Piece& piece : plan->pieces) {
    Note(Concat("the recovery lists the keys from ", Quote(piece.keys.start_key()), " to ",
                Quote(piece.keys.end_key())));
    losses_.push_back({.keys = piece.keys, .until = history.empty() ? 0 : history.back().called});
  }
  return plan->pieces.empty() && plan->ended.empty();
}

void MistakesWorld::Rebuild(uint64_t store, carepb::RebuildRequest order) {
  order.mutable_store()->set_store_id(store);
  Halt(store);
  const absl::Status status = RebuildOn(world_.machine(store).disk(), order);
  Note(Concat("store ", store, " is rebuilt: ", order.ShortDebugString(), status.ToString()));
  Restart(store);
}

bool MistakesWorld::IsWell() {
  for (const auto& [store, process] : processes_) {
    const CheckedStore* checked = Checked(store);
    if (checked == nullptr || checked->IsSuspended() ||
        checked->check().format_level() < care::kFormatLevelMax)
      return false;
  }
  std::vector<metapb::Region> regions;
  for (const auto& [id, led] : Leaders()) {
    const metapb::Region& region = regions.emplace_back(led.peer->region());
    const auto works = [this](const metapb::Peer& peer) {
      return !peer.is_learner() && processes_.contains(peer.store_id());
    };
    const auto working = std::ranges::count_if(region.peers(), works);
    if (working < 3 || working < raftstore::VotersIn(region)) return false;
  }
  return care::Without(metapb::Region(), regions).empty();
}

// ---- machines ----

void MistakesWorld::Halt(uint64_t node) {
  if (world_.IsUp(node)) world_.Crash(node, sim::CrashKind::kProcess);
}

void MistakesWorld::Restart(uint64_t node) {
  Halt(node);
  world_.Start(node);
}

void MistakesWorld::Retire(uint64_t store) {
  Halt(store);
  processes_.erase(store);
}

void MistakesWorld::Revive(uint64_t store) {
  Halt(store);
  processes_[store] = nullptr;
  world_.Start(store);
}

uint64_t MistakesWorld::AddSpare() {
  Note(Concat("store ", next_spare_, " joins"));
  Revive(next_spare_);
  return next_spare_++;
}

uint64_t MistakesWorld::AnyStore() {
  return std::next(processes_.begin(), static_cast<int64_t>(random_.Uniform(processes_.size())))
      ->first;
}

MistakesWorld::Files MistakesWorld::CopyOf(uint64_t node) {
  Halt(node);
  Files files = world_.machine(node).disk().contents();
  Restart(node);
  return files;
}

void MistakesWorld::PutBack(uint64_t node, const Files& files) {
  Halt(node);
  sim::SimFileSystem& disk = world_.machine(node).disk();
  disk.Erase();
  disk.SetFaults({});
  for (const auto& [path, content] : files) {
    absl::Status status = disk.CreateDirectories(DirectoryOf(path));
    status.Update(WriteFileAtomically(disk, path, content));
    if (!status.ok()) finding_ = Wrong(Concat("a copy fails: ", MessageOf(status)));
  }
}

}  // namespace tinykv::grading
