#include "stage3-multiraft/server/members_file.h"

#include <chrono>
#include <sstream>
#include <utility>

#include "absl/strings/str_join.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/client/store_routes.h"
#include "common/env/small_file.h"

namespace tinykv {
namespace {

constexpr char kMembersTitle[] = "tinykv schedulers, format 1";
constexpr Duration kMembersSaveInterval = std::chrono::milliseconds(500);
constexpr Monitor::Job kSaveMembersJob = {
    .name = "save_schedulers",
    .trouble = "cannot save the addresses of the schedulers",
    .remedy = "check its disk, or name all schedulers in cluster.scheduler before its next start"};

}  // namespace

MembersFile::MembersFile(const ServerConfig& config)
    : disk_(FileSystemOf(config)),
      path_(JoinPath(config.data, "SCHEDULERS")),
      configured_(config.cluster.scheduler),
      members_(SchedulerMembers::Share(configured_)) {
  if (const absl::Status status = Load(); !status.ok()) {
    log::Warning("ignores the saved addresses of the schedulers", {{"error", status}});
  }
}

MembersFile::~MembersFile() {
  thread_.reset();
  if (monitor_ != nullptr) Save();
}

void MembersFile::Start(uint64_t cluster_id, Monitor& monitor) {
  members_->SetCluster(cluster_id);
  monitor_ = &monitor;
  thread_ = MakeThreadExecutor({.threads = 1, .name = "members"});
  thread_->Post([this, &thread = *thread_] { KeepSaving(thread); });
}

absl::Status MembersFile::Load() {
  if (!disk_.Exists(path_)) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(disk_, path_));
  std::istringstream lines(text);
  std::string title, configured, members;
  SchedulerMembers::List list;
  std::getline(lines, title);
  std::getline(lines, configured);
  lines >> list.cluster_id >> members;
  auto addresses = ParseStoreAddresses(members);
  if (title != kMembersTitle || !lines || !text.ends_with('\n') || !addresses.ok()) {
    return DataLoss(path_, " is damaged, or has a later format");
  }
  // A changed setting is more recent than the file, and may correct it.
  if (configured != configured_) return absl::OkStatus();
  list.addresses = *std::move(addresses);
  saved_ = list;
  members_->Learn(std::move(list));
  return absl::OkStatus();
}

void MembersFile::Save() {
  SchedulerMembers::List list = members_->list();
  absl::Status status;
  if (list != saved_ && !list.addresses.empty()) {
    const std::string members = absl::StrJoin(list.addresses, ",");
    status = WriteFileAtomically(
        disk_, path_,
        Concat(kMembersTitle, "\n", configured_, "\n", list.cluster_id, "\n", members, "\n"));
    if (status.ok()) {
      saved_ = std::move(list);
      log::Info("saved the addresses of the schedulers", {{"members", members}});
    }
  }
  monitor_->Report(kSaveMembersJob, status);
}

void MembersFile::KeepSaving(Executor& thread) {
  Save();
  thread.PostAfter(kMembersSaveInterval, [this, &thread] { KeepSaving(thread); });
}

}  // namespace tinykv
