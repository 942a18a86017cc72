#include "database/check_in/roster.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "common/base/strings.h"

namespace tinykv::control {
namespace {

// After this time, the other stores have checked in, too.
constexpr Duration kPartnerWait = std::chrono::seconds(3);
// A store that is offline or an old copy is replaced after this silence.
constexpr Duration kLostAfter = std::chrono::seconds(15);
// If the silence is not counted for longer than this, the scheduler did not run.
constexpr Duration kCountGapMax = std::chrono::seconds(2);

const char* KindText(bool has_transactions) {
  return has_transactions ? "transactions (stage4-server)" : "raw keys (stage3-server)";
}

// Returns null if `from` has not greeted the current address of `to`.
const carepb::Greeting* FindGreeting(const carepb::CheckInRequest& from,
                                     const carepb::CheckInRequest& to) {
  const auto found = from.greetings().find(to.store_id());
  const bool is_current =
      found != from.greetings().end() && found->second.address() == to.address();
  return is_current ? &found->second : nullptr;
}

carepb::Health HealthIn(const carepb::CheckInRequest& request) {
  carepb::Health health = request.health();
  health.mutable_server()->set_id(request.store_id());
  health.set_checks_in(true);
  // This check-in has arrived, and its answer ends a suspension.
  health.clear_scheduler_error();
  health.clear_is_suspended();
  return health;
}

Judgement JudgementOf(Cause cause, const Subject& subject, const std::string& trouble,
                      std::string_view detail = {}) {
  const State state = RuleOf(cause).state;
  // A store that cannot write, or is stopping, still votes. Its own reports say that it is busy.
  const bool is_stalled = state == State::kStalled || state >= State::kStopped;
  return {{.trouble = trouble, .is_stalled = is_stalled},
          MakeFinding(cause, subject, Concat(subject.server.Name(), " ", trouble), detail)};
}

}  // namespace

carepb::CheckInResponse Roster::CheckIn(const carepb::CheckInRequest& request, Duration now,
                                        int64_t unix_ms) {
  carepb::CheckInResponse response;
  if (request.has_regions() && !record_.has_has_transactions()) {
    record_.set_has_transactions(request.has_transactions());
  }
  if (!request.has_regions() && record_.has_has_transactions() &&
      request.has_transactions() != record_.has_transactions()) {
    response.set_refusal(Concat("the cluster stores ", KindText(record_.has_transactions()),
                                ", but this program stores ",
                                KindText(request.has_transactions())));
    return response;
  }
  const carepb::Memento& memento = request.record().memento();
  RaiseLevel(*record_.mutable_level(), memento.level());
  const uint32_t level = record_.level().announced();
  if (level > 1 && request.format_level_max() < level) {
    response.set_refusal(Concat("the cluster has format level ", level,
                                ", which this program does not support; upgrade it"));
    return response;
  }
  // This roster may be an old copy itself.
  for (const auto& [other, known] : memento.counts()) {
    if (removed_.contains(other)) continue;
    uint64_t& highest = (*record_.mutable_counts())[other];
    highest = std::max(highest, known);
  }
  const StoreId id = request.store_id();
  uint64_t& count = (*record_.mutable_counts())[id];
  count = std::max(count, request.record().count());
  response.set_count(count);
  if (request.is_old_copy()) {
    uint64_t check_ins = 0;
    for (const auto& [other, known] : memento.counts()) check_ins += known;
    // A copy without regions is of no use, however new it is.
    old_copies_[id] =
        request.has_regions() ? CopyDate(memento.timestamp_bound_ms(), check_ins) : CopyDate();
  }
  if (request.record().count() < count) return response;

  old_copies_.erase(id);
  Entry& entry = entries_.try_emplace(id, Entry{.first_at = now}).first->second;
  if (now - entry.last_at > kStallMax) entry.first_at = now;
  entry.last = request;
  entry.last_at = now;
  entry.has_had_regions = entry.has_had_regions || request.has_regions();
  silences_.erase(id);
  entry.lead_ms = request.unix_ms() - unix_ms;
  for (const carepb::CheckInRequest* other : Present(now)) {
    if (other->store_id() != id)
      (*response.mutable_addresses())[other->store_id()] = other->address();
  }
  response.set_is_reachable(ReachOf(entry, now).is_proven);
  const int64_t usual_lead_ms = UsualLeadMillis(now);
  response.set_has_wrong_clock(!ClockErrorText(entry.lead_ms - usual_lead_ms).empty());
  // Neither date is enough alone: this clock may be wrong, and slow requests lower the median.
  if (2 * Present(now).size() > record_.counts().size()) {
    response.set_earliest_unix_ms(unix_ms + std::min<int64_t>(usual_lead_ms, 0));
    response.set_latest_unix_ms(unix_ms + std::max<int64_t>(usual_lead_ms, 0));
  }
  return response;
}

void Roster::Remove(StoreId store) {
  record_.mutable_counts()->erase(store);
  entries_.erase(store);
  old_copies_.erase(store);
  removed_.insert(store);
}

ServerLevel Roster::LevelOf(StoreId store, Duration now) const {
  const auto entry = entries_.find(store);
  if (entry == entries_.end() || now - entry->second.last_at > kStallMax) return {};
  const carepb::CheckInRequest& last = entry->second.last;
  return {.supported = last.format_level_max(), .closed = last.closed_level()};
}

void Roster::CountSilence(const scheduler::StoreTable& stores, Duration now) {
  const Duration before = std::exchange(counted_at_, now);
  const Duration step = now - before;
  if (step > kCountGapMax) {
    began_ += step;
    for (auto& [id, entry] : entries_) entry.last_at = std::min(entry.last_at + step, now);
    return;
  }
  // Students' stores never check in.
  const bool hears_stores = record_.counts().empty() || !Present(now).empty();
  for (const auto& [id, store] : stores.stores()) {
    // The operator wants an offline store to go, even if it runs.
    if (store.last_report > before || (store.record.state() == metapb::Up && IsGreeted(id, now))) {
      silences_.erase(id);
    } else if (hears_stores) {
      silences_[id] += step;
    }
  }
}

Duration Roster::SilenceOf(StoreId store) const {
  const auto found = silences_.find(store);
  return found == silences_.end() ? Duration(0) : found->second;
}

Judgement Roster::Judge(const scheduler::StoreInfo& store, Duration now) const {
  const StoreId id = store.record.id();
  const Subject subject = {.server = {.id = id},
                           .checks_in = true,
                           .is_offline = store.record.state() == metapb::Offline};
  if (!record_.counts().contains(id)) {
    // It may have registered while the scheduler was an old copy.
    const uint32_t level = record_.level().active();
    const bool is_too_old = level > 1 && store.record.format_level_max() < level;
    if (id == 0 || removed_.contains(id) || !is_too_old) return {};
    Judgement judgement =
        JudgementOf(Cause::kOldProgram, subject, Concat("does not support format level ", level));
    judgement.health.is_lost = true;
    return judgement;
  }
  if (old_copies_.contains(id)) {
    Judgement judgement = JudgementOf(
        Cause::kOldCopy, subject,
        "was started from an old copy of its directory, which lacks acknowledged writes");
    judgement.health.is_lost = SilenceOf(id) > kLostAfter;
    return judgement;
  }
  const auto entry = entries_.find(id);
  const Duration last_at = entry == entries_.end() ? began_ : entry->second.last_at;
  if (now - last_at <= kStallMax) {
    if (entry == entries_.end()) return {};
    Judgement judgement = JudgePresent(entry->second, subject, now);
    judgement.health.reserve_bytes = entry->second.last.reserve_bytes();
    return judgement;
  }
  return JudgeSilent(store, subject, now);
}

std::vector<const carepb::CheckInRequest*> Roster::Present(Duration now) const {
  std::vector<const carepb::CheckInRequest*> present;
  for (const auto& [id, entry] : entries_) {
    if (now - entry.last_at <= kStallMax) present.push_back(&entry.last);
  }
  return present;
}

bool Roster::HasHeardMost() const {
  return record_.counts().empty() || 2 * entries_.size() > record_.counts().size();
}

int64_t Roster::UsualLeadMillis(Duration now) const {
  std::vector<int64_t> leads = {0};
  for (const auto* store : Present(now)) leads.push_back(entries_.at(store->store_id()).lead_ms);
  std::ranges::sort(leads);
  // If there are two medians, take the one that agrees better with the scheduler.
  const int64_t lower = leads[(leads.size() - 1) / 2];
  const int64_t upper = leads[leads.size() / 2];
  return std::abs(lower) < std::abs(upper) ? lower : upper;
}

StoreId Roster::NewestOldCopy() const {
  const auto newest =
      std::ranges::max_element(old_copies_, {}, [](const auto& one) { return one.second; });
  return newest == old_copies_.end() ? 0 : newest->first;
}

bool Roster::IsGreeted(StoreId store, Duration now) const {
  return std::ranges::any_of(entries_, [&](const auto& entry) {
    const carepb::CheckInRequest& last = entry.second.last;
    if (now - entry.second.last_at > kStallMax) return false;
    const auto found = last.greetings().find(store);
    return found != last.greetings().end() && found->second.error().empty();
  });
}

Roster::Reach Roster::ReachOf(const Entry& store, Duration now) const {
  bool has_partner = false;
  std::string error;
  const auto reaches = [&](const carepb::CheckInRequest& from, const carepb::CheckInRequest& to) {
    const carepb::Greeting* greeting = FindGreeting(from, to);
    if (greeting == nullptr) return false;
    if (greeting->error().empty()) return true;
    error = Concat("store ", from.store_id(), " cannot reach store ", to.store_id(), " at ",
                   to.address(), " (", greeting->error(), ")");
    return false;
  };
  for (const auto& [id, other] : entries_) {
    if (&other == &store || !other.last.has_regions()) continue;
    has_partner = true;
    const std::string earlier_error = error;
    const bool is_reached = reaches(other.last, store.last);
    if (reaches(store.last, other.last) && is_reached) return {.is_proven = true};
    // The other store may have failed, or may just be coming back.
    if (now - other.last_at > kPartnerWait || now - other.first_at < kPartnerWait)
      error = earlier_error;
  }
  // A store checks in before it listens, so the first greetings may fail.
  if (now - store.first_at < kPartnerWait) return {};
  // A store that has just crashed is not cut off.
  if (now - store.last_at >= kPartnerWait) error.clear();
  return {.is_proven = !has_partner, .error = error};
}

Judgement Roster::JudgePresent(const Entry& store, const Subject& subject, Duration now) const {
  const carepb::CheckInRequest& last = store.last;
  const std::vector<Symptom> symptoms = SymptomsOf(HealthIn(last));
  const bool is_stalled = std::ranges::any_of(symptoms, [&](const Symptom& one) {
    // A leader that cannot commit still is a good follower.
    return one.cause != Cause::kNotCommitting &&
           JudgementOf(one.cause, subject, "").health.is_stalled;
  });
  Judgement judgement;
  if (const std::string error = ReachOf(store, now).error; !error.empty() && !is_stalled) {
    judgement = JudgementOf(Cause::kCutOff, subject, "is cut off: " + error);
    judgement.health.is_stalled = true;
  } else if (!symptoms.empty() && RuleOf(symptoms.front().cause).level != Level::kNote) {
    const Symptom& first = symptoms.front();
    judgement = JudgementOf(first.cause, subject, first.text, first.other.Name());
    // A full store lags, too, but its regions must still be able to move.
    judgement.health.is_stalled = is_stalled || first.cause == Cause::kNotReceiving;
    judgement.health.is_full = !is_stalled && !last.health().refuses_writes().empty();
  } else if (const std::string clock = ClockErrorText(store.lead_ms - UsualLeadMillis(now));
             !clock.empty()) {
    judgement = JudgementOf(Cause::kStoreClock, subject, clock);
  }
  return judgement;
}

Judgement Roster::JudgeSilent(const scheduler::StoreInfo& store, const Subject& subject,
                              Duration now) const {
  const StoreId id = store.record.id();
  const Entry* const successor = FindSuccessor(store, now);
  if (successor == nullptr) {
    const Cause cause = IsGreeted(id, now) ? Cause::kUnheard : Cause::kSilent;
    Judgement judgement = JudgementOf(cause, subject, "does not check in with the scheduler");
    judgement.health.is_stalled = true;
    judgement.health.is_lost = subject.is_offline && SilenceOf(id) > kLostAfter;
    return judgement;
  }
  const StoreId next = successor->last.store_id();
  const bool began_empty = successor->last.began_empty();
  // If an earlier store has returned with its data, the missing disk is mounted again.
  const bool may_lack_disk = store.peers > 0 && (next > id || began_empty);
  Judgement judgement =
      JudgementOf(may_lack_disk ? Cause::kReplaced : Cause::kReplacedAndEmpty, subject,
                  Concat("is gone, and store ", next, began_empty ? ", which began empty," : "",
                         " has its address ", store.record.address()),
                  Concat(next));
  // Only the other stores can prove that the address leads to the successor.
  judgement.health.is_lost = ReachOf(*successor, now).is_proven;
  const auto entry = entries_.find(id);
  const bool was_always_empty = entry != entries_.end() && !entry->second.has_had_regions;
  if (judgement.health.is_lost && (next > id || was_always_empty)) judgement.heir = next;
  return judgement;
}

const Roster::Entry* Roster::FindSuccessor(const scheduler::StoreInfo& store, Duration now) const {
  for (const auto& [id, other] : entries_) {
    if (id == store.record.id() || other.last.address() != store.record.address()) continue;
    const bool has_lasted =
        now - other.last_at <= kStallMax && now - other.first_at >= kPartnerWait;
    if (has_lasted && ReachOf(other, now).error.empty()) return &other;
  }
  return nullptr;
}

}  // namespace tinykv::control
