#include "cli/commands/show/run_selection.h"

#include <fmt/format.h>

#include "cli/interrupt.h"
#include "cli/report/explanation_report.h"
#include "cli/report/progress.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/run_verdicts.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/base/quantities.h"
#include "sim/behaviour/concretize.h"
#include "sim/drive/timed.h"

namespace slotlab::cli {
namespace {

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

std::vector<PageExplanation::Ordering> extract_page_orderings(const Json& report) {
  std::vector<PageExplanation::Ordering> orderings;
  for (const Json& group : report.at("deciding_orderings")) {
    for (const Json& entry : group.at("orderings")) {
      // "after" is null if a single event decides the outcome.
      const Json& after = entry.at("after");
      orderings.push_back({entry.at("before").get<std::string>(),
                           after.is_null() ? std::string() : after.get<std::string>(),
                           entry.at("text").get<std::string>()});
    }
  }
  return orderings;
}

PageExplanation make_page_explanation(const CheckTarget& target,
                                      const explain::ExplanationReport& report,
                                      const sim::Trace& trace) {
  PageExplanation page{.property = target.space->property_name(*report.property),
                       .violation = report.violation,
                       .cause = summarize_explanation(report),
                       .suggestion = report.suggestion,
                       .no_return = std::nullopt,
                       .orderings = extract_page_orderings(explanation_to_json(target, report))};
  // The explanation extends a trace that ends early, so the point of no return may lie beyond it.
  if (report.explanation->given_length == 0 ||
      report.explanation->point_of_no_return <= report.explanation->given_length) {
    page.no_return =
        to_concrete_position(*target.space, trace, report.explanation->point_of_no_return);
  }
  return page;
}

SelectedRun make_selected_run(const CheckTarget& target, const sim::Run& reduced,
                              std::string property_name, std::string origin) {
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run run = concretize(*target.space, *full, reduced);
  return {.trace = make_trace(target, "exhaustive", make_timeline(*full, run)),
          .origin = std::move(origin),
          .explanation = {},
          .property = std::move(property_name)};
}

}  // namespace

SelectedRun select_run(const CheckTarget& target, const std::optional<std::string>& property,
                       SearchOptions search) {
  if (!search.max_states) search.max_states = kMaxSelectionStates;
  const Interrupt interrupt;
  ProgressLine progress(true);
  const explain::ExplanationReport report =
      explain::explain_target(target, nullptr, property, search, progress.make_context());
  if (report.explanation) {
    const std::string property_name = target.space->property_name(*report.property);
    SelectedRun selected = make_selected_run(
        target, make_explained_run(report), property_name,
        fmt::format("a counterexample for '{}' with the fewest faults", property_name));
    selected.explanation = make_page_explanation(target, report, selected.trace);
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
  const auto witness = std::find_if(results.rbegin(), results.rend(), [](const auto& entry) {
    return entry.modality == sim::Modality::sometimes && entry.run;
  });
  SelectedRun selected =
      complete && witness != results.rend()
          ? make_selected_run(target, *witness->run, witness->name,
                              fmt::format("a shortest witness for '{}'", witness->name))
          : simulate_timed_run(target, 1, 200);
  const std::string result = !complete  ? "inconclusive: " + report.inconclusive_reason
                             : property ? fmt::format("'{}' is not violated", *property)
                                        : "no checked property is violated";
  selected.origin = result + "; " + selected.origin;
  selected.verdict = complete ? sim::Verdict::holds : sim::Verdict::inconclusive;
  return selected;
}

SelectedRun simulate_timed_run(const CheckTarget& target, std::uint64_t seed, std::uint64_t steps) {
  sim::World world(target.system);
  sim::TimedOptions options;
  options.seed = seed;
  options.max_events = steps;
  options.random_faults = true;
  options.quiescence_period = sim::seconds(5);
  const sim::RunResult run = sim::run_timed(world, options);
  SelectedRun selected{
      .trace = make_empty_trace(target, "timed"), .origin = {}, .explanation = {}, .property = {}};
  selected.trace.seed = seed;
  selected.trace.events = sim::trace_events(run, sim::Clock::virtual_time);
  selected.origin = fmt::format("a run in virtual time, seed {}, ended after {}: {}", seed,
                                format_count(run.events, "event"), sim::to_text(run.stop_reason));
  return selected;
}

std::optional<PageExplanation> explain_trace_for_page(const CheckTarget& target,
                                                      const sim::Trace& trace,
                                                      const std::string& path,
                                                      const std::optional<std::string>& property,
                                                      const SearchOptions& search) {
  std::optional<std::string> violated = property;
  if (!violated && !trace.property.empty()) violated = trace.property;
  if (!violated) {
    const std::unique_ptr<sim::Space> full = target.full_space();
    for (const RunVerdict& entry : evaluate_run(*full, resolve_trace_actions(*full, trace, path))) {
      if (entry.violated && !violated) violated = entry.name;
    }
  }
  if (!violated) return std::nullopt;
  const Interrupt interrupt;
  ProgressLine progress(true);
  const explain::ExplanationReport report =
      explain::explain_target(target, &trace, violated, search, progress.make_context());
  if (!report.explanation) return std::nullopt;
  return make_page_explanation(target, report, trace);
}

}  // namespace slotlab::cli
