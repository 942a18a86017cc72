#include "database/check_in/first_start.h"

#include <gtest/gtest.h>

#include "stage2-raftkv/raft/bootstrap.h"

namespace tinykv::control {
namespace {

// Member 1 has no data, and asks the other two.
class FirstStart : public testing::Test {
 protected:
  FirstStart() {
    for (const StoreId member : {2, 3}) {
      answers_[member].emplace().set_cluster_id(7);
      answers_[member]->set_store_id(member);
    }
  }

  metapb::Region& GiveData(StoreId member, uint64_t elections) {
    kvrpcpb::PeerStatus& peer = *answers_[member]->add_peers();
    peer.set_term(raft::kBootstrapEntry.term + elections);
    return *peer.mutable_region() = raftstore::FirstRegion({1, 2, 3});
  }

  std::string Decision() const {
    const auto start = DecideStart(7, answers_);
    if (!start.ok()) return absl::IsUnavailable(start.status()) ? "wait" : "refuse";
    return *start == raftstore::StoreStart::kNew ? "new" : "rejoin";
  }

  MemberAnswers answers_;
};

TEST_F(FirstStart, IsNewUntilAMemberHasSeenAnElection) {
  EXPECT_EQ(Decision(), "new");
  GiveData(2, 0);
  EXPECT_EQ(Decision(), "new");
  GiveData(3, 1);
  EXPECT_EQ(Decision(), "rejoin");
}

TEST_F(FirstStart, TwoEmptyMembersDoNotOutvoteTheOneWithData) {
  GiveData(3, 1);
  EXPECT_EQ(Decision(), "wait");
  answers_[3] = absl::DeadlineExceededError("no answer");
  EXPECT_EQ(Decision(), "wait");
}

TEST_F(FirstStart, AStoppedOrForeignServerDoesNotCountAsEmpty) {
  answers_[3]->set_stopped("full disk");
  EXPECT_EQ(Decision(), "wait");
  answers_[3] = answers_[2];
  EXPECT_EQ(Decision(), "wait");
  answers_[3]->set_store_id(3);
  answers_[3]->set_cluster_id(8);
  EXPECT_EQ(Decision(), "wait");
}

TEST_F(FirstStart, RefusesAGroupWithOtherMembers) {
  metapb::Region& region = GiveData(2, 1);
  region.mutable_region_epoch()->set_conf_ver(3);
  EXPECT_EQ(Decision(), "refuse");
  region = raftstore::FirstRegion({2});
  EXPECT_EQ(Decision(), "refuse");
}

TEST_F(FirstStart, AMemberJoinsOnlyIfItIsNoVoterYet) {
  const auto code_of = [this](StoreId self) {
    return DecideJoin(7, self, answers_).status().code();
  };
  metapb::Region& region = GiveData(2, 1);
  EXPECT_EQ(code_of(1), absl::StatusCode::kFailedPrecondition);
  // Without a leader, member 2 may have missed that member 4 was added.
  EXPECT_EQ(code_of(4), absl::StatusCode::kUnavailable);
  answers_[2]->mutable_peers(0)->set_leader_store_id(2);
  answers_[3] = absl::DeadlineExceededError("no answer");
  EXPECT_EQ(code_of(4), absl::StatusCode::kOk);
  region.mutable_peers(0)->set_is_learner(true);
  EXPECT_EQ(code_of(1), absl::StatusCode::kOk);
}

}  // namespace
}  // namespace tinykv::control
