#include "stage3-multiraft/extras/tikv/raw_calls.h"

#include <functional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "common/storage/unknown_result.h"
#include "stage3-multiraft/extras/tikv/tikv_service.h"

namespace tinykv {
namespace {

using Pairs = RawCommands::Answer<tikvpb::RawPairsResponse>;

Pairs WithOnlyRegionErrors(Pairs answer) {
  absl::StatusOr<tikvpb::RawPairsResponse> result = co_await std::move(answer);
  if (result.ok()) co_return result;
  co_return NoticedError<tikvpb::RawPairsResponse>(result.status());
}

template <typename Request>
Handler<Request, tikvpb::RawPairsResponse> PairsHandler(
    RawCommands& commands, Pairs (RawCommands::*method)(const Request&)) {
  return [&commands, method](const Request& request) {
    return WithOnlyRegionErrors((commands.*method)(request));
  };
}

// After a region error, clients would repeat a swap that may be done, find its value, and report
// that they have not swapped.
RawCommands::Answer<kvextpb::RawCASResponse> SwapOnce(RawCommands& commands,
                                                      const kvextpb::RawCASRequest& request) {
  absl::StatusOr<kvextpb::RawCASResponse> result = co_await commands.CompareAndSwap(request);
  if (result.ok() || !MayTakeEffect(result.status())) co_return result;
  co_return Internal(MessageOf(result.status()));
}

}  // namespace

void InstallTikvRaw(Server& server, RawCommands& commands) {
  const TinyKvHandlers& same = server.handlers();
  TikvService service(server);
  using enum Role;
  service.Add("RawGet", kRead, same.raw_get);
  service.Add("RawGetKeyTTL", kRead, same.raw_get_key_ttl);
  service.Add("RawBatchGet", kRead, PairsHandler(commands, &RawCommands::BatchGet));
  service.Add("RawScan", kRead, PairsHandler(commands, &RawCommands::Scan));
  service.Add("RawBatchScan", kRead, PairsHandler(commands, &RawCommands::BatchScan));
  service.Add("RawChecksum", kRead, commands, &RawCommands::Checksum);
  service.Add("RawPut", kWrite, same.raw_put_with_ttl);
  service.Add("RawDelete", kWrite, same.raw_delete);
  service.Add("RawCompareAndSwap", kWrite,
              Handler<kvextpb::RawCASRequest, kvextpb::RawCASResponse>(
                  std::bind_front(SwapOnce, std::ref(commands))));
  service.Add("RawBatchPut", kWrite, commands, &RawCommands::BatchPut);
  service.Add("RawBatchDelete", kWrite, commands, &RawCommands::BatchDelete);
  service.Add("RawDeleteRange", kWrite, commands, &RawCommands::DeleteRange);
  std::move(service).Install(
      "this cluster stores raw keys; use a raw client, or start a cluster of stage 4 for "
      "transactions");
}

}  // namespace tinykv
