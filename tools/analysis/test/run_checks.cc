// The checks while the program runs; those of the end state are in end_state.cc. They sample the
// cluster, and note in `samples_` the command at which each violation begins: slot 7 has had no
// owner since command 12. `baseline_` is the run without faults, and is null in that run itself.
#include "tools/analysis/test/run_checks.h"

#include <set>

#include "models/properties/goal.h"
#include "models/properties/violation_kinds.h"

namespace slotlab::test {
namespace {

using properties::Violation;
using sim::Verdict;
using Origin = TestViolation::Origin;

// A command such as CLUSTER FAILOVER or MIGRATESLOTS takes effect some time after its reply.
constexpr unsigned kSamplesPerMutation = 12;
// If more slots have keys, try_sample() does not list keys. That affects causes, not the verdict.
constexpr std::size_t kMaxMonitoredKeySlots = 16;

std::vector<scenario::CheckSpec> list_testable_checks(const scenario::Scenario& scenario) {
  std::vector<scenario::CheckSpec> checks = list_named_checks(scenario);
  std::erase_if(checks, [](const scenario::CheckSpec& check) { return !is_testable(check); });
  return checks;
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
      samples_(monitor_.checks()),
      traffic_(options, server.cluster(), monitor_, position_, run.outcome),
      initial_(snapshot_with_keys()) {
  monitor_.set_participants(*this);  // it calls the private overrides, such as describe_task()
  if (options.goal) evaluate_goal(initial_);  // report an invalid goal before the program starts
  observe_views_and_keys();
  position_.origin = Origin::none;  // later violations are not part of the initial state
}

ClusterSnapshot RunChecks::observe_views() {
  ClusterSnapshot members = monitor_.take_members(/*key_slots=*/{});
  samples_.observe(members, position_);
  return members;
}

void RunChecks::observe_views_and_keys() {
  using properties::kNoKeyLoss, properties::kNoOrphanedKeys;
  const ClusterSnapshot members = monitor_.take_members(traffic_.key_slots());
  samples_.observe(members, position_);
  if (!are_all_running(members)) return;  // a key may be on a node that cannot be read
  const properties::SnapshotResult orphan = monitor_.evaluate(kNoOrphanedKeys, members);
  std::optional<Violation> orphaned;
  if (orphan.verdict == Verdict::violated) orphaned = orphan.violation;
  samples_.record(kNoOrphanedKeys, orphaned, position_);
  const std::optional<std::string> key = traffic_.find_missing_key(members);
  // If the missing key is no longer the same, end its violation, so that a new one begins here.
  if (is_violated(kNoKeyLoss) && samples_.active().at(kNoKeyLoss).key != key) {
    samples_.record(kNoKeyLoss, std::nullopt, position_);
  }
  if (key) samples_.record(kNoKeyLoss, Violation{.property = kNoKeyLoss, .key = *key}, position_);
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

bool RunChecks::try_sample() {
  if (remaining_samples_ == 0) return false;
  --remaining_samples_;
  if (affects_keys_ && traffic_.key_slots().size() <= kMaxMonitoredKeySlots) {
    observe_views_and_keys();
  } else {
    observe_views();
  }
  if (affects_keys_) traffic_.run_round(last_slot_);
  return true;
}

void RunChecks::record_exit() {
  observe_views_and_keys();
  position_.origin = Origin::after_exit;
}

void RunChecks::settle() {
  const auto advance = [&](sim::Duration time) {
    server_.run_nodes_for(time);
    return true;  // keep waiting
  };
  if (monitor_.await_quiescence({.advance = advance}) != cluster::Quiescence::reached) {
    run_.outcome.add_inconclusive("the cluster did not become quiescent");
  }
}

// If a fault has made B1 replace B, a goal that gives a slot to B is met if B1 owns it. This swaps
// the two names in `snapshot`, so that the goal need not change.
void RunChecks::swap_names_of_replaced_masters(ClusterSnapshot& snapshot) const {
  if (baseline_ == nullptr) return;
  const std::vector<std::string> masters = list_masters(snapshot);  // each node's master, or ""
  std::set<std::string> exchanged;  // a second swap would undo the first
  for (const auto& [name, successor, follows_fault] : monitor_.history().failovers()) {
    const std::size_t old_master = server_.cluster().node_index(name);
    const std::size_t new_master = server_.cluster().node_index(successor);
    const bool is_still_replaced = masters[old_master] == successor;
    if (!follows_fault || !is_still_replaced) continue;
    const bool occurs_without_faults = baseline_->final_masters[old_master] == successor;
    if (occurs_without_faults || !exchanged.insert(name).second) continue;
    std::swap(snapshot.nodes[old_master].name, snapshot.nodes[new_master].name);
  }
}

properties::SnapshotResult RunChecks::evaluate_goal(ClusterSnapshot snapshot) const {
  if (*options_.goal == kUnchangedGoal) {  // the program must leave the topology as it is
    if (position_.command == 0) return {Verdict::holds};  // It has sent no mutating command.
    if (encode_topology(snapshot) == encode_topology(initial_)) return {Verdict::holds};
    const bool has_failover =
        std::ranges::any_of(monitor_.history().failovers(), &cluster::Failover::follows_fault);
    if (baseline_ == nullptr || !has_failover) return {Verdict::violated};
    return {.unknown = "the program's changes cannot be separated from those of the failover"};
  }
  swap_names_of_replaced_masters(snapshot);
  return properties::evaluate_goal(*options_.goal, snapshot);
}

std::optional<std::string> RunChecks::encode_topology_if_at_goal() {
  const ClusterSnapshot members = observe_views();
  for (const auto& [property, violation] : samples_.active()) {
    if (is_snapshot_property(*properties::find_property(property))) return std::nullopt;
  }
  if (evaluate_goal(snapshot_with_keys()).verdict != Verdict::holds) return std::nullopt;
  return encode_topology(members);
}

void RunChecks::check_failovers() {
  for (const Violation& slot : find_unserved_slots(observe_views())) {
    if (slot.kind == Violation::Kind::promoted_without_slot)
      run_.outcome.add(position_.locate(slot));
  }
}

void RunChecks::check_owners() {
  observe_views_and_keys();
  if (!is_violated(properties::kSlotHasOwner)) return;
  const TestViolation& violation = samples_.active().at(properties::kSlotHasOwner);
  if (violation.origin != Origin::initial_state) run_.outcome.add(violation);
}

}  // namespace slotlab::test
