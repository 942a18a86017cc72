#include "benchmarks/lsm/peer_engine.h"

namespace tinykv::bench {
namespace {

class PeerCursor final : public Cursor {
 public:
  PeerCursor(const PeerApi& api, void* iterator) : api_(api), iterator_(iterator) {}
  ~PeerCursor() override { api_.iter_destroy(iterator_); }

  PeerCursor(const PeerCursor&) = delete;
  PeerCursor& operator=(const PeerCursor&) = delete;

  bool Valid() override { return api_.iter_valid(iterator_) != 0; }
  void SeekToFirst() override { api_.iter_seek_to_first(iterator_); }
  void SeekToLast() override { api_.iter_seek_to_last(iterator_); }
  void Seek(std::string_view key) override { api_.iter_seek(iterator_, key.data(), key.size()); }
  void Next() override { api_.iter_next(iterator_); }
  void Prev() override { api_.iter_prev(iterator_); }
  size_t RecordBytes() override {
    size_t key_bytes = 0;
    size_t value_bytes = 0;
    api_.iter_key(iterator_, &key_bytes);
    api_.iter_value(iterator_, &value_bytes);
    return key_bytes + value_bytes;
  }

 private:
  const PeerApi& api_;
  void* const iterator_;
};

}  // namespace

PeerEngine::PeerEngine(const std::string& library, const std::string& prefix)
    : library_(library, prefix), read_options_(library_.Call<void*>("readoptions_create")) {}

PeerEngine::~PeerEngine() { library_.Call<void>("readoptions_destroy", read_options_); }

std::unique_ptr<Cursor> PeerEngine::NewCursor() {
  return std::make_unique<PeerCursor>(api_, api_.create_iterator(db_, read_options_));
}

bool PeerEngine::GetAtNewSnapshot(std::string_view key) {
  // With the C++ API, the options would be on the stack. So do not measure their creation.
  thread_local void* const options = library_.Call<void*>("readoptions_create");
  void* const snapshot = api_.create_snapshot(db_);
  api_.readoptions_set_snapshot(options, snapshot);
  const bool found = Find(options, key);
  api_.release_snapshot(db_, snapshot);
  return found;
}

PeerWriter::PeerWriter(const PeerApi& api, void* db)
    : api_(api),
      batch_(api.library.Call<void*>("writebatch_create")),
      db_(db),
      unsynced_(api.library.Call<void*>("writeoptions_create")),
      synced_(api.library.Call<void*>("writeoptions_create")) {
  api.library.Call<void>("writeoptions_set_sync", synced_, static_cast<unsigned char>(true));
}

PeerWriter::~PeerWriter() {
  api_.library.Call<void>("writebatch_destroy", batch_);
  api_.library.Call<void>("writeoptions_destroy", unsynced_);
  api_.library.Call<void>("writeoptions_destroy", synced_);
}

void PeerWriter::Commit(bool sync) {
  api_.write(db_, sync ? synced_ : unsynced_, batch_, PeerError().out());
  api_.writebatch_clear(batch_);
}

}  // namespace tinykv::bench
