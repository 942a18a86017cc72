// SeekSaver spares a prewrite the seek for a conflict at keys that have certainly not changed since
// the start of its transaction. leader_writes.h explains why it can know this.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "database/history/history_guard.h"
#include "stage4-txn/txn/extras/leader_writes.h"

namespace tinykv::txn {

class SeekSaver {
 public:
  // Both arguments must outlive this object.
  SeekSaver(LeaderWrites& writes, const HistoryGuard& guard) : writes_(writes), guard_(guard) {}

  // Is a TxnHandlers::PrewriteView.
  std::unique_ptr<StorageReader> ViewSince(StorageReader& reader, const kvrpcpb::Context& leader,
                                           uint64_t start);

  uint64_t saved_seeks() const { return saved_seeks_; }

 private:
  class View;

  LeaderWrites& writes_;
  const HistoryGuard& guard_;
  std::atomic<uint64_t> saved_seeks_ = 0;
};

// Is called for each seek that was saved, and does nothing. The simulation replaces it, and checks
// that `engine` has no write record of `key` from `start` on.
void OnSavedSeek(StorageReader& engine, const std::string& key, uint64_t start);

}  // namespace tinykv::txn
