// Task 2a-log makes random calls of all functions of RaftLog, and compares it with a plain list of
// entries after each call.
#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/strings.h"
#include "graders/raft/drawn_steps.h"
#include "graders/raft/other_logs.h"
#include "graders/raft/promises.h"
#include "graders/raft/scene.h"
#include "graders/stage2/tasks.h"
#include "graders/task/step_parts.h"
#include "graders/task/weighted.h"
#include "stage2-raftkv/raft/raft_log.h"

namespace tinykv::grading {
namespace raft_log {

using raft::Entry;
using raft::EntryId;
using raft::Index;
using raft::RaftLog;
using raft::Term;

// Model is a simple RaftLog. Compacted entries stay in the list.
struct Model {
  EntryId base = {};  // the entry before `entries`
  std::vector<Entry> entries = {};
  Index last_included = 0;
  Index committed = 0;
  Index stable = 0;
  Index applied = 0;

  Index last() const { return base.index + entries.size(); }
  // The entries up to `base` all have its term.
  Entry At(Index index) const {
    if (index > base.index) return entries[index - base.index - 1];
    return {.term = index == 0 ? 0 : base.term, .index = index};
  }
  EntryId IdOf(Index index) const { return {index, At(index).term}; }
  std::vector<Entry> Between(Index before, Index end) const {
    std::vector<Entry> part;
    for (Index index = before + 1; index <= end; ++index) part.push_back(At(index));
    return part;
  }
};

std::string Describe(const EntryId& id) { return Concat(id.index, '@', id.term); }

std::string Describe(const std::vector<Entry>& entries) {
  if (entries.empty()) return "no entries";
  std::string text = "entries";
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i < 5 || i + 1 == entries.size())
      text += ' ' + Describe({entries[i].index, entries[i].term});
    if (i == 5 && entries.size() > 6) text += " …";
  }
  return text;
}

std::string Describe(std::optional<Term> term) { return term ? Concat("term ", *term) : "nothing"; }

uint64_t DrawCount(Random& random, uint64_t low) {
  return DrawShrunk(random,
                    {.low = low, .high = 1100, .usual = 3, .limits = {64, 1024}, .rare = 32});
}

// Draws an index from `low` to `high`. It is mostly near `high`, or among the last 300.
Index DrawIndex(Random& random, Index low, Index high) {
  return high - Draw(random, {.high = std::min<Index>(high - low, 300), .usual = 4, .rare = 3});
}

Model PickModel(Settings& settings) {
  Model model{.base = {.index = settings.PickOrigin()}};
  Term term = settings.PickOrigin() + 1;
  if (model.base.index > 0) model.base.term = term;
  Random random(settings.Pick(0, {.usual = 1000}));
  const uint64_t count = settings.Pick(0, {.high = 300, .usual = 5, .rare = 16});
  for (uint64_t i = ShrunkCount(random, 0, count); i > 0; --i) {
    term += random.Uniform(2);
    model.entries.push_back(DrawEntry(random, {model.last() + 1, term}));
  }
  model.last_included = model.base.index;
  model.stable = model.last();
  model.committed = random.Between(model.base.index, model.last());
  model.applied = random.Between(model.base.index, model.committed);
  return model;
}

class Session final : public DrawnSession {
 public:
  Session(Settings& settings, std::vector<std::string>& done)
      : model_(PickModel(settings)),
        log_(std::make_unique<RaftLog>(
            RaftLog::Stored{model_.base, model_.entries, model_.committed, model_.applied})),
        term_(std::max<Term>(model_.At(model_.last()).term, 1)),
        done_(done) {
    if (model_.last() == 0) {
      scene_.Step("an empty log");
      return;
    }
    Note(promise::kLoad,
         Concat("a start with ", Describe(model_.entries), " after ", Describe(model_.base),
                ", committed ", model_.committed, ", applied ", model_.applied));
  }

  Result Do(Random& random) override {
    // This is the check of the start.
    if (Result finding = calls_++ == 0 ? Check(random) : std::nullopt) return finding;
    scene_.EndStep();
    Result finding = Call(random);
    return finding ? finding : Check(random);
  }

  Result Finish() override {
    CountWork("compared calls", calls_);
    return std::nullopt;
  }

 private:
  void Note(const Promise& promise, std::string text) {
    called_ = promise;
    scene_.Step(text);
    done_.push_back(std::move(text));
  }

  std::string Last() const { return done_.empty() ? "the start" : done_.back(); }

  void Paint(Picture& picture) const {
    picture.Add(*log_);
    picture.AddRow({.name = "expected",
                    .facts = Concat("commit ", model_.committed, ", stable ", model_.stable,
                                    ", applied ", model_.applied),
                    .entries = &model_.entries,
                    .compacted = model_.last_included,
                    .committed = model_.committed});
  }

  Result Call(Random& random) {
    enum Action {
      kAppend,
      kTryAppend,
      kTryAppendElsewhere,
      kStable,
      kApply,
      kRead,
      kCommit,
      kCompact,
      kRestore
    };
    switch (DrawWeighted<Action>(random, {{kAppend, 6},
                                          {kTryAppend, 9},
                                          {kTryAppendElsewhere, 3},
                                          {kStable, 5},
                                          {kApply, 5},
                                          {kRead, 3},
                                          {kCommit, 5},
                                          {kCompact, 3},
                                          {kRestore, 1}})) {
      case kAppend:
        return Append(random);
      case kTryAppend:
        return TryAppend(random);
      case kTryAppendElsewhere:
        return TryAppendElsewhere(random);
      case kStable:
        return Stable(random);
      case kApply:
        return Apply(random);
      case kRead:
        return Read(random);
      case kCommit:
        Commit(random);
        break;
      case kCompact:
        Compact(random);
        break;
      case kRestore:
        Restore(random);
        break;
    }
    return std::nullopt;
  }

  void Commit(Random& random) {
    const Index index = DrawIndex(random, 0, model_.last());
    Note(promise::kCommitTo, Concat("CommitTo(", index, ")"));
    model_.committed = std::max(model_.committed, index);
    log_->CommitTo(index);
  }

  void Compact(Random& random) {
    const Index index = DrawIndex(random, 0, model_.applied);
    Note(promise::kCompactTo, Concat("CompactTo(", index, ")"));
    model_.last_included = std::max(model_.last_included, index);
    log_ = std::make_unique<RaftLog>(*log_);  // A core is a value, and so is its log.
    log_->CompactTo(index);
  }

  void Restore(Random& random) {
    term_ += random.Uniform(2);
    const Index index = model_.committed + DrawDistance(random);
    Note(promise::kRestore, Concat("Restore(", Describe({index, term_}), ")"));
    model_ = {{index, term_}, {}, index, index, index, index};
    log_->Restore(model_.base);
  }

  Result Append(Random& random) {
    if (random.OneIn(2)) term_ += DrawDistance(random);
    Note(promise::kLogAppend, Concat("Append an entry of term ", term_));
    Entry entry = DrawEntry(random, {model_.last() + 1, term_});
    model_.entries.push_back(entry);
    entry.index = Draw(random, {});  // The log sets the index.
    log_->Append(std::move(entry));
    return std::nullopt;
  }

  // Appends entries as a leader would send them. The leader has all committed entries of this log,
  // perhaps some uncommitted ones, and perhaps other entries after them.
  Result TryAppend(Random& random) {
    const Index previous = DrawIndex(random, 0, model_.last());
    const uint64_t news = DrawCount(random, 0);
    const Index shared = DrawIndex(
        random, news == 0 ? previous : std::max(previous, model_.committed), model_.last());
    std::vector<Entry> sent = model_.Between(previous, shared);
    // A conflicting entry may also be older than the one that it replaces (Raft paper, Figure 7).
    Term term = std::max<Term>(model_.At(shared).term, 1);
    const bool differs = shared == model_.last() || model_.At(shared + 1).term > term;
    if (news > 0 && (!differs || random.OneIn(2))) term = term_ += DrawDistance(random);
    for (uint64_t i = 1; i <= news; ++i) sent.push_back(DrawEntry(random, {shared + i, term}));

    const std::optional<Index> got = DoTryAppend(model_.IdOf(previous), sent);
    if (news > 0) {
      model_.entries.resize(shared - model_.base.index);
      model_.entries.insert(model_.entries.end(), sent.end() - static_cast<ptrdiff_t>(news),
                            sent.end());
      model_.stable = std::min(model_.stable, shared);
    }
    if (!got && previous < model_.last_included) {
      return Wrong(promise::kCompacted, Last(), " is refused, but entry ", previous,
                   " is before the last included entry ", model_.last_included,
                   ", so it was committed, and both logs have had it");
    }
    if (!got) return Wrong(promise::kPrevious, Last(), " is refused, but the log has that entry");
    if (*got == shared + news) return std::nullopt;
    return Wrong(promise::kAck, Last(), " returns ", *got,
                 "; the message proves that the logs agree up to ", shared + news,
                 ", no less and no more");
  }

  // Draws an entry after the committed ones that the log does not have.
  EntryId DrawAbsent(Random& random) const {
    if (model_.committed == model_.last() || random.OneIn(3)) {
      return {model_.last() + DrawDistance(random), term_};
    }
    const auto [index, term] = model_.IdOf(DrawIndex(random, model_.committed + 1, model_.last()));
    const uint64_t distance = DrawDistance(random);
    return {index, term > distance && random.OneIn(2) ? term - distance : term + distance};
  }

  Result TryAppendElsewhere(Random& random) {
    const EntryId previous = DrawAbsent(random);
    std::vector<Entry> sent(random.Uniform(3));
    for (size_t i = 0; i < sent.size(); ++i) {
      sent[i] = DrawEntry(random, {previous.index + 1 + i, std::max(previous.term, term_)});
    }
    if (!DoTryAppend(previous, sent)) return std::nullopt;
    return Wrong(promise::kPrevious, Last(), " is accepted, but the log does not have that entry");
  }

  std::optional<Index> DoTryAppend(const EntryId& previous, const std::vector<Entry>& entries) {
    Note(promise::kEntries,
         Concat("TryAppend after ", Describe(previous), ": ", Describe(entries)));
    return log_->TryAppend(previous, entries);
  }

  Result Stable(Random& random) {
    // Sometimes another leader has replaced the written entry, or a snapshot has overtaken it.
    const bool is_replaced = random.OneIn(4);
    const EntryId id =
        is_replaced ? DrawAbsent(random) : model_.IdOf(DrawIndex(random, 0, model_.last()));
    Note(promise::kStableTo, Concat("StableTo(", Describe(id), ")"));
    if (!is_replaced) model_.stable = std::max(model_.stable, id.index);
    log_->StableTo(id);
    return std::nullopt;
  }

  // Checks the result of the function `name`, which returns as many of `all` as fit into a limit.
  Result CheckLimited(Random& random, const Promise& promise, const std::string& name,
                      const std::vector<Entry>& all,
                      absl::FunctionRef<std::vector<Entry>(size_t)> call) {
    std::vector<uint64_t> sums = {0};  // The first i entries have sums[i] bytes.
    for (const Entry& entry : all) sums.push_back(sums.back() + raft::SizeOf(entry));
    const size_t bytes_max = Draw(random, {.limits = sums, .rare = 1});
    Note(promise, Concat(name, bytes_max, " bytes)"));
    const std::vector<Entry> got = call(bytes_max);
    const auto fitting = std::upper_bound(sums.begin(), sums.end(), bytes_max) - sums.begin() - 1;
    const size_t count = std::min(all.size(), std::max<size_t>(fitting, 1));
    const std::vector<Entry> want(all.begin(), all.begin() + static_cast<ptrdiff_t>(count));
    CountWork("returned entries", got.size());
    if (got == want) return std::nullopt;
    return Wrong(called_, Last(), " returns ", Describe(got), "; it must return ", Describe(want),
                 ", with ", sums[count], " bytes: applied is ", model_.applied, ", committed ",
                 model_.committed, ", stable ", model_.stable);
  }

  Result Read(Random& random) {
    const Values distances{.low = 1, .high = Index{1} << 63, .usual = 2, .rare = 2};
    const Index before = random.OneIn(8) ? model_.last() + Draw(random, distances)
                                         : random.Between(model_.last_included, model_.last());
    return CheckLimited(random, promise::kEntriesFrom, Concat("EntriesFrom(", before + 1, ", "),
                        model_.Between(before, model_.last()),
                        [&](size_t bytes_max) { return log_->EntriesFrom(before + 1, bytes_max); });
  }

  Result Apply(Random& random) {
    const Index end = std::min(model_.committed, model_.stable);
    Result finding = CheckLimited(random, promise::kNextToApply, "NextToApply(",
                                  model_.Between(model_.applied, end),
                                  [&](size_t bytes_max) { return log_->NextToApply(bytes_max); });
    if (finding || end == model_.applied) return finding;
    scene_.EndStep();
    model_.applied = DrawIndex(random, model_.applied + 1, end);
    Note(promise::kAppliedTo, Concat("AppliedTo(", model_.applied, ")"));
    log_->AppliedTo(model_.applied);
    return std::nullopt;
  }

  // Compares the log with the model.
  Result Check(Random& random) const {
    Result finding;
    const auto compare = [&](std::string_view name, uint64_t got, uint64_t want) {
      if (finding || got == want) return;
      const bool is_stale = name == "stable" && called_ == promise::kEntries;
      finding = Wrong(is_stale ? promise::kStable : called_, "after ", Last(), ' ', name, " is ",
                      got, "; it should be ", want);
    };
    const EntryId included = model_.IdOf(model_.last_included);
    const EntryId last = model_.IdOf(model_.last());
    compare("the last index", log_->last_index(), last.index);
    compare("the first index", log_->first_index(), included.index + 1);
    compare("the last included index", log_->last_included().index, included.index);
    compare("the last included term", log_->last_included().term, included.term);
    compare("the index of last()", log_->last().index, last.index);
    compare("the term of last()", log_->last().term, last.term);
    compare("committed", log_->committed(), model_.committed);
    compare("stable", log_->stable(), model_.stable);
    compare("applied", log_->applied(), model_.applied);
    if (!finding) finding = CheckEntries(random);
    return finding ? finding : CheckIsUpToDate(random);
  }

  Result CheckEntries(Random& random) const {
    const Index first = model_.last_included;
    std::vector<Index> indexes = {0, first - std::min(first, DrawDistance(random)),
                                  model_.last() + DrawDistance(random),
                                  std::numeric_limits<Index>::max()};
    for (Index index = first; index <= model_.last() + 1; ++index) indexes.push_back(index);
    for (const Index index : indexes) {
      std::optional<Term> want;
      if (index >= first && index <= model_.last()) want = model_.At(index).term;
      if (const auto got = log_->TermAt(index); got != want) {
        return Wrong(promise::kTermAt, "after ", Last(), ", TermAt(", index, ") is ", Describe(got),
                     "; it should be ", Describe(want), ": the last included entry is ", first,
                     ", the last index ", model_.last());
      }
      if (!want || index == first || log_->At(index) == model_.At(index)) continue;
      return Wrong(called_, "after ", Last(), ", entry ", index,
                   " is not the one that belongs there");
    }
    const std::vector<Entry> unstable = log_->Unstable();
    if (unstable == model_.Between(model_.stable, model_.last())) return std::nullopt;
    return Wrong(promise::kUnstable, "after ", Last(), ", Unstable() returns ", Describe(unstable),
                 "; it must return all entries after ", model_.stable);
  }

  Result CheckIsUpToDate(Random& random) const {
    const EntryId mine = model_.IdOf(model_.last());
    for (const OtherLog& other : OtherLogsThan(mine, DrawDistance(random))) {
      if (log_->IsUpToDate(other.last) == other.is_up_to_date) continue;
      return Wrong(promise::kUpToDate, "after ", Last(), ", a log that ends with ",
                   raft::ToString(other.last), other.is_up_to_date ? " is" : " is not",
                   " at least as up-to-date as one that ends with ", raft::ToString(mine),
                   ", and IsUpToDate() says the opposite");
    }
    return std::nullopt;
  }

  Model model_;
  std::unique_ptr<RaftLog> log_;
  Term term_;  // the newest term
  uint64_t calls_ = 0;
  Promise called_ = promise::kLoad;  // the contract of the last call
  std::vector<std::string>& done_;
  const Scene scene_{[this](Picture& picture) { Paint(picture); }};
};

Result RunSeed(uint64_t seed) {
  return CheckDrawnSteps(seed, 50, [](Settings& settings, std::vector<std::string>& done) {
    return std::make_unique<Session>(settings, done);
  });
}

}  // namespace raft_log

Task RaftLogTask() { return {.id = "2a-log", .run = raft_log::RunSeed}; }

}  // namespace tinykv::grading
