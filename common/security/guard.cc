#include "common/security/guard.h"

#include <sstream>
#include <string_view>
#include <utility>

#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/security/auth_context.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_context.h>

#include "common/base/address.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/status.h"
#include "common/env/file_system.h"
#include "common/env/small_file.h"
#include "common/security/certificates.h"
#include "common/security/tls_copy.h"

namespace tinykv {
namespace {

// Unchanged files are parsed again at this interval, to notice that the certificate has expired.
constexpr std::chrono::minutes kExpiryCheckInterval{1};

// RenewedCredentials gives each new connection the last valid files of a guard. gRPC could watch
// the files itself, but would then refuse connections while the key and the certificate differ.
class RenewedCredentials final : public grpc::ServerCredentials {
 public:
#if GRPC_CPP_VERSION_MINOR >= 64
  explicit RenewedCredentials(const Guard& guard)
      : ServerCredentials(MakeCore(guard, this)), guard_(guard) {}
#else
  explicit RenewedCredentials(const Guard& guard) : guard_(guard) {}
#endif

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {
    TKV_CHECK(false && "the guard checks the callers");
  }

 private:
  static grpc_server_credentials* MakeCore(const Guard& guard, RenewedCredentials* self) {
    const auto request = guard.requires_certificates()
                             ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                             : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY;
    return grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(request, Fetch, self));
  }

  int AddPortToServer(const std::string& address, grpc_server* server) override {
    grpc_server_credentials* credentials = MakeCore(guard_, this);
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  // gRPC calls this before each handshake, one call at a time.
  static grpc_ssl_certificate_config_reload_status Fetch(
      void* self, grpc_ssl_server_certificate_config** config) {
    auto& credentials = *static_cast<RenewedCredentials*>(self);
    const TlsFiles files = credentials.guard_.tls().value();
    if (std::exchange(credentials.in_use_, files) == files) {
      return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    }
    const grpc_ssl_pem_key_cert_pair pair = {files.key.c_str(), files.certificate.c_str()};
    *config = grpc_ssl_server_certificate_config_create(files.ca.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const Guard& guard_;
  TlsFiles in_use_;
};

bool FilesContain(const TlsFiles& paths, const TlsFiles& contents) {
  const auto read = [](const std::string& path) {
    return ReadSmallFile(PosixFileSystem(), path).value_or("");
  };
  return TlsFiles{read(paths.ca), read(paths.certificate), read(paths.key)} == contents;
}

// Returns an error if others accept the certificate in `current`, but would refuse that in `next`.
absl::Status CheckRenewal(const TlsFiles& current, const TlsFiles& next, const std::string& path) {
  const int64_t date = SystemClock().UnixMillis() / 1000;
  for (const TlsSide side : {TlsSide::kServer, TlsSide::kClient}) {
    const absl::Status verdict = VerifyCertificate(next, side, date);
    if (verdict.ok() || !VerifyCertificate(current, side, date).ok()) continue;
    return InvalidArgument("the certificate in ", path, " ", MessageOf(verdict),
                           "; the earlier files stay in use");
  }
  return absl::OkStatus();
}

// Returns null if the system allows no copy. Outgoing connections then use the files themselves.
std::shared_ptr<TlsCopy> CopyOf(const TlsFiles& contents) {
  auto copy = TlsCopy::Create(contents);
  if (copy.ok()) return *std::move(copy);
  log::Warning("connections to other servers will use new certificates without a check",
               {{"error", copy.status()}});
  return nullptr;
}

// Parses names that are separated by commas.
AccessPolicy::Names ParseNames(const std::string& text) {
  AccessPolicy::Names names;
  std::istringstream list(text);
  for (std::string name; std::getline(list >> std::ws, name, ',');) {
    name.erase(name.find_last_not_of(' ') + 1);
    if (!name.empty()) names.insert(name);
  }
  return names;
}

Caller CallerOf(const grpc::CallbackServerContext& call, bool has_tls) {
  Caller caller;
  const auto field = call.client_metadata().find(kTokenField);
  if (field != call.client_metadata().end() && field->second.starts_with(kTokenPrefix)) {
    const grpc::string_ref token = field->second.substr(std::string_view(kTokenPrefix).size());
    caller.token.assign(token.data(), token.size());
  }
  if (!has_tls) return caller;
  const std::shared_ptr<const grpc::AuthContext> peer = call.auth_context();
  for (const char* property : {GRPC_X509_CN_PROPERTY_NAME, GRPC_PEER_DNS_PROPERTY_NAME}) {
    for (const grpc::string_ref& name : peer->FindPropertyValues(property)) {
      caller.names.emplace_back(name.data(), name.size());
    }
  }
  return caller;
}

// Returns whether the status port is meant only for this machine. A server in a container listens
// on all addresses even then, but tells its clients the loopback address.
bool HasLocalStatusPort(const ServerConfig& config) {
  const auto is = [](const std::string& text, bool (Address::*kind)() const) {
    const absl::StatusOr<Address> address = ParseAddress(text);
    return address.ok() && ((*address).*kind)();
  };
  return is(config.status_listen, &Address::IsLoopback) ||
         (is(config.listen, &Address::IsWildcard) && is(AddressOf(config), &Address::IsLoopback));
}

}  // namespace

absl::StatusOr<std::shared_ptr<Guard>> Guard::Open(const ServerConfig& config) {
  const ServerConfig::Security& settings = config.security;
  auto guard = std::make_shared<Guard>();
  guard->settings_ = settings;
  guard->checks_accounts_ = !settings.IdentifiesClients() && !config.insecure;
  guard->has_local_pages_ = settings.ca.empty() && HasLocalStatusPort(config);
  AccessPolicy::Options options = {.store_names = ParseNames(settings.store_names),
                                   .client_names = ParseNames(settings.client_names)};
  if (!settings.secret_file.empty()) {
    auto secret = ReadToken(settings.secret_file);
    if (!secret.ok()) return Annotate(secret.status(), "security.secret_file");
    options.secret = *std::move(secret);
  }
  {
    MutexLock lock(guard->mutex_);
    guard->policy_ = std::make_shared<AccessPolicy>(std::move(options));
  }
  TKV_RETURN_IF_ERROR(guard->ReadTls());
  TKV_RETURN_IF_ERROR(guard->ReadUsers());
  guard->role_of_everyone_ = guard->policy()->RoleOfEveryone();
  if (const std::optional<TlsFiles> contents = guard->tls()) guard->copy_ = CopyOf(*contents);
  const TlsFiles paths = guard->copy_ != nullptr ? guard->copy_->paths() : guard->TlsPaths();
  TKV_ASSIGN_OR_RETURN(guard->own_credentials_, Credentials::Load(paths, settings.secret_file));
  return guard;
}

bool Guard::HasCredentials(const grpc::CallbackServerContext& call) const {
  return HasCredentials(CallerOf(call, !settings_.ca.empty()));
}

absl::Status Guard::Check(const grpc::CallbackServerContext& call, Role needed) const {
  if (needed <= role_of_everyone_) return absl::OkStatus();
  return Check(CallerOf(call, !settings_.ca.empty()), needed);
}

absl::Status Guard::Check(const Caller& caller, Role needed) const {
  return needed <= role_of_everyone_ ? absl::OkStatus() : policy()->Check(caller, needed);
}

bool Guard::Reload() {
  const std::optional<TlsFiles> before = tls();
  absl::Status problem = ReadTls();
  problem.Update(ReadUsers());
  MutexLock lock(mutex_);
  if (!problem.ok() && problem != problem_) {
    log::Warning("a changed file of [security] is invalid", {{"error", problem}});
  }
  problem_ = problem;
  if (tls_ != before) log::Info("uses new certificates");
  return tls_ != before;
}

absl::Status Guard::problem() const {
  MutexLock lock(mutex_);
  return problem_;
}

std::optional<TlsFiles> Guard::tls() const {
  MutexLock lock(mutex_);
  return tls_;
}

std::shared_ptr<grpc::ServerCredentials> Guard::MakeServerCredentials() const {
  if (settings_.ca.empty()) return grpc::InsecureServerCredentials();
  return std::make_shared<RenewedCredentials>(*this);
}

std::shared_ptr<const AccessPolicy> Guard::policy() const {
  MutexLock lock(mutex_);
  return policy_;
}

absl::Status Guard::ReadTls() {
  if (settings_.ca.empty()) return absl::OkStatus();
  const Duration now = SystemClock().Now();
  if (now < next_expiry_check_ && FilesContain(TlsPaths(), tls().value())) return absl::OkStatus();
  auto contents = ReadTlsFiles(TlsPaths());
  if (!contents.ok()) return Annotate(contents.status(), "[security]");
  if (const std::optional<TlsFiles> current = tls(); current && *current != *contents) {
    TKV_RETURN_IF_ERROR(
        Annotate(CheckRenewal(*current, *contents, settings_.certificate), "[security]"));
    if (copy_ != nullptr) TKV_RETURN_IF_ERROR(copy_->Replace(*contents));
  }
  next_expiry_check_ = now + kExpiryCheckInterval;
  MutexLock lock(mutex_);
  tls_ = *std::move(contents);
  return absl::OkStatus();
}

absl::Status Guard::ReadUsers() {
  if (settings_.users_file.empty()) return absl::OkStatus();
  auto text = ReadSmallFile(PosixFileSystem(), settings_.users_file);
  if (!text.ok()) return Annotate(text.status(), "security.users_file");
  if (*text == users_text_) return absl::OkStatus();
  auto next = std::make_shared<AccessPolicy>(*policy());
  TKV_RETURN_IF_ERROR(Annotate(next->SetUsers(*text), settings_.users_file));
  if (users_text_) log::Info("uses new users", {{"file", settings_.users_file}});
  users_text_ = *std::move(text);
  MutexLock lock(mutex_);
  policy_ = std::move(next);
  return absl::OkStatus();
}

}  // namespace tinykv
