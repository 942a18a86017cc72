// These tests pass every input in corpus/ to its fuzzer. An input that reveals a bug ends the
// process, after its name was printed.
#include <gtest/gtest.h>

#include <iostream>
#include <string>

#include "common/base/log.h"
#include "common/env/file_system.h"
#include "graders/process/source_path_test_util.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

void Replay(const std::string& name, const Fuzzer& fuzzer) {
  log::SetLevel(log::Level::kOff);
  const std::string folder = JoinPath(SourcePath("tests/fuzz/corpus"), name);
  const auto files = PosixFileSystem().List(folder);
  ASSERT_TRUE(files.ok()) << files.status();
  int accepted = 0;
  int refused = 0;
  for (const std::string& file : *files) {
    std::cerr << name << '/' << file << '\n';
    const auto input = ReadFile(PosixFileSystem(), JoinPath(folder, file));
    ASSERT_TRUE(input.ok()) << input.status();
    const absl::Status status = fuzzer.run(*input);
    ++(status.ok() ? accepted : refused);
    if (file.starts_with("valid-")) {
      EXPECT_TRUE(status.ok()) << file
                               << " no longer reaches the code behind this error: " << status;
    }
  }
  EXPECT_GT(accepted, 0);
  EXPECT_GT(refused, 0);
}

TEST(Corpus, RevealsNoBugInTheStreamOfBatches) { Replay("batches", BatchesFuzzer()); }
TEST(Corpus, RevealsNoBugInTheConfiguration) { Replay("config", ConfigFuzzer()); }
TEST(Corpus, RevealsNoBugInTheLogReader) { Replay("log", LogFuzzer()); }
TEST(Corpus, RevealsNoBugInTheManifestReader) { Replay("manifest", ManifestFuzzer()); }
TEST(Corpus, RevealsNoBugInRaft) { Replay("raft", RaftFuzzer()); }
TEST(Corpus, RevealsNoBugInTheRequestHandlers) { Replay("requests", RequestsFuzzer()); }
TEST(Corpus, RevealsNoBugInTheScheduler) { Replay("scheduler", SchedulerFuzzer()); }
TEST(Corpus, RevealsNoBugInTheStore) { Replay("store", StoreFuzzer()); }
TEST(Corpus, RevealsNoBugInTheTableReader) { Replay("table", TableFuzzer()); }

}  // namespace
}  // namespace tinykv::fuzz
