#include "tools/analysis/check/make_trace.h"

namespace slotlab {

sim::Trace make_trace(const CheckTarget& target, const std::string& driver,
                      const Timeline& timeline) {
  sim::Trace trace;
  trace.scenario_path = target.name;
  trace.driver = driver;
  if (!target.dialect.empty()) trace.settings.emplace_back("dialect", target.dialect);
  trace.scenario_text = target.scenario_text;
  for (const TimelineEvent& event : timeline.events) {
    trace.events.push_back(sim::make_trace_event(event.label));
  }
  trace.cycle_start = timeline.cycle_start;
  return trace;
}

sim::Trace make_trace(const CheckTarget& target, const CheckResult& result, std::size_t index) {
  const sim::PropertyResult& property = result.search.properties[index];
  const bool is_exhaustive = property.found_by == sim::SearchStage::exhaustive;
  const char* const driver = is_exhaustive ? "exhaustive" : "bounded";
  const CheckTarget& ordered = find_run_target(target, result, index);  // with its epochs, IDs
  sim::Trace trace = make_trace(ordered, driver, *result.timelines[index]);
  if (property.verdict == sim::Verdict::violated) trace.property = property.name;
  return trace;
}

}  // namespace slotlab
