#include "tools/tinykv/soak/load_generator/register_checker.h"

#include <gtest/gtest.h>

#include <optional>
#include <sstream>
#include <string>

namespace tinykv::soak {
namespace {

using Write = RegisterChecker::Write;

const std::string kStore = "10.0.0.1:20160";
constexpr uint32_t kKey = 7;

class Registers : public testing::Test {
 protected:
  uint64_t Put() { return checker_.BeginWrite(kKey, Write::kPut); }
  uint64_t Delete() { return checker_.BeginWrite(kKey, Write::kDelete); }
  void Acknowledge(uint64_t sequence) { checker_.Acknowledge(kKey, sequence, kStore); }
  void PutAcknowledged() { Acknowledge(Put()); }
  void DeleteAcknowledged() { Acknowledge(Delete()); }

  // Returns the error of a read without concurrent calls, or "" if the read is correct.
  std::string Wrong(std::optional<uint64_t> sequence) {
    return Wrong(checker_.BeginRead(kKey), sequence);
  }
  std::string Wrong(const RegisterChecker::Read& read, std::optional<uint64_t> sequence) {
    return checker_.EndRead(read, sequence, "10.0.0.2:20160").value_or("");
  }

  static bool Has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
  }

  RegisterChecker checker_{8, SystemClock()};
};

TEST_F(Registers, AnAcknowledgedWriteIsExpected) {
  EXPECT_EQ(Wrong(std::nullopt), "");
  PutAcknowledged();
  EXPECT_EQ(Wrong(1), "");
  PutAcknowledged();
  EXPECT_EQ(Wrong(2), "");
}

TEST_F(Registers, FindsAndNamesALostWrite) {
  PutAcknowledged();
  PutAcknowledged();
  const std::string wrong = Wrong(1);
  EXPECT_TRUE(Has(wrong, "key 7: 10.0.0.2:20160 answered with write 1")) << wrong;
  EXPECT_TRUE(Has(wrong, "although write 2 was acknowledged or read")) << wrong;
  EXPECT_TRUE(Has(wrong, "acknowledged by 10.0.0.1:20160")) << wrong;
}

TEST_F(Registers, FindsAMissingKey) {
  PutAcknowledged();
  const std::string wrong = Wrong(std::nullopt);
  EXPECT_TRUE(Has(wrong, "answered that it is absent, although write 1")) << wrong;
}

TEST_F(Registers, FindsAStaleReadAfterAnotherReadSawTheWrite) {
  PutAcknowledged();
  const uint64_t second = Put();  // not acknowledged
  EXPECT_EQ(Wrong(second), "");
  const std::string wrong = Wrong(1);
  EXPECT_TRUE(Has(wrong, "although write 2")) << wrong;
  EXPECT_TRUE(Has(wrong, "read by 10.0.0.2:20160")) << wrong;
}

TEST_F(Registers, FindsAReadFromTheFuture) {
  PutAcknowledged();
  Put();
  EXPECT_TRUE(Has(Wrong(3), "although no write after 2 was ever started"));
}

TEST_F(Registers, AnUnansweredWriteMayHaveHappenedOrNot) {
  PutAcknowledged();
  Put();
  EXPECT_EQ(Wrong(1), "");
  EXPECT_EQ(Wrong(2), "");
}

TEST_F(Registers, AnUnansweredWriteIsOverOnceTheNextOneIsAcknowledged) {
  PutAcknowledged();
  Put();
  PutAcknowledged();
  EXPECT_EQ(Wrong(3), "");
  EXPECT_TRUE(Has(Wrong(2), "although write 3"));
}

TEST_F(Registers, AReadMaySeeAConcurrentWrite) {
  PutAcknowledged();
  const auto early = checker_.BeginRead(kKey);
  const auto late = checker_.BeginRead(kKey);
  const auto later = checker_.BeginRead(kKey);
  PutAcknowledged();
  PutAcknowledged();
  EXPECT_EQ(Wrong(early, 1), "");
  EXPECT_EQ(Wrong(late, 2), "");
  EXPECT_EQ(Wrong(later, 3), "");
}

TEST_F(Registers, ADeletionIsAWrite) {
  PutAcknowledged();
  DeleteAcknowledged();
  EXPECT_EQ(Wrong(std::nullopt), "");
  EXPECT_TRUE(Has(Wrong(1), "although write 2"));
  PutAcknowledged();
  EXPECT_TRUE(Has(Wrong(std::nullopt), "absent, although write 3"));
}

TEST_F(Registers, AnUnansweredDeletionMayHaveHappenedOrNot) {
  PutAcknowledged();
  Delete();
  EXPECT_EQ(Wrong(std::nullopt), "");
  EXPECT_EQ(Wrong(1), "");
  PutAcknowledged();
  EXPECT_TRUE(Has(Wrong(std::nullopt), "absent, although write 3"));
}

TEST_F(Registers, AReadMaySeeAConcurrentDeletion) {
  PutAcknowledged();
  const auto read = checker_.BeginRead(kKey);
  DeleteAcknowledged();
  PutAcknowledged();
  EXPECT_EQ(Wrong(read, std::nullopt), "");
}

TEST_F(Registers, KeysAreIndependent) {
  PutAcknowledged();
  EXPECT_FALSE(checker_.EndRead(checker_.BeginRead(0), std::nullopt, kStore).has_value());
}

TEST(RegisterHistory, HasTheOutcomeOfEachOperation) {
  std::ostringstream lines;
  check::JepsenWriter history(lines);
  {
    RegisterChecker checker(1, SystemClock(), &history);
    checker.Acknowledge(0, checker.BeginWrite(0, RegisterChecker::Write::kPut), "store");
    checker.BeginWrite(0, RegisterChecker::Write::kDelete);
    EXPECT_EQ(checker.EndRead(checker.BeginRead(0), 1, "store"), std::nullopt);
    checker.BeginRead(0);
  }
  EXPECT_EQ(lines.str(), R"({"index":0,"process":0,"type":"invoke","f":"write","value":[0,1]}
{"index":1,"process":0,"type":"ok","f":"write","value":[0,1]}
{"index":2,"process":0,"type":"invoke","f":"write","value":[0,null]}
{"index":3,"process":1,"type":"invoke","f":"read","value":[0,null]}
{"index":4,"process":1,"type":"ok","f":"read","value":[0,1]}
{"index":5,"process":1,"type":"invoke","f":"read","value":[0,null]}
{"index":6,"process":1,"type":"fail","f":"read","value":[0,null]}
{"index":7,"process":0,"type":"info","f":"write","value":[0,null]}
)");
}

}  // namespace
}  // namespace tinykv::soak
