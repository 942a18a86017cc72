#include "stage4-txn/coprocessor/result.h"

#include "stage4-txn/coprocessor/datum.h"

namespace tinykv::sql {
namespace {

constexpr size_t kRowsPerChunk = 1024;

}  // namespace

void ResultWriter::Add(const Batch& batch, const Rows& rows) {
  for (const uint32_t row : rows) {
    std::string& out = NextRow();
    for (const uint32_t offset : offsets_) AppendDatum(batch.columns[offset], row, out);
  }
}

void ResultWriter::Add(const std::vector<Value>& row) {
  std::string& out = NextRow();
  for (const uint32_t offset : offsets_) AppendDatum(row[offset], out);
}

std::string& ResultWriter::NextRow() {
  if (response_.chunks().empty() || rows_in_chunk_ == kRowsPerChunk) {
    response_.add_chunks();
    rows_in_chunk_ = 0;
  }
  ++rows_in_chunk_;
  return *response_.mutable_chunks(response_.chunks_size() - 1)->mutable_rows_data();
}

}  // namespace tinykv::sql
