// AccessPolicy decides which role a caller has. docs/operate/security.md explains the rules to
// operators.
//
// Thread-safety: compatible.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/security/role.h"

namespace tinykv {

// Caller is what a request says about its sender.
struct Caller {
  std::vector<std::string> names = {};  // from a certificate that the CA has signed
  std::string token = {};               // the token of a user, or the secret of the cluster
};

class AccessPolicy {
 public:
  using Names = std::set<std::string, std::less<>>;
  struct Options {
    std::string secret = {};  // A caller with this token is a store.
    Names store_names = {};   // A caller with one of these names is a store, too.
    Names client_names = {};  // If this is not empty, all other callers need one of these names.
  };

  // Creates a policy without users, in which every client is an administrator. If the options do
  // not say how to recognize a store, every client may also act as one.
  explicit AccessPolicy(Options options);

  // Replaces the users with those in the text of a users file. From now on, only they have a role.
  // Errors: kInvalidArgument, naming the line; the policy is then unchanged.
  absl::Status SetUsers(std::string_view text);

  // Returns OK if `caller` has the role `needed`.
  // Errors: kUnauthenticated if the caller is unknown; kPermissionDenied if its role is lower.
  absl::Status Check(const Caller& caller, Role needed) const;

  // Returns whether `caller` has a certificate, the secret, or the token of a user.
  bool HasCredentials(const Caller& caller) const;

  // Returns the role that needs no check, because it is the same for all callers and all users.
  Role RoleOfEveryone() const;

 private:
  struct User {
    std::string name;
    Role role = Role::kNone;
  };
  struct Users {
    std::map<std::string, User> by_token_hash;
    std::map<std::string, User> by_certificate;
  };

  static absl::Status AddUser(const std::vector<std::string>& words, Users& users);
  absl::StatusOr<User> Identify(const Caller& caller) const;

  std::string secret_hash_;  // empty if there is no secret
  Names store_names_;
  Names client_names_;
  bool has_users_ = false;
  Users users_;
};

// Returns the SHA-256 hash of a token as 64 hexadecimal digits.
std::string HashOfToken(std::string_view token);

}  // namespace tinykv
