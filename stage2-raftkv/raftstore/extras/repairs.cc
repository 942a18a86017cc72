#include "stage2-raftkv/raftstore/extras/repairs.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// The store waits this long for a copy. The time doubles whenever it has asked all members for all
// lost keys of the region in vain, at most kCopyDoublingsMax times.
constexpr uint64_t kCopyTicks = 10;
constexpr uint64_t kCopyDoublingsMax = 5;

// One block may have keys of thousands of regions. This limit spreads their copies over time.
constexpr size_t kCopiesPerTickMax = 4;

}  // namespace

std::vector<RegionId> Repairs::Tick() {
  ++tick_;
  std::vector<lsm::DamagedTable> damage = engines_.kv.FindDamage();
  Loss loss;
  for (const lsm::DamagedTable& table : damage) {
    if (table.column_family == kMetaFamily) continue;
    for (const lsm::LostKeys& range : table.lost) AddLoss({table.column_family, range}, loss);
  }
  for (lsm::DamagedTable& table : engines_.raft.FindDamage()) damage.push_back(std::move(table));
  Report(damage);
  Update(std::move(loss.of_regions));
  if (damage.empty()) return {};

  engines_.kv.DropDamage();
  engines_.raft.DropDamage();
  if (!loss.between_regions.ranges.empty() && tick_ % kCopyTicks == 0) {
    services_.applier.Apply(std::move(loss.between_regions));
  }
  std::vector<RegionId> resigned;
  size_t requests = 0;
  for (auto& [region, repair] : regions_) {
    Peer& peer = *peers_.at(region);
    if (!repair.has_resigned && peer.Resign()) {
      repair.has_resigned = true;
      resigned.push_back(region);
    }
    peer.KeepLog(true);  // Step 3 needs the entries that are applied while the copy is on its way.
    MaybeRestore(peer, repair);
    const bool is_due = tick_ >= repair.next_request_tick && repair.files.expired();
    if (is_due && requests++ < kCopiesPerTickMax) AskForCopy(peer, repair);
  }
  return resigned;
}

void Repairs::OnCopy(Incoming incoming) {
  const auto found = regions_.find(incoming.region);
  const auto* snapshot = std::get_if<raft::Snapshot>(&incoming.message.body);
  const auto family = ParseColumnFamily(incoming.repair->copied().cf());
  if (found == regions_.end() || snapshot == nullptr || incoming.files == nullptr || !family.ok()) {
    return;
  }
  RestoreKeys copy{.part = RegionOf(*snapshot),
                   .family = EngineId(*family),
                   .copied = snapshot->last,
                   .files = std::move(incoming.files)};
  RegionRepair& repair = found->second;
  const bool is_useful = std::any_of(repair.lost.begin(), repair.lost.end(), [&](const Keys& keys) {
    return keys.family == copy.family && Contains(copy.part, keys.range.begin);
  });
  if (!is_useful || !repair.files.expired()) return;
  repair.files = copy.files;
  repair.copy = std::move(copy);
}

void Repairs::Report(const std::vector<lsm::DamagedTable>& damage) {
  std::set<std::string> before = std::exchange(damaged_tables_, {});
  for (const lsm::DamagedTable& table : damage) {
    damaged_tables_.insert(table.path);
    if (before.erase(table.path) == 0) log::Error("a table is damaged", {{"error", table.error}});
  }
  for (const std::string& path : before) log::Info("a damaged table is repaired", {{"file", path}});
  repaired_tables_ += before.size();
}

void Repairs::AddLoss(const Keys& keys, Loss& loss) const {
  const std::string& end = keys.range.end;
  metapb::Region rest;
  rest.set_start_key(keys.range.begin);
  rest.set_end_key(end);
  while (rest.start_key() < end) {
    const std::string begin = rest.start_key();
    const metapb::Region* region = services_.map.FindOverlap(rest);
    if (region == nullptr || region->start_key() > begin) {
      rest.set_start_key(region == nullptr ? end : region->start_key());
      loss.between_regions.ranges.push_back({keys.family, begin, rest.start_key()});
      continue;
    }
    rest.set_start_key(std::min(EndOf(*region).value_or(end), end));
    if (!peers_.contains(region->id())) continue;  // A split is just creating the peer.
    loss.of_regions[region->id()].push_back({keys.family, {begin, rest.start_key()}});
  }
}

void Repairs::Update(std::map<RegionId, std::vector<Keys>> lost) {
  std::erase_if(regions_, [&](const auto& entry) {
    if (lost.contains(entry.first)) return false;
    if (const auto peer = peers_.find(entry.first); peer != peers_.end())
      peer->second->KeepLog(false);
    return true;
  });
  for (auto& [region, keys] : lost) {
    RegionRepair& repair = regions_[region];
    if (repair.lost == keys) continue;
    repair.lost = std::move(keys);
    repair.requests = 0;
    repair.next_request_tick = tick_;
  }
}

void Repairs::AskForCopy(const Peer& peer, RegionRepair& repair) {
  std::vector<const metapb::Peer*> others;
  for (const metapb::Peer& member : peer.region().peers()) {
    if (member.id() != peer.self().id()) others.push_back(&member);
  }
  const uint64_t request = repair.requests++;
  const uint64_t round = request / std::max<size_t>(others.size(), 1);
  const uint64_t doublings = std::min<uint64_t>(round / repair.lost.size(), kCopyDoublingsMax);
  repair.next_request_tick = tick_ + (kCopyTicks << doublings);
  if (others.empty()) return;
  const metapb::Peer& to = *others[request % others.size()];
  const Keys& keys = repair.lost[round % repair.lost.size()];
  raft_serverpb::RaftMessage out = peer.EnvelopeTo(to);
  raft_serverpb::Repair::Keys& wanted = *out.mutable_repair()->mutable_wanted();
  wanted.set_cf(std::string(kColumnFamilyNames[keys.family]));
  wanted.set_start_key(keys.range.begin);
  wanted.set_end_key(keys.range.end);
  services_.transport.Send(to.store_id(), out.SerializeAsString()).IgnoreError();
}

void Repairs::MaybeRestore(const Peer& peer, RegionRepair& repair) {
  const raft::RaftLog& log = peer.core().log();
  if (!repair.copy || repair.copy->copied.index > log.applied()) return;
  RestoreKeys copy = *std::exchange(repair.copy, std::nullopt);
  // If the log no longer has the entries after the copy, wait for a newer copy.
  if (log.TermAt(copy.copied.index) != copy.copied.term) return;
  for (raft::Index index = copy.copied.index + 1; index <= log.applied(); ++index) {
    copy.entries.push_back(log.At(index));
  }
  services_.applier.Apply(std::move(copy));
}

}  // namespace tinykv::raftstore
