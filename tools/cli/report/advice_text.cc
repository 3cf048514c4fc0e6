#include "tools/cli/report/advice_text.h"

#include <fmt/format.h>

#include "models/scenario/ranges.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::cli {
namespace {

using timed::Recoveries;

struct RecoveryCounts {
  OutcomeCounts outcomes;
  std::uint64_t unknown = 0, lost_before = 0, loses_data = 0, all_keys_readable = 0,
                lacks_master = 0;
  std::uint64_t damaged_before = 0,
                hidden_before = 0;  // Keys are hidden if they exist, but are unreadable.
  std::uint64_t restored = 0;       // All slots are served and closed, and nothing more is lost.
  std::map<std::string, std::uint64_t> stops;
};

RecoveryCounts count_recovered_runs(const Recoveries& recoveries,
                                    RecoveredRun Recoveries::Run::* tool) {
  RecoveryCounts counts;
  for (const Recoveries::Run& both : recoveries.runs) {
    const RecoveredRun& run = both.*tool;
    counts.lost_before += run.before.kind() == OutcomeKind::data_loss;
    counts.damaged_before += run.before.kind() >= OutcomeKind::outage;
    counts.hidden_before += run.before.count(&properties::SlotKeys::unreadable) +
                                run.before.count(&properties::SlotKeys::unreadable_writes) >
                            0;
    counts.unknown += !run.has_outcome;
    if (!run.has_outcome) continue;
    ++counts.outcomes[run.kind()];
    counts.loses_data += run.loses_data();
    counts.all_keys_readable += run.after.keys.empty();
    counts.lacks_master += run.lacks_master;
    counts.restored += !run.loses_data() && !run.after.needs_recovery();
    if (!run.stop.empty()) ++counts.stops[run.stop];
  }
  return counts;
}

std::string describe_effect(const RecoveredRun& run) {
  if (!run.has_outcome) return "has an unknown effect";
  const bool has_loss = run.before.kind() == OutcomeKind::data_loss;
  const std::string data = has_loss ? "more data" : "data";
  if (run.loses_data()) return "loses " + data;
  if (!run.after.needs_recovery())
    return (has_loss ? "restores service" : "repairs the cluster") + (" and loses no " + data);
  return (run.after.list_down_slots().empty() ? "leaves a slot open" : "leaves an outage") +
         (", but loses no " + data);
}

// Leaves out the first queries, and the repetitions of a poll or of a batch of keys.
std::string format_commands(const RecoveredRun& run) {
  constexpr std::size_t kMaxLines = 40;
  std::vector<std::string> lines;
  for (std::string command : run.commands) {
    if (command.ends_with("CLUSTER NODES") || command.ends_with("INFO server")) continue;
    if (const std::size_t keys = command.find(" KEYS "); keys != std::string::npos)
      command.replace(keys, std::string::npos, " KEYS ...");
    if (!contains(lines | std::views::reverse | std::views::take(2), command))
      lines.push_back(command);
  }
  if (lines.size() > kMaxLines) {
    lines[kMaxLines - 1] = "... and " + format_count(lines.size() - kMaxLines + 1, "more command");
    lines.resize(kMaxLines);
  }
  std::string text;
  for (const std::string& line : lines) text += fmt::format("{:13}{}\n", "", printable(line));
  return text;
}

constexpr const char* kResumeGuide = "docs/howto/interrupted-reshard.md";

// Returns "all 17 runs that it was tried on".
std::string name_tried_runs(const Recoveries& recoveries, std::uint64_t count) {
  const std::uint64_t total = recoveries.runs.size();
  if (total == 1) return "the one run that it was tried on";
  if (total == 2 && count == 2) return "both runs that it was tried on";
  return fmt::format(
      "{} {} interrupted runs that it was tried on",
      count == total ? "all" : (count == 0 ? "none" : format_number(count)) + " of the", total);
}

// `fix` is known to delete keys in some states, so a sample in which it does not clears nothing.
std::string describe_recoveries(const Recoveries& recoveries) {
  if (recoveries.runs.empty()) return {};
  const RecoveryCounts resume = count_recovered_runs(recoveries, &Recoveries::Run::resume),
                       fix = count_recovered_runs(recoveries, &Recoveries::Run::fix);
  const char* const lost = resume.lost_before == 0 ? "" : ", but what was lost stays lost";
  const std::string losses = fix.loses_data == 0 ? ""
                             : recoveries.first_seed
                                 ? fmt::format(", and did in {} of {}", fix.loses_data,
                                               format_count(recoveries.runs.size(), "run"))
                                 : ", and does here";
  if (resume.restored > 0 && resume.loses_data == 0) {
    const char* const option =
        resume.lacks_master == 0
            ? ""
            : ". It needs --gone for the crashed destination, which must then never start again "
              "with its nodes.conf";
    return fmt::format(
        "Resume the move with slotlab-resume ({}){}. That {} in {}{}. Avoid --cluster "
        "fix, which can delete keys{}.",
        kResumeGuide, option, resume.damaged_before > 0 ? "restores service" : "finishes it",
        name_tried_runs(recoveries, resume.restored), lost, losses);
  }
  std::string text = resume.loses_data > 0
                         ? fmt::format("Do not resume the move, which loses data in {}.",
                                       name_tried_runs(recoveries, resume.loses_data))
                         : "Resuming the move does not help.";
  if (resume.hidden_before > 0 && (fix.restored == 0 || fix.loses_data > 0)) {
    text += fmt::format(" The unreadable keys still exist; see \"{}\" in {}.",
                        fix.lacks_master > 0 ? "If a master is down" : "Keys on the wrong master",
                        kResumeGuide);
  }
  if (fix.restored == 0 || fix.loses_data > 0)
    return text + fmt::format(" Avoid --cluster fix, which can delete keys{}.", losses);
  if (fix.lacks_master == 0 || resume.lost_before == 0) {
    return text + fmt::format(
                      " --cluster fix restores service in {}{}. It can delete keys in other runs, "
                      "so save them first.",
                      name_tried_runs(recoveries, fix.restored), lost);
  }
  return text + fmt::format(
                    " If you cannot start a node of the shard again, --cluster fix with "
                    "--cluster-fix-with-unreachable-masters restores service in {}, but without "
                    "the lost keys. It can delete more, so save the others first.",
                    name_tried_runs(recoveries, fix.restored));
}

std::string describe_repair(const CheckResult& check) {
  const Finding* const told = check.told_finding();
  std::vector<std::string> parts;
  if (told && !told->minority_replicas.empty()) {
    parts.push_back(fmt::format(
        "Without a majority of the masters, only CLUSTER FAILOVER TAKEOVER can promote {}. Send it "
        "to one replica per shard. It asks no other node, so if an old master still serves "
        "clients, their writes are lost.",
        join_with_and(told->minority_replicas)));
  }
  const Recoveries& recoveries = check.recoveries;
  const auto helps = [](const Recoveries::Run& run) { return !run.resume.after.needs_recovery(); };
  // Until a master is promoted, neither tool is meant to run.
  if (parts.empty() || std::ranges::any_of(recoveries.runs, helps))
    parts.push_back(describe_recoveries(recoveries));
  if (recoveries.stopped_by)
    parts.push_back(fmt::format("The repairs were not all tried ({}).",
                                format_stop_cause(*recoveries.stopped_by)));
  if (!told && recoveries.runs.empty() && check.coverage.stop && check.coverage.stop->open_slot &&
      check.decision.status == AnalysisStatus::passed)
    parts.push_back(fmt::format("If it stops with a slot open, see {}.", kResumeGuide));
  std::erase(parts, "");
  if (parts.empty() && told && check.names_outcome() && told->outcome.needs_recovery())
    parts.push_back(fmt::format("No repair was tried on this run; see {}.", kResumeGuide));
  if (told && !told->outcome.needs_recovery() && !parts.empty() && !recoveries.runs.empty() &&
      recoveries.first_seed)
    parts.front().insert(0, "In other runs, the move stops halfway. ");
  if (told && check.names_outcome() && told->worst_kind() == OutcomeKind::data_loss) {
    if (!told->outcome.needs_recovery()) {
      parts.insert(parts.begin(),
                   "The cluster is up in the end, but what was lost has to come from a backup.");
    } else if (std::ranges::none_of(recoveries.runs, helps) && told->outcome.lost_slots.empty()) {
      parts.emplace_back("What was lost has to come from a backup.");
    }
  }
  return join_answer_parts(parts);
}

// Returns "damage in 0 of 26 runs, against 29 of 100 runs".
std::string compare_counts(const Alternative& other, const timed::Estimate& own) {
  const auto count = [&](const timed::Estimate& each) {
    return fmt::format("{} of {}", format_number(count_damage(each, other.measure)),
                       format_number(each.runs.size()));
  };
  return fmt::format("{} in {} runs, against {}",
                     other.measure == OutcomeKind::data_loss ? "data loss"
                     : other.measure == OutcomeKind::outage  ? "an outage or data loss"
                                                             : "a failure",
                     count(other.estimate), count(own));
}

std::string describe_differences(const CheckResult& check) {
  const std::vector<std::string>& differences = check.comparison.differences;
  const bool has_other_cause = check.told && check.told_finding()->has_ignored_error;
  return differences.empty() || has_other_cause ? ""
                                                : " In yours, " + join_with_and(differences) + ".";
}

std::string describe_safer_choice(const CheckResult& check, const Alternative& best) {
  using timed::Measure;
  const std::string counts = compare_counts(best, *check.estimate);
  if (best.is_documented) {
    const bool has_worse = check.told && check.told_finding()->worst_kind() > best.measure &&
                           best.measure < OutcomeKind::outage;
    return fmt::format("Use the documented steps, which have {} here.{}{}", counts,
                       describe_differences(check),
                       has_worse ? " They may still have the damage of this story." : "");
  }
  const std::uint64_t milder = count_damage(best.estimate, OutcomeKind::unfinished) -
                               count_damage(best.estimate, best.measure);
  std::string price = milder == 0
                          ? "Rare failures can remain."
                          : fmt::format("But {} more of its runs fail in another way.", milder);
  if (const std::uint64_t lost = best.estimate.max(Measure::lost_keys);
      lost > check.estimate->max(Measure::lost_keys))
    price = "But it loses up to " + format_count(lost, "key") + ".";
  if (best.can_hit_all_slots) {
    price = fmt::format("Its damage is rarer, but can hit all {} at once.",
                        format_count(best.estimate.size.slots, "slot"));
  }
  return fmt::format("Use {} ({}), which has {} here. {}", best.name, best.option, counts, price);
}

// Of all faults, the user has only this one in hand.
bool has_only_failovers(const CheckTarget& target) {
  const auto is_failover = [](const auto& fault) { return fault.kind == sim::FaultKind::failover; };
  return target.scenario &&
         std::ranges::all_of(run::list_fault_rules(target.whole()), is_failover) &&
         !scenario::list_moved_slots(*target.scenario).empty();
}

bool starts_with_equal_epochs(const scenario::Scenario& scenario) {
  std::set<protocol::Epoch> epochs;
  return std::ranges::any_of(scenario.nodes, [&](const scenario::NodeSpec& node) {
    return !node.replica_of && node.epoch && !epochs.insert(node.epoch->value).second;
  });
}

// Returns what removes a cause of the told run, and what keeps unsaved keys in any run.
std::vector<std::string> list_remedies(const CheckResult& check) {
  const Finding& told = *check.told_finding();
  const scenario::Scenario& scenario = check.target().whole();
  std::vector<std::string> remedies;
  const Ending* const unsaved =
      find_by(check.endings, &Ending::excuse, properties::Excuse::Kind::volatile_write);
  const bool has_unsaved =
      unsaved && scenario.servers.persistence == scenario::Persistence::snapshot;
  const auto saves = [](const oper::PlanCommand& command) {
    return to_upper(command.args.front().text).ends_with("SAVE");
  };
  if (has_unsaved && find_command_step(scenario, saves)) {
    remedies.emplace_back(
        "A snapshot protects the keys only once it is written. An append-only file does so at "
        "once; for that, use --persistence aof.");
  } else if (has_unsaved) {
    remedies.push_back(
        fmt::format("Send SAVE to {} once the keys are there, or BGSAVE and wait until INFO says "
                    "rdb_bgsave_in_progress:0. Only an append-only file also protects them until "
                    "then; for that, use --persistence aof.",
                    unsaved->finding().violation.excuse.holder));
  }
  if (told.has_collision && starts_with_equal_epochs(scenario))
    remedies.emplace_back(
        "Before step 1, wait until CLUSTER NODES shows different config epochs for all masters.");
  if (told.has_replaced_blocked_node)
    remedies.emplace_back(
        "Give MIGRATE a timeout well below cluster-node-timeout, so that the source is not "
        "replaced while it waits.");
  if (told.has_ignored_error)
    remedies.emplace_back("Stop at a step that is refused, and do not send the later ones.");
  remedies.push_back(cause::describe_workaround(told.entry));
  const auto is_fault_free = [](const Example& each) { return each.finding.faults == 0; };
  if (has_only_failovers(check.target()) &&
      std::ranges::none_of(check.endings[*check.told].examples, is_fault_free))
    remedies.emplace_back("Do not start a manual failover while slots move.");
  return remedies;
}

std::string describe_prevention(const CheckResult& check) {
  const bool has_damage = check.told && (check.told_finding()->has_violation() ||
                                         check.told_finding()->worst_kind() >= OutcomeKind::outage);
  std::vector<std::string> lines =
      has_damage && check.target().scenario ? list_remedies(check) : std::vector<std::string>();
  for (const Alternative& each : check.alternatives) {
    const std::uint64_t losses = count_damage(each.estimate, OutcomeKind::data_loss);
    if (!each.is_documented && !each.is_riskier && !each.estimate.is_stopped && losses > 0 &&
        count_damage(*check.estimate, OutcomeKind::data_loss) == 0) {
      lines.push_back(fmt::format("Do not switch to {}, which loses data in {}.", each.name,
                                  format_share_of_runs(losses, each.estimate.runs.size())));
    }
  }
  if (const Alternative* const best = select_compared(check.alternatives); best && best->is_safer) {
    lines.push_back(describe_safer_choice(check, *best));
    if (best->is_documented) return join_answer_parts(lines);
  }
  if (check.comparison.shares_failure == false && check.told && check.told_example()->searched) {
    lines.push_back("Use the documented steps, with which the search finds no such run." +
                    describe_differences(check));
  } else if (!check.comparison.effect.empty()) {
    lines.emplace_back("Use the documented steps, in their order.");
  }
  return join_answer_parts(lines);
}

}  // namespace

std::vector<LabelledLine> list_advice(const CheckResult& check) {
  return {{"Repair", describe_repair(check)}, {"Prevent", describe_prevention(check)}};
}

std::string describe_compared_runs(const CheckResult& check) {
  std::vector<std::string> lines;
  for (const Alternative& each : check.alternatives) {
    if (each.estimate.is_stopped) {
      lines.push_back(fmt::format("The comparison with {} is incomplete: {}.", each.name,
                                  each.estimate.unchecked));
    } else if (&each == select_compared(check.alternatives)) {
      lines.push_back(fmt::format("\"{}\" has {} with {}, and no search.{}", each.title,
                                  format_count(each.estimate.runs.size(), "run"), each.name,
                                  each.is_riskier ? " Yours have less damage."
                                  : each.is_safer ? ""
                                                  : " Any difference may be chance."));
    }
  }
  return join_answer_parts(lines);
}

std::string describe_alternative(const Alternative& alternative) {
  return fmt::format("{} ({}): {}", alternative.name, alternative.option,
                     describe_outcomes(alternative.estimate));
}

std::string format_recovery_commands(const Recoveries& recoveries) {
  if (recoveries.runs.empty()) return {};
  const std::string name =
      recoveries.first_seed ? fmt::format("with --seed {}", *recoveries.first_seed) : "above";
  const auto format = [&](const char* label, const char* tool, const RecoveredRun& run) {
    return format_answer_line(
               label, fmt::format("after the run {}, {} {}{}", name, tool, describe_effect(run),
                                  run.stop.empty() ? "" : "; it stops " + run.stop)) +
           format_commands(run);
  };
  return format("Commands",
                recoveries.runs[0].resume.lacks_master ? "resuming with --gone" : "resuming",
                recoveries.runs[0].resume) +
         format("",
                recoveries.runs[0].fix.lacks_master
                    ? "--cluster fix with --cluster-fix-with-unreachable-masters"
                    : "--cluster fix",
                recoveries.runs[0].fix);
}

Json recoveries_to_json(const Recoveries& recoveries) {
  if (recoveries.runs.empty() && !recoveries.stopped_by) return {};
  Json json = {{"runs", recoveries.runs.size()},
               {"first_seed", value_or_null(recoveries.first_seed)},
               {"complete", !recoveries.stopped_by}};
  for (const auto& [name, tool] :
       {std::pair("resume", &Recoveries::Run::resume), std::pair("fix", &Recoveries::Run::fix)}) {
    const RecoveryCounts counts = count_recovered_runs(recoveries, tool);
    json["lost_before"] = counts.lost_before;
    json[name] = {{"loses_data", counts.loses_data},
                  {"all_keys_readable", counts.all_keys_readable},
                  {"unknown", counts.unknown},
                  {"stops", counts.stops}};
    for (const OutcomeKind kind : properties::kOutcomesWorstFirst)
      json[name]["outcomes"][outcome_name(kind)] = find_or_default(counts.outcomes, kind);
    json[name]["with_unreachable_masters"] = counts.lacks_master;
  }
  return json;
}

}  // namespace slotlab::cli
