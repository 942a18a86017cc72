// RawKeySpace has the raw keys of a storage that also has transactions, and nothing else.
//
// Callers use plain keys and all column families. They become raw records
// (common/storage/raw_records.h), so a key belongs to the region that contains its encoded form.
// Region errors have encoded bounds. An iterator must step over the long values of transactions and
// over the other column families in its range.
//
// Thread-safety: safe.
#pragma once

#include <memory>

#include "common/storage/storage.h"

namespace tinykv {

class RawKeySpace final : public Storage {
 public:
  // `shared` must outlive this object.
  explicit RawKeySpace(Storage& shared) : shared_(shared) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  Storage& shared_;
};

}  // namespace tinykv
