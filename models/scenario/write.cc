// Writes the sections in the order of docs/reference/scenario-format.md.
#include "models/scenario/write.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <vector>

#include "models/protocol/server_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/ranges.h"
#include "models/scenario/script.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::scenario {

std::string format_scalar(const std::string& text) {
  const bool is_plain = std::ranges::all_of(
      text, [](char c) { return is_name_character(c) || c == ' ' || c == '.'; });
  const bool edge = text.empty() || text.front() == ' ' || text.front() == '-' ||
                    text.front() == '.' || text.back() == ' ';
  const bool null = text == "null" || text == "Null" || text == "NULL";
  if (is_plain && !edge && !null) return text;
  std::string escaped = text;
  replace_all(escaped, "\\", "\\\\");
  replace_all(escaped, "\"", "\\\"");
  replace_all(escaped, "\n", "\\n");
  replace_all(escaped, "\t", "\\t");
  return '"' + escaped + '"';
}

namespace {

// The entries of a YAML map, in order. Keys and values are written as they are given.
class MapWriter {
 public:
  void add(const auto& key, const auto& value) {
    entries_.push_back(fmt::format("{}: {}", key, value));
  }
  // Quotes the text if necessary.
  void add_text(std::string_view key, const std::string& text) { add(key, format_scalar(text)); }
  // The next three omit a value that is false or empty.
  void add_flag(std::string_view key, bool value) {
    if (value) add(key, "true");
  }
  void add_list(std::string_view key, const std::vector<std::string>& items) {
    if (!items.empty()) add(key, fmt::format("[{}]", fmt::join(items, ", ")));
  }
  void add_map(std::string_view key, const MapWriter& map) {
    if (!map.empty()) add(key, map.format_flow());
  }

  bool empty() const { return entries_.empty(); }
  std::string format_flow() const { return fmt::format("{{{}}}", fmt::join(entries_, ", ")); }
  std::string format_block(const std::string& indent) const {
    std::string out;
    for (const std::string& entry : entries_) out += indent + entry + "\n";
    return out;
  }

 private:
  std::vector<std::string> entries_;
};

std::string format_name_list(std::span<const Sourced<std::string>> list) {
  const auto names =
      map_to_vector(list, [](const auto& name) { return format_scalar(name.value); });
  return fmt::format("[{}]", fmt::join(names, ", "));
}

std::string format_attempt_limit(unsigned limit) {
  return limit == 0 ? "unlimited" : std::to_string(limit);
}

MapWriter write_server_options(const std::vector<ServerOption>& options) {
  MapWriter map;
  for (const auto& [name, value] : options) map.add_text(format_scalar(name.value), value);
  return map;
}

std::string format_node(const NodeSpec& node, bool states_no_keys) {
  MapWriter map, keys;
  if (node.id) map.add("id", fmt::format("\"{}\"", node.id->value));
  if (node.replica_of) map.add_text("replica-of", node.replica_of->value);
  map.add_flag("no-failover", node.no_failover);
  if (!node.joined) map.add("joined", false);
  if (!node.ip.empty()) map.add("ip", node.ip);
  if (!node.hostname.empty()) map.add_text("hostname", node.hostname);
  if (node.epoch) map.add("epoch", node.epoch->value);
  std::vector<std::string> slots;
  for (const auto& range : node.slots) slots.push_back(protocol::format_slot_range(range.value));
  if (node.anchor) slots.emplace_back("anchor");
  map.add_list("slots", slots);
  map.add_list("omitted-slots", map_to_vector(node.omitted_slots, protocol::format_slot_range));
  for (const KeysInSlot& each : node.keys) keys.add(each.slot.value, format_name_list(each.names));
  for (const auto& [range, count] : node.key_ranges)
    keys.add(fmt::format("{}-{}", range.value.first, range.value.last), count);
  if (states_no_keys || !keys.empty()) map.add("keys", keys.format_flow());
  if (!node.dialect.value.empty()) map.add("dialect", node.dialect.value);
  map.add_flag("upgrade", node.upgrade);
  if (!node.binary.value.empty()) map.add_text("binary", node.binary.value);
  map.add_map("options", write_server_options(node.options));
  return map.format_flow() + (node.real_address ? "  # " + node.real_address->format() : "");
}

MapWriter write_slot_entries(const std::vector<ViewSpec::SlotEntry>& entries) {
  MapWriter map;
  for (const auto& [slots, node] : entries) {
    map.add_text(protocol::format_slot_range(slots.value), node.empty() ? "none" : node);
  }
  return map;
}

std::string format_view(const ViewSpec& view) {
  MapWriter map, epochs, replicas;
  if (view.current_epoch) map.add("current-epoch", *view.current_epoch);
  if (view.last_vote_epoch) map.add("last-vote-epoch", *view.last_vote_epoch);
  for (const auto& [name, epoch] : view.epochs) epochs.add(name, epoch);
  map.add_map("epochs", epochs);
  map.add_map("owners", write_slot_entries(view.owners));
  map.add_map("migrating", write_slot_entries(view.migrating));
  map.add_map("importing", write_slot_entries(view.importing));
  for (const auto& [name, master] : view.replicas)
    replicas.add(name, master.empty() ? "none" : master);
  map.add_map("replicas", replicas);
  map.add_list("masters", view.masters);
  map.add_list("suspects", view.suspects);
  map.add_list("failed", view.failed);
  map.add_list("unknown", view.unknown);
  if (map.empty()) return fmt::format("  {}: {{}}\n", format_scalar(view.node.value));
  return fmt::format("  {}:\n{}", format_scalar(view.node.value), map.format_block("    "));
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
    map.add("retries", format_attempt_limit(policy.max_retries));
  }
}

std::string format_step(const oper::PlanStep& step) {
  MapWriter map;
  map.add_text("step", step.label.value);
  if (const auto& move = step.move) {
    const protocol::SlotRange slot{move->slot.value, move->slot.value};
    map.add("migrate-keys", protocol::format_slot_range(step.range.value_or(slot)));
    map.add_text("from", move->from.value);
    map.add_text("to", move->to.value);
    map.add_flag("replace", move->replace);
    if (move->batch != oper::kDefaultBatch) map.add("batch", move->batch);
  } else {
    map.add_text("to", step.to.value);
    map.add_text("send", step.send->command_text.value);
  }
  const std::vector<std::string> expected = map_to_vector(step.expect, oper::format_condition);
  map.add_list("expect", map_to_vector(expected, format_scalar));
  map.add_list("ignore-errors", map_to_vector(step.ignored_errors, format_scalar));
  add_error_policy(step.error_policy, map);
  if (const auto& only_if = step.only_if) {
    map.add_text("if", only_if->step.value + " " + oper::format_condition(only_if->condition));
  }
  if (step.until) map.add_text("until", oper::format_condition(*step.until));
  if (step.wait_for) map.add_text("wait-for", step.wait_for->value);
  return map.format_flow();
}

void add_tool(const ToolSpec& tool, MapWriter& map) {
  map.add("tool", format_tool_name(tool));
  if (tool.kind == oper::ToolKind::rebalance) {
    MapWriter weights;
    for (const auto& [node, weight] : tool.weights) weights.add(format_scalar(node), weight);
    map.add_map("weights", weights);
    if (tool.threshold != ToolSpec().threshold) map.add("threshold", tool.threshold);
    map.add_flag("use-empty-masters", tool.use_empty_masters);
  } else if (tool.kind == oper::ToolKind::fix || tool.finds_slots) {
    if (tool.names_slot()) map.add("slot", tool.slot.value);
  } else if (tool.count > 0) {
    map.add("slots", tool.count);
    map.add("from", format_name_list(tool.sources));
    map.add_text("to", tool.to.value);
  } else {
    map.add("slot", tool.slot.value);
    map.add_text("from", tool.from.value);
    map.add_text("to", tool.to.value);
  }
  map.add_flag("replace", tool.replace);
  if (tool.batch != oper::kDefaultBatch) map.add("batch", tool.batch);
  map.add_flag("with-unreachable-masters", tool.unreachable_masters);
  map.add_flag("search-multiple-owners", tool.search_multiple_owners);
}

std::string format_operators(const Scenario& scenario, const YamlComments& comments) {
  if (scenario.operators.empty()) return "";
  const bool is_single =
      scenario.operators.size() == 1 && scenario.operators[0].name.value == "operator";
  const std::string indent = is_single ? "" : "  ";
  std::string out = is_single ? comments.single_operator : "operators:\n";
  for (const OperatorSpec& op : scenario.operators) {
    MapWriter map;
    map.add_flag("may-abort", op.may_abort);
    if (op.fair != (has_default_checks(scenario) && !scenario.script)) map.add("fair", op.fair);
    if (op.wait_for) map.add_text("wait-for", op.wait_for->value);
    if (op.tool) add_tool(*op.tool, map);
    if (op.slots) map.add("slots", protocol::format_slot_range(op.slots->value));
    out += indent + op.name.value + ":\n" + map.format_block(indent + "  ");
    if (!op.steps.empty()) out += indent + "  steps:\n";
    for (const oper::PlanStep& step : op.steps) out += indent + "    - " + format_step(step) + "\n";
  }
  return out;
}

std::string format_policy(const client::Policy& policy) {
  const auto base = client::find_policy(policy.name).value_or(client::Policy{policy.name});
  if (policy == base) return policy.name;
  MapWriter map;
  map.add("extends", policy.name);
  for (const auto& [key, flag] : client::kPolicyFlags) {
    if (policy.*flag != base.*flag) map.add(key, policy.*flag);
  }
  if (policy.max_attempts != base.max_attempts) {
    map.add("attempts", format_attempt_limit(policy.max_attempts));
  }
  return map.format_flow();
}

std::string format_item(const client::ProgramItem& item) {
  std::vector<std::string> commands;
  for (const auto& args : item.commands) commands.push_back(format_scalar(join_with_spaces(args)));
  const std::string list = fmt::format("[{}]", fmt::join(commands, ", "));
  if (item.kind == client::ProgramItem::Kind::transaction) return "{transaction: " + list + "}";
  if (item.kind == client::ProgramItem::Kind::batch) return "{batch: " + list + "}";
  return commands.size() == 1 ? commands.front() : list;
}

std::string format_clients(const ClientsSpec& clients) {
  if (clients.sessions.empty()) return "";
  MapWriter options;
  options.add_flag("shared-connection", clients.shared_connection);
  if (clients.max_redirects != 2) options.add("max-redirects", clients.max_redirects);
  if (clients.max_moved != 255) options.add("max-moved", clients.max_moved);
  std::string out = "\nclients:\n" + options.format_block("  ") + "  sessions:\n";
  for (const SessionSpec& session : clients.sessions) {
    MapWriter map, slots;
    map.add("policy", format_policy(session.policy));
    for (const auto& [slot, node] : session.map) slots.add(slot, node);
    map.add_map("map", slots);
    map.add_list("seed-nodes", session.seed_nodes);
    if (!session.reads_from.empty()) map.add_text("reads-from", session.reads_from);
    out += "    " + format_scalar(session.name.value) + ":\n" + map.format_block("      ");
    out += "      program:\n";
    for (const auto& item : session.program) out += "        - " + format_item(item) + "\n";
  }
  return out;
}

// Adds the entries of a script step's action.
struct ActionWriter : MapWriter {
  void add_list_or_one(std::string_view key, const std::vector<std::string>& values) {
    if (values.size() == 1) return add_text(key, values.front());
    add_list(key, map_to_vector(values, format_scalar));
  }

  void operator()(const AdvanceAction&) {}
  void operator()(const SendAction& send) {
    add_list_or_one("to", send.nodes);
    add_text("send", send.command.command_text.value);
    if (send.assertion) add_text("assert", oper::format_condition(*send.assertion));
    if (send.within.us > 0) add_text("within", sim::to_text(send.within));
  }
  void operator()(const FaultAction& action) {
    const sim::Fault& fault = action.fault;
    std::vector<std::string> nodes = {fault.actor};
    if (!fault.peer.empty()) nodes.push_back(fault.peer);
    add_list_or_one(action.key(), nodes);
    if (fault_syntax(fault.kind).has_delay()) add_text("by", sim::to_text(fault.delay));
    if (fault.one_way) add("symmetric", false);
    add_flag("power-loss", fault.power_loss);
    if (!fault.binary.empty()) add_text("binary", fault.binary);
    if (action.duration) add_text("for", sim::to_text(*action.duration));
    if (!action.address.empty()) add_text("address", action.address);
    if (action.deleted_files != DeletedFiles::none) {
      add_text("delete", kDeletedFilesNames[static_cast<std::size_t>(action.deleted_files)]);
    }
  }
  void operator()(const LogAction& log) {
    add_list_or_one("log", log.nodes);
    add_text("assert", oper::format_condition(log.assertion));
    if (log.within.us > 0) add_text("within", sim::to_text(log.within));
    if (log.since > 0) add("since", log.since);
  }
  void operator()(const EditAction& edit) {
    add_text("edit", edit.node);
    add_text("replace", edit.old_text);
    if (!edit.new_text.empty()) add_text("with", edit.new_text);
  }
  void operator()(const MigrateAction& migrate) {
    add_text("migrate", protocol::format_slot_range(migrate.slots));
    add_text("to", migrate.to);
    add_flag("atomic", migrate.atomic);
    if (migrate.last_step != MigrateAction().last_step) add("last-step", migrate.last_step);
  }
  void operator()(const CliAction& cli) { add_text("cli", join_with_spaces(cli.args)); }
  void operator()(const WorkloadAction& workload) {
    std::vector<std::string> types;
    for (const DataType type : workload.types) {
      types.emplace_back(kDataTypeNames[static_cast<std::size_t>(type)]);
    }
    add_list_or_one("workload", types);
    add_list_or_one("tags", workload.tags);
    add_text("for", sim::to_text(workload.duration));
  }
  template <class Other>
  void operator()(const Other&) {
    SIM_ASSERT(false, "a script has no such action");
  }
};

std::string format_targets(const FaultSpec& fault) {
  if (fault.any) return "any";
  if (!fault.groups.empty())
    return fmt::format("[{}]",
                       fmt::join(map_to_vector(format_fault_targets(fault), format_scalar), ", "));
  const std::span<const Sourced<std::string>> actors = fault.actors;
  const bool has_groups = fault_syntax(fault.kind).targets_pairs() && actors.size() > 2;
  if (!has_groups) return format_name_list(actors);
  return fmt::format("[{}, {}]", format_name_list(actors.first(fault.first_side_size)),
                     format_name_list(actors.subspan(fault.first_side_size)));
}

// Returns `map` with the keys of the window.
std::string format_window(const WindowSpec& window, MapWriter map) {
  if (window.after) map.add_text("after-step", window.after->value);
  if (window.before) map.add_text("before-step", window.before->value);
  const auto format_other = [](const WindowSpec& other) { return format_window(other, {}); };
  map.add_list("other-windows", map_to_vector(window.others, format_other));
  return map.format_flow();
}

std::string format_fault_entry(const FaultSpec& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  MapWriter map;
  map.add(syntax.key, format_targets(fault));
  if (!fault.symmetric) map.add("symmetric", false);
  if (!fault.recovers) map.add(syntax.recovery_key, "never");
  map.add_flag("power-loss", fault.power_loss);
  if (syntax.has_delay()) map.add("max-delay-ms", (fault.max_delay.us + 999) / 1000);
  if (!fault.restart_binary.value.empty())
    map.add_text("restart-binary", fault.restart_binary.value);
  if (fault.max_count != 1) map.add("max", fault.max_count);
  return fault.window ? format_window(*fault.window, map) : map.format_flow();
}

std::string format_network(const NetworkSpec& network) {
  std::vector<std::string> suppressed;
  for (const SuppressionSpec& each : network.suppressed_heartbeats) {
    suppressed.push_back(each.to ? fmt::format("[{}, {}]", each.from.value, each.to->value)
                                 : each.from.value);
  }
  MapWriter map;
  map.add("heartbeats", network.merged_heartbeats ? "merged" : "ping-pong");
  map.add("streams", network.streams);
  map.add("max-heartbeats-in-flight", network.max_heartbeats_in_flight);
  if (network.max_messages_in_flight) map.add("max-messages-in-flight", network.link_capacity());
  map.add_list("suppress-heartbeats", suppressed);
  return "network: " + map.format_flow() + "\n";
}

std::string format_timing(const TimingSpec& timing) {
  MapWriter map;
  if (timing.keys) map.add("keys", *timing.keys);
  if (timing.batch) map.add("batch", *timing.batch);
  if (timing.traffic) map.add("traffic", *timing.traffic);
  for (const auto& [delay, range] : timing.stated)
    map.add(kDelayNames.at(static_cast<std::size_t>(delay)), format_time_range(range));
  return "timed-runs: " + map.format_flow() + "\n";
}

std::string format_servers(const ServerSpec& servers) {
  MapWriter map;
  map.add("require-full-coverage", servers.require_full_coverage);
  map.add("allow-replica-migration", servers.allow_replica_migration);
  map.add("persist-keys", servers.persist_keys);
  map.add("allow-reads-when-down", servers.reads_when_down);
  if (!servers.partial_resync) map.add("partial-resync", false);
  if (servers.replica_validity_factor != ServerSpec().replica_validity_factor) {
    map.add("replica-validity-factor", servers.replica_validity_factor);
  }
  if (!servers.password.empty()) map.add_text("password", servers.password);
  map.add_flag("prefer-hostnames", servers.prefer_hostnames);
  map.add("node-timeout-ms", servers.node_timeout_ms);
  if (const auto& ttl = servers.blacklist_ttl_ms; ttl != ServerSpec().blacklist_ttl_ms) {
    map.add("blacklist-ttl-ms", ttl ? std::to_string(*ttl) : "unlimited");
  }
  if (servers.failure_detection.has_value())
    map.add("failure-detection", *servers.failure_detection);
  map.add_map("options", write_server_options(servers.options));
  map.add("max-false-suspicions", servers.max_false_suspicions);
  if (servers.max_elections) map.add("max-elections", *servers.max_elections);
  map.add("max-migrate-timeouts", servers.max_migrate_timeouts);
  return "servers:\n" + map.format_block("  ");
}

std::string format_checks(const Scenario& scenario) {
  std::map<sim::Modality, std::vector<std::string>> by_modality;
  for (const CheckSpec& check : scenario.checks) {
    const bool leads = check.modality == sim::Modality::leads_to;
    by_modality[check.modality].push_back(
        leads ? fmt::format("{{{}: {}}}", check.property.value, check.then) : check.property.value);
  }
  MapWriter map;
  // Preserve file order. Checks with the same modality are always adjacent in a file.
  for (const CheckSpec& check : scenario.checks) {
    const auto unwritten = by_modality.extract(check.modality);
    if (unwritten) map.add_list(sim::modality_name(check.modality), unwritten.mapped());
  }
  return scenario.checks.empty() ? "" : "check:\n" + map.format_block("  ");
}

std::string format_expects(const Scenario& scenario) {
  std::string out = "expect:\n";
  std::string dialect;
  for (const ExpectSpec& expect : scenario.expects) {
    if (expect.dialect != dialect && !expect.dialect.empty()) out += "  " + expect.dialect + ":\n";
    dialect = expect.dialect;
    out += fmt::format("  {}{}: {}\n", dialect.empty() ? "" : "  ", expect.check.value,
                       expect.severity ? sim::severity_name(*expect.severity)
                                       : expectation_name(expect.expectation));
  }
  return out;
}

}  // namespace

std::string format_script_step(const Step& step) {
  ActionWriter writer;
  if (std::holds_alternative<AdvanceAction>(step.action)) {
    writer.add_text("sleep", sim::to_text(step.after));
  } else if (step.after.us > 0) {
    writer.add_text("after", sim::to_text(step.after));
  }
  std::visit(writer, step.action);
  writer.add_flag("background", step.background);
  if (step.is_optional) writer.add("on-error", "continue");
  return writer.format_flow();
}

std::string to_yaml(const Scenario& scenario, const YamlComments& comments) {
  MapWriter head, version, rules, nodes;
  head.add_text("title", scenario.title);
  if (!scenario.description.empty()) head.add_text("description", scenario.description);
  version.add("dialect", format_name_list(scenario.dialects));
  for (const auto& [rule, is_on] : scenario.rules)
    rules.add(protocol::rule_name(rule.value), is_on);
  version.add_map("rules", rules);
  // The loader would otherwise add the default keys.
  bool states_no_keys =
      has_default_checks(scenario) && !scenario.operators.empty() && count_all_keys(scenario) == 0;
  for (const auto& node : scenario.nodes)
    nodes.add(format_scalar(node.name.value),
              format_node(node, std::exchange(states_no_keys, false)));
  std::string out = head.format_block("") + comments.dialect + version.format_block("");
  out += "\n" + comments.cluster + "cluster:\n" + nodes.format_block("  ");
  if (scenario.current_epoch) {
    out += fmt::format("current-epoch: {}\n", scenario.current_epoch->value);
  }
  if (!scenario.views.empty()) out += "views:\n";
  for (const ViewSpec& view : scenario.views) out += format_view(view);
  out += "\n" + format_operators(scenario, comments) + format_clients(scenario.clients);
  if (scenario.script) out += scenario.script->steps.empty() ? "script: []\n" : "script:\n";
  for (const Step& step : script_steps(scenario)) {
    out += fmt::format("  - {}\n", format_script_step(step));
  }
  if (!scenario.skipped_checks.empty()) {
    out += fmt::format("skip-checks: [{}]\n", fmt::join(scenario.skipped_checks, ", "));
  }
  if (!scenario.faults.empty()) out += "\n" + comments.faults + "faults:\n";
  for (const FaultSpec& fault : scenario.faults) {
    out += fmt::format("  - {}\n", format_fault_entry(fault));
  }
  if (scenario.network != NetworkSpec()) out += "\n" + format_network(scenario.network);
  if (scenario.servers != ServerSpec()) out += "\n" + format_servers(scenario.servers);
  if (scenario.timing != TimingSpec()) out += "\n" + format_timing(scenario.timing);
  if (scenario.max_delays)
    out += fmt::format("\n{}max-delays: {}\n", comments.max_delays, *scenario.max_delays);
  if (scenario.expected_outcome)
    return out + fmt::format("\nexpect: {}\n", outcome_name(*scenario.expected_outcome));
  if (has_default_checks(scenario)) return out;
  out += "\n" + format_checks(scenario);
  return scenario.expects.empty() ? out : out + "\n" + format_expects(scenario);
}

}  // namespace slotlab::scenario
