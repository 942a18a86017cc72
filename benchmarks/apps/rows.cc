// These workloads use rows of 100 bytes. Those with the keys from 0 on count their updates.
#include <algorithm>
#include <cmath>
#include <utility>

#include "benchmarks/apps/workload.h"
#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

constexpr size_t kRowBytes = 100;

Work UpdateOfRow(Key key) {
  return {.changed = {key}, .compute = [key](const Values& read) -> absl::StatusOr<Writes> {
            TKV_ASSIGN_OR_RETURN(const Fields fields, FieldsOf(read, key, 1));
            return Writes{.updates = {MakeRecord(key, {fields[0] + 1}, kRowBytes)}};
          }};
}

class RowWorkload final : public Workload {
 public:
  using Choose = std::function<std::variant<Work, KeyRange>(Random& random)>;

  // A commit adds 1 to a row, or sets it to 1.
  enum class Commits { kAdd, kSet };

  RowWorkload(uint32_t rows, Choose choose, Commits commits = Commits::kAdd)
      : rows_(rows), choose_(std::move(choose)), commits_(commits) {}

  Records InitialRecords() const override {
    Records records;
    for (Key key = 0; key < rows_; ++key) records.push_back(MakeRecord(key, {0}, kRowBytes));
    return records;
  }

  std::variant<Work, KeyRange> Next(Random& random) const override { return choose_(random); }

  absl::Status Check(const Reader& read, uint64_t commits) const override {
    uint64_t rows = 0;
    uint64_t updates = 0;
    TKV_RETURN_IF_ERROR(read(0, rows_, [&](const Record& record) -> absl::Status {
      TKV_ASSIGN_OR_RETURN(const Fields fields, FieldsOf(record, 1));
      ++rows;
      updates += fields[0];
      return absl::OkStatus();
    }));
    if (rows != rows_) return DataLoss("there are ", rows, " rows instead of ", rows_);
    const uint64_t updates_min =
        commits_ == Commits::kAdd ? commits : std::min<uint64_t>(commits, 1);
    if (updates_min <= updates && updates <= commits) return absl::OkStatus();
    return DataLoss("the rows have ", updates, " updates, but ", commits, " were committed");
  }

 private:
  const uint32_t rows_;
  const Choose choose_;
  const Commits commits_;
};

class InsertWorkload final : public Workload {
 public:
  Records InitialRecords() const override { return {}; }

  std::variant<Work, KeyRange> Next(Random& random) const override {
    const Key first = kFirstKey + random.Uniform(kKeys / kRows) * kRows;
    return Work{.compute = [first](const Values&) -> absl::StatusOr<Writes> {
      Writes writes;
      for (Key key = first; key < first + kRows; ++key)
        writes.inserts.push_back(MakeRecord(key, {0}, kRowBytes));
      return writes;
    }};
  }

  absl::Status Check(const Reader& read, uint64_t commits) const override {
    uint64_t rows = 0;
    TKV_RETURN_IF_ERROR(read(kFirstKey, kFirstKey + kKeys, [&rows](const Record&) {
      ++rows;
      return absl::OkStatus();
    }));
    if (rows == commits * kRows) return absl::OkStatus();
    return DataLoss("there are ", rows, " rows after ", commits, " commits");
  }

 private:
  static constexpr Key kFirstKey = Key{0x30} << 56;
  static constexpr Key kKeys = Key{1} << 56;
  static constexpr Key kRows = 100;
};

// Returns reads of single rows (95 %) and updates (5 %). As in workload B of YCSB, both choose rows
// by a Zipf distribution, and the popular rows are scattered over the table.
std::unique_ptr<Workload> SkewedReads(uint32_t rows) {
  constexpr double kExponent = 0.99;
  constexpr uint64_t kPrime = 2'654'435'761;  // It exceeds `rows`, so each rank gets another row.
  std::vector<uint64_t> sums(rows);           // of the weights up to each rank
  for (uint64_t rank = 0, sum = 0; rank < rows; ++rank) {
    sums[rank] = sum += static_cast<uint64_t>(1e12 / std::pow(rank + 1, kExponent));
  }
  auto choose = [sums = std::move(sums)](Random& random) -> std::variant<Work, KeyRange> {
    const uint64_t rank =
        std::ranges::upper_bound(sums, random.Uniform(sums.back())) - sums.begin();
    const Key key = (rank + 1) * kPrime % sums.size();
    if (random.Percent(5)) return UpdateOfRow(key);
    return KeyRange{.start = key, .end = key + 1, .limit = 1};
  };
  return std::make_unique<RowWorkload>(rows, std::move(choose));
}

}  // namespace

Workloads RowWorkloads(uint32_t rows) {
  Workloads workloads;
  // Each transaction adds 1 to a row.
  workloads["rows"] = std::make_unique<RowWorkload>(
      rows, [rows](Random& random) { return UpdateOfRow(random.Uniform(rows)); });
  // Each transaction writes a row, without a read.
  const auto put = [rows](Random& random) {
    return Work{.compute = [key = random.Uniform(rows)](const Values&) {
      return Writes{.updates = {MakeRecord(key, {1}, kRowBytes)}};
    }};
  };
  workloads["puts"] = std::make_unique<RowWorkload>(rows, put, RowWorkload::Commits::kSet);
  // A get is a scan of one row.
  for (const auto& [name, count] : {std::pair{"gets", 1U}, std::pair{"scans", kScanRows}}) {
    workloads[name] = std::make_unique<RowWorkload>(rows, [rows, count](Random& random) {
      const Key start = random.Uniform(rows - count + 1);
      return KeyRange{.start = start, .end = start + count, .limit = count};
    });
  }
  // Each scan finds the first ten rows from the key 0x2200 << 48 on. The caller deletes many keys
  // with these 16 bits, and writes ten rows with 0x2201.
  workloads["emptied"] = std::make_unique<RowWorkload>(0, [](Random&) {
    return KeyRange{.start = Key{0x2200} << 48, .end = Key{0x2202} << 48, .limit = 10};
  });
  workloads["reads"] = SkewedReads(rows);
  // Each transaction inserts 100 neighbouring rows at a random place.
  workloads["inserts"] = std::make_unique<InsertWorkload>();
  return workloads;
}

}  // namespace tinykv::bench::apps
