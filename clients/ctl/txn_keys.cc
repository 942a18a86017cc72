// This file implements KeyAccess with transactions.
#include <utility>

#include "clients/ctl/additions.h"
#include "clients/ctl/cluster_time.h"
#include "clients/ctl/key_access.h"
#include "common/base/status.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/client/txn/txn_loader.h"

namespace tinykv::ctl {
namespace {

class TxnKeys final : public KeyAccess {
 public:
  // Reads the data of `arguments.moment`, or the current data if it is empty.
  TxnKeys(std::shared_ptr<Database> database, const Session& session, const Arguments& arguments)
      : database_(std::move(database)),
        session_(session),
        moment_(arguments.moment),
        may_read_ahead_(arguments.checks_first) {}

  std::optional<ColumnFamily> column_family() const override { return std::nullopt; }

  absl::StatusOr<std::optional<std::string>> Get(const std::string& key) override {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, ReadSnapshot());
    return snapshot.Get(key);
  }
  absl::StatusOr<Written> Write(const std::string& key, const KeyWrite& write) override {
    const Swap& swap = write.swap;
    if (key.empty()) return InvalidArgument("the key is empty");
    if (swap.ttl.count() != 0) {
      return InvalidArgument("--ttl: only raw keys can expire; use raw put");
    }
    Written written;
    const auto body = [&](blocking::Transaction& txn) -> absl::Status {
      if (write.is_conditional) {
        TKV_ASSIGN_OR_RETURN(written.found, txn.Get(key));
        written.is_done = written.found == swap.expected;
      }
      if (written.is_done) swap.next ? txn.Put(key, *swap.next) : txn.Delete(key);
      return absl::OkStatus();
    };
    TKV_ASSIGN_OR_RETURN(written.committed, blocking::Run(*database_, body));
    return written;
  }
  absl::StatusOr<PageSource> Scan(const std::string& start, const std::string& end,
                                  uint32_t page_pairs) override {
    TKV_ASSIGN_OR_RETURN(blocking::Snapshot snapshot, ReadSnapshot());
    return PageSource([this, snapshot = std::move(snapshot), next = start, end, page_pairs,
                       is_done = false]() mutable -> absl::StatusOr<std::vector<KeyValue>> {
      if (is_done) return std::vector<KeyValue>();
      TKV_RETURN_IF_ERROR(Keep(snapshot.timestamp()));
      TKV_ASSIGN_OR_RETURN(std::vector<KeyValue> page, ReadPage(snapshot, next, end, page_pairs));
      is_done = page.size() < page_pairs;
      if (!page.empty()) next = page.back().key + '\0';
      return page;
    });
  }
  void SkipValues() override { skips_values_ = true; }
  absl::Status HoldForDump() override {
    const Additions& additions = session_.additions;
    if (additions.hold_for_dump == nullptr) return absl::OkStatus();
    // If the hold comes too late, the stores refuse the scan and say why.
    for (int left = moment_.empty() ? additions.hold_attempts : 1; left > 0 && !hold_; --left) {
      timestamp_.reset();
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, ReadSnapshot());
      TKV_ASSIGN_OR_RETURN(hold_,
                           additions.hold_for_dump(*database_, session_, snapshot.timestamp()));
    }
    return absl::OkStatus();
  }
  absl::Status DeleteAll(const std::vector<KeyValue>& pairs) override {
    const auto body = [&](blocking::Transaction& txn) {
      for (const KeyValue& pair : pairs) txn.Delete(pair.key);
      return absl::OkStatus();
    };
    return blocking::Run(*database_, body).status();
  }
  absl::Status Load(PairSource source, const Progress& on_progress) override {
    if (const auto load = session_.additions.load_sorted; load != nullptr && may_read_ahead_) {
      return load(*database_, session_.options, source, on_progress);
    }
    TxnLoader loader(*database_, {.on_progress = on_progress});
    return LoadWith(loader, source);
  }

 private:
  absl::StatusOr<std::vector<KeyValue>> ReadPage(const blocking::Snapshot& snapshot,
                                                 const std::string& start, const std::string& end,
                                                 uint32_t limit) const {
    if (!skips_values_) return snapshot.Scan(start, end, limit);
    TKV_ASSIGN_OR_RETURN(std::vector<std::string> keys, snapshot.ScanKeys(start, end, limit));
    std::vector<KeyValue> page;
    for (std::string& key : keys) page.push_back({std::move(key), ""});
    return page;
  }

  // Returns the same snapshot for all reads of a command.
  absl::StatusOr<blocking::Snapshot> ReadSnapshot() {
    if (!timestamp_) {
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
      const std::string moment = moment_.empty() ? "now" : moment_;
      TKV_ASSIGN_OR_RETURN(timestamp_,
                           ReadMoment(session_.options, clock_, moment, now.timestamp()));
    }
    return blocking::Snapshot(database_->ReadAt(*timestamp_));
  }

  // Keeps the versions of a long scan from being deleted. Fails only if the deadline has passed.
  // After a refusal, the previous hold still counts, and the stores refuse the scan if it has
  // ended.
  absl::Status Keep(uint64_t timestamp) {
    if (clock_.Now() < next_hold_) return absl::OkStatus();
    const absl::Status status = WaitFor(InlineExecutor(), database_->Keep(timestamp));
    next_hold_ = clock_.Now() + kHoldInterval;
    return absl::IsUnavailable(status) ? status : absl::OkStatus();
  }

  static constexpr Duration kHoldInterval = std::chrono::seconds(2);

  const std::shared_ptr<Database> database_;
  const Session& session_;
  const Clock& clock_ = session_.clock;
  const std::string moment_;
  const bool may_read_ahead_;  // Without a check, the input may be a slow pipe.
  bool skips_values_ = false;
  std::optional<uint64_t> timestamp_;
  // A short scan of the current data needs no hold.
  Duration next_hold_ = clock_.Now() + (moment_.empty() ? kHoldInterval : Duration::zero());
  std::shared_ptr<void> hold_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<KeyAccess>> OpenTransactions(Session& session,
                                                            const Arguments& arguments) {
  if (session.database != nullptr && !arguments.is_serializable.has_value()) {
    return std::make_unique<TxnKeys>(session.database, session, arguments);
  }
  TransactionOptions options = {.deadline = session.options.deadline, .seed = session.options.seed};
  if (arguments.is_serializable.has_value()) {
    options.isolation =
        *arguments.is_serializable ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
  }
  TKV_ASSIGN_OR_RETURN(std::shared_ptr<Database> database,
                       Database::Open(session.options, options));
  if (!arguments.is_serializable.has_value()) session.database = database;
  return std::make_unique<TxnKeys>(std::move(database), session, arguments);
}

}  // namespace tinykv::ctl
