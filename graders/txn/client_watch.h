// ClientWatch checks the requests of transaction clients against the answers that they have got.
//
// The stores trust their clients, so a wrong request often does no harm, or only much later. The
// watch reports it at once. The owner of a transaction is the client that has sent its prewrites.
// These promises hold:
//   1. All prewrites and heartbeats of a transaction name the same primary, and a key_count is not
//      below the number of keys.
//   2. The owner commits the primary after all keys are locked, with a timestamp that it has
//      requested after that. It has rolled nothing back before.
//   3. All other commits use the timestamp at which the primary is known to be committed. An async
//      commit is known as soon as all its keys have async locks.
//   4. A key is rolled back only if the primary is known to be rolled back, or by the owner while
//      the transaction cannot commit. The owner and garbage collection may also roll back the
//      primary itself, which the store refuses if it is committed.
//   5. Other clients ask for the status at the primary, and with a timestamp that is not in the
//      future. So they roll back no live transaction.
//
// If the watch sees no prewrite of a transaction, it checks only promise 3.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "graders/task/finding.h"
#include "proto/kvrpcpb.pb.h"

namespace tinykv::grading {

class ClientWatch {
 public:
  using Message = google::protobuf::Message;

  // Checks a request at the time when the client with the number `sender` sends it. The watch
  // ignores other types of messages than those of its promises.
  void OnRequest(uint64_t sender, const Message& request);
  // Notes the response to a request, before the client reacts to it.
  void OnResponse(const Message& request, const Message& response);
  // Notes a timestamp that a client has received. Pass all of them or none. Without them, the
  // watch knows only start timestamps, and only the largest timestamp counts as in the future.
  void OnTimestamp(uint64_t timestamp);

  // Returns the first broken promise, or nothing.
  const Result& finding() const { return finding_; }

 private:
  using KeyList = google::protobuf::RepeatedPtrField<std::string>;

  struct Key {
    bool is_locked = false;
    uint64_t async_commit = 0;  // the lowest commit timestamp of its async lock, or 0
  };
  struct Txn {
    // Returns the timestamp of its async commit, or 0 if a key may have no async lock.
    uint64_t AsyncCommit() const;

    std::optional<uint64_t> owner = std::nullopt;
    std::string primary = {};
    std::map<std::string, Key> keys = {};
    uint32_t key_count = 0;
    bool is_async = false;
    uint64_t locked_after = 0;       // This timestamp existed before the last key was locked.
    bool has_given_up = false;       // The owner has rolled back a key without the primary.
    std::set<uint64_t> offers = {};  // The owner's commit of the primary may succeed with these.
    // The stores have reported these commit timestamps, or 0 for a rollback. A correct store
    // reports one at most, but the clients are not to blame if it does not.
    std::set<uint64_t> ends = {};
  };

  // These methods return the rest of the sentence "client 1 …" if a promise is broken, or else "".
  std::string Check(uint64_t sender, const Message& request);
  std::string CheckPrewrite(uint64_t sender, const kvrpcpb::PrewriteRequest& request);
  std::string CheckHeartBeat(const kvrpcpb::TxnHeartBeatRequest& request);
  std::string CheckQuestion(uint64_t sender, const kvrpcpb::CheckTxnStatusRequest& request);
  // `keys` is empty if the request resolves all locks of a region.
  std::string CheckCommit(uint64_t sender, uint64_t start, const KeyList& keys, uint64_t commit);
  std::string CheckRollback(uint64_t sender, uint64_t start, const KeyList& keys, bool has_failed);

  void NoteLocks(const kvrpcpb::PrewriteRequest& request, const kvrpcpb::PrewriteResponse& answer);
  void NoteCommit(const kvrpcpb::CommitRequest& request, const kvrpcpb::CommitResponse& answer);

  std::map<uint64_t, Txn> txns_;            // by start timestamp
  std::map<uint64_t, uint64_t> collected_;  // the largest max_version of each sender's ScanLock
  uint64_t newest_ = 0;                     // the largest timestamp so far
  bool has_all_timestamps_ = false;
  Result finding_;
};

// Returns the message in a TxnRequest or a TxnResponse.
template <typename Variant>
const ClientWatch::Message& MessageIn(const Variant& variant) {
  return std::visit([](const auto& typed) -> const ClientWatch::Message& { return typed; },
                    variant);
}

}  // namespace tinykv::grading
