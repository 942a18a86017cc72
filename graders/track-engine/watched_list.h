// A WatchedList uses a second copy of the skip list, in which each call of a function is a sync
// point (turns.h). This includes the inline functions of std::atomic, so it works for any design.
//
// Thread-safety: one thread may insert while another one moves.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lsm/memtable/arena.h"

namespace tinykv::lsm::track {

enum class ListMove { kSeek, kSeekForPrev, kSeekToFirst, kSeekToLast, kNext, kPrev };

class WatchedList {
 public:
  struct Position {
    bool is_valid = false;
    std::string_view internal_key = {};
    std::string_view value = {};
  };

  virtual ~WatchedList() = default;

  // Inserts these keys with one call. Each has the sequence number 1, and itself as its value.
  virtual void Insert(std::span<const std::string> user_keys) = 0;
  // Moves the only cursor. Only the first two kinds of moves use `internal_key`.
  virtual Position Move(ListMove move, std::string_view internal_key) = 0;
};

// The copy is a shared library that exports nothing else. `arena` must outlive the list.
[[gnu::visibility("default")]] std::unique_ptr<WatchedList> NewWatchedList(Arena& arena);

}  // namespace tinykv::lsm::track
