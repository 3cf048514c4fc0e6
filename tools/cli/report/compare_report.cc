// The report of `slotlab compare`: the verdict, each difference (a Change) with a run that shows
// it, and the scope of the comparison. The JSON and JUnit forms have the same parts.
// A rule is a known difference between server versions. A change has a `kind`, and for --accept a
// `name`, usually "KIND@CHECKSUM".
#include "tools/cli/report/compare_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/compare/suite.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using compare::Change;
using compare::Comparison;
using replay::MeasuredDialect;
using replay::RuleEvidence;
using replay::RuleMeasurement;

constexpr std::size_t kChangesWithRuns = 3;  // later ones show only the differing event
constexpr std::size_t kMaxListedMismatches = 8;
constexpr int kDevelopmentPatch = 255;  // the patch level of an unreleased server

const char* rule_evidence_name(RuleEvidence evidence) {
  constexpr const char* kNames[] = {"measured", "no-probe", "no-effect", "undecided"};
  return kNames[static_cast<std::size_t>(evidence)];
}

std::string describe_side(const compare::Side& side) {
  if (side.is_recorded()) return format_count(side.recordings.size(), "transcript");
  if (!side.binary && side.dialect.empty()) return "the model of each recorded server";
  if (!side.binary) {
    const std::string note = protocol::describe_approximation(side.dialect);
    return "the model of " + side.dialect + (note.empty() ? "" : " (" + note + ")");
  }
  if (side.binary->patch != kDevelopmentPatch) return side.binary->description();
  return fmt::format("a development build, taken for {} {}.{}", side.binary->product,
                     side.binary->major, side.binary->minor);
}

std::vector<std::string> list_unaccepted_changes(const Comparison& result) {
  const auto unaccepted = filter_to_vector(result.changes, std::not_fn(&Change::is_accepted));
  return map_to_vector(unaccepted, &Change::name);
}

std::string summarize_change(const Change& change) {
  if (change.is_undecided) {  // The binary matches the model neither with nor without the rule.
    return fmt::format("The new side neither has nor lacks this rule: {}",
                       rule_description(*change.rule));
  }
  if (change.rule) {
    return fmt::format("The {} side has this rule, and the {} one does not: {}",
                       change.new_has_rule ? "new" : "old", change.new_has_rule ? "old" : "new",
                       rule_description(*change.rule));
  }
  const compare::Mismatch& mismatch = change.example.mismatch;
  if (mismatch.is_crash()) {
    if (mismatch.ends_old_run && mismatch.ends_new_run)
      return "Both sides fail, in different ways.";
    return fmt::format("{} fails only on the {} side: {}.", mismatch.node,
                       mismatch.ends_new_run ? "new" : "old",
                       mismatch.ends_new_run ? mismatch.new_value : mismatch.old_value);
  }
  if (mismatch.field.kind == replay::FieldKind::reply && !mismatch.is_routing())
    return fmt::format("On the new side, {} gives another {}.", mismatch.node, mismatch.field.name);
  if (mismatch.field.kind == replay::FieldKind::wait)
    return fmt::format("On the new side, the last wait {}.", mismatch.new_value);
  if (mismatch.node.empty()) {
    return fmt::format("The {} side cannot execute this run.",
                       mismatch.ends_new_run ? "new" : "old");
  }
  return fmt::format("On the new side, {} {}.", mismatch.node, mismatch.describe_new_node());
}

std::string format_compare_command(const CompareInvocation& invocation, const Change& change) {
  return fmt::format("{} --only {}", invocation.command,
                     printable(shell_quote(change.example.run->name)));
}

struct ListedStep {
  std::optional<std::size_t> event = {};  // its number, if it is an event of the run
  std::string text;
};

// Returns the events of the example, the commands that Slotlab added, and the final query.
std::vector<ListedStep> list_steps(const Change& change) {
  const compare::Mismatch& mismatch = change.example.mismatch;
  std::vector<ListedStep> steps;
  for (std::size_t event = 0; event <= mismatch.event; ++event) {
    if (const std::string* text = find_or_null(change.details.events, event))
      steps.push_back({.event = event, .text = *text});
    std::map<std::string, std::vector<std::string>> commands;  // by node
    for (const replay::Intervention& each : change.details.interventions) {
      if (each.event == event) commands[each.node].push_back(each.command);
    }
    for (const auto& [node, sent] : commands) {
      steps.push_back(
          {.text = fmt::format("({}, client -> {}: {})", event == 0 ? "first" : "meanwhile", node,
                               fmt::join(sent, "; "))});
    }
  }
  const std::string query = mismatch.query();  // the commands that read the differing value
  if (!query.empty())
    steps.push_back({.text = fmt::format("client -> {}: {}", mismatch.node, query)});
  if (steps.empty()) steps.push_back({.text = "start the nodes"});
  return steps;
}

std::string describe_mismatch(const compare::Occurrence& occurrence) {
  const auto& [run, mismatch] = occurrence;
  return fmt::format("{}: on {}, {} (old: {}; new: {})", run->name, mismatch.node,
                     mismatch.field.name, mismatch.old_value, mismatch.new_value);
}

// Formats a difference with its whole run if `shows_run`, and otherwise with only the event at
// which the sides differ. std::exchange() makes a label appear only on the first of its lines.
std::string format_change(const Change& change, const CompareInvocation& invocation, bool shows_run,
                          bool has_new_binary) {
  std::string text = wrap_text("   ", printable(summarize_change(change)));
  if (change.differs_from_accepted) {
    text += wrap_text("   ",
                      "A difference of this kind is accepted, but its runs now have other "
                      "values. Another change, or another selection of runs, causes that.");
  }
  if (change.runs == 0) return text + "   None of the executed runs shows it.\n";
  const auto add = [&](const char* label, const std::string& value) {
    text += wrap_text(fmt::format("   {:<10}", label), printable(value));
  };
  const auto& [run, mismatch] = change.example;
  text += "\n";
  if (shows_run) {
    const char* label = "Cluster:";
    for (const std::string& line : describe_cluster(*run)) add(std::exchange(label, ""), line);
  }
  const char* label = shows_run ? "Run:" : "Event:";
  for (const ListedStep& step : list_steps(change)) {
    if (!shows_run && step.event != mismatch.event) continue;
    const std::string number = step.event ? std::to_string(*step.event) : "";
    text += wrap_text(fmt::format("   {:<10}{:<4}", std::exchange(label, ""), number),
                      printable(step.text));
  }
  add("Differs:", mismatch.node.empty()
                      ? mismatch.field.name
                      : fmt::format("on {}, {}", mismatch.node, mismatch.field.name));
  add("  old:", mismatch.old_value);
  add("  new:", mismatch.new_value);
  for (const std::string& line : change.details.old_log) add("Old log:", line);
  for (const std::string& line : change.details.new_log) add("New log:", line);
  const auto add_list = [&](const char* each_label, const std::vector<compare::Occurrence>& all) {
    const std::size_t listed = std::min(all.size(), kMaxListedMismatches);
    for (std::size_t i = 0; i < listed; ++i) add(each_label, describe_mismatch(all[i]));
    if (listed < all.size()) add("", fmt::format("and {} more; see --json", all.size() - listed));
  };
  add_list("Also in:", change.variants);  // other ways in which it shows
  add_list("Then:", change.effects);
  const std::string command = format_compare_command(invocation, change);
  text += fmt::format("   Repeat:   {}\n", command);
  if (shows_run && has_new_binary) text += fmt::format("   With gdb: {} --debug\n", command);
  return text;
}

std::string describe_comparison_verdict(const Comparison& result) {
  const std::string runs = format_count(result.count_runs(), "run");
  const std::size_t count = list_unaccepted_changes(result).size();
  if (count > 0) return fmt::format("{} in {}", format_count(count, "difference"), runs);
  if (result.is_interrupted) return "interrupted after " + runs;
  const std::size_t crashes = result.shared_crashes.size();
  if (result.status == Status::inconclusive) {
    if (result.incomplete_runs.empty()) return "both sides fail before the first event";
    return fmt::format("no difference, but {} of {} could not be compared to their end",
                       result.incomplete_runs.size(), runs);
  }
  return fmt::format("no {}difference in {}{}", result.changes.empty() ? "" : "other ", runs,
                     crashes == 0 ? "" : fmt::format("; both sides fail in {}", crashes));
}

std::string format_comparison_scope(const Comparison& result, const CompareInvocation& invocation) {
  std::string text;
  for (const Change& change : result.changes) {
    if (!change.is_accepted) continue;
    // A replay of the model's run on a binary ends at the first difference between them.
    text += wrap_text("Accepted:   ",
                      fmt::format("{}, in {}{}", change.name, format_count(change.runs, "run"),
                                  result.has_two_binaries() ? "" : ", which may end there"));
  }
  for (const std::string& name : invocation.accepted) {
    if (contains(result.changes, name, &Change::name)) continue;
    if (result.incomplete_runs.contains(name)) continue;  // --accept also takes such a run
    const bool lacks_checksum = contains(result.changes, name, &Change::kind);
    text += wrap_text("Unused:     ",
                      fmt::format("--accept {}{}", printable(name),
                                  lacks_checksum ? "; add the checksum, as shown above" : ""));
  }
  std::vector<std::string> groups;
  for (const auto& [group, count] : result.runs) {
    groups.push_back(fmt::format("{} {}", format_number(count), printable(group)));
  }
  const std::string compared = result.has_recordings()
                                   ? format_number(result.replies_and_views) + " replies and views"
                                   : format_count(result.events, "event");
  text += wrap_text("Compared:   ",
                    fmt::format("{} in {} ({}){}", compared,
                                format_count(result.count_runs(), "run"), fmt::join(groups, ", "),
                                result.stopped_early ? "; stopped at the first difference" : ""));
  if (result.unstable_runs > 0) {
    text += wrap_text("Ignored:    ",
                      fmt::format("values in {} that depend on the servers' random numbers",
                                  format_count(result.unstable_runs, "run")));
  }
  for (const auto& [run, crash] : result.shared_crashes) {
    text += wrap_text("Both fail:  ", printable(run + ": " + crash));
  }
  std::vector<std::string> unaccepted;
  for (const auto& [run, reason] : result.incomplete_runs) {
    text += wrap_text("Incomplete: ", printable(run + ": " + reason));
    if (!contains(invocation.accepted, run)) unaccepted.push_back(run);
  }
  if (unaccepted.empty()) return text;
  return text + fmt::format("\nTo pass without the rest of these runs, add: --accept {}\n",
                            printable(shell_quote(join(unaccepted, ","))));
}

Json side_to_json(const compare::Side& side) {
  return {{"path", side.binary ? Json(side.binary->path) : Json()},
          {"server", side.binary ? Json(side.binary->description()) : Json()},
          {"dialect", side.dialect},
          {"rules", side.measured ? measured_rules_to_json(*side.measured) : Json()}};
}

Json change_to_json(const Change& change, const CompareInvocation& invocation) {
  Json json = {{"name", change.name},
               {"kind", change.kind},
               {"summary", summarize_change(change)},
               {"is_rule", change.rule.has_value()},
               {"accepted", change.is_accepted},
               {"runs", change.runs},
               {"also_in", map_to_vector(change.variants, describe_mismatch)},
               {"effects", map_to_vector(change.effects, describe_mismatch)},
               {"example", Json()}};
  if (change.runs == 0) return json;
  Json events = Json::array();
  for (const auto& [number, text] : change.details.events) {
    events.push_back({{"number", number}, {"text", text}});
  }
  json["example"] = {{"run", change.example.run->name},
                     {"cluster", describe_cluster(*change.example.run)},
                     {"events", std::move(events)},
                     {"steps", map_to_vector(list_steps(change), &ListedStep::text)},
                     {"node", change.example.mismatch.node},
                     {"field", change.example.mismatch.field.name},
                     {"old", change.example.mismatch.old_value},
                     {"new", change.example.mismatch.new_value},
                     {"old_log", change.details.old_log},
                     {"new_log", change.details.new_log},
                     {"command", format_compare_command(invocation, change)},
                     {"trace", text_or_null(change.details.trace)}};
  return json;
}

std::string format_comparison(const Comparison& result, const CompareInvocation& invocation) {
  std::string verdict = yellow("INCONCLUSIVE");
  if (result.status == Status::failed) verdict = red("DIFFERENT");
  if (result.status == Status::passed) verdict = green("SAME");
  // Wrap with the plain label, as colour codes would count as columns, then swap in `verdict`.
  const std::string label = strip_colours(verdict);
  std::string text = wrap_text(label + ": ", describe_comparison_verdict(result));
  text.replace(0, label.size(), verdict);
  text += wrap_text("  new: ", fmt::format("{} ({})", printable(invocation.new_name),
                                           describe_side(result.new_side)));
  text += wrap_text("  old: ", fmt::format("{} ({})", printable(invocation.old_name),
                                           describe_side(result.old_side)));
  text += "\n";
  std::size_t number = 0;
  for (const Change& change : result.changes) {
    if (change.is_accepted) continue;
    text += fmt::format("{}. {}{}\n", ++number, printable(change.kind),
                        change.runs == 0 ? "" : ", in " + format_count(change.runs, "run"));
    text += format_change(change, invocation, /*shows_run=*/number <= kChangesWithRuns,
                          result.new_side.binary.has_value());
    text += "\n";
  }
  if (number > 0 && !result.stopped_early && !result.is_interrupted) {
    text += fmt::format("If {} intended, add: --accept {}\n\n", number == 1 ? "this is" : "all are",
                        printable(join(list_unaccepted_changes(result), ",")));
  }
  if (number > 0 && result.has_two_binaries()) {
    text += wrap_text(
        "Notation:   ",
        "A or @A in a command is the ID of node A, and %A its address. IDs ascend in the order of "
        "the nodes, unless they are shown. HEARTBEAT is a PING or PONG.");
  }
  return text + format_comparison_scope(result, invocation);
}

}  // namespace

Report make_compare_report(const Comparison& result, const CompareInvocation& invocation) {
  Report report{.format = "slotlab-compare/3",
                .status = result.status,
                .assumptions = {{"sampled", "a fixed set of runs (not exhaustive)"}},
                .details = {{"new", side_to_json(result.new_side)},
                            {"old", side_to_json(result.old_side)},
                            {"runs", result.runs},
                            {"events", result.events},
                            {"shared_crashes", result.shared_crashes},
                            {"unstable_runs", result.unstable_runs},
                            {"interrupted", result.is_interrupted}},
                .text = format_comparison(result, invocation)};
  if (result.has_recordings()) report.details["replies_and_views"] = result.replies_and_views;
  for (const auto& [run, reason] : result.incomplete_runs)
    report.unchecked.push_back(run + ": " + reason);

  TestReportCase& coverage = report.cases.emplace_back();
  coverage.file = "coverage";
  coverage.text = coverage.note = format_comparison_scope(result, invocation);
  if (result.status == Status::inconclusive) {
    coverage.status = ExitStatus::inconclusive;
    coverage.summary = describe_comparison_verdict(result);
  }
  for (const Change& change : result.changes) {
    // A change has other keys than a ReportedFinding, so this replaces the common list.
    report.details["findings"].push_back(change_to_json(change, invocation));
    TestReportCase& test_case = report.cases.emplace_back();
    test_case.file = change.kind;
    test_case.status = change.is_accepted ? ExitStatus::success : ExitStatus::failure;
    test_case.summary = printable(summarize_change(change));
    test_case.text =
        format_change(change, invocation, /*shows_run=*/true, result.new_side.binary.has_value());
    if (change.is_accepted) test_case.note = "accepted";
  }
  return report;
}

std::string format_measured_dialect(const MeasuredDialect& dialect) {
  const std::size_t measured = dialect.count(RuleEvidence::measured);
  std::vector<std::string> changed;  // "+rule" or "-rule" where the binary differs from its version
  for (const RuleMeasurement& each : dialect.rules) {
    if (each.enabled == each.in_table) continue;
    changed.push_back(fmt::format("{}{}", each.enabled ? '+' : '-', rule_name(each.rule)));
  }
  std::string text =
      fmt::format("{} rules were measured on the binary and {} are assumed from its version.",
                  measured, dialect.rules.size() - measured);
  if (!changed.empty()) {
    text += fmt::format(" It differs from that version: {}.", fmt::join(changed, ", "));
  }
  if (const std::size_t undecided = dialect.count(RuleEvidence::undecided)) {
    text += fmt::format(
        " {} undecided: interrupted, or the binary matched the model neither with nor without the "
        "rule.",
        undecided == 1 ? "1 probe is" : format_count(undecided, "probe") + " are");
  }
  return wrap_text("Dialect:    ", text);
}

Json measured_rules_to_json(const MeasuredDialect& dialect) {
  Json rules = Json::object();
  for (const RuleMeasurement& each : dialect.rules) {
    Json& entry = rules[std::string(rule_name(each.rule))];
    entry = {{"enabled", each.enabled},
             {"in_table", each.in_table},
             {"evidence", rule_evidence_name(each.evidence)}};
    if (!each.problem.empty()) entry["problem"] = each.problem;
  }
  return rules;
}

}  // namespace slotlab::cli
