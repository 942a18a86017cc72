#include "tests/simulation/cluster.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "common/base/log_output.h"
#include "database/server/additions.h"
#include "database/server/store_program.h"
#include "stage3-multiraft/server/scheduler_program.h"
#include "tests/simulation/limits.h"
#include "tests/simulation/settings.h"
#include "tests/simulation/watches/answer_watch.h"
#include "tests/simulation/watches/copy_watch.h"
#include "tests/simulation/watches/course_watches.h"
#include "tests/simulation/watches/record_watch.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::simulation {
namespace {

// No real machine can have this folder, in case a program goes around the simulated disk.
constexpr char kDataFolder[] = "/dev/null/data";

constexpr int64_t kClockRatePpmMax = 200;
constexpr Duration kClockOffsetMax = std::chrono::milliseconds(200);
constexpr Duration kAddressDelayMax = std::chrono::seconds(3);

// Servers log these events when they have done something by themselves.
constexpr std::pair<std::string_view, Feature> kLoggedFeatures[] = {
    {"info split a region", Feature::kSplit},
    {"info merged two regions", Feature::kMerge},
    {"info a learner votes now", Feature::kMove}};

std::string AddressesOf(const std::vector<Host*>& hosts) {
  std::string addresses;
  for (const Host* host : hosts) addresses += Concat(addresses.empty() ? "" : ",", host->address());
  return addresses;
}

Cluster* logging_cluster = nullptr;

}  // namespace

Cluster::Cluster(const Plan& plan, Coverage& coverage)
    : plan_(plan),
      coverage_(coverage),
      world_({.seed = plan.seed}),
      network_(world_, plan.network_delay),
      settings_(std::make_unique<Settings>(plan)),
      running_stores_(std::make_unique<RunningStores>()),
      answers_(std::make_unique<AnswerWatch>()),
      course_(std::make_unique<CourseWatches>()),
      copies_(std::make_unique<CopyWatch>()) {
  logging_cluster = this;
  log::SetOutput([](std::string line) { logging_cluster->OnLogLine(line); });
  DrawLimits(plan.seed, plan.network_delay + plan.sync_time);
  if (plan.overload || plan.has_only_slow_syncs) KeepUsualLimits();
  StartWatches();
  AddSchedulers();
  while (stores_.size() < plan.stores) AddStore();
}

Cluster::~Cluster() = default;

Host& Cluster::AddStore() {
  std::vector<std::string> flags = plan_.store_flags;
  flags.push_back("--cluster.scheduler=" + AddressesOf(schedulers_));
  Host& store = AddHost(Concat("store-", ++stores_added_),
                        [this, flags](Host& host) { Serve(host, StoreProgram(), flags); });
  if (plan_.disk_bytes != 0) store.disk().SetCapacity(plan_.disk_bytes);
  store.disk().on_create = [this](const std::string& path) {
    NoteEvent(path);
    if (path.find("/ingest-") != std::string::npos) ++ingested_tables_;
    if (path.find("/kv/") != std::string::npos && path.ends_with(".sst")) Note(Feature::kNewTable);
  };
  return *stores_.emplace_back(&store);
}

Host& Cluster::AddClient(std::string name, std::function<void()> program) {
  return AddHost(std::move(name), [program = std::move(program)](Host&) { program(); });
}

void Cluster::Boot(Host& host) {
  host.Start();
  const bool is_server = std::ranges::count(servers(), &host) > 0;
  if (!is_server || !plan_.Has(Feature::kLateAddress) || random().OneIn(2)) return;
  Process& process = host.process();
  process.lacks_address = true;
  const Duration delay(random().Uniform(kAddressDelayMax.count()));
  world_.After(delay, [this, &process, began = Now()] {
    process.lacks_address = false;
    Note(Feature::kLateAddress, began);
  });
}

void Cluster::LoseStore(Host& store) {
  if (store.is_up()) store.Crash(sim::CrashKind::kTotalLoss);
  std::erase(stores_, &store);
}

void Cluster::ForgetSchedulerLog() {
  course_->ForgetSchedulerLog();
  copies_->ForgetSchedulerLog();
}

std::vector<Host*> Cluster::servers() const {
  std::vector<Host*> all = schedulers_;
  all.insert(all.end(), stores_.begin(), stores_.end());
  return all;
}

uint64_t Cluster::safe_point() const { return answers_->safe_point(); }

uint64_t Cluster::newest_timestamp() const { return answers_->newest_timestamp(); }

bool Cluster::HasFullDisk() const {
  // The list may change while this thread waits for a disk.
  return std::ranges::any_of(std::vector(stores_), [](Host* store) {
    return store->disk().space().available < Plan::kReserveBytes;
  });
}

bool Cluster::HasReportedLoad(Host& store, Duration since) const {
  const auto last = loads_reported_.find(store.process().name());
  return last != loads_reported_.end() && last->second >= since;
}

bool Cluster::HasStoreAt(const std::string& address) const {
  return std::ranges::count(stores_, address, &Host::address) > 0;
}

ClientOptions Cluster::OptionsOfClient() {
  return {.address = AddressesOf(stores_.empty() ? schedulers_ : stores_), .seed = random().Next()};
}

void Cluster::Log(std::string_view text) const {
  const Thread* const thread = Thread::Current();
  std::fprintf(stderr, "%8.3f %-12s %.*s\n", std::chrono::duration<double>(Now()).count(),
               thread == nullptr ? "world" : thread->process().name().c_str(),
               static_cast<int>(text.size()), text.data());
}

void Cluster::StartWatches() {
  const auto records = std::make_shared<RecordWatch>();
  traffic_.Watch([this, records](const Exchange& exchange) {
    answers_->See(exchange);
    course_->See(exchange);
    records->See(exchange);
    if (!exchange.has_succeeded()) return;
    if (exchange.path.ends_with("/Snapshot")) Note(Feature::kSnapshot);
    if (exchange.path.ends_with("/KvGC")) Note(Feature::kGarbageCollection);
    if (exchange.path == "/loadpb.Dashboard/Report")
      loads_reported_[exchange.client.name()] = Now();
  });
  running_stores_->on_send = [this](const RunningStore& sender,
                                    const raft_serverpb::RaftMessage& sent) {
    if (HostOf(sender.process).is_stale)
      Found(sender.process.name(), " takes part in Raft, although its data is out of date");
    course_->OnSend(sender, sent);
    NoteEvent(sent.has_merge() ? raft_serverpb::MergeNote::State_Name(sent.merge().state())
                               : eraftpb::MessageType_Name(sent.message().msg_type()));
  };
  // This function runs between any two events.
  world_.SetObserver([this, records] {
    course_->Look(*running_stores_, Now());
    copies_->Look(*running_stores_, Now());
    records->Look(*running_stores_, Now());
  });
}

void Cluster::NoteEvent(std::string_view text) const {
  if (!on_event) return;
  std::string kind(text.substr(0, text.find('=')));
  std::erase_if(kind, absl::ascii_isdigit);
  on_event(kind, Process::Current());
}

Host& Cluster::AddHost(std::string name, std::function<void(Host&)> program) {
  const Duration offset_max =
      name.starts_with("scheduler") ? plan_.scheduler_clock_error : kClockOffsetMax;
  const auto rate = static_cast<int64_t>(random().Uniform(2 * kClockRatePpmMax)) - kClockRatePpmMax;
  const sim::MachineOptions machine = {
      .clock_rate_ppm = static_cast<int32_t>(rate),
      .clock_offset = Duration(random().Between(1, offset_max.count()))};
  Host& host = hosts_.emplace_back(
      network_,
      Host::Options{std::move(name), machine, plan_.locks_per_preemption, std::move(program)});
  host.disk().sync_time = plan_.sync_time;
  world_.After({}, [this, &host] { Boot(host); });
  return host;
}

void Cluster::AddSchedulers() {
  for (uint64_t id = 1; id <= plan_.schedulers; ++id) {
    std::vector<std::string> flags = plan_.scheduler_flags;
    flags.insert(flags.end(), {"--cluster.id=7", Concat("--cluster.store-id=", id)});
    schedulers_.push_back(&AddHost(Concat("scheduler-", id), [this, flags](Host& host) {
      std::vector<std::string> used = flags;
      std::string& members = used.emplace_back("--cluster.stores=");
      for (size_t i = 0; i < schedulers_.size(); ++i)
        members += Concat(i == 0 ? "" : ",", i + 1, '=', schedulers_[i]->address());
      if (!plan_.bootstraps && host.starts() == 1) used.emplace_back("--cluster.new=true");
      Serve(host, SchedulerProgram(DatabaseAdditions::Get()), std::move(used));
    }));
  }
}

// A server must run until it gets a signal, if it can write and is not stale.
void Cluster::Serve(Host& host, const ServerProgram& program, std::vector<std::string> flags) {
  flags.insert(flags.end(), {"--listen=" + host.address(), Concat("--data=", kDataFolder)});
  const auto run = [&] {
    std::vector<std::string> words = settings_->DrawFlags(host, program, flags);
    words.insert(words.begin(), program.name);
    Log(absl::StrJoin(words, " "));
    std::vector<char*> arguments;
    for (std::string& word : words) arguments.push_back(word.data());
    return RunServer(program, static_cast<int>(arguments.size()), arguments.data());
  };
  int status = run();
  // A scheduler that has lost its disk may refuse its flags. The operator then corrects them.
  if (status == 1 && host.disk().erasures() > 0 && !settings_->Of(host).cluster.bootstrap &&
      program.is_scheduler) {
    settings_->EndChange(host);
    status = run();
  }
  if (status == 1 && (host.disk().is_read_only || host.is_stale)) return;
  if (status != 0 || !host.process().has_stop_signal()) {
    Found(host.name(), " has ended with status ", status);
  }
}

void Cluster::OnLogLine(std::string_view line) {
  // The line begins with the real time, and ends with a newline.
  line = line.substr(line.find(' ') + 1);
  line.remove_suffix(1);
  Log(line);
  NoteEvent(line);
  if (line.starts_with("info the scheduler leads")) answers_->OnElection(Process::Current());
  for (const auto& [event, feature] : kLoggedFeatures) {
    if (line.starts_with(event)) Note(feature);
  }
  if (line.starts_with("warning gave leaderships")) ++resignations_;
  // Only a read-only or a full disk may cause an error in a server.
  if (line.find("Read-only file system") != std::string_view::npos) return;
  if (line.starts_with("error ") && line.find("No space left") == std::string_view::npos) {
    Found(Process::Current().name(), " has logged an ", line);
  }
}

}  // namespace tinykv::simulation
