// This file has the dialog of the command undo.
#include <algorithm>
#include <array>
#include <sstream>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "clients/ctl/progress_bar.h"
#include "database/backup/continuous_commands.h"
#include "database/ctl/interrupt_note.h"
#include "database/ctl/operator_commands.h"
#include "database/undo/burst_report.h"
#include "database/undo/undo.h"

namespace tinykv::ctl {
namespace {

using undo::CountedWithThousands;
using undo::Fate;

constexpr uint64_t kExamplesShown = 3;
constexpr uint64_t kLeftAloneShown = 20;
// An interrupted undo can be continued for this long.
constexpr std::chrono::hours kUndoRecordTtl{24};

struct FateWords {
  const char* name;  // in JSON
  const char* text;
};
constexpr std::array<FateWords, undo::kFates> kFateWords = {
    {{"returns", "deleted, will return"},
     {"reverts", "overwritten, will get the old value"},
     {"goes", "added, will be deleted"},
     {"written_again", "written again, will be left alone"},
     {"as_before", "already as before"}}};

// Returns a word that a shell reads as `text`.
std::string ShellWord(const std::string& text) {
  const auto is_plain = [](char byte) {
    return absl::ascii_isalnum(byte) || std::string_view("/.,:_-").contains(byte);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  return Concat('\'', absl::StrReplaceAll(text, {{"'", R"('\'')"}}), '\'');
}

absl::StatusOr<KeySpan> RangeToUndo(const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(KeySpan range, arguments.RangeFrom(arguments.key));
  if (arguments.is_prefix) return range;
  if (range.start.empty() && range.end.empty()) {
    return InvalidArgument("the key is empty; for all keys, add --prefix");
  }
  if (range.end.empty()) range.end = range.start + '\0';
  if (range.end <= range.start) return InvalidArgument("--end must come after the first key");
  return range;
}

class UndoDialog {
 public:
  // All arguments must outlive the dialog.
  UndoDialog(Session& session, const Arguments& arguments, const KeySpan& range,
             undo::RangeHistory& history)
      : session_(session), arguments_(arguments), range_(range), history_(history) {}

  absl::Status ShowBursts() {
    uint64_t after = history_.oldest();
    if (!arguments_.moment.empty()) {
      TKV_ASSIGN_OR_RETURN(const Period from, ParsePeriod(arguments_.moment, timeline_));
      after = std::max(after + 1, from.first) - 1;
    }
    undo::BurstReport report(session_, timeline_);
    TKV_RETURN_IF_ERROR(history_.ReadChanges(after, [&](const kvextpb::Change& change) {
      report.Add(change);
      return absl::OkStatus();
    }));
    Say(RangeText(), ": ", report.TotalsText(),
        after == 0 ? "" : " since " + MomentText(after, timeline_), '\n');
    const size_t shown = report.Print(history_.now(), arguments_.only_deletions);
    Say(shown > 0 ? "To see what an undo would do, repeat the command with --from and --to.\n"
                    "A period also has the good changes that came just before or after a mistake. "
                    "Add --all to check each key.\n"
                  : "No period stands out. Name one with --from and --to.\n");
    if (report.empty()) Say(HintForPrefix());
    if (after == history_.horizon() && after != 0 && arguments_.directory.empty()) {
      Say("Older changes can be undone only from a continuous backup, with --backup FOLDER.\n");
    }
    return CheckNoGap(after, "some are missing here");
  }

  // Returns false if the user has not said yes.
  absl::StatusOr<bool> Revert() {
    TKV_ASSIGN_OR_RETURN(const undo::Request request, ReadRequest());
    Say(RangeText(), "\nfrom ", MomentText(request.after + 1, timeline_), "\n  to ",
        MomentText(request.until, timeline_), '\n');
    undo::Undo undo(history_, request);
    TKV_ASSIGN_OR_RETURN(const undo::Plan plan,
                         undo.Preview([this](const undo::Item& item) { ShowItem(item); }));
    const absl::Status gap = CheckNoGap(
        request.after, "the undo also reverts a write in that gap that has kept the wrong value");
    if (!gap.ok()) Note(MessageOf(gap));
    PrintPlan(request, plan);
    session_.out.flush();
    if (plan.writes > 0 && !arguments_.is_dry_run) {
      TKV_ASSIGN_OR_RETURN(const bool is_wanted, Confirm(session_, arguments_));
      if (!is_wanted) return false;
    }
    if (!arguments_.is_dry_run) TKV_RETURN_IF_ERROR(Apply(undo, request, plan));
    if (gap.ok() || request.overwrites) return true;
    return FailedPrecondition("the changes have a gap, so check the keys of this undo");
  }

 private:
  void Say(const auto&... parts) {
    if (!session_.json) session_.out << Concat(parts...);
  }
  void Note(const auto&... parts) { history_.sources().on_note(Concat(parts...)); }

  std::string RangeText() const {
    const std::string start = session_.KeyText(range_.start, TextForm::kEscaped, "\"");
    if (arguments_.is_prefix) {
      return range_.start.empty() ? "all keys" : "the keys that begin with " + start;
    }
    if (arguments_.end.empty()) return "the key " + start;
    return Concat("the keys from ", start, " to before ",
                  session_.KeyText(range_.end, TextForm::kEscaped, "\""));
  }

  const char* HintForPrefix() const {
    const bool is_one_key = !arguments_.is_prefix && arguments_.end.empty();
    return is_one_key ? "For all keys that begin with this one, add --prefix.\n" : "";
  }

  absl::Status CheckNoGap(uint64_t after, const char* effect) const {
    const std::optional<uint64_t> gap = history_.FindGap(after);
    if (!gap) return absl::OkStatus();
    return FailedPrecondition("the changes have a gap after ", DateText(*gap), ", so ", effect);
  }

  // Returns the command that reverts the commits of this range between two timestamps.
  std::string CommandFor(uint64_t first, uint64_t last) const {
    const bool looks_like_option = arguments_.key.starts_with('-');
    return Concat("tinykv-ctl --address ", ShellWord(session_.options.address), " undo",
                  looks_like_option ? "" : ' ' + ShellWord(arguments_.key),
                  arguments_.is_prefix ? " --prefix" : "",
                  arguments_.end.empty() ? "" : " --end=" + ShellWord(arguments_.end),
                  arguments_.literal ? " --raw" : "", " --from ", first, " --to ", last,
                  looks_like_option ? " -- " + ShellWord(arguments_.key) : "");
  }

  // "20m" and "now" mean something else when the user repeats the command. So the name of a hold
  // records their timestamps until the undo is finished. It begins with this text.
  std::string RecordPrefix() const {
    const std::string typed =
        Concat(Escape(range_.start), '\n', Escape(range_.end), '\n', arguments_.moment, '\n',
               arguments_.last_moment, arguments_.only_deletions ? "\n" : "");
    return Concat("undo-", backup::ChecksumText(typed), '/');
  }

  absl::StatusOr<undo::Request> ReadRequest() {
    undo::Request request = {.only_deletions = arguments_.only_deletions,
                             .overwrites = arguments_.overwrites};
    TKV_ASSIGN_OR_RETURN(const auto holds, history_.sources().cluster.Holds());
    const std::string prefix = RecordPrefix();
    if (const auto held = holds.lower_bound(prefix);
        held != holds.end() && held->first.starts_with(prefix)) {
      char separator = 0;
      std::istringstream numbers(held->first.substr(prefix.size()));
      if (numbers >> request.after >> separator >> request.until) {
        record_ = held->first;
        is_continued_ = true;
        Note(
            "this command was interrupted before, so it continues with the moments of then; to "
            "forget them, run: tinykv-ctl gc release ",
            record_);
        return request;
      }
    }
    TKV_ASSIGN_OR_RETURN(const Period from, ParsePeriod(arguments_.moment, timeline_));
    TKV_ASSIGN_OR_RETURN(const Period to, ParsePeriod(arguments_.last_moment, timeline_));
    if (to.last < from.first) {
      return InvalidArgument("--from is ", DateText(from.first),
                             ", but --to is earlier: ", DateText(to.last));
    }
    if (from.first == 0) return InvalidArgument("--from would be ", DateText(0));
    request.after = from.first - 1;
    request.until = to.last;
    return request;
  }

  void ShowItem(const undo::Item& item) {
    constexpr size_t kShownKeyColumns = 60;
    constexpr size_t kShownValueColumns = 30;
    const auto fate = static_cast<size_t>(item.fate());
    if (!arguments_.lists_all && ++seen_[fate] > kExamplesShown) return;
    if (session_.json) {
      const auto json_of = [this](const std::optional<std::string>& value) {
        return value ? nlohmann::ordered_json(session_.Text(*value)) : nlohmann::ordered_json();
      };
      return session_.PrintJson({{"key", session_.Text(item.key)},
                                 {"fate", kFateWords[fate].name},
                                 {"now", json_of(item.current)},
                                 {"before", json_of(item.before)}});
    }
    const auto text_of = [](const std::optional<std::string>& value) {
      return value ? ShortText(*value, kShownValueColumns) : "missing";
    };
    const std::string line =
        Concat(ShortKey(item.key, arguments_.lists_all ? SIZE_MAX : kShownKeyColumns), " is ",
               text_of(item.current), ", and was ", text_of(item.before), '\n');
    arguments_.lists_all ? Say(TextOfFate(fate), ": ", line)
                         : void(examples_[fate] += "    " + line);
  }

  const char* TextOfFate(size_t fate) const {
    const bool is_forced =
        arguments_.overwrites && fate == static_cast<size_t>(Fate::kWrittenAgain);
    return is_forced ? "written again, will be reverted anyway" : kFateWords[fate].text;
  }

  void PrintPlan(const undo::Request& request, const undo::Plan& plan) {
    nlohmann::ordered_json object = {{"from", Concat(request.after + 1)},
                                     {"to", Concat(request.until)}};
    uint64_t keys = 0;
    for (size_t fate = 0; fate < undo::kFates; ++fate) {
      const uint64_t count = plan.keys[fate];
      object[kFateWords[fate].name] = count;
      keys += count;
      if (count == 0) continue;
      Say(CountedWithThousands(count, "key"), ": ", TextOfFate(fate), '\n', examples_[fate],
          count > kExamplesShown && !arguments_.lists_all ? "    ...\n" : "");
    }
    object["is_atomic"] = plan.is_atomic;
    object["added_and_deleted"] = plan.added_and_deleted;
    object["split_transactions"] = plan.split_transactions;
    if (session_.json) session_.PrintJson(object);
    if (plan.added_and_deleted > 0) {
      Say(CountedWithThousands(plan.added_and_deleted, "key"),
          ": added and then deleted in this time; --only-deletions brings such keys back\n");
    }
    if (plan.same_after > 0) {
      Say(CountedWithThousands(plan.same_after, "key"),
          ": changed, but the same at the end of this time as before it\n");
    }
    PrintSplits(plan);
    if (keys + plan.added_and_deleted + plan.same_after == 0) {
      Say("Nothing was ", request.only_deletions ? "deleted" : "changed",
          " there in this time. Without --to, the command shows when the range has changed.\n",
          HintForPrefix());
    } else if (plan.writes > 0) {
      Say("The undo writes ", CountedWithThousands(plan.writes, "key"),
          plan.is_atomic ? " in one transaction.\n"
                         : ". That is too much for one transaction, so it is not atomic: readers "
                           "will see it partly done.\n");
    }
  }

  void PrintSplits(const undo::Plan& plan) {
    if (plan.split_transactions > 0) {
      Say(CountedWithThousands(plan.split_transactions, "transaction"),
          " will be reverted only in part, which can make the data inconsistent. The other changes "
          "stay, because they are outside the range",
          arguments_.only_deletions ? ", are no deletions," : "", " or were overwritten later.\n");
    }
    if (!plan.split_count_error.ok()) {
      Note("cannot count all transactions that would be reverted only in part: ",
           MessageOf(plan.split_count_error));
    }
  }

  absl::Status Apply(undo::Undo& undo, const undo::Request& request, const undo::Plan& plan) {
    backup::ClusterHistory& cluster = history_.sources().cluster;
    const std::string exact = Concat("--from ", request.after + 1, " --to ", request.until);
    if (plan.writes > 0) {
      record_ = Concat(RecordPrefix(), request.after, '/', request.until);
      absl::Status held =
          cluster.SetHold(record_, std::max(request.after, history_.horizon()), kUndoRecordTtl);
      if (absl::IsUnavailable(held) || absl::IsDeadlineExceeded(held)) return held;
      if (!held.ok()) {
        record_.clear();
        Note("cannot record this undo (", MessageOf(held), "); if it is interrupted, use ", exact);
      }
    }
    const std::string continuation = record_.empty() ? exact : "the same command";
    undo::Outcome outcome;
    absl::Status status;
    {
      const InterruptNote note(Concat("the undo is not finished; ", continuation, " continues it"));
      ProgressBar bar("undo", session_.err, session_.clock, session_.show_progress);
      status = undo.Apply(
          plan, outcome, [&](const undo::Item& item) { ShowLeftAlone(item, outcome.left_alone); },
          [&] { bar.Update(outcome.undone, 0); });
    }
    if (!status.ok()) {
      return WithMessage(
          status, Concat(MessageOf(status), "; at least ", outcome.undone, " of ", plan.writes,
                         " keys are undone, and ", continuation, " continues"));
    }
    PrintOutcome(outcome);
    if (const absl::Status ended = record_.empty() ? absl::OkStatus() : cluster.EndHold(record_);
        !ended.ok()) {
      Note("cannot end the hold ", record_, ", so use gc release: ", MessageOf(ended));
    }
    return absl::OkStatus();
  }

  void ShowLeftAlone(const undo::Item& item, uint64_t number) {
    if (session_.json) return session_.PrintJson({{"left_alone", session_.Text(item.key)}});
    if (session_.show_progress) session_.err << "\r\x1b[K";
    if (arguments_.lists_all || number <= kLeftAloneShown) {
      Say("left alone: ", session_.KeyText(item.key), '\n');
    } else if (number == kLeftAloneShown + 1) {
      Say("left alone: more keys, which --all --dry-run lists\n");
    }
  }

  void PrintOutcome(const undo::Outcome& outcome) {
    if (session_.json) {
      return session_.PrintJson({{"undone", outcome.undone},
                                 {"keys_left_alone", outcome.left_alone},
                                 {"transactions", outcome.transactions},
                                 {"is_continued", is_continued_},
                                 {"first_commit", Concat(outcome.first_commit)},
                                 {"last_commit", Concat(outcome.last_commit)}});
    }
    if (outcome.undone == 0) return Say("nothing was changed\n");
    Say("undone: ", CountedWithThousands(outcome.undone, "key"), " in ",
        CountedWithThousands(outcome.transactions, "transaction"),
        "; left alone: ", WithThousands(outcome.left_alone), "\nto undo this ",
        is_continued_ ? "part of the undo" : "undo", ": ",
        CommandFor(outcome.first_commit, outcome.last_commit), '\n',
        outcome.transactions > 1 ? "Other writes to the range may lie between these moments.\n"
                                 : "");
    if (is_continued_) {
      Say("The interrupted run has made its changes before these moments. Without --to, the "
          "command shows when.\n");
    }
  }

  Session& session_;
  const Arguments& arguments_;
  const KeySpan& range_;
  undo::RangeHistory& history_;
  const Timeline& timeline_ = history_.timeline();
  std::string record_;  // the name of the hold, or "" if there is none
  bool is_continued_ = false;
  std::array<uint64_t, undo::kFates> seen_ = {};
  std::array<std::string, undo::kFates> examples_;
};

absl::StatusOr<bool> UndoRange(Session& session, const Arguments& arguments) {
  TKV_ASSIGN_OR_RETURN(const KeySpan range, RangeToUndo(arguments));
  ClientOptions options = session.options;
  options.clock = &session.clock;
  TKV_ASSIGN_OR_RETURN(const auto cluster, backup::ClusterHistory::Open(options));
  session.deadline.BeginJob();
  const auto note = [&](const std::string& text) {
    session.out.flush();
    session.err << "tinykv-ctl: " << text << '\n';
  };
  const PrivateFiles private_files;
  TKV_ASSIGN_OR_RETURN(const auto history,
                       undo::RangeHistory::Open({*cluster, PosixFileSystem(),
                                                 WithoutLastSlashes(arguments.directory), note},
                                                {range.start, range.end}));
  UndoDialog dialog(session, arguments, range, *history);
  if (!arguments.last_moment.empty()) return dialog.Revert();
  TKV_RETURN_IF_ERROR(dialog.ShowBursts());
  return true;
}

}  // namespace

ExitCode RunUndo(Session& session, const Arguments& arguments) {
  const absl::StatusOr<bool> is_done = UndoRange(session, arguments);
  session.out.flush();
  if (!is_done.ok()) return session.Fail(is_done.status());
  if (*is_done) return ExitCode::kOk;
  session.json ? session.PrintJson({{"undone", 0}}) : void(session.out << "nothing was changed\n");
  return ExitCode::kNotFound;
}

}  // namespace tinykv::ctl
