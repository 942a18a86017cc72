#include "common/security/accounts.h"

#include <gtest/gtest.h>
#include <pwd.h>
#include <unistd.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <optional>

#include "common/base/status.h"
#include "common/base/text_test_util.h"

namespace tinykv {
namespace {

// OwnConnection is a connection from this process to itself.
struct OwnConnection {
  // Returns false if the machine lacks one of the addresses.
  bool Open(const char* listen, const char* connect) {
    const asio::ip::tcp::endpoint end(asio::ip::make_address(listen), 0);
    asio::ip::tcp::acceptor listener(context);
    asio::error_code error;
    listener.open(end.protocol(), error);
    if (!error) listener.bind(end, error);
    if (error) return false;
    listener.listen();
    client.connect({asio::ip::make_address(connect), listener.local_endpoint().port()}, error);
    if (!error) listener.accept(accepted);
    return !error;
  }

  void ExpectOwner(std::optional<uid_t> owner) {
    EXPECT_EQ(OwnerOfPeer(accepted.native_handle()), owner);
    EXPECT_EQ(OwnerOfPeerInProc(accepted.native_handle()), owner);
    EXPECT_EQ(CheckAccount(accepted.native_handle()).ok(), owner.has_value());
  }

  asio::io_context context;
  asio::ip::tcp::socket client{context};
  asio::ip::tcp::socket accepted{context};
};

TEST(Accounts, AConnectionHasAnOwnerUntilItIsClosed) {
  constexpr const char* kMapped = "::ffff:127.0.0.1";
  for (const auto& [listen, connect] :
       {std::pair<const char*, const char*>("127.0.0.1", "127.0.0.1"),
        {"127.0.0.1", kMapped},
        {kMapped, "127.0.0.1"},
        {"::1", "::1"}}) {
    SCOPED_TRACE(Concat(connect, " to ", listen));
    OwnConnection connection;
    if (!connection.Open(listen, connect)) continue;
    connection.ExpectOwner(geteuid());
    connection.client.shutdown(asio::socket_base::shutdown_send);
    connection.ExpectOwner(geteuid());
    connection.client.close();
    connection.ExpectOwner(std::nullopt);
  }
}

TEST(Accounts, AConnectionDoesNotGetTheOwnerOfTheNextUserOfItsPort) {
  OwnConnection connection;
  ASSERT_TRUE(connection.Open("127.0.0.1", "127.0.0.1"));
  const asio::ip::tcp::endpoint port = connection.client.local_endpoint();
  connection.client.set_option(asio::socket_base::linger(true, 0));
  connection.client.close();
  const asio::ip::tcp::acceptor next(connection.context, port);
  connection.ExpectOwner(std::nullopt);
}

TEST(Accounts, AServerTrustsItsUserAndRoot) {
  const Account server = {.user = 4'000'001, .group = 4'000'001};  // It has no name.
  EXPECT_TRUE(Trusts(server, server.user));
  EXPECT_TRUE(Trusts(server, 0));
  EXPECT_FALSE(Trusts(server, server.user + 1));
  EXPECT_TRUE(Contains(MessageOf(OtherAccountError()), "docs/operate/security.md"));
}

TEST(Accounts, OnlyAGroupWithTheNameOfTheUserIsPrivate) {
  const auto account_of = [](const char* name) -> std::optional<Account> {
    const passwd* entry = getpwnam(name);
    if (entry == nullptr) return std::nullopt;
    return Account{.user = entry->pw_uid, .group = entry->pw_gid};
  };
  const std::optional<Account> daemon = account_of("daemon");
  const std::optional<Account> nobody = account_of("nobody");
  if (!daemon || !nobody) GTEST_SKIP() << "needs the users daemon and nobody";
  EXPECT_EQ(PrivateGroupOf(*daemon), "daemon");
  EXPECT_FALSE(Trusts(*daemon, nobody->user));
  const Account in_shared_group = {.user = daemon->user, .group = nobody->group};
  EXPECT_EQ(PrivateGroupOf(in_shared_group), "");
  EXPECT_FALSE(Trusts(in_shared_group, nobody->user));
  EXPECT_EQ(PrivateGroupOf({.user = 0, .group = 0}), "");
}

}  // namespace
}  // namespace tinykv
