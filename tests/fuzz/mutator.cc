#include "tests/fuzz/mutator.h"

#include <google/protobuf/reflection.h>

#include <array>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

namespace tinykv::fuzz {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Slot is the place of one value in a message.
struct Slot {
  Message* owner = nullptr;
  const FieldDescriptor* field = nullptr;
  int index = 0;  // in a repeated field

  const Reflection& reflection() const { return *owner->GetReflection(); }
  Message& message() const {
    return field->is_repeated() ? *reflection().MutableRepeatedMessage(owner, field, index)
                                : *reflection().MutableMessage(owner, field);
  }
};

// Parts lists everything that an input contains.
struct Parts {
  explicit Parts(Message& input) : messages{&input} {
    constexpr size_t kUsualCount = 64;  // AddressSanitizer makes allocations slow.
    std::vector<const FieldDescriptor*> fields;
    fields.reserve(kUsualCount);
    messages.reserve(kUsualCount);
    slots.reserve(2 * kUsualCount);
    for (size_t next = 0; next < messages.size(); ++next) {
      Message* owner = messages[next];
      const Reflection& reflection = *owner->GetReflection();
      reflection.ListFields(*owner, &fields);
      for (const FieldDescriptor* field : fields) {
        const int count = field->is_repeated() ? reflection.FieldSize(*owner, field) : 1;
        for (int i = 0; i < count; ++i) {
          const Slot& slot = slots.emplace_back(Slot{owner, field, i});
          if (field->message_type() != nullptr) messages.push_back(&slot.message());
        }
      }
    }
  }

  std::vector<Message*> messages;
  std::vector<Slot> slots;
};

template <typename T>
const T& OneOf(const std::vector<T>& items, Random& random) {
  return items[random.Uniform(items.size())];
}

template <typename T>
T Get(const Slot& slot, T (Reflection::*single)(const Message&, const FieldDescriptor*) const) {
  if (!slot.field->is_repeated()) return (slot.reflection().*single)(*slot.owner, slot.field);
  return slot.reflection().GetRepeatedFieldRef<T>(*slot.owner, slot.field).Get(slot.index);
}

template <typename T>
void Set(const Slot& slot, void (Reflection::*single)(Message*, const FieldDescriptor*, T) const,
         T value) {
  if (!slot.field->is_repeated()) return (slot.reflection().*single)(slot.owner, slot.field, value);
  slot.reflection().GetMutableRepeatedFieldRef<T>(slot.owner, slot.field).Set(slot.index, value);
}

// Appends an empty value to a repeated field.
void AddEmpty(Message& owner, const FieldDescriptor* field) {
  const Reflection& reflection = *owner.GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.AddString(&owner, field, "");
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection.AddUInt32(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_UINT64:
      return reflection.AddUInt64(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.AddInt32(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection.AddInt64(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return reflection.AddFloat(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return reflection.AddDouble(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.AddBool(&owner, field, false);
    case FieldDescriptor::CPPTYPE_ENUM:
      return reflection.AddEnumValue(&owner, field, 0);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      reflection.AddMessage(&owner, field);
  }
}

// Returns the slot of a field. In a repeated field, inserts an empty value at a random position.
Slot NewSlot(Message& owner, const FieldDescriptor* field, Random& random) {
  if (!field->is_repeated()) return {&owner, field};
  const Reflection& reflection = *owner.GetReflection();
  const int last = reflection.FieldSize(owner, field);
  const int index = static_cast<int>(random.Between(0, last));
  AddEmpty(owner, field);
  for (int i = last; i > index; --i) reflection.SwapElements(&owner, field, i, i - 1);
  return {&owner, field, index};
}

void Remove(const Slot& slot) {
  const Reflection& reflection = slot.reflection();
  if (!slot.field->is_repeated()) return reflection.ClearField(slot.owner, slot.field);
  for (int i = slot.index + 1; i < reflection.FieldSize(*slot.owner, slot.field); ++i) {
    reflection.SwapElements(slot.owner, slot.field, i - 1, i);
  }
  reflection.RemoveLast(slot.owner, slot.field);
}

uint64_t Changed(uint64_t number, Random& random) {
  switch (random.Uniform(6)) {
    case 0:
      return number + 1;
    case 1:
      return number - 1;
    case 2:
      return (uint64_t{1} << random.Uniform(64)) - random.Uniform(2);
    case 3:
      return ~random.Uniform(3);
    default:
      return random.Uniform(16);
  }
}

template <typename T>
void ChangeNumber(const Slot& slot, const Slot& source, Random& random,
                  T (Reflection::*get)(const Message&, const FieldDescriptor*) const,
                  void (Reflection::*set)(Message*, const FieldDescriptor*, T) const) {
  const T old = Get(source, get);
  const bool is_copy = &source != &slot;
  Set(slot, set, is_copy ? old : static_cast<T>(Changed(static_cast<uint64_t>(old), random)));
}

// Returns a number between 0 and 1, or sometimes one that the code may not expect.
template <typename T>
T AnyFraction(Random& random) {
  using Limits = std::numeric_limits<T>;
  constexpr std::array<T, 4> kUnusual = {-1, Limits::max(), Limits::infinity(),
                                         Limits::quiet_NaN()};
  if (random.OneIn(4)) return kUnusual[random.Uniform(kUnusual.size())];
  return static_cast<T>(random.Uniform(101)) / 100;
}

void ChangeString(const Slot& slot, const Slot& source, BytesMutator mutate_bytes) {
  std::string bytes = Get(source, &Reflection::GetString);
  if (&source == &slot) mutate_bytes(bytes);
  if (slot.field->type() == FieldDescriptor::TYPE_STRING) {
    for (char& c : bytes) c &= 0x7f;  // The parser refuses text that is not UTF-8.
  }
  Set(slot, &Reflection::SetString, std::move(bytes));
}

// Copies the value of `source` to `slot`, or changes the value if both are the same object.
void Change(const Slot& slot, const Slot& source, Random& random, BytesMutator mutate_bytes) {
  switch (slot.field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_UINT64:
      return ChangeNumber(slot, source, random, &Reflection::GetUInt64, &Reflection::SetUInt64);
    case FieldDescriptor::CPPTYPE_UINT32:
      return ChangeNumber(slot, source, random, &Reflection::GetUInt32, &Reflection::SetUInt32);
    case FieldDescriptor::CPPTYPE_INT64:
      return ChangeNumber(slot, source, random, &Reflection::GetInt64, &Reflection::SetInt64);
    case FieldDescriptor::CPPTYPE_INT32:
      return ChangeNumber(slot, source, random, &Reflection::GetInt32, &Reflection::SetInt32);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return Set(slot, &Reflection::SetFloat, AnyFraction<float>(random));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return Set(slot, &Reflection::SetDouble, AnyFraction<double>(random));
    case FieldDescriptor::CPPTYPE_BOOL:
      return Set(slot, &Reflection::SetBool, !Get(slot, &Reflection::GetBool));
    case FieldDescriptor::CPPTYPE_STRING:
      return ChangeString(slot, source, mutate_bytes);
    case FieldDescriptor::CPPTYPE_ENUM: {
      const auto& type = *slot.field->enum_type();
      const int known = type.value(static_cast<int>(random.Uniform(type.value_count())))->number();
      const int unknown = static_cast<int>(Changed(known, random));
      return Set(slot, &Reflection::SetEnumValue, random.OneIn(8) ? unknown : known);
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      slot.message();  // This creates the message if it is absent.
  }
}

}  // namespace

void Mutate(Message& input, Random& random, BytesMutator mutate_bytes) {
  if (random.OneIn(10)) {
    Message& copy = *input.New(input.GetArena());
    copy.CopyFrom(input);
    return CopyPart(copy, input, random);
  }
  const Parts parts(input);
  if (parts.slots.empty() || random.OneIn(4)) {
    Message& owner = *OneOf(parts.messages, random);
    const auto& type = *owner.GetDescriptor();
    if (type.field_count() == 0) return;
    const Slot slot =
        NewSlot(owner, type.field(static_cast<int>(random.Uniform(type.field_count()))), random);
    return Change(slot, slot, random, mutate_bytes);
  }
  const Slot& slot = OneOf(parts.slots, random);
  const bool is_message = slot.field->message_type() != nullptr;
  if (random.OneIn(is_message ? 3 : 16)) return Remove(slot);
  if (is_message) return Mutate(slot.message(), random, mutate_bytes);
  // Many requests have an effect only if they repeat a key or a timestamp of another request.
  const Slot& other = OneOf(parts.slots, random);
  const bool copies = other.field->cpp_type() == slot.field->cpp_type() && random.OneIn(3);
  Change(slot, copies ? other : slot, random, mutate_bytes);
}

void CopyPart(Message& donor, Message& input, Random& random) {
  const Message& part = *OneOf(Parts(donor).messages, random);
  std::vector<Slot> places;
  for (Message* owner : Parts(input).messages) {
    const auto& type = *owner->GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor* field = type.field(i);
      if (field->message_type() == part.GetDescriptor()) places.push_back({owner, field});
    }
  }
  if (places.empty()) return;
  const Slot& place = OneOf(places, random);
  NewSlot(*place.owner, place.field, random).message().CopyFrom(part);
}

}  // namespace tinykv::fuzz
