#include "graders/track-engine/list_threads.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "graders/track-engine/script.h"
#include "graders/track-engine/turns.h"
#include "graders/track-engine/watched_list.h"
#include "lsm/format/internal_key.h"

namespace tinykv::lsm::track {
namespace {

// In a small list, each move passes near the entry that is being inserted.
constexpr int kListsForSeed = 20;
constexpr uint64_t kListKeysMax = 40;
constexpr size_t kShownSteps = 12;

constexpr std::array<const char*, 6> kMoveNames = {"Seek",       "SeekForPrev", "SeekToFirst",
                                                   "SeekToLast", "Next",        "Prev"};

std::string ListKey(uint64_t number) { return Concat('k', 10 + number); }

// A Search is what a move must do: find the first key of a range, or the last one.
struct Search {
  bool is_forward = true;
  std::optional<std::string> from = {};
  bool includes_from = true;

  bool Precedes(const std::string& a, const std::string& b) const {
    return is_forward ? a < b : b < a;
  }
  bool Covers(const std::string& key) const {
    return !from || Precedes(*from, key) || (includes_from && key == *from);
  }
};

// Only one thread runs at a time, and only the list is interrupted. So the members need no lock.
class ListRace {
 public:
  explicit ListRace(uint64_t seed) : random_(seed), turns_(random_.Next()) {
    const uint64_t count = random_.Between(4, kListKeysMax);
    for (uint64_t number = 0; number < count; ++number) keys_.push_back(ListKey(number));
    if (!random_.OneIn(4)) random_.Shuffle(keys_);
  }

  Result Run() {
    // If the list initializes a static variable in some call, no other thread may wait for that.
    InsertNext();
    for (size_t move = 0; move < kMoveNames.size(); ++move) {
      TKV_RETURN_IF_FOUND(CheckMove(ListMove::kSeekToFirst, ""));
      TKV_RETURN_IF_FOUND(CheckMove(static_cast<ListMove>(move), keys_[0]));
    }
    turns_.Run([this] { Repeat([this] { return MoveAtRandom(); }); },
               [this] { Repeat([this] { return InsertNext(); }); });
    if (found_ || !turns_.has_waited_for_lock()) return found_;
    return Wrong("the reader and the writer have waited for the same lock; readers need no lock");
  }

 private:
  void Repeat(absl::FunctionRef<Result()> step) {
    while (!found_ && inserted_.size() < keys_.size()) {
      Result found = tinykv::grading::Guarded(step);
      if (!found_) found_ = std::move(found);
    }
  }

  Result InsertNext() {
    const size_t first = begun_;
    begun_ = std::min(keys_.size(), first + (random_.OneIn(4) ? random_.Between(2, 4) : 1));
    const auto batch = std::span(keys_).subspan(first, begun_ - first);
    std::string call = "writer: Insert() of";
    for (const std::string& key : batch) call += " " + key;
    steps_.push_back(call + " begins");
    list_->Insert(batch);
    inserted_.insert(batch.begin(), batch.end());
    steps_.push_back(call + " ends");
    return {};
  }

  Result MoveAtRandom() {
    const auto move = static_cast<ListMove>(random_.Uniform(at_ ? kMoveNames.size() : 4));
    return CheckMove(move, ListKey(random_.Uniform(keys_.size())));
  }

  Search SearchOf(ListMove move, const std::string& target) const {
    if (move == ListMove::kSeek) return {.from = target};
    if (move == ListMove::kSeekForPrev) return {.is_forward = false, .from = target};
    if (move == ListMove::kSeekToFirst) return {};
    if (move == ListMove::kSeekToLast) return {.is_forward = false};
    return {.is_forward = move == ListMove::kNext, .from = at_, .includes_from = false};
  }

  // A move must not pass an entry whose insertion had ended when the move began.
  Result CheckMove(ListMove move, const std::string& target) {
    const Search search = SearchOf(move, target);
    std::optional<std::string> nearest;
    for (const std::string& key : inserted_) {
      if (search.Covers(key) && (!nearest || search.Precedes(key, *nearest))) nearest = key;
    }
    const std::string name = kMoveNames[static_cast<size_t>(move)];
    const std::string call = search.includes_from ? Concat(name, '(', search.from.value_or(""), ')')
                                                  : Concat(name, "() at ", at_.value_or(""));
    steps_.push_back(Concat("reader: ", call, " begins"));
    const auto position = list_->Move(move, EncodeInternalKey({target, 1}));
    at_ = position.is_valid ? std::optional(std::string(position.value)) : std::nullopt;
    if (at_ && (std::count(keys_.data(), keys_.data() + begun_, *at_) == 0 ||
                position.internal_key != EncodeInternalKey({*at_, 1}))) {
      return Failure(Concat(call, " finds an entry with a wrong key or value; a node must be ",
                            "complete before it is linked"));
    }
    const std::string found = Concat(call, " finds ", at_.value_or("no entry"));
    if (at_ && !search.Covers(*at_)) {
      return Failure(
          Concat(found, ", which is on the wrong side; a link may change between two ", "loads"));
    }
    if (nearest && (!at_ || search.Precedes(*nearest, *at_))) {
      return Failure(Concat(found, ", although ", *nearest, " was inserted before the call; a ",
                            "node must have its own link before it is linked, and a link may ",
                            "change between two loads"));
    }
    steps_.push_back("reader: " + found);
    if (begun_ > 4 && inserted_.size() < keys_.size()) CountWork("moves beside the writer");
    return {};
  }

  Result Failure(const std::string& what) const {
    tinykv::grading::Finding finding = Wrong("while a writer inserts, " + what);
    const auto shown = std::span(steps_).last(std::min(steps_.size(), kShownSteps));
    finding.events.assign(shown.begin(), shown.end());
    return finding;
  }

  Random random_;
  Turns turns_;
  Arena arena_;
  const std::unique_ptr<WatchedList> list_ = NewWatchedList(arena_);
  std::vector<std::string> keys_;  // in the order of their insertion
  size_t begun_ = 0;               // The insertion of so many keys has begun.
  std::set<std::string> inserted_;
  std::optional<std::string> at_;  // the key of the cursor
  Lines steps_;
  Result found_;
};

}  // namespace

Result CheckListWithThreads(uint64_t seed) {
  Random random(seed);
  for (int list = 0; list < kListsForSeed; ++list) {
    TKV_RETURN_IF_FOUND(ListRace(random.Next()).Run());
  }
  return {};
}

}  // namespace tinykv::lsm::track
