#include "tools/analysis/show/run_selection.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"
#include "sim/explain/shrink.h"
#include "sim/statespace/concretize.h"
#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/run_verdicts.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/analysis/explain/explanation.h"

namespace slotlab::show {
namespace {

using explain::ExplanationReport;

// Higher than the default for explanations: the failover lessons need up to 305,000 states.
constexpr std::uint64_t kMaxSelectionStates = 500'000;

// Returns the length of the shortest prefix of `trace` that contains `events` events of the reduced
// run. The reduction omits deliveries of inert messages.
std::size_t to_concrete_position(const sim::Space& reduced, const sim::Trace& trace,
                                 std::size_t events) {
  std::size_t low = 0, high = trace.events.size();
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    sim::Trace prefix = trace;
    prefix.events.resize(middle);
    prefix.cycle_start.reset();
    if (project_trace(reduced, prefix).actions.size() < events) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

std::vector<std::size_t> find_deciding_positions(const ExplanationReport& report,
                                                 const sim::Trace& trace) {
  std::set<sim::EventId> deciding;
  for (const sim::FaultCase& fault_case : report.explanation->cases) {
    for (const sim::Ordering& ordering : fault_case.orderings) {
      for (const sim::LabelId label : {ordering.before, ordering.after}) {
        if (label != sim::kNoLabel) deciding.insert(report.graph.event_labels[label].id);
      }
    }
  }
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < trace.events.size(); ++i) {
    // Orderings refer to the first occurrence of an event.
    if (deciding.erase(trace.events[i].id) > 0) positions.push_back(i + 1);
  }
  return positions;
}

TraceExplanation make_trace_explanation(const CheckTarget& target, const ExplanationReport& report,
                                        const sim::Trace& trace) {
  TraceExplanation result{.violation = report.violation,
                          .cause = report.cause.text,
                          .no_return = std::nullopt,
                          .deciding = find_deciding_positions(report, trace)};
  // The explanation extends a trace that ends early, so the point of no return may lie beyond it.
  if (report.explanation->given_length == 0 ||
      report.explanation->point_of_no_return <= report.explanation->given_length) {
    result.no_return =
        to_concrete_position(*target.space, trace, report.explanation->point_of_no_return);
  }
  return result;
}

// REQUIRES: `run` is a path of the unreduced space.
SelectedRun make_selected_run(const CheckTarget& target, const sim::Run& run,
                              std::string property_name, std::string origin) {
  return {.trace = make_trace(target, "exhaustive", make_timeline(*target.full_space(), run)),
          .origin = std::move(origin),
          .property = std::move(property_name)};
}

// Textbook models have a state space, but no system of actors.
EvaluatedRun evaluate_on_space(const CheckTarget& target, const sim::Trace& trace) {
  const std::unique_ptr<sim::Space> space = target.full_space();
  const sim::Run run = resolve_trace_actions(*space, trace, target.name);
  return {.timeline = make_timeline(*space, run), .properties = evaluate_run(*space, run)};
}

EvaluatedRun evaluate_on_system(const CheckTarget& target, const sim::Trace& trace) {
  Timeline timeline{.events = {}, .cycle_start = trace.cycle_start};
  sim::World world(target.system);
  RunMonitor monitor(target.properties);
  sim::Run run{.actions = {}, .cycle_start = trace.cycle_start.value_or(SIZE_MAX)};
  monitor.observe(target.properties, world, 0);
  for (const sim::TraceEvent& event : trace.events) {
    const std::optional<sim::Action> action = sim::find_action(world, event.id);
    SIM_ASSERT(action.has_value(), "trace event is not enabled: " + event.text());
    timeline.events.push_back(
        make_timeline_event(*target.system, world.take(*action, sim::TraceLevel::local_views)));
    timeline.events.back().at = event.at;
    run.actions.push_back(*action);
    monitor.observe(target.properties, world, timeline.events.size());
  }
  std::vector<RunVerdict> verdicts = monitor.finish(trace.cycle_start);
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (verdicts[i].violated) verdicts[i].severity = Classifier(target).evaluate(i, run).severity;
  }
  return {.timeline = std::move(timeline), .properties = std::move(verdicts)};
}

// Adds the severity, the delays and the cause of `run`.
// Positions count from the end of the first `offset` events.
void add_run_summary(const CheckTarget& target, const std::string& property, const sim::Run& run,
                     std::size_t offset, std::optional<TraceExplanation>& explanation) {
  const std::size_t index = find_property_index(*target.space, property, "property");
  const RunSummary summary = summarize_run(target, index, run);
  if (!explanation) {
    explanation = {.violation = fmt::format("'{}' is violated", property), .cause = summary.cause};
    if (summary.decisive_event > offset && summary.decisive_event <= run.actions.size()) {
      explanation->deciding = {summary.decisive_event - offset};
    }
  }
  explanation->cause = summary.cause;
  explanation->summary = summary;
}

// Returns the last `sometimes` property that has a witness.
std::optional<std::size_t> find_last_witness(const sim::ExploreResult& search) {
  for (std::size_t i = search.properties.size(); i-- > 0;) {
    const sim::PropertyResult& result = search.properties[i];
    if (result.modality == sim::Modality::sometimes && result.run) return i;
  }
  return std::nullopt;
}

// Returns a witness or a timed run, with the weakest verdict of the selected properties.
SelectedRun select_run_without_violation(const CheckTarget& target, CheckResult result) {
  sim::Verdict verdict = sim::Verdict::holds;
  std::string text = "no checked property is violated";
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = result.search.properties[i];
    if (result.selected_property.value_or(i) != i || verdict == sim::Verdict::inconclusive)
      continue;
    if (property.verdict == sim::Verdict::holds || property.verdict == sim::Verdict::violated) {
      if (result.selected_property) text = fmt::format("'{}' is not violated", property.name);
      continue;
    }
    verdict = result.max_delays ? property.verdict : sim::Verdict::inconclusive;
    text = property.explanation.empty() ? "the search is incomplete" : property.explanation;
  }
  SelectedRun selected;
  result.selected_property = find_last_witness(result.search);
  if (result.selected_property) {
    selected.trace = *make_trace(target, result);
    selected.property = result.search.properties[*result.selected_property].name;
    selected.origin = fmt::format("a witness for '{}'", selected.property);
  } else {
    selected = simulate_timed_run(target, 1, kDefaultTimedEvents);
  }
  selected.verdict = verdict;
  if (verdict != sim::Verdict::holds) {
    selected.inconclusive_reason = text;
    text = fmt::format("{}: {}", verdict_name(verdict), text);
  }
  selected.origin = text + "; " + selected.origin;
  return selected;
}

// Returns the run that `slotlab check` reports.
SelectedRun select_checked_run(const CheckTarget& target,
                               const std::optional<std::string>& property, SearchOptions search,
                               const AnalysisContext& context) {
  std::optional<std::size_t> index;
  if (property) {
    index = find_property_index(*target.space, *property, "--property");
    explain::require_explainable(target, *index);
  }
  search.allow_bounded = true;
  CheckTarget copy = make_target(*target.scenario, target.dialect);
  CheckResult result = check_target(copy, search, context);
  result.selected_property = index;
  index = find_reported_property(result);
  if (!index) return select_run_without_violation(target, std::move(result));
  const sim::PropertyResult& found = result.search.properties[*index];
  SelectedRun selected{.trace = *make_trace(target, result),
                       .origin = fmt::format("a counterexample for '{}'", found.name),
                       .property = found.name,
                       .verdict = sim::Verdict::violated};
  add_run_summary(target, found.name, *found.run, 0, selected.explanation);
  if (!found.explanation.empty()) selected.explanation->violation = found.explanation;
  if (found.severity != sim::Severity::permanent) {
    selected.explanation->severity_search = describe_severity_search(result);
  }
  return selected;
}

// Searches the delay-bounded levels from the end of target.prefix. The trace omits the prefix.
SelectedRun select_bounded_continuation(const CheckTarget& target,
                                        const std::optional<std::string>& property,
                                        const SearchOptions& search) {
  BoundedSearch request{{.max_delays = target.scenario->max_delays.value_or(1),
                         .max_states = search.max_states.value_or(kMaxSelectionStates),
                         .budget = search.budget}};
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    const sim::Property& each = target.properties[i];
    if (each.modality != sim::Modality::sometimes && property.value_or(each.name) == each.name) {
      request.properties.push_back(i);
    }
  }
  if (request.properties.empty()) return {.verdict = sim::Verdict::holds};
  const auto results = slotlab::search(target, request).search.properties;
  const auto worst = std::ranges::max_element(results, {}, [](const sim::PropertyResult& each) {
    return std::pair(each.severity, each.verdict == sim::Verdict::inconclusive);
  });
  if (!worst->run) return {.verdict = worst->verdict, .inconclusive_reason = worst->explanation};
  Timeline timeline = make_timeline(target.system, *worst->run);
  const std::size_t skipped = std::min(target.prefix.size(), timeline.events.size());
  timeline.events.erase(timeline.events.begin(),
                        timeline.events.begin() + static_cast<std::ptrdiff_t>(skipped));
  if (timeline.cycle_start) *timeline.cycle_start -= skipped;
  return {.trace = make_trace(target, "bounded", timeline),
          .origin = fmt::format("a counterexample for '{}'", worst->name),
          .property = worst->name,
          .verdict = sim::Verdict::violated};
}

SelectedRun select_exhaustively(const CheckTarget& target,
                                const std::optional<std::string>& property, SearchOptions search,
                                const AnalysisContext& context) {
  if (!search.max_states) search.max_states = kMaxSelectionStates;
  const ExplanationReport report =
      explain::explain_target(target, nullptr, property, search, context);
  if (report.explanation) {
    const std::string property_name = target.space->property_name(*report.property);
    SelectedRun selected = make_selected_run(
        target, concretize(*target.space, *target.full_space(), make_explained_run(report)),
        property_name,
        fmt::format("a counterexample for '{}' with the fewest faults", property_name));
    selected.explanation = make_trace_explanation(target, report, selected.trace);
    selected.verdict = sim::Verdict::violated;
    return selected;
  }
  const auto& results = report.search.properties;
  // A violation without an explanation. Only a complete search has confirmed its reduction; the
  // counterexample of a truncated one may be spurious.
  if (report.search.complete && report.property &&
      results[*report.property].verdict == sim::Verdict::violated) {
    const sim::PropertyResult& result = results[*report.property];
    SelectedRun selected = make_selected_run(target, *result.run, result.name,
                                             fmt::format("a counterexample for '{}'", result.name));
    selected.verdict = sim::Verdict::violated;
    return selected;
  }
  const bool complete = report.inconclusive_reason.empty();
  const std::optional<std::size_t> witness = find_last_witness(report.search);
  SelectedRun selected =
      complete && witness
          ? make_selected_run(target, *results[*witness].run, results[*witness].name,
                              fmt::format("a shortest witness for '{}'", results[*witness].name))
          : simulate_timed_run(target, 1, kDefaultTimedEvents);
  const std::string result = !complete  ? "inconclusive: " + report.inconclusive_reason
                             : property ? fmt::format("'{}' is not violated", *property)
                                        : "no checked property is violated";
  selected.inconclusive_reason = report.inconclusive_reason;
  selected.origin = result + "; " + selected.origin;
  selected.verdict = complete ? sim::Verdict::holds : sim::Verdict::inconclusive;
  return selected;
}

}  // namespace

SelectedRun select_continuation(const CheckTarget& target,
                                const std::optional<std::string>& property,
                                const SearchOptions& search, const AnalysisContext& context) {
  SelectedRun selected = needs_delay_bound(*target.scenario)
                             ? select_bounded_continuation(target, property, search)
                             : select_exhaustively(target, property, search, context);
  if (selected.verdict != sim::Verdict::violated) return selected;
  sim::Run run = resolve_trace_actions(*target.full_space(), selected.trace, target.name);
  run.actions.insert(run.actions.begin(), target.prefix.begin(), target.prefix.end());
  if (run.cycle_start != SIZE_MAX) run.cycle_start += target.prefix.size();
  add_run_summary(target, selected.property, run, target.prefix.size(), selected.explanation);
  return selected;
}

SelectedRun select_run(const CheckTarget& target, const std::optional<std::string>& property,
                       const SearchOptions& search, const AnalysisContext& context) {
  if (needs_delay_bound(*target.scenario)) {
    return select_checked_run(target, property, search, context);
  }
  SelectedRun selected = select_continuation(target, property, search, context);
  const bool is_final = selected.explanation
                            ? selected.explanation->summary.severity == sim::Severity::permanent
                            : selected.verdict == sim::Verdict::holds || search.max_states;
  if (is_final) return selected;
  SelectedRun checked = select_checked_run(target, property, search, context);
  if (!selected.explanation) return checked;
  if (!checked.explanation) return selected;
  selected.explanation->severity_search = checked.explanation->severity_search;
  const bool is_worse =
      checked.explanation->summary.severity > selected.explanation->summary.severity;
  return is_worse ? checked : selected;
}

SelectedRun simulate_timed_run(const CheckTarget& target, std::uint64_t seed, std::uint64_t steps) {
  sim::World world(target.system);
  sim::TimedOptions options;
  options.seed = seed;
  options.max_events = steps;
  options.random_faults = true;
  options.quiescence_period = sim::seconds(5);
  const sim::RunResult run = sim::run_timed(world, options);
  SelectedRun selected{.trace = make_empty_trace(target, "timed")};
  selected.trace.seed = seed;
  selected.trace.events = sim::trace_events(run, sim::Clock::virtual_time);
  selected.origin = fmt::format("a run in virtual time, seed {}, ended after {}: {}", seed,
                                format_count(run.events, "event"), sim::to_text(run.stop_reason));
  return selected;
}

SelectedRun select_saved_run(const CheckTarget& target, const sim::Trace& trace,
                             const std::string& path) {
  SelectedRun selected{.trace = trace, .origin = "a saved trace", .property = trace.property};
  // Traces with the "replay" driver were built by hand, for example in `slotlab step`.
  if (trace.driver != "replay")
    selected.origin += fmt::format(", found by {} search", trace.driver);
  if (trace.seed) selected.origin += fmt::format(", seed {}", *trace.seed);
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run run = resolve_trace_actions(*full, trace, path);
  for (const RunVerdict& verdict : evaluate_run(*full, run)) {
    if (verdict.violated && selected.property.empty()) selected.property = verdict.name;
  }
  // Liveness counterexamples need the fairness check, which evaluate_run() does not have.
  for (std::size_t i = 0; i < full->property_count(); ++i) {
    const sim::Modality modality = full->property_modality(i);
    if (modality == sim::Modality::always || modality == sim::Modality::sometimes) continue;
    if (!sim::extract_counterexample(*full, run, i)) continue;
    selected.origin += fmt::format("; a counterexample for '{}'", full->property_name(i));
    selected.verdict = sim::Verdict::violated;
  }
  return selected;
}

std::optional<TraceExplanation> explain_trace(const CheckTarget& target, const sim::Trace& trace,
                                              const std::string& property,
                                              const SearchOptions& search,
                                              const AnalysisContext& context) {
  const std::size_t index = find_property_index(*target.space, property, "property");
  if (target.space->property_modality(index) == sim::Modality::sometimes) return std::nullopt;
  std::optional<TraceExplanation> explanation;
  if (!needs_delay_bound(*target.scenario)) {
    const ExplanationReport report =
        explain::explain_target(target, &trace, property, search, context);
    if (report.explanation) explanation = make_trace_explanation(target, report, trace);
  }
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run run = resolve_trace_actions(*full, trace, target.name);
  if (explanation || sim::extract_counterexample(*full, run, index)) {
    add_run_summary(target, property, run, 0, explanation);
  }
  return explanation;
}

EvaluatedRun evaluate_selected_run(const CheckTarget& target, const SelectedRun& run) {
  EvaluatedRun result =
      target.system ? evaluate_on_system(target, run.trace) : evaluate_on_space(target, run.trace);
  result.verdict = any_violated(result.properties)
                       ? sim::Verdict::violated
                       : run.verdict.value_or(sim::Verdict::inconclusive);
  return result;
}

}  // namespace slotlab::show
