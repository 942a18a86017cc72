// IngestingStorage turns the one-phase commits of a large load into sorted tables, which the peers
// ingest like those of a restore. The leader compresses the records once, and they pass neither the
// log nor the memtable of the kv engine.
//
// This is safe beside other clients, because only the last step of the commit differs. The keys are
// latched and checked for conflicts, and the command has the epoch and the term of that check.
//
// Thread-safety: safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "common/storage/storage.h"
#include "lsm/options.h"
#include "stage2-raftkv/raftstore/store.h"

namespace tinykv::txn {

// A write needs this many bytes besides its largest value. An ingestion costs some syncs, and may
// force a flush, so the usual batches of a commit should stay below this.
inline constexpr size_t kIngestedBytesMin = 384 << 10;

class IngestingStorage final : public Storage {
 public:
  // `storage` and `store` must outlive this object. `is_allowed` returns whether all stores can
  // ingest tables.
  IngestingStorage(Storage& storage, raftstore::Store& store, lsm::Options tables,
                   std::function<bool()> is_allowed)
      : storage_(storage),
        store_(store),
        tables_(std::move(tables)),
        is_allowed_(std::move(is_allowed)) {}

  // REQUIRES: `context` is that of a reader.
  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    return storage_.Reader(context);
  }

  // Returns how many writes were ingested.
  uint64_t ingested() const { return ingested_; }

 private:
  asio::awaitable<absl::Status> Ingest(const kvrpcpb::Context& context, WriteSet writes);

  Storage& storage_;
  raftstore::Store& store_;
  const lsm::Options tables_;
  const std::function<bool()> is_allowed_;
  std::atomic<uint64_t> ingested_ = 0;
};

}  // namespace tinykv::txn
