#include "common/server/status_server.h"

#include <map>
#include <string_view>
#include <utility>

#include <microhttpd.h>
#include <nlohmann/json.hpp>

#include "common/base/status.h"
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

MHD_Result Respond(MHD_Connection* connection, unsigned code, const std::string& type,
                   std::string body) {
  MHD_Response* response =
      MHD_create_response_from_buffer(body.size(), body.data(), MHD_RESPMEM_MUST_COPY);
  if (response == nullptr) return MHD_NO;
  MHD_add_response_header(response, "Content-Type", type.c_str());
  MHD_add_response_header(response, "Connection", "close");
  // Data of clients may look like HTML. A browser must not guess that it is.
  MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
  const MHD_Result result = MHD_queue_response(connection, code, response);
  MHD_destroy_response(response);
  return result;
}

}  // namespace

struct StatusServer::State {
  MHD_Result Answer(MHD_Connection* connection, std::string_view method, const char* path) const {
    const auto found = pages.find(path);
    if (found != pages.end() && (method == "GET" || method == "HEAD")) {
      return Respond(connection, MHD_HTTP_OK, found->second.content_type, found->second.content());
    }
    nlohmann::json answer = {{"error", Concat(method, " ", path, " is not served here")},
                             {"status", MHD_HTTP_NOT_FOUND}};
    for (const auto& [served, page] : pages) answer["served"].push_back(served);
    return Respond(connection, MHD_HTTP_NOT_FOUND, "application/json", ToText(answer));
  }

  // The library calls this function as soon as it has the headers of a request.
  static MHD_Result OnRequest(void* state, MHD_Connection* connection, const char* path,
                              const char* method, const char*, const char*, size_t*, void**) {
    try {
      return static_cast<const State*>(state)->Answer(connection, method, path);
    } catch (const std::exception& error) {
      return Respond(connection, MHD_HTTP_INTERNAL_SERVER_ERROR, "text/plain", error.what());
    }
  }

  std::map<std::string, StatusPage> pages;
  std::string address;
  std::vector<MHD_Daemon*> daemons;  // one for each IP address
};

StatusServer::StatusServer(const std::function<nlohmann::json()>& status, const Metrics& metrics)
    : state_(std::make_unique<State>()) {
  AddPages({{"/", "text/html; charset=utf-8", [] { return kStatusPage; }},
            {"/status", "application/json", [status] { return ToText(status()); }},
            {"/metrics", "text/plain; version=0.0.4", [&metrics] { return metrics.Text(); }}});
}

StatusServer::~StatusServer() { Stop(); }

void StatusServer::AddPages(std::vector<StatusPage> pages) {
  for (StatusPage& page : pages) {
    std::string path = page.path;
    state_->pages.insert_or_assign(std::move(path), std::move(page));
  }
}

absl::Status StatusServer::Start(const std::string& listen) {
  TKV_ASSIGN_OR_RETURN(Address address, ParseAddress(listen));
  TKV_ASSIGN_OR_RETURN(const auto acceptor, ConnectionAcceptor::Listen(address));
  address.port = acceptor->port();
  state_->address = address.ToString();
  constexpr unsigned kFlags =
      MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC;
  for (const int socket : acceptor->ReleaseSockets()) {
    MHD_Daemon* daemon =
        MHD_start_daemon(kFlags, 0, nullptr, nullptr, &State::OnRequest, state_.get(),  //
                         MHD_OPTION_LISTEN_SOCKET, socket,                              //
                         MHD_OPTION_CONNECTION_LIMIT, kConnectionsMax,                  //
                         MHD_OPTION_PER_IP_CONNECTION_LIMIT, kConnectionsPerHostMax,    //
                         MHD_OPTION_CONNECTION_MEMORY_LIMIT, kConnectionBytes,          //
                         MHD_OPTION_CONNECTION_TIMEOUT, kSilentSecondsMax, MHD_OPTION_END);
    if (daemon == nullptr) return Unavailable("cannot start the status page on ", state_->address);
    state_->daemons.push_back(daemon);
  }
  return absl::OkStatus();
}

const std::string& StatusServer::address() const { return state_->address; }

void StatusServer::Stop() {
  for (MHD_Daemon* daemon : std::exchange(state_->daemons, {})) MHD_stop_daemon(daemon);
}

}  // namespace tinykv
