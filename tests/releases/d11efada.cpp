// This program was written against the library of d11efada. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

namespace {

absl::Status Order(tinykv::blocking::Transaction& txn) {
  TKV_ASSIGN_OR_RETURN(const auto found, txn.ReadAndLock({"price"}, {"stock"}));
  txn.Put("stock", std::to_string(found.size()));
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto database = tinykv::Database::Open({.address = argv[1]});
  return database.ok() && tinykv::blocking::Run(**database, Order).ok() ? 0 : 1;
}
