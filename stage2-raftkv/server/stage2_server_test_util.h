// This file runs whole clusters for tests: server processes that talk to each other over sockets.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <httplib.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/client/raw_client.h"
#include "common/env/clock.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "common/storage/region_error.h"
#include "graders/process/child_process.h"
#include "stage2-raftkv/server/ports_test_util.h"

namespace tinykv {

// This timeout is for elections and starts, which usually take about a second.
constexpr Duration kTimeout = std::chrono::seconds(60);

// StoreProcess is a process that runs a store.
class StoreProcess {
 public:
  StoreProcess(const std::vector<std::string>& flags, std::string errors)
      : errors_(std::move(errors)) {
    std::filesystem::remove(errors_);
    std::vector<std::string> words = {ProgramPath(TINYKV_STORE_SERVER)};
    words.insert(words.end(), flags.begin(), flags.end());
    process_ =
        ChildProcess::StartWith({.output_file = "/dev/null", .error_file = errors_}, words).value();
  }
  ~StoreProcess() {
    if (process_ == nullptr) return;
    const int status = End(SIGKILL);
    if (status == -SIGKILL || !testing::Test::HasFailure()) return;
    ADD_FAILURE() << "a server has ended by itself, with status " << status << ":\n"
                  << ReadFile(PosixFileSystem(), errors_).value_or("");
  }
  StoreProcess(const StoreProcess&) = delete;
  StoreProcess& operator=(const StoreProcess&) = delete;

  // Sends `signal` (0: none) and waits until the process ends. Returns its exit status, or minus
  // the signal that ended it.
  int End(int signal) {
    if (signal != 0) process_->Signal(signal);
    return std::exchange(process_, nullptr)->Wait();
  }

  // Sends a signal that does not end the process, such as SIGSTOP.
  void Send(int signal) const { process_->Signal(signal); }
  std::string Errors() const { return *ReadFile(PosixFileSystem(), errors_); }

 private:
  const std::string errors_;
  std::unique_ptr<ChildProcess> process_;
};

class Stage2Server : public testing::Test {
 protected:
  using Flags = std::map<std::string, std::string>;

  Stage2Server() {
    for (int i = 1; i <= 3; ++i) {
      places_[i] = {.address = Local(FreePort()), .status_port = FreePort()};
      stores_ += Concat(i == 1 ? "" : ",", i, "=", places_[i].address);
    }
  }

  // Starts `store` with valid flags, some of which `changes` may replace.
  void Start(int store, const Flags& changes = {}) {
    Flags flags = {{"--listen", places_[store].address},
                   {"--status-listen", Local(places_[store].status_port)},
                   {"--data", DataOf(store)},
                   {"--cluster.store-id", Concat(store)},
                   {"--cluster.stores", stores_},
                   {"--raft.tick-ms", "30"}};
    if (!changes.contains("--cluster.scheduler")) flags["--cluster.id"] = "1";
    for (const auto& [flag, value] : changes) flags[flag] = value;
    std::vector<std::string> words;
    for (const auto& [flag, value] : flags) words.insert(words.end(), {flag, value});
    running_[store] =
        std::make_unique<StoreProcess>(words, Concat(directory_.path(), "/errors-", store));
  }

  // Waits until all have joined. One that has missed the first election needs both others for this.
  void StartNewCluster(Flags changes = {}) {
    changes["--cluster.new"] = "true";
    for (const auto& [store, place] : places_) Start(store, changes);
    for (const auto& [store, place] : places_) EXPECT_TRUE(HasJoined(store)) << store;
  }

  // Waits until `store` knows a leader, and may vote.
  bool HasJoined(int store) const {
    return Eventually([&] {
      nlohmann::json status = StatusOf(store);
      nlohmann::json& region = status["regions"][0];
      return region["rejoining"] == "" && region["leader_store"] > 0;
    });
  }

  int End(int store, int signal) {
    const int result = running_.at(store)->End(signal);
    running_.erase(store);
    return result;
  }

  // Starts a store that must refuse to run. Returns the one line that it prints.
  std::string Refusal(int store, const Flags& changes = {}) {
    Start(store, changes);
    EXPECT_EQ(running_.at(store)->End(0), 1);
    const std::string errors = running_.at(store)->Errors();
    running_.erase(store);
    EXPECT_EQ(std::count(errors.begin(), errors.end(), '\n'), 1) << errors;
    return errors;
  }

  // Returns the addresses of all stores, in the form that clients take.
  std::string Addresses() const {
    return Concat(places_.at(1).address, ",", places_.at(2).address, ",", places_.at(3).address);
  }

  std::string DataOf(int store) const { return Concat(directory_.path(), "/store-", store); }

  std::unique_ptr<RawClient> ClientOf(int store, Duration deadline) const {
    return *RawClient::Open({.address = places_.at(store).address, .deadline = deadline});
  }

  // Returns a client whose first call asks only `store`. Later calls may ask the leader instead.
  std::unique_ptr<RawClient> StrictClientOf(int store) const {
    return *RawClient::Open({.address = places_.at(store).address,
                             .deadline = std::chrono::milliseconds(100),
                             .attempts_max = 1});
  }

  // Returns whether `holds` becomes true before the timeout. `holds` takes a while, so this loop
  // does not spin.
  template <typename Predicate>
  static bool Eventually(Predicate holds) {
    const Duration end = SystemClock().Now() + kTimeout;
    while (!holds()) {
      if (SystemClock().Now() > end) return false;
    }
    return true;
  }

  // Returns a store that serves reads, as only leaders do. It can lose the leadership at any time.
  int WaitForLeader() const {
    int leader = 0;
    EXPECT_TRUE(Eventually([&] {
      for (const auto& [store, process] : running_) {
        if (StrictClientOf(store)->Get("k").ok()) leader = store;
      }
      return leader != 0;
    })) << "nobody leads";
    return leader;
  }

  bool PutsAtLeader(std::string_view key, std::string_view value) const {
    return Eventually(
        [&] { return ClientOf(WaitForLeader(), std::chrono::seconds(1))->Put(key, value).ok(); });
  }

  std::string GetAtLeader(std::string_view key) const {
    absl::StatusOr<std::optional<std::string>> value;
    EXPECT_TRUE(Eventually([&] {
      value = ClientOf(WaitForLeader(), std::chrono::seconds(1))->Get(key);
      return value.ok();
    }));
    return value.ok() ? value->value_or("(nothing)") : value.status().ToString();
  }

  // Returns /status, or null while the store does not answer.
  nlohmann::json StatusOf(int store) const {
    httplib::Client client("127.0.0.1", places_.at(store).status_port);
    const auto answer = client.Get("/status");
    return answer ? nlohmann::json::parse(answer->body) : nlohmann::json();
  }

  // Waits until `store` has applied everything that the leader has applied.
  bool CatchesUp(int store) const {
    const uint64_t target = StatusOf(WaitForLeader())["regions"][0]["applied"];
    return Eventually([&] {
      const nlohmann::json status = StatusOf(store);
      return status.is_object() && status.value("serving", false) &&
             status["regions"][0]["applied"] >= target;
    });
  }

  // Waits until `store` has recovered all lost data.
  bool Rejoins(int store) const { return HasJoined(store) && CatchesUp(store); }

  // Returns whether `status` is an error with the address of `leader`.
  bool NamesLeader(const absl::Status& status, int leader) const {
    const auto error = RegionErrorOf(status);
    return error && error->not_leader().leader().store_id() == static_cast<uint64_t>(leader) &&
           error->not_leader().leader_address() == places_.at(leader).address;
  }

  struct Place {
    std::string address = {};
    int status_port = 0;
  };
  const TemporaryDirectory directory_;
  std::map<int, Place> places_;
  std::string stores_;
  std::map<int, std::unique_ptr<StoreProcess>> running_;
};

}  // namespace tinykv
