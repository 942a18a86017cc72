#include "stage4-txn/coprocessor/rows/column.h"

namespace tinykv::sql {

int Compare(const Value& left, const Value& right) {
  if (left == right) return 0;
  return left < right ? -1 : 1;  // The first type of Value is NULL.
}

size_t BytesOf(const Value& value) {
  const auto* text = std::get_if<std::string>(&value);
  return sizeof(Value) + (text == nullptr ? 0 : text->size());
}

size_t BytesOf(const std::vector<Value>& values) {
  size_t bytes = 0;
  for (const Value& value : values) bytes += BytesOf(value);
  return bytes;
}

void Column::Resize(size_t rows) {
  is_null.resize(rows, 1);
  switch (type.kind) {
    case Kind::kInt:
      return ints.resize(rows);
    case Kind::kReal:
      return reals.resize(rows);
    case Kind::kText:
      return texts.resize(rows);
  }
}

void Column::Set(size_t row, const Column& from, size_t from_row) {
  is_null[row] = from.is_null[from_row];
  switch (type.kind) {
    case Kind::kInt:
      ints[row] = from.ints[from_row];
      return;
    case Kind::kReal:
      reals[row] = from.reals[from_row];
      return;
    case Kind::kText:
      texts[row] = from.texts[from_row];
      return;
  }
}

Value Column::ValueAt(size_t row) const {
  if (is_null[row] != 0) return {};
  if (type.kind == Kind::kReal) return reals[row];
  if (type.kind == Kind::kText) return std::string(texts[row]);
  if (type.is_unsigned) return static_cast<uint64_t>(ints[row]);
  return ints[row];
}

}  // namespace tinykv::sql
