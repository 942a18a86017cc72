#include "stage2-raftkv/raftstore/extras/copier.h"

#include <vector>

#include "common/base/log.h"
#include "stage2-raftkv/raft/wire.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::raftstore {
namespace {

constexpr Monitor::Job kCopyJob = {
    .name = "copy_keys",
    .trouble = "cannot send keys that another store needs for a repair",
    .remedy = "check the network, and run: tinykv-ctl check",
    .expiry = std::chrono::minutes(1)};

}  // namespace

Copier::Copier(const PeerServices& services, Executor& executor)
    : services_(services),
      builder_(std::make_shared<Inbox<Job>>(executor, [this](std::vector<Job> jobs) {
        for (Job& job : jobs) BuildAndSend(std::move(job));
      })) {}

void Copier::Send(const Peer& peer, const metapb::Peer& to,
                  const raft_serverpb::Repair::Keys& wanted) {
  const auto family = ParseColumnFamily(wanted.cf());
  if (!family.ok() || wanted.start_key() >= wanted.end_key()) return;
  std::erase_if(copies_, [](const auto& copy) { return copy.second.expired(); });
  auto envelope = std::make_shared<raft_serverpb::RaftMessage>(peer.EnvelopeTo(to));
  *envelope->mutable_repair()->mutable_copied() = wanted;
  if (!copies_.try_emplace({peer.region_id(), to.store_id()}, envelope).second) return;
  services_.applier.Capture(
      {.region = peer.region_id(),
       .take = [builder = builder_, envelope, id = EngineId(*family)](
                   const AppliedRegion& region, std::unique_ptr<const lsm::Snapshot> moment) {
         builder->Post({envelope, id, region, std::move(moment)});
       }});
}

void Copier::BuildAndSend(Job job) const {
  raft_serverpb::RaftMessage message = *job.envelope;
  AppliedRegion part = job.region;
  part.region.set_start_key(message.repair().copied().start_key());
  part.region.set_end_key(message.repair().copied().end_key());
  if (!HasKeysOf(job.region.region, part.region)) return;  // The region was split.
  auto built = services_.snapshots.BuildWithin(services_.disk_space, part, *job.moment, job.family);
  job.moment.reset();
  if (!built.ok()) {
    services_.monitor.Report(kCopyJob, built.status(), message.region_id());
    return log::Warning("could not copy keys for another store",
                        {{"region", message.region_id()}, {"error", built.status()}});
  }
  *message.mutable_message() = raft::ToWire({.from = message.from_peer().id(),
                                             .to = message.to_peer().id(),
                                             .term = built->snapshot.last.term,
                                             .body = built->snapshot});
  const StoreId store = message.to_peer().store_id();
  services_.transport.Transfer(
      store, services_.snapshots.Send(std::move(message), *std::move(built)),
      [envelope = job.envelope, &monitor = services_.monitor](const absl::Status& status) {
        monitor.Report(kCopyJob, status, envelope->region_id());
        if (status.ok()) return;
        log::Warning("a copy of keys did not arrive",
                     {{"region", envelope->region_id()}, {"error", status}});
      });
}

}  // namespace tinykv::raftstore
