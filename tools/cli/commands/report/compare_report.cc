// The report of `slotlab compare`: the verdict, each difference (a Change) with a run that shows
// it, and the scope of the comparison. The JSON and JUnit forms have the same parts.
// A rule is a known difference between server versions. A change has a `kind`, and for --accept a
// `name`, usually "KIND@CHECKSUM".
#include "tools/cli/commands/report/compare_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/commands/report/damage_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/servers/compare/suite.h"

namespace slotlab::cli {
namespace {

using compare::Change;
using compare::Comparison;
using replay::MeasuredDialect;
using replay::RuleEvidence;
using replay::RuleMeasurement;

// These limits do not apply with --verbose.
constexpr std::size_t kMaxReportLines = 80;  // entries that do not fit get one line, or none
constexpr std::size_t kMaxShortEntries = 8;
constexpr std::size_t kMaxReasons = 4;  // for which runs end early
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
          {.text = fmt::format("(test setup, client -> {}: {})", node, fmt::join(sent, "; "))});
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

// Formats a difference with its run. Its other mismatches are listed if `verbose`. Otherwise, the
// first effect that a client sees is shown, and the rest are counted. std::exchange() makes a label
// appear only on the first of its lines.
std::string format_change(const Change& change, const CompareInvocation& invocation, bool verbose,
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
  const char* label = "Cluster:";
  for (const std::string& line : describe_cluster(*run)) add(std::exchange(label, ""), line);
  label = "Run:";
  for (const ListedStep& step : list_steps(change)) {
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
  if (verbose) {
    for (const compare::Occurrence& each : change.variants)
      add("Also in:", describe_mismatch(each));
    for (const compare::Occurrence& each : change.effects) add("Then:", describe_mismatch(each));
  } else {
    const auto* reply = find_first_if(change.effects, [](const compare::Occurrence& each) {
      return each.mismatch.field.kind == replay::FieldKind::reply;
    });
    if (reply != nullptr) add("Then:", describe_mismatch(*reply));
    if (const std::size_t more = change.variants.size() + change.effects.size() - (reply ? 1 : 0)) {
      add("Also:",
          format_count(more, "other value") + ", which --verbose lists and --accept includes");
    }
  }
  const std::string command = format_compare_command(invocation, change);
  text += fmt::format("   Repeat:   {}\n", command);
  if (has_new_binary) text += fmt::format("   With gdb: {} --debug\n", command);
  return text;
}

std::string describe_comparison_verdict(const Comparison& result) {
  const std::string runs = format_count(result.count_runs(), "run");
  const std::size_t count = list_unaccepted_changes(result).size();
  if (count > 0) return fmt::format("{} in {}", format_count(count, "difference"), runs);
  const std::uint64_t judged = result.damage ? result.damage->count_runs() : 0;
  if (result.is_interrupted)
    return "interrupted after " + format_count(result.count_runs() + judged, "run");
  const std::size_t crashes = result.shared_crashes.size();
  if (result.status == AnalysisStatus::inconclusive) {
    if (result.incomplete_runs.empty()) return "both sides fail before the first event";
    return fmt::format("no difference, but {} of {} could not be compared to their end",
                       result.incomplete_runs.size(), runs);
  }
  return fmt::format("no {}difference in {}{}", result.changes.empty() ? "" : "other ", runs,
                     crashes == 0 ? "" : fmt::format("; both sides fail in {}", crashes));
}

// Adds to `differences` what the runs that judge the damage have found: nothing worse.
std::string describe_equal_damage(const Comparison& result, const run::DamageComparison& damage,
                                  const std::string& differences) {
  if (damage.runs.empty()) return differences;
  const auto is_continuation = [](const auto& family) {
    return family.first.starts_with(run::kContinuations + "/");
  };
  if (std::ranges::all_of(damage.runs, is_continuation))
    return differences + "; omit --only to learn whether the new build is worse";
  const std::string judged =
      fmt::format("no more damage in {}{}",
                  format_count(damage.count_runs(), result.runs.empty() ? "run" : "further run"),
                  damage.accepted.empty() ? "" : ", apart from the damage that you accept");
  if (result.runs.empty()) return judged;
  return differences + (result.status == AnalysisStatus::failed ? ", but " : ", and ") + judged;
}

// Returns the first word of the report, and the rest of its line. The first of these that applies
// is the answer: more damage, no result, unknown damage, less damage, and then the differences.
std::pair<std::string, std::string> describe_comparison_answer(const Comparison& result) {
  const run::DamageComparison damage = result.damage.value_or(run::DamageComparison());
  if (!damage.worse.empty()) return {"WORSE", describe_damage_finding(damage.worse.front(), true)};
  const std::vector<std::string> doubts = list_damage_doubts(damage);
  const std::string differences = describe_comparison_verdict(result);
  if (result.status == AnalysisStatus::inconclusive) {
    if (doubts.empty() || result.is_interrupted) return {"INCONCLUSIVE", differences};
    return {"INCONCLUSIVE", "it is unknown whether the new build is worse: " + doubts.front()};
  }
  const bool is_different = result.status == AnalysisStatus::failed;
  if (result.has_two_binaries() && (!result.damage || !doubts.empty()))
    return {"DIFFERENT", differences + "; it is unknown whether the new build is worse"};
  if (!damage.better.empty() && damage.accepted.empty()) {
    return {"BETTER", describe_damage_finding(damage.better.front(), /*is_worse=*/false) +
                          (is_different ? "; " + differences + ", not yet accepted" : "")};
  }
  const bool is_same = !result.runs.empty() && damage.accepted.empty();
  return {is_different ? "DIFFERENT"
          : is_same    ? "SAME"
                       : "NOT WORSE",
          describe_equal_damage(result, damage, differences)};
}

DamageInvocation describe_builds(const CompareInvocation& invocation) {
  return {.new_name = invocation.new_name,
          .old_name = invocation.old_name,
          .compare_command = invocation.command};
}

// Returns the names with which --accept allows the damage that was found or suspected.
std::vector<std::string> list_damage_names(const run::DamageComparison& damage) {
  std::vector<std::string> names;
  for (const run::DamageFinding& finding : damage.worse) {
    append_if_absent(names, finding.rates.name);
    for (const run::DamageRates& each : finding.similar) append_if_absent(names, each.name);
  }
  for (const run::DamageRates& each : damage.undecided) append_if_absent(names, each.name);
  return names;
}

// Says each reason once, with its first run. The most frequent reasons come first.
std::string format_early_ends(const char* label,
                              const std::map<std::string, compare::EarlyEnd>& ends, bool verbose) {
  std::string text;
  if (verbose) {
    for (const auto& [run, end] : ends)
      text += wrap_text(label, printable(run + ": " + end.text()));
    return text;
  }
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [run, end] : ends) by_reason[end.reason].push_back(run);
  auto groups = map_to_vector(by_reason, [](const auto& each) { return each.second; });
  std::ranges::stable_sort(groups, std::greater(), std::ranges::size);
  std::size_t unlisted = ends.size();
  for (const std::vector<std::string>& runs : groups | std::views::take(kMaxReasons)) {
    const std::string others =
        runs.size() == 1 ? ""
                         : fmt::format(" (and {})", format_count(runs.size() - 1, "other run"));
    text +=
        wrap_text(label, printable(runs.front() + others + ": " + ends.at(runs.front()).text()));
    unlisted -= runs.size();
  }
  if (unlisted == 0) return text;
  return text + wrap_text(label, format_count(unlisted, "more run") + ", which --verbose lists");
}

// Says how to see the changed lines that no run has executed, since SAME says nothing about those.
std::string format_coverage_hint(const Comparison& result) {
  if (result.has_saved_coverage) {
    return "Coverage:   list unreached lines: gcovr -x cov.xml && diff-cover cov.xml "
           "--compare-branch OLD_COMMIT\n";
  }
  if (!result.has_two_binaries() || result.status != AnalysisStatus::passed) return "";
  return "Coverage:   to see which changed lines these runs execute, repeat with a 'make gcov' "
         "build of NEW\n";
}

// Says what each name of --accept has matched.
std::string format_acceptances(const Comparison& result, const CompareInvocation& invocation) {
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
    if (result.damage &&
        (result.damage->accepted.contains(name) || result.damage->accepted_runs.contains(name)))
      continue;
    const bool lacks_checksum = contains(result.changes, name, &Change::kind);
    text += wrap_text("Unused:     ",
                      fmt::format("--accept {}{}", printable(name),
                                  lacks_checksum ? "; add the checksum, as shown above" : ""));
  }
  return text;
}

std::string format_hint_for_incomplete_runs(const Comparison& result,
                                            const CompareInvocation& invocation) {
  std::vector<std::string> unaccepted;
  for (const auto& [run, end] : result.incomplete_runs) {
    if (!contains(invocation.accepted, run)) unaccepted.push_back(run);
  }
  if (result.damage) append_range(unaccepted, std::views::keys(result.damage->unchecked));
  if (unaccepted.empty()) return "";
  return fmt::format("\nTo pass without the rest of these runs, add: --accept {}\n",
                     printable(shell_quote(join(unaccepted, ","))));
}

std::string format_comparison_scope(const Comparison& result, const CompareInvocation& invocation) {
  std::string text = format_acceptances(result, invocation);
  std::vector<std::string> groups;
  for (const auto& [group, count] : result.runs) {
    groups.push_back(fmt::format("{} {}", format_number(count), printable(group)));
  }
  const std::string compared = result.has_recordings()
                                   ? format_number(result.replies_and_views) + " replies and views"
                                   : format_count(result.events, "event");
  if (!groups.empty()) {
    text += wrap_text("Compared:   ",
                      fmt::format("{} in {} ({}){}", compared,
                                  format_count(result.count_runs(), "run"), fmt::join(groups, ", "),
                                  result.stopped_early ? "; stopped at the first difference" : ""));
  }
  if (result.damage) text += format_damage_scope(*result.damage);
  if (result.unstable_runs > 0) {
    text += wrap_text("Ignored:    ",
                      fmt::format("values in {} that depend on the servers' random numbers",
                                  format_count(result.unstable_runs, "run")));
  }
  text += format_early_ends("Step fails: ", result.own_errors, invocation.verbose);
  text += format_early_ends("Both fail:  ", result.shared_crashes, invocation.verbose);
  text += format_early_ends("Incomplete: ", result.incomplete_runs, invocation.verbose);
  return text + format_coverage_hint(result) + format_hint_for_incomplete_runs(result, invocation);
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

std::size_t count_lines(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count(text, '\n'));
}

// Shows the first entry in full, and the next ones while they fit. The others get a line each.
std::string format_entries(const Comparison& result, const CompareInvocation& invocation,
                           std::size_t max_lines) {
  const auto changes = filter_to_vector(result.changes, std::not_fn(&Change::is_accepted));
  const auto format_title = [&](std::size_t i) {
    const std::size_t runs = changes[i].runs;
    return fmt::format("{}. {}{}\n", i + 1, printable(changes[i].kind),
                       runs == 0 ? "" : ", in " + format_count(runs, "run"));
  };
  std::string text;
  std::size_t shown = 0;
  for (; shown < changes.size(); ++shown) {
    const std::string entry = format_title(shown) +
                              format_change(changes[shown], invocation, invocation.verbose,
                                            result.new_side.binary.has_value()) +
                              "\n";
    const std::size_t later = std::min(changes.size() - shown - 1, kMaxShortEntries);
    constexpr std::size_t kHintLines = 2;  // of "--verbose shows all", below
    const std::size_t lines = count_lines(text + entry) + (later == 0 ? 0 : later + kHintLines);
    if (shown > 0 && !invocation.verbose && lines > max_lines) break;
    text += entry;
  }
  if (shown == changes.size()) return text;
  for (std::size_t i = shown; i < std::min(changes.size(), shown + kMaxShortEntries); ++i)
    text += format_title(i);
  return text + fmt::format("   --verbose shows all {} with their runs.\n\n", changes.size());
}

std::string format_comparison(const Comparison& result, const CompareInvocation& invocation) {
  const auto [word, summary] = describe_comparison_answer(result);
  std::string text = format_comparison_banner(word, result.status, summary);
  text += wrap_text("  new: ", fmt::format("{} ({})", printable(invocation.new_name),
                                           describe_side(result.new_side)));
  text += wrap_text("  old: ", fmt::format("{} ({})", printable(invocation.old_name),
                                           describe_side(result.old_side)));
  text += "\n";
  const std::size_t number = list_unaccepted_changes(result).size();
  std::string end;
  if (result.damage) text += format_damage_findings(*result.damage, describe_builds(invocation));
  const bool is_worse = result.damage && !result.damage->worse.empty();
  if (number > 0 && !result.stopped_early && !result.is_interrupted) {
    end +=
        fmt::format("If {} intended, add: --accept {}\n{}\n", number == 1 ? "this is" : "all are",
                    printable(join(list_unaccepted_changes(result), ",")),
                    is_worse ? "That accepts no damage.\n" : "");
  }
  if (result.damage && !result.is_interrupted && !list_damage_names(*result.damage).empty()) {
    end +=
        fmt::format("To allow {} damage, add: --accept {}\n\n", is_worse ? "the" : "the possible",
                    printable(shell_quote(join(list_damage_names(*result.damage), ","))));
  }
  if (number > 0 && result.has_two_binaries()) {
    end += wrap_text(
        "Notation:   ",
        "A or @A in a command is the ID of node A, and %A its address. IDs ascend in the order of "
        "the nodes, unless they are shown. HEARTBEAT is a PING or PONG.");
  }
  end += format_comparison_scope(result, invocation);
  const std::size_t room = kMaxReportLines - std::min(kMaxReportLines, count_lines(text + end));
  return text + format_entries(result, invocation, room) + end;
}

}  // namespace

CommandReport make_compare_report(const Comparison& result, const CompareInvocation& invocation) {
  CommandReport report{.format = "slotlab-compare/3",
                       .status = result.status,
                       .assumptions = {{"sampled", "a fixed set of runs (not exhaustive)"}},
                       .details = {{"new", side_to_json(result.new_side)},
                                   {"old", side_to_json(result.old_side)},
                                   {"runs", result.runs},
                                   {"events", result.events},
                                   {"shared_crashes", Json::object()},
                                   {"coverage_saved", result.has_saved_coverage},
                                   {"unstable_runs", result.unstable_runs},
                                   {"interrupted", result.is_interrupted}},
                       .text = format_comparison(result, invocation)};
  std::tie(report.details["answer"], report.details["headline"]) =
      describe_comparison_answer(result);
  report.details["damage"] =
      result.damage ? damage_to_json(*result.damage, describe_builds(invocation)) : Json();
  if (result.damage) {
    report.unchecked = list_damage_doubts(*result.damage);
    report.cases = list_damage_cases(*result.damage, describe_builds(invocation));
  }
  if (result.has_recordings()) report.details["replies_and_views"] = result.replies_and_views;
  for (const auto& [run, end] : result.shared_crashes)
    report.details["shared_crashes"][run] = end.text();
  for (const auto& [run, end] : result.incomplete_runs)
    report.unchecked.push_back(run + ": " + end.text());

  TestReportCase& coverage = report.cases.emplace_back();
  coverage.file = "coverage";
  coverage.text = coverage.note = format_comparison_scope(result, invocation);
  if (result.status == AnalysisStatus::inconclusive) {
    coverage.status = ExitStatus::inconclusive;
    coverage.summary = describe_comparison_answer(result).second;
  }
  for (const Change& change : result.changes) {
    // A change has other keys than a finding, so this replaces the common list.
    report.details["findings"].push_back(change_to_json(change, invocation));
    TestReportCase& test_case = report.cases.emplace_back();
    test_case.file = change.kind;
    test_case.status = change.is_accepted ? ExitStatus::success : ExitStatus::failure;
    test_case.summary = printable(summarize_change(change));
    test_case.text =
        format_change(change, invocation, /*verbose=*/true, result.new_side.binary.has_value());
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
