// These clients increment a few counters with Database::Run(). Each attempt must see one snapshot,
// with all that has ended before Run() began.
//
// Each value has the counts of all counters as far as its writer knew them. They were committed no
// later than the value, so a snapshot with the value has at least these counts. A write counts only
// once it is acknowledged or seen, so unknown outcomes need no special case.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <map>

#include "absl/strings/str_join.h"
#include "graders/task/weighted.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

class Counters final : public Workload {
 public:
  explicit Counters(Shift& shift) : cluster_(shift.cluster()), prefix_(shift.prefix()) {
    for (const int number : {1, 2, 3}) {
      shift.AddClient(Concat("counter-", number), [this]() -> Shift::Step {
        TransactionOptions options = {.isolation = IsolationLevel::kSnapshot};
        if (plan_.Has(Feature::kSerializable) && random_.OneIn(3))
          options.isolation = IsolationLevel::kSerializable;
        return [this, database = OpenDatabase(cluster_, options)] { Step(*database); };
      });
    }
  }

  void Check() override {
    const std::shared_ptr<Database> database = OpenDatabase(cluster_);
    Insist(cluster_, "read the counters", [&]() -> absl::Status {
      Attempt last = {.name = "the last reader", .least = known_};
      TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(*database));
      return GetMany(last, now, keys_);
    });
  }

 private:
  static constexpr size_t kCounters = 4;
  static constexpr Duration kInterval = std::chrono::milliseconds(300);
  using Counts = std::array<uint64_t, kCounters>;

  // An Attempt is one call of a body.
  struct Attempt {
    std::string name = {};
    Counts least = {};  // Its snapshot must have these counts.
    Pairs seen = {};    // in its snapshot; a missing key has the empty value
    Pairs written = {};
  };

  void Step(Database& database) {
    // The clients begin almost together, so that reads meet each phase of a commit.
    Thread::Sleep(kInterval - cluster_.Now() % kInterval);
    Rest(cluster_, 6 * plan_.network_delay + 2 * plan_.sync_time);
    const Counts known = known_;
    const uint64_t newest = cluster_.newest_timestamp();
    Attempt attempt;
    const auto result = blocking::Run(database, [&](blocking::Transaction& txn) {
      attempt = {.name = Concat("attempt ", ++attempts_, " of ", Process::Current().name()),
                 .least = known};
      ClaimStart(attempt, txn.timestamp(), newest);
      return DoAnything(attempt, txn, database);
    });
    if (!result.ok()) return;
    for (const auto& [key, value] : attempt.written) Learn(key, value);
    if (!attempt.written.empty()) return;
    // Without writes, the result is the timestamp of the snapshot. A fault may fail this read.
    GetMany(attempt, blocking::Snapshot(database.ReadAt(*result)), keys_).IgnoreError();
  }

  absl::Status DoAnything(Attempt& attempt, blocking::Transaction& txn, Database& database) {
    for (uint64_t reads = random_.Uniform(4); reads > 0; --reads) {
      if (random_.OneIn(8)) {
        TKV_RETURN_IF_ERROR(Read(attempt, blocking::Snapshot(database.ReadAt(txn.timestamp()))));
      } else {
        TKV_RETURN_IF_ERROR(Read(attempt, txn));
      }
      if (random_.OneIn(3)) Rest(cluster_, 8 * (plan_.network_delay + plan_.sync_time));
    }
    if (!random_.OneIn(4)) {
      const bool locks = plan_.Has(Feature::kPessimistic) && random_.OneIn(4);
      TKV_RETURN_IF_ERROR(Increment(attempt, txn, AnyKeys(random_.Between(1, 3)), locks));
    }
    return random_.OneIn(8) ? absl::NotFoundError("the body gives up") : absl::OkStatus();
  }

  absl::Status Read(Attempt& attempt, const blocking::Snapshot& snapshot) {
    enum Method { kScanEach, kScan, kScanReverse, kGetMany };
    const Method method = grading::DrawWeighted<Method>(
        random_, {{kScanEach, 1}, {kScan, 1}, {kScanReverse, 1}, {kGetMany, 9}});
    if (method == kGetMany) return GetMany(attempt, snapshot, AnyKeys(random_.Between(1, 2)));
    const std::string end = prefix_ + "order0";
    Pairs found;
    const auto add = [&](std::string_view key, std::string_view value) {
      found.emplace(key, value);
    };
    if (method == kScanEach) {
      TKV_RETURN_IF_ERROR(snapshot.ScanEach(keys_[0], end, add));
    } else {
      TKV_ASSIGN_OR_RETURN(const auto pairs, method == kScan ? snapshot.Scan(keys_[0], end)
                                                             : snapshot.ScanReverse(keys_[0], end));
      for (const KeyValue& pair : pairs) add(pair.key, pair.value);
    }
    for (size_t i = 0; keys_[i] < end; ++i) See(attempt, keys_[i], found[keys_[i]]);
    return absl::OkStatus();
  }

  absl::Status GetMany(Attempt& attempt, const blocking::Snapshot& snapshot, const Keys& keys) {
    if (keys.size() == 1) {
      TKV_ASSIGN_OR_RETURN(const auto value, snapshot.Get(keys[0]));
      See(attempt, keys[0], value.value_or(""));
      return absl::OkStatus();
    }
    TKV_ASSIGN_OR_RETURN(Pairs found, snapshot.GetMany(keys));
    for (const std::string& key : keys) See(attempt, key, found[key]);
    return absl::OkStatus();
  }

  absl::Status Increment(Attempt& attempt, blocking::Transaction& txn, const Keys& keys,
                         bool locks) {
    if (locks) {
      TKV_ASSIGN_OR_RETURN(Pairs found, txn.GetManyForUpdate(keys));
      // These values are no snapshot: they are newer, and a new leader may have lost a lock.
      for (const std::string& key : keys) {
        Learn(key, found[key]);
        CheckAge(attempt, key, found[key]);
        attempt.least[IndexOf(key)] = CountsIn(found[key])[IndexOf(key)];
      }
    } else {
      TKV_RETURN_IF_ERROR(GetMany(attempt, txn, keys));
    }
    Counts counts = attempt.least;
    for (const std::string& key : keys) ++counts[IndexOf(key)];
    for (const std::string& key : keys) {
      attempt.written[key] = Concat(absl::StrJoin(counts, " "), " by ", attempt.name);
      txn.Put(key, attempt.written[key]);
    }
    return absl::OkStatus();
  }

  // Checks a value of the attempt's snapshot against the other ones, and against the time.
  void See(Attempt& attempt, const std::string& key, const std::string& value) {
    Learn(key, value);
    const std::string& first = attempt.seen.try_emplace(key, value).first->second;
    if (first != value) Found(attempt.name, " sees in ", key, " '", first, "' and '", value, "'");
    Raise(attempt.least, CountsIn(value));
    for (const auto& [seen_key, seen_value] : attempt.seen) CheckAge(attempt, seen_key, seen_value);
  }

  void CheckAge(const Attempt& attempt, const std::string& key, const std::string& value) const {
    const size_t index = IndexOf(key);
    if (CountsIn(value)[index] >= attempt.least[index]) return;
    Found(attempt.name, " sees in ", key, " '", value, "', but the count was ",
          attempt.least[index], " before Run() began, or before one of these values: ",
          absl::StrJoin(attempt.seen, ", ", absl::PairFormatter(" = ")));
  }

  // Notes that a value is committed.
  void Learn(const std::string& key, const std::string& value) {
    const Counts counts = CountsIn(value);
    const size_t index = IndexOf(key);
    const std::string& first = values_[index].try_emplace(counts[index], value).first->second;
    if (first != value) Found("an update of ", key, " is lost: '", first, "' or '", value, "'");
    Raise(known_, counts);
  }

  // `newest` is the highest timestamp from before Run().
  void ClaimStart(const Attempt& attempt, uint64_t start, uint64_t newest) {
    if (start <= newest) Found(attempt.name, " has the timestamp ", start, " after ", newest);
    const std::string& first = starts_.try_emplace(start, attempt.name).first->second;
    if (first != attempt.name) Found(first, " and ", attempt.name, " share the start ", start);
  }

  Keys AnyKeys(size_t count) {
    Keys keys = keys_;
    random_.Shuffle(keys);
    keys.resize(count);
    return keys;
  }

  size_t IndexOf(const std::string& key) const {
    return std::ranges::find(keys_, key) - keys_.begin();
  }

  static Counts CountsIn(std::string value) {
    Counts counts = {};
    char* rest = value.data();
    for (uint64_t& count : counts) count = std::strtoull(rest, &rest, 10);
    return counts;
  }

  static void Raise(Counts& counts, const Counts& least) {
    for (size_t i = 0; i < kCounters; ++i) counts[i] = std::max(counts[i], least[i]);
  }

  Cluster& cluster_;
  const Plan& plan_ = cluster_.plan();
  const std::string prefix_;
  // The tables lie before the last key, so it is often in another region.
  const Keys keys_ = {prefix_ + "order/0", prefix_ + "order/1", prefix_ + "order/2", prefix_ + "z"};
  Random random_ = cluster_.random().Fork();
  uint64_t attempts_ = 0;
  Counts known_ = {};  // the highest counts that were acknowledged or seen
  std::array<std::map<uint64_t, std::string>, kCounters> values_;  // by count
  std::map<uint64_t, std::string> starts_;                         // the names of their attempts
};

}  // namespace

std::unique_ptr<Workload> StartCounters(Shift& shift) { return std::make_unique<Counters>(shift); }

}  // namespace tinykv::simulation
