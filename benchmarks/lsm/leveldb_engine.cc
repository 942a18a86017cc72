#include "benchmarks/lsm/peer_engine.h"
#include "benchmarks/lsm/records.h"
#include "common/base/check.h"

namespace tinykv::bench {
namespace {

class LevelDbWriter final : public PeerWriter {
 public:
  LevelDbWriter(const PeerApi& api, void* db) : PeerWriter(api, db) {}

  void Put(size_t column_family, std::string_view key, std::string_view value) override {
    TKV_CHECK(column_family == 0 && "LevelDB has no column families");
    put_(batch_, key.data(), key.size(), value.data(), value.size());
  }
  void Delete(size_t column_family, std::string_view key) override {
    TKV_CHECK(column_family == 0 && "LevelDB has no column families");
    delete_(batch_, key.data(), key.size());
  }
  void DeleteRecords(uint64_t begin, uint64_t end) override {
    for (uint64_t record = begin; record < end; ++record) Delete(0, Key(record).view());
  }

 private:
  void (*const put_)(void* batch, const char* key, size_t key_bytes, const char* value,
                     size_t value_bytes) = api_.library["writebatch_put"];
  void (*const delete_)(void* batch, const char* key,
                        size_t key_bytes) = api_.library["writebatch_delete"];
};

class LevelDbEngine final : public PeerEngine {
 public:
  LevelDbEngine(const std::string& library, const std::string& folder)
      : PeerEngine(library, "leveldb_"),
        cache_(library_.Call<void*>("cache_create_lru", kBlockCacheBytes)),
        filter_(library_.Call<void*>("filterpolicy_create_bloom", kBloomBitsPerKey)) {
    constexpr int kSnappy = 1;  // LevelDB does not support zstd.
    void* const options = library_.Call<void*>("options_create");
    library_.Call<void>("options_set_create_if_missing", options, static_cast<unsigned char>(true));
    library_.Call<void>("options_set_cache", options, cache_);
    library_.Call<void>("options_set_filter_policy", options, filter_);
    library_.Call<void>("options_set_block_size", options, kBlockBytes);
    library_.Call<void>("options_set_write_buffer_size", options, kMemtableBytes);
    library_.Call<void>("options_set_max_file_size", options, size_t{32 << 20});
    library_.Call<void>("options_set_compression", options, kSnappy);
    db_ = library_.Call<void*>("open", options, folder.c_str(), PeerError().out());
    library_.Call<void>("options_destroy", options);
  }
  ~LevelDbEngine() override {
    library_.Call<void>("close", db_);
    library_.Call<void>("cache_destroy", cache_);
    library_.Call<void>("filterpolicy_destroy", filter_);
  }

  LevelDbEngine(const LevelDbEngine&) = delete;
  LevelDbEngine& operator=(const LevelDbEngine&) = delete;

  std::unique_ptr<Writer> NewWriter() override {
    return std::make_unique<LevelDbWriter>(api_, db_);
  }
  // Compacts a range without keys, which writes only the memtable.
  void Flush() override { Compact("~", "~~"); }
  void CompactAll() override { Compact({}, {}); }

 private:
  bool Find(void* read_options, std::string_view key) override {
    size_t value_bytes = 0;
    char* const value =
        get_(db_, read_options, key.data(), key.size(), &value_bytes, PeerError().out());
    if (value == nullptr) return false;
    free_(value);
    return true;
  }
  void Compact(std::string_view begin, std::string_view end) {
    library_.Call<void>("compact_range", db_, begin.data(), begin.size(), end.data(), end.size());
  }

  void* const cache_;
  void* const filter_;
  char* (*const get_)(void* db, void* options, const char* key, size_t key_bytes,
                      size_t* value_bytes, char** error) = library_["get"];
  void (*const free_)(void* value) = library_["free"];
};

}  // namespace

std::unique_ptr<Engine> OpenLevelDb(const std::string& library, const std::string& folder) {
  return std::make_unique<LevelDbEngine>(library, folder);
}

}  // namespace tinykv::bench
