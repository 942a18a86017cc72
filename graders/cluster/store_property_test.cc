// These tests run random programs on one store, whose network the test controls. They reach cases
// that are rare in the simulation of a whole cluster.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "graders/task/fields.h"
#include "graders/task/finding.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/raft_storage.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/store_test_util.h"

namespace tinykv::grading {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class StoreProperty : public testing::Test {
 protected:
  static void SetUpTestSuite() { log::SetLevel(log::Level::kOff); }
  static void TearDownTestSuite() { log::SetLevel(log::Level::kInfo); }
};

// ---- Readers keep the region and the data of their snapshot. ----

struct Action {
  enum class Kind { kPut, kMoveEnd, kOpenReader, kRead };
  Kind kind = Kind::kPut;
  uint64_t key = 0;     // kMoveEnd: the first key after the region
  uint64_t reader = 0;  // kRead: one of the open readers
};

std::ostream& operator<<(std::ostream& out, const Action& action) {
  switch (action.kind) {
    case Action::Kind::kPut:
      return out << "put key " << action.key << '\n';
    case Action::Kind::kMoveEnd:
      return out << "the region now ends before key " << action.key << '\n';
    case Action::Kind::kOpenReader:
      return out << "open a reader\n";
    case Action::Kind::kRead:
      return out << "read key " << action.key << " with open reader " << action.reader << '\n';
  }
  return out;
}

rc::Gen<Action> AnyAction() {
  using Kind = Action::Kind;
  return Build<Action>(
      Set(&Action::kind,
          rc::gen::weightedElement<Kind>(
              {{3, Kind::kPut}, {1, Kind::kMoveEnd}, {1, Kind::kOpenReader}, {4, Kind::kRead}})),
      Set(&Action::key, InRange<uint64_t>(1, 9)), Set(&Action::reader, InRange<uint64_t>(0, 9)));
}

std::string KeyOf(uint64_t key) { return Concat("k", key); }

// Moves the end of the region, as splits and merges do. The region's data stays.
absl::Status MoveEnd(const raft::EntryId&, const raft_cmdpb::AdminRequest& request,
                     raftstore::AppliedRegion& region, raftstore::Effect&) {
  region.region.set_end_key(request.split().split_key());
  metapb::RegionEpoch& epoch = *region.region.mutable_region_epoch();
  epoch.set_version(epoch.version() + 1);
  return absl::OkStatus();
}

// AloneStore is the only store of a cluster. A model says what each of its readers must find.
class AloneStore final : public raftstore::WholeStoreTest {
 public:
  AloneStore() {
    Start({1}, network_,
          {{raft_cmdpb::Split,
            {.propose = [](const auto&, const auto&, const auto&) { return absl::OkStatus(); },
             .apply = MoveEnd}}});
    storage_.emplace(*store_, machine_.kv(), machine_.clock());
    actor_.RunFor(seconds(3));
  }
  ~AloneStore() override { TearDown(); }
  void TestBody() override {}

  void Run(const Action& action) {
    switch (action.kind) {
      case Action::Kind::kPut:
        return Put(action.key);
      case Action::Kind::kMoveEnd:
        return Move(action.key);
      case Action::Kind::kOpenReader: {
        auto reader = Await(storage_->Reader({}));
        RC_ASSERT(reader.ok());
        readers_.push_back({*std::move(reader), now_});
        return;
      }
      case Action::Kind::kRead:
        if (!readers_.empty()) Read(readers_[action.reader % readers_.size()], action.key);
        return;
    }
  }

 private:
  struct Model {
    std::map<uint64_t, std::string> values = {};
    uint64_t end = 10;  // the first key after the region
  };
  struct Reader {
    std::unique_ptr<StorageReader> reader;
    Model then;
  };

  template <typename T>
  T Await(asio::awaitable<T> call) {
    std::optional<T> result;
    StartCoroutine(InlineExecutor(), std::move(call),
                   [&](const std::exception_ptr& error, T value) {
                     if (error) std::rethrow_exception(error);
                     result = std::move(value);
                   });
    actor_.RunFor(milliseconds(100));
    return std::move(result).value();
  }

  void Put(uint64_t key) {
    const std::string value = Concat("v", ++puts_);
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, KeyOf(key), value);
    const absl::Status status = Await(storage_->Write({}, std::move(writes)));
    RC_ASSERT(status.ok() == (key < now_.end));
    if (status.ok()) now_.values[key] = value;
  }

  void Move(uint64_t end) {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    *command.mutable_header()->mutable_region_epoch() = store_->peer(1)->region().region_epoch();
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Split);
    command.mutable_admin_request()->mutable_split()->set_split_key(KeyOf(end));
    store_->Propose(std::move(command), [](const absl::Status& done) { RC_ASSERT(done.ok()); });
    actor_.RunFor(milliseconds(100));
    now_.end = end;
  }

  static void Read(Reader& reader, uint64_t key) {
    const auto found = reader.reader->Get(ColumnFamily::kDefault, KeyOf(key));
    RC_ASSERT(found.ok() == (key < reader.then.end));
    if (!found.ok()) return;
    const auto expected = reader.then.values.find(key);
    RC_ASSERT(found->value_or("") ==
              (expected == reader.then.values.end() ? "" : expected->second));
  }

  raftstore::Members network_;
  std::optional<RaftStorage> storage_;
  Model now_;
  std::vector<Reader> readers_;
  uint64_t puts_ = 0;
};

TEST_F(StoreProperty, ReadersKeepTheirRegionAndItsData) {
  const GraderChecks checks;
  rc::detail::checkGTest([] {
    const auto actions = *rc::gen::resize(30, rc::gen::container<std::vector<Action>>(AnyAction()));
    AloneStore store;
    for (const Action& action : actions) store.Run(action);
  });
}

// ---- A member that needs a snapshot soon gets one, whatever has happened before. ----

struct Load {
  uint64_t puts = 0;
  uint64_t ms = 0;                // the time after the puts
  bool breaks_transfers = false;  // after this time, the current transfers fail
};

std::ostream& operator<<(std::ostream& out, const Load& load) {
  return out << load.puts << " puts, " << load.ms << " ms"
             << (load.breaks_transfers ? ", all transfers fail\n" : "\n");
}

class StoreWithLaggingMember final : public raftstore::WholeStoreTest {
 public:
  StoreWithLaggingMember() {
    Start({1, 2, 3}, network_, {{raft_cmdpb::CompactLog, raftstore::CompactLogHandler()}});
    actor_.RunFor(seconds(5));
  }
  ~StoreWithLaggingMember() override { TearDown(); }
  void TestBody() override {}

  void Run(const Load& load) {
    for (uint64_t i = 0; i < load.puts; ++i) {
      Put(Concat("key ", ++puts_));
      actor_.RunFor(milliseconds(10));
    }
    actor_.RunFor(milliseconds(load.ms));
    if (!load.breaks_transfers) return;
    const int before = network_.transfers();
    network_.BreakTransfers();
    Put(Concat("key ", ++puts_));
    actor_.RunFor(seconds(1));
    RC_ASSERT(network_.transfers() > before);
  }

 private:
  raftstore::Members network_{/*lagging=*/2};
  uint64_t puts_ = 0;
};

TEST_F(StoreProperty, ALaggingMemberSoonGetsAnotherSnapshot) {
  const GraderChecks checks;
  rc::detail::checkGTest([] {
    const auto loads = *rc::gen::resize(
        6,
        rc::gen::container<std::vector<Load>>(Build<Load>(
            Set(&Load::puts, InRange<uint64_t>(0, 40)), Set(&Load::ms, InRange<uint64_t>(0, 3000)),
            Set(&Load::breaks_transfers, rc::gen::arbitrary<bool>()))));
    StoreWithLaggingMember store;
    for (const Load& load : loads) store.Run(load);
  });
}

}  // namespace
}  // namespace tinykv::grading
