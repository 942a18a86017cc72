#include "graders/product/simulation/lasting/probes.h"

#include <algorithm>

#include "common/client/txn/blocking.h"
#include "graders/product/simulation/clients/shift.h"

namespace tinykv::simulation {

Probes::Probes(Cluster& cluster) : cluster_(cluster) {
  for (const char* key : kKeys)
    cluster.AddClient(Concat("probe-", key[0]), [this, key] { Work(key); });
}

Duration Probes::Check(bool expects_outage, const std::string& situation) {
  constexpr std::chrono::seconds kWaitMax{15};
  Duration longest{0};
  for (auto& [key, since] : waiting_since_) {
    if (expects_outage) since = cluster_.Now();
    longest = std::max(longest, cluster_.Now() - since);
    if (longest > kWaitMax)
      Found("key ", Quote(key), " was not served within ", kWaitMax.count(), " s ", situation);
  }
  return longest;
}

void Probes::Work(const std::string& key) {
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
      database = Database::Open(options, {.seed = options.seed}).value();
    }
    waiting_since_.try_emplace(key, cluster_.Now());
    uint64_t read = 0;
    const auto commit = blocking::Run(*database, [&](blocking::Transaction& txn) -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const auto value, txn.Get(key));
      read = std::stoull(value.value_or("0"));
      if (read < acknowledged)
        Found("key ", Quote(key), " has gone back from ", acknowledged, " to ", read);
      txn.Put(key, Concat(read + 1));
      return absl::OkStatus();
    });
    cluster_.Log(Concat("increment with a deadline of ", deadline.count(),
                        " s: ", commit.status().ToString()));
    if (!commit.ok()) continue;
    acknowledged = read + 1;
    waiting_since_.erase(key);
  }
}

}  // namespace tinykv::simulation
