// Build() and Set() draw a struct field by field:
//
//   Build<Step>(Set(&Step::key, AnyKey()), Set(&Step::count, InRange(1, 5)))
//
// They draw and shrink exactly like RapidCheck's build() and set(). But those are compiled for each
// list of fields, in a time that grows with the square of its length.
#pragma once

#include <rapidcheck.h>

#include <any>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace tinykv::grading {

template <typename Struct>
struct Field {
  rc::Gen<std::any> values;
  std::function<void(Struct&, std::any&)> assign;
};

namespace internal {

// Draws one value of each generator. It shrinks the first one first.
rc::Gen<std::vector<std::any>> OneOfEach(std::vector<rc::Gen<std::any>> generators);

template <typename Value>
rc::Gen<std::any> AsAny(rc::Gen<Value> values) {
  return rc::gen::map(std::move(values), [](Value&& value) { return std::any(std::move(value)); });
}

template <typename Struct>
rc::Gen<Struct> BuildFrom(std::vector<Field<Struct>> fields) {
  std::vector<rc::Gen<std::any>> generators;
  for (const Field<Struct>& field : fields) generators.push_back(field.values);
  // RapidCheck copies this function for each draw.
  auto assemble = [shared = std::make_shared<std::vector<Field<Struct>>>(std::move(fields))](
                      std::vector<std::any>&& values) {
    Struct built = Struct();
    for (size_t i = 0; i < values.size(); ++i) (*shared)[i].assign(built, values[i]);
    return built;
  };
  return rc::gen::map(OneOfEach(std::move(generators)), std::move(assemble));
}

}  // namespace internal

template <typename Struct, typename Member, typename Value>
Field<Struct> Set(Member Struct::*member, rc::Gen<Value> values) {
  return {internal::AsAny(std::move(values)), [member](Struct& built, std::any& value) {
            built.*member = std::move(std::any_cast<Value&>(value));
          }};
}

template <typename Struct, typename... Fields>
rc::Gen<Struct> Build(Fields... fields) {
  return internal::BuildFrom<Struct>({std::move(fields)...});
}

}  // namespace tinykv::grading
