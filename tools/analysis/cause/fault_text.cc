#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "tools/analysis/cause/fault_text.h"
#include "tools/analysis/judge/event_clause.h"

namespace slotlab {
namespace {

// REQUIRES: `kind` delays messages, not timers.
const char* name_delayed_messages(Delay::Kind kind) {
  if (kind == Delay::Kind::bus) return "gossip";
  if (kind == Delay::Kind::command) return "an abandoned command";
  return kind == Delay::Kind::replication ? "replication" : "traffic";
}

// Whether `delay` spans a fault and a later suspicion (PFAIL), and so outlasts the node timeout.
bool outlasts_detection(const RunHistory& history, const Delay& delay) {
  bool has_fault = false;
  for (std::size_t position = delay.first + 1; position <= delay.end; ++position) {
    const RunHistory::Event& event = history.event(position);
    if (sim::is_fault(event.action.kind())) has_fault = true;
    const auto& args = event.label.id.args;  // For a timer, the first is its name.
    if (has_fault && !args.empty() && args.front() == "suspect") return true;
  }
  return false;
}

}  // namespace

std::string describe_fault(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  if (event.action.kind() == sim::ActionKind::drop_reply)
    return fmt::format("the reply of {} to {} is lost", event.label.to,
                       history.command_name(position));
  const sim::FaultRule& rule = *history.find_fault(position);
  const std::string actor = event.label.id.actor, peer = event.label.id.peer;
  const std::string duration = rule.recovers ? "" : " permanently";
  if (rule.kind == sim::FaultKind::abort) return "the operator stops";
  if (rule.kind == sim::FaultKind::pause)
    return actor + " stalls" + (rule.recovers ? " for a while" : "");
  if (rule.kind == sim::FaultKind::failover) return actor + " gets CLUSTER FAILOVER";
  if (rule.kind == sim::FaultKind::out_of_memory) return actor + " exceeds maxmemory";
  const char* const fails = rule.crash == sim::CrashKind::power_loss ? " loses power" : " crashes";
  if (rule.kind == sim::FaultKind::crash) return actor + fails + duration;
  if (rule.kind != sim::FaultKind::partition) return event.label.text();
  if (!rule.symmetric)  // only one direction is cut
    return fmt::format("the link from {} to {} is partitioned{}", actor, peer, duration);
  std::set<sim::ActorId> peers;
  for (const auto& [from, to] : rule.target_pairs(/*target=*/event.action.b())) peers.insert(to);
  if (peers.size() > 1 && peers.size() == history.node_count() - 1)
    return actor + " is cut off" + duration;
  return fmt::format("{} is cut off from {}{}", actor, peer, duration);
}

std::string describe_event(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  const sim::ActionKind kind = event.action.kind();
  // A milestone is an effect such as "B1 replaces B as master". The lowest kind matters most.
  const auto is_of_event = [&](const auto& milestone) { return milestone.event == position; };
  const auto milestones = filter_to_vector(history.result().milestones, is_of_event);
  if (!milestones.empty() && !sim::is_fault(kind) && kind != sim::ActionKind::recovery) {
    const std::string text = std::ranges::min(milestones, {}, &Milestone::kind).text;
    return event.label.step.empty() ? text : text + " (" + format_operator_step(event.label) + ")";
  }
  if (kind != sim::ActionKind::deliver) return format_event_clause(event.label, kind);
  return fmt::format("{} receives a message from {}", event.label.to, event.label.from);
}

std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays) {
  const sim::System& system = *history.target().system;
  std::map<std::pair<Delay::Kind, sim::ActorId>, std::vector<Delay>> groups;
  for (const Delay& delay : delays) groups[{delay.kind, delay.from}].push_back(delay);
  std::vector<std::string> clauses;
  for (const auto& [key, group] : groups) {
    const Delay::Kind kind = key.first;
    const std::string& sender = system.name(key.second);
    std::vector<std::string> receivers;
    std::size_t end = 0;  // the position of the last event that overtakes a delay of the group
    bool outlasts_timeout = false;
    for (const Delay& delay : group) {
      receivers.push_back(system.name(delay.to));
      end = std::max(end, delay.end);
      if (outlasts_detection(history, delay)) outlasts_timeout = true;
    }
    const std::string delayed = kind == Delay::Kind::timers
                                    ? "a timer of " + sender
                                    : fmt::format("{} from {} to {}", name_delayed_messages(kind),
                                                  sender, join_with_and(receivers));
    clauses.push_back(fmt::format("{}, until {}{}", delayed, describe_event(history, end),
                                  outlasts_timeout ? " (longer than the node timeout)" : ""));
  }
  return clauses;
}

}  // namespace slotlab
