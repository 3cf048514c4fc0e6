// The reasons in a signature are the notes that server handlers attach to state-changing events.
#include "models/analysis/fuzz/failure_signature.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "models/analysis/check/timeline.h"
#include "models/properties/cluster_summary.h"

namespace slotlab::fuzz {
namespace {

constexpr std::string_view kNamePlaceholder = "~";
// Prefixes of notes that also occur when a procedure runs in isolation. Signatures ignore them. The
// notes of atomic slot migration are not listed, because they distinguish its failure modes.
constexpr std::string_view kRoutineNotes[] = {
    "SETSLOT resumed",
    "SETSLOT waits for the replicas",
    "UPDATE",
    "a demoted master lost its slots",
    "requests votes",
    "became a replica",
    "blocked in MIGRATE",
    "cluster state",
    "election",
    "epoch bumped",
    "released its last slot",
    "keys of a lost slot deleted",
    "manual failover",
    "the master has paused",
    "no reply",
    "no election",
    "no vote",
    "pause",
    "slot ~: assigned to the claimant",
    "slot ~: the owner stopped claiming it",
    "manual failover ended",
    "votes for",
    "wins the election",
};

using ActorNameSet = std::set<std::string>;

ActorNameSet collect_actor_names(const sim::System& system) {
  ActorNameSet names;
  for (std::size_t i = 0; i < system.actor_count(); ++i) {
    names.insert(system.name(sim::ActorId{static_cast<std::uint8_t>(i)}));
  }
  return names;
}

// Replaces actor names and numbers with a placeholder: "slot 12182" becomes "slot ~".
std::string mask_names(const std::string& text, const ActorNameSet& names) {
  const auto is_alnum = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  const auto is_digit = [](char c) { return std::isdigit(static_cast<unsigned char>(c)) != 0; };
  std::string out;
  for (auto it = text.begin(); it != text.end();) {
    const auto end = std::find_if_not(it, text.end(), is_alnum);
    const std::string token(it, end);
    const bool masked = names.contains(token) || std::ranges::all_of(token, is_digit);
    if (!token.empty()) out += masked ? std::string(kNamePlaceholder) : token;
    it = end;
    if (it != text.end()) out += *it++;
  }
  return out;
}

// Converts "O: epoch bumped" to "epoch bumped".
std::string strip_actor_prefix(const std::string& note) {
  const std::size_t colon = note.find(": ");
  return colon == std::string::npos ? note : note.substr(colon + 2);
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
  const ActorNameSet names = collect_actor_names(*target.system);
  std::set<std::string> reasons;
  if (has_two_importers(target, run)) reasons.insert("two nodes import one slot");
  bool has_routine_note = false;
  const std::size_t end = timeline.cycle_start.value_or(timeline.events.size());
  for (std::size_t i = 0; i < end; ++i) {
    const TimelineEvent& event = timeline.events[i];
    if (event.gained.empty() && event.lost.empty()) continue;
    for (const std::string& note : event.notes) {
      const std::string reason = mask_names(strip_actor_prefix(note), names);
      if (std::ranges::any_of(kRoutineNotes,
                              [&](auto prefix) { return reason.starts_with(prefix); })) {
        has_routine_note = true;
      } else {
        reasons.insert(reason);
      }
    }
  }
  if (!reasons.empty()) return {reasons.begin(), reasons.end()};
  if (has_routine_note || end == 0)
    return {fmt::format("only routine state changes ({})", target.properties[property].name)};
  // Fall back to the last event.
  return {mask_names(timeline.events[end - 1].label.description, names)};
}

}  // namespace slotlab::fuzz
