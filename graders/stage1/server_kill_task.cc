// Task 1-server-kill kills the server several times while clients write. The server must keep all
// acknowledged writes. The time of a kill depends on the number of acknowledgements, not on a
// clock.
#include <set>
#include <thread>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/temporary_directory.h"
#include "graders/stage1/running_server.h"
#include "graders/stage1/tasks.h"

namespace tinykv::grading {
namespace server_kill {

constexpr int kRounds = 4;
constexpr int kWriters = 16;
constexpr size_t kWritesInRound = 1000;

// The values are so long that the (small) memtables fill up and the logs rotate during the writes.
std::string ValueOf(const std::string& key) { return key + std::string(500, '.'); }

// Acknowledged holds the keys whose writes were acknowledged, and the number of active writers.
class Acknowledged {
 public:
  void Add(std::string key) {
    MutexLock lock(mutex_);
    keys_.push_back(std::move(key));
    changed_.NotifyAll();
  }

  void StartWriters(int writers) {
    MutexLock lock(mutex_);
    writers_ = writers;
  }

  // Ends a writer. `status` is the result of its last write.
  void EndWriter(const absl::Status& status) {
    MutexLock lock(mutex_);
    --writers_;
    last_error_ = status;
    changed_.NotifyAll();
  }

  // Blocks until `count` keys are acknowledged. Errors: the last writer's error, if all have ended.
  absl::Status WaitFor(size_t count) {
    MutexLock lock(mutex_);
    while (keys_.size() < count && writers_ > 0) changed_.Wait(mutex_);
    return keys_.size() < count ? last_error_ : absl::OkStatus();
  }

  std::vector<std::string> keys() {
    MutexLock lock(mutex_);
    return keys_;
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::string> keys_ ABSL_GUARDED_BY(mutex_);
  int writers_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
};

// Writes new keys until the server is gone or refuses a write.
void WriteUntilKilled(RawStub& stub, const std::string& prefix, Acknowledged& acknowledged) {
  for (int i = 0;; ++i) {
    const std::string key = Concat(prefix, i);
    const auto response = stub.Put("", key, ValueOf(key));
    if (!response.ok()) return acknowledged.EndWriter(response.status());
    if (!response->error().empty()) return acknowledged.EndWriter(Internal(response->error()));
    acknowledged.Add(key);
  }
}

Result WriteAndKill(const std::string& directory, int round, Acknowledged& acknowledged) {
  const auto server = RunningServer::Start(directory, {"--engine.memtable-bytes=256KiB"});
  if (!server.ok()) {
    return Wrong(Concat("after ", round, " kills, ", MessageOf(server.status())));
  }
  RawStub stub((*server)->address());
  acknowledged.StartWriters(kWriters);
  std::vector<std::thread> writers;
  for (int w = 0; w < kWriters; ++w) {
    writers.emplace_back([&, w] {
      WriteUntilKilled(stub, Concat("round", round, "-writer", w, "-"), acknowledged);
    });
  }
  const absl::Status status = acknowledged.WaitFor((round + 1) * kWritesInRound);
  (*server)->process().Kill();
  for (std::thread& writer : writers) writer.join();
  if (status.ok()) return std::nullopt;
  return WrongUnlessNotStarted(
      status, Concat("a RawPut failed, although the server was running: ", MessageOf(status)));
}

Result CheckKeys(const std::string& directory, const std::vector<std::string>& keys) {
  const auto server = RunningServer::Start(directory);
  if (!server.ok()) return Wrong(Concat("after the last kill, ", MessageOf(server.status())));
  RawStub stub((*server)->address());
  for (const std::string& key : keys) {
    const auto response = stub.Get("", key);
    if (!response.ok()) {
      return WrongUnlessNotStarted(
          response.status(),
          Concat("RawGet ", Quote(key), " failed: ", MessageOf(response.status())));
    }
    if (response->value() == ValueOf(key)) {
      CountWork("surviving writes");
      continue;
    }
    return Wrong(Concat("the put of ", Quote(key),
                        " was acknowledged, but after kill -9 and a restart there is ",
                        response->not_found() ? "nothing" : "another value",
                        ": a write must be in the log before it is acknowledged"));
  }
  return std::nullopt;
}

Result Run(uint64_t) {
  TemporaryDirectory directory;
  Acknowledged acknowledged;
  for (int round = 0; round < kRounds; ++round) {
    if (Result finding = WriteAndKill(directory.path(), round, acknowledged)) return finding;
  }
  return CheckKeys(directory.path(), acknowledged.keys());
}

}  // namespace server_kill

Task ServerKill() { return {.id = "1-server-kill", .run = server_kill::Run}; }

}  // namespace tinykv::grading
