#include "clients/ctl/key_access.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/raw_loader.h"
#include "common/client/raw_scanner.h"

namespace tinykv::ctl {
namespace {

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
  absl::Status DeleteAll(const std::vector<KeyValue>& pairs) override {
    for (const KeyValue& pair : pairs)
      TKV_RETURN_IF_ERROR(client_.Delete(pair.key, column_family_));
    return absl::OkStatus();
  }
  absl::Status Load(PairSource source, const Progress& on_progress) override {
    RawLoader loader(client_, {.column_family = column_family_, .on_progress = on_progress});
    return LoadWith(loader, source);
  }

 private:
  RawClient& client_;
  const ColumnFamily column_family_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<KeyAccess>> OpenKeys(Session& session, const Arguments& arguments) {
  bool in_transactions = arguments.access == Arguments::Access::kTransactions;
  if (arguments.access == Arguments::Access::kAny && !arguments.column_family_name) {
    TKV_ASSIGN_OR_RETURN(in_transactions, session.HasTransactions());
  }
  if (in_transactions) {
    if (arguments.open_transactions != nullptr)
      return arguments.open_transactions(session, arguments);
    return Unimplemented("the tinykv-ctl of stage 1 has no transactions");
  }
  if (!arguments.moment.empty()) {
    return InvalidArgument("--at: raw keys have no past; only transactions keep old versions");
  }
  TKV_ASSIGN_OR_RETURN(const ColumnFamily column_family, arguments.column_family());
  return std::make_unique<RawKeys>(
      arguments.reads_records ? session.client.Records() : session.client, column_family);
}

}  // namespace tinykv::ctl
