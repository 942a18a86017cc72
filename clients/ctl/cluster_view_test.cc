#include "clients/ctl/cluster_view.h"

#include <gtest/gtest.h>

namespace tinykv::ctl {
namespace {

TEST(StateText, ShowsWhatTheSchedulerKnows) {
  metapb::Store store;
  schedulerpb::StoreStatus status;
  EXPECT_EQ(StateText(store, status), "up");
  status.mutable_stats()->set_is_busy(true);
  EXPECT_EQ(StateText(store, status), "up, busy");
  status.set_silent_seconds(29);
  EXPECT_EQ(StateText(store, status), "up, busy");
  status.set_silent_seconds(38);
  EXPECT_EQ(StateText(store, status), "silent");
  status.set_silent_seconds(1);
  status.mutable_stats()->set_is_stopping(true);
  EXPECT_EQ(StateText(store, status), "silent");
  status.set_is_dead(true);
  EXPECT_EQ(StateText(store, status), "dead");
  store.set_state(metapb::Offline);
  EXPECT_EQ(StateText(store, status), "offline, dead");
  store.set_state(metapb::Tombstone);
  EXPECT_EQ(StateText(store, status), "removed");
}

}  // namespace
}  // namespace tinykv::ctl
