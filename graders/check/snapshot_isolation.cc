#include "graders/check/snapshot_isolation.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "common/base/strings.h"

namespace tinykv::check {
namespace {

using Kind = TxnStep::Kind;
using Told = RecordedTxn::Told;
using Finding = std::optional<IsolationError>;
using Pairs = std::vector<std::pair<std::string, std::string>>;

bool IsRead(const TxnStep& step) { return step.kind == Kind::kGet || step.kind == Kind::kScan; }

std::string TextOfValue(const std::optional<std::string>& value) {
  return value ? Quote(*value) : "nothing";
}

std::string TextOfPairs(const Pairs& pairs) {
  std::string text;
  for (const auto& [key, value] : pairs) {
    text += Concat(text.empty() ? "" : ", ", Quote(key), "=", Quote(value));
  }
  return text.empty() ? "nothing" : text;
}

// CommittedTxn is a transaction according to the database.
struct CommittedTxn {
  uint64_t commit = 0;
  std::map<std::string, const CommittedVersion*> writes = {};
};

class IsolationChecker {
 public:
  explicit IsolationChecker(const TxnHistory& history) : history_(history) {
    for (const RecordedTxn& txn : history.transactions) {
      if (!txn.is_past) by_start_[txn.start] = &txn;
    }
    for (const CommittedVersion& version : history.versions) {
      versions_[version.key][version.commit] = &version;
    }
  }

  Finding Check() {
    if (Finding found = CheckTimestamps()) return found;
    if (Finding found = CollectCommits()) return found;
    for (const RecordedTxn& txn : history_.transactions) {
      if (Finding found = CheckWrites(txn)) return found;
      if (Finding found = CheckTold(txn)) return found;
      if (Finding found = CheckReads(txn, txn.start)) return found;
      if (Finding found = CheckReadsAtCommit(txn)) return found;
    }
    if (Finding found = CheckConflicts()) return found;
    return CheckRealTime();
  }

 private:
  template <typename... Parts>
  static IsolationError Broken(int rule, const Parts&... parts) {
    return {.rule = rule, .explanation = Concat(parts...)};
  }

  // Returns the name of the transaction with this start timestamp.
  std::string NameOf(uint64_t start) const {
    const auto found = by_start_.find(start);
    return found != by_start_.end() ? found->second->name
                                    : Concat("an unknown transaction ", start);
  }

  Finding CheckTimestamps() const {
    std::map<uint64_t, std::string> users;  // who has used a timestamp
    const auto use = [&](uint64_t timestamp, std::string user) -> Finding {
      const auto [other, is_new] = users.emplace(timestamp, user);
      if (is_new || other->second == user) return std::nullopt;
      return Broken(6, "timestamp ", timestamp, " is ", other->second, " and ", user);
    };
    for (const RecordedTxn& txn : history_.transactions) {
      if (txn.is_past) continue;
      if (Finding found = use(txn.start, Concat("the start of ", txn.name))) return found;
    }
    for (const CommittedVersion& version : history_.versions) {
      const std::string name = NameOf(version.start);
      if (version.commit <= version.start) {
        return Broken(6, name, " began at ", version.start, ", but was committed at ",
                      version.commit);
      }
      if (Finding found = use(version.commit, Concat("the commit of ", name))) return found;
    }
    return std::nullopt;
  }

  Finding CollectCommits() {
    for (const CommittedVersion& version : history_.versions) {
      CommittedTxn& txn = committed_[version.start];
      if (txn.commit != 0 && txn.commit != version.commit) {
        return Broken(1, NameOf(version.start), " was committed at ", txn.commit, ", but key ",
                      Quote(version.key), " at ", version.commit);
      }
      txn.commit = version.commit;
      txn.writes[version.key] = &version;
      if (!by_start_.contains(version.start)) {
        return Broken(1, "key ", Quote(version.key), " has a version of ", NameOf(version.start));
      }
    }
    return std::nullopt;
  }

  const CommittedTxn* CommitOf(const RecordedTxn& txn) const {
    const auto found = committed_.find(txn.start);
    return txn.is_past || found == committed_.end() ? nullptr : &found->second;
  }

  // Returns what the transaction wants to write, by key.
  static std::map<std::string, const TxnStep*> WritesOf(const RecordedTxn& txn) {
    std::map<std::string, const TxnStep*> writes;
    for (const TxnStep& step : txn.steps) {
      if (IsRead(step)) continue;
      // Locking a key does not change what was written before.
      if (step.kind == Kind::kLock && writes.contains(step.key)) continue;
      writes[step.key] = &step;
    }
    return writes;
  }

  Finding CheckWrites(const RecordedTxn& txn) const {
    const CommittedTxn* const committed = CommitOf(txn);
    if (committed == nullptr) return std::nullopt;
    const auto wanted = WritesOf(txn);
    for (const auto& [key, step] : wanted) {
      const auto found = committed->writes.find(key);
      if (found == committed->writes.end()) {
        return Broken(1, txn.name, " was committed at ", committed->commit,
                      ", but its write of key ", Quote(key), " is missing");
      }
      const CommittedVersion& version = *found->second;
      if (version.kind != step->kind || version.value != step->value.value_or("")) {
        return Broken(1, txn.name, " has written ", TextOfValue(step->value), " to key ",
                      Quote(key), ", but the database contains ", Quote(version.value));
      }
    }
    for (const auto& [key, version] : committed->writes) {
      if (!wanted.contains(key)) {
        return Broken(1, txn.name, " has not written key ", Quote(key),
                      ", but the database contains a version of it at ", version->commit);
      }
    }
    return std::nullopt;
  }

  Finding CheckTold(const RecordedTxn& txn) const {
    const CommittedTxn* const committed = CommitOf(txn);
    if (txn.told == Told::kFailed && committed != nullptr) {
      return Broken(2, "the client of ", txn.name, " was told that it had failed, but it was ",
                    "committed at ", committed->commit);
    }
    if (txn.told != Told::kCommitted || WritesOf(txn).empty()) return std::nullopt;
    if (committed == nullptr) {
      return Broken(2, "the client of ", txn.name, " was told that it was committed at ",
                    txn.commit, ", but its writes are missing");
    }
    if (committed->commit != txn.commit) {
      return Broken(2, "the client of ", txn.name, " was told that it was committed at ",
                    txn.commit, ", but it was committed at ", committed->commit);
    }
    return std::nullopt;
  }

  // Returns the newest data version of a key at a timestamp, or null.
  const CommittedVersion* VersionAt(const std::map<uint64_t, const CommittedVersion*>& versions,
                                    uint64_t timestamp) const {
    for (auto next = versions.upper_bound(timestamp); next != versions.begin();) {
      --next;
      if (next->second->kind != Kind::kLock) return next->second;
    }
    return nullptr;
  }

  // Returns what a read must find at `key`, if the transaction has written `own` so far.
  std::optional<std::string> Expected(const std::string& key, uint64_t timestamp,
                                      const std::map<std::string, const TxnStep*>& own) const {
    if (const auto write = own.find(key); write != own.end()) return write->second->value;
    const auto versions = versions_.find(key);
    if (versions == versions_.end()) return std::nullopt;
    const CommittedVersion* const version = VersionAt(versions->second, timestamp);
    if (version == nullptr || version->kind == Kind::kDelete) return std::nullopt;
    return version->value;
  }

  Pairs ExpectedPairs(const TxnStep& scan, uint64_t timestamp,
                      const std::map<std::string, const TxnStep*>& own) const {
    std::set<std::string_view> keys;
    for (const auto& [key, versions] : versions_) keys.insert(key);
    for (const auto& [key, step] : own) keys.insert(key);
    Pairs pairs;
    for (const std::string_view key : keys) {
      if (key < scan.key || (!scan.end.empty() && key >= scan.end)) continue;
      auto value = Expected(std::string(key), timestamp, own);
      if (value) pairs.emplace_back(key, *std::move(value));
    }
    if (scan.is_reverse) std::reverse(pairs.begin(), pairs.end());
    if (pairs.size() > scan.limit) pairs.resize(scan.limit);
    return pairs;
  }

  Finding CheckReadsAtCommit(const RecordedTxn& txn) const {
    const CommittedTxn* const committed = CommitOf(txn);
    if (!txn.is_serializable || committed == nullptr) return std::nullopt;
    const Finding found = CheckReads(txn, committed->commit - 1);
    if (!found) return std::nullopt;
    return Broken(7, "the commit at ", committed->commit,
                  " is not serializable: ", found->explanation);
  }

  Finding CheckReads(const RecordedTxn& txn, uint64_t at) const {
    std::map<std::string, const TxnStep*> own;
    for (const TxnStep& step : txn.steps) {
      if (step.kind == Kind::kPut || step.kind == Kind::kDelete) own[step.key] = &step;
      if (step.is_for_update && !own.contains(step.key)) {
        if (Finding found = CheckReadForUpdate(txn, step)) return found;
      } else if (step.kind == Kind::kGet) {
        const auto expected = Expected(step.key, at, own);
        if (expected != step.value) {
          return Broken(3, txn.name, " has read ", TextOfValue(step.value), " at key ",
                        Quote(step.key), ", but its snapshot at ", at, " contains ",
                        TextOfValue(expected), WriterOf(step.key, at));
        }
      }
      if (step.kind == Kind::kScan) {
        const Pairs expected = ExpectedPairs(step, at, own);
        if (expected != step.pairs) {
          return Broken(3, "a scan of ", txn.name, " from key ", Quote(step.key), " has found ",
                        TextOfPairs(step.pairs), ", but its snapshot at ", at, " contains ",
                        TextOfPairs(expected));
        }
      }
    }
    return std::nullopt;
  }

  Finding CheckReadForUpdate(const RecordedTxn& txn, const TxnStep& step) const {
    const CommittedTxn* const committed = CommitOf(txn);
    const uint64_t at = committed != nullptr ? committed->commit - 1 : txn.start;
    const auto expected = Expected(step.key, at, {});
    if (expected == step.value) return std::nullopt;
    if (committed == nullptr && versions_.contains(step.key)) {
      for (const auto& [commit, version] : versions_.at(step.key)) {
        if (commit > at && Expected(step.key, commit, {}) == step.value) return std::nullopt;
      }
    }
    return Broken(3, txn.name, " has locked key ", Quote(step.key), " and read ",
                  TextOfValue(step.value), ", but at ", at, " the key had ", TextOfValue(expected),
                  WriterOf(step.key, at));
  }

  // Returns whether the writer of `version` has read the key for update before it wrote it.
  bool WasLockedFirst(const CommittedVersion& version) const {
    for (const TxnStep& step : by_start_.at(version.start)->steps) {
      if (step.key == version.key && (step.is_for_update || !IsRead(step)))
        return step.is_for_update;
    }
    return false;
  }

  // Returns text that says who has written the visible version of a key.
  std::string WriterOf(const std::string& key, uint64_t timestamp) const {
    const auto versions = versions_.find(key);
    const CommittedVersion* const version =
        versions == versions_.end() ? nullptr : VersionAt(versions->second, timestamp);
    if (version == nullptr) return "";
    return Concat(", which ", NameOf(version->start), " has committed at ", version->commit);
  }

  Finding CheckConflicts() const {
    for (const auto& [key, versions] : versions_) {
      const CommittedVersion* before = nullptr;
      for (const auto& [commit, version] : versions) {
        if (before != nullptr && version->start < before->commit && !WasLockedFirst(*version)) {
          return Broken(4, NameOf(before->start), " and ", NameOf(version->start),
                        " have both written key ", Quote(key), ": the second one began at ",
                        version->start, ", before the commit of the first one at ", before->commit);
        }
        before = version;
      }
    }
    return std::nullopt;
  }

  Finding CheckRealTime() const {
    std::vector<const RecordedTxn*> by_begin;
    std::vector<const RecordedTxn*> by_end;
    for (const RecordedTxn& txn : history_.transactions) {
      if (txn.is_past) continue;
      by_begin.push_back(&txn);
      // If the outcome is unknown, the transaction may still have been committed later.
      if (txn.told != Told::kUnknown) by_end.push_back(&txn);
    }
    std::sort(by_begin.begin(), by_begin.end(),
              [](const auto* a, const auto* b) { return a->began < b->began; });
    std::sort(by_end.begin(), by_end.end(),
              [](const auto* a, const auto* b) { return a->ended < b->ended; });
    const RecordedTxn* last = nullptr;  // of those that have ended, the one with the last timestamp
    auto next = by_end.begin();
    for (const RecordedTxn* txn : by_begin) {
      for (; next != by_end.end() && (*next)->ended < txn->began; ++next) {
        if (last == nullptr || LastTimestamp(**next) > LastTimestamp(*last)) last = *next;
      }
      if (last != nullptr && LastTimestamp(*last) >= txn->start) {
        return Broken(5, txn->name, " began after the end of ", last->name,
                      ", but its start timestamp ", txn->start, " is not greater than ",
                      LastTimestamp(*last));
      }
    }
    return std::nullopt;
  }

  uint64_t LastTimestamp(const RecordedTxn& txn) const {
    const CommittedTxn* const committed = CommitOf(txn);
    return committed != nullptr ? committed->commit : txn.start;
  }

  const TxnHistory& history_;
  std::map<uint64_t, const RecordedTxn*> by_start_;
  std::map<uint64_t, CommittedTxn> committed_;  // by start timestamp
  // The versions of each key, by commit timestamp.
  std::map<std::string, std::map<uint64_t, const CommittedVersion*>> versions_;
};

bool HasRead(const RecordedTxn& txn, const std::string& key) {
  return std::any_of(txn.steps.begin(), txn.steps.end(), [&](const TxnStep& step) {
    if (step.kind == Kind::kGet) return step.key == key;
    return step.kind == Kind::kScan && key >= step.key && (step.end.empty() || key < step.end);
  });
}

}  // namespace

std::optional<IsolationError> CheckSnapshotIsolation(const TxnHistory& history) {
  return IsolationChecker(history).Check();
}

size_t CountWriteSkews(const TxnHistory& history) {
  std::map<uint64_t, std::vector<const CommittedVersion*>> writes;  // by start timestamp
  for (const CommittedVersion& version : history.versions) {
    writes[version.start].push_back(&version);
  }
  std::vector<const RecordedTxn*> committed;
  for (const RecordedTxn& txn : history.transactions) {
    if (!txn.is_past && writes.contains(txn.start)) committed.push_back(&txn);
  }
  const auto reads_write_of = [&](const RecordedTxn& reader, const RecordedTxn& writer) {
    const auto& written = writes[writer.start];
    return written.front()->commit > reader.start &&
           std::any_of(written.begin(), written.end(), [&](const CommittedVersion* version) {
             return HasRead(reader, version->key);
           });
  };
  // If two transactions ran at the same time and both were committed, they have written different
  // keys (rule 4).
  size_t count = 0;
  for (size_t i = 0; i < committed.size(); ++i) {
    for (size_t k = 0; k < i; ++k) {
      if (reads_write_of(*committed[i], *committed[k]) &&
          reads_write_of(*committed[k], *committed[i])) {
        ++count;
      }
    }
  }
  return count;
}

std::string ToString(const RecordedTxn& txn) {
  std::string text = Concat(txn.name, " at ", txn.start, ':');
  for (const TxnStep& step : txn.steps) {
    switch (step.kind) {
      case Kind::kGet:
        text += Concat(step.is_for_update ? " get for update " : " get ", Quote(step.key), " -> ",
                       TextOfValue(step.value));
        break;
      case Kind::kScan:
        text += Concat(" scan ", Quote(step.key), " -> ", TextOfPairs(step.pairs));
        break;
      case Kind::kPut:
        text += Concat(" put ", Quote(step.key), " ", TextOfValue(step.value));
        break;
      case Kind::kDelete:
        text += Concat(" delete ", Quote(step.key));
        break;
      case Kind::kLock:
        text += Concat(" lock ", Quote(step.key));
        break;
    }
    text += ';';
  }
  switch (txn.told) {
    case Told::kCommitted:
      return text + Concat(" committed at ", txn.commit);
    case Told::kFailed:
      return text + " failed";
    case Told::kUnknown:
      return text + " unknown";
  }
  return text;
}

}  // namespace tinykv::check
