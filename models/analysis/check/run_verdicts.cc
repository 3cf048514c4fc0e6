#include "models/analysis/check/run_verdicts.h"

#include <algorithm>

#include "sim/search/run_path.h"

namespace slotlab {
namespace {

RunVerdict unseen(const std::string& name, sim::Modality modality) {
  return {.name = name,
          .modality = modality,
          .event = {},
          .explanation = {},
          .holds_at_end = true,
          .violated = false};
}

}  // namespace

RunVerdicts::RunVerdicts(const std::vector<sim::Property>& properties) {
  for (const sim::Property& property : properties) {
    observed_.push_back(unseen(property.name, property.modality));
  }
  history_.resize(observed_.size());
}

RunVerdicts::RunVerdicts(const sim::Space& space) {
  for (std::size_t i = 0; i < space.property_count(); ++i) {
    observed_.push_back(unseen(space.property_name(i), space.property_modality(i)));
  }
  history_.resize(observed_.size());
}

void RunVerdicts::see_one(std::size_t property, bool holds, std::size_t events,
                          const std::function<std::string()>& explain) {
  RunVerdict& observed = observed_[property];
  const bool always = observed.modality == sim::Modality::always;
  const bool sometimes = observed.modality == sim::Modality::sometimes;
  const bool first = !observed.event && ((always && !holds) || (sometimes && holds));
  if (first) observed.event = events;
  if (first || (observed.modality == sim::Modality::eventually_always && !holds)) {
    observed.explanation = explain();
  }
  observed.holds_at_end = holds;
  observed.violated = always && observed.event.has_value();
  history_[property].push_back(holds);
}

void RunVerdicts::see(const std::vector<sim::Property>& properties, const sim::World& world,
                      std::size_t events) {
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const sim::Property& property = properties[i];
    see_one(i, property.holds(world), events,
            [&] { return property.explain ? property.explain(world) : std::string(); });
  }
}

void RunVerdicts::see(const sim::Space& space, const std::vector<std::uint32_t>& state,
                      std::size_t events) {
  const sim::PropertyBits bits = space.check(state);
  for (std::size_t i = 0; i < observed_.size(); ++i) {
    see_one(i, (bits >> i & 1) != 0, events, [&] { return space.explain(i, state); });
  }
}

std::vector<RunVerdict> RunVerdicts::finish(std::optional<std::size_t> cycle_start) const {
  std::vector<RunVerdict> observed = observed_;
  if (!cycle_start) return observed;
  for (std::size_t i = 0; i < observed.size(); ++i) {
    if (observed[i].modality != sim::Modality::eventually_always) continue;
    const auto cycle = history_[i].begin() + static_cast<std::ptrdiff_t>(*cycle_start);
    observed[i].violated = std::find(cycle, history_[i].end(), false) != history_[i].end();
  }
  return observed;
}

std::vector<RunVerdict> run_verdicts(const sim::Space& space, const sim::Run& run) {
  RunVerdicts observer(space);
  std::vector<std::uint32_t> state = space.initial()[run.initial];
  observer.see(space, state, 0);
  for (std::size_t i = 0; i < run.actions.size(); ++i) {
    state = successor(space, state, run.actions[i]);
    observer.see(space, state, i + 1);
  }
  return observer.finish(run.cycle_start == SIZE_MAX ? std::nullopt
                                                     : std::optional(run.cycle_start));
}

bool any_violated(const std::vector<RunVerdict>& observed) {
  return std::any_of(observed.begin(), observed.end(),
                     [](const RunVerdict& each) { return each.violated; });
}

}  // namespace slotlab
