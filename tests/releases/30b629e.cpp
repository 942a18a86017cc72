// This program was written against the library of 30b629e. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

#include "common/client/raw_client.h"

namespace {

absl::Status UseRawKeys(const tinykv::ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto client, tinykv::RawClient::Open(options));
  TKV_RETURN_IF_ERROR(client->Put("a", "1", tinykv::ColumnFamily::kDefault));
  TKV_RETURN_IF_ERROR(client->PutWithTtl("b", "2", std::chrono::seconds(9)));
  TKV_RETURN_IF_ERROR(client->GetTtl("b").status());
  TKV_ASSIGN_OR_RETURN(const std::optional<std::string> value, client->Get("a"));
  TKV_ASSIGN_OR_RETURN(const tinykv::SwapResult swap,
                       client->CompareAndSwap("a", {.expected = value, .next = "3"}));
  TKV_ASSIGN_OR_RETURN(const std::vector<tinykv::KeyValue> pairs, client->Scan("", 10));
  return swap.is_swapped ? client->Delete(pairs.at(0).key) : absl::OkStatus();
}

absl::Status UseTransactions(const tinykv::ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto database, tinykv::Database::Open(options));
  const auto body = [](tinykv::blocking::Transaction& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const auto value, txn.Get("a"));
    txn.Put("b", value.value_or(""));
    txn.Delete("a");
    return absl::OkStatus();
  };
  return tinykv::blocking::Run(*database, body).status();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const tinykv::ClientOptions options = {.address = argv[1], .deadline = std::chrono::seconds(5)};
  return UseTransactions(options).ok() || UseRawKeys(options).ok() ? 0 : 1;
}
