// Task 1-storage-crash runs clients that write concurrently, and injects a fault while the storage
// changes a file: the process dies, the machine loses power, or the disk returns an error. The task
// tries each kind of fault at every change. The clients go on after errors.
#include <array>
#include <memory>
#include <optional>
#include <ostream>
#include <set>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/sim/sim_store.h"
#include "graders/stage1/tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "graders/task/values.h"

namespace tinykv::grading {
namespace storage_crash {

namespace gen = rc::gen;

struct Program {
  uint64_t seed = 0;
  bool sync_writes = true;
  bool small_tables = false;
  uint64_t key_seed = 0;
  // If true, the writes that wait for the disk have at most `queue_bytes`, and others are refused.
  bool small_queue = false;
  uint64_t queue_bytes = 0;
  // Each client makes its writes one after the other, to its own keys.
  std::vector<std::vector<PlannedWrite>> clients = {};
};

std::vector<std::string> KeysOf(const Program& program) {
  return PlannedKeys(program.key_seed, 1000);
}

std::string ClientPrefix(size_t client) { return Concat("client", client + 1, '-'); }
std::string NameOf(size_t client, size_t write) { return Concat("c", client + 1, "w", write + 1); }

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "a storage with sync_writes = " << (program.sync_writes ? "true" : "false")
      << (program.small_queue ? Concat(", waiting_bytes_max = ", program.queue_bytes) : "") << '\n';
  const std::vector<std::string> keys = KeysOf(program);
  for (size_t client = 0; client < program.clients.size(); ++client) {
    const auto& writes = program.clients[client];
    for (size_t i = 0; i < writes.size(); ++i) {
      const NamedWrite write{writes[i], NameOf(client, i), keys, ClientPrefix(client)};
      out << "client " << client + 1 << ": Write " << write.name << ": " << ToText(write) << '\n';
    }
  }
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto writes = gen::resize(5, gen::container<std::vector<PlannedWrite>>(AnyWrite(5)));
  return Build<Program>(
      Set(&Program::seed, InRange<uint64_t>(0, 1000)),
      Set(&Program::sync_writes, gen::weightedElement<bool>({{3, true}, {1, false}})),
      Set(&Program::small_tables, gen::element(false, true)),
      Set(&Program::key_seed, InRange<uint64_t>(0, 1000)),
      Set(&Program::queue_bytes, Any({.high = 1 << 16, .usual = 200})),
      Set(&Program::small_queue, gen::weightedElement<bool>({{3, false}, {1, true}})),
      Set(&Program::clients,
          gen::resize(4, gen::container<std::vector<std::vector<PlannedWrite>>>(writes))));
}

enum class Trouble { kProcessDies, kPowerLoss, kFailedChange };
constexpr std::array kTroubles = {Trouble::kProcessDies, Trouble::kPowerLoss,
                                  Trouble::kFailedChange};

struct Incident {
  Trouble trouble = Trouble::kProcessDies;
  uint64_t at_change = 0;  // 0 for no fault
};

std::string ToText(const Incident& incident) {
  std::string at = Concat(" at change ", incident.at_change, " of a file");
  switch (incident.trouble) {
    case Trouble::kProcessDies:
      return Concat("the process died", at);
    case Trouble::kPowerLoss:
      return Concat("the machine lost power", at);
    case Trouble::kFailedChange:
      return Concat("the disk failed", at, " (EIO)");
  }
  return at;
}

// Progress is the state of a client.
struct Progress {
  size_t answered = 0;                       // number of writes before the first error
  std::set<size_t> refused = {};             // writes refused with "server is busy" (not an error)
  bool has_failed = false;                   // true after the first error
  std::optional<size_t> written_later = {};  // a write that succeeded after the first error
};

// Session is one run of a program with one incident.
class Session {
 public:
  Session(const Program& program, const Incident& incident)
      : program_(program),
        keys_(KeysOf(program)),
        incident_(incident),
        store_({.seed = program.seed + incident.at_change,
                .sync_writes = program.sync_writes,
                .small_tables = program.small_tables,
                .waiting_bytes_max = program.small_queue ? program.queue_bytes
                                                         : SimStoreOptions().waiting_bytes_max}),
        progress_(program.clients.size()) {}

  Result Run() {
    if (const absl::Status status = store_.Start(); !status.ok()) return Wrong(status.ToString());
    AnnounceIncident();
    Result finding = RunClients();
    changes_ = store_.disk().changes();
    if (!finding.has_value()) finding = Stop();
    // Copy the last disk operations now, because those of the restart would replace them.
    const std::vector<std::string> events = store_.disk().recent_operations();
    if (!finding.has_value()) finding = Restart();
    if (finding.has_value()) finding->events = events;
    return finding;
  }

  // Returns the number of file changes by the clients, without those of the restart.
  uint64_t changes() const { return changes_; }

 private:
  void AnnounceIncident() {
    if (incident_.trouble == Trouble::kFailedChange && incident_.at_change > 0) {
      store_.disk().SetFaults({.failed_change = {{.at = incident_.at_change}}});
    } else {
      store_.disk().SetFaults({.halt_at_change = incident_.at_change});
    }
  }

  Result RunClients() {
    std::vector<std::shared_ptr<sim::Pending<bool>>> clients;
    for (size_t client = 0; client < program_.clients.size(); ++client) {
      clients.push_back(sim::Spawn(store_.executor(), RunClient(client)));
    }
    while (!store_.disk().halted() && store_.RunOne()) {
    }
    if (store_.disk().halted()) store_.End(EndOf(incident_.trouble));
    for (size_t client = 0; client < clients.size(); ++client) {
      if (!clients[client]->done()) {
        if (incident_.trouble != Trouble::kFailedChange && incident_.at_change > 0) continue;
        return Stuck(Concat(Before(), "write ", NameOf(client, progress_[client].answered),
                            " is never answered"));
      }
      clients[client]->Take();
      if (Result finding = CheckAnswers(client)) return finding;
    }
    return changed_error_;
  }

  // Checks that a write has returned the error of the engine. A client would conclude from "server
  // is busy" that nothing was written.
  void CheckDiskError(const std::string& write, const absl::Status& status) {
    if (incident_.trouble != Trouble::kFailedChange) return;
    const absl::Status error = store_.storage().GetStatistics().write_error;
    if (status.code() == error.code() && !RegionErrorOf(status)) return CountWork("disk errors");
    changed_error_ = Wrong(Concat(Before(), "write ", write, " was answered with ",
                                  status.ToString(), "; the engine has returned ", error.ToString(),
                                  ", and the caller must get this error"));
  }

  Result CheckAnswers(size_t client) const {
    const Progress& progress = progress_[client];
    if (!progress.has_failed) return std::nullopt;
    const std::string failed = NameOf(client, progress.answered);
    if (incident_.at_change == 0) {
      return Wrong(
          Concat("Write ", failed, " was answered with an error, although there was no fault"));
    }
    if (!progress.written_later) return std::nullopt;
    return Wrong(
        Concat(Before(), "write ", failed, " failed, but a later one, ",
               NameOf(client, *progress.written_later),
               ", was answered with OK: after an error of the disk, all writes must fail"));
  }

  static SimStore::Crash EndOf(Trouble trouble) {
    return trouble == Trouble::kPowerLoss ? SimStore::Crash::kPower : SimStore::Crash::kProcess;
  }

  // Makes all writes of a client, also after an error.
  asio::awaitable<bool> RunClient(size_t client) {
    const kvrpcpb::Context context;
    const auto& writes = program_.clients[client];
    Progress& progress = progress_[client];
    for (size_t i = 0; i < writes.size(); ++i) {
      co_await SwitchTo(store_.executor());
      if (store_.ended()) co_return true;
      WriteSet write = ToWriteSet({writes[i], NameOf(client, i), keys_, ClientPrefix(client)});
      const absl::Status status = co_await store_.storage().Write(context, std::move(write));
      if (store_.ended() && !status.ok()) co_return true;
      if (progress.has_failed) {
        if (status.ok() && !writes[i].modifies.empty()) progress.written_later = i;
      } else if (program_.small_queue && RegionErrorOf(status)) {
        CountWork("refused writes");
        progress.refused.insert(i);
        ++progress.answered;
      } else if (status.ok()) {
        ++progress.answered;
      } else {
        progress.has_failed = true;
        CheckDiskError(NameOf(client, i), status);
      }
    }
    co_return true;
  }

  // Closes the storage, unless the process has ended already.
  Result Stop() {
    if (store_.ended()) return std::nullopt;
    // On a disk that has failed, closing may return an error. Losing data would still be wrong.
    const absl::Status status = store_.Stop();
    if (!status.ok() && incident_.at_change == 0) return Wrong(status.ToString());
    if (store_.disk().halted()) store_.End(EndOf(incident_.trouble));  // crashed in Stop()
    return std::nullopt;
  }

  // Checks that every client finds its acknowledged writes. A write without an answer must be there
  // as a whole or not at all.
  Result Restart() {
    const auto found = store_.ReadEngine();
    if (!found.ok()) {
      return Wrong(
          Concat(Before(), "the engine cannot be opened again: ", MessageOf(found.status())));
    }
    for (size_t client = 0; client < program_.clients.size(); ++client) {
      if (Result finding = CheckClient(client, OfClient(*found, client))) return finding;
    }
    if (store_.ended() && !found->empty()) CountWork("crashes with surviving data");
    return std::nullopt;
  }

  Result CheckClient(size_t client, const Content& found) const {
    const auto& writes = program_.clients[client];
    const size_t answered = progress_[client].answered;
    const Content before = StateAfter(client, answered);
    std::string difference = Difference(before, found);
    if (difference.empty()) return std::nullopt;
    if (answered == writes.size()) return Lost(client, difference);
    const Content after = StateAfter(client, answered + 1);
    if (Difference(after, found).empty()) return std::nullopt;
    return IsMixture(before, after, found) ? HalfApplied(client, found, before, after)
                                           : Lost(client, difference);
  }

  // Returns true if every place in `found` has its value from `before` or from `after`.
  static bool IsMixture(const Content& before, const Content& after, const Content& found) {
    Content places = before;
    places.insert(after.begin(), after.end());
    places.insert(found.begin(), found.end());
    for (const auto& [place, value] : places) {
      const bool is_old = ValueAt(found, place) == ValueAt(before, place);
      const bool is_new = ValueAt(found, place) == ValueAt(after, place);
      if (!is_old && !is_new) return false;
    }
    return true;
  }

  static std::optional<std::string> ValueAt(const Content& content, const Place& place) {
    const auto at = content.find(place);
    if (at == content.end()) return std::nullopt;
    return at->second;
  }

  Result Lost(size_t client, const std::string& difference) const {
    const Progress& progress = progress_[client];
    std::string acknowledged;
    for (size_t i = 0; i < progress.answered; ++i) {
      if (!progress.refused.contains(i)) acknowledged += Concat(' ', NameOf(client, i));
    }
    return Wrong(Concat(Before(), difference, ": client ", client + 1, " got OK for ",
                        acknowledged.empty() ? "no write" : Concat("the writes", acknowledged),
                        "; these must survive, and writes that were refused must have no effect"));
  }

  Result HalfApplied(size_t client, const Content& found, const Content& before,
                     const Content& after) const {
    return Wrong(Concat(Before(), "write ", NameOf(client, progress_[client].answered),
                        " was applied only in part (compared with the data before it, ",
                        Difference(before, found), "; compared with the data after it, ",
                        Difference(after, found),
                        "): a write set must be applied as a whole or not at all"));
  }

  Content StateAfter(size_t client, size_t writes) const {
    Content content;
    for (size_t i = 0; i < writes; ++i) {
      if (progress_[client].refused.contains(i)) continue;
      Apply({program_.clients[client][i], NameOf(client, i), keys_, ClientPrefix(client)}, content);
    }
    return content;
  }

  static Content OfClient(const Content& content, size_t client) {
    Content own;
    for (const auto& [place, value] : content) {
      if (place.second.starts_with(ClientPrefix(client))) own.emplace(place, value);
    }
    return own;
  }

  // Returns the start of an error message, such as "after the process died at …, ".
  std::string Before() const {
    return incident_.at_change == 0 ? "" : Concat("after ", ToText(incident_), ", ");
  }

  const Program& program_;
  const std::vector<std::string> keys_;
  const Incident incident_;
  SimStore store_;
  std::vector<Progress> progress_;
  uint64_t changes_ = 0;
  Result changed_error_;
};

Result Run(const Program& program) {
  Session calm(program, {});
  if (Result finding = calm.Run()) return finding;
  for (const Trouble trouble : kTroubles) {
    if (trouble == Trouble::kPowerLoss && !program.sync_writes) continue;  // Data may be lost then.
    for (uint64_t at = 1; at <= calm.changes(); ++at) {
      Session session(program, {.trouble = trouble, .at_change = at});
      if (Result finding = session.Run()) return finding;
    }
  }
  return std::nullopt;
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace storage_crash

Task StorageCrash() { return {.id = "1-storage-crash", .run = storage_crash::RunSeed}; }

}  // namespace tinykv::grading
