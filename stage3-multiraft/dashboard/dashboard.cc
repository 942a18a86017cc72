#include "stage3-multiraft/dashboard/dashboard.h"

#include <exception>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/embedded_file.h"
#include "common/env/coroutine.h"
#include "common/server/status_page.h"
#include "stage3-multiraft/dashboard/cluster_json.h"

namespace tinykv {

std::span<const EmbeddedFile> DashboardFiles();

namespace {

constexpr Duration kInterval = std::chrono::seconds(2);

// Returns the part of a path after the last `separator`.
std::string_view After(std::string_view path, char separator) {
  return path.substr(path.rfind(separator) + 1);
}

std::string TypeOf(std::string_view name) {
  static const std::map<std::string, std::string, std::less<>> kTypes = {
      {"html", "text/html; charset=utf-8"},
      {"css", "text/css; charset=utf-8"},
      {"js", "text/javascript; charset=utf-8"},
      {"svg", "image/svg+xml"}};
  return kTypes.find(After(name, '.'))->second;
}

// A store may send an address that is not valid UTF-8, but JSON must be.
std::string Dump(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
}

}  // namespace

// View is what the dashboard has seen at one moment.
struct Dashboard::View {
  Duration time{0};
  schedulerpb::GetMembersResponse members = {};
  raft::Term term = 0;
  Duration leads_for{0};
  std::optional<scheduler::ClusterSummary> cluster = {};  // only on the leader
};

Dashboard::Dashboard(StoreId self, scheduler::Scheduler& scheduler, Executor& actor,
                     const Clock& clock)
    : self_(self),
      scheduler_(scheduler),
      actor_(actor),
      clock_(clock),
      latest_(std::make_shared<View>()) {}

Dashboard::~Dashboard() = default;

void Dashboard::Start() {
  StartCoroutine(AsioExecutor(actor_), Work(), [](const std::exception_ptr& error) {
    if (error != nullptr) std::rethrow_exception(error);
  });
}

asio::awaitable<void> Dashboard::Work() {
  while (true) {
    std::shared_ptr<const View> view = co_await Look();
    {
      MutexLock lock(mutex_);
      if (view->cluster) history_.Add(*view->cluster, view->time);
      latest_ = std::move(view);
    }
    co_await SleepFor(actor_, kInterval);
  }
}

asio::awaitable<std::shared_ptr<const Dashboard::View>> Dashboard::Look() {
  const schedulerpb::GetMembersRequest request;
  auto members = co_await scheduler_.GetMembers(request);
  auto view = std::make_shared<View>();
  view->time = clock_.Now();
  if (members.ok()) view->members = *std::move(members);
  if (const auto& leadership = scheduler_.leadership(); leadership != nullptr) {
    view->term = leadership->term();
    view->leads_for = view->time - leadership->began();
    view->cluster = scheduler::Summarize(leadership->core(), view->time);
  }
  co_return view;
}

std::shared_ptr<const Dashboard::View> Dashboard::latest() {
  MutexLock lock(mutex_);
  return latest_;
}

std::vector<StatusPage> Dashboard::Pages() {
  std::vector<StatusPage> pages = {
      {"/cluster", "application/json", [this] { return ClusterPage(); }},
      {"/history", "application/json", [this] { return HistoryPage(); }},
      {"/server", "text/html; charset=utf-8", [] { return kStatusPage; }}};
  for (const EmbeddedFile& file : DashboardFiles()) {
    const std::string name(After(file.name, '/'));
    pages.push_back({.path = "/" + (name == "index.html" ? "" : name),
                     .content_type = TypeOf(name),
                     .content = [&file] { return std::string(file.content); }});
  }
  return pages;
}

std::string Dashboard::ClusterPage() {
  const std::shared_ptr<const View> view = latest();
  nlohmann::json page = {{"self", self_},
                         {"leader", view->members.leader().member_id()},
                         {"members", nlohmann::json::array()},
                         {"age", SecondsOf(clock_.Now() - view->time)}};
  for (const schedulerpb::Member& member : view->members.members()) {
    page["members"].push_back({{"id", member.member_id()}, {"url", member.client_urls(0)}});
  }
  if (view->cluster) {
    page["cluster"] = ToJson(*view->cluster, view->time);
    page["cluster"]["id"] = view->members.header().cluster_id();
    page["cluster"]["term"] = view->term;
    page["cluster"]["leads_seconds"] = SecondsOf(view->leads_for);
  }
  return Dump(page);
}

std::string Dashboard::HistoryPage() {
  MutexLock lock(mutex_);
  return Dump(history_.ToJson(clock_.Now()));
}

void Dashboard::Collect(MetricSink& sink) {
  const std::shared_ptr<const View> view = latest();
  sink.Gauge("tinykv_scheduler_leads", "1 if this member leads the scheduler, else 0.",
             view->cluster ? 1 : 0);
  sink.Counter("tinykv_scheduler_timestamps_total", "Timestamps that this member has given out.",
               static_cast<double>(scheduler_.timestamps_taken()));
  if (view->cluster) CollectClusterMetrics(*view->cluster, sink);
}

}  // namespace tinykv
