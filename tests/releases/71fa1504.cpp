// This program was written against the library of 71fa1504. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

namespace {

absl::Status Book(tinykv::blocking::Transaction& txn) {
  TKV_ASSIGN_OR_RETURN(const auto seats, txn.GetManyForUpdate({"seat/1", "seat/2"}));
  TKV_RETURN_IF_ERROR(txn.Add("bookings", static_cast<int64_t>(seats.size())).status());
  const tinykv::Snapshot::Visitor visitor = [](std::string_view, std::string_view) {};
  TKV_RETURN_IF_ERROR(txn.ScanEach("wish/", "wish0", visitor, 10));
  txn.Put("booked-at", std::to_string(txn.timestamp()));
  return txn.DeleteRange("wish/", "wish0");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  for (const bool early_start : {true, false}) {
    const tinykv::TransactionOptions options = {.isolation = tinykv::IsolationLevel::kSerializable,
                                                .early_start = early_start};
    const auto database = tinykv::Database::Open({.address = argv[1]}, options);
    if (!database.ok() || !tinykv::blocking::Run(**database, Book).ok()) return 1;
    const auto level = tinykv::IsolationLevel::kSnapshot;
    if (!tinykv::blocking::RunWith(**database, level, Book).ok()) return 1;
  }
  return 0;
}
