// ChangeBacklog takes changes in the order of their keys, and returns them in the order of their
// commits.
//
// Whenever its memory is full, it appends the content to a temporary file, as a run that is sorted
// by timestamps. Reading merges the runs. If the file cannot grow, the backlog drops the latest
// commits instead, and the caller must fetch them again.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <cstdio>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/client/txn/change_stream.h"

namespace tinykv {

class ChangeBacklog {
 public:
  ChangeBacklog(uint64_t until, const WatchOptions& options)
      : until_(until),
        memory_bytes_max_(options.batch_bytes_max),
        file_bytes_left_(options.disk_bytes_max) {}

  // The backlog keeps the changes up to this timestamp. Add() may lower it.
  uint64_t until() const { return until_; }

  // REQUIRES: Take() has not been called.
  void Add(Change change);

  // Removes the earliest commits, about as many as fit into the memory.
  // Errors: kDataLoss if the file cannot be read. The backlog is useless then.
  absl::StatusOr<std::vector<Change>> Take();

  // Take() has returned all changes up to this timestamp. It is until() if none is left.
  uint64_t taken_until() const;

 private:
  // In the file, a Header precedes the key and the value of each change. An empty one ends a run.
  struct Header {
    uint64_t timestamp = UINT64_MAX;
    uint64_t key_bytes = 0;
    uint64_t value_bytes = 0;
    uint64_t has_value = 0;
  };
  struct CloseFile {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };

  // Creates the file. Without one, no space is left.
  void OpenFile();
  // Moves the memory to the file. If that fails, the memory stays, and no space is left.
  void WriteRun();
  // Reads the earliest change of the file.
  absl::StatusOr<Change> ReadHead();

  uint64_t until_;
  const size_t memory_bytes_max_;
  size_t memory_bytes_ = 0;
  std::map<uint64_t, std::vector<Change>> commits_;  // in memory, by timestamp

  uint64_t file_bytes_left_;
  uint64_t file_bytes_ = 0;
  std::unique_ptr<std::FILE, CloseFile> file_;  // null before the first run
  // These are the next changes of the runs, by timestamp and offset of the key. Earlier runs have
  // smaller keys, so this order is also that of the keys within a commit.
  std::map<std::pair<uint64_t, uint64_t>, Header> heads_;
};

}  // namespace tinykv
