#include "database/client/cluster_caller.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "common/env/coroutine.h"
#include "common/server/server.h"

namespace tinykv::ranges {
namespace {

TEST(ClusterCaller, EndsARunningCallWhenItsServerStops) {
  std::atomic<bool> is_open = true;
  std::promise<absl::AnyInvocable<void(absl::StatusOr<kvrpcpb::RawGetResponse>)>> held;
  Metrics metrics;
  Server other({.listen = "127.0.0.1:0"}, metrics, SystemClock());
  other.handlers().raw_get = [&](const kvrpcpb::RawGetRequest&) {
    is_open = false;
    return AwaitCallback<absl::StatusOr<kvrpcpb::RawGetResponse>>(
        [&held](auto done) { held.set_value(std::move(done)); });
  };
  ASSERT_TRUE(other.Start().ok());
  ClusterCaller caller({.address = other.address(), .deadline = std::chrono::hours(1)},
                       [&] { return is_open ? absl::OkStatus() : Unavailable("it stops"); });
  const kvrpcpb::RawGetRequest request;
  kvrpcpb::RawGetResponse response;
  EXPECT_EQ(WaitFor(InlineExecutor(), caller.Send(other.address(), "/tinykvpb.TinyKv/RawGet",
                                                  request, response, std::chrono::hours(1))),
            Unavailable("it stops"));
  held.get_future().get()(response);
}

}  // namespace
}  // namespace tinykv::ranges
