#include "database/tikv/raw_calls.h"

#include <functional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/unknown_result.h"
#include "database/tikv/tikv_service.h"

namespace tinykv {
namespace internal {

RawPairs WithOnlyRegionErrors(RawPairs answer) {
  absl::StatusOr<tikvpb::RawPairsResponse> result = co_await std::move(answer);
  if (result.ok()) co_return result;
  co_return NoticedError<tikvpb::RawPairsResponse>(result.status());
}

// After a region error, clients would repeat a swap that may be done, find its value, and report
// that they have not swapped.
RawCommands::Answer<kvextpb::RawCASResponse> SwapOnce(RawCommands& commands,
                                                      const kvextpb::RawCASRequest& request) {
  absl::StatusOr<kvextpb::RawCASResponse> result = co_await commands.CompareAndSwap(request);
  if (result.ok() || !MayTakeEffect(result.status())) co_return result;
  co_return Internal(MessageOf(result.status()));
}

}  // namespace internal

void InstallTikvRaw(Server& server, RawCommands& commands, const MoreTikvCalls& more) {
  TikvService service(server);
  ForEachTikvRawCall(commands, [&](const char* name, Role role, CallKind kind, auto handler) {
    service.Add(name, role, kind, std::move(handler));
  });
  if (more) more(service);
  std::move(service).Install(
      "this cluster stores raw keys; use a raw client, or start a cluster of stage 4 for "
      "transactions");
}

}  // namespace tinykv
