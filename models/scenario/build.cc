// Builds the actors, links and faults of a system from its SystemLayout.
#include "models/scenario/build.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/client/client.h"
#include "models/node/node.h"
#include "models/operator/operator.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/packet.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/assumptions.h"
#include "models/scenario/budgets.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

static_assert(kMaxNodes + kMaxOperators + 1 <= index(sim::kNoActor), "with the clients");
static_assert(kMaxNodes <= oper::kNoNodeIndex);
static_assert(kMaxNodes <= std::numeric_limits<decltype(node::Election::votes)>::max());
static_assert(kMaxNodes <= std::numeric_limits<decltype(node::Election::rank)>::max());
static_assert(kMaxNodes <= std::numeric_limits<decltype(node::VolatileState::size)>::max());

namespace {

// Returns an upper bound on the messages of one MIGRATE: one per initial key or command argument,
// plus AUTH and SELECT.
std::uint16_t max_migrate_messages(const Scenario& scenario) {
  std::size_t keys = 0, args = 0;
  for (const NodeSpec& node : scenario.nodes) {
    for (const KeysInSlot& each : node.keys) keys += each.names.size();
  }
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.send) args = std::max(args, step.send->args.size());
    }
  }
  return static_cast<std::uint16_t>(std::min<std::size_t>(std::max(keys, args), 30000) + 2);
}

bool is_suppressed(const NetworkSpec& network, const std::string& from, const std::string& to) {
  return std::ranges::any_of(network.suppressed_heartbeats, [&](const SuppressionSpec& each) {
    return each.from.value == from && (!each.to || each.to->value == to);
  });
}

std::vector<sim::LinkSpec> make_links(const Scenario& scenario,
                                      const std::optional<LiveOptions>& live, bool migrations) {
  const bool is_live = live.has_value(), retransmits = live && live->retransmits;
  std::vector<sim::LinkSpec> links;
  const NetworkSpec& network = scenario.network;
  const auto id = [](std::size_t i) { return sim::ActorId{static_cast<std::uint8_t>(i)}; };
  std::vector<std::uint8_t> streams = {protocol::kOutbound};
  if (network.streams == 2) streams.push_back(protocol::kReplies);
  // Every pair of nodes gets a replication stream, because any node may become a master.
  if (uses_replication(scenario) || is_live) streams.push_back(protocol::kReplication);
  const bool data = uses_keys(scenario) || is_live;
  if (data) streams.insert(streams.end(), {protocol::kData, protocol::kDataReplies});
  if (migrations) streams.push_back(protocol::kMigration);
  // The heartbeat limit does not apply to MIGRATE traffic.
  const std::uint16_t migrate_limit =
      std::max(network.link_capacity(), max_migrate_messages(scenario));
  // A second MIGRATE may start while the messages of a timed-out one are still in flight.
  const std::uint32_t data_capacity = retransmits ? UINT32_MAX : 2u * migrate_limit;
  const std::uint32_t capacity = retransmits ? UINT32_MAX : network.link_capacity();
  for (std::size_t from = 0; from < scenario.nodes.size(); ++from) {
    for (std::size_t to = 0; to < scenario.nodes.size(); ++to) {
      for (const std::uint8_t stream : streams) {
        if (from == to) continue;
        const bool is_migration = stream == protocol::kMigration;
        const bool is_data =
            stream == protocol::kData || stream == protocol::kDataReplies || is_migration;
        const bool suppressed =
            is_suppressed(network, scenario.nodes[from].name.value, scenario.nodes[to].name.value);
        const std::uint16_t heartbeat_limit =
            suppressed ? std::uint16_t{0} : network.max_heartbeats_in_flight;
        links.push_back(
            {.from = id(from),
             .to = id(to),
             .stream = stream,
             .max_in_flight = is_data ? migrate_limit : heartbeat_limit,
             .capacity = is_data ? data_capacity : capacity,
             .coalesce = !is_data && !is_live,
             .survives_partition = retransmits || is_data || stream == protocol::kReplication,
             .survives_sender_crash = retransmits || is_migration,
             .is_parallel = stream == protocol::kReplies});
      }
    }
  }
  return links;
}

sim::FaultRule make_fault(const SystemLayout& layout, const FaultSpec& fault) {
  sim::FaultRule rule;
  rule.kind = fault.kind;
  rule.name = format_fault_name(fault);
  rule.symmetric = fault.symmetric;
  rule.recovers = fault.recovers;
  rule.crash = fault.power_loss ? sim::CrashKind::power_loss : sim::CrashKind::process_kill;
  rule.max_count = fault.max_count;
  if (fault.window)
    rule.window =
        make_window(*layout.scenario, *fault.window, layout.actors.at(fault.window->operator_name));
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  std::vector<sim::ActorId> actors;
  for (const std::string& name : list_fault_targets(*layout.scenario, fault))
    actors.push_back(layout.actors.at(name));
  if (!syntax.command.empty()) {
    auto command = std::make_shared<protocol::Command>();
    command->args = make_fault_command(fault.kind);
    rule.request = std::move(command);
  }
  if (!syntax.targets_pairs()) {
    rule.actors = actors;
    for (const std::vector<std::string>& group : fault.groups)
      rule.groups.push_back(
          map_to_vector(group, [&](const auto& name) { return layout.actors.at(name); }));
    return rule;
  }
  // A partition between two sides affects all their links at once. With 'any' it affects one pair
  // of nodes; pairs are unordered if the partition is symmetric.
  rule.single_target = !fault.any;
  for (std::size_t i = 0; i < actors.size(); ++i) {
    for (std::size_t j = 0; j < actors.size(); ++j) {
      const bool crosses_partition = i < fault.first_side_size && j >= fault.first_side_size;
      if (fault.any ? i < j || (i != j && !fault.symmetric) : crosses_partition) {
        rule.pairs.emplace_back(actors[i], actors[j]);
      }
    }
  }
  return rule;
}

std::vector<sim::FaultRule> make_faults(const SystemLayout& layout) {
  std::vector<sim::FaultRule> faults;
  for (const OperatorSpec& op : layout.scenario->operators) {
    if (!op.may_abort) continue;
    FaultSpec abort_fault;
    abort_fault.kind = sim::FaultKind::abort;
    abort_fault.actors = {op.name};
    faults.push_back(make_fault(layout, abort_fault));
  }
  for (const FaultSpec& fault : layout.scenario->faults) {
    if (sim::is_modelled(fault.kind)) faults.push_back(make_fault(layout, fault));
  }
  return faults;
}

// Returns the nodes that a fault can cut off from `caller`, or else pause if `includes_paused`. A
// live cluster gets none, since its callers have connections.
std::vector<sim::ActorId> list_unresponsive_nodes(const SystemLayout& layout,
                                                  const std::vector<sim::FaultRule>& faults,
                                                  sim::ActorId caller, bool includes_paused) {
  std::vector<sim::ActorId> nodes;
  for (const NodeSpec& spec : layout.scenario->nodes) {
    const sim::ActorId node = layout.actors.at(spec.name.value);
    const auto affects = [&](const sim::FaultRule& rule) {
      return (includes_paused && rule.kind == sim::FaultKind::pause &&
              contains(rule.actors, node)) ||
             contains(rule.pairs, std::pair(caller, node)) ||
             contains(rule.pairs, std::pair(node, caller));
    };
    if (!layout.is_live && std::ranges::any_of(faults, affects)) nodes.push_back(node);
  }
  return nodes;
}

bool can_give_up(const OperatorSpec& op) {
  return op.tool || std::ranges::any_of(op.steps, [](const oper::PlanStep& step) {
           return step.error_policy.on_no_reply != oper::OnNoReply::wait;
         });
}

// Each step abandons at most one command, so these links need no tight bound.
void add_abandoned_links(const NetworkSpec& network, sim::ActorId caller,
                         const std::vector<sim::ActorId>& nodes, sim::SystemSpec& spec) {
  for (const sim::ActorId node : nodes) {
    spec.links.push_back({.from = caller,
                          .to = node,
                          .stream = protocol::kAbandoned,
                          .max_in_flight = network.max_heartbeats_in_flight,
                          .capacity = kMaxLinkCapacity,
                          .survives_partition = true});
  }
}

// `wait_for` names an operator or a step. Step labels are unique across operators.
std::optional<oper::Dependency> make_dependency(const SystemLayout& layout,
                                                const Sourced<std::string>& wait_for) {
  for (const OperatorSpec& op : layout.scenario->operators) {
    const sim::ActorId actor = layout.actors.at(op.name.value);
    if (op.name == wait_for) return oper::Dependency{actor, 0, op.name.value + " has ended"};
    if (const auto step = find_index(op.steps, wait_for, &oper::PlanStep::label)) {
      return oper::Dependency{actor, static_cast<std::uint32_t>(*step + 1),
                              fmt::format("step {} is done", wait_for.value)};
    }
  }
  return std::nullopt;  // an analysis has removed that operator from the scenario
}

bool sends_word(const oper::PlanStep& step, const char* word) {
  return step.send && std::ranges::any_of(step.send->args, [&](const oper::CommandArg& arg) {
           return equals_ignore_case(arg.text, word);
         });
}

bool cancels_migration(const oper::PlanStep& step) {
  return sends_word(step, "CANCEL") || sends_word(step, "CANCELSLOTMIGRATIONS");
}

// By operator, the steps that may change the owner of one slot.
using OwnerSteps = std::map<std::string_view, std::vector<const oper::PlanStep*>>;

// Returns one element for each slot class.
std::vector<OwnerSteps> list_owner_steps(const Scenario& scenario,
                                         const protocol::SlotClasses& slots) {
  const protocol::SlotRanges all = protocol::kEverySlot;
  const std::set<std::string> stray = list_stray_claims(scenario);
  std::vector<OwnerSteps> steps(slots.count());
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (stray.contains(step.label.value)) continue;
      const bool cancels = cancels_migration(step);
      if (!cancels && !sends_word(step, "NODE") && !sends_word(step, "IMPORT")) continue;
      for (const protocol::SlotRange range : cancels ? all : step.send->slots) {
        for (std::size_t i = slots.find_class(range.first).value_or(0);
             i < slots.count() && slots.range(protocol::SlotClass(i)).first <= range.last; ++i)
          steps[i][op.name.value].push_back(&step);
      }
    }
  }
  return steps;
}

// Returns the shards that may have `slot` after `steps`, or none if these do not concern it. Adds
// their destinations to `passed`, the shards that may have had it.
std::set<std::string> list_final_shards(const Scenario& scenario,
                                        const std::vector<const oper::PlanStep*>& steps,
                                        protocol::Slot slot, std::set<std::string>& passed) {
  std::set<std::string> last;
  for (const oper::PlanStep* const each : steps) {
    const oper::PlanStep& step = *each;
    const std::string receiver = find_initial_shard(scenario, step.to.value);
    if (cancels_migration(step) && passed.contains(receiver)) last = passed;
    const bool names_owner = sends_word(step, "NODE");
    if (!names_owner && !sends_word(step, "IMPORT")) continue;
    if (!contains_slot(step.send->slots, slot)) continue;
    const auto* named = find_first_if(step.send->args, &oper::CommandArg::is_node);
    if (names_owner && named == nullptr) continue;
    const std::string shard = names_owner ? find_initial_shard(scenario, named->text) : receiver;
    const bool informs_bystander = receiver != shard && !passed.contains(receiver);
    if (informs_bystander && !last.empty()) continue;  // That cannot move the slot again.
    if (last.empty()) last = passed;
    if (!step.only_if) last.clear();
    last.insert(shard);
    passed.insert(shard);
  }
  return last;
}

// Returns the shards that have `slot` at the start or on the way, but should not have it once the
// operators are done.
std::set<std::string> list_left_shards(const Scenario& scenario, protocol::Slot slot,
                                       const std::string& owner, const OwnerSteps& steps) {
  if (steps.empty()) return {};
  std::set<std::string> passed = {owner};
  const auto list_after = [&](const OperatorSpec& op) {
    return list_final_shards(scenario, find_or_default(steps, op.name.value), slot, passed);
  };
  for (const OperatorSpec& op : scenario.operators) {
    // A tool reports its own failure, and may move the slot anywhere.
    if (op.selects_slots() || (op.names_slot() && op.tool->slot.value == slot)) return {};
    list_after(op);
  }
  if (passed.size() == 1) return {};
  std::set<std::string> left = passed;
  for (const OperatorSpec& op : scenario.operators) {
    const auto supersedes = [&](const OperatorSpec& other) {
      return other.wait_for == op.name && !list_after(other).empty();
    };
    if (std::ranges::any_of(scenario.operators, supersedes)) continue;
    for (const std::string& shard : list_after(op)) left.erase(shard);
  }
  return left;
}

void add_requested_moves(const Scenario& scenario, properties::ActorRoles& roles) {
  const std::vector<OwnerSteps> steps = list_owner_steps(scenario, roles.slots);
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    if (roles.initial_owner[slot] == protocol::kNoNode) continue;
    const protocol::SlotRange range = roles.slots.range(slot);
    const std::string& owner = roles.directory[roles.initial_owner[slot]].name;
    const std::set<std::string> left = list_left_shards(scenario, range.first, owner, steps[slot]);
    if (left.empty()) continue;
    const auto is_source = [&](const auto& name) {
      return left.contains(find_initial_shard(scenario, name));
    };
    roles.moves.push_back({range, filter_to_vector(scenario.node_names(), is_source)});
  }
}

properties::ActorRolesPtr make_roles(const SystemLayout& layout,
                                     const std::vector<node::NodeState>& states) {
  properties::ActorRoles roles;
  for (const NodeSpec& node : layout.scenario->nodes) {
    roles.nodes.push_back(layout.actors.at(node.name.value));
    if (!node.joined) roles.unjoined.push_back(roles.nodes.back());
  }
  if (roles.unjoined == roles.nodes) roles.unjoined.clear();
  roles.has_atomic_migration = starts_atomic_migration(*layout.scenario);
  roles.can_lose_members = sends_command(*layout.scenario, {"CLUSTER", "FORGET"}) ||
                           sends_command(*layout.scenario, {"CLUSTER", "RESET"});
  for (const OperatorSpec& op : layout.scenario->operators) {
    roles.operators.push_back(layout.actors.at(op.name.value));
  }
  if (!layout.scenario->clients.sessions.empty()) roles.clients = layout.actors.at("clients");
  roles.slots = layout.slots;
  roles.directory = layout.directory;
  roles.initial_owner = states.front().config.owner;
  for (protocol::SlotClass slot = 0; !layout.is_timed_run && slot < layout.slots.count(); ++slot) {
    std::vector<std::string_view> keys;
    for (const node::NodeState& state : states) {
      const auto known = std::ssize(keys);
      append_range(keys, std::views::keys(state.keys[slot]));
      std::ranges::inplace_merge(keys, keys.begin() + known);
    }
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    for (const std::string_view key : keys) roles.initial_keys.emplace_back(slot, key);
  }
  // A node's own claim takes precedence over the views of other nodes, and that of a member over
  // that of another cluster.
  for (const bool joined : {false, true}) {
    for (std::size_t i = 0; i < states.size(); ++i) {
      if (layout.scenario->nodes[i].joined != joined) continue;
      const node::DurableState& config = states[i].config;
      for (std::size_t slot = 0; slot < roles.initial_owner.size(); ++slot) {
        if (config.owner[slot] == config.me) roles.initial_owner[slot] = config.me;
      }
    }
  }
  add_requested_moves(*layout.scenario, roles);
  roles.anchor_owner.assign(layout.slots.count(), sim::kNoActor);
  for (const auto& [name, slot] : layout.anchors) {
    roles.anchor_owner[*layout.slots.find_class(slot)] = layout.actors.at(name);
  }
  return std::make_shared<const properties::ActorRoles>(std::move(roles));
}

// Omits the spare identities for CLUSTER RESET HARD.
std::vector<protocol::Identity> list_initial_identities(const SystemLayout& layout) {
  const auto first = layout.directory.identities.begin();
  return {first, first + std::ssize(layout.scenario->nodes)};
}

client::ClientsConfigPtr make_clients(const SystemLayout& layout,
                                      const properties::ActorRoles& roles,
                                      const std::vector<sim::ActorId>& linked_nodes) {
  const Scenario& scenario = *layout.scenario;
  client::ClientsConfig spec;
  spec.linked_nodes = linked_nodes;
  const auto number = [&](const std::string& name) {
    return static_cast<std::uint8_t>(index(layout.directory.by_name(name)));
  };
  spec.nodes = list_initial_identities(layout);
  for (const SessionSpec& session : scenario.clients.sessions) {
    client::SessionConfig& out = spec.sessions.emplace_back();
    out.name = session.name.value;
    out.policy = session.policy;
    out.program = session.program;
    for (const auto& [slot, node] : session.map) out.slot_map[slot] = number(node);
    if (!session.reads_from.empty()) out.reads_from = number(session.reads_from);
    const auto seeds = session.seed_nodes.empty() ? scenario.node_names() : session.seed_nodes;
    out.seed_nodes = map_to_vector(seeds, number);
  }
  for (const auto& [slot, key] : roles.initial_keys) spec.initial_keys.push_back(key);
  spec.shared_connection = scenario.clients.shared_connection;
  spec.max_redirects = scenario.clients.max_redirects;
  spec.max_moved = scenario.clients.max_moved;
  return std::make_shared<const client::ClientsConfig>(std::move(spec));
}

// Returns the index of each node's initial master, or of the master that a step gives it.
std::vector<std::uint8_t> list_shards(const SystemLayout& layout) {
  const Scenario& scenario = *layout.scenario;
  std::map<std::string, std::string> masters;
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.send && step.send->args.back().is_node() &&
          find_command_action(*step.send) == "REPLICATE" &&
          scenario.node(step.to.value)->slots.empty())
        masters[step.to.value] = step.send->args.back().text;
    }
  }
  return map_to_vector(scenario.node_names(), [&](const std::string& node) {
    return static_cast<std::uint8_t>(
        layout.actors.at(find_initial_shard(scenario, find_or_default(masters, node, node))));
  });
}

void add_recovery_arguments(const SystemLayout& layout, oper::Tool& tool) {
  const Scenario& scenario = *layout.scenario;
  if (tool.kind == oper::ToolKind::fix) {
    std::set<protocol::Slot> with_keys;
    for (const auto& [slot, count] : count_keys(scenario)) with_keys.insert(slot);
    for (const std::string& key : list_client_keys(scenario))
      with_keys.insert(protocol::key_slot(key));
    tool.slots_with_keys = protocol::join_slots({with_keys.begin(), with_keys.end()});
    for (protocol::SlotClass slot = 0; slot < layout.slots.count(); ++slot)
      tool.all_slots.push_back(layout.slots.range(slot));
    tool.all_slots = protocol::join_slots(list_slots(tool.all_slots));
    return;
  }
  tool.shards = list_shards(layout);
  if (tool.names_slot()) tool.moves = {{tool.slot, tool.shards[tool.from], tool.shards[tool.to]}};
  std::set<protocol::Slot> known;
  for (std::size_t i = 0; tool.finds_slots && i < scenario.operators.size(); ++i) {
    for (const oper::SlotMove& move : list_planned_moves(scenario, scenario.operators[i])) {
      if (known.insert(move.slot).second) tool.moves.push_back(move);
    }
  }
}

oper::Tool make_tool(const SystemLayout& layout, const ToolSpec& spec) {
  oper::Tool tool{spec};
  const bool falls_back = spec.version == oper::ToolVersion::redis_cli_8_10 &&
                          select_migration_mode(layout) != node::AtomicMigration::by_target;
  tool.version = falls_back ? oper::ToolVersion::redis_cli_7_0 : spec.version;
  tool.slot = spec.slot.value;
  tool.nodes = list_initial_identities(layout);
  for (std::uint8_t number = 0; number < tool.nodes.size(); ++number) {
    const Sourced<std::string> name{tool.nodes[number].name};
    if (name == spec.from) tool.from = number;
    if (name == spec.to) tool.to = number;
    if (contains(spec.sources, name)) tool.sources.push_back(number);
    tool.weights.push_back(spec.get_weight(name.value));
  }
  if (tool.is_recovery()) {
    add_recovery_arguments(layout, tool);
    return tool;
  }
  // A tool moves the lowest slots first, so an omitted slot has moved if the next higher one has.
  for (const NodeSpec& node : layout.scenario->nodes) {
    if (node.joined)
      append_range(tool.all_slots, map_to_vector(node.slots, &Sourced<protocol::SlotRange>::value));
    if (node.omitted_slots.empty()) continue;
    const std::vector<protocol::Slot> owned = list_owned_slots(node);
    for (const protocol::Slot slot : protocol::list_slots(node.omitted_slots)) {
      const auto next = std::ranges::upper_bound(owned, slot);
      SIM_ASSERT(next != owned.end());
      tool.omitted_slots[*next].push_back(slot);
    }
  }
  return tool;
}

std::shared_ptr<const oper::Operator> make_operator(const SystemLayout& layout,
                                                    const OperatorSpec& spec,
                                                    const BuildOptions& options,
                                                    oper::OperatorConfig config) {
  config.is_query = is_query;
  config.varies_ties = !layout.is_live;
  config.binding.nodes = layout.directory;
  config.fair = spec.fair;
  config.min_pause = options.min_pause;
  config.max_pause = options.max_pause;
  if (spec.tool) config.tool = make_tool(layout, *spec.tool);
  oper::Plan plan = config.tool ? oper::make_probe_steps(*config.tool) : spec.steps;
  if (!plan.empty() && !plan.front().wait_for) plan.front().wait_for = spec.wait_for;
  for (oper::PlanStep& step : plan) {
    if (!step.wait_for) continue;
    if (const auto dependency = make_dependency(layout, *step.wait_for)) {
      config.binding.dependencies[step.wait_for->value] = *dependency;
    } else {
      step.wait_for.reset();
    }
  }
  return std::make_shared<const oper::Operator>(std::move(plan), std::move(config));
}

}  // namespace

std::vector<protocol::Epoch> list_initial_epochs(const std::vector<NodeSpec>& nodes) {
  std::set<protocol::Epoch> used;
  for (const NodeSpec& node : nodes) {
    if (node.epoch && !node.replica_of) used.insert(node.epoch->value);
  }
  std::vector<protocol::Epoch> epochs;
  protocol::Epoch masters = 0;
  for (const NodeSpec& node : nodes) {
    protocol::Epoch epoch = node.replica_of ? 0 : ++masters;
    while (!node.epoch && !node.replica_of && !used.insert(epoch).second) ++epoch;
    epochs.push_back(node.epoch ? node.epoch->value : epoch);
  }
  return epochs;
}

protocol::Epoch find_greatest_joined_epoch(const std::vector<NodeSpec>& nodes) {
  const std::vector<protocol::Epoch> epochs = list_initial_epochs(nodes);
  protocol::Epoch greatest = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].joined) greatest = std::max(greatest, epochs[i]);
  }
  return greatest;
}

sim::Window make_window(const Scenario& scenario, const WindowSpec& spec, sim::ActorId actor) {
  const oper::Plan& steps = scenario.get_operator(spec.operator_name).steps;
  const auto number = [&](const Sourced<std::string>& label) {
    return static_cast<std::uint32_t>(find_index(steps, label, &oper::PlanStep::label).value());
  };
  sim::Window window{.actor = actor};
  if (spec.after) window.first = number(*spec.after) + 1;
  if (spec.before) window.last = number(*spec.before);
  for (const WindowSpec& other : spec.others)
    window.others.push_back(make_window(scenario, other, actor));
  return window;
}

std::shared_ptr<const oper::Operator> build_operator(const Scenario& scenario,
                                                     const OperatorSpec& spec,
                                                     const std::string& dialect) {
  SIM_ASSERT(!has_ranges(scenario));
  return make_operator(make_layout(scenario, dialect, /*live=*/nullptr), spec, {}, {});
}

CompiledScenario build(const Scenario& scenario, const BuildOptions& options) {
  if (scenario.script) {
    throw InputError(
        scenario.file, {},
        "a 'script' runs only on server binaries; use slotlab check FILE --server PATH");
  }
  SIM_ASSERT(!has_ranges(scenario));
  CompiledScenario compiled;
  compiled.dialect = options.dialect.empty() ? scenario.dialects.front().value : options.dialect;
  const LiveOptions* const live = options.live ? &*options.live : nullptr;
  const SystemLayout layout = make_layout(scenario, compiled.dialect, live);
  node::NodeSettings settings = make_node_settings(layout);
  settings.timed_guards = options.timed_guards || layout.is_live;
  settings.may_save_late = can_restart_node(scenario);
  settings.may_rejoin_late = can_meet_rejoin_delay(scenario);
  if (live != nullptr) {
    std::tie(settings.served, settings.random_seed, settings.clock, settings.sample_save_time) =
        std::tie(live->served, live->random_seed, live->clock, live->sample_save_time);
    settings.draws = live->draws;
  }
  sim::SystemSpec spec;
  spec.step_budgets = make_budgets(scenario, settings);
  compiled.node_settings = std::make_shared<const node::NodeSettings>(std::move(settings));
  const std::vector<node::Settings> by_node = assign_node_settings(layout, compiled.node_settings);
  std::vector<node::NodeState> states = make_node_states(layout, by_node);
  compiled.roles = make_roles(layout, states);
  for (std::size_t i = 0; i < states.size(); ++i) {
    spec.names.push_back(scenario.nodes[i].name.value);
    spec.actors.push_back(std::make_shared<const node::Node>(by_node[i], std::move(states[i])));
  }
  spec.links = make_links(scenario, options.live,
                          compiled.node_settings->migrations != node::AtomicMigration::none);
  spec.faults = make_faults(layout);
  const auto link_caller = [&](const std::string& name) {
    const sim::ActorId caller = layout.actors.at(name);
    const std::vector<sim::ActorId> nodes =
        list_unresponsive_nodes(layout, spec.faults, caller, /*includes_paused=*/true);
    add_abandoned_links(scenario.network, caller, nodes, spec);
    return nodes;
  };
  for (const OperatorSpec& op : scenario.operators) {
    spec.names.push_back(op.name.value);
    oper::OperatorConfig config;
    if (can_give_up(op)) config.linked_nodes = link_caller(op.name.value);
    config.partitioned_nodes = list_unresponsive_nodes(
        layout, spec.faults, layout.actors.at(op.name.value), /*includes_paused=*/false);
    spec.actors.push_back(make_operator(layout, op, options, std::move(config)));
  }
  if (!scenario.clients.sessions.empty()) {
    spec.names.emplace_back("clients");
    spec.actors.push_back(std::make_shared<const client::Clients>(
        make_clients(layout, *compiled.roles, link_caller("clients"))));
  }
  for (std::size_t i = 0; live != nullptr && i < live->extra_actors.size(); ++i) {
    spec.names.push_back(live->extra_actors[i].first);
    spec.actors.push_back(live->extra_actors[i].second);
  }
  compiled.system = std::make_shared<const sim::System>(std::move(spec));
  for (const CheckSpec& check : scenario.checks) {
    compiled.properties.push_back(
        check.modality == sim::Modality::leads_to
            ? properties::make_leads_to(check.property.value, check.then, compiled.roles)
            : properties::make_property(check.property.value, check.modality, compiled.roles));
  }
  compiled.settings = describe_settings(layout, *compiled.node_settings);
  return compiled;
}

}  // namespace slotlab::scenario
