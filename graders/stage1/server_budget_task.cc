// Task 1-server-budget sends many requests, and then checks that the server has released their
// resources: snapshots of the engine, open files and memory.
#include <httplib.h>

#include <atomic>
#include <nlohmann/json.hpp>
#include <thread>

#include "common/base/mutex.h"
#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "graders/stage1/running_server.h"
#include "graders/stage1/tasks.h"
#include "graders/task/weighted.h"

namespace tinykv::grading {
namespace server_budget {

constexpr int kClients = 16;
constexpr int kRounds = 5;
constexpr int kRequestsInRound = 20'000;
// The first round fills caches and pools. If the memory then grows by more than this, there is a
// leak. Even 500 bytes for each request add up to 40 MB.
constexpr uint64_t kGrowthBytesMax = 32 << 20;
// Compactions create and delete tables, so the number of open files varies. A leak of one file for
// each request exceeds this limit by far.
constexpr uint64_t kFilesMax = 200;

struct Resources {
  uint64_t snapshots = 0;
  uint64_t files = 0;
  uint64_t memory_bytes = 0;
};

// Returns the value of the line `name` in /proc/PID/status, converted from kB to bytes.
uint64_t BytesOf(const std::string& text, const std::string& name) {
  const size_t line = text.find(name);
  return line == std::string::npos ? 0 : std::stoull(text.substr(line + name.size())) << 10;
}

absl::StatusOr<Resources> Measure(RunningServer& server) {
  const std::string process = Concat("/proc/", server.process().pid());
  TKV_ASSIGN_OR_RETURN(const auto files, PosixFileSystem().List(process + "/fd"));
  TKV_ASSIGN_OR_RETURN(const std::string memory, ReadFile(PosixFileSystem(), process + "/status"));
  const auto page = httplib::Client("http://" + server.status_address()).Get("/status");
  if (!page) return Unavailable("the server does not answer GET /status");
  const auto status = nlohmann::json::parse(page->body, nullptr, /*allow_exceptions=*/false);
  return Resources{.snapshots = status.value("/engine/live_snapshots"_json_pointer, uint64_t{1}),
                   .files = files.size(),
                   .memory_bytes = BytesOf(memory, "RssAnon:")};
}

// Sends one request: a put, a get, a get from another column family, a scan or a delete, in turn.
absl::Status Request(RawStub& stub, int number) {
  // Each key gets all five requests, so that there is something to read and to delete.
  const std::string key = Concat("key-", number / 5 % 1000);
  std::string error;
  enum Call { kPut, kGet, kGetElsewhere, kScan, kDelete };
  switch (DecodeWeighted<Call>(
      number, {{kPut, 1}, {kGet, 1}, {kGetElsewhere, 1}, {kScan, 1}, {kDelete, 1}})) {
    case kPut: {
      TKV_ASSIGN_OR_RETURN(const auto response, stub.Put("", key, std::string(200, 'v')));
      error = response.error();
      break;
    }
    case kGet: {
      TKV_ASSIGN_OR_RETURN(const auto response, stub.Get("", key));
      error = response.error();
      break;
    }
    case kGetElsewhere: {
      TKV_ASSIGN_OR_RETURN(const auto response, stub.Get("lock", key));
      error = response.error();
      break;
    }
    case kScan: {
      TKV_ASSIGN_OR_RETURN(const auto response, stub.Scan("", key, 5));
      error = response.error();
      break;
    }
    case kDelete: {
      TKV_ASSIGN_OR_RETURN(const auto response, stub.Delete("", key));
      error = response.error();
    }
  }
  return error.empty() ? absl::OkStatus() : Internal(error);
}

// Sends the requests of one round. Errors: that of the first request that has failed.
absl::Status RunRound(RawStub& stub) {
  Mutex mutex;
  absl::Status first_error;
  std::atomic<int> next = 0;
  std::vector<std::thread> clients;
  for (int client = 0; client < kClients; ++client) {
    clients.emplace_back([&] {
      for (int number = next++; number < kRequestsInRound; number = next++) {
        const absl::Status status = Request(stub, number);
        if (status.ok()) continue;
        MutexLock lock(mutex);
        first_error.Update(status);
        return;
      }
    });
  }
  for (std::thread& client : clients) client.join();
  return first_error;
}

// A server that stores nothing needs no resources either.
Result CheckStores(RawStub& stub) {
  const auto put = stub.Put("", "last", "value");
  const auto get = stub.Get("", "last");
  const auto scan = stub.Scan("", "last", 1);
  if (put.ok() && get.ok() && scan.ok() && get->value() == "value" && scan->kvs_size() == 1) {
    return std::nullopt;
  }
  return Wrong("after all requests, RawGet and RawScan do not find a key that RawPut has written");
}

Result Judge(const Resources& before, const Resources& after) {
  const int requests = kRounds * kRequestsInRound;
  if (after.snapshots > 0) {
    return Wrong(Concat("after ", requests,
                        " requests, which were all answered, the engine still keeps ",
                        Counted(after.snapshots, "snapshot"), ": readers were not closed"));
  }
  if (after.files > kFilesMax) {
    return Wrong(Concat("after ", requests, " requests the server has ", after.files,
                        " files open; at most ", kFilesMax, " are allowed"));
  }
  if (after.memory_bytes > before.memory_bytes + kGrowthBytesMax) {
    return Wrong(Concat("the server's memory has grown from ", before.memory_bytes >> 20, " to ",
                        after.memory_bytes >> 20, " MiB in the last ", requests - kRequestsInRound,
                        " requests, over the same 1,000 keys: something is not freed"));
  }
  return std::nullopt;
}

Result Run(uint64_t) {
  TemporaryDirectory directory;
  const auto server = RunningServer::Start(
      directory.path(),
      {"--sync-writes=false", "--engine.memtable-bytes=1MiB", "--engine.block-cache-bytes=1MiB"});
  if (!server.ok()) return Wrong(server.status().ToString());
  RawStub stub((*server)->address());
  absl::StatusOr<Resources> before, after;
  for (int round = 0; round < kRounds; ++round) {
    if (const absl::Status status = RunRound(stub); !status.ok()) {
      return WrongUnlessNotStarted(status, Concat("a request failed: ", MessageOf(status)));
    }
    CountWork("answered requests", kRequestsInRound);
    after = Measure(**server);
    if (!after.ok()) return Wrong(after.status().ToString());
    if (round == 0) before = after;
  }
  const Result finding = Judge(*before, *after);
  return finding ? finding : CheckStores(stub);
}

}  // namespace server_budget

Task ServerBudget() { return {.id = "1-server-budget", .run = server_budget::Run}; }

}  // namespace tinykv::grading
