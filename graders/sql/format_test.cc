// These tests use bytes that TinySQL has written or would write. So they also check the functions
// with which the other tests write rows.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "graders/sql/sql_store.h"

namespace tinykv::grading {
namespace {

// Returns the bytes of a text such as "0a ff".
std::string Hex(std::string_view text) {
  std::string bytes;
  int digits = 0;
  int byte = 0;
  for (const char c : text) {
    if (c == ' ') continue;
    byte = byte * 16 + (c >= 'a' ? c - 'a' + 10 : c - '0');
    if (++digits % 2 != 0) continue;
    bytes.push_back(static_cast<char>(byte));
    byte = 0;
  }
  return bytes;
}

const std::string kRowKey = Hex("74 8000000000000001 5f72 8000000000000007");
// (5, "ab", NULL)
const std::string kRow = Hex("80 00 0200 0100 010203 0100 0300 05 6162");

TEST(Format, OfRows) {
  SqlStore store;
  store.Put(kRowKey, kRow);
  const auto plan = PlanOfTable({ColumnOf(1, 3), ColumnOf(2, 15), ColumnOf(3, 3), ColumnOf(-1, 8)});
  EXPECT_EQ(ResultOf(store, RequestOf(plan)), Hex("08 0a 02 04 61 62 00 08 0e"));
  EXPECT_EQ(RowKey(1, 7), kRowKey);
  EXPECT_EQ(EncodeRow({{1, int64_t{5}}, {2, "ab"}, {3, {}}}), kRow);
}

TEST(Format, OfLargeRows) {
  SqlStore store;
  // Column 1 is -2, 300 is 1.5, and 301 is NULL.
  store.Put(kRowKey, Hex("80 01 0200 0100 01000000 2c010000 2d010000 01000000 09000000"
                         "fe bff8000000000000"));
  const auto plan = PlanOfTable({ColumnOf(301, 5), ColumnOf(300, 5), ColumnOf(1, 1)});
  EXPECT_EQ(ResultOf(store, RequestOf(plan)), Hex("00 05 bff8000000000000 08 03"));
  const std::string text(70'000, 'x');
  store.Put(kRowKey, EncodeRow({{1, text}, {2, "ab"}}));
  EXPECT_EQ(ResultOf(store, RequestOf(PlanOfTable({ColumnOf(1, 252), ColumnOf(2, 15)}))),
            ResultForm(text) + ResultForm("ab"));
}

// An unsigned number has no sign to extend.
TEST(Format, OfUnsignedNumbers) {
  SqlStore store;
  store.Put(kRowKey, Hex("80 00 0200 0000 0102 0100 0300 fe feff"));
  EXPECT_EQ(ResultOf(store, RequestOf(PlanOfTable({ColumnOf(1, 1, 32), ColumnOf(2, 2, 32)}))),
            Hex("09 fe01 09 feff03"));
  EXPECT_EQ(ResultOf(store, RequestOf(PlanOfTable({ColumnOf(1, 1), ColumnOf(2, 2)}))),
            Hex("08 03 08 03"));
}

TEST(Format, OfDefaultValues) {
  SqlStore store;
  store.Put(kRowKey, kRow);
  const auto result = [&store](std::string_view default_value, int32_t mysql_type) {
    tipb::ColumnInfo column = ColumnOf(9, mysql_type);
    column.set_default_val(Hex(default_value));
    return ResultOf(store, RequestOf(PlanOfTable({column})));
  };
  EXPECT_EQ(result("08 0a", 3), Hex("08 0a"));
  EXPECT_EQ(result("03 8000000000000005", 3), Hex("08 0a"));
  EXPECT_EQ(result("04 0000000000000005", 3), Hex("08 0a"));
  EXPECT_EQ(result("09 05", 3), Hex("08 0a"));
  EXPECT_EQ(result("05 bff8000000000000", 5), Hex("05 bff8000000000000"));
  EXPECT_EQ(result("02 04 6162", 15), Hex("02 04 6162"));
  EXPECT_EQ(result("01 6162000000000000 f9", 15), Hex("02 04 6162"));
  EXPECT_EQ(result("00", 15), Hex("00"));
}

TEST(Format, OfIndexEntries) {
  const std::string prefix = Hex("74 8000000000000001 5f69 8000000000000001");
  const std::string text =
      Hex("01 6175746f5f696e63 ff 72656d656e745f69 ff 6e6372656d656e74 ff"
          "0000000000000000 f7");
  const auto plan = PlanOfIndex({ColumnOf(1, 15), ColumnOf(-1, 8)});
  const std::string result = Hex("02 30") + "auto_increment_increment";
  {
    SqlStore store;  // with the handle in the key
    store.Put(prefix + text + Hex("03 8000000000000009"), "0");
    EXPECT_EQ(ResultOf(store, RequestOf(plan)), result + Hex("08 12"));
  }
  SqlStore store;  // with the handle in the value, because the index is unique
  store.Put(prefix + text, Hex("fffffffffffffffe"));
  EXPECT_EQ(ResultOf(store, RequestOf(plan)), result + Hex("08 03"));
  EXPECT_EQ(IndexPrefix(1, 1) + KeyForm("auto_increment_increment"), prefix + text);
}

}  // namespace
}  // namespace tinykv::grading
