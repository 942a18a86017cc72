// FaultyStorage is a map in which any single call can fail, also one step of an iterator. It
// watches how its readers and contexts are used.
//
// Unlike ModelStorage, it answers at once, and its readers and iterators copy nothing. So it suits
// one request at a time, with thousands of keys.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "common/storage/storage.h"
#include "graders/sim/planned_write.h"
#include "graders/task/values.h"
#include "stage4-txn/mvcc/mvcc_reader.h"

namespace tinykv::grading {

// StorageFault says what goes wrong during one request. By default, nothing does.
struct StorageFault {
  uint64_t seed = 0;  // chooses the error, and with `calls` the calls that return it (CallFaults)
  uint64_t calls = 0;
  bool spares_reads = false;  // Only Storage::Reader() and Storage::Write() can fail.
  txn::KeyRange region = {};  // Covers() refuses all other keys.
};
std::string ToText(const StorageFault& fault);

bool IsInside(const std::string& key, const txn::KeyRange& range);

class FaultyStorage final : public Storage {
 public:
  // Seen describes the calls since the last Begin().
  struct Seen {
    uint64_t calls = 0;
    uint64_t writes = 0;  // those that were applied, and were not empty
    absl::Status error = {};
    std::string failure = {};  // a sentence about the first call that has returned `error`
    bool must_fail = false;    // Reader() or Write() has failed, so no answer can be right.
    std::string misuse = {};   // such as "closed its reader before its iterator"
  };

  // Returns the context that all requests must have.
  static const kvrpcpb::Context& RequestContext();

  const Content& content() const { return *content_; }
  void set_content(Content content) { content_ = std::make_shared<Content>(std::move(content)); }

  // Begins a request, during which `fault` applies.
  void Begin(const StorageFault& fault);
  const Seen& seen() const { return seen_; }
  // Returns the number of readers and iterators that are open.
  int open() const { return open_; }
  // `hook` gets each write that counts in Seen::writes.
  void OnWrite(std::function<void(const WriteSet&)> hook) { on_write_ = std::move(hook); }

  // Does what Reader() does, but never fails.
  std::unique_ptr<StorageReader> NewReader();

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override;
  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override;

 private:
  class FaultyReader;
  class FaultyIterator;

  // Counts a call, and returns its error if it is hit.
  absl::Status Count(std::string_view call, bool is_read);

  std::shared_ptr<Content> content_ = std::make_shared<Content>();  // shared with the readers
  StorageFault fault_;
  CallFaults hits_{0, 0};
  Seen seen_;
  int open_ = 0;
  std::function<void(const WriteSet&)> on_write_;
};

// Applies `writes` to `content`.
void ApplyWrites(const WriteSet& writes, Content& content);

}  // namespace tinykv::grading
