// Engine is a storage engine under test: ours, RocksDB or LevelDB.
//
// Each engine runs in a process of its own. So a call that fails prints the error and ends this
// process, and no method returns a status.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace tinykv::bench {

// All engines have these settings.
inline constexpr size_t kBlockCacheBytes = 64 << 20;
inline constexpr size_t kBlockBytes = 16 << 10;
inline constexpr size_t kMemtableBytes = 64 << 20;
inline constexpr int kBloomBitsPerKey = 10;

// Writer collects writes in a batch, and applies them together. Thread-safety: none.
class Writer {
 public:
  virtual ~Writer() = default;
  virtual void Put(size_t column_family, std::string_view key, std::string_view value) = 0;
  virtual void Delete(size_t column_family, std::string_view key) = 0;
  // Deletes the records [begin, end) of the first column family. LevelDB has no range deletes, so
  // it deletes them one by one.
  virtual void DeleteRecords(uint64_t begin, uint64_t end) = 0;
  virtual void Commit(bool sync) = 0;
};

// Cursor moves over the records of the first column family. Thread-safety: none.
class Cursor {
 public:
  virtual ~Cursor() = default;
  virtual bool Valid() = 0;
  virtual void SeekToFirst() = 0;
  virtual void SeekToLast() = 0;
  virtual void Seek(std::string_view key) = 0;
  virtual void Next() = 0;
  virtual void Prev() = 0;
  // Reads the key and the value, and returns the size of both.
  virtual size_t RecordBytes() = 0;
};

// Thread-safety: safe.
class Engine {
 public:
  virtual ~Engine() = default;
  virtual std::unique_ptr<Writer> NewWriter() = 0;
  virtual std::unique_ptr<Cursor> NewCursor() = 0;
  // Reads from the first column family. Returns whether the key exists.
  virtual bool Get(std::string_view key) = 0;
  // Does the same at a new snapshot, as a server does for each request.
  virtual bool GetAtNewSnapshot(std::string_view key) = 0;
  // Writes the first column family's memtable to a table.
  virtual void Flush() = 0;
  virtual void CompactAll() = 0;
};

// Subject names an engine.
struct Subject {
  std::string name;     // "tinykv", "rocksdb" or "leveldb"
  std::string library;  // the file of the shared library; empty for ours
  std::string build;    // the version, and who has built it
};

// Opens the database in `folder`, or creates it.
std::unique_ptr<Engine> OpenEngine(const Subject& subject, const std::string& folder,
                                   size_t column_families);
// OpenEngine() calls one of these functions. `library` is the file of the shared library.
std::unique_ptr<Engine> OpenTinyKv(const std::string& folder, size_t column_families);
std::unique_ptr<Engine> OpenRocksDb(const std::string& library, const std::string& folder,
                                    size_t column_families);
std::unique_ptr<Engine> OpenLevelDb(const std::string& library, const std::string& folder);

// Ends the process with a message.
[[noreturn]] void Fail(const std::string& message);
// Does the same if `status` is not OK.
void FailOnError(const absl::Status& status);

}  // namespace tinykv::bench
