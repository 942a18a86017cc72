#include "graders/stage4/clients/committer_checks.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "common/base/strings.h"
#include "common/client/txn/committer.h"
#include "common/client/txn/txn_status.h"
#include "graders/sim/coroutines.h"
#include "graders/stage4/clients/commit_record.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace committer_checks {

using std::chrono::milliseconds;

constexpr uint64_t kBatchLimitBytes = 1 << 20;
constexpr uint64_t kKeyBytesMax = 16 << 10;
constexpr uint64_t kAgeMaxMs = uint64_t{1} << 33;  // of a transaction when it commits

// Divides `total` into `count` parts. They are equal, or all differ, or one has nearly everything.
std::vector<uint64_t> Divide(Random& random, uint64_t total, size_t count) {
  enum Shape { kEqual, kDifferent, kOneLarge };
  const Shape shape = DrawWeighted<Shape>(random, {{kEqual, 1}, {kDifferent, 1}, {kOneLarge, 1}});
  std::vector<uint64_t> parts;
  for (size_t left = count; left > 0; --left) {
    const uint64_t part_max = shape == kDifferent ? total : total / (4 * count);
    parts.push_back(shape == kEqual || left == 1 ? total / left : random.Between(0, part_max));
    total -= parts.back();
  }
  if (random.OneIn(2)) random.Shuffle(parts);
  return parts;
}

// Draws writes whose bytes are in the keys, in the values, or in both.
WriteBuffer DrawWrites(const ClientPlan& plan) {
  Random random(plan.seed);
  const uint64_t key_bytes = plan.bytes * random.Uniform(3) / 2;
  const size_t count = std::max(plan.keys, key_bytes / kKeyBytesMax);
  const bool has_only_puts = random.OneIn(2);
  WriteBuffer writes;
  std::vector<BufferedWrite*> puts;
  uint64_t left = plan.bytes;
  for (std::string& key : DrawKeys(random, count, {.low = 1, .high = 20, .usual = 3})) {
    key.resize(std::max<size_t>(key.size(), key_bytes / count), '.');
    left -= std::min<uint64_t>(left, key.size());
    BufferedWrite& write = writes[std::move(key)];
    if (has_only_puts || random.OneIn(2)) {
      puts.push_back(&write);
    } else {
      write.op = random.OneIn(2) ? kvrpcpb::Op::Del : kvrpcpb::Op::Lock;
    }
  }
  const std::vector<uint64_t> sizes = Divide(random, left, puts.size());
  for (size_t i = 0; i < puts.size(); ++i) {
    if (puts[i]->op == kvrpcpb::Op::Put) puts[i]->value = DrawBytes(random, sizes[i]);
  }
  return writes;
}

Keys KeysIn(const WriteBuffer& writes) {
  Keys keys;
  for (const auto& [key, write] : writes) keys.push_back(key);
  return keys;
}

class Scene {
 public:
  Scene(const ClientPlan& plan, WriteBuffer writes)
      : plan_(plan),
        random_(plan.seed + 2),
        free_keys_(KeysIn(writes)),
        cluster_(plan, free_keys_, 2 * std::min(plan.regions, plan.keys) + 3 * plan.others),
        services_(cluster_, cluster_.clock(), cluster_.executor(), cluster_.options()),
        record_{.cluster = cluster_, .writes = std::move(writes)} {}
  ~Scene() { cluster_.Stop(); }

  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  Result Run() {
    const Duration began = Prepare();
    cluster_.SetArrivalHook([this] { NoteExpiry(); });
    const auto pending = sim::Spawn(cluster_.executor(), Commit(began));
    Result finding = cluster_.Run([&] { return pending->done(); });
    if (!finding && !pending->done()) finding = Stuck("the commit does not end");
    if (finding) return cluster_.Explained(finding);
    record_.result = pending->Take();
    record_.returned = cluster_.clock().Now();
    cluster_.SetArrivalHook(nullptr);
    finding = CheckCommitResult(record_);
    if (!finding) finding = CheckNotLive();
    if (!finding) finding = cluster_.Run();
    if (!finding) finding = CheckCommitEnd(record_);
    if (!finding) finding = CheckCommitRequests(record_);
    if (!finding) finding = CheckRemembered();
    if (!finding) Count();
    return cluster_.Explained(finding);
  }

 private:
  // Begins the transaction among older and younger ones. Returns the time of its beginning.
  Duration Prepare() {
    random_.Shuffle(free_keys_);
    const bool may_lose = random_.OneIn(2);
    const uint64_t older = random_.Between(0, plan_.others);
    AddOthers(older, may_lose ? OtherState::kRunning : OtherState::kCommitted);
    const Duration began = cluster_.clock().Now();
    record_.start = cluster_.NewTimestamp();
    cluster_.clock().Advance(milliseconds(Draw(random_, {.high = kAgeMaxMs, .usual = 5000})));
    AddOthers(plan_.others - older, may_lose ? OtherState::kRunning : OtherState::kExpired);
    if (may_lose && !free_keys_.empty() && random_.OneIn(3)) {
      const uint64_t winner = cluster_.NewTimestamp();
      cluster_.stores().End(free_keys_.back(), winner, cluster_.NewTimestamp());
    }
    record_.is_at_once = !random_.OneIn(4);
    record_.called = cluster_.clock().Now();
    return began;
  }

  // Adds transactions whose states are at most `last`, as long as there are free keys.
  void AddOthers(uint64_t count, OtherState last) {
    for (; count > 0 && !free_keys_.empty(); --count) {
      Keys keys(Draw(random_, {.low = 1, .high = free_keys_.size(), .usual = 2}));
      for (std::string& key : keys) {
        key = std::move(free_keys_.back());
        free_keys_.pop_back();
      }
      const auto any = static_cast<OtherState>(random_.Between(0, static_cast<uint64_t>(last)));
      cluster_.AddOther(keys, random_.OneIn(3) ? last : any, milliseconds(4 * kAgeMaxMs));
      record_.other_locks += keys.size();
    }
  }

  // The clean-up continues without the transaction, and without our pointer to the committer.
  asio::awaitable<absl::StatusOr<uint64_t>> Commit(Duration began) {
    Transaction txn(services_, record_.start, began);
    *txn.writes() = record_.writes;
    const auto committer = std::make_shared<Committer>(services_, txn);
    auto commit = record_.is_at_once ? committer->CommitAtOnce() : committer->Commit();
    co_return co_await std::move(commit);
  }

  void NoteExpiry() {
    const std::string* primary = cluster_.stores().PrimaryOf(record_.start);
    if (primary == nullptr) return;
    const FakeStores::Key& key = cluster_.stores().at(*primary);
    if (key.locked_by != record_.start) return;
    const Duration expiry = cluster_.ExpiryOf(record_.start, key.ttl_ms);
    const Duration now = cluster_.clock().Now();
    if (expiry <= now) record_.expiries.push_back({.since = expiry, .seen = now});
  }

  // The next transaction of the client may meet a lock before the clean-up has removed it. Only the
  // plans with other transactions may use Resolve().
  Result CheckNotLive() {
    if (plan_.others == 0 || MayHaveCommitted(record_.result.status())) return std::nullopt;
    if (services_.resolver.Recall(record_.start)) return std::nullopt;
    kvrpcpb::LockInfo lock;
    lock.set_lock_version(record_.start);
    // The time of this cluster stands still, so it answers no call.
    FaultyCluster silent({}, Keys(1, "k"), 1);
    LockResolver resolver(silent, services_.resolver);
    const auto pending = sim::Spawn(silent.executor(), resolver.ResolveQuickly(lock));
    silent.executor().RunUntilIdle();
    silent.Stop();
    const bool has_lock = std::ranges::any_of(cluster_.stores().keys(), [&](const auto& key) {
      return key.second.locked_by == record_.start;
    });
    if (!has_lock || !pending->done() || !absl::IsUnavailable(pending->Take())) return std::nullopt;
    return Remark(
        "the transaction has ended, but the other transactions of its client cannot remove its "
        "locks: its LockResolver::Live still exists, and Remember() was not called");
  }

  // Other transactions of the client resolve the locks with what the committer has remembered.
  Result CheckRemembered() {
    const std::optional<uint64_t> remembered = services_.resolver.Recall(record_.start);
    const uint64_t commit = cluster_.stores().EndOf(record_.start).value_or(0);
    if (!remembered || *remembered == commit) return std::nullopt;
    return Wrong(Concat("the committer calls Remember() with the commit timestamp ", *remembered,
                        ", but the right one is ", commit));
  }

  void Count() const {
    if (plan_.others > 0) {
      if (record_.result.ok()) CountWork("commits after the locks of others");
    } else if (record_.result.ok()) {
      CountWork("commits");
    } else {
      CountWork(MayHaveCommitted(record_.result.status()) ? "unknown outcomes" : "failed commits");
    }
  }

  const ClientPlan plan_;
  Random random_;
  Keys free_keys_;  // No other transaction has locked these keys.
  FaultyCluster cluster_;
  Services services_;
  CommitRecord record_;
};

Result RunPlan(ClientPlan plan) {
  // A large transaction reaches the limit of a request only if it has few regions.
  if (plan.bytes >= kBatchLimitBytes && plan.seed % 4 != 0) plan.regions = 1;
  return Scene(plan, DrawWrites(plan)).Run();
}

}  // namespace committer_checks

Result CheckCommitter(uint64_t seed) {
  const Values bytes = {
      .high = 5 << 19, .usual = 200, .limits = {committer_checks::kBatchLimitBytes}, .rare = 4};
  Result finding = CheckClientPlan(seed, {.bytes = bytes}, committer_checks::RunPlan);
  // Tiny commits take little time, and each of their few calls soon meets each fault.
  const ClientRanges tiny = {.keys = {.low = 1, .high = 4}, .regions = {.low = 1, .high = 2}};
  Random random(seed);
  for (int i = 0; i < 2 && !finding; ++i) {
    finding = CheckClientPlan(random.Next(), tiny, committer_checks::RunPlan);
  }
  return finding;
}

Result CheckCommitterAtLocks(uint64_t seed) {
  return CheckClientPlan(seed,
                         {.keys = {.low = 1, .high = 40, .usual = 6, .rare = 8},
                          .others = {.low = 1, .high = 20, .usual = 3, .rare = 8}},
                         committer_checks::RunPlan);
}

}  // namespace tinykv::grading
