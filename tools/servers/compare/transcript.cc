// The parser of transcripts, in the order of the file: settings, nodes, then each kind of step.
// `value.map({...})` throws for a key that is not listed, and some calls are only for this check.
#include "tools/servers/compare/transcript.h"

#include <fmt/format.h>

#include <filesystem>
#include <set>

#include "models/protocol/resp.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load.h"
#include "models/scenario/reader.h"
#include "models/scenario/server_options.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::compare {
namespace {

using scenario::MapReader;
using scenario::NodeSpec;
using scenario::Value;

// Parses a string that may be empty, such as a command argument.
std::string parse_string(const Value& value) {
  if (!value.is_scalar()) value.expected("a string");
  return value.tree().text;
}

std::vector<std::string> parse_servers(const Value& value) {
  if (value.is_scalar()) return {parse_string(value)};
  std::vector<std::string> servers = map_to_vector(value.list("a server"), parse_string);
  if (servers.empty()) value.expected("at least one server");
  return servers;
}

void parse_config(const Value& value, Transcript& transcript) {
  scenario::ServerSpec& servers = transcript.cluster.servers;
  const MapReader settings =
      value.map({"cluster-require-full-coverage", "cluster-allow-replica-migration",
                 "cluster-node-timeout", "enable-debug-command", "cluster-databases",
                 "cluster-manual-failover-timeout", "cluster-slot-migration-write-pause-timeout",
                 "repl-timeout", "cluster-replica-validity-factor"});
  transcript.options = scenario::read_server_options(value);
  const auto read_yes_or_no = [&](const char* name, auto& flag) {
    if (const auto setting = settings.find(name)) flag = setting->choice({"no", "yes"}) == 1;
  };
  read_yes_or_no("cluster-require-full-coverage", servers.require_full_coverage);
  read_yes_or_no("cluster-allow-replica-migration", servers.allow_replica_migration);
  const auto find_number = [&](const char* name, std::uint32_t min,
                               std::uint32_t max = 3'600'000) -> std::optional<std::uint32_t> {
    const auto setting = settings.find(name);
    if (!setting) return std::nullopt;
    const auto number = read_number<std::uint32_t>(setting->text());
    if (!number || *number < min || *number > max)
      setting->expected(fmt::format("'{}' to '{}'", min, max));
    return number;
  };
  if (const auto ms = find_number("cluster-node-timeout", 100)) servers.node_timeout_ms = *ms;
  // The model has one timeout for the pause of writes, which Redis and Valkey set differently.
  if (const auto redis_ms = find_number("cluster-slot-migration-write-pause-timeout", 1))
    servers.write_pause_timeout_ms = *redis_ms;
  if (const auto valkey_ms = find_number("cluster-manual-failover-timeout", 1))
    servers.write_pause_timeout_ms = 2 * *valkey_ms;
  servers.replication_timeout_ms = 1000 * find_number("repl-timeout", 1).value_or(60);
  if (const auto factor = find_number("cluster-replica-validity-factor", 0, 1000))
    servers.replica_validity_factor = static_cast<std::uint16_t>(*factor);
}

bool is_node_name(const std::string& text) {
  return !text.empty() && text[0] >= 'A' && text[0] <= 'Z' &&
         text.find_first_not_of("0123456789", 1) == std::string::npos;
}

std::vector<Sourced<protocol::SlotRange>> parse_slots(const Value& value) {
  std::vector<Sourced<protocol::SlotRange>> slots;
  const std::string text = parse_string(value);
  if (text.empty()) return slots;
  for (const std::string_view part : split(text, ',')) {
    const auto range = protocol::parse_slot_range(part);
    if (!range) value.expected("slots from 0 to 16383, such as '0-99,101'");
    slots.push_back({.value = *range, .at = value.at()});
  }
  return slots;
}

// Builds the view of a node that has met no peers. Its slots move from `node` into the view,
// because another node may also claim them.
scenario::ViewSpec make_isolated_view(NodeSpec& node) {
  scenario::ViewSpec view;
  view.node = node.name;
  node.joined = false;
  for (auto& slots : node.slots) view.owners.push_back({std::move(slots), node.name.value});
  node.slots.clear();
  return view;
}

void parse_node(const Value& value, scenario::Scenario& cluster) {
  const MapReader map = value.map({"name", "id", "role", "of", "slots", "epoch", "alone"});
  NodeSpec node;
  const Value name = map.require("name"), id = map.require("id");
  node.name = {.value = name.text(), .at = name.at()};
  if (!is_node_name(node.name.value))
    name.expected("a capital letter and optional digits, such as A or B1");
  if (cluster.node(node.name.value) != nullptr) name.fail("two nodes are named " + name.text());
  node.id = {.value = id.text(), .at = id.at()};
  const bool is_hex = node.id->value.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (node.id->value.size() != 40 || !is_hex) id.expected("40 lower-case hexadecimal digits");
  if (map.require("role").choice({"master", "replica"}) == 1) {
    const Value master = map.require("of");
    node.replica_of = {.value = master.text(), .at = master.at()};
    for (const char* key : {"slots", "epoch", "alone"}) {
      if (const auto found = map.find(key)) found->fail("this key is valid only for a master");
    }
  } else {
    if (const auto master = map.find("of")) master->fail("'of' is valid only for a replica");
    const auto epoch = map.find("epoch");
    node.epoch = {.value = epoch ? epoch->number(0, INT64_MAX) : 0, .at = value.at()};
    if (const auto slots = map.find("slots")) node.slots = parse_slots(*slots);
    const auto isolated = map.find("alone");
    if (isolated && isolated->flag()) cluster.views.push_back(make_isolated_view(node));
  }
  cluster.nodes.push_back(std::move(node));
}

void parse_nodes(const Value& value, scenario::Scenario& cluster) {
  for (const Value& node : value.list("a node")) parse_node(node, cluster);
  if (cluster.nodes.empty()) value.expected("at least one node");
  if (cluster.nodes.size() > scenario::kMaxNodes) {
    value.fail(fmt::format("more than {} nodes", scenario::kMaxNodes));
  }
  scenario::check_nodes(cluster.file, cluster.nodes);
  scenario::separate_unjoined_nodes(cluster);  // no node knows those that are "alone"
}

void check_node(const Transcript& transcript, const Value& value, const std::string& name) {
  if (transcript.cluster.node(name) == nullptr) value.fail(fmt::format("unknown node '{}'", name));
}

std::string parse_node_name(const Transcript& transcript, const Value& value) {
  check_node(transcript, value, value.text("a node"));
  return value.text();
}

// Validates only the structure of a reply. Its contents are compared, never interpreted.
void check_reply(const Value& reply, RecordMode record) {
  if (record == RecordMode::jobs || record == RecordMode::tasks) {
    reply.map({"type", "value"});
    return;
  }
  const MapReader map = reply.map({"type", "value", "length"});
  const std::vector<std::string> types = {"status", "error", "int", "bulk", "array", "nil"};
  const std::string& type = types[map.require("type").choice(types)];
  const bool array = type == "array";
  const bool has_length = record == RecordMode::length && array;
  const bool has_value = !has_length && record != RecordMode::type && type != "nil";
  if (has_length) map.require("length").number(0, UINT32_MAX);
  if (const auto stray = map.find("value"); stray && !has_value)
    stray->fail("'value' is not allowed in this reply");
  if (const auto stray = map.find("length"); stray && !has_length)
    stray->fail("'length' is not allowed in this reply");
  if (!has_value) return;
  const Value value = map.require("value");
  if (array) {
    for (const Value& item : value.list("a reply")) check_reply(item, RecordMode::all);
  } else if (type == "int") {
    const bool valid = value.is_scalar() && !value.tree().is_quoted &&
                       read_number<std::int64_t>(value.tree().text);
    if (!valid) value.expected("an integer");
  } else if (!value.is_scalar() || !value.tree().is_quoted) {
    value.expected("a quoted string");
  }
}

// A transcript writes @B for the ID of B, and %B, %B.ip and %B.port for its address.
oper::CommandArg parse_argument(const Transcript& transcript, const std::string& text) {
  const std::size_t dot = std::min(text.find('.'), text.size());
  const std::string node = text.empty() ? "" : text.substr(1, dot - 1), part = text.substr(dot);
  if (transcript.cluster.node(node) == nullptr) return text;
  if (text[0] == '@' && part.empty()) return oper::id_arg(node);
  if (text[0] != '%') return text;
  if (part.empty()) return fmt::format("<{0}.host>:<{0}.port>", node);
  if (part == ".ip" || part == ".port")
    return fmt::format("<{}.{}>", node, part == ".ip" ? "host" : "port");
  return text;
}

RecordedStep parse_command(const Transcript& transcript, const Value& value) {
  const MapReader map = value.map({"at", "cmd", "reply", "conn", "record", "later", "task"});
  scenario::SendAction send{.nodes = {parse_node_name(transcript, map.require("at"))}};
  const protocol::Args args = map_to_vector(map.require("cmd").list("an argument"), parse_string);
  if (args.empty()) map.require("cmd").expected("a command and its arguments");
  send.command.command_text.value = protocol::format_quoted(args);
  for (const std::string& arg : args) send.command.args.push_back(parse_argument(transcript, arg));
  if (const auto connection = map.find("conn"); connection && connection->text() != "main")
    send.connection = connection->text();
  RecordedStep step;
  if (const auto record = map.find("record")) {  // names follow RecordMode, without `all`
    step.record =
        static_cast<RecordMode>(1 + record->choice({"sorted", "length", "type", "jobs", "status"}));
  }
  if (const auto task = map.find("task")) step.task = task->text();
  if (const auto later = map.find("later")) {
    send.reply_name = later->text();
    if (const auto reply = map.find("reply"))
      reply->fail("a step with 'later' cannot have 'reply'; use a 'reply_to' step");
  } else {
    check_reply(map.require("reply"), step.record);
    step.result = tree_to_json(map.require("reply").tree());
  }
  step.step.action = std::move(send);
  return step;
}

scenario::AwaitAction parse_wait(const Transcript& transcript, const Value& value) {
  const MapReader map = value.map({"wait", "timeout_s"});
  const Value wait_value = map.require("wait");
  const auto condition = scenario::parse_node_condition(wait_value.text());
  if (!condition) {
    wait_value.expected(
        "'converged', 'B1 is master', 'A is replica of B', 'A sees B fail', "
        "'A sees B ok', 'A sees 100 at B', 'A is ok', 'A is down', 'B1 in sync', "
        "'A job 100 is failed', '#T1 at A is failed' or '#T1 at A was retried'");
  }
  if (!condition->node.empty()) check_node(transcript, wait_value, condition->node);
  if (!condition->other.empty() && !condition->is_of_migration())  // There, it is a state.
    check_node(transcript, wait_value, condition->other);
  scenario::AwaitAction await{*condition, wait_value.text()};
  if (const auto seconds = map.find("timeout_s"))
    await.within = sim::seconds(seconds->number(1, 3600));
  return await;
}

// Parses a map that must hold exactly one view for each of `nodes`.
Json parse_views(const Value& value, const std::vector<std::string>& nodes) {
  const MapReader views = value.map(nodes);
  for (const std::string& node : nodes) {
    views.require(node).map({"down", "paused", "role", "state", "currentEpoch", "configEpoch",
                             "owners", "unassigned", "epochs", "replicas", "failed", "migrating",
                             "importing", "keys", "jobs", "tasks"});
  }
  return tree_to_json(value.tree());
}

RecordedStep parse_view_step(const Transcript& transcript, const Value& value) {
  const MapReader map = value.map({"look", "saw"});
  scenario::InspectAction inspect;
  for (const Value& node : map.require("look").list("a node")) {
    inspect.nodes.push_back(parse_node_name(transcript, node));
  }
  if (inspect.nodes.empty()) map.require("look").expected("at least one node");
  return {{inspect}, parse_views(map.require("saw"), inspect.nodes)};
}

scenario::StepAction parse_fault(const Transcript& transcript, const Value& value) {
  const std::vector<std::string> faults = {"kill", "restart", "pause", "resume"};
  const MapReader keys = value.open_map();  // accepts any key
  const std::string* keyword =
      find_first_if(faults, [&](const auto& each) { return keys.find(each).has_value(); });
  if (keyword == nullptr)  // The error lists the most common kinds of step.
    value.map({"cmd", "wait", "look", "kill", "restart", "pause", "resume"});
  const MapReader map = value.map({"kill", "restart", "pause", "resume", "when"});
  const auto when = map.find("when");
  if (map.size() != (when ? 2u : 1u)) value.expected("exactly one fault per step");
  sim::Fault fault = scenario::parse_fault_keyword(*keyword == "kill" ? "crash" : *keyword).value();
  fault.actor = parse_node_name(transcript, map.require(*keyword));
  if (!when) return scenario::FaultAction{fault};
  const std::string text = when->text();
  const auto tokens = split_whitespace(text);
  if (tokens.size() != 4 || tokens[1] != "has" || tokens[2] != "sent" ||
      tokens[3] != "STREAM-EOF" || *keyword != "pause") {
    when->expected("'A has sent STREAM-EOF' in a 'pause' step");
  }
  const scenario::HandoffAction step{.source = std::string(tokens[0]), .fault = fault};
  check_node(transcript, *when, step.source);
  return step;
}

std::string parse_deferred_name(const Transcript& transcript, const Value& value) {
  const bool is_defined = std::ranges::any_of(transcript.steps, [&](const RecordedStep& step) {
    const auto* command = step.get_if<scenario::SendAction>();
    return command != nullptr && command->reply_name == value.text();
  });
  if (!is_defined) value.expected("the 'later' name of an earlier command");
  return value.text();
}

RecordedStep parse_recorded_step(const Transcript& transcript, const Value& value) {
  constexpr sim::Duration kDeferredReplyTimeout = sim::seconds(40);
  const MapReader map = value.open_map();
  if (map.find("cmd")) return parse_command(transcript, value);
  if (map.find("wait")) return {{parse_wait(transcript, value)}};
  if (map.find("look")) return parse_view_step(transcript, value);
  if (const auto name = map.find("reply_to")) {
    value.map({"reply_to", "reply"});
    check_reply(map.require("reply"), RecordMode::all);
    return {{scenario::ReplyAction{parse_deferred_name(transcript, *name), kDeferredReplyTimeout}},
            tree_to_json(map.require("reply").tree())};
  }
  if (const auto unanswered = map.find("unanswered")) {
    value.map({"unanswered"});
    return {{scenario::ReplyAction{parse_deferred_name(transcript, *unanswered)}}};
  }
  if (const auto held = map.find("hold")) {
    value.map({"hold", "before"});
    const std::vector<std::string> points = {"handoff", "snapshot", "trimming"};
    const std::string& before = points[map.require("before").choice(points)];
    return {{scenario::SuspendAction{parse_node_name(transcript, *held), before}}};
  }
  if (const auto released = map.find("release")) {
    value.map({"release"});
    return {{scenario::SuspendAction{parse_node_name(transcript, *released)}}};
  }
  if (const auto stored = map.find("stored")) {
    value.map({"stored", "keys", "found"});
    const std::string node = parse_node_name(transcript, *stored);
    const auto keys = map_to_vector(map.require("keys").list("a key"), parse_string);
    return {{scenario::StoredKeysAction{node, keys}}, tree_to_json(map.require("found").tree())};
  }
  if (const auto ms = map.find("sleep_ms")) {
    value.map({"sleep_ms"});
    return {{scenario::AdvanceAction{sim::milliseconds(ms->number(1, 3'600'000))}}};
  }
  return {{parse_fault(transcript, value)}};
}

// Checks that each fault is valid for the node's status: a restart requires a kill, and so on.
void check_faults(const Transcript& transcript, const Value& steps) {
  constexpr std::size_t kMaxFaults = 254;  // limit of the simulator's fault counters
  std::size_t count = 0;
  std::set<std::string> down, paused;
  const std::vector<Value> values = steps.list("a step");
  for (std::size_t i = 0; i < transcript.steps.size(); ++i) {
    const auto* handoff = transcript.steps[i].get_if<scenario::HandoffAction>();
    const auto* action = transcript.steps[i].get_if<scenario::FaultAction>();
    if (handoff == nullptr && action == nullptr) continue;
    const sim::Fault* const fault = handoff != nullptr ? &handoff->fault : &action->fault;
    if (++count > kMaxFaults) values[i].fail(fmt::format("more than {} faults", kMaxFaults));
    const std::string& node = fault->actor;
    const bool is_crash = fault->kind == sim::FaultKind::crash;
    std::set<std::string>& affected = is_crash ? down : paused;
    const char* const state = is_crash ? "down" : "paused";
    if (fault->recovery) {
      if (affected.erase(node) == 0) values[i].fail(node + " is not " + state);
      continue;
    }
    if (!is_crash && down.contains(node)) values[i].fail(node + " is down");
    if (!affected.insert(node).second) values[i].fail(node + " is already " + state);
    if (is_crash) paused.erase(node);
  }
}

}  // namespace

std::string make_dialect_name(std::string_view server) {
  std::string name(server);
  std::ranges::replace(name, ' ', '-');
  return name;
}

Transcript parse_transcript(std::string_view text, const std::string& file) {
  // JSON is valid YAML. Unlike scenarios, replies may contain any escape sequence.
  const scenario::Tree tree = scenario::parse_tree(text, file, scenario::Escapes::any);
  const Value root(tree, tree.at, file, "a transcript");
  const MapReader map = root.map({"name", "about", "rule", "server", "config", "persistence",
                                  "watch", "jobs", "nodes", "steps", "final"});
  Transcript transcript;
  transcript.file = transcript.cluster.file = file;
  transcript.name = map.require("name").text();
  transcript.servers = parse_servers(map.require("server"));
  transcript.cluster.servers.node_timeout_ms = 1000;  // the recorder's defaults for `config`
  transcript.cluster.servers.replica_validity_factor = 0;
  if (const auto config = map.find("config")) parse_config(*config, transcript);
  const auto persistence = map.find("persistence");
  transcript.cluster.servers.persistence = persistence && persistence->choice({"aof"}) == 0
                                               ? scenario::Persistence::aof
                                               : scenario::Persistence::none;
  if (const auto watch = map.find("watch")) {
    for (const Value& slot : watch->list("a slot")) {
      transcript.watched_slots.push_back(
          static_cast<protocol::Slot>(slot.number(0, protocol::kSlots - 1)));
    }
  }
  map.read_flag("jobs", transcript.has_jobs_in_views);
  parse_nodes(map.require("nodes"), transcript.cluster);
  for (const Value& step : map.require("steps").list("a step")) {
    transcript.steps.push_back(parse_recorded_step(transcript, step));
    transcript.steps.back().line = step.at().line;
  }
  check_faults(transcript, map.require("steps"));
  transcript.final_views = parse_views(map.require("final"), transcript.cluster.node_names());
  return transcript;
}

Transcript load_transcript(const std::string& path) {
  return parse_transcript(scenario::read_file(path), path);
}

std::vector<std::string> find_transcript_files(const std::vector<std::string>& paths) {
  namespace fs = std::filesystem;
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    if (!fs::is_directory(path, error)) {
      if (!fs::exists(path, error))
        throw InputError(fmt::format("{}: no such file or directory", path));
      files.push_back(path);
      continue;
    }
    std::vector<std::string> found;
    for (const auto& entry : fs::recursive_directory_iterator(path, error)) {
      if (entry.path().extension() == ".json") found.push_back(entry.path().string());
    }
    if (error) throw InputError(fmt::format("{}: {}", path, error.message()));
    if (found.empty()) {
      throw InputError(fmt::format("{}: directory contains no transcripts (*.json)", path));
    }
    std::ranges::sort(found);
    append_range(files, found);
  }
  return files;
}

}  // namespace slotlab::compare
