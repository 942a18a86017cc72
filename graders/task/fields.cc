#include "graders/task/fields.h"

namespace tinykv::grading::internal {
namespace {

// DrawnValues implements an rc::Shrinkable.
struct DrawnValues {
  using Shrinkable = rc::Shrinkable<std::vector<std::any>>;

  std::vector<std::any> value() const {
    std::vector<std::any> values;
    values.reserve(drawn.size());
    for (const rc::Shrinkable<std::any>& one : drawn) values.push_back(one.value());
    return values;
  }

  rc::Seq<Shrinkable> shrinks() const {
    return rc::seq::mapcat(rc::seq::range<size_t>(0, drawn.size()), [all = *this](size_t index) {
      return rc::seq::map(all.drawn[index].shrinks(),
                          [all, index](rc::Shrinkable<std::any>&& less) {
                            DrawnValues smaller = all;
                            smaller.drawn[index] = std::move(less);
                            return rc::makeShrinkable<DrawnValues>(std::move(smaller));
                          });
    });
  }

  std::vector<rc::Shrinkable<std::any>> drawn;
};

}  // namespace

rc::Gen<std::vector<std::any>> OneOfEach(std::vector<rc::Gen<std::any>> generators) {
  return [generators = std::move(generators)](rc::Random random, int size) {
    random.split();  // RapidCheck spends this on the struct itself.
    DrawnValues values;
    for (const auto& generator : generators)
      values.drawn.push_back(generator(random.split(), size));
    return rc::makeShrinkable<DrawnValues>(std::move(values));
  };
}

}  // namespace tinykv::grading::internal
