#include <algorithm>

#include "stage4-txn/coprocessor/executors.h"

namespace tinykv::sql {
namespace {

class Limit final : public Producer {
 public:
  Limit(uint64_t limit, size_t columns, ResultWriter& result)
      : left_(limit), columns_(columns), result_(result) {}

  size_t width() const override { return columns_; }

  absl::Status Add(const Batch& batch, const Rows& rows, Evaluation&) override {
    const size_t count = std::min<uint64_t>(left_, rows.size());
    result_.Add(batch, Rows(rows.begin(), rows.begin() + static_cast<ptrdiff_t>(count)));
    left_ -= count;
    return absl::OkStatus();
  }
  bool is_done() const override { return left_ == 0; }

 private:
  uint64_t left_;
  const size_t columns_;
  ResultWriter& result_;
};

}  // namespace

std::unique_ptr<Producer> MakeLimit(uint64_t limit, size_t columns, ResultWriter& result) {
  return std::make_unique<Limit>(limit, columns, result);
}

}  // namespace tinykv::sql
