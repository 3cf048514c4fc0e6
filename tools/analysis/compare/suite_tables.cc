// Reads the runs of directed.runs and timed.runs in scenarios/suite, and parses the events of a
// timed run, such as "A: GET k; kill A; wait 3 B is ok; look".
#include "tools/analysis/compare/suite_tables.h"

#include <iomanip>
#include <span>
#include <sstream>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/replay/event_script.h"

namespace slotlab::compare {
namespace {

using Words = std::vector<std::string>;

// Splits at spaces, except within double quotes.
Words split_quoted(std::string_view text) {
  std::istringstream input{std::string(text)};
  Words words;
  for (std::string word; input >> std::quoted(word);) words.push_back(word);
  return words;
}

CommandStep make_timed_command(const Words& event) {
  CommandStep command;
  command.node = replay::find_receiver(event);
  command.connection = replay::find_connection(event);  // "A/2" in "A/2: GET k"
  command.args.assign(event.begin() + 1, event.end());
  const std::size_t mark = command.connection.find('&');  // "A/&1": the reply is read later
  if (mark != std::string::npos) command.deferred_name = command.connection.substr(mark);
  return command;
}

std::uint32_t parse_timed_number(const std::string& word) {
  return read_number<std::uint32_t>(word).value();
}

std::vector<Step::Action> parse_timed_fault(const std::string& keyword, const Words& args) {
  const std::string& node = args.at(0);
  if (keyword == "terminate") return {HostStep{HostStep::Kind::terminate, node}};
  if (keyword == "wipe") return {HostStep{HostStep::Kind::wipe, node}};
  if (keyword == "move")  // to a new address or, in "move A B", to that of B
    return {HostStep{HostStep::Kind::move, node, args.size() > 1 ? args[1] : ""}};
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
  for (std::size_t i = 2; i < args.size(); i += 2)
    step.fields[args[i]] = parse_timed_number(args.at(i + 1));
  return step;
}

std::vector<Step::Action> parse_timed_event(const Words& event, const Words& nodes) {
  if (event.empty()) return {};
  if (!replay::find_connection(event).empty()) return {make_timed_command(event)};
  const std::string& keyword = event[0];
  const Words args(event.begin() + 1, event.end());
  if (keyword == "reply") return {DeferredReplyStep{.name = args.at(0), .reply = nullptr}};
  if (keyword == "sleep") return {SleepStep{.ms = parse_timed_number(args.at(0))}};
  if (keyword == "look") return {ViewStep{.nodes = args.empty() ? nodes : args, .views = nullptr}};
  if (keyword == "ping") return {parse_timed_packet(args)};
  if (keyword != "wait") return parse_timed_fault(keyword, args);
  const std::uint32_t timeout_s = parse_timed_number(args.at(0));
  const std::string condition = join_with_spaces({args.begin() + 1, args.end()});
  return {WaitStep{parse_condition(condition).value(), condition, timeout_s}};
}

Transcript make_timed_transcript(const SuiteEntry& entry) {
  Transcript transcript;
  transcript.file = transcript.name = entry.name;
  transcript.cluster = replay::load_script_cluster(entry.cluster);
  transcript.options = transcript.cluster.servers.options;
  transcript.inspected_keys = {"{b}1", "{b}2"};
  transcript.watched_slots = {3300};  // the slot of {b}
  SIM_ASSERT(transcript.cluster.nodes.size() <= 9, entry.name);
  char digit = '1';  // the IDs are 111..., 222... and so on
  for (scenario::NodeSpec& node : transcript.cluster.nodes) {
    node.id.emplace().value = std::string(40, digit++);
  }
  const Words nodes = transcript.cluster.node_names();
  for (const std::string_view event : split(entry.events, ';')) {
    for (Step::Action& action : parse_timed_event(split_quoted(event), nodes)) {
      transcript.steps.push_back({.action = std::move(action)});
    }
  }
  return transcript;
}

// Replaces each "<name>" with that macro, which may contain the macros defined before it.
std::string expand_macros(std::string text, const Json& macros) {
  for (auto macro = macros.rbegin(); macro != macros.rend(); ++macro) {
    replace_all(text, "<" + macro.key() + ">", macro->get<std::string>());
  }
  return text;
}

// Returns one entry for each run of a file, or for each of its cases, with the macros expanded.
std::vector<SuiteEntry> parse_suite_file(const char* text, const char* file_name) {
  const Json file = tree_to_json(scenario::parse_tree(text, file_name));
  const Json& macros = file.at("macros");
  std::vector<SuiteEntry> entries;
  for (const auto& [name, value] : file.at("runs").items()) {
    const Json run = value.is_string() ? Json::object({{"events", value}}) : value;
    const Json& cluster = run.contains("cluster") ? run.at("cluster") : file.at("default-cluster");
    const Json cases = run.value("cases", Json::object({{"", ""}}));  // by default, one empty case
    for (const auto& [case_name, case_text] : cases.items()) {
      std::string events = run.at("events");
      replace_all(events, "<case>", case_text.get<std::string>());
      entries.push_back({.name = case_name.empty() ? name : name + "/" + case_name,
                         .cluster = expand_macros(cluster.get<std::string>(), macros),
                         .events = expand_macros(events, macros),
                         .needs_valkey_9 = run.value("needs-valkey-9", false)});
    }
  }
  return entries;
}

}  // namespace

std::vector<SuiteEntry> list_directed_runs() {
  return parse_suite_file(read_directed_runs(), "directed.runs");
}

std::vector<Transcript> list_timed_runs(const protocol::Dialect& dialect) {
  std::vector<SuiteEntry> entries = parse_suite_file(read_timed_runs(), "timed.runs");
  if (!dialect.descends_from(protocol::Release::valkey_9))
    std::erase_if(entries, [](const SuiteEntry& each) { return each.needs_valkey_9; });
  return map_to_vector(entries, make_timed_transcript);
}

}  // namespace slotlab::compare
