// Reads directed.runs and timed.runs in scenarios/suite, and the user's own runs. Parses the events
// of a timed run, such as "A: GET k; kill A; wait 3 B is ok; look".
#include "tools/analysis/compare/suite_tables.h"

#include <fmt/ranges.h>

#include <iomanip>
#include <ranges>
#include <span>
#include <sstream>

#include "models/scenario/load.h"
#include "models/scenario/reader.h"
#include "models/scenario/requests.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/replay/bus_packet.h"
#include "tools/analysis/replay/event_script.h"

namespace slotlab::compare {
namespace {

using Words = std::vector<std::string>;

// The events of a timed run other than commands.
struct TimedEventSyntax {
  std::string keyword, usage;
  std::size_t min_args, max_args;
  std::size_t nodes;  // how many of the first arguments are nodes
};
constexpr std::size_t kAnyNumber = SIZE_MAX;
const std::vector<TimedEventSyntax> kTimedEvents = {
    {"reply", "&NAME", 1, 1, 0},
    {"sleep", "MILLISECONDS", 1, 1, 0},
    {"wait", "SECONDS CONDITION", 2, kAnyNumber, 0},
    {"look", "[NODE]...", 0, kAnyNumber, kAnyNumber},
    {"kill", "NODE", 1, 1, 1},
    {"terminate", "NODE", 1, 1, 1},
    {"power-loss", "NODE", 1, 1, 1},
    {"restart", "NODE", 1, 1, 1},
    {"pause", "NODE", 1, 1, 1},
    {"resume", "NODE", 1, 1, 1},
    {"wipe", "NODE", 1, 1, 1},
    {"partition", "NODE NODE...", 2, kAnyNumber, kAnyNumber},
    {"heal", "NODE NODE...", 2, kAnyNumber, kAnyNumber},
    {"reset", "NODE NODE...", 2, kAnyNumber, kAnyNumber},
    {"delay", "NODE NODE MILLISECONDS", 3, 3, 2},
    {"move", "NODE [NODE]", 1, 2, 2},
    {"edit", "NODE OLD NEW", 3, 3, 1},
    {"ping", "SENDER RECEIVER [FIELD VALUE]...", 2, kAnyNumber, 2}};

void require_known(std::string_view noun, const std::string& name, const Words& known) {
  if (!contains(known, name)) throw InputError(scenario::format_unknown(noun, name, known));
}

void check_timed_arguments(const std::string& keyword, const Words& args, const Words& nodes) {
  require_known("event", keyword, map_to_vector(kTimedEvents, &TimedEventSyntax::keyword));
  const TimedEventSyntax& syntax = *find_by(kTimedEvents, &TimedEventSyntax::keyword, keyword);
  if (args.size() < syntax.min_args || args.size() > syntax.max_args)
    throw InputError(fmt::format("expected '{} {}'", keyword, syntax.usage));
  for (std::size_t i = 0; i < std::min(syntax.nodes, args.size()); ++i)
    require_known("node", args[i], nodes);
}

// Splits at spaces, except within double quotes.
Words split_quoted(std::string_view text) {
  std::istringstream input{std::string(text)};
  Words words;
  for (std::string word; input >> std::quoted(word);) words.push_back(word);
  return words;
}

CommandStep make_timed_command(const Words& event, const Words& nodes) {
  if (event.size() == 1) throw InputError("expected a command");
  CommandStep command;
  command.node = replay::find_receiver(event);
  require_known("node", command.node, nodes);
  command.connection = replay::find_connection(event);  // "A/2" in "A/2: GET k"
  command.args.assign(event.begin() + 1, event.end());
  const std::size_t mark = command.connection.find('&');  // "A/&1": the reply is read later
  if (mark != std::string::npos) command.deferred_name = command.connection.substr(mark);
  return command;
}

std::uint32_t parse_timed_number(const std::string& word) {
  if (const auto number = read_number<std::uint32_t>(word)) return *number;
  throw InputError("expected a number, found " + quote_input(word));
}

std::vector<Step::Action> parse_timed_fault(const std::string& keyword, const Words& args) {
  const std::string& node = args.at(0);
  if (keyword == "terminate") return {HostStep{HostStep::Kind::terminate, node}};
  if (keyword == "wipe") return {HostStep{HostStep::Kind::wipe, node}};
  if (keyword == "move")  // to a new address or, in "move A B", to that of B
    return {HostStep{HostStep::Kind::move, node, args.size() > 1 ? args[1] : ""}};
  if (keyword == "edit" && args.at(1).empty()) throw InputError("the text to replace is empty");
  if (keyword == "edit")  // "edit A OLD NEW" replaces text in nodes.conf
    return {HostStep{HostStep::Kind::edit, node, {}, args.at(1), args.at(2)}};
  if (keyword == "power-loss") return {sim::Fault{.actor = node, .power_loss = true}};
  sim::Fault fault = parse_recorded_fault(keyword);
  fault.actor = node;
  if (args.size() == 1) return {fault};
  if (fault.kind == sim::FaultKind::delay) {  // "delay A B 200"
    fault.peer = args[1];
    fault.one_way = true;
    fault.delay = sim::milliseconds(parse_timed_number(args.at(2)));
    return {fault};
  }
  std::vector<Step::Action> faults;  // "partition A B C" cuts A off from B, and from C
  for (const std::string& peer : std::span(args).subspan(1)) {
    fault.peer = peer;
    faults.emplace_back(fault);
  }
  return faults;
}

PacketStep parse_timed_packet(const Words& args) {
  PacketStep step{args.at(0), args.at(1)};  // "ping SENDER RECEIVER [FIELD VALUE]..."
  std::string sample = replay::make_probe_packet();
  for (std::size_t i = 2; i < args.size(); i += 2) {
    try {
      step.fields[args[i]] = parse_timed_number(args.at(i + 1));
      replay::set_packet_field(sample, args[i], 0);
    } catch (const std::out_of_range&) {
      throw InputError("expected a field of a packet and its value, found " + quote_input(args[i]));
    }
  }
  return step;
}

WaitStep parse_timed_wait(const Words& args, const Words& nodes) {
  const std::string text = join_with_spaces({args.begin() + 1, args.end()});
  const std::optional<Condition> condition = parse_condition(text);
  if (!condition) throw InputError("expected a condition such as 'A is master' or 'A sees B fail'");
  for (const std::string& node : {condition->node, condition->other}) {
    if (!node.empty()) require_known("node", node, nodes);
  }
  return {*condition, text, parse_timed_number(args.at(0))};
}

DeferredReplyStep parse_timed_reply(const std::string& name, const std::vector<Step>& earlier) {
  for (const Step& step : earlier) {
    const auto* command = std::get_if<CommandStep>(&step.action);
    if (command != nullptr && command->deferred_name == name)
      return {.name = name, .reply = nullptr};
  }
  throw InputError("no earlier command has this connection, as in 'A/&1: GET k'");
}

// `run` has the cluster and the earlier steps. ERRORS: throws InputError without a location.
std::vector<Step::Action> parse_timed_event(const Words& event, const Transcript& run) {
  if (event.empty()) return {};
  const Words nodes = run.cluster.node_names();
  if (!replay::find_connection(event).empty()) return {make_timed_command(event, nodes)};
  const std::string& keyword = event[0];
  const Words args(event.begin() + 1, event.end());
  check_timed_arguments(keyword, args, nodes);
  if (keyword == "reply") return {parse_timed_reply(args.at(0), run.steps)};
  if (keyword == "sleep") return {SleepStep{.ms = parse_timed_number(args.at(0))}};
  if (keyword == "look") return {ViewStep{.nodes = args.empty() ? nodes : args, .views = nullptr}};
  if (keyword == "ping") return {parse_timed_packet(args)};
  if (keyword == "wait") return {parse_timed_wait(args, nodes)};
  return parse_timed_fault(keyword, args);
}

// ERRORS: throws InputError, whose location is not that in the file of the run.
scenario::Scenario load_timed_cluster(const std::string& yaml) {
  for (const scenario::Key& key : scenario::parse_tree(yaml, "cluster").keys)
    require_known("key", key.text, {"cluster", "servers", "views", "current-epoch"});
  scenario::Scenario cluster = replay::load_script_cluster(yaml);
  if (cluster.nodes.size() > 9) throw InputError("a script can have at most 9 nodes");
  char digit = '1';  // the IDs are 111..., 222... and so on
  for (scenario::NodeSpec& node : cluster.nodes) {
    if (node.id) throw InputError("the nodes of a script cannot have an 'id'");
    node.id.emplace().value = std::string(40, digit++);
  }
  return cluster;
}

Transcript make_timed_transcript(const SuiteEntry& entry, const std::string& file) {
  Transcript transcript;
  transcript.file = transcript.name = entry.name;
  try {
    transcript.cluster = load_timed_cluster(entry.cluster);
  } catch (const InputError& error) {
    throw InputError(file, entry.cluster_at, "in this cluster: " + error.message());
  }
  transcript.options = transcript.cluster.servers.options;
  transcript.inspected_keys = {"{b}1", "{b}2"};
  transcript.watched_slots = {3300};  // the slot of {b}
  for (const std::string_view event : split(entry.events, ';')) {
    const Words words = split_quoted(event);
    try {
      for (Step::Action& action : parse_timed_event(words, transcript))
        transcript.steps.push_back({.action = std::move(action)});
    } catch (const InputError& error) {
      throw InputError(file, entry.events_at,
                       "in " + quote_input(join_with_spaces(words)) + ": " + error.message());
    }
  }
  return transcript;
}

// What a file of runs defines for all of them.
struct SuiteDefinitions {
  std::vector<std::pair<std::string, std::string>> macros = {};  // each name with its text
  std::string cluster = {};
  Position cluster_at = {};

  // Replaces each "<name>" with that macro, which may contain the macros defined before it.
  std::string expand(std::string text) const {
    for (const auto& [name, body] : macros | std::views::reverse)
      replace_all(text, "<" + name + ">", body);
    return text;
  }
};

struct SuiteFile {
  SuiteDefinitions definitions;
  std::vector<SuiteEntry> entries = {};
};

// Returns one entry for the run, or for each of its cases, with the macros expanded.
std::vector<SuiteEntry> parse_suite_run(const std::string& name, const scenario::Value& value,
                                        const SuiteDefinitions& definitions) {
  SuiteEntry run{.name = name,
                 .cluster = definitions.cluster,
                 .events = {},
                 .cluster_at = definitions.cluster_at};
  scenario::Value events = value;
  std::vector<std::pair<std::string, std::string>> cases;  // each suffix of the name with its text
  if (value.is_map()) {
    const scenario::MapReader map = value.map({"events", "cluster", "cases", "needs-valkey-9"});
    events = map.require("events");
    if (const auto cluster = map.find("cluster"))
      std::tie(run.cluster, run.cluster_at) =
          std::pair(cluster->text("YAML in a string"), cluster->at());
    map.read_flag("needs-valkey-9", run.needs_valkey_9);
    const scenario::MapReader listed = map.open_map_or_empty("cases");
    for (std::size_t i = 0; i < listed.size(); ++i)
      cases.emplace_back("/" + listed.key(i).text, listed.item(i).text());
  }
  if (cases.empty()) cases.emplace_back();
  run.cluster = definitions.expand(run.cluster);
  run.events_at = events.at();
  return map_to_vector(cases, [&](const auto& each) {
    SuiteEntry entry = run;
    entry.name += each.first;
    std::string text = events.text("events in a string");
    replace_all(text, "<case>", each.second);
    entry.events = definitions.expand(text);
    return entry;
  });
}

SuiteFile parse_suite_file(std::string_view text, const std::string& name,
                           SuiteDefinitions inherited = {}) {
  const scenario::Tree tree = scenario::parse_tree(text, name);
  const scenario::MapReader root =
      scenario::Value(tree, tree.at, name, "the file").map({"macros", "default-cluster", "runs"});
  SuiteFile file{std::move(inherited)};
  const scenario::MapReader macros = root.open_map_or_empty("macros");
  for (std::size_t i = 0; i < macros.size(); ++i)
    file.definitions.macros.emplace_back(macros.key(i).text, macros.item(i).text());
  if (const auto cluster = root.find("default-cluster")) {
    file.definitions.cluster = cluster->text("YAML in a string");
    file.definitions.cluster_at = cluster->at();
  }
  const scenario::MapReader runs = root.require("runs").open_map();
  if (runs.size() == 0) root.require("runs").expected("at least one run");
  for (std::size_t i = 0; i < runs.size(); ++i)
    append_range(file.entries, parse_suite_run(runs.key(i).text, runs.item(i), file.definitions));
  return file;
}

}  // namespace

std::vector<SuiteEntry> list_directed_runs() {
  return parse_suite_file(read_directed_runs(), "directed.runs").entries;
}

std::vector<Transcript> list_timed_runs(const protocol::Dialect& dialect) {
  std::vector<SuiteEntry> entries = parse_suite_file(read_timed_runs(), "timed.runs").entries;
  if (!dialect.descends_from(protocol::Release::valkey_9))
    std::erase_if(entries, [](const SuiteEntry& each) { return each.needs_valkey_9; });
  return map_to_vector(entries,
                       [](const auto& each) { return make_timed_transcript(each, "timed.runs"); });
}

OwnRuns load_own_runs(const std::string& path) {
  const std::string text = scenario::read_file(path);
  if (contains(scenario::parse_tree(text, path).keys, "runs", &scenario::Key::text)) {
    const SuiteFile file =
        parse_suite_file(text, path, parse_suite_file(read_timed_runs(), "timed.runs").definitions);
    return {.timed = map_to_vector(
                file.entries, [&](const auto& each) { return make_timed_transcript(each, path); })};
  }
  const scenario::Scenario scenario = scenario::load_for_serving(text, path);
  const Words ignored = scenario.script ? Words{"'script'"} : scenario::list_unmodelled(scenario);
  if (!ignored.empty()) {
    throw InputError(path, {},
                     fmt::format("runs of the model would ignore the scenario's {}; use a script "
                                 "in the notation of scenarios/suite/timed.runs instead",
                                 fmt::join(ignored, ", ")));
  }
  return {.scenario = scenario};
}

}  // namespace slotlab::compare
