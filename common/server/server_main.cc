#include "common/server/server_main.h"

#include <atomic>
#include <cerrno>
#include <optional>
#include <string_view>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "common/base/log.h"
#include "common/base/replaceable.h"
#include "common/base/status.h"
#include "common/base/version.h"
#include "common/config/config.h"
#include "common/config/config_flags.h"
#include "common/env/clock.h"
#include "common/env/file_system.h"
#include "common/env/prepare_threads.h"
#include "common/security/certificate_watch.h"
#include "common/security/guard.h"
#include "common/server/crash_report.h"
#include "common/server/data_directory.h"
#include "common/server/descriptor_limit.h"
#include "common/server/library_logs.h"
#include "common/server/notify_systemd.h"
#include "common/server/output_queue.h"
#include "common/server/port.h"
#include "common/server/process_output.h"
#include "common/server/read_config.h"
#include "common/server/signals.h"

namespace tinykv {
namespace {

// The server checks its parts, and the free space of a full disk, at this interval.
constexpr Duration kLookInterval = std::chrono::seconds(1);

// While it waits for its address or for other servers, it looks and warns at these intervals.
constexpr Duration kWaitInterval = std::chrono::milliseconds(200);
constexpr Duration kWaitWarningInterval = std::chrono::seconds(10);

// The server warns if it may open fewer files. Thousands of clients and a large store need no more.
constexpr uint64_t kDescriptorsWanted = 10'000;

// Returns whether the server opens its parts again after a full disk. That needs a configured
// reserve, because otherwise the required free space is unknown.
bool Reopens(const ServerProgram& program, const ServerConfig& config) {
  return program.has_disk_space && config.raft.disk_reserve > 0;
}

// Returns whether a restart would only lead to the same error: the data is damaged, or the store
// was removed from its cluster.
bool NeedsOperator(const absl::Status& health) {
  return absl::IsDataLoss(health) || absl::IsFailedPrecondition(health);
}

absl::Status PauseStart() {
  return WaitForStopSignal(kWaitInterval) ? absl::CancelledError("stopped while it waited")
                                          : absl::OkStatus();
}

void CollectJobs(const Monitor& monitor, MetricSink& sink) {
  for (const Monitor::JobState& job : monitor.Jobs()) {
    const MetricSink::Labels labels = {{"name", std::string(job.name)}};
    sink.Counter("tinykv_job_failures_total", "Runs of a background job that have failed.",
                 static_cast<double>(job.failures), labels);
    sink.Gauge("tinykv_job_failing", "1 while a background job keeps failing; /status says why.",
               job.keeps_failing ? 1 : 0, labels);
  }
}

nlohmann::json FindingsOf(const Monitor& monitor) {
  nlohmann::json findings = nlohmann::json::array();
  for (const Monitor::Finding& one : monitor.Findings()) {
    findings.push_back({{one.is_note ? "note" : "problem", one.problem}, {"remedy", one.remedy}});
  }
  return findings;
}

void CollectLog(MetricSink& sink) {
  const OutputQueue* queue = LogQueue();
  sink.Counter("tinykv_log_dropped_lines_total",
               "Lines of the log that standard error has refused, or has not taken in time.",
               queue == nullptr ? 0 : static_cast<double>(queue->dropped_lines()));
}

std::vector<Monitor::Finding> CheckLogAndFiles(const Guard& guard) {
  std::vector<Monitor::Finding> findings;
  if (const OutputQueue* queue = LogQueue(); queue != nullptr && queue->IsStuck()) {
    findings.push_back({.problem = "cannot write its log",
                        .remedy = "check the program or the disk that takes its standard error",
                        .is_note = true});
  }
  if (const absl::Status problem = guard.problem(); !problem.ok()) {
    findings.push_back({.problem = Concat("cannot use a file: ", MessageOf(problem)),
                        .remedy = "correct it before the next restart"});
  }
  return findings;
}

// Process holds all parts of a running server. Open() starts them, and Stop() ends them in the
// opposite order.
class Process final : public RunningServer {
 public:
  Process(const ServerProgram& program, const ServerConfig& config,
          const std::shared_ptr<Guard>& guard, std::shared_ptr<StatusServer> status_server)
      : program_(program),
        config_(config),
        guard_(*guard),
        server_({.listen = config.listen,
                 .cluster_listen = config.cluster.listen,
                 .guard = guard,
                 .data_directory = config.data,
                 .message_bytes_max = config.limits.message_bytes,
                 .requests_in_flight_max = config.limits.requests_in_flight,
                 .buffer_bytes_max = config.limits.buffer_bytes,
                 .connections_max = config.limits.connections,
                 .idle_timeout = config.limits.idle_time,
                 .monitor = &monitor_,
                 .wait_for_others = std::bind_front(&Process::Wait, this, "READY=1")},
                metrics_, clock_),
        status_server_(std::move(status_server)) {
    monitor_.AddCheck([this] { return CheckLogAndFiles(guard_); });
    monitor_.AddCheck([this] { return certificates_.Findings(); });
  }

  // Waits until the machine has the addresses of the server, which may come late in a boot. The
  // probes answer as soon as they have theirs. Open() reports all other errors.
  absl::Status WaitForAddresses() {
    while (true) {
      StartStatusServer().IgnoreError();
      const absl::Status status = CheckPorts();
      if (!absl::IsNotFound(status)) break;
      TKV_RETURN_IF_ERROR(Wait("", "the server waits for its address", status));
    }
    // After a crash, a large store may need more than the usual timeout of a start. Ask for an
    // hour.
    Report("EXTEND_TIMEOUT_USEC=3600000000", "the server opens its data");
    return absl::OkStatus();
  }

  // Starts all parts. The caller must call Stop() even after an error.
  absl::Status Open() {
    descriptor_limit_ = RaiseDescriptorLimit();
    TKV_ASSIGN_OR_RETURN(data_lock_,
                         ClaimDataDirectory(FileSystemOf(config_), config_.data, program_.stage));
    // The directory may have existed before.
    if (config_.memory == nullptr && chmod(config_.data.c_str(), S_IRWXU) != 0) {
      log::Warning("other users may be able to read the data",
                   {{"error", ErrnoStatus("chmod", config_.data, errno)}});
    }
    LookAtCertificates();
    // A taken port must fail the start before the parts wait for other servers.
    TKV_RETURN_IF_ERROR(StartStatusServer());
    TKV_RETURN_IF_ERROR(CheckPorts());
    TKV_ASSIGN_OR_RETURN(parts_, program_.open(config_, server_, metrics_));
    status_server_->ShowPages([this] { return Status(); }, metrics_, parts_->Pages());
    TKV_RETURN_IF_ERROR(server_.Start());
    serving_.store(true);
    UpdateReadiness(parts_->Health());
    return absl::OkStatus();
  }

  absl::Status Health() override {
    absl::Status health = parts_->Health();
    UpdateReadiness(health);
    return health;
  }

  // Running requests need time too, so this takes only half of shutdown_patience.
  void HandOver() {
    status_server_->SetReady(false);
    NotifySystemd("STOPPING=1", "the server stops");
    parts_->HandOver(config_.shutdown_patience / 2);
  }

  absl::Status Stop() {
    serving_.store(false);
    status_server_->SetReady(false);
    server_.Shutdown(config_.shutdown_patience, [this] {
      if (parts_ != nullptr) parts_->GiveUp();
    });
    status_server_->HidePages("the server closes its data");
    return parts_ == nullptr ? absl::OkStatus() : parts_->Close();
  }

  // Serves until a stop signal arrives, and then returns OK. If the parts stop, returns their error
  // as soon as opening them again can help.
  absl::Status Serve() {
    while (!WaitForStopSignal(kLookInterval)) {
      TKV_RETURN_IF_ERROR(ReloadSecurity());
      absl::Status health = Health();
      server_.SetServing(health.ok());
      if (health.ok() || NeedsOperator(health)) continue;
      const bool may_wait = absl::IsResourceExhausted(health) && Reopens(program_, config_);
      if (!may_wait || program_.has_disk_space(config_)) return health;
    }
    return absl::OkStatus();
  }

  const std::string& address() const { return server_.address(); }
  const std::string& cluster_address() const { return server_.cluster_address(); }
  const std::string& status_address() const override { return status_server_->address(); }

  void LogServing() const {
    log::Info("serving", {{"program", program_.name},
                          {"version", kVersion},
                          {"address", server_.address()},
                          {"status_address", status_server_->address()},
                          {"data", config_.data},
                          {"pid", getpid()}});
    if (descriptor_limit_ >= kDescriptorsWanted) return;
    log::Warning("few files and connections may be open at once",
                 {{"limit", descriptor_limit_},
                  {"wanted", kDescriptorsWanted},
                  {"remedy", "raise the hard limit: ulimit -n, or LimitNOFILE in systemd"}});
  }

 private:
  void UpdateReadiness(const absl::Status& health) {
    status_server_->SetReady(health.ok() && parts_->IsReady() && HasDescriptorForConnection());
  }

  absl::Status StartStatusServer() {
    if (!status_server_->address().empty()) return absl::OkStatus();
    return status_server_->Start(config_.status_listen);
  }

  absl::Status CheckPorts() const {
    if (status_server_->address().empty()) TKV_RETURN_IF_ERROR(CheckPort(config_.status_listen));
    if (!config_.cluster.listen.empty()) TKV_RETURN_IF_ERROR(CheckPort(config_.cluster.listen));
    return CheckPort(config_.listen);
  }

  // Tells systemd and the status page what the server does instead of serving.
  void Report(std::string_view for_systemd, const std::string& activity) {
    NotifySystemd(for_systemd, activity);
    status_server_->HidePages(activity);
    next_warning_ = {};
  }

  // See WaitForOthers().
  absl::Status Wait(std::string_view for_systemd, std::string_view event, const absl::Status& why) {
    if (clock_.Now() >= next_warning_) {
      log::Warning(event, {{"error", why}});
      Report(for_systemd, Concat(event, ": ", MessageOf(why)));
      next_warning_ = clock_.Now() + kWaitWarningInterval;
    }
    TKV_RETURN_IF_ERROR(PauseStart());
    return ReloadSecurity();
  }

  absl::Status ReloadSecurity() {
    if (guard_.Reload()) TKV_RETURN_IF_ERROR(status_server_->Restart());
    LookAtCertificates();
    return absl::OkStatus();
  }

  void LookAtCertificates() {
    if (const std::optional<TlsFiles> files = guard_.tls()) certificates_.Look(*files);
  }

  nlohmann::json Status() {
    const std::chrono::duration<double> uptime = clock_.Now() - started_;
    nlohmann::json status = {{"serving", serving_.load()},
                             {"program", program_.name},
                             {"stage", program_.stage},
                             {"version", kVersion},
                             {"pid", getpid()},
                             {"data", config_.data},
                             {"uptime_seconds", uptime.count()}};
    if (!serving_.load()) return status;  // The address and the parts may be changing.
    status["address"] = server_.address();
    status["cluster_address"] = server_.cluster_address();
    status["security"] = {{"tls", guard_.tls().has_value()},
                          {"error", MessageOf(guard_.problem())}};
    status["status_address"] = status_server_->address();
    status["requests_in_flight"] = server_.requests_in_flight();
    const bool refuses_connections = !HasDescriptorForConnection();
    status["refuses_connections"] = refuses_connections;
    const absl::Status health = parts_->Health();
    status["serving"] = !refuses_connections && health.ok();
    status["ready"] = status_server_->is_ready();
    status["memory_bytes"] = config_.memory_bytes;
    status["error"] = MessageOf(health);
    status["findings"] = FindingsOf(monitor_);
    status.update(parts_->Status());
    return status;
  }

  const ServerProgram& program_;
  const ServerConfig& config_;
  Guard& guard_;
  Clock& clock_ = SystemClock();
  const Duration started_ = clock_.Now();
  Duration next_warning_{};
  uint64_t descriptor_limit_ = 0;
  std::atomic<bool> serving_{false};
  Metrics metrics_;
  CertificateWatch certificates_{clock_};
  const std::unique_ptr<Metrics::Registration> own_metrics_ =
      metrics_.AddCollector([this](MetricSink& sink) {
        CollectLog(sink);
        certificates_.Collect(sink);
      });
  Monitor monitor_{clock_};
  const std::unique_ptr<Metrics::Registration> job_metrics_ =
      metrics_.AddCollector([this](MetricSink& sink) { CollectJobs(monitor_, sink); });
  std::unique_ptr<FileLock> data_lock_;
  std::unique_ptr<StageParts> parts_;
  Server server_;
  const std::shared_ptr<StatusServer> status_server_;  // It stays when the server opens again.
};

// Prints why the program ends, and returns `exit_status`.
int Fail(const ServerProgram& program, const absl::Status& status, int exit_status) {
  PrintErrorLine(Concat(ShownName(program), ": ", MessageOf(status)));
  return exit_status;
}

// Prints the address for the process that started this one. Also stores it in `config`, so that the
// server uses the same port when it opens again.
void Announce(const Process& process, ServerConfig& config) {
  PrintLine(process.address());
  config.listen = process.address();
  config.cluster.listen = process.cluster_address();
  config.status_listen = process.status_address();
}

// End describes why the server stopped.
struct End {
  absl::Status status;
  bool was_told = false;  // stopped by a signal
};

End RunOnce(Process&& process, ServerConfig& config, bool& is_announced) {
  absl::Status status = process.WaitForAddresses();
  if (status.ok()) status = process.Open();
  const bool has_started = status.ok();
  if (has_started) {
    process.LogServing();
    if (!std::exchange(is_announced, true)) Announce(process, config);
    NotifySystemd("READY=1", "the server runs");
    status = process.Serve();
  }
  const bool was_told = has_started && status.ok();
  if (was_told) process.HandOver();
  const absl::Status stopped = process.Stop();
  // Report the first error.
  return {.status = status.ok() ? stopped : status, .was_told = was_told};
}

// Returns the exit status.
int RunUntilStopped(const ServerProgram& program, int argc, char** argv) {
  umask(S_IRWXG | S_IRWXO);  // Other users must not read the data.
  ServerConfig config = program.defaults;
  const auto action = ReadConfig(program, argc, argv, &config);
  if (!action.ok()) return Fail(program, action.status(), 2);
  if (*action != ProgramAction::kRun && *action != ProgramAction::kCheckConfig) return 0;
  const auto guard = Guard::Open(config);
  if (!guard.ok()) return Fail(program, guard.status(), 2);
  if (*action == ProgramAction::kCheckConfig) return 0;

  const auto status_server = std::make_shared<StatusServer>(*guard);
  bool is_announced = false;
  while (true) {
    const End end = RunOnce(Process(program, config, *guard, status_server), config, is_announced);
    if (end.status.ok() || absl::IsCancelled(end.status)) break;
    if (!end.was_told && absl::IsAborted(end.status)) {
      log::Info("the server opens again", {{"reason", end.status}});
      continue;
    }
    if (end.was_told || !Reopens(program, config) || !absl::IsResourceExhausted(end.status)) {
      return Fail(program, end.status, 1);
    }
    log::Warning("the disk is full or too many files are open; the server opens again when it can",
                 {{"error", end.status}});
    status_server->HidePages(std::string(MessageOf(end.status)));
    // If this is the first start, the usual timeout applies to it again.
    NotifySystemd("EXTEND_TIMEOUT_USEC=1", MessageOf(end.status));
    do {
      if (WaitForStopSignal(kLookInterval)) return 0;
    } while (!program.has_disk_space(config));
  }
  log::Info("stopped");
  return 0;
}

}  // namespace

int RunServer(const ServerProgram& program, int argc, char** argv) {
  PrepareProcess();
  const int exit_status = RunUntilStopped(program, argc, argv);
  FlushOutput();
  return exit_status;
}

TKV_REPLACEABLE void PrepareProcess() {
  BlockSignals();
  InstallCrashReport();
  StartOutputQueues();
  StartSignalThread();
  ForwardLibraryLogs();
  PrepareThreads();
}

absl::Status WaitForOthers(const Server& server, std::string_view event, const absl::Status& why) {
  if (const auto& wait = server.options().wait_for_others) return wait(event, why);
  log::Warning(event, {{"error", why}});
  return PauseStart();
}

absl::StatusOr<RunningServer*> RunningServer::Start(const ServerProgram& program,
                                                    const ServerConfig& config) {
  TKV_ASSIGN_OR_RETURN(const std::shared_ptr<Guard> guard, Guard::Open(config));
  auto process =
      std::make_unique<Process>(program, config, guard, std::make_shared<StatusServer>(guard));
  const absl::Status status = process->Open();
  if (status.ok()) return process.release();
  process->Stop().IgnoreError();  // The first error is more useful.
  return status;
}

}  // namespace tinykv
