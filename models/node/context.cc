#include "models/node/context.h"

#include "models/protocol/reason_text.h"
#include "sim/base/text.h"

namespace slotlab::node {

void Context::add_reason(Effect effect, Trigger trigger, const ReasonFacts& facts) const {
  const auto name = [&](NodeId id) { return id == kNoNode ? "" : settings.directory[id].name; };
  protocol::Reason reason{.effect = effect,
                          .trigger = trigger,
                          .node = name(me()),
                          .peer = name(facts.peer),
                          .former = name(facts.former),
                          .sender = name(sender),
                          .value = std::string(facts.value),
                          .epoch = facts.epoch,
                          .rival_epoch = facts.rival_epoch,
                          .count = facts.count,
                          .total = facts.total,
                          .command = to_upper(facts.command.empty() ? command : facts.command),
                          .message = std::string(facts.message)};
  if (facts.key) reason.keys.emplace_back(*facts.key);
  if (facts.slot) reason.slots.push_back(settings.slots.range(*facts.slot));
  for (SlotClass slot = 0; facts.slots != nullptr && slot < slot_classes(); ++slot) {
    if (facts.slots->has(slot)) reason.slots.push_back(settings.slots.range(slot));
  }
  effects.notes.push_back({.text = protocol::describe_reason(reason), .value = reason});
}

}  // namespace slotlab::node
