// A writer that waits for a reservation must not hold a lock that the reserving transaction needs.
// So the reservation has two steps. First, all regions stop new writers. Then the transaction takes
// its timestamp, and the regions let all older writers finish, because only these can have locks.
// They may cause one more conflict, but no others follow them.
//
// A reservation helps only if it covers a whole attempt, and the key of its conflict. So there is
// none after a body that has taken too long, and none once it has stopped the others in vain for
// kInVainMax.
#include "database/client/reservation.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "common/base/status.h"
#include "common/client/txn/transaction.h"
#include "database/client/range_calls.h"
#include "database/client/serializable_commit.h"

namespace tinykv {
namespace {

// A serializable transaction reserves its keys after this many conflicts, or after this much time
// in failed attempts. Other transactions need both. Without a reservation of their own, they would
// lose each race against those that have one.
constexpr int kConflictsBeforeReservation = 4;
constexpr Duration kWasteBeforeReservation = std::chrono::seconds(1);
constexpr Duration kReservedTimeMin = std::chrono::milliseconds(500);
constexpr Duration kReservedTimeMax = std::chrono::seconds(5);
constexpr Duration kInVainMax = kReservedTimeMax;
// The first attempt may only wait for older reservations, so this many more keep its place.
constexpr int kRenewalsInPlace = 2;

// If this fails, the reservation expires.
asio::awaitable<absl::Status> EndReservation(Services& services, RangeSet keys, uint64_t id) {
  kvextpb::RangesRequest request;
  request.mutable_reservation()->set_id(id);
  co_return co_await CallForRanges(services, keys, std::move(request), kReservedTimeMin);
}

class StoreReservation final : public RangeReservation {
 public:
  explicit StoreReservation(Services& services) : services_(services) {}
  ~StoreReservation() override { End(); }

  void NoteConflict(const Transaction& txn, Duration commit_began) override {
    const bool is_serializable = txn.reads() != nullptr;
    wasted_ += (is_serializable ? commit_began : services_.clock.Now()) - txn.began();
    const bool is_often = ++conflicts_ >= kConflictsBeforeReservation;
    const bool is_long = wasted_ >= kWasteBeforeReservation;
    if (!(is_serializable ? is_often || is_long : is_often && is_long)) return;
    const bool is_too_slow = commit_began - txn.began() >= kReservedTimeMax;
    if (is_too_slow || in_vain_ >= kInVainMax) {
      End();
      return;
    }
    if (id_ == 0) id_ = txn.start_timestamp();
    ttl_ = std::clamp(kReservedTimeMin + 2 * (services_.clock.Now() - txn.began()), ttl_,
                      kReservedTimeMax);
    const RangeSet read = KeysReadIn(txn);
    for (const auto& [start, end] : read.ranges()) keys_.Add(start, end);
    for (const auto& [key, write] : *txn.writes()) keys_.Add(key, key + '\0');
  }

  bool is_needed() const override { return id_ != 0 && !is_refused_; }

  asio::awaitable<absl::StatusOr<uint64_t>> Renew() override {
    if (since_ == 0) {
      since_ = id_;
      TKV_CO_RETURN_IF_ERROR(co_await Reserve(id_));
    }
    TKV_CO_ASSIGN_OR_RETURN(const uint64_t start,
                            co_await services_.cluster.TimestampUntil(services_.EndFromNow()));
    // A transaction that fails even with its reservation must not stop the others for long.
    const Duration now = services_.clock.Now();
    if (!since_time_ || (++renewals_ > kRenewalsInPlace && now - *since_time_ > kReservedTimeMax)) {
      renewals_ = 0;
      since_ = start;
      since_time_ = now;
    }
    renewed_ = now;
    if (!is_refused_) TKV_CO_RETURN_IF_ERROR(co_await Reserve(start));
    co_return start;
  }

  void NoteFailure(const std::string& key) override {
    // Other conflicts come from older transactions, behind which this one keeps its place.
    const Duration taken = services_.clock.Now() - renewed_;
    const bool has_missed_key = !key.empty() && !keys_.Contains(key);
    if (taken >= ttl_ || has_missed_key) in_vain_ += std::min(taken, ttl_);
    if (in_vain_ >= kInVainMax) End();
  }

 private:
  // A later reservation gets a new id, so these requests cannot end it if they arrive late.
  void End() {
    if (since_ != 0) services_.background.Start(EndReservation(services_, std::move(keys_), id_));
    keys_ = RangeSet();
    id_ = 0;
    since_ = 0;
    since_time_.reset();
  }

  asio::awaitable<absl::Status> Reserve(uint64_t start) {
    kvextpb::RangesRequest request;
    request.set_start_version(start);
    kvextpb::Reservation& reservation = *request.mutable_reservation();
    reservation.set_id(id_);
    reservation.set_since(since_);
    reservation.set_ttl_ms(static_cast<uint32_t>(ttl_ / std::chrono::milliseconds(1)));
    const Duration timeout = services_.EndFromNow() - services_.clock.Now();
    absl::Status status = co_await CallForRanges(services_, keys_, std::move(request), timeout);
    if (!absl::IsUnimplemented(status) && !absl::IsAborted(status)) co_return status;
    is_refused_ = true;
    co_return absl::OkStatus();
  }

  Services& services_;
  int conflicts_ = 0;
  int renewals_ = 0;  // with the current since_
  Duration wasted_ = {};
  Duration in_vain_ = {};  // the reserved time of attempts that the reservation could not help
  Duration renewed_ = {};
  bool is_refused_ = false;  // A store takes no reservations, or has too many.
  Duration ttl_ = kReservedTimeMin;
  RangeSet keys_;
  uint64_t id_ = 0;     // 0 while no reservation is needed
  uint64_t since_ = 0;  // 0 before the first request
  std::optional<Duration> since_time_;
};

}  // namespace

std::unique_ptr<RangeReservation> NewRangeReservation(Services& services) {
  return std::make_unique<StoreReservation>(services);
}

}  // namespace tinykv
