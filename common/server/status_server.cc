#include "common/server/status_server.h"

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <microhttpd.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "common/base/replaceable.h"
#include "common/base/status.h"
#include "common/security/accounts.h"
#include "common/security/guard.h"
#include "common/server/connection_acceptor.h"
#include "common/server/status_page.h"

namespace tinykv {
namespace {

// Each connection has a thread, so a slow client delays no other. One host cannot take all of them.
constexpr unsigned kConnectionsMax = 64;
constexpr unsigned kConnectionsPerHostMax = 32;
// The headers of a request must fit into this memory. Bodies are never read.
constexpr size_t kConnectionBytes = 32 << 10;
// The server closes a connection that makes no progress for this time.
constexpr unsigned kSilentSecondsMax = 5;

// Paths in requests and file names may contain invalid UTF-8, but JSON must not.
std::string ToText(const nlohmann::json& json) {
  return json.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

MHD_Result SendPage(MHD_Connection* connection, unsigned code, const std::string& type,
                    std::string body) {
  MHD_Response* response =
      MHD_create_response_from_buffer(body.size(), body.data(), MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, "Content-Type", type.c_str());
  MHD_add_response_header(response, "Connection", "close");
  // Data of clients may look like HTML. A browser must not guess that it is.
  MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
  // A browser also keeps the page away from the pages of other sites.
  MHD_add_response_header(response, "Cross-Origin-Resource-Policy", "same-origin");
  if (code == MHD_HTTP_UNAUTHORIZED) {
    MHD_add_response_header(response, "WWW-Authenticate", "Basic realm=\"TinyKV\"");
  }
  const MHD_Result result = MHD_queue_response(connection, code, response);
  MHD_destroy_response(response);
  return result;
}

// Returns the token of a request: a bearer token, or the password that a user has typed.
std::string TokenOf(MHD_Connection* connection) {
  const char* header = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, kTokenField);
  const std::string_view value = header != nullptr ? header : "";
  constexpr std::string_view kPrefix = kTokenPrefix;
  if (value.starts_with(kPrefix)) return std::string(value.substr(kPrefix.size()));
  char* password = nullptr;
  MHD_free(MHD_basic_auth_get_username_password(connection, &password));
  const std::unique_ptr<char, decltype(&MHD_free)> owned(password, MHD_free);
  return password != nullptr ? password : "";
}

// Returns the common name and the DNS names in a certificate, as gRPC does.
std::vector<std::string> NamesIn(const gnutls_datum_t& encoded) {
  std::vector<std::string> names;
  gnutls_x509_crt_t certificate = nullptr;
  if (gnutls_x509_crt_init(&certificate) != 0) return names;
  if (gnutls_x509_crt_import(certificate, &encoded, GNUTLS_X509_FMT_DER) == 0) {
    std::array<char, 256> name;
    size_t size = name.size();
    if (gnutls_x509_crt_get_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name.data(),
                                      &size) == 0) {
      names.emplace_back(name.data(), size);
    }
    for (unsigned index = 0;; ++index) {
      size = name.size();
      const int type =
          gnutls_x509_crt_get_subject_alt_name(certificate, index, name.data(), &size, nullptr);
      if (type < 0) break;
      if (type == GNUTLS_SAN_DNSNAME) names.emplace_back(name.data(), size);
    }
  }
  gnutls_x509_crt_deinit(certificate);
  return names;
}

// Checks that a request does not come from a page of another site. Such a site can make its own
// name lead to the loopback address, but the browser then sends this name. The port may be any,
// because a container or SSH may forward it.
absl::Status CheckHostName(MHD_Connection* connection) {
  const char* header = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
  if (header == nullptr) return absl::OkStatus();  // Browsers always send one.
  const std::string text = absl::AsciiStrToLower(header);
  const bool is_ipv6 = text.starts_with('[');
  const std::string host =
      is_ipv6 ? text.substr(1, text.find(']') - 1) : text.substr(0, text.find(':'));
  in6_addr number = {};
  if (host == "localhost" || inet_pton(is_ipv6 ? AF_INET6 : AF_INET, host.c_str(), &number) == 1) {
    return absl::OkStatus();
  }
  return MakeStatus(absl::StatusCode::kPermissionDenied,
                    "this server does not answer to that host name; use localhost or an IP "
                    "address in the URL");
}

// Checks the role of a caller, and where it is if it has no credentials.
absl::Status CheckReader(const Guard& guard, const Caller& caller, MHD_Connection* connection) {
  TKV_RETURN_IF_ERROR(guard.Check(caller, Role::kRead));
  if (guard.HasCredentials(caller)) return absl::OkStatus();
  if (guard.has_local_pages()) TKV_RETURN_IF_ERROR(CheckHostName(connection));
  if (!guard.checks_accounts()) return absl::OkStatus();
  const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
  return CheckAccount(info != nullptr ? info->connect_fd : -1);
}

// Checks the certificate and the token of a request. The library asks clients for a certificate,
// but does not verify it.
absl::Status CheckCaller(const Guard& guard, MHD_Connection* connection) {
  Caller caller = {.token = TokenOf(connection)};
  const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
  const auto session = static_cast<gnutls_session_t>(info != nullptr ? info->tls_session : nullptr);
  if (session == nullptr) return CheckReader(guard, caller, connection);
  unsigned count = 0;
  const gnutls_datum_t* chain = gnutls_certificate_get_peers(session, &count);
  unsigned faults = 0;
  if (chain != nullptr && gnutls_certificate_verify_peers2(session, &faults) == 0 && faults == 0) {
    caller.names = NamesIn(chain[0]);
  } else if (chain != nullptr || guard.requires_certificates()) {
    return MakeStatus(absl::StatusCode::kPermissionDenied,
                      "the client needs a valid certificate that the server's CA has signed");
  }
  return CheckReader(guard, caller, connection);
}

}  // namespace

struct StatusServer::State {
  MHD_Result Answer(MHD_Connection* connection, std::string_view method, const char* path) const {
    const bool is_read = method == "GET" || method == "HEAD";
    if (const std::string_view page = path; is_read && (page == "/livez" || page == "/readyz")) {
      const bool is_ok = page == "/livez" || is_ready;
      return SendPage(connection, is_ok ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE, "text/plain",
                      is_ok ? "ok\n" : "not ready\n");
    }
    if (const absl::Status admitted = CheckCaller(*guard, connection); !admitted.ok()) {
      const unsigned code =
          absl::IsUnauthenticated(admitted) ? MHD_HTTP_UNAUTHORIZED : MHD_HTTP_FORBIDDEN;
      return SendPage(connection, code, "application/json",
                      ToText({{"error", MessageOf(admitted)}, {"status", code}}));
    }
    std::unique_lock turn(turn_mutex);
    const std::shared_lock lock(pages_mutex);
    turn.unlock();
    if (pages.empty()) {
      const unsigned code = MHD_HTTP_SERVICE_UNAVAILABLE;
      return SendPage(connection, code, "application/json",
                      ToText({{"serving", false}, {"error", why_hidden}, {"status", code}}));
    }
    const auto found = pages.find(path);
    if (found != pages.end() && is_read) {
      return SendPage(connection, MHD_HTTP_OK, found->second.content_type, found->second.content());
    }
    nlohmann::json answer = {{"error", Concat(method, " ", path, " is not served here")},
                             {"status", MHD_HTTP_NOT_FOUND}};
    for (const auto& [served, page] : pages) answer["served"].push_back(served);
    return SendPage(connection, MHD_HTTP_NOT_FOUND, "application/json", ToText(answer));
  }

  // The library calls this function as soon as it has the headers of a request.
  static MHD_Result OnRequest(void* state, MHD_Connection* connection, const char* path,
                              const char* method, const char*, const char*, size_t*, void**) {
    try {
      return static_cast<const State*>(state)->Answer(connection, method, path);
    } catch (const std::exception& error) {
      return SendPage(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, "text/plain", error.what());
    }
  }

  // Starts to serve on a copy of `socket`. Returns null after an error.
  MHD_Daemon* StartDaemon(int socket) {
    std::vector<MHD_OptionItem> options = {
        {MHD_OPTION_LISTEN_SOCKET, dup(socket), nullptr},
        {MHD_OPTION_CONNECTION_LIMIT, kConnectionsMax, nullptr},
        {MHD_OPTION_PER_IP_CONNECTION_LIMIT, kConnectionsPerHostMax, nullptr},
        {MHD_OPTION_CONNECTION_MEMORY_LIMIT, kConnectionBytes, nullptr},
        {MHD_OPTION_CONNECTION_TIMEOUT, kSilentSecondsMax, nullptr}};
    if (options.front().value < 0) return nullptr;
    unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC;
    char versions[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2";
    if (tls) {
      flags |= MHD_USE_TLS;
      options.insert(options.end(), {{MHD_OPTION_HTTPS_MEM_TRUST, 0, tls->ca.data()},
                                     {MHD_OPTION_HTTPS_MEM_CERT, 0, tls->certificate.data()},
                                     {MHD_OPTION_HTTPS_MEM_KEY, 0, tls->key.data()},
                                     {MHD_OPTION_HTTPS_PRIORITIES, 0, versions}});
    }
    options.push_back({MHD_OPTION_END, 0, nullptr});
    return MHD_start_daemon(flags, 0, nullptr, nullptr, &State::OnRequest, this, MHD_OPTION_ARRAY,
                            options.data(), MHD_OPTION_END);
  }

  void StopDaemons() {
    for (MHD_Daemon* daemon : std::exchange(daemons, {})) MHD_stop_daemon(daemon);
  }

  std::shared_ptr<const Guard> guard;
  std::atomic<bool> is_ready = false;
  mutable std::mutex turn_mutex;          // keeps new readers from passing a writer of pages_mutex
  mutable std::shared_mutex pages_mutex;  // guards the next two members
  std::map<std::string, StatusPage> pages;
  std::string why_hidden = "the server starts";
  std::string address;
  std::vector<int> sockets;          // one for each IP address; they stay open during a restart
  std::optional<TlsFiles> tls;       // what the daemons use
  std::vector<MHD_Daemon*> daemons;  // one for each socket
};

StatusServer::StatusServer(const std::function<nlohmann::json()>& status, const Metrics& metrics,
                           std::shared_ptr<const Guard> guard)
    : StatusServer(std::move(guard)) {
  ShowPages(status, metrics, {});
}

StatusServer::StatusServer(std::shared_ptr<const Guard> guard) : state_(std::make_unique<State>()) {
  state_->guard = guard != nullptr ? std::move(guard) : std::make_shared<Guard>();
}

StatusServer::~StatusServer() { Stop(); }

void StatusServer::ShowPages(const std::function<nlohmann::json()>& status, const Metrics& metrics,
                             std::vector<StatusPage> more) {
  more.insert(more.begin(),
              {{"/", "text/html; charset=utf-8", [] { return kStatusPage; }},
               {"/status", "application/json", [status] { return ToText(status()); }},
               {"/metrics", "text/plain; version=0.0.4", [&metrics] { return metrics.Text(); }}});
  AddPages(std::move(more));
}

void StatusServer::HidePages(std::string reason) {
  const std::lock_guard turn(state_->turn_mutex);
  const std::lock_guard lock(state_->pages_mutex);
  state_->pages.clear();
  state_->why_hidden = std::move(reason);
}

TKV_REPLACEABLE void StatusServer::SetReady(bool is_ready) { state_->is_ready = is_ready; }

bool StatusServer::is_ready() const { return state_->is_ready; }

void StatusServer::AddPages(std::vector<StatusPage> pages) {
  const std::lock_guard turn(state_->turn_mutex);
  const std::lock_guard lock(state_->pages_mutex);
  for (StatusPage& page : pages) {
    std::string path = page.path;
    state_->pages.insert_or_assign(std::move(path), std::move(page));
  }
}

TKV_REPLACEABLE absl::Status StatusServer::Start(const std::string& listen) {
  TKV_ASSIGN_OR_RETURN(Address address, ParseAddress(listen));
  TKV_ASSIGN_OR_RETURN(const auto acceptor, ConnectionAcceptor::Listen(address));
  address.port = acceptor->port();
  state_->address = address.ToString();
  state_->sockets = acceptor->ReleaseSockets();
  absl::Status status = Restart();
  if (status.ok()) return status;
  Stop();
  state_->address.clear();
  return status;
}

absl::Status StatusServer::Restart() {
  state_->StopDaemons();
  state_->tls = state_->guard->tls();
  for (const int socket : state_->sockets) {
    MHD_Daemon* daemon = state_->StartDaemon(socket);
    if (daemon == nullptr) return Unavailable("cannot start the status page on ", state_->address);
    state_->daemons.push_back(daemon);
  }
  return absl::OkStatus();
}

const std::string& StatusServer::address() const { return state_->address; }

void StatusServer::Stop() {
  state_->StopDaemons();
  for (const int socket : std::exchange(state_->sockets, {})) close(socket);
}

}  // namespace tinykv
