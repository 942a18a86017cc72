#include "common/transport/store_channel.h"

#include <grpcpp/support/channel_arguments.h>

#include "common/security/credentials.h"
#include "common/transport/wire_bytes.h"

namespace tinykv {

std::shared_ptr<grpc::Channel> MakeStoreChannel(const std::string& address,
                                                const GrpcTransportOptions& options) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);  // The owner of a broken stream opens a new one.
  // gRPC also uses this value as the timeout for connecting.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, ToGrpcMillis(options.connect_timeout));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, ToGrpcMillis(options.keepalive_interval));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, ToGrpcMillis(options.keepalive_timeout));
  // Newer versions of gRPC wait this long for the answer to a ping.
  arguments.SetInt("grpc.http2.ping_timeout_ms", ToGrpcMillis(options.keepalive_timeout));
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);  // 0 means no limit.
  return Credentials::MakeChannel(options.credentials.get(), address, arguments);
}

}  // namespace tinykv
