#include "models/analysis/check/make_trace.h"

namespace slotlab {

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

std::optional<sim::Trace> trace_of(const Subject& subject, const Judgement& judgement) {
  const auto first = first_violated(judgement);
  if (!first) return std::nullopt;
  sim::Trace trace = trace_of(subject, "exhaustive", *judgement.timelines[*first]);
  const sim::PropertyResult& shown = judgement.result.properties[*first];
  if (shown.verdict == sim::Verdict::violated) trace.property = shown.name;
  return trace;
}

}  // namespace slotlab
