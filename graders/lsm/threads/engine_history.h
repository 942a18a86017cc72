// EngineHistory knows what the threads of an EngineRun have written, and checks what they read.
//
// Each writer has a few keys of its own in two column families, and numbers its batches 1, 2, 3 and
// so on. A batch sets all keys of its writer to its number, but every fourth batch deletes the keys
// of the first column family. Therefore, one number per writer describes what a reader sees.
//
// Thread-safety: safe. It uses only relaxed atomics, so it does not hide races between the tested
// threads from ThreadSanitizer.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "common/base/strings.h"

namespace tinykv::lsm::grading {

inline constexpr size_t kWritersMax = 3;
inline constexpr uint64_t kBatchesMax = 100;  // of one writer

using Numbers = std::array<uint64_t, kWritersMax>;  // the number of a batch, by writer

// Returns whether a batch deletes the keys of the first column family.
inline bool ClearsFirstFamily(uint64_t number) { return number % 4 == 0; }

class EngineHistory {
 public:
  EngineHistory();

  // Records that a writer is about to write its next batch, and returns the number of this batch.
  uint64_t Begin(size_t writer);
  // Records that the engine has refused the batch, so no reader may see it.
  void Refuse(size_t writer, uint64_t number);
  // Records that every later reader must see these batches or later ones.
  void SetVisible(const Numbers& numbers) { Raise(visible_, numbers); }
  // Records that power loss must not remove these batches.
  void SetDurable(const Numbers& numbers) { Raise(durable_, numbers); }

  Numbers visible() const { return Load(visible_); }
  Numbers durable() const { return Load(durable_); }
  // Returns how many batches each writer has begun.
  Numbers begun() const { return Load(begun_); }

  // Returns the oldest batch that a reader can have seen if it finds no keys in the first column
  // family. Batch `at_least` was visible before the reader started. Returns 0 if there is none.
  uint64_t OldestClearing(size_t writer, uint64_t at_least) const;

  // Checks what a reader has seen of one writer. `at_least` was visible before the reader started.
  void CheckOne(const char* reader, size_t writer, uint64_t seen, const Numbers& at_least);
  // Checks what a reader has seen of all writers in one snapshot. If it has seen a batch, it must
  // also have seen all batches that came before.
  void CheckView(const char* reader, const Numbers& seen, const Numbers& at_least);

  // Records an error. Only the first one is kept.
  template <typename... Parts>
  void Fail(const Parts&... parts) {
    if (!failed_.exchange(true, std::memory_order_relaxed)) error_ = Concat(parts...);
  }
  bool failed() const { return failed_.load(std::memory_order_relaxed); }
  // Returns the first error, or an empty string. REQUIRES: all threads have ended.
  const std::string& error() const { return error_; }

 private:
  using Shared = std::array<std::atomic<uint64_t>, kWritersMax>;
  struct Batch {
    Shared before = {};  // batches that were visible when this one began
    std::atomic<bool> refused = false;
  };

  static Numbers Load(const Shared& shared);
  static void Raise(Shared& shared, const Numbers& numbers);

  Shared begun_ = {};
  Shared visible_ = {};
  Shared durable_ = {};
  std::array<std::vector<Batch>, kWritersMax> batches_;  // by writer and number
  std::atomic<bool> failed_ = false;
  std::string error_;
};

}  // namespace tinykv::lsm::grading
