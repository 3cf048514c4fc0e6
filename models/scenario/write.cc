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
#include "models/scenario/script.h"
#include "sim/base/text.h"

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

std::string format_name_list(std::span<const Sourced<std::string>> list) {
  std::vector<std::string> out;
  for (const auto& name : list) out.push_back(format_scalar(name.value));
  return fmt::format("[{}]", fmt::join(out, ", "));
}

std::string format_flow_map(const std::vector<std::string>& pairs) {
  return fmt::format("{{{}}}", fmt::join(pairs, ", "));
}

std::string format_server_options(const std::vector<ServerOption>& options) {
  std::vector<std::string> pairs;
  for (const auto& [name, value] : options)
    pairs.push_back(format_scalar(name.value) + ": " + format_scalar(value));
  return "options: " + format_flow_map(pairs);
}

std::string format_node(const NodeSpec& node) {
  std::vector<std::string> pairs;
  if (node.id) pairs.push_back(fmt::format("id: \"{}\"", node.id->value));
  if (node.replica_of) pairs.push_back("replica-of: " + format_scalar(node.replica_of->value));
  if (node.no_failover) pairs.emplace_back("no-failover: true");
  if (!node.joined) pairs.emplace_back("joined: false");
  if (!node.ip.empty()) pairs.push_back("ip: " + node.ip);
  if (!node.hostname.empty()) pairs.push_back("hostname: " + format_scalar(node.hostname));
  if (node.epoch) pairs.push_back(fmt::format("epoch: {}", node.epoch->value));
  std::vector<std::string> slots;
  for (const auto& range : node.slots) slots.push_back(protocol::format_slot_range(range.value));
  if (node.anchor) slots.emplace_back("anchor");
  if (!slots.empty()) pairs.push_back(fmt::format("slots: [{}]", fmt::join(slots, ", ")));
  std::vector<std::string> keys;
  for (const KeysInSlot& each : node.keys) {
    keys.push_back(fmt::format("{}: {}", each.slot.value, format_name_list(each.names)));
  }
  if (!keys.empty()) pairs.push_back("keys: " + format_flow_map(keys));
  if (!node.dialect.value.empty()) pairs.push_back("dialect: " + node.dialect.value);
  if (node.upgrade) pairs.emplace_back("upgrade: true");
  if (!node.binary.value.empty()) pairs.push_back("binary: " + format_scalar(node.binary.value));
  if (!node.options.empty()) pairs.push_back(format_server_options(node.options));
  return format_flow_map(pairs);
}

std::string format_slot_entries(const std::vector<ViewSpec::SlotEntry>& entries) {
  std::vector<std::string> pairs;
  for (const ViewSpec::SlotEntry& entry : entries) {
    pairs.push_back(fmt::format("{}: {}", protocol::format_slot_range(entry.slots.value),
                                entry.node.empty() ? "none" : format_scalar(entry.node)));
  }
  return format_flow_map(pairs);
}

std::string format_view(const ViewSpec& view) {
  std::string out;
  const auto line = [&](const char* key, const std::string& value) {
    out += fmt::format("    {}: {}\n", key, value);
  };
  const auto list = [&](const char* key, const std::vector<std::string>& nodes) {
    if (!nodes.empty()) line(key, fmt::format("[{}]", fmt::join(nodes, ", ")));
  };
  if (view.current_epoch) line("current-epoch", std::to_string(*view.current_epoch));
  if (view.last_vote_epoch) line("last-vote-epoch", std::to_string(*view.last_vote_epoch));
  std::vector<std::string> epochs, replicas;
  for (const auto& [name, epoch] : view.epochs)
    epochs.push_back(fmt::format("{}: {}", name, epoch));
  for (const auto& [name, master] : view.replicas) {
    replicas.push_back(fmt::format("{}: {}", name, master.empty() ? "none" : master));
  }
  if (!epochs.empty()) line("epochs", format_flow_map(epochs));
  if (!view.owners.empty()) line("owners", format_slot_entries(view.owners));
  if (!view.migrating.empty()) line("migrating", format_slot_entries(view.migrating));
  if (!view.importing.empty()) line("importing", format_slot_entries(view.importing));
  if (!replicas.empty()) line("replicas", format_flow_map(replicas));
  list("masters", view.masters);
  list("suspects", view.suspects);
  list("failed", view.failed);
  list("unknown", view.unknown);
  return out.empty() ? fmt::format("  {}: {{}}\n", format_scalar(view.node.value))
                     : fmt::format("  {}:\n{}", format_scalar(view.node.value), out);
}

void add_error_policy(const oper::ErrorPolicy& error_policy, std::vector<std::string>& pairs) {
  static constexpr const char* kOnError[] = {"stop", "continue", "retry"};
  static constexpr const char* kOnNoReply[] = {"wait", "stop", "skip", "retry"};
  const oper::ErrorPolicy defaults;
  if (error_policy.on_error != defaults.on_error) {
    pairs.push_back(
        fmt::format("on-error: {}", kOnError[static_cast<std::size_t>(error_policy.on_error)]));
  }
  if (error_policy.on_no_reply != defaults.on_no_reply) {
    pairs.push_back(fmt::format("on-no-reply: {}",
                                kOnNoReply[static_cast<std::size_t>(error_policy.on_no_reply)]));
  }
  if (error_policy.max_retries != defaults.max_retries) {
    pairs.push_back(error_policy.max_retries == 0
                        ? "retries: unlimited"
                        : fmt::format("retries: {}", error_policy.max_retries));
  }
}

void add_migrate_options(const oper::MigrateKeys& move, std::vector<std::string>& pairs) {
  if (move.replace) pairs.emplace_back("replace: true");
  if (move.batch != oper::MigrateKeys().batch)
    pairs.push_back(fmt::format("batch: {}", move.batch));
  if (move.duplicates == oper::OnDuplicate::keep_source)
    pairs.emplace_back("duplicates: keep-source");
  if (move.duplicates == oper::OnDuplicate::keep_target)
    pairs.emplace_back("duplicates: keep-target");
}

void add_reply_checks(const oper::Step& step, std::vector<std::string>& pairs) {
  std::vector<std::string> expect, ignored;
  for (const auto& each : step.expect)
    expect.push_back(format_scalar(oper::format_condition(each)));
  for (const auto& each : step.ignored_errors) ignored.push_back(format_scalar(each));
  if (!expect.empty()) pairs.push_back(fmt::format("expect: [{}]", fmt::join(expect, ", ")));
  if (!ignored.empty())
    pairs.push_back(fmt::format("ignore-errors: [{}]", fmt::join(ignored, ", ")));
}

std::string format_step(const oper::Step& step) {
  std::vector<std::string> pairs = {"step: " + format_scalar(step.label.value)};
  if (step.move) {
    pairs.push_back(fmt::format("migrate-keys: {}", step.move->slot.value));
    pairs.push_back("from: " + format_scalar(step.move->from.value));
    pairs.push_back("to: " + format_scalar(step.move->to.value));
    add_migrate_options(*step.move, pairs);
  } else {
    pairs.push_back("to: " + format_scalar(step.to.value));
    pairs.push_back("send: " + format_scalar(step.send->command_text.value));
  }
  if (step.each_database) pairs.emplace_back("each-database: true");
  add_reply_checks(step, pairs);
  add_error_policy(step.error_policy, pairs);
  if (step.only_if) {
    pairs.push_back("if: " + format_scalar(step.only_if->step.value + " " +
                                           oper::format_condition(step.only_if->condition)));
  }
  if (step.until) pairs.push_back("until: " + format_scalar(oper::format_condition(*step.until)));
  if (step.wait_for) pairs.push_back("wait-for: " + format_scalar(step.wait_for->value));
  return format_flow_map(pairs);
}

std::string format_rebalance(const ToolSpec& tool, const std::string& indent) {
  std::string out;
  std::vector<std::string> weights;
  for (const auto& [node, weight] : tool.weights) {
    weights.push_back(fmt::format("{}: {}", format_scalar(node), weight));
  }
  if (!weights.empty()) out += fmt::format("{}  weights: {}\n", indent, format_flow_map(weights));
  if (tool.threshold != ToolSpec().threshold) {
    out += fmt::format("{}  threshold: {}\n", indent, tool.threshold);
  }
  if (tool.use_empty_masters) out += indent + "  use-empty-masters: true\n";
  if (tool.replace) out += indent + "  replace: true\n";
  return out;
}

std::string format_tool(const ToolSpec& tool, const std::string& indent) {
  std::string out = fmt::format("{}  tool: {} {}\n", indent,
                                oper::kToolKindNames[static_cast<std::size_t>(tool.kind)],
                                oper::kToolVersionNames[static_cast<std::size_t>(tool.version)]);
  if (tool.kind == oper::ToolKind::rebalance) return out + format_rebalance(tool, indent);
  out += tool.count > 0 ? fmt::format("{}  slots: {}\n", indent, tool.count)
                        : fmt::format("{}  slot: {}\n", indent, tool.slot.value);
  if (tool.kind != oper::ToolKind::fix) {
    const std::string from =
        tool.count > 0 ? format_name_list(tool.sources) : format_scalar(tool.from.value);
    out +=
        fmt::format("{0}  from: {1}\n{0}  to: {2}\n", indent, from, format_scalar(tool.to.value));
  }
  if (tool.replace) out += indent + "  replace: true\n";
  if (tool.unreachable_masters) out += indent + "  with-unreachable-masters: true\n";
  if (tool.search_multiple_owners) out += indent + "  search-multiple-owners: true\n";
  return out;
}

std::string format_operators(const Scenario& scenario, const YamlComments& comments) {
  if (scenario.operators.empty()) return "";
  const bool is_single =
      scenario.operators.size() == 1 && scenario.operators[0].name.value == "operator";
  std::string out = is_single ? comments.single_operator : "operators:\n";
  for (const OperatorSpec& op : scenario.operators) {
    const std::string indent = is_single ? "" : "  ";
    out += fmt::format("{}{}:\n", indent, op.name.value);
    if (op.may_abort) out += indent + "  may-abort: true\n";
    if (op.fair != has_default_checks(scenario)) {
      out += fmt::format("{}  fair: {}\n", indent, op.fair);
    }
    if (op.wait_for)
      out += fmt::format("{}  wait-for: {}\n", indent, format_scalar(op.wait_for->value));
    if (op.tool) out += format_tool(*op.tool, indent);
    if (!op.steps.empty()) out += indent + "  steps:\n";
    for (const oper::Step& step : op.steps) {
      out += fmt::format("{}    - {}\n", indent, format_step(step));
    }
  }
  return out;
}

std::string format_policy(const client::Policy& policy) {
  const client::Policy base = client::find_policy(policy.name).value_or(client::Policy());
  std::vector<std::string> pairs = {"extends: " + policy.name};
  for (const auto& [key, flag] : client::kPolicyFlags) {
    if (policy.*flag != base.*flag) pairs.push_back(fmt::format("{}: {}", key, policy.*flag));
  }
  if (policy.max_attempts != base.max_attempts) {
    pairs.push_back(policy.max_attempts == 0 ? "attempts: unlimited"
                                             : fmt::format("attempts: {}", policy.max_attempts));
  }
  return pairs.size() == 1 ? policy.name : format_flow_map(pairs);
}

std::string format_item(const client::ProgramItem& item) {
  std::vector<std::string> commands;
  for (const client::Args& args : item.commands) {
    commands.push_back(format_scalar(fmt::format("{}", fmt::join(args, " "))));
  }
  const std::string list = fmt::format("[{}]", fmt::join(commands, ", "));
  if (item.kind == client::ProgramItem::Kind::transaction)
    return format_flow_map({"transaction: " + list});
  if (item.kind == client::ProgramItem::Kind::batch) return format_flow_map({"batch: " + list});
  return commands.size() == 1 ? commands.front() : list;
}

std::string format_clients(const ClientsSpec& clients) {
  if (clients.sessions.empty()) return "";
  std::string out = "\nclients:\n";
  if (clients.shared_connection) out += "  shared-connection: true\n";
  if (clients.max_redirects != 2) {
    out += fmt::format("  max-redirects: {}\n", clients.max_redirects);
  }
  if (clients.max_moved != 255) out += fmt::format("  max-moved: {}\n", clients.max_moved);
  out += "  sessions:\n";
  for (const SessionSpec& session : clients.sessions) {
    out += fmt::format("    {}:\n      policy: {}\n", format_scalar(session.name.value),
                       format_policy(session.policy));
    std::vector<std::string> map;
    for (const auto& [slot, node] : session.map) map.push_back(fmt::format("{}: {}", slot, node));
    if (!map.empty()) out += "      map: " + format_flow_map(map) + "\n";
    if (!session.seed_nodes.empty()) {
      out += fmt::format("      seed-nodes: [{}]\n", fmt::join(session.seed_nodes, ", "));
    }
    if (!session.reads_from.empty()) {
      out += fmt::format("      reads-from: {}\n", format_scalar(session.reads_from));
    }
    out += "      program:\n";
    for (const client::ProgramItem& item : session.program)
      out += "        - " + format_item(item) + "\n";
  }
  return out;
}

std::string format_targets(const FaultSpec& fault) {
  if (fault.any) return "any";
  const std::span<const Sourced<std::string>> actors = fault.actors;
  const bool has_groups = fault_syntax(fault.kind).targets_pairs() && actors.size() > 2;
  if (!has_groups) return format_name_list(actors);
  return fmt::format("[{}, {}]", format_name_list(actors.first(fault.first_side_size)),
                     format_name_list(actors.subspan(fault.first_side_size)));
}

std::string format_fault_entry(const FaultSpec& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  std::vector<std::string> pairs = {fmt::format("{}: {}", syntax.key, format_targets(fault))};
  if (!fault.symmetric) pairs.emplace_back("symmetric: false");
  if (!fault.recovers) pairs.push_back(fmt::format("{}: never", syntax.recovery_key));
  if (fault.power_loss) pairs.emplace_back("power-loss: true");
  if (syntax.has_delay())
    pairs.push_back(fmt::format("max-delay-ms: {}", (fault.max_delay.us + 999) / 1000));
  if (!fault.restart_binary.value.empty())
    pairs.push_back("restart-binary: " + format_scalar(fault.restart_binary.value));
  if (fault.max_count != 1) pairs.push_back(fmt::format("max: {}", fault.max_count));
  if (fault.window && fault.window->after) {
    pairs.push_back("after-step: " + format_scalar(fault.window->after->value));
  }
  if (fault.window && fault.window->before) {
    pairs.push_back("before-step: " + format_scalar(fault.window->before->value));
  }
  return format_flow_map(pairs);
}

std::string format_network(const NetworkSpec& network) {
  std::vector<std::string> suppressed;
  for (const SuppressionSpec& each : network.suppressed_heartbeats) {
    suppressed.push_back(each.to ? fmt::format("[{}, {}]", each.from.value, each.to->value)
                                 : each.from.value);
  }
  const std::string suppression =
      suppressed.empty() ? ""
                         : fmt::format(", suppress-heartbeats: [{}]", fmt::join(suppressed, ", "));
  return fmt::format(
      "network: {{heartbeats: {}, streams: {}, max-heartbeats-in-flight: {}, "
      "max-messages-in-flight: "
      "{}{}}}\n",
      network.merged_heartbeats ? "merged" : "ping-pong", network.streams,
      network.max_heartbeats_in_flight, network.max_messages_in_flight, suppression);
}

std::string format_servers(const ServerSpec& servers) {
  std::string out = "servers:\n";
  out += fmt::format("  require-full-coverage: {}\n", servers.require_full_coverage);
  out += fmt::format("  allow-replica-migration: {}\n", servers.allow_replica_migration);
  out += fmt::format("  persist-keys: {}\n", servers.persist_keys);
  out += fmt::format("  allow-reads-when-down: {}\n", servers.reads_when_down);
  if (!servers.partial_resync) out += "  partial-resync: false\n";
  if (servers.replica_validity_factor != ServerSpec().replica_validity_factor) {
    out += fmt::format("  replica-validity-factor: {}\n", servers.replica_validity_factor);
  }
  if (!servers.password.empty()) out += "  password: " + format_scalar(servers.password) + "\n";
  if (servers.prefer_hostnames) out += "  prefer-hostnames: true\n";
  out += fmt::format("  node-timeout-ms: {}\n", servers.node_timeout_ms);
  if (servers.blacklist_ttl_ms != ServerSpec().blacklist_ttl_ms) {
    out += "  blacklist-ttl-ms: ";
    out +=
        servers.blacklist_ttl_ms ? fmt::format("{}\n", *servers.blacklist_ttl_ms) : "unlimited\n";
  }
  if (servers.failure_detection.has_value()) {
    out += fmt::format("  failure-detection: {}\n", *servers.failure_detection);
  }
  if (!servers.options.empty()) out += "  " + format_server_options(servers.options) + "\n";
  out += fmt::format("  max-false-suspicions: {}\n", servers.max_false_suspicions);
  if (servers.max_elections) out += fmt::format("  max-elections: {}\n", *servers.max_elections);
  return out + fmt::format("  max-migrate-timeouts: {}\n", servers.max_migrate_timeouts);
}

std::string format_checks(const Scenario& scenario) {
  std::map<sim::Modality, std::vector<std::string>> by_modality;
  for (const CheckSpec& check : scenario.checks) {
    const bool leads = check.modality == sim::Modality::leads_to;
    by_modality[check.modality].push_back(
        leads ? fmt::format("{{{}: {}}}", check.property.value, check.then) : check.property.value);
  }
  std::string out = "check:\n";
  // Preserve file order. Checks with the same modality are always adjacent in a file.
  for (const CheckSpec& check : scenario.checks) {
    const auto group = by_modality.extract(check.modality);
    if (!group) continue;  // already written
    out += fmt::format("  {}: [{}]\n", sim::modality_name(check.modality),
                       fmt::join(group.mapped(), ", "));
  }
  return out;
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

std::string to_yaml(const Scenario& scenario, const YamlComments& comments) {
  std::string out = fmt::format("title: {}\n", format_scalar(scenario.title));
  if (!scenario.description.empty())
    out += fmt::format("description: {}\n", format_scalar(scenario.description));
  out += fmt::format("{}dialect: {}\n", comments.dialect, format_name_list(scenario.dialects));
  std::vector<std::string> rules;
  for (const RuleSetting& rule : scenario.rules) {
    rules.push_back(fmt::format("{}: {}", protocol::rule_name(rule.rule.value), rule.enabled));
  }
  if (!rules.empty()) out += "rules: " + format_flow_map(rules) + "\n";
  out += "\n" + comments.cluster + "cluster:\n";
  for (const NodeSpec& node : scenario.nodes) {
    out += fmt::format("  {}: {}\n", format_scalar(node.name.value), format_node(node));
  }
  if (scenario.current_epoch) {
    out += fmt::format("current-epoch: {}\n", scenario.current_epoch->value);
  }
  if (!scenario.views.empty()) out += "views:\n";
  for (const ViewSpec& view : scenario.views) out += format_view(view);
  out += "\n" + format_operators(scenario, comments) + format_clients(scenario.clients);
  if (scenario.script) out += scenario.script->steps.empty() ? "script: []\n" : "script:\n";
  for (const ScriptStep& step : script_steps(scenario)) {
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
  if (scenario.max_delays)
    out += fmt::format("\n{}max-delays: {}\n", comments.max_delays, *scenario.max_delays);
  if (!has_default_checks(scenario)) out += "\n" + format_checks(scenario);
  return scenario.expects.empty() ? out : out + "\n" + format_expects(scenario);
}

}  // namespace slotlab::scenario
