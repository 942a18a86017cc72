// PeerEngine contains what LevelDB and RocksDB have in common. Subclasses add the rest.
#pragma once

#include <memory>
#include <string>

#include "benchmarks/lsm/engine.h"
#include "benchmarks/lsm/peer_library.h"

namespace tinykv::bench {

// PeerApi contains the functions that are called so often that their addresses must be known.
struct PeerApi {
  const PeerLibrary& library;

  void (*write)(void* db, void* options, void* batch, char** error) = library["write"];
  void (*writebatch_clear)(void* batch) = library["writebatch_clear"];

  void* (*create_iterator)(void* db, void* options) = library["create_iterator"];
  void (*iter_destroy)(void* iterator) = library["iter_destroy"];
  unsigned char (*iter_valid)(void* iterator) = library["iter_valid"];
  void (*iter_seek_to_first)(void* iterator) = library["iter_seek_to_first"];
  void (*iter_seek_to_last)(void* iterator) = library["iter_seek_to_last"];
  void (*iter_seek)(void* iterator, const char* key, size_t bytes) = library["iter_seek"];
  void (*iter_next)(void* iterator) = library["iter_next"];
  void (*iter_prev)(void* iterator) = library["iter_prev"];
  const char* (*iter_key)(void* iterator, size_t* bytes) = library["iter_key"];
  const char* (*iter_value)(void* iterator, size_t* bytes) = library["iter_value"];

  void* (*create_snapshot)(void* db) = library["create_snapshot"];
  void (*release_snapshot)(void* db, void* snapshot) = library["release_snapshot"];
  void (*readoptions_set_snapshot)(void* options,
                                   void* snapshot) = library["readoptions_set_snapshot"];
};

class PeerEngine : public Engine {
 public:
  ~PeerEngine() override;

  std::unique_ptr<Cursor> NewCursor() final;
  bool Get(std::string_view key) final { return Find(read_options_, key); }
  bool GetAtNewSnapshot(std::string_view key) final;

 protected:
  // The subclass must open the database, and close it in its destructor.
  PeerEngine(const std::string& library, const std::string& prefix);

  virtual bool Find(void* read_options, std::string_view key) = 0;

  const PeerLibrary library_;
  const PeerApi api_{library_};
  void* db_ = nullptr;

 private:
  void* const read_options_;
};

// PeerWriter owns a batch. Subclasses add writes to it.
class PeerWriter : public Writer {
 public:
  ~PeerWriter() override;
  void Commit(bool sync) final;

 protected:
  PeerWriter(const PeerApi& api, void* db);

  const PeerApi& api_;
  void* const batch_;

 private:
  void* const db_;
  void* const unsynced_;
  void* const synced_;
};

}  // namespace tinykv::bench
