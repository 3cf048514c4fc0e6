// Slot-level findings, and the decision whether a plan may be printed.
#include "models/repair/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/repair/hazards.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

using protocol::Slot;

// No further search starts after this many states.
constexpr std::uint64_t kMaxTotalStates = 2'000'000;

constexpr const char* kWait = "Wait for one node timeout, then run slotlab diagnose again.";

class Diagnoser {
 public:
  Diagnoser(const Evidence& evidence, Snapshot snapshot, const sim::Budget& budget,
            const AnalysisContext& analysis)
      : evidence_(evidence), keys_(std::move(snapshot.keys)), budget_(budget), analysis_(analysis) {
    out_.health = std::move(snapshot.health);
    out_.cluster = std::move(snapshot.cluster);
    out_.binding = ClusterBinding(out_.cluster, out_.health.dumps);
    for (const scenario::NodeSpec& node : cluster().nodes) {
      names_[node.id->value] = node.name.value;
      if (node.replica_of) continue;
      if (out_.health.retired.contains(node.id->value)) {
        retired_.insert(node.name.value);
      } else {
        masters_[node.name.value] = node.epoch->value;
      }
    }
    for (const scenario::ViewSpec& view : cluster().views) {
      if (!out_.cluster.nodes_with_dump.contains(view.node.value)) continue;
      for (const std::string& name : view.unknown) unknown_to_[name].insert(view.node.value);
    }
  }

  Diagnosis run() {
    Health& health = out_.health;
    for (const NodeProblem& problem : health.problems) {
      out_.findings.push_back({.problem = problem.description,
                               .start_first = problem.start_first,
                               .next_step = problem.next_step});
    }
    if (!health.dumps.empty()) check_cluster();
    if (out_.findings.empty()) {
      health.unknown.insert(health.unknown.end(), health.anomalies.begin(), health.anomalies.end());
      if (!health.covered || !health.views_agree) {
        health.unknown.emplace_back("the slot maps of the nodes differ or are incomplete");
      }
    }
    if (total_states_ > 0) list_assumptions();
    if (budget_.exhausted()) health.unknown.emplace_back("the diagnosis was interrupted");
    return std::move(out_);
  }

 private:
  const scenario::Scenario& cluster() const { return out_.cluster.scenario; }
  const std::string& address(const std::string& name) const {
    return out_.cluster.addresses.at(name);
  }
  const std::string& id(const std::string& name) const { return cluster().node(name)->id->value; }
  std::string format_addresses(const std::set<std::string>& names) const {
    return substitute_addresses(out_.cluster, fmt::format("{}", fmt::join(names, ", ")));
  }

  SlotContext make_context(const SlotStatus& status, Slot slot) const {
    return {cluster(), status, slot, evidence_.dialect, retired_, budget_};
  }

  void set_plan(const SlotStatus& status, const oper::Plan& plan, Finding& finding) const {
    finding.plan = plan;
    finding.conditions = derive_conditions(evidence_, out_.cluster, status, plan);
  }

  std::optional<Slot> first_slot(const std::string& name) const {
    const auto& slots = cluster().node(name)->slots;
    return slots.empty() ? std::nullopt : std::optional(slots.front().value.first);
  }

  VerificationResult count_states(VerificationResult verification) {
    total_states_ += verification.states;
    return verification;
  }

  void check_cluster() {
    check_atomic_migrations();
    check_key_totals();
    std::map<SlotStatus, SlotGroup> statuses;
    for (const auto& [found, slots] : group_slots_by_status(out_.cluster, keys_)) {
      SlotStatus status = found;
      for (const std::string& node : retired_) status.claimants.erase(node);
      // A node that does not know the owner is reported once, by check_membership().
      std::erase_if(status.views, [&](const auto& view) {
        return view.second.empty() && std::ranges::any_of(unknown_to_, [&](const auto& each) {
                 return each.second.contains(view.first) && status.claimants.contains(each.first);
               });
      });
      if (status.is_healthy()) continue;
      std::erase_if(status.possible_holders,
                    [&](const auto& node) { return !masters_.contains(node); });
      SlotGroup& group = statuses[status];
      group.slots.insert(group.slots.end(), slots.slots.begin(), slots.slots.end());
      std::ranges::sort(group.slots);
      for (const auto& [node, count] : slots.keys) group.keys[node] += count;
    }
    const bool disputed = std::ranges::any_of(
        statuses, [](const auto& each) { return each.first.claimants.size() != 1; });
    check_membership(disputed);
    check_epochs();
    for (const auto& [status, slots] : statuses) check_slots(status, slots);
    for (const auto& [node, count] : slots_at_risk_)
      check_demotion(evidence_, out_, node, count, statuses);
    if (statuses.empty()) return;
    out_.health.warnings.emplace_back(
        "do not run redis-cli --cluster fix on an open slot. It can delete keys even on an idle "
        "Redis 8 or Valkey 9, and it can lose concurrent writes on any version");
  }

  bool withhold_if_blocked(Finding& finding) const {
    const std::vector<std::string>& blockers = out_.health.blockers;
    return !blockers.empty() &&
           withhold(finding, blockers.front(), "Resolve that, then run slotlab diagnose again.");
  }

  // Whether a plan for these slots would depend on keys that were not counted or are not modelled.
  bool withhold_for_keys(const SlotStatus& status, Finding& finding) const {
    if (evidence_.pasted.other_databases || !evidence_.other_databases.empty()) {
      return withhold(finding, "the cluster has keys outside database 0; plans cover only that one",
                      "Migrate the slot's keys in every database (SELECT) before changing its "
                      "owner: the old owner deletes the keys that remain.");
    }
    if (!evidence_.live && evidence_.supports_databases()) {
      return withhold(finding, "databases other than 0 were not read", kUseFrom);
    }
    // Nodes that may have keys of the slot without owning or importing it.
    std::set<std::string> candidates;
    for (const auto& [node, target] : status.migrating) candidates.insert(target);
    if (status.claimants.empty() && !status.released_early()) {
      candidates.insert(retired_.begin(), retired_.end());
      for (const auto& [node, epoch] : masters_) candidates.insert(node);
    }
    for (const std::string& node : candidates) {
      if (status.claimants.contains(node) || status.importing.contains(node)) continue;
      if (retired_.contains(node)) {
        finding.start_first = address(node);
        return withhold(finding, address(node) + " has failed and may hold keys of the slot",
                        "Restart it with its data. If it is permanently down, send CLUSTER FORGET "
                        "with its id to every node, which gives up the keys that only it holds. "
                        "Then run slotlab diagnose again.");
      }
      // Without the total, a pasted count of 0 proves nothing if the server hides such keys.
      const bool hides =
          evidence_.dialect_guessed ||
          protocol::find_dialect(evidence_.dialect)->has(protocol::Rule::unowned_keys_hidden);
      const bool counted = masters_.contains(node) && keys_.contains(node) &&
                           std::ranges::all_of(finding.slots, [&](Slot slot) {
                             return keys_.at(node).is_known(slot);
                           });
      if (!evidence_.live && (!counted || hides)) {
        return withhold(finding, "it is unknown whether " + address(node) + " has keys of the slot",
                        kUseFrom);
      }
      const auto& master = cluster().node(node)->replica_of;
      if (evidence_.uncounted.contains(id(master ? master->value : node))) {
        return withhold(finding, "the uncounted keys of " + address(node) + " may be in the slot",
                        "Make these keys visible first, as described above.");
      }
    }
    // CLUSTER FORGET of a running master looks the same; assigning its slots would make two owners.
    const auto listed = [](const auto& view) { return !view.second.empty(); };
    return status.claimants.empty() && status.holders.empty() &&
           std::ranges::none_of(status.views, listed) &&
           withhold(finding, "the owner may be a node that the cluster has forgotten",
                    "If the former owner or a replica of it still exists, diagnose that node. Only "
                    "if neither does, assign the slots with CLUSTER ADDSLOTS; they will be empty.");
  }

  static void explain_no_plan(Finding& finding) {
    const VerificationResult& verification = finding.verification;
    finding.no_plan_reason =
        "none verified: " +
        (!verification.violated_property.empty()
             ? "the best candidate " + describe_violation(verification)
         : !verification.error.empty()
             ? "the model cannot represent this state (" + verification.error + ")"
             : "the search was truncated by a limit");
    finding.next_step =
        "Repair any other finding and run slotlab diagnose again. If this one remains, back up the "
        "nodes before a manual repair; --scenario lets you check a plan of your own.";
  }

  // Takes the first candidate that passes the model check.
  void find_plan(const SlotContext& context, const std::vector<oper::Plan>& candidates,
                 Finding& finding) {
    finding.verification = {};
    for (const oper::Plan& plan : candidates) {
      analysis_.on_progress(fmt::format("slot {}: checking a repair plan", context.slot));
      const VerificationResult verification = total_states_ > kMaxTotalStates
                                                  ? VerificationResult{}
                                                  : count_states(verify_repair(context, plan));
      if (&plan == &candidates.front() || verification.violated_property.empty())
        finding.verification = verification;
      if (!verification.passed()) continue;
      if (withhold_for_migrate(evidence_, out_, context.status, plan, finding)) {
        finding.verification = {};
      } else {
        set_plan(context.status, plan, finding);
      }
      return;
    }
    explain_no_plan(finding);
  }

  void check_self_healing(const SlotContext& context, Finding& finding) {
    if (total_states_ > kMaxTotalStates) return;
    finding.verification = count_states(verify_self_healing(context));
    finding.self_healing = finding.verification.passed();
    if (finding.self_healing) finding.next_step = kWait;
  }

  void add_unsafe(const SlotStatus& status, const UnsafeCandidate& action,
                  VerificationResult verification, Finding& finding) {
    if (verification.violated_property.empty() && !verification.complete) unsafe_truncated_ = true;
    const bool violated = !verification.violated_property.empty() &&
                          verification.violated_property != "no-open-slots";
    std::string effect = violated ? describe_violation(verification) : "";
    const auto deletes = [&](Slot slot) { return fix_can_delete(keys_, status, slot); };
    if (action.runs_cluster_fix && std::ranges::any_of(finding.slots, deletes)) {
      effect = "can delete keys (docs/findings.md)" + (violated ? " and " + effect : "");
    }
    if (effect.empty()) return;
    finding.unsafe_actions.push_back(
        {substitute_addresses(out_.cluster, action.name), std::move(effect), action.plan,
         derive_conditions(evidence_, out_.cluster, status, action.plan), std::move(verification)});
  }

  // `disputed`: some slot has no owner or two, so that joining nodes can delete keys.
  void check_membership(bool disputed) {
    std::string blocker;
    for (const auto& [name, nodes] : unknown_to_) {
      if (out_.health.retired.contains(id(name))) continue;
      Finding finding{
          .problem = fmt::format("{} is unknown to {}", address(name), format_addresses(nodes))};
      const oper::Plan plan = make_meet_plan(name, nodes, masters_);
      if (masters_.contains(name) && !plan.empty()) blocker = finding.problem;
      const auto slot = first_slot(name);
      if (!slot) {
        out_.health.warnings.push_back(finding.problem);
        continue;
      }
      if (disputed) {
        withhold(
            finding, "some slots have no owner or two, so joining the nodes can delete keys",
            "Back up the masters and their replicas, and find out which has the current data.");
      } else if (plan.empty()) {
        withhold(finding, "plans for replicas are not checked", kWait);
      } else if (!withhold_if_blocked(finding)) {
        find_plan(make_context({.claimants = {name}}, *slot), {plan}, finding);
        // A restart can undo a handshake.
        if (finding.verification.violated_property == "views-agree") {
          finding.next_step =
              "Send CLUSTER MEET with its address to these nodes, then run slotlab diagnose again.";
        }
      }
      out_.findings.push_back(std::move(finding));
    }
    if (!blocker.empty()) out_.health.blockers.push_back(blocker);
  }

  void check_epochs() {
    std::map<protocol::Epoch, std::set<std::string>> by_epoch;
    for (const auto& [name, epoch] : masters_) {
      if (first_slot(name)) by_epoch[epoch].insert(name);
    }
    for (const auto& [epoch, names] : by_epoch) {
      if (names.size() < 2) continue;
      Finding finding{.problem = fmt::format("{} have the same config epoch, {}",
                                             format_addresses(names), epoch),
                      .next_step = kWait};
      if (out_.health.blockers.empty()) {
        check_self_healing(
            make_context({.claimants = {*names.begin()}}, *first_slot(*names.begin())), finding);
      }
      out_.findings.push_back(std::move(finding));
    }
  }

  void check_atomic_migrations() {
    const std::string query = join_with_spaces(make_job_query(evidence_.dialect));
    for (const auto& [name, epoch] : masters_) {
      const bool read = evidence_.live || evidence_.pasted.jobs_listed.contains(address(name));
      if (!query.empty() && !read) out_.migrations_unknown_at.push_back(address(name));
    }
    if (!out_.migrations_unknown_at.empty()) {
      out_.health.unknown.push_back(fmt::format("atomic slot migrations: {} is missing from {}",
                                                query,
                                                fmt::join(out_.migrations_unknown_at, ", ")));
    }
    for (const ActiveMigration& migration : find_active_migrations(evidence_.jobs)) {
      if (names_.contains(migration.job.source) && names_.contains(migration.job.target)) {
        check_atomic_migration(migration, names_.at(migration.job.source),
                               names_.at(migration.job.target));
      } else {
        out_.health.unknown.push_back("atomic slot migration " + migration.job.id +
                                      " involves a node that no view lists");
      }
    }
  }

  void check_atomic_migration(const ActiveMigration& migration, const std::string& source,
                              const std::string& target) {
    Finding finding{.self_healing = migration.in_handover, .atomic_migration = true};
    for (const protocol::SlotRange& range : migration.job.slots) {
      for (Slot slot = range.first; slot <= range.last; ++slot) {
        finding.slots.push_back(slot);
        if (keys_.contains(target)) keys_.at(target).slots.erase(slot);  // copies, not orphans
      }
    }
    atomic_targets_.insert(target);
    slots_at_risk_[source] += finding.slots.size();
    finding.problem = fmt::format("atomic slot migration from {} to {} {}", address(source),
                                  address(target), printable(migration.description));
    const CancelPlan cancel_plan =
        make_cancel_plan(finding.slots.front(), source, target, migration.job.target_driven);
    const SlotStatus status{.claimants = {source}, .holders = {source}};
    const SlotContext context = make_context(status, finding.slots.front());
    if (migration.in_handover) {
      finding.next_step = kWait;
    } else if (!withhold_if_blocked(finding)) {
      finding.verification = count_states(verify_cancel(context, cancel_plan));
      if (finding.verification.passed()) {
        set_plan(status, cancel_plan.plan, finding);
      } else {
        explain_no_plan(finding);
      }
    }
    add_unsafe(status, cancel_plan.unsafe, count_states(check_unsafe_cancel(context, cancel_plan)),
               finding);
    out_.findings.push_back(std::move(finding));
  }

  void check_key_totals() {
    for (const auto& [node, uncounted] : evidence_.uncounted) {
      const std::string& name = names_.at(node);
      if (atomic_targets_.contains(name)) continue;
      if (uncounted <= 0) {
        out_.health.unknown.push_back("the key counts of " + address(name) + " do not add up");
        out_.health.blockers.push_back(out_.health.unknown.back());
        continue;
      }
      const auto count = static_cast<std::uint64_t>(uncounted);
      out_.findings.push_back(
          {.problem =
               fmt::format("{} on {}: INFO keyspace exceeds the sum of the slots' key counts",
                           format_count(count, "orphaned key"), address(name)),
           .keys = {{address(name), count}},
           .data_loss = "clients cannot read these keys, and a restart can delete them",
           .no_plan_reason = "withheld: the server does not report the slots of these keys",
           .next_step =
               "If an atomic slot migration has just ended, wait for its cleanup. Otherwise send "
               "CLUSTER SETSLOT <slot> IMPORTING <owner id> to this node for the slot that was "
               "last migrated, which makes its keys visible. Then run slotlab diagnose again."});
    }
  }

  void check_slots(const SlotStatus& status, const SlotGroup& slots) {
    Finding finding{.slots = slots.slots,
                    .problem = substitute_addresses(out_.cluster, describe(status))};
    for (const auto& [node, count] : slots.keys) finding.keys[address(node)] = count;
    for (const std::string& node : status.possible_holders)
      finding.keys_unknown_at.push_back(address(node));
    const SlotContext context = make_context(status, slots.slots.front());
    if (!withhold_if_blocked(finding) && !withhold_for_keys(status, finding)) {
      if (!status.is_open() && !status.claimants.empty()) check_self_healing(context, finding);
      if (!finding.self_healing)
        find_plan(context, generate_repairs(context.slot, status, masters_), finding);
      if (!finding.no_plan_reason.empty() && !status.is_open() && status.claimants.size() == 1 &&
          status.holders.size() > status.holders.count(*status.claimants.begin())) {
        finding.next_step =
            "Do not restart the node with the orphaned keys: it can delete them. Send it CLUSTER "
            "SETSLOT <slot> IMPORTING <owner id>, then run slotlab diagnose again.";
      }
    }
    if (status.claimants.empty() && status.holders.empty() && status.possible_holders.empty()) {
      finding.data_loss =
          "possible: a master deletes the keys of a slot that it loses, and no key was found. "
          "Compare with the replicas or a backup";
    } else if (finding.plan.empty() && !finding.self_healing) {
      finding.data_loss = "unknown";
    } else {
      finding.data_loss = "no further loss expected";
      if (status.may_have_duplicates ||
          (!status.possible_holders.empty() &&
           status.possible_holders.size() + status.holders.size() > 1)) {
        finding.data_loss += ", but REPLACE overwrites the target's copy of a duplicate key";
      }
      if (!finding.self_healing && may_have_stale_keys(status)) {
        finding.data_loss += "; keys that clients have deleted reappear if an orphaned copy exists";
      }
    }
    // Gossip can take a disputed slot from an owner without any plan.
    const bool disputed = finding.plan.empty() && status.claimants.size() > 1;
    for (const std::string& node : disputed ? status.claimants : finding.conditions.former_owners) {
      slots_at_risk_[node] += finding.slots.size();
    }
    for (const UnsafeCandidate& action : generate_unsafe_candidates(context.slot, status)) {
      if (!out_.health.problems.empty()) break;  // the model assumes that the masters run
      analysis_.on_progress(fmt::format("slot {}: checking unsafe actions", context.slot));
      add_unsafe(status, action,
                 total_states_ > kMaxTotalStates
                     ? VerificationResult{}
                     : count_states(check_unsafe_action(context, action)),
                 finding);
    }
    out_.findings.push_back(std::move(finding));
  }

  void list_assumptions() {
    std::vector<std::string>& assumptions = out_.assumptions;
    assumptions.emplace_back(
        "checked without replicas and failover: a failover during a repair can lose keys");
    assumptions.emplace_back(
        "one slot at a time, sample keys in database 0, no client writes, no partition, no MIGRATE "
        "timeout, bounded message queues, equivalent bystanders pruned; keys survive a restart");
    const std::string& dialect = evidence_.dialect;
    if (evidence_.dialect_guessed) {
      assumptions.push_back("server version unknown: checked as " + dialect +
                            " (set it with --dialect)");
    } else if (!evidence_.versions.empty() && evidence_.versions != std::set{dialect}) {
      assumptions.push_back(fmt::format("the nodes run {}, but all were checked as {}",
                                        fmt::join(evidence_.versions, " and "), dialect));
    }
    if (std::string note = protocol::describe_approximation(dialect); !note.empty())
      assumptions.push_back(note);
    if (!retired_.empty())
      assumptions.push_back("failed masters stay down: " + format_addresses(retired_));
    if (unsafe_truncated_) assumptions.emplace_back("the search for unsafe actions was truncated");
  }

  const Evidence& evidence_;
  KeysByNode keys_;
  const sim::Budget& budget_;
  const AnalysisContext& analysis_;
  std::map<std::string, std::string> names_;  // by node id
  Epochs masters_;                            // without retired_
  std::set<std::string> retired_;             // failed masters without slots
  std::set<std::string> atomic_targets_;
  std::map<std::string, std::size_t> slots_at_risk_;         // slots that each node can lose
  std::map<std::string, std::set<std::string>> unknown_to_;  // node -> nodes that do not list it
  std::uint64_t total_states_ = 0;                           // states of all searches
  bool unsafe_truncated_ = false;
  Diagnosis out_;
};

}  // namespace

Status Diagnosis::status() const {
  if (!health.cluster_down.empty() || !std::ranges::all_of(findings, &Finding::self_healing)) {
    return Status::failed;
  }
  return findings.empty() && health.unknown.empty() ? Status::passed : Status::inconclusive;
}

Diagnosis diagnose(const Evidence& evidence, Snapshot snapshot, const sim::Budget& budget,
                   const AnalysisContext& context) {
  return Diagnoser(evidence, std::move(snapshot), budget, context).run();
}

}  // namespace slotlab::repair
