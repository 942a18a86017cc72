// RawKeysOfStore is the RawAccess of the database. It runs the raw commands of stage 3 on a
// RawKeySpace. The mode of a request (kvrpcpb.RawMode) says whether it means those keys.
#include "database/raw/raw_key_access.h"

#include <algorithm>
#include <utility>

#include "common/base/limit.h"
#include "common/server/error_response.h"
#include "common/storage/raw_records.h"
#include "database/raw/raw_key_space.h"
#include "database/raw/raw_page.h"
#include "database/raw/raw_port_calls.h"
#include "database/upgrades/format_level.h"
#include "stage3-multiraft/extras/raw/expiry_sweeper.h"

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

class RawKeysOfStore final : public RawKeyAccess {
 public:
  explicit RawKeysOfStore(const Parts& parts)
      : RawKeyAccess(parts),
        shared_(parts.store.client_storage()),
        limits_(RawLimitsOf(parts.config.limits)),
        check_level_(std::bind_front(parts.check_level, control::kLevelOfRawKeys)),
        raw_(space_, parts.date, *waiting_),
        commands_(raw_, limits_, parts.pool),
        sweeper_(raw_, parts.store.engines().kv, parts.region_to_sweep, /*has_transactions=*/true,
                 parts.monitor) {
    sweeper_.RunOn(*sweeping_, parts.trusts_clock);
    if (parts.watch != nullptr) watched_ = parts.watch("raw-commands", *waiting_);
  }

  // The threads end before the members that their tasks use.
  ~RawKeysOfStore() override {
    watched_.reset();
    sweeping_.reset();
    waiting_.reset();
  }

  void AddTinyKvCalls(TinyKvHandlers& table) override {
    const auto scan_records = [this](const kvrpcpb::RawScanRequest& request) {
      return request.cf() == kRawRecordsName ? Scan(request) : records().RawScan(request);
    };
    RawHandlers* const keys = &commands_.handlers();
    AddByMode(table.raw_get, std::bind_front(&RawHandlers::RawGet, keys),
              std::bind_front(&RawHandlers::RawGet, &records()));
    AddByMode(table.raw_scan, std::bind_front(&RawKeysOfStore::Scan, this), scan_records);
    AddByMode(table.raw_put, std::bind_front(&RawHandlers::CheckAndRawPut, keys));
    AddByMode(table.raw_delete, std::bind_front(&RawHandlers::RawDelete, keys));
    AddByMode(table.raw_put_with_ttl, std::bind_front(&RawCommands::Put, &commands_));
    AddByMode(table.raw_get_key_ttl, std::bind_front(&RawCommands::GetKeyTtl, &commands_));
    AddByMode(table.raw_compare_and_swap,
              std::bind_front(&RawCommands::CompareAndSwap, &commands_));
  }

  void AddTikvCalls(TikvService& service) override {
    AddRawPortCalls(service, commands_, check_level_);
  }

  void Close() override { sweeping_.reset(); }

 private:
  // `keys` gets the requests for raw keys, and `stored` those for the stored records.
  template <typename Request, typename Response>
  void AddByMode(Handler<Request, Response>& call,
                 std::type_identity_t<Handler<Request, Response>> keys,
                 std::type_identity_t<Handler<Request, Response>> stored = nullptr) {
    SetOnce(call,
            [this, keys = std::move(keys), stored = std::move(stored)](const Request& request) {
              const kvrpcpb::RawMode mode = request.context().raw_mode();
              if (mode == kvrpcpb::RawRecords && stored != nullptr) return stored(request);
              absl::Status checked = CheckMode(mode);
              return checked.ok() ? keys(request) : RefuseRaw<Response>(std::move(checked));
            });
  }

  absl::Status CheckMode(kvrpcpb::RawMode mode) const {
    if (mode == kvrpcpb::RawRecords) return NeedsRawMode();
    // This comes first, so that no client changes its mode while an older store could ignore that.
    TKV_RETURN_IF_ERROR(check_level_());
    if (mode == kvrpcpb::RawEncodedBounds) return absl::OkStatus();
    return EncodedBoundsError();
  }

  RawCommands::Answer<kvrpcpb::RawScanResponse> Scan(const kvrpcpb::RawScanRequest& request) {
    TKV_CO_ASSIGN_OR_RETURN(const auto reader, co_await shared_.Reader(request.context()));
    RawPageOptions options;
    options.now_ms = raw_.now_ms();
    options.bytes_max = std::min(LimitOf("bytes of a raw page", options.bytes_max, 8 << 10),
                                 limits_.scan_bytes_max);
    co_return ReadRawPage(*reader, request, options);
  }

  Storage& shared_;
  const RawLimits limits_;
  const std::function<absl::Status()> check_level_;
  std::unique_ptr<Executor> waiting_ = MakeThreadExecutor({.name = "raw-commands"});
  std::unique_ptr<Executor> sweeping_ = MakeThreadExecutor({.name = "expiry"});
  RawKeySpace space_{shared_};
  RawStorage raw_;
  RawCommands commands_;
  ExpirySweeper sweeper_;
  std::shared_ptr<void> watched_;
};

}  // namespace

std::unique_ptr<RawKeyAccess> RawKeyAccess::Make(const Parts& parts) {
  return std::make_unique<RawKeysOfStore>(parts);
}

}  // namespace tinykv
