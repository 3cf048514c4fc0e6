// Derives the assumptions from the scenario alone. The conditions over-approximate: a missing
// server rule is listed whenever the scenario might reach it.
#include "models/scenario/assumptions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/budgets.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/requests.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

constexpr std::size_t kMaxListed = 5;  // longer lists are summarized
// From this time per key on, a MIGRATE is taken to block its node for noticeably long.
constexpr sim::Duration kSlowKey = sim::milliseconds(10);

bool sends_migrate(const Scenario& scenario) {
  const auto moves_keys = [](const OperatorSpec& op) {
    return op.tool || std::ranges::any_of(op.steps, [](const auto& step) { return !!step.move; });
  };
  return sends_command(scenario, {"MIGRATE"}) ||
         std::ranges::any_of(scenario.operators, moves_keys);
}

// Returns the fewest keys that a MIGRATE of the operators may take at once, if they move any.
std::optional<std::size_t> find_least_batch(const Scenario& scenario) {
  std::vector<std::size_t> batches;
  for (const OperatorSpec& op : scenario.operators) {
    if (op.tool && !oper::is_atomic(op.tool->version)) batches.push_back(op.tool->batch);
    for (const oper::PlanStep& step : op.steps) {
      if (step.move) batches.push_back(step.move->batch);
    }
  }
  return batches.empty() ? std::nullopt : std::optional(std::ranges::min(batches));
}

// Whether the operators move keys, but never need a second MIGRATE for the initial ones of a slot.
bool moves_slots_in_one_batch(const Scenario& scenario) {
  std::map<protocol::Slot, std::size_t> counts;
  std::size_t most = 0;
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& keys : node.keys) {
      if (!node.replica_of) most = std::max(most, counts[keys.slot.value] += keys.names.size());
    }
  }
  const std::optional<std::size_t> batch = find_least_batch(scenario);
  return batch && most <= *batch;
}

// Whether the keys of a slot differ in more than their names: a command names some, or two masters
// have some.
bool are_keys_distinguishable(const Scenario& scenario) {
  if (!scenario.clients.sessions.empty() || sends_data_commands(scenario) ||
      sends_command(scenario, {"MIGRATE"}))
    return true;
  std::set<protocol::Slot> filled;
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& keys : node.keys) {
      if (filled.contains(keys.slot.value) && !node.replica_of) return true;
      if (!keys.names.empty()) filled.insert(keys.slot.value);
    }
  }
  return false;
}

// Whether the initial keys and those of the clients are more than `limit` in some slot.
bool has_slot_with_more_keys(const Scenario& scenario, std::size_t limit) {
  std::map<protocol::Slot, std::set<std::string>> slots;
  const auto add = [&](const std::string& key) { slots[protocol::key_slot(key)].insert(key); };
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& keys : node.keys) {
      for (const auto& key : keys.names | std::views::take(limit + 1)) add(key.value);
    }
  }
  for (const SessionSpec& session : scenario.clients.sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const client::Args& command : item.commands)
        std::ranges::for_each(client::extract_keys(command), add);
    }
  }
  return std::ranges::any_of(slots, [&](const auto& slot) { return slot.second.size() > limit; });
}

// Whether it can matter which keys of a slot move first, because only some of them may have moved.
bool depends_on_key_order(const Scenario& scenario) {
  const std::optional<std::size_t> batch = find_least_batch(scenario);
  if (!batch) return false;
  if (sends_data_commands(scenario) && *batch == 1) return true;  // An operator may add a key.
  const bool can_interrupt = !scenario.faults.empty() || scenario.servers.max_migrate_timeouts > 0;
  return are_keys_distinguishable(scenario) &&
         has_slot_with_more_keys(scenario, can_interrupt ? 1 : *batch);
}

// "initial epochs A < B = C".
std::string format_epoch_order(const Scenario& scenario) {
  std::vector<std::pair<protocol::Epoch, std::string>> masters;
  const std::vector<protocol::Epoch> epochs = list_initial_epochs(scenario.nodes);
  for (std::size_t i = 0; i < epochs.size(); ++i) {
    if (!scenario.nodes[i].replica_of)
      masters.emplace_back(epochs[i], scenario.nodes[i].name.value);
  }
  if (masters.size() < 2 || masters.size() > kMaxListed) return "fixed initial epochs";
  std::ranges::sort(masters);
  std::string text = "initial epochs " + masters.front().second;
  for (std::size_t i = 1; i < masters.size(); ++i) {
    text += (masters[i - 1].first == masters[i].first ? " = " : " < ") + masters[i].second;
  }
  return text;
}

std::string format_suppressed(const std::vector<SuppressionSpec>& suppressed) {
  std::vector<std::string> senders;
  for (const SuppressionSpec& each : suppressed) {
    if (senders.size() == kMaxListed) {
      senders.back() = fmt::format("{} more", suppressed.size() - kMaxListed + 1);
      break;
    }
    senders.push_back(each.from.value + (each.to ? "->" + each.to->value : ""));
  }
  return fmt::format("heartbeats suppressed ({})", fmt::join(senders, ", "));
}

// "B on redis-7.4 until it restarts, B1 on redis-7.4".
std::string format_node_dialects(const SystemLayout& layout) {
  std::vector<std::string> nodes;
  for (const NodeSpec& node : layout.scenario->nodes) {
    if (node.dialect.value.empty()) continue;
    const std::string note = protocol::describe_approximation(node.dialect.value);
    nodes.push_back(fmt::format("{} on {}{}", node.name.value,
                                note.empty() ? layout.node_dialects.at(node.name.value).name : note,
                                node.upgrade ? " until it restarts" : ""));
  }
  return fmt::format("{}", fmt::join(nodes, ", "));
}

// Such a replica may be unable to load its master's RDB file, and so to reach its initial state.
bool has_replica_on_other_version(const SystemLayout& layout) {
  return std::ranges::any_of(layout.scenario->nodes, [&](const NodeSpec& node) {
    return node.replica_of &&
           node.dialect.value != layout.scenario->node(node.replica_of->value)->dialect.value;
  });
}

// Whether a plain CLUSTER FAILOVER may reach a replica that has restarted or changed its master.
bool can_promote_unsynchronized_replica(const Scenario& scenario,
                                        const node::NodeSettings& settings) {
  const bool compares_offsets = count_commands(scenario, {"CLUSTER", "FAILOVER"}) >
                                count_commands(scenario, {"CLUSTER", "FAILOVER", "FORCE"}) +
                                    count_commands(scenario, {"CLUSTER", "FAILOVER", "TAKEOVER"});
  const bool replicas_migrate = settings.failure_detection && settings.allow_replica_migration &&
                                (!scenario.faults.empty() || !scenario.views.empty());
  return compares_offsets && settings.has_writers &&
         (settings.can_crash || replicas_migrate ||
          sends_command(scenario, {"CLUSTER", "REPLICATE"}));
}

// Whether an election can be due long after a replica has last heard from its master: that master
// is forgotten, or a second fault holds the election up.
bool can_delay_election(const Scenario& scenario) {
  std::size_t faults = 0;
  for (const FaultSpec& fault : scenario.faults) faults += fault.max_count;
  return scenario.has_replicas() &&
         (faults > 1 || (faults > 0 && sends_command(scenario, {"CLUSTER", "FORGET"})));
}

// docs/internals/conformance.md describes these.
std::vector<std::string> find_missing_rules(const SystemLayout& layout,
                                            const node::NodeSettings& settings) {
  const Scenario& scenario = *layout.scenario;
  std::vector<std::string> rules;
  const bool elects = settings.failure_detection ||
                      scenario.has_check(properties::kFailoverPossible) ||
                      scenario.has_check(properties::kFailoverImpossible);
  if (elects && settings.replica_validity_factor != 0 && can_delay_election(scenario)) {
    rules.emplace_back("a replica that is too stale for an election");
  }
  if (can_promote_unsynchronized_replica(scenario, settings)) {
    rules.emplace_back("a manual failover with equal offsets but no sync");
  }
  if (settings.migrations != node::AtomicMigration::none) {
    rules.emplace_back("a write pause that expires only because messages are late");
  }
  return rules;
}

void add_versions(const SystemLayout& layout, const node::NodeSettings& settings,
                  std::vector<Assumption>& list) {
  if (!layout.version_note.empty()) list.push_back({"approximate-version", layout.version_note});
  // The note about a version that is only approximated usually names the dialect already.
  if (!layout.version_note.starts_with(layout.dialect.name)) {
    list.push_back({"version", layout.dialect.name});
  }
  if (settings.mixed_versions) {
    list.push_back({"node-versions", format_node_dialects(layout)});
    if (settings.has_writers) list.push_back({"string-values", "all values are strings"});
    if (has_replica_on_other_version(layout)) {
      list.push_back({"initial-sync", "replicas start in sync, whatever their version"});
    }
  }
}

// Whether `later` starts only after `earlier` has ended.
bool is_after(const Scenario& scenario, const OperatorSpec& later, const OperatorSpec& earlier) {
  const OperatorSpec* op = &later;
  for (std::size_t i = 0; op && op->wait_for && i < scenario.operators.size(); ++i) {  // or a cycle
    op = find_by(scenario.operators, &OperatorSpec::name, *op->wait_for);
    if (op == &earlier) return true;
  }
  return false;
}

// Whether `matches(a, b)` holds for two operators that can run at the same time.
bool has_concurrent_pair(const Scenario& scenario, const auto& matches) {
  for (const OperatorSpec& a : scenario.operators) {
    for (const OperatorSpec& b : scenario.operators) {
      if (&a != &b && !is_after(scenario, a, b) && !is_after(scenario, b, a) && matches(a, b))
        return true;
    }
  }
  return false;
}

bool move_in_opposite_directions(const OperatorSpec& a, const OperatorSpec& b) {
  std::set<std::pair<std::string, std::string>> directions;
  for (const oper::PlanStep& step : a.steps) {
    if (step.move) directions.emplace(step.move->from.value, step.move->to.value);
  }
  return std::ranges::any_of(b.steps, [&](const oper::PlanStep& step) {
    return step.move && directions.contains({step.move->to.value, step.move->from.value});
  });
}

bool may_own_slots(const Scenario& scenario, const std::string& node) {
  const auto adds_slots = [&](const oper::PlanStep& step) {
    return step.send && step.to.value == node &&
           find_command_action(*step.send).starts_with("ADDSLOTS");
  };
  return !scenario.node(node)->slots.empty() ||
         std::ranges::any_of(scenario.operators, [&](const OperatorSpec& op) {
           return std::ranges::any_of(op.steps, adds_slots);
         });
}

// Adds what the search does not know about the tools and the lengths of commands.
void add_limits_of_operators(const Scenario& scenario, std::vector<Assumption>& list) {
  const auto selects_slots = [](const OperatorSpec& op, const OperatorSpec&) {
    return op.selects_slots();
  };
  if (has_concurrent_pair(scenario, selects_slots)) {
    list.push_back({"predicted-moves", "keys only in the slots that each tool would move alone"});
  }
  std::size_t assigned = 0;
  for (const NodeSpec& node : scenario.nodes) {
    for (const auto& range : node.slots) assigned += range.value.size();
    assigned += count_slots(node.omitted_slots);
  }
  const auto rebalances = [](const OperatorSpec& op) {
    return op.tool && op.tool->kind == oper::ToolKind::rebalance;
  };
  if (assigned > 0 && assigned < protocol::kSlots &&
      std::ranges::any_of(scenario.operators, rebalances)) {
    list.push_back(
        {"unassigned-slots", "a rebalance with unassigned slots, which redis-cli refuses"});
  }
  const auto fixes = [](const OperatorSpec& op) {
    return op.tool && op.tool->kind == oper::ToolKind::fix;
  };
  if (std::ranges::any_of(scenario.operators, fixes))
    list.push_back({"fix-model", "fix stops at an error, after which redis-cli can delete keys"});
  if (has_concurrent_pair(scenario, move_in_opposite_directions) &&
      scenario.servers.max_migrate_timeouts == 0) {
    list.push_back({"opposite-moves",
                    "two nodes that wait for each other in MIGRATE never time out in the search"});
  }
  if (contains(scenario.faults, sim::FaultKind::failover, &FaultSpec::kind) &&
      sends_command(scenario, {"CLUSTER", "REPLICATE"})) {
    list.push_back({"initial-replicas", "the fault 'failover' promotes only an initial replica"});
  }
  if (sends_migrate(scenario) && scenario.servers.max_false_suspicions == 0 &&
      (scenario.timing.get(Delay::key).max >= kSlowKey ||
       contains(scenario.faults, sim::FaultKind::partition, &FaultSpec::kind))) {
    list.push_back({"busy-node", "the search never replaces a master that is blocked in MIGRATE"});
  }
}

// Adds what a timed run can do, but a search cannot. docs/internals/search.md lists all of that.
void add_differences_from_timed_runs(const Scenario& scenario, const node::NodeSettings& settings,
                                     std::vector<Assumption>& list) {
  using enum sim::FaultKind;
  const auto has_fault = [&](sim::FaultKind kind) {
    return contains(scenario.faults, kind, &FaultSpec::kind);
  };
  if (settings.streams == 1)
    list.push_back({kOneConnection, "messages between two nodes arrive in order (streams: 1)"});
  list.push_back({"links", format_count(scenario.network.max_heartbeats_in_flight, "heartbeat") +
                               " in flight"});
  if (settings.failure_detection && scenario.servers.max_false_suspicions == 0)
    list.push_back({"no-false-suspicion", "no suspicion of a reachable node"});
  if (has_fault(crash) || has_fault(partition))
    list.push_back({"dropped-packets", "a crash or partition drops the bus messages in flight"});
  const auto may_abort = std::ranges::any_of(scenario.operators, &OperatorSpec::may_abort);
  if ((has_fault(pause) || has_fault(partition)) && (may_abort || has_fault(abort)))
    list.push_back({"clean-abort", "no command is on its way when an operator aborts"});
  if ((has_fault(pause) || has_fault(partition)) && !scenario.operators.empty()) {
    list.push_back({"no-command-timeout",
                    "no timeout of a step that waits, or whose node is reachable but blocked"});
  }
  const auto retries = [](const OperatorSpec& op) {
    return std::ranges::any_of(op.steps, [](const oper::PlanStep& step) {
      return step.error_policy.on_no_reply == oper::OnNoReply::retry;
    });
  };
  const bool has_clients = !scenario.clients.sessions.empty();
  if ((has_fault(pause) || has_fault(partition)) &&
      (has_clients || std::ranges::any_of(scenario.operators, retries)))
    list.push_back({"one-late-copy", "at most 1 attempt of a command executes late"});
  if (has_clients && has_fault(partition))
    list.push_back(
        {"client-replies", "no partition begins between a client's write and its reply"});
  if (depends_on_key_order(scenario))
    list.push_back({kKeyOrder, "the keys of a slot move in the order of their names"});
}

// Adds what the scenario's properties cannot see.
void add_limits_of_checks(const Scenario& scenario, std::vector<Assumption>& list) {
  const bool checks_keys = scenario.has_check(properties::kNoKeyLoss);
  const bool checks_writes = scenario.has_check(properties::kNoLostWrites);
  if ((checks_keys || checks_writes) && sends_data_commands(scenario)) {
    list.push_back({"untracked-keys", "some writes of the operators are not tracked"});
  } else if (checks_keys && !checks_writes && !scenario.clients.sessions.empty()) {
    list.push_back({"untracked-keys", "no-key-loss ignores client writes"});
  }
  if ((checks_keys || checks_writes || scenario.has_check(properties::kNoOrphanedKeys)) &&
      !uses_keys(scenario)) {
    list.push_back({"no-keys", "no initial keys"});
  }
  if (const auto masters = list_masters_at_risk(scenario);
      (checks_keys || checks_writes) && !masters.empty()) {
    list.push_back({"empty-masters", "no keys on " + join_with_and(masters) +
                                         ", where a restart or an empty replica would lose them"});
  }
  const bool checks_clients = scenario.has_check(properties::kLinearizable) ||
                              scenario.has_check(properties::kBoundedRedirects) ||
                              scenario.has_check(properties::kClientsTerminate) ||
                              scenario.has_check(properties::kClientError);
  if (checks_clients && scenario.clients.sessions.empty()) {
    list.push_back({"no-clients", "no clients exist"});
  }
}

}  // namespace

bool can_meet_rejoin_delay(const Scenario& scenario) {
  const auto flags_nodes = [](const ViewSpec& view) {
    return !view.suspects.empty() || !view.failed.empty() || !view.unknown.empty();
  };
  const bool can_rejoin = can_suspect_node(scenario) || can_restart_node(scenario) ||
                          std::ranges::any_of(scenario.views, flags_nodes) ||
                          !std::ranges::all_of(scenario.nodes, &NodeSpec::joined) ||
                          sends_command(scenario, {"CLUSTER", "RESET"});
  const bool sends_keys = uses_keys(scenario) && sends_migrate(scenario);
  return can_rejoin &&
         (sends_keys || !scenario.clients.sessions.empty() || sends_data_commands(scenario) ||
          sends_command(scenario, {"CLUSTER", "INFO"}) || scenario.has_check(properties::kStateOk));
}

std::vector<Assumption> assumptions(const Scenario& scenario, const std::string& dialect) {
  const SystemLayout layout =
      make_layout(scenario, dialect.empty() ? scenario.dialects.front().value : dialect, nullptr);
  node::NodeSettings settings = make_node_settings(layout);
  std::vector<Assumption> list;
  add_versions(layout, settings, list);
  if (!settings.failure_detection) {
    list.push_back({"no-failure-detection", "failure detection off (no automatic failover)"});
  }
  if (!scenario.network.suppressed_heartbeats.empty()) {
    list.push_back(
        {"suppressed-heartbeats", format_suppressed(scenario.network.suppressed_heartbeats)});
  }
  list.push_back({"initial-order", format_epoch_order(scenario)});
  list.push_back({"node-ids", "fixed node IDs"});
  add_differences_from_timed_runs(scenario, settings, list);
  if (settings.has_writers && settings.can_crash && settings.persist_keys) {
    list.push_back({"durable-keys", "durable keys"});
  }
  if (settings.partial_resync) list.push_back({"partial-resync", "no backlog overflow"});
  if (!scenario.servers.partial_resync) list.push_back({"full-sync", "no partial resync"});
  if (settings.data_links && sends_migrate(scenario) &&
      scenario.servers.max_migrate_timeouts == 0) {
    list.push_back({"no-migrate-timeout", "no MIGRATE timeout on a live link"});
  }
  if (settings.data_links && moves_slots_in_one_batch(scenario)) {
    list.push_back({"one-batch", "one MIGRATE moves all initial keys of a slot"});
  }
  add_limits_of_operators(scenario, list);
  add_limits_of_checks(scenario, list);
  const auto may_have_slots = [&](const auto& node) { return may_own_slots(scenario, node); };
  if (std::ranges::any_of(scenario.list_outside_nodes(), may_have_slots)) {
    list.push_back(
        {"other-cluster", "if a node joins with slots of its own, they are not checked"});
  }
  if (!settings.blacklist_ttl) list.push_back({"permanent-forget", "FORGET never expires"});
  if (const auto rules = find_missing_rules(layout, settings); !rules.empty()) {
    list.push_back({"missing-rules", fmt::format("not modelled: {}", fmt::join(rules, ", "))});
  }
  if (const auto ignored = list_unmodelled(scenario); !ignored.empty()) {
    list.push_back(
        {"server-only", fmt::format("ignored by the model: {}", fmt::join(ignored, ", "))});
  }
  for (const sim::StepBudget& budget : make_budgets(scenario, settings)) {
    if (const auto assumption = describe_budget(budget)) list.push_back(*assumption);
  }
  return list;
}

}  // namespace slotlab::scenario
