#include "database/health/diagnosis.h"

#include <gtest/gtest.h>

#include "database/health/facts.h"

namespace tinykv::control {
namespace {

class DiagnosisTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  carepb::Health& Store(uint64_t id) {
    carepb::Health& health = servers_[{.id = id}];
    if (health.awake_ms() == 0) health.set_awake_ms(60'000);
    return health;
  }
  void Cut(uint64_t from, uint64_t to) {
    carepb::BrokenLink& link = *Store(from).add_broken_links();
    link.mutable_to()->set_id(to);
    link.set_broken_ms(9000);
  }
  Texts Found() const {
    Texts found;
    for (const Finding& one : Diagnosis(servers_, {}).Findings()) {
      found.push_back(one.server.Name() + (one.is_note() ? " note " : " ") +
                      std::string(one.rule().name));
    }
    return found;
  }
  State StateWithSyncs(uint64_t own_ms, uint64_t others_ms) {
    Store(2).set_longest_sync_ms(others_ms);
    carepb::Health own;
    own.set_sync_ms(own_ms);
    return StateOf(JudgeHealth({.measured = own}, servers_, {}));
  }

  HealthMap servers_;
};

TEST_F(DiagnosisTest, OnlyADiskThatIsFarSlowerThanOthersCostsTheLead) {
  EXPECT_EQ(StateWithSyncs(300, 5), State::kDegraded);
  EXPECT_EQ(StateWithSyncs(700, 200), State::kDegraded);
  EXPECT_EQ(StateWithSyncs(20, 0), State::kServing);
  EXPECT_EQ(StateWithSyncs(520, 480), State::kServing);
}

TEST_F(DiagnosisTest, TheServerWithMostCutLinksIsBlamed) {
  Cut(1, 3);
  Cut(2, 3);
  EXPECT_EQ(Found(), Texts()) << "a server without a sign of life proves no cut";
  Store(3).set_awake_ms(1000);
  EXPECT_EQ(Found(), Texts()) << "nor does one that has just come back";
  Store(3).set_awake_ms(6000);
  EXPECT_EQ(Found(), Texts{"store 3 cut_off"});
}

TEST_F(DiagnosisTest, ResourcesAreReportedBeforeTheyRunOut) {
  carepb::Health& health = Store(1);
  health.set_reserve_bytes(10);
  const auto leave = [&](uint64_t free) {
    for (auto* one :
         {health.mutable_disk(), health.mutable_memory(), health.mutable_descriptors()}) {
      one->set_limit(1000);
      one->set_free(free);
    }
  };
  leave(300);
  EXPECT_EQ(Found(), Texts());
  leave(90);
  EXPECT_EQ(Found(), (Texts{"store 1 note few_descriptors", "store 1 note little_space",
                            "store 1 note little_memory"}));
  EXPECT_EQ(StateOf(health), State::kServing);
}

}  // namespace
}  // namespace tinykv::control
