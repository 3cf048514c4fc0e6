// The report: the result first, then the findings, the evidence and the assumptions.
#include "cli/report/diagnosis_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/report/colour.h"
#include "sim/base/quantities.h"
#include "cli/report/wrap.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using Status = Diagnosis::Status;

std::string labelled(const char* label, const std::string& text) {
  return text.empty() ? "" : wrapped(fmt::format("{:<13}", label), text);
}

std::string labelled_list(const char* label, const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += labelled(text.empty() ? label : "", item + ".");
  return text;
}

Timeline addressed(const scenario::Imported& cluster, Timeline run) {
  const auto replace = [&](auto&... texts) { ((texts = with_addresses(cluster, texts)), ...); };
  for (TimelineEvent& event : run.events) {
    replace(event.sentence.from, event.sentence.to, event.sentence.what);
    for (auto* facts : {&event.gained, &event.lost}) {
      for (sim::Fact& fact : *facts) replace(fact.who, fact.text);
    }
    for (std::string& note : event.notes) replace(note);
    for (TimelineEvent::Reply& reply : event.replies) replace(reply.who, reply.what);
  }
  return run;
}

std::string command_text(const PlanStep& step) {
  std::vector<std::string> args = step.command;
  std::ranges::replace(args, std::string(), std::string("\"\""));
  return fmt::format("On {}: {}", step.node, joined(args));
}

// One line per node.
std::string conditions_text(const std::vector<Precondition>& conditions) {
  std::map<std::string, std::vector<std::string>> by_node;
  for (const Precondition& each : conditions) by_node[each.node].push_back(each.text);
  std::string text;
  for (const auto& [node, facts] : by_node) {
    text += fmt::format("{}{} {}", text.empty() ? "" : "\n", node, fmt::join(facts, ", "));
  }
  return text;
}

std::string plan_text(const Finding& finding) {
  std::string how = "run these commands in order, then run slotlab diagnose again.";
  if (finding.by_servers) {
    how = "only if the migration makes no progress, cancel all migrations of these nodes: " + how;
  } else if (finding.slots.size() > 1) {
    how +=
        " Finish all steps for one <slot> before the next: " + slots_text(finding.slots, SIZE_MAX);
  }
  std::string text =
      labelled("Repair:", how) + labelled("Valid if:", conditions_text(finding.plan.preconditions));
  int number = 0;
  for (const PlanStep& step : finding.plan.steps) {
    text += fmt::format("{:>3}. {}\n", ++number, command_text(step));
    text += wrapped("     Requires: ", conditions_text(step.preconditions));
    if (!step.keys_from.empty()) {
      text += fmt::format("     <keys>:   the reply to {} on that node; repeat until it is empty\n",
                          joined(step.keys_from));
    }
    text += fmt::format("     Reply:    {}\n", fmt::join(step.expect, " or "));
  }
  return text + labelled("On error:", kErrorPolicy) +
         labelled("Verified:",
                  fmt::format("model-checked without replicas and failover: all interleavings with "
                              "one node restart, one dropped reply and an abort at any step ({}).",
                              counted(finding.trial.states, "state")));
}

std::string keys_text(const Evidence& evidence, const Finding& finding) {
  std::vector<std::string> parts;
  for (const auto& [node, count] : finding.keys) {
    parts.push_back(fmt::format("{} on {}", grouped(count), node));
  }
  if (!finding.ask_keys.empty()) {
    parts.push_back(fmt::format("unknown on {} (CLUSTER COUNTKEYSINSLOT)",
                                fmt::join(finding.ask_keys, " and ")));
  }
  if (parts.empty()) return evidence.live ? "none found" : "none in the input";
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string finding_text(const Evidence& evidence, const Diagnosis& diagnosis,
                         const Finding& finding, bool why) {
  const std::string slots = finding.slots.empty()
                                ? ""
                                : fmt::format("Slot{} {}: ", finding.slots.size() > 1 ? "s" : "",
                                              slots_text(finding.slots));
  std::string text = wrapped("", slots + finding.wrong);
  if (!slots.empty() && !finding.by_servers)
    text += labelled("Keys:", keys_text(evidence, finding));
  text += labelled("Data loss:", finding.data_loss);
  if (!finding.plan.steps.empty()) text += plan_text(finding);
  text += labelled(
      "Repair:", finding.heals ? "none needed if the nodes can reach each other" : finding.no_plan);
  text += labelled("Next step:", finding.next_step);
  for (const UnsafeAction& action : finding.harm) {
    text += labelled("Unsafe:", action.name + ": " + action.effect);
    if (why && action.trial.run) {
      text += timeline_text(addressed(diagnosis.cluster, *action.trial.run));
    }
  }
  return text;
}

std::string result_text(const Evidence& evidence, const Diagnosis& diagnosis) {
  if (diagnosis.status() == Status::ok) {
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
  if (diagnosis.health.refusing.empty()) {
    return red("PROBLEM") + ": " + counted(diagnosis.findings.size(), "finding") + ".";
  }
  return fmt::format("{}: the cluster is down (cluster_state:fail) according to {}.",
                     red("PROBLEM"), fmt::join(diagnosis.health.refusing, ", "));
}

// Lists the checks that this kind of input cannot support. Failed queries are reported separately.
std::vector<std::string> not_checked(const Evidence& evidence, const Health& health) {
  std::vector<std::string> items = {"keys deleted earlier", "data on replicas"};
  for (const std::string& node : health.unchecked) items.push_back("keys on failed master " + node);
  if (evidence.live) return items;
  items.emplace_back("orphaned keys and reachability (use --from)");
  if (question_for_jobs(evidence.dialect).empty() && evidence.dialect_guessed) {
    items.emplace_back("atomic slot migrations (use --dialect redis-8 or valkey-9)");
  }
  return items;
}

Json conditions_json(const std::vector<Precondition>& conditions) {
  Json list = Json::array();
  for (const Precondition& each : conditions) {
    list.push_back(
        {{"node", each.node}, {"check", each.check}, {"value", each.value}, {"text", each.text}});
  }
  return list;
}

void add_steps(const RepairPlan& plan, Json& json) {
  json["commands"] = Json::array();
  json["steps"] = Json::array();
  for (const PlanStep& step : plan.steps) {
    json["commands"].push_back(command_text(step));
    json["steps"].push_back({{"node", step.node},
                             {"command", step.command},
                             {"keys_from", step.keys_from},
                             {"preconditions", conditions_json(step.preconditions)},
                             {"expect", step.expect}});
  }
}

Json finding_json(const Diagnosis& diagnosis, const Finding& finding, bool why) {
  Json json = {{"slots", finding.slots},
               {"problem", finding.wrong},
               {"keys", finding.keys},
               {"keys_unknown_at", finding.ask_keys},
               {"data_loss", finding.data_loss},
               {"self_healing", finding.heals},
               {"atomic_migration", finding.by_servers},
               {"start_first", finding.start_first},
               {"no_plan", finding.no_plan},
               {"next_step", finding.next_step},
               {"preconditions", conditions_json(finding.plan.preconditions)}};
  add_steps(finding.plan, json);
  json["states"] = finding.trial.states;
  json["scenario"] = why && finding.trial.well() ? Json(finding.trial.scenario) : Json();
  json["unsafe_actions"] = Json::array();
  for (const UnsafeAction& action : finding.harm) {
    const Tryout& trial = action.trial;
    Json harm = {
        {"command", action.name},
        {"effect", action.effect},
        {"certain", trial.certain},
        {"trace", trial.run ? timeline_json(addressed(diagnosis.cluster, *trial.run)) : Json()},
        {"replay", why ? Json(trial.trace) : Json()}};
    add_steps(action.plan, harm);
    json["unsafe_actions"].push_back(std::move(harm));
  }
  return json;
}

}  // namespace

std::string diagnosis_text(const Evidence& evidence, const Diagnosis& diagnosis, bool why) {
  std::string text = wrapped("", result_text(evidence, diagnosis));
  const auto plans = std::ranges::count_if(
      diagnosis.findings, [](const Finding& finding) { return !finding.plan.steps.empty(); });
  if (plans > 0) {
    text +=
        "Check that no reshard, rebalance or fix is running: an active migration looks the same.\n"
        "Check preconditions with CLUSTER NODES, CLUSTER COUNTKEYSINSLOT and INFO.\n";
  }
  if (plans > 1)
    text += "Each plan was checked from the current state: run one, then diagnose again.\n";
  for (const Finding& finding : diagnosis.findings) {
    text += "\n" + finding_text(evidence, diagnosis, finding, why);
  }
  text += "\n" + labelled_list("Unknown:", diagnosis.health.unknown);
  if (diagnosis.findings.empty() && diagnosis.status() != Status::ok) {
    text += labelled("Next step:",
                     evidence.live
                         ? "Resolve any error above, then run slotlab diagnose again."
                         : "Collect current CLUSTER NODES and CLUSTER INFO output from every node, "
                           "or run slotlab diagnose --from HOST:PORT.");
  }
  std::string read = "the views of " + counted(evidence.texts.size(), "node");
  if (!evidence.versions.empty()) read += fmt::format(" ({})", fmt::join(evidence.versions, ", "));
  if (evidence.live) read += ", the key counts of " + counted(evidence.keys.size(), "master");
  return text + labelled_list("Warning:", diagnosis.health.warnings) +
         labelled("Evidence:", read + ".") +
         labelled("Not checked:",
                  fmt::format("{}.", fmt::join(not_checked(evidence, diagnosis.health), ", "))) +
         labelled_list("Assumptions:", diagnosis.assumptions);
}

Json diagnosis_json(const Evidence& evidence, const Diagnosis& diagnosis, bool why) {
  const Status status = diagnosis.status();
  Json findings = Json::array();
  for (const Finding& finding : diagnosis.findings) {
    findings.push_back(finding_json(diagnosis, finding, why));
  }
  return {{"format", "slotlab-diagnosis/3"},
          {"status", status == Status::ok        ? "ok"
                     : status == Status::problem ? "problem"
                                                 : "inconclusive"},
          {"findings", findings},
          {"on_error", kErrorPolicy},
          {"refusing_clients", diagnosis.health.refusing},
          {"missing_nodes", diagnosis.health.missing},
          {"migrations_unknown_at", diagnosis.ask_jobs},
          {"unknown", diagnosis.health.unknown},
          {"warnings", diagnosis.health.warnings},
          {"versions", evidence.versions},
          {"not_checked", not_checked(evidence, diagnosis.health)},
          {"assumptions", diagnosis.assumptions}};
}

}  // namespace slotlab::cli
