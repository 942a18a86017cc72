// These tests cover a client of a cluster with several regions, which change while it works.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <future>
#include <map>
#include <memory>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/client/hurried_time_test_util.h"
#include "common/client/raw_client.h"
#include "common/client/raw_loader.h"
#include "common/client/raw_scanner.h"
#include "common/client/region_change.h"
#include "common/client/region_reader.h"
#include "common/storage/region_error.h"
#include "graders/fakes/toy_store.h"

namespace tinykv {
namespace {

using Counts = std::vector<uint64_t>;

// RegionClient has four toy stores that play a cluster. At the start, region 1 has all keys, and
// store 1 leads it.
class RegionClient : public testing::Test {
 protected:
  RegionClient() {
    for (size_t i = 0; i < stores_.size(); ++i) stores_[i]->Join(regions_, i + 1);
  }

  ToyStore& Store(uint64_t id) { return *stores_[id - 1]; }

  // Returns a client that knows only one store, unless `options` has other addresses.
  std::unique_ptr<RawClient> Open(uint64_t store = 1, ClientOptions options = {.address = ""}) {
    if (options.address.empty()) options.address = Store(store).address();
    auto client = RawClient::Open(options);
    EXPECT_TRUE(client.ok()) << client.status();
    return *std::move(client);
  }

  // Returns the number of raw requests that each store got since the last call.
  Counts Requests() {
    Counts counts;
    for (size_t i = 0; i < stores_.size(); ++i) {
      counts.push_back(stores_[i]->requests() - requests_[i]);
      requests_[i] += counts.back();
    }
    return counts;
  }

  uint64_t StatusRequests() const {
    return std::accumulate(
        stores_.begin(), stores_.end(), uint64_t{0},
        [](uint64_t sum, const auto& store) { return sum + store->status_requests(); });
  }

  // Moves the region to one store only.
  void MoveTo(uint64_t region, uint64_t store) {
    regions_.AddPeer(region, store);
    regions_.Transfer(region, store);
    for (uint64_t other = 1; other <= stores_.size(); ++other) {
      if (other != store) regions_.RemovePeer(region, other);
    }
  }

  ToyRegions regions_;
  std::array<std::unique_ptr<ToyStore>, 4> stores_ = {
      std::make_unique<ToyStore>(), std::make_unique<ToyStore>(), std::make_unique<ToyStore>(),
      std::make_unique<ToyStore>()};
  std::array<uint64_t, 4> requests_ = {};
};

std::vector<std::string> KeysOf(RawScanner& scanner) {
  std::vector<std::string> keys;
  while (true) {
    const auto page = scanner.Next();
    EXPECT_TRUE(page.ok()) << page.status();
    if (!page.ok() || page->empty()) return keys;
    for (const KeyValue& pair : *page) keys.push_back(pair.key);
  }
}

TEST_F(RegionClient, DoesNotReadRegionsWhileOneHasAllKeys) {
  const auto client = Open();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(client->Put("k", "v").ok());
  EXPECT_EQ(*client->Get("k"), "v");
  EXPECT_EQ(StatusRequests(), 0u);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client->Scan("", 10)->size(), 1u);
  EXPECT_EQ(StatusRequests(), 1u) << "only for the first scan";
  EXPECT_EQ(Requests(), (Counts{7, 0, 0, 0}));
}

TEST_F(RegionClient, SendsEachRequestToTheLeaderOfItsRegion) {
  regions_.Transfer(regions_.Split("g"), 2);
  regions_.Transfer(regions_.Split("p"), 3);
  const auto client = Open();
  for (const char* key : {"a", "g", "z"}) EXPECT_TRUE(client->Put(key, key).ok());
  Requests();
  for (const char* key : {"a", "f", "g", "h", "o", "p", "q"}) {
    EXPECT_TRUE(client->Get(key).ok()) << key;
  }
  EXPECT_TRUE(client->Delete("z").ok());
  EXPECT_EQ(Requests(), (Counts{2, 3, 3, 0}));
  EXPECT_EQ(StatusRequests(), 1u);
}

TEST_F(RegionClient, NoticesRegionsThatSplitAndChangeTheirLeaders) {
  const auto client = Open();
  EXPECT_TRUE(client->Put("m", "1").ok());
  for (const char* key : {"t", "g", "m"}) {
    regions_.Transfer(regions_.Split(key), 1 + key[0] % 4);
    EXPECT_EQ(*client->Get("m"), "1");
    for (const char* other : {"a", "g", "m", "z"}) EXPECT_TRUE(client->Put(other, "1").ok());
  }
  EXPECT_LE(StatusRequests(), 1u) << "errors name the new regions";
}

TEST_F(RegionClient, FindsRegionsThatHaveMovedToOtherStores) {
  const uint64_t right = regions_.Split("m");
  MoveTo(1, 2);
  MoveTo(right, 3);
  const auto client = Open();  // Store 1 has no region at all.
  EXPECT_TRUE(client->Put("a", "1").ok());
  EXPECT_TRUE(client->Put("z", "2").ok());
  regions_.AddPeer(right, 4);
  regions_.Transfer(right, 4);
  regions_.RemovePeer(right, 3);
  EXPECT_EQ(*client->Get("z"), "2");
  EXPECT_EQ(*client->Get("a"), "1");
}

TEST_F(RegionClient, FindsARegionWhoseFormerStoresAreGone) {
  const uint64_t right = regions_.Split("m");
  HurriedTime time;
  const auto client = Open(1, {.address = "", .clock = &time, .executor = &time});
  regions_.RemovePeer(right, 4);
  regions_.Transfer(right, 3);
  EXPECT_TRUE(client->Put("z", "1").ok());
  MoveTo(1, 1);
  MoveTo(right, 4);
  stores_[1].reset();
  stores_[2].reset();
  EXPECT_EQ(*client->Get("z"), "1");
}

TEST_F(RegionClient, UsesTheAddressesThatItWasGivenIfOthersDoNotWork) {
  MoveTo(regions_.Split("m"), 2);
  for (uint64_t id = 1; id <= stores_.size(); ++id) {
    kvrpcpb::StoreStatusResponse status = regions_.StatusOf(id);
    for (metapb::Store& store : *status.mutable_stores()) store.set_address("127.0.0.1:1");
    Store(id).Report(status);
  }
  const auto client = Open(1, {.address = Concat(Store(1).address(), ",", Store(2).address())});
  EXPECT_TRUE(client->Put("z", "1").ok());
}

TEST_F(RegionClient, AsksOtherPeersWhenTheLeaderIsDeadOrBusy) {
  const uint64_t right = regions_.Split("m");
  HurriedTime time;
  const auto client = Open(1, {.address = "", .clock = &time, .executor = &time});
  regions_.Transfer(right, 2);
  EXPECT_TRUE(client->Put("z", "1").ok());
  Store(2).Follow({.failing = 1'000'000, .failure = ToyStore::Failure::kBusy});
  regions_.Transfer(right, 3);
  EXPECT_EQ(*client->Get("z"), "1");
  stores_[2].reset();
  regions_.Transfer(right, 4);
  EXPECT_EQ(*client->Get("z"), "1");
}

TEST_F(RegionClient, ScansThroughAllRegions) {
  const auto client = Open(2);
  std::vector<std::string> keys;
  for (char c = 'a'; c <= 'z'; ++c) keys.push_back({c});
  for (const std::string& key : keys) ASSERT_TRUE(client->Put(key, "v").ok());
  // Some of the regions are empty, and each store has only some regions.
  for (const char* key : {"c", "cc", "cd", "m", "z", "zz", "zzz"}) {
    MoveTo(regions_.Split(key), 1 + key[0] % 4);
  }
  MoveTo(1, 2);
  for (const uint32_t pairs : {1u, 5u, 100u}) {
    for (const auto& same : {Open(2), Open(3)}) {
      RawScanner all(*same, {.page_pairs_max = pairs});
      EXPECT_EQ(KeysOf(all), keys);
      EXPECT_TRUE(all.Next()->empty());
    }
  }
  RawScanner middle(*client, {.start = "b", .end = "n", .page_pairs_max = 3});
  EXPECT_EQ(KeysOf(middle), std::vector<std::string>(keys.begin() + 1, keys.begin() + 13));
  RawScanner none(*client, {.start = "z\x01"});
  EXPECT_TRUE(KeysOf(none).empty());
}

TEST_F(RegionClient, ScansOnWhileRegionsChange) {
  const auto client = Open();
  for (int i = 100; i < 200; ++i) ASSERT_TRUE(client->Put(std::to_string(i), "v").ok());
  RawScanner scanner(*client, {.page_pairs_max = 7});
  std::vector<std::string> keys;
  for (auto page = *scanner.Next(); !page.empty(); page = *scanner.Next()) {
    for (const KeyValue& pair : page) keys.push_back(pair.key);
    regions_.Transfer(regions_.Split(page.back().key + "5"), 1 + keys.size() % 4);
  }
  ASSERT_EQ(keys.size(), 100u);
  EXPECT_TRUE(std::is_sorted(keys.begin(), keys.end()));
}

TEST_F(RegionClient, LoadsIntoAllRegions) {
  const auto client = Open();
  regions_.Transfer(regions_.Split("1500"), 2);
  RawLoader loader(*client, {});
  for (int i = 1000; i < 2000; ++i) {
    if (i % 100 == 50) regions_.Transfer(regions_.Split(std::to_string(i)), 1 + i / 100 % 4);
    ASSERT_TRUE(loader.Put(std::to_string(i), "v").ok());
  }
  ASSERT_TRUE(loader.Finish().ok());
  EXPECT_EQ(regions_.contents(ColumnFamily::kDefault).size(), 1000u);
}

TEST_F(RegionClient, ReadsTheRegionsOnceForManyRequests) {
  regions_.Transfer(regions_.Split("1500"), 2);
  // A call cannot share a question that ends after its own deadline. So the clock stands still.
  const HurriedTime stopped;
  const auto client = Open(1, {.address = Concat(Store(1).address(), ",", Store(2).address()),
                               .deadline = std::chrono::seconds(60),
                               .clock = &stopped});
  Store(1).Hold();
  std::thread caller([&] {
    RawLoader loader(*client, {.puts_max = 200});
    for (int i = 1400; i < 1600; ++i) EXPECT_TRUE(loader.Put(std::to_string(i), "v").ok());
    EXPECT_TRUE(loader.Finish().ok());
  });
  Store(1).WaitForHeld(200);  // All of these puts will fail, because they name no region.
  Store(1).Release();
  caller.join();
  EXPECT_EQ(StatusRequests(), 1u);
}

// The answer may arrive between a call's look at the routes and its question.
TEST_F(RegionClient, DoesNotReadRegionsThatHaveJustArrived) {
  const auto routes = ClusterRoutes::Make({.address = Store(1).address()});
  ASSERT_TRUE(routes.ok()) << routes.status();
  RegionReader reader(**routes, SystemClock());
  for (int i = 0; i < 2; ++i) {
    std::promise<absl::Status> promise;
    auto result = promise.get_future();
    reader.Read({.kind = Aim::Kind::kScan, .key = "k"}, std::chrono::seconds(60),
                [done = std::move(promise)](const StoreRoute&, const absl::Status& status) mutable {
                  done.set_value(status);
                });
    EXPECT_TRUE(result.get().ok());
  }
  EXPECT_EQ(StatusRequests(), 1u);
}

TEST_F(RegionClient, CanBeDestroyedAsSoonAsACallReturns) {
  Store(1).Report({});  // The answer ends the call, because the store has no region.
  for (int i = 0; i < 300; ++i) {
    const auto client = Open(1, {.address = "", .attempts_max = 1});
    EXPECT_TRUE(absl::IsUnavailable(client->Scan("k", 1).status()));
  }
}

TEST_F(RegionClient, KeepsTheDeadlineWhenNoStoreHasTheRegion) {
  HurriedTime time;
  const auto client = Open(1, {.address = "", .clock = &time, .executor = &time});
  kvrpcpb::StoreStatusResponse nothing;
  nothing.set_store_id(1);
  regions_.Split("m");
  for (const auto& store : stores_) store->Report(nothing);
  for (const absl::Status& status : {client->Put("k", "v"), client->Scan("k", 1).status()}) {
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
    EXPECT_TRUE(Contains(MessageOf(status), "does not have the region of key \"k\""));
  }
  EXPECT_LT(time.Now(), 2 * ClientOptions().deadline);
}

// One thread changes the regions at random, while others read and write through the same client.
TEST_F(RegionClient, IsSafeForManyThreadsWhileRegionsChange) {
  constexpr int kThreads = 4;
  const auto client = Open(1, {.address = "", .deadline = std::chrono::seconds(60)});
  std::atomic<int> running = kThreads;
  std::vector<std::thread> threads;
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&, thread] {
      for (int i = 0; i < 300; ++i) {
        const std::string key = Concat(i % 10, "-", thread);
        EXPECT_TRUE(client->Put(key, std::to_string(i)).ok());
        EXPECT_EQ(*client->Get(key), std::to_string(i));
      }
      --running;
    });
  }
  Random random(1);
  while (running > 0) {
    const uint64_t region = regions_.Split(std::to_string(random.Uniform(100)));
    const uint64_t store = 1 + random.Uniform(4);
    regions_.AddPeer(region, store);
    regions_.Transfer(region, store);
    regions_.RemovePeer(region, 1 + random.Uniform(4));
    RawScanner scanner(*client, {.page_pairs_max = 5});
    EXPECT_LE(KeysOf(scanner).size(), 40u);
  }
  for (std::thread& thread : threads) thread.join();
  RawScanner scanner(*client, {});
  EXPECT_EQ(KeysOf(scanner).size(), 40u);
}

class RegionChange : public RegionClient {
 protected:
  // Returns a request for region 1, as its epoch is now.
  kvrpcpb::ChangeRegionRequest Request() {
    kvrpcpb::ChangeRegionRequest request;
    request.mutable_context()->set_region_id(1);
    *request.mutable_context()->mutable_region_epoch() =
        regions_.StatusOf(1).peers(0).region().region_epoch();
    return request;
  }
  ClientOptions Options() { return {.address = Store(4).address()}; }
};

TEST_F(RegionChange, FindsTheLeader) {
  kvrpcpb::ChangeRegionRequest request = Request();
  request.set_transfer_to(3);
  EXPECT_TRUE(ChangeRegion(Options(), request).ok());
  request.set_split_at("m");
  EXPECT_TRUE(ChangeRegion(Options(), request).ok());
  EXPECT_EQ(regions_.StatusOf(1).peers_size(), 2);
}

TEST_F(RegionChange, DoesNotChangeARegionThatHasChanged) {
  kvrpcpb::ChangeRegionRequest request = Request();
  request.set_split_at("m");
  EXPECT_TRUE(ChangeRegion(Options(), request).ok());
  const absl::Status again = ChangeRegion(Options(), request);
  EXPECT_TRUE(absl::IsFailedPrecondition(again)) << again;
  EXPECT_TRUE(Contains(MessageOf(again), "region 1 has changed in the meantime"));
}

TEST_F(RegionChange, SaysThatAStoreWithoutTheCallCannotDoIt) {
  ToyStore old;
  kvrpcpb::StoreStatusResponse status = regions_.StatusOf(1);
  status.mutable_stores(0)->set_address(old.address());
  old.Report(status);
  const absl::Status refused = ChangeRegion({.address = old.address()}, Request());
  EXPECT_TRUE(absl::IsUnimplemented(refused)) << refused;
  EXPECT_TRUE(Contains(MessageOf(refused), "cannot change its regions"));
}

}  // namespace
}  // namespace tinykv
