// This program was written against the library of 119de00d. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

namespace {

[[maybe_unused]] asio::awaitable<bool> HasPrice(tinykv::Database& database) {
  const absl::StatusOr<std::optional<std::string>> price = co_await database.Get("price");
  co_return price.ok() && price->has_value();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto database = tinykv::Database::Open({.address = argv[1]}, {.early_start = false});
  return database.ok() && tinykv::blocking::Get(**database, "price").ok() ? 0 : 1;
}
