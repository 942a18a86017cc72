#include "common/server/process_usage.h"

#include <dirent.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <fstream>
#include <utility>

#include "common/base/replaceable.h"
#include "common/base/strings.h"

namespace tinykv::load {
namespace {

// Returns the first two numbers of a file. A missing number, or the word "max", gives 0.
std::pair<uint64_t, uint64_t> NumbersIn(const std::string& path) {
  std::pair<uint64_t, uint64_t> numbers;
  std::ifstream(path) >> numbers.first >> numbers.second;
  return numbers;
}

Duration ProcessorWait() {
  Duration wait{0};
  DIR* const threads = opendir("/proc/self/task");
  if (threads == nullptr) return wait;
  while (const dirent* thread = readdir(threads)) {
    const std::string name = thread->d_name;
    if (name[0] != '.')
      wait += Duration(NumbersIn("/proc/self/task/" + name + "/schedstat").second);
  }
  closedir(threads);
  return wait;
}

// Each line is NUMBER:CONTROLLERS:GROUP. In version 2, there is one line, without controllers.
void ApplyOwnGroups(ProcessUsage& usage) {
  std::ifstream groups("/proc/self/cgroup");
  std::string number, controllers, group;
  while (std::getline(groups, number, ':') && std::getline(groups, controllers, ':') &&
         std::getline(groups, group)) {
    if (controllers.empty()) ApplyGroupLimits("/sys/fs/cgroup", group, usage);
    for (const char* name : {"cpu", "memory"}) {
      if (Concat(',', controllers, ',').find(Concat(',', name, ',')) == std::string::npos) continue;
      ApplyGroupLimits(Concat("/sys/fs/cgroup/", name), group, usage);
    }
  }
}

}  // namespace

TKV_REPLACEABLE ProcessUsage ReadProcessUsage() {
  const auto page_bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  ProcessUsage usage = {
      .processor_wait = ProcessorWait(),
      .memory_bytes = NumbersIn("/proc/self/statm").second * page_bytes,
      .memory_bytes_max =
          static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L)) * page_bytes};
  if (timespec time = {}; clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time) == 0) {
    usage.processor_time = std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
  }
  if (cpu_set_t allowed = {}; sched_getaffinity(0, sizeof(allowed), &allowed) == 0) {
    usage.processors = CPU_COUNT(&allowed);
  }
  ApplyOwnGroups(usage);
  return usage;
}

void ApplyGroupLimits(const std::string& root, std::string group, ProcessUsage& usage) {
  while (true) {
    const std::string folder = root + group;
    auto [quota, period] = NumbersIn(folder + "/cpu.max");
    if (period == 0) {
      quota = NumbersIn(folder + "/cpu.cfs_quota_us").first;  // -1 becomes the largest number.
      period = NumbersIn(folder + "/cpu.cfs_period_us").first;
    }
    if (quota > 0 && period > 0) {
      usage.processors =
          std::min(usage.processors, static_cast<double>(quota) / static_cast<double>(period));
    }
    for (const char* file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      const uint64_t bytes = NumbersIn(folder + file).first;
      if (bytes == 0 || bytes >= usage.memory_bytes_max) continue;
      usage.memory_bytes_max = bytes;
      usage.has_memory_limit = true;
    }
    const size_t slash = group.rfind('/');
    if (slash == std::string::npos) return;
    group.resize(slash);
  }
}

}  // namespace tinykv::load
