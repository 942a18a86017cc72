#include "tools/ctl/key_access.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/raw_loader.h"
#include "common/client/raw_scanner.h"
#include "common/client/txn/blocking.h"
#include "common/client/txn/database.h"
#include "common/client/txn/txn_loader.h"
#include "tools/ctl/time_text.h"

namespace tinykv::ctl {
namespace {

// Puts all pairs with `loader`, which is a RawLoader or a TxnLoader.
template <typename Loader>
absl::Status LoadWith(Loader& loader, KeyAccess::PairSource next) {
  absl::Status status;
  while (status.ok()) {
    const auto pair = next();
    if (pair.ok() && !*pair) break;
    status = pair.ok() ? loader.Put((*pair)->key, (*pair)->value) : pair.status();
  }
  status.Update(loader.Finish());
  return status;
}

class RawKeys final : public KeyAccess {
 public:
  RawKeys(RawClient& client, ColumnFamily column_family)
      : client_(client), column_family_(column_family) {}

  std::optional<ColumnFamily> column_family() const override { return column_family_; }

  absl::StatusOr<std::optional<std::string>> Get(const std::string& key) override {
    return client_.Get(key, column_family_);
  }
  absl::StatusOr<Written> Write(const std::string& key, const KeyWrite& write) override {
    const Swap& swap = write.swap;
    if (write.is_conditional) {
      TKV_ASSIGN_OR_RETURN(SwapResult result, client_.CompareAndSwap(key, swap, column_family_));
      return Written{.is_done = result.is_swapped, .found = std::move(result.previous)};
    }
    if (!swap.next) {
      TKV_RETURN_IF_ERROR(client_.Delete(key, column_family_));
    } else if (swap.ttl.count() == 0) {
      TKV_RETURN_IF_ERROR(client_.Put(key, *swap.next, column_family_));
    } else {
      TKV_RETURN_IF_ERROR(client_.PutWithTtl(key, *swap.next, swap.ttl, column_family_));
    }
    return Written();
  }
  absl::StatusOr<PageSource> Scan(const std::string& start, const std::string& end,
                                  uint32_t page_pairs) override {
    RawScanner scanner(client_, {.start = start,
                                 .end = end,
                                 .column_family = column_family_,
                                 .page_pairs_max = page_pairs});
    return PageSource([scanner = std::move(scanner)]() mutable { return scanner.Next(); });
  }
  absl::Status Load(PairSource next, const Progress& on_progress) override {
    RawLoader loader(client_, {.column_family = column_family_, .on_progress = on_progress});
    return LoadWith(loader, next);
  }

 private:
  RawClient& client_;
  const ColumnFamily column_family_;
};

class TxnKeys final : public KeyAccess {
 public:
  // Reads the data of `moment`, or the current data if it is empty.
  TxnKeys(std::unique_ptr<Database> database, const Clock& clock, std::string moment)
      : database_(std::move(database)), clock_(clock), moment_(std::move(moment)) {}

  std::optional<ColumnFamily> column_family() const override { return std::nullopt; }

  absl::StatusOr<std::optional<std::string>> Get(const std::string& key) override {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot snapshot, ReadSnapshot());
    return snapshot.Get(key);
  }
  absl::StatusOr<Written> Write(const std::string& key, const KeyWrite& write) override {
    const Swap& swap = write.swap;
    if (key.empty()) return InvalidArgument("the key is empty");
    if (swap.ttl.count() != 0) {
      return InvalidArgument("--ttl: only raw keys can expire, in a cluster of stage 3");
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
      Keep(snapshot.timestamp());
      TKV_ASSIGN_OR_RETURN(std::vector<KeyValue> page, snapshot.Scan(next, end, page_pairs));
      is_done = page.size() < page_pairs;
      if (!page.empty()) next = page.back().key + '\0';
      return page;
    });
  }
  absl::Status Load(PairSource next, const Progress& on_progress) override {
    TxnLoader loader(*database_, {.on_progress = on_progress});
    return LoadWith(loader, next);
  }

 private:
  // Returns the same snapshot for all reads of a command.
  absl::StatusOr<blocking::Snapshot> ReadSnapshot() {
    if (!timestamp_) {
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database_));
      TKV_ASSIGN_OR_RETURN(
          timestamp_, moment_.empty() ? now.timestamp() : ParseMoment(moment_, now.timestamp()));
    }
    return blocking::Snapshot(database_->ReadAt(*timestamp_));
  }

  // Keeps the versions of a long scan from being deleted. After an error, the previous hold still
  // counts, and the stores refuse the scan if it has ended.
  void Keep(uint64_t timestamp) {
    if (clock_.Now() < next_hold_) return;
    WaitFor(InlineExecutor(), database_->Keep(timestamp)).IgnoreError();
    next_hold_ = clock_.Now() + kHoldInterval;
  }

  static constexpr Duration kHoldInterval = std::chrono::seconds(2);

  const std::unique_ptr<Database> database_;
  const Clock& clock_;
  const std::string moment_;
  std::optional<uint64_t> timestamp_;
  // A short scan of the current data needs no hold.
  Duration next_hold_ = clock_.Now() + (moment_.empty() ? kHoldInterval : Duration::zero());
};

}  // namespace

absl::StatusOr<std::unique_ptr<KeyAccess>> OpenKeys(Session& session, const Arguments& arguments) {
  bool in_transactions = arguments.access == Arguments::Access::kTransactions;
  if (arguments.access == Arguments::Access::kAny && !arguments.column_family_name) {
    TKV_ASSIGN_OR_RETURN(in_transactions, session.HasTransactions());
  }
  if (in_transactions) {
    const TransactionOptions options = {.deadline = session.options.deadline,
                                        .seed = session.options.seed};
    TKV_ASSIGN_OR_RETURN(auto database, Database::Open(session.options, options));
    return std::make_unique<TxnKeys>(std::move(database), session.clock, arguments.moment);
  }
  if (!arguments.moment.empty()) {
    return InvalidArgument("--at: raw keys have no past; only transactions keep old versions");
  }
  TKV_ASSIGN_OR_RETURN(const ColumnFamily column_family, arguments.column_family());
  return std::make_unique<RawKeys>(session.client, column_family);
}

}  // namespace tinykv::ctl
