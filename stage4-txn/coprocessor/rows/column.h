// Column and Batch hold rows while the coprocessor works on them.
//
// Rows are stored by column: all values of a column are next to each other, and a function
// processes many of them in one loop. This is much faster than one row after the other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace tinykv::sql {

enum class Kind { kInt, kReal, kText };

struct ColumnType {
  Kind kind = Kind::kInt;
  bool is_unsigned = false;  // only for kInt

  bool operator==(const ColumnType&) const = default;
};

// Value is a single value. std::monostate is NULL.
using Value = std::variant<std::monostate, int64_t, uint64_t, double, std::string>;

// Returns a negative number, 0 or a positive number, as strcmp() does. NULL comes first.
// REQUIRES: both values belong to the same column.
int Compare(const Value& left, const Value& right);

// Returns how much memory the values need.
size_t BytesOf(const Value& value);
size_t BytesOf(const std::vector<Value>& values);

struct Column {
  ColumnType type = {};
  std::vector<char> is_null = {};  // one element for each row
  // Only the vector for the type has elements. Those of NULLs do not matter.
  std::vector<int64_t> ints = {};  // an unsigned number has the same bits
  std::vector<double> reals = {};
  std::vector<std::string_view> texts = {};

  size_t size() const { return is_null.size(); }

  // Returns the vector with elements of type T.
  template <typename T>
  std::vector<T>& values() {
    if constexpr (std::is_same_v<T, int64_t>) return ints;
    if constexpr (std::is_same_v<T, double>) return reals;
    if constexpr (std::is_same_v<T, std::string_view>) return texts;
  }
  template <typename T>
  const std::vector<T>& values() const {
    return const_cast<Column*>(this)->values<T>();
  }

  // Changes the number of rows. New ones are NULL.
  void Resize(size_t rows);
  void AddNull() { Resize(size() + 1); }
  // Appends a value of the column's type.
  template <typename T>
  void Add(T value) {
    is_null.push_back(0);
    values<T>().push_back(value);
  }
  // Copies a value of another column with the same kind. Texts must live as long as this column.
  void Set(size_t row, const Column& from, size_t from_row);

  Value ValueAt(size_t row) const;
};

// Rows has the numbers of some rows of a batch, in the order of the result.
using Rows = std::vector<uint32_t>;

struct Batch {
  // A batch is full if it has this many rows, or texts of this length.
  static constexpr size_t kRowsMax = 1024;
  static constexpr size_t kTextBytesMax = 1 << 20;

  // Keeps a text as long as the batch.
  std::string_view Keep(std::string text) {
    text_bytes += text.size();
    return texts.emplace_back(std::move(text));
  }

  std::vector<Column> columns = {};
  size_t rows = 0;
  std::deque<std::string> texts = {};  // The columns refer to these.
  size_t text_bytes = 0;
};

}  // namespace tinykv::sql
