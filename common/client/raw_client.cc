#include "common/client/raw_client.h"

#include <utility>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_mode.h"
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

absl::Status CheckTimeToLive(std::chrono::seconds ttl) {
  if (ttl.count() >= 0) return absl::OkStatus();
  return InvalidArgument("the time to live is ", ttl.count(), " s; it must not be negative");
}

// Selects one of the two overloads that gRPC generates for an rpc.
template <typename Request, typename Response>
auto WithCallback(Connection::Method<Request, Response> method) {
  return method;
}

}  // namespace

absl::StatusOr<std::unique_ptr<RawClient>> RawClient::Open(const ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(auto connection, Connection::Open(options));
  std::unique_ptr<RawClient> client(new RawClient(std::move(connection)));  // private constructor
  client->records_ = std::unique_ptr<RawClient>(new RawClient(client->connection_));
  client->mode_ = kvrpcpb::RawPlainBounds;
  return client;
}

RawClient::RawClient(std::shared_ptr<Connection> connection) : connection_(std::move(connection)) {}

RawClient::~RawClient() = default;

template <typename Method, typename Make>
auto RawClient::Call(Method method, const Make& make) {
  while (true) {
    const auto mode = static_cast<kvrpcpb::RawMode>(mode_.load());
    auto request = make();
    request.mutable_context()->set_raw_mode(mode);
    using Response = decltype(connection_->Call(method, request))::value_type;
    if constexpr (kAnswersRawWrite<Response>) {
      request.mutable_context()->mutable_ticket()->set_write_id(connection_->NewWriteId());
    }
    EncodedKeys route = RouteOf(request);
    auto response = connection_->Call(method, std::move(request), std::move(route));
    if (mode != kvrpcpb::RawPlainBounds || !AsksForEncodedBounds(RawStatusOf(response))) {
      return response;
    }
    mode_ = kvrpcpb::RawEncodedBounds;
  }
}

absl::StatusOr<std::optional<std::string>> RawClient::Get(std::string_view key,
                                                          ColumnFamily column_family) {
  auto response = Call(WithCallback(&Connection::Rpcs::RawGet),
                       [&] { return RequestFor<kvrpcpb::RawGetRequest>(key, column_family); });
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  if (response->not_found()) return std::nullopt;
  return std::move(*response->mutable_value());
}

absl::Status RawClient::Put(std::string_view key, std::string_view value,
                            ColumnFamily column_family) {
  return RawWriteStatusOf(Call(WithCallback(&Connection::Rpcs::RawPut), [&] {
    auto request = RequestFor<kvrpcpb::RawPutRequest>(key, column_family);
    request.set_value(std::string(value));
    return request;
  }));
}

absl::Status RawClient::Delete(std::string_view key, ColumnFamily column_family) {
  return RawWriteStatusOf(Call(WithCallback(&Connection::Rpcs::RawDelete), [&] {
    return RequestFor<kvrpcpb::RawDeleteRequest>(key, column_family);
  }));
}

absl::StatusOr<std::vector<KeyValue>> RawClient::Scan(std::string_view start, uint32_t limit,
                                                      ColumnFamily column_family) {
  return ScanUntil(std::string(start), "", limit, column_family);
}

absl::StatusOr<std::vector<KeyValue>> RawClient::ScanUntil(std::string start,
                                                           const std::string& end, uint32_t limit,
                                                           ColumnFamily column_family) {
  absl::StatusOr<kvrpcpb::RawScanResponse> response;
  do {
    response = Call(WithCallback(&Connection::Rpcs::RawScan), [&] {
      kvrpcpb::RawScanRequest request;
      request.set_start_key(start);
      request.set_end_key(end);
      request.set_limit(limit);
      request.set_partial_ok(true);
      request.set_cf(std::string(NameOf(column_family)));
      return request;
    });
    TKV_RETURN_IF_ERROR(RawStatusOf(response));
    start = response->next_key();
  } while (!start.empty() && (end.empty() || start < end));
  std::vector<KeyValue> pairs;
  pairs.reserve(response->kvs_size());
  for (kvrpcpb::KvPair& pair : *response->mutable_kvs()) {
    pairs.push_back({std::move(*pair.mutable_key()), std::move(*pair.mutable_value())});
  }
  return pairs;
}

absl::Status RawClient::PutWithTtl(std::string_view key, std::string_view value,
                                   std::chrono::seconds ttl, ColumnFamily column_family) {
  TKV_RETURN_IF_ERROR(CheckTimeToLive(ttl));
  return RawWriteStatusOf(Call(WithCallback(&Connection::Rpcs::RawPutWithTTL), [&] {
    auto request = RequestFor<kvextpb::RawPutWithTTLRequest>(key, column_family);
    request.set_value(std::string(value));
    request.set_ttl(ttl.count());
    return request;
  }));
}

absl::StatusOr<std::optional<std::chrono::seconds>> RawClient::GetTtl(std::string_view key,
                                                                      ColumnFamily column_family) {
  const auto response = Call(WithCallback(&Connection::Rpcs::RawGetKeyTTL), [&] {
    return RequestFor<kvextpb::RawGetKeyTTLRequest>(key, column_family);
  });
  TKV_RETURN_IF_ERROR(RawStatusOf(response));
  if (response->not_found()) return std::nullopt;
  return std::chrono::seconds(response->ttl());
}

absl::StatusOr<SwapResult> RawClient::CompareAndSwap(std::string_view key, const Swap& swap,
                                                     ColumnFamily column_family) {
  TKV_RETURN_IF_ERROR(CheckTimeToLive(swap.ttl));
  auto response = Call(WithCallback(&Connection::Rpcs::RawCompareAndSwap), [&] {
    auto request = RequestFor<kvextpb::RawCASRequest>(key, column_family);
    swap.expected ? request.set_previous_value(*swap.expected)
                  : request.set_previous_not_exist(true);
    swap.next ? request.set_value(*swap.next) : request.set_delete_(true);
    request.set_ttl(swap.ttl.count());
    return request;
  });
  TKV_RETURN_IF_ERROR(RawWriteStatusOf(response));
  if (response->succeed()) return SwapResult{.is_swapped = true, .previous = swap.expected};
  if (response->previous_not_exist()) return SwapResult();
  return SwapResult{.previous = std::move(*response->mutable_previous_value())};
}

}  // namespace tinykv
