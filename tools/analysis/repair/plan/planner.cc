#include "tools/analysis/repair/plan/planner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>
#include <span>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "tools/analysis/repair/plan/hazards.h"
#include "tools/analysis/repair/plan/steps.h"

namespace slotlab::repair {
namespace {

using protocol::Slot;

// After this many states, further findings are left to a later diagnosis.
constexpr std::uint64_t kMaxTotalStates = 500'000;

RepairKind classify(const Finding& finding) {
  if (finding.status) return classify_slot_repair(*finding.status);
  if (finding.migration) return RepairKind::cancel_migration;
  if (finding.kind == FindingKind::hidden_keys) return RepairKind::locate_keys;
  return RepairKind::node_commands;
}

Obstacle explain_rejection(const VerificationResult& result) {
  return {
      !result.violations.empty() ? "even without a fault, the best candidate " +
                                       describe_violation(result.violations.front())
      : !result.error.empty() ? "the model cannot represent this state (" + result.error + ")"
                              : "the model check of the best candidate was inconclusive",
      "Repair any other finding and run slotlab diagnose again. If this one remains, back up the "
      "nodes before a manual repair; --scenario lets you check a plan of your own."};
}

std::vector<std::string> list_crash_risks(const PlanVerification& verification) {
  if (!verification.with_crash) return {};
  if (verification.with_crash->verdict == sim::Verdict::inconclusive) {
    return {"the effect of a crash during the repair is unknown: that search was inconclusive"};
  }
  const char* documented = verification.with_crash->scenario.servers.persist_keys
                               ? " (asynchronous replication)"
                               : " (no append-only file, or asynchronous replication)";
  std::vector<std::string> effects;
  for (const PlanViolation& violation : verification.with_crash->violations) {
    if (violation.severity == sim::Severity::transient) continue;
    effects.push_back(describe_violation(violation) +
                      (violation.severity == sim::Severity::documented ? documented : ""));
  }
  if (effects.empty()) return {};
  return {fmt::format("a crash before the cluster has converged {}. No candidate plan does better",
                      fmt::join(effects, ", "))};
}

// Plans the repair of one finding.
class FindingPlanner {
 public:
  FindingPlanner(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                 Finding& finding, Repair& repair)
      : diagnosis_(diagnosis),
        topology_(diagnosis.topology),
        options_(options),
        finding_(finding),
        repair_(repair),
        context_{evidence,
                 topology_,
                 finding.status.value_or(SlotStatus()),
                 finding.slots.empty() ? Slot{0} : finding.slots.front(),
                 options.budget,
                 options.cache} {}

  // `obstacle` applies to all plans for slots. Returns the number of explored states.
  std::uint64_t run(const std::optional<Obstacle>& obstacle) {
    if (repair_.kind == RepairKind::node_commands) {
      repair_.no_plan_reason = finding_.withheld;
      if (!finding_.commands.empty()) plan_node_commands();
    } else if (obstacle) {
      withhold(*obstacle);
    } else if (repair_.kind == RepairKind::cancel_migration) {
      plan_cancellation();
    } else if (repair_.kind == RepairKind::locate_keys) {
      plan_locating();
    } else if (!is_self_healing()) {
      plan_slot_or_wait();
    }
    repair_.waits = repair_.waits || finding_.self_healing;
    return states_;
  }

  // Returns false if a search was inconclusive.
  bool check_unsafe_actions() {
    if (finding_.migration) {
      const auto cancel_plan = prepare_cancellation();
      return !cancel_plan ||
             add_unsafe(cancel_plan->unsafe, check_unsafe_cancel(context_, *cancel_plan));
    }
    bool complete = true;
    for (const UnsafeCandidate& action :
         generate_unsafe_candidates(context_.slot, context_.status)) {
      complete = add_unsafe(action, check_unsafe_action(context_, action)) && complete;
    }
    return complete;
  }

 private:
  void withhold(const Obstacle& obstacle) {
    repair_.no_plan_reason = obstacle.reason;
    repair_.waits = obstacle.temporary;
    if (!obstacle.next_step.empty()) finding_.next_step = obstacle.next_step;
  }

  void conclude(Candidate candidate, PlanVerification verification) {
    states_ += verification.states();
    if (verification.fault_free.passed()) {
      repair_.chosen = std::move(candidate);
      repair_.risks = list_crash_risks(verification);
    } else {
      withhold(explain_rejection(verification.fault_free));
    }
    repair_.verification = std::move(verification);
  }

  // Models a slot of a master that has keys.
  void select_slot_of(const Member& master) {
    SIM_ASSERT(master.is_owner(), master.name);
    context_.slot = list_slots(master.slots).front();
    context_.status = {.claimants = {master.name}, .holders = {master.name}};
  }

  // The model has neither changing addresses nor new nodes. Such plans, and those for warnings, are
  // reported as not model-checked.
  void plan_node_commands() {
    const Candidate candidate = make_node_repair(topology_, finding_);
    const bool failed = finding_.kind == FindingKind::failed_master;
    const oper::Step& last = finding_.commands.back();
    const bool promotes = is_cluster_command(last, "FAILOVER");
    if (finding_.warning || (!failed && finding_.kind != FindingKind::unknown_node)) {
      repair_.chosen = candidate;
    } else {
      const Member& master = topology_.at(*finding_.nodes.begin());
      select_slot_of(master);
      context_.also_modelled = {master.name, finding_.commands.front().to.value, last.to.value};
      conclude(candidate, failed ? verify_replacement(context_, candidate, master.name, promotes)
                                 : verify_repair(context_, candidate));
    }
    if (finding_.kind == FindingKind::unknown_node) {
      repair_.risks.emplace_back(
          "since Redis 7.2, gossip removes the node again within 60 seconds of a CLUSTER FORGET");
    }
    if (!repair_.has_plan() || !finding_.discards_data) return;
    repair_.discards = promotes ? "the writes that " + last.to.value + " has not received"
                       : failed ? "all keys of " + *finding_.nodes.begin()
                                : "the data that is listed as at risk";
    repair_.loss = finding_.loss;
  }

  std::optional<CancelPlan> prepare_cancellation() {
    const MigrationJob& job = finding_.migration->job;
    const Member* source = topology_.find_by_id(job.source);
    const Member* target = topology_.find_by_id(job.target);
    if (source == nullptr || target == nullptr) return std::nullopt;
    context_.status = {.claimants = {source->name}, .holders = {source->name}};
    context_.also_modelled = {target->name};
    return make_cancel_plan(context_.slot, *source, *target, job.target_driven);
  }

  void plan_cancellation() {
    if (finding_.migration->in_handover) {
      withhold({"a cancellation during the handover can lose writes", "", /*temporary=*/true});
    } else if (const auto cancel_plan = prepare_cancellation()) {
      conclude(cancel_plan->safe, verify_cancel(context_, *cancel_plan));
      if (!repair_.has_plan() || finding_.loss.empty()) return;
      repair_.discards = "any keys that only the target of the migration has";
      repair_.loss = finding_.loss;
    }
  }

  // Checks the plan with a closed slot of another master.
  void plan_locating() {
    if (!context_.evidence.live) return;
    if (!protocol::find_dialect(context_.evidence.dialect)
             ->has(protocol::Rule::unowned_keys_hidden)) {
      return withhold({"this server version should not hide keys", "", /*temporary=*/true});
    }
    const Member& node = topology_.at(finding_.keys.begin()->first);
    SlotSet healthy = ~node.slots;
    for (const Finding& other : diagnosis_.findings) {
      for (const Slot slot : other.slots) healthy.reset(slot);
    }
    for (const std::string& owner : context_.list_voters()) {
      const std::vector<Slot> slots = list_slots(topology_.at(owner).slots & healthy);
      if (slots.empty()) continue;
      context_.slot = slots.front();
      context_.status = {.claimants = {owner}, .holders = {owner, node.name}};
      const Candidate candidate = make_locate_repair(node, owner, context_.slot);
      conclude(candidate, verify_repair(context_, candidate));
      repair_.risks.emplace_back(
          "a restart deletes the keys of slots that a node neither owns nor imports. Until the "
          "keys "
          "have moved, clients miss them and can create second copies");
      return;
    }
  }

  // Stale views that gossip will correct need no plan.
  bool is_self_healing() {
    const SlotStatus& status = context_.status;
    if (repair_.kind != RepairKind::update_views || status.is_open() ||
        !std::ranges::includes(status.claimants, status.holders))
      return false;
    VerificationResult result = verify_self_healing(context_);
    states_ += result.states;
    if (!result.passed()) return false;
    withhold({"gossip will correct the views if the nodes can reach each other",
              "Wait for one node timeout, then run slotlab diagnose again.", /*temporary=*/true});
    finding_.self_healing = true;
    repair_.verification = {std::move(result)};
    return true;
  }

  // While gossip is changing the cluster, a plan is only a preview.
  void plan_slot_or_wait() {
    const std::string pending = describe_pending_change(context_, diagnosis_);
    if (pending.empty() || !options_.next_only) plan_slot();
    if (pending.empty()) return;
    repair_.waits = true;
    if (repair_.has_plan()) {
      repair_.risks.push_back(pending + "; slotlab repair waits for that and plans again");
    } else if (repair_.no_plan_reason.empty()) {
      repair_.no_plan_reason = pending;
    }
  }

  std::vector<Candidate> generate_candidates() {
    if (context_.status.is_healthy()) {
      context_.also_modelled = finding_.nodes;
      return {make_migration(context_, options_.migrate, *finding_.nodes.begin())};
    }
    std::vector<Candidate> candidates = generate_slot_repairs(context_, options_.migrate);
    if (!candidates.empty() && needs_round_trip(context_, finding_, candidates.front())) {
      candidates.front().returns_slot = candidates.front().partial = true;
      candidates.front().summary += " and later migrate the slot back";
    }
    return candidates;
  }

  void plan_slot() {
    std::erase_if(context_.status.possible_holders,
                  [&](const std::string& node) { return !context_.is_live_master(node); });
    std::optional<Obstacle> obstacle = find_slot_obstacle(context_, diagnosis_, finding_);
    if (obstacle) return withhold(*obstacle);
    if (context_.status.is_healthy() && !context_.is_live_master(*finding_.nodes.begin()))
      return withhold({*finding_.nodes.begin() + " is not a running master", ""});
    const std::vector<Candidate> candidates = generate_candidates();
    if (candidates.empty()) return withhold({"no master can take the slot", ""});
    obstacle = find_plan_obstacle(context_, diagnosis_, finding_, candidates.front());
    if (obstacle) return withhold(*obstacle);
    choose(candidates);
    if (!repair_.has_plan()) return;
    repair_.discards = describe_discarded_data(context_, finding_, repair_.chosen);
    if (!repair_.discards.empty()) repair_.loss = count_exposed_keys();
    std::ranges::move(list_known_risks(context_, finding_, repair_.chosen),
                      std::back_inserter(repair_.risks));
  }

  // The keys of a master that is down or forgotten cannot be counted, so this gives the others.
  std::string count_exposed_keys() const {
    const auto stored = topology_.at(repair_.chosen.owner).facts.count_keys();
    if (!context_.evidence.live || !stored) return "";
    std::uint64_t found = 0;
    for (const auto& [node, count] : finding_.keys) found += count;
    return fmt::format("The running masters have {} of these slots, and {} has {} in all",
                       format_count(found, "key"), repair_.chosen.owner, format_number(*stored));
  }

  // Takes the first of the candidates that pass and have the lowest risk.
  void choose(const std::vector<Candidate>& candidates) {
    const Candidate* best = &candidates.front();
    PlanVerification result = verify_repair(context_, *best);
    for (const Candidate& other : std::span(candidates).subspan(1)) {
      if (result.fault_free.passed() && result.risk() == 0) break;
      if (find_plan_obstacle(context_, diagnosis_, finding_, other) ||
          !describe_discarded_data(context_, finding_, other).empty())
        continue;
      PlanVerification alternative = verify_repair(context_, other);
      if (alternative.fault_free.passed() &&
          (!result.fault_free.passed() || alternative.risk() < result.risk())) {
        best = &other;
        std::swap(result, alternative);
      }
      states_ += alternative.states();
    }
    conclude(*best, std::move(result));
  }

  bool add_unsafe(const UnsafeCandidate& action, const VerificationResult& result) {
    const bool violated = !result.violations.empty();
    std::string effect = violated ? describe_violation(result.violations.front()) : "";
    const auto deletes = [&](Slot slot) { return fix_can_delete(context_, slot); };
    if (action.runs_cluster_fix && std::ranges::any_of(finding_.slots, deletes)) {
      effect = "can delete keys (docs/findings.md)" + (violated ? " and " + effect : "");
    }
    if (!effect.empty()) {
      repair_.unsafe_actions.push_back({action.name, std::move(effect), action.plan,
                                        violated ? result.violations.front() : PlanViolation()});
    }
    return result.verdict != sim::Verdict::inconclusive;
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
  const Names volatile_masters =
      find_active_migrations(evidence.jobs).empty() ? list_volatile_masters(topology) : Names();
  std::vector<scenario::Assumption> assumptions = {
      {"one-slot",
       "the model has one slot with sample keys in database 0, the masters involved (plus "
       "others, to make three), and one synchronized replica of each that has any"},
      {"single-crash",
       fmt::format("no clients, pauses, partitions or MIGRATE timeouts; default server settings; "
                   "{}; bounded message queues",
                   volatile_masters.empty() ? "keys survive a restart"
                                            : "a crash loses the node's keys (no append-only file "
                                              "on " +
                                                  format_names(volatile_masters) + ")")}};
  const std::string& dialect = evidence.dialect;
  if (evidence.dialect_guessed) {
    assumptions.push_back(
        {"version", "server version unknown: checked as " + dialect + " (set it with --dialect)"});
  } else if (!evidence.versions.empty() && evidence.versions != std::set{dialect}) {
    assumptions.push_back({"version", fmt::format("the nodes run {}, but all were checked as {}",
                                                  fmt::join(evidence.versions, " and "), dialect)});
  }
  if (std::string note = protocol::describe_approximation(dialect); !note.empty()) {
    assumptions.push_back({"approximate-version", std::move(note)});
  }
  Names retired;
  for (const auto& [name, member] : topology.members) {
    if (member.is_retired() && !member.line.replica) retired.insert(name);
  }
  if (!retired.empty()) {
    assumptions.push_back({"failed-masters", "failed masters stay down: " + format_names(retired)});
  }
  return assumptions;
}

// Returns the indices of the findings in the order of their repair.
std::vector<std::size_t> order_repairs(const RepairPlans& plans) {
  std::vector<std::size_t> order(plans.repairs.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](std::size_t i) { return plans.repairs[i].kind; });
  return order;
}

void add_unsafe_actions(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                        RepairPlans& plans) {
  constexpr std::size_t kMaxFindings = 8;
  std::size_t checked = 0;
  bool complete = true;
  for (std::size_t i = 0; i < plans.repairs.size(); ++i) {
    Finding& finding = diagnosis.findings[i];
    if (!finding.status && !finding.migration) continue;
    FindingPlanner planner(evidence, diagnosis, options, finding, plans.repairs[i]);
    complete = ++checked <= kMaxFindings && planner.check_unsafe_actions() && complete;
  }
  if (!complete) {
    plans.assumptions.push_back({"truncated", "the search for unsafe actions was truncated"});
  }
}

}  // namespace

RepairPlans plan_repairs(const Evidence& evidence, Diagnosis& diagnosis, const PlanOptions& options,
                         const AnalysisContext& context) {
  for (const View& view : evidence.views) {
    SIM_ASSERT(view.self() == nullptr || diagnosis.topology.find_by_id(view.self()->id) != nullptr);
  }
  RepairPlans plans;
  for (const Finding& finding : diagnosis.findings) plans.repairs.push_back({classify(finding)});
  std::optional<Obstacle> obstacle, disputed;
  if (!diagnosis.blockers.empty()) {
    obstacle = {diagnosis.blockers.front(), ""};
  }
  std::uint64_t states = 0;
  for (const std::size_t i : order_repairs(plans)) {
    Finding& finding = diagnosis.findings[i];
    Repair& repair = plans.repairs[i];
    context.on_progress(fmt::format("checking a plan for finding {}", i + 1));
    if (!obstacle && repair.kind > RepairKind::update_views) obstacle = disputed;
    states += FindingPlanner(evidence, diagnosis, options, finding, repair).run(obstacle);
    // A new epoch would decide that slot too, and its owner could lose the keys.
    if (repair.kind == RepairKind::update_views && !repair.has_plan()) {
      disputed = {"the masters must first agree on slot " + std::to_string(finding.slots.front()),
                  ""};
    }
    const bool permitted = !repair.waits && (repair.discards.empty() || options.allow_data_loss);
    const bool wanted = !finding.warning || (options.include_warnings && !diagnosis.has_problems());
    if (!plans.next && repair.has_plan() && permitted && wanted) plans.next = i;
    if (!obstacle && ((plans.next && options.next_only) || states > kMaxTotalStates)) {
      obstacle = {"it is planned once the other findings are repaired", ""};
    }
  }
  if (states > 0) plans.assumptions = list_assumptions(evidence, diagnosis.topology);
  if (options.unsafe_actions && diagnosis.blockers.empty())
    add_unsafe_actions(evidence, diagnosis, options, plans);
  if (options.budget.exhausted()) diagnosis.unknown.emplace_back("the diagnosis was interrupted");
  return plans;
}

}  // namespace slotlab::repair
