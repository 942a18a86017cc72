// MembersFile keeps the members of the scheduler in the data directory of a store. So the store
// finds the scheduler after a restart, even if all configured members have been replaced.
//
// While this object exists, the store's connections to the scheduler share what they know
// (scheduler_members.h). docs/formats/store.md describes the file.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "common/base/monitor.h"
#include "common/client/scheduler_members.h"
#include "common/config/server_config.h"
#include "common/env/executor.h"
#include "common/env/file_system.h"

namespace tinykv {

class MembersFile {
 public:
  // Reads the file. Ignores it if it is damaged, or was written with another cluster.scheduler.
  explicit MembersFile(const ServerConfig& config);
  // Saves the last changes.
  ~MembersFile();

  MembersFile(const MembersFile&) = delete;
  MembersFile& operator=(const MembersFile&) = delete;

  // Begins to save the members of this cluster whenever they change. `monitor` must outlive
  // this object.
  void Start(uint64_t cluster_id, Monitor& monitor);

 private:
  absl::Status Load();
  void Save();
  void KeepSaving(Executor& thread);

  FileSystem& disk_;
  const std::string path_;
  const std::string configured_;
  const std::shared_ptr<SchedulerMembers> members_;
  SchedulerMembers::List saved_;
  Monitor* monitor_ = nullptr;  // null before Start()
  std::unique_ptr<Executor> thread_;
};

}  // namespace tinykv
