// The reasons in a signature are the notes that server handlers attach to state-changing events.
#include "models/analysis/fuzz/failure_signature.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>

#include "models/analysis/fuzz/shrink.h"

namespace slotlab::cli {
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
bool has_two_importers(const Timeline& timeline) {
  std::map<std::string, std::string> importers;
  for (const TimelineEvent& event : timeline.events) {
    for (const sim::Fact& fact : event.gained) {
      if (!fact.subject.starts_with("importing ")) continue;
      if (importers.try_emplace(fact.subject, fact.actor).first->second != fact.actor) return true;
    }
  }
  return false;
}

std::set<std::string> extract_reasons(const Timeline& timeline, const ActorNameSet& names,
                                      const std::string& property) {
  std::set<std::string> reasons;
  if (has_two_importers(timeline)) reasons.insert("two nodes import one slot");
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
  if (!reasons.empty()) return reasons;
  if (has_routine_note || end == 0)
    return {fmt::format("only routine state changes ({})", property)};
  // Fall back to the last event.
  return {mask_names(timeline.events[end - 1].label.description, names)};
}

}  // namespace

FailureSignature compute_failure_signature(const CheckTarget& target,
                                           const SeedSearchResult::Counterexample& counterexample,
                                           const sim::Budget& budget) {
  ProgressLine no_progress(false);
  ShrinkResult shrunk =
      shrink_locally(target, counterexample.run, counterexample.property, budget, no_progress);
  FailureSignature signature{.property = target.space->property_name(counterexample.property),
                             .reasons = {},
                             .cost = shrunk.after,
                             .run = std::move(shrunk.run),
                             .timeline = {}};
  signature.timeline = make_timeline(target.system, signature.run);
  signature.reasons =
      extract_reasons(signature.timeline, collect_actor_names(*target.system), signature.property);
  return signature;
}

}  // namespace slotlab::cli
