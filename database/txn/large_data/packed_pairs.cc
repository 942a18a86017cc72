#include "database/txn/large_data/packed_pairs.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/coding.h"

namespace tinykv::txn {
namespace {

// For larger pairs, another copy costs more than their allocations.
constexpr size_t kPackedBytesMax = 1 << 20;

// The last pair stays, so the router of the scan sees that it has found something, and up to
// where.
void PackPairs(kvrpcpb::ScanResponse& response) {
  size_t bytes = 0;
  for (const kvrpcpb::KvPair& pair : response.pairs()) {
    if (pair.has_error()) return;
    bytes += pair.key().size() + pair.value().size() + 2 * kMaxVarint64Bytes;
  }
  const int count = response.pairs_size() - 1;
  if (count <= 0 || bytes > kPackedBytesMax) return;
  std::string& packed = *response.mutable_packed_pairs();
  packed.resize(bytes);
  char* next = packed.data();
  for (int i = 0; i < count; ++i) {
    for (const std::string* part : {&response.pairs(i).key(), &response.pairs(i).value()}) {
      next = std::copy(part->begin(), part->end(), EncodeVarint64(next, part->size()));
    }
  }
  packed.resize(next - packed.data());
  response.mutable_pairs()->DeleteSubrange(0, count);
}

asio::awaitable<absl::StatusOr<kvrpcpb::ScanResponse>> ScanAndPack(
    const ScanHandler& scan, const kvrpcpb::ScanRequest& request) {
  absl::StatusOr<kvrpcpb::ScanResponse> response = co_await scan(request);
  if (response.ok()) PackPairs(*response);
  co_return response;
}

}  // namespace

ScanHandler WithPackedPairs(ScanHandler scan) {
  return [scan = std::move(scan)](const kvrpcpb::ScanRequest& request) {
    return request.accepts_packed() ? ScanAndPack(scan, request) : scan(request);
  };
}

}  // namespace tinykv::txn
