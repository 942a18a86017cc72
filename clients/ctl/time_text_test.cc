#include "clients/ctl/time_text.h"

#include <cstdlib>
#include <optional>

#include <gtest/gtest.h>

#include "absl/time/time.h"
#include "common/storage/clock_history.h"
#include "common/storage/timestamp.h"

namespace tinykv::ctl {
namespace {

constexpr uint64_t kNowMs = 1'798'049'000'123;  // 2026-12-23 18:03:20.123 UTC
constexpr uint64_t kNow = kNowMs << kLogicalBits;

constexpr int64_t kHourMs = 3'600'000;

Timeline AtNow() { return {.now = kNow, .date_ms = kNowMs}; }

// Returns the first moment of `text`, or the error.
std::string Meaning(const char* text, const Timeline& timeline = AtNow()) {
  const absl::StatusOr<Period> period = ParsePeriod(text, timeline);
  return period.ok() ? DateText(period->first) : std::string(period.status().message());
}

// Each test begins on a machine that uses UTC.
class TimeText : public testing::Test {
 protected:
  TimeText() {
    if (const char* zone = std::getenv("TZ")) old_zone_ = zone;
    SetZone("UTC");
  }
  ~TimeText() override { old_zone_ ? SetZone(old_zone_->c_str()) : void(unsetenv("TZ")); }

  static void SetZone(const char* zone) { setenv("TZ", zone, /*replace=*/1); }

 private:
  std::optional<std::string> old_zone_;
};

TEST_F(TimeText, ShowsTimestamps) {
  EXPECT_EQ(DateText(kNow), "2026-12-23 18:03:20.123 UTC");
  EXPECT_EQ(TimeOfDay(kNow), "18:03:20.123");
}

TEST_F(TimeText, UnderstandsMoments) {
  const auto text_of = [](const char* moment) { return DateText(*ParseMoment(moment, AtNow())); };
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
  EXPECT_EQ(*ParseMoment("471339179278532608", AtNow()), 471339179278532608u);
  for (const char* const wrong :
       {"", "x", "5", "5w", "2026-12-24", "2026-02-30", "infinite-future", "24:00:00", "1:60:00",
        "1:2", "1:2:3:4", "-5m", "99999999999999999999", "999999999h"}) {
    EXPECT_FALSE(ParseMoment(wrong, AtNow()).ok()) << wrong;
  }
}

TEST_F(TimeText, UnderstandsZonesAndShortTimes) {
  EXPECT_EQ(Meaning("14:03"), "2026-12-23 14:03:00.000 UTC");
  EXPECT_EQ(Meaning("9:03"), "2026-12-23 09:03:00.000 UTC");
  EXPECT_EQ(Meaning("18:03:15.250"), "2026-12-23 18:03:15.250 UTC");
  EXPECT_EQ(Meaning("19:03+01:00"), "2026-12-23 18:03:00.000 UTC");
  EXPECT_EQ(Meaning("03:00 +0900"), "2026-12-23 18:00:00.000 UTC");
  EXPECT_EQ(Meaning("23:00-11"), "2026-12-23 10:00:00.000 UTC");
  EXPECT_EQ(Meaning("2026-12-22 15:25 +01:00"), "2026-12-22 14:25:00.000 UTC");
  EXPECT_EQ(Meaning("1h30m"), "2026-12-23 16:33:20.123 UTC");
  EXPECT_EQ(Meaning("1.5h"), "2026-12-23 16:33:20.123 UTC");
  EXPECT_EQ(ParsePeriod("0", AtNow())->last, 0u);  // This is a timestamp, and not an age.
  EXPECT_EQ(ParsePeriod("now", AtNow())->last, kNow);
  for (const char* unix_time : {"1798000000", "1798000000000", "1798000000000000"}) {
    EXPECT_FALSE(ParsePeriod(unix_time, AtNow()).ok()) << unix_time;
  }
  for (const char* const wrong : {"14:03 CET", "14:03 No/Where", "2:03pm", "1h30", "    "}) {
    EXPECT_FALSE(ParsePeriod(wrong, AtNow()).ok()) << wrong;
  }
}

TEST_F(TimeText, RefusesAZoneThatMayBeMeantInAnotherWay) {
  SetZone("CST-8");
  for (const char* const text : {"14:03", "2026-12-22", "2026-12-22 15:25"}) {
    EXPECT_TRUE(Meaning(text).contains("names no zone")) << text;
  }
  EXPECT_TRUE(Meaning("14:03 local").contains("write the offset"));
  EXPECT_EQ(Meaning("14:03 UTC"), "2026-12-23 14:03:00.000 UTC");
  EXPECT_EQ(Meaning("14:03+08:00"), "2026-12-23 06:03:00.000 UTC");
  SetZone("GMT0BST,M3.5.0/1,M10.5.0");  // London has UTC now, but not in the summer.
  EXPECT_EQ(Meaning("14:03"), "2026-12-23 14:03:00.000 UTC");
  EXPECT_TRUE(Meaning("2026-07-01 14:03").contains("names no zone"));
}

TEST_F(TimeText, RefusesATimeThatClocksShowTwiceOrNever) {
  absl::TimeZone berlin;
  if (!absl::LoadTimeZone("Europe/Berlin", &berlin)) GTEST_SKIP() << "tzdata is not installed";
  EXPECT_EQ(
      Meaning("2026-10-25 02:30 Europe/Berlin"),
      R"(the clocks were changed, so they have twice shown "2026-10-25 02:30 Europe/Berlin"; )"
      R"(write "2026-10-25 02:30+02:00" or "2026-10-25 02:30+01:00")");
  EXPECT_TRUE(Meaning("2026-03-29 02:30 Europe/Berlin").contains("never shown"));
  EXPECT_EQ(Meaning("2026-10-25 03:00 Europe/Berlin"), "2026-10-25 02:00:00.000 UTC");
  SetZone("Europe/Berlin");
  EXPECT_EQ(Meaning("19:03 local"), "2026-12-23 18:03:00.000 UTC");
  const int64_t night_ms = 1'792'892'700'000;  // 02:45 on that day, for the second time
  const Timeline night = {.now = uint64_t{night_ms} << kLogicalBits, .date_ms = night_ms};
  EXPECT_TRUE(Meaning("02:30 local", night).contains("twice shown"));
}

TEST_F(TimeText, RefusesTheDatesOfAPeriodWithWrongTimestamps) {
  Timeline timeline = AtNow();
  ClockPeriod& period = *timeline.clocks.add_periods();
  period.set_first_ms(kNowMs - 5 * kHourMs);
  period.set_last_ms(kNowMs - 2 * kHourMs);
  period.set_error_ms(90'000);
  for (const char* const text : {"14:00", "3h"}) {
    EXPECT_TRUE(Meaning(text, timeline).contains("up to 90 s")) << text;
  }
  for (const char* const text : {"13:00", "17:00", "1h", "6h", "now", "471339179278532608"}) {
    EXPECT_EQ(Meaning(text, timeline), Meaning(text)) << text;
  }
  EXPECT_EQ(MomentText(kNow - (uint64_t{3 * kHourMs} << kLogicalBits), timeline),
            "2026-12-23 15:03:20.123 UTC (3 h 0 min ago; this date may be wrong by 90 s)");

  // While the period lasts, only short ages are right.
  period.set_last_ms(kNowMs + 3000);
  period.set_steady_since_ms(kNowMs - 600'000);
  EXPECT_EQ(Meaning("5m", timeline), Meaning("5m"));
  EXPECT_TRUE(Meaning("11m", timeline).contains("is unknown"));
  period.set_steady_since_ms(period.first_ms());
  EXPECT_EQ(Meaning("11m", timeline), Meaning("11m"));
  EXPECT_TRUE(Meaning("6h", timeline).contains("is unknown"));
}

TEST_F(TimeText, RefusesDatesIfThisMachineDisagreesWithTheCluster) {
  for (const int64_t error_ms : {-kHourMs, int64_t{-2000}, int64_t{2000}, kHourMs}) {
    Timeline timeline = AtNow();
    timeline.date_ms += error_ms;
    timeline.CompareClocks(/*since_ms=*/0);
    EXPECT_EQ(ParsePeriod("14:00", timeline).ok(), std::abs(error_ms) < kHourMs) << error_ms;
  }
  // The cluster is a little behind, but this time is not yesterday's.
  EXPECT_EQ(Meaning("18:03:22", {.now = kNow, .date_ms = kNowMs + 2000}), DateText(kNow));
}

}  // namespace
}  // namespace tinykv::ctl
