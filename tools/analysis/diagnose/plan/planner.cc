#include "tools/analysis/diagnose/plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "tools/analysis/diagnose/plan/precondition.h"

namespace slotlab::repair {
namespace {

using protocol::Slot;

// Once the model checks have explored this many states, other findings wait for a later diagnosis.
constexpr std::uint64_t kMaxTotalStates = 500'000;

std::string explain_rejection(const VerificationResult& result) {
  if (!result.violations.empty())
    return "even without a fault, the best candidate " + describe_violation(result.violations[0]);
  if (!result.error.empty()) return "the model cannot represent this state (" + result.error + ")";
  return "the model check of the best candidate was inconclusive";
}

// Whether the master keeps a slot after it has given up `slots` and those that it is migrating.
bool keeps_a_slot(const Member& master, const std::vector<Slot>& slots) {
  SlotSet kept = master.slots & ~make_slot_set(slots);
  for (const protocol::OpenSlot& open : master.line.migrating) kept.reset(open.slot);
  return kept.any();
}

bool may_have_foreign_keys(const Member& master) {
  const auto is_foreign = [&](const auto& each) { return !master.slots[each.first]; };
  return !master.line.importing.empty() || std::ranges::any_of(master.facts.keys.slots, is_foreign);
}

class FindingPlanner {
 public:
  FindingPlanner(const Evidence& evidence, const Diagnosis& diagnosis, const PlanOptions& options,
                 Finding& finding, Repair& repair)
      : diagnosis_(diagnosis),
        topology_(diagnosis.topology),
        options_(options),
        finding_(finding),
        repair_(repair),
        context_{.evidence = evidence,
                 .topology = topology_,
                 .status = finding.status,
                 .slot = finding.slots.empty() ? Slot{0} : finding.slots.front(),
                 .budget = options.budget,
                 .cache = options.cache} {}

  // Returns the number of explored states.
  std::uint64_t run() {
    if (repair_.kind == RepairKind::locate_keys) {
      plan_locating();
    } else {
      check_self_healing();
      if (!finding_.self_healing) plan_slot();
    }
    return states_;
  }

  // Returns false if a search was inconclusive.
  bool check_unsafe_actions() {
    bool complete = true;
    for (const UnsafeCandidate& action :
         generate_unsafe_candidates(context_.slot, context_.status)) {
      const VerificationResult result = check_unsafe_action(context_, action);
      if (result.verdict == sim::Verdict::inconclusive) complete = false;
      if (result.violations.empty()) continue;
      repair_.unsafe_actions.push_back({action.name, action.plan, result.violations.front()});
    }
    return complete;
  }

 private:
  void give_no_plan(std::string reason) { repair_.no_plan_reason = std::move(reason); }

  // Plans the search for hidden keys: keys in slots that the node neither owns nor imports. Their
  // slots are unknown, so the plan is model-checked on a healthy slot of another master.
  void plan_locating() {
    const auto dialect = protocol::find_dialect(context_.evidence.dialect);
    if (!dialect->has(protocol::Rule::unowned_keys_hidden)) {
      repair_.waits = true;  // the next diagnosis counts the keys again
      return give_no_plan("this server version should not hide keys");
    }
    const Member& node = topology_.at(*finding_.nodes.begin());
    SlotSet healthy = ~node.slots;
    for (const Finding& other : diagnosis_.findings) healthy &= ~make_slot_set(other.slots);
    for (const std::string& owner : context_.list_voters()) {  // the running masters with slots
      const std::vector<Slot> slots = list_slots(topology_.at(owner).slots & healthy);
      if (slots.empty()) continue;
      context_.slot = slots.front();
      context_.status = {.claimants = {owner}, .holders = {owner, node.name}};
      return choose({make_locate_repair(node, owner, context_.slot)});
    }
    give_no_plan("no other master has a healthy slot");
  }

  // Stale views that gossip will correct need no plan.
  void check_self_healing() {
    const SlotStatus& status = context_.status;
    const bool has_orphaned_keys = status.has_keys_outside_owner();
    if (repair_.kind != RepairKind::update_views || status.is_open() || has_orphaned_keys) return;
    VerificationResult result = verify_self_healing(context_);
    states_ += result.states;
    if (!result.passed()) return;
    give_no_plan("gossip will correct the views within a node timeout");
    finding_.self_healing = repair_.waits = true;
    repair_.verification = {std::move(result)};
  }

  void plan_slot() {
    if (diagnosis_.has_finding(FindingKind::hidden_keys))
      return give_no_plan("the hidden keys must be found first, because they may be in the slot");
    const std::vector<Candidate> candidates = generate_slot_repairs(context_, options_.migrate);
    if (candidates.empty()) return give_no_plan("no master can take the slot");
    if (std::string reason = describe_dependency(candidates.front()); !reason.empty())
      return give_no_plan(std::move(reason));
    choose(candidates);
  }

  // Returns why other slots must be repaired before this plan runs, or "". The model check cannot
  // find such a dependency, because the model has only one slot.
  std::string describe_dependency(const Candidate& candidate) const {
    for (const oper::Step& step : candidate.plan) {
      if (!step.move || !context_.status.holders.contains(step.move->from.value)) continue;
      for (const std::string& node : {step.move->from.value, step.move->to.value}) {
        if (!topology_.at(node).facts.cluster_down) continue;
        return "MIGRATE fails while the cluster is down on " + node +
               ", so the slots without an owner must be repaired first";
      }
    }
    for (const std::string& node : context_.status.claimants) {
      const Member& source = topology_.at(node);
      if (node == candidate.owner || keeps_a_slot(source, finding_.slots)) continue;
      if (!may_have_foreign_keys(source)) continue;
      return node +
             " can lose its last slot and become a replica, so the keys that it has of other "
             "slots must move first";
    }
    return "";
  }

  // Selects the lowest-risk candidate that passes without faults; the earlier one wins a tie.
  void choose(const std::vector<Candidate>& candidates) {
    const Candidate* best = &candidates.front();
    PlanVerification result = verify_repair(context_, *best);
    states_ += result.states();
    for (const Candidate& other : std::span(candidates).subspan(1)) {
      if (result.fault_free.passed() && result.risk() == 0) break;  // a crash does no lasting harm
      if (!describe_dependency(other).empty()) continue;
      PlanVerification alternative = verify_repair(context_, other);
      states_ += alternative.states();
      if (!alternative.fault_free.passed()) continue;
      if (result.fault_free.passed() && result.risk() <= alternative.risk()) continue;
      best = &other;
      result = std::move(alternative);
    }
    repair_.verification = result;
    if (!result.fault_free.passed()) return give_no_plan(explain_rejection(result.fault_free));
    repair_.chosen = *best;
  }

  const Diagnosis& diagnosis_;
  const Topology& topology_;
  const PlanOptions& options_;
  Finding& finding_;
  Repair& repair_;
  SlotContext context_;
  std::uint64_t states_ = 0;
};

std::vector<scenario::Assumption> list_assumptions(const Evidence& evidence,
                                                   const Topology& topology) {
  const Names without_aof = list_masters_without_aof(topology);
  std::string persistence = "keys survive a restart";
  if (!without_aof.empty()) {
    persistence =
        "a crash loses the node's keys (no append-only file on " + format_names(without_aof) + ")";
  }
  std::vector<scenario::Assumption> assumptions = {
      {"one-slot",
       "the model has one slot with sample keys in database 0, the masters involved (plus "
       "others, to make three), and one synchronized replica of each that has any"},
      {"single-crash",
       "no clients, pauses, partitions, power losses or MIGRATE timeouts; default server "
       "settings; " +
           persistence + "; bounded message queues"}};
  const std::string& dialect = evidence.dialect;
  if (evidence.versions != std::set{dialect}) {
    assumptions.push_back({"version", fmt::format("the nodes run {}, but were checked as {}",
                                                  format_names(evidence.versions), dialect)});
  }
  if (std::string note = protocol::describe_approximation(dialect); !note.empty()) {
    assumptions.push_back({"approximate-version", std::move(note)});
  }
  Names replaced;
  for (const auto& [name, member] : topology.members) {
    if (!member.successors.empty()) replaced.insert(name);
  }
  if (!replaced.empty()) {
    assumptions.push_back(
        {"failed-masters", "failed masters stay down: " + format_names(replaced)});
  }
  return assumptions;
}

void add_unsafe_actions(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                        RepairPlans& plans) {
  constexpr std::size_t kMaxFindings = 8;  // each finding costs one search per unsafe action
  std::size_t checked = 0;
  bool complete = true;
  for (std::size_t i = 0; i < plans.repairs.size(); ++i) {
    Finding& finding = diagnosis.findings[i];
    if (finding.kind != FindingKind::slot_state) continue;
    FindingPlanner planner(evidence, diagnosis, options, finding, plans.repairs[i]);
    ++checked;
    if (checked > kMaxFindings || !planner.check_unsafe_actions()) complete = false;
  }
  if (!complete) {
    plans.assumptions.push_back({"truncated", "the search for unsafe actions was truncated"});
  }
}

// Plans the findings in the order of their repair, up to the first reason to postpone the rest.
void add_plans(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
               const AnalysisContext& context, RepairPlans& plans) {
  std::uint64_t states = 0;
  // A slot on whose owner the masters disagree, and that has no plan. Later plans must wait: an
  // epoch bump would also decide this dispute, and the loser could delete its keys.
  std::optional<Slot> disputed;
  std::multimap<RepairKind, std::size_t> order;  // RepairKind sorts in the order of execution
  for (std::size_t i = 0; i < plans.repairs.size(); ++i) order.emplace(plans.repairs[i].kind, i);
  for (const auto& [kind, i] : order) {
    Finding& finding = diagnosis.findings[i];
    Repair& repair = plans.repairs[i];
    if ((plans.next && options.next_only) || states > kMaxTotalStates) {
      repair.no_plan_reason = "it is planned once the other findings are repaired";
      continue;
    }
    if (disputed && kind > RepairKind::update_views) {
      repair.no_plan_reason = fmt::format("the masters must first agree on slot {}", *disputed);
      continue;
    }
    context.on_progress(fmt::format("checking a plan for finding {}", i + 1));
    states += FindingPlanner(evidence, diagnosis, options, finding, repair).run();
    if (kind == RepairKind::update_views && !repair.has_plan()) disputed = finding.slots.front();
    if (!plans.next && repair.has_plan()) plans.next = i;
  }
  if (states > 0) plans.assumptions = list_assumptions(evidence, diagnosis.topology);
}

}  // namespace

bool RepairPlans::is_obstacle_temporary() const {
  if (unmet.empty()) return std::ranges::any_of(repairs, &Repair::waits);
  return std::ranges::all_of(unmet, &UnmetCondition::temporary);
}

RepairPlans plan_repairs(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                         const AnalysisContext& context) {
  for (const View& view : evidence.views)
    SIM_ASSERT(diagnosis.topology.find_by_id(view.self()->id) != nullptr);
  RepairPlans plans;
  plans.unmet = find_unmet_conditions(evidence, diagnosis);
  for (const Finding& finding : diagnosis.findings) {
    const bool hidden = finding.kind == FindingKind::hidden_keys;
    plans.repairs.push_back(
        {.kind = hidden ? RepairKind::locate_keys : classify_slot_repair(finding.status)});
  }
  if (!plans.unmet.empty()) return plans;
  add_plans(evidence, diagnosis, options, context, plans);
  if (options.unsafe_actions) add_unsafe_actions(evidence, diagnosis, options, plans);
  if (options.budget.exhausted()) diagnosis.unknown.emplace_back("the planning was interrupted");
  return plans;
}

}  // namespace slotlab::repair
