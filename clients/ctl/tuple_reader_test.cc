// These tests cover the way of a tuple key from its bytes to its text and back.
#include <gtest/gtest.h>

#include <cmath>
#include <fstream>
#include <string>

#include "absl/strings/escaping.h"
#include "clients/ctl/repl.h"
#include "clients/ctl/text_format.h"
#include "common/base/random.h"
#include "common/base/tuple.h"
#include "common/base/tuple_text.h"
#include "graders/process/source_path_test_util.h"

namespace tinykv::ctl {
namespace {

// Returns the key that a word of a session stands for.
absl::StatusOr<std::string> TypedKey(const std::string& text) {
  const auto words = SplitLine(text);
  return words.ok() ? BytesOfText(words->front(), TextForm::kEscaped) : words.status();
}

TEST(TupleKeys, AreThoseOfTheSharedVectors) {
  std::ifstream vectors(SourcePath("common/base/tuple_vectors.txt"));
  ASSERT_TRUE(vectors.is_open());
  for (std::string line; std::getline(vectors, line);) {
    if (line.starts_with('#')) continue;
    const std::string key = absl::HexStringToBytes(line.substr(0, line.find('\t')));
    const std::string text = line.substr(line.find('\t') + 1);
    EXPECT_EQ(TupleText(key, {.escape = &ReadableText}).value_or("no tuple"), text);
    EXPECT_EQ(tuples::Unpack(key).ok(), text != "no tuple") << line;
    if (text == "no tuple") continue;
    EXPECT_EQ(TypedKey(text).value_or("an error"), key) << line;
  }
}

TEST(TupleKeys, CanBeTypedAsTheyArePrinted) {
  const std::string common("\0\0\1\1\2\3\4\5\6\x08\x09\x7e\x80\x81\xff\"\\ ", 18);
  Random random(1);
  int printed = 0;
  for (int i = 0; i < 50'000; ++i) {
    std::string key;
    for (uint64_t size = random.Uniform(11); key.size() < size;) {
      key += random.OneIn(4) ? static_cast<char>(random.Next()) : common[random.Uniform(18)];
    }
    if (!TupleText(key)) continue;
    ++printed;
    ASSERT_EQ(TypedKey(Quote(key)).value_or("an error"), key) << Quote(key);
  }
  EXPECT_GT(printed, 100);
}

TEST(TupleKeys, AreRefusedIfTheyAreMistyped) {
  for (const char* text :
       {R"(\())", R"(\(acme))", R"(\("a" 1))", R"(\("a")", R"(\("\xff"))", R"(\(1)))", R"(\(nan))",
        R"(\(1e999))", R"(\(1,,2))", R"(\(2026-01-01T00:00:00))"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(TypedKey(text).status())) << text;
  }
  EXPECT_FALSE(TypedKey("\\" + std::string(100'000, '(')).ok());
}

TEST(TupleKeys, HaveTheTypesOfTheLibrary) {
  const std::string key = tuples::Pack({"a", -300, UINT64_MAX, true, -0.0, std::nullopt}).value();
  EXPECT_EQ(Quote(key), R"(\("a", -300, 18446744073709551615, True, 0.0, None))");
  const std::vector<tuples::Part> parts = tuples::Unpack(key).value();
  EXPECT_EQ(parts[1].AsInt(), -300);
  EXPECT_EQ(parts[2].AsInt<uint64_t>(), UINT64_MAX);
  EXPECT_FALSE(parts[0].AsInt() || parts[1].AsInt<unsigned>() || parts[2].AsInt());
  EXPECT_EQ(tuples::PackPrefix({"name", "an"}).value(), TypedKey(R"(\("name")\x06an)").value());
  EXPECT_FALSE(tuples::PackPrefix({"name", 1}).ok());
  EXPECT_FALSE(tuples::Pack({std::nan("")}).ok());
}

}  // namespace
}  // namespace tinykv::ctl
