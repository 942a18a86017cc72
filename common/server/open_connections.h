// OpenConnections counts the connections on a port, in total and for each host.
//
// gRPC closes the sockets and does not report this. So at the limit, this class asks the kernel
// which descriptors still belong to the same sockets.
//
// Thread-safety: none.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "common/env/clock.h"

namespace tinykv {

class OpenConnections {
 public:
  // Counts a new connection from `host`.
  // Errors: kResourceExhausted if there are `connections_max`, or if the host has half of them.
  absl::Status Add(int socket, const std::string& host, uint64_t connections_max);

 private:
  struct Connection {
    ino_t inode;  // tells the socket from a later one with the same descriptor
    std::string host;
  };

  absl::Status CheckLimits(const std::string& host, uint64_t connections_max) const;
  void Forget(int socket);
  void ForgetClosed();

  std::map<int, Connection> by_socket_;
  std::map<std::string, uint64_t> count_by_host_;
  Duration next_search_ = Duration::zero();
};

}  // namespace tinykv
