#include "stage4-txn/txn/scan.h"

#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/your_code_here.h"
#include "stage4-txn/mvcc/mvcc_scanner.h"
#include "stage4-txn/txn/key_errors.h"

namespace tinykv::txn {

absl::StatusOr<kvrpcpb::ScanResponse> Scan(StorageReader& reader,
                                           const kvrpcpb::ScanRequest& request) {
  // >>> SOLUTION 4C-scan: a lock may hide a pair, or stand where there is none
  const uint64_t timestamp = request.version();
  const size_t limit = request.limit();
  KeyRange range{.start = request.start_key(), .end = request.end_key()};
  TKV_ASSIGN_OR_RETURN(
      std::vector<Pair> pairs,
      ReadPairs(reader, range, timestamp, {.limit = limit, .is_reverse = request.reverse()}));
  // Locks after the last pair matter only if there are too few pairs.
  if (!pairs.empty() && pairs.size() == limit) {
    const std::string& last = pairs.back().key;
    (request.reverse() ? range.start : range.end) = request.reverse() ? last : last + '\0';
  }
  TKV_ASSIGN_OR_RETURN(const std::vector<LockedKey> locks,
                       MvccReader(reader).GetLocks(
                           range, {.limit = limit, .is_reverse = request.reverse()},
                           [&](const LockedKey& locked) { return BlocksRead(locked, timestamp); }));
  kvrpcpb::ScanResponse response;
  auto pair = pairs.begin();
  auto lock = locks.begin();
  const auto is_pair_next = [&] {
    if (pair == pairs.end() || lock == locks.end()) return pair != pairs.end();
    return request.reverse() ? pair->key > lock->key : pair->key < lock->key;
  };
  while (std::cmp_less(response.pairs_size(), limit) &&
         (pair != pairs.end() || lock != locks.end())) {
    kvrpcpb::KvPair& next = *response.add_pairs();
    if (is_pair_next()) {
      next.set_key(std::move(pair->key));
      next.set_value(std::move(pair->value));
      ++pair;
    } else {
      // The lock replaces the pair of its key.
      next.set_key(lock->key);
      *next.mutable_error() = LockedError(*lock);
      if (pair != pairs.end() && pair->key == lock->key) ++pair;
      ++lock;
    }
  }
  return response;
  // <<< SOLUTION
}

}  // namespace tinykv::txn
