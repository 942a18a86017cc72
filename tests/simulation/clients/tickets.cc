// These clients draw numbered tickets, and no number may be drawn twice. A body finds the highest
// number through a snapshot of its own, so the transaction does not know what it has read. Each
// client stores its tickets under keys of its own. Only a shared guard key keeps the clients apart:
// if another transaction commits this key while a body runs, that body must not commit.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <optional>

#include "tests/simulation/clients/shift.h"
#include "tests/simulation/operations.h"

namespace tinykv::simulation {
namespace {

class Tickets final : public Workload {
 public:
  explicit Tickets(Shift& shift) : cluster_(shift.cluster()), guard_(shift.prefix() + "guard") {
    for (const int number : {1, 2, 3}) {
      // The tables lie between the two keys, so the second one is often in another region.
      const Keys own = {Concat(guard_, '/', number), Concat(shift.prefix(), "ticket/", number)};
      keys_.insert(keys_.end(), own.begin(), own.end());
      shift.AddClient(Concat(kClientName, number), [this, &shift, own]() -> Shift::Step {
        const Client client = {own, OpenDatabase(cluster_), NewLeaderMover(shift)};
        return [this, client] { Step(client); };
      });
    }
    cluster_.traffic().Watch([this](const Exchange& exchange) { NoteKindOfCommit(exchange); });
  }

  void Check() override {
    const std::shared_ptr<Database> database = OpenDatabase(cluster_);
    Insist(cluster_, "read the tickets", [&] { return ReadTickets(*database).status(); });
  }

 private:
  static constexpr std::string_view kClientName = "ticket-";
  static constexpr Duration kInterval = std::chrono::milliseconds(300);

  struct Client {
    Keys keys;  // for its tickets
    std::shared_ptr<Database> database;
    MoveLeader move_leader;
  };
  // An Attempt is one call of a body.
  struct Attempt {
    std::string ticket = {};                    // the number, and the name of the attempt
    int64_t guard = 0;                          // in the body's own snapshot
    std::optional<int64_t> sum = std::nullopt;  // the result of Add()
  };

  void Step(const Client& client) {
    Thread::Sleep(kInterval - cluster_.Now() % kInterval);  // All begin together.
    const bool is_serializable = plan_.Has(Feature::kSerializable) && random_.OneIn(4);
    const auto level = is_serializable ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
    const Race last = plan_.Has(Feature::kPessimistic) ? Race::kAdd : Race::kLock;
    const auto way = static_cast<Race>(random_.Between(0, static_cast<uint64_t>(last)));
    const std::string& key = client.keys[random_.OneIn(3) ? 1 : 0];
    Attempt attempt;
    const auto commit = blocking::RunWith(*client.database, level, [&](blocking::Transaction& txn) {
      attempt = {};
      absl::Status status = Draw(txn, client, way, attempt);
      if (status.ok()) txn.Put(key, attempt.ticket);
      return status;
    });
    if (!commit.ok()) return;
    Learn(attempt.ticket);
    if (attempt.sum && *attempt.sum != attempt.guard + 1) {
      Found("ticket ", attempt.ticket, " has added 1 to ", attempt.guard, ", and got ",
            *attempt.sum);
    }
  }

  // Chooses the next ticket, and uses the guard key in the given way.
  absl::Status Draw(blocking::Transaction& txn, const Client& client, Race way, Attempt& attempt) {
    // These two calls protect only what the body reads after them.
    if (way == Race::kGetForUpdate) TKV_RETURN_IF_ERROR(txn.GetForUpdate(guard_).status());
    if (way == Race::kAdd) {
      TKV_ASSIGN_OR_RETURN(attempt.sum, txn.Add(guard_, 1));
    }
    TKV_ASSIGN_OR_RETURN(const Pairs found, ReadTickets(*client.database));
    int64_t number = 1;
    for (const auto& [key, value] : found) {
      if (key == guard_) attempt.guard = NumberIn(value);
      if (key != guard_) number = std::max(number, NumberIn(value) + 1);
    }
    attempt.ticket = Concat(number, " of attempt ", ++attempts_, " of ", Process::Current().name(),
                            " (", NameOf(way), ")");
    // The new leader does not know a lock that was only in memory, so another client can commit.
    const bool loses_lock = (way == Race::kGetForUpdate || way == Race::kAdd) &&
                            plan_.Has(Feature::kPlacement) && random_.OneIn(4);
    if (loses_lock) client.move_leader(guard_);
    Rest(cluster_, loses_lock ? 2 * kInterval : 8 * (plan_.network_delay + plan_.sync_time));
    NoteRace(way, number);
    if (way == Race::kPut) txn.Put(guard_, Concat(attempt.guard + 1));
    if (way == Race::kLock || way == Race::kLockFirst) txn.Lock(guard_);
    if (way == Race::kLockFirst || way == Race::kLockLast) {
      TKV_RETURN_IF_ERROR(txn.GetForUpdate(guard_).status());
    }
    if (way == Race::kLockLast) txn.Lock(guard_);
    return absl::OkStatus();
  }

  // Returns the guard key and the tickets in a new snapshot.
  absl::StatusOr<Pairs> ReadTickets(Database& database) {
    TKV_ASSIGN_OR_RETURN(const blocking::Snapshot now, blocking::Read(database));
    TKV_ASSIGN_OR_RETURN(Pairs found, now.GetMany(keys_));
    for (const auto& [key, value] : found) {
      if (key != guard_) Learn(value);
    }
    return found;
  }

  // Notes that a ticket is committed.
  void Learn(const std::string& ticket) {
    const std::string& first = tickets_.try_emplace(NumberIn(ticket), ticket).first->second;
    if (first != ticket) Found("a guard key has let two tickets pass: ", first, ", and ", ticket);
  }

  // Counts a race if another client has committed `number` while the body ran.
  void NoteRace(Race way, int64_t number) {
    const auto winner = tickets_.find(number);
    if (winner == tickets_.end()) return;
    cluster_.coverage().NoteRace(way);
    const auto kind = commits_.find(winner->second);
    if (kind != commits_.end()) cluster_.coverage().NoteRace(kind->second);
  }

  void NoteKindOfCommit(const Exchange& exchange) {
    if (!exchange.has_succeeded() || !exchange.path.ends_with("/KvPrewrite")) return;
    if (exchange.client.name().find(kClientName) == std::string::npos) return;
    const auto response = Parsed<kvrpcpb::PrewriteResponse>(exchange.response);
    if (!response.errors().empty()) return;
    Race kind = response.min_commit_ts() != 0 ? Race::kAsyncCommit : Race::kTwoPhaseCommit;
    if (response.commit_version() != 0) kind = Race::kOnePhaseCommit;
    const auto request = Parsed<kvrpcpb::PrewriteRequest>(exchange.request);
    for (const kvrpcpb::Mutation& mutation : request.mutations()) {
      if (mutation.key() != guard_) commits_[mutation.value()] = kind;
    }
  }

  static int64_t NumberIn(const std::string& value) {
    return std::strtoll(value.c_str(), nullptr, 10);
  }

  Cluster& cluster_;
  const Plan& plan_ = cluster_.plan();
  const std::string guard_;
  Keys keys_ = {guard_};
  Random random_ = cluster_.random().Fork();
  uint64_t attempts_ = 0;
  std::map<int64_t, std::string> tickets_;  // that were acknowledged or seen, by number
  std::map<std::string, Race> commits_;     // how each ticket was prewritten
};

}  // namespace

std::unique_ptr<Workload> StartTickets(Shift& shift) { return std::make_unique<Tickets>(shift); }

}  // namespace tinykv::simulation
