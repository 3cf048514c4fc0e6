#include "tools/analysis/cause/run_focus.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/headline.h"

namespace slotlab::cause {
namespace {

// Whether all live nodes list the same owner for the slot, and the slot is claimed.
bool has_agreed_owner(const RunHistory& run, std::size_t position) {
  if (std::ranges::none_of(run.event(position).nodes, &RunHistory::NodeState::is_live))
    return false;
  return !run.is_disputed(position, run.slot()) && run.has_owner(position, run.slot());
}

// If the run leaves damage (a lost key or slot, differing views or an undone failover), that damage
// is the violation to explain, whichever `property` was checked.
properties::Violation identify_violation(const RunHistory& history, const sim::Property& property) {
  using DamageKind = properties::Damage::Kind;
  const Classification& run = history.run();
  const properties::PropertyInfo* const info = properties::find_row(property);  // null if custom
  properties::Violation violation;
  violation.property = info == nullptr ? property.name : info->name;
  violation.severity = run.severity;
  if (run.damage) violation.property = run.outcome.row();  // the property that the damage violates
  const auto has_scope = [&](properties::Scope scope) {    // what the checked property reads
    return !run.damage && info != nullptr && info->scope == scope;
  };
  const auto is_about = [&](const char* name) { return violation.property == name; };
  if (run.damage == DamageKind::undone_failover || is_about(properties::kReplicasHaveMaster))
    violation.nodes = run.outcome.nodes;  // Only these two causes are looked up by their nodes.
  const bool is_about_key = history.loses_data() || is_about(properties::kNoOrphanedKeys) ||
                            has_scope(properties::Scope::data);
  const bool is_about_progress = is_hang(run, property) || has_scope(properties::Scope::history);
  const bool is_about_slot = run.damage || is_about(properties::kNoOpenSlots) ||
                             is_about(properties::kMigrationPeersAreMasters) ||
                             !has_agreed_owner(history, history.outcome_position());
  if (is_about_key) violation.key = history.key();
  const bool has_slot = is_about_key || (is_about_slot && !is_about_progress);
  return has_slot ? properties::at_slot(history.roles(), history.slot(), violation) : violation;
}

// Returns the position of the first successful read of the key from the violation onwards.
std::optional<std::size_t> find_wrong_read(const RunHistory& history) {
  const auto reads_key = [&](const protocol::Args& args) {
    return to_upper(args[0]).ends_with("GET") &&  // or MGET
           std::find(args.begin() + 1, args.end(), history.key()) != args.end();
  };
  for (std::size_t p = history.run().first_violation; p <= history.size(); ++p) {
    const RunHistory::Event& event = history.event(p);
    const bool succeeds = !event.replies.empty() && !event.replies.back().value.is_error();
    if (succeeds && history.is_client(p) && std::ranges::any_of(event.commands, reads_key))
      return p;
  }
  return std::nullopt;
}

std::optional<RunFocus::Write> find_last_write(const RunHistory& history, std::size_t end) {
  if (history.roles().clients == sim::kNoActor) return std::nullopt;
  for (std::size_t p = end; p > 0; --p) {
    // A node can postpone a write, so any event that replies to a client may have executed one.
    if (!history.is_client(p) && !history.replies_to(p, history.roles().clients)) continue;
    for (std::size_t node = history.node_count(); node-- > 0;) {
      const std::optional<std::string> value = history.find_value(p, node);
      if (value != history.find_value(p - 1, node)) return RunFocus::Write{p, node, value};
    }
  }
  return std::nullopt;
}

}  // namespace

RunFocus find_run_focus(const RunHistory& history, const sim::Property& property) {
  RunFocus focus{identify_violation(history, property)};
  if (!focus.violation.key.empty()) {
    if (history.has_wrong_reply()) focus.wrong_read = find_wrong_read(history);
    focus.last_write =
        find_last_write(history, focus.wrong_read.value_or(history.run().first_violation));
  }
  // The whole run matters if a fault leaves the slot without an owner, to include the failover, or
  // if the violation names no slot, to include the replies to a redirected command.
  const std::size_t outcome = history.outcome_position();  // where the outcome is visible
  const bool is_fault = outcome > 0 && history.is_fault_or_recovery(outcome);
  const bool loses_owner = is_fault && !history.has_owner(outcome, history.slot());
  focus.end =
      focus.wrong_read.value_or(loses_owner || !focus.violation.slots ? history.size() : outcome);
  return focus;
}

}  // namespace slotlab::cause
