// `slotlab explain`: reports the cause of a violation, its point of no return, the event orderings
// that trigger it and the nearest safe run. The analysis is in models/analysis/explain.
#include <fmt/format.h>

#include "cli/report/explanation_report.h"
#include "cli/interrupt.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "models/analysis/check/trace_replay.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct ExplainOptions {
  std::string subject;  // A trace, a scenario file or textbook:SPEC.
  std::optional<std::string> property;  // Default: the trace's, or the first violated.
  std::optional<std::string> dialect;
  SearchOptions search;
  bool json = false;
};

// Returns the property given by --property, or else the one that the trace violates.
std::string shown_by(const sim::Trace& trace, const ExplainOptions& options) {
  if (options.property) return *options.property;
  const Subject full = slotlab::subject_of(trace, SearchKind::full);
  const sim::Run run = run_of(*full.space, trace, options.subject);
  return full.space->property_name(property_of(*full.space, run, trace, options.subject));
}

ExitStatus explain(const ExplainOptions& options) {
  std::optional<sim::Trace> trace;
  std::optional<std::string> property = options.property;
  if (is_trace_file(options.subject)) {
    if (options.dialect) {
      throw InputError("--dialect: a trace records its dialect; omit the option");
    }
    trace = read_trace_file(options.subject);
    property = shown_by(*trace, options);
  }
  const Subject subject = trace ? slotlab::subject_of(*trace, SearchKind::exact)
                                : load_subject(options.subject, options.dialect, SearchKind::exact);
  ExplanationReport explained;
  {
    const Interrupt interrupt;
    ProgressLine line(true);
    explained = explain_subject(subject, trace ? &*trace : nullptr, property, options.search, line);
  }
  write_out(options.json ? json_text(explanation_json(subject, explained))
                         : explanation_text(subject, explained));
  return explained.gave_up.empty() ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

void declare(CLI::App& verb, ExplainOptions& options) {
  verb.add_option("FILE", options.subject, "Scenario file, trace file or textbook:SPEC")
      ->required();
  add_property(verb, "--property", options.property,
               "Property to explain (default: the trace's property, or the first violated)");
  add_dialect(verb, options.dialect);
  add_json(verb, options.json);
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);
}

}  // namespace

void add_explain(Program& program) {
  program.add({.name = "explain",
               .group = kAsk,
               .question = "Explain the cause of a violation",
               .examples = "  slotlab explain scenarios/manual/wrong-order.yaml"},
              declare, explain);
}

}  // namespace slotlab::cli
