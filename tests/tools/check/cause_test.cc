// Tests the chains that are found in hand-written histories.
#include <gtest/gtest.h>

#include "models/properties/names.h"
#include "models/protocol/reason_text.h"
#include "sim/base/ranges.h"
#include "tools/cluster/cause/chain.h"

namespace slotlab::cause {
namespace cause_test {

const std::vector<protocol::SlotRange> kSlot7 = {{7, 7}}, kSlot8 = {{8, 8}};
const properties::Violation kUnowned{.property = properties::kSlotHasOwner, .slots = kSlot7[0]};

// A owns slot 7. Each reason is an event of its own.
ReasonLog make_history(const std::vector<protocol::Reason>& reasons) {
  ReasonLog history = list_initial_reasons({.name = "A", .owner = "A"}, kSlot7[0]);
  append_range(history, list_initial_reasons({.name = "B", .owner = "A"}, kSlot7[0]));
  for (const protocol::Reason& reason : reasons)
    history.push_back({reason, history.back().event + 1});
  return history;
}

std::vector<std::size_t> list_events(const Chain& chain) {
  return map_to_vector(chain.sentences, &Chain::Sentence::event);
}

TEST(Chain, FollowsTheEpochThatWinsAndNoOther) {
  const ReasonLog history = make_history({
      {.effect = Effect::new_epoch, .trigger = Trigger::command, .node = "A", .epoch = 4},
      {.effect = Effect::take_slot, .trigger = Trigger::setslot, .node = "B", .slots = kSlot7},
      {.effect = Effect::take_slot, .trigger = Trigger::setslot, .node = "B", .slots = kSlot8},
      {.effect = Effect::new_epoch, .trigger = Trigger::command, .node = "A", .epoch = 5},
      {.effect = Effect::give_up_slot,
       .trigger = Trigger::setslot,
       .node = "A",
       .peer = "B",
       .slots = kSlot7},
      {.effect = Effect::give_up_slot,
       .trigger = Trigger::claim,
       .node = "B",
       .peer = "A",
       .slots = kSlot7,
       .epoch = 4,
       .rival_epoch = 2},
  });
  const Chain chain = find_chain(history, kUnowned);
  EXPECT_EQ(list_events(chain), (std::vector<std::size_t>{1, 2, 6}));
  EXPECT_TRUE(chain.kinds.contains("lack-claim/late"));
}

TEST(Chain, HasOnlyTheLastChangesIfNoReasonIsKnown) {
  const protocol::Reason opening{
      .effect = Effect::start_import, .node = "B", .peer = "A", .slots = kSlot7};
  const Chain chain = find_chain(make_history(std::vector(6, opening)), kUnowned);
  EXPECT_TRUE(chain.kinds.empty());
  EXPECT_EQ(list_events(chain), (std::vector<std::size_t>{3, 4, 5, 6}));
  EXPECT_FALSE(identify_finding(chain, "redis-8"));
}

TEST(Reason, EachEffectHasAText) {
  for (int effect = 0; effect <= static_cast<int>(Effect::lack_close); ++effect)
    EXPECT_NE(protocol::describe_reason({static_cast<Effect>(effect)}), "");
}

}  // namespace cause_test
}  // namespace slotlab::cause
