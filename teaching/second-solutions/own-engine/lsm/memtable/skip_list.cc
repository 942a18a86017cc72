#include "lsm/memtable/skip_list.h"

#include <algorithm>
#include <new>

namespace tinykv::lsm {

// A node is one piece of the arena: [Node][links, level 0 first][key][value].
struct alignas(void*) SkipList::Node {
  using Link = Atomic<Node*>;

  Link* links() { return reinterpret_cast<Link*>(this + 1); }
  const Link* links() const { return reinterpret_cast<const Link*>(this + 1); }
  Node* Next(int level) const { return links()[level].load(std::memory_order_acquire); }
  std::string_view key() const {
    return {reinterpret_cast<const char*>(links() + height), key_bytes};
  }
  std::string_view value() const { return {key().data() + key_bytes, value_bytes}; }

  uint32_t key_bytes : 28;
  uint32_t height : 4;
  uint32_t value_bytes;
};

SkipList::SkipList(Arena& arena)
    : arena_(arena), head_(NewNode(kHeightMax, {}, {})), random_(/*seed=*/1990) {}

SkipList::Node* SkipList::NewNode(int height, std::string_view key, std::string_view value) {
  TKV_CHECK(key.size() < (1 << 28) && value.size() <= UINT32_MAX);
  const size_t front_bytes = sizeof(Node) + height * sizeof(Node::Link);
  char* memory = arena_.Allocate(front_bytes + key.size() + value.size());
  Node* node = new (memory) Node{static_cast<uint32_t>(key.size()), static_cast<uint32_t>(height),
                                 static_cast<uint32_t>(value.size())};
  for (int level = 0; level < height; ++level) new (node->links() + level) Node::Link(nullptr);
  std::copy(value.begin(), value.end(), std::copy(key.begin(), key.end(), memory + front_bytes));
  return node;
}

template <typename Predicate>
SkipList::Gap SkipList::FindGap(Predicate is_before, Path* path) const {
  Node* before = head_;
  Node* after = nullptr;
  for (int level = height_.load(std::memory_order_relaxed) - 1; level >= 0; --level) {
    const Node* const compared = after;  // on the level above
    after = before->Next(level);
    while (after != nullptr && after != compared && is_before(after->key())) {
      before = after;
      after = before->Next(level);
    }
    if (path != nullptr) (*path)[level] = before;
  }
  // Do not load the link again: the writer may have put a smaller key there meanwhile.
  return {before == head_ ? nullptr : before, after};
}

void SkipList::Insert(std::span<const Entry> entries) {
  for (const Entry& entry : entries) InsertOne(entry);
}

void SkipList::InsertOne(const Entry& entry) {
  encoded_key_.clear();
  AppendInternalKey(&encoded_key_, entry.key);
  Path path;
  path.fill(head_);
  FindGap([this](std::string_view key) { return CompareInternalKeys(key, encoded_key_) < 0; },
          &path);

  int height = 1;
  while (height < kHeightMax && random_.OneIn(4)) ++height;
  Node* node = NewNode(height, encoded_key_, entry.value);
  for (int level = 0; level < height; ++level) {
    node->links()[level].store(path[level]->Next(level), std::memory_order_relaxed);
  }
  for (int level = 0; level < height; ++level) {
    path[level]->links()[level].store(node, std::memory_order_release);
  }
  if (height > height_.load(std::memory_order_relaxed)) {
    height_.store(height, std::memory_order_relaxed);
  }
}

bool SkipList::empty() const { return head_->Next(0) == nullptr; }

void SkipList::Cursor::SeekToFirst() { node_ = list_->head_->Next(0); }

void SkipList::Cursor::SeekToLast() {
  node_ = list_->FindGap([](std::string_view) { return true; }).before;
}

void SkipList::Cursor::Seek(std::string_view internal_key) {
  const auto is_before = [=](auto other) { return CompareInternalKeys(other, internal_key) < 0; };
  node_ = list_->FindGap(is_before).after;
}

void SkipList::Cursor::SeekForPrev(std::string_view internal_key) {
  const auto is_before = [=](auto other) { return CompareInternalKeys(other, internal_key) <= 0; };
  node_ = list_->FindGap(is_before).before;
}

void SkipList::Cursor::Next() { node_ = node_->Next(0); }

void SkipList::Cursor::Prev() {
  const auto is_before = [this](auto other) { return CompareInternalKeys(other, key()) < 0; };
  node_ = list_->FindGap(is_before).before;
}

std::string_view SkipList::Cursor::key() const { return node_->key(); }

std::string_view SkipList::Cursor::value() const { return node_->value(); }

}  // namespace tinykv::lsm
