// Prewriter adds to HandlePrewrite() what commands.h does not know.
//
// HandlePrewrite() decides all keys with optimistic rules. Its locks are written, and its errors
// are returned. Then the prewriter passes the keys of pessimistic transactions to the
// LockExtension, checks which keys exist, and collects the details of errors that TiKV's clients
// need. If any key is refused, no key is locked.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "stage4-txn/txn/extras/lock_extension.h"
#include "stage4-txn/txn/extras/one_phase.h"
#include "stage4-txn/txn/extras/prewrite_rules.h"

namespace tinykv::txn {

class Prewriter {
 public:
  // All arguments must outlive the prewriter. `locks` may be null if all rules are optimistic.
  // Complete() adds to `plan` what it finds at the keys.
  Prewriter(const kvrpcpb::PrewriteRequest& request, const PrewriteRules& rules,
            LockExtension* locks, OnePhaseCommit::Plan& plan);

  // Return the part of the request that is for HandlePrewrite(). A pessimistic one may have none.
  bool has_optimistic_part() const { return !part_ || !part_->mutations().empty(); }
  const kvrpcpb::PrewriteRequest& optimistic() const { return part_ ? *part_ : request_; }
  // Returns the keys that this part lacks.
  std::vector<std::string> OtherKeys() const;

  // Returns the writes of the whole request, given those of HandlePrewrite(). After a refusal, they
  // are only the rollback records that the rules ask for. `reader` reads from `stored`.
  // REQUIRES: the keys are latched.
  absl::StatusOr<WriteSet> Complete(const MvccReader& reader, StorageReader& stored,
                                    WriteSet writes);

  // Returns the refusals of the whole request, given the response of HandlePrewrite().
  std::vector<KeyRefusal> Refusals(kvrpcpb::PrewriteResponse response);

 private:
  // Obstacle is the state of a key at which HandlePrewrite() may have failed.
  struct Obstacle {
    LockRecord lock = {};
    CommitSummary newest = {};  // the commit that the history has named
    bool is_reported = false;   // HandlePrewrite() has an error for the key.
    bool has_ended = false;     // A rollback takes the place of that error.
  };

  const KeyRule& RuleAt(int mutation) const;
  // Returns the index of the last mutation of each key.
  std::map<std::string_view, int> LastMutations() const;

  // Checks a key that HandlePrewrite() has not locked. `mutation` is null if it gets no lock.
  absl::Status Check(const MvccReader& reader, const std::string& key, const KeyRule& rule,
                     const kvrpcpb::Mutation* mutation);
  // These two methods return whether the existence of the key still matters.
  absl::StatusOr<bool> Survey(const MvccReader& reader, const LockExtension::Key& key);
  absl::StatusOr<bool> AskExtension(const MvccReader& reader, const LockExtension::Key& key);
  absl::Status CheckExistence(const std::string& key, const KeyRule& rule, bool is_protected);

  KeyRefusal Explain(kvrpcpb::KeyError error);

  const kvrpcpb::PrewriteRequest& request_;
  const PrewriteRules& rules_;
  const uint64_t start_ = request_.start_version();
  LockExtension* const locks_;
  OnePhaseCommit::Plan& plan_;
  StorageReader* stored_ = nullptr;               // during Complete()
  std::optional<kvrpcpb::PrewriteRequest> part_;  // only if some rules are not optimistic

  bool has_unlocked_key_ = false;  // An optimistic key needs a lock, and has got none.
  bool is_repeated_ = true;        // An earlier copy of the request has prewritten all keys.
  std::map<std::string, Obstacle> obstacles_;
  std::vector<KeyRefusal> refusals_;
  size_t checked_refusals_ = 0;  // So many at the end are for keys that are only checked.
  MvccWriter pessimistic_;
  MvccWriter rollbacks_;
};

}  // namespace tinykv::txn
