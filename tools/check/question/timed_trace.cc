#include "tools/check/question/timed_trace.h"

#include <fmt/format.h>

#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/answer/decision.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/classifier.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/trace_replay.h"

namespace slotlab {
namespace {

constexpr const char* kModelBackend = "the model of ";

CheckTarget load_timed_target(const sim::Trace& trace) try {
  return parse_target(trace.scenario_path, trace.scenario_text, trace.find_setting("dialect"),
                      SearchKind::exact, trace.defaults);
} catch (const InputError& error) {
  throw locate_in_trace(error);
}

// Which changes of the nodes a trace lists depends on its violation. If that is another one, the
// first command, reply or fault that differs says more.
std::optional<sim::TraceDifference> find_difference_in_actions(const sim::Trace& saved,
                                                               const sim::Trace& replayed) {
  const auto is_action = [](const auto& event) { return event.id.kind != sim::EventKind::step; };
  const std::vector<sim::TraceEvent> actions = filter_to_vector(saved.events, is_action);
  auto difference = sim::find_difference(actions, filter_to_vector(replayed.events, is_action));
  if (!difference || difference->event == actions.size()) return std::nullopt;
  difference->event = find_index(saved.events, actions[difference->event]).value();
  return difference;
}

// Returns the numbers that are not 0, as in "lost-keys=3 down-slots=1".
std::string format_damage(const Outcome& outcome) {
  const std::pair<const char*, std::uint64_t> counts[] = {
      {"lost-keys", outcome.count(&properties::SlotKeys::lost)},
      {"lost-writes", outcome.count(&properties::SlotKeys::lost_writes)},
      {"unreadable-keys", outcome.count_unreadable_keys()},
      {"lost-slots", protocol::count_slots(outcome.lost_slots)},
      {"unowned-slots", protocol::count_slots(outcome.unowned_slots)},
      {"down-slots", protocol::count_slots(outcome.list_down_slots())}};
  std::vector<std::string> parts;
  for (const auto& [name, count] : counts) {
    if (count > 0) parts.push_back(fmt::format("{}={}", name, count));
  }
  return join_with_spaces(parts);
}

}  // namespace

sim::Trace make_timed_trace(const CheckTarget& target, const timed::RecordedRun& run,
                            const std::string& server, std::optional<sim::Severity> fail_on) {
  sim::Trace trace = make_trace(target, sim::kTimedRunDriver);
  trace.settings.resize(1);  // The dialect remains. A timed run has all keys.
  if (target.unreduced) trace.scenario_text = scenario::to_yaml(target.whole());
  trace.seed = run.seed;
  trace.events = run.events;
  if (run.draws) trace.draws = *run.draws;
  for (auto& [name, list] : trace.draws) list.rewind();
  if (is_failed_run(run, *target.scenario, fail_on)) trace.property = run.violation->property;
  const auto add = [&](const char* name, const std::string& text) {
    if (!text.empty()) trace.settings.emplace_back(name, text);
  };
  add("backend", server.empty() ? kModelBackend + target.dialect : server);
  add("ending", outcome_name(run.outcome.kind()));
  add("damage", format_damage(run.outcome));
  if (run.violation) {
    Finding finding = make_timed_finding(run);
    finding.is_failure = !trace.property.empty();
    finding.names_outcome = checks_outcome(target);
    add("answer", answer_name(finding.is_failure ? Answer::fail
                                                 : make_documented_answer(run.outcome.kind())));
    add("outcome",
        describe_finding(finding) +
            (finding.names_outcome ? ""
                                   : fmt::format(" ({})", severity_name(run.violation->severity))));
  } else if (run.unchecked.empty()) {
    const std::string extent = describe_extent(run.outcome, /*fewer_keys=*/false);
    const std::string stop = run.stop.empty() ? "" : ": the procedure stops " + run.stop.text();
    add("outcome",
        fmt::format("{}{}", outcome_name(run.outcome.kind()),
                    extent.empty() ? stop : ", which the checked properties permit: " + extent));
  }
  add("cause", join_with_spaces(describe_chain(run.chain)));
  std::string unchecked = server.empty() ? describe_unhonoured(target) : "";
  if (unchecked.empty()) unchecked = run.lacks_fault ? "a fault could not occur" : run.unchecked;
  add("unchecked", unchecked);
  return trace;
}

std::string find_timed_server(const sim::Trace& trace) {
  const std::string backend = trace.find_setting("backend").value_or("");
  return backend.starts_with(kModelBackend) ? "" : backend;
}

TimedReplay replay_timed_trace(const sim::Trace& saved, const timed::Backend& backend) {
  const CheckTarget target = load_timed_target(saved);
  const timed::RecordedRun run = replay_ordinary(
      timed::TimedScenario(target), backend, saved.seed.value_or(0), saved.draws, saved.property);
  // The question may have counted a milder violation as a failure, and the trace then names it.
  const bool has_its_violation = run.violation && run.violation->property == saved.property;
  sim::Trace trace =
      make_timed_trace(target, run, backend.server,
                       has_its_violation ? run.violation->severity : sim::Severity::permanent);
  std::tie(trace.scenario_text, trace.defaults) = std::tie(saved.scenario_text, saved.defaults);
  std::optional<sim::TraceDifference> difference;
  if (trace.property != saved.property) difference = find_difference_in_actions(saved, trace);
  if (!difference) difference = sim::find_difference(saved.events, trace.events);
  const auto agrees = [&](const char* name) {
    return saved.find_setting(name) == trace.find_setting(name);
  };
  const bool ends_alike = trace.property == saved.property &&
                          (!saved.find_setting("ending") || (agrees("ending") && agrees("damage")));
  if (!difference && !ends_alike) difference = {saved.events.size()};
  return {std::move(trace), difference, target, run};
}

}  // namespace slotlab
