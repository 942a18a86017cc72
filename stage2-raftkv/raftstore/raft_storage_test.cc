#include "stage2-raftkv/raftstore/raft_storage.h"

#include <gtest/gtest.h>

#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/env/coroutine.h"
#include "common/storage/region_error.h"
#include "stage2-raftkv/raftstore/store_test_util.h"

namespace tinykv {
namespace {

using raftstore::AppliedRegion;
using Content = std::map<std::string, std::string>;

// NoNetwork delivers nothing. The region has only one member, which needs no messages.
class NoNetwork final : public Transport {
 public:
  absl::Status Send(StoreId, std::string) override { return absl::OkStatus(); }
  void Transfer(StoreId, std::unique_ptr<ChunkSource>, TransferDone) override {}
  void SetReceiver(Receiver) override {}
  void SetAcceptor(Acceptor) override {}
};

// Changes the end key of the region to "m", like a split.
absl::Status Shrink(const raft::EntryId&, const raft_cmdpb::AdminRequest&, AppliedRegion& region,
                    raftstore::Effect&) {
  region.region.set_end_key("m");
  metapb::RegionEpoch& epoch = *region.region.mutable_region_epoch();
  epoch.set_version(epoch.version() + 1);
  return absl::OkStatus();
}

class RaftStorageTest : public raftstore::WholeStoreTest {
 protected:
  void SetUp() override {
    const auto may_propose = [](const auto&, const auto&, const auto&) { return absl::OkStatus(); };
    Start({1}, network_, {{raft_cmdpb::Split, {.propose = may_propose, .apply = Shrink}}});
    storage_.emplace(*store_, machine_.kv(), machine_.clock());
    actor_.RunFor(std::chrono::seconds(3));
    ASSERT_EQ(core().role(), raft::Role::kLeader);
  }

  // Runs the store until the call ends, and returns its result.
  template <typename T>
  T Await(asio::awaitable<T> call) {
    std::optional<T> result;
    StartCoroutine(InlineExecutor(), std::move(call),
                   [&](const std::exception_ptr& error, T value) {
                     if (error) std::rethrow_exception(error);
                     result = std::move(value);
                   });
    actor_.RunFor(std::chrono::seconds(1));
    return std::move(result).value();
  }

  void Put(const std::string& key) {
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, key, "value of " + key);
    const absl::Status status = Await(storage_->Write({}, std::move(writes)));
    ASSERT_TRUE(status.ok()) << status;
  }

  // Sends a put of the key "a" with an id, and with a new ticket.
  absl::Status Attempt(uint64_t id, Duration retry_age = {}) {
    kvrpcpb::Context context;
    errorpb::WriteTicket& ticket = *context.mutable_ticket();
    WriteSet writes;
    writes.Put(ColumnFamily::kDefault, "a", Concat(id));
    ticket = RegionErrorOf(Await(storage_->Write(context, writes))).value().fresh_ticket();
    ticket.set_lifetime_ns(Duration(std::chrono::seconds(5)).count());
    ticket.set_write_id(id);
    ticket.set_retry_age_ns(retry_age.count());
    return Await(storage_->Write(context, writes));
  }

  std::unique_ptr<StorageReader> Reader() {
    auto reader = Await(storage_->Reader({}));
    EXPECT_TRUE(reader.ok()) << reader.status();
    return *std::move(reader);
  }

  void ShrinkRegion() {
    raft_cmdpb::RaftCmdRequest command;
    command.mutable_header()->set_region_id(1);
    *command.mutable_header()->mutable_region_epoch() = Region().region_epoch();
    command.mutable_admin_request()->set_cmd_type(raft_cmdpb::Split);
    std::optional<absl::Status> status;
    store_->Propose(std::move(command), [&](absl::Status done) { status = std::move(done); });
    actor_.RunFor(std::chrono::seconds(1));
    ASSERT_TRUE(status.has_value() && status->ok()) << status.value_or(absl::OkStatus());
    ASSERT_EQ(Region().end_key(), "m");
  }
  const metapb::Region& Region() const { return store_->peer(1)->region(); }

  NoNetwork network_;
  std::optional<RaftStorage> storage_;
};

Content Rest(StorageIterator& iterator) {
  Content content;
  for (; iterator.Valid(); iterator.Next()) content.emplace(iterator.key(), iterator.value());
  EXPECT_TRUE(iterator.status().ok()) << iterator.status();
  return content;
}

Content Scan(StorageReader& reader) {
  const auto iterator = reader.NewIterator(ColumnFamily::kDefault, {});
  iterator->SeekToFirst();
  return Rest(*iterator);
}

TEST_F(RaftStorageTest, AReaderKeepsItsRegion) {
  Put("a");
  Put("z");
  const Content both = {{"a", "value of a"}, {"z", "value of z"}};
  const auto before = Reader();
  const auto under_way = before->NewIterator(ColumnFamily::kDefault, {});
  under_way->SeekToFirst();

  ShrinkRegion();
  EXPECT_EQ(Rest(*under_way), both);
  EXPECT_EQ(Scan(*before), both);
  EXPECT_EQ(before->Get(ColumnFamily::kDefault, "z").value(), "value of z");

  const auto after = Reader();
  EXPECT_EQ(Scan(*after), (Content{{"a", "value of a"}}));
  const auto beyond = after->Get(ColumnFamily::kDefault, "z");
  const auto error = RegionErrorOf(beyond.status());
  ASSERT_TRUE(error.has_value()) << beyond.status();
  EXPECT_TRUE(error->has_key_not_in_region());
  EXPECT_TRUE(after->Covers("a").ok());
  EXPECT_EQ(after->Covers("z"), beyond.status());
  EXPECT_TRUE(before->Covers("z").ok());
}

TEST_F(RaftStorageTest, TheLeaseAlsoServesAReaderOfThePreviousTerm) {
  const auto view = std::const_pointer_cast<raftstore::RegionView>(store_->views().Find(1));
  const auto needs_actor = [&](raft::Term term) {
    view->SetLease(Duration::max());
    kvrpcpb::Context context;
    context.set_term(term);
    bool has_ended = false;
    StartCoroutine(InlineExecutor(), storage_->Reader(context),
                   [&](const std::exception_ptr&, const auto&) { has_ended = true; });
    const bool has_waited = !has_ended;
    actor_.RunFor(std::chrono::seconds(1));
    return has_waited;
  };
  EXPECT_FALSE(needs_actor(view->term));
  EXPECT_FALSE(needs_actor(view->term - 1));
  EXPECT_TRUE(needs_actor(view->term - 2));
  EXPECT_TRUE(needs_actor(view->term + 1));
}

TEST_F(RaftStorageTest, ARequestThatNamesARegionNeedsItsEpoch) {
  kvrpcpb::Context context;
  context.set_region_id(1);
  const auto expect_refusal = [this](const absl::Status& status) {
    const auto error = RegionErrorOf(status);
    ASSERT_TRUE(error.has_value()) << status;
    ASSERT_EQ(error->epoch_not_match().current_regions_size(), 1);
    EXPECT_EQ(error->epoch_not_match().current_regions(0).SerializeAsString(),
              Region().SerializeAsString());
  };
  expect_refusal(Await(storage_->Reader(context)).status());
  expect_refusal(Await(storage_->Write(context, {})));

  *context.mutable_region_epoch() = Region().region_epoch();
  EXPECT_TRUE(Await(storage_->Reader(context)).ok());
  EXPECT_TRUE(Await(storage_->Write(context, {})).ok());
}

TEST_F(RaftStorageTest, AppliesARetryOnlyIfNoEarlierAttemptCanHaveBeenApplied) {
  ASSERT_EQ(Attempt(1), absl::OkStatus());
  ASSERT_EQ(Attempt(2, std::chrono::seconds(1)), absl::OkStatus());
  EXPECT_EQ(Attempt(1, std::chrono::seconds(4)), absl::OkStatus());
  EXPECT_TRUE(absl::IsFailedPrecondition(Attempt(3, std::chrono::hours(1))));  // before the start
  EXPECT_EQ(Reader()->Get(ColumnFamily::kDefault, "a").value(), "2");
}

}  // namespace
}  // namespace tinykv
