// These functions tell which account of this machine has opened a connection, and whether a server
// trusts that account without credentials.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace tinykv {

// Returns the owner of the other end of an accepted TCP socket. Returns nothing if no process in
// this network namespace has that end open.
std::optional<uid_t> OwnerOfPeer(int socket);

// Does the same by reading /proc, which is slower. Some kernels and sandboxes have no other way.
std::optional<uid_t> OwnerOfPeerInProc(int socket);

// Account is a user with the group that its process runs in.
struct Account {
  uid_t user = 0;
  gid_t group = 0;
};

// Returns the name of the server's group if it is also the name of its user, and otherwise "". A
// group with another name, such as "users", may have members that the operator has never chosen.
std::string PrivateGroupOf(Account server);

// Returns whether `caller` is the server's user, root, or a member of the server's private group.
bool Trusts(Account server, uid_t caller);

// Returns OK if this process trusts the owner of the other end of an accepted TCP socket.
absl::Status CheckAccount(int socket);

// Returns the error of CheckAccount(). It is kPermissionDenied, and says how to get access.
absl::Status OtherAccountError();

}  // namespace tinykv
