#include "clients/ctl/session.h"

#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/status.h"
#include "common/client/connection.h"
#include "common/client/raw_status.h"
#include "common/client/tls_failure.h"
#include "common/storage/region_error.h"

namespace tinykv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// Returns the state of the cluster that has led to `error`, or "".
std::string CauseOf(Session& session, const absl::Status& error) {
  if (session.explain == nullptr) return "";
  if (IsDiskFull(error)) return "a disk is full; tinykv-ctl doctor says what to do";
  if (!absl::IsUnavailable(error) && !absl::IsDeadlineExceeded(error)) return "";
  std::string cause;
  session.deadline.RunFor(std::chrono::seconds(2), [&] { cause = session.explain(session); });
  return cause;
}

}  // namespace

std::string AdviceOnTls(const absl::Status& error) {
  switch (TlsFailureOf(error)) {
    case TlsFailure::kWrongName:
      return "the server's certificate does not name this address. Use an address that it names, "
             "or give the server a certificate for this one";
    case TlsFailure::kServerHasNoTls:
      return "the server does not use TLS. Leave out the flags --tls-*, and unset the variables "
             "TINYKV_TLS_*";
    case TlsFailure::kSuspected:
      return "the server closes the connection. If it uses TLS, give --tls-ca, --tls-certificate "
             "and --tls-key with files that it accepts, or set their variables, as admin.env does";
    case TlsFailure::kNone:
      break;
  }
  return "";
}

uint64_t Session::LimitOf(std::optional<uint64_t> limit) const {
  constexpr uint64_t kTerminalRows = 100;
  const uint64_t rows = limit.value_or(shortens_lists ? kTerminalRows : 0);
  return rows == 0 ? UINT64_MAX : rows;
}

void Session::NoteMore() {
  if (!json) err << "there are more; --limit 0 lists all\n";
}

absl::StatusOr<bool> Session::HasTransactions() {
  if (has_transactions) return *has_transactions;
  TKV_ASSIGN_OR_RETURN(const auto connection, Connection::Open(options));
  const auto answer =
      connection->Call(&Connection::Rpcs::StoreStatus, kvrpcpb::StoreStatusRequest());
  // The server of stage 1 has no status, and no transactions.
  if (!absl::IsUnimplemented(answer.status())) TKV_RETURN_IF_ERROR(RawStatusOf(answer));
  has_transactions = answer.ok() && answer->has_transactions();
  return *has_transactions;
}

void Session::PrintJson(const Json& object) {
  out << object.dump(-1, ' ', false, Json::error_handler_t::replace) << '\n';
}

ExitCode Session::Report(const absl::Status& status, const char* kind, uint64_t id,
                         std::string_view text) {
  if (!status.ok()) return Fail(status);
  if (json) {
    PrintJson({{kind, id}, {"ok", true}});
  } else {
    out << text << '\n';
  }
  return ExitCode::kOk;
}

ExitCode Session::Fail(const absl::Status& status) { return Fail(status, Json::object()); }

ExitCode Session::Fail(const absl::Status& status, Json details) {
  if (json) {
    details["error"] = std::string(MessageOf(status));
    details["code"] = absl::StatusCodeToString(status.code());
    PrintJson(details);
  } else {
    std::string cause = CauseOf(*this, status);
    if (cause.empty()) cause = AdviceOnTls(status);
    if (!cause.empty()) err << "tinykv-ctl: " << cause << '\n';
    err << "tinykv-ctl: " << MessageOf(status) << '\n';
  }
  return ExitCode::kError;
}

}  // namespace tinykv::ctl
