#include "database/raw/raw_page.h"

#include <optional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/storage/raw_records.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv {
namespace {

// The protobuf encoding adds less than this to a pair.
constexpr uint64_t kPairOverheadBytes = 32;

// Returns the plain key of a record. It is empty for the scheduler's records in a standalone
// server.
std::string PlainKeyOf(std::string_view storage_key) {
  std::string key;
  return GetEncodedBytes(&storage_key, &key) ? key : "";
}

}  // namespace

absl::StatusOr<kvrpcpb::RawScanResponse> ReadRawPage(StorageReader& shared,
                                                     const kvrpcpb::RawScanRequest& request,
                                                     const RawPageOptions& options) {
  const bool as_stored = request.context().raw_mode() == kvrpcpb::RawRecords;
  TKV_ASSIGN_OR_RETURN(const auto family, ParseColumnFamily(as_stored ? "" : request.cf()));
  const auto bound_at = [&](const std::string& key) { return as_stored ? key : EncodeBytes(key); };
  IterateOptions bounds = {.lower_bound = bound_at(request.start_key())};
  if (!request.end_key().empty()) bounds.upper_bound = bound_at(request.end_key());
  TKV_RETURN_IF_ERROR(shared.Covers(*bounds.lower_bound));

  kvrpcpb::RawScanResponse page;
  uint64_t bytes = 0;
  const auto at = shared.NewIterator(ColumnFamily::kDefault, bounds);
  for (at->SeekToFirst(); at->Valid() && std::cmp_less(page.kvs_size(), request.limit());
       at->Next()) {
    bytes += at->key().size() + at->value().size() + kPairOverheadBytes;
    if (bytes > options.bytes_max) {
      page.set_more(!page.kvs().empty());
      if (page.more()) break;
      std::string next = as_stored ? std::string(at->key()) : PlainKeyOf(at->key());
      if (next > request.start_key()) {
        page.set_next_key(std::move(next));
        break;
      }
    }
    std::optional<RawKey> raw = DecodeRawRecordKey(at->key());
    if (!raw || (!as_stored && raw->column_family != family)) continue;
    const StoredValue stored = DecodeValue(at->value());
    if (stored.HasExpired(options.now_ms)) continue;
    kvrpcpb::KvPair& pair = *page.add_kvs();
    pair.set_key(as_stored ? std::string(at->key()) : std::move(raw->key));
    pair.set_value(std::string(as_stored ? at->value() : stored.value));
  }
  TKV_RETURN_IF_ERROR(at->status());
  return page;
}

}  // namespace tinykv
