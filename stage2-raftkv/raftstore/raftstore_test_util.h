// This file has what tests of stores need: engines on a simulated disk, a transport, and an
// executor that can wait.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/env/executor.h"
#include "common/env/transport.h"
#include "graders/sim/sim_clock.h"
#include "graders/sim/sim_executor.h"
#include "graders/sim/sim_file_system.h"
#include "lsm/db.h"
#include "proto/raft_serverpb.pb.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/engines.h"

namespace tinykv::raftstore {

inline raft_serverpb::StoreIdent IdentOf(uint64_t cluster, uint64_t store) {
  raft_serverpb::StoreIdent ident;
  ident.set_cluster_id(cluster);
  ident.set_store_id(store);
  return ident;
}

inline bool Says(const absl::Status& status, std::string_view text) {
  return MessageOf(status).find(text) != std::string_view::npos;
}

// TestEngines is a simulated machine with a disk. Between Open() and Close(), it has both engines.
class TestEngines {
 public:
  explicit TestEngines(uint64_t seed = 1) : random_(seed) {}
  ~TestEngines() { Close(); }

  sim::SimFileSystem& disk() { return disk_; }
  sim::SimClock& clock() { return clock_; }
  Engines engines() { return {*raft_, *kv_}; }
  lsm::DB& raft() { return *raft_; }
  lsm::DB& kv() { return *kv_; }

  lsm::Options KvOptions() {
    lsm::Options options = OptionsOf(KvColumnFamilies());
    options.repairable_column_families.assign(kColumnFamilyNames.begin(), kColumnFamilyNames.end());
    return options;
  }

  // Runs flushes and compactions. Otherwise they run only while an engine waits for them.
  void RunBackground() { background_.RunUntilIdle(); }

  absl::Status Open() {
    Close();
    TKV_ASSIGN_OR_RETURN(raft_, lsm::DB::Open(OptionsOf(RaftColumnFamilies()), "raft"));
    TKV_ASSIGN_OR_RETURN(kv_, lsm::DB::Open(KvOptions(), "kv"));
    return absl::OkStatus();
  }
  void Close() {
    raft_.reset();
    kv_.reset();
  }

  // Simulates a power loss, after which writes that were not synced may be gone.
  void LosePower() {
    disk_.Halt();
    Close();
    background_.Clear();
    disk_.Crash(random_);
  }

  // Deletes the files in the folder. REQUIRES: the engines are closed.
  void Wipe(const std::string& directory) {
    const auto names = disk_.List(directory);
    ASSERT_TRUE(names.ok()) << names.status();
    for (const std::string& name : *names) {
      ASSERT_TRUE(disk_.Remove(JoinPath(directory, name)).ok());
    }
  }

 private:
  lsm::Options OptionsOf(std::vector<std::string> column_families) {
    return {.file_system = &disk_,
            .background = &background_,
            .column_families = std::move(column_families),
            .block_cache_bytes = 1 << 20};
  }

  Random random_;
  sim::SimFileSystem disk_;
  sim::SimClock clock_;
  sim::SimExecutor background_{clock_};
  std::unique_ptr<lsm::DB> raft_;
  std::unique_ptr<lsm::DB> kv_;
};

// Each test has a new store 1 of cluster 9. Its region 1 has peers on stores 1, 2 and 3.
class StartedStoreTest : public testing::Test {
 protected:
  void SetUp() override { Begin(); }
  // Deletes all data and starts with a new store.
  void BeginAnew() {
    machine_.Close();
    machine_.Wipe("raft");
    machine_.Wipe("kv");
    Begin();
  }
  void Begin() {
    Open();
    ASSERT_TRUE(InitializeStore(machine_.engines(), IdentOf(9, 1), FirstRegion({1, 2, 3})).ok());
  }
  void Open() {
    const absl::Status status = machine_.Open();
    ASSERT_TRUE(status.ok()) << status;
  }
  void LosePowerAndOpen() {
    machine_.LosePower();
    Open();
  }

  static void Put(lsm::DB& db, lsm::ColumnFamilyId family, std::string_view key,
                  std::string_view value) {
    lsm::WriteBatch batch;
    batch.Put(family, key, value);
    ASSERT_TRUE(db.Write({.sync = true}, batch).ok());
  }
  static void Delete(lsm::DB& db, lsm::ColumnFamilyId family, std::string_view key) {
    lsm::WriteBatch batch;
    batch.Delete(family, key);
    ASSERT_TRUE(db.Write({.sync = true}, batch).ok());
  }
  // Returns the content of a column family.
  static std::map<std::string, std::string> Scan(lsm::DB& db, lsm::ColumnFamilyId family) {
    std::map<std::string, std::string> content;
    const auto iterator = db.NewIterator({}, family);
    for (iterator->SeekToFirst(); iterator->Valid(); iterator->Next()) {
      content.emplace(iterator->key(), iterator->value());
    }
    EXPECT_TRUE(iterator->status().ok()) << iterator->status();
    return content;
  }

  TestEngines machine_;
};

// Wire connects a store to the others. Messages arrive at once.
class Wire final : public Transport {
 public:
  Wire(std::map<StoreId, Wire*>& wires, StoreId id) : wires_(wires), id_(id) { wires[id] = this; }
  ~Wire() override { wires_.erase(id_); }

  absl::Status Send(StoreId to, std::string bytes) override {
    const auto wire = wires_.find(to);
    if (wire == wires_.end() || is_cut || wire->second->is_cut) return absl::OkStatus();
    raft_serverpb::RaftMessage message;
    const bool is_for_region = message.ParseFromString(bytes) && message.region_id() > 0;
    if (is_for_region) ++region_messages;
    if (on_send) on_send(message);
    if (filter && !filter(message)) return absl::OkStatus();
    if (filter) bytes = message.SerializeAsString();
    if (is_for_region && wire->second->is_deaf) return absl::OkStatus();
    wire->second->receiver_(id_, {std::move(bytes)});
    return absl::OkStatus();
  }
  void Transfer(StoreId to, std::unique_ptr<ChunkSource> source, TransferDone done) override {
    if (holds_transfers) {
      held.push_back([this, to, source = std::move(source), done = std::move(done)]() mutable {
        done(Carry(to, *source));
      });
      return;
    }
    done(Carry(to, *source));
  }
  void SetReceiver(Receiver receiver) override { receiver_ = std::move(receiver); }
  void SetAcceptor(Acceptor acceptor) override { acceptor_ = std::move(acceptor); }

  bool is_cut = false;           // This store sends and receives nothing.
  bool is_deaf = false;          // It receives only the heartbeats of stores.
  uint64_t region_messages = 0;  // the messages that it has sent for regions
  bool holds_transfers = false;  // Its transfers wait in `held` until the test runs them.
  std::vector<Task> held;
  std::function<void(const raft_serverpb::RaftMessage&)> on_send;  // may be empty
  // This may change a message, and loses it by returning false. It may be empty.
  std::function<bool(raft_serverpb::RaftMessage&)> filter;

 private:
  absl::Status Carry(StoreId to, ChunkSource& source) {
    const auto wire = wires_.find(to);
    if (wire == wires_.end() || is_cut || wire->second->is_cut) return Unavailable("it is cut off");
    TKV_ASSIGN_OR_RETURN(const auto sink, wire->second->acceptor_(id_));
    while (true) {
      TKV_ASSIGN_OR_RETURN(auto chunk, source.Next());
      if (!chunk) return sink->Finish();
      TKV_RETURN_IF_ERROR(sink->Take(*std::move(chunk)));
    }
  }

  std::map<StoreId, Wire*>& wires_;
  const StoreId id_;
  Receiver receiver_;
  Acceptor acceptor_;
};

// Gate is an executor that can hold its tasks back.
class Gate final : public Executor {
 public:
  explicit Gate(Executor& executor) : executor_(executor) {}

  void Post(Task task) override {
    if (is_closed_) return held_.push_back(std::move(task));
    executor_.Post(std::move(task));
  }
  void PostAfter(Duration delay, Task task) override {
    executor_.PostAfter(delay, std::move(task));
  }
  bool RunOne() override {
    Open();  // The caller waits for a task.
    return executor_.RunOne();
  }

  void Close() { is_closed_ = true; }
  void Open() {
    is_closed_ = false;
    for (Task& task : std::exchange(held_, {})) executor_.Post(std::move(task));
  }

 private:
  Executor& executor_;
  bool is_closed_ = false;
  std::vector<Task> held_;
};

}  // namespace tinykv::raftstore
