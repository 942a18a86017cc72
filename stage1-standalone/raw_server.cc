// This file connects the raw handlers to a server: it derives their limits and installs them.
#include "common/base/status.h"
#include "stage1-standalone/raw_handlers.h"

namespace tinykv {

RawLimits RawLimitsOf(const ServerConfig::Limits& limits) {
  // Leave some space for the other fields of a scan response, which must fit into one message.
  return {.key_bytes_max = limits.key_bytes,
          .value_bytes_max = limits.value_bytes,
          .scan_bytes_max = limits.message_bytes - limits.message_bytes / 16,
          .any_key_bytes_max = kKeyBytesMaxOfAnyServer};
}

asio::awaitable<absl::StatusOr<kvrpcpb::RawPutResponse>> RawHandlers::CheckAndRawPut(
    const kvrpcpb::RawPutRequest& request) {
  // The exercise makes all other checks.
  if (request.key().size() > limits_.key_bytes_max) {
    co_return CheckKeyToCreate(request.key(), request.cf()).status();
  }
  co_return co_await RawPut(request);
}

void InstallRaw(Server& server, RawHandlers& handlers) {
  TinyKvHandlers& installed = server.handlers();
  installed.raw_get = [&](const auto& request) { return handlers.RawGet(request); };
  installed.raw_put = [&](const auto& request) { return handlers.CheckAndRawPut(request); };
  installed.raw_delete = [&](const auto& request) { return handlers.RawDelete(request); };
  installed.raw_scan = [&](const auto& request) { return handlers.RawScan(request); };
}

}  // namespace tinykv
