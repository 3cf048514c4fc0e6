// Compares the shared, sparse storage of keys with plain containers.
#include "models/protocol/data_set.h"

#include <gtest/gtest.h>

#include "sim/random/random.h"

namespace slotlab::protocol {
namespace {

TEST(DataSet, CopiesBehaveLikeVectorsOfMaps) {
  constexpr std::size_t kClasses = 3;
  sim::Random random(1);
  std::vector<DataSet> sets(2, DataSet(kClasses));
  std::vector<std::vector<Keys>> expected(2, std::vector<Keys>(kClasses));
  for (int step = 0; step < 2000; ++step) {
    const std::size_t i = random.below(2);
    const auto slot = static_cast<SlotClass>(random.below(kClasses));
    const std::string key = std::to_string(random.below(2));
    const std::uint64_t choice = random.below(4);
    if (choice == 0) {
      sets[i].set(slot, key, expected[i][slot][key] = std::to_string(random.below(2)));
    } else if (choice == 1) {
      ASSERT_EQ(sets[i].remove(slot, key).has_value(), expected[i][slot].erase(key) == 1);
    } else if (choice == 2) {
      sets[i].assign(slot, expected[i][slot] = Keys(expected[1 - i][0]));
    } else {
      std::tie(sets[i], expected[i]) = std::tie(sets[1 - i], expected[1 - i]);
    }
    ASSERT_EQ(sets[i][slot], expected[i][slot]);
    ASSERT_EQ(sim::canonical_bytes(sets), sim::canonical_bytes(expected));
    ASSERT_EQ(sets[0] == sets[1], expected[0] == expected[1]);
    for (const Keys& keys : sets[i].by_slot()) ASSERT_FALSE(keys.empty());
  }
}

}  // namespace
}  // namespace slotlab::protocol
