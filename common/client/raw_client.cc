#include "common/client/raw_client.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_status.h"

namespace tinykv {
namespace {

template <typename Request>
Request RequestFor(std::string_view key, ColumnFamily column_family) {
  Request request;
  request.set_key(std::string(key));
  request.set_cf(std::string(NameOf(column_family)));
  return request;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RawClient>> RawClient::Open(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto connection, Connection::Open(options));
  return std::unique_ptr<RawClient>(new RawClient(std::move(connection)));  // private constructor
}

RawClient::RawClient(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

RawClient::~RawClient() = default;

absl::StatusOr<std::optional<std::string>> RawClient::Get(std::string_view key,
                                                          ColumnFamily column_family) {
  auto request = RequestFor<kvrpcpb::RawGetRequest>(key, column_family);
  auto response = connection_->Call(&Connection::Rpcs::RawGet, std::move(request));
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  if (response->not_found()) return std::nullopt;
  return std::move(*response->mutable_value());
}

absl::Status RawClient::Put(std::string_view key, std::string_view value,
                            ColumnFamily column_family) {
  auto request = RequestFor<kvrpcpb::RawPutRequest>(key, column_family);
  request.set_value(std::string(value));
  return RawWriteStatusOf(connection_->Call(&Connection::Rpcs::RawPut, std::move(request)));
}

absl::Status RawClient::Delete(std::string_view key, ColumnFamily column_family) {
  auto request = RequestFor<kvrpcpb::RawDeleteRequest>(key, column_family);
  return RawWriteStatusOf(connection_->Call(&Connection::Rpcs::RawDelete, std::move(request)));
}

absl::StatusOr<std::vector<KeyValue>> RawClient::Scan(std::string_view start, uint32_t limit,
                                                      ColumnFamily column_family) {
  kvrpcpb::RawScanRequest request;
  request.set_start_key(std::string(start));
  request.set_limit(limit);
  request.set_partial_ok(true);
  request.set_cf(std::string(NameOf(column_family)));
  auto response = connection_->Call(&Connection::Rpcs::RawScan, std::move(request));
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  std::vector<KeyValue> pairs;
  pairs.reserve(response->kvs_size());
  for (kvrpcpb::KvPair& pair : *response->mutable_kvs()) {
    pairs.push_back({std::move(*pair.mutable_key()), std::move(*pair.mutable_value())});
  }
  return pairs;
}

absl::Status RawClient::PutWithTtl(std::string_view key, std::string_view value,
                                   std::chrono::seconds ttl, ColumnFamily column_family) {
  auto request = RequestFor<kvextpb::RawPutWithTTLRequest>(key, column_family);
  request.set_value(std::string(value));
  request.set_ttl(ttl.count());
  return RawWriteStatusOf(connection_->Call(&Connection::Rpcs::RawPutWithTTL, std::move(request)));
}

absl::StatusOr<std::optional<std::chrono::seconds>> RawClient::GetTtl(std::string_view key,
                                                                      ColumnFamily column_family) {
  const auto response =
      connection_->Call(&Connection::Rpcs::RawGetKeyTTL,
                        RequestFor<kvextpb::RawGetKeyTTLRequest>(key, column_family));
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  if (response->not_found()) return std::nullopt;
  return std::chrono::seconds(response->ttl());
}

absl::StatusOr<SwapResult> RawClient::CompareAndSwap(std::string_view key, const Swap& swap,
                                                     ColumnFamily column_family) {
  auto request = RequestFor<kvextpb::RawCASRequest>(key, column_family);
  swap.expected ? request.set_previous_value(*swap.expected) : request.set_previous_not_exist(true);
  swap.next ? request.set_value(*swap.next) : request.set_delete_(true);
  request.set_ttl(swap.ttl.count());
  auto response = connection_->Call(&Connection::Rpcs::RawCompareAndSwap, std::move(request));
  TKV_RETURN_IF_ERROR(RawWriteStatusOf(response));
  if (response->succeed()) return SwapResult{.is_swapped = true, .previous = swap.expected};
  if (response->previous_not_exist()) return SwapResult();
  return SwapResult{.previous = std::move(*response->mutable_previous_value())};
}

}  // namespace tinykv
