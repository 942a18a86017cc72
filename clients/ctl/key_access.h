// KeyAccess reads and writes the keys of a cluster for the commands of tinykv-ctl. It sends raw
// requests, or runs small transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "clients/ctl/arguments.h"
#include "clients/ctl/session.h"
#include "common/client/raw_client.h"
#include "common/storage/column_family.h"

namespace tinykv::ctl {

// KeyWrite puts swap.next, or deletes the key if that is nullopt.
struct KeyWrite {
  Swap swap = {};
  bool is_conditional = false;  // If it is false, swap.expected does not count.
};

struct Written {
  bool is_done = true;                              // false if the condition does not hold
  std::optional<std::string> found = std::nullopt;  // the value that is not the expected one
  uint64_t committed = 0;                           // the commit timestamp; 0 after a raw request
};

// Thread-safety: none.
class KeyAccess {
 public:
  // Returns the next pairs of a range, sorted by key. An empty page marks the end.
  using PageSource = absl::AnyInvocable<absl::StatusOr<std::vector<KeyValue>>()>;
  // A source calls its sink with each pair, until the first error.
  using PairSink = absl::FunctionRef<absl::Status(const KeyValue&)>;
  using PairSource = absl::FunctionRef<absl::Status(PairSink)>;
  // Gets the number of pairs that were acknowledged so far.
  using Progress = std::function<void(uint64_t acknowledged)>;

  virtual ~KeyAccess() = default;

  // Returns the column family of raw keys, or nullopt for transactions.
  virtual std::optional<ColumnFamily> column_family() const = 0;

  // Returns the value, or nullopt if the key does not exist.
  virtual absl::StatusOr<std::optional<std::string>> Get(const std::string& key) = 0;

  // Does `write`, unless it has a condition that does not hold.
  virtual absl::StatusOr<Written> Write(const std::string& key, const KeyWrite& write) = 0;

  // Returns the pairs from `start` on and before `end`, in pages with at most `page_pairs` pairs.
  // An empty `end` means that the range has no end. This object must outlive the result.
  virtual absl::StatusOr<PageSource> Scan(const std::string& start, const std::string& end,
                                          uint32_t page_pairs) = 0;

  // Allows later scans to leave the values empty.
  virtual void SkipValues() {}

  // Keeps garbage collections away from the data that later reads get, while this object exists.
  virtual absl::Status HoldForDump() { return absl::OkStatus(); }

  // Deletes the keys of `pairs`; in one transaction, if there are transactions.
  virtual absl::Status DeleteAll(const std::vector<KeyValue>& pairs) = 0;

  // Puts all pairs. After an error, starts no more puts, and waits for those in flight. The last
  // call of `on_progress` tells how many pairs were acknowledged.
  virtual absl::Status Load(PairSource source, const Progress& on_progress) = 0;

 protected:
  // Puts all pairs with `loader`, which is a RawLoader or a TxnLoader.
  template <typename Loader>
  static absl::Status LoadWith(Loader& loader, PairSource source) {
    absl::Status status =
        source([&](const KeyValue& pair) { return loader.Put(pair.key, pair.value); });
    status.Update(loader.Finish());
    return status;
  }
};

// Returns the access that a command needs: what the user has asked for, or else what the cluster
// stores. `session` must outlive the result.
// Errors: those of Session::HasTransactions(); kInvalidArgument for contradicting options.
absl::StatusOr<std::unique_ptr<KeyAccess>> OpenKeys(Session& session, const Arguments& arguments);

// Returns the access with transactions.
absl::StatusOr<std::unique_ptr<KeyAccess>> OpenTransactions(Session& session,
                                                            const Arguments& arguments);

}  // namespace tinykv::ctl
