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
#include "tools/analysis/search/event_clause.h"
#include "tools/analysis/search/stages.h"
#include "tools/analysis/search/violation.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

using frequency::Damage;
using frequency::Estimate;
using frequency::format_percentage;
using frequency::Rounding;

using frequency::Measure;

// Returns "116 of 200 RUNS (51 to 65 %)", or "none of 200 RUNS (less than 1.9 %)".
std::string format_damaged_share(const Estimate& estimate, const std::string& runs) {
  const std::uint64_t count = estimate.count_damaged();
  const auto [low, high] = frequency::compute_interval(count, estimate.runs);
  std::string from = format_percentage(low, Rounding::down);
  from.replace(from.size() - 1, 1, "to");
  return fmt::format("{} of {} {} ({} {})", count == 0 ? "none" : format_number(count),
                     format_number(estimate.runs), runs, count == 0 ? "less than" : from,
                     format_percentage(high, Rounding::up));
}

// Names the faults of the timed runs, unless they are specific ones that the run shown has too.
std::string describe_given_faults(const CheckResult& check) {
  const std::vector<scenario::FaultSpec> rules = run::list_fault_rules(check.estimate->scenario);
  if (rules.empty()) return "without a fault";
  const std::optional<std::size_t> shown = find_reported_property(*check.search);
  const auto has_choice = [](const scenario::FaultSpec& rule) {
    return rule.any || (rule.actors.size() > 1 && rule.kind != sim::FaultKind::partition);
  };
  const bool is_named =
      std::ranges::none_of(rules, has_choice) &&
      (!shown || count_faults(*check.search->search.properties[*shown].run) == rules.size());
  if (is_named) return rules.size() == 1 ? "with this fault" : "with these faults";
  return "with the " + join_with_and(map_to_vector(rules, scenario::format_fault_name));
}

// Says how many runs have damage, and which, unless that is always the damage of the headline.
std::string describe_damaged_runs(const CheckResult& check) {
  const Estimate& estimate = *check.estimate;
  const BriefAnswer& verdict = check.verdict;
  const std::uint64_t total = estimate.count_damaged();
  const std::string runs =
      estimate.server.empty() ? "simulated runs " : "runs of " + estimate.server + " ";
  const std::string share = format_damaged_share(estimate, runs + describe_given_faults(check));
  const Damage headline = verdict.violation
                              ? frequency::identify_damage(*verdict.violation, verdict.extent)
                              : Damage::none;
  const auto& as_severe =
      verdict.answer == Answer::fail ? estimate.counts : estimate.documented_counts;
  const bool is_transient =
      verdict.violation && verdict.violation->severity == sim::Severity::transient;
  if (find_or_default(as_severe, headline) == total && verdict.violation && !is_transient)
    return "In " + share + ".";
  std::multimap<std::uint64_t, std::string, std::greater<>> kinds;
  const auto add = [&](Damage damage, std::uint64_t count, const char* rating) {
    const frequency::OrdinaryRun* example =
        damage == Damage::other ? find_or_null(estimate.worst_runs, damage) : nullptr;
    kinds.emplace(count,
                  (count == total ? "" : "in " + format_number(count) + ", ") +
                      (example ? "damage such as that " + format_headline(*example->violation)
                               : describe_damage(damage).clause) +
                      rating);
  };
  for (const auto& [damage, count] : estimate.counts) {
    if (damage >= Damage::unavailable) add(damage, count, "");
  }
  for (const auto& [damage, count] : estimate.documented_counts)
    add(damage, count, " (documented)");
  const bool is_other = total > 0 && !estimate.counts.contains(headline) &&
                        !estimate.documented_counts.contains(headline) &&
                        estimate.count(Damage::unavailable) == 0;
  const char* subject = is_other ? "Other damage" : "Damage";
  if (!has_default_checks(estimate.scenario) || is_transient) subject = "A lasting violation";
  return fmt::format("{} in {}{}{}.", subject, share, kinds.empty() ? "" : ": ",
                     fmt::join(kinds | std::views::values, "; "));
}

// The names of errors matter only if no outage explains them.
std::string describe_clients(const Estimate& estimate) {
  static constexpr std::array<const char*, run::kClientErrorCount> kErrors = {
      "no connection",         "timeout",     "CLUSTERDOWN", "TRYAGAIN",
      "too many redirections", "wrong value", "other error"};
  const auto format = [](std::uint64_t us) {
    return us == frequency::kForever ? "until a repair" : "for " + format_time({us});
  };
  std::vector<std::string> sentences, losses, errors;
  const frequency::Distribution& wait = estimate.get(Measure::longest_wait);
  const auto is_outage = [](std::uint64_t us) { return us >= sim::milliseconds(100).us; };
  const std::string typical = format(wait.median()), worst_wait = format(wait.worst());
  const std::string slot =
      estimate.size.slots > 0 ? "moving slot" : "slot with keys";  // has traffic
  if (is_outage(wait.median())) {
    sentences = {"A " + slot + " is typically down " + typical +
                 (typical == worst_wait ? "" : ", at worst " + worst_wait) + "."};
  } else if (is_outage(wait.worst())) {
    const std::uint64_t runs = find_or_default(wait.runs_by_value, frequency::kForever);
    sentences = {fmt::format("A {} typically stays up, and {} is down {}.", slot,
                             runs > 0 ? "in " + format_count(runs, "run") : "at worst",
                             worst_wait)};
  } else {
    sentences = {"No " + slot + " is down for more than " + format_time({wait.worst()}) + "."};
  }
  if (estimate.size.traffic == 0) sentences.clear();
  const auto add = [&](std::uint64_t count, const char* noun) {
    if (count > 0) losses.push_back(format_count(count, noun));
  };
  add(estimate.get(Measure::unowned_slots).worst(), "slot");
  add(std::max(estimate.get(Measure::lost_keys).worst(),
               estimate.get(Measure::unreadable_keys).worst()),
      "key");
  add(estimate.get(Measure::lost_writes).worst(), "acknowledged write");
  if (const auto runs = estimate.get(Measure::lost_writes).count_above_zero())
    losses.back() +=
        (losses.size() > 1 ? " (writes in " : " (in ") + format_count(runs, "run") + ")";
  if (!losses.empty()) {
    const bool is_lag = estimate.count_damaged() == 0 && has_default_checks(estimate.scenario);
    sentences.push_back((is_lag ? "The failover loses up to " : "Lost or unreadable: up to ") +
                        join_with_and(losses) + ".");
  }
  for (std::size_t i = 0; i < kErrors.size() && !is_outage(wait.worst()); ++i) {
    if (estimate.extent[static_cast<std::size_t>(Measure::failed_commands) + i].worst() > 0)
      errors.push_back(kErrors[i]);
  }
  if (!errors.empty() && losses.empty()) sentences.push_back("Errors: " + join(errors, ", ") + ".");
  return join_with_spaces(sentences);
}

std::string describe_safer_choice(const CheckResult& check) {
  std::vector<std::string> lines, tried;
  const auto shown =
      check.has_timed_damage() ? std::nullopt : find_reported_property(*check.search);
  if (const auto finding = shown && check.search->violations[*shown]
                               ? check.search->violations[*shown]->finding
                               : std::nullopt)
    lines.push_back(cause::describe_workaround(*finding));
  const Alternative* best = nullptr;
  for (const Alternative& each : check.alternatives) {
    if (each.estimate.runs > 0 && each.estimate.unchecked.empty()) tried.push_back(each.name);
    if (each.is_safer && (!best || each.estimate.count_damaged() < best->estimate.count_damaged()))
      best = &each;
  }
  if (best) lines.push_back("Use " + describe_alternative(*best) + ". That is safer, not safe.");
  if (!lines.empty() || !check.fixes.empty()) return join(lines, "\n");
  if (!tried.empty()) return "Tried, but not clearly safer: " + join_with_and(tried) + ".";
  for (const Alternative& each : check.alternatives) {
    for (const std::string& reason : {check.estimate->unchecked, each.estimate.unchecked})
      if (!reason.empty()) return "Not compared: " + reason + ".";
  }
  if (!check.alternatives.empty()) return "Not tried: too few runs for a comparison; raise --runs.";
  if (check.server && check.estimate && check.estimate->count_damaged() > 0)
    return "Not tried with --server.";
  if (check.verdict.answer != Answer::fail) return {};
  const bool fault_interrupts_six_steps =
      shown && count_faults(*check.search->search.properties[*shown].run) > 0 && check.estimate &&
      check.estimate->unfinished_runs > 0 && check.estimate->size.slots > 0 &&
      !scenario::starts_atomic_migration(check.estimate->scenario);
  if (!fault_interrupts_six_steps) return "No alternative was tried.";
  return contains(check.estimate->scenario.faults, sim::FaultKind::failover,
                  &scenario::FaultSpec::kind)
             ? "Plan no failover meanwhile. If it stops, do not run --cluster fix."
             : "If it stops, do not run --cluster fix, which can delete keys.";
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
    {"slots_without_owner", "slots without an owner"},
    {"keys_lost", "initial keys lost"},
    {"keys_unreadable", "keys that exist, but are unreadable"},
    {"writes_lost", "acknowledged writes lost"},
    {"unavailable_us", "longest wait for a key"},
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

// Leaves out what no run has had, and says so for what a user would look for.
std::string format_extent(const Estimate& estimate) {
  std::vector<TableRow> rows = {{"", "median", "worst", "in runs"}};
  std::vector<std::string> absent;
  bool has_failed_command = false;
  for (std::size_t i = 0; i < kMeasureTexts.size(); ++i) {
    const auto measure = static_cast<Measure>(i);
    const frequency::Distribution& values = estimate.extent[i];
    const bool is_time = measure == Measure::duration || measure == Measure::longest_wait;
    const auto format = [&](std::uint64_t value) {
      if (!is_time) return format_number(value);
      return value == frequency::kForever ? "forever" : format_time({value});
    };
    if (values.worst() == 0 && (measure == Measure::lost_keys || measure == Measure::lost_writes))
      absent.emplace_back(kMeasureTexts[i].label);
    if (values.worst() == 0 || (measure == Measure::longest_wait && estimate.size.traffic == 0))
      continue;
    rows.push_back({kMeasureTexts[i].label, format(values.median()), format(values.worst())});
    if (!is_time && measure != Measure::commands)
      rows.back().push_back(format_number(values.count_above_zero()));
    has_failed_command = measure >= Measure::failed_commands;
  }
  if (!has_failed_command) absent.emplace_back("commands failed");
  const bool has_commands = estimate.get(Measure::commands).worst() > 0;
  if (!has_commands) absent.resize(estimate.get(Measure::lost_keys).worst() == 0);
  if (!absent.empty()) rows.push_back({"in no run: " + join(absent, ", ")});
  return format_table(rows, /*indent=*/11).replace(0, 6, "Extent");
}

std::string describe_fault_window(const Estimate& estimate) {
  if (estimate.window.us == 0) return {};
  std::vector<std::string> faults;
  for (scenario::FaultSpec rule : run::list_fault_rules(estimate.scenario)) {
    rule.window.reset();
    append_if_absent(faults, scenario::format_fault_name(rule));
  }
  const bool is_single = faults.size() == 1;
  std::string text = fmt::format("each run has {} at a random instant within {}{}",
                                 is_single ? "the " + faults[0] : "each fault",
                                 is_single ? "" : "at most ", format_time(estimate.window));
  if (estimate.size.slots_in_a_row > 1)
    text += ", over " + format_count(estimate.size.slots_in_a_row, "slot");
  if (const std::uint64_t count = estimate.count_permanent(); count > 0 && is_single) {
    text += fmt::format("; it does permanent damage during {}{}",
                        format_time(estimate.scale_window(estimate.share(count))),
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

std::string describe_setting(const CheckTarget& target, const std::optional<Estimate>& estimate) {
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
  if (estimate) text += fmt::format(", {} commands/s", format_number(estimate->size.traffic));
  const std::string reductions = describe_reductions(target);
  return make_sentence(text) + (reductions.empty() ? "" : " " + reductions);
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
  if (estimate.server.empty()) add("a write to the bus", scenario::Delay::socket_write);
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

std::string describe_frequency(const CheckResult& check) {
  const Estimate& estimate = check.estimate.value();
  if (estimate.runs == 0) return "Unknown: " + estimate.unchecked + ".";
  std::string text = describe_damaged_runs(check);
  const std::optional<std::size_t> shown = find_reported_property(*check.search);
  if (check.untimed_verdict.scope.needs_refusal) {
    text = "Unknown; list the fault 'out-of-memory' to measure it. Without a refusal: " + text;
  } else if (estimate.lacks_client_of(check.untimed_verdict)) {
    text = "Unknown, since the failure needs a client; see --traffic. Without one: " + text;
  } else if (shown && count_faults(*check.search->search.properties[*shown].run) == 0 &&
             estimate.window.us > 0) {
    text = "This needs no fault; --crash none measures that. " + text;
  } else if (estimate.count_damaged() == 0 && check.verdict.answer == Answer::fail &&
             check.verdict.delays > 0u) {
    text += " Unlike these, the run above has a delayed link or timer.";
  }
  // A procedure may have done no damage only because it has stopped early.
  if (const std::string stop = estimate.describe_usual_stop(); !stop.empty()) {
    if (stop != check.verdict.unchecked) text += " " + make_sentence(stop);
  } else if (estimate.unfinished_runs > 2 * estimate.count_damaged()) {
    text += fmt::format(" The procedure stops early in {} of the {}.",
                        format_number(estimate.unfinished_runs), format_number(estimate.runs));
  }
  if (estimate.runs_without_fault > 0)
    text += fmt::format(" In {} more, a fault could not occur.",
                        format_number(estimate.runs_without_fault));
  return estimate.unchecked.empty() ? text : text + " Incomplete: " + estimate.unchecked + ".";
}

std::string describe_alternative(const Alternative& alternative) {
  return fmt::format("{} ({}): damage in {}", alternative.name, alternative.option,
                     format_damaged_share(alternative.estimate, "runs"));
}

std::vector<std::pair<const char*, std::string>> list_closing_lines(const CheckResult& check) {
  if (check.target().is_textbook()) return {{"Model", check.target().title}};
  return {{"How often", check.estimate ? describe_frequency(check) : ""},
          {"Worst run",
           check.has_worse_timed_run() && check.worst_run && !check.worst_run->causes.empty()
               ? describe_timed_damage(*check.worst_run) + ": " + check.worst_run->causes.back()
               : ""},
          {"Clients",
           check.estimate && check.estimate->runs > 0 ? describe_clients(*check.estimate) : ""},
          {"Fix", join(check.fixes, "\n")},
          {"Safer", describe_safer_choice(check)},
          {"Setting", describe_setting(check.target(), check.estimate)}};
}

std::string format_estimate_details(const CheckResult& check, const std::string& show_command) {
  const Estimate& estimate = check.estimate.value();
  std::string text = format_extent(estimate);
  if (const auto& run = check.example) {
    text += format_answer_line(
        "Example", fmt::format("in the run with --seed {}{}, {}. {}", run->seed,
                               run->faults.empty() ? "" : " (" + join(run->faults, "; ") + ")",
                               describe_timed_damage(*run), join_with_spaces(run->causes)));
    text += fmt::format("{:11}{} --seed {}\n", "", show_command, run->seed);
  }
  return text + format_answer_line("Window", describe_fault_window(estimate)) +
         format_answer_line("Timing", describe_conditions(estimate));
}

Json estimate_to_json(const Estimate& estimate) {
  Json json = {{"server", text_or_null(estimate.server)},
               {"runs", estimate.runs},
               {"unfinished_runs", estimate.unfinished_runs},
               {"runs_without_fault", estimate.runs_without_fault},
               {"unchecked", text_or_null(estimate.unchecked)},
               {"window_us", estimate.window.us},
               {"slots_in_a_row", estimate.size.slots_in_a_row},
               {"slots", estimate.size.slots},
               {"keys", estimate.size.keys},
               {"keys_per_slot", estimate.size.keys_per_slot},
               {"traffic", estimate.size.traffic},
               {"stop", text_or_null(estimate.describe_usual_stop())},
               {"conditions", describe_conditions(estimate)},
               {"damage", Json::object()}};
  const auto add = [&](const std::string& name, std::uint64_t count) {
    const auto [low, high] = frequency::compute_interval(count, estimate.runs);
    const auto round = [](double probability) { return std::round(probability * 1e4) / 1e4; };
    json["damage"][name] = {{"runs", count}, {"low", round(low)}, {"high", round(high)}};
  };
  if (estimate.runs > 0) add("permanent", estimate.count_permanent());
  for (const auto& [damage, count] : estimate.counts) {
    if (damage != Damage::none) add(describe_damage(damage).word, count);
  }
  const auto to_json = [](std::uint64_t n) {
    return n == frequency::kForever ? Json("forever") : Json(n);
  };
  for (std::size_t i = 0; i < kMeasureTexts.size() && estimate.runs > 0; ++i) {
    const frequency::Distribution& values = estimate.extent[i];
    json["extent"][kMeasureTexts[i].json_name] = {{"median", to_json(values.median())},
                                                  {"worst", to_json(values.worst())},
                                                  {"runs", values.count_above_zero()}};
    json["worst_run"]["seed"] = estimate.worst().seed;
    json["worst_run"][kMeasureTexts[i].json_name] = to_json(estimate.worst().extent[i]);
  }
  return json;
}

}  // namespace slotlab::cli
