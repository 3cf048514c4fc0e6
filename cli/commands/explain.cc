// `slotlab explain`: reports the cause of a violation, its point of no return, the event orderings
// that trigger it and the nearest safe run. The analysis is in models/analysis/explain.
#include <fmt/format.h>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/report/explanation_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct ExplainOptions {
  std::string path;                     // A trace, a scenario file or textbook:SPEC.
  std::optional<std::string> property;  // Default: the trace's, or the first violated.
  std::optional<std::string> dialect;
  SearchOptions search;
  bool json = false;
};

// Returns the property given by --property, or else the one that the trace violates.
std::string select_trace_property(const sim::Trace& trace, const ExplainOptions& options) {
  if (options.property) return *options.property;
  const CheckTarget full = slotlab::load_trace_target(trace, SearchKind::full);
  const sim::Run run = resolve_trace_actions(*full.space, trace, options.path);
  return full.space->property_name(find_violated_property(*full.space, run, trace, options.path));
}

ExitStatus explain(const ExplainOptions& options) {
  std::optional<sim::Trace> trace;
  std::optional<std::string> property = options.property;
  if (is_trace_file(options.path)) {
    if (options.dialect) {
      throw InputError("--dialect: a trace records its dialect; omit the option");
    }
    trace = read_trace_file(options.path);
    property = select_trace_property(*trace, options);
  }
  const CheckTarget target = trace ? slotlab::load_trace_target(*trace, SearchKind::exact)
                                   : load_target(options.path, options.dialect, SearchKind::exact);
  ExplanationReport report;
  {
    const Interrupt interrupt;
    ProgressLine progress(true);
    report = explain_target(target, trace ? &*trace : nullptr, property, options.search, progress);
  }
  write_out(options.json ? format_json(explanation_to_json(target, report))
                         : format_explanation(target, report));
  return report.inconclusive_reason.empty() ? ExitStatus::success : ExitStatus::inconclusive;
}

void declare(CLI::App& command, ExplainOptions& options) {
  command.add_option("FILE", options.path, "Scenario file, trace file or textbook:SPEC")
      ->required();
  add_property(command, "--property", options.property,
               "Property to explain (default: the trace's property, or the first violated)");
  add_dialect(command, options.dialect);
  add_json(command, options.json);
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_explain(Program& program) {
  program.add({.name = "explain",
               .group = kAnalysisGroup,
               .description = "Explain the cause of a violation",
               .examples = "  slotlab explain scenarios/manual/wrong-order.yaml"},
              declare, explain);
}

}  // namespace slotlab::cli
