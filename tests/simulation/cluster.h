// Cluster is the world of one simulation with its servers. They are the programs that users run:
// RunServer() starts each of them from its flags. Clients and the operator get machines here, too.
//
// Thread-safety: none. A real process can have only one cluster, and never destroys it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/strings.h"
#include "common/client/client_options.h"
#include "tests/simulation/coverage.h"
#include "tests/simulation/plan.h"
#include "tests/simulation/system/host.h"
#include "tests/simulation/watches/traffic.h"

namespace tinykv {
struct ServerProgram;
}

namespace tinykv::simulation {

// Ends the simulation with a finding. The test implements this function and the next.
[[noreturn]] void EndWithFinding(const std::string& sentence);
// Makes a later finding begin with `text`, such as "during a pause of store-1".
void SetSituation(const std::string& text);

template <typename... Parts>
[[noreturn]] void Found(const Parts&... parts) {
  EndWithFinding(Concat(parts...));
}

class AnswerWatch;
class CopyWatch;
class CourseWatches;
class RunningStores;
class Settings;

class Cluster {
 public:
  // Starts the servers. `plan` and `coverage` must outlive the cluster.
  Cluster(const Plan& plan, Coverage& coverage);
  ~Cluster();

  // Add a machine, and start its program. The program of a client may be started again after a
  // crash, so it must keep its state outside.
  Host& AddStore();
  Host& AddClient(std::string name, std::function<void()> program);
  // Starts the program of a machine that is down. A server may get its address only later.
  // REQUIRES: called by an event of the world.
  void Boot(Host& host);
  // Switches off a store, and removes it from the lists below.
  void LoseStore(Host& store);
  // Starts a lost store again. REQUIRES: called by an event of the world.
  void ReturnStore(Host& store) { Boot(*stores_.emplace_back(&store)); }
  // Tells the watches that all members of the scheduler have lost the end of their Raft log, or all
  // of it. So they use the same terms and indexes again.
  void ForgetSchedulerLog();

  const Plan& plan() const { return plan_; }
  sim::World& world() { return world_; }
  Network& network() { return network_; }
  Coverage& coverage() { return coverage_; }
  Traffic& traffic() { return traffic_; }
  RunningStores& running_stores() { return *running_stores_; }
  Settings& settings() { return *settings_; }
  Random& random() { return world_.random(); }
  Duration Now() const { return world_.clock().Now(); }

  // These lists have no lost stores.
  const std::vector<Host*>& stores() const { return stores_; }
  const std::vector<Host*>& schedulers() const { return schedulers_; }
  std::vector<Host*> servers() const;
  Host& HostOf(const Process& process) { return hosts_[process.machine().id() - 1]; }
  bool HasStoreAt(const std::string& address) const;
  // Returns how often a store has begun to ingest a table.
  uint64_t ingested_tables() const { return ingested_tables_; }
  // Returns how often a server has given leaderships to fitter ones.
  uint64_t resignations() const { return resignations_; }
  // Returns the highest safe point that a scheduler has told.
  uint64_t safe_point() const;
  // Returns the highest timestamp that a scheduler has given out.
  uint64_t newest_timestamp() const;
  const AnswerWatch& answers() const { return *answers_; }
  // Returns whether a store has less free space than its reserve.
  bool HasFullDisk() const;
  // Returns whether a scheduler has accepted the load of a running store since this time.
  bool HasReportedLoad(Host& store, Duration since) const;

  // Returns options with a new seed, and the addresses of all stores, or else of the schedulers.
  ClientOptions OptionsOfClient();

  // Notes that `feature` has happened, from the time `since` until now.
  void Note(Feature feature, Duration since) { coverage_.Note(feature, since, Now()); }
  void Note(Feature feature) { Note(feature, Now()); }

  // Writes a line to the log of the simulation, which also has the logs of all programs.
  void Log(std::string_view text) const;

  // This function sees what servers do: the lines that they log, the files that they create, and
  // the Raft messages that they send. `kind` has no numbers. It may be null, and must not block.
  std::function<void(const std::string& kind, Process& server)> on_event;

 private:
  // Connects the watches to the calls, to the stores, and to the time between events.
  void StartWatches();
  void NoteEvent(std::string_view text) const;
  Host& AddHost(std::string name, std::function<void(Host&)> program);
  void AddSchedulers();
  // This is the main function of a server. `flags` are those of the plan.
  void Serve(Host& host, const ServerProgram& program, std::vector<std::string> flags);
  // Reads a line that a program has logged.
  void OnLogLine(std::string_view line);

  const Plan& plan_;
  Coverage& coverage_;
  sim::World world_;
  Network network_;
  Traffic traffic_{network_, coverage_};
  const std::unique_ptr<Settings> settings_;
  const std::unique_ptr<RunningStores> running_stores_;
  const std::unique_ptr<AnswerWatch> answers_;
  const std::unique_ptr<CourseWatches> course_;
  const std::unique_ptr<CopyWatch> copies_;
  std::deque<Host> hosts_;
  std::vector<Host*> stores_;
  std::vector<Host*> schedulers_;
  size_t stores_added_ = 0;
  uint64_t ingested_tables_ = 0;
  uint64_t resignations_ = 0;
  std::map<std::string, Duration> loads_reported_;  // the last time, by the name of the process
};

}  // namespace tinykv::simulation
