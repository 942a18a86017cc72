#include <vector>

#include "benchmarks/lsm/peer_engine.h"
#include "benchmarks/lsm/records.h"
#include "common/base/strings.h"

namespace tinykv::bench {
namespace {

// Returns the settings in RocksDB's own notation.
std::string RocksDbSettings(size_t column_families) {
  return Concat(
      "create_if_missing=true;compression=kZSTD;compression_opts={level=1};",
      // In our engine, all column families share one memtable.
      "max_write_buffer_number=3;write_buffer_size=", kMemtableBytes / column_families, ";",
      // RocksDB's tuning guide recommends these.
      "level_compaction_dynamic_level_bytes=true;max_background_jobs=2;bytes_per_sync=1048576;",
      "compaction_pri=kMinOverlappingRatio;recycle_log_file_num=4;",
      "block_based_table_factory={block_size=", kBlockBytes, ";block_cache=", kBlockCacheBytes,
      ";filter_policy=bloomfilter:", kBloomBitsPerKey, ":false;",
      // The other engines keep indexes and filters outside of the cache, too.
      "cache_index_and_filter_blocks=false}");
}

class RocksDbWriter final : public PeerWriter {
 public:
  RocksDbWriter(const PeerApi& api, void* db, const std::vector<void*>& column_families)
      : PeerWriter(api, db), column_families_(column_families) {}

  void Put(size_t column_family, std::string_view key, std::string_view value) override {
    put_(batch_, column_families_[column_family], key.data(), key.size(), value.data(),
         value.size());
  }
  void Delete(size_t column_family, std::string_view key) override {
    delete_(batch_, column_families_[column_family], key.data(), key.size());
  }
  void DeleteRecords(uint64_t begin, uint64_t end) override {
    const Key first(begin);
    const Key last(end);
    delete_range_(batch_, first.view().data(), kKeyBytes, last.view().data(), kKeyBytes);
  }

 private:
  const std::vector<void*>& column_families_;
  void (*const put_)(void* batch, void* column_family, const char* key, size_t key_bytes,
                     const char* value, size_t value_bytes) = api_.library["writebatch_put_cf"];
  void (*const delete_)(void* batch, void* column_family, const char* key,
                        size_t key_bytes) = api_.library["writebatch_delete_cf"];
  void (*const delete_range_)(void* batch, const char* begin, size_t begin_bytes, const char* end,
                              size_t end_bytes) = api_.library["writebatch_delete_range"];
};

class RocksDbEngine final : public PeerEngine {
 public:
  RocksDbEngine(const std::string& library, const std::string& folder, size_t column_families)
      : PeerEngine(library, "rocksdb_") {
    void* const defaults = library_.Call<void*>("options_create");
    void* const options = library_.Call<void*>("options_create");
    const std::string settings = RocksDbSettings(column_families);
    library_.Call<void>("get_options_from_string", defaults, settings.c_str(), options,
                        PeerError().out());
    db_ = library_.Call<void*>("open", options, folder.c_str(), PeerError().out());
    column_families_ = {library_.Call<void*>("get_default_column_family_handle", db_)};
    for (size_t i = 1; i < column_families; ++i) {
      column_families_.push_back(library_.Call<void*>("create_column_family", db_, options,
                                                      Concat("cf", i).c_str(), PeerError().out()));
    }
    library_.Call<void>("options_destroy", defaults);
    library_.Call<void>("options_destroy", options);
  }
  ~RocksDbEngine() override {
    for (void* handle : column_families_) {
      library_.Call<void>("column_family_handle_destroy", handle);
    }
    library_.Call<void>("close", db_);
  }

  RocksDbEngine(const RocksDbEngine&) = delete;
  RocksDbEngine& operator=(const RocksDbEngine&) = delete;

  std::unique_ptr<Writer> NewWriter() override {
    return std::make_unique<RocksDbWriter>(api_, db_, column_families_);
  }
  void Flush() override {
    void* const options = library_.Call<void*>("flushoptions_create");
    library_.Call<void>("flush", db_, options, PeerError().out());
    library_.Call<void>("flushoptions_destroy", options);
  }
  void CompactAll() override {
    constexpr int kForceOptimized = 3;  // also rewrites the tables of the last level, but once
    const char* const no_key = nullptr;
    void* const options = library_.Call<void*>("compactoptions_create");
    library_.Call<void>("compactoptions_set_bottommost_level_compaction", options,
                        static_cast<unsigned char>(kForceOptimized));
    library_.Call<void>("compact_range_opt", db_, options, no_key, size_t{0}, no_key, size_t{0});
    library_.Call<void>("compactoptions_destroy", options);
  }

 private:
  bool Find(void* read_options, std::string_view key) override {
    void* const value = get_pinned_(db_, read_options, key.data(), key.size(), PeerError().out());
    if (value == nullptr) return false;
    pinnableslice_destroy_(value);
    return true;
  }

  std::vector<void*> column_families_;
  void* (*const get_pinned_)(void* db, void* options, const char* key, size_t key_bytes,
                             char** error) = library_["get_pinned"];
  void (*const pinnableslice_destroy_)(void* value) = library_["pinnableslice_destroy"];
};

}  // namespace

std::unique_ptr<Engine> OpenRocksDb(const std::string& library, const std::string& folder,
                                    size_t column_families) {
  return std::make_unique<RocksDbEngine>(library, folder, column_families);
}

}  // namespace tinykv::bench
