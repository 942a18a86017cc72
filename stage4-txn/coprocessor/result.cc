#include "stage4-txn/coprocessor/result.h"

#include "common/base/read_budget.h"
#include "common/base/status.h"
#include "stage4-txn/coprocessor/rows/datum.h"

namespace tinykv::sql {
namespace {

constexpr size_t kChunkBytes = 64 << 10;

absl::Status ResultTooLarge(size_t bytes_max) {
  return ResourceExhausted("the result of one region has more than ", bytes_max >> 20,
                           " MiB; select fewer rows or columns, or split the region");
}

}  // namespace

absl::Status ResultWriter::Add(const Batch& batch, const Rows& rows) {
  for (const uint32_t row : rows) {
    TKV_RETURN_IF_ERROR(ReadBudget::Keep(full_chunks_bytes_));
    std::string& out = NextRow();
    for (const uint32_t offset : offsets_) {
      AppendDatum(batch.columns[offset], row, out);
      if (full_chunks_bytes_ + out.size() > bytes_max_) return ResultTooLarge(bytes_max_);
    }
  }
  return absl::OkStatus();
}

absl::Status ResultWriter::Add(const std::vector<Value>& row) {
  TKV_RETURN_IF_ERROR(ReadBudget::Keep(full_chunks_bytes_));
  std::string& out = NextRow();
  for (const uint32_t offset : offsets_) {
    if (offset >= row.size()) return Internal("a row of the result has too few values");
    AppendDatum(row[offset], out);
    if (full_chunks_bytes_ + out.size() > bytes_max_) return ResultTooLarge(bytes_max_);
  }
  return absl::OkStatus();
}

std::string& ResultWriter::NextRow() {
  if (!response_.chunks().empty()) {
    std::string& last = *response_.mutable_chunks()->rbegin()->mutable_rows_data();
    if (last.size() < kChunkBytes) return last;
    full_chunks_bytes_ += last.size();
  }
  return *response_.add_chunks()->mutable_rows_data();
}

}  // namespace tinykv::sql
