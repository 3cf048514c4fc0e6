// The report: client impact, then each finding with its cause, data at risk and plan, then what
// was not inspected.
#include "tools/cli/report/diagnosis_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/plan_report.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using repair::Diagnosis;
using repair::Evidence;
using repair::Finding;
using repair::format_names;

// Returns "1 slot (38) is" or "3 slots (1-3) are".
std::string format_slot_subject(const repair::SlotSet& slots) {
  return fmt::format("{} ({}) {}", format_count(slots.count(), "slot"),
                     repair::format_slot_list(repair::list_slots(slots)),
                     slots.count() == 1 ? "is" : "are");
}

// Returns clauses without a final period, the most severe first.
std::vector<std::string> list_client_effects(const Evidence& evidence, const Diagnosis& diagnosis) {
  const repair::Impact& impact = diagnosis.impact;
  std::vector<std::string> effects;
  if (impact.split.any()) {
    effects.push_back("split brain: " + format_slot_subject(impact.split) +
                      " served by two masters that both accept writes, and healing the partition "
                      "deletes one side's writes");
  }
  if (!impact.refusing.empty()) {
    const bool outside = std::ranges::all_of(impact.refusing, [&](const std::string& name) {
      return diagnosis.topology.members.contains(name) && diagnosis.topology.at(name).outside;
    });
    effects.push_back((outside ? "clients get CLUSTERDOWN from "
                               : "the cluster is down (cluster_state:fail) according to ") +
                      format_names(impact.refusing));
  } else if (impact.no_quorum && evidence.infos.empty() && !evidence.live) {
    effects.emplace_back("the cluster is down on the nodes that reach no majority of the masters");
  }
  if (impact.unserved.any()) {
    const bool state_unknown = effects.empty() && evidence.infos.empty() && !evidence.live;
    effects.push_back(format_slot_subject(impact.unserved) + " not served");
    if (state_unknown)
      effects.back() += ", which can take the whole cluster down (cluster-require-full-coverage)";
  } else if (impact.reported_unserved > 0) {
    effects.push_back("no reachable owner is reported for " +
                      format_count(impact.reported_unserved, "slot"));
  }
  if (const repair::SlotSet slots = impact.misrouted & ~impact.unserved & ~impact.split;
      slots.any()) {
    effects.push_back(format_slot_subject(slots) +
                      " inconsistent, so requests can fail or miss keys");
  }
  if (const repair::SlotSet slots = impact.redirected & ~impact.unserved; slots.any()) {
    effects.push_back(format_slot_subject(slots) +
                      " open, so clients get ASK redirections and multi-key commands can fail");
  }
  if (std::ranges::count(diagnosis.findings, repair::FindingKind::hidden_keys, &Finding::kind) >
      0) {
    effects.emplace_back("clients cannot read some keys");
  }
  if (!impact.stale_replicas.empty()) {
    effects.push_back("clients that read from " + format_names(impact.stale_replicas) +
                      " get missing or outdated keys, and a failover can lose data");
  }
  return effects;
}

std::string describe_impact(const Evidence& evidence, const Diagnosis& diagnosis) {
  if (!diagnosis.other_server.empty())
    return "this is probably not a Redis or Valkey cluster: " + diagnosis.other_server + ".";
  const std::vector<std::string> effects = list_client_effects(evidence, diagnosis);
  if (!effects.empty()) return fmt::format("{}.", fmt::join(effects, "; "));
  if (diagnosis.status() == Status::passed) {
    return evidence.live
               ? "all slots are served, none is open, and no reachable master has orphaned keys."
               : "in these views all slots are served and none is open. Keys were not checked.";
  }
  if (!diagnosis.has_problems())
    return "no slot is known to be affected, but the evidence is incomplete.";
  if (diagnosis.status() == Status::inconclusive) return "the cluster has not converged yet.";
  const auto first = diagnosis.findings.front().kind;
  if (first == repair::FindingKind::unjoined_node)
    return "a node is outside the cluster and serves no clients.";
  if (first == repair::FindingKind::separate_clusters)
    return "clients see different data on different nodes.";
  return diagnosis.list_unknown().empty() ? "all slots are served, but the cluster needs attention."
                                          : "the effect on clients is unknown.";
}

std::string format_impact(const Evidence& evidence, const Diagnosis& diagnosis) {
  const Status status = diagnosis.status();
  const std::string result = status == Status::passed   ? green("OK")
                             : status == Status::failed ? red("PROBLEM")
                                                        : yellow("INCONCLUSIVE");
  return wrap_text("", result + ": " + describe_impact(evidence, diagnosis));
}

repair::Names list_uncounted_nodes(const Finding& finding) {
  return finding.status ? finding.status->possible_holders : repair::Names();
}

std::string format_key_counts(const Evidence& evidence, const Finding& finding) {
  std::vector<std::string> parts;
  for (const auto& [node, count] : finding.keys) {
    parts.push_back(fmt::format("{} on {}", format_number(count), node));
  }
  if (const repair::Names nodes = list_uncounted_nodes(finding); !nodes.empty()) {
    parts.push_back(
        fmt::format("unknown on {} (CLUSTER COUNTKEYSINSLOT)", fmt::join(nodes, " and ")));
  }
  if (parts.empty()) return evidence.live ? "none found" : "none in the input";
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string format_finding(const PlanReport& report) {
  const Finding& finding = report.finding;
  std::string cause = finding.problem + ".";
  if (finding.status || finding.migration) {
    cause = fmt::format("Slot{} {}: {}", finding.slots.size() > 1 ? "s" : "",
                        repair::format_slot_list(finding.slots), cause);
  }
  std::string text = format_section(finding.warning ? "Warning:" : "Cause:", cause);
  if (finding.status) text += format_section("Keys:", format_key_counts(report.evidence, finding));
  text += format_section("At risk:", finding.data_at_risk);
  // A plan that discards data is the last resort.
  const std::string plan = format_repair(report);
  const std::string next_step = format_section("Next step:", finding.next_step);
  return text + (finding.discards_data ? next_step + plan : plan + next_step) +
         format_unsafe_actions(report);
}

// Returns how to obtain the missing facts; empty if none are missing.
std::string suggest_more_evidence(const Evidence& evidence, const Diagnosis& diagnosis) {
  if (diagnosis.list_unknown().empty()) return "";
  if (!diagnosis.other_server.empty()) return "Use the tools of that server.";
  const auto is_denied = [](const std::string& text) { return text.find("NOPERM") != text.npos; };
  if (evidence.live && std::ranges::any_of(diagnosis.unknown, is_denied)) {
    return "Permit the refused commands (ACL rules in docs/reference/diagnose.md), then run "
           "slotlab "
           "diagnose again.";
  }
  if (evidence.live) {
    return diagnosis.missing.empty()
               ? "Resolve what is unknown, then run slotlab diagnose again."
               : "The cluster does not flag these masters, so check the access from this host. Use "
                 "--map for port-forwards. Then run slotlab diagnose again.";
  }
  std::string text =
      "Run slotlab diagnose --from HOST:PORT, or add the current CLUSTER NODES and CLUSTER INFO "
      "output of ";
  text += diagnosis.missing.empty() ? "every node" : format_names(diagnosis.missing);
  if (!diagnosis.migrations_unknown_at.empty()) {
    text += ", and each master's " + join_with_spaces(repair::make_job_query(evidence.dialect));
  }
  return text + ".";
}

// Lists the checks that this kind of input cannot support. Failed queries are reported separately.
std::vector<std::string> list_unchecked(const Evidence& evidence, const Diagnosis& diagnosis) {
  std::vector<std::string> items = {"keys deleted earlier",
                                    evidence.live ? "values on replicas" : "data on replicas"};
  for (const auto& [name, member] : diagnosis.topology.members) {
    if (member.is_owner() && member.facts.good_replicas > 0u && !member.facts.required_replicas)
      items.push_back("min-replicas-to-write on " + name);
    if (!member.is_down()) continue;
    if (member.is_retired() && !member.line.replica)
      items.push_back("keys on failed master " + name);
    if (!member.is_owner() && !member.facts.failure.empty())
      items.push_back(fmt::format("{} ({})", name, member.facts.failure));
  }
  if (evidence.live) return items;
  items.emplace_back("orphaned keys and reachability (use --from)");
  if (repair::make_job_query(evidence.dialect).empty() && evidence.dialect_guessed) {
    items.emplace_back("atomic slot migrations (use --dialect redis-8 or valkey-9)");
  }
  return items;
}

std::string describe_evidence(const Evidence& evidence, const Diagnosis& diagnosis) {
  std::string text = evidence.views.empty()
                         ? "no node table"
                         : fmt::format("{} of {}", format_count(evidence.views.size(), "view"),
                                       format_count(diagnosis.topology.members.size(), "node"));
  if (!evidence.versions.empty()) text += fmt::format(" ({})", format_names(evidence.versions));
  std::size_t counted = 0;
  for (const auto& [id, facts] : evidence.nodes) counted += facts.keys.complete ? 1 : 0;
  if (evidence.live) text += ", the key counts of " + format_count(counted, "master");
  return text + ".";
}

Json finding_to_json(const Finding& finding) {
  return {{"kind", repair::finding_kind_name(finding.kind)},
          {"slots", finding.slots},
          {"nodes", finding.nodes},
          {"problem", finding.problem},
          {"keys", finding.keys},
          {"keys_unknown_at", list_uncounted_nodes(finding)},
          {"data_at_risk", finding.data_at_risk},
          {"self_healing", finding.self_healing},
          {"heals", finding.self_healing},  // the former name, which scripts still read
          {"start_first", finding.start_first},
          {"next_step", finding.next_step}};
}

}  // namespace

std::string format_diagnosis(const Evidence& evidence, const Diagnosis& diagnosis,
                             const repair::RepairPlans& plans, bool explain) {
  std::string text = format_impact(evidence, diagnosis);
  const auto plans_slot = [](const repair::Repair& each) {
    return each.has_plan() && each.is_per_slot();
  };
  if (std::ranges::any_of(plans.repairs, plans_slot)) {
    text +=
        "Check that no reshard, rebalance or fix is running: an active migration looks the same.\n";
  }
  for (std::size_t i = 0; i < diagnosis.findings.size(); ++i) {
    text += "\n" + format_finding({evidence, diagnosis.topology, diagnosis.findings[i],
                                   plans.repairs[i], explain});
  }
  text += "\n" + format_section_items("Unknown:", diagnosis.list_unknown());
  text += format_section("To see more:", suggest_more_evidence(evidence, diagnosis));
  text += format_section("Evidence:", describe_evidence(evidence, diagnosis));
  std::vector<std::string> assumptions;
  for (const scenario::Assumption& each : plans.assumptions) assumptions.push_back(each.text);
  return text +
         format_section("Not checked:",
                        fmt::format("{}.", fmt::join(list_unchecked(evidence, diagnosis), ", "))) +
         format_section_items("Assumptions:", assumptions);
}

Report summarize_diagnosis(const Evidence& evidence, const Diagnosis& diagnosis,
                           const repair::RepairPlans& plans, bool explain) {
  Report report{.format = "slotlab-diagnosis/5",
                .status = diagnosis.status(),
                .unchecked = diagnosis.list_unknown(),
                .assumptions = plans.assumptions};
  for (const std::string& item : list_unchecked(evidence, diagnosis))
    report.unchecked.push_back(item);
  Json warnings = Json::array();
  for (std::size_t i = 0; i < diagnosis.findings.size(); ++i) {
    const Finding& finding = diagnosis.findings[i];
    ReportedFinding reported{.property = std::string(repair::finding_kind_name(finding.kind)),
                             .outcome = finding.problem,
                             .details = finding_to_json(finding)};
    add_repair_json({evidence, diagnosis.topology, finding, plans.repairs[i], explain},
                    reported.details);
    if (finding.warning) {
      warnings.push_back(reported_finding_to_json(reported));
    } else {
      report.findings.push_back(std::move(reported));
    }
  }
  report.details = {{"impact", describe_impact(evidence, diagnosis)},
                    {"unserved_slots", std::max<std::uint64_t>(diagnosis.impact.unserved.count(),
                                                               diagnosis.impact.reported_unserved)},
                    {"refusing_clients", diagnosis.impact.refusing},
                    {"warnings", warnings},
                    {"missing_nodes", diagnosis.missing},
                    {"migrations_unknown_at", diagnosis.migrations_unknown_at},
                    {"unknown", diagnosis.list_unknown()},
                    {"next_step", suggest_more_evidence(evidence, diagnosis)},
                    {"versions", evidence.versions}};
  return report;
}

}  // namespace slotlab::cli
