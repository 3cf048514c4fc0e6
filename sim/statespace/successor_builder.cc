#include "sim/statespace/successor_builder.h"

namespace slotlab::sim {

bool SuccessorBuilder::push(LinkId link, Id input) {
  const std::size_t component = tables_.link_component(link);
  const Id channel = get(component);
  const LinkTable& table = tables_.links[link];
  if (channel == 0 && input < table.singletons.size() &&
      table.singletons[input].channel != kUnknown) {
    set(component, table.singletons[input].channel, table.singletons[input].delta);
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

bool SuccessorBuilder::has_capacity(const EnabledAction& item) const {
  if (item.required_link == kNoLink) return true;
  const ChannelState& queued =
      tables_.links[item.required_link]
          .channel_states[state_[tables_.link_component(item.required_link)]];
  const LinkSpec& link = tables_.system.spec().links[item.required_link];
  if (queued.in_flight < link.max_in_flight && queued.size < link.capacity) return true;
  std::atomic<bool>& hit = tables_.bound_hit[tables_.bound_hit.size() - 2];
  if (!hit.load(std::memory_order_relaxed)) hit.store(true, std::memory_order_relaxed);
  return false;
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
