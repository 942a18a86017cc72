// Task 2b-answers checks that every command and every read gets exactly one answer, which is
// correct.
#include <algorithm>
#include <map>
#include <ostream>

#include "common/base/status.h"
#include "common/base/strings.h"
#include "common/storage/region_error.h"
#include "graders/stage2/kv_tasks.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raftstore/proposals.h"
#include "stage2-raftkv/raftstore/waiting_reads.h"

namespace tinykv::grading {
namespace kv_answers {

namespace gen = rc::gen;

// Reign is the time of one leader. The leader proposes some commands after the committed entries.
// Some of them are committed, and the next leader overwrites the others.
struct Reign {
  bool is_ours = true;  // if false, another member leads and nothing here waits for its commands
  int proposals = 1;
  int decided = 1;
};
struct Reigns {
  std::vector<Reign> reigns = {};
};

std::ostream& operator<<(std::ostream& out, const Reigns& program) {
  raft::Term term = 5;
  for (const Reign& reign : program.reigns) {
    out << "in term " << ++term << (reign.is_ours ? " this peer" : " another peer")
        << " leads and proposes " << Counted(reign.proposals, "command")
        << " after the committed entries, of which " << std::min(reign.decided, reign.proposals)
        << " are committed\n";
  }
  return out;
}

rc::Gen<Reigns> AnyReigns() {
  const auto reign =
      Build<Reign>(Set(&Reign::is_ours, gen::weightedElement<bool>({{2, true}, {1, false}})),
                   Set(&Reign::proposals, InRange(1, 5)), Set(&Reign::decided, InRange(0, 5)));
  return Build<Reigns>(
      Set(&Reigns::reigns, gen::resize(6, gen::container<std::vector<Reign>>(reign))));
}

struct Told {
  raft::EntryId id = {};
  bool is_decided = false;
  int answers = 0;
  absl::Status status = {};
};

bool IsStale(const absl::Status& status) {
  const auto error = RegionErrorOf(status);
  return error && error->has_stale_command();
}

Result CheckTold(const Told& told, bool at_the_end) {
  const std::string who = Concat("the command at ", raft::ToString(told.id));
  if (told.answers > 1) return Wrong(Concat(who, " was answered ", told.answers, " times"));
  if (told.is_decided && told.answers == 0)
    return Stuck(Concat(who, " is applied, but was not answered"));
  if (told.answers == 0)
    return at_the_end ? Result(Stuck(Concat(who, " was never answered"))) : std::nullopt;
  if (!told.is_decided && !told.status.ok() && !IsStale(told.status)) {
    return Wrong(Concat(who, " was replaced, so its answer must be \"stale command\", not: ",
                        MessageOf(told.status)));
  }
  if (told.is_decided == told.status.ok()) return std::nullopt;
  return Wrong(
      told.is_decided
          ? Concat(who, " is applied, but was answered with an error: ", MessageOf(told.status))
          : Concat(who, " was answered with OK, but another leader's command has replaced it"));
}

// Checks that a callback has left its queue before it is called, because the callback may use the
// queue again. `unanswered` counts the other callbacks that may still be in the queue.
Result CheckLeft(size_t queue_size, ptrdiff_t unanswered) {
  if (queue_size <= static_cast<size_t>(unanswered)) return std::nullopt;
  return Wrong(
      "a callback is still in its queue while it runs: remove it first, because it may use the "
      "queue again");
}

// Runs the program. At the end, a later leader commits an entry, which decides all open commands.
Result RunReigns(const Reigns& program) {
  raftstore::ProposalQueue queue;
  std::map<std::pair<raft::Term, raft::Index>, Told> told;
  Result found;
  raft::Term term = 5;
  raft::Index decided = 0;
  const auto decide = [&](const raft::EntryId& id) {
    const auto ours = told.find({id.term, id.index});
    if (ours != told.end()) ours->second.is_decided = true;
    if (auto done = queue.Take(id)) done(absl::OkStatus());
  };
  for (const Reign& reign : program.reigns) {
    ++term;
    for (int i = 1; reign.is_ours && i <= reign.proposals; ++i) {
      const raft::EntryId id{.index = decided + static_cast<raft::Index>(i), .term = term};
      Told& place = told[{id.term, id.index}];
      place.id = id;
      queue.Add(id, 0, [&](absl::Status status) {
        ++place.answers;
        place.status = std::move(status);
        const auto unanswered = std::count_if(
            told.begin(), told.end(), [](const auto& entry) { return entry.second.answers == 0; });
        if (!found) found = CheckLeft(queue.size(), unanswered);
      });
    }
    for (int i = 0; i < std::min(reign.decided, reign.proposals); ++i) {
      decide({.index = ++decided, .term = term});
    }
    for (const auto& [id, place] : told) {
      if (!found) found = CheckTold(place, false);
    }
    if (found) return found;
  }
  decide({.index = ++decided, .term = term + 1});
  for (const auto& [id, place] : told) {
    if (!found) found = CheckTold(place, true);
  }
  return found;
}

// A leader proposes a command. The next leader commits an entry of an older term in its place.
Result CheckOlderEntryWins() {
  raftstore::ProposalQueue queue;
  bool is_refused = false;
  queue.Add({.index = 5, .term = 7}, 0, [&](absl::Status status) { is_refused = IsStale(status); });
  if (!queue.Take({.index = 5, .term = 6}) && is_refused) return std::nullopt;
  return Wrong(
      "entry 5 of term 6 is committed, so the command at 5@7 must get \"stale command\" at once");
}

// ReadStep is an event: a read arrives, Raft confirms a read with an index, or entries are applied.
struct ReadStep {
  enum class Type { kAsk, kConfirm, kApply };
  Type type = Type::kAsk;
  uint64_t number = 0;  // modulo 3; kConfirm: entries still to apply; kApply: entries applied
};
struct Reads {
  std::vector<ReadStep> steps = {};
};

std::ostream& operator<<(std::ostream& out, const Reads& program) {
  for (const ReadStep& step : program.steps) {
    switch (step.type) {
      case ReadStep::Type::kAsk:
        out << "a read arrives\n";
        break;
      case ReadStep::Type::kConfirm:
        out << "Raft confirms a read, " << step.number % 3 << " entries ahead of what is applied\n";
        break;
      case ReadStep::Type::kApply:
        out << step.number % 3 << " more entries are applied\n";
        break;
    }
  }
  return out;
}

rc::Gen<Reads> AnyReads() {
  using Type = ReadStep::Type;
  const auto step =
      Build<ReadStep>(Set(&ReadStep::type, gen::element(Type::kAsk, Type::kConfirm, Type::kApply)),
                      Set(&ReadStep::number, InRange<uint64_t>(0, 9)));
  return Build<Reads>(
      Set(&Reads::steps, gen::resize(20, gen::container<std::vector<ReadStep>>(step))));
}

Result RunReads(const Reads& program) {
  raftstore::WaitingReads reads;
  struct Asked {
    std::optional<raft::Index> needs = {};
    bool is_served = false;
  };
  std::map<uint64_t, Asked> asked;
  raft::Index applied = 5;
  Result found;
  for (const ReadStep& step : program.steps) {
    if (step.type == ReadStep::Type::kAsk) {
      const auto number = std::make_shared<uint64_t>(0);
      *number = reads.Add(0, [&, number](const absl::StatusOr<metapb::Region>&) {
        Asked& read = asked[*number];
        if (!read.needs || *read.needs > applied) {
          found = Wrong(Concat("a read that needs entry ", read.needs.value_or(0),
                               " was served when entry ", applied, " was the last one applied"));
        }
        read.is_served = true;
        const auto unserved = std::count_if(
            asked.begin(), asked.end(), [](const auto& entry) { return !entry.second.is_served; });
        if (!found) found = CheckLeft(reads.size(), unserved);
      });
      asked[*number] = {};
    } else if (step.type == ReadStep::Type::kConfirm) {
      for (auto& [number, read] : asked) {
        if (read.needs) continue;
        read.needs = applied + step.number % 3;
        reads.Confirm({.request = number, .index = *read.needs});
        break;
      }
    } else {
      applied += step.number % 3;
    }
    reads.Serve(applied, {});
    if (found) return found;
    for (const auto& [number, read] : asked) {
      if (read.needs && *read.needs <= applied && !read.is_served) {
        return Stuck(Concat("a read that needs entry ", *read.needs,
                            " still waits, although entry ", applied, " is applied"));
      }
    }
  }
  return std::nullopt;
}

Result RunSeed(uint64_t seed) {
  if (Result found = CheckProgram<Reigns>(seed, AnyReigns(), RunReigns)) return found;
  if (Result found = Guarded(CheckOlderEntryWins)) return found;
  return CheckProgram<Reads>(seed, AnyReads(), RunReads);
}

}  // namespace kv_answers

Task KvAnswers() { return {.id = "2b-answers", .run = kv_answers::RunSeed}; }

}  // namespace tinykv::grading
