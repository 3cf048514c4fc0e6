// Compares TransitionRow with a map.
#include "sim/statespace/transition_row.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>

namespace slotlab::sim {
namespace transition_row_test {

// With a large stride, all inputs want the same slot.
RC_GTEST_PROP(TransitionRow, AgreesWithMap, ()) {
  const auto stride = *rc::gen::element<Id>(1, 3, 32, 4096);
  TransitionRow row;
  std::map<Id, Id> expected;
  for (Id count = *rc::gen::inRange<Id>(0, 400); count > 0; --count) {
    const Id input = *rc::gen::resize(100, rc::gen::inRange<Id>(0, 200)) * stride + 31;
    RC_ASSERT((row.find(input) != nullptr) == expected.contains(input));
    if (expected.emplace(input, count).second) row.add({.input = input, .state = count});
  }
  for (const auto& [input, state] : expected) {
    RC_ASSERT(row.find(input) != nullptr);
    RC_ASSERT(row.find(input)->state == state);
  }
}

}  // namespace transition_row_test
}  // namespace slotlab::sim
