// Writes the sections in the order of docs/reference/scenario-format.md.
#include "models/scenario/write.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "models/protocol/key_slot.h"
#include "models/protocol/server_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load_parts.h"
#include "models/scenario/ranges.h"
#include "models/scenario/script.h"
#include "models/scenario/tree_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {

namespace {

// A value of the file is a Tree, a text, a number, a flag or a list of these.
Tree to_tree(Tree tree) { return tree; }
Tree to_tree(const Sourced<std::string>& text) { return make_scalar(text.value); }
template <class Item>
Tree to_tree(const std::vector<Item>& items);
template <class Scalar>
  requires std::is_arithmetic_v<Scalar> || std::convertible_to<Scalar, std::string_view>
Tree to_tree(const Scalar& value) {
  return make_scalar(fmt::format("{}", value));
}
template <class Item>
Tree to_tree(const std::vector<Item>& items) {
  Tree list{.kind = Tree::Kind::list, .at = {}};
  for (const Item& item : items) list.items.push_back(to_tree(item));
  return list;
}

Tree as_block(Tree tree) {
  tree.is_block = true;
  return tree;
}

// The entries of a YAML map, in order.
struct MapWriter : Tree {
  MapWriter() : Tree{.kind = Kind::map, .at = {}} {}

  void add(const auto& key, const auto& value) { Tree::add(to_tree(key).text, to_tree(value)); }
  // These two omit a value that is false or empty.
  void add_flag(std::string_view key, bool value) {
    if (value) add(key, true);
  }
  void add_any(std::string_view key, const auto& value) {
    Tree tree = to_tree(value);
    if (!tree.text.empty() || !tree.items.empty()) Tree::add(std::string(key), std::move(tree));
  }
};

// Returns the lines of one key of the file, or "" if its value is empty.
std::string format_section(std::string_view key, const auto& value, const std::string& lead = "") {
  MapWriter map;
  map.add_any(key, value);
  return map.items.empty() ? "" : lead + format_yaml(as_block(map)) + "\n";
}

MapWriter write_server_options(const std::vector<ServerOption>& options) {
  MapWriter map;
  for (const auto& [name, value] : options) map.add(name.value, value);
  return map;
}

// Many names could exceed the limits of a file, so those that the loader has made up are counted.
Tree write_keys(const Scenario& scenario, const KeysInSlot& keys) {
  constexpr std::size_t kMinCounted = 10, kMaxCounted = 1000;
  const protocol::Slot slot = keys.slot.value;
  const auto has_slot = [&](const NodeSpec& node) {
    return contains(node.keys, keys.slot, &KeysInSlot::slot);
  };
  bool is_counted = keys.names.size() >= kMinCounted && keys.names.size() <= kMaxCounted &&
                    std::ranges::count_if(scenario.nodes, has_slot) == 1;
  const std::string tag = is_counted ? protocol::find_hash_tag({slot, slot}) : "";
  for (std::size_t i = 0; is_counted && i < keys.names.size(); ++i)
    is_counted = keys.names[i].value == fmt::format("k{}{{{}}}", i + 1, tag);
  return is_counted ? to_tree(keys.names.size()) : to_tree(keys.names);
}

Tree write_node(const Scenario& scenario, const NodeSpec& node, bool states_no_keys) {
  MapWriter map, keys;
  if (node.id) {
    map.add("id", *node.id);
    map.items.back().is_quoted = true;  // An editor would take it for a number.
  }
  if (node.replica_of) map.add("replica-of", node.replica_of->value);
  map.add_flag("no-failover", node.no_failover);
  if (!node.joined) map.add("joined", false);
  map.add_any("ip", node.ip);
  map.add_any("hostname", node.hostname);
  if (node.epoch) map.add("epoch", node.epoch->value);
  std::vector<std::string> slots;
  for (const auto& range : node.slots) slots.push_back(protocol::format_slot_range(range.value));
  if (node.anchor) slots.emplace_back("anchor");
  map.add_any("slots", slots);
  map.add_any("omitted-slots", map_to_vector(node.omitted_slots, protocol::format_slot_range));
  for (const KeysInSlot& each : node.keys) keys.add(each.slot.value, write_keys(scenario, each));
  for (const auto& [range, count] : node.key_ranges)
    keys.add(fmt::format("{}-{}", range.value.first, range.value.last), count);
  if (states_no_keys || !keys.items.empty()) map.add("keys", keys);
  map.add_any("dialect", node.dialect.value);
  map.add_flag("upgrade", node.upgrade);
  map.add_any("binary", node.binary.value);
  map.add_any("options", write_server_options(node.options));
  if (node.real_address) map.comment = node.real_address->format();
  return map;
}

MapWriter write_slot_entries(const std::vector<ViewSpec::SlotEntry>& entries) {
  MapWriter map;
  for (const auto& [slots, node] : entries) {
    map.add(protocol::format_slot_range(slots.value), node.empty() ? "none" : node);
  }
  return map;
}

Tree write_view(const ViewSpec& view) {
  MapWriter map, epochs, replicas;
  if (view.current_epoch) map.add("current-epoch", *view.current_epoch);
  if (view.last_vote_epoch) map.add("last-vote-epoch", *view.last_vote_epoch);
  for (const auto& [name, epoch] : view.epochs) epochs.add(name, epoch);
  map.add_any("epochs", epochs);
  map.add_any("owners", write_slot_entries(view.owners));
  map.add_any("migrating", write_slot_entries(view.migrating));
  map.add_any("importing", write_slot_entries(view.importing));
  for (const auto& [name, master] : view.replicas)
    replicas.add(name, master.empty() ? "none" : master);
  map.add_any("replicas", replicas);
  map.add_any("masters", view.masters);
  map.add_any("suspects", view.suspects);
  map.add_any("failed", view.failed);
  map.add_any("unknown", view.unknown);
  return as_block(map);
}

void add_error_policy(const oper::ErrorPolicy& policy, MapWriter& map) {
  static constexpr const char* kOnError[] = {"stop", "continue", "retry"};
  static constexpr const char* kOnNoReply[] = {"wait", "stop", "skip", "retry"};
  const oper::ErrorPolicy defaults;
  if (policy.on_error != defaults.on_error) {
    map.add("on-error", kOnError[static_cast<std::size_t>(policy.on_error)]);
  }
  if (policy.on_no_reply != defaults.on_no_reply) {
    map.add("on-no-reply", kOnNoReply[static_cast<std::size_t>(policy.on_no_reply)]);
  }
  if (policy.max_retries != defaults.max_retries) {
    map.add("retries", format_limit(policy.max_retries));
  }
}

Tree write_step(const oper::PlanStep& step) {
  MapWriter map;
  map.add("step", step.label.value);
  if (const auto& move = step.move) {
    const protocol::SlotRange slot{move->slot.value, move->slot.value};
    map.add("migrate-keys", protocol::format_slot_range(step.range.value_or(slot)));
    map.add("from", move->from.value);
    map.add("to", move->to.value);
    map.add_flag("replace", move->replace);
    if (move->batch != oper::kDefaultBatch) map.add("batch", move->batch);
  } else {
    map.add("to", step.to.value);
    map.add("send", step.send->command_text.value);
  }
  map.add_any("expect", map_to_vector(step.expect, oper::format_condition));
  map.add_any("ignore-errors", step.ignored_errors);
  add_error_policy(step.error_policy, map);
  if (const auto& only_if = step.only_if) {
    map.add("if", only_if->step.value + " " + oper::format_condition(only_if->condition));
  }
  if (step.until) map.add("until", oper::format_condition(*step.until));
  if (step.wait_for) map.add("wait-for", step.wait_for->value);
  return map;
}

void add_tool(const ToolSpec& tool, MapWriter& map) {
  map.add("tool", format_tool_name(tool));
  if (tool.kind == oper::ToolKind::rebalance) {
    MapWriter weights;
    for (const auto& [node, weight] : tool.weights) weights.add(node, weight);
    map.add_any("weights", weights);
    if (tool.threshold != ToolSpec().threshold) map.add("threshold", tool.threshold);
    map.add_flag("use-empty-masters", tool.use_empty_masters);
  } else if (tool.kind == oper::ToolKind::fix || tool.finds_slots) {
    if (tool.names_slot()) map.add("slot", tool.slot.value);
  } else if (tool.count > 0) {
    map.add("slots", tool.count);
    map.add("from", tool.sources);
    map.add("to", tool.to.value);
  } else {
    map.add("slot", tool.slot.value);
    map.add("from", tool.from.value);
    map.add("to", tool.to.value);
  }
  map.add_flag("replace", tool.replace);
  if (tool.batch != oper::kDefaultBatch) map.add("batch", tool.batch);
  map.add_flag("with-unreachable-masters", tool.unreachable_masters);
  map.add_flag("search-multiple-owners", tool.search_multiple_owners);
}

Tree write_operator(const Scenario& scenario, const OperatorSpec& op) {
  MapWriter map;
  map.add_flag("may-abort", op.may_abort);
  if (op.fair != (has_default_checks(scenario) && !scenario.script)) map.add("fair", op.fair);
  if (op.wait_for) map.add("wait-for", *op.wait_for);
  if (op.tool) add_tool(*op.tool, map);
  if (op.repeats_steps()) map.add("slots", protocol::format_slot_list(op.slots));
  map.add_any("steps", as_block(to_tree(map_to_vector(op.steps, write_step))));
  return as_block(map);
}

std::string format_operators(const Scenario& scenario, const YamlComments& comments) {
  MapWriter map;
  for (const OperatorSpec& op : scenario.operators) map.add(op.name, write_operator(scenario, op));
  if (map.keys.size() == 1 && map.keys.front().text == "operator")
    return format_section("operator", map.items.front(), comments.single_operator);
  return format_section("operators", as_block(map));
}

Tree write_policy(const client::Policy& policy) {
  const auto base = client::find_policy(policy.name).value_or(client::Policy{policy.name});
  if (policy == base) return to_tree(policy.name);
  MapWriter map;
  map.add("extends", policy.name);
  for (const auto& [key, flag] : client::kPolicyFlags) {
    if (policy.*flag != base.*flag) map.add(key, policy.*flag);
  }
  if (policy.max_attempts != base.max_attempts) {
    map.add("attempts", format_limit(policy.max_attempts));
  }
  return map;
}

Tree write_item(const client::ProgramItem& item) {
  const Tree commands = to_tree(map_to_vector(item.commands, join_with_spaces));
  if (item.kind == client::ProgramItem::Kind::commands)
    return commands.items.size() == 1 ? commands.items.front() : commands;
  MapWriter map;
  map.add(item.kind == client::ProgramItem::Kind::batch ? "batch" : "transaction", commands);
  return map;
}

Tree write_clients(const ClientsSpec& clients) {
  MapWriter options, sessions;
  if (clients.sessions.empty()) return options;
  options.add_flag("shared-connection", clients.shared_connection);
  if (clients.max_redirects != ClientsSpec().max_redirects)
    options.add("max-redirects", clients.max_redirects);
  if (clients.max_moved != ClientsSpec().max_moved) options.add("max-moved", clients.max_moved);
  for (const SessionSpec& session : clients.sessions) {
    MapWriter map, slots;
    map.add("policy", write_policy(session.policy));
    for (const auto& [slot, node] : session.map) slots.add(slot, node);
    map.add_any("map", slots);
    map.add_any("seed-nodes", session.seed_nodes);
    map.add_any("reads-from", session.reads_from);
    map.add("program", as_block(to_tree(map_to_vector(session.program, write_item))));
    sessions.add(session.name, as_block(map));
  }
  options.add("sessions", as_block(sessions));
  return as_block(options);
}

// Adds the entries of a script step's action.
struct ActionWriter : MapWriter {
  void add_list_or_one(std::string_view key, const std::vector<std::string>& values) {
    if (values.size() == 1) return add(key, values.front());
    add_any(key, values);
  }

  void operator()(const AdvanceAction&) {}
  void operator()(const SendAction& send) {
    add_list_or_one("to", send.nodes);
    add("send", send.command.command_text.value);
    if (send.assertion) add("assert", oper::format_condition(*send.assertion));
    if (send.within.us > 0) add("within", sim::to_text(send.within));
  }
  void operator()(const FaultAction& action) {
    const sim::Fault& fault = action.fault;
    std::vector<std::string> nodes = {fault.actor};
    if (!fault.peer.empty()) nodes.push_back(fault.peer);
    add_list_or_one(action.key(), nodes);
    if (fault_syntax(fault.kind).has_delay()) add("by", sim::to_text(fault.delay));
    if (fault.one_way) add("symmetric", false);
    add_flag("power-loss", fault.power_loss);
    add_any("binary", fault.binary);
    if (action.duration) add("for", sim::to_text(*action.duration));
    add_any("address", action.address);
    if (action.deleted_files != DeletedFiles::none) {
      add("delete", kDeletedFilesNames[static_cast<std::size_t>(action.deleted_files)]);
    }
  }
  void operator()(const LogAction& log) {
    add_list_or_one("log", log.nodes);
    add("assert", oper::format_condition(log.assertion));
    if (log.within.us > 0) add("within", sim::to_text(log.within));
    if (log.since > 0) add("since", log.since);
  }
  void operator()(const EditAction& edit) {
    add("edit", edit.node);
    add("replace", edit.old_text);
    add_any("with", edit.new_text);
  }
  void operator()(const MigrateAction& migrate) {
    add("migrate", protocol::format_slot_range(migrate.slots));
    add("to", migrate.to);
    add_flag("atomic", migrate.atomic);
    if (migrate.last_step != MigrateAction().last_step) add("last-step", migrate.last_step);
  }
  void operator()(const CliAction& cli) { add("cli", join_with_spaces(cli.args)); }
  void operator()(const WorkloadAction& workload) {
    std::vector<std::string> types;
    for (const DataType type : workload.types) {
      types.emplace_back(kDataTypeNames[static_cast<std::size_t>(type)]);
    }
    add_list_or_one("workload", types);
    add_list_or_one("tags", workload.tags);
    add("for", sim::to_text(workload.duration));
  }
  template <class Other>
  void operator()(const Other&) {
    SIM_ASSERT(false, "a script has no such action");
  }
};

Tree write_script_step(const Step& step) {
  ActionWriter writer;
  if (std::holds_alternative<AdvanceAction>(step.action)) {
    writer.add("sleep", sim::to_text(step.after));
  } else if (step.after.us > 0) {
    writer.add("after", sim::to_text(step.after));
  }
  std::visit(writer, step.action);
  writer.add_flag("background", step.background);
  if (step.is_optional) writer.add("on-error", "continue");
  return writer;
}

Tree write_targets(const FaultSpec& fault) {
  if (fault.any) return to_tree("any");
  if (!fault.groups.empty()) return to_tree(format_fault_targets(fault));
  const std::vector<Sourced<std::string>>& actors = fault.actors;
  if (!fault_syntax(fault.kind).targets_pairs() || actors.size() <= 2) return to_tree(actors);
  const auto second = actors.begin() + static_cast<std::ptrdiff_t>(fault.first_side_size);
  return to_tree(
      std::vector{std::vector(actors.begin(), second), std::vector(second, actors.end())});
}

// Returns `map` with the keys of the window.
Tree write_window(const WindowSpec& window, MapWriter map) {
  if (window.after) map.add("after-step", window.after->value);
  if (window.before) map.add("before-step", window.before->value);
  const auto write_other = [](const WindowSpec& other) { return write_window(other, {}); };
  map.add_any("other-windows", map_to_vector(window.others, write_other));
  return map;
}

Tree write_fault(const FaultSpec& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  MapWriter map;
  map.add(syntax.key, write_targets(fault));
  if (!fault.symmetric) map.add("symmetric", false);
  if (!fault.recovers) map.add(syntax.recovery_key, "never");
  map.add_flag("power-loss", fault.power_loss);
  if (syntax.has_delay()) map.add("max-delay-ms", (fault.max_delay.us + 999) / 1000);
  map.add_any("restart-binary", fault.restart_binary.value);
  if (fault.max_count != 1) map.add("max", fault.max_count);
  return fault.window ? write_window(*fault.window, map) : Tree(map);
}

Tree write_network(const NetworkSpec& network) {
  const auto suppressed = map_to_vector(network.suppressed_heartbeats, [](const auto& each) {
    return each.to ? to_tree(std::vector{each.from, *each.to}) : to_tree(each.from);
  });
  MapWriter map;
  map.add("heartbeats", network.merged_heartbeats ? "merged" : "ping-pong");
  map.add("streams", network.streams);
  map.add("max-heartbeats-in-flight", network.max_heartbeats_in_flight);
  if (network.max_messages_in_flight) map.add("max-messages-in-flight", network.link_capacity());
  map.add_any("suppress-heartbeats", suppressed);
  return map;
}

Tree write_timing(const TimingSpec& timing) {
  MapWriter map;
  if (timing.keys) map.add("keys", *timing.keys);
  if (timing.batch) map.add("batch", *timing.batch);
  if (timing.traffic) map.add("traffic", *timing.traffic);
  for (const auto& [delay, range] : timing.stated)
    map.add(kDelayNames.at(static_cast<std::size_t>(delay)), format_time_range(range));
  return map;
}

Tree write_servers(const ServerSpec& servers) {
  MapWriter map;
  map.add("require-full-coverage", servers.require_full_coverage);
  map.add("allow-replica-migration", servers.allow_replica_migration);
  map.add("persist-keys", kPersistKeysValues.at(static_cast<std::size_t>(servers.persistence)));
  map.add("allow-reads-when-down", servers.reads_when_down);
  if (servers.partial_resync != ServerSpec().partial_resync)
    map.add("partial-resync", servers.partial_resync);
  if (servers.replica_validity_factor != ServerSpec().replica_validity_factor) {
    map.add("replica-validity-factor", servers.replica_validity_factor);
  }
  map.add_any("password", servers.password);
  map.add_flag("prefer-hostnames", servers.prefer_hostnames);
  map.add("node-timeout-ms", servers.node_timeout_ms);
  if (const auto& ttl = servers.blacklist_ttl_ms; ttl != ServerSpec().blacklist_ttl_ms) {
    map.add("blacklist-ttl-ms", format_limit(ttl.value_or(0)));
  }
  if (servers.failure_detection.has_value())
    map.add("failure-detection", *servers.failure_detection);
  map.add_any("options", write_server_options(servers.options));
  map.add("max-false-suspicions", servers.max_false_suspicions);
  if (servers.max_elections) map.add("max-elections", *servers.max_elections);
  map.add("max-migrate-timeouts", servers.max_migrate_timeouts);
  return as_block(map);
}

Tree write_checks(const Scenario& scenario) {
  std::map<sim::Modality, std::vector<Tree>> by_modality;
  for (const CheckSpec& check : scenario.checks) {
    MapWriter pair;
    pair.add(check.property, check.then);
    const bool leads = check.modality == sim::Modality::leads_to;
    by_modality[check.modality].push_back(leads ? Tree(pair) : to_tree(check.property));
  }
  MapWriter map;
  // Preserve file order. Checks with the same modality are always adjacent in a file.
  for (const CheckSpec& check : scenario.checks) {
    const auto unwritten = by_modality.extract(check.modality);
    if (unwritten) map.add(sim::modality_name(check.modality), unwritten.mapped());
  }
  return as_block(map);
}

Tree write_expects(const Scenario& scenario) {
  MapWriter map;
  for (const ExpectSpec& expect : scenario.expects) {
    const bool starts_dialect =
        !expect.dialect.empty() && !contains(map.keys, expect.dialect, &Key::text);
    if (starts_dialect) map.add(expect.dialect, as_block(MapWriter()));
    Tree& parent = expect.dialect.empty() ? map : map.items.back();
    parent.add(expect.check.value, to_tree(expect.severity ? sim::severity_name(*expect.severity)
                                                           : expectation_name(expect.expectation)));
  }
  return as_block(map);
}

}  // namespace

std::string format_script_step(const Step& step) { return format_yaml(write_script_step(step)); }

std::string to_yaml(const Scenario& scenario, const YamlComments& comments) {
  MapWriter rules, nodes, views;
  for (const auto& [rule, is_on] : scenario.rules)
    rules.add(protocol::rule_name(rule.value), is_on);
  // The loader would otherwise add the default keys.
  bool states_no_keys =
      has_default_checks(scenario) && !scenario.operators.empty() && count_all_keys(scenario) == 0;
  for (const NodeSpec& node : scenario.nodes)
    nodes.add(node.name, write_node(scenario, node, std::exchange(states_no_keys, false)));
  for (const ViewSpec& view : scenario.views) views.add(view.node, write_view(view));
  std::string out = format_section("title", scenario.title);
  out += format_section("description", scenario.description);
  out += format_section("dialect", scenario.dialects, comments.dialect);
  out += format_section("rules", rules);
  out += format_section("cluster", as_block(nodes), "\n" + comments.cluster);
  if (scenario.current_epoch) out += format_section("current-epoch", scenario.current_epoch->value);
  out += format_section("views", as_block(views));
  out += "\n" + format_operators(scenario, comments);
  out += format_section("clients", write_clients(scenario.clients), "\n");
  if (scenario.script && scenario.script->steps.empty()) out += "script: []\n";
  out += format_section(
      "script", as_block(to_tree(map_to_vector(script_steps(scenario), write_script_step))));
  out += format_section("skip-checks", scenario.skipped_checks);
  out += format_section("faults", as_block(to_tree(map_to_vector(scenario.faults, write_fault))),
                        "\n" + comments.faults);
  if (scenario.network != NetworkSpec())
    out += format_section("network", write_network(scenario.network), "\n");
  if (scenario.servers != ServerSpec())
    out += format_section("servers", write_servers(scenario.servers), "\n");
  out += format_section("timed-runs", write_timing(scenario.timing), "\n");
  if (scenario.max_delays)
    out += format_section("max-delays", *scenario.max_delays, "\n" + comments.max_delays);
  if (scenario.expected_outcome)
    return out + format_section("expect", outcome_name(*scenario.expected_outcome), "\n");
  if (has_default_checks(scenario)) return out;
  return out + format_section("check", write_checks(scenario), "\n") +
         format_section("expect", write_expects(scenario), "\n");
}

}  // namespace slotlab::scenario
