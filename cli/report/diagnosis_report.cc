// The report: the result first, then the findings, the evidence and the assumptions.
#include "cli/report/diagnosis_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/report/colour.h"
#include "cli/report/wrap.h"
#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using repair::Diagnosis;
using repair::Evidence;
using repair::Finding;
using repair::Precondition;

// Describes oper::kStopOnFailure, the error policy of all repair plans.
constexpr const char* kErrorPolicy =
    "stop if a precondition is false or a reply is missing or different. Do not skip or retry the "
    "step: run slotlab diagnose again.";

std::string format_section(const char* label, const std::string& text) {
  return text.empty() ? "" : wrap_text(fmt::format("{:<13}", label), text);
}

std::string format_section_items(const char* label, const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items)
    text += format_section(text.empty() ? label : "", item + ".");
  return text;
}

Timeline substitute_timeline_addresses(const scenario::ImportResult& cluster, Timeline run) {
  const auto replace = [&](auto&... texts) {
    ((texts = repair::substitute_addresses(cluster, texts)), ...);
  };
  for (TimelineEvent& event : run.events) {
    replace(event.label.from, event.label.to, event.label.description);
    for (auto* facts : {&event.gained, &event.lost}) {
      for (sim::Fact& fact : *facts) replace(fact.actor, fact.text);
    }
    for (sim::Note& note : event.notes) replace(note.actor, note.text);
    for (TimelineEvent::Reply& reply : event.replies) replace(reply.caller, reply.text);
  }
  return run;
}

// Formats the steps of a finding's plans for the real cluster, with the placeholders <slot>,
// <keys>, <user> and <password>.
struct StepFormatter {
  const Evidence& evidence;
  const Diagnosis& diagnosis;
  const Finding& finding;

  const std::string& address(const oper::Step& step) const {
    return diagnosis.cluster.addresses.at(step.to.value);
  }

  std::vector<std::string> resolve(std::vector<oper::CommandArg> args) const {
    for (oper::CommandArg& arg : args) {
      if (arg.kind == oper::CommandArg::Kind::slot && finding.slots.size() > 1) arg = "<slot>";
    }
    return diagnosis.binding.resolve(args);
  }

  std::vector<std::string> make_command(const oper::Step& step) const {
    if (step.send) return resolve(step.send->args);
    return resolve(oper::make_migrate_args(*step.move, {"<keys>"}, evidence.migrate_auth));
  }

  // Returns the command whose reply replaces <keys>, if any.
  std::vector<std::string> make_key_query(const oper::Step& step) const {
    return step.move ? resolve(oper::make_getkeys_args(*step.move)) : std::vector<std::string>();
  }

  std::string format(const oper::Step& step) const {
    SIM_ASSERT(step.error_policy == oper::kStopOnFailure);
    const std::vector<std::string> args = make_command(step);
    return fmt::format("On {}: {}", address(step), oper::format_args({args.begin(), args.end()}));
  }
};

// One line per node.
std::string format_preconditions(const std::vector<Precondition>& conditions) {
  std::map<std::string, std::vector<std::string>> by_node;
  for (const Precondition& each : conditions) by_node[each.node].push_back(each.text);
  std::string text;
  for (const auto& [node, facts] : by_node) {
    text += fmt::format("{}{} {}", text.empty() ? "" : "\n", node, fmt::join(facts, ", "));
  }
  return text;
}

std::string format_repair_plan(const StepFormatter& formatter) {
  const Finding& finding = formatter.finding;
  std::string instructions = "run these commands in order, then run slotlab diagnose again.";
  if (finding.atomic_migration) {
    instructions =
        "only if the migration makes no progress, cancel all migrations of these nodes: " +
        instructions;
  } else if (finding.slots.size() > 1) {
    instructions += " Finish all steps for one <slot> before the next: " +
                    repair::format_slot_list(finding.slots, SIZE_MAX);
  }
  std::string text = format_section("Repair:", instructions) +
                     format_section("Valid if:", format_preconditions(finding.conditions.initial));
  for (std::size_t i = 0; i < finding.plan.size(); ++i) {
    const oper::Step& step = finding.plan[i];
    text += fmt::format("{:>3}. {}\n", step.label.value, formatter.format(step));
    text += wrap_text("     Requires: ", format_preconditions(finding.conditions.by_step[i]));
    if (step.move) {
      text += fmt::format("     <keys>:   the reply to {} on that node; repeat until it is empty\n",
                          join_with_spaces(formatter.make_key_query(step)));
    }
    text +=
        fmt::format("     Reply:    {}\n", fmt::join(repair::list_expected_replies(step), " or "));
  }
  return text + format_section("On error:", kErrorPolicy) +
         format_section(
             "Verified:",
             fmt::format("model-checked without replicas and failover: all interleavings with "
                         "one node restart, one dropped reply and an abort at any step ({}).",
                         format_count(finding.verification.states, "state")));
}

std::string format_key_counts(const Evidence& evidence, const Finding& finding) {
  std::vector<std::string> parts;
  for (const auto& [node, count] : finding.keys) {
    parts.push_back(fmt::format("{} on {}", format_number(count), node));
  }
  if (!finding.keys_unknown_at.empty()) {
    parts.push_back(fmt::format("unknown on {} (CLUSTER COUNTKEYSINSLOT)",
                                fmt::join(finding.keys_unknown_at, " and ")));
  }
  if (parts.empty()) return evidence.live ? "none found" : "none in the input";
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string format_finding(const Evidence& evidence, const Diagnosis& diagnosis,
                           const Finding& finding, bool explain) {
  const std::string slots = finding.slots.empty()
                                ? ""
                                : fmt::format("Slot{} {}: ", finding.slots.size() > 1 ? "s" : "",
                                              repair::format_slot_list(finding.slots));
  std::string text = wrap_text("", slots + finding.problem);
  if (!slots.empty() && !finding.atomic_migration)
    text += format_section("Keys:", format_key_counts(evidence, finding));
  text += format_section("Data loss:", finding.data_loss);
  if (!finding.plan.empty()) text += format_repair_plan({evidence, diagnosis, finding});
  text += format_section("Repair:", finding.self_healing
                                        ? "none needed if the nodes can reach each other"
                                        : finding.no_plan_reason);
  text += format_section("Next step:", finding.next_step);
  for (const repair::UnsafeAction& action : finding.unsafe_actions) {
    text += format_section("Unsafe:", action.name + ": " + action.effect);
    if (explain && action.verification.counterexample) {
      text += format_timeline(
          substitute_timeline_addresses(diagnosis.cluster, *action.verification.counterexample));
    }
  }
  return text;
}

std::string format_diagnosis_status(const Evidence& evidence, const Diagnosis& diagnosis) {
  if (diagnosis.status() == Status::passed) {
    if (evidence.live && !diagnosis.health.unchecked.empty()) {
      return fmt::format(
          "{}: every slot has one reachable owner, and no reachable master has an open slot or "
          "orphaned keys. Not checked: failed master {}.",
          green("OK"), fmt::join(diagnosis.health.unchecked, ", "));
    }
    return green("OK") + (evidence.live
                              ? ": every slot has one reachable owner, no slot is open, and no "
                                "master has orphaned keys."
                              : ": in these views every slot has one healthy owner and no slot is "
                                "open. Keys were not checked.");
  }
  if (diagnosis.status() == Status::inconclusive) {
    return yellow("INCONCLUSIVE") + (diagnosis.findings.empty()
                                         ? ": the evidence is incomplete."
                                         : ": the cluster has not converged yet.");
  }
  if (diagnosis.health.cluster_down.empty()) {
    return red("PROBLEM") + ": " + format_count(diagnosis.findings.size(), "finding") + ".";
  }
  return fmt::format("{}: the cluster is down (cluster_state:fail) according to {}.",
                     red("PROBLEM"), fmt::join(diagnosis.health.cluster_down, ", "));
}

// Lists the checks that this kind of input cannot support. Failed queries are reported separately.
std::vector<std::string> list_unchecked(const Evidence& evidence, const repair::Health& health) {
  std::vector<std::string> items = {"keys deleted earlier", "data on replicas"};
  for (const std::string& node : health.unchecked) items.push_back("keys on failed master " + node);
  if (evidence.live) return items;
  items.emplace_back("orphaned keys and reachability (use --from)");
  if (repair::make_job_query(evidence.dialect).empty() && evidence.dialect_guessed) {
    items.emplace_back("atomic slot migrations (use --dialect redis-8 or valkey-9)");
  }
  return items;
}

Json preconditions_to_json(const std::vector<Precondition>& conditions) {
  Json list = Json::array();
  for (const Precondition& each : conditions) {
    list.push_back(
        {{"node", each.node}, {"check", each.check}, {"value", each.value}, {"text", each.text}});
  }
  return list;
}

void add_steps(const StepFormatter& formatter, const oper::Plan& plan,
               const repair::PlanConditions& conditions, Json& json) {
  json["commands"] = Json::array();
  json["steps"] = Json::array();
  for (std::size_t i = 0; i < plan.size(); ++i) {
    const oper::Step& step = plan[i];
    json["commands"].push_back(formatter.format(step));
    json["steps"].push_back({{"node", formatter.address(step)},
                             {"command", formatter.make_command(step)},
                             {"keys_from", formatter.make_key_query(step)},
                             {"preconditions", preconditions_to_json(conditions.by_step[i])},
                             {"expect", repair::list_expected_replies(step)}});
  }
}

Json finding_to_json(const Evidence& evidence, const Diagnosis& diagnosis, const Finding& finding,
                     bool explain) {
  Json json = {{"slots", finding.slots},
               {"problem", finding.problem},
               {"keys", finding.keys},
               {"keys_unknown_at", finding.keys_unknown_at},
               {"data_loss", finding.data_loss},
               {"self_healing", finding.self_healing},
               {"atomic_migration", finding.atomic_migration},
               {"start_first", finding.start_first},
               {"no_plan", finding.no_plan_reason},
               {"next_step", finding.next_step},
               {"preconditions", preconditions_to_json(finding.conditions.initial)}};
  const StepFormatter formatter{evidence, diagnosis, finding};
  add_steps(formatter, finding.plan, finding.conditions, json);
  json["states"] = finding.verification.states;
  json["scenario"] = explain && finding.verification.passed()
                         ? Json(scenario::to_yaml(finding.verification.scenario))
                         : Json();
  json["unsafe_actions"] = Json::array();
  for (const repair::UnsafeAction& action : finding.unsafe_actions) {
    const repair::VerificationResult& verification = action.verification;
    Json entry = {
        {"command", action.name},
        {"effect", action.effect},
        {"certain", verification.certain},
        {"trace", verification.counterexample
                      ? timeline_to_json(substitute_timeline_addresses(
                            diagnosis.cluster, *verification.counterexample))
                      : Json()},
        {"replay", explain ? Json(verification.trace ? sim::format_trace(*verification.trace) : "")
                           : Json()}};
    add_steps(formatter, action.plan, action.conditions, entry);
    json["unsafe_actions"].push_back(std::move(entry));
  }
  return json;
}

}  // namespace

std::string format_diagnosis(const Evidence& evidence, const Diagnosis& diagnosis, bool explain) {
  std::string text = wrap_text("", format_diagnosis_status(evidence, diagnosis));
  const auto plans = std::ranges::count_if(
      diagnosis.findings, [](const Finding& finding) { return !finding.plan.empty(); });
  if (plans > 0) {
    text +=
        "Check that no reshard, rebalance or fix is running: an active migration looks the same.\n"
        "Check preconditions with CLUSTER NODES, CLUSTER COUNTKEYSINSLOT and INFO.\n";
  }
  if (plans > 1)
    text += "Each plan was checked from the current state: run one, then diagnose again.\n";
  for (const Finding& finding : diagnosis.findings) {
    text += "\n" + format_finding(evidence, diagnosis, finding, explain);
  }
  text += "\n" + format_section_items("Unknown:", diagnosis.health.unknown);
  if (diagnosis.findings.empty() && diagnosis.status() != Status::passed) {
    text += format_section(
        "Next step:",
        evidence.live ? "Resolve any error above, then run slotlab diagnose again."
                      : "Collect current CLUSTER NODES and CLUSTER INFO output from every node, "
                        "or run slotlab diagnose --from HOST:PORT.");
  }
  std::string sources = "the views of " + format_count(evidence.dumps.size(), "node");
  if (!evidence.versions.empty())
    sources += fmt::format(" ({})", fmt::join(evidence.versions, ", "));
  if (evidence.live)
    sources += ", the key counts of " + format_count(evidence.keys.size(), "master");
  return text + format_section_items("Warning:", diagnosis.health.warnings) +
         format_section("Evidence:", sources + ".") +
         format_section(
             "Not checked:",
             fmt::format("{}.", fmt::join(list_unchecked(evidence, diagnosis.health), ", "))) +
         format_section_items("Assumptions:", diagnosis.assumptions);
}

Json diagnosis_to_json(const Evidence& evidence, const Diagnosis& diagnosis, bool explain) {
  const Status status = diagnosis.status();
  Json findings = Json::array();
  for (const Finding& finding : diagnosis.findings) {
    findings.push_back(finding_to_json(evidence, diagnosis, finding, explain));
  }
  return {{"format", "slotlab-diagnosis/3"},
          {"status", status == Status::passed   ? "ok"
                     : status == Status::failed ? "problem"
                                                : "inconclusive"},
          {"findings", findings},
          {"on_error", kErrorPolicy},
          {"refusing_clients", diagnosis.health.cluster_down},
          {"missing_nodes", diagnosis.health.missing},
          {"migrations_unknown_at", diagnosis.migrations_unknown_at},
          {"unknown", diagnosis.health.unknown},
          {"warnings", diagnosis.health.warnings},
          {"versions", evidence.versions},
          {"not_checked", list_unchecked(evidence, diagnosis.health)},
          {"assumptions", diagnosis.assumptions}};
}

}  // namespace slotlab::cli
