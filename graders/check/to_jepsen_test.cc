#include "graders/check/to_jepsen.h"

#include <gtest/gtest.h>

namespace tinykv::check {
namespace {

using Kind = TxnStep::Kind;
using Told = RecordedTxn::Told;
using Type = Operation::Type;

TEST(ToJepsen, OrdersEventsByTimeAndNeverReusesAProcessWithoutAnAnswer) {
  const History history = {
      {.type = Type::kPut, .key = "k", .value = "\xff", .called = 1},
      {.type = Type::kGet, .key = "k", .value = "\xff", .called = 2, .returned = 4},
      {.type = Type::kDelete, .key = "k", .called = 3, .returned = 6},
      {.type = Type::kGet, .key = "k", .called = 5, .returned = 7}};
  EXPECT_EQ(ToJepsen(history),
            R"({"index":0,"process":0,"type":"invoke","f":"write","value":["k","\\xff"]}
{"index":1,"process":1,"type":"invoke","f":"read","value":["k",null]}
{"index":2,"process":2,"type":"invoke","f":"write","value":["k",null]}
{"index":3,"process":1,"type":"ok","f":"read","value":["k","\\xff"]}
{"index":4,"process":1,"type":"invoke","f":"read","value":["k",null]}
{"index":5,"process":2,"type":"ok","f":"write","value":["k",null]}
{"index":6,"process":1,"type":"ok","f":"read","value":["k",null]}
{"index":7,"process":0,"type":"info","f":"write","value":["k","\\xff"]}
)");
}

TEST(ToJepsen, LeavesOutTheStepsThatNoValueIdentifies) {
  const RecordedTxn txn = {.start = 9,
                           .steps = {{.kind = Kind::kGet, .key = "a"},
                                     {.kind = Kind::kGet, .key = "d"},
                                     {.kind = Kind::kLock, .key = "a"},
                                     {.kind = Kind::kScan, .pairs = {{"b", "1"}}},
                                     {.kind = Kind::kDelete, .key = "d"}},
                           .told = Told::kCommitted,
                           .began = 1,
                           .ended = 2};
  EXPECT_TRUE(
      ToJepsen(std::vector{txn})
          .ends_with(
              R"("ok","f":"txn","value":[["r","a",null],["r","b","1"],["w","d","deleted @9.2"]]})"
              "\n"));
}

TEST(ToJepsen, LetsAReadOfThePastBeginWithTheTransactionOfItsTimestamp) {
  const std::vector<RecordedTxn> transactions = {
      {.start = 9,
       .steps = {{Kind::kPut, "a", "1"}},
       .told = Told::kFailed,
       .began = 1,
       .ended = 2},
      {.start = 9, .is_past = true, .told = Told::kCommitted, .began = 3, .ended = 4}};
  EXPECT_EQ(ToJepsen(transactions),
            R"({"index":0,"process":0,"type":"invoke","f":"txn","value":[["w","a","1"]]}
{"index":1,"process":1,"type":"invoke","f":"txn","value":[]}
{"index":2,"process":0,"type":"fail","f":"txn","value":[["w","a","1"]]}
{"index":3,"process":1,"type":"ok","f":"txn","value":[]}
)");
}

}  // namespace
}  // namespace tinykv::check
