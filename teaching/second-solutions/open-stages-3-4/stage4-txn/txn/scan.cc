#include "stage4-txn/txn/scan.h"

#include <utility>
#include <vector>

#include "common/base/status.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {
namespace {

// Page merges the locks into the pairs. Both come in the order of the scan.
class Page {
 public:
  Page(const kvrpcpb::ScanRequest& request, std::vector<Pair> pairs)
      : request_(request), pairs_(std::move(pairs)) {}

  // Returns whether the lock is on the page, or behind its end.
  bool Offer(const LockedKey& locked) {
    while (HasPair() && IsBefore(pairs_[next_].key, locked.key)) TakePair();
    if (IsFull()) return true;
    if (!BlocksRead(locked, request_.version())) return false;
    if (HasPair() && pairs_[next_].key == locked.key) ++next_;
    kvrpcpb::KvPair& pair = *response_.add_pairs();
    pair.set_key(locked.key);
    *pair.mutable_error() = LockedError(locked);
    return true;
  }

  kvrpcpb::ScanResponse Finish() && {
    while (HasPair()) TakePair();
    return std::move(response_);
  }

 private:
  bool IsFull() const { return std::cmp_equal(response_.pairs_size(), request_.limit()); }
  bool HasPair() const { return next_ < pairs_.size() && !IsFull(); }
  bool IsBefore(const std::string& a, const std::string& b) const {
    return request_.reverse() ? b < a : a < b;
  }
  void TakePair() {
    kvrpcpb::KvPair& pair = *response_.add_pairs();
    pair.set_key(std::move(pairs_[next_].key));
    pair.set_value(std::move(pairs_[next_++].value));
  }

  const kvrpcpb::ScanRequest& request_;
  std::vector<Pair> pairs_;
  size_t next_ = 0;
  kvrpcpb::ScanResponse response_;
};

}  // namespace

absl::StatusOr<kvrpcpb::ScanResponse> Scan(StorageReader& reader,
                                           const kvrpcpb::ScanRequest& request) {
  const size_t limit = request.limit();
  if (limit == 0) return kvrpcpb::ScanResponse();
  KeyRange range{.start = request.start_key(), .end = request.end_key()};
  const ScanOptions options{.limit = limit, .is_reverse = request.reverse()};
  TKV_ASSIGN_OR_RETURN(auto pairs, ReadPairs(reader, range, request.version(), options));
  if (pairs.size() == limit && request.reverse()) range.start = pairs.back().key;
  if (pairs.size() == limit && !request.reverse()) range.end = pairs.back().key + '\0';
  Page page(request, std::move(pairs));
  // The page sees each lock. Once it is full, all locks are wanted, which soon ends the search.
  const auto visit = [&](const LockedKey& locked) { return page.Offer(locked); };
  const MvccReader::LockOptions few{.limit = limit, .is_reverse = request.reverse()};
  TKV_RETURN_IF_ERROR(MvccReader(reader).GetLocks(range, few, visit).status());
  return std::move(page).Finish();
}

}  // namespace tinykv::txn
