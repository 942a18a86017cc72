// Task 4f-servers transfers money on real servers, while regions split and servers are killed.
//
// Each transfer also counts itself, so that a lost or a repeated commit is noticed.
#include <array>
#include <memory>
#include <string>

#include "absl/strings/numbers.h"
#include "common/base/status.h"
#include "common/client/txn/blocking.h"
#include "graders/process/real_cluster.h"
#include "graders/stage4/clients/tasks.h"
#include "graders/txn/sim_txn_link.h"
#include "graders/txn/watched_cluster.h"

namespace tinykv::grading {
namespace bank_server {

constexpr int kAccounts = 10;
constexpr int64_t kFirstBalance = 100;  // of an account that has no value yet

std::string AccountOf(uint64_t number) { return Concat("account/", number); }
std::string CounterOf(size_t client) { return Concat("transfers/", client); }

absl::StatusOr<int64_t> NumberAt(const blocking::Snapshot& snapshot, const std::string& key,
                                 int64_t otherwise) {
  TKV_ASSIGN_OR_RETURN(const auto value, snapshot.Get(key));
  int64_t number = otherwise;
  if (!value || absl::SimpleAtoi(*value, &number)) return number;
  return DataLoss("key ", Quote(key), " has the value ", Quote(*value), ", which no client wrote");
}

// These errors are possible while servers are down.
Result UnlessTemporary(const std::string& what, const absl::Status& status) {
  const bool is_temporary =
      absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsAborted(status);
  if (status.ok() || is_temporary) return std::nullopt;
  return WrongUnlessNotStarted(status, Concat(what, " has failed: ", MessageOf(status)));
}

class Bank {
 public:
  explicit Bank(RealCluster& cluster) : cluster_(cluster) {}

  Result Start(uint64_t seed) {
    for (Client& client : clients_) {
      ++seed;
      client.connection =
          std::make_unique<WatchedCluster>(cluster_.options(seed), DrawTxnOptions(seed), watch_);
    }
    const auto step = [this](size_t client, Random& random, bool& has_succeeded) {
      if (Result broken = watch_.finding()) return broken;
      return random.OneIn(4) ? Audit(client, has_succeeded)
                             : Transfer(client, random, has_succeeded);
    };
    return cluster_.StartClients(step, seed);
  }

  Result Finish() {
    constexpr int kAttemptsMax = 3;
    if (Result finding = cluster_.StopClients()) return finding;
    int64_t transfers = 0;
    for (size_t client = 0; client < clients_.size(); ++client) {
      bool has_read = false;
      for (int attempt = 0; !has_read; ++attempt) {
        if (attempt == kAttemptsMax) return Stuck("the accounts cannot be read");
        if (Result finding = Audit(client, has_read)) return finding;
      }
      transfers += clients_.at(client).committed;
      CountWork("audits", clients_.at(client).audits);
    }
    NoteForReport(Concat(transfers, " transfers"));
    CountWork("transfers", transfers);
    return watch_.finding();
  }

 private:
  struct Client {
    std::unique_ptr<WatchedCluster> connection;
    int64_t committed = 0;
    int64_t unknown = 0;  // transfers that may have been committed
    int64_t audits = 0;
  };

  Result Transfer(size_t number, Random& random, bool& has_succeeded) {
    Client& client = clients_.at(number);
    const uint64_t first = random.Uniform(kAccounts);
    const std::string from = AccountOf(first);
    const std::string to = AccountOf((first + random.Between(1, kAccounts - 1)) % kAccounts);
    const auto amount = static_cast<int64_t>(random.Between(1, 50));
    const auto result =
        blocking::Run(client.connection->database(), [&](blocking::Transaction& txn) {
          TKV_ASSIGN_OR_RETURN(const int64_t paying, NumberAt(txn, from, kFirstBalance));
          TKV_ASSIGN_OR_RETURN(const int64_t receiving, NumberAt(txn, to, kFirstBalance));
          TKV_ASSIGN_OR_RETURN(const int64_t count, NumberAt(txn, CounterOf(number), 0));
          txn.Put(from, Concat(paying - amount));
          txn.Put(to, Concat(receiving + amount));
          txn.Put(CounterOf(number), Concat(count + 1));
          return absl::OkStatus();
        });
    has_succeeded = result.ok();
    if (result.ok()) ++client.committed;
    if (MayHaveCommitted(result.status())) ++client.unknown;
    return UnlessTemporary("a transfer", result.status());
  }

  Result Audit(size_t number, bool& has_read) {
    Client& client = clients_.at(number);
    const auto snapshot = blocking::Read(client.connection->database());
    if (!snapshot.ok()) return UnlessTemporary("an audit", snapshot.status());
    const auto accounts = snapshot->Scan("account/", "account0");
    if (!accounts.ok()) return UnlessTemporary("an audit", accounts.status());
    const auto count = NumberAt(*snapshot, CounterOf(number), 0);
    if (!count.ok()) return UnlessTemporary("an audit", count.status());
    has_read = true;
    ++client.audits;
    int64_t created = 0;
    std::string balances;
    for (const KeyValue& account : *accounts) {
      created += std::stoll(account.value) - kFirstBalance;
      balances += Concat(' ', account.value);
    }
    if (created != 0) {
      return Wrong(Concat("the sum of all accounts has changed by ", created, ":", balances));
    }
    if (*count >= client.committed && *count <= client.committed + client.unknown) return {};
    return Wrong(Concat("a client was told of ", client.committed, " commits and ", client.unknown,
                        " unknown results, but the database has ", *count, " of its transfers"));
  }

  RealCluster& cluster_;
  SharedWatch watch_;
  std::array<Client, RealCluster::kClients> clients_;
};

Result Grow(RealCluster& cluster, uint64_t seed) {
  const auto database =
      Database::Open(cluster.options(seed), {.seed = seed, .isolation = IsolationLevel::kSnapshot})
          .value();
  const auto put = [&](const std::string& key, const std::string& value) {
    const auto body = [&](blocking::Transaction& txn) {
      txn.Put(key, value);
      return absl::OkStatus();
    };
    return blocking::Run(*database, body).status();
  };
  const auto get = [&](const std::string& key) -> absl::StatusOr<std::optional<std::string>> {
    TKV_ASSIGN_OR_RETURN(const auto snapshot, blocking::Read(*database));
    return snapshot.Get(key);
  };
  return cluster.Grow({.put = put, .get = get}, seed);
}

Result Run(uint64_t seed) {
  RealCluster cluster(/*stage=*/4);
  Bank bank(cluster);
  return cluster.Run(
      {[&] { return cluster.Start(); }, [&] { return bank.Start(seed); },
       [&] { return cluster.Split(AccountOf(5)); }, [&] { return cluster.Split(CounterOf(0)); },
       [&] { return Grow(cluster, seed); }, [&] { return cluster.KillLeaderOf(AccountOf(0)); },
       [&] { return cluster.Start(); }, [&] { return cluster.Split(AccountOf(2)); },
       [&] { return cluster.KillAll(); }, [&] { return bank.Finish(); }});
}

}  // namespace bank_server

Task BankServer() { return {.id = "4f-servers", .run = bank_server::Run}; }

}  // namespace tinykv::grading
