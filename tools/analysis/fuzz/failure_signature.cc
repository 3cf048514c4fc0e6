// The reasons in a signature are the notes that server handlers attach to state-changing events.
// Routine notes are ignored. No note of atomic slot migration is routine, because those notes
// distinguish its failure modes.
#include "tools/analysis/fuzz/failure_signature.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/properties/cluster_summary.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/check/timeline.h"

namespace slotlab::fuzz {
namespace {

// Formats an event's identity without the actors and the arguments that have a name or a number.
std::string format_anonymous_event(const sim::System& system, const sim::EventId& id) {
  std::set<std::string> names;
  for (std::size_t i = 0; i < system.actor_count(); ++i) {
    names.insert(system.name(sim::ActorId{static_cast<std::uint8_t>(i)}));
  }
  sim::EventId anonymous{.kind = id.kind, .actor = std::string(sim::kOmittedArg), .args = id.args};
  for (std::string& arg : anonymous.args) {
    if (names.contains(arg) || arg.find_first_of("0123456789") != std::string::npos) {
      arg = sim::kOmittedArg;
    }
  }
  return sim::format_event_id(anonymous);
}

// Returns true if two different nodes started importing the same slot.
bool has_two_importers(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  std::map<std::string, std::string> importers;  // By slot.
  auto before = properties::summarize_cluster(*target.roles, world).open_slots;
  for (const sim::Action action : run.actions) {
    world.take(action, sim::TraceLevel::none);
    auto after = properties::summarize_cluster(*target.roles, world).open_slots;
    for (const auto& open : after) {
      if (open.migrating || std::ranges::find(before, open) != before.end()) continue;
      if (importers.try_emplace(open.slot, open.node).first->second != open.node) return true;
    }
    before = std::move(after);
  }
  return false;
}

}  // namespace

FailureSignature compute_failure_signature(const CheckTarget& target, const sim::Run& run,
                                           std::size_t property) {
  const Timeline timeline = make_timeline(target.system, run);
  std::set<std::string> reasons;
  if (has_two_importers(target, run)) reasons.insert("two nodes import one slot");
  bool has_routine_note = false;
  const std::size_t end = timeline.cycle_start.value_or(timeline.events.size());
  for (std::size_t i = 0; i < end; ++i) {
    const TimelineEvent& event = timeline.events[i];
    if (event.gained.empty() && event.lost.empty()) continue;
    for (const sim::Note& note : event.notes) {
      if (note.routine) {
        has_routine_note = true;
      } else {
        reasons.insert(note.id);
      }
    }
  }
  if (!reasons.empty()) return {reasons.begin(), reasons.end()};
  if (has_routine_note || end == 0)
    return {fmt::format("only routine state changes ({})", target.properties[property].name)};
  // Fall back to the last event.
  return {format_anonymous_event(*target.system, timeline.events[end - 1].label.id)};
}

}  // namespace slotlab::fuzz
