#include "benchmarks/calls.h"

#include <atomic>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/unary_calls.h"
#include "common/client/raw_status.h"
#include "echo.pb.h"
#include "proto/etcdserverpb.pb.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::bench {
namespace {

// These functions set the fields of gets and puts. TinyKV and etcd use the same names for them.
template <typename Request>
std::function<void(Random&, Request&)> FillGet(const CallOptions& options) {
  return
      [key = KeysOf(options)](Random& random, Request& request) { request.set_key(key(random)); };
}

template <typename Request>
std::function<void(Random&, Request&)> FillPut(const CallOptions& options) {
  return [key = KeysOf(options), value = std::string(options.value_bytes, 'v')](Random& random,
                                                                                Request& request) {
    request.set_key(key(random));
    request.set_value(value);
  };
}

// Returns a function that also names the region of the key, if the options have the regions.
template <typename Request>
std::function<void(Random&, Request&)> WithRegion(const CallOptions& options,
                                                  std::function<void(Random&, Request&)> fill) {
  if (options.regions == nullptr) return fill;
  return [fill = std::move(fill), regions = options.regions](Random& random, Request& request) {
    fill(random, request);
    const Place place{.region = regions->Find(request.key()), .names_peer = true};
    *request.mutable_context() = place.ContextFor(AimOf(request), {});
  };
}

std::function<void(Random&, kvrpcpb::RawPutRequest&)> FillRawPut(const CallOptions& options) {
  return WithRegion(options, FillPut<kvrpcpb::RawPutRequest>(options));
}

std::string ResponseError(const std::string& error, bool region_error) {
  return region_error ? "region error" : error;
}

std::string CheckSize(size_t found, size_t wanted) {
  return found == wanted ? "" : "a loaded key is not found, or its value has another size";
}

template <typename Request, typename Response>
StartCall ClientCalls(Connection& connection, Connection::Method<Request, Response> method,
                      const CallOptions& options, std::function<void(Random&, Request&)> fill) {
  auto randoms = std::make_shared<std::vector<Random>>();
  for (uint32_t i = 0; i < options.in_flight; ++i) randoms->push_back(Random(i + 1));
  return [=, &connection, size = options.value_bytes](uint32_t slot, Done done) {
    Request request;
    fill((*randoms)[slot], request);
    connection.Start<Request, Response>(
        method, std::move(request),
        [=, done = std::move(done)](const absl::StatusOr<Response>& response) mutable {
          const absl::Status status = RawStatusOf(response);
          if constexpr (std::is_same_v<Response, kvrpcpb::RawGetResponse>) {
            if (status.ok() && response->value().size() != size) return done("wrong value");
          }
          done(status.ok() ? "" : status.ToString());
        });
  };
}

}  // namespace

std::string KeyOf(const CallOptions& options, uint64_t number) {
  char digits[32];
  std::snprintf(digits, sizeof(digits), "%012llu", static_cast<unsigned long long>(number));
  return options.key_prefix + digits;
}

KeySource KeysOf(const CallOptions& options) {
  if (!options.in_order) {
    return [options](Random& random) { return KeyOf(options, random.Uniform(options.keys)); };
  }
  auto next = std::make_shared<std::atomic<uint64_t>>(0);
  return [options, next = std::move(next)](Random&) {
    return KeyOf(options, next->fetch_add(1) % options.keys);
  };
}

size_t KeyBytes(const CallOptions& options) { return KeyOf(options, 0).size(); }

StartCall EchoCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<EchoMessage, EchoMessage>;
  return C::Make(client, options.in_flight,
                 {.path = kEchoPath,
                  .fill = [](Random&, EchoMessage&) {},
                  .check = [](const EchoMessage&) { return std::string(); }});
}

StartCall RawGetCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<kvrpcpb::RawGetRequest, kvrpcpb::RawGetResponse>;
  return C::Make(client, options.in_flight,
                 {.path = "/tinykvpb.TinyKv/RawGet",
                  .fill = WithRegion(options, FillGet<kvrpcpb::RawGetRequest>(options)),
                  .check = [size = options.value_bytes](const kvrpcpb::RawGetResponse& response) {
                    std::string error =
                        ResponseError(response.error(), response.has_region_error());
                    return error.empty() ? CheckSize(response.value().size(), size) : error;
                  }});
}

StartCall RawPutCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<kvrpcpb::RawPutRequest, kvrpcpb::RawPutResponse>;
  return C::Make(client, options.in_flight,
                 {.path = "/tinykvpb.TinyKv/RawPut",
                  .fill = FillRawPut(options),
                  .check = [](const kvrpcpb::RawPutResponse& response) {
                    return ResponseError(response.error(), response.has_region_error());
                  }});
}

StartCall EtcdGetCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>;
  return C::Make(
      client, options.in_flight,
      {.path = "/etcdserverpb.KV/Range",
       .fill = FillGet<etcdserverpb::RangeRequest>(options),
       .check = [size = options.value_bytes](const etcdserverpb::RangeResponse& response) {
         return CheckSize(response.kvs_size() == 1 ? response.kvs(0).value().size() : 0, size);
       }});
}

StartCall EtcdPutCalls(UnaryClient& client, const CallOptions& options) {
  using C = UnaryCalls<etcdserverpb::PutRequest, etcdserverpb::PutResponse>;
  return C::Make(client, options.in_flight,
                 {.path = "/etcdserverpb.KV/Put",
                  .fill = FillPut<etcdserverpb::PutRequest>(options),
                  .check = [](const etcdserverpb::PutResponse&) { return std::string(); }});
}

StartCall ClientPutCalls(Connection& connection, const CallOptions& options) {
  return ClientCalls<kvrpcpb::RawPutRequest, kvrpcpb::RawPutResponse>(
      connection, &Connection::Rpcs::RawPut, options, FillRawPut(options));
}

StartCall ClientGetCalls(Connection& connection, const CallOptions& options) {
  return ClientCalls<kvrpcpb::RawGetRequest, kvrpcpb::RawGetResponse>(
      connection, &Connection::Rpcs::RawGet, options,
      [next = KeysOf(options)](Random& random, auto& request) { request.set_key(next(random)); });
}

StartCall MixedCalls(const CallOptions& options, uint32_t percent, StartCall most, StartCall rest) {
  auto randoms = std::make_shared<std::vector<Random>>();
  for (uint32_t i = 0; i < options.in_flight; ++i) randoms->push_back(Random(i + 1));
  return
      [percent, randoms, most = std::move(most), rest = std::move(rest)](uint32_t slot, Done done) {
        const bool is_most = (*randoms)[slot].Percent(percent);
        (is_most ? most : rest)(slot, std::move(done));
      };
}

}  // namespace tinykv::bench
