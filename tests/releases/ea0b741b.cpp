// This program was written against the library of ea0b741b. install_test builds it with today's.
// Never change it to make it compile.
#include <tinykv.h>

#include "common/client/time_limit.h"
#include "common/client/txn/txn_status.h"

namespace {

absl::Status WriteTwoKeys(const tinykv::ClientOptions& options, bool async_commit) {
  const tinykv::TransactionOptions commits = {.deadline = std::chrono::seconds(5),
                                              .async_commit = async_commit};
  TKV_ASSIGN_OR_RETURN(const auto database, tinykv::Database::Open(options, commits));
  const auto body = [](tinykv::blocking::Transaction& txn) -> absl::Status {
    txn.Put("early", "1");
    txn.Put("late", "1");
    return absl::OkStatus();
  };
  const absl::Status status = tinykv::blocking::Run(*database, body).status();
  return tinykv::MayHaveCommitted(status) ? absl::OkStatus() : status;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  tinykv::TimeLimit limit;
  limit.set_deadline_min(std::chrono::seconds(30));
  limit.set_end(tinykv::Duration::max());
  const tinykv::ClientOptions options = {.address = argv[1], .time_limit = &limit};
  return WriteTwoKeys(options, true).ok() && WriteTwoKeys(options, false).ok() ? 0 : 1;
}
