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

constexpr std::string_view kSomebody = "~";
// Prefixes of notes that also occur when a procedure runs in isolation. Signatures ignore them. The
// notes of atomic slot migration are not listed, because they distinguish its failure modes.
constexpr std::string_view kRoutine[] = {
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

using Names = std::set<std::string>;

Names names_of(const sim::System& system) {
  Names names;
  for (std::size_t i = 0; i < system.actor_count(); ++i) {
    names.insert(system.name(sim::ActorId{static_cast<std::uint8_t>(i)}));
  }
  return names;
}

// Replaces actor names and numbers with a placeholder: "slot 12182" becomes "slot ~".
std::string without_names(const std::string& text, const Names& names) {
  const auto in_word = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  const auto is_digit = [](char c) { return std::isdigit(static_cast<unsigned char>(c)) != 0; };
  std::string out;
  for (auto at = text.begin(); at != text.end();) {
    const auto end = std::find_if_not(at, text.end(), in_word);
    const std::string word(at, end);
    const bool named = names.contains(word) || std::ranges::all_of(word, is_digit);
    if (!word.empty()) out += named ? std::string(kSomebody) : word;
    at = end;
    if (at != text.end()) out += *at++;
  }
  return out;
}

// Converts "O: epoch bumped" to "epoch bumped".
std::string without_speaker(const std::string& note) {
  const std::size_t colon = note.find(": ");
  return colon == std::string::npos ? note : note.substr(colon + 2);
}

// Returns true if two different nodes started importing the same slot.
bool imported_twice(const Timeline& timeline) {
  std::map<std::string, std::string> importers;
  for (const TimelineEvent& event : timeline.events) {
    for (const sim::Fact& fact : event.gained) {
      if (!fact.subject.starts_with("importing ")) continue;
      if (importers.try_emplace(fact.subject, fact.who).first->second != fact.who) return true;
    }
  }
  return false;
}

std::set<std::string> reasons_of(const Timeline& timeline, const Names& names,
                                 const std::string& property) {
  std::set<std::string> reasons;
  if (imported_twice(timeline)) reasons.insert("two nodes import one slot");
  bool routine = false;
  const std::size_t end = timeline.cycle_start.value_or(timeline.events.size());
  for (std::size_t i = 0; i < end; ++i) {
    const TimelineEvent& event = timeline.events[i];
    if (event.gained.empty() && event.lost.empty()) continue;
    for (const std::string& note : event.notes) {
      const std::string reason = without_names(without_speaker(note), names);
      if (std::ranges::any_of(kRoutine, [&](auto each) { return reason.starts_with(each); })) {
        routine = true;
      } else {
        reasons.insert(reason);
      }
    }
  }
  if (!reasons.empty()) return reasons;
  if (routine || end == 0) return {fmt::format("only routine state changes ({})", property)};
  // Fall back to the last event.
  return {without_names(timeline.events[end - 1].sentence.what, names)};
}

}  // namespace

Harm harm_of(const Subject& subject, const Hunt::Found& found, const sim::Budget& budget) {
  ProgressLine silent(false);
  Smaller smaller = leave_out(subject, found.run, found.property, budget, silent);
  Harm harm{.property = subject.space->property_name(found.property),
            .reasons = {},
            .cost = smaller.after,
            .run = std::move(smaller.run),
            .timeline = {}};
  harm.timeline = tell(subject.system, harm.run);
  harm.reasons = reasons_of(harm.timeline, names_of(*subject.system), harm.property);
  return harm;
}

}  // namespace slotlab::cli
