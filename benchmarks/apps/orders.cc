// This workload has TPC-C's new orders and payments in equal parts, with about its row widths. It
// differs from TPC-C in these ways: there are a hundredth of the items and customers; choices are
// uniform, also that of the warehouse; customers are found by id; no order is rolled back; and
// clients do not pause.
#include <algorithm>
#include <array>
#include <utility>

#include "benchmarks/apps/workload.h"
#include "common/base/status.h"

namespace tinykv::bench::apps {
namespace {

constexpr uint64_t kDistricts = 10;  // in each warehouse
constexpr uint64_t kCustomers = 30;  // in each district
constexpr uint64_t kItems = 1000;
constexpr uint64_t kLinesMax = 15;

// The comments list the fields. Sums are "year to date", which is since the load.
enum Table : uint8_t {
  kWarehouse = 1,  // paid
  kDistrict,       // paid, orders, payments
  kCustomer,       // paid
  kItem,           // price
  kStock,          // quantity, sold
  kOrder,          // customer, lines
  kNewOrder,       // none
  kOrderLine,      // key of the stock, quantity, amount
  kHistory,        // key of the customer, amount
  kTablesEnd
};
constexpr std::array<size_t, kTablesEnd> kFieldCounts = {0, 1, 3, 1, 1, 2, 2, 0, 3, 2};
constexpr std::array<size_t, kTablesEnd> kWidths = {0, 89, 95, 655, 82, 306, 24, 8, 54, 46};

// Site names a district, or a warehouse if `district` is 0.
struct Site {
  uint64_t warehouse = 0;
  uint64_t district = 0;
};

// A key has 8 bits for the table, 16 for the warehouse, 8 for the district, and 32 for the id.
Key KeyIn(Table table, Site site, uint64_t id = 0) {
  return Key{table} << 56 | site.warehouse << 40 | site.district << 32 | id;
}
Table TableOf(Key key) { return static_cast<Table>(key >> 56); }
Site SiteOf(Key key) { return {.warehouse = key >> 40 & 0xffff, .district = key >> 32 & 0xff}; }
int64_t IdOf(Key key) { return static_cast<uint32_t>(key); }

Record TableRow(Key key, const Fields& fields) {
  return MakeRecord(key, fields, kWidths[TableOf(key)]);
}
absl::StatusOr<Fields> ReadRow(const Values& read, Key key) {
  return FieldsOf(read, key, kFieldCounts[TableOf(key)]);
}

struct OrderLine {
  Key item = 0;
  Key stock = 0;
  int64_t quantity = 0;
};

absl::StatusOr<Writes> WriteOrder(const Values& read, Key customer,
                                  const std::vector<OrderLine>& lines) {
  const Site site = SiteOf(customer);
  TKV_RETURN_IF_ERROR(ReadRow(read, KeyIn(kWarehouse, {site.warehouse})).status());
  TKV_RETURN_IF_ERROR(ReadRow(read, customer).status());
  TKV_ASSIGN_OR_RETURN(Fields district, ReadRow(read, KeyIn(kDistrict, site)));
  const int64_t order = ++district[1];
  Writes writes = {
      .updates = {TableRow(KeyIn(kDistrict, site), district)},
      .inserts = {TableRow(KeyIn(kOrder, site, order), {IdOf(customer), std::ssize(lines)}),
                  TableRow(KeyIn(kNewOrder, site, order), {})}};
  uint64_t line_id = order * kLinesMax;
  for (const OrderLine& line : lines) {
    TKV_ASSIGN_OR_RETURN(const Fields item, ReadRow(read, line.item));
    TKV_ASSIGN_OR_RETURN(const Fields stock, ReadRow(read, line.stock));
    const int64_t left = stock[0] - line.quantity;
    writes.updates.push_back(
        TableRow(line.stock, {left >= 10 ? left : left + 91, stock[1] + line.quantity}));
    writes.inserts.push_back(
        TableRow(KeyIn(kOrderLine, site, line_id++),
                 {static_cast<int64_t>(line.stock), line.quantity, line.quantity * item[0]}));
  }
  return writes;
}

absl::StatusOr<Writes> WritePayment(const Values& read, Site site, Key customer, int64_t amount) {
  Writes writes;
  for (const Key key : {KeyIn(kWarehouse, {site.warehouse}), KeyIn(kDistrict, site), customer}) {
    TKV_ASSIGN_OR_RETURN(Fields fields, ReadRow(read, key));
    fields[0] += amount;
    if (TableOf(key) == kDistrict) {
      writes.inserts.push_back(
          TableRow(KeyIn(kHistory, site, ++fields[2]), {static_cast<int64_t>(customer), amount}));
    }
    writes.updates.push_back(TableRow(key, fields));
  }
  return writes;
}

// Ledger checks the consistency conditions. The numbers are those of TPC-C's clause 3.3.2. Each
// record adds to one side of some conditions, and in the end both sides must be equal.
class Ledger {
 public:
  absl::Status Add(const Record& record) {
    const Table table = TableOf(record.key);
    TKV_ASSIGN_OR_RETURN(const Fields fields, FieldsOf(record, kFieldCounts[table]));
    const Key warehouse = KeyIn(kWarehouse, {SiteOf(record.key).warehouse});
    const Key district = KeyIn(kDistrict, SiteOf(record.key));
    if (table <= kStock) ++loaded_;
    if (table == kOrder || table == kHistory) ++commits_;
    if (table == kWarehouse) {
      sides_[{kPaidToDistricts, warehouse}].first += fields[0];
      sides_[{kWarehouseHistory, warehouse}].first += fields[0];
    } else if (table == kDistrict) {
      sides_[{kPaidToDistricts, warehouse}].second += fields[0];
      sides_[{kDistrictHistory, district}].first += fields[0];
      for (const std::string_view condition : {kLastOrder, kLastNewOrder, kNoGaps}) {
        sides_[{condition, district}].first += fields[1];
      }
    } else if (table == kCustomer) {
      sides_[{kCustomerHistory, record.key}].first += fields[0];
    } else if (table == kStock) {
      sides_[{kSold, record.key}].first += fields[1];
    } else if (table == kOrder) {
      sides_[{kLastOrder, district}].second = IdOf(record.key);
      sides_[{kLineCount, district}].first += fields[1];
    } else if (table == kNewOrder) {
      sides_[{kLastNewOrder, district}].second = IdOf(record.key);
      sides_[{kNoGaps, district}].second += 1;
    } else if (table == kOrderLine) {
      sides_[{kLineCount, district}].second += 1;
      sides_[{kSold, fields[0]}].second += fields[1];
    } else if (table == kHistory) {
      sides_[{kWarehouseHistory, warehouse}].second += fields[1];
      sides_[{kDistrictHistory, district}].second += fields[1];
      sides_[{kCustomerHistory, fields[0]}].second += fields[1];
    }
    return absl::OkStatus();
  }

  absl::Status Check(uint64_t loaded, uint64_t commits) const {
    for (const auto& [where, sides] : sides_) {
      if (sides.first == sides.second) continue;
      return DataLoss("the record ", TextOfKey(where.second), " violates \"", where.first,
                      "\": ", sides.first, " is not ", sides.second);
    }
    if (loaded_ != loaded) return DataLoss(loaded, " records were loaded, but ", loaded_, " exist");
    if (commits_ == commits) return absl::OkStatus();
    return DataLoss(commits, " orders and payments were committed, but ", commits_, " exist");
  }

 private:
  using Name = std::string_view;
  static constexpr Name kPaidToDistricts = "1: a warehouse has the payments of its districts";
  static constexpr Name kLastOrder = "2: a district knows its last order";
  static constexpr Name kLastNewOrder = "2: a district knows its last new order";
  static constexpr Name kNoGaps = "3: new orders have no gaps";
  static constexpr Name kLineCount = "4: orders have all their lines";
  static constexpr Name kWarehouseHistory = "8: a warehouse has the payments of its history";
  static constexpr Name kDistrictHistory = "9: a district has the payments of its history";
  static constexpr Name kCustomerHistory = "a customer has paid what the history says";
  static constexpr Name kSold = "a stock has sold what the order lines say";

  std::map<std::pair<Name, Key>, std::pair<int64_t, int64_t>> sides_;
  uint64_t loaded_ = 0;
  uint64_t commits_ = 0;
};

class OrderWorkload final : public Workload {
 public:
  explicit OrderWorkload(uint32_t warehouses) : warehouses_(warehouses) {}

  Records InitialRecords() const override {
    Records records;
    Random random(1);
    for (uint64_t item = 0; item < kItems; ++item) {
      records.push_back(TableRow(KeyIn(kItem, {}, item), {Draw(random, 100, 10000)}));
    }
    for (uint64_t warehouse = 1; warehouse <= warehouses_; ++warehouse) {
      records.push_back(TableRow(KeyIn(kWarehouse, {warehouse}), {0}));
      for (uint64_t item = 0; item < kItems; ++item) {
        records.push_back(TableRow(KeyIn(kStock, {warehouse}, item), {Draw(random, 10, 100), 0}));
      }
      for (Site site = {warehouse, 1}; site.district <= kDistricts; ++site.district) {
        records.push_back(TableRow(KeyIn(kDistrict, site), {0, 0, 0}));
        for (uint64_t customer = 0; customer < kCustomers; ++customer) {
          records.push_back(TableRow(KeyIn(kCustomer, site, customer), {0}));
        }
      }
    }
    std::ranges::sort(records, {}, &Record::key);
    return records;
  }

  std::variant<Work, KeyRange> Next(Random& random) const override {
    return random.Percent(50) ? NewOrder(random) : Payment(random);
  }

  absl::Status Check(const Reader& read, uint64_t commits) const override {
    Ledger ledger;
    TKV_RETURN_IF_ERROR(read(KeyIn(kWarehouse, {}), KeyIn(kTablesEnd, {}),
                             [&](const Record& record) { return ledger.Add(record); }));
    return ledger.Check(kItems + warehouses_ * (1 + kItems + kDistricts * (1 + kCustomers)),
                        commits);
  }

 private:
  static int64_t Draw(Random& random, uint64_t low, uint64_t high) {
    return static_cast<int64_t>(random.Between(low, high));
  }

  Site AnySite(Random& random) const {
    return {.warehouse = random.Between(1, warehouses_), .district = random.Between(1, kDistricts)};
  }

  Work NewOrder(Random& random) const {
    const Site site = AnySite(random);
    const Key customer = KeyIn(kCustomer, site, random.Uniform(kCustomers));
    Work work = {.changed = {KeyIn(kDistrict, site)},
                 .unchanged = {KeyIn(kWarehouse, {site.warehouse}), customer}};
    std::vector<OrderLine> lines;
    for (const size_t count = random.Between(5, kLinesMax); lines.size() < count;) {
      const Key item = KeyIn(kItem, {}, random.Uniform(kItems));
      if (std::ranges::count(work.unchanged, item) > 0) continue;
      const uint64_t supplier = random.Percent(1) ? AnySite(random).warehouse : site.warehouse;
      lines.push_back({item, KeyIn(kStock, {supplier}, IdOf(item)), Draw(random, 1, 10)});
      work.unchanged.push_back(item);
      work.changed.push_back(lines.back().stock);
    }
    work.compute = [customer, lines = std::move(lines)](const Values& read) {
      return WriteOrder(read, customer, lines);
    };
    return work;
  }

  Work Payment(Random& random) const {
    const Site site = AnySite(random);
    const Site home = random.Percent(15) ? AnySite(random) : site;
    const Key customer = KeyIn(kCustomer, home, random.Uniform(kCustomers));
    return {.changed = {KeyIn(kWarehouse, {site.warehouse}), KeyIn(kDistrict, site), customer},
            .compute = [site, customer, amount = Draw(random, 100, 500000)](const Values& read) {
              return WritePayment(read, site, customer, amount);
            }};
  }

  const uint32_t warehouses_;
};

// ByWarehouse swaps the table and the warehouse in each key of the orders. So a region can hold all
// rows of a warehouse, and most transactions write to one region. The first 16 bits of a key are
// 0x4000 plus the warehouse, which counts from 1. The items come before all warehouses.
class ByWarehouse final : public Workload {
 public:
  explicit ByWarehouse(uint32_t warehouses) : orders_(warehouses) {}

  Records InitialRecords() const override {
    Records records = orders_.InitialRecords();
    for (Record& record : records) record.key = Stored(record.key);
    std::ranges::sort(records, {}, &Record::key);
    return records;
  }

  std::variant<Work, KeyRange> Next(Random& random) const override {
    Work work = std::get<Work>(orders_.Next(random));
    for (Key& key : work.changed) key = Stored(key);
    for (Key& key : work.unchanged) key = Stored(key);
    work.compute = [compute =
                        std::move(work.compute)](const Values& stored) -> absl::StatusOr<Writes> {
      Values read;
      for (const auto& [key, value] : stored) read[Original(key)] = value;
      TKV_ASSIGN_OR_RETURN(Writes writes, compute(read));
      for (Record& record : writes.updates) record.key = Stored(record.key);
      for (Record& record : writes.inserts) record.key = Stored(record.key);
      return writes;
    };
    return work;
  }

  // The check reads all tables at once, and needs an order only within a district.
  absl::Status Check(const Reader& read, uint64_t commits) const override {
    const auto read_all = [&read](Key start, Key end, const Visit& visit) {
      return read(kStart, kEnd, [&](const Record& record) {
        const Key key = Original(record.key);
        return key >= start && key < end ? visit({key, record.value}) : absl::OkStatus();
      });
    };
    return orders_.Check(read_all, commits);
  }

 private:
  static constexpr Key kStart = Key{0x4000} << 48;
  static constexpr Key kEnd = Key{0x5000} << 48;
  static constexpr Key kDistrictAndId = (Key{1} << 40) - 1;

  static Key Stored(Key key) {
    return kStart | SiteOf(key).warehouse << 48 | Key{TableOf(key)} << 40 | (key & kDistrictAndId);
  }
  static Key Original(Key key) {
    return (key >> 40 & 0xff) << 56 | ((key - kStart) >> 48) << 40 | (key & kDistrictAndId);
  }

  const OrderWorkload orders_;
};

}  // namespace

Workloads OrderWorkloads(uint32_t warehouses) {
  Workloads workloads;
  workloads["orders"] = std::make_unique<OrderWorkload>(warehouses);
  workloads["warehouses"] = std::make_unique<ByWarehouse>(warehouses);
  return workloads;
}

}  // namespace tinykv::bench::apps
