// RawLoader loads data by sending many puts at the same time.
//
//   RawLoader loader(client, {});
//   for (…) TKV_RETURN_IF_ERROR(loader.Put(key, value));
//   TKV_RETURN_IF_ERROR(loader.Finish());
//
// Invariants:
//   1. The in-flight window limits the unfinished puts, including those that wait for a retry.
//   2. No two puts in flight have the same key. So if a key is loaded twice, the later value wins.
//      Puts of different keys have no order.
//   3. After a put has failed, no other put starts.
//
// A failed load can be repeated from the beginning, because repeated puts do no harm.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>

#include "absl/status/status.h"
#include "common/base/mutex.h"
#include "common/client/raw_client.h"
#include "common/storage/column_family.h"

namespace tinykv {

struct RawLoaderOptions {
  ColumnFamily column_family = ColumnFamily::kDefault;

  // These limits define the in-flight window. A single put may be larger than puts_bytes_max; it is
  // then the only one in flight.
  uint64_t puts_max = 256;
  uint64_t puts_bytes_max = 32 << 20;  // total size of keys and values

  // The loader calls this function often, from the thread that runs Put() or Finish(), with the
  // number of puts that the store has acknowledged.
  std::function<void(uint64_t acknowledged)> on_progress = {};
};

class RawLoader {
 public:
  // Creates a loader. `client` must outlive it.
  RawLoader(RawClient& client, RawLoaderOptions options);
  ~RawLoader();  // waits for the puts in flight

  RawLoader(const RawLoader&) = delete;
  RawLoader& operator=(const RawLoader&) = delete;

  // Starts a put. Blocks while the in-flight window is full.
  // Errors: those of RawClient::Put(), from an earlier put that has failed. All later calls return
  // the same error.
  absl::Status Put(std::string_view key, std::string_view value);

  // Waits until all puts are answered. OK means that the store has acknowledged all of them, and
  // the loader can be used again. Errors: same as Put(). After an error, too, no put is in
  // flight, so acknowledged() does not change any more.
  absl::Status Finish();

  // Returns the number of puts that the store has acknowledged.
  uint64_t acknowledged() const;

 private:
  // Starts a put that has entered the window.
  void Send(const std::string& key, std::string_view value);
  bool HasRoom(const std::string& key, uint64_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Waits for space in the in-flight window and reserves it.
  absl::Status EnterWindow(const std::string& key, uint64_t bytes);
  void LeaveWindow(const std::string& key, uint64_t bytes, const absl::Status& status);
  void ReportProgress() const;

  RawClient& client_;
  const RawLoaderOptions options_;

  mutable Mutex mutex_;
  CondVar answered_;
  std::unordered_set<std::string> keys_in_flight_ ABSL_GUARDED_BY(mutex_);
  uint64_t bytes_in_flight_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t acknowledged_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status error_ ABSL_GUARDED_BY(mutex_);  // the first error
};

}  // namespace tinykv
