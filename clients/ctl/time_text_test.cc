#include "clients/ctl/time_text.h"

#include <gtest/gtest.h>

#include "common/storage/timestamp.h"

namespace tinykv::ctl {
namespace {

constexpr uint64_t kNowMs = 1'798'049'000'123;  // 2026-12-23 18:03:20.123 UTC
constexpr uint64_t kNow = kNowMs << kLogicalBits;

TEST(TimeText, ShowsTimestamps) {
  EXPECT_EQ(DateText(kNow), "2026-12-23 18:03:20.123 UTC");
  EXPECT_EQ(TimeOfDay(kNow), "18:03:20.123");
}

TEST(TimeText, UnderstandsMoments) {
  const auto text_of = [](const char* moment) { return DateText(*ParseMoment(moment, kNow)); };
  EXPECT_EQ(text_of("18:03:15"), "2026-12-23 18:03:15.999 UTC");
  EXPECT_EQ(text_of("00:00:00"), "2026-12-23 00:00:00.999 UTC");
  EXPECT_EQ(text_of("18:03:21"), "2026-12-22 18:03:21.999 UTC");
  EXPECT_EQ(text_of("20s"), "2026-12-23 18:03:00.123 UTC");
  EXPECT_EQ(text_of("5m"), "2026-12-23 17:58:20.123 UTC");
  EXPECT_EQ(text_of("2h"), "2026-12-23 16:03:20.123 UTC");
  EXPECT_EQ(text_of("1d"), "2026-12-22 18:03:20.123 UTC");
  EXPECT_EQ(text_of("2026-12-22T15:25:00Z"), "2026-12-22 15:25:00.999 UTC");
  EXPECT_EQ(text_of("2026-12-22T15:25+01:00"), "2026-12-22 14:25:00.999 UTC");
  EXPECT_EQ(text_of("2026-12-22 15:25:00.120 UTC"), "2026-12-22 15:25:00.120 UTC");
  EXPECT_EQ(*ParseMoment("471339179278532608", kNow), 471339179278532608u);
  for (const char* const wrong :
       {"", "x", "5", "5w", "2026-12-24", "2026-02-30", "infinite-future", "24:00:00", "1:60:00",
        "1:2", "1:2:3:4", "-5m", "99999999999999999999", "999999999h"}) {
    const auto moment = ParseMoment(wrong, kNow);
    EXPECT_EQ(moment.ok(), std::string(wrong) == "5") << wrong;  // a very early timestamp
  }
}

TEST(TimeText, UnderstandsZonesAndShortTimes) {
  const auto first_of = [](const char* text) { return DateText(ParsePeriod(text, kNow)->first); };
  EXPECT_EQ(first_of("14:03"), "2026-12-23 14:03:00.000 UTC");
  EXPECT_EQ(first_of("9:03"), "2026-12-23 09:03:00.000 UTC");
  EXPECT_EQ(first_of("18:03:15.250"), "2026-12-23 18:03:15.250 UTC");
  EXPECT_EQ(first_of("19:03+01:00"), "2026-12-23 18:03:00.000 UTC");
  EXPECT_EQ(first_of("03:00 +0900"), "2026-12-23 18:00:00.000 UTC");
  EXPECT_EQ(first_of("23:00-11"), "2026-12-23 10:00:00.000 UTC");
  EXPECT_EQ(first_of("2026-12-22 15:25 +01:00"), "2026-12-22 14:25:00.000 UTC");
  EXPECT_EQ(first_of("1h30m"), "2026-12-23 16:33:20.123 UTC");
  EXPECT_EQ(first_of("1.5h"), "2026-12-23 16:33:20.123 UTC");
  EXPECT_EQ(ParsePeriod("0", kNow)->last, 0u);  // This is a timestamp, and not an age.
  EXPECT_EQ(ParsePeriod("now", kNow)->last, kNow);
  for (const char* unix_time : {"1798000000", "1798000000000", "1798000000000000"}) {
    EXPECT_FALSE(ParsePeriod(unix_time, kNow).ok()) << unix_time;
  }
  for (const char* const text : {"14:03", "2026-12-22", "2026-12-22 15:25"}) {
    EXPECT_TRUE(ParsePeriod(text, kNow)->lacks_zone) << text;
  }
  for (const char* const text : {"14:03Z", "14:03 UTC", "14:03 local", "14:03+02:00", "5m", "7"}) {
    EXPECT_FALSE(ParsePeriod(text, kNow)->lacks_zone) << text;
  }
  for (const char* const wrong : {"14:03 CET", "14:03 No/Where", "2:03pm", "1h30", "    "}) {
    EXPECT_FALSE(ParsePeriod(wrong, kNow).ok()) << wrong;
  }
}

}  // namespace
}  // namespace tinykv::ctl
