// Decides what the cause of a counterexample must explain (a violation, with its slot and key), and
// the last event that can belong to that cause. See RunFocus in model_history.h.
// A position is the number of an event. For example:
//    4  A gives slot 7 away: it has no owner   result().first_violation
//    6  B takes the slot
//    9  the cluster has settled                size()
// Here outcome_position() is 4, as the violation passes. If B never took the slot, that would be
// lasting damage, and outcome_position() would be 9.
#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "sim/base/text.h"
#include "tools/check/explanation/headline.h"
#include "tools/check/explanation/model_history.h"

namespace slotlab::cause {
namespace {

// Whether all live nodes list the same owner for the slot, and the slot is claimed.
bool has_agreed_owner(const RunHistory& history, std::size_t position) {
  return std::ranges::any_of(history.event(position).nodes, &RunHistory::NodeState::is_live) &&
         !history.is_disputed(position, history.slot()) &&
         history.has_owner(position, history.slot());
}

enum class Subject { key, slot, neither };

// Returns what the violation is about. Lasting damage takes precedence over the checked property.
Subject find_subject(const RunHistory& history, const std::string& checked) {
  if (history.result().damage) return history.loses_data() ? Subject::key : Subject::slot;
  const auto is = [&](std::string_view name) { return checked == name; };
  const properties::Scope reads = find_scope(checked);
  if (reads == properties::Scope::data || is(properties::kNoOrphanedKeys)) return Subject::key;
  // No state of a slot shows a hang, or a violation in past events, such as too many redirections.
  if (is_hang(history.result(), checked) || reads == properties::Scope::history)
    return Subject::neither;
  if (is(properties::kNoOpenSlots) || is(properties::kSlotsServed) || is(properties::kSlotsMoved) ||
      is(properties::kMigrationPeersAreMasters))
    return Subject::slot;
  // Any other violation is about the slot only if the owner of the slot is in doubt.
  return has_agreed_owner(history, history.outcome_position()) ? Subject::neither : Subject::slot;
}

// Returns the name of the property whose violation needs a cause. For example, if the user checks
// that the views agree, but the run also loses a key permanently, that is no-key-loss.
std::string name_explained_property(const Classification& run, const sim::Property* checked) {
  if (run.damage || !checked) return run.violation.detected_by();
  const properties::PropertyInfo* const info = properties::find_property_info(*checked);
  return info ? std::string(info->name)
              : checked->name;  // Only built-in properties have an `info`.
}

properties::Violation identify_violation(const RunHistory& history, const std::string& checked,
                                         Subject subject) {
  const Classification& run = history.result();
  properties::Violation violation{.property = checked, .severity = run.severity};
  // Some violations concern only nodes, as in "the failover from B to B1 is undone".
  if ((!run.violation.slots && run.violation.key.empty()) ||
      violation.property == properties::kSlotsServed)
    violation.nodes = run.violation.nodes;
  if (subject == Subject::neither) return violation;
  if (subject == Subject::key) violation.key = history.key();
  return properties::at_slot(history.roles(), history.slot(), violation);
}

// Returns the position of the first successful read of the key from the violation onwards.
std::optional<std::size_t> find_wrong_read(const RunHistory& history) {
  const auto reads_key = [&](const protocol::Args& args) {
    return to_upper(args[0]).ends_with("GET") &&  // or MGET
           contains(std::views::drop(args, 1), history.key());
  };
  for (std::size_t p = history.result().first_violation; p <= history.size(); ++p) {
    const RunHistory::Event& event = history.event(p);
    const bool succeeds =
        !event.replies.empty() && !get_reply_value(event.replies.back()).is_error();
    if (succeeds && history.is_client(p) && std::ranges::any_of(event.commands, reads_key))
      return p;
  }
  return std::nullopt;
}

// Returns the position of the last event that can belong to the cause.
std::size_t find_end_of_cause(const RunHistory& history, Subject subject) {
  // Any event can contribute to a hang or to a loop of redirections.
  if (subject == Subject::neither) return history.size();
  const std::size_t outcome = history.outcome_position();
  const bool is_fault = outcome > 0 && history.is_fault_or_recovery(outcome);
  // If a fault leaves the slot without an owner, include the failover that follows.
  return is_fault && !history.has_owner(outcome, history.slot()) ? history.size() : outcome;
}

}  // namespace

RunFocus find_run_focus(const RunHistory& history, const sim::Property* property) {
  const std::string name = name_explained_property(history.result(), property);
  const Subject subject = find_subject(history, name);
  RunFocus focus{.violation = identify_violation(history, name, subject)};
  if (!focus.violation.key.empty() && history.has_wrong_reply())
    focus.wrong_read = find_wrong_read(history);
  focus.end = focus.wrong_read ? *focus.wrong_read : find_end_of_cause(history, subject);
  return focus;
}

}  // namespace slotlab::cause
