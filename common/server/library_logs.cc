#include "common/server/library_logs.h"

#include <google/protobuf/stubs/common.h>

#include <mutex>
#include <string>

#include "common/base/log.h"
#include "common/base/log_limit.h"
#include "common/env/clock.h"

// Newer versions of both libraries write to Abseil's log.
#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include "absl/log/globals.h"
#include "absl/log/initialize.h"
#include "absl/log/log_sink.h"
#include "absl/log/log_sink_registry.h"
#else
#include <google/protobuf/stubs/logging.h>
#include <grpc/support/log.h>
#endif

namespace tinykv {
namespace {

void LogForGrpc(bool is_error, const std::string& message) {
  if (!is_error) return log::Debug("grpc", {{"message", message}});
  // Clients can cause errors as often as they like, for example with a wrong certificate.
  static log::LogLimit limit;
  limit.Warning(SystemClock().Now(), "grpc", {{"message", message}});
}

// Protobuf reports each malformed request as an error, so a client could fill the log.
void LogForProtobuf(bool is_fatal, const std::string& message) {
  log::Write(is_fatal ? log::Level::kError : log::Level::kDebug, "protobuf",
             {{"message", message}});
}

#if GOOGLE_PROTOBUF_VERSION >= 4022000
class LibrarySink final : public absl::LogSink {
 public:
  void Send(const absl::LogEntry& entry) override {
    const std::string message(entry.text_message());
    if (entry.source_filename().find("google/protobuf/") != std::string::npos) {
      return LogForProtobuf(entry.log_severity() == absl::LogSeverity::kFatal, message);
    }
    LogForGrpc(entry.log_severity() >= absl::LogSeverity::kError, message);
  }
};

void InstallLogHandlers() {
  absl::InitializeLog();
  absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
  absl::AddLogSink(new LibrarySink);  // gRPC's threads may log until the process ends.
}
#else
void InstallLogHandlers() {
  gpr_set_log_function([](gpr_log_func_args* args) {
    LogForGrpc(args->severity == GPR_LOG_SEVERITY_ERROR, args->message);
  });
  google::protobuf::SetLogHandler(
      [](google::protobuf::LogLevel level, const char*, int, const std::string& message) {
        LogForProtobuf(level == google::protobuf::LOGLEVEL_FATAL, message);
      });
}
#endif

}  // namespace

void ForwardLibraryLogs() {
  static std::once_flag once;
  std::call_once(once, InstallLogHandlers);
}

}  // namespace tinykv
