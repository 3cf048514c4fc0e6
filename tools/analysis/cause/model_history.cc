// Joins the reasons that the handlers have recorded in a run of the model with what only the
// scheduler knows: the initial state, the faults, and the messages that have not arrived.
#include "tools/analysis/cause/model_history.h"

#include <any>

#include "sim/base/ranges.h"

namespace slotlab::cause {
namespace {

InitialNode get_initial_node(const RunHistory& run, std::size_t node) {
  const RunHistory::NodeState& state = run.state(0, node);
  const auto name = [&](protocol::NodeId id) {
    return id == protocol::kNoNode ? "" : run.name(id);
  };
  return {.name = run.name(node),
          .master = name(state.self().master),
          .owner = name(state.config.owner[run.slot()]),
          .importing_from = name(state.config.importing_from[run.slot()]),
          .migrating_to = name(state.config.migrating_to[run.slot()]),
          .keys = state.keys[run.slot()]};
}

std::optional<protocol::Reason> find_fault_reason(const RunHistory& run, std::size_t position) {
  const sim::EventId& id = run.event(position).label.id;
  if (!run.find_node(id.actor)) return {};
  protocol::Reason reason{.node = id.actor, .peer = id.peer};
  if (id.kind == sim::EventKind::crash) {
    const sim::FaultRule& rule = *run.find_fault(position);
    reason.effect = Effect::crash;
    if (rule.crash == sim::CrashKind::power_loss) reason.trigger = Trigger::power_loss;
    if (!rule.recovers) reason.trigger = Trigger::permanent;
  } else if (id.kind == sim::EventKind::restart) {
    reason.effect = Effect::restart;
  } else if (id.kind == sim::EventKind::partition) {
    reason.effect = Effect::partition;
  } else {
    return {};
  }
  return reason;
}

// Says whether the last messages of the old master to a promoted replica are lost or late.
std::optional<protocol::Reason> find_missed_messages(const RunHistory& run, std::size_t position,
                                                     const protocol::Reason& promotion) {
  const sim::System& system = *run.target().system;
  const auto is_from_master = [&](const sim::LinkSpec* link) {
    return link && system.name(link->from) == promotion.peer &&
           system.name(link->to) == promotion.node;
  };
  const auto has_link = [&](const std::vector<sim::LinkId>& links) {
    return std::ranges::any_of(links,
                               [&](auto id) { return is_from_master(&system.spec().links[id]); });
  };
  protocol::Reason reason{Effect::miss_messages, Trigger::late, promotion.node, promotion.peer};
  if (has_link(run.event(position).queued_on)) return reason;
  reason.trigger = Trigger::lost;
  for (; position > 0 && !is_from_master(run.find_link(position)); --position) {
    if (has_link(run.event(position).lost_on)) return reason;
  }
  return {};
}

// Returns the error reply that has ended the procedure of an operator in this event.
std::optional<protocol::Reason> find_refusal(const RunHistory& run, std::size_t position,
                                             std::size_t op) {
  const std::string& error = run.event(position).operators[op].error;
  if (error.empty() || !run.operator_before(position, op).error.empty()) return {};
  const std::size_t sent =
      RunHistory::find_last(position, [&](auto p) { return run.find_operator(p) == op; });
  const std::string& node = run.event(sent).label.to;
  if (!run.find_node(node)) return {};
  return protocol::Reason{
      .effect = Effect::refuse, .node = node, .command = run.command_name(sent), .message = error};
}

History collect_reasons(const RunHistory& run, std::size_t end) {
  History history;
  for (std::size_t node = 0; node < run.node_count(); ++node)
    append_range(history, list_initial_reasons(get_initial_node(run, node),
                                               run.roles().slots.range(run.slot())));
  for (std::size_t position = 1; position <= end; ++position) {
    const auto add = [&](const std::optional<protocol::Reason>& reason) {
      if (reason) history.push_back({*reason, position});
    };
    add(find_fault_reason(run, position));
    for (const sim::Note& note : run.event(position).notes) {
      const auto* const reason = std::any_cast<protocol::Reason>(&note.value);
      if (reason == nullptr) continue;
      add(*reason);
      history.back().node = note.actor;  // A hard reset changes the name of its identity.
      if (reason->effect == Effect::promote) add(find_missed_messages(run, position, *reason));
    }
    for (std::size_t op = 0; op < run.roles().operators.size(); ++op)
      add(find_refusal(run, position, op));
  }
  return history;
}

}  // namespace

Chain explain_model_run(const RunHistory& run, const sim::Property& property) {
  if (!run.has_slots()) return {};  // A chain follows one slot of the run.
  const RunFocus focus = find_run_focus(run, property);
  Chain chain = find_chain(collect_reasons(run, focus.end), focus.violation, focus.wrong_read);
  // An anchor slot stands for all other slots of a master, so its number would only confuse.
  const auto is_anchor = [&](protocol::SlotRange range) {
    const std::optional<protocol::SlotClass> slot = run.roles().slots.find_class(range.first);
    return slot && run.roles().anchor_owner[*slot] != sim::kNoActor;
  };
  for (Chain::Sentence& sentence : chain.sentences) {
    for (protocol::Reason& reason : sentence.reasons) {
      if (std::ranges::any_of(reason.slots, is_anchor)) reason.slots.clear();
    }
  }
  return chain;
}

}  // namespace slotlab::cause
