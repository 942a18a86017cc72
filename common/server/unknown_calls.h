// UnknownCalls answers the calls that a server lacks with UNIMPLEMENTED, as gRPC would, but gives a
// reason. Clients need this code to fall back to older calls.
//
// Thread-safety: safe.
#pragma once

#include <string>
#include <string_view>

#include <grpcpp/generic/async_generic_service.h>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/server/refused_stream.h"

namespace tinykv {

class UnknownCalls final : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override {
    using Refusal = RefusedStream<grpc::ServerGenericBidiReactor>;
    if (!unavailable_reason.empty()) return new Refusal(Unavailable(unavailable_reason));
    const std::string& path = context->method();
    return new Refusal(
        Unimplemented("this TinyKV server lacks the call ", Quote(path), AdviceFor(path)));
  }

  std::string unavailable_reason;  // See ServerOptions. Set it before the first call.

 private:
  static std::string_view AdviceFor(std::string_view path) {
    const auto has = [path](std::string_view part) { return path.find(part) != path.npos; };
    if (has("Keyspace") || has("SafePointV2")) {
      return "; TinyKV has no keyspaces, so set the client to API version 1";
    }
    if (has("GlobalGCBarrier")) return "; an ordinary GC barrier holds the whole cluster";
    if (has("/import_sstpb.")) return "; it cannot ingest TiKV's files, so use tinykv-ctl load";
    return "";
  }
};

}  // namespace tinykv
