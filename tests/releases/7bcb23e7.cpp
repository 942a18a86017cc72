// This program was written against the library of 7bcb23e7. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

#include "common/client/raw_status.h"
#include "common/client/txn/txn_status.h"

namespace {

absl::Status UseRawKeys(const tinykv::ClientOptions& options) {
  TKV_ASSIGN_OR_RETURN(const auto client, tinykv::RawClient::Open(options));
  const absl::Status written = client->PutWithTtl("lease", "ann", std::chrono::seconds(9));
  if (!written.ok() && !tinykv::MayHaveBeenWritten(written)) return written;
  tinykv::RawScanner locks(client->Records(), {.column_family = tinykv::ColumnFamily::kLock});
  return locks.Next().status();
}

absl::Status CountVisit(tinykv::Database& database) {
  const auto body = [](tinykv::blocking::Transaction& txn) -> absl::Status {
    TKV_ASSIGN_OR_RETURN(const std::optional<std::string> visits, txn.GetForUpdate("visits"));
    txn.Put("visits", std::to_string(std::stoi(visits.value_or("0")) + 1));
    return absl::OkStatus();
  };
  return tinykv::blocking::Run(database, body).status();
}

asio::awaitable<absl::Status> LockInCoroutine(tinykv::Database& database) {
  const auto txn = co_await database.Begin();
  if (!txn.ok()) co_return txn.status();
  const auto visits = co_await (*txn)->GetForUpdate("visits");
  if (!visits.ok()) co_return visits.status();
  const auto committed = co_await database.Commit(**txn);
  co_return committed.status();
}

absl::Status UsePessimisticLocks(const tinykv::ClientOptions& options) {
  const tinykv::TransactionOptions waits = {.batch_bytes = 1 << 20,
                                            .for_update_wait_max = std::chrono::seconds(2),
                                            .read_wait_max = std::chrono::milliseconds(10)};
  TKV_ASSIGN_OR_RETURN(const auto database, tinykv::Database::Open(options, waits));
  TKV_RETURN_IF_ERROR(CountVisit(*database));
  const absl::Status status = tinykv::WaitFor(tinykv::InlineExecutor(), LockInCoroutine(*database));
  return tinykv::IsDeadlock(status) ? absl::OkStatus() : status;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const tinykv::ClientOptions options = {.address = argv[1], .batches_requests = false};
  return UsePessimisticLocks(options).ok() && UseRawKeys(options).ok() ? 0 : 1;
}
