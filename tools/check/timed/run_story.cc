#include "tools/check/timed/run_story.h"

#include <fmt/format.h>

#include "models/protocol/reason_text.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/text.h"
#include "tools/check/explanation/story.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::timed {
namespace {

using protocol::Effect;
using Injections = decltype(RecordedRun::injections);

StoryLine make_timed_line(sim::Duration time, std::string text, StoryLine::Kind kind) {
  return {time, std::move(text), kind, time.us};
}

// `faults` have one kind, and occur together.
std::string describe_faults(const scenario::Scenario& scenario, const RecordedRun& run,
                            const std::vector<sim::Fault>& faults) {
  const sim::Fault& first = faults.front();
  std::vector<std::string> actors, peers;
  for (const sim::Fault& each : faults) {
    append_if_absent(actors, each.actor);
    if (!each.peer.empty()) append_if_absent(peers, each.peer);
  }
  const std::string subject = join_with_and(actors), ending = actors.size() == 1 ? "s" : "";
  if (first.kind == sim::FaultKind::pause)
    return subject + (first.recovery ? " resume" : " stall") + ending;
  if (first.kind == sim::FaultKind::crash && first.recovery) return subject + " restart" + ending;
  const bool ends = std::ranges::any_of(run.injections, [&](const auto& each) {
    return each.second.recovery && each.second.kind == first.kind &&
           each.second.actor == first.actor;
  });
  const char* const duration = ends ? "" : " permanently";
  if (first.kind == sim::FaultKind::crash)
    return subject + (actors.size() == 1 ? " crashes" : " crash") + duration;
  if (first.kind != sim::FaultKind::partition)
    return fmt::format("{} {}", scenario::fault_keyword(first), subject);
  if (first.recovery) return "the partition heals";
  const bool is_from_all = peers.empty() || actors.size() + peers.size() >= scenario.nodes.size();
  return fmt::format("{} {} cut off{}{}", subject, actors.size() == 1 ? "is" : "are",
                     is_from_all ? "" : " from " + join_with_and(peers), duration);
}

// Returns the faults that are commands, or that hit an operator.
std::optional<std::string> describe_fault_event(const sim::EventId& id) {
  if (id.kind == sim::EventKind::abort) return "the operator stops";
  if (id.kind == sim::EventKind::drop_reply) return "a reply of " + id.peer + " is lost";
  if (id.kind != sim::EventKind::command || id.actor != run::kFaultCaller) return std::nullopt;
  return id.args == scenario::make_fault_command(sim::FaultKind::failover)
             ? id.peer + " gets CLUSTER FAILOVER"
             : id.peer + " exceeds maxmemory";
}

// The sentence of a crash or a restart tells that fault, which it removes from `untold`.
void add_sentence(const RecordedRun& run, sim::Duration time, std::vector<protocol::Reason> reasons,
                  Injections& untold, RunLog& log) {
  protocol::Reason& first = reasons.front();
  if (first.effect == Effect::partition) return;
  const bool is_restart = first.effect == Effect::restart;
  // A node can record it a moment after its injection.
  const auto* const injection = find_last_if(untold, [&](const auto& each) {
    return (is_restart || first.effect == Effect::crash) && each.first <= time &&
           each.second.kind == sim::FaultKind::crash && each.second.actor == first.node &&
           each.second.recovery == is_restart;
  });
  if (injection == nullptr) {
    log.decisions.push_back(
        {make_timed_line(time, describe_reasons(reasons), {}), first, reasons.size() > 1});
    return;
  }
  const auto restarts = [&](const auto& each) {
    return each.first >= injection->first && each.second.recovery &&
           each.second.actor == first.node;
  };
  if (first.trigger == protocol::Trigger::unknown && std::ranges::none_of(run.injections, restarts))
    first.trigger = protocol::Trigger::permanent;
  log.faults.push_back(
      make_timed_line(injection->first, describe_reasons(reasons), StoryLine::Kind::fault));
  untold.erase(untold.begin() + (injection - untold.data()));
}

void add_faults(const scenario::Scenario& scenario, const RecordedRun& run,
                const Injections& injections, RunLog& log) {
  std::map<std::tuple<sim::Duration, sim::FaultKind, bool>, std::vector<sim::Fault>> simultaneous;
  for (const auto& [time, fault] : injections)
    simultaneous[{time, fault.kind, fault.recovery}].push_back(fault);
  for (const auto& [key, faults] : simultaneous) {
    log.faults.push_back(make_timed_line(std::get<0>(key), describe_faults(scenario, run, faults),
                                         StoryLine::Kind::fault));
  }
  for (const sim::TraceEvent& event : run.events) {
    if (const auto text = describe_fault_event(event.id))
      log.faults.push_back(make_timed_line({event.at->us}, *text, StoryLine::Kind::fault));
    if (event.id.kind == sim::EventKind::abort) log.stops[event.id.actor] = {};
  }
  for (const auto& [time, fault] : run.injections) {
    if (fault.kind != sim::FaultKind::crash && fault.kind != sim::FaultKind::pause) continue;
    log.stopped_nodes.insert(fault.actor);
    if (fault.recovery) log.recoveries.emplace(fault.actor, time.us);
  }
}

}  // namespace

Finding tell_timed_run(const scenario::Scenario& scenario, const RecordedRun& run,
                       const cause::ReasonLog& history) {
  RunLog log{.commands = run.commands, .stops = run.stops};
  Injections untold = run.injections;
  // The chain follows one key, which stands for all that end in the same way.
  const bool has_many_keys =
      run.get(Measure::lost_keys) + run.outcome.count(&properties::SlotKeys::unreadable) > 1;
  for (auto& [event, reasons, weight] : cause::add_failovers(history, run.chain)) {
    for (protocol::Reason& reason : reasons) {
      if (has_many_keys && reason.trigger != protocol::Trigger::command) reason.keys.clear();
    }
    const sim::Instant at = find_by(history, &cause::RecordedReason::event, event)->time;
    add_sentence(run, std::max(at, run.start) - run.start, reasons, untold, log);
  }
  add_faults(scenario, run, untold, log);
  for (const RunPlot::Mark& mark : run.failovers) {
    if (history.empty()) log.decisions.push_back({make_timed_line(mark.time, mark.text, {}), {}});
  }
  Finding finding = make_timed_finding(run);
  tell_story(scenario, std::move(log), finding);
  return finding;
}

}  // namespace slotlab::timed
