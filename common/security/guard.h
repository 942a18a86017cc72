// Guard applies the settings of [security] to a server. It has the certificates for all ports, and
// checks the role of each caller.
//
// Thread-safety: safe. Only one thread may call Reload().
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/mutex.h"
#include "common/config/server_config.h"
#include "common/env/clock.h"
#include "common/security/access_policy.h"
#include "common/security/credentials.h"
#include "common/security/key_files.h"

namespace grpc {
class CallbackServerContext;
class ServerCredentials;
}  // namespace grpc

namespace tinykv {

class TlsCopy;

class Guard {
 public:
  // Creates a guard without TLS that admits every caller.
  Guard() = default;

  // Reads the files that [security] names. Errors: those of the files, naming the setting.
  static absl::StatusOr<std::shared_ptr<Guard>> Open(const ServerConfig& config);

  // Returns whether a caller needs credentials unless its connection passes CheckAccount() of
  // accounts.h. The ports see to this, so Check() does not.
  bool checks_accounts() const { return checks_accounts_; }
  // Returns whether the status port has no TLS, and is meant only for this machine.
  bool has_local_pages() const { return has_local_pages_; }
  // See AccessPolicy::HasCredentials().
  bool HasCredentials(const grpc::CallbackServerContext& call) const;
  bool HasCredentials(const Caller& caller) const { return policy()->HasCredentials(caller); }

  // Returns OK if the caller has the role `needed`. Errors: those of AccessPolicy::Check().
  absl::Status Check(const grpc::CallbackServerContext& call, Role needed) const;
  absl::Status Check(const Caller& caller, Role needed) const;

  // Reads the users and the files for TLS again. If a file is invalid, it keeps the last valid
  // content, and problem() says why. It also keeps a certificate that others accept, instead of one
  // that they would refuse. Returns whether tls() has changed.
  bool Reload();
  absl::Status problem() const;

  // Returns the contents of the files for TLS, or nothing if the server does not use TLS.
  std::optional<TlsFiles> tls() const;
  bool requires_certificates() const { return settings_.require_client_certificate; }

  // Returns the credentials for a gRPC port of this server.
  // They use the last valid files, so this guard must outlive the port.
  std::shared_ptr<grpc::ServerCredentials> MakeServerCredentials() const;
  // Returns the credentials with which this server calls other servers. They may be null.
  const std::shared_ptr<const Credentials>& own_credentials() const { return own_credentials_; }

 private:
  TlsFiles TlsPaths() const { return {settings_.ca, settings_.certificate, settings_.key}; }
  std::shared_ptr<const AccessPolicy> policy() const;
  absl::Status ReadTls();
  absl::Status ReadUsers();

  // These members are constant after Open().
  ServerConfig::Security settings_;
  std::shared_ptr<TlsCopy> copy_;  // has tls() for own_credentials_; may be null
  std::shared_ptr<const Credentials> own_credentials_;
  Role role_of_everyone_ = Role::kStore;
  bool checks_accounts_ = false;
  bool has_local_pages_ = false;

  Duration next_expiry_check_ = Duration::zero();
  std::optional<std::string> users_text_;  // what the policy was made from
  mutable Mutex mutex_;
  std::shared_ptr<const AccessPolicy> policy_ ABSL_GUARDED_BY(mutex_);
  std::optional<TlsFiles> tls_ ABSL_GUARDED_BY(mutex_);
  absl::Status problem_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace tinykv
