#include "common/client/scheduler_members.h"

#include <algorithm>
#include <map>
#include <utility>

namespace tinykv {
namespace {

struct SharedMembers {
  Mutex mutex;
  std::map<std::string, std::weak_ptr<SchedulerMembers>> by_addresses ABSL_GUARDED_BY(mutex);
};

SharedMembers& MembersOfProcess() {
  static SharedMembers shared;
  return shared;
}

}  // namespace

std::shared_ptr<SchedulerMembers> SchedulerMembers::Share(const std::string& configured) {
  SharedMembers& shared = MembersOfProcess();
  MutexLock lock(shared.mutex);
  std::erase_if(shared.by_addresses, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<SchedulerMembers>& known = shared.by_addresses[configured];
  std::shared_ptr<SchedulerMembers> members = known.lock();
  if (members == nullptr) known = members = std::make_shared<SchedulerMembers>();
  return members;
}

std::shared_ptr<SchedulerMembers> SchedulerMembers::Find(const std::string& configured) {
  SharedMembers& shared = MembersOfProcess();
  MutexLock lock(shared.mutex);
  const auto found = shared.by_addresses.find(configured);
  return found == shared.by_addresses.end() ? nullptr : found->second.lock();
}

void SchedulerMembers::SetCluster(uint64_t cluster_id) {
  MutexLock lock(mutex_);
  if (list_.cluster_id != cluster_id) list_ = {.cluster_id = cluster_id};
  knows_store_ = true;
}

uint64_t SchedulerMembers::cluster_of_store() const {
  MutexLock lock(mutex_);
  return knows_store_ ? list_.cluster_id : 0;
}

void SchedulerMembers::Learn(List list) {
  if (list.cluster_id == 0 || list.addresses.empty()) return;
  std::ranges::sort(list.addresses);
  MutexLock lock(mutex_);
  if (list_.cluster_id == 0 || list_.cluster_id == list.cluster_id) list_ = std::move(list);
}

SchedulerMembers::List SchedulerMembers::list() const {
  MutexLock lock(mutex_);
  return list_;
}

}  // namespace tinykv
