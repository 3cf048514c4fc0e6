#include "cli/commands/show/run_selection.h"

#include <fmt/format.h>

#include "cli/report/explanation_report.h"
#include "cli/interrupt.h"
#include "sim/base/quantities.h"
#include "models/analysis/check/run_verdicts.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/behaviour/concretize.h"
#include "sim/drive/timed.h"

namespace slotlab::cli {
namespace {

// Higher than the default for explanations: the failover lessons need up to 305,000 states.
constexpr std::uint64_t kTellingStatesMax = 500'000;

// Returns the length of the shortest prefix of `trace` that contains `events` events of the reduced
// run. The reduction omits deliveries of inert messages.
std::size_t in_whole_run(const sim::Space& reduced, const sim::Trace& trace, std::size_t events) {
  std::size_t low = 0, high = trace.events.size();
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    sim::Trace begin = trace;
    begin.events.resize(middle);
    begin.cycle_start.reset();
    if (abstract(reduced, begin).actions.size() < events) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

std::vector<PageExplanation::Ordering> orderings_of(const Json& explained) {
  std::vector<PageExplanation::Ordering> orderings;
  for (const Json& one : explained.at("deciding_orderings")) {
    for (const Json& each : one.at("orderings")) {
      // "after" is null if a single event decides the outcome.
      const Json& after = each.at("after");
      orderings.push_back({each.at("before").get<std::string>(),
                           after.is_null() ? std::string() : after.get<std::string>(),
                           each.at("text").get<std::string>()});
    }
  }
  return orderings;
}

PageExplanation page_explanation(const Subject& subject, const ExplanationReport& explained,
                                 const sim::Trace& trace) {
  PageExplanation page{.property = subject.space->property_name(*explained.property),
                       .violation = explained.what,
                       .why = answer_text(explained),
                       .remedy = explained.remedy,
                       .no_return = std::nullopt,
                       .orderings = orderings_of(explanation_json(subject, explained))};
  // The explanation extends a trace that ends early, so the point of no return may lie beyond it.
  if (explained.why->given == 0 || explained.why->no_return <= explained.why->given) {
    page.no_return = in_whole_run(*subject.space, trace, explained.why->no_return);
  }
  return page;
}

ChosenRun searched_run(const Subject& subject, const sim::Run& reduced, std::string about,
                       std::string origin) {
  const std::unique_ptr<sim::Space> full = subject.full_space();
  const sim::Run run = concretize(*subject.space, *full, reduced);
  return {.trace = trace_of(subject, "exhaustive", tell(*full, run)),
          .origin = std::move(origin),
          .explanation = {},
          .about = std::move(about)};
}

}  // namespace

ChosenRun telling_run(const Subject& subject, const std::optional<std::string>& property,
                      SearchOptions search) {
  if (!search.max_states) search.max_states = kTellingStatesMax;
  const Interrupt interrupt;
  ProgressLine line(true);
  const ExplanationReport explained = explain_subject(subject, nullptr, property, search, line);
  if (explained.why) {
    const std::string about = subject.space->property_name(*explained.property);
    ChosenRun chosen =
        searched_run(subject, run_explained(explained), about,
                     fmt::format("a counterexample for '{}' with the fewest faults", about));
    chosen.explanation = page_explanation(subject, explained, chosen.trace);
    chosen.verdict = sim::Verdict::violated;
    return chosen;
  }
  const auto& found = explained.search.properties;
  // A violation without an explanation. Only a complete search has confirmed its reduction; the
  // counterexample of a truncated one may be spurious.
  if (explained.search.complete && explained.property &&
      found[*explained.property].verdict == sim::Verdict::violated) {
    const sim::PropertyResult& result = found[*explained.property];
    ChosenRun chosen = searched_run(subject, *result.run, result.name,
                                    fmt::format("a counterexample for '{}'", result.name));
    chosen.verdict = sim::Verdict::violated;
    return chosen;
  }
  const bool complete = explained.gave_up.empty();
  const auto witness = std::find_if(found.rbegin(), found.rend(), [](const auto& each) {
    return each.modality == sim::Modality::sometimes && each.run;
  });
  ChosenRun chosen =
      complete && witness != found.rend()
          ? searched_run(subject, *witness->run, witness->name,
                         fmt::format("a shortest witness for '{}'", witness->name))
          : timed_run(subject, 1, 200);
  const std::string result = !complete  ? "inconclusive: " + explained.gave_up
                             : property ? fmt::format("'{}' is not violated", *property)
                                        : "no checked property is violated";
  chosen.origin = result + "; " + chosen.origin;
  chosen.verdict = complete ? sim::Verdict::holds : sim::Verdict::inconclusive;
  return chosen;
}

ChosenRun timed_run(const Subject& subject, std::uint64_t seed, std::uint64_t steps) {
  sim::World world(subject.system);
  sim::TimedOptions how;
  how.seed = seed;
  how.events_max = steps;
  how.draw_faults = true;
  how.quiet_for = sim::seconds(5);
  const sim::RunResult run = sim::run_timed(world, how);
  ChosenRun chosen{
      .trace = empty_trace(subject, "timed"), .origin = {}, .explanation = {}, .about = {}};
  chosen.trace.seed = seed;
  chosen.trace.events = sim::trace_events(run, sim::Clock::virtual_time);
  chosen.origin = fmt::format("a run in virtual time, seed {}, ended after {}: {}", seed,
                              counted(run.events, "event"), sim::to_text(run.stopped));
  return chosen;
}

std::optional<PageExplanation> explanation_of(const Subject& subject, const sim::Trace& trace,
                                              const std::string& path,
                                              const std::optional<std::string>& property,
                                              const SearchOptions& search) {
  std::optional<std::string> broken = property;
  if (!broken && !trace.property.empty()) broken = trace.property;
  if (!broken) {
    const std::unique_ptr<sim::Space> full = subject.full_space();
    for (const RunVerdict& each : run_verdicts(*full, run_of(*full, trace, path))) {
      if (each.violated && !broken) broken = each.name;
    }
  }
  if (!broken) return std::nullopt;
  const Interrupt interrupt;
  ProgressLine line(true);
  const ExplanationReport explained = explain_subject(subject, &trace, broken, search, line);
  if (!explained.why) return std::nullopt;
  return page_explanation(subject, explained, trace);
}

}  // namespace slotlab::cli
