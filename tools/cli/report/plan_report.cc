// Shows a repair plan as numbered actions, such as "1. On B: CLUSTER SETSLOT 7 STABLE", followed by
// its verification and the risks that remain. The verification is two searches of the model
// checker: one without faults, and one with a crash. An unsafe action is a command that an operator
// might try instead, and that does damage in the model. The JSON form has the same parts.
#include "tools/cli/report/plan_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/plan/steps.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using repair::PlanViolation;
using repair::VerificationResult;

// An action of a plan, with the placeholders <slot>, <keys>, <db>, <user> and <password>.
struct ActionText {
  std::string node;
  std::vector<std::string> command;
  std::vector<std::string> keys_from;  // the command whose reply replaces <keys>, if any
  std::vector<std::string> checks;     // one clause for each check that precedes it
  std::string note;

  void add_note(const std::string& sentence) { note += (note.empty() ? "" : " ") + sentence; }
  std::string format() const {
    return fmt::format("On {}: {}", node, oper::format_args({command.begin(), command.end()}));
  }
};

// Whether the commands show <slot> instead of a number. A plan that locates keys tries every slot.
bool repeats_for_slots(const PlanReport& report) {
  return report.finding.slots.size() > 1 || report.repair.kind == repair::RepairKind::locate_keys;
}

std::string describe_check(const oper::Step& step) {
  std::vector<std::string> facts;
  for (const oper::Condition& condition : step.expect) {
    std::string fact = repair::describe_condition(step, condition);
    if (facts.empty() || facts.back() != fact) facts.push_back(std::move(fact));
  }
  return fmt::format("{} {}{}", step.to.value, fmt::join(facts, ", "),
                     step.each_database ? " in any database" : "");
}

std::string describe_move(const oper::Step& step, const std::vector<std::string>& keys_from) {
  const bool keeps_source = step.move->duplicates == oper::OnDuplicate::keep_source;
  return fmt::format(
      "Repeat{} until {} returns no <keys>. If a key exists on both nodes, save and delete the "
      "copy on {}.",
      step.each_database ? " in each database" : "", join_with_spaces(keys_from),
      keeps_source ? step.move->to.value : step.move->from.value);
}

// Fills in the node, the command and the note from a step that changes something.
void complete_action(const PlanReport& report, const oper::Step& step, ActionText& action) {
  const auto resolve = [&](std::vector<oper::CommandArg> args) {
    for (oper::CommandArg& arg : args) {
      if (arg.kind == oper::CommandArg::Kind::slot && repeats_for_slots(report)) arg = "<slot>";
    }
    return repair::bind_plan(report.topology, {step}).resolve(args);  // names to IDs and addresses
  };
  action.node = step.to.value;
  if (step.move) {  // the step migrates keys; any other sends one command
    auto args = oper::make_migrate_args(*step.move, {"<keys>"}, report.evidence.migrate_auth);
    if (step.each_database) args[3] = "<db>";  // MIGRATE host port key db
    action.command = resolve(args);
    action.keys_from = resolve(oper::make_getkeys_args(*step.move));
    action.add_note(describe_move(step, action.keys_from));
  } else {
    action.command = resolve(step.send->args);
  }
  if (!step.only_if) return;
  // A step can depend on one of two earlier replies: CLUSTER NODES must show that the slot is still
  // open, or COUNTKEYSINSLOT that it has keys.
  const bool needs_open_slot = step.only_if->condition.tests_view();
  action.add_note(needs_open_slot ? "Skip if it has closed the slot."
                                  : "Only if the count is not 0.");
}

// Returns one action per step that changes something. A step that only checks belongs to the next
// action; checks after the last action are not shown.
std::vector<ActionText> list_actions(const PlanReport& report, const oper::Plan& plan) {
  std::vector<ActionText> actions;
  ActionText next;
  for (const oper::Step& step : plan) {
    if (repair::is_check(step)) {
      next.checks.push_back(describe_check(step));
      if (step.until)
        next.add_note("First wait until it " + repair::describe_condition(step, *step.until) + ".");
    } else {
      complete_action(report, step, next);
      actions.push_back(std::exchange(next, {}));
    }
  }
  return actions;
}

std::string describe_search(const VerificationResult& result) {
  const auto& delays = result.scenario.max_delays;  // deviations from the default schedule
  std::string scope = "all interleavings";
  if (delays) scope = (*delays == 0 ? "" : "up to ") + format_count(*delays, "delay");
  const auto transient =
      std::ranges::count(result.violations, sim::Severity::transient, &PlanViolation::severity);
  const bool only_transient = transient > 0 && transient == std::ssize(result.violations);
  const char* meaning = only_transient ? ", but only transiently" : "";
  if (result.verdict == sim::Verdict::bounded) meaning = ", no violation found";
  return fmt::format("{}{} ({}, {})", verdict_name(result.verdict), meaning, scope,
                     format_count(result.states, "state"));
}

std::string describe_verification(const repair::Repair& repair) {
  const VerificationResult& fault_free = repair.verification->fault_free;
  const std::size_t masters = fault_free.scenario.master_names().size();
  const std::size_t replicas = fault_free.scenario.nodes.size() - masters;
  std::string text =
      fmt::format("on a model of {} and {}, with a stop at any step.\nWithout a further fault: {}.",
                  format_count(masters, "master"), format_count(replicas, "replica"),
                  describe_search(fault_free));
  if (const auto& crash = repair.verification->with_crash) {
    text += fmt::format("\nWith one crash{} and restart: {}.", replicas > 0 ? ", failover" : "",
                        describe_search(*crash));
    if (crash->verdict == sim::Verdict::violated) {
      text += "\nThat does not block the plan: such a crash also endangers the unrepaired slots.";
    }
  }
  return text;
}

std::vector<const VerificationResult*> list_searches(const repair::Repair& repair) {
  if (!repair.verification) return {};
  if (!repair.verification->with_crash) return {&repair.verification->fault_free};
  return {&repair.verification->fault_free, &*repair.verification->with_crash};
}

std::string describe_crash_risk(const VerificationResult& with_crash) {
  if (with_crash.verdict == sim::Verdict::inconclusive)
    return "the effect of a crash during the repair is unknown: that search was inconclusive";
  const char* excuse = with_crash.scenario.servers.persist_keys
                           ? " (asynchronous replication)"
                           : " (no append-only file, or asynchronous replication)";
  std::vector<std::string> effects;
  for (const PlanViolation& violation : with_crash.violations) {
    if (violation.severity == sim::Severity::transient) continue;
    effects.push_back(repair::describe_violation(violation) +
                      (violation.severity == sim::Severity::documented ? excuse : ""));
  }
  if (effects.empty()) return "";
  return fmt::format("a crash before the cluster has converged {}. No candidate plan does better",
                     fmt::join(effects, ", "));
}

std::vector<std::string> list_risks(const PlanReport& report) {
  const repair::Repair& repair = report.repair;
  if (!repair.has_plan()) return {};
  std::vector<std::string> risks;
  if (std::string risk = describe_crash_risk(*repair.verification->with_crash); !risk.empty())
    risks.push_back(std::move(risk));
  // A client's DEL has missed any copy that it could not reach, and the plan moves that to the
  // owner.
  const repair::SlotStatus& status = report.finding.status;
  const bool has_orphans = status.has_keys_outside_owner() && !status.can_clients_reach_all_keys();
  if (repair.kind == repair::RepairKind::close_slot && has_orphans)
    risks.emplace_back("keys that clients have deleted reappear if an orphaned copy exists");
  const bool limits_delays = repair.verification->fault_free.scenario.max_delays ||
                             repair.verification->with_crash->scenario.max_delays;
  if (limits_delays) risks.emplace_back("schedules with more delays or faults were not searched");
  return risks;
}

std::string format_counterexamples(const PlanReport& report) {
  std::string text;
  for (const VerificationResult* search : list_searches(report.repair)) {
    for (const PlanViolation& violation : search->violations) {
      if (!report.explain || !violation.counterexample) continue;
      text += fmt::format("Counterexample for {}:\n", violation.property) +
              format_timeline(*violation.counterexample);
    }
  }
  return text;
}

std::string format_actions(const PlanReport& report) {
  std::string text;
  std::size_t number = 0;
  for (const ActionText& action : list_actions(report, report.repair.chosen.plan)) {
    text += fmt::format("{:>3}. {}\n", ++number, action.format());
    if (!action.note.empty()) text += wrap_text("     ", action.note);
    if (!report.explain || action.checks.empty()) continue;
    text += wrap_text("     Requires: ", join(action.checks, "\n"));
  }
  return text;
}

void add_steps(const PlanReport& report, const oper::Plan& plan, Json& json) {
  const std::vector<ActionText> actions = list_actions(report, plan);
  json["commands"] = map_to_vector(actions, &ActionText::format);
  json["steps"] = Json::array();
  for (const ActionText& action : actions) {
    json["steps"].push_back({{"node", action.node},
                             {"command", action.command},
                             {"keys_from", action.keys_from},
                             {"checks", action.checks},
                             {"note", action.note}});
  }
}

Json search_to_json(const VerificationResult& result, bool explain) {
  Json violations = Json::array();
  for (const PlanViolation& each : result.violations) {
    violations.push_back(
        {{"property", each.property}, {"severity", severity_or_null(each.severity)}});
  }
  const scenario::Scenario& setup = result.scenario;
  return {{"verdict", verdict_name(result.verdict)},
          {"crashes", setup.faults.size()},
          {"max_delays", value_or_null(setup.max_delays)},
          {"nodes", setup.node_names()},
          {"states", result.states},
          {"violations", violations},
          {"scenario", explain && result.error.empty() ? Json(scenario::to_yaml(setup)) : Json()}};
}

Json unsafe_action_to_json(const PlanReport& report, const repair::UnsafeAction& action) {
  const PlanViolation& violation = action.violation;
  Json replay;  // null without --explain
  if (report.explain) replay = violation.trace ? sim::format_trace(*violation.trace) : "";
  Json json = {
      {"command", action.name},
      {"effect", repair::describe_violation(violation)},
      {"certain", violation.certain},
      {"trace", violation.counterexample ? timeline_to_json(*violation.counterexample) : Json()},
      {"replay", replay}};
  add_steps(report, action.plan, json);
  return json;
}

}  // namespace

std::string format_section(const char* label, const std::string& text) {
  return text.empty() ? "" : wrap_text(fmt::format("{:<13}", label), text);
}

std::string format_section_items(const char* label, const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items)
    text += format_section(text.empty() ? label : "", item + ".");
  return text;
}

std::string format_repair(const PlanReport& report) {
  const repair::Repair& repair = report.repair;
  if (!repair.has_plan()) {
    if (repair.no_plan_reason.empty()) return "";
    return format_section("Plan:", "none: " + repair.no_plan_reason + ".") +
           format_counterexamples(report);
  }
  std::string summary = repair.chosen.summary;
  summary += repeats_for_slots(report) ? ", one <slot> at a time." : ".";
  if (repair.chosen.partial) summary += " A further plan follows.";
  const std::string text = format_section("Plan:", summary) + format_actions(report);
  return text + format_section("Verified:", describe_verification(repair)) +
         format_section_items("Risk:", list_risks(report)) + format_counterexamples(report);
}

std::string format_unsafe_actions(const PlanReport& report) {
  std::string text;
  for (const repair::UnsafeAction& action : report.repair.unsafe_actions) {
    text += format_section("Unsafe:",
                           action.name + ": " + repair::describe_violation(action.violation));
    if (report.explain && action.violation.counterexample)
      text += format_timeline(*action.violation.counterexample);
  }
  return text;
}

void add_repair_json(const PlanReport& report, Json& json) {
  const repair::Repair& repair = report.repair;
  json["plan"] = repair.chosen.summary;
  json["no_plan"] = repair.no_plan_reason;
  json["risks"] = list_risks(report);
  add_steps(report, repair.chosen.plan, json);
  const auto to_json = [&](const auto* search) { return search_to_json(*search, report.explain); };
  json["verification"] = map_to_vector(list_searches(repair), to_json);
  json["unsafe_actions"] = map_to_vector(
      repair.unsafe_actions, [&](const auto& each) { return unsafe_action_to_json(report, each); });
}

}  // namespace slotlab::cli
