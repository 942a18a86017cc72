#include "tests/simulation/methods.h"

#include <algorithm>

namespace tinykv::simulation {

std::vector<std::string> RefusedMethods() {
  std::vector<std::string> paths;
  for (const char* name :
       {"BatchCoprocessor", "CheckLockObserver", "Coprocessor", "CoprocessorStream",
        "GetLockWaitHistory", "GetLockWaitInfo", "KvBufferBatchGet", "KvFlashbackToVersion",
        "KvFlush", "KvGC", "KvImport", "KvPrepareFlashbackToVersion", "MvccGetByKey",
        "MvccGetByStartTs", "PhysicalScanLock", "RawCoprocessor", "ReadIndex",
        "RegisterLockObserver", "RemoveLockObserver"}) {
    paths.push_back(std::string("/tikvpb.Tikv/") + name);
  }
  return paths;
}

std::vector<std::string> WithoutExcused(std::vector<std::string> paths) {
  std::vector<std::string> excused = RefusedMethods();
  // Only the original TinyKV sends its Raft messages one by one.
  excused.emplace_back("/tinykvpb.TinyKv/Raft");
  // These calls follow the loss of a majority or of the scheduler, and may lose acknowledged
  // writes. So only the runs with mistakes make them.
  excused.insert(excused.end(), {"/carepb.Care/Recover", "/carepb.Care/Rebuild"});
  std::erase_if(paths, [&](const std::string& path) { return std::ranges::count(excused, path); });
  return paths;
}

}  // namespace tinykv::simulation
