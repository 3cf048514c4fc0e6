// Decides whether a state is stuck only because a step budget is exhausted. A real system retries
// without limit, so the run is continued with the budgets lifted and without further faults. If it
// recovers, the state is not a liveness counterexample. See "Exhausted budgets" in
// docs/internals/search.md.
#include <optional>
#include <shared_mutex>

#include "sim/base/ranges.h"
#include "sim/random/random.h"
#include "sim/statespace/system_tables.h"

namespace slotlab::sim {
namespace {

constexpr int kMaxRetries = 32;  // budgeted steps in one continuation
constexpr int kMaxContinuationEvents = 50'000;
constexpr int kStableEvents = 200;  // how long the goal of eventually-always must stay true

const EnabledStep& find_step(const World& world, Action action) {
  return *find_by(world.enabled_steps(action.actor()), &EnabledStep::code, action.b());
}

// Returns the index of an exhausted budget that alone disables a fair step.
std::optional<std::size_t> find_blocking_budget(const SystemTables& tables,
                                                std::span<const std::uint32_t> state) {
  const Environment& environment = tables.environments[state[0]].environment;
  for (std::size_t i = 0; i < tables.actors.size(); ++i) {
    const ActorId actor{static_cast<std::uint8_t>(i)};
    const Id local = state[tables.state_component(actor)];
    for (EnabledStep step : tables.cache.state(actor, local).steps) {
      if (!step.fair || step.budget >= environment.steps_used.size() ||
          tables.system.permits_step(environment, actor, step)) {
        continue;
      }
      const std::size_t budget = std::exchange(step.budget, kNoBudget);
      if (tables.system.permits_step(environment, actor, step)) return budget;
    }
  }
  return std::nullopt;
}

// Returns a world in `state` in which every step budget has kMaxRetries uses left.
World refill_budgets(const SystemTables& tables, std::span<const std::uint32_t> state) {
  const StateView view(tables, state);
  SystemSpec spec = tables.system.spec();
  for (StepBudget& budget : spec.step_budgets) budget.max_count = kMaxRetries;
  for (std::size_t i = 0; i < spec.actors.size(); ++i) {
    spec.actors[i] = view.actor(static_cast<ActorId>(i)).clone();
  }
  Environment environment = view.environment();
  std::ranges::fill(environment.steps_used, 0);
  std::vector<std::vector<MessagePtr>> links(tables.links.size());
  for (LinkId link = 0; link < links.size(); ++link) {
    for (const Id item :
         tables.links[link].channel_states[state[tables.link_component(link)]].items) {
      const Id message = tables.cache.input(tables.receivers[link], item).message;
      links[link].push_back(tables.cache.message(message));
    }
  }
  return {std::make_shared<const System>(std::move(spec)), std::move(environment),
          std::move(links)};
}

// Runs a benign schedule: rounds of all fair actions in a random order, in which a message arrives
// as soon as it is sent. Returns true if `goal` becomes true and stays so for `duration` events or
// until the run ends.
bool recovers(World& world, const Predicate& goal, int duration) {
  Random random(1);
  std::vector<Action> deliveries, round;
  int true_for = 0;
  for (int events = 0, retries = 0; events < kMaxContinuationEvents && retries < kMaxRetries;) {
    if (deliveries.empty() && round.empty()) {
      for (const Action action : world.enabled_actions()) {
        const bool is_fair = action.kind() == ActionKind::step ? find_step(world, action).fair
                                                               : !is_fault(action.kind());
        if (is_fair) (action.kind() == ActionKind::deliver ? deliveries : round).push_back(action);
      }
    }
    std::vector<Action>& due = deliveries.empty() ? round : deliveries;
    if (due.empty()) break;
    std::swap(due[static_cast<std::size_t>(random.below(due.size()))], due.back());
    const Action next = due.back();
    // A link stays due until it is empty.
    const bool is_enabled = world.is_enabled(next);
    if (!is_enabled || next.kind() != ActionKind::deliver) due.pop_back();
    if (!is_enabled) continue;
    if (next.kind() == ActionKind::step && find_step(world, next).budget != kNoBudget) ++retries;
    for (const LinkId link : world.take(next, TraceLevel::none).sent_on)
      deliveries.push_back(Action::make(ActionKind::deliver, link));
    ++events;
    true_for = goal(world) ? true_for + 1 : 0;
    if (true_for == duration) break;
  }
  return true_for > 0;
}

}  // namespace

bool SystemSpace::has_step_budgets() const { return !system().spec().step_budgets.empty(); }

std::string SystemSpace::find_blocking_bound(std::span<const std::uint32_t> state,
                                             std::size_t property) const {
  const std::shared_lock lock(tables_->mutex);
  const auto budget = find_blocking_budget(*tables_, state);
  if (!budget) return {};
  const Property& checked = tables_->properties[property];
  World world = refill_budgets(*tables_, state);
  const bool has_recovered = checked.modality == Modality::leads_to
                                 ? recovers(world, checked.then, 1)
                                 : recovers(world, checked.holds, kStableEvents);
  if (!has_recovered) return {};
  return system().bounds()[system().spec().faults.size() + *budget].name;
}

}  // namespace slotlab::sim
