// RegisterChecker checks whether the answers to reads are possible, while faults occur.
//
// Each key is a register with one writer. The writer makes one write after the other, with
// increasing sequence numbers. To check linearizability, it is then enough to compare each read
// with two bounds, without a history. The number that a read returns must be
//
//   at least   the highest number that was acknowledged or read before the read began;
//   at most    the highest number of a write that was started before the read ended.
//
// A deletion is also a write with a number, but a read that returns "absent" does not show this
// number. "Absent" is correct if the last deletion that was started is not below the lower bound.
// Every key begins as deleted by write 0. A failed write may have taken effect or not, so it raises
// only the upper bound.
//
// The checker can also write all operations to a history, so that another checker can judge them.
//
// REQUIRES: no write takes effect after the next write to its key was started. If an attempt to
// write was not answered, the client must wait until this attempt can no longer arrive at any
// store.
//
// Thread-safety: safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/clock.h"
#include "graders/check/jepsen_writer.h"

namespace tinykv::soak {

class RegisterChecker {
 public:
  enum class Write { kPut, kDelete };

  // Recorded is an operation in the history. If it has not succeeded when it is destroyed, the
  // history says `otherwise`.
  class Recorded {
   public:
    using Writer = check::JepsenWriter;

    Recorded(Writer& history, Writer::Call call, Writer::Outcome otherwise)
        : history_(history), call_(std::move(call)), otherwise_(otherwise) {}
    ~Recorded();

    Recorded(const Recorded&) = delete;
    Recorded& operator=(const Recorded&) = delete;

    void Succeed();
    // Sets the answer of a read.
    void Found(uint64_t sequence) { call_.value[1] = sequence; }

   private:
    Writer& history_;
    Writer::Call call_;
    const Writer::Outcome otherwise_;
    bool has_ended_ = false;
  };

  // Read is a read that has begun.
  struct Read {
    uint32_t key = 0;
    uint64_t at_least = 0;
    std::unique_ptr<Recorded> recorded = {};  // null without a history
  };

  // Creates a checker for the keys from 0 to `keys` - 1. `history` may be null. It must outlive the
  // checker and all reads.
  RegisterChecker(uint32_t keys, const Clock& clock, check::JepsenWriter* history = nullptr)
      : clock_(clock), history_(history), registers_(keys) {}

  // Returns the sequence number of a write that starts now.
  uint64_t BeginWrite(uint32_t key, Write write);

  // Records that the store at `server` has acknowledged the write.
  void Acknowledge(uint32_t key, uint64_t sequence, const std::string& server);

  Read BeginRead(uint32_t key) const;

  // Checks the answer of the store at `server`: a sequence number, or nullopt for "absent". If the
  // answer is impossible, returns a sentence that explains why.
  std::optional<std::string> EndRead(const Read& read, std::optional<uint64_t> sequence,
                                     const std::string& server);

 private:
  struct Register {
    uint64_t attempted = 0;
    uint64_t deleted = 0;  // the last deletion that was started
    uint64_t seen = 0;     // the highest number that was acknowledged or read
    // Error messages use these members. They say when, at which store and how `seen` was seen.
    Duration seen_at{};
    std::string seen_by;
    const char* seen_as = "";
    std::unique_ptr<Recorded> write;  // the last write; null without a history
  };

  void See(Register& seen, uint64_t sequence, const std::string& server, const char* how)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::string Lost(const Read& read, const std::string& what) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  check::JepsenWriter* const history_;
  mutable Mutex mutex_;
  std::vector<Register> registers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv::soak
