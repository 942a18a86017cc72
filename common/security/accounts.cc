#include "common/security/accounts.h"

#include <grp.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <iomanip>
#include <span>
#include <sstream>
#include <vector>

#include "common/base/status.h"

namespace tinykv {
namespace {

// These limit an entry of the system's user database, and the groups of one user.
constexpr size_t kAccountEntryBytesMax = 64 << 10;
constexpr int kGroupsOfUserMax = 4096;

// TcpEnd is one end of a connection, in network byte order. An IPv4 address is mapped to IPv6.
struct TcpEnd {
  std::array<uint32_t, 4> address = {};
  uint16_t port = 0;

  bool is_ipv4() const { return address[0] == 0 && address[1] == 0 && address[2] == htonl(0xffff); }
  std::span<const uint32_t> words(bool as_ipv4) const {
    return std::span(address).last(as_ipv4 ? 1 : 4);
  }
};

// `get_name` is getpeername() or getsockname(). Returns nothing after a reset of the connection.
std::optional<TcpEnd> TcpEndOf(int socket, int (*get_name)(int, sockaddr*, socklen_t*)) {
  union {
    sockaddr any;
    sockaddr_in ipv4;
    sockaddr_in6 ipv6;
  } name = {};
  socklen_t size = sizeof(name);
  if (get_name(socket, &name.any, &size) != 0) return std::nullopt;
  if (name.any.sa_family == AF_INET) {
    return TcpEnd{{0, 0, htonl(0xffff), name.ipv4.sin_addr.s_addr}, name.ipv4.sin_port};
  }
  if (name.any.sa_family != AF_INET6) return std::nullopt;
  TcpEnd end = {.port = name.ipv6.sin6_port};
  std::memcpy(end.address.data(), &name.ipv6.sin6_addr, sizeof(end.address));
  return end;
}

// Asks the kernel for the client's socket, as sock_diag(7) describes.
std::optional<inet_diag_msg> AskForSocket(const TcpEnd& client, const TcpEnd& server) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request = {};
  request.header.nlmsg_len = sizeof(request);
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = client.is_ipv4() ? AF_INET : AF_INET6;
  request.body.sdiag_protocol = IPPROTO_TCP;
  inet_diag_sockid& id = request.body.id;
  id.idiag_sport = client.port;
  id.idiag_dport = server.port;
  std::ranges::copy(client.words(client.is_ipv4()), id.idiag_src);
  std::ranges::copy(server.words(client.is_ipv4()), id.idiag_dst);
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);

  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer = {};
  const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return std::nullopt;
  // The kernel answers during send(). recv() drops the attributes that follow the body.
  const bool is_answered =
      send(kernel, &request, sizeof(request), 0) == ssize_t{sizeof(request)} &&
      recv(kernel, &answer, sizeof(answer), MSG_DONTWAIT) == ssize_t{sizeof(answer)};
  close(kernel);
  if (!is_answered || answer.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return std::nullopt;
  return answer.body;
}

// Returns an end as /proc/net/tcp or /proc/net/tcp6 prints it.
std::string ProcTextOf(const TcpEnd& end, bool as_ipv4) {
  std::ostringstream text;
  text << std::hex << std::uppercase << std::setfill('0');
  for (const uint32_t word : end.words(as_ipv4)) text << std::setw(8) << word;
  text << ':' << std::setw(4) << ntohs(end.port);
  return text.str();
}

// Returns the owner that was found for a socket, if the result can be trusted. A closed socket has
// no inode, and may seem to belong to root. After a reset, another client may have got its port.
std::optional<uid_t> OwnerIfOpen(int socket, uid_t owner, uint64_t inode) {
  if (inode == 0 || !TcpEndOf(socket, getpeername)) return std::nullopt;
  return owner;
}

struct UserEntry {
  std::string name;
  gid_t group = 0;
};

std::optional<UserEntry> FindUserEntry(uid_t user) {
  std::vector<char> buffer(kAccountEntryBytesMax);
  passwd entry = {};
  passwd* found = nullptr;
  if (getpwuid_r(user, &entry, buffer.data(), buffer.size(), &found) != 0 || found == nullptr) {
    return std::nullopt;
  }
  return UserEntry{.name = entry.pw_name, .group = entry.pw_gid};
}

Account OwnAccount() { return {.user = geteuid(), .group = getegid()}; }

}  // namespace

std::optional<uid_t> OwnerOfPeer(int socket) {
  const std::optional<TcpEnd> client = TcpEndOf(socket, getpeername);
  const std::optional<TcpEnd> server = TcpEndOf(socket, getsockname);
  if (!client || !server) return std::nullopt;
  const std::optional<inet_diag_msg> found = AskForSocket(*client, *server);
  if (!found) return OwnerOfPeerInProc(socket);
  // If the client's socket is gone, the kernel returns any socket that listens on its port.
  if (found->id.idiag_dport != server->port) return std::nullopt;
  return OwnerIfOpen(socket, found->idiag_uid, found->idiag_inode);
}

std::optional<uid_t> OwnerOfPeerInProc(int socket) {
  const std::optional<TcpEnd> client = TcpEndOf(socket, getpeername);
  const std::optional<TcpEnd> server = TcpEndOf(socket, getsockname);
  if (!client || !server) return std::nullopt;
  // An IPv6 socket can connect to an IPv4 address, and those of gRPC do.
  for (const bool as_ipv4 : {false, true}) {
    if (as_ipv4 && !client->is_ipv4()) break;
    const std::string ends =
        Concat(": ", ProcTextOf(*client, as_ipv4), " ", ProcTextOf(*server, as_ipv4), " ");
    std::ifstream table(as_ipv4 ? "/proc/net/tcp" : "/proc/net/tcp6");
    for (std::string line; std::getline(table, line);) {
      const size_t at = line.find(ends);
      if (at == std::string::npos) continue;
      std::istringstream fields(line.substr(at + ends.size()));
      std::string other;
      uid_t owner = 0;
      uint64_t inode = 0;
      fields >> other >> other >> other >> other >> owner >> other >> inode;
      return OwnerIfOpen(socket, owner, inode);
    }
  }
  return std::nullopt;
}

std::string PrivateGroupOf(Account server) {
  const std::optional<UserEntry> user = FindUserEntry(server.user);
  // Containers often run all their users in the group root.
  if (!user || server.group == 0) return "";
  std::vector<char> buffer(kAccountEntryBytesMax);
  group entry = {};
  group* found = nullptr;
  if (getgrgid_r(server.group, &entry, buffer.data(), buffer.size(), &found) != 0) return "";
  return found != nullptr && user->name == entry.gr_name ? user->name : "";
}

bool Trusts(Account server, uid_t caller) {
  if (caller == server.user || caller == 0) return true;
  if (PrivateGroupOf(server).empty()) return false;
  const std::optional<UserEntry> user = FindUserEntry(caller);
  if (!user) return false;
  std::vector<gid_t> groups(kGroupsOfUserMax);
  int count = kGroupsOfUserMax;
  if (getgrouplist(user->name.c_str(), user->group, groups.data(), &count) < 0) return false;
  groups.resize(count);
  return std::ranges::find(groups, server.group) != groups.end();
}

absl::Status CheckAccount(int socket) {
  const std::optional<uid_t> owner = OwnerOfPeer(socket);
  return owner && Trusts(OwnAccount(), *owner) ? absl::OkStatus() : OtherAccountError();
}

absl::Status OtherAccountError() {
  static const std::string kAdvice = [] {
    const std::string name = PrivateGroupOf(OwnAccount());
    if (name.empty()) return std::string(" and root; use one of these accounts");
    return Concat(", root and the group ", name, "; join it with \"sudo usermod -aG ", name,
                  " USER\"");
  }();
  return MakeStatus(absl::StatusCode::kPermissionDenied,
                    Concat("without credentials, this server admits only its own user", kAdvice,
                           ", or give the server users (see docs/operate/security.md)"));
}

}  // namespace tinykv
