// ModelStorage is a Storage that consists of a map. With it, handlers can be graded before the real
// storage is complete.
//
// Write() and Reader() suspend once before they act and once afterwards, so that other requests can
// run in between. A test may decide how long. The storage counts what handlers open, remembers what
// they write, and can simulate failures and changes of the leader.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/storage/storage.h"
#include "graders/sim/coroutines.h"
#include "graders/sim/planned_write.h"

namespace tinykv::grading {

class ModelStorage : public Storage {
 public:
  // `executor` must outlive the storage.
  explicit ModelStorage(sim::SimExecutor& executor) : executor_(executor) {}

  // Seen records how a handler has used the storage. `region_id` is from the last call's context.
  struct Seen {
    std::vector<WriteSet> writes = {};
    int readers = 0;       // all that were opened
    int open_readers = 0;  // those that are not closed yet
    int open_iterators = 0;
    int64_t iterator_steps = 0;  // all calls that move an iterator
    std::optional<uint64_t> region_id = {};
    bool met_failure = false;          // A call has failed since the last Fail().
    bool reader_closed_first = false;  // A reader was closed before one of its iterators.
  };
  const Seen& seen() const { return seen_; }

  Content& content() { return content_; }

  // Call is a type of call that can fail.
  enum class Call { kWrite, kReader, kGet, kCovers, kIterator };
  // Makes all calls of this type fail from now on. An iterator fails after `pairs` pairs.
  void Fail(Call call, absl::Status failure, int pairs = 0) {
    failing_ = call;
    failure_ = std::move(failure);
    failing_pairs_ = pairs;
    seen_.met_failure = false;
  }

  // From now on, Covers() refuses the keys from `end` on.
  void EndRegionAt(std::string end) { end_ = std::move(end); }

  // Moment says where a call is suspended.
  enum class Moment { kBeforeReader, kAfterReader, kBeforeWrite, kAfterWrite };
  using Pause =
      std::function<asio::awaitable<void>(Moment moment, const kvrpcpb::Context& context)>;
  // Replaces the suspension of all calls. `context` is that of the call, and valid until the pause
  // ends. A reader has the context of its request, with the current term.
  void SetPause(Pause pause) { pause_ = std::move(pause); }

  // Simulates that another store has led the region and this one leads again. Writes with the
  // context of an older reader are refused: "stale command".
  void ChangeLeaderTwice() { term_ += 2; }

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  class ModelReader;
  class ModelIterator;

  absl::Status FailureOf(Call call) const { return failing_ == call ? failure_ : absl::OkStatus(); }

  // Returns FailureOf(call). If that is an error, records that a call has failed.
  absl::Status Meet(Call call);

  sim::SimExecutor& executor_;
  Content content_;
  Seen seen_;
  std::optional<Call> failing_;
  absl::Status failure_;
  int failing_pairs_ = 0;
  std::optional<std::string> end_;
  uint64_t term_ = 1;
  Pause pause_ = [this](Moment, const kvrpcpb::Context&) { return SwitchTo(executor_); };
};

}  // namespace tinykv::grading
