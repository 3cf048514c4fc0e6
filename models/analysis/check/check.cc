#include "models/analysis/check/check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/quantities.h"
#include "models/analysis/check/validation.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/concretize.h"
#include "sim/behaviour/system_space.h"

namespace slotlab {
namespace {

// Returns the identity that a checkpoint must match. It covers the scenario text, dialect,
// reductions and model sources.
std::string identity(const Subject& subject) {
  std::string text = fmt::format("'{}'", subject.title);
  if (!subject.dialect.empty()) text += ", dialect " + subject.dialect;
  text += fmt::format(", search {}, rules {}", word(subject.search), kRulesDigest);
  if (!subject.left_out.empty()) {
    text += fmt::format(", without {}", fmt::join(subject.left_out, ", "));
  }
  if (subject.scenario_text.empty()) return text;
  return text + fmt::format(", text {:016x}", XXH3_64bits(subject.scenario_text.data(),
                                                          subject.scenario_text.size()));
}

// The default limit counts states, so that results are equal on every machine. Any explicit limit
// or checkpoint option disables it.
std::uint64_t states_max(const Subject& subject, const SearchOptions& options) {
  const sim::Budget& budget = options.budget;
  const bool told = options.max_states || options.max_depth || options.checkpoint ||
                    options.resume || budget.memory_max_bytes != 0 || budget.seconds_max > 0;
  return told || subject.system == nullptr ? UINT64_MAX : kCheckedStatesMax;
}

// Appends the limits in `options` to the scenario's bounds, since both restrict the search.
void add_own_bounds(const SearchOptions& options, std::uint64_t usual_max,
                    sim::ExploreResult& result) {
  const auto add = [&](const std::string& name, const char* reason) {
    result.bounds.push_back({.name = name, .hit = result.stopped_by == reason});
  };
  if (options.max_depth) add(fmt::format("depth {}", *options.max_depth), "depth");
  if (options.max_states || result.stopped_by == "states") {
    add(counted(options.max_states.value_or(usual_max), "state"), "states");
  }
  const sim::Budget& budget = options.budget;
  if (budget.memory_max_bytes != 0)
    add(bytes_text(budget.memory_max_bytes) + " of memory", "memory");
  if (budget.seconds_max > 0) add(fmt::format("{:.0f} s", budget.seconds_max), "time");
}

sim::Verdict overall(const Subject& subject, const std::vector<sim::PropertyResult>& properties) {
  sim::Verdict verdict = sim::Verdict::holds;
  for (const sim::PropertyResult& property : properties) {
    if (!subject.must_reach && property.modality == sim::Modality::sometimes) continue;
    if (property.verdict == sim::Verdict::violated) return sim::Verdict::violated;
    if (property.verdict == sim::Verdict::inconclusive) verdict = sim::Verdict::inconclusive;
  }
  return verdict;
}

Status status_without_expectation(sim::Verdict verdict) {
  switch (verdict) {
    case sim::Verdict::holds:
      return Status::passed;
    case sim::Verdict::violated:
      return Status::failed;
    case sim::Verdict::inconclusive:
      return Status::inconclusive;
  }
  return Status::inconclusive;
}

// An unexpected verdict takes precedence over an inconclusive one.
void compare(const std::vector<sim::Verdict>& expected, Judgement& judgement) {
  judgement.status = Status::passed;
  const auto& properties = judgement.result.properties;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const bool open = properties[i].verdict == sim::Verdict::inconclusive;
    judgement.surprising[i] = !open && properties[i].verdict != expected[i];
    if (judgement.surprising[i]) judgement.status = Status::failed;
    if (open && judgement.status == Status::passed) {
      judgement.status = Status::inconclusive;
    }
  }
  judgement.as_expected = judgement.status == Status::passed;
}

std::optional<Timeline> timeline_of(const Subject& subject, const sim::PropertyResult& property) {
  if (!property.run) return std::nullopt;
  if (subject.system) return tell(subject.system, *property.run);
  return tell(*subject.full_space(), *property.run);
}

// Maps the traces of the reduced cluster to the full cluster. Returns nullopt if one of them does
// not reproduce there, which means that a pruned node affects the result.
std::optional<Judgement> confirmed(const Subject& subject, Judgement judgement) {
  for (std::size_t i = 0; i < judgement.result.properties.size(); ++i) {
    sim::PropertyResult& property = judgement.result.properties[i];
    if (!property.run) continue;
    const std::size_t events = property.run->actions.size();
    property.run = run_in_whole(subject, *judgement.timelines[i], i);
    if (!property.run) return std::nullopt;
    // Events that involve pruned nodes.
    const std::size_t more = property.run->actions.size() - events;
    if (property.depth) *property.depth += static_cast<std::uint32_t>(more);
    judgement.timelines[i] = tell(subject.system, *property.run);
  }
  return judgement;
}

// TCP does not drop messages. A counterexample in which a full link does is possibly spurious.
void reject_overflowing_runs(const Subject& subject, sim::ExploreResult& result) {
  if (!subject.system) return;
  for (sim::PropertyResult& property : result.properties) {
    if (!property.run || property.verdict != sim::Verdict::violated) continue;
    sim::World world(subject.system);
    // A cycle may keep sending to a node that never reads; that loses nothing.
    const std::size_t stem = std::min(property.run->cycle_start, property.run->actions.size());
    for (const sim::Action action : std::span(property.run->actions).first(stem)) {
      world.take(action, sim::Telling::nothing);
    }
    if (!world.capacity_hit()) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation = "the counterexample overflows a link; raise 'max-messages-in-flight'";
    property.run.reset();
    property.depth.reset();
  }
}

// Returns "no run completes step 2", or an empty string. REQUIRES: `space` was fully explored.
std::string find_unreached_step(const Subject& subject, const sim::SystemSpace& space) {
  for (std::size_t i = 0; i < subject.scenario->operators.size(); ++i) {
    const auto& steps = subject.scenario->operators[i].steps;
    const std::uint32_t completed = space.max_phase(subject.cast->operators[i]);
    if (completed < steps.size()) return "no run completes step " + steps[completed].label.value;
  }
  return {};
}

// Returns the restrictions that only the search reveals.
std::vector<scenario::Assumption> find_restrictions(const Subject& subject,
                                                    const sim::ExploreResult& result) {
  std::vector<scenario::Assumption> list;
  const auto* space = dynamic_cast<const sim::SystemSpace*>(subject.space.get());
  if (!subject.system || space == nullptr) return list;
  // System::bounds() lists the link capacity last.
  if (subject.system->link_count() > 0 && !result.bounds.empty() && result.bounds.back().hit) {
    list.push_back({"link-capacity", "at most " + result.bounds.back().name});
  }
  const std::string unreached = result.complete ? find_unreached_step(subject, *space) : "";
  if (!unreached.empty()) list.push_back({"unreached-steps", unreached});
  return list;
}

}  // namespace

void require_coverage(const Subject& subject, sim::ExploreResult& result) {
  const auto* space = dynamic_cast<const sim::SystemSpace*>(subject.space.get());
  if (!subject.system || space == nullptr || !result.complete) return;
  const bool reports_progress = std::ranges::any_of(result.properties, [](const auto& property) {
    return property.name == "procedure-done" || property.name == "command-refused";
  });
  std::string gap = reports_progress ? "" : find_unreached_step(subject, *space);
  const std::vector<sim::FaultRule>& faults = subject.system->spec().faults;
  for (std::size_t rule = 0; rule < faults.size(); ++rule) {
    if (!space->was_injected(rule)) {
      gap = fmt::format("no run reaches the fault '{}'", faults[rule].name);
    }
  }
  for (sim::PropertyResult& property : result.properties) {
    if (gap.empty() || property.verdict != sim::Verdict::holds || property.run) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation = gap;
  }
}

Judgement judge(Subject& subject, const SearchOptions& options,
                const AnalysisContext& context) {
  if (subject.focus) {
    auto found = confirmed(subject, judge(*subject.focus, options, context));
    if (found) {
      subject.settings = subject.focus->settings;
      found->assumptions.push_back({"pruned-nodes", "pruned: " + subject.left_out_text});
      return std::move(*found);
    }
    subject.focus = nullptr;
    subject.left_out.clear();
  }
  const std::uint64_t usual_max = states_max(subject, options);
  sim::ExploreOptions explore = explore_options(options, usual_max);
  explore.progress = context.on_search_progress;
  explore.warn = context.on_warning;
  explore.checkpoint.subject = identity(subject);
  explore.ranks = context.communicator;
  if (explore.ranks != nullptr) explore.threads = 1;
  Judgement judgement;
  judgement.result = sim::explore(*subject.space, explore);
  sim::concretize(*subject.space, *subject.full_space(), judgement.result);
  require_coverage(subject, judgement.result);
  reject_overflowing_runs(subject, judgement.result);
  judgement.assumptions = subject.assumptions;
  std::ranges::move(find_restrictions(subject, judgement.result),
                    std::back_inserter(judgement.assumptions));
  add_own_bounds(options, usual_max, judgement.result);
  judgement.initial_states = subject.space->initial().size();
  const auto& properties = judgement.result.properties;
  judgement.verdict = overall(subject, properties);
  judgement.status = status_without_expectation(judgement.verdict);
  judgement.surprising.assign(properties.size(), false);
  if (subject.expects_something) compare(subject.expected, judgement);
  for (const sim::PropertyResult& property : properties) {
    judgement.timelines.push_back(timeline_of(subject, property));
  }
  return judgement;
}

std::optional<std::size_t> first_violated(const Judgement& judgement) {
  std::optional<std::size_t> first;
  const auto& properties = judgement.result.properties;
  if (judgement.asked) {
    if (properties[*judgement.asked].run) first = judgement.asked;
    return first;
  }
  for (std::size_t i = 0; i < properties.size(); ++i) {
    if (properties[i].verdict != sim::Verdict::violated || !properties[i].run) continue;
    const auto rank = [&](std::size_t p) {
      return std::pair(!judgement.surprising[p], properties[p].run->actions.size());
    };
    if (!first || rank(i) < rank(*first)) first = i;
  }
  return first;
}

const char* verdict_word(sim::Verdict verdict) {
  switch (verdict) {
    case sim::Verdict::holds:
      return "holds";
    case sim::Verdict::violated:
      return "violated";
    case sim::Verdict::inconclusive:
      return "inconclusive";
  }
  return "";
}

const char* modality_word(sim::Modality modality) {
  switch (modality) {
    case sim::Modality::always:
      return "always";
    case sim::Modality::eventually_always:
      return "eventually-always";
    case sim::Modality::leads_to:
      return "leads-to";
    case sim::Modality::sometimes:
      return "sometimes";
  }
  return "";
}

}  // namespace slotlab
