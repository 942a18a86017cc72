#include "stage3-multiraft/product/health/symptoms.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv::care {
namespace {

// A sync that takes longer than this is slow, whatever the other disks do.
constexpr uint64_t kSyncMillisMax = 500;
// A sync that takes less than this is never slow.
constexpr uint64_t kSlowSyncMillisMin = 100;

bool IsFarSlowerThanOthers(const carepb::Health& health) {
  if (!health.has_usual_sync_ms() || health.sync_ms() < kSlowSyncMillisMin) return false;
  const uint64_t factor = health.sync_ms() > kSyncMillisMax ? 2 : 4;
  return health.sync_ms() / factor > health.usual_sync_ms();
}

bool HasHungDisk(const carepb::Health& health) {
  return std::cmp_greater(health.stall_ms(), kStallMax.count());
}

Symptom FullDiskOf(const carepb::Health& health) {
  const Fitness fitness = health.refuses_deletions() ? Fitness::kUnable : Fitness::kImpaired;
  const std::string other_space =
      "free other space on its disk, or restart it with a lower --raft.disk-reserve";
  if (health.checks_in()) {
    return {"full_disk", fitness, "refuses writes: " + health.refuses_writes(),
            "delete keys, then run: tinykv-ctl gc run --before 1s (for transactions), and: "
            "tinykv-ctl compact. Or add stores; regions move there by themselves. Or " +
                other_space};
  }
  const bool has_keys = !health.server().is_scheduler();
  return {
      "full_disk", fitness,
      Concat("has a full disk: ", health.disk().free(), " bytes are free, and the reserve is ",
             health.reserve_bytes()),
      (has_keys ? "delete keys, and run: tinykv-ctl gc run --before 1s. Or " : "") + other_space};
}

void AddSymptomsOfDisk(const carepb::Health& health, std::vector<Symptom>& found) {
  const uint64_t id = health.server().id();
  std::string repair = "repair its disk";
  std::string read_log = "read its log";
  if (health.checks_in()) {
    repair += Concat(", or run: tinykv-ctl store offline ", id);
    read_log += ". If its data is damaged, " + ReplacementOf(id);
  }
  const bool is_full = !health.refuses_writes().empty();
  if (!health.stopped().empty()) {
    found.push_back({"stopped", Fitness::kUnable, "has stopped: " + health.stopped(),
                     health.is_out_of_resources()
                         ? "free disk space or file descriptors; it then opens again by itself"
                         : read_log});
  } else if (!health.disk_error().empty() && !is_full) {
    found.push_back({"disk_error", Fitness::kUnable,
                     "cannot write to its disk: " + health.disk_error(), repair});
  }
  if (is_full) found.push_back(FullDiskOf(health));
  if (HasHungDisk(health)) {
    found.push_back({"slow_disk", Fitness::kUnable,
                     Concat("has waited for its disk for ", health.stall_ms() / 1000, " s"),
                     repair});
  } else if (HasSlowDisk(health)) {
    // If all disks are about as slow, another leader would be no better.
    found.push_back({"slow_disk",
                     IsFarSlowerThanOthers(health) ? Fitness::kDegraded : Fitness::kHealthy,
                     Concat("has a slow disk: each sync takes ", health.sync_ms(), " ms"), repair});
  }
}

void AddSymptomsOfNetwork(const carepb::Health& health, std::vector<Symptom>& found) {
  if (!health.scheduler_error().empty()) {
    found.push_back({"no_scheduler", Fitness::kUnable,
                     "cannot check in with the scheduler: " + health.scheduler_error(),
                     "solve the problems of the scheduler. If it has none, repair the network "
                     "between them, or correct cluster.scheduler"});
  } else if (health.is_suspended()) {
    found.push_back({"suspended", Fitness::kUnable,
                     "waits until the scheduler has checked the age of its data",
                     "wait some seconds, and start the other stores"});
  }
  if (health.stores_heard() < health.stores_heard_max()) {
    // This also happens for a moment when a store starts or ends. A cut link has its own finding.
    const bool hears_most = 2 * health.stores_heard() > health.stores_heard_max();
    found.push_back({"few_stores", hears_most ? Fitness::kDegraded : Fitness::kImpaired,
                     Concat("hears only ", health.stores_heard(), " of ",
                            Counted(health.stores_heard_max(), "store")),
                     "if this lasts, repair the network between them", /*is_note=*/true});
  }
}

// Returns whether less than one of so many parts is free.
bool IsScarce(const carepb::Resource& resource, uint64_t parts) {
  return resource.free() < resource.limit() / parts;
}

void AddScarceResources(const carepb::Health& health, std::vector<Symptom>& found) {
  const auto note = [&](const char* cause, const char* name, const carepb::Resource& resource,
                        const char* remedy) {
    found.push_back(
        {cause, Fitness::kHealthy,
         Concat("has only ", resource.free(), " of ", resource.limit(), " ", name, " left"), remedy,
         /*is_note=*/true});
  };
  const char* const raise_limit =
      "close idle clients, or raise its limit: ulimit -n, or LimitNOFILE in systemd";
  if (health.descriptors().limit() > 0 && health.descriptors().free() == 0) {
    found.push_back({"no_descriptors", Fitness::kImpaired,
                     "refuses new connections, because it has no file descriptors for them",
                     raise_limit});
  } else if (IsScarce(health.descriptors(), 5)) {
    note("few_descriptors", "file descriptors", health.descriptors(), raise_limit);
  }
  // A tenth of a large disk is still a lot, and a tenth of a small one is less than the reserve.
  const carepb::Resource& disk = health.disk();
  const uint64_t reserves = IsScarce(disk, 10) ? 20 : 2;
  if (disk.limit() > 0 && health.refuses_writes().empty() &&
      disk.free() / reserves < health.reserve_bytes()) {
    note("little_space", "bytes of disk space", disk,
         "free or add space before it falls below raft.disk_reserve");
  }
  if (IsScarce(health.memory(), 10)) {
    note("little_memory", "bytes of memory", health.memory(),
         "give it more memory, or restart it with a lower --memory-bytes");
  }
}

}  // namespace

std::string ServerId::Name() const {
  return id == 0 ? "" : Concat(is_scheduler ? "scheduler " : "store ", id);
}

std::vector<Symptom> SymptomsOf(const carepb::Health& health) {
  std::vector<Symptom> found;
  if (health.is_stopping()) {
    found.push_back({"stopping", Fitness::kUnable, "is stopping", "start it again"});
  }
  AddSymptomsOfDisk(health, found);
  AddSymptomsOfNetwork(health, found);
  AddScarceResources(health, found);
  std::ranges::stable_sort(found, std::greater(), &Symptom::fitness);
  return found;
}

Fitness FitnessOf(const carepb::Health& health) {
  const std::vector<Symptom> symptoms = SymptomsOf(health);
  return symptoms.empty() ? Fitness::kHealthy : symptoms.front().fitness;
}

bool HasSlowDisk(const carepb::Health& health) {
  return health.sync_ms() > kSyncMillisMax || IsFarSlowerThanOthers(health) || HasHungDisk(health);
}

void CompareWithOthers(carepb::Health& own, const HealthMap& others) {
  const bool is_scheduler = own.server().is_scheduler();
  std::vector<uint64_t> syncs;
  for (const auto& [server, other] : others) {
    if (server.is_scheduler == is_scheduler) {
      own.set_stores_heard_max(std::max(own.stores_heard_max(), other.stores_heard()));
      if (other.has_longest_sync_ms()) syncs.push_back(other.longest_sync_ms());
    } else if (is_scheduler) {
      own.set_stores_heard(own.stores_heard() + 1);
    }
  }
  // The own fastest sync is compared with the others' slowest ones. So no disk stands out while all
  // become slow, or fast again.
  std::ranges::sort(syncs);
  if (!syncs.empty()) own.set_usual_sync_ms(syncs[(syncs.size() - 1) / 2]);
}

std::string ReplacementOf(uint64_t store) {
  return Concat("start it with an empty directory, and run: tinykv-ctl store offline ", store);
}

std::string SafeText(const absl::Status& status) {
  return Escape(MessageOf(status).substr(0, 300));
}

}  // namespace tinykv::care
