#include "tools/analysis/tool_test/run_checks.h"

#include <fmt/format.h>

#include "models/properties/goal.h"
#include "models/protocol/key_slot.h"
#include "sim/base/printable.h"

namespace slotlab::tool_test {
namespace {

using sim::Severity;
using sim::Verdict;
using Origin = Violation::Origin;

// A command such as CLUSTER FAILOVER or MIGRATESLOTS takes effect some time after its reply.
constexpr unsigned kSamplesPerMutation = 12;
// With more slots, keys are listed only at the end. That affects the causes, not the verdict.
constexpr std::size_t kMaxMonitoredKeySlots = 16;
// An older write has reached the replicas; simulated latencies are about 1 ms.
constexpr sim::Duration kReplicationLag = sim::milliseconds(20);

// Adds the keys that Redis 8 hides from GETKEYSINSLOT because the node does not serve their slot.
void add_hidden_keys(const node::Node& model, NodeSnapshot& node) {
  for (auto& [slot, keys] : node.keys) {
    if (!keys.empty()) continue;
    for (const auto& [key, value] : model.state().keys[*model.settings().slots.find_class(slot)]) {
      if (protocol::key_slot(key) == slot) keys.push_back(key);
    }
  }
}

}  // namespace

RunChecks::RunChecks(const ToolTestOptions& options, serve::ClusterServer& server, CommandLog& log,
                     TestRun& run, const TestRun* baseline)
    : options_(options),
      server_(server),
      log_(log),
      run_(run),
      baseline_(baseline),
      traffic_(options, server.cluster(), position_) {
  const ClusterSnapshot snapshot = take_snapshot(/*with_keys=*/true);
  initial_topology_ = encode_topology(snapshot);
  initial_slots_ = add_assigned_slots({}, snapshot);
  if (options.goal) evaluate_goal(snapshot);  // report an invalid goal before the program starts
  observe(/*with_keys=*/true);
  position_.origin = Origin::none;
}

ClusterSnapshot RunChecks::take_snapshot(bool with_keys) {
  if (!with_keys) return server_.cluster().snapshot();
  ClusterSnapshot snapshot = server_.cluster().snapshot(traffic_.key_slots());
  if (const cluster::SimulatedCluster* model = server_.model()) {
    for (NodeSnapshot& node : snapshot.nodes) add_hidden_keys(model->node(node.name), node);
  }
  return snapshot;
}

// Updates the monitor, and returns the members of the cluster.
ClusterSnapshot RunChecks::observe(bool with_keys) {
  ClusterSnapshot members = select_members(take_snapshot(with_keys));
  monitor_.observe(members, position_);
  detect_failovers(members);
  if (with_keys && are_all_running(members)) {
    monitor_.record(kNoOrphanedKeys, find_orphaned_key(members), position_);
    const std::optional<std::string> key = traffic_.find_missing_key(members);
    // The absence of another key has another cause.
    if (is_violated(kNoKeyLoss) && monitor_.active().at(kNoKeyLoss).text != key) {
      monitor_.record(kNoKeyLoss, std::nullopt, position_);
    }
    monitor_.record(kNoKeyLoss, key, position_);
  }
  return members;
}

void RunChecks::detect_failovers(const ClusterSnapshot& snapshot) {
  for (auto& [name, fault] : faults_) {
    for (const NodeSnapshot& node : snapshot.nodes) {
      const bool has_slots = node.view && !node.view->myself().slots.empty();
      if (has_slots && fault.replicas.contains(node.name)) fault.caused_failover = true;
    }
  }
}

void RunChecks::record_fault(const std::string& node, sim::FaultKind kind) {
  observe(/*with_keys=*/true);
  const ClusterSnapshot snapshot = take_snapshot(/*with_keys=*/true);
  const NodeSnapshot& target = snapshot.nodes[server_.cluster().find_fault_target(node)];
  NodeFault fault;
  fault.time = server_.cluster().now();
  fault.open_slots = list_open_slots(target);
  if (target.view) {
    for (const node::OpenSlot& open : target.view->myself().importing)
      fault.importing_slots.insert(open.slot);
  }
  const std::vector<std::string> masters = list_masters(snapshot);
  for (std::size_t i = 0; i < masters.size(); ++i) {
    if (masters[i] == node) fault.replicas.insert(snapshot.nodes[i].name);
  }
  fault.erases_keys = kind == sim::FaultKind::crash && !options_.scenario.servers.persist_keys &&
                      target.view && target.view->myself().master;
  for (const auto& [slot, keys] : target.keys) {
    if (fault.erases_keys) fault.erased_keys.insert(keys.begin(), keys.end());
  }
  faults_.emplace(node, std::move(fault));
}

void RunChecks::record_command(std::uint64_t number, const ToolCommand& command,
                               const protocol::Args& args) {
  if (!command.is_mutating) return;
  position_ = {Origin::command, number};
  last_slot_ = find_command_slot(args);
  const bool is_empty_slot =
      last_slot_ && !std::ranges::binary_search(traffic_.key_slots(), *last_slot_);
  remaining_samples_ = is_empty_slot ? 1 : kSamplesPerMutation;
  for (const std::string& key : list_migrated_keys(args)) {
    traffic_.record_transfer(key, {command.args[1], server_.cluster().now(), number});
  }
}

bool RunChecks::sample() {
  if (remaining_samples_ == 0) return false;
  --remaining_samples_;
  const std::vector<protocol::Slot>& slots = traffic_.key_slots();
  const bool affects_keys = !last_slot_ || std::ranges::binary_search(slots, *last_slot_);
  const bool lists_keys = affects_keys && slots.size() <= kMaxMonitoredKeySlots;
  const ClusterSnapshot members = observe(lists_keys);
  if (lists_keys && !faults_.empty()) traffic_.locate_keys(members);
  if (affects_keys) traffic_.run_round(last_slot_);
  return true;
}

void RunChecks::record_exit() {
  observe(/*with_keys=*/true);
  position_.origin = Origin::after_exit;
}

// After a fault has caused a failover, the goal's name for the old master denotes the new one. This
// does not apply to a replica that the program also promotes without faults.
void RunChecks::exchange_failed_over_names(ClusterSnapshot& snapshot) const {
  const std::vector<std::string> masters = list_masters(snapshot);
  std::set<std::string> exchanged;
  for (const auto& [name, fault] : faults_) {
    const std::size_t old_master = server_.cluster().find_fault_target(name);
    const std::string& successor = masters[old_master];
    if (!fault.replicas.contains(successor)) continue;
    const std::size_t new_master = server_.cluster().find_fault_target(successor);
    if (baseline_->final_masters[old_master] == successor || !exchanged.insert(name).second)
      continue;
    std::swap(snapshot.nodes[old_master].name, snapshot.nodes[new_master].name);
  }
}

properties::SnapshotResult RunChecks::evaluate_goal(ClusterSnapshot snapshot) const {
  if (*options_.goal == kUnchangedGoal) {
    const auto is_failover = [](const auto& entry) { return entry.second.caused_failover; };
    if (position_.command == 0 || encode_topology(snapshot) == initial_topology_)
      return {Verdict::holds};
    if (std::ranges::none_of(faults_, is_failover)) return {Verdict::violated};
    return {.explanation = "the program's changes cannot be separated from those of the failover"};
  }
  // A controller may also restore the original roles, in which case nothing is exchanged.
  exchange_failed_over_names(snapshot);
  return properties::evaluate_goal(*options_.goal, snapshot);
}

std::optional<std::string> RunChecks::observe_goal() {
  const ClusterSnapshot members = observe(/*with_keys=*/false);
  for (const char* property : {kSlotHasOwner, kOneOwner, kViewsAgree, kNoOpenSlots}) {
    if (is_violated(property)) return std::nullopt;
  }
  if (evaluate_goal(take_snapshot(/*with_keys=*/true)).verdict != Verdict::holds)
    return std::nullopt;
  return encode_topology(members);
}

void RunChecks::check_failovers() {
  for (const UnservedSlot& slot : find_unserved_slots(observe(/*with_keys=*/false))) {
    if (slot.failed_over) run_.outcome.add(position_.make_violation(kSlotsServed, slot.text));
  }
}

void RunChecks::check_owners() {
  observe(/*with_keys=*/true);
  if (!is_violated(kSlotHasOwner)) return;
  const Violation& violation = monitor_.active().at(kSlotHasOwner);
  if (violation.origin != Origin::initial_state) run_.outcome.add(violation);
}

// Replication is asynchronous, so a failover may drop the last writes of the old master.
// SOURCE: Redis Cluster specification, "Write safety".
bool RunChecks::is_loss_documented(const WrongRead& read) {
  for (const auto& [node, fault] : faults_) {
    if (read.time < fault.time) continue;
    if (fault.erased_keys.contains(read.key)) return true;
    for (const KeyWrite& write : read.writes) {
      if (write.node != node || write.time + kReplicationLag < fault.time) continue;
      if (write.command != 0 && !log_.commands()[write.command - 1].error.empty()) continue;
      if (fault.caused_failover) return true;
      if (fault.erases_keys && write.time <= fault.time + kReplicationLag) return true;
    }
  }
  return false;
}

// A promoted replica may not know that the slot is open, and then answers for keys that have moved.
// If it was importing, it may also delete the keys that it has received. No program can prevent
// either.
bool RunChecks::has_lost_open_state(const WrongRead& read) const {
  return std::ranges::any_of(faults_, [&](const auto& entry) {
    const NodeFault& fault = entry.second;
    const protocol::Slot slot = protocol::key_slot(read.key);
    const bool was_imported = fault.importing_slots.contains(slot) &&
                              std::ranges::count(read.writes, entry.first, &KeyWrite::node) > 0;
    return fault.caused_failover && read.time >= fault.time &&
           std::ranges::count(fault.open_slots, slot) > 0 &&
           (!read.is_missing || read.is_stored || was_imported);
  });
}

// Returns whether the key exists and its slot is open, so that finishing the migration restores it.
bool RunChecks::is_unfinished_migration(const WrongRead& read,
                                        const ClusterSnapshot& members) const {
  const auto has_open_slot = [&](const NodeSnapshot& node) {
    return std::ranges::count(list_open_slots(node), protocol::key_slot(read.key)) > 0;
  };
  return is_stored(read.key, members) && std::ranges::any_of(members.nodes, has_open_slot);
}

void RunChecks::check_values(const ClusterSnapshot& members, bool must_be_complete) {
  for (WrongRead& read : traffic_.take_wrong_reads()) {
    const bool precedes_program = read.violation.since == 0;
    if (precedes_program || is_loss_documented(read) || has_lost_open_state(read)) {
      read.violation.severity = Severity::documented;
    }
    run_.outcome.add(std::move(read.violation));
  }
  const std::optional<std::string> unserved = traffic_.read_all_keys(members);
  for (WrongRead& read : traffic_.take_wrong_reads()) {
    Violation& violation = read.violation;
    violation.origin = Origin::none;
    if (read.is_missing) {
      const bool is_lost = !is_stored(read.key, members);
      const char* property = is_lost ? kNoKeyLoss : kNoOrphanedKeys;
      violation = is_violated(property) ? monitor_.active().at(property) : Violation{property};
      violation.text = printable(read.key) +
                       (is_lost ? " is lost" : " is stored on a node that does not serve it");
    }
    const bool is_unfinished = is_unfinished_migration(read, members) || has_lost_open_state(read);
    if (is_loss_documented(read) || (!must_be_complete && is_unfinished)) {
      violation.severity = Severity::documented;
    }
    run_.outcome.add(std::move(violation));
  }
  if (unserved && run_.outcome.severity() < Severity::documented) {
    run_.outcome.add_inconclusive("no node serves the key " + printable(*unserved));
  }
}

void RunChecks::check_views(const ClusterSnapshot& members, bool must_be_complete) {
  for (auto [property, violation] : monitor_.active()) {
    // check_values() decides whether a key is lost or unreachable.
    if (violation.property == kNoKeyLoss) continue;
    bool is_unfinished = violation.origin == Origin::initial_state || initial_slots_.empty() ||
                         violation.property == kNoOpenSlots ||
                         violation.property == kNoOrphanedKeys;
    // A node ignores gossip about a slot that it is importing.
    if (violation.property == kViewsAgree && is_violated(kNoOpenSlots)) is_unfinished = true;
    if (is_unfinished && !must_be_complete) violation.severity = Severity::documented;
    violation.text = printable(log_.substitute_names(violation.text));
    run_.outcome.add(std::move(violation));
  }
  for (const UnservedSlot& slot : find_unserved_slots(members)) {
    run_.outcome.add({kSlotsServed, slot.text});
  }
  for (const Violation& violation : monitor_.resolved()) {
    const bool is_invariant =
        violation.property == kSlotHasOwner || violation.property == kOneOwner;
    if (is_invariant && violation.origin != Origin::initial_state) run_.outcome.add(violation);
  }
  if (!monitor_.undecided().empty()) run_.outcome.add_inconclusive(printable(monitor_.undecided()));
}

std::optional<Violation> RunChecks::find_unmet_goal() {
  const ClusterSnapshot snapshot = take_snapshot(/*with_keys=*/true);
  if (options_.goal) {
    const properties::SnapshotResult goal = evaluate_goal(snapshot);
    if (goal.verdict == Verdict::inconclusive)
      run_.outcome.add_inconclusive(printable(goal.explanation));
    if (goal.verdict != Verdict::violated) return std::nullopt;
    return Violation{"goal", fmt::format("the goal is not met: {} (final state: {})",
                                         *options_.goal, describe_roles(snapshot))};
  }
  if (encode_topology(snapshot) == initial_topology_) {
    return Violation{"goal",
                     "the program changed no slot, role or membership (if that is intended, state "
                     "the goal 'unchanged')"};
  }
  if (!options_.scenario.servers.require_full_coverage) return std::nullopt;
  const auto coverage = properties::evaluate_property(kSlotHasOwner, snapshot);
  if (coverage.verdict != Verdict::violated) return std::nullopt;
  return Violation{kSlotHasOwner, coverage.explanation};
}

std::optional<Violation> RunChecks::find_open_slot() {
  observe(/*with_keys=*/false);
  if (!is_violated(kNoOpenSlots)) return std::nullopt;
  Violation violation = monitor_.active().at(kNoOpenSlots);
  violation.text = printable(log_.substitute_names(violation.text));
  return violation;
}

void RunChecks::check_end_state(bool must_be_complete) {
  const ClusterSnapshot members = observe(/*with_keys=*/true);
  const ClusterSnapshot snapshot = take_snapshot(/*with_keys=*/true);
  check_views(members, must_be_complete);
  if (auto unmet = must_be_complete ? find_unmet_goal() : std::nullopt) run_.outcome.add(*unmet);
  check_values(members, must_be_complete);
  run_.resolved = monitor_.resolved();
  run_.final_masters = list_masters(snapshot);
  run_.outcome.client_writes = traffic_.acknowledged_writes();
}

}  // namespace slotlab::tool_test
