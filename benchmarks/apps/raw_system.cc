// Raw keys are called through RawClient, with its default options. Its calls block, so each session
// has a thread. There are no transactions: a Work may only write, and its puts are independent.
#include <utility>

#include "benchmarks/apps/system.h"
#include "common/base/status.h"
#include "common/client/raw_client.h"
#include "common/client/raw_loader.h"
#include "common/env/coroutine.h"
#include "common/env/executor.h"

namespace tinykv::bench::apps {
namespace {

class RawSession final : public Session {
 public:
  explicit RawSession(RawClient& client) : client_(client) {}

  asio::awaitable<absl::Status> Commit(const Work& work) override {
    co_await SwitchTo(*thread_);
    co_return Write(work);
  }

  asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) override {
    co_await SwitchTo(*thread_);
    co_return Read(range);
  }

 private:
  absl::Status Write(const Work& work) {
    if (work.counter || !work.changed.empty()) return InvalidArgument("raw keys cannot be updated");
    TKV_ASSIGN_OR_RETURN(Writes writes, work.compute({}));
    for (const Record& record : writes.updates) {
      TKV_RETURN_IF_ERROR(client_.Put(TextOfKey(record.key), record.value));
    }
    if (writes.inserts.empty()) return absl::OkStatus();
    RawLoader loader(client_, {});
    for (const Record& record : writes.inserts) {
      TKV_RETURN_IF_ERROR(loader.Put(TextOfKey(record.key), record.value));
    }
    return loader.Finish();
  }

  absl::StatusOr<Records> Read(KeyRange range) {
    Records records;
    if (range.end == range.start + 1) {
      TKV_ASSIGN_OR_RETURN(auto value, client_.Get(TextOfKey(range.start)));
      if (value) records.push_back({range.start, *std::move(value)});
      return records;
    }
    TKV_ASSIGN_OR_RETURN(auto pairs, client_.Scan(TextOfKey(range.start), range.limit));
    for (KeyValue& pair : pairs) {
      const Key key = KeyOfText(pair.key);
      if (key < range.end) records.push_back({key, std::move(pair.value)});
    }
    return records;
  }

  RawClient& client_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor({.name = "raw-client"});
};

class RawSystem final : public System {
 public:
  explicit RawSystem(std::unique_ptr<RawClient> client) : client_(std::move(client)) {}

  absl::StatusOr<std::unique_ptr<Session>> Connect() override {
    return std::make_unique<RawSession>(*client_);
  }

 private:
  const std::unique_ptr<RawClient> client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<System>> OpenRawKeys(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto client, RawClient::Open(options));
  return std::make_unique<RawSystem>(std::move(client));
}

}  // namespace tinykv::bench::apps
