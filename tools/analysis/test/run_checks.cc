// Checks one run of the program under test. While it runs, observe() samples the cluster and notes
// in `invariants_` the command at which each violation begins; `position_` is the last mutating
// command. At the end, check_end_state() gets the verdict from the monitor, and attribute() joins
// the two: slot 7 has no owner in the end, and has had none since command 12.
// `baseline_` is the run without faults, and is null in that run itself.
#include "tools/analysis/test/run_checks.h"

#include <fmt/format.h>

#include <set>

#include "models/properties/goal.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"

namespace slotlab::test {
namespace {

using properties::Violation;
using sim::Verdict;
using Origin = TestViolation::Origin;

// A command such as CLUSTER FAILOVER or MIGRATESLOTS takes effect some time after its reply.
constexpr unsigned kSamplesPerMutation = 12;
// If more slots have keys, sample() does not list keys. That affects the causes, not the verdict.
constexpr std::size_t kMaxMonitoredKeySlots = 16;

std::vector<scenario::CheckSpec> list_testable_checks(const scenario::Scenario& scenario) {
  std::vector<scenario::CheckSpec> checks = list_named_checks(scenario);
  std::erase_if(checks, [](const scenario::CheckSpec& check) { return !is_testable(check); });
  return checks;
}

// Every injected fault ends, so only the program can have left a node down.
std::optional<Violation> find_stopped_member(const ClusterSnapshot& members) {
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status < sim::Status::down || !node.view) continue;
    for (const NodeSnapshot& peer : members.nodes) {
      if (peer.status != sim::Status::up || !peer.view) continue;
      if (peer.view->find_node(node.view->myself().id))
        return Violation{.property = properties::kMembersRunning, .nodes = {node.name, peer.name}};
    }
  }
  return std::nullopt;
}

}  // namespace

RunChecks::RunChecks(const ToolTestOptions& options, serve::ClusterServer& server, CommandLog& log,
                     TestRun& run, const TestRun* baseline)
    : options_(options),
      server_(server),
      log_(log),
      run_(run),
      baseline_(baseline),
      monitor_(server.cluster(), server.scenario(), properties::kToolTest,
               list_testable_checks(options.scenario)),
      invariants_(monitor_.checks()),
      traffic_(options, server.cluster(), monitor_, position_, run.outcome),
      initial_(take_snapshot()),
      initial_topology_(encode_topology(initial_)),
      starts_without_slots_(add_assigned_slots({}, initial_).empty()) {
  monitor_.set_participants(*this);
  if (options.goal) evaluate_goal(initial_);  // report an invalid goal before the program starts
  observe(/*with_keys=*/true);
  position_.origin = Origin::none;  // later violations are not part of the initial state
}

// Updates the invariants, and returns the members of the cluster. `with_keys` also lists the stored
// keys, which is slow, to detect a lost or an orphaned one.
ClusterSnapshot RunChecks::observe(bool with_keys) {
  using properties::kNoKeyLoss, properties::kNoOrphanedKeys;
  ClusterSnapshot members =
      monitor_.select_members(with_keys ? take_snapshot() : monitor_.take_snapshot());
  invariants_.observe(members, position_);
  if (!with_keys || !are_all_running(members)) return members;
  const properties::SnapshotResult orphan = monitor_.evaluate(kNoOrphanedKeys, members);
  std::optional<Violation> orphaned;
  if (orphan.verdict == Verdict::violated) orphaned = orphan.violation;
  invariants_.record(kNoOrphanedKeys, orphaned, position_);
  const std::optional<std::string> key = traffic_.find_missing_key(members);
  // If the missing key is no longer the same, end its violation, so that a new one begins here.
  if (is_violated(kNoKeyLoss) && invariants_.active().at(kNoKeyLoss).key != key) {
    invariants_.record(kNoKeyLoss, std::nullopt, position_);
  }
  if (key)
    invariants_.record(kNoKeyLoss, Violation{.property = kNoKeyLoss, .key = *key}, position_);
  return members;
}

void RunChecks::record_command(std::uint64_t number, const ToolCommand& command,
                               const protocol::Args& args) {
  if (!command.is_mutating) return;
  position_ = {Origin::command, number};
  last_slot_ = find_command_slot(args);
  const bool may_set_ttl = !command.is_migrate() && !command.is("CLUSTER");
  if (may_set_ttl) traffic_.watch_ttls();
  affects_keys_ = !last_slot_ || std::ranges::binary_search(traffic_.key_slots(), *last_slot_);
  remaining_samples_ = affects_keys_ ? kSamplesPerMutation : 1;
  // A model node turns SHUTDOWN into an injected crash, so it is not recorded as a command too.
  if (server_.has_model_nodes() && command.is("SHUTDOWN")) return;
  monitor_.record_command(command.node, args);
}

bool RunChecks::sample() {
  if (remaining_samples_ == 0) return false;
  --remaining_samples_;
  observe(/*with_keys=*/affects_keys_ && traffic_.key_slots().size() <= kMaxMonitoredKeySlots);
  if (affects_keys_) traffic_.run_round(last_slot_);
  return true;
}

void RunChecks::record_exit() {
  observe(/*with_keys=*/true);
  position_.origin = Origin::after_exit;
}

void RunChecks::settle() {
  const auto advance = [&](sim::Duration time) {
    server_.advance(time);
    return true;
  };
  if (monitor_.await_quiescence({.advance = advance}) != cluster::Quiescence::reached) {
    run_.outcome.add_inconclusive("the cluster did not become quiescent");
  }
}

// If a fault has made B1 replace B, a goal that gives a slot to B is met if B1 owns it. This swaps
// the two names in `snapshot`, so that the goal need not change.
void RunChecks::exchange_failed_over_names(ClusterSnapshot& snapshot) const {
  if (baseline_ == nullptr) return;
  const std::vector<std::string> masters = list_masters(snapshot);  // each node's master, or ""
  const auto index_of = [&](const auto& node) { return server_.cluster().find_fault_target(node); };
  std::set<std::string> exchanged;
  for (const auto& [name, successor, follows_fault] : monitor_.history().failovers()) {
    const std::size_t old_master = index_of(name), new_master = index_of(successor);
    const bool is_still_replaced = masters[old_master] == successor;
    if (!follows_fault || !is_still_replaced) continue;
    const bool is_intended = baseline_->final_masters[old_master] == successor;
    if (is_intended || !exchanged.insert(name).second) continue;
    std::swap(snapshot.nodes[old_master].name, snapshot.nodes[new_master].name);
  }
}

properties::SnapshotResult RunChecks::evaluate_goal(ClusterSnapshot snapshot) const {
  if (*options_.goal == kUnchangedGoal) {
    const bool has_mutated = position_.command != 0;
    if (!has_mutated || encode_topology(snapshot) == initial_topology_) return {Verdict::holds};
    const bool has_failover =
        std::ranges::any_of(monitor_.history().failovers(), &cluster::Failover::follows_fault);
    if (baseline_ == nullptr || !has_failover) return {Verdict::violated};
    return {.unknown = "the program's changes cannot be separated from those of the failover"};
  }
  exchange_failed_over_names(snapshot);
  return properties::evaluate_goal(*options_.goal, snapshot);
}

std::optional<std::string> RunChecks::observe_goal() {
  const ClusterSnapshot members = observe(/*with_keys=*/false);
  for (const auto& [property, violation] : invariants_.active()) {
    if (is_snapshot_property(*properties::find_property(property))) return std::nullopt;
  }
  if (evaluate_goal(take_snapshot()).verdict != Verdict::holds) return std::nullopt;
  return encode_topology(members);
}

void RunChecks::check_failovers() {
  for (const Violation& slot : find_unserved_slots(observe(/*with_keys=*/false))) {
    if (slot.kind == Violation::Kind::promoted_without_slot)
      run_.outcome.add(position_.locate(slot));
  }
}

void RunChecks::check_owners() {
  observe(/*with_keys=*/true);
  if (!is_violated(properties::kSlotHasOwner)) return;
  const TestViolation& violation = invariants_.active().at(properties::kSlotHasOwner);
  if (violation.origin != Origin::initial_state) run_.outcome.add(violation);
}

// Tells the monitor whether a violation of `property` is unfinished work, which an interruption
// excuses, rather than damage. Examples are a violation that the program was started to repair,
// and the unassigned slots of a new cluster.
properties::LossFacts RunChecks::describe_task(const std::string& property) const {
  const auto& active = invariants_.active();
  const bool is_initial =
      active.contains(property) && active.at(property).origin == Origin::initial_state;
  const bool is_work_of_program =
      is_initial || starts_without_slots_ || property == properties::kReplicasHaveMaster;
  return {.is_unfinished = is_work_of_program, .was_interrupted = !must_be_complete_};
}

// Adds the position at which the property was last seen to become false, and the names of nodes.
TestViolation RunChecks::attribute(Violation violation) const {
  violation.rename_nodes([&](const std::string& text) { return log_.substitute_names(text); });
  if (violation.kind == Violation::Kind::expiring_key) return position_.locate(violation);
  const auto known = invariants_.active().find(violation.property);
  if (known == invariants_.active().end()) return {violation};
  return {violation, known->second.origin, known->second.since};
}

// Refines the violation of a final read. A missing key is either lost, or orphaned on a node that
// does not serve it. Either a miss or a wrong value may be due to an unfinished migration.
Violation RunChecks::interpret_read(Violation read, const ClusterSnapshot& members) const {
  const bool is_stored = cluster::has_copy(read.key, members) == true;
  const bool is_wrong_value = read.kind == Violation::Kind::wrong_read;
  if (!is_wrong_value) {
    read = {.property = is_stored ? properties::kNoOrphanedKeys : properties::kNoKeyLoss,
            .kind = is_stored ? Violation::Kind::unserved_copy : Violation::Kind::general,
            .key = read.key,
            .severity = read.severity,
            .excuse = read.excuse};
  }
  // Finishing a migration can correct a wrong value only if a second master has a copy of the key.
  const auto stores_key = [&](const NodeSnapshot& node) {
    return node.view && node.view->myself().master &&
           cluster::has_copy(read.key, ClusterSnapshot{{node}}) == true;
  };
  if (is_wrong_value && std::ranges::count_if(members.nodes, stores_key) < 2) return read;
  if (!is_stored || !read.excuse.empty()) return read;  // lost permanently, or excused already
  // If the slot is open, its migration can make the key readable, so this is unfinished work.
  const protocol::Slot slot = protocol::key_slot(read.key);
  const auto open =
      properties::evaluate_property(properties::kNoOpenSlots, members, {{slot, slot}});
  read.rate(properties::classify(
      {.is_unfinished = open.verdict == Verdict::violated, .was_interrupted = !must_be_complete_}));
  return read;
}

// Marks the run as inconclusive if only slots without keys moved, as no key can then be lost.
void RunChecks::check_key_coverage(const ClusterSnapshot& snapshot) {
  const auto find_claimant = [](const ClusterSnapshot& state, protocol::Slot slot) {
    for (const NodeSnapshot& node : state.nodes) {
      if (node.view && node.view->find_owner(slot) == &node.view->myself()) return node.name;
    }
    return std::string();
  };
  const auto has_moved = [&](protocol::Slot slot) {  // by a migration, not only by failovers
    std::string from = find_claimant(initial_, slot);
    const std::string to = find_claimant(snapshot, slot);
    for (const cluster::Failover& failover : monitor_.history().failovers()) {
      if (from != to && failover.master == from) from = failover.successor;
    }
    return !from.empty() && !to.empty() && from != to;
  };
  if (std::ranges::any_of(traffic_.key_slots(), has_moved)) return;
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (!has_moved(slot)) continue;
    return run_.outcome.add_inconclusive(fmt::format(
        "key loss is not checked: slot {} has moved, but no slot with keys; add 'keys' for it to "
        "the scenario",
        slot));
  }
}

std::optional<TestViolation> RunChecks::find_unmet_goal() {
  const ClusterSnapshot snapshot = take_snapshot();
  if (options_.goal) {
    const properties::SnapshotResult goal = evaluate_goal(snapshot);
    if (goal.verdict == Verdict::inconclusive)
      run_.outcome.add_inconclusive(printable(goal.unknown));
    if (goal.verdict != Verdict::violated) return std::nullopt;
    return TestViolation{
        {.property = properties::kGoal, .values = {*options_.goal, describe_roles(snapshot)}}};
  }
  if (encode_topology(snapshot) == initial_topology_) {
    return TestViolation{{.property = properties::kGoal, .kind = Violation::Kind::no_change}};
  }
  if (!options_.scenario.servers.require_full_coverage) return std::nullopt;
  const auto coverage = properties::evaluate_property(properties::kSlotHasOwner, snapshot);
  if (coverage.verdict != Verdict::violated) return std::nullopt;
  return TestViolation{coverage.violation};
}

std::optional<TestViolation> RunChecks::find_open_slot() {
  observe(/*with_keys=*/false);
  if (!is_violated(properties::kNoOpenSlots)) return std::nullopt;
  return attribute(invariants_.active().at(properties::kNoOpenSlots));
}

void RunChecks::check_end_state(bool must_be_complete) {
  must_be_complete_ = must_be_complete;
  observe(/*with_keys=*/true);
  const ClusterSnapshot snapshot = take_snapshot();
  const auto unmet = must_be_complete ? find_unmet_goal() : std::nullopt;
  const cluster::FinalJudgement result = monitor_.finish();
  TestOutcome& outcome = run_.outcome;
  for (const Violation& each : result.violations) {
    const bool is_read = each.property == properties::kNoLostWrites;
    outcome.add(attribute(is_read ? interpret_read(each, result.members) : each));
  }
  for (const Violation& defect : result.defects) outcome.add(attribute(defect));
  for (const Violation& slot : find_unserved_slots(result.members)) outcome.add({slot});
  // A violation that has ended still counts if its property must hold at all times.
  for (const TestViolation& each : invariants_.resolved()) {
    if (invariants_.is_invariant(each.property) && each.origin != Origin::initial_state)
      outcome.add(each);
  }
  const bool allows_stop =
      std::ranges::count(options_.scenario.skipped_checks, properties::kMembersRunning) > 0;
  if (auto stopped = find_stopped_member(result.members); stopped && !allows_stop) {
    stopped->rate(
        properties::classify({.is_unfinished = true, .was_interrupted = !must_be_complete}));
    outcome.add({*stopped});
  }
  if (unmet) outcome.add(*unmet);
  if (are_all_running(result.members)) traffic_.check_writable();
  for (const auto& [check, reason] : result.unchecked) {
    // A lost slot or master explains why a key cannot be read.
    if (reason == cluster::kUnservedKey && outcome.severity() > sim::Severity::transient) continue;
    outcome.add_inconclusive(printable(fmt::format("cannot check {}: {}", check, reason)));
  }
  if (baseline_ == nullptr) check_key_coverage(snapshot);
  run_.resolved = invariants_.resolved();
  run_.final_masters = list_masters(snapshot);
  run_.outcome.client_writes = traffic_.acknowledged_writes();
}

}  // namespace slotlab::test
