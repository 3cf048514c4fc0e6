#include "tools/cli/report/answer_text.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/need_text.h"
#include "tools/check/answer/verdict_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/question_text.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

using Source = Finding::Source;

std::string join_sentences(std::vector<std::string> clauses) {
  std::erase(clauses, "");
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

const char* name_with_article(OutcomeKind kind) {
  return kind == OutcomeKind::data_loss ? "data loss" : "an outage";
}

// Returns "29 of 100 runs end in an outage", or with several outcomes the worst first.
std::string count_damaged_runs(const CheckAnswer& answer) {
  std::vector<std::string> parts;
  const auto add = [&](std::uint64_t count, const char* verb, const char* rest) {
    if (count == 0) return;
    parts.push_back(fmt::format(
        "{} {}{} {}",
        parts.empty() ? format_share_of_runs(count, answer.count_runs()) : format_number(count),
        verb, count == 1 ? "s" : "", rest));
  };
  add(find_or_default(answer.runs, OutcomeKind::data_loss), "lose", "data");
  add(find_or_default(answer.runs, OutcomeKind::outage), "end", "in an outage");
  if (const Finding& told = *answer.told(); told.worst_kind() == OutcomeKind::unfinished) {
    const bool is_crash = told.violation.kind == properties::Violation::Kind::server_crash;
    add(told.runs, "fail",
        is_crash ? "because a server crashes" : "although all keys are served in the end");
  }
  return join(parts, ", and ");
}

bool has_several_outcomes(const CheckAnswer& answer) {
  const OutcomeKind told = answer.told()->worst_kind();
  return std::ranges::any_of(answer.runs, [&](const auto& each) {
    return each.first >= OutcomeKind::outage && each.first != told;
  });
}

// Returns "with an outage" if the counted runs have other damage too, and otherwise "".
std::string name_told_runs(const CheckAnswer& answer) {
  if (!has_several_outcomes(answer)) return {};
  const OutcomeKind kind = answer.told()->worst_kind();
  return kind == OutcomeKind::unfinished ? "that serves all keys"
                                         : fmt::format("with {}", name_with_article(kind));
}

std::string describe_excuse(const Finding& finding) {
  const auto& excuse = finding.violation.excuse;
  if (excuse.empty() && finding.is_failure) return {};
  return "That is a known risk of Redis Cluster" +
         (excuse.empty() ? "" : ": " + format_excuse(excuse));
}

// Returns ", even without a fault" if the run lacks faults of the question.
std::string describe_missing_faults(const CheckTarget& target, const Finding& finding) {
  if (!target.scenario || finding.source == Source::random_run ||
      finding.faults >= run::list_fault_rules(target.whole()).size())
    return {};
  return finding.faults == 0 ? "even without a fault" : "even without some of these faults";
}

// Whether the run is the usual one if some faults of the question do not occur. Timed runs have
// them all, and so do not show how rare it is.
bool is_usual_without_faults(const CheckTarget& target, const Finding& finding) {
  return finding.needs && finding.needs->empty() &&
         !describe_missing_faults(target, finding).empty();
}

// Says how many timed runs are like a run that was found in another way.
std::string describe_rarity(const CheckTarget& target, const CheckAnswer& answer) {
  const Finding& told = *answer.told();
  const std::uint64_t runs = answer.count_runs();
  if (runs == 0 || told.source == Source::random_run) return {};
  if (answer.scope.needs_refusal)
    return "The timed runs have no refusal; list the fault 'out-of-memory' to measure it";
  if (!answer.is_measurable)
    return "The timed runs have no client, which the failure needs; see --traffic";
  if (told.source == Source::timed_run)
    return "In that timed run, a fault could not occur, so it is not counted";
  if (told.runs > 0) return "That is the outcome of " + format_share_of_runs(told.runs, runs);
  if (told.has_client && answer.dropped_writes > 0 && run::list_fault_rules(target.whole()).empty())
    return "In the timed runs, a failover drops writes of the traffic too, which does not count";
  if (is_usual_without_faults(target, told))
    return "The timed runs all have the fault, and so do not show how likely that is";
  if (runs < kMinRunsForPercentage)
    return fmt::format("No timed run has it, but there {} only {}", runs == 1 ? "is" : "are", runs);
  // An operator that waits is no matter of chance.
  const bool is_chance =
      !told.needs || !contains(*told.needs, Need::Kind::slow_operator, &Need::kind);
  return fmt::format("{} of {} has it", is_chance ? "That is rare: none" : "None",
                     format_count(runs, "timed run"));
}

// Says that a worse outcome than the told one is possible, or that no counted run has one.
std::string describe_worse_outcome(const CheckAnswer& answer) {
  const Finding& told = *answer.told();
  for (const Finding& each : answer.findings) {
    if (each.worst_kind() <= told.worst_kind()) continue;
    if (told.source == Source::timed_run && told.runs > 0 &&
        answer.runs.contains(each.worst_kind()))
      return {};  // It has been counted.
    if (each.source == Source::search && (!each.is_failure || each.kind() < each.worst_kind())) {
      return fmt::format("a known risk of Redis Cluster can also cause {}; see below",
                         name_with_article(each.worst_kind()));
    }
    if (each.source != Source::timed_run)
      return fmt::format("{} is possible too; see below", name_with_article(each.worst_kind()));
    return "Besides, " + count_damaged_runs({.findings = {each}, .runs = answer.runs});
  }
  if (told.source != Source::timed_run || told.runs == 0 ||
      told.worst_kind() != OutcomeKind::outage)
    return {};
  return answer.dropped_writes == 0
             ? "None loses data"
             : fmt::format("None loses data, apart from writes that were not yet {}replicated",
                           answer.may_drop_unsaved ? "saved or " : "");
}

// For a violation that the user has asked about by its name, or that does no lasting damage.
std::string describe_named_violation(const CheckTarget& target, const CheckAnswer& answer) {
  const Finding& told = *answer.told();
  std::uint64_t count = 0;
  for (const auto& [kind, runs] : answer.failed_runs) count += runs;
  const bool is_counted = told.source == Source::timed_run && count > 0;
  std::string verb = told.source == Source::search ? "can be violated" : "is violated";
  if (is_counted) verb += ", and " + format_share_of_runs(count, answer.count_runs()) + " fail";
  if (const std::string fewer = describe_missing_faults(target, told); !fewer.empty())
    verb += ", " + fewer;
  return fmt::format(
      "{} {}: {} ({})", told.violation.property, verb, told.headline,
      told.violation.excuse.empty() ? severity_name(told.violation.severity) : "documented risk");
}

// Returns the clauses that follow the question. REQUIRES: the answer has a finding.
std::vector<std::string> describe_told_damage(const CheckTarget& target,
                                              const CheckAnswer& answer) {
  const Finding& told = *answer.told();
  const std::string confirmed =
      told.source == Source::search && !told.server.empty() ? "Confirmed on " + told.server : "";
  const std::string excuse = told.is_failure ? "" : describe_excuse(told);
  if (!answer.names_outcome || told.kind() == OutcomeKind::done ||
      told.violation.severity == sim::Severity::transient)
    return {describe_named_violation(target, answer), confirmed, excuse};
  const std::string damage = describe_damage(told), worse = describe_worse_outcome(answer);
  if (told.source == Source::timed_run && told.runs > 0) {
    const std::string group = name_told_runs(answer);
    const bool is_explained = told.is_failure || !answer.find_failure();
    return {count_damaged_runs(answer) + (told.server.empty() ? "" : " on " + told.server),
            (group.empty() ? "for example, " : "in one " + group + ", ") + damage,
            excuse,
            told.occurs_without_fault && told.faults > 0
                ? "That outcome is also possible without a fault"
                : "",
            worse,
            is_explained ? "" : "The answer is FAIL because of a rarer run; see below"};
  }
  std::string text = told.kind() == OutcomeKind::unfinished
                         ? "a run can fail"
                         : fmt::format("there can be {}", name_with_article(told.kind()));
  if (const std::string fewer = describe_missing_faults(target, told); !fewer.empty())
    text += ", " + fewer;
  if (told.source == Source::random_run) text += " on " + told.server;
  return {text + ": " + damage, excuse, confirmed, describe_rarity(target, answer), worse};
}

// Returns the clauses that follow the question, for an answer without a finding.
std::vector<std::string> describe_all_clear(const CheckTarget& target, const CheckAnswer& answer,
                                            const std::string& timed_runs) {
  const std::string subject = !answer.server.empty() ? "no run that was tried on " + answer.server
                              : answer.answer == Answer::pass ? "no run"
                                                              : "no run that was tried";
  if (!has_default_checks(target)) {
    return {answer.kept_properties.empty()
                ? subject + " reaches the goal, as expected"
                : subject + " violates these properties: " + join(answer.kept_properties, ", ")};
  }
  const std::string clear = subject + " ends in an outage or loses data";
  if (!timed_runs.empty()) return {timed_runs, clear};
  const bool can_abort = contains(run::list_fault_rules(*target.scenario), sim::FaultKind::abort,
                                  &scenario::FaultSpec::kind);
  return {clear,
          can_abort ? "an operator that stops can leave the slot open, which is no failure" : ""};
}

// Returns one paragraph, whose first clause continues the question.
std::string continue_question(const CheckTarget& target, const CheckAnswer& answer,
                              std::vector<std::string> clauses) {
  if (target.scenario) clauses[0].insert(0, describe_question(target, answer.scope) + ", ");
  return join_sentences(std::move(clauses));
}

std::string describe_witness(const CheckTarget& target, const Witness& witness) {
  const std::string version = target.scenario ? " (" + name_server(target) + ")" : "";
  const std::string text =
      witness.event.empty()
          ? fmt::format("A run reaches {}{}.", witness.goal, version)
          : fmt::format("{}{}. This reaches the goal {}.", witness.event, version, witness.goal);
  return target.scenario && !target.has_replaced_properties
             ? join_answer_parts({text, target.scenario->description})
             : text;
}

std::string make_story_heading(const CheckAnswer& answer) {
  const Finding& told = *answer.told();
  if (told.source == Source::search) {
    return told.mechanism.empty() && told.is_failure
               ? "No cause is known. These are the last changes of such a run:"
           : !told.story.front().time ? "Such a run:"
                                      : "Such a run, with each event as early as the timers allow:";
  }
  return fmt::format("That run (--seed {}{}):", told.seed.value(),
                     told.source == Source::random_run ? ", with random timing" : "");
}

LabelledLine describe_other_finding(const CheckTarget& target, const CheckAnswer& answer,
                                    const Finding& finding) {
  const Finding& told = *answer.told();
  const bool is_worse = answer.names_outcome && finding.worst_kind() > told.worst_kind();
  const char* const label = is_worse                               ? "Worse"
                            : finding.is_failure > told.is_failure ? "Failure"
                                                                   : "Also";
  if (!answer.names_outcome || finding.source == Source::random_run) {
    return {label, fmt::format("{} ({}, {}{})", finding.headline, finding.violation.property,
                               severity_name(finding.violation.severity),
                               finding.seed ? fmt::format(", --seed {}", *finding.seed) : "")};
  }
  if (finding.source == Source::timed_run) {
    return {label, join_sentences(
                       {fmt::format("in {} (--seed {}{}), {}", format_count(finding.runs, "run"),
                                    *finding.seed, finding.runs > 1 ? ", for example" : "",
                                    describe_damage(finding)),
                        finding.is_failure ? "" : describe_excuse(finding)})};
  }
  std::vector<std::string> clauses = {
      "in a run of the search", describe_missing_faults(target, finding), describe_damage(finding)};
  const bool is_usual = is_usual_without_faults(target, finding);
  const bool has_times =
      !finding.needs || !contains(*finding.needs, Need::Kind::no_times, &Need::kind);
  if (answer.count_runs() >= kMinRunsForPercentage && !is_usual && has_times) clauses[0] = "Rarely";
  if (!told.server.empty()) clauses[0] = "in a run of the model";
  std::erase(clauses, "");
  return {label,
          join_sentences(
              {join(clauses, ", "), finding.is_failure ? "" : describe_excuse(finding),
               finding.needs && !is_usual ? "It needs " + summarize_needs(*finding.needs) : ""})};
}

// `timed_runs` says how the timed runs of an all-clear end.
AnswerText word_result(const CheckTarget& target, const CheckAnswer& answer,
                       const std::string& timed_runs, const std::vector<std::string>& doubts) {
  AnswerText text;
  const Finding* const told = answer.told();
  const std::string open = join(map_to_vector(doubts, make_sentence), "\n");
  const bool is_open = answer.status == AnalysisStatus::inconclusive;
  const bool is_found = answer.answer != Answer::inconclusive;
  if (is_open && !is_found) text.banners.push_back({"INCONCLUSIVE", open});
  if (!answer.unmet.empty())
    text.banners.push_back({"FAIL", join(map_to_vector(answer.unmet, make_sentence), "\n")});
  if (told && !target.scenario) {
    text.banners.push_back({"FAIL", make_sentence(told->headline)});
  } else if (told) {
    text.banners.push_back(
        {answer_name(answer.find_failure() ? Answer::fail
                                           : make_documented_answer(told->worst_kind())),
         continue_question(target, answer, describe_told_damage(target, answer))});
    if (told->needs && told->is_failure) text.needs = describe_needs(*told->needs);
    if (!told->needs && told->is_failure && !told->story.empty() && !told->story.front().time &&
        told->source == Source::search)
      text.needs = "Unknown. The run is too long to find out which of its delays matter.";
    if (!told->story.empty()) text.story_heading = make_story_heading(answer);
    text.story = told->story;
    for (const Finding& each : std::span(answer.findings).subspan(1))
      text.lines.push_back(describe_other_finding(target, answer, each));
  } else if (answer.witness) {
    text.banners.push_back({answer_name(Answer::found), describe_witness(target, *answer.witness)});
    text.table = answer.witness->table;
  } else if (text.banners.empty() || (!answer.unmet.empty() && has_default_checks(target))) {
    std::vector<std::string> clauses = describe_all_clear(target, answer, timed_runs);
    if (const std::string conditions = describe_conditions(answer.scope); !conditions.empty())
      clauses.push_back("This " + conditions);
    const std::string paragraph = continue_question(target, answer, clauses);
    if (text.banners.empty()) {
      text.banners.push_back({answer_name(answer.answer), paragraph});
    } else {
      text.banners.back().text += "\n" + paragraph;
    }
  }
  if (is_open && is_found) text.banners.push_back({"INCONCLUSIVE", open});
  if (!is_open && !open.empty()) text.banners.back().text += "\n" + open;
  return text;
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

// Returns what the reader must know besides the answer, as paragraphs.
std::vector<std::string> list_warnings(const CheckResult& check, const ServerText& servers) {
  const CheckAnswer& answer = check.answer;
  std::vector<std::string> warnings = {servers.warning, describe_changed_steps(check)};
  if (check.target().scenario) {
    warnings.insert(warnings.begin(), describe_managed_service(check.target().whole()));
    warnings.push_back(describe_stray_claim(check.target().whole()));
  }
  if (check.contradiction) warnings.push_back(describe_contradiction(check));
  if (check.question.is_oversized()) {
    warnings.emplace_back(
        "This shows little: one run of this size uses up the budget, so it is the only one, and "
        "the next could well end otherwise. Use --runs for more, or fewer slots or keys.");
  }
  if (answer.answer == Answer::fail) {
    if (check.comparison.shares_failure == true && !check.tells_timed_run())
      warnings.emplace_back("The documented steps have this failure too.");
    if (answer.stop && answer.stop->is_in_every_run && !check.tells_timed_run())
      warnings.push_back(make_sentence(format_procedure_stop(*answer.stop)));
  } else if (answer.answer != Answer::inconclusive) {
    if (answer.stop && !answer.stop->needs_fault && !answer.stop->awaits_fault &&
        answer.status != AnalysisStatus::inconclusive)
      warnings.push_back(make_sentence(format_procedure_stop(*answer.stop)));
    if (std::ranges::any_of(check.jobs, [](auto& job) { return job.search.has_omitted_orders; })) {
      warnings.emplace_back(
          "The search had time for only some orders of the config epochs; --delays 0 tries all.");
    }
    warnings.push_back(join_sentences(list_unjudged_damage(answer)));
    warnings.push_back(join_sentences({check.search->client_error}));
  }
  std::erase(warnings, "");
  return warnings;
}

// Says where the operator can get stuck or leave slots unmoved, unless timed runs show that.
LabelledLine describe_possible_stop(const CheckResult& check) {
  const CheckAnswer& answer = check.answer;
  if (answer.answer == Answer::fail || answer.status == AnalysisStatus::inconclusive ||
      answer.runs.contains(OutcomeKind::unfinished))
    return {};
  std::vector<std::string> clauses;
  if (const auto& stop = answer.stop; stop && stop->needs_fault) {  // The error is no surprise.
    clauses.push_back(
        fmt::format("after a fault, the procedure can stop{}{}",
                    stop->step.empty() ? "" : " at step " + oper::quote_label(stop->step),
                    stop->open_slot ? ", with " + format_slots(*stop->open_slot) + " open" : ""));
    if (!stop->open_slot && !answer.runs.empty()) clauses.clear();  // It leaves nothing to do.
  } else if (stop && stop->awaits_fault) {
    clauses.push_back(format_procedure_stop(*stop));
  }
  for (const properties::Violation& each : check.search->tolerated) {
    if (each.detected_by() != properties::kSlotsMoved) continue;
    clauses.push_back(fmt::format(
        "after a fault, the procedure can end with {} unmoved, but no error", format_slots(each)));
  }
  const bool is_rare =
      answer.count_runs() >= kMinRunsForPercentage &&
      !(answer.stop && (answer.stop->awaits_fault || answer.stop->is_in_every_run));
  return {is_rare ? "Rarely" : "Also", join_sentences(clauses)};
}

// A counterexample is valid however little was searched, so a failure needs no such line. That
// changes if it is expected, since the exit status then says that nothing worse was found.
LabelledLine describe_coverage(const CheckResult& check, const ServerText& servers) {
  const CheckAnswer& answer = check.answer;
  if (answer.status == AnalysisStatus::inconclusive)
    return {"Searched", describe_extent(answer.scope)};
  const bool denies_worse = answer.status == AnalysisStatus::passed &&
                            find_expected_outcome(check.question) &&
                            find_expected_outcome(check.question) < OutcomeKind::data_loss;
  if ((answer.find_failure() && !denies_worse) || answer.answer == Answer::found) return {};
  if (answer.answer == Answer::pass) return {"Proof", describe_extent(answer.scope)};
  if (!servers.coverage.empty()) return {"Not proof", servers.coverage};
  const std::string extent = describe_extent(answer.scope);
  return {"Not proof", extent.empty() ? "Only a sample of the runs was tried." : extent};
}

std::string colour_word(const std::string& word) {
  if (word == answer_name(Answer::fail)) return red(word);
  const bool is_clear = word == answer_name(Answer::pass) || word == answer_name(Answer::found) ||
                        word == answer_name(Answer::no_failure_found);
  return is_clear ? green(word) : yellow(word);
}

std::string format_story(const AnswerText& text) {
  const bool has_times =
      std::ranges::any_of(text.story, [](auto& line) { return line.time.has_value(); });
  std::string lines = wrap_text("", text.story_heading), previous;
  for (const auto& [time, sentence] : text.story) {
    const std::string now = time ? format_time(*time) : "";
    lines += wrap_text(has_times ? fmt::format("{:>9}  ", now == previous ? "" : now) : "  - ",
                       sentence);
    previous = now;
  }
  return lines;
}

}  // namespace

AnswerText word_answer(const CheckTarget& target, const CheckAnswer& answer) {
  return word_result(target, answer, {}, answer.doubts);
}

AnswerText word_check(const CheckResult& check, const ServerText& servers) {
  const CheckTarget& target = check.target();
  const CheckAnswer& answer = check.answer;
  std::vector<std::string> doubts = servers.doubts;
  append_range(doubts, answer.doubts);
  AnswerText text = word_result(target, answer,
                                check.estimate ? describe_clear_runs(*check.estimate) : "", doubts);
  const std::vector<std::string> warnings = list_warnings(check, servers);
  for (const std::string& warning : warnings) text.banners.front().text += "\n" + warning;
  text.has_warning = !warnings.empty();
  text.shards = make_shard_table(check);
  std::vector<LabelledLine>& lines = text.lines;
  if (check.estimate) {
    lines.push_back(describe_remaining_runs(*check.estimate, answer));
    lines.push_back({"Clients", describe_clients(check)});
    lines.push_back({"Timed runs", describe_timed_runs(check)});
  }
  lines.push_back(describe_possible_stop(check));
  append_range(lines, servers.lines);
  lines.push_back({"Modified", describe_modified_rules(target)});
  lines.push_back({"Unchecked", describe_unchecked(check)});
  lines.push_back(describe_coverage(check, servers));
  if (!answer.find_failure() || answer.status == AnalysisStatus::inconclusive)
    lines.push_back({"Assumes", join_unusual_assumptions(check.search->assumptions)});
  if (target.scenario) lines.push_back({"Nodes", describe_real_nodes(target.whole())});
  lines.push_back({"Expected", describe_expected_result(check)});
  append_range(lines, list_advice(check));
  std::erase_if(lines, [](const LabelledLine& line) { return line.text.empty(); });
  return text;
}

std::string format_banners(const AnswerText& text) {
  std::string out;
  for (const auto& [word, paragraphs] : text.banners)
    out += format_banner(colour_word(word), paragraphs);
  return out;
}

std::string format_answer_text(const AnswerText& text) {
  std::string out = format_banners(text);
  if (!text.needs.empty()) out += "\n" + format_answer_line("Needs", text.needs);
  if (!text.story.empty()) out += "\n" + format_story(text);
  out += format_run_table(text.table) + "\n";
  if (!text.shards.rows.empty())
    out += wrap_text("", text.shards.heading) + format_table(text.shards.rows, /*indent=*/2) + "\n";
  for (const auto& [label, line] : text.lines) out += format_answer_line(label.c_str(), line);
  return out;
}

std::string describe_expected_result(const CheckResult& check) {
  if (check.question.drops_expect)
    return "nothing: the options change the question, so the file's 'expect' is dropped";
  const CheckAnswer& answer = check.answer;
  const bool expects_outcome = find_expected_outcome(check.question).has_value();
  if (!answer.is_expected || (!answer.find_failure() && !expects_outcome)) return {};
  if (expects_outcome && answer.find_worst_outcome() > find_expected_outcome(check.question) &&
      answer.status == AnalysisStatus::passed)
    return "this result, so the exit status is 0; a known risk counts only in a timed run";
  return answer.status == AnalysisStatus::passed
             ? "this result, so the exit status is 0"
             : "this result, but damage on a binary has exit status 1";
}

std::string describe_contradiction(const CheckResult& check) {
  const run::Departure departure = check.contradiction.value();
  constexpr std::array kDepartures = {"", "more keys or client commands",
                                      "a node that is silent long enough to be suspected",
                                      "a command that times out"};
  if (departure == run::Departure::none && check.server)
    return "Slotlab's search has missed this failure, although it has tried all its runs. Either "
           "the binary differs from the model, or that is a bug in Slotlab.";
  if (departure == run::Departure::none)
    return "Slotlab's search has missed this failure, although it has tried all its runs. That is "
           "a bug in Slotlab; please report it with this scenario.";
  return fmt::format("Slotlab's search has missed this failure. Unlike its runs, that one has {}.",
                     kDepartures.at(static_cast<std::size_t>(departure)));
}

}  // namespace slotlab::cli
