#include "benchmarks/lsm/run.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "benchmarks/lsm/measure.h"
#include "benchmarks/lsm/records.h"

namespace tinykv::bench {
namespace {

void DropFromPageCache(const std::string& folder) {
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const int file = open(entry.path().c_str(), O_RDONLY);
    if (file < 0) continue;
    fdatasync(file);  // The kernel drops only clean pages.
    posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    close(file);
  }
}

}  // namespace

Run::~Run() {
  engine_.reset();
  std::filesystem::remove_all(options_.folder);
}

void Run::Measure(const Workload& workload) {
  workload_ = workload.name;
  threads_ = workload.threads;
  workload.measure(*this);
}

void Run::Report(const std::string& measure, double value) {
  results_.push_back({workload_, measure, value});
}

Engine& Run::OpenEmpty(size_t column_families) {
  engine_.reset();
  std::filesystem::remove_all(options_.folder);
  std::filesystem::create_directories(options_.folder);
  engine_ = OpenEngine(options_.subject, options_.folder, column_families);
  has_records_ = false;
  return *engine_;
}

Engine& Run::OpenWithRecords() {
  if (has_records_) return *engine_;
  OpenEmpty();
  const auto writer = engine_->NewWriter();
  for (uint64_t i = 0; i < options_.records; ++i) {
    const uint64_t record = ShuffledRecord(i, options_.records);
    writer->Put(0, Key(record).view(), ValueOf(record).view());
    writer->Commit(/*sync=*/false);
  }
  engine_->Flush();
  AwaitIdle();
  has_records_ = true;
  return *engine_;
}

void Run::CloseAndDropCaches() {
  OpenWithRecords();
  engine_.reset();
  DropFromPageCache(options_.folder);
}

Engine& Run::Reopen() {
  engine_ = OpenEngine(options_.subject, options_.folder, /*column_families=*/1);
  return *engine_;
}

}  // namespace tinykv::bench
