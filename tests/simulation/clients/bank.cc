#include "tests/simulation/clients/bank.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "tests/simulation/faults.h"

namespace tinykv::simulation {
namespace {

constexpr uint64_t kAccounts = 24;
constexpr int kUndoAttemptsMax = 4;

// A teller also writes a receipt with its keys, behind the accounts. The undo writes none.
bool IsOfTeller(const std::vector<Change>& log, const Change& change) {
  return std::ranges::any_of(log, [&](const Change& receipt) {
    return receipt.timestamp == change.timestamp && absl::StrContains(receipt.key, "/receipt/") &&
           absl::StrContains(*receipt.value, change.key + ' ');
  });
}

}  // namespace

Bank::Bank(Shift& shift, Faults& faults, ContinuousBackup& backup)
    : cluster_(shift.cluster()),
      backup_(backup),
      prefix_(shift.prefix() + "bank/"),
      host_(cluster_.AddClient(shift.prefix() + "undo", [this] { Work(); })) {
  faults.Expose(host_);
  shift.AddClient("teller", [this]() -> Shift::Step {
    return [this, database = OpenDatabase(cluster_)] {
      Rest(cluster_, std::chrono::milliseconds(800));
      Transfer(*database, /*accounts=*/2).IgnoreError();
    };
  });
}

void Bank::End() {
  is_over_ = true;
  if (Thread::Await([this] { return host_.has_returned(); }, std::chrono::minutes(10))) return;
  Found("an undo does not end");
}

// Few different balances make it likely that a later write repeats the value of the mistake.
absl::Status Bank::Transfer(Database& database, uint64_t accounts) {
  Random& random = cluster_.random();
  const std::string branch = Branch();
  const auto body = [&](blocking::Transaction& txn) -> absl::Status {
    std::string receipt;
    int64_t moved = 0;
    for (uint64_t left = accounts; left > 0; --left) {
      const std::string key = Concat(branch, "account/", random.Uniform(kAccounts));
      TKV_ASSIGN_OR_RETURN(const auto text, txn.Get(key));
      int64_t balance = 0;
      TKV_CHECK(absl::SimpleAtoi(text.value_or("0"), &balance));
      const int64_t rest = left == 1 ? balance + moved : static_cast<int64_t>(random.Uniform(3));
      moved += balance - rest;
      rest == 0 ? txn.Delete(key) : txn.Put(key, Concat(rest));
      receipt += key + ' ';
    }
    txn.Put(Concat(branch, "receipt/", txn.timestamp()), receipt);
    return absl::OkStatus();
  };
  return blocking::Run(database, body).status();
}

void Bank::Work() {
  const std::shared_ptr<Database> database = OpenDatabase(cluster_);
  while (!is_over_ || round_) {
    // A crash may have prevented the end of a mistake, but an undo is continued.
    absl::Status status;
    if (!round_ || round_->command.empty())
      status = MakeMistake(*database, round_.emplace(Round()));
    if (status.ok()) status = Undo(*database, *round_);
    if (!status.ok()) cluster_.Log("gives up an undo: " + status.ToString());
    if (round_->attempts > 0) ReleaseHolds(cluster_, "undo-");
    round_.reset();
    ++rounds_;
    Rest(cluster_, std::chrono::seconds(1));
  }
}

absl::Status Bank::MakeMistake(Database& database, Round& round) {
  Random& random = cluster_.random();
  round = {cluster_.Now(), 0, 0, random.OneIn(3), random.OneIn(5)};
  TKV_RETURN_IF_ERROR(Transfer(database, kAccounts));
  TKV_ASSIGN_OR_RETURN(const blocking::Snapshot first, blocking::Read(database));
  round.logged = round.after = first.timestamp();
  TKV_ASSIGN_OR_RETURN(round.before,
                       ReadRange(first, Branch() + "account/", Branch() + "account0"));
  for (uint64_t left = random.Between(1, 3); left > 0; --left) {
    TKV_RETURN_IF_ERROR(Transfer(database, random.Between(2, kAccounts)));
  }
  TKV_RETURN_IF_ERROR(ReadLog(database, round));
  round.until = round.logged;
  std::string command = Concat(
      "undo ", Branch(), "account/ --prefix --yes --from ", round.after + 1, " --to ", round.until,
      round.overwrites ? " --overwrite" : "", round.only_deletions ? " --only-deletions" : "");
  if (random.OneIn(2)) {
    Thread::Sleep(std::chrono::seconds(4));
    TKV_RETURN_IF_ERROR(ReadLog(database, round));
    TKV_RETURN_IF_ERROR(RunCtl(cluster_, "gc run --before 3s", std::chrono::seconds(3)));
    TKV_RETURN_IF_ERROR(backup_.Copy().status());
    command += Concat(" --backup ", ContinuousBackup::kCopy);
  }
  TKV_RETURN_IF_ERROR(ReadLog(database, round));
  round.asked = round.logged;
  round.command = command;
  return absl::OkStatus();
}

absl::Status Bank::Undo(Database& database, Round& round) {
  CtlResult result;
  while (!result.is_ok) {
    if (++round.attempts > kUndoAttemptsMax) return Unavailable(result.output);
    // A short deadline lets a fault interrupt the command.
    const std::chrono::seconds deadline(cluster_.random().OneIn(2) ? 1 : 5);
    result = RunCtlForOutput(cluster_, round.command, deadline, /*json=*/false);
    if (absl::StrContains(result.output, "have a gap")) return Unavailable("the model has no gaps");
  }
  TKV_RETURN_IF_ERROR(ReadLog(database, round));
  std::set<uint64_t> commits;
  for (uint64_t account = 0; account < kAccounts; ++account) {
    const auto commit = CheckKey(round, Concat(Branch(), "account/", account));
    if (commit) commits.insert(*commit);
  }
  if (round.attempts == 1 && commits.size() > 1 &&
      !absl::StrContains(result.output, "not atomic")) {
    Found("an undo has had ", commits.size(), " commits without saying so");
  }
  if (!commits.empty()) cluster_.Note(Feature::kUndo, round.began);
  return absl::OkStatus();
}

absl::Status Bank::ReadLog(Database& database, Round& round) const {
  ChangeStream stream = database.Watch(Branch(), Branch() + '~', round.logged);
  TKV_ASSIGN_OR_RETURN(const std::vector<Change> changes, blocking::Next(stream));
  round.log.insert(round.log.end(), changes.begin(), changes.end());
  round.logged = stream.timestamp();
  return absl::OkStatus();
}

std::optional<uint64_t> Bank::CheckKey(const Round& round, const std::string& key) const {
  std::optional<std::string> value;
  if (round.before.contains(key)) value = round.before.at(key);
  std::optional<std::string> wanted = value;  // what the undo may write
  std::optional<std::string> wrong = value;
  bool is_written_again = false;
  bool was_as_before = false;  // at some time while the undo could look
  std::optional<uint64_t> commit;
  for (const Change& change : round.log) {
    if (change.key != key) continue;
    if (change.timestamp <= round.until && !(round.only_deletions && change.value)) {
      if (round.only_deletions && value) wanted = value;
      wrong = change.value;
      is_written_again = false;
    } else if (IsOfTeller(round.log, change)) {
      is_written_again = true;
    } else if (change.value != wanted || wanted == wrong ||
               (is_written_again && !round.overwrites)) {
      Found("the command ", round.command, " has wrongly written ", Quote(key), " at ",
            change.timestamp);
    } else {
      commit = change.timestamp;
    }
    was_as_before = was_as_before || (change.timestamp > round.asked && value == wanted);
    value = change.value;
  }
  const bool may_stay = round.overwrites ? was_as_before || value == wanted : is_written_again;
  if (!commit && wanted != wrong && !may_stay) {
    Found("the command ", round.command, " has not reverted ", Quote(key));
  }
  return commit;
}

}  // namespace tinykv::simulation
