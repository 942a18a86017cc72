// SqlTxn is a transaction as TinySQL runs it: always in two phases, in batches of 16 KiB, and
// without heartbeats. The steps of a commit are separate, so that a test can stop between them.
//
// Errors: kAborted after a conflict; those of SqlLink.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "graders/sql/driver/sql_link.h"
#include "graders/sql/simple_query.h"

namespace tinykv::grading {

class SqlTxn {
 public:
  // `link` must outlive the transaction.
  static absl::StatusOr<SqlTxn> Begin(SqlLink& link);

  // These functions read the snapshot, and resolve the locks that they meet. A missing key has an
  // empty value.
  absl::StatusOr<std::string> Get(const std::string& key);
  absl::StatusOr<std::map<std::string, std::string>> Scan(SqlRange range);
  // Runs a plan in each region of the range, and returns the rows of one region after the other.
  absl::StatusOr<std::vector<std::vector<SqlValue>>> Select(const tipb::DAGRequest& plan,
                                                            SqlRange range);

  void Write(kvrpcpb::Op op, const std::string& key, const std::string& value = "");

  // Locks all keys. After a conflict, rolls them back.
  absl::Status Prewrite(uint64_t ttl_ms = 3000);
  // Commits the batch with the primary key. Then TinySQL tells its user that the commit is done.
  absl::Status CommitPrimary();
  absl::Status CommitSecondaries();

  int resolved_locks() const { return resolved_locks_; }

 private:
  using Keys = std::vector<std::string>;
  using SendBatch =
      absl::FunctionRef<absl::Status(const SqlLink::Region& region, const Keys& keys)>;

  SqlTxn(SqlLink& link, uint64_t start) : link_(&link), start_(start) {}

  Keys AllKeys() const;
  // Sends the first keys, which belong to one region, and removes them from `keys`.
  absl::Status SendNext(Keys& keys, SendBatch send);
  absl::Status CommitNext();
  absl::Status RollBack();
  // Both functions return kUnavailable if the request should be repeated.
  absl::Status OnKeyError(const kvrpcpb::KeyError& error);
  absl::Status OnLock(const kvrpcpb::LockInfo& lock);

  SqlLink* link_;  // never null
  uint64_t start_;
  uint64_t commit_ = 0;
  std::map<std::string, kvrpcpb::Mutation> writes_;  // The first key is the primary.
  Keys uncommitted_;
  int resolved_locks_ = 0;
};

}  // namespace tinykv::grading
