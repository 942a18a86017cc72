// This file replaces OnSavedSeek(), and so compares each answer of SeekSaver with the engine's.
#include "common/base/check.h"
#include "database/txn/large_data/seek_saver.h"
#include "stage4-txn/mvcc/version_cursor.h"
#include "tests/simulation/watches/running_stores.h"

namespace tinykv::txn {
namespace {

// A read can be served after its term has ended, and then sees the records of a later leader. It
// may miss these, because they are later than the read, and a write with the old term is refused.
bool HasLeftTermOf(const kvrpcpb::Context& reader) {
  for (const simulation::RunningStore* running : simulation::RunningStores::Get().All()) {
    if (&running->process != &simulation::Process::Current()) continue;
    const auto view = running->store->views().Find(reader.region_id());
    return view == nullptr || view->term > reader.term();
  }
  return false;
}

}  // namespace

void OnSavedSeek(StorageReader& engine, const std::string& key, uint64_t start) {
  const VersionCursor newest(engine, key, UINT64_MAX);
  if (!newest.Valid() || newest.timestamp() < start) return;
  TKV_CHECK(HasLeftTermOf(engine.context()) && "a saved seek hides a conflict");
}

}  // namespace tinykv::txn
