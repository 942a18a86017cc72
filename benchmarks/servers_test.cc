#include "benchmarks/servers.h"

#include <gtest/gtest.h>

#include "common/base/status.h"

namespace tinykv::bench {
namespace {

TEST(FindServers, ReadsTheAddressAndAllProcesses) {
  const auto servers = FindServers("tinykv", {"etcd,127.0.0.1:1,7", "tinykv,127.0.0.1:2,8,9"});
  ASSERT_TRUE(servers.ok()) << servers.status();
  EXPECT_EQ(servers->address, "127.0.0.1:2");
  EXPECT_EQ(servers->pids, (std::vector<pid_t>{8, 9}));
}

TEST(FindServers, NamesWhatIsMissingOrWrong) {
  EXPECT_TRUE(absl::IsNotFound(FindServers("etcd", {"tinykv,127.0.0.1:2,8"}).status()));
  const absl::Status status = FindServers("etcd", {"etcd,127.0.0.1:1,x"}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_NE(MessageOf(status).find("\"x\""), std::string::npos) << status;
}

}  // namespace
}  // namespace tinykv::bench
