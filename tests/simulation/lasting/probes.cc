#include "tests/simulation/lasting/probes.h"

#include <algorithm>

#include "common/client/txn/blocking.h"
#include "common/storage/timestamp.h"
#include "tests/simulation/clients/shift.h"

namespace tinykv::simulation {

Probes::Probes(Cluster& cluster) : cluster_(cluster) {
  for (const char* key : kKeys) {
    const size_t large_bytes = hosts_.size() % 2 == 0 ? cluster.random().Between(3000, 8000) : 0;
    const auto work = [this, key, large_bytes] { Work(key, large_bytes); };
    hosts_.push_back(&cluster.AddClient(Concat("probe-", key[0]), work));
  }
}

Duration Probes::Check(bool expects_outage, Duration grace) {
  const auto wait_max = std::chrono::ceil<std::chrono::seconds>(std::chrono::seconds(15) + grace);
  if (expects_outage) outage_end_ = cluster_.Now();
  Duration longest{0};
  for (const auto& [key, since] : waiting_since_) {
    longest = std::max(longest, cluster_.Now() - std::max(since, outage_end_));
    if (longest > wait_max)
      Found("key ", Quote(key), " was not served within ", wait_max.count(), " s");
  }
  return longest;
}

Duration Probes::OldestBegin() const {
  Duration oldest = cluster_.Now();
  for (const auto& [key, since] : waiting_since_) oldest = std::min(oldest, since);
  return oldest;
}

void Probes::Work(const std::string& key, size_t large_bytes) {
  using std::chrono::seconds;
  Random& random = cluster_.random();
  // The region of a client that rests for long falls asleep.
  const seconds rest_max(random.OneIn(3) ? 25 : 3);
  const bool is_short_lived = random.OneIn(4);
  const seconds deadline(random.OneIn(2) ? 5 : 120);
  std::shared_ptr<Database> database;
  for (uint64_t acknowledged = 0;;
       Rest(cluster_, waiting_since_.contains(key) ? seconds(1) : rest_max)) {
    if (database == nullptr || (is_short_lived && !waiting_since_.contains(key))) {
      ClientOptions options = cluster_.OptionsOfClient();
      options.deadline = deadline;
      options.on_attempt = [this](const std::string&, const absl::Status& status) {
        if (!status.ok()) cluster_.Log(Concat("an attempt has failed: ", MessageOf(status)));
      };
      database =
          Database::Open(options, {.seed = options.seed, .isolation = IsolationLevel::kSnapshot})
              .value();
    }
    waiting_since_.try_emplace(key, cluster_.Now());
    uint64_t read = 0;
    const auto commit = blocking::Run(*database, [&](blocking::Transaction& txn) -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const auto value, txn.Get(key));
      read = std::stoull(value.value_or("0"));
      if (read < acknowledged)
        Found("key ", Quote(key), " has gone back from ", acknowledged, " to ", read);
      CheckDate(key, txn.timestamp());
      txn.Put(key, Concat(read + 1, std::string(writes_large_values ? large_bytes : 0, ' ')));
      return absl::OkStatus();
    });
    cluster_.Log(Concat("increment with a deadline of ", deadline.count(),
                        " s: ", commit.status().ToString()));
    if (!commit.ok()) continue;
    acknowledged = read + 1;
    waiting_since_.erase(key);
  }
}

void Probes::CheckDate(const std::string& key, uint64_t timestamp) const {
  constexpr std::chrono::minutes kErrorMax{1};
  const std::chrono::milliseconds lead(static_cast<int64_t>(MillisecondsOf(timestamp)) -
                                       cluster_.world().clock().UnixMillis());
  const Duration age_max = cluster_.Now() - waiting_since_.at(key);
  if (lead <= kErrorMax && -lead <= kErrorMax + age_max) return;
  Found("a client has got a timestamp that is ", std::chrono::abs(lead) / std::chrono::seconds(1),
        lead > kErrorMax ? " s ahead" : " s behind");
}

}  // namespace tinykv::simulation
