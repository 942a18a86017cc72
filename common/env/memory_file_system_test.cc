// These tests cover what is special about files in memory.
// graders/sim/file_system_conformance_test.cc tests what every FileSystem must do.
#include "common/env/memory_file_system.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

#include "common/base/status.h"

namespace tinykv {
namespace {

TEST(MemoryFileSystem, RefusesBytesBeyondItsCapacity) {
  MemoryFileSystem files(10);
  const auto file = *files.Create("f");
  EXPECT_TRUE(file->Append("0123456789").ok());
  EXPECT_FALSE(files.was_full());
  const absl::Status full = file->Append("x");
  EXPECT_EQ(full.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(MessageOf(full), "f: write: No space left on device");
  EXPECT_EQ(files.Truncate("f", 11).code(), absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(files.was_full());
  EXPECT_EQ(*ReadFile(files, "f"), "0123456789");
  EXPECT_TRUE(files.Truncate("f", 4).ok());
  EXPECT_EQ(files.free_bytes(), 6u);
}

TEST(MemoryFileSystem, FreesAFileWithItsLastNameOrHandle) {
  MemoryFileSystem files(10);
  EXPECT_TRUE(WriteFileAtomically(files, "a", "old").ok());
  EXPECT_TRUE(WriteFileAtomically(files, "a", "four").ok());
  EXPECT_TRUE(files.Link("a", "b").ok());
  auto reader = *files.Open("b");
  EXPECT_TRUE(files.Remove("a").ok());
  EXPECT_TRUE(files.Remove("b").ok());
  EXPECT_EQ(files.free_bytes(), 6u);
  reader.reset();
  EXPECT_EQ(files.free_bytes(), 10u);
}

TEST(MemoryFileSystem, KeepsFoldersWithSimilarNamesApart) {
  MemoryFileSystem files(10);
  for (const char* path : {"/d/sub", "d-2/x", "d2//y/"}) {
    EXPECT_TRUE(files.CreateDirectories(path).ok());
  }
  EXPECT_FALSE(files.Rename("d", "d/sub/d").ok());
  EXPECT_FALSE(files.Rename("d", "d2").ok());
  EXPECT_TRUE(files.Rename("./d", "e").ok());
  EXPECT_EQ(*files.List("/"), (std::vector<std::string>{"d-2", "d2", "e"}));
  EXPECT_EQ(*files.List("e"), std::vector<std::string>{"sub"});
}

// Each thread appends to its own file, reads that of another thread, and creates and removes files.
TEST(MemoryFileSystem, ServesSeveralThreads) {
  constexpr int kThreads = 4;
  constexpr size_t kAppends = 500;
  constexpr uint64_t kCapacity = 1 << 20;
  MemoryFileSystem files(kCapacity);
  const auto work = [&files](int thread) {
    const auto own = *files.Create(Concat(thread));
    for (size_t i = 0; i < kAppends; ++i) {
      EXPECT_TRUE(own->Append("xxx").ok());
      const std::string other = ReadFile(files, Concat((thread + 1) % kThreads)).value_or("");
      EXPECT_EQ(other, std::string(other.size() / 3 * 3, 'x'));
      EXPECT_TRUE(WriteFileAtomically(files, Concat("short-", thread), "lived").ok());
      EXPECT_TRUE(files.Remove(Concat("short-", thread)).ok());
    }
  };
  std::vector<std::jthread> threads;
  for (int thread = 0; thread < kThreads; ++thread) threads.emplace_back(work, thread);
  threads.clear();
  EXPECT_EQ(files.free_bytes(), kCapacity - kThreads * kAppends * 3);
}

}  // namespace
}  // namespace tinykv
