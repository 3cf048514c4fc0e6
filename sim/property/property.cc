#include "sim/property/property.h"

namespace slotlab::sim {

std::vector<Fact> collect_local_views(const SystemView& view) {
  constexpr std::string_view kStatusNames[] = {"up", kPaused, "down", "permanently down"};
  std::vector<Fact> facts;
  const System& system = view.system();
  for (std::size_t a = 0; a < system.actor_count(); ++a) {
    const std::size_t first = facts.size();
    if (const Status status = view.environment().status[a]; status != Status::up) {
      const std::string text(kStatusNames[static_cast<std::size_t>(status)]);
      facts.push_back(
          {.subject = std::string(kStatus), .value = text, .text = text, .essential = true});
    }
    for (Fact& fact : view.process(static_cast<ActorId>(a)).local_view()) {
      facts.push_back(std::move(fact));
    }
    for (std::size_t i = first; i < facts.size(); ++i) facts[i].actor = system.spec().names[a];
  }
  return facts;
}

}  // namespace slotlab::sim
