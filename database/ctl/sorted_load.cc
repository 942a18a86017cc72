#include "database/ctl/sorted_load.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/client/txn/txn_loader.h"
#include "common/env/coroutine.h"
#include "common/env/wait_for.h"

namespace tinykv::ctl {
namespace {

// These sizes count the memory of each pair, too, so they also limit the number of pairs.
constexpr size_t kSortedBytesMin = 4 << 20;
constexpr size_t kSortedBytesMax = 64 << 20;
constexpr size_t kSortedTransactionBytes = 2 << 20;
constexpr size_t kSortedTransactionsMax = 3;  // that run at the same time

using PairSpan = std::span<const KeyValue>;

size_t MemoryOf(const KeyValue& pair) { return sizeof(pair) + pair.key.size() + pair.value.size(); }

bool IsOutage(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

// Returns how many of the sorted pairs the next transaction gets. It divides the pairs of a region
// evenly, because a small rest would not be ingested.
size_t NextTransaction(Database& database, PairSpan pairs) {
  const auto end = std::partition_point(pairs.begin() + 1, pairs.end(), [&](const KeyValue& pair) {
    return database.GroupByRegion({pairs.front().key, pair.key}).size() == 1;
  });
  size_t total = 0;
  for (const KeyValue& pair : PairSpan(pairs.begin(), end)) total += MemoryOf(pair);
  const size_t share = total / (total / kSortedTransactionBytes + 1);
  size_t count = 0;
  for (size_t bytes = 0; bytes < share; ++count) bytes += MemoryOf(pairs[count]);
  return count;
}

class SortedLoad {
 public:
  SortedLoad(Database& usual, Database& large, const KeyAccess::Progress& on_progress)
      : usual_(usual), large_(large), on_progress_(on_progress) {}

  absl::Status Put(const KeyValue& pair) {
    if (pair.key.empty()) return InvalidArgument("the key is empty");
    bytes_ += MemoryOf(pairs_.emplace_back(pair));
    return bytes_ < kSortedBytesMax ? absl::OkStatus() : Flush();
  }

  // Commits the collected pairs, and waits for that.
  absl::Status Flush() {
    std::vector<KeyValue> pairs = std::exchange(pairs_, {});
    before_ = acknowledged_;
    const bool is_large = std::exchange(bytes_, 0) >= kSortedBytesMin;
    // The last value of a key wins.
    if (is_large) std::ranges::stable_sort(pairs, {}, &KeyValue::key);
    absl::Status status = is_large ? WriteLarge(pairs) : WriteSmall(pairs);
    // A large transaction may exceed a limit of the stores, or have conflicts all the time.
    if (is_large && !status.ok() && !IsOutage(status)) status = WriteSmall(pairs);
    if (status.ok()) Report(pairs.size());  // A transaction counts a repeated key only once.
    return status;
  }

 private:
  absl::Status WriteSmall(PairSpan pairs) {
    TxnLoader loader(usual_, {.on_progress = std::bind_front(&SortedLoad::Report, this)});
    for (const KeyValue& pair : pairs) {
      if (!loader.Put(pair.key, pair.value).ok()) break;
    }
    return loader.Finish();
  }

  absl::Status WriteLarge(PairSpan pairs) {
    TxnLoader loader(large_, {.transactions_max = kSortedTransactionsMax,
                              .pairs_max = SIZE_MAX,
                              .bytes_max = SIZE_MAX,
                              .on_progress = std::bind_front(&SortedLoad::Report, this)});
    absl::Status read;
    while (loader.Flush().ok() && !pairs.empty()) {
      // A read finds the region as it is now. After other errors, the transaction reports why.
      read = WaitFor(InlineExecutor(), large_.ReadAt(UINT64_MAX).Get(pairs.front().key)).status();
      if (IsOutage(read)) break;
      const size_t count = NextTransaction(large_, pairs);
      for (const KeyValue& pair : pairs.first(count)) {
        TKV_RETURN_IF_ERROR(loader.Put(pair.key, pair.value));
      }
      pairs = pairs.subspan(count);
    }
    TKV_RETURN_IF_ERROR(loader.Finish());
    return IsOutage(read) ? read : absl::OkStatus();
  }

  void Report(uint64_t committed) {
    acknowledged_ = before_ + committed;
    on_progress_(acknowledged_);
  }

  Database& usual_;
  Database& large_;
  const KeyAccess::Progress& on_progress_;
  std::vector<KeyValue> pairs_;
  size_t bytes_ = 0;
  uint64_t acknowledged_ = 0;
  uint64_t before_ = 0;  // acknowledged before the current Flush()
};

}  // namespace

absl::Status LoadSorted(Database& database, const ClientOptions& options,
                        KeyAccess::PairSource source, const KeyAccess::Progress& on_progress) {
  const TransactionOptions batches = {
      .deadline = options.deadline, .seed = options.seed, .batch_bytes = kSortedTransactionBytes};
  TKV_ASSIGN_OR_RETURN(const auto large, Database::Open(options, batches));
  SortedLoad load(database, *large, on_progress);
  absl::Status status = source([&](const KeyValue& pair) { return load.Put(pair); });
  status.Update(load.Flush());
  return status;
}

}  // namespace tinykv::ctl
