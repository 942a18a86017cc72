#include "common/client/client_channel.h"

#include <algorithm>

#include <grpcpp/support/channel_arguments.h>

#include "common/transport/wire_bytes.h"

namespace tinykv {

bool HasHostName(const std::string& address) {
  return !address.starts_with('[') &&
         address.find_first_not_of("0123456789.:") != std::string::npos;
}

std::shared_ptr<grpc::Channel> MakeClientChannel(const std::string& address,
                                                 const ClientOptions& options) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxSendMessageSize(static_cast<int>(options.message_bytes_max));
  arguments.SetMaxReceiveMessageSize(static_cast<int>(options.message_bytes_max));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, ToGrpcMillis(options.keepalive_interval));
  // A call that cannot be repeated gains nothing from an early end, and keeps gRPC's longer
  // timeout.
  if (options.attempts_max > 1) {
    const Duration interval =
        std::min<Duration>(options.keepalive_interval, std::chrono::hours(24));
    const int timeout = ToGrpcMillis(interval + std::chrono::seconds(1));
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, timeout);
    arguments.SetInt("grpc.http2.ping_timeout_ms", timeout);  // Newer versions of gRPC use this.
  }
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // 0 means no limit.
  // While gRPC waits before it reconnects, all calls fail. By default this wait grows to two
  // minutes, so a client would not notice a restarted store before its deadline.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.backoff_min));
  // Despite its name, this is the time for one attempt to connect. TLS needs several round trips.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   ToGrpcMillis(std::max<Duration>(options.backoff_max, std::chrono::seconds(1))));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.backoff_max));
  // The default is 30 s. It suits an IP address, because after each resolution, calls wait for the
  // next attempt to connect instead of failing at once.
  if (HasHostName(address)) {
    arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS,
                     ToGrpcMillis(kResolutionInterval));
  }
  // Use a separate TCP connection for each client. By default, gRPC shares one within the process.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return Credentials::MakeChannel(options.credentials.get(), address, arguments);
}

}  // namespace tinykv
