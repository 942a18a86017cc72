// SkipList is a sorted list of internal keys and their values, stored in an arena (Pugh, 1990).
//
// Every node is in the list of level 0. With probability 1/4, it is also in the list of the next
// level, and so on. A search starts at the highest level, where steps are long, and descends.
//
// Invariants:
//   1. After a node has been linked, its key and value never change, and it is never unlinked.
//   2. A node is complete before it is linked with a release store, level 0 first. A reader that
//      finds it with an acquire load sees all of it. At any time, a reader that follows the links
//      of a level finds all nodes of this level, in order.
// Therefore, readers need no lock.
//
// Thread-safety: one writer at a time, and any number of concurrent readers.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "common/base/random.h"
#include "common/base/sync_point.h"
#include "lsm/format/internal_key.h"
#include "lsm/memtable/arena.h"

namespace tinykv::lsm {

class SkipList {
 private:
  struct Node;

 public:
  // `arena` must outlive the list. While Insert() runs, no other thread may allocate from `arena`.
  explicit SkipList(Arena& arena);

  SkipList(const SkipList&) = delete;
  SkipList& operator=(const SkipList&) = delete;

  struct Entry {
    ParsedInternalKey key;
    std::string_view value;
  };
  // Inserts copies of the entries, in any order. This can be faster than inserting single entries:
  // several searches may wait for memory at the same time, and an entry needs no search if it
  // belongs directly after an earlier one.
  // REQUIRES: the keys are unique and not in the list yet.
  void Insert(std::span<const Entry> entries);
  void Insert(const ParsedInternalKey& key, std::string_view value) {
    const Entry entry{key, value};
    Insert({&entry, 1});
  }

  bool empty() const;

  // Cursor is a position in the list. It also sees entries that are inserted while it moves.
  //
  // Thread-safety: none.
  class Cursor {
   public:
    explicit Cursor(const SkipList& list) : list_(&list) {}

    bool Valid() const { return node_ != nullptr; }

    void SeekToFirst();
    void SeekToLast();
    // Moves to the first entry at or after `internal_key`.
    void Seek(std::string_view internal_key);
    // Moves to the last entry at or before `internal_key`.
    void SeekForPrev(std::string_view internal_key);

    // REQUIRES for the next four methods: Valid(). Returned views are valid as long as the arena.
    void Next();
    void Prev();  // O(log n), because nodes have no backward links
    std::string_view key() const;
    std::string_view value() const;

   private:
    const SkipList* list_;
    const Node* node_ = nullptr;
  };

 private:
  static constexpr int kMaxHeight = 12;      // 4^12 entries are more than a memtable usually has
  static constexpr size_t kSearchesMax = 8;  // that run at the same time
  static constexpr size_t kRunsMax = 1024;   // whose ends are remembered

  struct Search;
  // A Place has, for each level, a node that comes before a certain key.
  using Place = std::array<Node*, kMaxHeight>;

  Node* NewNode(int height, const ParsedInternalKey& key, std::string_view value);
  int RandomHeight();
  // Links the next entries of `search` while they need no search. Then starts the search for the
  // following entry. Returns false if no entry is left.
  bool Continue(Search& search);
  // Returns whether the target of `search` belongs directly after the end of a run. If so, moves
  // `search` to this place.
  bool FindRun(Search& search) const;
  // Remembers the target of `search` if it is the last one of its run. REQUIRES: it is linked.
  void NoteRun(const Search& search);
  // Links `node`. `previous` has an earlier node for each level. On the levels of `node`, this
  // function replaces it by `node`.
  void Link(Node* node, Place& previous);
  // Returns the first node at or after `internal_key`, or null.
  const Node* FirstAtOrAfter(std::string_view internal_key) const;
  // Returns the last node before `internal_key`, or the head.
  const Node* LastBefore(std::string_view internal_key) const;

  Arena& arena_;
  Node* const head_;            // precedes all entries and has no key
  Atomic<int> max_height_ = 1;  // of all entries; a stale value only slows reads down
  Random random_{0x5ee0};       // fixed seed, so that equal writes create equal lists
  // A run is a sequence of neighbouring keys that differ only in their last bytes, such as a Raft
  // log. This map finds the end of a run by the other bytes, which are in the arena. So a store can
  // append to many logs without a search for each.
  absl::flat_hash_map<std::string_view, Place> run_ends_;
};

}  // namespace tinykv::lsm
