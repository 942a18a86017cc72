#include "clients/ctl/text_format.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "clients/ctl/table.h"
#include "common/base/status.h"

namespace tinykv::ctl {
namespace {

TEST(BytesOfText, UnderstandsEscapesOrTakesTextAsItStands) {
  EXPECT_EQ(*BytesOfText("a\\x00\\tb\\\\", TextForm::kEscaped), std::string("a\0\tb\\", 5));
  EXPECT_EQ(*BytesOfText("a\\x00", TextForm::kLiteral), "a\\x00");
  EXPECT_EQ(*BytesOfText("é", TextForm::kEscaped), "é");
}

TEST(BytesOfText, RefusesBadEscapes) {
  for (const char* text : {"\\", "\\x", "\\x0", "\\xg0", "\\q"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(BytesOfText(text, TextForm::kEscaped).status())) << text;
  }
}

TEST(ShortText, LeavesOutTheMiddleOfLongKeys) {
  EXPECT_EQ(ShortText("", 8), "\"\"");
  EXPECT_EQ(ShortText("12345678", 8), "\"12345678\"");
  EXPECT_EQ(ShortText("123456789", 8), "\"123…789\"");
  EXPECT_EQ(ShortText(std::string(3, '\0'), 12), "\"\\x00\\x00\\x00\"");
  EXPECT_EQ(ShortText(std::string(4, '\0'), 12), "\"\\x00…\\x00\"");
  EXPECT_EQ(ShortText(std::string(1'000'000, 'k'), 5), "\"kk…kk\"");
}

TEST(TableText, AlignsColumnsAndKeepsSentences) {
  EXPECT_EQ(TableText({{"a", "b", "c"}, {"10", "…", "x"}, {"1", "a long sentence"}}),
            "a   b  c\n10  …  x\n1   a long sentence\n");
}

RC_GTEST_PROP(TsvLine, IsReadBackWhateverTheBytes,
              (const std::string& key, const std::string& value)) {
  const std::string line = TsvLine({key, value});
  RC_ASSERT(line.ends_with('\n'));
  RC_ASSERT(std::all_of(line.begin(), line.end() - 1,
                        [](char c) { return c == '\t' || (c >= ' ' && c <= '~'); }));
  const size_t tab = line.find('\t');
  RC_ASSERT(BytesOfText(line.substr(0, tab), TextForm::kEscaped).value() == key);
  RC_ASSERT(BytesOfText(line.substr(tab + 1, line.size() - tab - 2), TextForm::kEscaped).value() ==
            value);
  RC_ASSERT(BytesOfText(ReadableText(value), TextForm::kEscaped).value() == value);
}

}  // namespace
}  // namespace tinykv::ctl
