#include "tools/analysis/test/cluster_observer.h"

namespace slotlab::test {
namespace {

using properties::Violation;

// A command such as CLUSTER FAILOVER or MIGRATESLOTS takes effect some time after its reply.
constexpr unsigned kSamplesPerMutation = 12;
// If more slots have keys, try_sample() does not list keys. That affects causes, not the verdict.
constexpr std::size_t kMaxMonitoredKeySlots = 16;

// Returns the master that had the key and its slot `before`, and is one without that slot `after`.
std::optional<std::string> find_loser_of_slot(const std::string& key, const ClusterSnapshot& before,
                                              const ClusterSnapshot& after) {
  const protocol::Slot slot = protocol::key_slot(key);
  for (const NodeSnapshot& node : before.nodes) {
    const NodeSnapshot* const now = find_by(after.nodes, &NodeSnapshot::name, node.name);
    if (node.view && node.view->claims(slot) && contains(find_or_default(node.keys, slot), key) &&
        now && now->view && !now->view->claims(slot) && !now->view->myself().replica)
      return node.name;
  }
  return std::nullopt;
}

}  // namespace

ClusterObserver::ClusterObserver(const ToolTestOptions& options, serve::ClusterServer& server,
                                 TestOutcome& outcome)
    : server_(server),
      monitor_(server.cluster(), server.scenario(), properties::kToolTest,
               filter_to_vector(list_named_checks(options.scenario), is_testable)),
      violations_(monitor_.history().checks),
      traffic_(options, server.cluster(), monitor_, position_, outcome),
      initial_state_(snapshot_with_keys()) {
  observe_views_and_keys();
  position_.origin =
      TestViolation::Origin::none;  // later violations are not part of the initial state
}

ClusterSnapshot ClusterObserver::observe_views() {
  ClusterSnapshot members = monitor_.take_members(/*key_slots=*/{});
  violations_.observe(members, position_);
  return members;
}

void ClusterObserver::observe_views_and_keys() {
  using properties::kNoKeyLoss, properties::kNoOrphanedKeys;
  ClusterSnapshot members = monitor_.take_members(traffic_.key_slots());
  violations_.observe(members, position_);
  if (!are_all_running(members)) return;  // a key may be on a node that cannot be read
  const properties::SnapshotResult orphan = cluster::find_orphaned_key(members);
  std::optional<Violation> orphaned;
  if (orphan.verdict == sim::Verdict::violated) orphaned = orphan.violation;
  violations_.record(kNoOrphanedKeys, orphaned, position_);
  const std::optional<std::string> key = traffic_.find_missing_key(members);
  // If the missing key is no longer the same, end its violation, so that a new one begins here.
  const TestViolation* earlier = violations_.find_active(kNoKeyLoss);
  if (earlier && earlier->key != key) violations_.record(kNoKeyLoss, std::nullopt, position_);
  if (key)
    violations_.record(kNoKeyLoss, Violation{.property = kNoKeyLoss, .key = *key}, position_);
  if (const auto node = key ? find_loser_of_slot(*key, last_with_keys_, members) : std::nullopt)
    former_owners_[protocol::key_slot(*key)] = *node;
  last_with_keys_ = std::move(members);
}

bool ClusterObserver::may_last_mutation_affect_keys() const {
  return !last_slot_ || std::ranges::binary_search(traffic_.key_slots(), *last_slot_);
}

void ClusterObserver::record_command(std::uint64_t number, const ToolCommand& command,
                                     const protocol::Args& args) {
  writes_.record_command(args);
  if (!command.is_mutating) return;
  position_ = {TestViolation::Origin::command, number};
  last_slot_ = find_command_slot(args);
  const bool may_set_ttl = !command.is_migrate() && !command.is("CLUSTER");
  if (may_set_ttl) traffic_.watch_ttls();
  remaining_samples_ = may_last_mutation_affect_keys() ? kSamplesPerMutation : 1;
  // A model node turns SHUTDOWN into an injected crash, so it is not recorded as a command too.
  if (server_.has_model_nodes() && command.is("SHUTDOWN")) return;
  monitor_.record_command(command.node, args);
}

bool ClusterObserver::try_sample() {
  if (remaining_samples_ == 0) return false;
  --remaining_samples_;
  if (may_last_mutation_affect_keys() && traffic_.key_slots().size() <= kMaxMonitoredKeySlots) {
    observe_views_and_keys();
  } else {
    observe_views();
  }
  if (may_last_mutation_affect_keys()) traffic_.run_round(last_slot_);
  return true;
}

void ClusterObserver::record_exit() {
  observe_views_and_keys();
  position_.origin = TestViolation::Origin::after_exit;
}

// A violation is unfinished work rather than damage if the program was started to repair it, builds
// a new cluster, or has yet to move a replica.
cluster::Task ClusterObserver::describe_task(bool must_finish) const {
  const bool builds_cluster = list_assigned_slots(initial_state_).empty();
  const cluster::History& history = monitor_.history();
  cluster::Task task{.slots = violations_.slots(),  // those that have ever had an owner
                     .procedure = {.was_interrupted = !must_finish}};
  std::set<std::string>& pending = task.procedure.pending_properties;
  pending.insert(properties::kReplicasHaveMaster);
  for (const properties::PropertyInfo& property : properties::registry()) {
    if (builds_cluster) pending.emplace(property.name);
  }
  for (const auto& [property, violation] : violations_.active()) {
    if (violation.origin != TestViolation::Origin::initial_state) continue;
    pending.insert(property);
    if (property != properties::kNoOpenSlots) pending.insert(properties::kStateOk);
  }
  // The properties of clients hold here, because Traffic reports each wrong read itself.
  for (const properties::PropertyInfo* property : list_task_properties(history, history.checks))
    task.verdicts[std::string(property->name)] = {sim::Verdict::holds};
  return task;
}

cluster::Evidence ClusterObserver::observe_end(bool must_finish) {
  writes_.record_missing_replies();
  cluster::Evidence end = monitor_.observe_end();
  end.task = describe_task(must_finish);
  return monitor_.read_keys(std::move(end), traffic_.finish());
}

}  // namespace slotlab::test
