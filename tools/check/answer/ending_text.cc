#include "tools/check/answer/ending_text.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/need_text.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab {
namespace {

using timed::Measure;

// By properties::Excuse::Kind.
constexpr std::array kPermissions = {"",
                                     "a failover drops what the replica has not received",
                                     "a replaced master serves clients until it learns of that",
                                     "a replica can be behind",
                                     "a restart drops what is not on disk",
                                     "the only copy was on a node that stays down",
                                     "a master without slots has no failover",
                                     "a node above maxmemory refuses writes",
                                     "a node keeps its old address",
                                     "the partition never heals",
                                     "the remaining steps would repair it",
                                     "it is older than the procedure"};

// Returns "1 to 3 keys are lost", or "" if no run has any.
std::string describe_range(const Ending& ending, Measure measure, const char* noun,
                           const char* singular = "", const char* plural = "") {
  const std::uint64_t least = ending.least[static_cast<std::size_t>(measure)],
                      most = ending.most[static_cast<std::size_t>(measure)];
  if (most == 0) return {};
  const std::string start = least == most ? ""
                            : least == 0  ? "up to "
                                          : format_number(least) + " to ";
  return start + format_count(most, noun) + (*singular ? " " : "") +
         (most == 1 ? singular : plural);
}

// Says which slots are not served. The only slot that moves is named if it is the one.
std::string describe_down_slots(const Ending& ending, const Finding& example) {
  const auto get = [](const auto& values, Measure measure) {
    return values[static_cast<std::size_t>(measure)];
  };
  const std::uint64_t down = get(ending.most, Measure::down_slots),
                      unowned = get(ending.most, Measure::unowned_slots);
  const bool is_ownerless = ending.owners == std::set<std::vector<std::string>>{{}};
  const std::string text =
      is_ownerless && unowned == 1
          ? fmt::format("slot {} has no owner", example.slot->slot)
          : describe_range(ending, Measure::unowned_slots, "slot", "has no owner", "have no owner");
  const bool is_evident =
      down == unowned || (down == 1 && ending.damage == EndingKind::Damage::unreadable);
  if (is_evident) return text;
  return text + (text.empty() ? "" : ", ") + "commands fail in " +
         describe_range(ending, Measure::down_slots, "slot");
}

std::string describe_ranges(const Ending& ending, const Finding& example) {
  if (ending.least[static_cast<std::size_t>(Measure::lost_slots)] > 0) {  // That includes the keys.
    const std::string down = describe_down_slots(ending, example);
    return describe_range(ending, Measure::lost_slots, "slot", "loses all data", "lose all data") +
           (down.empty() ? "" : ", " + down);
  }
  const bool has_hidden_writes =
      ending.damage == EndingKind::Damage::unreadable && !ending.has_unowned_slot &&
      ending.least[static_cast<std::size_t>(Measure::unreadable_keys)] == 0;
  std::string unreadable =
      describe_range(ending, Measure::unreadable_keys, "key", "is unreadable", "are unreadable");
  if (has_hidden_writes)
    unreadable = unreadable.empty()
                     ? "acknowledged writes are unreadable"
                     : "keys or their latest writes are unreadable (" +
                           describe_range(ending, Measure::unreadable_keys, "key") + ")";
  std::vector<std::string> clauses = {
      describe_range(ending, Measure::lost_slots, "slot", "loses all data", "lose all data"),
      describe_range(ending, Measure::lost_keys, "key", "is lost", "are lost"),
      describe_range(ending, Measure::lost_writes, "acknowledged write", "is lost", "are lost"),
      describe_down_slots(ending, example), unreadable};
  std::erase(clauses, "");
  if (clauses.size() > 1) clauses.back().insert(0, "and ");
  return join(clauses, ", ");
}

// An undone failover, a wrong reply and a crash do harm that the end need not show.
std::string describe_own_damage(const Finding& finding) {
  const properties::Violation& violation = finding.violation;
  const properties::PropertyInfo* const row = properties::find_property(violation.detected_by());
  const bool is_harmless = finding.names_outcome &&
                           finding.worst_kind() == OutcomeKind::unfinished &&
                           violation.severity != sim::Severity::transient &&
                           violation.key.empty() && row && row->has_predicate();
  return (is_harmless ? "nothing is lost or down, yet " : "") + finding.headline;
}

std::string describe_remaining_work(const Ending& ending, const timed::OrdinaryRun& run) {
  if (!ending.stop.empty()) {
    return fmt::format("the procedure stops{} {}", ending.has_open_slot ? " with a slot open" : "",
                       ending.has_one_end ? run.stop.text() : ending.stop);
  }
  if (ending.has_open_slot) return "a slot stays open";
  const auto& [unremoved, unjoined, unpromoted] = run.change.unmet;
  if (!unremoved.empty()) return "the cluster still lists " + join_with_and(unremoved);
  if (!unjoined.empty()) return "the cluster does not list " + join_with_and(unjoined);
  if (!unpromoted.empty()) return "no failover promotes " + join_with_and(unpromoted);
  return "something is left behind, although no step fails";
}

// Returns "B or its replica B1 owns slot 7", or "" if that is unknown or has been said.
std::string describe_owners(const Ending& ending, const scenario::Scenario& scenario) {
  const std::optional<SlotState>& slot = ending.finding().slot;
  if (ending.runs > 0 && ending.owners.empty())
    return describe_range(ending, Measure::moved_slots, "slot", "has moved", "have moved");
  if (!slot || ending.property == properties::kSlotsMoved) return {};
  std::vector<std::string> choices;
  const auto introduce = [&](const std::string& name) {
    const std::string master = scenario::find_initial_shard(scenario, name);
    if (master == name) return name;
    return contains(choices, master) ? "its replica " + name
                                     : fmt::format("{}'s replica {}", master, name);
  };
  bool is_disputed = false;
  for (const std::vector<std::string>& owners :
       ending.runs > 0 ? ending.owners : std::set<std::vector<std::string>>{slot->owners}) {
    if (owners.empty()) return {};
    choices.push_back(join_with_and(map_to_vector(owners, introduce)));
    is_disputed |= owners.size() > 1;
  }
  return fmt::format("{} {} slot {}", join_with_or(choices), is_disputed ? "claim" : "owns",
                     slot->slot);
}

bool lacks_faults(const Finding& finding, const scenario::Scenario& scenario) {
  return finding.faults < run::list_fault_rules(scenario).size();
}

bool needs_own_client(const Finding& finding, const scenario::Scenario& scenario) {
  return finding.has_client && scenario.clients.sessions.empty();
}

// Says how a run was found that no counted run is like, and what it needs.
std::vector<std::string> describe_origin(const Finding& finding,
                                         const scenario::Scenario& scenario) {
  if (finding.source == Finding::Source::timed_run)
    return {"this is a timed run in which a fault could not occur, so it is not counted"};
  if (finding.source == Finding::Source::random_run) {
    if (finding.server.empty())
      return {
          fmt::format("this also occurs in {} of other rows", format_count(finding.runs, "run"))};
    return {fmt::format("this occurs in {} of {} with random timing (--seed {})",
                        format_count(finding.runs, "run"), finding.server, *finding.seed)};
  }
  std::vector<std::string> clauses;
  if (finding.needs && !finding.needs->empty())
    clauses = {"Needs: " + describe_need(finding.needs->front())};
  if (!finding.needs && !finding.story.empty())
    clauses = {"it is unknown which messages have to be late"};
  if (needs_own_client(finding, scenario))
    clauses.emplace_back("it takes a client's command at that time");
  if (lacks_faults(finding, scenario) && (finding.faults == 0 || finding.names_outcome))
    clauses.emplace_back(finding.faults == 0 ? "it needs no fault"
                                             : "only some of the faults occur in it");
  if (!finding.server.empty()) clauses.push_back("Confirmed on " + finding.server);
  return clauses;
}

}  // namespace

std::string describe_damage(const Ending& ending) {
  const Example* const counted = ending.runs > 0 ? ending.find_example(&Example::timed) : nullptr;
  if (counted == nullptr)
    return (ending.has_one_end ? "" : "for example, ") + describe_own_damage(ending.finding());
  const Finding& finding = counted->finding;
  if (ending.outcome == OutcomeKind::done) return {};
  if (finding.headline.empty())
    return "all keys are served, but " + describe_remaining_work(ending, *counted->timed);
  if (ending.has_one_end) return describe_own_damage(finding);
  const std::string ranges = describe_ranges(ending, finding);
  if (ranges.empty()) return "for example, " + describe_own_damage(finding);
  return ending.property.empty()
             ? ranges
             : ranges + "; also, for example, " + format_headline(finding.violation);
}

std::string describe_ending(const Ending& ending, const scenario::Scenario& scenario) {
  std::vector<std::string> clauses = {describe_damage(ending), describe_owners(ending, scenario)};
  if (clauses == std::vector<std::string>{"", ""}) clauses = {"all keys are served"};
  if (ending.outcome == OutcomeKind::done && ending.stopped_runs > 0)
    clauses.push_back(fmt::format("in {}, the procedure stops at a step that is no longer needed",
                                  format_count(ending.stopped_runs, "run")));
  if (ending.has_documented_damage() && !ending.is_accepted) {
    const std::string_view reason = kPermissions.at(static_cast<std::size_t>(ending.excuse));
    clauses.push_back(
        fmt::format("Redis Cluster permits this{}{}", reason.empty() ? "" : ": ", reason));
  } else if (!ending.is_failure && ending.outcome >= OutcomeKind::outage &&
             ending.finding().source != Finding::Source::random_run) {
    clauses.emplace_back("the checked properties permit this");
  } else if (!ending.finding().names_outcome && !ending.violated.empty() &&
             (ending.is_failure || ending.is_accepted)) {
    const auto name = [](const auto& each) {
      return fmt::format("{} ({})", each.first, severity_name(each.second));
    };
    clauses.push_back("this violates " + join_with_and(map_to_vector(ending.violated, name)));
  }
  const auto is_fault_free = [&](const Example& each) {
    return each.finding.faults == 0 && lacks_faults(each.finding, scenario);
  };
  if (ending.runs == 0) {
    append_range(clauses, describe_origin(ending.finding(), scenario));
  } else if (std::ranges::any_of(ending.examples, is_fault_free)) {
    clauses.emplace_back("it is also possible without a fault");
  }
  std::erase(clauses, "");
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

std::string describe_finding(const Finding& finding) {
  if (!finding.names_outcome || finding.violation.severity == sim::Severity::transient ||
      finding.kind() < OutcomeKind::outage)
    return describe_own_damage(finding);
  return fmt::format("{}: {}", outcome_name(finding.kind()), finding.headline);
}

bool needs_only_timing(const Ending& ending, const scenario::Scenario& scenario) {
  const Finding& finding = ending.finding();
  const bool is_usual_without_faults =
      finding.needs && finding.needs->empty() && lacks_faults(finding, scenario);
  const bool lacks_traffic = needs_own_client(finding, scenario) && scenario.timing.traffic == 0u;
  return finding.source == Finding::Source::search && !is_usual_without_faults && !lacks_traffic;
}

}  // namespace slotlab
