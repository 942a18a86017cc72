#include "graders/track-engine/watched_list.h"

#include <vector>

#include "lsm/memtable/skip_list.h"

namespace tinykv::lsm::track {
namespace {

class ListWithCursor final : public WatchedList {
 public:
  explicit ListWithCursor(Arena& arena) : list_(arena) {}

  void Insert(std::span<const std::string> user_keys) override {
    std::vector<SkipList::Entry> entries;
    for (const std::string& key : user_keys) entries.push_back({{key, 1}, key});
    list_.Insert(entries);
  }

  Position Move(ListMove move, std::string_view internal_key) override {
    if (move == ListMove::kSeek) cursor_.Seek(internal_key);
    if (move == ListMove::kSeekForPrev) cursor_.SeekForPrev(internal_key);
    if (move == ListMove::kSeekToFirst) cursor_.SeekToFirst();
    if (move == ListMove::kSeekToLast) cursor_.SeekToLast();
    if (move == ListMove::kNext) cursor_.Next();
    if (move == ListMove::kPrev) cursor_.Prev();
    if (!cursor_.Valid()) return {};
    return {.is_valid = true, .internal_key = cursor_.key(), .value = cursor_.value()};
  }

 private:
  SkipList list_;
  SkipList::Cursor cursor_{list_};
};

}  // namespace

std::unique_ptr<WatchedList> NewWatchedList(Arena& arena) {
  return std::make_unique<ListWithCursor>(arena);
}

}  // namespace tinykv::lsm::track
