#include "stage3-multiraft/extras/raw/raw_commands.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/limit.h"
#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "common/env/coroutine.h"
#include "stage3-multiraft/extras/raw/stored_value.h"

namespace tinykv {
namespace {

// DeleteRange() deletes keys of about this total size in one write.
constexpr Limit<size_t> kDeletedKeyBytesMax = {"bytes of a raw deletion", 64 << 10, 8};

// PairList collects the pairs of a response, up to a total size.
class PairList {
 public:
  explicit PairList(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  absl::Status Add(std::string_view key, std::string_view value) {
    TKV_RETURN_IF_ERROR(ReadBudget::Keep(bytes_));
    bytes_ += sizeof(kvrpcpb::KvPair) + key.size() + value.size();
    if (bytes_ > bytes_max_ && !response_.pairs().empty()) {
      return ResourceExhausted("the response would have more than ", bytes_max_,
                               " bytes; request at most ", response_.pairs_size(), " pairs");
    }
    kvrpcpb::KvPair& added = *response_.add_pairs();
    added.set_key(key.data(), key.size());
    added.set_value(value.data(), value.size());
    return absl::OkStatus();
  }

  tikvpb::RawPairsResponse Take() && { return std::move(response_); }

 private:
  const uint64_t bytes_max_;
  uint64_t bytes_ = 0;
  tikvpb::RawPairsResponse response_;
};

IterateOptions RawBounds(const std::string& start, const std::string& end) {
  IterateOptions bounds{.lower_bound = start};
  if (!end.empty()) bounds.upper_bound = end;
  return bounds;
}

absl::Status ScanInto(PairList& pairs, StorageReader& reader, const tikvpb::RawScanRequest& scan) {
  TKV_ASSIGN_OR_RETURN(const ColumnFamily column_family, ParseColumnFamily(scan.cf()));
  // A reverse scan may start at the end of the region.
  if (!scan.reverse()) TKV_RETURN_IF_ERROR(reader.Covers(scan.start_key()));
  const auto at = reader.NewIterator(column_family,
                                     scan.reverse() ? RawBounds(scan.end_key(), scan.start_key())
                                                    : RawBounds(scan.start_key(), scan.end_key()));
  scan.reverse() ? at->SeekToLast() : at->SeekToFirst();
  for (uint32_t left = scan.limit(); left > 0 && at->Valid(); --left) {
    TKV_RETURN_IF_ERROR(pairs.Add(at->key(), scan.key_only() ? "" : at->value()));
    scan.reverse() ? at->Prev() : at->Next();
  }
  return at->status();
}

// Returns the CRC-64/XZ of `key` followed by `value`.
uint64_t Crc64(std::string_view key, std::string_view value) {
  static constexpr std::array<uint64_t, 256> kTable = [] {
    std::array<uint64_t, 256> table = {};
    for (uint64_t byte = 0; byte < table.size(); ++byte) {
      uint64_t crc = byte;
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * 0xc96c5795d7870f42);
      table[byte] = crc;
    }
    return table;
  }();
  uint64_t crc = ~uint64_t{0};
  for (const std::string_view part : {key, value}) {
    for (const char byte : part)
      crc = kTable[(crc ^ static_cast<uint8_t>(byte)) & 0xff] ^ (crc >> 8);
  }
  return ~crc;
}

}  // namespace

RawCommands::Answer<kvrpcpb::RawPutResponse> RawCommands::Put(
    const kvextpb::RawPutWithTTLRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto family,
                          handlers_.CheckKeyToCreate(request.key(), request.cf()));
  TKV_CO_ASSIGN_OR_RETURN(std::string stored, Encode(request.value(), request.ttl()));
  WriteSet put;
  put.Put(family, request.key(), std::move(stored));
  TKV_CO_RETURN_IF_ERROR(co_await storage_.WriteStored(request.context(), std::move(put)));
  co_return kvrpcpb::RawPutResponse();
}

RawCommands::Answer<kvextpb::RawGetKeyTTLResponse> RawCommands::GetKeyTtl(
    const kvextpb::RawGetKeyTTLRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto family, handlers_.CheckKey(request.key(), request.cf()));
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.StoredReader(request.context()));
  TKV_CO_ASSIGN_OR_RETURN(const auto bytes, reader->Get(family, request.key()));
  const int64_t now_ms = storage_.now_ms();
  const StoredValue stored = bytes ? DecodeValue(*bytes) : StoredValue();
  kvextpb::RawGetKeyTTLResponse response;
  response.set_not_found(!bytes || stored.HasExpired(now_ms));
  if (stored.expires_ms > now_ms) response.set_ttl((stored.expires_ms - now_ms + 999) / 1000);
  co_return response;
}

RawCommands::Answer<kvextpb::RawCASResponse> RawCommands::CompareAndSwap(
    const kvextpb::RawCASRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto family,
                          request.delete_()
                              ? handlers_.CheckKey(request.key(), request.cf())
                              : handlers_.CheckKeyToCreate(request.key(), request.cf()));
  kvextpb::RawCASResponse response;
  const auto swap = [&](StorageReader& stored) -> absl::StatusOr<WriteSet> {
    TKV_ASSIGN_OR_RETURN(std::string next, Encode(request.value(), request.ttl()));
    TKV_ASSIGN_OR_RETURN(const auto bytes, stored.Get(family, request.key()));
    const bool exists = bytes && !DecodeValue(*bytes).HasExpired(storage_.now_ms());
    response.set_previous_not_exist(!exists);
    if (exists) response.set_previous_value(std::string(DecodeValue(*bytes).value));
    response.set_succeed(request.previous_not_exist()
                             ? !exists
                             : exists && response.previous_value() == request.previous_value());
    WriteSet change;
    if (!response.succeed()) return change;
    request.delete_() ? change.Delete(family, request.key())
                      : change.Put(family, request.key(), std::move(next));
    return change;
  };
  std::vector<std::string> keys(1, request.key());
  TKV_CO_RETURN_IF_ERROR(co_await storage_.Update(request.context(), std::move(keys), swap));
  co_return response;
}

RawCommands::Answer<tikvpb::RawPairsResponse> RawCommands::BatchGet(
    const tikvpb::RawKeysRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto live, co_await storage_.Reader(request.context()));
  PairList pairs(limits_.tikv_pairs_bytes_max);
  for (const std::string& key : request.keys()) {
    TKV_CO_ASSIGN_OR_RETURN(const auto family, handlers_.CheckKey(key, request.cf()));
    TKV_CO_ASSIGN_OR_RETURN(const auto value, live->Get(family, key));
    if (value) TKV_CO_RETURN_IF_ERROR(pairs.Add(key, *value));
  }
  co_return std::move(pairs).Take();
}

RawCommands::Answer<kvrpcpb::RawPutResponse> RawCommands::BatchPut(
    const tikvpb::RawBatchPutRequest& request) {
  const int ttls = request.ttls_size();
  if (ttls > 1 && ttls != request.pairs_size()) {
    co_return InvalidArgument("the request has ", request.pairs_size(), " pairs, but ", ttls,
                              " times to live; send one for all pairs, or one for each");
  }
  WriteSet puts;
  for (int i = 0; i < request.pairs_size(); ++i) {
    const kvrpcpb::KvPair& pair = request.pairs(i);
    const uint64_t ttl = ttls == 0 ? request.ttl() : request.ttls(ttls == 1 ? 0 : i);
    TKV_CO_ASSIGN_OR_RETURN(const auto family,
                            handlers_.CheckKeyToCreate(pair.key(), request.cf()));
    TKV_CO_ASSIGN_OR_RETURN(std::string stored, Encode(pair.value(), ttl));
    puts.Put(family, pair.key(), std::move(stored));
  }
  if (puts.empty()) co_return kvrpcpb::RawPutResponse();
  TKV_CO_RETURN_IF_ERROR(co_await storage_.WriteStored(request.context(), std::move(puts)));
  co_return kvrpcpb::RawPutResponse();
}

RawCommands::Answer<kvrpcpb::RawDeleteResponse> RawCommands::BatchDelete(
    const tikvpb::RawKeysRequest& request) {
  WriteSet deletions;
  for (const std::string& key : request.keys()) {
    TKV_CO_ASSIGN_OR_RETURN(const auto family, handlers_.CheckKey(key, request.cf()));
    deletions.Delete(family, key);
  }
  if (deletions.empty()) co_return kvrpcpb::RawDeleteResponse();
  TKV_CO_RETURN_IF_ERROR(co_await storage_.Write(request.context(), std::move(deletions)));
  co_return kvrpcpb::RawDeleteResponse();
}

RawCommands::Answer<tikvpb::RawPairsResponse> RawCommands::Scan(
    const tikvpb::RawScanRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto live, co_await storage_.Reader(request.context()));
  PairList pairs(limits_.tikv_pairs_bytes_max);
  TKV_CO_RETURN_IF_ERROR(ScanInto(pairs, *live, request));
  co_return std::move(pairs).Take();
}

RawCommands::Answer<tikvpb::RawPairsResponse> RawCommands::BatchScan(
    const tikvpb::RawBatchScanRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto live, co_await storage_.Reader(request.context()));
  co_await SwitchTo(bulk_);
  tikvpb::RawScanRequest scan;
  scan.set_limit(request.each_limit());
  scan.set_key_only(request.key_only());
  scan.set_cf(request.cf());
  scan.set_reverse(request.reverse());
  PairList pairs(limits_.tikv_pairs_bytes_max);
  for (int i = 0; i < request.ranges_size(); ++i) {
    const tikvpb::KeyRange& range = request.ranges(i);
    const bool ends_at_next = range.end_key().empty() && i + 1 < request.ranges_size();
    scan.set_start_key(range.start_key());
    scan.set_end_key(ends_at_next ? request.ranges(i + 1).start_key() : range.end_key());
    TKV_CO_RETURN_IF_ERROR(ScanInto(pairs, *live, scan));
  }
  co_return std::move(pairs).Take();
}

RawCommands::Answer<kvrpcpb::RawDeleteResponse> RawCommands::DeleteRange(
    const tikvpb::RawDeleteRangeRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto family, ParseColumnFamily(request.cf()));
  TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await storage_.StoredReader(request.context()));
  TKV_CO_RETURN_IF_ERROR(reader->Covers(request.start_key()));
  co_await SwitchTo(bulk_);
  const auto at = reader->NewIterator(family, RawBounds(request.start_key(), request.end_key()));
  for (at->SeekToFirst(); at->Valid();) {
    WriteSet deletions;
    for (size_t bytes = 0; at->Valid() && bytes < kDeletedKeyBytesMax; at->Next()) {
      bytes += at->key().size();
      deletions.Delete(family, std::string(at->key()));
    }
    TKV_CO_RETURN_IF_ERROR(co_await storage_.Write(request.context(), std::move(deletions)));
    co_await SwitchTo(bulk_);
  }
  TKV_CO_RETURN_IF_ERROR(at->status());
  co_return kvrpcpb::RawDeleteResponse();
}

RawCommands::Answer<tikvpb::RawChecksumResponse> RawCommands::Checksum(
    const tikvpb::RawChecksumRequest& request) {
  TKV_CO_ASSIGN_OR_RETURN(const auto live, co_await storage_.Reader(request.context()));
  tikvpb::RawChecksumResponse sum;
  std::optional<std::string> last_end = "";  // nothing after a range without an end
  for (const tikvpb::KeyRange& range : request.ranges()) {
    // Otherwise, a small request could make the store read its region again and again.
    if (!last_end || range.start_key() < *last_end) {
      co_return InvalidArgument("the ranges must be sorted, and must not overlap");
    }
    const IterateOptions bounds = RawBounds(range.start_key(), range.end_key());
    last_end = bounds.upper_bound ? std::max(bounds.upper_bound, bounds.lower_bound) : std::nullopt;
    co_await SwitchTo(bulk_);
    const auto at = live->NewIterator(ColumnFamily::kDefault, bounds);
    for (at->SeekToFirst(); at->Valid(); at->Next()) {
      sum.set_checksum(sum.checksum() ^ Crc64(at->key(), at->value()));
      sum.set_total_kvs(sum.total_kvs() + 1);
      sum.set_total_bytes(sum.total_bytes() + at->key().size() + at->value().size());
    }
    TKV_CO_RETURN_IF_ERROR(at->status());
  }
  co_return sum;
}

absl::StatusOr<std::string> RawCommands::Encode(const std::string& value, uint64_t ttl_seconds) {
  if (value.size() <= limits_.value_bytes_max) return storage_.Encode(value, ttl_seconds);
  return InvalidArgument("a value has ", value.size(), " bytes; the limit is ",
                         limits_.value_bytes_max);
}

void InstallRawCommands(Server& server, RawCommands& commands) {
  InstallRaw(server, commands.handlers());
  TinyKvHandlers& installed = server.handlers();
  installed.raw_put_with_ttl = std::bind_front(&RawCommands::Put, &commands);
  installed.raw_get_key_ttl = std::bind_front(&RawCommands::GetKeyTtl, &commands);
  installed.raw_compare_and_swap = std::bind_front(&RawCommands::CompareAndSwap, &commands);
}

}  // namespace tinykv
