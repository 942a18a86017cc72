// RawKeyAccess is the RawAccess of the product. It runs the raw commands of stage 3 on a
// RawKeySpace. The mode of a request (kvrpcpb.RawMode) says whether it means those keys.
#include "stage4-txn/server/raw_access.h"

#include <algorithm>
#include <utility>

#include "common/env/coroutine.h"
#include "common/env/wait_for.h"
#include "common/storage/raw_records.h"
#include "stage3-multiraft/extras/raw/expiry_sweeper.h"
#include "stage3-multiraft/product/upgrades/format_level.h"
#include "stage4-txn/product/raw/raw_key_space.h"
#include "stage4-txn/product/raw/raw_page.h"
#include "stage4-txn/product/raw/raw_port_calls.h"

namespace tinykv {
namespace {

absl::Status NeedsRawMode() {
  return FailedPrecondition(
      "this cluster stores transactions, too, so a request for a raw key needs a newer client, or "
      "context.raw_mode = RawEncodedBounds");
}

template <typename Response>
RawCommands::Answer<Response> RefuseRaw(absl::Status error) {
  co_return error;
}

class RawKeyAccess final : public RawAccess {
 public:
  explicit RawKeyAccess(const Parts& parts)
      : shared_(parts.store.client_storage()),
        limits_(RawLimitsOf(parts.config.limits)),
        check_level_(std::bind_front(parts.check_level, care::kLevelOfRawKeys)),
        trusts_clock_(parts.trusts_clock),
        sweeper_(raw_, parts.store.engines().kv, parts.region_to_sweep, /*has_transactions=*/true,
                 parts.monitor) {
    sweeping_->Post([this, &sweeping = *sweeping_] { Sweep(sweeping); });
  }

  // The threads end before the members that their tasks use.
  ~RawKeyAccess() override {
    sweeping_.reset();
    ranges_.reset();
    waiting_.reset();
  }

  void Install(Server& server) override {
    TinyKvHandlers& installed = server.handlers();
    get_record_ = installed.raw_get;
    const auto scan_records = [this,
                               scan = installed.raw_scan](const kvrpcpb::RawScanRequest& request) {
      return request.cf() == kRawRecordsName ? Scan(request) : scan(request);
    };
    InstallRawCommands(server, commands_);
    installed.raw_scan = std::bind_front(&RawKeyAccess::Scan, this);
    FollowMode(installed.raw_scan, scan_records);
    FollowMode(installed.raw_get, std::bind_front(&RawKeyAccess::GetRecord, this));
    FollowMode(installed.raw_put);
    FollowMode(installed.raw_delete);
    FollowMode(installed.raw_put_with_ttl);
    FollowMode(installed.raw_get_key_ttl);
    FollowMode(installed.raw_compare_and_swap);
  }

  void AddTikvCalls(TikvService& service) override {
    AddRawPortCalls(service, commands_, *ranges_, check_level_);
  }

  void Close() override { sweeping_.reset(); }

 private:
  // Leaves only the requests for raw keys to `handler`. `records` gets those for the stored
  // records.
  template <typename Request, typename Response>
  void FollowMode(Handler<Request, Response>& handler,
                  std::type_identity_t<Handler<Request, Response>> records = nullptr) {
    handler = [this, keys = handler, records](const Request& request) {
      const kvrpcpb::RawMode mode = request.context().raw_mode();
      if (mode == kvrpcpb::RawRecords && records != nullptr) return records(request);
      absl::Status checked = CheckMode(mode);
      return checked.ok() ? keys(request) : RefuseRaw<Response>(std::move(checked));
    };
  }

  absl::Status CheckMode(kvrpcpb::RawMode mode) const {
    if (mode == kvrpcpb::RawRecords) return NeedsRawMode();
    // This comes first, so that no client changes its mode while an older store could ignore that.
    TKV_RETURN_IF_ERROR(check_level_());
    if (mode == kvrpcpb::RawEncodedBounds) return absl::OkStatus();
    return FailedPrecondition(kEncodedBoundsText);
  }

  // An older client may mean a raw key. It should not learn that this key is missing.
  RawCommands::Answer<kvrpcpb::RawGetResponse> GetRecord(const kvrpcpb::RawGetRequest& request) {
    TKV_CO_ASSIGN_OR_RETURN(auto record, co_await get_record_(request));
    if (!record.not_found()) co_return record;
    const auto raw = co_await commands_.handlers().RawGet(request);
    if (raw.ok() && !raw->not_found()) co_return NeedsRawMode();
    co_return record;
  }

  RawCommands::Answer<kvrpcpb::RawScanResponse> Scan(const kvrpcpb::RawScanRequest& request) {
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await shared_.Reader(request.context()));
    RawPageOptions options;
    options.now_ms = raw_.now_ms();
    options.bytes_max = std::min(options.bytes_max, limits_.scan_bytes_max);
    co_return ReadRawPage(*reader, request, options);
  }

  // Does not use sweeping_, because Close() clears it before this has ended.
  void Sweep(Executor& sweeping) {
    const Duration pause =
        trusts_clock_() ? WaitFor(InlineExecutor(), sweeper_.Step()) : std::chrono::seconds(1);
    sweeping.PostAfter(pause, [this, &sweeping] { Sweep(sweeping); });
  }

  Storage& shared_;
  const RawLimits limits_;
  const std::function<absl::Status()> check_level_;
  const std::function<bool()> trusts_clock_;
  Handler<kvrpcpb::RawGetRequest, kvrpcpb::RawGetResponse> get_record_;
  std::unique_ptr<Executor> waiting_ = MakeThreadExecutor({.name = "raw-commands"});
  std::unique_ptr<Executor> ranges_ = MakeThreadExecutor({.threads = 2, .name = "raw-ranges"});
  std::unique_ptr<Executor> sweeping_ = MakeThreadExecutor({.name = "expiry"});
  RawKeySpace space_{shared_};
  RawStorage raw_{space_, SystemClock(), *waiting_};
  RawCommands commands_{raw_, limits_, *ranges_};
  ExpirySweeper sweeper_;
};

}  // namespace

std::unique_ptr<RawAccess> RawAccess::Make(const Parts& parts) {
  return std::make_unique<RawKeyAccess>(parts);
}

}  // namespace tinykv
