// HistoryExtension saves a prewrite the search for conflicts at keys that have none. The product
// implements it in product/scale/changed_keys.h.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>

#include "common/storage/storage.h"

namespace tinykv::txn {

class HistoryExtension {
 public:
  virtual ~HistoryExtension() = default;

  // Returns a view of `reader` in which a key may seem to have no write records, if all of them are
  // older than `start`. Returns null if nothing is known. `leader` is the context of `reader`.
  virtual std::unique_ptr<StorageReader> ViewSince(StorageReader& reader,
                                                   const kvrpcpb::Context& leader,
                                                   uint64_t start) = 0;
  // Learns a timestamp that was requested after a reader with the context `leader` was opened.
  virtual void NoteNewTimestamp(const kvrpcpb::Context& leader, uint64_t timestamp) = 0;
};

}  // namespace tinykv::txn
