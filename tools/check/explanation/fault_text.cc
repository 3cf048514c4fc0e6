#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/fault_text.h"

namespace slotlab {

std::string describe_fault(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  if (event.action.kind() == sim::ActionKind::drop_reply)
    return fmt::format("the reply of {} to {} is lost", event.label.to,
                       history.command_name(position));
  const sim::FaultRule& rule = *history.find_fault(position);
  const std::string actor = event.label.id.actor, peer = event.label.id.peer;
  const std::string duration = rule.recovers ? "" : " permanently";
  if (rule.kind == sim::FaultKind::abort) return "the operator stops";
  const std::vector<std::string_view> nodes = split(actor, '+');  // They fail together.
  const auto say = [&](const char* of_one, const char* of_several) {
    return join_with_and({nodes.begin(), nodes.end()}) + (nodes.size() == 1 ? of_one : of_several);
  };
  if (rule.kind == sim::FaultKind::pause)
    return say(" stalls", " stall") + (rule.recovers ? " for a while" : "");
  if (rule.kind == sim::FaultKind::failover) return actor + " gets CLUSTER FAILOVER";
  if (rule.kind == sim::FaultKind::out_of_memory) return actor + " exceeds maxmemory";
  if (rule.kind == sim::FaultKind::crash && rule.crash == sim::CrashKind::power_loss)
    return say(" loses power", " lose power") + duration;
  if (rule.kind == sim::FaultKind::crash) return say(" crashes", " crash") + duration;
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

}  // namespace slotlab
