// Decides whether a state is stuck only because a step budget is exhausted. A real system retries
// without limit, so the run is continued with the budgets lifted and without further faults. If it
// recovers, the state is not a liveness counterexample. See "Exhausted budgets" in
// docs/internals/search.md.
#include <mutex>
#include <numeric>
#include <optional>

#include "sim/random/random.h"
#include "sim/statespace/stepper.h"

namespace slotlab::sim {
namespace {

constexpr int kMaxRetries = 32;  // budgeted steps in one continuation
constexpr int kMaxContinuationEvents = 50'000;
constexpr int kStableEvents = 200;  // how long the goal of eventually-always must stay true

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

std::shared_ptr<const System> raise_budgets(const System& system) {
  SystemSpec spec = system.spec();
  for (StepBudget& budget : spec.step_budgets) budget.max_count = kMaxRetries;
  return std::make_shared<const System>(std::move(spec));
}

}  // namespace

// The continuations share their transitions. They have tables of their own, because those of the
// search tell which states and bounds it has reached.
class SystemSpace::Retrier {
 public:
  explicit Retrier(const SystemTables& searched)
      : searched_(searched), tables_(raise_budgets(searched.system), {}, {}) {}

  // Runs a benign schedule from `stuck`: rounds of all fair actions in a random order, in which a
  // message arrives as soon as it is sent. Returns true if `goal` becomes true and stays so for
  // `duration` events or until the run ends.
  bool recovers(std::span<const Id> stuck, const Predicate& goal, int duration) {
    GlobalState state = refill_budgets(stuck);
    Random random(1);
    std::vector<Action> deliveries, round;
    std::optional<Fingerprint> evaluated;
    bool is_true = false;
    int true_for = 0;
    for (int events = 0; events < kMaxContinuationEvents && count_retries(state) < kMaxRetries;) {
      deliveries.clear();
      stepper_.visit_deliveries(state, [&](Action action) { deliveries.push_back(action); });
      if (deliveries.empty() && round.empty()) {
        stepper_.visit_actions(state, [&](Action action, bool is_fair) {
          if (is_fair) round.push_back(action);
        });
      }
      std::vector<Action>& due = deliveries.empty() ? round : deliveries;
      if (due.empty()) break;
      std::swap(due[static_cast<std::size_t>(random.below(due.size()))], due.back());
      const Action next = due.back();
      due.pop_back();
      if (!stepper_.is_enabled(state, next)) continue;
      stepper_.take(state, next);
      ++events;
      if (const Fingerprint key = tables_.check_key(state.components); key != evaluated) {
        is_true = goal(StateView(tables_, state.components));
        evaluated = key;
      }
      true_for = is_true ? true_for + 1 : 0;
      if (true_for == duration) break;
    }
    return true_for > 0;
  }

 private:
  int count_retries(const GlobalState& state) const {
    const std::vector<std::uint8_t>& used = stepper_.environment(state).environment.steps_used;
    return std::accumulate(used.begin(), used.end(), 0);
  }

  // Returns `stuck` in the own tables, and with no step budget used.
  GlobalState refill_budgets(std::span<const Id> stuck) {
    const StateView view(searched_, stuck);
    Environment environment = view.environment();
    std::ranges::fill(environment.steps_used, 0);
    GlobalState state{{tables_.intern(environment)}};
    for (std::uint8_t i = 0; i < tables_.actors.size(); ++i)
      state.components.push_back(tables_.intern(ActorId{i}, view.actor(ActorId{i})));
    std::vector<MessagePtr> messages;
    for (LinkId link = 0; link < tables_.links.size(); ++link) {
      messages.clear();
      const Id channel = stuck[searched_.link_component(link)];
      for (const Id item : searched_.links[link].channel_states[channel].items) {
        const ActorInput& input = searched_.cache.input(searched_.receivers[link], item);
        messages.push_back(searched_.cache.message(input.message));
      }
      state.components.push_back(tables_.intern_messages(link, messages));
    }
    return state;  // Nothing reads its fingerprint.
  }

  const SystemTables& searched_;
  SystemTables tables_;
  WorkMeter meter_;
  Stepper stepper_{tables_, meter_};
};

bool SystemSpace::has_step_budgets() const { return !system().spec().step_budgets.empty(); }

std::string SystemSpace::find_blocking_bound(std::span<const std::uint32_t> state,
                                             std::size_t property) const {
  const std::lock_guard lock(tables_->mutex);
  const auto budget = find_blocking_budget(*tables_, state);
  if (!budget) return {};
  InputWatch::note_read(kAllInputs);  // The retrier does not track them.
  const Property& checked = tables_->properties[property];
  if (!retrier_) retrier_ = std::make_shared<Retrier>(*tables_);
  const bool has_recovered = checked.modality == Modality::leads_to
                                 ? retrier_->recovers(state, checked.then, 1)
                                 : retrier_->recovers(state, checked.holds, kStableEvents);
  if (!has_recovered) return {};
  return system().bounds()[system().spec().faults.size() + *budget].name;
}

}  // namespace slotlab::sim
