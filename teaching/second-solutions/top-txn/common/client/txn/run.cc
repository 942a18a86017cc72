#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "common/client/txn/database.h"
#include "common/client/txn/retries.h"

namespace tinykv {
namespace {

// Prefetcher is the cluster for the reads of one attempt. It notes the keys of single reads, and
// answers those that it has read in advance.
//
// Thread-safety: safe, after Fetch() has returned.
class Prefetcher final : public Cluster {
 public:
  // `shared` must outlive this object. `start` is the start timestamp of the attempt.
  Prefetcher(Services& shared, uint64_t start)
      : shared_(shared), start_(start), services_(shared, *this, nullptr) {}

  Services& services() { return services_; }

  // Reads all keys at once. After an error, the body reads those that it needs by itself.
  asio::awaitable<void> Fetch(Keys keys) {
    const Snapshot snapshot(shared_, start_);
    auto values = co_await snapshot.GetMany(keys);
    if (!values.ok()) co_return;
    for (const std::string& key : keys) answers_[key].set_not_found(!values->contains(key));
    for (auto& [key, value] : *values) answers_[key].set_value(std::move(value));
  }

  Keys ReadKeys() {
    MutexLock lock(mutex_);
    return {read_.begin(), read_.end()};
  }

  asio::awaitable<absl::StatusOr<TxnResponse>> SendUntil(KeySpan keys, TxnRequest request,
                                                         Duration until) override {
    const auto* get = std::get_if<kvrpcpb::GetRequest>(&request);
    if (get != nullptr && get->version() == start_) {
      Note(get->key());
      const auto known = answers_.find(get->key());
      if (known != answers_.end()) co_return known->second;
    }
    co_return co_await shared_.cluster.SendUntil(std::move(keys), std::move(request), until);
  }

  asio::awaitable<absl::StatusOr<uint64_t>> Timestamp() override {
    return shared_.cluster.Timestamp();
  }
  asio::awaitable<absl::StatusOr<uint64_t>> TimestampUntil(Duration until) override {
    return shared_.cluster.TimestampUntil(until);
  }
  std::vector<Keys> GroupByRegion(Keys keys) override {
    return shared_.cluster.GroupByRegion(std::move(keys));
  }
  bool has_locking() const override { return shared_.cluster.has_locking(); }
  const TimeLimit* time_limit() const override { return shared_.cluster.time_limit(); }

 protected:
  asio::awaitable<absl::StatusOr<TxnResponse>> Send(KeySpan keys, TxnRequest request) override {
    return SendUntil(std::move(keys), std::move(request), shared_.EndFromNow());
  }

 private:
  static constexpr size_t kKeysMax = 64;

  void Note(const std::string& key) {
    MutexLock lock(mutex_);
    if (read_.size() < kKeysMax) read_.insert(key);
  }

  Services& shared_;
  const uint64_t start_;
  Services services_;
  std::map<std::string, kvrpcpb::GetResponse> answers_;
  Mutex mutex_;
  std::set<std::string> read_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

asio::awaitable<absl::StatusOr<uint64_t>> Database::Run(Body body) {
  Retries retries(services_);
  Keys read_before;
  while (true) {
    TKV_CO_ASSIGN_OR_RETURN(const auto begun, co_await Begin());
    Prefetcher prefetcher(services_, begun->timestamp());
    co_await prefetcher.Fetch(read_before);
    Transaction txn(prefetcher.services(), begun->timestamp(), begun->began());
    TKV_CO_RETURN_IF_ERROR(OwnError(co_await body(txn), txn));
    read_before = prefetcher.ReadKeys();
    absl::StatusOr<uint64_t> result = co_await Commit(txn, retries);
    if (!absl::IsAborted(result.status())) co_return result;
    if (!co_await retries.Wait(result.status())) co_return result;
  }
}

}  // namespace tinykv
