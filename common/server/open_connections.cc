#include "common/server/open_connections.h"

#include <sys/stat.h>

#include <vector>

#include "common/base/status.h"

namespace tinykv {
namespace {

// A search for closed connections makes a system call for each one. So a client that connects again
// and again must not start a search each time.
constexpr Duration kPauseBetweenSearches = std::chrono::milliseconds(100);

// Returns 0 if the descriptor is closed.
ino_t InodeOf(int descriptor) {
  struct stat file = {};
  return fstat(descriptor, &file) == 0 && S_ISSOCK(file.st_mode) ? file.st_ino : 0;
}

}  // namespace

absl::Status OpenConnections::Add(int socket, const std::string& host, uint64_t connections_max) {
  Forget(socket);  // The kernel reuses only the descriptors of closed connections.
  if (!CheckLimits(host, connections_max).ok()) ForgetClosed();
  TKV_RETURN_IF_ERROR(CheckLimits(host, connections_max));
  by_socket_[socket] = {.inode = InodeOf(socket), .host = host};
  ++count_by_host_[host];
  return absl::OkStatus();
}

absl::Status OpenConnections::CheckLimits(const std::string& host, uint64_t connections_max) const {
  if (by_socket_.size() >= connections_max) {
    return ResourceExhausted(by_socket_.size(), " connections are open; raise limits.connections");
  }
  const auto found = count_by_host_.find(host);
  if (found == count_by_host_.end() || found->second < connections_max / 2) return absl::OkStatus();
  return ResourceExhausted(host, " has ", found->second, " connections, which is half of ",
                           "limits.connections");
}

void OpenConnections::Forget(int socket) {
  const auto node = by_socket_.extract(socket);
  if (node.empty()) return;
  const std::string& host = node.mapped().host;
  if (--count_by_host_[host] == 0) count_by_host_.erase(host);
}

void OpenConnections::ForgetClosed() {
  const Duration now = SystemClock().Now();
  if (now < next_search_) return;
  next_search_ = now + kPauseBetweenSearches;
  std::vector<int> closed;
  for (const auto& [socket, connection] : by_socket_) {
    if (InodeOf(socket) != connection.inode) closed.push_back(socket);
  }
  for (const int socket : closed) Forget(socket);
}

}  // namespace tinykv
