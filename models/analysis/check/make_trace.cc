#include "models/analysis/check/make_trace.h"

#include <fmt/format.h>

#include "cli/report/output.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {

sim::Trace empty_trace(const Subject& subject, const std::string& driver) {
  sim::Trace trace;
  trace.scenario_path = subject.name;
  trace.driver = driver;
  if (!subject.dialect.empty()) trace.settings.emplace_back("dialect", subject.dialect);
  trace.scenario_text = subject.scenario_text;
  return trace;
}

sim::Trace trace_of(const Subject& subject, const std::string& driver, const Timeline& timeline) {
  sim::Trace trace = empty_trace(subject, driver);
  for (const TimelineEvent& event : timeline.events) {
    trace.events.push_back({.at = {}, .sentence = event.sentence.text()});
  }
  trace.cycle_start = timeline.cycle_start;
  return trace;
}

void save_trace(const sim::Trace& trace, const std::string& path) { sim::write_trace(trace, path); }

void save_trace(const Subject& subject, const Judgement& judgement, const std::string& path) {
  const auto first = first_violated(judgement);
  if (!first) {
    write_err(fmt::format("slotlab: there is no violating run, so none was saved to '{}'\n", path));
    return;
  }
  sim::Trace trace = trace_of(subject, "exhaustive", *judgement.timelines[*first]);
  const sim::PropertyResult& shown = judgement.result.properties[*first];
  if (shown.verdict == sim::Verdict::violated) trace.property = shown.name;
  save_trace(trace, path);
}

}  // namespace slotlab::cli
