#include "tools/analysis/show/extra_faults.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/drive/replay.h"
#include "sim/statespace/system_space.h"

namespace slotlab::show {
namespace {

constexpr std::uint8_t kExtraFaultBudget = 254;  // the maximum for a fault rule

// Returns true if the rules added by enable_all_faults() allow everything that `fault` allows.
bool is_subsumed_fault(const scenario::Scenario& scenario, const scenario::FaultSpec& fault) {
  if (fault.kind == sim::FaultKind::abort) return true;
  const bool only_nodes = std::ranges::all_of(
      fault.actors, [&](const auto& actor) { return scenario.node(actor.value) != nullptr; });
  const bool splits_groups = fault.kind == sim::FaultKind::partition && fault.actors.size() > 2;
  return only_nodes && !splits_groups && fault.kind != sim::FaultKind::drop_reply &&
         fault.recovers && fault.symmetric && !fault.power_loss;
}

// The state space of a system, starting from a given state.
class ContinuationSpace : public sim::SystemSpace {
 public:
  ContinuationSpace(const sim::World& current, std::shared_ptr<const sim::System> system,
                    const std::vector<sim::Property>& properties, bool drop_inert)
      : SystemSpace(std::move(system), properties, {.drop_inert = drop_inert}), start_(current) {}
  std::vector<std::vector<std::uint32_t>> initial() const override {
    return {intern_state(start_)};
  }

 private:
  sim::World start_;
};

}  // namespace

CheckTarget enable_all_faults(const CheckTarget& target) {
  scenario::Scenario scenario = *target.scenario;
  // Both targets must have the same nodes, so that a run of one continues in the other.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  std::erase_if(scenario.faults,
                [&](const auto& fault) { return is_subsumed_fault(scenario, fault); });
  for (scenario::OperatorSpec& op : scenario.operators) op.may_abort = false;
  const auto allow = [&](sim::FaultKind kind) {
    scenario::FaultSpec fault;
    fault.kind = kind;
    fault.any = true;
    fault.max_count = kExtraFaultBudget;
    scenario.faults.push_back(fault);
  };
  allow(sim::FaultKind::crash);
  if (scenario.nodes.size() > 1) allow(sim::FaultKind::partition);
  allow(sim::FaultKind::pause);
  if (!scenario.operators.empty()) allow(sim::FaultKind::abort);
  return make_target(scenario, target.dialect, SearchKind::exact);
}

bool is_equivalent_event(const sim::EventId& a, const sim::EventId& b) {
  if (a.kind == sim::EventKind::deliver) return a == b;
  if (a.kind != b.kind || a.args != b.args) return false;
  // A rule may list the sides of a symmetric partition in either order.
  const bool symmetric =
      (a.kind == sim::EventKind::partition || a.kind == sim::EventKind::heal) && a.args.empty();
  return (a.actor == b.actor && a.peer == b.peer) ||
         (symmetric && a.actor == b.peer && a.peer == b.actor);
}

CheckTarget make_continuation(const CheckTarget& original, const CheckTarget& extended,
                              const std::vector<sim::TraceEvent>& prefix) {
  sim::World extended_world(extended.system);
  sim::replay(extended_world, prefix);
  CheckTarget target = make_target(*original.scenario, original.dialect, SearchKind::exact);
  sim::SystemSpec spec = target.system->spec();
  for (std::size_t rule = 0; rule < extended_world.environment().faults_used.size(); ++rule) {
    const std::uint8_t uses = extended_world.environment().faults_used[rule];
    if (uses == 0) continue;
    spec.faults.push_back(extended.system->spec().faults[rule]);
    spec.faults.back().max_count = uses;
  }
  target.system = std::make_shared<const sim::System>(std::move(spec));

  sim::World current(target.system);
  for (const sim::TraceEvent& event : prefix) {
    std::vector<sim::Action> enabled = current.enabled_actions();
    std::ranges::reverse(enabled);  // Prefer the rules appended above.
    const auto match = std::ranges::find_if(enabled, [&](sim::Action action) {
      return is_equivalent_event(current.describe(action).id, event.id);
    });
    SIM_ASSERT(match != enabled.end(), event.text());
    current.take(*match, sim::TraceLevel::none);
    target.prefix.push_back(*match);
  }
  const auto space = [current, system = target.system,
                      properties = target.properties](bool drop_inert) {
    return std::make_unique<ContinuationSpace>(current, system, properties, drop_inert);
  };
  target.full_space = [space] { return space(false); };
  target.space = space(true);
  return target;
}

}  // namespace slotlab::show
