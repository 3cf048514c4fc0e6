// See harm.h. The reasons are those that the servers' handlers give where they change something.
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
// What a procedure leads to when it is alone as well. Where anything else is said, that decides.
// The servers' own hand-over is not among these: what goes wrong within it would not be told apart.
constexpr std::string_view kRoutine[] = {
    "SETSLOT goes on",
    "SETSLOT waits for the replicas",
    "UPDATE",
    "a demoted master lost its slots",
    "asks for votes",
    "became a replica",
    "busy with MIGRATE",
    "cluster state",
    "election",
    "epoch bumped",
    "gave the last slot away",
    "keys of a lost slot deleted",
    "manual failover",
    "my master has paused",
    "no answer",
    "no election",
    "no vote",
    "pause",
    "slot ~: goes to the claimant",
    "slot ~: the owner stopped claiming it",
    "the manual failover is over",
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

// "slot 12182: goes to the claimant" as "slot ~: goes to the claimant": who and which do not
// matter.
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

// "O: epoch bumped" as "epoch bumped".
std::string without_speaker(const std::string& note) {
  const std::size_t colon = note.find(": ");
  return colon == std::string::npos ? note : note.substr(colon + 2);
}

// Some slot was marked as importing by two nodes.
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
  if (routine || end == 0) return {fmt::format("only what each does alone ({})", property)};
  return {without_names(timeline.events[end - 1].sentence.what, names)};  // what was done last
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
