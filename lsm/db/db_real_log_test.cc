// These tests check how a real log file gets to the disk, and how it leaves. A simulated disk
// cannot show this, because it changes only the time that syncs take.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <memory>
#include <string>

#include "common/base/strings.h"
#include "common/env/executor.h"
#include "common/env/temporary_directory.h"
#include "lsm/db.h"

namespace {
std::atomic<int64_t> written_back_bytes = 0;
}  // namespace

// This definition replaces the one of the C library in this test program. That is harmless, because
// write-back is only a hint.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int sync_file_range(int /*fd*/, off64_t /*offset*/, off64_t bytes, unsigned /*flags*/) {
  written_back_bytes += bytes;
  return 0;
}

namespace tinykv::lsm {
namespace {

constexpr int64_t kMiB = 1 << 20;

class RealLog : public testing::Test {
 protected:
  void Open(bool write_back_log) {
    db_ = DB::Open({.file_system = &PosixFileSystem(),
                    .background = background_.get(),
                    .write_back_log = write_back_log},
                   directory_.path())
              .value();
  }

  // Writes 4 MiB in small batches, and returns the number of bytes whose write-back has begun.
  int64_t Write(const WriteOptions& options) {
    written_back_bytes = 0;
    for (int i = 0; i < 16; ++i) {
      WriteBatch batch;
      batch.Put(0, Concat("key-", i), std::string(kMiB / 4, 'x'));
      EXPECT_TRUE(db_->Write(options, batch).ok());
    }
    return written_back_bytes;
  }

  std::string FindLog() const {
    for (const auto& file : std::filesystem::directory_iterator(directory_.path())) {
      if (file.path().extension() == ".log") return file.path();
    }
    return "";
  }

  const TemporaryDirectory directory_;
  const std::unique_ptr<Executor> background_ = MakeThreadExecutor({.name = "engine"});
  std::unique_ptr<DB> db_;
};

TEST_F(RealLog, StaysInMemoryByDefault) {
  Open(/*write_back_log=*/false);
  EXPECT_EQ(Write({.sync = false}), 0);
}

TEST_F(RealLog, LeavesLittleForASyncIfItIsWrittenBack) {
  Open(/*write_back_log=*/true);
  EXPECT_GE(Write({.sync = false}), 3 * kMiB);
  ASSERT_TRUE(db_->Flush().ok());
  EXPECT_GE(Write({.sync = false}), 3 * kMiB) << "in the next log";
}

TEST_F(RealLog, DoesNotWriteBackWhatIsSynced) {
  Open(/*write_back_log=*/true);
  EXPECT_EQ(Write({.sync = true}), 0);
}

TEST_F(RealLog, IsFreedInStepsEvenIfItWasNeverSynced) {
  Open(/*write_back_log=*/true);
  Write({.sync = false});
  // This descriptor shows the size of the file, but does not count as a reader.
  const int observer = open(FindLog().c_str(), O_PATH);
  EXPECT_TRUE(db_->Flush().ok());
  db_.reset();  // waits for the removal of the log
  struct stat info;
  ASSERT_EQ(fstat(observer, &info), 0);
  close(observer);
  const int next_log = open(FindLog().c_str(), O_RDONLY);
  ASSERT_GE(next_log, 0);
  const bool has_leases = fcntl(next_log, F_SETLEASE, F_RDLCK) == 0;
  close(next_log);
  if (!has_leases) GTEST_SKIP() << "this file system cannot tell whether a file is open";
  EXPECT_LE(info.st_size, kMiB) << "only the last step is left to close()";
}

}  // namespace
}  // namespace tinykv::lsm
