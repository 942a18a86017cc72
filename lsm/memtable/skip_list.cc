#include "lsm/memtable/skip_list.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>

#include "absl/container/inlined_vector.h"
#include "common/base/check.h"

namespace tinykv::lsm {
namespace {

// Returns the part of a user key that it shares with the other keys of its run.
std::string_view RunOf(std::string_view user_key) {
  constexpr size_t kChangingBytes = 2;
  return user_key.substr(0, user_key.size() - std::min(user_key.size(), kChangingBytes));
}

}  // namespace

// Node is stored in a single allocation, so that each step of a search accesses one place in
// memory. The struct is followed by `height` links, the internal key and the value.
struct SkipList::Node {
  uint32_t value_bytes;
  uint32_t key_bytes : 24;
  uint32_t height : 8;

  Atomic<Node*>* links() { return reinterpret_cast<Atomic<Node*>*>(this + 1); }
  const Atomic<Node*>* links() const { return reinterpret_cast<const Atomic<Node*>*>(this + 1); }
  char* bytes() { return reinterpret_cast<char*>(links() + height); }
  const char* bytes() const { return reinterpret_cast<const char*>(links() + height); }

  Node* next(int level) const { return links()[level].load(std::memory_order_acquire); }
  std::string_view key() const { return {bytes(), key_bytes}; }
  std::string_view value() const { return {bytes() + key_bytes, value_bytes}; }

  // A search spends most of its time waiting for memory. Therefore IsBefore() prefetches the node
  // that follows on this level while it compares the keys.
  void Prefetch(int level) const { __builtin_prefetch(next(level)); }
  bool IsBefore(std::string_view internal_key, int level) const {
    Prefetch(level);
    return CompareInternalKeys(key(), internal_key) < 0;
  }
  // Returns whether the key belongs between this node and the next one.
  bool IsDirectlyBefore(std::string_view internal_key) const {
    const Node* after = next(0);
    return CompareInternalKeys(key(), internal_key) < 0 &&
           (after == nullptr || CompareInternalKeys(internal_key, after->key()) < 0);
  }
};

// Search finds the places of new nodes, one after the other. It runs in steps, so that several
// searches can be interleaved.
struct SkipList::Search {
  explicit Search(std::span<const Entry> entries) : rest(entries) {}

  void Start(Node* head, int max_height) {
    // On levels that do not contain any nodes yet, the head precedes the new node.
    previous.fill(head);
    node = head;
    level = max_height - 1;
    after = nullptr;
    Fetch();
  }

  // Moves to the next node on this level if it comes before the target, otherwise one level down.
  // Returns false after level 0. Then `previous` has the last node before the target of each level.
  bool Step() {
    if (next != nullptr && next != after && next->IsBefore(target->key(), level)) {
      node = next;
    } else {
      previous[level] = node;
      after = next;
      if (level == 0) return false;
      --level;
    }
    Fetch();
    return true;
  }

  // Prefetches the nodes that the next steps may access.
  void Fetch() {
    next = node->next(level);
    __builtin_prefetch(next);
    if (level > 0) node->Prefetch(level - 1);
  }

  std::span<const Entry> rest;  // the entries after the target
  Node* target = nullptr;
  Node* node = nullptr;
  int level = 0;
  Node* next = nullptr;
  Node* after = nullptr;  // known to be at or after the target, so it need not be compared again
  Place previous;
};

SkipList::SkipList(Arena& arena) : arena_(arena), head_(NewNode(kMaxHeight, {}, {})) {}

SkipList::Node* SkipList::NewNode(int height, const ParsedInternalKey& key,
                                  std::string_view value) {
  const size_t key_bytes = key.user_key.size() + kInternalKeyTrailerBytes;
  TKV_CHECK(key_bytes < (1u << 24) && value.size() <= UINT32_MAX);
  char* memory =
      arena_.Allocate(sizeof(Node) + height * sizeof(Atomic<Node*>) + key_bytes + value.size());
  Node* node = new (memory) Node;
  node->value_bytes = static_cast<uint32_t>(value.size());
  node->key_bytes = static_cast<uint32_t>(key_bytes);
  node->height = static_cast<uint32_t>(height);
  for (int level = 0; level < height; ++level) {
    new (node->links() + level) Atomic<Node*>(nullptr);
  }
  char* out = std::copy(key.user_key.begin(), key.user_key.end(), node->bytes());
  const uint64_t trailer = key.sequence << 8 | static_cast<uint8_t>(key.type);
  std::memcpy(out, &trailer, sizeof(trailer));
  std::copy(value.begin(), value.end(), out + sizeof(trailer));
  return node;
}

void SkipList::Insert(std::span<const Entry> entries) {
  absl::InlinedVector<Search, kSearchesMax> searches;
  const size_t share = (entries.size() + kSearchesMax - 1) / kSearchesMax;
  for (size_t first = 0; first < entries.size(); first += share) {
    searches.emplace_back(entries.subspan(first, std::min(share, entries.size() - first)));
    if (!Continue(searches.back())) searches.pop_back();
  }
  for (size_t running = searches.size(); running > 0;) {
    for (Search& search : searches) {
      if (search.target == nullptr || search.Step()) continue;
      Link(search.target, search.previous);
      if (!Continue(search)) --running;
    }
  }
}

bool SkipList::Continue(Search& search) {
  for (const Node* last = search.target; !search.rest.empty(); last = search.target) {
    const Entry& entry = search.rest.front();
    search.rest = search.rest.subspan(1);
    search.target = NewNode(RandomHeight(), entry.key, entry.value);
    const bool follows_last = last != nullptr && last->IsDirectlyBefore(search.target->key());
    if (!follows_last && !FindRun(search)) {
      search.Start(head_, max_height_.load(std::memory_order_relaxed));
      return true;
    }
    Link(search.target, search.previous);
    NoteRun(search);
  }
  search.target = nullptr;
  return false;
}

bool SkipList::FindRun(Search& search) const {
  if (run_ends_.empty()) return false;
  const std::string_view key = search.target->key();
  const auto end = run_ends_.find(RunOf(UserKeyOf(key)));
  if (end == run_ends_.end() || !end->second[0]->IsDirectlyBefore(key)) return false;
  search.previous = end->second;
  return true;
}

void SkipList::NoteRun(const Search& search) {
  const std::string_view run = RunOf(UserKeyOf(search.target->key()));
  if (!search.rest.empty() && RunOf(search.rest.front().key.user_key) == run) return;
  if (run_ends_.size() == kRunsMax) run_ends_.clear();
  run_ends_[run] = search.previous;
}

void SkipList::Link(Node* node, Place& previous) {
  const int height = static_cast<int>(node->height);
  if (height > max_height_.load(std::memory_order_relaxed)) {
    max_height_.store(height, std::memory_order_relaxed);
  }
  for (int level = 0; level < height; ++level) {
    // Relaxed loads are sufficient, because no other thread writes links. A relaxed store into
    // `node` is sufficient, because readers reach this link only through the release store below.
    Node* next = previous[level]->links()[level].load(std::memory_order_relaxed);
    // Other nodes may have been inserted here since `previous` was found.
    while (next != nullptr && CompareInternalKeys(next->key(), node->key()) < 0) {
      previous[level] = next;
      next = next->links()[level].load(std::memory_order_relaxed);
    }
    node->links()[level].store(next, std::memory_order_relaxed);
    previous[level]->links()[level].store(node, std::memory_order_release);
    previous[level] = node;
  }
}

bool SkipList::empty() const { return head_->next(0) == nullptr; }

int SkipList::RandomHeight() {
  // Each pair of zero bits at the end adds one level. Two zero bits have a probability of 1/4.
  const int pairs = std::countr_zero(random_.Next()) / 2;
  return std::min(1 + pairs, kMaxHeight);
}

const SkipList::Node* SkipList::FirstAtOrAfter(std::string_view internal_key) const {
  const Node* node = head_;
  const Node* after = nullptr;  // known to be at or after the key, so it need not be compared again
  for (int level = max_height_.load(std::memory_order_relaxed) - 1;;) {
    const Node* next = node->next(level);
    if (level > 0) node->Prefetch(level - 1);
    if (next != nullptr && next != after && next->IsBefore(internal_key, level)) {
      node = next;
    } else if (level == 0) {
      return next;
    } else {
      after = next;
      --level;
    }
  }
}

const SkipList::Node* SkipList::LastBefore(std::string_view internal_key) const {
  const Node* node = head_;
  const Node* after = nullptr;
  for (int level = max_height_.load(std::memory_order_relaxed) - 1;;) {
    const Node* next = node->next(level);
    if (level > 0) node->Prefetch(level - 1);
    if (next != nullptr && next != after && next->IsBefore(internal_key, level)) {
      node = next;
    } else if (level == 0) {
      return node;
    } else {
      after = next;
      --level;
    }
  }
}

void SkipList::Cursor::SeekToFirst() { node_ = list_->head_->next(0); }

void SkipList::Cursor::SeekToLast() {
  const Node* node = list_->head_;
  for (int level = kMaxHeight - 1; level >= 0; --level) {
    while (const Node* next = node->next(level)) node = next;
  }
  node_ = node == list_->head_ ? nullptr : node;
}

void SkipList::Cursor::Seek(std::string_view internal_key) {
  node_ = list_->FirstAtOrAfter(internal_key);
}

void SkipList::Cursor::SeekForPrev(std::string_view internal_key) {
  node_ = list_->LastBefore(internal_key);
  // The target itself may follow, and the writer may have inserted nodes before it meanwhile.
  while (const Node* next = node_->next(0)) {
    if (CompareInternalKeys(next->key(), internal_key) > 0) break;
    node_ = next;
  }
  if (node_ == list_->head_) node_ = nullptr;
}

void SkipList::Cursor::Next() {
  node_ = node_->next(0);
  if (node_ != nullptr) node_->Prefetch(0);  // The caller will probably need this entry next.
}

void SkipList::Cursor::Prev() {
  node_ = list_->LastBefore(node_->key());
  if (node_ == list_->head_) node_ = nullptr;
}

std::string_view SkipList::Cursor::key() const { return node_->key(); }
std::string_view SkipList::Cursor::value() const { return node_->value(); }

}  // namespace tinykv::lsm
