#include "tests/simulation/clients/mirror.h"

#include <chrono>

#include "absl/strings/match.h"
#include "common/base/limit.h"
#include "common/client/txn/blocking.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {

// The range has all keys, or a part of the first shift's.
Mirror::Mirror(Cluster& cluster, Faults& faults)
    : cluster_(cluster),
      start_(cluster.random().OneIn(2) ? "" : "a/shared/"),
      end_(start_.empty() ? "" : "a/table/3"),
      host_(cluster.AddClient("mirror", [this] { Work(); })) {
  faults.Expose(host_);
}

void Mirror::End() {
  is_over_ = true;
  // With small pages, each read of all keys takes long.
  if (Thread::Await([this] { return host_.has_returned(); }, std::chrono::minutes(5))) return;
  Found("a change stream does not catch up: ", MessageOf(last_error_));
}

void Mirror::Work() {
  const std::shared_ptr<Database> database = OpenDatabase(cluster_);
  for (bool is_last = false; !is_last || !last_error_.ok();) {
    Rest(cluster_, std::chrono::seconds(1));
    is_last = is_over_;
    last_error_ = Step(*database);
    if (last_error_.ok()) continue;
    cluster_.Log(last_error_.ToString());
    // The stream must go on after all other errors.
    const auto says = [this](const char* text) {
      return absl::StrContains(last_error_.message(), text);
    };
    if (says("may have been deleted") ||
        (says("restore") && cluster_.plan().Has(Feature::kRestore)) ||
        (says("was deleted") && cluster_.plan().Has(Feature::kRangeDeletion))) {
      timestamp_ = 0;
    }
  }
}

absl::Status Mirror::Step(Database& database) {
  if (timestamp_ == 0) {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, blocking::Read(database));
    TKV_ASSIGN_OR_RETURN(copy_, ReadRange(snapshot, start_, end_));
    timestamp_ = snapshot.timestamp();
  }
  const WatchOptions options = {
      .batch_bytes_max =
          LimitOf("bytes of a batch of changes", WatchOptions().batch_bytes_max, 32 << 10),
      .disk_bytes_max = 0};  // The simulation uses no real disk.
  ChangeStream stream = database.Watch(start_, end_, timestamp_, options);
  TKV_ASSIGN_OR_RETURN(const std::vector<Change> changes, blocking::Next(stream));
  uint64_t earliest = timestamp_ + 1;
  for (const Change& change : changes) {
    if (change.timestamp < earliest || change.timestamp > stream.timestamp()) {
      Found("a change stream from ", timestamp_, " to ", stream.timestamp(), " has ",
            Quote(change.key), " at ", change.timestamp, " out of order");
    }
    earliest = change.timestamp;
    change.value ? void(copy_[change.key] = *change.value) : void(copy_.erase(change.key));
  }
  timestamp_ = stream.timestamp();
  if (!changes.empty()) cluster_.Note(Feature::kChangeStream);
  if (!is_over_ && !cluster_.random().OneIn(8)) return absl::OkStatus();
  TKV_ASSIGN_OR_RETURN(const auto real,
                       ReadRange(blocking::Snapshot(database.ReadAt(timestamp_)), start_, end_));
  if (const auto key = FirstDifference(copy_, real)) {
    Found("a change stream up to ", timestamp_, " differs from the snapshot at key ", Quote(*key));
  }
  return absl::OkStatus();
}

}  // namespace tinykv::simulation
