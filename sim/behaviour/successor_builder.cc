#include "sim/behaviour/successor_builder.h"

namespace slotlab::sim {

bool SuccessorBuilder::push(LinkId link, Id input) {
  const std::size_t component = t_.link_component(link);
  const Id content = get(component);
  const LinkTable& table = t_.links[link];
  if (content == 0 && input < table.alone.size() && table.alone[input].content != kUnknown) {
    set(component, table.alone[input].content, table.alone[input].shift);
    return true;
  }
  const auto found = table.pushed.find(pair_key(content, input));
  if (found == table.pushed.end()) {
    miss = {Miss::Kind::push, kNoActor, content, input, link};
    return false;
  }
  if (found->second != content) set(component, found->second);
  return true;
}

bool SuccessorBuilder::fault(const FaultItem& item) {
  start();
  set(0, item.env);
  for (const LinkId link : item.effect.emptied) {
    if (get(t_.link_component(link)) != 0) set(t_.link_component(link), 0);
  }
  Loss none;
  return item.actor == kNoActor || apply(item.actor, item.input, none);
}

bool SuccessorBuilder::has_room(const MenuItem& item) const {
  if (item.room == kNoLink) return true;
  const Content& queued = t_.links[item.room].contents[state_[t_.link_component(item.room)]];
  const LinkSpec& link = t_.system.spec().links[item.room];
  if (queued.room_taken < link.room && queued.size < link.capacity) return true;
  std::atomic<bool>& hit = t_.bound_hit[t_.bound_hit.size() - 2];
  if (!hit.load(std::memory_order_relaxed)) hit.store(true, std::memory_order_relaxed);
  return false;
}

// Only links that changed or whose receiver changed can hold newly inert messages.
bool SuccessorBuilder::drop_inert() {
  for (std::size_t i = first_; i < out_.changes.size(); ++i) {
    const std::size_t component = out_.changes[i].component;
    if (component >= t_.first_link) {
      if (!drop_inert(static_cast<LinkId>(component - t_.first_link))) return false;
    } else if (component > 0) {
      for (const LinkId link : t_.links_into[component - 1]) {
        if (!drop_inert(link)) return false;
      }
    }
  }
  return true;
}

bool SuccessorBuilder::drop_inert(LinkId link) {
  const std::size_t component = t_.link_component(link);
  const Id content = get(component);
  if (content == 0) return true;
  const Id state = get(t_.state_component(t_.receivers[link]));
  const auto found = t_.links[link].filtered.find(pair_key(content, state));
  if (found == t_.links[link].filtered.end()) {
    miss = {Miss::Kind::filter, kNoActor, content, state, link};
    return false;
  }
  if (found->second != content) set(component, found->second);
  return true;
}

}  // namespace slotlab::sim
