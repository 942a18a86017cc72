// Task 2b-apply compares an applier with a small model. Despite crashes, each command must be
// applied as a whole or not at all, and must take effect once.
#include <algorithm>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/column_family.h"
#include "graders/cluster/applier_bench.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/bootstrap.h"
#include "stage2-raftkv/raftstore/region.h"
#include "stage2-raftkv/raftstore/write_command.h"

namespace tinykv::grading {
namespace kv_apply {

namespace gen = rc::gen;

// The commands are for a region with the keys [b, m).
constexpr char kKeys[] = "abclmz";
constexpr raft::Term kTerm = 6;
constexpr auto kUnknownCommand = static_cast<raft_cmdpb::AdminCmdType>(78);
// The handler of this admin command writes the changes of its entry.
constexpr auto kKnownCommand = static_cast<raft_cmdpb::AdminCmdType>(79);

struct Change {
  bool is_put = true;
  int family = 0;
  int key = 0;
};

struct Entry {
  std::vector<Change> changes = {};
  bool is_old = false;           // Its epoch is from before a split.
  bool has_old_members = false;  // Its epoch is from before a change of the members.
  bool is_admin = false;
  bool is_noop = false;
  bool is_unknown = false;  // It is an admin command that this store does not know.
};

struct Step {
  std::vector<Entry> entries = {};
  // If true, the power fails after the entries, and lost entries are applied again.
  bool crash = false;
};

struct Program {
  uint64_t seed = 0;
  std::vector<Step> steps = {};
};

std::string KeyOf(int key) { return {kKeys[key]}; }
bool IsInRegion(int key) { return KeyOf(key) >= "b" && KeyOf(key) < "m"; }

// Returns true if the entry must be refused when it is applied.
bool IsRefused(const Entry& entry) {
  if (entry.is_old || entry.is_unknown || (entry.is_admin && entry.has_old_members)) return true;
  return std::any_of(entry.changes.begin(), entry.changes.end(),
                     [](const Change& change) { return !IsInRegion(change.key); });
}

std::ostream& operator<<(std::ostream& out, const Entry& entry) {
  if (entry.is_noop) return out << "  an empty entry\n";
  if (entry.is_unknown) return out << "  an unknown admin command\n";
  out << (entry.is_admin ? "  an admin command" : "  a command")
      << (entry.is_old ? ", with an old version" : "")
      << (entry.has_old_members ? ", with an old conf_ver" : "") << ':';
  for (const Change& change : entry.changes) {
    out << (change.is_put ? " put " : " delete ") << kColumnFamilyNames[change.family] << ' '
        << KeyOf(change.key) << ';';
  }
  return out << '\n';
}

std::ostream& operator<<(std::ostream& out, const Program& program) {
  out << "the region has the keys from b to before m; these committed entries are applied:\n";
  for (const Step& step : program.steps) {
    for (const Entry& entry : step.entries) out << entry;
    out << (step.crash ? "the power fails; the lost entries are applied again\n" : "");
  }
  return out;
}

rc::Gen<Program> AnyProgram() {
  const auto change = Build<Change>(
      Set(&Change::is_put, gen::weightedElement<bool>({{3, true}, {1, false}})),
      Set(&Change::family, InRange(0, 3)),
      Set(&Change::key,
          gen::weightedElement<int>({{6, 1}, {6, 2}, {6, 3}, {1, 0}, {1, 4}, {1, 5}})));
  const auto entry = Build<Entry>(
      Set(&Entry::changes, gen::resize(4, gen::container<std::vector<Change>>(change))),
      Set(&Entry::is_old, gen::weightedElement<bool>({{6, false}, {1, true}})),
      Set(&Entry::has_old_members, gen::weightedElement<bool>({{4, false}, {1, true}})),
      Set(&Entry::is_admin, gen::weightedElement<bool>({{4, false}, {1, true}})),
      Set(&Entry::is_noop, gen::weightedElement<bool>({{8, false}, {1, true}})),
      Set(&Entry::is_unknown, gen::weightedElement<bool>({{12, false}, {1, true}})));
  const auto step =
      Build<Step>(Set(&Step::entries, gen::resize(5, gen::container<std::vector<Entry>>(entry))),
                  Set(&Step::crash, gen::weightedElement<bool>({{3, false}, {1, true}})));
  return Build<Program>(
      Set(&Program::seed, gen::noShrink(InRange<uint64_t>(0, 1000))),
      Set(&Program::steps, gen::resize(10, gen::container<std::vector<Step>>(step))));
}

// Session runs the kv engine and the applier of a store on a simulated disk, and knows which data
// the engine must contain.
class Session {
 public:
  explicit Session(const Program& program) : program_(program), bench_(program.seed, handlers_) {
    handlers_[kKnownCommand].apply = [this](const raft::EntryId& id, const auto&,
                                            raftstore::AppliedRegion& region, auto& effect) {
      const raft_cmdpb::RaftCmdRequest writes = WritesAt(id.index);
      TKV_RETURN_IF_ERROR(raftstore::AddWrites(writes, effect.batch));
      return raftstore::CheckKeys(writes, region.region);
    };
  }

  Result Run() {
    if (absl::Status status = Begin(); !status.ok()) return Wrong(status.ToString());
    for (const Step& step : program_.steps) {
      for (const Entry& entry : step.entries) log_.push_back(entry);
      if (Result found = ApplyTo(log_.size())) return found;
      if (step.crash) {
        if (Result found = Crash()) return found;
      }
    }
    return std::nullopt;
  }

 private:
  absl::Status Begin() {
    TKV_RETURN_IF_ERROR(bench_.Open());
    raftstore::AppliedRegion region{.region = raftstore::FirstRegion({1})};
    region.region.set_start_key("b");
    region.region.set_end_key("m");
    region.region.mutable_region_epoch()->set_version(2);
    region.region.mutable_region_epoch()->set_conf_ver(2);
    StartApplier(std::move(region));
    return absl::OkStatus();
  }

  void StartApplier(raftstore::AppliedRegion region) {
    region_ = region.region;
    applied_ = region.state.applied_index();
    bench_.Start(std::move(region), {.applied = [](const auto&) {}, .failed = [](const auto&) {}});
  }

  // Applies the entries from applied_ + 1 to `last` together.
  Result ApplyTo(size_t last) {
    raftstore::ApplyEntries apply{.region = region_.id()};
    std::vector<std::optional<absl::Status>> answers(last + 1);
    for (size_t index = applied_ + 1; index <= last; ++index) {
      apply.entries.push_back(
          {EntryAt(index), [&answers, index](absl::Status status) { answers[index] = status; }});
    }
    const size_t first = applied_ + 1;
    if (first <= last) bench_.Apply(std::move(apply));
    bench_.Work();
    for (size_t index = first; index <= last; ++index) {
      if (Result found = CheckAnswer(index, answers[index])) return found;
    }
    applied_ = last;
    return CheckContent(last);
  }

  raft::Entry EntryAt(size_t index) const {
    const Entry& entry = log_[index - 1];
    raft::Entry out{.term = kTerm, .index = index};
    if (entry.is_noop) return out;
    raft_cmdpb::RaftCmdRequest command;
    if (entry.is_unknown || entry.is_admin) {
      command.mutable_admin_request()->set_cmd_type(entry.is_unknown ? kUnknownCommand
                                                                     : kKnownCommand);
    } else {
      command = WritesAt(index);
    }
    command.mutable_header()->set_region_id(region_.id());
    metapb::RegionEpoch& epoch = *command.mutable_header()->mutable_region_epoch();
    epoch.set_version(entry.is_old ? 1 : 2);
    epoch.set_conf_ver(entry.has_old_members ? 1 : 2);
    out.data = command.SerializeAsString();
    return out;
  }

  raft_cmdpb::RaftCmdRequest WritesAt(size_t index) const {
    raft_cmdpb::RaftCmdRequest command;
    for (const Change& change : log_.at(index - 1).changes) AddTo(command, change, index);
    return command;
  }

  static void AddTo(raft_cmdpb::RaftCmdRequest& command, const Change& change, size_t index) {
    raft_cmdpb::Request& request = *command.add_requests();
    const std::string family(kColumnFamilyNames[change.family]);
    request.set_cmd_type(change.is_put ? raft_cmdpb::Put : raft_cmdpb::Delete);
    if (change.is_put) {
      request.mutable_put()->set_cf(family);
      request.mutable_put()->set_key(KeyOf(change.key));
      request.mutable_put()->set_value(Concat('v', index));
    } else {
      request.mutable_delete_()->set_cf(family);
      request.mutable_delete_()->set_key(KeyOf(change.key));
    }
  }

  Result CheckAnswer(size_t index, const std::optional<absl::Status>& answer) {
    if (!answer) return Stuck(Concat("the proposer of entry ", index, " got no answer"));
    const bool is_refused = IsRefused(log_[index - 1]) && !log_[index - 1].is_noop;
    if (answer->ok() == !is_refused) return std::nullopt;
    return Wrong(Concat("entry ", index, is_refused ? " must be refused, but " : " is valid, but ",
                        "the answer was: ", answer->ok() ? "OK" : std::string(MessageOf(*answer))));
  }

  // Returns the content after the first `count` entries.
  KvContent ContentAfter(size_t count) const {
    KvContent content;
    for (size_t index = 1; index <= count; ++index) {
      const Entry& entry = log_[index - 1];
      if (entry.is_noop || IsRefused(entry)) continue;
      for (const Change& change : entry.changes) {
        const std::string place = Concat(kColumnFamilyNames[change.family], ' ', KeyOf(change.key));
        content.erase(place);
        if (change.is_put) content[place] = Concat('v', index);
      }
    }
    return content;
  }

  Result CheckContent(size_t count) {
    const auto found = bench_.Content();
    if (!found.ok()) return Wrong(found.status().ToString());
    const KvContent wanted = ContentAfter(count);
    if (*found == wanted) return std::nullopt;
    return Wrong(Concat("after entry ", count, " the data must be: ", ToString(wanted),
                        "; but it is: ", ToString(*found)));
  }

  // Cuts the power. Afterwards, the data must match the applied index of the stored apply state.
  Result Crash() {
    bench_.FailPower();
    if (absl::Status status = bench_.Open(); !status.ok()) return Wrong(status.ToString());
    const auto stored = bench_.ApplyState(region_.id());
    if (!stored.ok()) return Wrong(stored.status().ToString());
    raftstore::AppliedRegion region{.region = region_, .state = *stored};
    const size_t applied = region.state.applied_index();
    region.applied_term = applied == 0 ? 0 : kTerm;
    if (Result found = CheckContent(applied)) return found;
    StartApplier(std::move(region));
    return ApplyTo(log_.size());
  }

  const Program& program_;
  raftstore::AdminHandlers handlers_;
  ApplierBench bench_;
  metapb::Region region_;
  std::vector<Entry> log_;
  size_t applied_ = 0;
};

Result Run(const Program& program) {
  Session session(program);
  return session.Run();
}

Result RunSeed(uint64_t seed) { return CheckProgram<Program>(seed, AnyProgram(), Run); }

}  // namespace kv_apply

Task KvApply() { return {.id = "2b-apply", .run = kv_apply::RunSeed}; }

}  // namespace tinykv::grading
