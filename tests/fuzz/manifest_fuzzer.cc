// This fuzzer reads a manifest. If it lists no tables, the fuzzer also opens the database.
#include "common/base/check.h"
#include "common/env/memory_file_system.h"
#include "graders/sim/sim_executor.h"
#include "lsm/db.h"
#include "lsm/version/file_names.h"
#include "lsm/version/manifest.h"
#include "tests/fuzz/engine_files.h"
#include "tests/fuzz/fuzzer.h"

namespace tinykv::fuzz {
namespace {

// Opens the database twice, and checks that a write survives.
absl::Status OpenAndWrite(FileSystem& files, const lsm::ManifestState& state) {
  PutFile(files, lsm::LogPath("db", state.oldest_log_number),
          ContentOf({}, state.oldest_log_number));
  sim::SimClock clock;
  sim::SimExecutor background(clock);
  const lsm::Options options = {.file_system = &files,
                                .background = &background,
                                .zstd_level = 0,
                                .block_cache_bytes = 1 << 20};  // A larger one has more shards.
  TKV_ASSIGN_OR_RETURN(auto db, lsm::DB::Open(options, "db"));
  lsm::WriteBatch batch;
  batch.Put(0, "key", "value");
  TKV_RETURN_IF_ERROR(db->Write({}, batch));
  db.reset();
  const auto reopened = lsm::DB::Open(options, "db");
  TKV_CHECK(reopened.ok() && "the engine can open what it has written");
  const auto value = (*reopened)->Get({}, 0, "key");
  TKV_CHECK(value.ok() && *value == "value");
  return absl::OkStatus();
}

absl::Status RunManifest(const ManifestInput& input) {
  MemoryFileSystem files(kDiskBytes);
  PutFile(files, lsm::CurrentPath("db"),
          input.has_current() ? input.current() : lsm::ManifestName(1) + '\n');
  PutFile(files, lsm::ManifestPath("db", 1), ContentOf(input.manifest(), 1));
  TKV_ASSIGN_OR_RETURN(const auto state, lsm::ReadManifest(files, "db"));
  const lsm::VersionEdit snapshot = state.value().Snapshot();
  const auto decoded = lsm::VersionEdit::Decode(snapshot.Encode());
  TKV_CHECK(decoded.ok() && *decoded == snapshot && "the next manifest can start with this state");
  return snapshot.added.empty() ? OpenAndWrite(files, state.value()) : absl::OkStatus();
}

}  // namespace

Fuzzer ManifestFuzzer() { return MakeFuzzer(RunManifest); }

}  // namespace tinykv::fuzz
