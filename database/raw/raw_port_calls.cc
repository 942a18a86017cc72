#include "database/raw/raw_port_calls.h"

#include <string>
#include <type_traits>
#include <utility>

#include "database/tikv/raw_calls.h"
#include "database/tikv/raw_port_mark.h"

namespace tinykv {
namespace {

using LevelCheck = std::function<absl::Status()>;

// Clients put the regions of this error into their caches.
absl::Status WithPlainBounds(const absl::Status& status) {
  std::optional<errorpb::Error> error = RegionErrorOf(status);
  if (!error || !error->has_epoch_not_match()) return status;
  for (metapb::Region& region : *error->mutable_epoch_not_match()->mutable_current_regions()) {
    ConvertForRawPort(region);
  }
  return RegionErrorStatus(*error);
}

absl::Status AdmitRawClient(const kvrpcpb::Context& context, const LevelCheck& check) {
  if (IsFromRawPort(context)) return check();
  return FailedPrecondition(
      "this cluster stores transactions, too, so a raw client must use the scheduler's raw port, "
      "such as 2380 instead of 2379 (see scheduler.raw_port_offset)");
}

template <typename Response>
absl::StatusOr<Response> RefusalOfRawClient(const absl::Status& error) {
  if constexpr (std::is_same_v<Response, tikvpb::RawPairsResponse>) {
    if (RegionErrorOf(error)) return error;
    // Some clients ignore the region error, and must not take it for an empty result. The scans of
    // PyPI's tikv-client also ignore the error of a pair, so its value has the reason, too.
    Response response;
    SetError(response, NoticedError<Response>(error));
    kvrpcpb::KvPair& pair = *response.add_pairs();
    pair.set_value(std::string(MessageOf(error)));
    pair.mutable_error()->set_abort(pair.value());
    return response;
  } else {
    return error;
  }
}

template <typename Request, typename Response>
RawCommands::Answer<Response> ServeRawClient(const Handler<Request, Response>& handler,
                                             const LevelCheck& check, const Request& request) {
  const absl::Status admitted = AdmitRawClient(request.context(), check);
  if (!admitted.ok()) co_return RefusalOfRawClient<Response>(admitted);
  absl::StatusOr<Response> result = co_await handler(request);
  if (result.ok()) co_return result;
  co_return WithPlainBounds(result.status());
}

}  // namespace

void AddRawPortCalls(TikvService& service, RawCommands& commands, const LevelCheck& check) {
  service.AcceptRawPort();
  ForEachTikvRawCall(
      commands, [&]<typename Request, typename Response>(const char* name, Role role, CallKind kind,
                                                         Handler<Request, Response> handler) {
        service.Add<Request, Response>(name, role, kind, [handler, &check](const Request& request) {
          return ServeRawClient(handler, check, request);
        });
      });
}

}  // namespace tinykv
