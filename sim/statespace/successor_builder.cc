#include "sim/statespace/successor_builder.h"

namespace slotlab::sim {

bool SuccessorBuilder::push(LinkId link, Id input) {
  const std::size_t component = tables_.link_component(link);
  const Id channel = get(component);
  const LinkTable& table = tables_.links[link];
  if (const SingletonChannel* next = channel == 0 ? tables_.find_singleton(link, input) : nullptr) {
    set(component, next->channel, next->delta);
    return true;
  }
  const auto found = table.pushed.find(pair_key(channel, input));
  if (found == table.pushed.end()) {
    miss = {CacheMiss::Kind::push, kNoActor, channel, input, link};
    return false;
  }
  if (found->second != channel) set(component, found->second);
  return true;
}

bool SuccessorBuilder::fault(const EnabledFault& item) {
  start();
  set(0, item.env);
  for (const LinkId link : item.effect.cleared_links) {
    if (get(tables_.link_component(link)) != 0) set(tables_.link_component(link), 0);
  }
  Loss no_loss;
  for (const auto& [actor, input] : item.inputs) {
    if (!apply(actor, input, no_loss)) return false;
  }
  return true;
}

// Only links that changed or whose receiver changed can hold newly inert messages.
bool SuccessorBuilder::drop_inert() {
  for (std::size_t i = first_; i < out_.changes.size(); ++i) {
    const std::size_t component = out_.changes[i].component;
    if (component >= tables_.first_link) {
      if (!drop_inert(static_cast<LinkId>(component - tables_.first_link))) return false;
    } else if (component > 0) {
      for (const LinkId link : tables_.links_into[component - 1]) {
        if (!drop_inert(link)) return false;
      }
    }
  }
  return true;
}

bool SuccessorBuilder::drop_inert(LinkId link) {
  const std::size_t component = tables_.link_component(link);
  const Id channel = get(component);
  if (channel == 0) return true;
  const Id state = get(tables_.state_component(tables_.receivers[link]));
  const auto found = tables_.links[link].filtered.find(pair_key(channel, state));
  if (found == tables_.links[link].filtered.end()) {
    miss = {CacheMiss::Kind::filter, kNoActor, channel, state, link};
    return false;
  }
  if (found->second != channel) set(component, found->second);
  return true;
}

}  // namespace slotlab::sim
