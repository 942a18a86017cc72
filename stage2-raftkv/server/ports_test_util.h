// This file finds ports for the servers of tests. Several tests may run at the same time.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "common/base/check.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/env/clock.h"

namespace tinykv {

// Returns whether this is the first claim of `port` among all running tests. The claim is a socket
// with a name, which ends with the process.
inline bool ClaimPort(int port) {
  sockaddr_un name = {.sun_family = AF_UNIX, .sun_path = {}};
  Concat("tinykv-test-port-", port).copy(name.sun_path + 1, sizeof(name.sun_path) - 1);
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (bind(fd, reinterpret_cast<sockaddr*>(&name), sizeof(name)) == 0) return true;
  TKV_CHECK(errno == EADDRINUSE);
  close(fd);
  return false;
}

// Returns a port on which no process listens. It is below the ports that the system gives to
// clients, so no client can take it before the server does.
inline int FreePort() {
  static Random random(SystemClock().UnixMillis() * 100'000 + getpid());
  for (;;) {
    const int port = static_cast<int>(random.Between(10'000, 32'000));
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<uint16_t>(port));
    const bool is_free = bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
    close(fd);
    if (is_free && ClaimPort(port)) return port;
  }
}

inline std::string Local(int port) { return Concat("127.0.0.1:", port); }

}  // namespace tinykv
