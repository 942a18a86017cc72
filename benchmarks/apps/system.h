// A System is a database under test. All systems store the same records, and run the same
// transactions: read some records at once, compute in the client, and write and commit.
//
// All coroutines run on InlineExecutor().
#pragma once

#include <asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/client/client_options.h"

namespace tinykv::bench::apps {

using Key = uint64_t;  // less than 2^63

struct Record {
  Key key = 0;
  std::string value = {};
};
using Records = std::vector<Record>;
using Values = std::map<Key, std::string>;

struct Writes {
  Records updates = {};
  Records inserts = {};
};

// Work describes one transaction. No key occurs twice in it.
struct Work {
  std::vector<Key> changed = {};    // These keys are read, and then updated.
  std::vector<Key> unchanged = {};  // These keys are only read. It is empty if `changed` is.
  std::function<absl::StatusOr<Writes>(const Values& read)> compute = nullptr;
  // If this key is set, the system only adds 1 to its decimal value, with its own operation.
  std::optional<Key> counter = std::nullopt;

  std::vector<Key> AllKeys() const {
    std::vector<Key> keys = changed;
    keys.insert(keys.end(), unchanged.begin(), unchanged.end());
    return keys;
  }
};

struct KeyRange {
  Key start = 0;
  Key end = 0;  // the first key after the range
  uint32_t limit = 0;
};

// A Session belongs to one client. It must not outlive its System.
//
// Thread-safety: none.
class Session {
 public:
  virtual ~Session() = default;

  // Returns when a majority of the servers has synced the transaction.
  // Errors: kAborted after a conflict; the caller may then repeat the call.
  virtual asio::awaitable<absl::Status> Commit(const Work& work) = 0;

  // Returns how often Commit() has repeated a transaction by itself since the last call.
  virtual uint64_t TakeRetries() { return 0; }

  // Returns the first records of the range, in order.
  virtual asio::awaitable<absl::StatusOr<Records>> Scan(KeyRange range) = 0;
};

// Thread-safety: none. The methods block.
class System {
 public:
  virtual ~System() = default;

  // Sets up new servers. Errors: kUnavailable if they are not ready; the caller should try again.
  virtual absl::Status Prepare() { return absl::OkStatus(); }
  // Does what the system's manual recommends after a load.
  virtual absl::Status FinishLoad() { return absl::OkStatus(); }
  // Chooses between serializable transactions and the usual ones, for all sessions.
  // REQUIRES: no transaction is running. Errors: kUnimplemented if there is no such choice.
  virtual absl::Status SetSerializable(bool is_serializable) {
    return is_serializable ? absl::UnimplementedError("there is only one level") : absl::OkStatus();
  }
  // Chooses whether TinyKV locks the changed keys when it reads them. The peers ignore this.
  // REQUIRES: no transaction is running.
  virtual void SetLocking(bool /*is_locking*/) {}

  virtual absl::StatusOr<std::unique_ptr<Session>> Connect() = 0;
};

// The sessions share `connections` databases.
absl::StatusOr<std::unique_ptr<System>> OpenTinyKv(const ClientOptions& options,
                                                   uint32_t connections);
absl::StatusOr<std::unique_ptr<System>> OpenRawKeys(const ClientOptions& options);

// These functions take the addresses of all servers. The first one is the leader.
using Addresses = std::vector<std::string>;
absl::StatusOr<std::unique_ptr<System>> OpenPostgres(const Addresses& addresses);
absl::StatusOr<std::unique_ptr<System>> OpenEtcd(const Addresses& addresses);

// In TinyKV and etcd, a key has 16 hexadecimal digits.
inline std::string TextOfKey(Key key) {
  std::string text(16, '0');
  for (size_t i = text.size(); key != 0; key >>= 4) text[--i] = "0123456789abcdef"[key & 15];
  return text;
}
inline Key KeyOfText(std::string_view text) {
  Key key = 0;
  for (const char digit : text) key = key << 4 | (digit <= '9' ? digit - '0' : digit - 'a' + 10);
  return key;
}

}  // namespace tinykv::bench::apps
