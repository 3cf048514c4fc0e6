#include "tools/analysis/search/validation.h"

#include <algorithm>

#include "models/protocol/packet.h"
#include "sim/base/encoder.h"
#include "sim/drive/replay.h"

namespace slotlab {
namespace {

constexpr int kMaxFairRounds = 40;      // Rounds of fair actions allowed to reach quiescence.
constexpr int kMaxCycleIterations = 4;  // Iterations allowed for a cycle to close.

class CounterexampleValidator {
 public:
  CounterexampleValidator(const CheckTarget& target, std::size_t property)
      : target_(target), property_(target.properties[property]), world_(target.system) {}

  std::optional<sim::Run> validate(const Timeline& timeline) {
    using enum sim::Modality;
    const std::span events(timeline.events);
    const std::size_t cycle_start = timeline.cycle_start.value_or(events.size());
    if (!replay(events.first(cycle_start))) return std::nullopt;
    if (property_.modality == always || property_.modality == sometimes) {
      while (!was_decided_ && !is_decided()) {  // Commands to pruned nodes may be outstanding.
        if (!step_pruned_nodes()) return std::nullopt;
      }
    } else if (!close_cycle(events.subspan(cycle_start)) || !is_permanently_violated()) {
      return std::nullopt;
    }
    return std::move(run_);
  }

 private:
  // Repeats the cycle until the whole state recurs, including that of the pruned nodes.
  bool close_cycle(std::span<const TimelineEvent> cycle) {
    if (cycle.empty()) return true;
    for (int i = 0; i < kMaxCycleIterations; ++i) {
      const std::string before = world_.encode_state();
      run_.cycle_start = run_.actions.size();
      if (!replay(cycle)) return false;
      if (world_.encode_state() == before) return true;
    }
    return false;
  }

  // Whether the current state violates the invariant, or satisfies the `sometimes` property.
  bool is_decided() const { return property_.holds(world_) == is_goal(property_); }

  void take(sim::Action action) {
    was_decided_ = was_decided_ || is_decided();
    world_.take(action);
    run_.actions.push_back(action);
  }

  // Returns false if the steps of the pruned nodes cannot enable one of the events.
  bool replay(std::span<const TimelineEvent> events) {
    for (const TimelineEvent& event : events) {
      while (!sim::find_action(world_, event.label.id)) {
        if (!step_pruned_nodes()) return false;
      }
      take(*sim::find_action(world_, event.label.id));
    }
    return true;
  }

  bool is_pruned(const std::string& name) const { return contains(target_.pruned_nodes, name); }

  // Whether the action is an operator's command to a pruned node, or a delivery to or from one
  // outside the cluster bus.
  bool involves_pruned_node(sim::Action action) {
    const sim::System& system = world_.system();
    if (action.kind() == sim::ActionKind::deliver) {
      const sim::LinkSpec& link = system.spec().links[action.a()];
      const bool is_bus = link.stream == protocol::kOutbound || link.stream == protocol::kReplies;
      return !is_bus && (is_pruned(system.name(link.from)) || is_pruned(system.name(link.to)));
    }
    if (action.kind() != sim::ActionKind::step) return false;
    const bool is_operator = contains(target_.roles->operators, action.actor());
    return is_operator && is_pruned(world_.identify(action).peer);
  }

  // Executes an action for which involves_pruned_node() holds. Returns false if none is enabled.
  bool step_pruned_nodes() {
    for (const sim::Action action : world_.enabled_actions()) {
      if (!involves_pruned_node(action)) continue;
      take(action);
      return true;
    }
    return false;
  }

  // Whether the action must eventually happen if it stays enabled. A fault need not.
  bool is_fair(sim::Action action) const {
    if (action.kind() != sim::ActionKind::step) {
      return action.kind() == sim::ActionKind::deliver ||
             action.kind() == sim::ActionKind::recovery;
    }
    const sim::StepCode code = action.b();
    return std::ranges::any_of(world_.enabled_steps(action.actor()),
                               [&](const auto& step) { return step.code == code && step.fair; });
  }

  std::string encode_actors() const {  // Omits the links, on which heartbeats never cease.
    sim::Encoder out;
    for (std::size_t i = 0; i < world_.system().actor_count(); ++i) {
      world_.actor(sim::ActorId{static_cast<std::uint8_t>(i)}).encode(out);
    }
    return out.str();
  }

  // Executes all fair actions until the actors reach a fixed point, then evaluates the property.
  bool is_permanently_violated() {
    const bool is_leads_to = property_.modality == sim::Modality::leads_to;  // P leads to then()
    std::string before = encode_actors();
    for (int round = 0, stable_rounds = 0; round < kMaxFairRounds; ++round) {
      for (const sim::Action action : world_.enabled_actions()) {
        if (!world_.is_enabled(action) || !is_fair(action)) continue;
        world_.take(action);
        if (is_leads_to && property_.then(world_)) return false;
      }
      std::string after = encode_actors();
      stable_rounds = after == before ? stable_rounds + 1 : 0;
      // Two rounds, because a message sent in one round is delivered in the next.
      if (stable_rounds == 2)
        return is_leads_to ? !property_.then(world_) : !property_.holds(world_);
      before = std::move(after);
    }
    return false;
  }

  const CheckTarget& target_;
  const sim::Property& property_;
  sim::World world_;
  sim::Run run_;
  bool was_decided_ = false;  // is_decided() held earlier; a run may continue past that.
};

}  // namespace

std::optional<sim::Run> validate_counterexample(const CheckTarget& target, const Timeline& timeline,
                                                std::size_t property) {
  return CounterexampleValidator(target, property).validate(timeline);
}

}  // namespace slotlab
