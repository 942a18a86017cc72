#include "graders/stage4/waiting_checks.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/key_codec.h"
#include "common/base/status.h"
#include "common/storage/region_error.h"
#include "graders/stage4/txn_scene.h"
#include "graders/stage4/txn_session.h"

namespace tinykv::grading {
namespace waiting_checks {

using txn::Latches;

// While the first request uses "c", the second one waits for it, and the third one waits for the
// second one. If a request takes its latches one after the other, the last two then block each
// other.
Result CheckOrderOfLatches() {
  const std::vector<std::vector<std::string>> keys = {{"c"}, {"a", "c", "b"}, {"b", "a"}};
  std::vector<TxnRequest> requests;
  for (size_t i = 0; i < keys.size(); ++i) {
    kvrpcpb::CommitRequest request;
    request.set_start_version(At(10 * i));
    request.set_commit_version(At(10 * i + 5));
    request.mutable_keys()->Assign(keys[i].begin(), keys[i].end());
    requests.emplace_back(std::move(request));
  }
  auto parts = std::make_unique<TxnParts>();
  std::vector<std::shared_ptr<sim::Pending<absl::StatusOr<Answer>>>> all;
  for (const TxnRequest& request : requests) {
    all.push_back(sim::Spawn(parts->executor, Serve(parts->handlers, request)));
  }
  parts->executor.RunUntilIdle();
  if (std::all_of(all.begin(), all.end(), [](const auto& one) { return one->done(); })) return {};
  KeepForever(std::move(parts));
  Finding finding = Stuck("three requests ran at the same time, and wait for each other forever");
  for (const TxnRequest& request : requests) finding.program += ToText(request) + '\n';
  return finding;
}

// After a split, a request may have keys on both sides of the region's end.
Result CheckEndOfRegion() {
  for (const std::vector<std::string>& keys : {std::vector<std::string>{"a", "z"}, {"z", "a"}}) {
    kvrpcpb::PrewriteRequest prewrite;
    prewrite.set_start_version(At(10));
    prewrite.set_primary_lock("a");
    for (const std::string& key : keys) prewrite.add_mutations()->set_key(key);
    const TxnRequest request = prewrite;
    TxnParts parts;
    parts.storage.EndRegionAt(EncodeBytes("m"));
    const auto pending = sim::Spawn(parts.executor, Serve(parts.handlers, request));
    parts.executor.RunUntilIdle();
    if (pending->done() && RegionErrorOf(pending->Take().status())) continue;
    return Wrong(Concat("the region ends before key \"m\", so ", ToText(request),
                        " must get the error of Covers()"));
  }
  return std::nullopt;
}

// Queue has commands that hold their latches until End() is called.
class Queue {
 public:
  // Returns the number of the new command. Without keys, it waits for all earlier ones.
  size_t Add(std::vector<std::string> keys) {
    held_.emplace_back();
    results_.push_back(sim::Spawn(executor_, Run(held_.size() - 1, std::move(keys))));
    executor_.RunUntilIdle();
    return held_.size() - 1;
  }
  bool IsWaiting(size_t command) const { return !results_[command]->done(); }
  absl::Status ResultOf(size_t command) { return results_[command]->Take(); }
  void End(size_t command) {
    if (!IsWaiting(command)) ResultOf(command).IgnoreError();  // This passes exceptions on.
    held_[command].reset();
    executor_.RunUntilIdle();
  }

 private:
  asio::awaitable<absl::Status> Run(size_t command, std::vector<std::string> keys) {
    if (keys.empty()) co_return co_await latches_.WaitForAll();
    TKV_CO_ASSIGN_OR_RETURN(Latches::Held held, co_await latches_.Acquire(std::move(keys)));
    held_[command] = std::make_unique<Latches::Held>(std::move(held));
    co_return absl::OkStatus();
  }

  sim::SimClock clock_;
  sim::SimExecutor executor_{clock_};
  Latches latches_{executor_};
  std::vector<std::unique_ptr<Latches::Held>> held_;
  std::vector<std::shared_ptr<sim::Pending<absl::Status>>> results_;
};

// Lets random commands come and go. A command must wait exactly while an earlier one has its key.
Result CheckQueue(Queue& queue, Random& random) {
  std::map<size_t, std::string> keys;  // of the commands that have not ended; one letter each
  std::string story;
  for (int step = 0; step < 40 || !keys.empty(); ++step) {
    if (step < 40 && (keys.empty() || random.OneIn(2))) {
      std::vector<std::string> wanted(random.Between(1, 3));
      std::string letters;
      for (std::string& key : wanted) letters += key = {static_cast<char>('a' + random.Uniform(6))};
      const size_t command = queue.Add(wanted);
      keys[command] = letters;
      story += Concat("command ", command, " asks for the keys ", letters, '\n');
    } else {
      const auto any = std::next(keys.begin(), static_cast<int64_t>(random.Uniform(keys.size())));
      const size_t command = queue.IsWaiting(any->first) ? keys.begin()->first : any->first;
      queue.End(command);
      keys.erase(command);
      story += Concat("command ", command, " ends\n");
    }
    std::string taken;
    for (const auto& [command, letters] : keys) {
      const bool is_behind = letters.find_first_of(taken) != std::string::npos;
      taken += letters;
      if (queue.IsWaiting(command) == is_behind) continue;
      Finding finding = Wrong(Concat("command ", command,
                                     is_behind ? " has its latches before an earlier one has ended"
                                               : " waits, although no earlier one has its keys"));
      finding.program = story;
      return finding;
    }
  }
  return std::nullopt;
}

Result CheckWaitForAll(Queue& queue) {
  const size_t first = queue.Add({"hot"});
  const size_t second = queue.Add({"hot"});
  const size_t all = queue.Add({});
  if (!queue.IsWaiting(all)) {
    queue.End(all);
    return Wrong("WaitForAll() returns while a command holds a latch");
  }
  queue.End(first);
  if (!queue.IsWaiting(all)) {
    return Wrong("WaitForAll() returns before the end of a command that was waiting for a latch");
  }
  queue.End(second);
  if (queue.IsWaiting(all)) return Stuck("WaitForAll() waits although no command holds a latch");
  return std::nullopt;
}

Result CheckLimits(Queue& queue) {
  const size_t holder = queue.Add({"hot"});
  for (size_t i = 1; i <= Latches::kWaitingMax; ++i) {
    if (!queue.IsWaiting(queue.Add({"hot"}))) return Wrong(Concat(i, " commands may not wait"));
  }
  const size_t last = queue.Add({"cold", "hot"});
  const auto error = queue.IsWaiting(last) ? std::nullopt : RegionErrorOf(queue.ResultOf(last));
  if (!error || !error->has_server_is_busy()) {
    return Wrong("kWaitingMax commands wait for a key, so the next one must get 'server is busy'");
  }
  const size_t other = queue.Add({"cold"});
  if (queue.IsWaiting(other)) return Stuck("a refused command keeps the latch of another key");
  for (size_t command = holder; command <= other; ++command) queue.End(command);
  return std::nullopt;
}

// A request resolves a lock that it has just found. Before it can do this, the transaction ends by
// itself, and another one locks the key.
Result CheckLateResolve() {
  const TxnScene scene = AllScenes(true).front();
  const std::vector<TxnRequest> commands = CommandsOf(scene);
  const auto next = std::find_if(commands.begin() + 1, commands.end(), [](const auto& command) {
    return std::holds_alternative<kvrpcpb::PrewriteRequest>(command);
  });
  // The first commands are: prewrite, commit, roll back, resolve by a commit, resolve by a
  // rollback.
  for (const size_t end : {1, 2}) {
    TxnSession others(scene.begin);
    if (Result finding = others.Check(commands[0])) return finding;
    auto parts = std::make_unique<TxnParts>();
    parts->storage.content() = others.content();
    if (Result finding = others.Check(commands[end])) return finding;
    if (Result finding = others.Check(*next)) return finding;
    bool has_ended = false;
    parts->storage.SetPause([&](ModelStorage::Moment moment, const kvrpcpb::Context&) {
      if (moment == ModelStorage::Moment::kAfterReader && !std::exchange(has_ended, true)) {
        parts->storage.content() = others.content();
      }
      return SwitchTo(parts->executor);
    });
    const auto pending = sim::Spawn(parts->executor, Serve(parts->handlers, commands[end + 2]));
    parts->executor.RunUntilIdle();
    if (pending->done()) pending->Take().IgnoreError();
    const std::string difference = RecordDifference(others.content(), parts->storage.content());
    if (difference.empty()) continue;
    Finding finding =
        Wrong(Concat("a KvResolveLock has found a lock, but before it could resolve it, "
                     "the next two requests were executed; now, ",
                     difference));
    finding.program =
        Concat(ToText(commands[end + 2]), '\n', ToText(commands[end]), '\n', ToText(*next), '\n');
    return finding;
  }
  return std::nullopt;
}

asio::awaitable<void> NoPause() { co_return; }

// The storage answers at once, like that of stage 1. So only the handler can let other tasks run.
Result CheckLongResolve() {
  constexpr int kLocks = 4200;
  constexpr size_t kKeysMax = 4096;
  TxnModel model;
  for (int i = 0; i < kLocks; ++i) {
    model.keys[Concat(i)].lock = {txn::RecordKind::kDelete, At(10), 5, "0"};
  }
  auto parts = std::make_unique<TxnParts>();
  parts->storage.content() = model.ToContent();
  size_t writes_before_other_task = 0;
  parts->storage.SetPause([&](ModelStorage::Moment moment, const kvrpcpb::Context&) {
    const std::vector<WriteSet>& writes = parts->storage.seen().writes;
    if (moment == ModelStorage::Moment::kAfterWrite && writes.size() == 1) {
      parts->executor.Post([&] { writes_before_other_task = writes.size(); });
    }
    return NoPause();
  });
  kvrpcpb::ResolveLockRequest resolve;
  resolve.set_start_version(At(10));
  resolve.set_commit_version(At(15));
  const TxnRequest request = resolve;
  const auto pending = sim::Spawn(parts->executor, Serve(parts->handlers, request));
  parts->executor.RunUntilIdle();
  const std::string what = Concat("a KvResolveLock of ", kLocks, " locks ");
  if (!pending->done()) {
    KeepForever(std::move(parts));
    return Stuck(what + "is never answered");
  }
  if (!pending->Take().ok() || !FamilyOf(parts->storage.content(), ColumnFamily::kLock).empty()) {
    return Wrong(what + "does not remove them all");
  }
  const size_t writes = parts->storage.seen().writes.size();
  for (const WriteSet& write : parts->storage.seen().writes) {
    std::set<std::string> keys;
    for (const Modify& modify : write.modifies()) {
      if (modify.column_family == ColumnFamily::kLock) keys.insert(modify.key);
    }
    if (keys.size() <= kKeysMax) continue;
    return Wrong(
        Concat(what, "changes ", keys.size(), " keys in one write; the limit is ", kKeysMax));
  }
  if (writes_before_other_task == writes) return Wrong(what + "lets no other task run meanwhile");
  return std::nullopt;
}

}  // namespace waiting_checks

Result CheckWaiting() {
  if (Result finding = waiting_checks::CheckOrderOfLatches()) return finding;
  if (Result finding = waiting_checks::CheckEndOfRegion()) return finding;
  auto queue = std::make_unique<waiting_checks::Queue>();
  Random random(1);
  Result finding = Guarded([&]() -> Result {
    for (int round = 0; round < 50; ++round) {
      if (Result found = CheckQueue(*queue, random)) return found;
    }
    if (Result found = CheckWaitForAll(*queue)) return found;
    return CheckLimits(*queue);
  });
  if (finding) KeepForever(std::move(queue));
  return finding;
}

Result CheckResolving() {
  if (Result finding = waiting_checks::CheckLateResolve()) return finding;
  return waiting_checks::CheckLongResolve();
}

}  // namespace tinykv::grading
