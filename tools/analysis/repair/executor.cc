// A repair is a loop of rounds. Each plans from the last diagnosis, has the plan confirmed,
// executes it and diagnoses again. Throwing RepairStop ends the loop or, with `retry`, restarts it.
// A diagnosis has `findings`, the problems of slots. Its `plans` have one repair for each finding,
// the index of the `next` one to execute, if any, and the `unmet` conditions that forbid them all.
#include "tools/analysis/repair/executor.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/diagnose/plan/steps.h"
#include "tools/analysis/repair/key_checks.h"

namespace slotlab::repair {
namespace {

using protocol::Slot;

constexpr sim::Duration kFirstPause = sim::milliseconds(20);  // of a wait for gossip
// The least time for which the cluster is watched for other tools before the first change.
constexpr sim::Duration kWatchTime = sim::milliseconds(100);
// After a change, cluster_state and replication links can lag behind the node tables.
constexpr sim::Duration kGracePeriod = sim::seconds(5);

SlotSet find_open_slots(const Topology& topology) {
  SlotSet open;
  for (const auto& [name, member] : topology.members) {
    for (const protocol::OpenSlot& each : member.line.migrating) open.set(each.slot);
    for (const protocol::OpenSlot& each : member.line.importing) open.set(each.slot);
  }
  return open;
}

// A set of plans, each with the slots to which it applies.
class PlanSet {
 public:
  void add(const Repair& repair, const SlotSet& slots) { slots_[list_actions(repair)] |= slots; }
  bool contains(const Repair& repair, const SlotSet& slots) const {
    const SlotSet* known = find_or_null(slots_, list_actions(repair));
    return known != nullptr && (slots & ~*known).none();
  }

 private:
  // The recipients and commands of a plan, independent of its slot and its checks.
  using Actions = std::vector<std::pair<std::string, std::string>>;

  static Actions list_actions(const Repair& repair) {
    Actions actions;
    for (const oper::Step& step : substitute_slot(repair.chosen.plan, 0)) {
      if (is_check(step)) continue;  // a query that only tests the cluster's state
      actions.emplace_back(step.to.value,
                           step.move ? step.move->to.value : step.send->command_text.value);
    }
    return actions;
  }

  std::map<Actions, SlotSet> slots_;
};

void require_same_cluster(const Topology& before, const Topology& now) {
  const auto is_listed = [&](const std::string& id) { return now.names.contains(id); };
  if (std::ranges::none_of(std::views::keys(before.names), is_listed))
    throw RepairStop{RepairOutcome::drift, "another cluster replies at the given address"};
  for (const auto& [name, member] : before.members) {
    if (!member.replied || !member.is_owner() || is_listed(member.line.id)) continue;
    throw RepairStop{RepairOutcome::drift, "the cluster has forgotten the running master " + name};
  }
}

class Executor {
 public:
  explicit Executor(const RepairEnvironment& environment)
      : environment_(environment), options_(environment.options), result_(environment.result) {}

  void run() {
    diagnose_cluster(probe_cluster(environment_.transport, options_.probe, options_.plan.budget));
    may_be_open_ = find_open_slots(topology());
    start_ = topology();
    for (unsigned retries = 0;; ++retries) {
      try {
        if (retries > 0) {
          environment_.wait(sim::seconds(retries));
          diagnose_and_check_drift();
        }
        while (run_round() == Next::diagnose_again) diagnose_and_check_drift();
        return conclude();
      } catch (const RepairStop& stop) {
        result_.outcome = stop.outcome;
        result_.reason = stop.reason;
        if (!stop.retry || retries == options_.max_retries) return;
        environment_.context.on_warning(stop.reason + "; diagnosing again");
      }
    }
  }

 private:
  enum class Next : std::uint8_t { diagnose_again, conclude };

  const Diagnosis& diagnosis() const { return result_.last.diagnosis; }
  const RepairPlans& plans() const { return result_.last.plans; }
  const Topology& topology() const { return diagnosis().topology; }

  void diagnose_cluster(Evidence evidence) {
    if (!options_.dialect.empty()) evidence.dialect = options_.dialect;
    Diagnosis latest = diagnose(evidence);
    result_.last = {.evidence = std::move(evidence), .diagnosis = std::move(latest)};
  }

  Evidence probe(ProbeScope scope) const try {
    ProbeOptions options = options_.probe;
    options.scope = scope;
    return probe_cluster(environment_.transport, options, options_.plan.budget);
  } catch (const InputError& error) {
    throw RepairStop{.reason = printable(error.what()), .retry = true};
  }

  // Stops the repair if something else has changed the cluster.
  void diagnose_and_check_drift() {
    // Wait until the node tables agree. The full probe counts keys, which is too expensive to poll.
    while (!describe_disagreement(merge_views(probe(ProbeScope::topology))).empty()) {
      if (!try_to_wait()) break;  // The diagnosis reports the disagreement.
    }
    const Topology previous = topology();
    diagnose_cluster(probe(ProbeScope::topology_and_data));
    require_same_cluster(previous, topology());
    require_no_restart();
    for (const auto& [name, member] : start_.members) {
      const Member* now = topology().find_by_id(member.line.id);
      if (now != nullptr && !now->line.replica) require_no_flush(member, now->facts.statistics);
    }
    const SlotSet opened = find_open_slots(topology()) & ~may_be_open_;
    if (opened.none()) return;
    throw RepairStop{RepairOutcome::drift, "another tool or a restart has opened slot " +
                                               format_slot_list(list_slots(opened))};
  }

  // Keys that have moved are only as durable as the target's persistence and replication.
  void require_no_restart() const {
    for (const auto& [id, run_id] : run_ids_) {
      const Member* member = topology().find_by_id(id);
      if (member == nullptr) continue;
      const bool restarted = !member->facts.run_id.empty() && member->facts.run_id != run_id;
      if (!restarted && !member->is_down()) continue;
      std::string reason = fmt::format("{} has {} during the repair and may have lost keys",
                                       member->name, restarted ? "restarted" : "failed");
      if (const auto keys = count_keys(topology(), result_.slots)) {
        reason += fmt::format(": the slots had {} and now have {}",
                              format_count(result_.keys_before, "key"), format_number(*keys));
      }
      throw RepairStop{RepairOutcome::drift, std::move(reason)};
    }
  }

  // Pauses once for gossip. Returns false if `max_wait` has been used up since the last plan.
  bool try_to_wait() {
    const std::vector<UnmetCondition>& unmet = plans().unmet;
    environment_.context.on_progress(unmet.empty() ? "waiting for the cluster to converge"
                                                   : "waiting: " + unmet.front().fact);
    return backoff_.wait(environment_);
  }

  Next wait_or_conclude() { return try_to_wait() ? Next::diagnose_again : Next::conclude; }

  void make_plans() {
    PlanOptions plan_options = options_.plan;
    plan_options.next_only = has_confirmed_;  // only the first confirmation shows all plans
    if (plan_options.cache == nullptr) plan_options.cache = &cache_;
    Assessment& last = result_.last;
    last.plans = plan_repairs(last.evidence, last.diagnosis, plan_options, environment_.context);
    environment_.check_interrupt();
  }

  // Executes one plan, or else waits if that may help. Another tool may be migrating slots too, so
  // the masters' command counters are read before the planning and again after the confirmation.
  Next run_round() {
    Sessions sessions(environment_.transport, topology());
    if (!diagnosis().findings.empty()) sessions.start_watching_for_other_tools();
    make_plans();
    if (!plans().next) return is_worth_waiting() ? wait_or_conclude() : Next::conclude;
    const Finding& finding = diagnosis().findings[*plans().next];
    const Repair& repair = plans().repairs[*plans().next];
    const SlotSet slots = make_slot_set(finding.slots);
    // No plan is completed twice, which bounds the number of rounds.
    if (completed_.contains(repair, slots)) return wait_or_conclude();
    if (!confirmed_.contains(repair, slots)) confirm();
    sessions.reconnect_on_next_use();  // A server may have closed a connection at the prompt.
    sessions.require_no_other_tool();
    sessions.require_masters_unchanged();
    execute(finding, repair, sessions);
    backoff_ = Backoff(kFirstPause);
    return Next::diagnose_again;
  }

  bool is_cluster_state_ok() const { return diagnosis().impact.refusing.empty(); }  // on all nodes

  // Decides whether a later diagnosis may be better, when there is no plan to execute.
  bool is_worth_waiting() const {
    const bool in_grace_period = result_.commands > 0 && backoff_.elapsed() < kGracePeriod;
    const bool is_blocked = !diagnosis().findings.empty() || !plans().unmet.empty();
    if (is_blocked) return in_grace_period || plans().is_obstacle_temporary();
    if (!is_cluster_state_ok()) return true;  // Nothing else is wrong, so it should recover.
    const bool has_unknown_facts = !diagnosis().list_unknown().empty();  // such as a silent replica
    return in_grace_period && has_unknown_facts;
  }

  void confirm() {
    const bool accepted = environment_.observer.confirm(result_.last);
    environment_.check_interrupt();
    if (!accepted) throw RepairStop{RepairOutcome::declined};
    if (!has_confirmed_) environment_.wait(kWatchTime);  // lets another tool reveal itself
    has_confirmed_ = true;
    for (std::size_t i = 0; i < plans().repairs.size(); ++i) {
      confirmed_.add(plans().repairs[i], make_slot_set(diagnosis().findings[i].slots));
    }
  }

  void execute(const Finding& finding, const Repair& repair, Sessions& sessions) {
    // The planner and confirm() guarantee these conditions. A bug there must not change a node.
    SIM_ASSERT(result_.last.evidence.live && plans().unmet.empty());
    SIM_ASSERT(repair.verification && repair.verification->fault_free.passed());
    SIM_ASSERT(confirmed_.contains(repair, make_slot_set(finding.slots)));
    const oper::Plan& plan = repair.chosen.plan;
    environment_.observer.on_plan_start(result_.last);
    std::vector<Slot> slots = finding.slots;
    if (repair.kind == RepairKind::locate_keys) {
      // INFO keyspace shows keys that the node counts in no slot. This plan only opens their slots,
      // which must be found first. It moves no keys, so it needs no baseline.
      slots = locate_hidden_keys(environment_, sessions, plan);
    } else {
      record_baseline(finding, plan);
    }
    // Even if it throws, run_plan() has added each slot that it has started to `may_be_open_`.
    const SlotSet done = run_plan(environment_, sessions, plan, slots, may_be_open_);
    completed_.add(repair, done);
    environment_.observer.on_plan_end(done.count());
  }

  // Records the key count, run IDs and receivers of keys, which later checks compare or inspect.
  void record_baseline(const Finding& finding, const oper::Plan& plan) {
    const SlotSet added = make_slot_set(finding.slots) & ~result_.slots;
    result_.keys_before += count_keys(topology(), added).value_or(0);
    result_.slots |= added;
    for (const std::string& name : list_plan_nodes(plan)) {
      const Member& member = topology().at(name);
      if (!member.facts.run_id.empty()) run_ids_.emplace(member.line.id, member.facts.run_id);
    }
    for (const oper::Step& step : plan) {
      if (!step.move) continue;
      const bool source_has_keys = finding.status.holders.contains(step.move->from.value);
      if (source_has_keys) receivers_.insert(topology().at(step.move->to.value).line.id);
    }
  }

  // Sets the outcome, unless a check finds that keys are missing and throws RepairStop.
  void conclude() {
    result_.keys_after = count_keys(topology(), result_.slots);
    if (result_.slots.any() && result_.keys_after)
      verify_key_total(environment_, start_, topology(), receivers_);
    const RepairOutcome outcome = classify_final_state();
    if (outcome == RepairOutcome::verified)
      verify_replicas(environment_, start_, topology(), receivers_);
    result_.outcome = outcome;
    // The rounds end with a plan left only if that plan has been completed before.
    const bool was_executed = outcome == RepairOutcome::unrepaired && plans().next;
    result_.reason = was_executed ? "a problem remains although its plan was executed" : "";
  }

  RepairOutcome classify_final_state() const {
    if (diagnosis().status() == Status::failed) {
      const bool is_repair_allowed = plans().unmet.empty();
      if (!diagnosis().findings.empty())
        return is_repair_allowed ? RepairOutcome::unrepaired : RepairOutcome::refused;
      // The problem is a node, such as a dead replica, and no plan repairs a node. If there was
      // nothing else to do, that is the result. Otherwise the result is about the repaired slots.
      if (result_.commands == 0) return RepairOutcome::refused;
    }
    const bool is_healthy =
        diagnosis().findings.empty() && plans().unmet.empty() && is_cluster_state_ok();
    const bool is_all_known = diagnosis().list_unknown().empty() && result_.keys_after;
    return is_healthy && is_all_known ? RepairOutcome::verified : RepairOutcome::unverified;
  }

  const RepairEnvironment& environment_;
  const RepairOptions& options_;
  RepairResult& result_;
  Backoff backoff_{kFirstPause};  // All waits between two plans share one time limit.
  VerificationCache cache_;
  PlanSet confirmed_, completed_;
  bool has_confirmed_ = false;
  std::map<std::string, std::string> run_ids_;  // node id -> run_id, for each node in a plan
  Topology start_;                              // of the first diagnosis
  Names receivers_;                             // the ids of the nodes that were sent keys
  SlotSet may_be_open_;                         // open at the start, or opened by a plan
};

}  // namespace

Status RepairResult::status() const {
  if (outcome == RepairOutcome::verified) return Status::passed;
  const bool unknown =
      outcome == RepairOutcome::unverified || outcome == RepairOutcome::interrupted;
  return unknown ? Status::inconclusive : Status::failed;
}

RepairResult repair_cluster(Transport& transport, const RepairOptions& options,
                            RepairObserver& observer, const AnalysisContext& context) {
  RepairResult result;
  const RepairEnvironment environment{transport, options, observer, context, result};
  Executor(environment).run();
  return result;
}

}  // namespace slotlab::repair
