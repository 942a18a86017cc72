// MakeClientChannel() creates the connections of clients.
#pragma once

#include <memory>
#include <string>

#include <grpcpp/channel.h>

#include "common/client/client_options.h"

namespace tinykv {

// A client that cannot connect to a host name resolves it again at this interval.
inline constexpr Duration kResolutionInterval = std::chrono::seconds(1);

// Returns whether the host in HOST:PORT is a name, and not an IP address.
bool HasHostName(const std::string& address);

// Returns a channel with its own connection, which is opened by the first call. A failed connection
// is opened again after a pause between options.backoff_min and options.backoff_max.
std::shared_ptr<grpc::Channel> MakeClientChannel(const std::string& address,
                                                 const ClientOptions& options);

}  // namespace tinykv
