// Joins the reasons that the handlers have recorded in a run of the model with what only the
// scheduler knows: the initial state, the faults, and the messages that have not arrived.
#include "tools/check/explanation/model_history.h"

#include <any>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "sim/base/ranges.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/prompt_replay.h"

namespace slotlab::cause {
namespace {

std::optional<Effect> find_fault_effect(sim::EventKind kind) {
  if (kind == sim::EventKind::restart) return Effect::restart;
  if (kind == sim::EventKind::partition) return Effect::partition;
  return std::nullopt;
}

Trigger find_crash_trigger(const sim::FaultRule& rule) {
  if (!rule.recovers) return Trigger::permanent;
  return rule.crash == sim::CrashKind::power_loss ? Trigger::power_loss : Trigger::unknown;
}

// Says whether the last gossip or writes of the old master to a promoted replica are lost or late.
// If no gossip is, a new claim was waiting for the next heartbeat.
std::optional<protocol::Reason> find_missed_messages(const RunHistory& run, std::size_t position,
                                                     const protocol::Reason& promotion,
                                                     Effect kind) {
  const sim::System& system = *run.target().system;
  const auto is_from_master = [&](const sim::LinkSpec* link) {
    return link && system.name(link->from) == promotion.peer &&
           system.name(link->to) == promotion.node &&
           (classify_link(*link) == RequiredDelay::Kind::bus) == (kind == Effect::miss_gossip);
  };
  const auto has_link = [&](const std::vector<sim::LinkId>& links) {
    return std::ranges::any_of(links,
                               [&](auto id) { return is_from_master(&system.spec().links[id]); });
  };
  protocol::Reason reason{kind, Trigger::late, promotion.node, promotion.peer};
  if (has_link(run.event(position).queued_on)) return reason;
  for (; position > 0 && !is_from_master(run.find_link(position)); --position) {
    if (has_link(run.event(position).lost_on)) return reason;
  }
  reason.trigger = Trigger::timeout;
  return kind == Effect::miss_gossip ? std::optional(reason) : std::nullopt;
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

// Returns the sentences on what the headline names besides `explained`, and on the faults.
std::vector<Chain::Sentence> list_other_causes(const RunHistory& run,
                                               const properties::Violation& explained) {
  const Outcome& outcome = run.result().outcome;
  const ReasonLog history = collect_reasons(run, run.size());
  const protocol::SlotRange slots = properties::at_slot(run.roles(), run.slot(), {}).slots.value();
  std::vector<Chain::Sentence> sentences = explain_slot_damage(history, outcome, explained, slots);
  const properties::SlotKeys keys = outcome.keys_of(protocol::key_slot(run.key()));
  const bool follows_from_slot =
      contains_slot(outcome.unowned_slots, slots.first) && keys.lost == 0;
  if (explained.key.empty() && !follows_from_slot && !run.key().empty() && keys.is_damaged()) {
    const Chain chain =
        find_chain(history, {.property = properties::kNoLostWrites, .key = run.key()});
    if (!chain.kinds.empty()) append_range(sentences, chain.sentences);
  }
  if (outcome.kind() >= OutcomeKind::outage)
    append_range(sentences, explain_missing_failovers(history, slots.first));
  for (std::size_t position = 1; position <= run.size(); ++position) {
    if (sim::is_fault(run.event(position).action.kind()))
      sentences.push_back({position, {}, Weight::fault});
  }
  return sentences;
}

}  // namespace

ReasonLog collect_reasons(const RunHistory& run, std::size_t end) {
  ReasonLog history =
      list_initial_reasons(run.roles(), sim::World(run.target().system), run.slot());
  for (std::size_t position = 1; position <= end; ++position) {
    const auto add = [&](const std::optional<protocol::Reason>& reason) {
      if (reason) history.push_back({*reason, position});
    };
    for (RecordedReason& reason :
         list_event_reasons(*run.target().system, run.event(position), position)) {
      if (!run.find_node(reason.node)) continue;  // An operator is cut off.
      if (reason.effect == Effect::crash)
        reason.trigger = find_crash_trigger(*run.find_fault(position));
      add(reason);
      if (reason.effect != Effect::promote) continue;
      for (const Effect kind : {Effect::miss_gossip, Effect::miss_messages})
        add(find_missed_messages(run, position, reason, kind));
    }
    for (std::size_t op = 0; op < run.roles().operators.size(); ++op)
      add(find_refusal(run, position, op));
  }
  return history;
}

ReasonLog list_initial_reasons(const properties::ActorRoles& roles, const sim::SystemView& initial,
                               protocol::SlotClass slot) {
  const auto name = [&](protocol::NodeId id) {
    return id == protocol::kNoNode ? "" : roles.directory[id].name;
  };
  ReasonLog history;
  for (const sim::ActorId actor : roles.nodes) {
    const node::NodeState& state = properties::node_state(initial, actor);
    const node::DurableState& config = state.config;
    append_range(history,
                 list_initial_reasons({.name = initial.system().name(actor),
                                       .master = name(config.nodes.at(config.me).master),
                                       .owner = name(config.owner[slot]),
                                       .importing_from = name(config.importing_from[slot]),
                                       .migrating_to = name(config.migrating_to[slot]),
                                       .keys = {state.keys[slot].begin(), state.keys[slot].end()}},
                                      roles.slots.range(slot)));
  }
  return history;
}

ReasonLog list_event_reasons(const sim::System& system, const sim::World::Event& event,
                             std::size_t position) {
  ReasonLog history;
  const sim::EventId& id = event.label.id;
  if (const std::optional<Effect> effect = find_fault_effect(id.kind))
    history.push_back({{.effect = *effect, .node = id.actor, .peer = id.peer}, position});
  for (const sim::ActorId actor : event.touched) {
    if (id.kind == sim::EventKind::crash)
      history.push_back({{.effect = Effect::crash, .node = system.name(actor)}, position});
  }
  for (const sim::Note& note : event.notes) {
    const auto* const reason = std::any_cast<protocol::Reason>(&note.value);
    if (reason == nullptr || is_detail(reason->effect)) continue;
    history.push_back({*reason, position});
    history.back().node = note.actor;  // A hard reset changes the name of its identity.
  }
  return history;
}

Chain explain_model_run(const RunHistory& run, const sim::Property* property) {
  if (!run.has_slots()) return {};  // A chain follows one slot of the run.
  const RunFocus focus = find_run_focus(run, property);
  Chain chain = find_chain(collect_reasons(run, focus.end), focus.violation, focus.wrong_read);
  append_range(chain.sentences, list_other_causes(run, focus.violation));
  for (auto& [event, reasons, weight] : chain.sentences) {
    if (event > 0 && reasons.size() == 1 && reasons[0].effect == Effect::crash)
      reasons[0].node = run.event(event).label.id.actor;  // all that crash together
  }
  chain.sentences = select_sentences(chain.sentences);
  // The chain follows one key, which stands for all that end in the same way.
  const properties::SlotKeys keys = run.result().outcome.keys_of(protocol::key_slot(run.key()));
  const bool has_many_keys =
      contains(run.roles().initial_keys, std::pair(run.slot(), run.key())) &&
      std::max(keys.lost, keys.unreadable) > (run.target().has_fewer_keys ? 0u : 1u);
  // An anchor slot stands for all other slots of a master, so its number would only confuse.
  const auto is_anchor = [&](protocol::SlotRange range) {
    const std::optional<protocol::SlotClass> slot = run.roles().slots.find_class(range.first);
    return slot && run.roles().anchor_owner[*slot] != sim::kNoActor;
  };
  for (Chain::Sentence& sentence : chain.sentences) {
    for (protocol::Reason& reason : sentence.reasons) {
      if (std::ranges::any_of(reason.slots, is_anchor)) reason.slots.clear();
      if (has_many_keys && reason.trigger != Trigger::command) reason.keys.clear();
    }
  }
  return chain;
}

}  // namespace slotlab::cause
