// These tests run tinykv-dev as a process, as the tests of an application would.
#include <gtest/gtest.h>
#include <httplib.h>

#include <csignal>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/base/text_test_util.h"
#include "common/client/raw_client.h"
#include "common/client/txn/blocking.h"
#include "common/env/file_system.h"
#include "common/env/temporary_directory.h"
#include "graders/process/child_process.h"

namespace tinykv {
namespace {

constexpr Duration kDevDeadline = std::chrono::seconds(60);

// Dev is a process of tinykv-dev, which has become ready or has ended.
struct Dev {
  // `shell` has commands that run in the same process before the program.
  explicit Dev(const std::string& flags = "", const std::string& shell = ":")
      : process(*ChildProcess::Start(
            {"/bin/sh", "-c", Concat(shell, "; exec \"$0\" ", flags), ProgramPath("tinykv-dev")},
            logs.path() + "/errors")),
        line(nlohmann::json::parse(process->ReadLine().value_or("{}"))) {}

  std::string Errors() const { return *ReadFile(PosixFileSystem(), logs.path() + "/errors"); }
  ClientOptions Client() const { return {.address = line.at("address"), .deadline = kDevDeadline}; }

  // Runs tinykv-ctl, which must succeed, and returns the lines that it has printed.
  std::vector<std::string> Ctl(std::vector<std::string> words) const {
    words.insert(words.begin(),
                 {ProgramPath("tinykv-ctl"), "--address", Client().address, "--deadline", "60s"});
    const auto ctl = *ChildProcess::Start(words);
    std::vector<std::string> lines;
    for (auto next = ctl->ReadLine(); next.ok(); next = ctl->ReadLine()) lines.push_back(*next);
    EXPECT_EQ(ctl->Wait(), 0) << Errors();
    return lines;
  }

  int End(int signal) const {
    process->Signal(signal);
    return process->Wait();
  }

  TemporaryDirectory logs;
  std::unique_ptr<ChildProcess> process;
  nlohmann::json line;
};

using Lines = std::vector<std::string>;

// Returns a mebibyte that the engine cannot compress.
std::string RandomMebibyte() {
  Random random(1);
  std::string bytes(1 << 20, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

TEST(TinyKvDev, CommitsATransactionAcrossASplit) {
  const Dev dev;
  EXPECT_EQ(dev.Ctl({"scan"}), Lines());
  dev.Ctl({"region", "split", "1", "m"});
  EXPECT_EQ(dev.Ctl({"--json", "region", "list"}).size(), 2u);
  const auto committed =
      blocking::Run(**Database::Open(dev.Client()), [](blocking::Transaction& txn) {
        txn.Put("ann", "90");
        txn.Put("zoe", "110");
        return absl::OkStatus();
      });
  EXPECT_TRUE(committed.ok()) << committed.status();
  EXPECT_EQ(dev.Ctl({"scan"}), (Lines{"ann\t90", "zoe\t110"}));

  const auto page = httplib::Client(dev.line.at("dashboard").get<std::string>()).Get("/status");
  ASSERT_TRUE(page);
  EXPECT_EQ(nlohmann::json::parse(page->body).at("address"), dev.line.at("scheduler"));
  EXPECT_EQ(dev.End(SIGTERM), 0) << dev.Errors();
  EXPECT_FALSE(dev.process->ReadLine().ok());  // There is only one line.
}

TEST(TinyKvDev, RunsTwiceAndAcceptsTheFirstWriteWithoutARetry) {
  std::vector<std::unique_ptr<Dev>> both;
  for (const char* key : {"first", "second"}) {
    ClientOptions options = both.emplace_back(std::make_unique<Dev>("--raw"))->Client();
    options.on_attempt = [](const std::string&, const absl::Status& status) {
      EXPECT_TRUE(status.ok()) << status;
    };
    EXPECT_TRUE((*RawClient::Open(options))->Put(key, "1").ok());
  }
  EXPECT_EQ(both[0]->Ctl({"scan"}), Lines{"first\t1"});
  EXPECT_EQ(both[1]->Ctl({"scan"}), Lines{"second\t1"});
  EXPECT_EQ(both[0]->End(SIGINT), 0) << both[0]->Errors();
}

// With "ulimit -f 0", the first byte that is written to any file kills the process.
TEST(TinyKvDev, WritesNoFile) {
  const TemporaryDirectory home;
  const Dev dev("--raw 2>/dev/null",
                Concat("cd '", home.path(), "'; export HOME=$PWD TMPDIR=$PWD; ulimit -f 0"));
  const auto client = *RawClient::Open(dev.Client());
  const std::string value = RandomMebibyte();
  for (int i = 0; i < 12; ++i) ASSERT_TRUE(client->Put(Concat(i), value).ok());  // several tables
  EXPECT_TRUE(client->Get("0").value() == value);
  EXPECT_EQ(dev.End(SIGKILL), -SIGKILL);
  EXPECT_TRUE(std::filesystem::is_empty(home.path()));
  EXPECT_FALSE(std::filesystem::exists("/in-memory"));
}

TEST(TinyKvDev, EndsWithAnErrorWhenTheMemoryIsFull) {
  const Dev dev("--raw --memory 16MiB");
  ClientOptions options = dev.Client();
  options.attempts_max = 5;
  const auto client = *RawClient::Open(options);
  const std::string value = RandomMebibyte();
  int written = 0;
  while (written < 17 && client->Put(Concat(written), value).ok()) ++written;
  ASSERT_LT(written, 17);
  EXPECT_EQ(dev.process->Wait(), 1);
  EXPECT_TRUE(Contains(dev.Errors(), "tinykv-dev: the data needs more than 16MiB of memory; raise"))
      << dev.Errors();
}

TEST(TinyKvDev, ReplicatesOnSeveralStores) {
  const Dev dev("--stores 3");
  const auto region = nlohmann::json::parse(dev.Ctl({"--json", "region", "show", "1"}).at(0));
  EXPECT_EQ(region.at("peers").size(), 3u);
  dev.Ctl({"put", "a", "1"});
  EXPECT_EQ(dev.Ctl({"get", "a"}), Lines{"1"});
  EXPECT_EQ(dev.End(SIGTERM), 0) << dev.Errors();
}

TEST(TinyKvDev, NamesAWrongFlagAndATakenPort) {
  const Dev wrong("--stores 0");
  EXPECT_EQ(wrong.process->Wait(), 2);
  EXPECT_TRUE(wrong.Errors().starts_with("tinykv-dev: --stores")) << wrong.Errors();

  const Dev first;
  const std::string taken = first.line.at("address");
  const Dev second("--port " + taken.substr(taken.find(':') + 1));
  ASSERT_TRUE(second.line.empty());
  EXPECT_EQ(second.process->Wait(), 1);
  EXPECT_TRUE(Contains(second.Errors(), "cannot listen on " + taken)) << second.Errors();
}

}  // namespace
}  // namespace tinykv
