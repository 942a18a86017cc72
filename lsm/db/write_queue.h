// WriteQueue orders writers, and lets one writer write on behalf of several others (group commit).
//
// A writer that enters the queue waits until it is at the front. Then it is the leader. Only the
// leader may use the write-ahead log and insert into the memtable. It forms a group with the
// writers behind it, writes all their batches with one append and one sync, and leaves the queue.
// The other writers of the group then return without further work. The next group gathers while a
// sync runs, so groups grow on slow disks.
//
// Thread-safety: safe.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "lsm/write_batch.h"

namespace tinykv::lsm {

class WriteQueue {
 public:
  struct Writer {
    const WriteBatch* batch = nullptr;  // null for calls that write no batch, such as Flush()
    bool sync = false;
    bool no_wait = false;
    bool alone = false;  // never shares a group with other writers
    absl::Status status = absl::OkStatus();
    bool done = false;  // Only the queue uses this member.
  };

  // Waits for the turn of `writer`. Returns true if it is now the leader. The leader may call
  // FormGroup(), and must call Leave() at the end. Returns false if the write is done. Then
  // writer.status contains the result.
  [[nodiscard]] bool Enter(Writer& writer);

  // Sets `group` to the leader and the writers that it writes for. A leader that syncs also accepts
  // writers that do not, because the cost of the sync is the same. A leader that does not sync
  // accepts no writer that syncs, because the leader's caller would then have to wait for the disk.
  // The group of a small write is small, so that this write need not wait for large ones.
  void FormGroup(Writer& leader, std::vector<Writer*>* group) const;

  // Ends the turn of the leader. All writers in `group` return `status`, and the next writer
  // becomes the leader.
  // REQUIRES: `group` is the result of FormGroup() or contains only the leader.
  void Leave(const std::vector<Writer*>& group, const absl::Status& status);

  // Starts or ends a stall, during which the leader waits for background work. Writers with no_wait
  // then return kUnavailable, both those in the queue and new ones. Only the leader may call this
  // method.
  void SetStalled(bool stalled);

  // Returns the number of writers in the queue, including the leader.
  size_t size() const;

 private:
  mutable Mutex mutex_;
  CondVar changed_;  // All writers wait here, so one system call wakes a whole group.
  std::deque<Writer*> writers_ ABSL_GUARDED_BY(mutex_);  // leader first
  bool stalled_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace tinykv::lsm
