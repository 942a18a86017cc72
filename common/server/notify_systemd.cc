// The protocol is one datagram, and systemd keeps it stable so that programs need no libsystemd.
#include "common/server/notify_systemd.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <string>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/strings.h"

namespace tinykv {

void NotifySystemd(std::string_view lines, std::string_view status) {
  const char* const path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || (path[0] != '/' && path[0] != '@')) return;
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  const size_t length = std::string_view(path).copy(address.sun_path, sizeof(address.sun_path));
  if (path[0] == '@') address.sun_path[0] = '\0';  // The socket has no file.
  // systemd drops messages of more than 4 KiB.
  const std::string message = Concat(lines, "\nSTATUS=", Escape(status.substr(0, 500)));
  const int sender = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const timeval timeout = {.tv_sec = 5, .tv_usec = 0};
  if (sender < 0 || setsockopt(sender, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) != 0 ||
      sendto(sender, message.data(), message.size(), 0, reinterpret_cast<sockaddr*>(&address),
             static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length)) < 0) {
    log::Warning("cannot notify systemd", {{"error", ErrnoStatus("send to", path, errno)}});
  }
  if (sender >= 0) close(sender);
}

}  // namespace tinykv
