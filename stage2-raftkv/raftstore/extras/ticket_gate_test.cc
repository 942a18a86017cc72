#include "stage2-raftkv/raftstore/extras/ticket_gate.h"

#include <chrono>

#include <gtest/gtest.h>

namespace tinykv::raftstore {
namespace {

class TicketGateTest : public testing::Test {
 protected:
  // Returns the ticket with which the gate refuses a client that has none. It lives for a second.
  errorpb::WriteTicket Issue() {
    errorpb::WriteTicket ticket =
        RegionErrorOf(gate_.Pass({}, leader_)).value_or(errorpb::Error()).fresh_ticket();
    ticket.set_lifetime_ns(Duration(std::chrono::seconds(1)).count());
    return ticket;
  }
  bool Passes(const errorpb::WriteTicket& ticket) { return gate_.Pass(ticket, leader_).ok(); }

  TicketGate gate_;
  TicketGate::Leader leader_ = {.process = 7, .term = 5, .now = std::chrono::seconds(100)};
};

TEST_F(TicketGateTest, PassesATicketAnyNumberOfTimesUntilItExpires) {
  const errorpb::WriteTicket ticket = Issue();
  EXPECT_TRUE(Passes(ticket));
  leader_.now += std::chrono::milliseconds(999);
  EXPECT_TRUE(Passes(ticket));
  leader_.now += std::chrono::milliseconds(1);
  EXPECT_FALSE(Passes(ticket));
  EXPECT_TRUE(Passes(Issue()));
}

TEST_F(TicketGateTest, RefusesAnAttemptAfterItsRetryAlthoughTheClockStands) {
  const errorpb::WriteTicket first = Issue();
  errorpb::WriteTicket retry = first;
  retry.set_fence(first.fence() + 1);
  EXPECT_TRUE(Passes(retry));
  EXPECT_FALSE(Passes(first));
  EXPECT_TRUE(Passes(Issue()));
}

TEST_F(TicketGateTest, RefusesTheTicketsOfAnEarlierLeadership) {
  const errorpb::WriteTicket ticket = Issue();
  leader_.term += 2;
  leader_.now += Duration(1);
  EXPECT_FALSE(Passes(ticket));
  EXPECT_TRUE(Passes(Issue()));
}

TEST_F(TicketGateTest, RefusesTheTicketsOfAnEarlierProcessWhateverItsClockWas) {
  const errorpb::WriteTicket ticket = Issue();
  gate_ = {};
  leader_.process = 8;
  EXPECT_FALSE(Passes(ticket));
}

}  // namespace
}  // namespace tinykv::raftstore
