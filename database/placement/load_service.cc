#include "database/placement/load_service.h"

#include <nlohmann/json.hpp>

#include "common/base/address.h"
#include "stage3-multiraft/server/call_runner.h"

namespace tinykv::load {
namespace {

constexpr char kFindPagePath[] = "/loadpb.Dashboard/FindPage";
constexpr Duration kFindPageTimeout = std::chrono::milliseconds(500);

// Returns the address of this member's status page, or "" if the system has chosen its port.
std::string PageAddressOf(const ServerConfig& config) {
  absl::StatusOr<Address> page = ParseAddress(config.status_listen);
  const absl::StatusOr<Address> own = ParseAddress(AddressOf(config));
  if (!page.ok() || !own.ok() || page->port == 0) return "";
  if (page->IsWildcard()) page->host = own->host;
  return page->ToString();
}

std::string JsonText(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

}  // namespace

LoadService::LoadService(const SchedulerHooks::Parts& parts, const ServerConfig& config,
                         Executor& actor, ranges::ClusterCaller& caller)
    : parts_(parts), actor_(actor), caller_(caller) {
  const auto report = [this](const loadpb::ReportRequest& request) { return Report(request); };
  parts.server.AddRpc({"/loadpb.Dashboard/Report", Role::kStore, CallKind::kUrgent,
                       parts.runner.Unary<loadpb::ReportRequest, loadpb::ReportResponse>(report)});
  loadpb::FindPageResponse page;
  page.set_address(PageAddressOf(config));
  parts.server.AddRpc({kFindPagePath, Role::kRead, CallKind::kUrgent, [page](UnaryCall& call) {
                         call.SetResponse(page);
                         call.Finish(absl::OkStatus());
                       }});
  AddPointLater();
}

std::vector<StatusPage> LoadService::Pages() {
  const char* const type = "application/json";
  return {{"/load", type, [this] { return JsonText(board_.Present(SystemClock().Now())); }},
          {"/load-history", type, [this] { return JsonText(board_.Past(SystemClock().Now())); }},
          {"/pages", type, [this] { return FindPages(); }}};
}

void LoadService::AddPointLater() {
  actor_.PostAfter(LoadBoard::kPointInterval, [this] {
    const auto& leadership = parts_.scheduler.leadership();
    leadership != nullptr ? board_.AddPoint(leadership->core(), leadership->now()) : board_.Clear();
    AddPointLater();
  });
}

scheduler::Answer<loadpb::ReportResponse> LoadService::Report(
    const loadpb::ReportRequest& request) {
  TKV_CO_RETURN_IF_ERROR(parts_.scheduler.CheckCluster(request.header()));
  const auto& leadership = parts_.scheduler.leadership();
  if (leadership == nullptr) co_return Unavailable("this scheduler is not the leader");
  TKV_CO_RETURN_IF_ERROR(
      board_.Note(leadership->core(), request.store_id(), request.load(), leadership->now()));
  co_return loadpb::ReportResponse();
}

// The members are asked only while a browser looks. So a page never leads to a member that is gone.
std::string LoadService::FindPages() {
  nlohmann::json pages = nlohmann::json::array();
  for (const auto& [id, address] : parts_.members()) {
    const loadpb::FindPageRequest request;
    loadpb::FindPageResponse page;
    const absl::Status status = WaitFor(
        InlineExecutor(), caller_.Send(address, kFindPagePath, request, page, kFindPageTimeout));
    if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
      pages.push_back({{"id", id}, {"address", nullptr}});
    } else if (status.ok() && ParseAddress(page.address()).ok()) {
      pages.push_back({{"id", id}, {"address", page.address()}});
    }
  }
  return JsonText(pages);
}

}  // namespace tinykv::load
