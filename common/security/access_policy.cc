#include "common/security/access_policy.h"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include <openssl/sha.h>

#include "common/base/status.h"

namespace tinykv {
namespace {

// Callers without a token and without a known certificate have the role of this user.
constexpr char kAnonymous[] = "anonymous";

constexpr std::string_view kHexDigits = "0123456789abcdef";

template <typename... Parts>
absl::Status Unauthenticated(const Parts&... parts) {
  return MakeStatus(absl::StatusCode::kUnauthenticated, Concat(parts...));
}

bool HasOneOf(const Caller& caller, const AccessPolicy::Names& names) {
  return std::ranges::any_of(caller.names, [&](const auto& name) { return names.contains(name); });
}

absl::StatusOr<Role> ParseRole(std::string_view word) {
  for (const Role role : {Role::kRead, Role::kWrite, Role::kAdmin}) {
    if (word == NameOf(role)) return role;
  }
  return InvalidArgument(Quote(word), " is not a role; write read, write or admin");
}

bool IsHash(std::string_view word) {
  return word.size() == size_t{2} * SHA256_DIGEST_LENGTH &&
         word.find_first_not_of(kHexDigits) == std::string_view::npos;
}

}  // namespace

// Tokens are compared by their hashes, so the time of a comparison reveals nothing about them.
std::string HashOfToken(std::string_view token) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), digest);
  std::string text;
  for (const unsigned char byte : digest) text += {kHexDigits[byte / 16], kHexDigits[byte % 16]};
  return text;
}

AccessPolicy::AccessPolicy(Options options)
    : secret_hash_(options.secret.empty() ? "" : HashOfToken(options.secret)),
      store_names_(std::move(options.store_names)),
      client_names_(std::move(options.client_names)) {}

absl::Status AccessPolicy::SetUsers(std::string_view text) {
  Users users;
  std::istringstream lines{std::string(text)};
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    std::istringstream content(line.substr(0, line.find('#')));
    const std::vector<std::string> words(std::istream_iterator<std::string>(content), {});
    if (words.empty()) continue;
    TKV_RETURN_IF_ERROR(Annotate(AddUser(words, users), Concat("line ", number)));
  }
  users_ = std::move(users);
  has_users_ = true;
  return absl::OkStatus();
}

absl::Status AccessPolicy::Check(const Caller& caller, Role needed) const {
  TKV_ASSIGN_OR_RETURN(const User user, Identify(caller));
  if (user.role >= needed) return absl::OkStatus();
  return MakeStatus(
      absl::StatusCode::kPermissionDenied,
      needed == Role::kStore
          ? "only stores may make this call; they need the same security.secret_file, or a "
            "certificate with a name in security.store_names"
          : Concat("this call needs the role ", NameOf(needed), ", but user ", Quote(user.name),
                   " has the role ", NameOf(user.role)));
}

bool AccessPolicy::HasCredentials(const Caller& caller) const {
  if (!caller.names.empty()) return true;
  if (caller.token.empty()) return false;
  const std::string hash = HashOfToken(caller.token);
  return hash == secret_hash_ || users_.by_token_hash.contains(hash);
}

Role AccessPolicy::RoleOfEveryone() const {
  if (has_users_ || !client_names_.empty()) return Role::kNone;
  return secret_hash_.empty() && store_names_.empty() ? Role::kStore : Role::kAdmin;
}

absl::Status AccessPolicy::AddUser(const std::vector<std::string>& words, Users& users) {
  if (words.size() != 2 && words.size() != 3) {
    return InvalidArgument("write NAME ROLE for a certificate, or NAME ROLE HASH for a token");
  }
  TKV_ASSIGN_OR_RETURN(const Role role, ParseRole(words[1]));
  const User user = {.name = words[0], .role = role};
  if (words.size() == 2) {
    if (users.by_certificate.emplace(user.name, user).second) return absl::OkStatus();
    return InvalidArgument("user ", Quote(user.name), " is listed twice; remove one line");
  }
  // Do not quote the word, because it may be the token itself.
  if (!IsHash(words[2])) {
    return InvalidArgument("the third word must be the SHA-256 hash of a token, as from sha256sum");
  }
  if (users.by_token_hash.emplace(words[2], user).second) return absl::OkStatus();
  return InvalidArgument("two users have the same token; give each one its own");
}

absl::StatusOr<AccessPolicy::User> AccessPolicy::Identify(const Caller& caller) const {
  const std::string hash = caller.token.empty() ? "" : HashOfToken(caller.token);
  const bool has_secret = !hash.empty() && hash == secret_hash_;
  if (has_secret || HasOneOf(caller, store_names_)) return User{"store", Role::kStore};
  if (!client_names_.empty() && !HasOneOf(caller, client_names_)) {
    return Unauthenticated("the client needs a certificate with a name in security.client_names");
  }
  if (!has_users_) return User{kAnonymous, std::max(Role::kAdmin, RoleOfEveryone())};
  if (!hash.empty()) {
    const auto found = users_.by_token_hash.find(hash);
    if (found != users_.by_token_hash.end()) return found->second;
    return Unauthenticated("no user has this token; ask the administrator for a valid one");
  }
  std::vector<std::string> names = caller.names;
  names.emplace_back(kAnonymous);
  for (const std::string& name : names) {
    const auto found = users_.by_certificate.find(name);
    if (found != users_.by_certificate.end()) return found->second;
  }
  return Unauthenticated("this server has users; send the token or the certificate of one");
}

}  // namespace tinykv
