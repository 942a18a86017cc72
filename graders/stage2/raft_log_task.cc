// Task 2a-log compares RaftLog with a plain list of entries after random operations.
#include <algorithm>
#include <optional>
#include <ostream>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/other_logs.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/described_program.h"
#include "graders/task/fields.h"
#include "graders/task/property.h"
#include "stage2-raftkv/raft/raft_log.h"

namespace tinykv::grading {
namespace raft_log {

namespace gen = rc::gen;
using raft::Entry;
using raft::EntryId;
using raft::Index;
using raft::RaftLog;
using raft::Term;

// Before a step runs, its numbers are reduced to the valid range (modulo).
struct Step {
  enum class Kind { kAppend, kTryAppend, kTryAppendElsewhere, kCommit, kStable, kApply, kCompact };
  Kind kind = Kind::kAppend;
  uint64_t a = 0;
  uint64_t b = 0;
  uint64_t c = 0;
};

struct Program {
  std::vector<Step> steps = {};
};

// Model is a simple RaftLog. entries[i] has index i + 1; compacted entries stay in the list.
struct Model {
  std::vector<Entry> entries = {};
  Index last_included = 0;
  Index committed = 0;
  Index stable = 0;
  Index applied = 0;

  Index last() const { return entries.size(); }
  Term TermOf(Index index) const { return index == 0 ? 0 : entries[index - 1].term; }
};

std::string Describe(const std::vector<Entry>& entries) {
  if (entries.empty()) return "no entries";
  std::string text = "entries";
  for (const Entry& entry : entries) text += Concat(' ', entry.index, '@', entry.term);
  return text;
}

std::string Describe(std::optional<Term> term) { return term ? Concat("term ", *term) : "nothing"; }

// Session runs one program.
class Session {
 public:
  Session(const Program&, std::vector<std::string>& done) : log_(RaftLog::Stored{}), done_(done) {
    scene_.Step("an empty log");
  }

  Result Do(const Step& step) {
    scene_.EndStep();
    switch (step.kind) {
      case Step::Kind::kAppend:
        return Append(step);
      case Step::Kind::kTryAppend:
        return TryAppend(step);
      case Step::Kind::kTryAppendElsewhere:
        return TryAppendElsewhere(step);
      case Step::Kind::kCommit:
        model_.committed += step.a % (model_.last() - model_.committed + 1);
        Note(Concat("CommitTo(", model_.committed, ")"));
        log_.CommitTo(model_.committed);
        return Check();
      case Step::Kind::kStable:
        return Stable(step);
      case Step::Kind::kApply:
        return Apply(step);
      case Step::Kind::kCompact:
        model_.last_included += step.a % (model_.applied - model_.last_included + 1);
        Note(Concat("CompactTo(", model_.last_included, ")"));
        log_.CompactTo(model_.last_included);
        return Check();
    }
    return std::nullopt;
  }

  // Every step checks everything, so there is nothing left to do.
  static Result Finish() { return std::nullopt; }

 private:
  void Note(std::string text) {
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  void Paint(Picture& picture) const {
    picture.Add(log_);
    picture.AddRow({.name = "expected",
                    .facts = Concat("commit ", model_.committed, ", stable ", model_.stable,
                                    ", applied ", model_.applied),
                    .entries = &model_.entries,
                    .compacted = model_.last_included,
                    .committed = model_.committed});
  }

  // Returns an entry of the current term.
  Entry NewEntry(Index index) {
    return {.term = term_, .index = index, .data = Concat('d', ++data_)};
  }

  Result Append(const Step& step) {
    term_ += step.a % 2;
    const Entry entry = NewEntry(model_.last() + 1);
    Note(Concat("Append an entry of term ", term_));
    model_.entries.push_back(entry);
    log_.Append({.term = entry.term, .data = entry.data});
    return Check();
  }

  // Appends entries as a leader would send them. The leader has all committed entries of this log,
  // perhaps some uncommitted ones, and perhaps entries of a new term after them.
  Result TryAppend(const Step& step) {
    const Index previous = step.a % (model_.last() + 1);
    const Index shared = std::min(model_.last(), std::max(previous, model_.committed) + step.b % 4);
    std::vector<Entry> theirs = model_.entries;
    theirs.resize(shared);
    const bool has_news = step.c % 3 > 0;
    if (has_news) ++term_;
    for (uint64_t i = 0; i < step.c % 3; ++i) theirs.push_back(NewEntry(theirs.size() + 1));

    const std::vector<Entry> sent(theirs.begin() + static_cast<ptrdiff_t>(previous), theirs.end());
    const std::optional<Index> got = DoTryAppend({previous, model_.TermOf(previous)}, sent);
    if (has_news) {
      model_.entries = theirs;
      model_.stable = std::min(model_.stable, shared);
    }
    if (!got && previous < model_.last_included) {
      return Wrong(Concat(Last(), " is refused, but entry ", previous,
                          " is before the last included entry ", model_.last_included,
                          ", so it was committed, and both logs have had it"));
    }
    if (!got) return Wrong(Concat(Last(), " is refused, but the log has that entry"));
    if (*got != theirs.size()) {
      return Wrong(Concat(Last(), " returns ", *got,
                          "; the message proves that the logs agree up to ", theirs.size(),
                          ", no less and no more"));
    }
    return Check();
  }

  // Appends entries of a leader after an entry that this log does not have.
  Result TryAppendElsewhere(const Step& step) {
    ++term_;
    const Index previous = model_.committed + 1 + step.a % (model_.last() - model_.committed + 3);
    std::vector<Entry> sent;
    for (uint64_t i = 1; i <= step.c % 3; ++i) sent.push_back(NewEntry(previous + i));
    // If the log has an entry at `previous`, name an entry with another term.
    const Term term = previous <= model_.last() ? model_.TermOf(previous) + 1 : term_;
    if (!DoTryAppend({previous, term}, sent)) return Check();
    return Wrong(Concat(Last(), " is accepted, but the log does not have that entry"));
  }

  std::optional<Index> DoTryAppend(const EntryId& previous, const std::vector<Entry>& entries) {
    Note(Concat("TryAppend after ", previous.index, '@', previous.term, ": ", Describe(entries)));
    return log_.TryAppend(previous, entries);
  }

  Result Stable(const Step& step) {
    const Index written = std::max(model_.stable, step.a % (model_.last() + 1));
    // Sometimes another leader has replaced the written entry.
    const bool is_stale = step.b % 4 == 0 && written > 0;
    const EntryId id{written, model_.TermOf(written) + (is_stale ? 100 : 0)};
    if (!is_stale) model_.stable = std::max(model_.stable, written);
    Note(Concat("StableTo(", id.index, '@', id.term, ")"));
    log_.StableTo(id);
    return Check();
  }

  Result Apply(const Step& step) {
    const size_t bytes = step.a % 2 == 0 ? 1 : 1'000'000;
    Note(Concat("NextToApply(", bytes, " bytes)"));
    const std::vector<Entry> got = log_.NextToApply(bytes);
    const auto wrong = [&](const auto&... why) {
      return Wrong(Concat(Last(), " returns ", Describe(got), why..., ": applied is ",
                          model_.applied, ", committed ", model_.committed, ", stable ",
                          model_.stable));
    };
    Index last = model_.applied;
    for (const Entry& entry : got) {
      if (!MayApply(++last)) return wrong("; it must not return entry ", last);
      if (!(entry == model_.entries[last - 1])) return wrong("; entry ", last, " is missing");
    }
    const bool is_full = bytes == 1 && !got.empty();
    if (is_full && got.size() > 1) return wrong("; more than one entry exceeds the limit");
    if (!is_full && MayApply(last + 1)) return wrong("; entry ", last + 1, " is missing");
    if (got.empty()) return std::nullopt;
    model_.applied = last;
    log_.AppliedTo(last);
    return Check();
  }

  bool MayApply(Index index) const { return index <= model_.committed && index <= model_.stable; }

  // Compares the log with the model.
  Result Check() const {
    if (log_.last_index() != model_.last()) {
      return Wrong(Concat("after ", Last(), " the last index is ", log_.last_index(),
                          "; it should be ", model_.last()));
    }
    for (Index index = 0; index <= model_.last() + 2; ++index) {
      std::optional<Term> want;
      if (index >= model_.last_included && index <= model_.last()) want = model_.TermOf(index);
      if (const auto got = log_.TermAt(index); got != want) {
        return Wrong(Concat("after ", Last(), ", TermAt(", index, ") is ", Describe(got),
                            "; it should be ", Describe(want), ": the last included entry is ",
                            model_.last_included, ", the last index ", model_.last()));
      }
    }
    for (Index index = model_.last_included + 1; index <= model_.last(); ++index) {
      if (!(log_.At(index) == model_.entries[index - 1])) {
        return Wrong(
            Concat("after ", Last(), ", entry ", index, " is not the one that belongs there"));
      }
    }
    if (log_.stable() != model_.stable) {
      return Wrong(Concat("after ", Last(), ", stable is ", log_.stable(), "; it should be ",
                          model_.stable));
    }
    return CheckIsUpToDate();
  }

  Result CheckIsUpToDate() const {
    const EntryId mine{model_.last(), model_.TermOf(model_.last())};
    for (const OtherLog& other : OtherLogsThan(mine)) {
      if (log_.IsUpToDate(other.last) == other.is_up_to_date) continue;
      return Wrong(Concat("after ", Last(), ", a log that ends with ", raft::ToString(other.last),
                          other.is_up_to_date ? " is" : " is not",
                          " at least as up-to-date as one that ends with ", raft::ToString(mine),
                          ", and IsUpToDate() says the opposite"));
    }
    return std::nullopt;
  }

  std::string Last() const { return done_.back(); }

  RaftLog log_;
  Model model_;
  Term term_ = 1;  // the newest term
  uint64_t data_ = 0;
  std::vector<std::string>& done_;
  const Scene scene_{[this](Picture& picture) { Paint(picture); }};
};

std::ostream& operator<<(std::ostream& out, const Program& program) {
  return DescribeSteps<Session>(out, program);
}

rc::Gen<Program> AnyProgram(int steps_max) {
  using Kind = Step::Kind;
  const auto step =
      Build<Step>(Set(&Step::kind, gen::weightedElement<Kind>({{3, Kind::kAppend},
                                                               {4, Kind::kTryAppend},
                                                               {2, Kind::kTryAppendElsewhere},
                                                               {2, Kind::kCommit},
                                                               {2, Kind::kStable},
                                                               {2, Kind::kApply},
                                                               {1, Kind::kCompact}})),
                  Set(&Step::a, InRange<uint64_t>(0, 60)), Set(&Step::b, InRange<uint64_t>(0, 60)),
                  Set(&Step::c, InRange<uint64_t>(0, 60)));
  return Build<Program>(
      Set(&Program::steps, gen::resize(steps_max, gen::container<std::vector<Step>>(step))));
}

// Runs the program of `seed`. If it fails, looks for a short program that fails as well. Shrinking
// is often not enough, because what a step does depends on the steps before it.
Result RunSeed(uint64_t seed) {
  Result finding = CheckSteps<Session>(seed, AnyProgram(40));
  if (!finding || finding->verdict == Verdict::kNotStarted || ShrinkRunsMax() == 0) return finding;
  for (int steps_max = 1; steps_max <= 8; ++steps_max) {
    for (uint64_t other = 1; other <= 500; ++other) {
      Result shorter = CheckSteps<Session>(other, AnyProgram(steps_max));
      if (shorter && shorter->verdict == finding->verdict) return shorter;
    }
  }
  // The playground shows the last run.
  return Scene::IsWatched() ? CheckSteps<Session>(seed, AnyProgram(40)) : finding;
}

}  // namespace raft_log

Task RaftLogTask() { return {.id = "2a-log", .run = raft_log::RunSeed}; }

}  // namespace tinykv::grading
