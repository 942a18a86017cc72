#include "tools/tinykv/soak/load_generator/store_probe.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "common/client/raw_client.h"
#include "graders/fakes/toy_regions.h"
#include "graders/fakes/toy_store.h"
#include "tools/tinykv/soak/load_generator/soak_values.h"

namespace tinykv::soak {
namespace {

// Probe is a test fixture with a StoreProbe, which reads from a store with one key.
class Probe : public testing::Test {
 protected:
  void SetUp() override {
    executor_ = MakeThreadExecutor({.threads = 1});
    probe_ = std::make_unique<StoreProbe>(StoreProbe::Options{
        .address = store_.address(),
        .keys = 1,
        .seed = 1,
        .checker = &checker_,
        .on_answer = [this](const auto& read, const auto& value) { OnAnswer(read, value); }});
  }

  // Blocks until there is an answer. Returns why it is impossible, or "" if it is correct.
  std::string Next() {
    MutexLock lock(mutex_);
    answer_.reset();
    while (!answer_) answered_.Wait(mutex_);
    return *answer_;
  }

  void OnAnswer(const RegisterChecker::Read& read, const std::optional<std::string>& value) {
    std::optional<uint64_t> sequence;
    if (value) sequence = *ParseValue(0, *value, 200);
    MutexLock lock(mutex_);
    answer_ = checker_.EndRead(read, sequence, "it").value_or("");
    answered_.NotifyAll();
  }

  ToyStore store_;
  RegisterChecker checker_{1, SystemClock()};
  Mutex mutex_;
  CondVar answered_;
  std::optional<std::string> answer_;
  std::unique_ptr<StoreProbe> probe_;
  std::unique_ptr<Executor> executor_;
};

TEST_F(Probe, FindsAStoreThatAnswersWithoutTheLastWrite) {
  probe_->Start(*executor_);
  EXPECT_EQ(Next(), "");
  checker_.Acknowledge(0, checker_.BeginWrite(0, RegisterChecker::Write::kPut), "another");
  Next();  // This read may have begun before the write.
  std::string wrong;
  while (wrong.empty()) wrong = Next();
  EXPECT_NE(wrong.find("it answered that it is absent, although write 1"), std::string::npos);
}

TEST_F(Probe, FindsAnOutdatedAnswerThatIsLate) {
  store_.Hold();
  checker_.Acknowledge(0, checker_.BeginWrite(0, RegisterChecker::Write::kPut), "another");
  probe_->Start(*executor_);
  store_.WaitForHeld(1);
  store_.Release();
  EXPECT_NE(Next(), "");
}

TEST_F(Probe, IgnoresRefusals) {
  store_.Follow({.failing = 3, .failure = ToyStore::Failure::kNotLeader});
  probe_->Start(*executor_);
  EXPECT_EQ(Next(), "");
  EXPECT_GE(store_.requests(), 4u);
}

// The store refuses reads that name no region or the wrong one.
TEST_F(Probe, FindsTheRegionOfAKey) {
  ToyRegions regions;
  store_.Join(regions, 1);
  regions.Split("a");
  regions.Split(KeyOf(0));
  probe_->Start(*executor_);
  EXPECT_EQ(Next(), "");
  executor_.reset();
  probe_.reset();  // It calls the store, which refers to `regions`.
}

TEST_F(Probe, DestructorDoesNotWaitForAHangingStore) {
  store_.Hold();
  probe_->Start(*executor_);
  store_.WaitForHeld(2);
  executor_.reset();
  probe_.reset();
  store_.Release();
}

}  // namespace
}  // namespace tinykv::soak
