#include <filesystem>

#include <nlohmann/json.hpp>

#include "clients/ctl/commands.h"
#include "clients/ctl/progress_bar.h"
#include "clients/ctl/time_text.h"
#include "common/base/limit.h"
#include "database/backup/catalog.h"
#include "database/backup/continuous_commands.h"
#include "database/backup/remote_cluster.h"
#include "database/backup/transfer.h"
#include "database/ctl/dump_check.h"
#include "database/ctl/interrupt_note.h"
#include "database/ctl/operator_commands.h"

namespace tinykv::ctl {
namespace {

// TransferRun has what a backup or a restore needs while it runs.
class TransferRun {
 public:
  TransferRun(Session& session, std::string_view label)
      : session_(session), bar_(label, session.err, session.clock, session.show_progress) {}

  // This object must outlive the result.
  absl::StatusOr<backup::Transfer> Open(uint64_t bytes_total = 0) {
    bar_.SetBytesTotal(bytes_total);
    session_.deadline.SkipLocalWork();
    ClientOptions options = session_.options;
    options.clock = &session_.clock;
    const auto note = [this](const std::string& text) { Note(text); };
    TKV_ASSIGN_OR_RETURN(cluster_, backup::OpenCluster(options, note));
    session_.deadline.BeginJob();
    backup::Transfer transfer{.cluster = *cluster_,
                              .disk = PosixFileSystem(),
                              .workers = *workers_,
                              .on_note = note,
                              .on_progress = [this](const backup::Totals& totals) {
                                MutexLock lock(mutex_);
                                bar_.Update(totals.records, totals.bytes);
                              }};
    transfer.chunk_bytes = LimitOf("bytes of a chunk of a backup", transfer.chunk_bytes, 16 << 10);
    transfer.region_bytes = LimitOf("bytes of a restored region", transfer.region_bytes, 32 << 10);
    return transfer;
  }

 private:
  void Note(const std::string& text) {
    MutexLock lock(mutex_);
    session_.err << (session_.show_progress ? "\r\x1b[K" : "") << "tinykv-ctl: " << text << '\n';
  }

  Session& session_;
  Mutex mutex_;  // guards the output
  ProgressBar bar_;
  std::unique_ptr<backup::ClusterAccess> cluster_;
  const std::unique_ptr<Executor> workers_ =
      MakeThreadExecutor({.threads = backup::kChunksInFlight, .name = "backup"});
};

absl::StatusOr<backup::Chain> OpenFolders(const std::string& folder,
                                          std::vector<std::string> moved) {
  for (std::string& other : moved) other = WithoutLastSlashes(other);
  return backup::OpenChain(PosixFileSystem(), WithoutLastSlashes(folder), moved);
}

// Returns the data that the user has named: a backup with its bases, or a moment of a continuous
// backup. The data outside of `range` may be wrong.
absl::StatusOr<backup::Chain> OpenNamedData(Session& session, const Arguments& arguments,
                                            const KeySpan& range) {
  if (IsContinuousBackup(arguments)) return OpenNamedMoment(session, arguments, range);
  TKV_ASSIGN_OR_RETURN(backup::Chain chain, OpenFolders(arguments.directory, arguments.bases));
  if (arguments.moment.empty() || arguments.moment == "latest") return chain;
  return InvalidArgument("--at: ", arguments.directory, " has only the data of ",
                         DateText(chain.front().manifest.encoding.timestamp),
                         "; backup --follow covers all moments");
}

// A backup of an earlier moment would get the raw keys of the present.
absl::Status CheckHasNoRawKeys(const Session& session) {
  ClientOptions options = session.options;
  options.clock = &session.clock;
  TKV_ASSIGN_OR_RETURN(backup::RecordSource raw_keys,
                       backup::ReadRawKeys(options, {.family = backup::kRawRecords}, std::nullopt));
  TKV_ASSIGN_OR_RETURN(const std::optional<backup::Record> first, raw_keys());
  if (!first) return absl::OkStatus();
  return FailedPrecondition(
      "--at: the cluster has raw keys, which have no past; leave out --at, or add --without "
      "raw-keys");
}

absl::StatusOr<backup::Manifest> BackUpToFolder(Session& session, const Arguments& arguments) {
  if (IsContinuousBackup(arguments)) {
    return FailedPrecondition(arguments.directory,
                              " has a continuous backup; add --follow, or choose a new folder");
  }
  backup::BackupRequest request = {WithoutLastSlashes(arguments.directory), arguments.moment};
  if (const std::vector<std::string>& bases = arguments.bases; !bases.empty()) {
    TKV_ASSIGN_OR_RETURN(request.base, OpenFolders(bases[0], {bases.begin() + 1, bases.end()}));
    std::error_code error;
    const auto folder = std::filesystem::absolute(request.folder, error);
    if (!error)
      request.base_path = std::filesystem::relative(request.base[0].folder, folder, error);
    if (error) return ErrnoStatus("resolve", request.folder, error.value());
  }
  TransferRun run(session, "backup");
  TKV_ASSIGN_OR_RETURN(const backup::Transfer transfer, run.Open());
  TKV_RETURN_IF_ERROR(CheckNoUnfinishedRestore(session));
  request.has_raw_records = !arguments.without.raw_keys;
  if (!request.moment.empty() && request.has_raw_records && transfer.cluster.has_transactions()) {
    TKV_RETURN_IF_ERROR(CheckHasNoRawKeys(session));
  }
  const PrivateFiles private_files;
  const InterruptNote note("the backup is not finished; the same command continues it");
  return backup::WriteBackup(transfer, request);
}

void NoteOtherFiles(Session& session, const backup::Chain& chain) {
  for (const backup::Backup& one : chain) {
    if (one.read) continue;
    const auto names = backup::OtherFiles(PosixFileSystem(), one);
    if (!names.ok() || names->empty()) continue;
    session.err << "tinykv-ctl: ignoring " << Counted(names->size(), "other file") << " in "
                << one.folder << ", such as " << Quote(names->front()) << '\n';
  }
}

absl::StatusOr<backup::Totals> RestoreFolder(Session& session, const Arguments& arguments) {
  auto chain = OpenNamedData(session, arguments, {});
  if (!chain.ok()) {
    const std::string text(MessageOf(chain.status()));
    return WithMessage(chain.status(),
                       Concat(text, text.contains('\n') ? "\n" : "; ", "nothing was written"));
  }
  NoteOtherFiles(session, *chain);
  for (backup::Backup& one : *chain) {
    while (arguments.without.raw_keys && one.manifest.has_raw_records()) {
      one.manifest.chunks.pop_back();
    }
  }
  TransferRun run(session, "restore");
  // The size of other restores is not known in advance.
  const bool is_whole = chain->size() == 1 && !arguments.resumes;
  TKV_ASSIGN_OR_RETURN(const backup::Transfer transfer,
                       run.Open(is_whole ? chain->front().manifest.totals().bytes : 0));
  const InterruptNote note("the restore is not finished; to continue, repeat it with --resume");
  return backup::Restore(transfer, *chain, arguments.resumes);
}

nlohmann::ordered_json JsonOfBackup(const backup::Backup& one) {
  const backup::Manifest& manifest = one.manifest;
  const backup::Totals totals = manifest.totals();
  return {{"folder", one.folder},
          {"id", manifest.id},
          {"base", manifest.base_id},
          {"has_transactions", manifest.encoding.has_transactions},
          {"timestamp", std::to_string(manifest.encoding.timestamp)},
          {"records", totals.records},
          {"deletions", totals.deletions},
          {"bytes", totals.bytes},
          {"file_bytes", manifest.file_bytes()}};
}

std::string TextOfBackup(const backup::Backup& one) {
  const backup::Manifest& manifest = one.manifest;
  const backup::Totals totals = manifest.totals();
  const bool is_full = manifest.base_id.empty();
  const auto counted = [](uint64_t count, const char* noun) {
    return Concat(WithThousands(count), ' ', noun, count == 1 ? ", " : "s, ");
  };
  return Concat(one.folder, ": ", is_full ? "full" : "incremental", " backup ", manifest.id, " of ",
                backup::KindText(manifest.encoding.has_transactions), " at ",
                DateText(manifest.encoding.timestamp), ", ", counted(totals.records, "record"),
                is_full ? "" : counted(totals.deletions, "deletion"),
                BytesText(static_cast<double>(manifest.file_bytes())), '\n');
}

// Explains how the result of `backup NAME` is restored, if the cluster cannot start from it.
void ExplainRegionCopy(Session& session, const Arguments& arguments, bool is_made) {
  if (!is_made) {
    const auto cluster = ReadClusterStatus(session.options);
    if (!cluster.ok() || cluster->regions.size() <= 1) return;
    session.err << "tinykv-ctl: backup --to FOLDER backs up any number of regions\n";
    return;
  }
  const bool is_of_scheduler = !arguments.find_stores(session).empty();
  if (is_of_scheduler ||
      !AskScheduler(session, &SchedulerRpcs::GetAllStores, schedulerpb::GetAllStoresRequest())
           .ok()) {
    return;
  }
  session.err
      << "tinykv-ctl: only a store without --cluster.scheduler can start from this copy, "
         "with --cluster.restore; docs/operate/backup.md has the detour from there into a cluster. "
         "A backup from backup --to FOLDER needs no detour\n";
}

}  // namespace

ExitCode RunAnyBackup(Session& session, const Arguments& arguments) {
  if (arguments.directory.empty()) {
    const ExitCode code = RunBackup(session, arguments);
    session.deadline.RunFor(std::chrono::seconds(1),
                            [&] { ExplainRegionCopy(session, arguments, code == ExitCode::kOk); });
    return code;
  }
  const Duration start = session.clock.Now();
  const auto manifest = BackUpToFolder(session, arguments);
  if (!manifest.ok()) return session.Fail(manifest.status());
  const backup::Backup made = {WithoutLastSlashes(arguments.directory), *manifest};
  if (session.json) {
    nlohmann::ordered_json object = JsonOfBackup(made);
    object["seconds"] = std::chrono::duration<double>(session.clock.Now() - start).count();
    session.PrintJson(object);
    return ExitCode::kOk;
  }
  session.out << TextOfBackup(made);
  if (!manifest->encoding.has_transactions) {
    session.err << "raw keys have no versions, so writes during the backup may be in it or not\n";
  } else if (manifest->has_raw_records()) {
    session.err << "the backup also has raw keys; they have no versions, so it has the values that "
                   "they had while it ran\n";
  }
  return ExitCode::kOk;
}

ExitCode RunRestore(Session& session, const Arguments& arguments) {
  const Duration start = session.clock.Now();
  const auto totals = RestoreFolder(session, arguments);
  if (!totals.ok()) return session.Fail(totals.status());
  const double seconds = std::chrono::duration<double>(session.clock.Now() - start).count();
  if (session.json) {
    session.PrintJson(
        {{"records", totals->records}, {"bytes", totals->bytes}, {"seconds", seconds}});
  } else {
    session.out << TransferText("restored", totals->records, totals->bytes, seconds);
  }
  return ExitCode::kOk;
}

ExitCode RunDumpOfBackup(Session& session, const Arguments& arguments) {
  backup::Chain chain;
  const auto scan = [&](const KeySpan& range) -> absl::StatusOr<KeyAccess::PageSource> {
    TKV_ASSIGN_OR_RETURN(chain, OpenNamedData(session, arguments, range));
    if (!chain.front().manifest.encoding.has_transactions) {
      return FailedPrecondition(arguments.directory, " has raw keys, which only restore reads");
    }
    const auto read = [&](const backup::Position& start, const backup::Position&) {
      return absl::StatusOr<backup::RecordSource>(
          backup::ReadChain(PosixFileSystem(), chain, start));
    };
    TKV_RETURN_IF_ERROR(CheckDumpIsComplete(arguments, range, /*has_transactions=*/true, read));
    backup::RecordSource records =
        [all = backup::ReadChain(PosixFileSystem(), chain, {.key = range.start}),
         end = range.end.empty() ? backup::Position{.family = backup::kRawRecords}
                                 : backup::Position{.key = range.end}]() mutable {
          auto record = all();
          if (record.ok() && *record && (*record)->position >= end) record->reset();
          return record;
        };
    return [batches = backup::InBatches(
                std::move(records), 1 << 20)]() mutable -> absl::StatusOr<std::vector<KeyValue>> {
      TKV_ASSIGN_OR_RETURN(backup::Records batch, batches());
      std::vector<KeyValue> page;
      for (backup::Record& record : batch) {
        page.push_back({std::move(record.position.key), std::move(record.value)});
      }
      return page;
    };
  };
  return DumpPages(session, arguments, scan, /*left_out=*/"");
}

ExitCode RunVerifyBackup(Session& session, const Arguments& arguments) {
  if (IsContinuousBackup(arguments)) return RunVerifyContinuous(session, arguments);
  const auto chain = OpenFolders(arguments.directory, arguments.bases);
  if (!chain.ok() && !absl::IsDataLoss(chain.status())) return session.Fail(chain.status());
  std::vector<absl::Status> problems = {chain.status()};
  if (chain.ok()) {
    for (const backup::Backup& one : *chain) {
      session.json ? session.PrintJson(JsonOfBackup(one)) : void(session.out << TextOfBackup(one));
    }
    NoteOtherFiles(session, *chain);
    problems = backup::FindDamage(PosixFileSystem(), *chain, backup::Depth::kRecords);
  }
  return ReportProblems(session, problems, "the backup cannot be restored");
}

ExitCode ReportProblems(Session& session, const std::vector<absl::Status>& problems,
                        std::string_view consequence) {
  for (const absl::Status& problem : problems) {
    const std::string text(MessageOf(problem));
    session.json ? session.PrintJson({{"problem", text}}) : void(session.out << text << '\n');
  }
  if (session.json) {
    session.PrintJson({{"ok", problems.empty()}});
  } else {
    session.out << (problems.empty() ? "ok" : consequence) << '\n';
  }
  return problems.empty() ? ExitCode::kOk : ExitCode::kNotFound;
}

}  // namespace tinykv::ctl
