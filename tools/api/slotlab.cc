// Converts between the public types and those of tools/check/question.
#include "tools/api/slotlab.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ostream>

#include "models/scenario/builtin.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/os/stopwatch.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/question/check.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/verdict_text.h"

namespace slotlab {

struct Scenario::Data {
  scenario::Scenario parsed;
};

namespace {

// Calls `function` and rethrows the internal InputError as the public Error.
template <class Function>
auto translate_errors(Function function) {
  try {
    return function();
  } catch (const InputError& error) {
    throw Error(error.what());
  }
}

template <class Number>
void require_positive(const char* name, const std::optional<Number>& limit) {
  if (!limit || *limit > 0) return;
  throw Error(fmt::format("{} is {}; expected a positive number", name, *limit));
}

SearchOptions make_search_options(const CheckOptions& options) {
  if (options.threads < 1 || options.threads > 64) {
    throw Error(fmt::format("threads is {}; expected 1 to 64", options.threads));
  }
  require_positive("max_states", options.max_states);
  require_positive("max_seconds", options.max_seconds);
  require_positive("max_memory_bytes", options.max_memory_bytes);
  if (options.max_delays > sim::kMaxDelays) {
    throw Error(
        fmt::format("max_delays is {}; expected 0 to {}", *options.max_delays, sim::kMaxDelays));
  }
  if (options.runs > timed::kMaxRuns)
    throw Error(fmt::format("runs is {}; expected 0 to {}", *options.runs, timed::kMaxRuns));
  SearchOptions search;
  search.max_delays = options.max_delays;
  search.threads = options.threads;
  search.max_states = options.max_states;
  search.max_depth = options.max_depth;
  search.budget.max_seconds = options.max_seconds.value_or(0);  // 0 means no limit.
  search.budget.max_memory_bytes = options.max_memory_bytes.value_or(0);
  search.budget.interrupt = options.cancel;
  return search;
}

AnalysisContext make_context(const CheckOptions& options) {
  AnalysisContext context;
  if (!options.on_progress) return context;
  const auto latest = std::make_shared<SearchProgress>();
  context.on_progress = [&options, latest, clock = os::Stopwatch()](const std::string&) {
    latest->seconds = clock.seconds();
    options.on_progress(*latest);
  };
  context.on_search_progress = [latest,
                                report = context.on_progress](const sim::ExplorationProgress& now) {
    *latest = {.states = now.states, .depth = now.depth};
    report("");
  };
  return context;
}

Verdict to_public(sim::Verdict verdict) {
  if (verdict == sim::Verdict::holds) return Verdict::holds;
  if (verdict == sim::Verdict::bounded) return Verdict::bounded;
  return verdict == sim::Verdict::violated ? Verdict::violated : Verdict::inconclusive;
}

Severity to_public(sim::Severity severity) {
  if (severity == sim::Severity::transient) return Severity::transient;
  return severity == sim::Severity::documented ? Severity::documented : Severity::permanent;
}

Report::Status to_public(AnalysisStatus status) {
  if (status == AnalysisStatus::passed) return Report::Status::passed;
  return status == AnalysisStatus::failed ? Report::Status::failed : Report::Status::inconclusive;
}

PropertyReport make_property_report(const CheckResult& result,
                                    const sim::PropertyResult& property) {
  PropertyReport report;
  report.name = property.name;
  report.verdict = to_public(property.verdict);
  if (property.severity) report.severity = to_public(*property.severity);
  if (const Expectation expected = make_expectation(result.question); expected.is_stated)
    report.expected = to_public(find_or_default(expected.properties, property.name).verdict);
  report.summary =
      fmt::format("{}{} {}", verdict_label(property.modality, property.verdict),
                  report.verdict == Verdict::holds ? "" : ":", describe_verdict(result, property));
  if (const Example* const example = result.find_run(property.name)) {
    const Timeline timeline = make_example_timeline(*example);
    (is_goal(property) ? report.witness : report.counterexample) =
        EventSequence{format_event_labels(timeline), timeline.cycle_start,
                      is_shortest_run(example->searched->result)};
  }
  return report;
}

Report make_report(const CheckResult& result) {
  const Coverage& coverage = result.coverage;
  Report report;
  report.title = result.target().title;
  report.dialect = result.target().dialect;
  report.status = to_public(result.decision.status);
  report.answer = answer_name(result.decision.answer);
  report.outcome = describe_answer(result);
  report.timed_runs = count_runs(result.endings);
  if (result.estimate) report.damaged_runs = result.estimate->count_damaged();
  report.seed = result.told ? result.told_finding()->seed : std::nullopt;
  for (const sim::PropertyResult& each : result.verdicts())
    report.properties.push_back(make_property_report(result, each));
  for (const auto& assumption : coverage.assumptions) report.assumptions.push_back(assumption.text);
  report.states = coverage.search.states;
  report.complete = coverage.search.complete;
  report.completed_delays = coverage.completed_delays();
  if (coverage.bounded) report.walks = coverage.bounded->walks;
  return report;
}

}  // namespace

Scenario Scenario::from_file(const std::string& path) {
  // Check this first, because read_file() would fall back to a built-in scenario of that name.
  if (!sim::path_exists(path)) throw Error(path + ": file not found");
  return from_text(translate_errors([&] { return scenario::read_file(path); }), path);
}

Scenario Scenario::from_builtin(std::string_view name) {
  const scenario::BuiltinScenario* const builtin = scenario::find_builtin(name);
  if (builtin == nullptr) {
    throw Error(fmt::format("unknown built-in scenario '{}'; see 'slotlab list scenarios'", name));
  }
  return from_text(builtin->text, std::string(builtin->name));
}

Scenario Scenario::from_text(std::string_view yaml, const std::string& name) {
  Scenario result;
  result.data_ = std::make_shared<const Data>(
      Data{translate_errors([&] { return scenario::load_text(yaml, name); })});
  return result;
}

std::vector<std::string> Scenario::dialects() const {
  return map_to_vector(data_->parsed.dialects, &Sourced<std::string>::value);
}

const PropertyReport& Report::property(std::string_view name) const {
  if (const auto* found = find_by(properties, &PropertyReport::name, name)) return *found;
  const std::vector<std::string> names = map_to_vector(properties, &PropertyReport::name);
  throw Error(fmt::format("'{}' is not a checked property{}", name,
                          format_name_hint(std::string(name), names)));
}

Report check(const Scenario& input, const CheckOptions& options) {
  const SearchOptions search = make_search_options(options);
  return translate_errors([&] {
    Question question{.target = make_target(input.data_->parsed, options.dialect),
                      .search = search,
                      .timed_runs = options.runs == 0u ? TimedRuns::none : TimedRuns::usual,
                      .runs = options.runs,
                      .seed = options.seed,
                      .wants = {.joined_runs = true}};
    return make_report(answer_question(std::move(question), make_context(options)));
  });
}

std::ostream& operator<<(std::ostream& out, const Report& report) {
  out << report.title << ": " << report.status << '\n';
  out << report.answer << ": " << report.outcome;
  out << (report.seed ? fmt::format(", in the timed run with seed {}\n", *report.seed) : "\n");
  for (const PropertyReport& property : report.properties) {
    out << "  " << property.name << ' ' << property.summary << '\n';
  }
  for (const PropertyReport& property : report.properties) {
    if (!property.counterexample) continue;
    out << (property.counterexample->is_shortest ? "Shortest" : "Shrunk") << " counterexample for "
        << property.name << ":\n"
        << *property.counterexample;
  }
  return out << fmt::format("Assumes: {}\nExplored: {}{}\n", fmt::join(report.assumptions, "; "),
                            format_count(report.states, "state"),
                            report.complete ? "" : " (incomplete)");
}

std::ostream& operator<<(std::ostream& out, const EventSequence& sequence) {
  if (sequence.events.empty()) out << "     (the initial state)\n";
  for (std::size_t i = 0; i < sequence.events.size(); ++i) {
    if (sequence.cycle_start == i) out << "     cycle (repeats forever):\n";
    out << fmt::format("{:>3}  {}\n", i + 1, sequence.events[i]);
  }
  return out;
}

std::ostream& operator<<(std::ostream& out, Report::Status status) {
  if (status == Report::Status::passed) return out << "passed";
  return out << (status == Report::Status::failed ? "failed" : "inconclusive");
}

std::ostream& operator<<(std::ostream& out, Verdict verdict) {
  if (verdict == Verdict::holds) return out << "holds";
  if (verdict == Verdict::bounded) return out << "bounded";
  return out << (verdict == Verdict::violated ? "violated" : "inconclusive");
}

}  // namespace slotlab
