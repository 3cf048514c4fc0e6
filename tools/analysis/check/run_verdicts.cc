#include "tools/analysis/check/run_verdicts.h"

#include <algorithm>

#include "sim/search/run_path.h"

namespace slotlab {

RunMonitor::RunMonitor(const sim::Space& space) {
  for (std::size_t i = 0; i < space.property_count(); ++i) {
    verdicts_.push_back({.name = space.property_name(i), .modality = space.property_modality(i)});
  }
  last_false_.resize(verdicts_.size());
}

void RunMonitor::record(std::size_t property, bool holds, std::size_t events,
                        const std::function<std::string()>& explain) {
  RunVerdict& verdict = verdicts_[property];
  const bool always = verdict.modality == sim::Modality::always;
  const bool sometimes = verdict.modality == sim::Modality::sometimes;
  const bool first = !verdict.event && ((always && !holds) || (sometimes && holds));
  if (first) verdict.event = events;
  if (first || (verdict.modality == sim::Modality::eventually_always && !holds)) {
    verdict.explanation = explain();
  }
  verdict.holds_at_end = holds;
  verdict.violated = always && verdict.event.has_value();
  if (!holds) last_false_[property] = events;
}

void RunMonitor::observe(const std::vector<sim::Property>& properties, const sim::World& world,
                         std::size_t events) {
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const sim::Property& property = properties[i];
    record(i, property.holds(world), events,
           [&] { return property.explain ? property.explain(world) : std::string(); });
  }
}

void RunMonitor::observe(const sim::Space& space, const std::vector<std::uint32_t>& state,
                         std::size_t events) {
  const sim::PropertyBits bits = space.check(state);  // Bit i is the value of P for property i.
  for (std::size_t i = 0; i < verdicts_.size(); ++i) {
    record(i, (bits >> i & 1) != 0, events, [&] { return space.explain(i, state); });
  }
}

std::vector<RunVerdict> RunMonitor::finish(std::optional<std::size_t> cycle_start) const {
  std::vector<RunVerdict> verdicts = verdicts_;
  if (!cycle_start) return verdicts;
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (verdicts[i].modality != sim::Modality::eventually_always) continue;
    verdicts[i].violated = last_false_[i] && *last_false_[i] >= *cycle_start;
  }
  return verdicts;
}

std::vector<RunVerdict> evaluate_run(const sim::Space& space, const sim::Run& run) {
  RunMonitor monitor(space);
  const auto states = sim::states_along(space, run);
  for (std::size_t i = 0; i < states.size(); ++i) monitor.observe(space, states[i], i);
  return monitor.finish(run.cycle_start == SIZE_MAX ? std::nullopt
                                                    : std::optional(run.cycle_start));
}

bool any_violated(const std::vector<RunVerdict>& verdicts) {
  return std::ranges::any_of(verdicts, &RunVerdict::violated);
}

}  // namespace slotlab
