// TxnLoader loads data into a cluster with transactions. It puts many pairs into each transaction,
// and runs several transactions at the same time.
//
//   TxnLoader loader(database, {});
//   for (…) TKV_RETURN_IF_ERROR(loader.Put(key, value));
//   TKV_RETURN_IF_ERROR(loader.Finish());
//
// If a key is loaded twice, the later value wins. A failed load can be repeated from the beginning.
//
// Thread-safety: none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/client/txn/database.h"

namespace tinykv {

struct TxnLoaderOptions {
  size_t transactions_max = 16;  // that run at the same time
  // A transaction ends when it has this many pairs or bytes.
  size_t pairs_max = 512;
  size_t bytes_max = 128 << 10;
  // The loader calls this function often, with the number of pairs that were committed.
  std::function<void(uint64_t committed)> on_progress = {};
};

class TxnLoader {
 public:
  // `database` must outlive the loader.
  TxnLoader(Database& database, TxnLoaderOptions options)
      : database_(database), options_(std::move(options)) {}
  ~TxnLoader() { WaitForAll(); }

  TxnLoader(const TxnLoader&) = delete;
  TxnLoader& operator=(const TxnLoader&) = delete;

  // Adds a pair. Blocks while too many transactions are running.
  // Errors: kInvalidArgument if the key is empty; those of Database::Run(), from an earlier
  // transaction. All later calls return the same.
  absl::Status Put(std::string_view key, std::string_view value);

  // Starts the current transaction, so that the next pair goes to a new one. Errors: same as Put().
  absl::Status Flush() { return pairs_->empty() ? absl::OkStatus() : StartTransaction(); }

  // Commits everything, and waits for it. Errors: same as Put().
  absl::Status Finish();

  uint64_t acknowledged() const;  // the number of committed pairs

 private:
  using Pairs = std::map<std::string, std::string>;

  // Starts a transaction with the collected pairs, as soon as this is possible.
  absl::Status StartTransaction();
  bool MayStart(const Pairs& pairs) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(const Pairs& pairs, const absl::Status& status);
  void WaitForAll();

  Database& database_;
  const TxnLoaderOptions options_;
  std::shared_ptr<Pairs> pairs_ = std::make_shared<Pairs>();  // of the next transaction
  size_t bytes_ = 0;                                          // of these pairs

  mutable Mutex mutex_;
  CondVar ended_;
  size_t running_ ABSL_GUARDED_BY(mutex_) = 0;
  std::unordered_set<std::string_view> keys_in_flight_ ABSL_GUARDED_BY(mutex_);
  uint64_t acknowledged_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status error_ ABSL_GUARDED_BY(mutex_);  // the first error
};

}  // namespace tinykv
