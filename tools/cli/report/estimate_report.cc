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
#include "tools/analysis/cause/chain.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/analysis/judge/violation.h"
#include "tools/cli/report/answer_banner.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/recovery_report.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

using frequency::Estimate, frequency::Measure, frequency::OrdinaryRun;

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
  if (!run.stop.empty()) return "stopped " + run.stop;
  if (run.outcome.has_open_slot) return "with an open slot";
  return run.violation ? "violating " + run.violation->detected_by() : "without a failed step";
}

std::string describe_stops(const Estimate& estimate, std::uint64_t unfinished) {
  std::map<std::string, std::uint64_t> stops;
  for (const OrdinaryRun& run : estimate.runs) {
    if (run.outcome.kind() == OutcomeKind::unfinished) ++stops[describe_remaining_work(run)];
  }
  const auto [stop, count] =
      *std::ranges::max_element(stops, {}, [](auto& each) { return each.second; });
  return (count == unfinished ? "" : 2 * count > unfinished ? "mostly " : "some ") + stop;
}

std::string describe_outcome(const CheckResult& check, OutcomeKind kind) {
  const Estimate& estimate = *check.estimate;
  const BriefAnswer& verdict = check.verdict;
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
    parts = {describe_stops(estimate, runs)};
    if (failed > 0) parts.insert(parts.begin(), format_number(failed) + " with a defect");
  } else if (runs > 0 && !estimate.scenario.operators.empty()) {
    parts = {"typically takes " + format_time({estimate.median(Measure::duration, kind)})};
    const std::uint64_t stopped = estimate.count(
        [&](const OrdinaryRun& run) { return run.outcome.kind() == kind && !run.stop.empty(); });
    if (stopped > 0)
      parts.push_back(fmt::format("in {}, the procedure stops, but has nothing left to do",
                                  format_number(stopped)));
  }
  const std::uint64_t above = estimate.count(
      [&](auto& run) { return run.outcome.permanent == kind && run.outcome.kind() > kind; });
  if (above > 0 && kind != OutcomeKind::done)
    parts.push_back("also in " + format_number(above) + " of the runs above");
  const BriefAnswer* const found = find_or_null(check.counterexamples, kind);
  if (verdict.violation && verdict.names_outcome && kind != OutcomeKind::done && !verdict.seed &&
      kind == verdict.kind() && runs == 0 && !verdict.failed_runs.contains(kind)) {
    parts.emplace_back("the search found the run above");
  } else if (found && kind != verdict.kind() && !verdict.failed_runs.contains(kind) &&
             (kind != OutcomeKind::unfinished || found->outcome.kind() <= kind)) {
    parts.push_back((check.server ? "in a run of the model, " : "in a run of the search, ") +
                    found->headline);
  }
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

// Says what the counts of the timed runs do not show.
std::string describe_timed_runs(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  const BriefAnswer& verdict = check.verdict;
  const std::optional<std::size_t> shown =
      verdict.seed ? std::nullopt : find_reported_property(*check.search);
  std::vector<std::string> notes;
  constexpr std::size_t kFewRuns = 20;
  if (!check.question.runs && !estimate.runs.empty() && estimate.runs.size() < kFewRuns)
    notes.push_back(fmt::format(
        "they are too few to rule out an outcome with a share of up to {}; use --runs for more",
        format_percentage(frequency::compute_interval(0, estimate.runs.size()).high,
                          Rounding::up)));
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
  if (verdict.scope.needs_refusal) {
    notes.emplace_back("they have no refusal; list the fault 'out-of-memory' to measure it");
  } else if (!verdict.is_measurable) {
    notes.emplace_back("they have no client, which the failure needs; see --traffic");
  } else if (shown && count_faults(*check.search->search.properties[*shown].run) == 0 &&
             estimate.window().us > 0) {
    notes.emplace_back("the run above needs no fault, but these have one; --crash none omits it");
  }
  if (const std::string stop = estimate.describe_usual_stop();
      !stop.empty() && stop != verdict.unchecked)
    notes.push_back(stop);
  const auto without_fault = std::ranges::count(estimate.other_runs, "", &OrdinaryRun::unchecked);
  if (without_fault > 0)
    notes.push_back(fmt::format("in {} more, a fault could not occur", without_fault));
  if (const auto unknown = std::ssize(estimate.other_runs) - without_fault)
    notes.push_back(fmt::format("{} more have no outcome", unknown));
  if (!estimate.unchecked.empty()) notes.push_back("incomplete: " + estimate.unchecked);
  return join_with_spaces(map_to_vector(notes, make_sentence));
}

std::uint64_t count_failed_commands(const OrdinaryRun& run) {
  return std::accumulate(run.extent.begin() + static_cast<int>(Measure::failed_commands),
                         run.extent.end(), std::uint64_t{0});
}

constexpr std::uint64_t kFewCommands = 20;  // Fewer are given as a number, and not as a share.

// With `has_recovery`, it may be the scenario's operator that ends the errors.
std::string describe_errors(const OrdinaryRun& run, bool has_recovery) {
  const std::uint64_t time = run.get(Measure::error_time), wait = run.get(Measure::longest_wait);
  const bool is_lasting = time == frequency::kForever;
  const std::uint64_t failed =
      is_lasting ? run.get(Measure::final_errors) : count_failed_commands(run);
  const std::uint64_t total =
      run.get(is_lasting ? Measure::final_commands : Measure::error_time_commands);
  const std::uint64_t down = run.get(Measure::down_slots),
                      redirected = run.get(Measure::redirected_commands);
  const std::string some = failed < kFewCommands ? "some commands"
                           : 100 * failed > 99 * total
                               ? "all commands"
                               : format_percentage(failed, total) + " of the commands";
  if (wait == frequency::kForever) return some + " fail until someone acts";
  if (time == frequency::kForever) return some + " fail, and the lost keys stay missing";
  std::string text = fmt::format("{} fail for {}{}", some, format_time({time}),
                                 has_recovery ? "" : ", which ends by itself");
  if (failed < kFewCommands)
    text = failed == 0 ? "no command fails"
                       : format_count(failed, "command") + (failed == 1 ? " fails" : " fail");
  const bool is_long = wait >= sim::milliseconds(100).us;
  if (!is_long && redirected >= kFewCommands)
    text +=
        ", and " + format_percentage(redirected, run.get(Measure::commands)) + " are redirected";
  if (is_long && (failed < kFewCommands || wait / 2 > time))
    text += ", and a key is unavailable for " + format_time({wait});
  return down == 0 ? text : text + ", but other slots stay down until someone acts";
}

// Describes the median run, and the worst if that differs much.
std::string describe_clients(const Estimate& estimate) {
  if (estimate.max(Measure::commands) == 0) return {};
  auto runs = map_to_vector(estimate.runs, [](const OrdinaryRun& run) { return &run; });
  const auto is_lasting = [](auto* run) {
    return run->get(Measure::down_slots) + run->get(Measure::lost_keys) > 0;
  };
  std::ranges::stable_sort(runs, {}, [&](auto* run) {
    return std::tuple(is_lasting(run), run->get(Measure::error_time) == frequency::kForever,
                      count_failed_commands(*run));
  });
  const auto recovers = [](const auto& op) { return op.tool && op.tool->is_recovery(); };
  const bool has_recovery = std::ranges::any_of(estimate.scenario.operators, recovers) ||
                            std::ranges::any_of(estimate.runs, &OrdinaryRun::has_awaited_fault);
  const OrdinaryRun *median = runs[runs.size() / 2], *worst = runs.back();
  std::string text = (estimate.size.slots > 0 ? "In the moving slots, typically " : "Typically, ") +
                     describe_errors(*median, has_recovery);
  if (!is_lasting(median) &&
      (is_lasting(worst) ||
       count_failed_commands(*worst) > 3 * count_failed_commands(*median) + kFewCommands))
    text += ". In the worst run, " + describe_errors(*worst, has_recovery);
  if (const std::uint64_t writes = estimate.max(Measure::unreplicated_writes))
    text += fmt::format(". Not counted above: a failover drops up to {}",
                        format_count(writes, "unreplicated write"));
  return text + ".";
}

std::string describe_takeover(const CheckResult& check) {
  std::vector<std::string> replicas;
  if (check.verdict.seed) {
    if (check.example) replicas = check.example->minority_replicas;
  } else if (const auto shown = find_reported_property(*check.search)) {
    if (const auto& summary = check.search->violations[*shown])
      replicas = summary->minority_replicas;
  }
  if (replicas.empty()) return {};
  return fmt::format(
      "Without a majority of the masters, only CLUSTER FAILOVER TAKEOVER can promote {}. Send it "
      "to one replica per shard. It asks no other node, so if an old master still serves clients, "
      "their writes are lost.",
      join_with_and(replicas));
}

// Returns "" unless the search has a slot without an owner that the report would not show.
std::string describe_unowned_slot(const CheckResult& check) {
  if (!check.unowned_slot || !check.verdict.outcome.unowned_slots.empty() ||
      (check.estimate && check.estimate->max(Measure::unowned_slots) > 0))
    return {};
  return make_sentence(fmt::format("in another run of the {}, {}",
                                   check.server ? "model" : "search",
                                   check.unowned_slot->headline));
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

std::string describe_safer_choice(const CheckResult& check) {
  std::vector<std::string> lines;
  const auto shown = check.verdict.seed ? std::nullopt : find_reported_property(*check.search);
  if (shown && check.search->violations[*shown] && check.search->violations[*shown]->finding)
    lines.push_back(cause::describe_workaround(*check.search->violations[*shown]->finding));
  const Alternative* best = nullptr;
  for (const Alternative& each : check.alternatives) {
    if (each.is_safer && (!best || each.estimate.count_damaged() < best->estimate.count_damaged()))
      best = &each;
  }
  for (const Alternative& each : check.alternatives) {
    if (each.estimate.is_stopped)
      lines.push_back(fmt::format("The comparison with {} is incomplete: {}.", each.name,
                                  each.estimate.unchecked));
  }
  if (!best) return join(lines, "\n");
  std::string price = "Rare failures can remain.";
  if (best->estimate.max(Measure::lost_keys) > check.estimate->max(Measure::lost_keys))
    price = "But it has " + describe_greatest_extent(best->estimate, OutcomeKind::data_loss) + ".";
  if (best->can_hit_all_slots)
    price = fmt::format("Its damage is rarer, but can hit all {} at once.",
                        format_count(best->estimate.size.slots, "slot"));
  lines.push_back("Use " + describe_alternative(*best) + ". " + price);
  return join(lines, "\n");
}

// Returns "100 slots move from A to B", or "" if the operator is not meant to move any.
std::string describe_moves(const scenario::Scenario& scenario, const scenario::OperatorSpec& op) {
  const std::vector<oper::SlotMove> moves = list_planned_moves(scenario, op);
  if (moves.empty()) return {};
  const auto name_masters = [&](std::uint8_t oper::SlotMove::* side) {
    std::set<std::uint8_t> nodes;
    for (const oper::SlotMove& move : moves) nodes.insert(move.*side);
    if (nodes.size() > 3) return format_count(nodes.size(), "master");
    return join_with_and(
        map_to_vector(nodes, [&](auto i) { return scenario.nodes[i].name.value; }));
  };
  return fmt::format("{} from {} to {}",
                     moves.size() == 1 ? fmt::format("slot {} moves", moves.front().slot)
                                       : format_number(moves.size()) + " slots move",
                     name_masters(&oper::SlotMove::from), name_masters(&oper::SlotMove::to));
}

// Returns "with the steps 1,2,3,5,4,6" if numbered steps are swapped or omitted, and otherwise "".
std::string describe_unusual_order(const scenario::Scenario& scenario) {
  if (scenario.operators.size() != 1) return {};
  std::vector<std::string> labels;
  for (const oper::Step& step : scenario.operators.front().steps)
    append_if_absent(labels, step.base_label());
  const auto is_digit = [](const std::string& label) {
    return label.size() == 1 && read_digits<unsigned>(label);
  };
  const std::string order = join(labels, ",");
  const bool is_usual = std::string_view("1,2,3,4,5,6,7,8,9").starts_with(order);
  return is_usual || !std::ranges::all_of(labels, is_digit) ? "" : "with the steps " + order;
}

struct MeasureText {
  const char *json_name, *label;
};
constexpr std::array<MeasureText, frequency::kMeasureCount> kMeasureTexts = {{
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
      return value == frequency::kForever ? "forever" : format_time({value});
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

std::string describe_setting(const CheckTarget& target, const Estimate* estimate) {
  if (target.is_textbook()) return target.title;
  const scenario::Scenario& whole = target.whole();
  std::vector<std::string> parts;
  for (const scenario::OperatorSpec& op : whole.operators) {
    if (!target.idle_tools.contains(op.name.value)) parts.push_back(describe_moves(whole, op));
  }
  std::erase(parts, "");
  if (!parts.empty() && scenario::starts_atomic_migration(whole))
    parts.emplace_back("with atomic migration");
  if (const std::string order = describe_unusual_order(whole); !order.empty())
    parts.push_back(order);
  const std::size_t masters = whole.master_names().size();
  parts.push_back(fmt::format("{}{} and {}", parts.empty() ? "" : "on ",
                              format_count(masters, "master"),
                              format_count(whole.nodes.size() - masters, "replica")));
  std::string text = join(parts, ", ") + "; " + format_count(count_all_keys(whole), "key");
  if (estimate && estimate->size.traffic > 0)
    text += fmt::format(", {} commands/s", format_number(estimate->size.traffic));
  const auto faults = run::list_fault_rules(whole);  // A single one is that of the question.
  if (estimate && (faults.size() > 1 || std::ranges::any_of(faults, &scenario::FaultSpec::any)))
    text += "; " + join_with_and(map_to_vector(faults, scenario::format_fault_name));
  if (estimate && !estimate->server.empty()) text += "; timed on " + estimate->server;
  const std::string reductions = describe_reductions(target);
  return make_sentence(text) + (reductions.empty() ? "" : " " + reductions);
}

std::string describe_real_nodes(const scenario::Scenario& scenario) {
  if (scenario.nodes.front().real_address.empty()) return {};
  std::vector<std::string> lines;
  for (const std::string& master : scenario.master_names()) {
    std::vector<std::string> members;
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (node.replica_of.value_or(node.name).value == master)
        members.push_back(node.name.value + " is " + node.real_address);
    }
    lines.push_back(join(members, ", "));
  }
  return join(lines, "\n") +
         "\nCLUSTER NODES does not show the version, the settings or the keys, so these are "
         "Slotlab's. The current epoch is taken to be the greatest epoch in the file.";
}

std::string describe_size(const frequency::OperationSize& size) {
  return fmt::format(
      "{}{} and {}", size.slots == 0 ? "" : format_count(size.slots, "moving slot") + ", ",
      format_count(size.keys, "key"),
      size.traffic == 0 ? "no traffic" : format_count(size.traffic, "command") + " per second");
}

std::string format_time(sim::Duration time) {
  const bool is_long = time >= sim::seconds(1);
  const double number = static_cast<double>(time.us) / (is_long ? 1e6 : 1e3);
  const int decimals = number >= 10 ? 0 : number >= 0.1 ? 1 : 2;
  return fmt::format("{:.{}f} {}", number, decimals, is_long ? "s" : "ms");
}

std::string describe_conditions(const Estimate& estimate) {
  const scenario::Scenario& scenario = estimate.scenario;
  std::vector<std::string> parts = {format_count(estimate.size.keys_per_slot, "key") + " per slot"};
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool) append_if_absent(parts, fmt::format("{} per MIGRATE", op.tool->batch));
    for (const oper::Step& step : op.steps) {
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
  if (frequency::list_independent_operators(scenario).size() > 1)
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

std::string describe_alternative(const Alternative& alternative) {
  return fmt::format("{} ({}): {}", alternative.name, alternative.option,
                     describe_outcomes(alternative.estimate));
}

std::vector<TableRow> list_outcome_rows(const CheckResult& check) {
  if (check.verdict.runs.empty()) return {};
  const std::string total = format_count(check.verdict.count_runs(), "run");
  std::vector<TableRow> rows;
  for (const OutcomeKind kind : properties::kOutcomesWorstFirst) {
    const std::uint64_t runs = find_or_default(check.verdict.runs, kind);
    const std::string remark = describe_outcome(check, kind);
    if (runs == 0 && remark.empty() && kind != OutcomeKind::data_loss) continue;
    const std::string count = (runs == 0 ? "none in " : format_number(runs) + " of ") + total;
    rows.push_back({outcome_name(kind), remark.empty() ? count : count + "; " + remark});
  }
  return rows;
}

std::vector<std::pair<const char*, std::string>> list_closing_lines(const CheckResult& check) {
  if (check.target().is_textbook()) return {{"Model", check.target().title}};
  return {{"No owner", describe_unowned_slot(check)},
          {"Timed runs", check.estimate ? describe_timed_runs(check) : ""},
          {"Unchecked",
           join_answer_parts({check.unsearched.empty() ? "" : make_sentence(check.unsearched),
                              describe_other_dialects(check)})},
          {"Clients", check.estimate ? describe_clients(*check.estimate) : ""},
          {"Recovery",
           join_answer_parts({describe_takeover(check), describe_recoveries(check.recoveries)})},
          {"Safer", describe_safer_choice(check)},
          {"Setting", describe_setting(check.target(), check.estimate.get())},
          {"Nodes", describe_real_nodes(check.target().whole())}};
}

std::string format_estimate_details(const CheckResult& check, const std::string& show_command) {
  const Estimate& estimate = *check.estimate;
  std::string text = format_extent(estimate);
  if (const auto& run = check.example; run && run->violation) {
    text += format_answer_line(
        "Example",
        fmt::format("in the run with --seed {}{}, {}. {}", run->seed,
                    run->faults.empty() ? "" : " (" + join(run->faults, "; ") + ")",
                    describe_end(run->outcome, *run->violation), join_with_spaces(run->causes)));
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
    const auto [low, high] = frequency::compute_interval(count, estimate.runs.size());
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
    return n == frequency::kForever ? Json("forever") : Json(n);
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
  const BriefAnswer& verdict = check.verdict;
  const bool has_run = verdict.outcome.kind() != OutcomeKind::done;
  Json json = {
      {"outcome",
       has_run || (verdict.status == Status::passed && !verdict.violation && !verdict.runs.empty())
           ? Json(outcome_name(verdict.kind()))
           : Json()},
      {"extent", has_run ? extent_to_json(verdict.outcome) : Json()},
      {"counterexamples", Json::object()},
      {"unowned_slot", check.unowned_slot ? extent_to_json(check.unowned_slot->outcome) : Json()},
      {"unsearched", text_or_null(check.unsearched)}};
  for (const auto& [kind, found] : check.counterexamples)
    json["counterexamples"][outcome_name(kind)] = extent_to_json(found.outcome);
  if (check.estimate) json["timed_runs"] = estimate_to_json(*check.estimate);
  json["recovery"] = recoveries_to_json(check.recoveries);
  for (const Alternative& each : check.alternatives)
    json["alternatives"].push_back(
        {{"option", each.option},
         {"safer", each.is_safer},
         {"runs", each.estimate.runs.size()},
         {"outcomes", estimate_to_json(each.estimate).value("outcomes", Json())}});
  return json;
}

}  // namespace slotlab::cli
