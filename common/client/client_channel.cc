#include "common/client/client_channel.h"

#include <grpcpp/support/channel_arguments.h>

#include "common/transport/wire_bytes.h"

namespace tinykv {

std::shared_ptr<grpc::Channel> MakeClientChannel(const std::string& address,
                                                 const ClientOptions& options) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxSendMessageSize(static_cast<int>(options.message_bytes_max));
  arguments.SetMaxReceiveMessageSize(static_cast<int>(options.message_bytes_max));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, ToGrpcMillis(options.keepalive_interval));
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // 0 means no limit.
  // While gRPC waits before it reconnects, all calls fail. By default this wait grows to two
  // minutes, so a client would not notice a restarted store before its deadline.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.backoff_min));
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.backoff_max));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.backoff_max));
  // Use a separate TCP connection for each client. By default, gRPC shares one within the process.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return Credentials::MakeChannel(options.credentials.get(), address, arguments);
}

}  // namespace tinykv
