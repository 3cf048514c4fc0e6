// Computes the node directory, slot classes, settings and initial node states of a scenario.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <span>

#include "models/node/initial.h"
#include "models/node/persistence/snapshot.h"
#include "models/node/replication_history.h"
#include "models/protocol/dialect.h"
#include "models/protocol/id_comparisons.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/server_options.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

using protocol::NodeId;
using protocol::Slot;
using protocol::SlotRange;

constexpr std::uint16_t kFirstPort = 7001;

// Generated ids ascend in file order. The order matters in an epoch collision, where the node with
// the smaller id takes a new epoch. Adds the result to `used`.
std::string allocate_id(std::size_t number, std::set<std::string>& used) {
  const std::string digits = fmt::format("{:02x}", number);
  std::string id;
  for (int i = 0; i < 20; ++i) id += digits;
  for (std::size_t other = 0; !used.insert(id).second; ++other) {
    id = fmt::format("{:02x}{:038x}", number, other);
  }
  return id;
}

// Adds one spare identity per node for CLUSTER RESET HARD.
void add_spare_identities(protocol::Directory& directory, std::set<std::string>& used) {
  const std::size_t nodes = directory.count();
  for (std::size_t i = 0; i < nodes; ++i) {
    protocol::Identity spare = directory.identities[i];
    spare.name += "'";
    spare.id = allocate_id(0x80 + i, used);
    directory.after_reset[i] = NodeId{static_cast<std::uint8_t>(nodes + i)};
    directory.identities.push_back(std::move(spare));
    directory.after_reset.push_back(protocol::kNoNode);
  }
}

protocol::Directory make_directory(const Scenario& scenario, const LiveOptions* live) {
  protocol::Directory directory;
  std::set<std::string> used;
  for (const NodeSpec& node : scenario.nodes) {
    if (node.id) used.insert(node.id->value);
  }
  for (std::size_t i = 0; i < scenario.nodes.size(); ++i) {
    const NodeSpec& node = scenario.nodes[i];
    protocol::Identity& identity = directory.identities.emplace_back();
    identity.name = node.name.value;
    identity.id = node.id ? node.id->value : allocate_id(i + 1, used);
    identity.actor = sim::ActorId{static_cast<std::uint8_t>(i)};
    identity.port = node.port.value_or(static_cast<std::uint16_t>(kFirstPort + i));
    if (!node.ip.empty()) identity.ip = node.ip;
    identity.hostname = node.hostname;
    directory.after_reset.push_back(protocol::kNoNode);
  }
  if (live != nullptr || sends_command(scenario, {"CLUSTER", "RESET"}))
    add_spare_identities(directory, used);
  directory.comparisons = std::make_shared<protocol::IdComparisons>();
  for (const protocol::Epoch epoch : list_initial_epochs(scenario.nodes))
    directory.greatest_initial_epoch = std::max(directory.greatest_initial_epoch, epoch);
  return directory;
}

std::map<protocol::SlotClass, NodeId> resolve_slot_entries(
    const SystemLayout& layout, const std::vector<ViewSpec::SlotEntry>& entries) {
  std::map<protocol::SlotClass, NodeId> out;
  for (const ViewSpec::SlotEntry& entry : entries) {
    for (protocol::SlotClass i = 0; i < layout.slots.count(); ++i) {
      if (!entry.slots.value.contains(layout.slots.range(i))) continue;
      out[i] = layout.directory.by_name(entry.node);
    }
  }
  return out;
}

node::InitialView initial_view(const SystemLayout& layout, const ViewSpec& spec) {
  const protocol::Directory& directory = layout.directory;
  node::InitialView view;
  view.current_epoch = spec.current_epoch;
  view.last_vote_epoch = spec.last_vote_epoch;
  for (const auto& [name, epoch] : spec.epochs) view.config_epochs[directory.by_name(name)] = epoch;
  view.owners = resolve_slot_entries(layout, spec.owners);
  view.migrating_to = resolve_slot_entries(layout, spec.migrating);
  view.importing_from = resolve_slot_entries(layout, spec.importing);
  for (const auto& [name, master] : spec.replicas) {
    view.masters_of[directory.by_name(name)] = directory.by_name(master);
  }
  for (const std::string& name : spec.masters) {
    view.masters_of[directory.by_name(name)] = protocol::kNoNode;
  }
  for (const std::string& name : spec.suspects) view.suspected.insert(directory.by_name(name));
  for (const std::string& name : spec.failed) view.failed.insert(directory.by_name(name));
  for (const std::string& name : spec.unknown) view.unknown.insert(directory.by_name(name));
  return view;
}

node::InitialCluster initial_cluster(const SystemLayout& layout) {
  node::InitialCluster cluster;
  cluster.current_epoch =
      layout.scenario->current_epoch ? layout.scenario->current_epoch->value : protocol::Epoch{0};
  const std::vector<protocol::Epoch> epochs = list_initial_epochs(layout.scenario->nodes);
  for (const NodeSpec& spec : layout.scenario->nodes) {
    node::InitialNode node;
    if (spec.replica_of) node.master = layout.directory.by_name(spec.replica_of->value);
    node.config_epoch = epochs[cluster.nodes.size()];
    for (protocol::SlotClass i = 0; i < layout.slots.count(); ++i) {
      const SlotRange range = layout.slots.range(i);
      const auto within = [&](const auto& own) { return own.value.contains(range); };
      const Slot* const anchor = find_or_null(layout.anchors, spec.name.value);
      const bool is_anchor = anchor != nullptr && *anchor == range.first;
      if (is_anchor || std::ranges::any_of(spec.slots, within)) node.owned.push_back(i);
    }
    cluster.nodes[layout.directory.by_name(spec.name.value)] = std::move(node);
  }
  for (const ViewSpec& view : layout.scenario->views) {
    cluster.views[layout.directory.by_name(view.node.value)] = initial_view(layout, view);
  }
  return cluster;
}

node::DataSet make_data_set(const SystemLayout& layout, const NodeSpec& spec) {
  node::DataSet data(layout.slots.count());
  for (const KeysInSlot& keys : spec.keys) {
    const auto slot = layout.slots.find_class(keys.slot.value);
    SIM_ASSERT(slot.has_value());
    for (const auto& name : keys.names) data.set(*slot, name.value, client::kInitialValue);
  }
  return data;
}

// Lists the modelled slots, such as "7 plus 3 anchor slots (never migrated)".
std::string format_modelled_slots(const SystemLayout& layout) {
  const std::vector<protocol::SlotClass>& anchors = layout.slots.anchors;
  std::vector<std::string> out;
  for (protocol::SlotClass i = 0; i < layout.slots.count(); ++i) {
    if (contains(anchors, i)) continue;
    out.push_back(protocol::format_slot_range(layout.slots.range(i)));
  }
  const std::string numbered = fmt::format("{}", fmt::join(out, ", "));
  if (anchors.empty()) return out.empty() ? "none" : numbered;
  return (out.empty() ? "" : "{" + numbered + "} and ") +
         format_count(anchors.size(), "anchor slot") + " (never migrated)";
}

std::vector<SlotRange> sort_owned_ranges(const NodeSpec& node) {
  std::vector<SlotRange> ranges = map_to_vector(node.slots, &Sourced<SlotRange>::value);
  std::ranges::sort(ranges);
  return ranges;
}

}  // namespace

std::vector<Slot> list_owned_slots(const NodeSpec& node) {
  return protocol::list_slots(sort_owned_ranges(node));
}

std::vector<SlotRange> named_slots(const Scenario& scenario) {
  std::vector<SlotRange> named;
  for (const NodeSpec& node : scenario.nodes) {
    for (const auto& range : node.slots) named.push_back(range.value);
    for (const KeysInSlot& keys : node.keys) named.push_back({keys.slot.value, keys.slot.value});
    for (const KeysInRange& keys : node.key_ranges) named.push_back(keys.slots.value);
  }
  for (const ViewSpec& view : scenario.views) {
    for (const auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      for (const auto& entry : *entries) named.push_back(entry.slots.value);
    }
  }
  for (const OperatorSpec& op : scenario.operators) {
    append_range(named, op.slots);
    for (const oper::PlanStep& step : op.steps) {
      if (step.range) named.push_back(*step.range);
      if (step.move) named.push_back({step.move->slot.value, step.move->slot.value});
      if (step.send) append_range(named, step.send->slots);
    }
    if (op.selects_slots()) {
      // Each slot that it may pick is modelled individually. A reshard takes the lowest.
      const bool takes_lowest =
          op.tool->kind == oper::ToolKind::reshard && has_predictable_moves(scenario);
      for (const NodeSpec& node : scenario.nodes) {
        const std::size_t end = named.size() + (takes_lowest ? op.tool->count : protocol::kSlots);
        for (const auto [first, last] : sort_owned_ranges(node)) {
          for (Slot slot = first; slot <= last && named.size() < end; ++slot)
            named.push_back({slot, slot});
        }
      }
    } else if (op.names_slot()) {
      named.push_back({op.tool->slot.value, op.tool->slot.value});
    }
  }
  for (const SessionSpec& session : scenario.clients.sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const client::Args& command : item.commands) {
        const Slot slot = protocol::key_slot(client::extract_keys(command).front());
        named.push_back({slot, slot});
      }
    }
  }
  return named;
}

std::size_t count_commands(const Scenario& scenario, const std::vector<std::string>& args) {
  const auto has_prefix = [&](const oper::PlanStep& step) {
    if (!step.send || step.send->args.size() < args.size()) return false;
    const auto prefix = std::span(step.send->args).first(args.size());
    return std::ranges::equal(prefix, args, equals_ignore_case, &oper::CommandArg::text);
  };
  std::size_t count = 0;
  for (const FaultSpec& fault : scenario.faults) {
    const std::vector<std::string> command = make_fault_command(fault.kind);
    if (has_prefix(oper::make_command_step("", {command.begin(), command.end()})))
      count += fault.max_count;
  }
  for (const OperatorSpec& op : scenario.operators) {
    count += static_cast<std::size_t>(std::ranges::count_if(op.steps, has_prefix));
    if (!op.tool || !oper::is_atomic(op.tool->version)) continue;
    const oper::Plan sample = oper::make_atomic_migration(op.tool->version, {{0, 0}}, "", "");
    count += static_cast<std::size_t>(std::ranges::count_if(sample, has_prefix));
  }
  return count;
}

bool sends_command(const Scenario& scenario, const std::vector<std::string>& args) {
  return count_commands(scenario, args) > 0;
}

bool sends_data_commands(const Scenario& scenario) {
  const auto may_write = [](const oper::PlanStep& step) {
    if (!step.send) return false;
    const std::string name = to_upper(step.send->args.front().text);
    return name != "CLUSTER" && name != "MIGRATE" && name != "PING" && name != "INFO" &&
           name != "ROLE" && name != "CONFIG" && name != "WAIT" && name != "SAVE" &&
           name != "BGSAVE";
  };
  return std::ranges::any_of(scenario.operators, [&](const OperatorSpec& op) {
    return std::ranges::any_of(op.steps, may_write);
  });
}

bool uses_keys(const Scenario& scenario) {
  return !scenario.clients.sessions.empty() || sends_data_commands(scenario) ||
         std::ranges::any_of(scenario.nodes, [](const auto& node) { return !node.keys.empty(); });
}

bool uses_replication(const Scenario& scenario) {
  // A master that loses its last slot becomes a replica. That matters if it can be promoted.
  const bool promotes =
      has_failure_detection(scenario) || sends_command(scenario, {"CLUSTER", "FAILOVER"});
  return scenario.has_replicas() || sends_command(scenario, {"CLUSTER", "REPLICATE"}) ||
         (promotes && !std::ranges::all_of(scenario.nodes, &NodeSpec::anchor));
}

std::vector<std::pair<std::string, Slot>> anchor_slots(const Scenario& scenario) {
  if (std::ranges::none_of(scenario.nodes, &NodeSpec::anchor)) return {};
  const std::vector<SlotRange> named = named_slots(scenario);
  std::vector<std::pair<std::string, Slot>> anchors;
  int slot = protocol::kSlots - 1;
  for (const NodeSpec& node : scenario.nodes) {
    if (!node.anchor) continue;
    while (slot >= 0 && contains_slot(named, static_cast<Slot>(slot))) --slot;
    if (slot < 0) break;  // no unnamed slot is left
    anchors.emplace_back(node.name.value, static_cast<Slot>(slot--));
  }
  return anchors;
}

SystemLayout make_layout(const Scenario& scenario, const std::string& dialect,
                         const LiveOptions* live) {
  SystemLayout layout;
  layout.scenario = &scenario;
  assign_dialects(layout, dialect);
  layout.is_live = live != nullptr;
  layout.may_restart = layout.is_live ? live->may_restart : can_restart_node(scenario);
  layout.is_timed_run = layout.is_live && live->is_timed_run;
  layout.has_unlisted_commands = layout.is_live && live->has_unlisted_commands;
  layout.directory = make_directory(scenario, live);
  std::uint8_t next = 0;
  for (const NodeSpec& node : scenario.nodes) layout.actors[node.name.value] = sim::ActorId{next++};
  for (const OperatorSpec& op : scenario.operators) {
    layout.actors[op.name.value] = sim::ActorId{next++};
  }
  if (!scenario.clients.sessions.empty()) layout.actors["clients"] = sim::ActorId{next++};
  std::vector<SlotRange> modelled = named_slots(scenario);
  for (const auto& [name, slot] : anchor_slots(scenario)) {
    layout.anchors[name] = slot;
    modelled.push_back({slot, slot});
  }
  if (live == nullptr) {
    layout.slots = protocol::SlotClasses::partition(modelled, modelled);
  } else {
    append_range(modelled, live->slots);
    layout.slots = protocol::SlotClasses::partition(modelled);
  }
  for (const auto& [name, slot] : layout.anchors)
    layout.slots.anchors.push_back(*layout.slots.find_class(slot));
  return layout;
}

node::NodeSettings make_node_settings(const SystemLayout& layout) {
  const Scenario& scenario = *layout.scenario;
  node::NodeSettings settings;
  settings.dialect = layout.dialect;
  settings.mixed_versions = !layout.node_dialects.empty();
  settings.directory = layout.directory;
  settings.slots = layout.slots;
  settings.heartbeats =
      scenario.network.merged_heartbeats ? node::Heartbeats::merged : node::Heartbeats::ping_pong;
  settings.has_writers = uses_keys(scenario);
  const auto lacks_node = [](const ViewSpec& view) { return !view.unknown.empty(); };
  settings.partial_membership = sends_command(scenario, {"CLUSTER", "MEET"}) ||
                                sends_command(scenario, {"CLUSTER", "FORGET"}) ||
                                std::ranges::any_of(scenario.views, lacks_node);
  settings.streams = scenario.network.streams;
  settings.failure_detection = has_failure_detection(scenario);
  for (const NodeSpec& node : scenario.nodes) {
    if (node.no_failover) settings.no_failover.push_back(layout.actors.at(node.name.value));
  }
  settings.full_coverage = scenario.servers.require_full_coverage;
  settings.allow_replica_migration = scenario.servers.allow_replica_migration;
  settings.node_timeout = sim::milliseconds(scenario.servers.node_timeout_ms);
  settings.blacklist_ttl.reset();
  if (const auto ttl = scenario.servers.blacklist_ttl_ms) {
    settings.blacklist_ttl = sim::milliseconds(*ttl);
  }
  settings.persist_keys = scenario.servers.has_aof();
  settings.has_save_points = scenario.servers.persistence == Persistence::snapshot;
  settings.may_restart = !settings.has_save_points || layout.may_restart;
  settings.reads_when_down = scenario.servers.reads_when_down;
  settings.partial_resync =
      scenario.servers.partial_resync && (layout.is_live || can_reconnect_replica(scenario));
  settings.manual_failover = layout.is_live || sends_command(scenario, {"CLUSTER", "FAILOVER"});
  settings.replica_validity_factor = scenario.servers.replica_validity_factor;
  settings.uses_wait = layout.has_unlisted_commands || sends_command(scenario, {"WAIT"}) ||
                       layout.dialect.uses_handover();
  settings.reports_link = layout.has_unlisted_commands || sends_command(scenario, {"INFO"}) ||
                          sends_command(scenario, {"ROLE"});
  settings.tracks_removals = sends_data_commands(scenario);
  settings.defers_snapshots = settings.reports_link && !layout.is_live;
  settings.data_links = layout.is_live || uses_keys(scenario);
  settings.connects_in_cron = layout.is_timed_run;
  if (layout.is_timed_run) settings.sync_delay = select_sync_delay(scenario.servers);
  settings.migrations = select_migration_mode(layout);
  settings.write_pause_timeout = sim::milliseconds(scenario.servers.write_pause_timeout_ms);
  settings.replication_timeout = sim::milliseconds(scenario.servers.replication_timeout_ms);
  settings.keep_finished_jobs = layout.is_live ||
                                sends_command(scenario, {"CLUSTER", "GETSLOTMIGRATIONS"}) ||
                                sends_command(scenario, {"CLUSTER", "MIGRATION", "STATUS"});
  settings.can_crash = contains(scenario.faults, sim::FaultKind::crash, &FaultSpec::kind);
  settings.power_loss = std::ranges::any_of(scenario.faults, &FaultSpec::power_loss);
  return settings;
}

std::vector<node::NodeState> make_node_states(const SystemLayout& layout,
                                              const std::vector<node::Settings>& settings) {
  const node::InitialCluster cluster = initial_cluster(layout);
  const auto replicates_setslot = [&](NodeId id) {
    return settings[index(id)]->dialect.replicates_setslot();
  };
  const std::vector<node::DataSet> data = map_to_vector(
      layout.scenario->nodes, [&](const NodeSpec& spec) { return make_data_set(layout, spec); });
  std::vector<node::NodeState> states;
  for (const NodeSpec& spec : layout.scenario->nodes) {
    const NodeId id = layout.directory.by_name(spec.name.value);
    const node::NodeSettings& own = *settings[index(id)];
    node::NodeState& state = states.emplace_back(node::initial_state(own, id, cluster));
    // A replica without a 'keys' entry starts in sync with its master.
    const bool is_in_sync = spec.keys.empty() && spec.replica_of;
    state.keys = data[index(is_in_sync ? layout.directory.by_name(spec.replica_of->value) : id)];
    if (spec.replica_of || own.has_save_points) node::save_dump(state, own);
    if (!spec.replica_of) state.dump.id = {};  // It is older than the master's stream.
    for (const NodeId replica : state.memory.attached) {
      if (replicates_setslot(id) && !replicates_setslot(replica)) {
        state.memory.without_setslot.insert(replica);
      }
    }
  }
  return states;
}

SettingList describe_settings(const SystemLayout& layout, const node::NodeSettings& settings) {
  const Scenario& scenario = *layout.scenario;
  SettingList out;
  out.emplace_back("dialect", layout.dialect.name);
  if (!layout.version_note.empty()) out.emplace_back("version", layout.version_note);
  out.emplace_back("slots", format_modelled_slots(layout) + "; no others exist");
  out.emplace_back("heartbeats", scenario.network.merged_heartbeats
                                     ? "merged: PING, PONG and broadcasts are one message"
                                     : "PING and PONG as servers send them");
  out.emplace_back("streams",
                   fmt::format("{} (FIFO links per ordered pair of nodes)", settings.streams));
  out.emplace_back("heartbeats in flight",
                   fmt::format("at most {} per stream", scenario.network.max_heartbeats_in_flight));
  out.emplace_back("messages in flight",
                   fmt::format("at most {} per stream", scenario.network.link_capacity()));
  if (!scenario.network.suppressed_heartbeats.empty()) {
    std::vector<std::string> suppressed;
    for (const SuppressionSpec& each : scenario.network.suppressed_heartbeats) {
      suppressed.push_back(each.from.value + (each.to ? " to " + each.to->value : ""));
    }
    out.emplace_back("suppressed heartbeats",
                     fmt::format("no periodic heartbeats from {}", fmt::join(suppressed, ", ")));
  }
  out.emplace_back("failure detection", settings.failure_detection ? "on" : "off");
  if (!settings.blacklist_ttl) {
    out.emplace_back("blacklist", "CLUSTER FORGET never expires");
  }
  for (const OperatorSpec& op : scenario.operators) {
    out.emplace_back(op.name.value, op.fair ? "fair: eventually sends an enabled command"
                                            : "may idle indefinitely between two commands");
  }
  if (settings.data_links) {
    out.emplace_back("keys", settings.persist_keys ? "survive a restart, as with appendfsync always"
                             : settings.has_save_points
                                 ? "fall back to the last snapshot on restart"
                                 : "are lost on restart");
  }
  if (settings.can_crash) {
    out.emplace_back("crashes", settings.power_loss ? "lose writes that were not synced to disk"
                                                    : "preserve all writes to disk");
  }
  return out;
}

}  // namespace slotlab::scenario
