#include "sim/property/property.h"

namespace slotlab::sim {

std::vector<Fact> collect_local_views(const SystemView& view) {
  std::vector<Fact> facts;
  const System& system = view.system();
  for (std::size_t a = 0; a < system.actor_count(); ++a) {
    const std::size_t first = facts.size();
    const auto add_status = [&](std::string_view text) {
      facts.push_back(
          {.subject = std::string(kStatus), .value = std::string(text), .text = std::string(text)});
      facts.back().essential = true;
    };
    switch (view.environment().status[a]) {
      case Status::up:
        break;
      case Status::paused:
        add_status(kPaused);
        break;
      case Status::down:
        add_status("down");
        break;
      case Status::permanently_down:
        add_status("permanently down");
        break;
    }
    for (Fact& fact : view.process(ActorId{static_cast<std::uint8_t>(a)}).local_view()) {
      facts.push_back(std::move(fact));
    }
    for (std::size_t i = first; i < facts.size(); ++i) facts[i].actor = system.spec().names[a];
  }
  return facts;
}

}  // namespace slotlab::sim
