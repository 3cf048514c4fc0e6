#include "tools/analysis/check/stage_results.h"

#include <algorithm>

#include "models/operator/operator.h"
#include "models/properties/names.h"
#include "sim/base/printable.h"
#include "sim/system/world.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {

bool PropertyEvidence::is_decided() const {
  // A run without a severity is the witness of a `sometimes` property.
  if (worst.run) return !worst.severity || worst.severity == sim::Severity::permanent;
  return exhaustive && exhaustive->verdict != sim::Verdict::inconclusive;
}

void PropertyEvidence::add_run(const sim::PropertyResult& found, std::size_t found_order,
                               std::uint32_t found_delays) {
  const bool is_level = found.found_by == sim::SearchStage::level;
  const auto rank = [&](const sim::PropertyResult& each) {  // The greater rank is reported.
    const std::int64_t faults = prefers_fewer_faults ? count_faults(*each.run) : 0;
    return std::pair(each.severity, -faults);
  };
  if (worst.run && rank(found) < rank(worst)) return;
  // Only a level gives the exact number of delays. Ignore a tie unless it supplies that number.
  const bool is_tie = worst.run && rank(found) == rank(worst);
  const bool makes_delays_exact = is_level && !has_exact_delays;
  if (is_tie && !makes_delays_exact) return;
  delays = found_delays;
  has_exact_delays = is_level;
  if (is_tie && worst.found_by == sim::SearchStage::exhaustive) return;  // That run is shortest.
  worst = found;
  order = found_order;
}

void add_statistics(sim::ExploreResult& total, const sim::ExploreResult& other) {
  if (total.states == 0) {  // The first search also supplies the members that are not counts.
    total = other;
    return;
  }
  total.states += other.states;
  total.transitions += other.transitions;
  total.depth = std::max(total.depth, other.depth);
  total.collision_probability += other.collision_probability;
  total.frontier_size += other.frontier_size;
}

sim::PropertyResult decide_property(const PropertyEvidence& evidence,
                                    const std::string& shortfall) {
  if (evidence.worst.run) return evidence.worst;
  if (evidence.is_decided()) return *evidence.exhaustive;
  sim::PropertyResult result = evidence.worst;  // Without a run, it only names the property.
  if (evidence.exhaustive) result = *evidence.exhaustive;
  if (evidence.level) result = *evidence.level;
  if (evidence.gap.empty() && shortfall.empty()) return result;
  result.verdict = sim::Verdict::inconclusive;
  if (!evidence.gap.empty()) {
    result.explanation = evidence.gap;
  } else if (evidence.level) {
    result.explanation += ", but " + shortfall;
  }
  return result;
}

ProcedureStop describe_stop(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  for (const sim::Action action : run.actions) world.take(action, sim::TraceLevel::none);
  ProcedureStop stop;
  // Describes the first operator that has got an error, or else the first that is still at a step.
  for (const sim::ActorId id : target.roles->operators) {
    const auto& op = static_cast<const oper::Operator&>(world.actor(id));
    if (op.is_done() || (!op.is_refused() && !stop.step.empty())) continue;
    // phase() counts the finished steps. Those of a tool, such as redis-cli, are not the user's.
    if (!op.config().tool) stop.step = op.plan().at(op.phase()).label.value;
    stop.reply = printable(op.format_error());
    if (op.is_refused()) break;  // It has got an error.
  }
  stop.open_slot = properties::find_violation(
      properties::make_property(properties::kNoOpenSlots, sim::Modality::always, target.roles),
      world);
  stop.needs_fault = count_faults(run) > 0;
  return stop;
}

}  // namespace slotlab
