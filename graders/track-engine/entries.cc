#include "graders/track-engine/entries.h"

#include <algorithm>
#include <set>

#include "absl/strings/numbers.h"

namespace tinykv::lsm::track {
namespace {

constexpr size_t kLongPrefixBytes = 300;

bool IsSeek(const IteratorStep& step) {
  return step.kind != IteratorStep::kNext && step.kind != IteratorStep::kPrev;
}

// Walker moves an iterator and its model together. The model always has internal keys.
class Walker {
 public:
  Walker(Iterator& iterator, Entries sorted, Lines& done, const WalkOptions& options)
      : iterator_(iterator), model_(std::move(sorted)), done_(done), options_(options) {}

  bool Valid() const { return model_.Valid() && !failed_; }

  Result Do(IteratorStep step) {
    if (!IsSeek(step) && !Valid()) return {};
    if (IsSeek(step)) errors_at_seek_ = errors();
    static constexpr const char* kNames[] = {"SeekToFirst", "SeekToLast", "Seek",
                                             "SeekForPrev", "Next",       "Prev"};
    Take(step, model_);
    const std::string call =
        Concat(kNames[step.kind], '(', step.target.empty() ? "" : Show(step.target), ')');
    done_.push_back(call);
    if (!step.target.empty()) step.target = std::string(OwnKey(step.target));
    Take(step, iterator_);
    // The iterator must not keep a view of the target.
    std::ranges::fill(step.target, '?');
    return Compare(call);
  }

 private:
  uint64_t errors() const { return options_.source == nullptr ? 0 : options_.source->errors; }

  std::string_view OwnKey(std::string_view key) const {
    return options_.user_keys ? UserKeyOf(key) : key;
  }
  std::string ShowOwn(std::string_view key) const {
    return options_.user_keys ? ShowUserKey(key) : ShowInternalKey(key);
  }
  std::string Show(std::string_view key) const { return ShowOwn(OwnKey(key)); }

  Result Compare(const std::string& call) {
    const bool input_failed = errors() > errors_at_seek_;
    failed_ = !iterator_.status().ok();
    if (failed_ && !input_failed) {
      return Wrong(Concat("after ", call, ", status() is ", iterator_.status().ToString(),
                          ", but nothing has failed since the last seek"));
    }
    if (failed_) {
      done_.push_back("an input has failed");
      if (!iterator_.Valid()) return {};
      return Wrong(Concat("after ", call, ", the iterator reports an error, but is Valid()"));
    }
    const bool is_right = iterator_.Valid() == model_.Valid() &&
                          (!model_.Valid() || (iterator_.key() == OwnKey(model_.key()) &&
                                               iterator_.value() == model_.value()));
    if (is_right) return {};
    const std::string expected =
        model_.Valid() ? Concat("at ", Show(model_.key()), " = ", Quote(model_.value(), 16))
                       : "invalid";
    const std::string found = iterator_.Valid() ? Concat("at ", ShowOwn(iterator_.key()), " = ",
                                                         Quote(iterator_.value(), 16))
                                                : "invalid";
    return Wrong(Concat("after ", call, ", the iterator must be ", expected, ", but it is ", found,
                        input_failed ? "; an input has failed, and status() does not say so" : ""));
  }

  Iterator& iterator_;
  IteratorModel model_;
  Lines& done_;
  const WalkOptions options_;
  uint64_t errors_at_seek_ = 0;
  bool failed_ = false;
};

// Half of the targets are keys that exist.
IteratorStep DrawStep(Random& random, const Entries& entries, bool user_keys) {
  using enum IteratorStep::Kind;
  static constexpr IteratorStep::Kind kKinds[] = {
      kSeekToFirst, kSeekToLast, kSeek, kSeek, kSeekForPrev, kSeekForPrev, kNext,
      kNext,        kNext,       kNext, kPrev, kPrev,        kPrev,        kPrev};
  IteratorStep step{kKinds[random.Uniform(std::size(kKinds))], ""};
  if (step.kind != kSeek && step.kind != kSeekForPrev) return step;
  if (!entries.empty() && random.OneIn(2)) {
    step.target = entries[random.Uniform(entries.size())].key;
  } else {
    step.target = user_keys ? EncodeInternalKey({DrawUserKey(random)}) : DrawInternalKey(random);
  }
  return step;
}

}  // namespace

std::string DrawUserKey(Random& random) {
  static constexpr char kBytes[] = {'a', 'b', 'd', '\0', '\xff'};
  std::string key(random.OneIn(12) ? kLongPrefixBytes : 0, 'c');
  for (uint64_t bytes = random.OneIn(4) ? random.Uniform(5) : 1; bytes > 0; --bytes) {
    key += kBytes[random.Uniform(std::size(kBytes))];
  }
  return key;
}

std::string DrawInternalKey(Random& random) {
  const std::string key = DrawUserKey(random);
  // Large numbers are in another order than their bytes.
  const SequenceNumber sequence = random.Between(1, 9)
                                  << (random.OneIn(5) ? random.Uniform(48) : 0);
  return EncodeInternalKey({key, sequence, random.OneIn(4) ? ValueType::kDelete : ValueType::kPut});
}

std::string DrawValue(Random& random) {
  if (random.OneIn(8)) return "";
  std::string value = Concat('v', random.Uniform(1000));
  if (random.OneIn(8)) value.resize(random.OneIn(8) ? 17'000 : random.Between(120, 140), '.');
  return value;
}

Entries DrawEntries(std::span<const uint64_t> numbers, Lines& done) {
  Entries entries;
  std::set<std::string> keys;
  for (const uint64_t number : numbers) {
    Random random(number);
    ModelEntry entry{DrawInternalKey(random), DrawValue(random)};
    if (!keys.insert(entry.key).second) continue;
    done.push_back(Concat("the entry ", ShowInternalKey(entry.key), " = ", Quote(entry.value, 16)));
    entries.push_back(std::move(entry));
  }
  return entries;
}

Entries Sorted(Entries entries) {
  std::ranges::stable_sort(entries, ComesBefore, &ModelEntry::key);
  return entries;
}

std::string BytesOf(std::string_view hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) {
    int byte = 0;
    TKV_CHECK(absl::SimpleHexAtoi(std::string(hex.substr(at, 2)), &byte));
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

std::string ShowUserKey(std::string_view key) {
  if (!key.starts_with(std::string(kLongPrefixBytes, 'c'))) return Quote(key);
  return Concat('(', kLongPrefixBytes, " times c)", Quote(key.substr(kLongPrefixBytes)));
}

std::string ShowInternalKey(std::string_view key) {
  ParsedInternalKey parsed;
  if (!ParseInternalKey(key, &parsed)) return Concat("the malformed key ", Quote(key));
  return Concat(ShowUserKey(parsed.user_key), '@', parsed.sequence,
                parsed.type == ValueType::kDelete ? " (deletion)" : "");
}

std::string_view ListIterator::key() const {
  TKV_CHECK(Valid() && "key() was called on an input that is not valid");
  return key_;
}

std::string_view ListIterator::value() const {
  TKV_CHECK(Valid() && "value() was called on an input that is not valid");
  return value_;
}

void ListIterator::Move(const IteratorStep& step) {
  TKV_CHECK((IsSeek(step) || Valid()) && "Next() or Prev() was called on an invalid input");
  const bool has_target =
      step.kind == IteratorStep::kSeek || step.kind == IteratorStep::kSeekForPrev;
  TKV_CHECK((!has_target || step.target.size() >= kInternalKeyTrailerBytes) &&
            "the target of a seek in an input must be an internal key");
  ++source_.moves;
  const bool fails = source_.fails_every > 0 && source_.moves % source_.fails_every == 0;
  source_.errors += fails;
  status_ = fails ? DataLoss("a damaged block") : absl::OkStatus();
  Take(step, model_);
  std::ranges::fill(key_, '?');
  std::ranges::fill(value_, '?');
  if (!Valid()) return;
  key_ = model_.key();
  value_ = model_.value();
}

Result Walk(Iterator& iterator, Entries sorted, std::span<const uint64_t> moves, Lines& done,
            const WalkOptions& options) {
  if (iterator.Valid()) return Wrong("a new iterator must be invalid until the first seek");
  if (options.user_keys) {
    for (ModelEntry& entry : sorted) entry.key = EncodeInternalKey({entry.key});
  }
  Walker walker(iterator, sorted, done, options);
  for (const uint64_t move : moves) {
    Random random(move);
    TKV_RETURN_IF_FOUND(walker.Do(DrawStep(random, sorted, options.user_keys)));
  }
  for (const bool forward : {true, false}) {
    using enum IteratorStep::Kind;
    TKV_RETURN_IF_FOUND(walker.Do({forward ? kSeekToFirst : kSeekToLast, ""}));
    while (walker.Valid()) TKV_RETURN_IF_FOUND(walker.Do({forward ? kNext : kPrev, ""}));
  }
  return {};
}

}  // namespace tinykv::lsm::track
