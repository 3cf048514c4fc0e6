#include "models/analysis/check/validation.h"

#include <algorithm>

#include "sim/base/encoder.h"
#include "sim/drive/replay.h"
#include "sim/system/world.h"

namespace slotlab {
namespace {

constexpr int kRoundsMax = 40;  // Rounds of fair actions allowed to reach quiescence.
constexpr int kCyclesMax = 4;  // Iterations allowed for a cycle to close.

class WholeRun {
 public:
  WholeRun(const Subject& whole, std::size_t property)
      : whole_(whole), property_(whole.properties[property]), world_(whole.system) {}

  std::optional<sim::Run> of(const Timeline& told) {
    const std::size_t stem = told.cycle_start.value_or(told.events.size());
    if (!take(told, 0, stem)) return std::nullopt;
    if (property_.modality == sim::Modality::always ||
        property_.modality == sim::Modality::sometimes) {
      const bool wanted = property_.modality == sim::Modality::sometimes;
      while (property_.holds(world_) != wanted) {
        if (!serve_left_out()) return std::nullopt;
      }
      return std::move(run_);
    }
    for (int i = 0; stem < told.events.size(); ++i) {
      if (i == kCyclesMax) return std::nullopt;
      const std::string before = world_.canonical();
      run_.cycle_start = run_.actions.size();
      if (!take(told, stem, told.events.size())) return std::nullopt;
      if (world_.canonical() == before) break;
    }
    if (!stays_broken()) return std::nullopt;
    return std::move(run_);
  }

 private:
  void take(sim::Action action) {
    world_.take(action);
    run_.actions.push_back(action);
  }

  bool take(const Timeline& told, std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) {
      const std::string sentence = told.events[i].sentence.text();
      std::optional<sim::Action> action = sim::find_action(world_, sentence);
      while (!action) {
        if (!serve_left_out()) return false;
        action = sim::find_action(world_, sentence);
      }
      take(*action);
    }
    return true;
  }

  bool is_left_out(sim::ActorId id) const {
    return std::ranges::find(whole_.left_out, world_.system().name(id)) != whole_.left_out.end();
  }

  // Executes one action that involves a pruned node and may unblock an operator: a command to that
  // node, or a delivery outside the cluster bus. Returns false if none is enabled.
  bool serve_left_out() {
    for (const sim::Action action : world_.possible()) {
      if (action.kind() == sim::ActionKind::deliver) {
        const sim::LinkSpec& link = world_.system().spec().links[action.a()];
        if (link.persistent || (!is_left_out(link.from) && !is_left_out(link.to))) continue;
      } else {
        const auto& operators = whole_.cast->operators;
        const sim::ActorId who{static_cast<std::uint8_t>(action.a())};
        if (action.kind() != sim::ActionKind::step ||
            std::ranges::find(operators, who) == operators.end() ||
            std::ranges::find(whole_.left_out, world_.describe(action).to) ==
                whole_.left_out.end()) {
          continue;
        }
      }
      take(action);
      return true;
    }
    return false;
  }

  bool is_fair(sim::Action action) const {
    if (action.kind() != sim::ActionKind::step) {
      return action.kind() == sim::ActionKind::deliver || action.kind() == sim::ActionKind::mending;
    }
    const sim::ActorId who{static_cast<std::uint8_t>(action.a())};
    return std::ranges::any_of(world_.enabled_steps(who), [&](const sim::EnabledStep& enabled) {
      return enabled.code == action.b() && enabled.fair;
    });
  }

  std::string actors() const {
    sim::Encoder out;
    for (std::size_t i = 0; i < world_.system().actor_count(); ++i) {
      world_.actor(sim::ActorId{static_cast<std::uint8_t>(i)}).encode(out);
    }
    return out.str();
  }

  bool is_broken() const {
    return property_.modality == sim::Modality::leads_to ? !property_.then(world_)
                                                         : !property_.holds(world_);
  }

  // Executes all fair actions until the actors reach a fixed point, then evaluates the property.
  bool stays_broken() {
    std::string before = actors();
    for (int round = 0, same = 0; round < kRoundsMax; ++round) {
      for (const sim::Action action : world_.possible()) {
        if (!world_.is_possible(action) || !is_fair(action)) continue;
        world_.take(action);
        if (property_.modality == sim::Modality::leads_to && property_.then(world_)) return false;
      }
      std::string after = actors();
      same = after == before ? same + 1 : 0;
      // Two rounds, because a message sent in one round is delivered in the next.
      if (same == 2) return is_broken();
      before = std::move(after);
    }
    return false;
  }

  const Subject& whole_;
  const sim::Property& property_;
  sim::World world_;
  sim::Run run_;
};

}  // namespace

std::optional<sim::Run> run_in_whole(const Subject& whole, const Timeline& told,
                                     std::size_t property) {
  return WholeRun(whole, property).of(told);
}

}  // namespace slotlab
