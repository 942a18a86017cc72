#include "benchmarks/lsm/measure.h"

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <thread>
#include <vector>

namespace tinykv::bench {
namespace {

using std::chrono::milliseconds;

constexpr double kMiB = 1 << 20;

// Returns the number behind `name` in a file of /proc.
uint64_t NumberIn(const char* file, const std::string& name) {
  std::ifstream words(file);
  std::string word;
  uint64_t number = 0;
  while (words >> word) {
    if (word == name && words >> number) return number;
  }
  Fail(name + " is missing in " + file);
}

}  // namespace

double Milliseconds(Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

double SecondsSince(Duration begin) {
  return std::chrono::duration<double>(SystemClock().Now() - begin).count();
}

double MeasureRate(Engine& engine, int threads, Duration duration,
                   const std::function<void(Client&)>& operation) {
  constexpr int kOperationsPerLook = 16;  // The clock costs as much as a fast operation.
  std::atomic<uint64_t> operations = 0;
  const Duration begin = SystemClock().Now();
  const auto work = [&](uint64_t seed) {
    Client client = {Random(seed), engine.NewWriter()};
    do {
      for (int i = 0; i < kOperationsPerLook; ++i) operation(client);
      operations += kOperationsPerLook;
    } while (SystemClock().Now() - begin < duration);
  };
  std::vector<std::thread> pool;
  for (int thread = 1; thread <= threads; ++thread) pool.emplace_back(work, thread);
  for (std::thread& thread : pool) thread.join();
  return static_cast<double>(operations) / SecondsSince(begin);
}

Duration AwaitIdle() {
  // LevelDB does not say whether it is compacting, so this must work without asking the engine.
  constexpr milliseconds kPeriod(100);
  constexpr double kIdleSecondsMax = 0.003;  // processor time in a period
  constexpr int kIdlePeriods = 5;            // A compaction may wait for the disk in between.
  asio::io_context context;
  Duration last_busy = SystemClock().Now();
  int idle_periods = 0;
  while (idle_periods < kIdlePeriods) {
    const std::clock_t before = std::clock();  // the processor time of all threads
    asio::steady_timer(context, kPeriod).wait();
    ++idle_periods;
    if (std::clock() - before > kIdleSecondsMax * CLOCKS_PER_SEC) {
      idle_periods = 0;
      last_busy = SystemClock().Now();
    }
  }
  return last_busy;
}

uint64_t BytesWritten() { return NumberIn("/proc/self/io", "wchar:"); }

double PeakMemoryMiB() {
  return static_cast<double>(NumberIn("/proc/self/status", "VmHWM:")) / 1024;
}

void ResetPeakMemory() { std::ofstream("/proc/self/clear_refs") << 5; }

double TablesMiB(const std::string& folder) {
  uint64_t bytes = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const auto extension = entry.path().extension();
    if (extension == ".sst" || extension == ".ldb") bytes += entry.file_size();
  }
  return static_cast<double>(bytes) / kMiB;
}

}  // namespace tinykv::bench
