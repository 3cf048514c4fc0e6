#include "tools/cli/report/answer_text.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/verdict_text.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/shard_report.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::cli {
namespace {

std::string join_sentences(std::vector<std::string> clauses) {
  std::erase(clauses, "");
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

// Says what only the changed steps cause, and for a loop how long the timed runs have it.
std::string describe_changed_steps(const CheckResult& check) {
  const ProcedureComparison& comparison = check.comparison;
  if (comparison.effect.empty()) return {};
  const std::string cause =
      fmt::format("because {}, {}", join_with_and(comparison.differences), comparison.effect);
  if (comparison.loop_steps.empty()) return make_sentence(cause + ", even without a fault");
  const std::optional<sim::Duration> time =
      check.estimate ? check.estimate->measure_steps(comparison.loop_steps) : std::nullopt;
  return join_sentences(
      {fmt::format("{} until step {} has run, even without a fault", cause,
                   comparison.loop_steps.back()),
       time ? fmt::format("That lasts {} per slot, or as long as you wait between these steps",
                          format_time(*time))
            : "That lasts as long as you wait between these steps"});
}

std::string describe_stray_claim(const scenario::Scenario& scenario) {
  const std::set<std::string> labels = list_stray_claims(scenario);
  if (labels.empty()) return {};
  return fmt::format(
      "The steps name two destinations: step {} gives the slot to a node that does not import it.",
      oper::quote_label(*labels.begin()));
}

// Says where the operator can get stuck or leave slots unmoved, unless timed runs show that.
LabelledLine describe_possible_stop(const CheckResult& check) {
  const std::optional<ProcedureStop>& stop = check.coverage.stop;
  const OutcomeCounts runs = count_outcomes(check.endings);
  if (check.decision.answer == Answer::fail ||
      check.decision.status == AnalysisStatus::inconclusive ||
      runs.contains(OutcomeKind::unfinished))
    return {};
  std::vector<std::string> clauses;
  if (stop && stop->needs_fault &&
      (stop->open_slot || runs.empty())) {  // The error is no surprise.
    clauses.push_back(
        fmt::format("after a fault, the procedure can stop{}{}",
                    stop->step.empty() ? "" : " at step " + oper::quote_label(stop->step),
                    stop->open_slot ? ", with " + format_slots(*stop->open_slot) + " open" : ""));
  } else if (stop && !stop->needs_fault && stop->awaits_fault) {
    clauses.push_back(format_procedure_stop(*stop));
  }
  for (const properties::Violation& each : check.tolerated) {
    if (each.detected_by() != properties::kSlotsMoved) continue;
    clauses.push_back(fmt::format(
        "after a fault, the procedure can end with {} unmoved, but no error", format_slots(each)));
  }
  const bool can_abort =
      check.names_outcome() && contains(run::list_fault_rules(check.target().whole()),
                                        sim::FaultKind::abort, &scenario::FaultSpec::kind);
  if (can_abort && runs.empty())
    clauses.emplace_back("an operator that stops can leave the slot open, which is no failure");
  const bool is_rare = count_runs(check.endings) >= kMinRunsForPercentage &&
                       !(stop && (stop->awaits_fault || stop->is_in_every_run));
  return {is_rare ? "Rarely" : "Also", join_sentences(clauses)};
}

// A counterexample is valid however little was searched, so a failure needs no such line. That
// changes if it is expected, since the exit status then says that nothing worse was found.
LabelledLine describe_coverage(const CheckResult& check, const ServerText& servers) {
  const Decision& decision = check.decision;
  const std::string extent = describe_extent(check.coverage.scope);
  if (decision.status == AnalysisStatus::inconclusive) return {"Searched", extent};
  const bool denies_worse = decision.status == AnalysisStatus::passed &&
                            find_expected_outcome(check.question).value_or(OutcomeKind::data_loss) <
                                OutcomeKind::data_loss;
  if ((has_failure(check.endings) && !denies_worse) || check.told_witness()) return {};
  if (decision.answer == Answer::pass) return {"Proof", extent};
  if (!servers.coverage.empty()) return {"Not proof", servers.coverage};
  return {"Not proof", extent.empty() ? "Only a sample of the runs was tried." : extent};
}

// Names the option that tells another row with damage, if there is one.
std::string describe_other_stories(const CheckResult& check) {
  std::vector<std::string> options;
  for (std::size_t i = 0; i < check.endings.size(); ++i) {
    const Ending& each = check.endings[i];
    if (i != check.told && (each.is_failure || each.outcome >= OutcomeKind::outage))
      options.push_back(name_ending(check.endings, i));
  }
  if (options.empty() || check.target().is_textbook()) return {};
  const bool is_ambiguous =
      check.told &&
      std::ranges::count(check.endings, check.endings[*check.told].outcome, &Ending::outcome) > 1;
  return fmt::format(
      "{}For the story of another row, add --ending {}.",
      is_ambiguous ? "This is the row " + name_ending(check.endings, *check.told) + ". " : "",
      join_with_or(options));
}

std::string colour_word(const std::string& word) {
  if (word == answer_name(Answer::fail)) return red(word);
  const bool is_clear = word == answer_name(Answer::pass) || word == answer_name(Answer::found) ||
                        word == answer_name(Answer::no_failure_found);
  return is_clear ? green(word) : yellow(word);
}

}  // namespace

std::vector<std::string> list_warnings(const CheckResult& check, const ServerText& servers) {
  const Decision& decision = check.decision;
  const std::optional<ProcedureStop>& stop = check.coverage.stop;
  std::vector<std::string> warnings = {servers.warning, describe_changed_steps(check)};
  if (check.target().scenario) {
    warnings.insert(warnings.begin(), describe_managed_service(check.target().whole()));
    warnings.push_back(describe_omitted_shards(check.target().whole()));
    warnings.push_back(describe_stray_claim(check.target().whole()));
  }
  if (const Example* const asked = check.find_run(check.question.property.value_or(""));
      asked && check.coverage.has_default_checks) {
    warnings.push_back(fmt::format("{} is violated: {}.", asked->searched->result.name,
                                   asked->searched->result.explanation));
  }
  if (check.contradiction) warnings.push_back(describe_contradiction(check));
  if (check.question.is_oversized()) {
    warnings.emplace_back(
        "This shows little: one run of this size uses up the budget, so it is the only one, and "
        "the next could well end otherwise. Use --runs for more, or fewer slots or keys.");
  }
  if (decision.answer == Answer::fail && check.told && check.told_example()->searched) {
    if (check.comparison.shares_failure == true)
      warnings.emplace_back("The documented steps have this failure too.");
    if (stop && stop->is_in_every_run)
      warnings.push_back(make_sentence(format_procedure_stop(*stop)));
  } else if (decision.answer != Answer::fail && decision.answer != Answer::inconclusive) {
    if (stop && !stop->needs_fault && !stop->awaits_fault &&
        decision.status != AnalysisStatus::inconclusive)
      warnings.push_back(make_sentence(format_procedure_stop(*stop)));
    if (std::ranges::any_of(check.jobs, [](auto& job) { return job.search.has_omitted_orders; })) {
      warnings.emplace_back(
          "The search had time for only some orders of the config epochs; --delays 0 tries all.");
    }
    if (check.estimate)
      warnings.push_back(join_sentences({describe_dropped_writes(*check.estimate)}));
    warnings.push_back(join_sentences({check.coverage.client_error}));
  }
  std::erase(warnings, "");
  return warnings;
}

std::vector<LabelledLine> list_banners(const CheckResult& check, const ServerText& servers) {
  const Decision& decision = check.decision;
  const CheckTarget& target = check.target();
  std::vector<std::string> doubts = servers.doubts;
  append_range(doubts, list_doubts(check));
  const std::string open = join(map_to_vector(doubts, make_sentence), "\n");
  std::vector<std::string> lines = map_to_vector(list_unmet_expectations(check), make_sentence);
  if (decision.answer == Answer::inconclusive) lines.push_back(open);
  lines.push_back(describe_headline(check));
  if (target.scenario)
    lines.push_back(make_sentence(describe_question(target, check.coverage.scope)));
  if (decision.answer == Answer::found && target.scenario && !target.has_replaced_properties)
    lines.push_back(target.scenario->description);
  if (!has_failure(check.endings) && !check.coverage.scope.conditions.empty())
    lines.push_back(make_sentence("this " + describe_conditions(check.coverage.scope)));
  append_range(lines, list_warnings(check, servers));
  if (decision.status != AnalysisStatus::inconclusive) lines.push_back(open);
  std::vector<LabelledLine> banners = {{answer_name(decision.answer), join_answer_parts(lines)}};
  if (decision.status == AnalysisStatus::inconclusive && decision.answer != Answer::inconclusive)
    banners.push_back({answer_name(Answer::inconclusive), open});
  return banners;
}

std::vector<LabelledLine> list_table_notes(const CheckResult& check) {
  // The first paragraph of an all-clear has the dropped writes, and that of a gap the search.
  const bool has_writes = check.estimate && (check.decision.answer == Answer::fail ||
                                             check.decision.answer == Answer::inconclusive);
  const bool is_open = check.decision.status == AnalysisStatus::inconclusive;
  std::vector<LabelledLine> notes = {
      {"Besides", has_writes ? join_sentences({describe_dropped_writes(*check.estimate)}) : ""},
      {"Unchecked", is_open ? "" : join_sentences({check.coverage.unsearched})},
      {"Compared", describe_compared_runs(check)},
      describe_possible_stop(check)};
  std::erase_if(notes, [](const LabelledLine& line) { return line.text.empty(); });
  return notes;
}

std::vector<LabelledLine> list_closing_lines(const CheckResult& check, const ServerText& servers) {
  const CheckTarget& target = check.target();
  std::vector<LabelledLine> lines;
  if (check.estimate)
    lines = {{"Moved", describe_moved_slots(check)},
             {"Clients", describe_clients(check)},
             {"Timed runs", describe_timed_runs(check)}};
  append_range(lines, servers.lines);
  lines.push_back({"Modified", describe_modified_rules(target)});
  lines.push_back({"Unchecked", describe_unchecked(check)});
  lines.push_back(describe_coverage(check, servers));
  if (!has_failure(check.endings) || check.decision.status == AnalysisStatus::inconclusive)
    lines.push_back({"Assumes", join_unusual_assumptions(check.coverage.assumptions)});
  if (target.scenario) lines.push_back({"Nodes", describe_real_nodes(target.whole())});
  lines.push_back({"Expected", describe_expected_result(check)});
  append_range(lines, list_advice(check));
  lines.push_back({"More", describe_other_stories(check)});
  std::erase_if(lines, [](const LabelledLine& line) { return line.text.empty(); });
  return lines;
}

std::string format_banners(const std::vector<LabelledLine>& banners) {
  std::string text;
  for (const auto& [word, paragraphs] : banners)
    text += format_banner(colour_word(word), paragraphs);
  return text;
}

std::string format_lines(const std::vector<LabelledLine>& lines) {
  std::string text;
  for (const auto& [label, line] : lines) text += format_answer_line(label.c_str(), line);
  return text;
}

std::string format_failed_run(const CheckTarget& target, const Finding& finding) {
  std::string text = make_sentence(describe_finding(finding));
  if (!finding.names_outcome)
    text += fmt::format(" This violates {} ({}).", finding.violation.property,
                        severity_name(finding.violation.severity));
  return format_banner(red(answer_name(Answer::fail)),
                       text + "\n" + make_sentence(describe_question(target))) +
         format_story(finding) + "\n";
}

std::string describe_expected_result(const CheckResult& check) {
  if (check.question.drops_expect)
    return "nothing: the options change the question, so the file's 'expect' is dropped";
  const std::optional<OutcomeKind> expected = find_expected_outcome(check.question);
  if (!check.decision.is_expected || (!has_failure(check.endings) && !expected)) return {};
  if (check.decision.status != AnalysisStatus::passed)
    return "this result, but damage on a binary has exit status 1";
  const auto is_worse = [&](const Ending& each) { return expected && each.outcome > expected; };
  return std::string("this result, so the exit status is 0") +
         (std::ranges::any_of(check.endings, is_worse)
              ? "; permitted damage counts only in a timed run"
              : "");
}

std::string describe_contradiction(const CheckResult& check) {
  const run::Departure departure = check.contradiction.value();
  constexpr std::array kDepartures = {"", "more keys or client commands",
                                      "a node that is silent long enough to be suspected",
                                      "a command that times out"};
  if (departure == run::Departure::none && check.server())
    return "Slotlab's search has missed this failure, although it has tried all its runs. Either "
           "the binary differs from the model, or that is a bug in Slotlab.";
  if (departure == run::Departure::none)
    return "Slotlab's search has missed this failure, although it has tried all its runs. That is "
           "a bug in Slotlab; please report it with this scenario.";
  return fmt::format(
      "Slotlab's search has missed this failure. Unlike its runs, a failing one has {}.",
      kDepartures.at(static_cast<std::size_t>(departure)));
}

}  // namespace slotlab::cli
