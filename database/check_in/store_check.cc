#include "database/check_in/store_check.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "database/check_in/roster.h"
#include "database/upgrades/format_level.h"
#include "stage2-raftkv/raftstore/region.h"

namespace tinykv::control {

StoreCheck::StoreCheck(FileSystem& disk, std::string directory, const Clock& clock,
                       std::string address, bool has_transactions)
    : disk_(disk), directory_(std::move(directory)), clock_(clock), file_(disk, directory_, clock) {
  request_.set_address(std::move(address));
  request_.set_has_transactions(has_transactions);
  request_.set_format_level_max(kFormatLevelMax);
}

absl::Status StoreCheck::Load(lsm::DB& kv, const raft_serverpb::StoreIdent& ident) {
  request_.mutable_header()->set_cluster_id(ident.cluster_id());
  request_.set_store_id(ident.store_id());
  TKV_RETURN_IF_ERROR(file_.Load());
  if (!file_.knows_count())
    log::Warning("the file CHECK-IN is empty or damaged, so the age of the data is not checked");
  TKV_ASSIGN_OR_RETURN(const auto states, raftstore::ReadRegionStates(kv));
  uint64_t id_max = ident.store_id();
  for (const auto& local : states) {
    if (local.state() != raft_serverpb::Tombstone) request_.set_has_regions(true);
    id_max = std::max(id_max, local.region().id());
    for (const auto& peer : local.region().peers())
      id_max = std::max({id_max, peer.id(), peer.store_id()});
  }
  request_.set_id_max(id_max);
  request_.set_began_empty(!request_.has_regions());
  is_suspended_ = request_.has_transactions() && file_.knows_count();
  Adopt(file_.record().memento().level());
  return absl::OkStatus();
}

void StoreCheck::Describe(const raftstore::Store& store, const carepb::Health& health,
                          const std::map<StoreId, carepb::Greeting>& greetings) {
  request_.set_has_regions(store.views().size() > 0 ||
                           (request_.has_regions() && !store.status().ok()));
  *request_.mutable_health() = health;
  request_.set_sync_ms(health.sync_ms());
  request_.set_stall_ms(health.stall_ms());
  request_.set_stopped(health.stopped());
  request_.set_reserve_bytes(health.reserve_bytes());
  request_.set_refuses_writes(health.refuses_writes());
  request_.clear_greetings();
  for (const auto& [id, greeting] : greetings) (*request_.mutable_greetings())[id] = greeting;
}

const carepb::CheckInRequest& StoreCheck::NextRequest() {
  knew_count_ = file_.knows_count();
  *request_.mutable_record() = file_.record();
  asked_epoch_ms_ = EpochMillis();
  asked_at_ = clock_.Now();
  request_.set_unix_ms(clock_.UnixMillis());
  return request_;
}

absl::Status StoreCheck::OnAnswer(const carepb::CheckInResponse& answer) {
  if (!answer.refusal().empty()) {
    is_suspended_ = true;
    return FailedPrecondition(answer.refusal());
  }
  if (knew_count_ && answer.count() > request_.record().count()) {
    is_suspended_ = true;
    request_.set_is_old_copy(true);
    return DataLoss("this is an old copy of store ", request_.store_id(),
                    ", which has forgotten votes and acknowledged writes. If no better copy "
                    "is left, run tinykv-ctl doctor with the --address of a scheduler");
  }
  // An old copy must not count on, or it would reach the count that a better scheduler knows.
  if (!answer.is_in_doubt()) is_suspended_ = false;
  if (!is_suspended_) file_.Advance(answer);
  const carepb::FormatLevel& level = answer.memento().level();
  Adopt(level);
  if (answer.has_memento()) knows_level_ = true;
  awaits_copies_ = answer.awaits_copies();
  is_offline_ = answer.is_offline();
  // A new store must get no peer before it has closed its directory.
  is_reachable_ =
      answer.is_reachable() && answer.has_memento() && request_.closed_level() >= level.announced();
  // A new store waits for the result of this store's first greeting.
  const bool owes_greeting = std::any_of(
      answer.addresses().begin(), answer.addresses().end(),
      [this](const auto& other) { return !request_.greetings().contains(other.first); });
  is_in_a_hurry_ = is_suspended_ || owes_greeting || !knows_level_ ||
                   level.announced() > std::max(level.active(), 1U) ||
                   (!is_reachable_ && !request_.has_regions());
  if (answer.has_wrong_clock() && !had_wrong_clock_) {
    log::Warning("the clock differs from those of the other servers; correct it");
  }
  had_wrong_clock_ = answer.has_wrong_clock();
  trusted_epoch_ms_ = had_wrong_clock_ ? kNever : asked_epoch_ms_;
  CorrectDate(answer);
  return absl::OkStatus();
}

void StoreCheck::OnSchedulerWithoutCheckIns() {
  is_suspended_ = false;
  is_reachable_ = true;
  is_in_a_hurry_ = false;
  knows_level_ = true;
  trusted_epoch_ms_ = asked_epoch_ms_;
}

Duration StoreCheck::Pause() const { return is_in_a_hurry_ ? kHurriedInterval : kCheckInInterval; }

absl::Status StoreCheck::CheckFormatLevel(uint32_t level, std::string_view feature) const {
  const bool knows_level = knows_level_;  // It is set after the level, so read it first.
  return level <= active_level_ ? absl::OkStatus() : LevelError(level, feature, knows_level);
}

void StoreCheck::Adopt(const carepb::FormatLevel& level) {
  const uint32_t announced = std::min(level.announced(), kFormatLevelMax);
  // After an error, the next answer tries again. The engines report a full or broken disk.
  if (announced > request_.closed_level() &&
      RaiseDataFormat(disk_, directory_, static_cast<int>(announced)).ok()) {
    request_.set_closed_level(announced);
  }
  active_level_ = std::max(active_level_.load(), std::min(level.active(), kFormatLevelMax));
}

bool StoreCheck::TrustsClock() const {
  return std::abs(EpochMillis() - trusted_epoch_ms_) <= kClockErrorMillisMax;
}

DateRange StoreCheck::Date() const {
  const int64_t own_ms = clock_.UnixMillis();
  const int64_t running_ms = clock_.Now() / std::chrono::milliseconds(1);
  MutexLock lock(date_mutex_);
  const int64_t with_jumps_ms = own_ms - date_error_ms_;
  const int64_t without_jumps_ms = right_epoch_ms_ ? *right_epoch_ms_ + running_ms : own_ms;
  return {std::min(with_jumps_ms, without_jumps_ms), std::max(with_jumps_ms, without_jumps_ms)};
}

void StoreCheck::CorrectDate(const carepb::CheckInResponse& answer) {
  if (answer.earliest_unix_ms() <= 0) return;
  // The scheduler has read its clock between the request and now. A clock that fits stays as it is.
  constexpr std::chrono::milliseconds kUnit(1);
  const int64_t lowest_ms = answer.earliest_unix_ms() - clock_.Now() / kUnit;
  const int64_t highest_ms = answer.latest_unix_ms() - asked_at_ / kUnit;
  const auto fit = [&](int64_t ms) { return std::min(std::max(ms, lowest_ms), highest_ms); };
  const int64_t own_ms = EpochMillis();
  MutexLock lock(date_mutex_);
  // The range is wide if the scheduler's clock is wrong. It then also has dates that this store has
  // taken from that clock, so prefer the own one even if it is a little outside.
  constexpr int64_t kUsualClockErrorMillis = 500;
  const int64_t own_error_ms = std::abs(own_ms - fit(own_ms));
  const int64_t known_ms = right_epoch_ms_.value_or(own_ms);
  const int64_t right_ms = fit(own_error_ms <= kUsualClockErrorMillis ? own_ms : known_ms);
  // If the scheduler's own date jumps, its answers are wrong until all stores have checked in
  // again.
  if (right_epoch_ms_ && own_error_ms != 0 && fit(known_ms) != known_ms) {
    if (!contradicted_at_) contradicted_at_ = clock_.Now();
    if (clock_.Now() - *contradicted_at_ < 3 * kCheckInInterval) return;
  }
  contradicted_at_.reset();
  right_epoch_ms_ = right_ms;
  date_error_ms_ = own_ms - right_ms;
}

int64_t StoreCheck::EpochMillis() const {
  return clock_.UnixMillis() - clock_.Now() / std::chrono::milliseconds(1);
}

}  // namespace tinykv::control
