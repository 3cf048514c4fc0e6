#include "tools/analysis/repair/execute/executor.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/repair/execute/key_checks.h"
#include "tools/analysis/repair/execute/plan_set.h"
#include "tools/analysis/repair/findings/checks.h"
#include "tools/analysis/repair/findings/replica_data.h"
#include "tools/analysis/repair/plan/hazards.h"
#include "tools/analysis/repair/plan/steps.h"

namespace slotlab::repair {
namespace {

using protocol::Slot;

constexpr sim::Duration kFirstPause = sim::milliseconds(20);
// The least time for which the cluster is watched for other tools before the first change.
constexpr sim::Duration kWatchTime = sim::milliseconds(100);
// After a change, cluster_state and replication links can lag behind the node tables.
constexpr sim::Duration kGracePeriod = sim::seconds(5);
// A working replica starts its sync within this time: it retries every second, and by default the
// master waits 5 s for further replicas (repl-diskless-sync-delay).
constexpr sim::Duration kReconnectTime = sim::seconds(8);
// Before a slot is migrated back. On Valkey, a heartbeat from before the first handover would end
// the new import early, and the keys that have not moved would be deleted.
constexpr sim::Duration kHeartbeatDrainTime = sim::seconds(2);

SlotSet to_slot_set(const std::vector<Slot>& slots) {
  SlotSet set;
  for (const Slot slot : slots) set.set(slot);
  return set;
}

SlotSet find_open_slots(const Topology& topology) {
  SlotSet open;
  for (const auto& [name, member] : topology.members) {
    for (const auto* open_slots : {&member.line.migrating, &member.line.importing}) {
      for (const protocol::OpenSlot& each : *open_slots) open.set(each.slot);
    }
  }
  return open;
}

// Returns a node, possibly a replica, whose slot map differs from the owners' claims, or "".
std::string find_stale_view(const Topology& topology) {
  for (const auto& [name, member] : topology.members) {
    for (const auto& [viewer, line] : member.seen_by) {
      if (member.replied && make_slot_set(line) != member.slots) return viewer;
    }
  }
  return "";
}

// Adds the second half of Candidate::returns_slot, for those of `slots` that have reached `owner`.
void request_return(const std::string& owner, const std::string& source, SlotSet slots,
                    Diagnosis& diagnosis) {
  const auto& members = diagnosis.topology.members;
  if (!members.contains(owner) || !members.contains(source))
    throw RepairStop{RepairOutcome::drift, "a master has left before its slots were migrated back"};
  slots &= members.at(owner).slots;
  for (const Finding& other : diagnosis.findings) slots &= ~to_slot_set(other.slots);
  if (slots.none()) return;
  Finding finding{
      .slots = list_slots(slots),
      .nodes = {source},
      .problem = "temporarily owned by " + owner,
      .data_at_risk = "all keys of that node, if its failed former master restarts",
      .next_step = "Migrate these slots back to " + source + ".",
      .status = SlotStatus{
          .claimants = {owner}, .views = {{owner, owner}, {source, owner}}, .holders = {owner}}};
  if (const auto keys = count_keys(diagnosis.topology, slots)) finding.keys[owner] = *keys;
  const auto first_warning = std::ranges::find_if(diagnosis.findings, &Finding::warning);
  diagnosis.findings.insert(first_warning, std::move(finding));
}

class Executor {
 public:
  explicit Executor(const RepairEnvironment& environment)
      : environment_(environment),
        options_(environment.options),
        result_(environment.result),
        last_(result_.last) {}

  void run() {
    diagnose_cluster(probe_cluster(environment_.transport, options_.probe, options_.plan.budget));
    known_slots_ = find_open_slots(topology());
    start_ = topology();
    // An atomic migration can also finish by itself, and lose keys (docs/findings.md, 3).
    for (const Finding& finding : last_.diagnosis.findings) {
      if (finding.migration) watch(to_slot_set(finding.slots));
    }
    for (unsigned retries = 0;; ++retries) {
      try {
        if (retries > 0) {
          retried_ = true;
          environment_.wait(sim::seconds(retries));
          diagnose_again();
        }
        while (run_round()) diagnose_again();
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
  const Topology& topology() const { return last_.diagnosis.topology; }

  void diagnose_cluster(Evidence evidence) {
    if (!options_.dialect.empty()) {
      evidence.dialect = options_.dialect;
      evidence.dialect_guessed = false;
    }
    last_.diagnosis = diagnose(evidence);
    last_.evidence = std::move(evidence);
    last_.plans = {};
    for (const auto& [nodes, slots] : returns_)
      request_return(nodes.first, nodes.second, slots, last_.diagnosis);
  }

  Evidence probe(ProbeScope scope) const try {
    ProbeOptions options = options_.probe;
    options.scope = scope;
    return probe_cluster(environment_.transport, options, options_.plan.budget);
  } catch (const InputError& error) {
    throw RepairStop{.reason = printable(error.what()), .retry = true};
  }

  // Counting keys is the expensive part, so it waits for the node tables.
  void diagnose_again() {
    while (!have_epochs_converged(merge_views(probe(ProbeScope::topology))) && wait_for_gossip()) {
    }
    const Names before = list_member_ids();
    const auto owners = list_running_owners();
    const Topology previous = topology();
    diagnose_cluster(probe(ProbeScope::topology_and_data));
    if (std::ranges::none_of(before,
                             [&](const auto& id) { return topology().names.contains(id); })) {
      throw RepairStop{RepairOutcome::drift, "another cluster replies at the given address"};
    }
    // The slots of a forgotten master look unassigned, although it still has their keys.
    for (const auto& owner : owners) {
      const std::string &id = owner.first, &name = owner.second;
      // Gossip repeats a FORGET for 60 s, so a node can drop a master that it has just met.
      const Member* now = topology().find_by_id(id);
      const auto knew = [&](const std::string& viewer) {
        return previous.at(name).seen_by.contains(viewer);
      };
      if (now != nullptr && std::ranges::none_of(now->unknown_to, knew)) continue;
      throw RepairStop{RepairOutcome::drift,
                       fmt::format("the cluster has forgotten the running master {0}. Wait 60 "
                                   "seconds for CLUSTER FORGET to expire, then add --from {0}",
                                   name)};
    }
    require_no_restart();
    for (const auto& [name, member] : start_.members) {
      const Member* now = topology().find_by_id(member.line.id);
      if (now != nullptr && !now->line.replica) require_no_flush(member, now->facts.statistics);
    }
    const SlotSet opened = find_open_slots(topology()) & ~known_slots_;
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

  // Names by node id.
  std::map<std::string, std::string> list_running_owners() const {
    std::map<std::string, std::string> owners;
    for (const auto& [name, member] : topology().members) {
      if (member.replied && member.is_owner()) owners[member.line.id] = name;
    }
    return owners;
  }

  Names list_member_ids() const {
    Names ids;
    for (const auto& [id, name] : topology().names) ids.insert(id);
    return ids;
  }

  bool wait_for_gossip() {
    environment_.context.on_progress("waiting for the cluster to converge");
    return backoff_.wait(environment_);
  }

  // Executes one plan or waits. Returns false if there is nothing more to do.
  bool run_round() {
    Sessions sessions(environment_.transport, topology());
    if (last_.diagnosis.has_problems()) sessions.require_no_other_tool();
    PlanOptions plan_options = options_.plan;
    plan_options.next_only = !confirmed_.empty();
    if (plan_options.cache == nullptr) plan_options.cache = &cache_;
    last_.plans = plan_repairs(last_.evidence, last_.diagnosis, plan_options, environment_.context);
    environment_.check_interrupt();
    if (!last_.plans.next) return (may_change_by_itself() && wait_for_gossip()) || await_forget();
    const Finding& finding = last_.diagnosis.findings[*last_.plans.next];
    const Repair& repair = last_.plans.repairs[*last_.plans.next];
    // No plan is completed twice, which bounds the number of rounds.
    if (completed_.contains(repair, to_slot_set(finding.slots))) return wait_for_gossip();
    // A master that has only just failed is likely to return between the two migrations.
    if (repair.chosen.returns_slot && retried_ && returns_.empty())
      throw RepairStop{RepairOutcome::drift, "the target has failed; restart it before the repair"};
    const bool asks = !confirmed_.contains(repair, to_slot_set(finding.slots));
    if (asks) confirm();
    if (finding.status && finding.status->is_healthy()) environment_.wait(kHeartbeatDrainTime);
    if (finding.migration && !can_lose_keys(finding.migration->job) && !have_migrations_stalled())
      return wait_for_gossip();
    sessions.disconnect();  // servers and proxies close connections that were idle at the prompt
    sessions.require_no_other_tool();
    sessions.require_masters_unchanged();
    for (const oper::Step& step : finding.commands) {
      if (is_cluster_command(step, "FAILOVER"))
        sessions.require_same_data(topology().at(step.to.value));
    }
    // A node that has the data may have returned while the operator was reading the plan.
    if (asks && !repair.discards.empty()) return true;
    execute(finding, repair, sessions);
    backoff_ = Backoff(kFirstPause);
    return true;
  }

  // Since Redis 7.2, each heartbeat repeats the FORGET commands of the last 60 s, and every node
  // sends one per second. Returns whether a new diagnosis must show that a met node has stayed.
  bool await_forget() {
    if (!std::exchange(has_met_, false)) return false;
    environment_.context.on_progress("checking that the nodes stay connected");
    environment_.wait(kGracePeriod);
    return true;
  }

  // `successor` is a replica whose keys count in place of its master's.
  void watch(SlotSet slots, const Member* successor = nullptr) {
    slots &= ~watched_;
    watched_ |= slots;
    watched_keys_ += count_keys(topology(), slots).value_or(0);
    if (successor != nullptr) watched_keys_ += count_keys_in(successor->facts.replica_keys, slots);
  }

  bool can_lose_keys(const MigrationJob& job) const {
    return find_incompatible_node(topology(), *topology().find_by_id(job.source),
                                  *topology().find_by_id(job.target)) != nullptr;
  }

  // A promoted or emptied master makes replicas sync, and a failover before that loses keys. A plan
  // may also be withheld for a replica that is about to reconnect.
  bool expects_replica() const {
    const bool withheld = std::ranges::any_of(
        last_.plans.repairs, [](const Repair& each) { return !each.no_plan_reason.empty(); });
    for (const auto& [name, replica] : topology().members) {
      if (replica.master.empty() || replica.is_down() || topology().at(replica.master).is_down() ||
          describe_broken_link(last_.evidence, replica).empty())
        continue;
      const bool changed = changed_.contains(replica.line.master_id);
      if (changed && (replica.facts.syncing || replica.facts.loading)) return true;
      if ((changed || withheld) && backoff_.elapsed() < kReconnectTime) return true;
    }
    return false;
  }

  bool may_change_by_itself() const {
    const Status status = last_.diagnosis.status();
    if (expects_replica()) return true;
    // A failover in progress can look like two masters of one slot, and so can a returning master.
    if (has_disputed_slots(topology()) && backoff_.elapsed() < kGracePeriod) return true;
    if (status != Status::failed && !find_stale_view(topology()).empty()) return true;
    if (status == Status::passed) return false;
    if (has_finding(last_.diagnosis, FindingKind::cluster_state)) return true;  // after a restart
    // A master that was reconnected keeps its fail flag for two node timeouts.
    if (result_.commands > 0 && has_finding(last_.diagnosis, FindingKind::partition)) return true;
    return std::ranges::any_of(last_.plans.repairs, &Repair::waits) ||
           (result_.commands > 0 && backoff_.elapsed() < kGracePeriod);
  }

  void confirm() {
    const bool accepted = environment_.observer.confirm(last_);
    environment_.check_interrupt();
    if (!accepted) throw RepairStop{RepairOutcome::declined};
    if (confirmed_.empty()) environment_.wait(kWatchTime);
    for (std::size_t i = 0; i < last_.plans.repairs.size(); ++i) {
      confirmed_.add(last_.plans.repairs[i], to_slot_set(last_.diagnosis.findings[i].slots));
    }
  }

  // A cancellation affects all migrations of a node, so none may have made progress. A migration
  // that restarts makes progress only by exceeding its earlier key count.
  bool have_migrations_stalled() {
    constexpr sim::Duration kInterval = sim::seconds(2);
    auto most = measure_migrations(last_.evidence, environment_.transport);
    for (sim::Duration idle, total; idle < options_.stall_time; total = total + kInterval) {
      environment_.context.on_progress("watching the progress of the atomic slot migration");
      environment_.wait(kInterval);
      idle = idle + kInterval;
      const auto received =
          measure_migrations(probe(ProbeScope::topology_and_data), environment_.transport);
      if (received.size() != most.size()) return false;
      for (const auto& [id, count] : received) {
        if (!most.contains(id)) return false;
        if (count > most[id]) idle = {};
        most[id] = std::max(most[id], count);
      }
      if (idle.us == 0 && total >= options_.max_wait) {
        throw RepairStop{RepairOutcome::drift, "an atomic slot migration is making progress"};
      }
    }
    return true;
  }

  // The planner and the confirmation establish all of this. A bug in them must not reach a node.
  void assert_executable(const Finding& finding, const Repair& repair) const {
    SIM_ASSERT(last_.evidence.live && !last_.evidence.redacted && repair.has_plan());
    SIM_ASSERT(!repair.waits && confirmed_.contains(repair, to_slot_set(finding.slots)));
    SIM_ASSERT(options_.plan.allow_data_loss ||
               (repair.discards.empty() && !finding.discards_data));
    SIM_ASSERT(options_.plan.include_warnings || !finding.warning);
    SIM_ASSERT(last_.diagnosis.impact.split.none());
    SIM_ASSERT(!repair.verification || repair.verification->fault_free.passed());
    if (repair.kind == RepairKind::node_commands) return;
    SIM_ASSERT(repair.verification && last_.diagnosis.blockers.empty());
    if (!repair.is_per_slot()) return;
    for (const oper::Step& step : repair.chosen.plan) {
      const Member& member = topology().at(step.to.value);
      SIM_ASSERT(member.replied && member.facts.failure.empty(), member.name);
      if (!step.move || !finding.status->may_have_keys(member.name)) continue;
      SIM_ASSERT(!find_replica_obstacle({last_.evidence, topology(), *finding.status}, member,
                                        topology().at(step.move->to.value)),
                 member.name);
    }
  }

  void execute(const Finding& finding, const Repair& repair, Sessions& sessions) {
    assert_executable(finding, repair);
    const oper::Plan& plan = repair.chosen.plan;
    for (const oper::Step& step : plan) {
      changed_.insert(topology().at(step.to.value).line.id);
      if (is_cluster_command(step, "FAILOVER"))
        watch(to_slot_set(finding.slots), &topology().at(step.to.value));
      if (!step.move || !finding.status->may_have_keys(step.to.value)) continue;
      const Member& target = topology().at(step.move->to.value);
      receivers_.insert(target.line.id);
      if (!repair.discards.empty() && target.facts.memory && target.facts.memory->evicts_above > 0)
        may_evict_.insert(target.line.id);
    }
    has_met_ = has_met_ || finding.kind == FindingKind::unknown_node;
    PlanRunner runner(environment_, topology(), sessions, plan);
    environment_.observer.on_plan_start(last_);
    if (repair.chosen.returns_slot) {
      returns_[{repair.chosen.owner, *finding.status->claimants.begin()}] |=
          to_slot_set(finding.slots);
    }
    SlotSet done;
    if (repair.kind == RepairKind::locate_keys) {
      done =
          run_for_slots(runner, plan, locate_hidden_keys(environment_, topology(), sessions, plan));
    } else if (repair.is_per_slot()) {
      const SlotSet added = to_slot_set(finding.slots) & ~result_.slots;
      result_.keys_before += count_keys(topology(), added).value_or(0);
      result_.slots |= added;
      for (const std::string& name : list_plan_nodes(plan)) {
        const Member& member = topology().at(name);
        if (!member.facts.run_id.empty()) run_ids_.emplace(member.line.id, member.facts.run_id);
      }
      done = run_for_slots(runner, plan, finding.slots);
    } else {
      runner.run(plan, repair.chosen.summary);
      done = to_slot_set(finding.slots);
    }
    completed_.add(repair, done);
    environment_.observer.on_plan_end(done.count());
  }

  // The plan was verified with the diagnosed epochs. Once it has changed one, the remaining slots
  // need a new diagnosis and a new check. Returns the completed slots.
  SlotSet run_for_slots(PlanRunner& runner, const oper::Plan& plan,
                        const std::vector<Slot>& slots) {
    SlotSet done;
    for (std::size_t i = 0; i < slots.size() && !runner.has_new_epoch(); ++i) {
      known_slots_.set(slots[i]);
      try {
        runner.run(substitute_slot(plan, slots[i]),
                   fmt::format("slot {} ({} of {})", slots[i], i + 1, slots.size()));
      } catch (RepairStop& stop) {
        if (!stop.reason.empty()) stop.reason = fmt::format("slot {}: {}", slots[i], stop.reason);
        throw;
      }
      done.set(slots[i]);
    }
    return done;
  }

  void conclude() {
    const Status status = last_.diagnosis.status();
    const std::string stale = find_stale_view(topology());
    result_.keys_after = count_keys(topology(), result_.slots);
    verify_total(result_.slots, result_.keys_before);
    if (status == Status::failed) {
      result_.outcome = RepairOutcome::unrepaired;
      result_.reason = last_.plans.next ? "a problem remains although its plan was executed" : "";
      return;
    }
    const bool verified = status == Status::passed && stale.empty() && result_.keys_after;
    result_.outcome = verified ? RepairOutcome::verified : RepairOutcome::unverified;
    result_.reason = stale.empty() ? "" : "the slot map of " + stale + " is not current";
    if (!verified) return;
    verify_total(watched_, watched_keys_);
    verify_replicas(environment_, start_, topology(), receivers_);
  }

  void verify_total(const SlotSet& slots, std::uint64_t before) const {
    const auto after = count_keys(topology(), slots);
    if (slots.none() || !after) return;
    verify_key_total(environment_, start_, topology(),
                     {slots, before, *after, receivers_, may_evict_});
  }

  const RepairEnvironment& environment_;
  const RepairOptions& options_;
  RepairResult& result_;
  Assessment& last_;
  Backoff backoff_{kFirstPause};  // since the last completed plan
  VerificationCache cache_;
  PlanSet confirmed_, completed_;
  std::map<std::pair<std::string, std::string>, SlotSet> returns_;  // by target and source
  std::map<std::string, std::string> run_ids_;  // of the nodes in plans for slots, by node id
  Topology start_;                              // of the first diagnosis
  Names changed_, receivers_;  // the ids of the nodes in executed plans, and of those sent keys
  Names may_evict_;            // receivers whose plan has announced a loss
  SlotSet watched_;            // of promotions and atomic migrations
  std::uint64_t watched_keys_ = 0;
  bool retried_ = false, has_met_ = false;
  SlotSet known_slots_;  // open at the start, or opened by a plan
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
