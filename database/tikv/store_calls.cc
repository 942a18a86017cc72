#include "database/tikv/store_calls.h"

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "database/placement/split_region.h"
#include "database/tikv/batch_commands.h"

namespace tinykv::ranges {
namespace {

// ErrorField says where a response has room for a reason.
enum class ErrorField { kRegionError = 0, kFirst = 1, kSecond = 2, kFourth = 4 };

struct Lacking {
  const char* name;
  int batch_field;  // 0 if the call never comes in a batch
  ErrorField error;
  const char* reason;
};

constexpr char kNoPipelining[] = "TinyKV has no pipelined transactions; use an ordinary one";
constexpr char kNoCoprocessors[] = "TinyKV runs neither TiDB's plans nor coprocessor plugins";
constexpr char kNoFlashback[] = "TinyKV has no flashback; use tinykv-ctl backup --at, and restore";
constexpr char kNoRecords[] = "TinyKV shows the records of a key only with tinykv-ctl mvcc";
constexpr char kNoWaits[] = "TinyKV shows waiting transactions only with tinykv-ctl locks";
constexpr char kNoObservers[] = "TinyKV finds locks only with KvScanLock";

constexpr Lacking kLacking[] = {
    {"KvFlush", 37, ErrorField::kRegionError, kNoPipelining},
    {"KvBufferBatchGet", 38, ErrorField::kRegionError, kNoPipelining},
    {"KvGC", 11, ErrorField::kRegionError, "TinyKV deletes versions when the safe point rises"},
    {"KvImport", 5, ErrorField::kSecond, "TinyKV imports data only with tinykv-ctl load"},
    {"KvFlashbackToVersion", 35, ErrorField::kSecond, kNoFlashback},
    {"KvPrepareFlashbackToVersion", 36, ErrorField::kSecond, kNoFlashback},
    {"Coprocessor", 22, ErrorField::kFourth, kNoCoprocessors},
    {"CoprocessorStream", 0, ErrorField::kFourth, kNoCoprocessors},
    {"BatchCoprocessor", 0, ErrorField::kSecond, kNoCoprocessors},
    {"RawCoprocessor", 34, ErrorField::kSecond, kNoCoprocessors},
    {"MvccGetByKey", 0, ErrorField::kSecond, kNoRecords},
    {"MvccGetByStartTs", 0, ErrorField::kSecond, kNoRecords},
    {"GetLockWaitInfo", 0, ErrorField::kSecond, kNoWaits},
    {"GetLockWaitHistory", 0, ErrorField::kSecond, kNoWaits},
    {"RegisterLockObserver", 0, ErrorField::kFirst, kNoObservers},
    {"CheckLockObserver", 0, ErrorField::kFirst, kNoObservers},
    {"RemoveLockObserver", 0, ErrorField::kFirst, kNoObservers},
    {"PhysicalScanLock", 0, ErrorField::kFirst, kNoObservers},
    {"ReadIndex", 0, ErrorField::kRegionError, "TinyKV has no follower reads"},
};

constexpr int kBroadcastField = 40;
// TiKV numbers its calls in order, and almost all responses begin with a region error.
constexpr int kFutureFieldMax = 99;

void RefuseIn(ErrorField field, const std::string& reason, UnaryCall& call) {
  rangepb::PlainResponse response;
  if (field == ErrorField::kRegionError) {
    *response.mutable_region_error() = *RegionErrorOf(FinalRegionError(reason));
  } else {
    rangepb::PlainResponse::GetReflection()->MutableUnknownFields(&response)->AddLengthDelimited(
        static_cast<int>(field), reason);
  }
  call.SetResponse(response);
  call.Finish(absl::OkStatus());
}

Rpc::Unary RefusingOthers(ErrorField field, Rpc::Unary serve) {
  return ByRole(Role::kAdmin, std::move(serve), [field](UnaryCall& call) {
    RefuseIn(field, std::string(MessageOf(call.CheckRole(Role::kAdmin))), call);
  });
}

Rpc::Unary ServeHealth(const RegionParts& parts) {
  // The numbers must also grow across restarts.
  const auto sequence = std::make_shared<std::atomic<uint64_t>>(SystemClock().UnixMillis() * 1000);
  return [parts, sequence](UnaryCall& call) {
    rangepb::HealthFeedbackResponse response;
    response.mutable_feedback()->set_store_id(parts.store.id());
    response.mutable_feedback()->set_sequence(++*sequence);
    response.mutable_feedback()->set_slow_score(parts.hooks.HasSlowDisk() ? 100 : 1);
    call.SetResponse(response);
    call.Finish(absl::OkStatus());
  };
}

}  // namespace

void AddStoreCalls(TikvService& service, const RegionParts& parts) {
  using enum CallKind;
  for (const Lacking& call : kLacking) {
    service.AddUnlisted(call.name, call.batch_field, kUrgent,
                        std::bind_front(RefuseIn, call.error, std::string(call.reason)));
  }
  // A store with transactions serves this call.
  if (!parts.has_transactions) {
    const std::string reason = "this cluster stores raw keys; use RawDeleteRange";
    service.AddUnlisted("UnsafeDestroyRange", 0, kUrgent,
                        std::bind_front(RefuseIn, ErrorField::kSecond, reason));
  }
  for (int field = kBroadcastField + 1; field <= kFutureFieldMax; ++field) {
    service.AddUnlisted("", field, kUrgent,
                        std::bind_front(RefuseIn, ErrorField::kRegionError,
                                        Concat("TinyKV lacks call ", field, " of a batch")));
  }
  // This call only fills a cache of TiKV.
  service.AddUnlisted("BroadcastTxnStatus", kBroadcastField, kUrgent, [](UnaryCall& call) {
    call.SetResponse(rangepb::PlainResponse());
    call.Finish(absl::OkStatus());
  });
  service.AddUnlisted("GetHealthFeedback", kHealthFeedbackField, kUrgent, ServeHealth(parts));
  Rpc::Unary split = service.Serve<rangepb::SplitRegionRequest, rangepb::SplitRegionResponse>(
      "SplitRegion", std::bind_front(SplitRegion, parts));
  service.AddUnlisted("SplitRegion", 0, kUrgent,
                      RefusingOthers(ErrorField::kRegionError, std::move(split)));
}

Rpc::Unary ForAdmins(Rpc::Unary serve) {
  return RefusingOthers(ErrorField::kSecond, std::move(serve));
}

}  // namespace tinykv::ranges
