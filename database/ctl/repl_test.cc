#include "clients/ctl/repl.h"

#include <gtest/gtest.h>

#include "common/base/status.h"
#include "common/client/attempt.h"
#include "common/client/failed_attempts.h"
#include "database/ctl/additions.h"

namespace tinykv::ctl {
namespace {

using Words = std::vector<std::string>;

TEST(SplitLine, SplitsAtBlanksOutsideQuotes) {
  EXPECT_EQ(*SplitLine(""), Words());
  EXPECT_EQ(*SplitLine(" \t "), Words());
  EXPECT_EQ(*SplitLine("put a b\r"), (Words{"put", "a", "b"}));
  EXPECT_EQ(*SplitLine("put  \"two words\"\t\"\""), (Words{"put", "two words", ""}));
  EXPECT_EQ(*SplitLine("a\"b c\"d"), (Words{"ab cd"}));
}

TEST(SplitLine, LeavesEscapesToWhoReadsTheWords) {
  EXPECT_EQ(*SplitLine("put \\x00 \\\\"), (Words{"put", "\\x00", "\\\\"}));
  EXPECT_EQ(*SplitLine("\"say \\\"hi\\\"\" x"), (Words{"say \\\"hi\\\"", "x"}));
  EXPECT_EQ(*SplitLine("a\\"), (Words{"a\\"}));
}

TEST(SplitLine, WantsQuotesClosed) {
  EXPECT_TRUE(absl::IsInvalidArgument(SplitLine("put \"a").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(SplitLine("put \"a\\\"").status()));
}

TEST(ReplWords, AreAllCommands) {
  Words words = ReplWords(kDatabaseAdditions);
  // Hand-outs lack these.
  for (const char* word : {"can-stop", "compact", "completion", "directory", "doctor", "gc",
                           "recover", "restore", "undo", "verify-backup"})
    std::erase(words, word);
  EXPECT_EQ(words,
            (Words{"backup",    "check", "cluster", "delete",   "dump", "exit", "get",    "help",
                   "load",      "locks", "mvcc",    "operator", "put",  "quit", "region", "scan",
                   "scheduler", "store", "table",   "tso",      "ttl",  "txn",  "watch"}));
}

TEST(AdviceOnTls, IsGivenOnlyIfARunningServerFailsToConnect) {
  const auto advice = [](const std::string& text) {
    const grpc::Status status(grpc::StatusCode::UNAVAILABLE, text);
    FailedAttempts attempts;
    attempts.Add("a:1", StatusOfAttempt({.address = "a:1"}, status, nullptr));
    attempts.Add("b:1", Unavailable("b:1 is down"));
    return AdviceOnTls(Annotate(attempts.Summary(Duration(0)), "get"));
  };
  const std::string failed = "failed to connect to all addresses; last error: ";
  EXPECT_TRUE(advice(failed + "Socket closed").starts_with("the server closes the connection"));
  EXPECT_TRUE(advice(failed + "Hostname Verification Check failed.")
                  .starts_with("the server's certificate does not name"));
  EXPECT_TRUE(advice(failed + "wrong version number").starts_with("the server does not use TLS"));
  EXPECT_EQ(advice(failed + "Connection refused"), "");
  EXPECT_EQ(advice("Socket closed"), "");
}

}  // namespace
}  // namespace tinykv::ctl
