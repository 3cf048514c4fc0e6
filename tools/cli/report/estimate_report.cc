#include "tools/cli/report/estimate_report.h"

#include <fmt/format.h>

#include <cmath>

#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/check/answer/need_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/timed/estimate.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

using timed::Estimate, timed::Measure, timed::OrdinaryRun;

// Returns "up to 3 keys lost, 1 slot down" for the runs with an outcome.
std::string describe_greatest_extent(const Estimate& estimate, OutcomeKind kind) {
  std::vector<std::string> parts;
  const auto add = [&](Measure measure, const char* noun, const char* state) {
    if (const std::uint64_t count = estimate.max(measure, kind))
      parts.push_back(format_count(count, noun) + state);
  };
  add(Measure::lost_slots, "slot", " lost with all keys");
  add(Measure::lost_keys, "key", " lost");
  add(Measure::lost_writes, "write", " lost");
  add(Measure::down_slots, "slot", " down");
  add(Measure::unowned_slots, "slot", " without an owner");
  if (kind == OutcomeKind::outage) add(Measure::unreadable_keys, "key", " unreadable");
  return "up to " + join(parts, ", ");
}

// Says what has left a run unfinished.
std::string describe_remaining_work(const OrdinaryRun& run) {
  if (!run.stop.empty()) return "the procedure stops " + run.stop;
  if (run.outcome.has_open_slot) return "a slot stays open";
  const auto& [unremoved, unjoined, unpromoted] = run.change.unmet;
  if (!unremoved.empty()) return "the cluster still lists " + join_with_and(unremoved);
  if (!unjoined.empty()) return "the cluster does not list " + join_with_and(unjoined);
  if (!unpromoted.empty()) return "no failover promotes " + join_with_and(unpromoted);
  return run.violation ? run.violation->detected_by() + " is violated" : "no step fails";
}

// REQUIRES: some run is unfinished.
std::string describe_stops(const Estimate& estimate, const auto& is_unfinished) {
  const std::uint64_t unfinished = estimate.count(is_unfinished);
  std::map<std::string, std::uint64_t> stops;
  for (const OrdinaryRun& run : estimate.runs) {
    if (is_unfinished(run)) ++stops[describe_remaining_work(run)];
  }
  const auto [stop, count] =
      *std::ranges::max_element(stops, {}, [](auto& each) { return each.second; });
  return (count == unfinished ? "" : 2 * count > unfinished ? "in most, " : "in some, ") + stop;
}

std::string describe_outcome(const CheckResult& check, OutcomeKind kind) {
  const Estimate& estimate = *check.estimate;
  const CheckAnswer& verdict = check.answer;
  const std::uint64_t runs = find_or_default(verdict.runs, kind);
  const std::uint64_t failed = estimate.count([&](const OrdinaryRun& run) {
    return run.outcome.kind() == kind && run.outcome.permanent == kind;
  });
  std::vector<std::string> parts;
  if (runs > 0 && kind >= OutcomeKind::outage) {
    parts = {describe_greatest_extent(estimate, kind)};
    if (failed < runs && verdict.names_outcome)
      parts.push_back(std::string("a documented risk") +
                      (failed == 0 ? "" : " in " + format_number(runs - failed)));
  } else if (runs > 0 && kind == OutcomeKind::unfinished) {
    parts = {describe_stops(estimate, [&](auto& run) { return run.outcome.kind() == kind; })};
    if (failed > 0) parts.insert(parts.begin(), format_number(failed) + " of them fail the check");
  } else if (runs > 0 && !estimate.scenario.operators.empty()) {
    parts = {"typically takes " + format_time({estimate.median(Measure::duration, kind)})};
    const std::uint64_t stopped = estimate.count(
        [&](const OrdinaryRun& run) { return run.outcome.kind() == kind && !run.stop.empty(); });
    if (stopped > 0)
      parts.push_back(
          fmt::format("in {}, a step fails that is no longer needed", format_number(stopped)));
  }
  const std::uint64_t above = estimate.count(
      [&](auto& run) { return run.outcome.permanent == kind && run.outcome.kind() > kind; });
  if (above > 0 && kind != OutcomeKind::done)
    parts.push_back("also in " + format_number(above) + " of the runs above");
  if (check.counterexamples.contains(kind) && !verdict.failed_runs.contains(kind))
    parts.emplace_back("the search has found it");
  return join(parts, "; ");
}

std::string describe_slow_command(const Estimate& estimate) {
  std::string text = fmt::format("a command blocks its node, with all of its slots, for up to {}",
                                 format_time({estimate.max(Measure::longest_command)}));
  const sim::Duration timeout = sim::milliseconds(estimate.scenario.servers.node_timeout_ms);
  const std::uint64_t runs = estimate.count([&](const OrdinaryRun& run) {
    return run.get(Measure::failovers) > 0 && run.get(Measure::longest_command) > timeout.us;
  });
  if (runs > 0)
    text += fmt::format(
        ", and a master is replaced in {}. Raise cluster-node-timeout above that time before you "
        "start or resume",
        format_count(runs, "run"));
  return text;
}

struct RunCount {
  std::uint64_t runs = 0, failed = 0;
};

// Groups the runs by their number of faults. Returns nothing unless a `max` lets that vary.
std::map<std::uint64_t, RunCount> count_runs_by_faults(const Estimate& estimate) {
  const auto can_repeat = [](const scenario::FaultSpec& fault) { return fault.max_count > 1; };
  if (std::ranges::none_of(estimate.scenario.faults, can_repeat)) return {};
  std::map<std::uint64_t, RunCount> counts;
  for (const OrdinaryRun& run : estimate.runs) {
    ++counts[run.fault_count].runs;
    if (run.failure != OutcomeKind::done) ++counts[run.fault_count].failed;
  }
  return counts;
}

std::string describe_fault_counts(const std::map<std::uint64_t, RunCount>& counts) {
  constexpr std::size_t kMaxListedCounts = 4;
  if (counts.size() > kMaxListedCounts)
    return fmt::format("they have {} to {} faults", counts.begin()->first, counts.rbegin()->first);
  std::vector<std::string> parts;
  for (const auto& [faults, count] : counts) {
    parts.push_back(fmt::format("{} in {} ({} failed)", format_count(faults, "fault"),
                                format_count(count.runs, "run"), format_number(count.failed)));
  }
  return join_with_and(parts);
}

std::uint64_t count_failed_commands(const OrdinaryRun& run) {
  return std::accumulate(run.extent.begin() + static_cast<int>(Measure::failed_commands),
                         run.extent.end(), std::uint64_t{0});
}

constexpr std::uint64_t kFewCommands = 20;  // Fewer are given as a number, and not as a share.

// With `has_recovery`, it may be the scenario's operator that ends the errors.
std::string describe_errors(const OrdinaryRun& run, bool has_recovery, const char* scope) {
  const std::uint64_t time = run.get(Measure::error_time), wait = run.get(Measure::longest_wait);
  const bool is_lasting = time == timed::kForever;
  const std::uint64_t failed =
      is_lasting ? run.get(Measure::final_errors) : count_failed_commands(run);
  const std::uint64_t total =
      run.get(is_lasting ? Measure::final_commands : Measure::error_time_commands);
  const std::uint64_t down = run.get(Measure::down_slots),
                      redirected = run.get(Measure::redirected_commands);
  std::string some = failed < kFewCommands ? "some commands"
                     : 100 * failed > 99 * total
                         ? "all commands"
                         : format_percentage(failed, total) + " of the commands";
  some += scope;
  if (wait == timed::kForever) return some + " fail until someone acts";
  if (time == timed::kForever) return some + " fail, and the lost keys stay missing";
  std::string text = fmt::format("{} fail for {}{}", some, format_time({time}),
                                 has_recovery ? "" : ", which ends by itself");
  if (failed < kFewCommands)
    text = failed == 0
               ? fmt::format("no command{} fails", scope)
               : format_count(failed, "command") + scope + (failed == 1 ? " fails" : " fail");
  const bool is_long = wait >= sim::milliseconds(100).us;
  if (!is_long && redirected >= kFewCommands)
    text +=
        ", and " + format_percentage(redirected, run.get(Measure::commands)) + " are redirected";
  if (is_long && (failed < kFewCommands || wait / 2 > time))
    text += ", and a key is unavailable for " + format_time({wait});
  return down == 0 ? text : text + ", but other slots stay down until someone acts";
}

// The first paragraph of any other answer has this.
std::string describe_dropped_writes(const CheckResult& check) {
  if (check.answer.dropped_writes == 0 || check.answer.answer != Answer::fail) return {};
  const std::string writes = format_count(check.answer.dropped_writes, "write");
  if (check.answer.may_drop_unsaved)
    return fmt::format(
        "A restart or a failover drops up to {} that had not reached the disk or the replica.",
        writes);
  return fmt::format("A failover drops up to {} that had not reached the replica.", writes);
}

// A single case has only one of the dialects that its file lists.
std::string describe_other_dialects(const CheckResult& check) {
  const CheckTarget& target = check.target();
  auto names = map_to_vector(target.whole().dialects, &Sourced<std::string>::value);
  if (names.size() == 1 || check.server) return {};
  std::erase_if(names, [&](auto& name) { return protocol::is_same_dialect(name, target.dialect); });
  if (names.empty()) return {};
  return fmt::format("The file also lists {}. To check {}, use --dialect {}.", join_with_and(names),
                     names.size() == 1 ? "it" : "them", join(names, ","));
}

struct MeasureText {
  const char *json_name, *label;
};
constexpr std::array<MeasureText, timed::kMeasureCount> kMeasureTexts = {{
    {"duration_us", "duration of the procedure"},
    {"slots_moved", "slots moved"},
    {"longest_command_us", "longest command"},
    {"failovers", "failovers"},
    {"slots_without_owner", "slots without an owner"},
    {"slots_down", "slots with an outage"},
    {"slots_lost", "slots lost with their shard"},
    {"keys_lost", "initial keys lost"},
    {"keys_unreadable", "keys that exist, but are unreadable"},
    {"writes_lost", "acknowledged writes lost"},
    {"writes_unreplicated", "unreplicated writes dropped"},
    {"unavailable_us", "longest wait for a key"},
    {"error_time_us", "time from the first error to the last"},
    {"error_time_commands", "commands in that time"},
    {"final_commands", "commands sampled in the end state"},
    {"final_failed", "  failed"},
    {"commands", "commands until the cluster is stable"},
    {"redirected", "  served after MOVED or ASK"},
    {"failed_connection", "  failed: no connection"},
    {"failed_timeout", "  failed: no reply in 2 s"},
    {"failed_clusterdown", "  failed: CLUSTERDOWN"},
    {"failed_tryagain", "  failed: TRYAGAIN"},
    {"failed_redirections", "  failed: too many redirections"},
    {"failed_read", "  failed: missing key or old value"},
    {"failed_other", "  failed: another error"},
}};

// Leaves out what no run has had.
std::string format_extent(const Estimate& estimate) {
  std::vector<TableRow> rows = {{"", "median", "worst", "in runs"}};
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    const auto measure = static_cast<Measure>(i);
    const auto format = [&](std::uint64_t value) {
      if (!std::string_view(kMeasureTexts[i].json_name).ends_with("_us"))
        return format_number(value);
      return value == timed::kForever ? "forever" : format_time({value});
    };
    if (const std::uint64_t runs = estimate.count([&](auto& run) { return run.extent[i] > 0; }))
      rows.push_back({kMeasureTexts[i].label, format(estimate.median(measure)),
                      format(estimate.max(measure)), format_number(runs)});
  }
  return format_table(rows, /*indent=*/11).replace(0, 6, "Extent");
}

std::string describe_fault_window(const Estimate& estimate) {
  if (estimate.window().us == 0) return {};
  std::vector<std::string> faults;
  for (scenario::FaultSpec rule : run::list_fault_rules(estimate.scenario)) {
    rule.window.reset();
    append_if_absent(faults, scenario::format_fault_name(rule));
  }
  const bool is_single = faults.size() == 1;
  std::string text = fmt::format("each run has {} at a random instant within {}{}",
                                 is_single ? "the " + faults[0] : "each fault",
                                 is_single ? "" : "at most ", format_time(estimate.window()));
  if (estimate.size.slots_in_a_row > 1)
    text += ", over " + format_count(estimate.size.slots_in_a_row, "slot");
  if (const std::uint64_t count = estimate.count_damaged(); count > 0 && is_single) {
    text +=
        fmt::format("; it leads to an outage or data loss during {}{}",
                    format_time(estimate.scale_window(static_cast<double>(count) /
                                                      static_cast<double>(estimate.runs.size()))),
                    estimate.size.slots_in_a_row > 1 ? " per slot" : " of that");
  }
  return text;
}

// A binary takes its options after the settings of the scenario.
std::string describe_node_timeout(const Estimate& estimate) {
  const scenario::ServerSpec& servers = estimate.scenario.servers;
  for (const scenario::ServerOption& option : servers.options) {
    if (!estimate.server.empty() && equals_ignore_case(option.name.value, "cluster-node-timeout"))
      return printable(option.value) + "ms";
  }
  return sim::to_text(sim::milliseconds(servers.node_timeout_ms));
}

}  // namespace

std::string describe_timed_runs(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  const CheckAnswer& verdict = check.answer;
  std::vector<std::string> notes;
  constexpr std::size_t kFewRuns = 20;
  if (!check.question.runs && !estimate.runs.empty() && estimate.runs.size() < kFewRuns)
    notes.push_back(fmt::format(
        "they are too few to rule out an outcome with a share of up to {}; use --runs for more",
        format_percentage(timed::compute_interval(0, estimate.runs.size()).high, Rounding::up)));
  if (estimate.max(Measure::longest_command) > run::kSlowCommand.us)
    notes.push_back(describe_slow_command(estimate));
  if (!verdict.names_outcome && !estimate.runs.empty())
    notes.push_back(
        fmt::format("in {} of them, a checked property stays violated",
                    estimate.count([](auto& run) { return run.violation.has_value(); })));
  if (const auto counts = count_runs_by_faults(estimate); !counts.empty())
    notes.push_back(describe_fault_counts(counts));
  if (estimate.scenario.servers.require_full_coverage &&
      !cluster::needs_full_coverage(estimate.scenario))
    notes.emplace_back(
        "they miss the outages of cluster-require-full-coverage, since the file leaves slots "
        "unassigned");
  if (const std::string stop = estimate.describe_usual_stop();
      !stop.empty() && stop != verdict.unchecked)
    notes.push_back(stop);
  const auto without_fault = std::ranges::count(estimate.other_runs, "", &OrdinaryRun::unchecked);
  if (without_fault > 0)
    notes.push_back(fmt::format("in {}{}, a fault could not occur", without_fault,
                                estimate.runs.empty() ? " of them" : " more"));
  if (const auto unknown = std::ssize(estimate.other_runs) - without_fault)
    notes.push_back(fmt::format("{} more have no outcome", unknown));
  if (!estimate.unchecked.empty() && estimate.unchecked != verdict.unchecked)
    notes.push_back("incomplete: " + estimate.unchecked);
  return join_with_spaces(map_to_vector(notes, make_sentence));
}

std::string describe_clients(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  if (estimate.max(Measure::commands) == 0) return {};
  auto runs = map_to_vector(estimate.runs, [](const OrdinaryRun& run) { return &run; });
  const auto is_lasting = [](auto* run) {
    return run->get(Measure::down_slots) + run->get(Measure::lost_keys) > 0;
  };
  std::ranges::stable_sort(runs, {}, [&](auto* run) {
    return std::tuple(is_lasting(run), run->get(Measure::error_time) == timed::kForever,
                      count_failed_commands(*run));
  });
  const auto recovers = [](const auto& op) { return op.tool && op.tool->is_recovery(); };
  const bool has_recovery = std::ranges::any_of(estimate.scenario.operators, recovers) ||
                            std::ranges::any_of(estimate.runs, &OrdinaryRun::has_awaited_fault);
  const OrdinaryRun *median = runs[runs.size() / 2], *worst = runs.back();
  // An outage has been told with its run, and so has that it lasts.
  if (is_lasting(median) && check.answer.told()) return describe_dropped_writes(check);
  std::string text =
      (is_lasting(worst)                                       ? "in the other runs, typically "
       : check.answer.told() && check.answer.told()->runs == 0 ? "in the timed runs, typically "
                                                               : "typically, ") +
      describe_errors(*median, has_recovery, estimate.size.slots > 0 ? " to the moving slots" : "");
  if (!estimate.scenario.clients.sessions.empty())
    text.insert(0, "for a correct client, which is not that of the scenario: ");
  if (!check.comparison.loop_steps.empty() && count_failed_commands(*median) == 0)
    text.insert(0, "a client outlasts so short a loop: ");
  if (!is_lasting(worst) &&
      count_failed_commands(*worst) > 3 * count_failed_commands(*median) + kFewCommands)
    text += ". In the worst run, " + describe_errors(*worst, has_recovery, "");
  text[0] = static_cast<char>(text[0] - 'a' + 'A');
  const std::string writes = describe_dropped_writes(check);
  return text + "." + (writes.empty() ? "" : " " + writes);
}

std::string describe_unchecked(const CheckResult& check) {
  std::vector<std::string> sentences;
  if (!check.answer.unsearched.empty() && check.answer.status != AnalysisStatus::inconclusive)
    sentences.push_back(make_sentence(check.answer.unsearched));
  if (const auto cause = check.comparison.cancelled_by) {
    sentences.push_back(fmt::format("The steps were not compared with the documented ones ({}).",
                                    format_stop_cause(*cause)));
  }
  if (check.target().scenario) sentences.push_back(describe_other_dialects(check));
  return join_answer_parts(sentences);
}

std::string describe_clear_runs(const Estimate& estimate) {
  const std::uint64_t total = estimate.runs.size();
  if (total == 0) return {};
  const std::uint64_t unfinished =
      find_or_default(estimate.count_outcomes(), OutcomeKind::unfinished);
  const std::uint64_t count = unfinished == total ? total : total - unfinished;
  const std::string runs = format_share_of_runs(count, total) +
                           (estimate.server.empty() ? "" : " on " + estimate.server);
  if (estimate.scenario.operators.empty() && unfinished == 0)
    return "all keys are served in the end of " + runs;
  if (unfinished == total) return "the work stays unfinished in " + runs;
  const std::uint64_t stopped = estimate.count([](const OrdinaryRun& run) {
    return run.outcome.kind() == OutcomeKind::done && !run.stop.empty();
  });
  std::string text = "the work gets done in " + runs;
  if (unfinished > 0) return text + ", and stays unfinished in " + format_number(unfinished);
  if (stopped == 0) return text;
  return fmt::format("{}, although in {} a step fails that is no longer needed", text,
                     stopped == total ? "each" : format_number(stopped));
}

LabelledLine describe_remaining_runs(const Estimate& estimate, const CheckAnswer& answer) {
  const auto is_unfinished = [](const OrdinaryRun& run) {
    return run.outcome.kind() == OutcomeKind::unfinished && run.failure == OutcomeKind::done;
  };
  const std::uint64_t unfinished = estimate.count(is_unfinished),
                      done = find_or_default(answer.runs, OutcomeKind::done);
  const std::string stops = unfinished == 0 ? "" : describe_stops(estimate, is_unfinished);
  if (!answer.told() && answer.status != AnalysisStatus::inconclusive && answer.names_outcome)
    return {"Unfinished", stops.empty() ? "" : make_sentence("all keys are served; " + stops)};
  if (!answer.told() || !answer.names_outcome)
    return {"Outcomes", estimate.runs.empty() ? "" : make_sentence(describe_outcomes(estimate))};
  std::vector<std::string> sentences;
  if (done > 1 && done == estimate.runs.size() && estimate.other_runs.empty()) {
    sentences.push_back(fmt::format("All {} end well.", format_count(done, "timed run")));
  } else if (done > 0) {
    sentences.push_back(
        fmt::format("{} {} well.", format_count(done, "run"), done == 1 ? "ends" : "end"));
  }
  if (unfinished > 0) {
    sentences.push_back(make_sentence(fmt::format(
        "in {}, all keys are served, but the work is unfinished; {}",
        done > 0 ? format_number(unfinished) : format_count(unfinished, "run"), stops)));
  }
  return {"Otherwise", join_with_spaces(sentences)};
}

std::string describe_size(const timed::OperationSize& size) {
  return fmt::format(
      "{}{} and {}", size.slots == 0 ? "" : format_count(size.slots, "moving slot") + ", ",
      format_count(size.keys, "key"),
      size.traffic == 0 ? "no traffic" : format_count(size.traffic, "command") + " per second");
}

std::string describe_conditions(const Estimate& estimate) {
  const scenario::Scenario& scenario = estimate.scenario;
  std::vector<std::string> parts = {format_count(estimate.size.keys_per_slot, "key") + " per slot"};
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool) append_if_absent(parts, fmt::format("{} per MIGRATE", op.tool->batch));
    for (const oper::PlanStep& step : op.steps) {
      if (step.move) append_if_absent(parts, fmt::format("{} per MIGRATE", step.move->batch));
    }
  }
  const auto add = [&](const char* name, scenario::Delay delay) {
    append_if_absent(
        parts, fmt::format("{} {}", name, scenario::format_time_range(scenario.timing.get(delay))));
  };
  add("latency", scenario::Delay::latency);
  add("a command", scenario::Delay::command);
  add("a key", scenario::Delay::key);
  add("saving nodes.conf", scenario::Delay::config_write);
  add("syncing it", scenario::Delay::config_fsync);
  add("a write to the bus", scenario::Delay::socket_write);
  if (estimate.server.empty() && scenario::starts_atomic_migration(scenario))
    add("a key of a snapshot", scenario::Delay::snapshot_key);
  parts.push_back("node timeout " + describe_node_timeout(estimate));
  for (const scenario::FaultSpec& fault : scenario.faults) {
    const scenario::Delay length = run::select_length(fault.kind);
    if (fault.recovers && scenario::fault_syntax(fault.kind).has_recovery())
      add(scenario::kDelayNames.at(static_cast<std::size_t>(length)), length);
    if (fault.recovers && fault.kind == sim::FaultKind::crash && estimate.server.empty())
      add("reconnecting", scenario::Delay::reconnect);
    if (!fault.window || !fault.window->before)
      add("after the last step", scenario::Delay::after_last_step);
  }
  if (timed::list_independent_operators(scenario).size() > 1)
    parts.emplace_back("the shorter procedures start at random instants of the longest");
  if (estimate.size.traffic == 0) return join(parts, ", ");
  return join(parts, ", ") +
         "; while no step is taken, the counts are from a sample of the traffic";
}

std::string describe_outcomes(const Estimate& estimate) {
  if (estimate.runs.empty()) return estimate.unchecked;
  std::vector<std::string> parts;
  for (const auto& [kind, count] : estimate.count_outcomes())
    parts.insert(parts.begin(), fmt::format("{} in {}", outcome_name(kind), format_number(count)));
  return join_with_and(parts) + " of " + format_count(estimate.runs.size(), "run");
}

std::vector<TableRow> list_outcome_rows(const CheckResult& check) {
  if (check.answer.runs.empty()) return {};
  const std::string total = format_count(check.answer.count_runs(), "run");
  std::vector<TableRow> rows;
  for (const OutcomeKind kind : properties::kOutcomesWorstFirst) {
    const std::uint64_t runs = find_or_default(check.answer.runs, kind);
    const std::string remark = describe_outcome(check, kind);
    if (runs == 0 && remark.empty() && kind != OutcomeKind::data_loss) continue;
    const std::string count = (runs == 0 ? "none in " : format_number(runs) + " of ") + total;
    rows.push_back({outcome_name(kind), remark.empty() ? count : count + "; " + remark});
  }
  return rows;
}

std::string format_estimate_details(const CheckResult& check, const std::string& show_command) {
  const Estimate& estimate = *check.estimate;
  std::string text =
      format_table(list_outcome_rows(check), /*indent=*/11).replace(0, 8, "Outcomes") +
      format_extent(estimate);
  if (const auto& run = check.example; run && run->violation && check.tells_timed_run()) {
    text += fmt::format("Example    {} --seed {}\n", show_command, run->seed);
  } else if (run && run->violation) {
    text += format_answer_line(
        "Example", fmt::format("in the run with --seed {}{}, {}. {}", run->seed,
                               run->faults.empty() ? "" : " (" + join(run->faults, "; ") + ")",
                               describe_end(run->outcome, *run->violation),
                               join_with_spaces(describe_chain(run->chain))));
    text += fmt::format("{:11}{} --seed {}\n", "", show_command, run->seed);
  }
  return text + format_recovery_commands(check.recoveries) +
         format_answer_line("Window", describe_fault_window(estimate)) +
         format_answer_line("Timing", describe_conditions(estimate));
}

Json estimate_to_json(const Estimate& estimate) {
  Json json = {
      {"server", text_or_null(estimate.server)},
      {"runs", estimate.runs.size()},
      {"stopped_runs", estimate.count([](auto& run) { return !run.stop.empty(); })},
      {"runs_without_fault", std::ranges::count(estimate.other_runs, "", &OrdinaryRun::unchecked)},
      {"runs_beyond_search",
       estimate.count([](auto& run) { return run.departure != run::Departure::none; })},
      {"unchecked", text_or_null(estimate.unchecked)},
      {"window_us", estimate.window().us},
      {"slots_in_a_row", estimate.size.slots_in_a_row},
      {"slots", estimate.size.slots},
      {"keys", estimate.size.keys},
      {"keys_per_slot", estimate.size.keys_per_slot},
      {"traffic", estimate.size.traffic},
      {"stop", text_or_null(estimate.describe_usual_stop())},
      {"conditions", describe_conditions(estimate)}};
  if (estimate.runs.empty()) return json;
  const auto count_runs = [&](const auto& matches) {
    const std::uint64_t count = estimate.count(matches);
    const auto [low, high] = timed::compute_interval(count, estimate.runs.size());
    const auto round = [](double probability) { return std::round(probability * 1e4) / 1e4; };
    return Json{{"runs", count}, {"low", round(low)}, {"high", round(high)}};
  };
  json["failed"] = count_runs([](auto& run) { return run.failure != OutcomeKind::done; });
  for (const OutcomeKind kind : properties::kOutcomesWorstFirst) {
    Json& outcome = json["outcomes"][outcome_name(kind)] =
        count_runs([&](auto& run) { return run.outcome.kind() == kind; });
    outcome["failed"] =
        estimate.count([&](auto& run) { return run.failure == kind && kind != OutcomeKind::done; });
  }
  const auto to_json = [](std::uint64_t n) {
    return n == timed::kForever ? Json("forever") : Json(n);
  };
  std::map<std::string, std::uint64_t> violations;
  for (const OrdinaryRun& run : estimate.runs) {
    if (run.violation) ++violations[run.violation->detected_by()];
  }
  json["violations"] = violations;
  for (const auto& [faults, count] : count_runs_by_faults(estimate))
    json["fault_counts"].push_back(
        {{"faults", faults}, {"runs", count.runs}, {"failed", count.failed}});
  const OrdinaryRun& worst = *estimate.find_worst();
  json["worst_run"] = {{"seed", worst.seed}, {"outcome", outcome_name(worst.outcome.kind())}};
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    json["extent"][kMeasureTexts[i].json_name] = {
        {"median", to_json(estimate.median(Measure(i)))},
        {"worst", to_json(estimate.max(Measure(i)))},
        {"runs", estimate.count([&](auto& run) { return run.extent[i] > 0; })}};
    json["worst_run"][kMeasureTexts[i].json_name] = to_json(worst.extent[i]);
  }
  return json;
}

Json outcomes_to_json(const CheckResult& check) {
  const CheckAnswer& answer = check.answer;
  const Finding* const told = answer.told();
  const bool has_extent = told && told->source != Finding::Source::random_run &&
                          told->outcome.kind() != OutcomeKind::done;
  const bool is_clear = answer.status == AnalysisStatus::passed && !told && !answer.runs.empty();
  Json json = {
      {"outcome", has_extent || is_clear ? Json(outcome_name(answer.kind())) : Json()},
      {"extent", has_extent ? extent_to_json(told->outcome) : Json()},
      {"examples", map_to_vector(answer.findings, finding_to_json)},
      {"counterexamples", Json::object()},
      {"unowned_slot", check.unowned_slot ? extent_to_json(check.unowned_slot->outcome) : Json()},
      {"unsearched", text_or_null(answer.unsearched)}};
  for (const auto& [kind, found] : check.counterexamples)
    json["counterexamples"][outcome_name(kind)] = extent_to_json(found.outcome);
  if (check.estimate) json["timed_runs"] = estimate_to_json(*check.estimate);
  json["recovery"] = recoveries_to_json(check.recoveries);
  for (const Alternative& each : check.alternatives)
    json["alternatives"].push_back(
        {{"option", text_or_null(each.option)},
         {"documented_steps", each.is_documented},
         {"safer", each.is_safer},
         {"riskier", each.is_riskier},
         {"runs", each.estimate.runs.size()},
         {"outcomes", estimate_to_json(each.estimate).value("outcomes", Json())}});
  return json;
}

}  // namespace slotlab::cli
