#include "stage2-raftkv/server/waiting_readers.h"

#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/env/burst.h"
#include "common/env/coroutine.h"

namespace tinykv {
namespace {

thread_local bool is_thread_of_raft = false;

class OffRaftStorage final : public Storage {
 public:
  OffRaftStorage(Storage& storage, Executor& readers) : storage_(storage), readers_(readers) {}

  asio::awaitable<absl::Status> Write(const kvrpcpb::Context& context, WriteSet writes) override {
    return storage_.Write(context, std::move(writes));
  }

  asio::awaitable<absl::StatusOr<std::unique_ptr<StorageReader>>> Reader(
      const kvrpcpb::Context& context) override {
    // Change the thread only after the snapshot is taken, which must follow its permit at once.
    auto reader = co_await storage_.Reader(context);
    if (reader.ok() && is_thread_of_raft) {
      co_await AwaitCallback<bool>([this](Resume resume) { Add(std::move(resume)); });
    }
    co_return reader;
  }

 private:
  using Resume = absl::AnyInvocable<void(bool)>;

  // The reads of one round continue in one Burst, so that their answers share a message.
  void Add(Resume resume) {
    {
      MutexLock lock(mutex_);
      waiting_.push_back(std::move(resume));
      if (waiting_.size() > 1) return;
    }
    readers_.Post([this] {
      const Burst burst;
      for (Resume& one : Take()) one(true);
    });
  }

  std::vector<Resume> Take() {
    MutexLock lock(mutex_);
    return std::exchange(waiting_, {});
  }

  Storage& storage_;
  Executor& readers_;
  Mutex mutex_;
  std::vector<Resume> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void MarkThreadOfRaft(Executor& raft) {
  raft.Post([] { is_thread_of_raft = true; });
}

std::unique_ptr<Storage> WithReadersOffRaft(Storage& storage, Executor& readers) {
  return std::make_unique<OffRaftStorage>(storage, readers);
}

}  // namespace tinykv
