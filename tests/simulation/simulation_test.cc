// Each seed runs in a child process, because a simulation frees nothing, and may crash.
#include <execinfo.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "common/base/check.h"
#include "graders/cluster/test_seeds.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/methods.h"
#include "tests/simulation/run.h"

namespace tinykv::simulation {
namespace {

constexpr uint64_t kUsualSeeds = 10;
constexpr uint64_t kUsualSeedsWithMistakes = 2;
// With this many seeds, each feature must have happened, and with the second number each pair.
constexpr uint64_t kSeedsForFeatures = 200;
constexpr uint64_t kSeedsForPairs = 2000;
constexpr size_t kFailuresMax = 10;
constexpr char kFaultsVariable[] = "TINYKV_LASTING_FAULTS";

// A run needs about a minute of processor time at most, unless a thread loops.
constexpr time_t kProcessorSecondsMax = 600;
// This ends a thread that makes a real blocking call. It is generous, because the test runs at the
// lowest priority, and may get little processor time on a busy machine.
constexpr unsigned kRealSecondsMax = 3600;
constexpr size_t kShownLogBytes = 4000;

// A child leaves its Outcome in memory that it shares with the test.
struct Outcome {
  bool has_passed = false;
  uint64_t hash = 0;
  std::array<char, 4096> finding = {};
  Coverage coverage;
};

Outcome* outcome_of_child = nullptr;
std::string situation_of_child;

// Returns the plan of a seed that has only one episode. The seeds take turns with the faults that
// $TINYKV_LASTING_FAULTS lists. Ends the test at a wrong name.
Plan DrawWithChosenFault(uint64_t seed) {
  const char* const list = std::getenv(kFaultsVariable);
  TKV_CHECK(list != nullptr);
  std::vector<LastingFault> chosen;
  for (const auto part : absl::StrSplit(list, ',')) {
    const std::string name(part);
    const size_t earlier = chosen.size();
    std::string names = "all";
    for (size_t one = 0; one < kLastingFaults; ++one) {
      const auto fault = static_cast<LastingFault>(one);
      if (name == "all" || name == NameOf(fault)) chosen.push_back(fault);
      names += Concat(',', NameOf(fault));
    }
    if (chosen.size() > earlier) continue;
    std::cerr << kFaultsVariable << " has '" << name << "'. Choose from: " << names << '\n';
    _exit(2);
  }
  return Plan::DrawWithOnly(chosen[seed % chosen.size()], seed);
}

void OnSignal(int number, siginfo_t* signal, void* /*context*/) {
  std::array<void*, 40> frames = {};
  backtrace_symbols_fd(frames.data(), backtrace(frames.data(), frames.size()), STDERR_FILENO);
  const Thread* const thread = Thread::Current();
  if (thread == nullptr) Found("the simulation has crashed: ", strsignal(number));
  const bool has_overflowed = number == SIGSEGV && thread->IsBelowStack(signal->si_addr);
  Found("thread ", thread->name(), " of ", thread->process().name(),
        " has crashed: ", has_overflowed ? "its stack has overflowed" : strsignal(number));
}

void ReportCrashes() {
  static std::array<char, 256 << 10> signal_stack;
  const stack_t stack = {
      .ss_sp = signal_stack.data(), .ss_flags = 0, .ss_size = signal_stack.size()};
  TKV_CHECK(sigaltstack(&stack, nullptr) == 0);
  struct sigaction action = {};
  action.sa_sigaction = OnSignal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGALRM, SIGPROF}) {
    TKV_CHECK(sigaction(number, &action, nullptr) == 0);
  }
  const itimerval timer = {.it_interval = {},
                           .it_value = {.tv_sec = kProcessorSecondsMax, .tv_usec = 0}};
  TKV_CHECK(setitimer(ITIMER_PROF, &timer, nullptr) == 0);
  alarm(kRealSecondsMax);
}

// Removes the variables that servers read. Those that switch a planted bug on must stay.
void ClearSettings() {
  for (const char* name : {"LOG_LEVEL", "NOTIFY_SOCKET"}) unsetenv(name);
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry)
    names.emplace_back(*entry, std::strcspn(*entry, "="));
  for (const std::string& name : names) {
    if (name.starts_with("TINYKV_") && !name.starts_with("TINYKV_MUTANT")) unsetenv(name.c_str());
  }
}

class Child {
 public:
  explicit Child(Plan plan) : plan_(std::move(plan)), pid_(fork()) {
    TKV_CHECK(pid_ >= 0);
    if (pid_ > 0) return;
    outcome_of_child = outcome_;
    dup2(log_, STDERR_FILENO);
    ClearSettings();
    ReportCrashes();
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);  // It is slow.
    outcome_->hash = Simulate(plan_, outcome_->coverage);
    outcome_->has_passed = true;
    _exit(0);
  }
  ~Child() {
    munmap(outcome_, sizeof(Outcome));
    close(log_);
  }

  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  pid_t pid() const { return pid_; }
  // The next two methods need a child that has ended.
  const Outcome& outcome() const { return *outcome_; }

  // Returns the finding, the plan, and the end of the log.
  std::string Report(size_t log_bytes_max) const {
    const auto size = static_cast<size_t>(lseek(log_, 0, SEEK_END));
    std::string log(std::min(size, log_bytes_max), ' ');
    TKV_CHECK(pread(log_, log.data(), log.size(), static_cast<off_t>(size - log.size())) >= 0);
    if (outcome_->has_passed) return TextOf(plan_) + log;
    const std::string fault =
        plan_.has_only_episodes
            ? Concat(kFaultsVariable, "='", NameOf(plan_.lasting_faults.front()), "' ")
            : "";
    const char* suite = plan_.mistakes.empty() ? "Simulation" : "Mistakes";
    if (plan_.overload) suite = plan_.overload->grows ? "Growth" : "Overload";
    return Concat("seed ", plan_.seed, ": ", outcome_->finding.data(),
                  "\nTo repeat it with the whole log: ", fault, "TINYKV_FIRST_SEED=", plan_.seed,
                  " TINYKV_TEST_SEEDS=", plan_.seed, " simulation_test --gtest_filter='", suite,
                  fault.empty() ? ".*'\n" : ".*Goals*'\n", TextOf(plan_), log);
  }

 private:
  const Plan plan_;
  Outcome* const outcome_ = std::construct_at(static_cast<Outcome*>(
      mmap(nullptr, sizeof(Outcome), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0)));
  const int log_ = memfd_create("log", 0);
  const pid_t pid_;
};

// Runs the plans of the chosen seeds, and returns what has happened in them. A finding is a
// failure.
Coverage RunSeeds(Plan (*draw)(uint64_t seed), uint64_t usual) {
  const uint64_t first = grading::FirstSeed();
  const uint64_t last = grading::TestSeeds(usual);
  const uint64_t seeds = last + 1 - first;
  // The usual seeds run beside other tests.
  const size_t jobs = seeds > usual ? std::max(1U, std::thread::hardware_concurrency()) : 1;
  std::map<pid_t, std::unique_ptr<Child>> running;
  Coverage coverage;
  size_t failures = 0;
  const size_t failures_max = GTEST_FLAG_GET(fail_fast) ? 1 : kFailuresMax;
  for (uint64_t next = first; !running.empty() || (next <= last && failures < failures_max);) {
    if (running.size() < jobs && next <= last && failures < failures_max) {
      auto child = std::make_unique<Child>(draw(next++));
      running[child->pid()] = std::move(child);
      continue;
    }
    const std::unique_ptr<Child> child = std::move(running.extract(wait(nullptr)).mapped());
    coverage.Add(child->outcome().coverage);
    if (child->outcome().has_passed) {
      if (seeds == 1) std::cout << child->Report(SIZE_MAX) << '\n';
      continue;
    }
    ++failures;
    ADD_FAILURE() << child->Report(seeds == 1 ? SIZE_MAX : kShownLogBytes);
  }
  return coverage;
}

Coverage ExpectToPass(const Plan& plan) {
  const Child child(plan);
  waitpid(child.pid(), nullptr, 0);
  EXPECT_TRUE(child.outcome().has_passed) << child.Report(kShownLogBytes);
  return child.outcome().coverage;
}

// Some methods are so rare that ten seeds may miss them. So further seeds run while one is missing.
std::vector<std::string> FindUncalledMethods(Coverage coverage, uint64_t last_seed) {
  constexpr uint64_t kMoreSeedsMax = 30;
  for (uint64_t more = 1; more <= kMoreSeedsMax; ++more) {
    if (WithoutExcused(coverage.MissingMethods()).empty()) break;
    coverage.Add(ExpectToPass(Plan::Draw(last_seed + more)));
  }
  return WithoutExcused(coverage.MissingMethods());
}

TEST(Simulation, TheProductReachesItsGoalsUnderFaults) {
  if (std::getenv(kFaultsVariable) != nullptr) {
    RunSeeds(DrawWithChosenFault, kUsualSeeds);
    return;
  }
  const Coverage coverage = RunSeeds(Plan::Draw, kUsualSeeds);
  const uint64_t seeds = grading::TestSeeds(kUsualSeeds) + 1 - grading::FirstSeed();
  if (seeds > 1) std::cout << coverage.Table();
  if (HasFailure()) return;
  const std::vector<std::string> none;
  EXPECT_EQ(
      seeds >= kUsualSeeds ? FindUncalledMethods(coverage, grading::TestSeeds(kUsualSeeds)) : none,
      none)
      << "No client has called these methods with success. Add calls, or reasons to methods.cc.";
  EXPECT_EQ(seeds >= kSeedsForFeatures ? coverage.MissingFeatures() : none, none);
  EXPECT_EQ(seeds >= kSeedsForPairs ? coverage.MissingPairs() : none, none);
}

TEST(Simulation, TheSeedDeterminesTheRun) {
  std::vector<std::string> ballast;  // It gives the objects of the second run other addresses.
  const auto run = [&] {
    for (size_t size = 20; size < 5000; size += 20) ballast.emplace_back(size, '.');
    const Child child(Plan::Draw(grading::FirstSeed()));
    waitpid(child.pid(), nullptr, 0);
    EXPECT_TRUE(child.outcome().has_passed);
    return child.outcome().hash;
  };
  const uint64_t hash = run();
  EXPECT_EQ(run(), hash);
}

// A round trip takes 55 to 220 ms.
TEST(Simulation, TheServersMayBeFarApart) {
  Plan plan = Plan::Draw(1);
  plan.network_delay = std::chrono::milliseconds(110);
  ExpectToPass(plan);
}

TEST(Simulation, SlowSyncsDelayOnlyWritesAndLoseNone) { RunSeeds(Plan::DrawWithSlowSyncs, 2); }

TEST(Mistakes, EachOneLosesOnlyWhatARecoveryLists) {
  Plan plan = Plan::DrawWithMistakes(1);
  plan.stores = 3;
  plan.schedulers = 1;
  plan.features = {Feature::kRawKeys, Feature::kPlacement};
  for (uint64_t mistake = 0; mistake < kMistakes; ++mistake) {
    plan.mistakes = {static_cast<Mistake>(mistake)};
    ExpectToPass(plan);
  }
}

TEST(Mistakes, AmongFaultsTheyLoseOnlyWhatARecoveryLists) {
  RunSeeds(Plan::DrawWithMistakes, kUsualSeedsWithMistakes);
}

TEST(Overload, SlowsClientsDownButDoesNotStopTheCluster) {
  RunSeeds(Plan::DrawWithOverload, Overload::kWorks);
}

TEST(Growth, MoreStoresCommitMoreAndComeToRest) { RunSeeds(Plan::DrawWithGrowth, 1); }

}  // namespace

void EndWithFinding(const std::string& sentence) {
  std::array<char, 4096>& finding = outcome_of_child->finding;
  (situation_of_child + sentence).copy(finding.data(), finding.size() - 1);
  _exit(1);
}

void SetSituation(const std::string& text) { situation_of_child = text + ": "; }

}  // namespace tinykv::simulation
