#include "database/health/self_check.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "absl/strings/str_replace.h"
#include "common/base/strings.h"
#include "common/server/descriptor_limit.h"
#include "common/server/process_usage.h"
#include "database/health/symptoms.h"

namespace tinykv::control {
namespace {

constexpr Duration kProbeInterval = std::chrono::seconds(1);

// Users who may only read see these texts, so they must not have the path of the data.
std::string PublicText(const absl::Status& status, const std::string& directory) {
  return absl::StrReplaceAll(SafeText(status), {{directory, "DATA"}});
}

void SetUse(carepb::Resource& resource, uint64_t used, uint64_t limit) {
  resource.set_limit(limit);
  resource.set_free(limit - std::min(used, limit));
}

}  // namespace

SelfCheck::SelfCheck(Parts parts) : parts_(std::move(parts)) {
  thread_->Post([this, &thread = *thread_] { Probe(thread); });
}

carepb::Health SelfCheck::Measure() const {
  constexpr std::chrono::milliseconds kUnit(1);
  carepb::Health health = HealthOfStore(parts_.store, parts_.directory);
  const Duration asked = actor_asked_at_->load();
  // The actor still answers during the first seconds of a write that hangs.
  const Duration actor_wait = std::max(asked == Duration(0) ? asked : parts_.clock.Now() - asked,
                                       parts_.store.write_wait());
  const Duration disk_wait = parts_.file.waiting_time();
  health.set_stall_ms(std::max(disk_wait, actor_wait) / kUnit);
  if (actor_wait > kProbeInterval && actor_wait > 2 * disk_wait) {
    carepb::Wait& wait = *health.add_waits();
    wait.set_step(carepb::Wait::ACTOR);
    wait.set_actor(kRaftActor);
    wait.set_waited_ms(actor_wait / kUnit);
  }
  health.set_sync_ms(parts_.file.sync_time() / kUnit);
  const Duration longest = parts_.file.longest_sync_time();
  MutexLock lock(mutex_);
  health.MergeFrom(probed_);
  // A store that has stopped no longer measures its disk.
  if (health.is_out_of_resources() && health.disk().free() < health.reserve_bytes()) {
    health.set_refuses_writes(
        Concat("the disk is full: ", health.disk().free(), " bytes are free"));
  }
  // A write that fails at once says nothing about the speed.
  if (longest > Duration(0) && health.disk_error().empty())
    health.set_longest_sync_ms(longest / kUnit);
  return health;
}

void SelfCheck::Probe(Executor& thread) {
  if (actor_asked_at_->load() == Duration(0)) {
    *actor_asked_at_ = parts_.clock.Now();
    parts_.store.Inspect(
        [asked = actor_asked_at_](const raftstore::Peers&) { *asked = Duration(0); });
  }
  const absl::Status saved = parts_.file.Save();
  parts_.monitor.Report(parts_.save_job, saved);
  if (parts_.kv != nullptr) {
    const lsm::Statistics engine = parts_.kv->GetStatistics();
    is_engine_busy_ = engine.immutable_memtables > 0 || engine.pending_compaction_bytes > 0;
  }
  carepb::Health found;
  found.set_disk_error(PublicText(saved, parts_.directory));
  std::error_code error;  // A broken disk has made the save fail, too.
  const std::filesystem::space_info space = std::filesystem::space(parts_.directory, error);
  if (!error) SetUse(*found.mutable_disk(), space.capacity - space.available, space.capacity);
  const load::ProcessUsage usage = load::ReadProcessUsage();
  SetUse(*found.mutable_memory(), usage.memory_bytes, usage.memory_bytes_max);
  // At the limit, single descriptors are free for moments. That is no recovery.
  const auto [used, limit] = ReadDescriptorUse();
  const Duration now = parts_.clock.Now();
  if (used >= limit) lacks_descriptors_until_ = now + kStallMax;
  SetUse(*found.mutable_descriptors(), now < lacks_descriptors_until_ ? limit : used, limit);
  for (const Monitor::Finding& one : parts_.monitor.Findings()) {
    kvrpcpb::Finding& finding = *found.add_findings();
    finding.set_problem(absl::StrReplaceAll(one.problem, {{parts_.directory, "DATA"}}));
    finding.set_remedy(one.remedy);
    finding.set_is_note(one.is_note);
    finding.set_is_remote(one.is_remote);
  }
  thread.PostAfter(kProbeInterval, [this, &thread] { Probe(thread); });
  MutexLock lock(mutex_);
  probed_ = std::move(found);
}

carepb::Health HealthOfStore(const raftstore::Store& store, const std::string& directory) {
  const raftstore::DiskSpace& space = store.disk_space();
  const absl::Status status = store.status();
  carepb::Health health;
  health.set_stopped(PublicText(status, directory));
  health.set_is_out_of_resources(absl::IsResourceExhausted(status));
  health.set_reserve_bytes(space.reserve_bytes());
  health.set_refuses_writes(PublicText(space.MayPropose(), directory));
  health.set_refuses_deletions(!space.MayUseReserve(raftstore::Purpose::kCleansUp).ok());
  return health;
}

}  // namespace tinykv::control
