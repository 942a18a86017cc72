#include "stage3-multiraft/product/load/process_usage.h"

#include <dirent.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <fstream>
#include <utility>

#include "common/base/replaceable.h"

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

std::string ControlGroup() {
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (line.starts_with("0::")) return line.substr(3);
  }
  return "";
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
  ApplyGroupLimits("/sys/fs/cgroup", ControlGroup(), usage);
  return usage;
}

void ApplyGroupLimits(const std::string& root, std::string group, ProcessUsage& usage) {
  while (true) {
    if (const auto [quota, period] = NumbersIn(root + group + "/cpu.max"); period > 0) {
      usage.processors =
          std::min(usage.processors, static_cast<double>(quota) / static_cast<double>(period));
    }
    if (const uint64_t bytes = NumbersIn(root + group + "/memory.max").first; bytes > 0) {
      usage.memory_bytes_max = std::min(usage.memory_bytes_max, bytes);
    }
    const size_t slash = group.rfind('/');
    if (slash == std::string::npos) return;
    group.resize(slash);
  }
}

}  // namespace tinykv::load
