// The check of snapshot isolation needs all versions, but the stores delete old ones. So a change
// stream collects them, and is checked along with the transactions.
#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "common/client/txn/blocking.h"
#include "database/client/cluster_caller.h"
#include "graders/check/snapshot_isolation.h"
#include "graders/task/values.h"
#include "tests/simulation/clients/lone_reads.h"
#include "tests/simulation/clients/shift.h"
#include "tests/simulation/clients/txn_client.h"

namespace tinykv::simulation {
namespace {

using check::RecordedTxn;
using StepKind = check::TxnStep::Kind;

class LibraryClient final : public TxnClient {
 public:
  explicit LibraryClient(Cluster& cluster) : cluster_(cluster), database_(OpenDatabase(cluster)) {}

  absl::StatusOr<uint64_t> Begin() override {
    const bool is_strict =
        cluster_.plan().Has(Feature::kSerializable) && cluster_.random().OneIn(2);
    const auto level = is_strict ? IsolationLevel::kSerializable : IsolationLevel::kSnapshot;
    TKV_ASSIGN_OR_RETURN(txn_, WaitFor(InlineExecutor(), database_->BeginWith(level)));
    snapshot_ = txn_.get();
    return txn_->timestamp();
  }
  bool is_serializable() const override { return txn_->reads() != nullptr; }
  void BeginAt(uint64_t timestamp) override {
    snapshot_ = &past_.emplace(database_->ReadAt(timestamp));
  }
  absl::StatusOr<Value> Get(const std::string& key) override {
    return WaitFor(InlineExecutor(), snapshot_->Get(key));
  }
  absl::StatusOr<Pairs> GetMany(std::vector<std::string> keys) override {
    return WaitFor(InlineExecutor(), snapshot_->GetMany(std::move(keys)));
  }
  absl::StatusOr<std::vector<KeyValue>> Scan(Range range) override {
    if (!range.is_reverse && cluster_.random().OneIn(2)) {
      std::vector<KeyValue> pairs;
      const auto add = [&](std::string_view key, std::string_view value) {
        pairs.push_back({std::string(key), std::string(value)});
      };
      TKV_RETURN_IF_ERROR(
          blocking::Snapshot(*snapshot_).ScanEach(range.start, range.end, add, range.limit));
      return pairs;
    }
    return WaitFor(InlineExecutor(),
                   range.is_reverse ? snapshot_->ScanReverse(range.start, range.end, range.limit)
                                    : snapshot_->Scan(range.start, range.end, range.limit));
  }
  absl::StatusOr<Value> GetForUpdate(const std::string& key) override {
    return WaitFor(InlineExecutor(), txn_->GetForUpdate(key));
  }
  absl::StatusOr<Pairs> ReadAndLock(const std::vector<std::string>& read,
                                    const std::vector<std::string>& locked) override {
    blocking::Transaction txn(*txn_);
    return read.empty() ? txn.GetManyForUpdate(locked) : txn.ReadAndLock(read, locked);
  }
  absl::StatusOr<uint64_t> Commit(const Writes& writes) override {
    for (const auto& [key, value] : writes) value ? txn_->Put(key, *value) : txn_->Delete(key);
    return WaitFor(InlineExecutor(), database_->Commit(*txn_));
  }
  void End() override { txn_.reset(); }

 private:
  Cluster& cluster_;
  const std::shared_ptr<Database> database_;
  std::unique_ptr<Transaction> txn_;
  std::optional<Snapshot> past_;
  const Snapshot* snapshot_ = nullptr;  // one of these two; null before the first transaction
};

class SharedKeys final : public Workload {
 public:
  explicit SharedKeys(Shift& shift)
      : shift_(shift),
        cluster_(shift.cluster()),
        prefix_(shift.prefix() + "shared/"),
        end_(shift.prefix() + "shared0"),
        lone_reads_(shift, prefix_) {
    const Plan& plan = cluster_.plan();
    const auto add = [&](const char* name, bool is_tikv, bool only_reads = false) {
      shift.AddClient(name, [this, is_tikv, only_reads]() -> Shift::Step {
        const std::shared_ptr<TxnClient> client =
            is_tikv ? OpenTikvClient(cluster_) : std::make_unique<LibraryClient>(cluster_);
        if (only_reads)
          return [this, client, clock = OpenDatabase(cluster_)] { Observe(*client, *clock); };
        return [this, client, is_tikv] { RunTransaction(*client, is_tikv); };
      });
    };
    for (const char* name : {"txn-1", "txn-2"}) add(name, plan.has_only_tikv_clients);
    if (plan.Has(Feature::kTikv)) {
      for (const char* name : {"tikv-1", "tikv-2"}) add(name, /*is_tikv=*/true);
    }
    add("observer", plan.has_only_tikv_clients || (plan.Has(Feature::kTikv) && random_.OneIn(2)),
        /*only_reads=*/true);
    cluster_.traffic().Watch([this](const Exchange& exchange) {
      if (exchange.stage == Stage::kRequested && exchange.path.ends_with("/KvPrewrite")) {
        Thread::NotifyAll(this);
      }
    });
    historian_ = &cluster_.AddClient(shift.prefix() + "history", [this] { CollectChanges(); });
  }

  void Check() override {
    is_over_ = true;
    if (!Thread::Await([this] { return historian_->has_returned(); }, std::chrono::minutes(2))) {
      Found("a change stream does not catch up: ", MessageOf(stream_error_));
    }
    if (stream_error_.ok()) CheckHistory();
  }

 private:
  std::string AnyKey() const { return shift_.AnySharedKey(); }

  // Reads while a prewrite is on its way, or reads the past. Old reads may only fail, not be wrong.
  void Observe(TxnClient& client, Database& clock) {
    const Plan& plan = cluster_.plan();
    const bool reads_past = !Thread::Wait(this, plan.think_time) || random_.OneIn(4);
    if (txns_.empty()) return;
    Rest(cluster_, plan.network_delay + plan.sync_time);
    uint64_t timestamp = AnyOldTimestamp();
    if (!reads_past) {
      const auto now = blocking::Read(clock);
      if (!now.ok()) return;
      timestamp = now->timestamp();
    }
    RecordedTxn& txn = observed_.emplace_back(RecordedTxn{
        .name = "a reader of " + Process::Current().name(), .start = timestamp, .is_past = true});
    client.BeginAt(timestamp);
    // A refusal or a fault leaves no step in the history.
    (random_.OneIn(4) ? Get(client, txn, AnyKey()) : ReadMany(client, txn)).IgnoreError();
  }

  // Favours the oldest snapshot that must be right, and the edges of commits.
  uint64_t AnyOldTimestamp() {
    const uint64_t age = grading::Draw(random_, {.high = txns_.size() - 1, .usual = 30});
    const RecordedTxn& txn = txns_[txns_.size() - 1 - age];
    if (random_.OneIn(2) && cluster_.safe_point() != 0) return cluster_.safe_point();
    return txn.commit == 0 ? txn.start : txn.commit - random_.Uniform(2);
  }

  static absl::Status Get(TxnClient& client, RecordedTxn& txn, const std::string& key) {
    TKV_ASSIGN_OR_RETURN(auto value, client.Get(key));
    txn.steps.push_back({.key = key, .value = std::move(value)});
    return absl::OkStatus();
  }

  absl::Status ReadMany(TxnClient& client, RecordedTxn& txn) {
    if (random_.OneIn(2)) return Scan(client, txn);
    std::set<std::string> chosen;
    for (uint64_t count = random_.Between(1, 12); count > 0; --count) chosen.insert(AnyKey());
    std::vector<std::string> keys(chosen.begin(), chosen.end());
    random_.Shuffle(keys);
    TKV_ASSIGN_OR_RETURN(Pairs pairs, client.GetMany(keys));
    for (const std::string& key : keys) {
      const auto pair = pairs.extract(key);
      txn.steps.push_back({.key = key, .value = pair ? pair.mapped() : TxnClient::Value()});
    }
    if (!pairs.empty()) Found(txn.name, " has not asked for ", Quote(pairs.begin()->first));
    return absl::OkStatus();
  }

  absl::Status Scan(TxnClient& client, RecordedTxn& txn) {
    check::TxnStep scan = {.kind = StepKind::kScan,
                           .key = random_.OneIn(2) ? prefix_ : AnyKey(),
                           .end = random_.OneIn(2) ? end_ : AnyKey(),
                           .is_reverse = random_.OneIn(2)};
    if (scan.end < scan.key) std::swap(scan.key, scan.end);
    if (random_.OneIn(2)) scan.limit = grading::Draw(random_, {});
    TKV_ASSIGN_OR_RETURN(const auto pairs,
                         client.Scan({scan.key, scan.end, scan.limit, scan.is_reverse}));
    for (const KeyValue& pair : pairs) scan.pairs.emplace_back(pair.key, pair.value);
    txn.steps.push_back(std::move(scan));
    return absl::OkStatus();
  }

  void RunTransaction(TxnClient& client, bool is_tikv) {
    Rest(cluster_, cluster_.plan().think_time);
    if (collected_ == 0) return;
    const Plan& plan = cluster_.plan();
    const bool is_pessimistic =
        plan.Has(Feature::kPessimistic) && (!plan.Has(Feature::kOptimistic) || random_.OneIn(2));
    const check::Moment began = ++moment_;
    const Duration began_at = cluster_.Now();
    const absl::StatusOr<uint64_t> start = client.Begin();
    if (!start.ok()) return;
    RecordedTxn& txn = txns_.emplace_back(
        RecordedTxn{.name = Concat("transaction ", txns_.size(), " of ", Process::Current().name()),
                    .start = *start,
                    .began = began,
                    .is_serializable = client.is_serializable()});
    running_[Process::Current().name()] = *start;
    absl::Status status = Read(client, txn, is_pessimistic, /*locks_many=*/!is_tikv);
    if (status.ok()) status = Write(client, txn);
    running_.erase(Process::Current().name());
    std::erase_if(owners_, [&](const auto& owner) { return owner.second == *start; });
    if (const Duration time = cluster_.Now() - began_at; time > std::chrono::seconds(6)) {
      cluster_.Log(
          Concat("a transaction took ", time / std::chrono::seconds(1), " s: ", status.ToString()));
    }
    client.End();
    if (IsDeadlock(status)) cluster_.Note(Feature::kDeadlock);
    if (MayHaveCommitted(status)) return;
    txn.told = status.ok() ? RecordedTxn::Told::kCommitted : RecordedTxn::Told::kFailed;
    txn.ended = ++moment_;
    if (!status.ok()) return;
    cluster_.Note(is_pessimistic ? Feature::kPessimistic : Feature::kOptimistic);
    if (txn.is_serializable) cluster_.Note(Feature::kSerializable);
    if (is_tikv) cluster_.Note(Feature::kTikv);
  }

  absl::Status Read(TxnClient& client, RecordedTxn& txn, bool is_pessimistic, bool locks_many) {
    if (!is_pessimistic && random_.OneIn(3)) TKV_RETURN_IF_ERROR(ReadMany(client, txn));
    if (is_pessimistic && random_.OneIn(5)) TKV_RETURN_IF_ERROR(Scan(client, txn));
    if (txn.is_serializable && random_.OneIn(3)) TKV_RETURN_IF_ERROR(ReadMany(client, txn));
    std::set<std::string> read;
    for (uint64_t reads = random_.Between(1, 3); reads > 0; --reads) {
      if (is_pessimistic && locks_many && random_.OneIn(3)) {
        TKV_RETURN_IF_ERROR(LockMany(client, txn, read));
        continue;
      }
      const std::string key = AnyKey();
      if (!read.insert(key).second) continue;
      const bool is_taken = owners_.contains(key);
      TKV_ASSIGN_OR_RETURN(auto value, is_pessimistic ? client.GetForUpdate(key) : client.Get(key));
      txn.steps.push_back({.key = key, .value = std::move(value), .is_for_update = is_pessimistic});
      if (is_pessimistic) {
        txn.steps.push_back({.kind = StepKind::kLock, .key = key});
        owners_[key] = txn.start;
        if (is_taken) cluster_.Note(Feature::kHandover);
      }
      // The application thinks, and sometimes for longer than a lock lives by itself.
      Rest(cluster_, std::chrono::milliseconds(random_.OneIn(100) ? 5000 : 50));
    }
    return absl::OkStatus();
  }

  // The keys are unsorted, and may be repeated or among those that are already `locked`. The same
  // call may read other keys from the snapshot.
  absl::Status LockMany(TxnClient& client, RecordedTxn& txn, std::set<std::string>& locked) {
    std::vector<std::string> keys(random_.Between(2, 4));
    for (std::string& key : keys) key = AnyKey();
    std::vector<std::string> read(random_.Between(0, 3));
    for (std::string& key : read) key = AnyKey();
    TKV_ASSIGN_OR_RETURN(Pairs pairs, client.ReadAndLock(read, keys));
    for (const std::string& key : std::set<std::string>(read.begin(), read.end())) {
      if (std::ranges::count(keys, key) > 0) continue;
      const auto pair = pairs.extract(key);
      txn.steps.push_back({.key = key, .value = pair ? pair.mapped() : TxnClient::Value()});
    }
    for (const std::string& key : keys) {
      const auto pair = pairs.extract(key);
      if (!locked.insert(key).second) continue;
      txn.steps.push_back(
          {.key = key, .value = pair ? pair.mapped() : TxnClient::Value(), .is_for_update = true});
      txn.steps.push_back({.kind = StepKind::kLock, .key = key});
      owners_[key] = txn.start;
    }
    if (!pairs.empty()) Found(txn.name, " has not asked for ", Quote(pairs.begin()->first));
    return absl::OkStatus();
  }

  // Each transaction puts a value that begins with its start timestamp.
  absl::Status Write(TxnClient& client, RecordedTxn& txn) {
    TxnClient::Writes writes;
    if (random_.OneIn(3)) writes[AnyKey()] = std::nullopt;
    for (uint64_t puts = random_.Between(1, 2); puts > 0; --puts) {
      // Long values are stored in another place than short ones.
      std::string value = Concat(txn.start);
      value.resize(
          grading::Draw(random_, {.low = value.size(), .high = 400, .limits = {255}, .rare = 2}),
          '.');
      writes[random_.OneIn(2) ? AnyKey() : LastKeyOf(txn)] = std::move(value);
    }
    for (const auto& [key, value] : writes) {
      txn.steps.push_back({value ? StepKind::kPut : StepKind::kDelete, key, value});
    }
    TKV_ASSIGN_OR_RETURN(txn.commit, client.Commit(writes));
    return absl::OkStatus();
  }

  // Returns the key that the transaction has read last.
  static const std::string& LastKeyOf(const RecordedTxn& txn) { return txn.steps.back().key; }

  // Collects the changes until the clients have ended. A hold keeps the versions meanwhile.
  void CollectChanges() {
    const std::shared_ptr<Database> database = OpenDatabase(cluster_);
    ranges::ClusterCaller scheduler(cluster_.OptionsOfClient());
    const auto hold = [&](const char* path, uint64_t timestamp) {
      rangepb::BarrierRequest request;
      request.set_name(prefix_);
      request.set_timestamp(timestamp);
      request.set_ttl_seconds(120);
      rangepb::BarrierResponse response;
      return WaitFor(InlineExecutor(), scheduler.AskScheduler(path, request, response)).ok();
    };
    constexpr char kSet[] = "/rangepb.History/SetGCBarrier";
    while (collected_ == 0) {
      const auto now = blocking::Read(*database);
      if (now.ok() && hold(kSet, now->timestamp())) collected_ = now->timestamp();
    }
    ChangeStream stream = database->Watch(prefix_, end_, collected_);
    for (bool is_last = false; !is_last || !stream_error_.ok();) {
      Rest(cluster_, std::chrono::seconds(2));
      is_last = is_over_;
      const auto changes = blocking::Next(stream);
      stream_error_ = changes.status();
      // A restore ends all streams, and the history can then not be checked. The scheduler may also
      // join its break with that of a later deletion.
      const auto says = [&](const char* text) {
        return absl::StrContains(stream_error_.message(), text);
      };
      if (shift_.follows_restore() && (says("restore") || says("with its history"))) break;
      if (!changes.ok()) continue;
      for (const Change& change : *changes) changes_[change.timestamp].push_back(change);
      hold(kSet, OldestNeeded(stream.timestamp()));
    }
    while (!hold("/rangepb.History/DeleteGCBarrier", 0)) Rest(cluster_, std::chrono::seconds(1));
  }

  // Garbage collection ends old transactions, and here within seconds. This would hide that they
  // wait for each other forever. So it must spare the last ones, and in some plans all.
  uint64_t OldestNeeded(uint64_t streamed) const {
    if (!shift_.is_over() && !cluster_.plan().has_only_tikv_clients) return streamed;
    uint64_t oldest = streamed;
    for (const auto& [client, start] : running_) oldest = std::min(oldest, start - 1);
    return oldest;
  }

  void CheckHistory() const {
    check::TxnHistory history = {.transactions = {txns_.begin(), txns_.end()}};
    history.transactions.insert(history.transactions.end(), observed_.begin(), observed_.end());
    std::map<uint64_t, const RecordedTxn*> by_start;
    for (const RecordedTxn& txn : txns_) by_start[txn.start] = &txn;
    for (const auto& [commit, changes] : changes_) {
      uint64_t start = 0;
      std::set<std::string> keys;
      for (const Change& change : changes)
        start = change.value ? std::strtoull(change.value->c_str(), nullptr, 10) : start;
      if (!by_start.contains(start)) Found("the commit at ", commit, " belongs to no transaction");
      for (const auto& [timestamp, key, value] : changes) {
        if (!keys.insert(key).second) Found("a change stream has repeated ", key, " at ", commit);
        history.versions.push_back(
            {value ? StepKind::kPut : StepKind::kDelete, key, start, commit, value.value_or("")});
      }
      // A stream omits the keys that were only locked.
      for (const check::TxnStep& step : by_start.at(start)->steps) {
        if (step.kind != StepKind::kLock || keys.contains(step.key)) continue;
        history.versions.push_back({StepKind::kLock, step.key, start, commit});
      }
    }
    if (const auto error = check::CheckSnapshotIsolation(history)) Found(error->explanation);
    lone_reads_.Check(history.versions);
  }

  const Shift& shift_;
  Cluster& cluster_;
  const std::string prefix_;
  const std::string end_;
  LoneReads lone_reads_;
  Random random_ = cluster_.random().Fork();
  check::Moment moment_ = 0;
  std::deque<RecordedTxn> txns_;
  std::deque<RecordedTxn> observed_;
  std::map<std::string, uint64_t> running_;  // the start of the transaction of each client
  std::map<std::string, uint64_t> owners_;   // the start timestamps, by locked key

  Host* historian_ = nullptr;
  bool is_over_ = false;
  uint64_t collected_ = 0;                           // Transactions begin after this timestamp.
  std::map<uint64_t, std::vector<Change>> changes_;  // by their commit timestamps
  absl::Status stream_error_;
};

}  // namespace

std::unique_ptr<Workload> StartSharedKeys(Shift& shift) {
  return std::make_unique<SharedKeys>(shift);
}

}  // namespace tinykv::simulation
