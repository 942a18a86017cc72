#include "common/security/access_policy.h"

#include <gtest/gtest.h>

#include "common/base/status.h"
#include "common/base/text_test_util.h"

namespace tinykv {
namespace {

Role HighestRole(const AccessPolicy& policy, const Caller& caller) {
  for (const Role role : {Role::kStore, Role::kAdmin, Role::kWrite, Role::kRead}) {
    if (policy.Check(caller, role).ok()) return role;
  }
  return Role::kNone;
}

TEST(AccessPolicy, HashesTokensLikeSha256sum) {
  EXPECT_EQ(HashOfToken("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(AccessPolicy, AdmitsEveryCallerWithoutSettings) {
  const AccessPolicy policy({});
  EXPECT_EQ(policy.RoleOfEveryone(), Role::kStore);
  EXPECT_EQ(HighestRole(policy, {}), Role::kStore);
}

TEST(AccessPolicy, RecognizesStoresByTheSecretOrByTheirNames) {
  const AccessPolicy policy({.secret = "secret", .store_names = {"store"}});
  EXPECT_EQ(policy.RoleOfEveryone(), Role::kAdmin);
  EXPECT_EQ(HighestRole(policy, {.token = "secret"}), Role::kStore);
  EXPECT_EQ(HighestRole(policy, {.names = {"host", "store"}}), Role::kStore);
  EXPECT_EQ(HighestRole(policy, {.names = {"secret"}, .token = "store"}), Role::kAdmin);
  EXPECT_EQ(HighestRole(policy, {.token = HashOfToken("secret")}), Role::kAdmin);
  EXPECT_EQ(HighestRole(AccessPolicy({.store_names = {"store"}}), {}), Role::kAdmin);
}

TEST(AccessPolicy, GivesUsersTheirRoles) {
  AccessPolicy policy({.secret = "secret"});
  ASSERT_TRUE(
      policy.SetUsers(Concat("# users\n\nann admin  # on call\nbob write ", HashOfToken("b")))
          .ok());
  EXPECT_EQ(policy.RoleOfEveryone(), Role::kNone);
  EXPECT_EQ(HighestRole(policy, {.names = {"ann"}}), Role::kAdmin);
  EXPECT_EQ(HighestRole(policy, {.token = "b"}), Role::kWrite);
  EXPECT_EQ(HighestRole(policy, {.names = {"ann"}, .token = "b"}), Role::kWrite);
  EXPECT_EQ(HighestRole(policy, {.names = {"bob"}}), Role::kNone);
  EXPECT_EQ(HighestRole(policy, {.names = {"ann"}, .token = "wrong"}), Role::kNone);
  EXPECT_TRUE(absl::IsUnauthenticated(policy.Check({}, Role::kRead)));
  EXPECT_EQ(MessageOf(policy.Check({.token = "b"}, Role::kAdmin)),
            "this call needs the role admin, but user \"bob\" has the role write");

  ASSERT_TRUE(policy.SetUsers("anonymous read").ok());
  EXPECT_EQ(HighestRole(policy, {.names = {"ann"}}), Role::kRead);
  EXPECT_EQ(HighestRole(policy, {.token = "b"}), Role::kNone);
}

TEST(AccessPolicy, TakesNoUnknownTokenForCredentials) {
  AccessPolicy policy({.secret = "secret"});
  EXPECT_TRUE(policy.HasCredentials({.token = "secret"}));
  EXPECT_TRUE(policy.HasCredentials({.names = {"ann"}}));
  EXPECT_FALSE(policy.HasCredentials({.token = "b"}));
  EXPECT_FALSE(AccessPolicy({}).HasCredentials({}));
  ASSERT_TRUE(policy.SetUsers("bob write " + HashOfToken("b")).ok());
  EXPECT_TRUE(policy.HasCredentials({.token = "b"}));
}

TEST(AccessPolicy, RefusesOtherNamesThanTheAllowedOnes) {
  AccessPolicy policy({.store_names = {"store"}, .client_names = {"app"}});
  EXPECT_EQ(HighestRole(policy, {.names = {"app"}}), Role::kAdmin);
  EXPECT_EQ(HighestRole(policy, {.names = {"store"}}), Role::kStore);
  EXPECT_EQ(HighestRole(policy, {.names = {"other"}}), Role::kNone);
  ASSERT_TRUE(policy.SetUsers("bob write " + HashOfToken("b")).ok());
  EXPECT_EQ(HighestRole(policy, {.names = {"app"}, .token = "b"}), Role::kWrite);
  EXPECT_EQ(HighestRole(policy, {.names = {"other"}, .token = "b"}), Role::kNone);
}

TEST(AccessPolicy, KeepsItsUsersIfANewFileHasAMistake) {
  AccessPolicy policy({});
  ASSERT_TRUE(policy.SetUsers("ann read").ok());
  const auto mistake = [&](const std::string& line) {
    return std::string(MessageOf(policy.SetUsers("ann admin\n" + line)));
  };
  EXPECT_EQ(mistake("bob store"), "line 2: \"store\" is not a role; write read, write or admin");
  EXPECT_TRUE(Contains(mistake("bob"), "write NAME ROLE"));
  EXPECT_TRUE(Contains(mistake("ann write"), "listed twice"));
  EXPECT_TRUE(Contains(mistake("bob read the-token"), "SHA-256"));
  EXPECT_FALSE(Contains(mistake("bob read the-token"), "the-token"));
  const std::string hash = HashOfToken("t");
  EXPECT_TRUE(Contains(mistake(Concat("a read ", hash, "\nb admin ", hash)), "the same token"));
  EXPECT_EQ(HighestRole(policy, {.names = {"ann"}}), Role::kRead);
}

}  // namespace
}  // namespace tinykv
