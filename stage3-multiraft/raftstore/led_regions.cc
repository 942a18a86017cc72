#include "stage3-multiraft/raftstore/led_regions.h"

#include <algorithm>
#include <vector>

#include "common/base/random.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

// Returns the members that need a snapshot, because the leader has compacted entries that they
// need. Learners have no progress, so they are among them.
std::vector<metapb::Peer> PendingPeers(const Peer& leader) {
  std::vector<metapb::Peer> pending;
  const raft::RaftCore& core = leader.core();
  for (const metapb::Peer& member : leader.region().peers()) {
    const auto progress = core.progress().find(member.id());
    const bool has_data = progress != core.progress().end() &&
                          progress->second.match() >= core.log().last_included().index;
    if (!has_data && member.id() != leader.self().id()) pending.push_back(member);
  }
  return pending;
}

bool IsUpToDate(const LedRegions::Report& report, const Peer& leader,
                const std::vector<metapb::Peer>& pending) {
  const metapb::RegionEpoch& known = report.region().region_epoch();
  const metapb::RegionEpoch& current = leader.region().region_epoch();
  return report.term() == leader.core().term() && known.version() == current.version() &&
         known.conf_ver() == current.conf_ver() &&
         VotersIn(report.region()) == VotersIn(leader.region()) &&
         std::equal(pending.begin(), pending.end(), report.pending_peers().begin(),
                    report.pending_peers().end(),
                    [](const metapb::Peer& a, const metapb::Peer& b) { return a.id() == b.id(); });
}

LedRegions::Report ReportOf(const Peer& leader, const std::vector<metapb::Peer>& pending) {
  LedRegions::Report report;
  *report.mutable_region() = leader.region();
  *report.mutable_leader() = leader.self();
  report.set_term(leader.core().term());
  for (const metapb::Peer& peer : pending) *report.add_pending_peers() = peer;
  return report;
}

}  // namespace

void LedRegions::Update(const Peer& peer) {
  const RegionId id = peer.region_id();
  // A new leader does not know yet which entries the others have. So wait until it has committed
  // an entry.
  const bool leads =
      peer.core().role() == raft::Role::kLeader && peer.core().has_committed_in_term();
  MutexLock lock(mutex_);
  const auto found = regions_.find(id);
  if (!leads) {
    if (found == regions_.end()) return;
    queue_.erase({found->second.due, id});
    regions_.erase(found);
    return;
  }
  const std::vector<metapb::Peer> pending = PendingPeers(peer);
  if (found != regions_.end()) {
    if (IsUpToDate(found->second.report, peer, pending)) return;
    queue_.erase({found->second.due, id});
  }
  Led& led = regions_[id];
  led.report = ReportOf(peer, pending);
  led.due = Duration(0);
  queue_.emplace(led.due, id);
}

std::optional<LedRegions::Due> LedRegions::TakeDue(const RegionViews& views, Duration now) {
  MutexLock lock(mutex_);
  while (!queue_.empty() && queue_.begin()->first <= now) {
    const RegionId id = queue_.begin()->second;
    queue_.erase(queue_.begin());
    if (views.Find(id) == nullptr) {
      regions_.erase(id);
      continue;
    }
    Led& led = regions_.at(id);
    // Regions that were due at once must not report together ever after. The scheduler runs only a
    // few operators at a time, and the other regions would miss their turn.
    const auto lead = led.due == Duration(0) ? Random(id).Uniform(kInterval.count() / 2) : 0;
    led.due = now + kInterval - Duration(lead);
    queue_.emplace(led.due, id);
    if (!led.since) led.since = now;
    if (now >= led.size_expiry) led.report.clear_approximate_size();
    if (led.report.approximate_size() == 0) led.size_expiry = now + kInterval;
    return Due{.report = led.report, .led_since = *led.since};
  }
  return std::nullopt;
}

std::optional<metapb::Region> LedRegions::After(RegionId region) const {
  MutexLock lock(mutex_);
  const auto next = regions_.upper_bound(region);
  if (next == regions_.end()) return std::nullopt;
  return next->second.report.region();
}

void LedRegions::ReportBy(RegionId region, Duration due, uint64_t bytes) {
  MutexLock lock(mutex_);
  const auto found = regions_.find(region);
  if (found == regions_.end() || found->second.due <= due) return;
  queue_.erase({std::exchange(found->second.due, due), region});
  queue_.emplace(due, region);
  found->second.report.set_approximate_size(bytes);
}

void LedRegions::ReportAll() {
  MutexLock lock(mutex_);
  queue_.clear();
  for (auto& [id, led] : regions_) {
    led.due = Duration(0);
    queue_.emplace(led.due, id);
  }
}

}  // namespace tinykv::raftstore
