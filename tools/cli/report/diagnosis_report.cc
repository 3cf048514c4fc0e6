// The report lists the effect on clients, each finding with its keys and its plan, the unhealthy
// nodes, and then what was not inspected. Evidence is `live` if it is from nodes, not from files.
#include "tools/cli/report/diagnosis_report.h"

#include <fmt/ranges.h>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/plan_report.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using repair::Assessment;
using repair::Diagnosis;
using repair::Evidence;
using repair::Finding;
using repair::FindingKind;
using repair::format_names;
using repair::UnmetCondition;

// Returns "1 slot (38) is" or "3 slots (1-3) are".
std::string format_slot_subject(const repair::SlotSet& slots) {
  return fmt::format("{} ({}) {}", format_count(slots.count(), "slot"),
                     repair::format_slot_list(repair::list_slots(slots)),
                     slots.count() == 1 ? "is" : "are");
}

// Returns clauses without a final period, the most severe first.
std::vector<std::string> list_client_effects(const Diagnosis& diagnosis) {
  const repair::Impact& impact = diagnosis.impact;
  std::vector<std::string> effects;
  if (!impact.refusing.empty()) {
    effects.push_back("the cluster is down (cluster_state:fail) according to " +
                      format_names(impact.refusing));
  }
  const auto add = [&](const repair::SlotSet& slots, const char* effect) {
    if (slots.any()) effects.push_back(format_slot_subject(slots) + effect);
  };
  add(diagnosis.topology.unowned, " without an owner");
  add(impact.owner_down, " owned by a master that is flagged as failing");
  add(impact.misrouted & ~impact.owner_down, " inconsistent, so requests can fail or miss keys");
  add(impact.redirected & ~impact.owner_down,
      " open, so clients get ASK redirections and multi-key commands can fail");
  if (diagnosis.has_finding(FindingKind::hidden_keys))
    effects.emplace_back("clients cannot read some keys");
  if (diagnosis.has_finding(FindingKind::atomic_migration))
    effects.emplace_back("an atomic slot migration has not finished");
  return effects;
}

std::string describe_impact(const Evidence& evidence, const Diagnosis& diagnosis) {
  if (diagnosis.status() == Status::passed) {
    return evidence.live ? "all slots are served, and no master has an open slot or orphaned keys."
                         : "in these views all slots are served, and none is open on a master. "
                           "Keys were not checked.";
  }
  const std::vector<UnmetCondition>& unhealthy = diagnosis.unhealthy;
  if (!unhealthy.empty() && unhealthy.front().condition == repair::Condition::no_split_brain) {
    return "split brain: " + unhealthy.front().fact +
           ". When they connect, one of them deletes its keys of these slots.";
  }
  const std::vector<std::string> effects = list_client_effects(diagnosis);
  if (!effects.empty()) return fmt::format("{}.", fmt::join(effects, "; "));
  if (!unhealthy.empty()) return unhealthy.front().fact + ".";
  return "the evidence is incomplete: " + diagnosis.unknown.front() + ".";
}

std::string format_diagnosis_status(Status status) {
  if (status == Status::passed) return green("OK");
  return status == Status::failed ? red("PROBLEM") : yellow("INCONCLUSIVE");
}

// Returns the masters of the finding whose keys could not all be counted.
repair::Names list_uncounted_nodes(const repair::Topology& topology, const Finding& finding) {
  repair::Names nodes = finding.nodes;
  std::erase_if(nodes, [&](const std::string& name) {
    const auto& member = topology.at(name);  // `line` is its line of CLUSTER NODES.
    return member.facts.keys.complete || member.line.replica;
  });
  return nodes;
}

std::string format_key_counts(const repair::Topology& topology, const Finding& finding) {
  std::vector<std::string> parts;
  for (const auto& [node, count] : finding.keys)
    parts.push_back(fmt::format("{} on {}", format_number(count), node));
  if (const repair::Names nodes = list_uncounted_nodes(topology, finding); !nodes.empty())
    parts.push_back("unknown on " + format_names(nodes));
  return parts.empty() ? "none found" : join(parts, ", ");
}

std::string describe_data_at_risk(const Finding& finding) {
  constexpr const char* kOrphans =
      "clients cannot read the orphaned keys, and a restart can delete them";
  const repair::SlotStatus& status = finding.status;
  if (finding.kind == FindingKind::hidden_keys) return kOrphans;
  if (finding.kind == FindingKind::atomic_migration) return "";
  if (status.claimants.size() > 1)
    return "the keys on the claimant with the lower epoch, which deletes them when it loses";
  if (status.is_open()) {
    return "keys that are not on the final owner, if the slot is closed before they are migrated. "
           "Do not run redis-cli --cluster fix: it can delete keys";
  }
  if (status.claimants.empty())
    return "the slot's keys, if it is assigned to a node that does not have them";
  return status.has_keys_outside_owner() ? kOrphans : "";
}

std::string format_finding(const PlanReport& report) {
  const Finding& finding = report.finding;
  std::string cause = finding.problem + ".";
  if (!finding.slots.empty()) {
    cause = fmt::format("Slot{} {}: {}", finding.slots.size() > 1 ? "s" : "",
                        repair::format_slot_list(finding.slots), cause);
  }
  std::string text = format_section("Cause:", cause);
  if (finding.kind == FindingKind::slot_state && report.evidence.live)
    text += format_section("Keys:", format_key_counts(report.topology, finding));
  return text + format_section("At risk:", describe_data_at_risk(finding)) + format_repair(report) +
         format_unsafe_actions(report);
}

// Returns why there is no plan: the first instance of each unmet condition.
std::vector<std::string> list_refusals(const Assessment& assessment) {
  if (assessment.diagnosis.findings.empty()) return {};
  std::vector<std::string> refusals;
  std::set<repair::Condition> seen;
  for (const UnmetCondition& unmet : assessment.plans.unmet) {
    if (seen.insert(unmet.condition).second) refusals.push_back(describe_unmet_condition(unmet));
  }
  return refusals;
}

std::string suggest_next_step(const Assessment& assessment) {
  const auto& [evidence, diagnosis, plans] = assessment;
  if (diagnosis.status() == Status::passed) return "";
  if (!evidence.live) return "Run slotlab diagnose --from HOST:PORT, which queries every node.";
  if (plans.next) {  // Some finding has a plan that can be executed.
    return "Run slotlab repair with the same options. It shows its plan and asks before it changes "
           "anything.";
  }
  if (contains(diagnosis.unhealthy, repair::Condition::replies, &UnmetCondition::condition)) {
    return "Check the access from this host: use --map for port-forwards, and see "
           "docs/reference/diagnose.md for the ACL rules.";
  }
  if (!plans.is_obstacle_temporary()) return "";
  return "Wait for one node timeout, then run slotlab diagnose again.";
}

// Lists what the evidence (live or saved) cannot show. Failed queries are reported separately.
std::vector<std::string> list_unchecked(const Evidence& evidence, const Diagnosis& diagnosis) {
  std::vector<std::string> items = {"keys deleted earlier", "values on replicas"};
  if (!evidence.live) items = {"keys", "replication", "reachability", "atomic slot migrations"};
  items.emplace_back("nodes that no view lists");
  for (const auto& [name, member] : diagnosis.topology.members) {
    // INFO shows that min-replicas-to-write is set, but CONFIG GET of its value was denied.
    if (member.is_owner() && member.facts.good_replicas > 0u && !member.facts.required_replicas)
      items.push_back("min-replicas-to-write on " + name);
    const bool has_open_slot = !member.line.importing.empty() || !member.line.migrating.empty();
    if (member.line.replica && has_open_slot)
      items.push_back("the open slots of the replica " + name + ", which a promotion may activate");
  }
  for (const std::string& address : diagnosis.topology.handshakes)
    items.push_back("the node at " + address + ", whose handshake has not finished");
  return items;
}

std::string describe_evidence(const Evidence& evidence, const Diagnosis& diagnosis) {
  std::string text = fmt::format("{} of {}", format_count(evidence.views.size(), "view"),
                                 format_count(diagnosis.topology.members.size(), "node"));
  if (!evidence.versions.empty()) text += fmt::format(" ({})", format_names(evidence.versions));
  std::size_t counted = 0;
  for (const auto& [id, facts] : evidence.nodes) counted += facts.keys.complete ? 1 : 0;
  if (evidence.live) text += ", the key counts of " + format_count(counted, "master");
  return text + ".";
}

ReportedFinding summarize_slot_finding(const PlanReport& report) {
  constexpr const char* kKindNames[] = {"slot-state", "hidden-keys", "atomic-migration"};
  const Finding& finding = report.finding;
  const char* kind = kKindNames[static_cast<std::size_t>(finding.kind)];
  Json details = {{"kind", kind},
                  {"slots", finding.slots},
                  {"nodes", finding.nodes},
                  {"problem", finding.problem},
                  {"keys", finding.keys},
                  {"keys_unknown_at", list_uncounted_nodes(report.topology, finding)},
                  {"data_at_risk", describe_data_at_risk(finding)},
                  {"self_healing", finding.self_healing}};
  add_repair_json(report, details);
  return {.property = kind, .outcome = finding.problem, .details = std::move(details)};
}

Json unmet_condition_to_json(const UnmetCondition& unmet) {
  return {{"condition", repair::get_spec(unmet.condition).name},
          {"node", text_or_null(unmet.node)},
          {"fact", unmet.fact},
          {"temporary", unmet.temporary}};
}

}  // namespace

std::string describe_unmet_condition(const UnmetCondition& unmet) {
  return fmt::format("a repair requires that {}, but {}",
                     repair::get_spec(unmet.condition).requirement, unmet.fact);
}

std::string format_unhealthy_nodes(const Diagnosis& diagnosis) {
  constexpr std::size_t kMaxListed = 12;
  std::vector<std::string> facts = map_to_vector(diagnosis.unhealthy, &UnmetCondition::fact);
  if (facts.size() > kMaxListed) {
    facts.resize(kMaxListed - 1);
    facts.push_back(fmt::format("--json lists {} more", diagnosis.unhealthy.size() - facts.size()));
  }
  return format_section_items("Nodes:", facts);
}

std::string format_diagnosis(const Assessment& assessment, bool explain) {
  const auto& [evidence, diagnosis, plans] = assessment;
  std::string text = wrap_text("", format_diagnosis_status(diagnosis.status()) + ": " +
                                       describe_impact(evidence, diagnosis));
  if (plans.next) {
    text +=
        "Check that no reshard, rebalance or fix is running: an active migration looks the same.\n";
  }
  for (std::size_t i = 0; i < diagnosis.findings.size(); ++i) {
    text += "\n" + format_finding({evidence, diagnosis.topology, diagnosis.findings[i],
                                   plans.repairs[i], explain});
  }
  text += "\n" + format_unhealthy_nodes(diagnosis);
  text += format_section_items("No plan:", list_refusals(assessment));
  text += format_section_items("Unknown:", diagnosis.unknown);
  text += format_section("Evidence:", describe_evidence(evidence, diagnosis));
  text += format_section("Not checked:",
                         fmt::format("{}.", fmt::join(list_unchecked(evidence, diagnosis), ", ")));
  const auto assumptions = map_to_vector(plans.assumptions, &scenario::Assumption::text);
  return text + format_section_items("Assumptions:", assumptions);
}

std::string format_next_step(const Assessment& assessment) {
  return format_section("Next step:", suggest_next_step(assessment));
}

Report summarize_diagnosis(const Assessment& assessment, bool explain) {
  const auto& [evidence, diagnosis, plans] = assessment;
  Report report{.format = "slotlab-diagnosis/6",
                .status = diagnosis.status(),
                .unchecked = diagnosis.list_unknown(),
                .assumptions = plans.assumptions};
  append_range(report.unchecked, list_unchecked(evidence, diagnosis));
  for (std::size_t i = 0; i < diagnosis.findings.size(); ++i) {
    report.findings.push_back(summarize_slot_finding(
        {evidence, diagnosis.topology, diagnosis.findings[i], plans.repairs[i], explain}));
  }
  const repair::SlotSet unserved = diagnosis.topology.unowned | diagnosis.impact.owner_down;
  report.details = {{"impact", describe_impact(evidence, diagnosis)},
                    {"unserved_slots", unserved.count()},
                    {"refusing_clients", diagnosis.impact.refusing},
                    {"unhealthy", map_to_vector(diagnosis.unhealthy, unmet_condition_to_json)},
                    {"unmet", map_to_vector(plans.unmet, unmet_condition_to_json)},
                    {"unknown", diagnosis.list_unknown()},
                    {"next_step", suggest_next_step(assessment)},
                    {"versions", evidence.versions}};
  return report;
}

}  // namespace slotlab::cli
