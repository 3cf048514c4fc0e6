// Reads directed.runs and timed.runs in scenarios/suite, and the user's own runs.
#include "tools/servers/compare/suite_tables.h"

#include <fmt/ranges.h>

#include <functional>
#include <ranges>

#include "models/scenario/load.h"
#include "models/scenario/reader.h"
#include "models/scenario/requests.h"
#include "models/scenario/script.h"
#include "models/scenario/server_options.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/steps/directed_run.h"
#include "tools/servers/replay/bus_packet.h"

namespace slotlab::compare {
namespace {

using Words = std::vector<std::string>;

// Checks what the grammar cannot know. ERRORS: throws InputError without a location.
void check_timed_step(const scenario::Step& step, const std::vector<RecordedStep>& earlier) {
  if (const auto* packet = std::get_if<scenario::PacketAction>(&step.action)) {
    std::string sample = replay::make_probe_packet();
    for (const auto& [field, value] : packet->fields) {
      try {
        replay::set_packet_field(sample, field, 0);
      } catch (const std::out_of_range&) {
        throw InputError("expected a field of a packet, found " + quote_input(field));
      }
    }
  }
  const auto* reply = std::get_if<scenario::ReplyAction>(&step.action);
  const auto has_reply = [&](const RecordedStep& each) {
    const auto* send = each.get_if<scenario::SendAction>();
    return send != nullptr && send->reply_name == reply->name;
  };
  if (reply != nullptr && std::ranges::none_of(earlier, has_reply))
    throw InputError("no earlier command has this connection, as in 'A/&1> GET k'");
}

// ERRORS: throws InputError, whose location is not that in the file of the run.
scenario::Scenario load_timed_cluster(const std::string& yaml) {
  const Words known = {"cluster", "servers", "views", "current-epoch"};
  for (const scenario::Key& key : scenario::parse_tree(yaml, "cluster").keys) {
    if (!contains(known, key.text))
      throw InputError(scenario::format_unknown("key", key.text, known));
  }
  scenario::Scenario cluster = steps::load_run_cluster(yaml);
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
  const scenario::StepScope scope =
      scenario::make_step_scope(scenario::kInTimedRun, transcript.cluster.node_names());
  for (const std::string& text : scenario::split_steps(entry.events)) {
    try {
      const scenario::Step step = scenario::parse_step(text, scope);
      check_timed_step(step, transcript.steps);
      transcript.steps.push_back({step});
    } catch (const InputError& error) {
      throw InputError(file, entry.events_at, "in " + quote_input(text) + ": " + error.message());
    }
  }
  return transcript;
}

// Adds a last look at each reply that the run has not waited for, so that none is left uncompared.
Transcript read_all_replies(Transcript transcript) {
  Words names;
  for (const RecordedStep& step : transcript.steps) {
    const auto* send = step.get_if<scenario::SendAction>();
    if (send && !send->reply_name.empty() && !step.step.is_optional)
      append_if_absent(names, send->reply_name);
  }
  for (const std::string& name : names) transcript.steps.push_back({{scenario::ReplyAction{name}}});
  return transcript;
}

// The builds are compared in the result of each step, and in the state in which they then settle.
Transcript make_script_transcript(const scenario::Scenario& scenario, const std::string& path) {
  Words others;
  if (!scenario.operators.empty()) others.emplace_back("'operators'");
  if (!scenario.clients.sessions.empty()) others.emplace_back("'clients'");
  if (!scenario.faults.empty()) others.emplace_back("'faults'");
  if (!scenario::list_binary_names(scenario).empty()) others.emplace_back("named binaries");
  if (!others.empty()) {
    throw InputError(path, {},
                     fmt::format("a comparison runs only the 'script', and would ignore the {}",
                                 fmt::join(others, " and the ")));
  }
  Transcript transcript;
  transcript.file = path;
  transcript.name = "script";
  transcript.cluster = scenario;
  for (const scenario::Step& step : scenario::script_steps(scenario)) {
    transcript.steps.push_back({step});
    const auto* send = std::get_if<scenario::SendAction>(&step.action);
    if (const auto* migrate = std::get_if<scenario::MigrateAction>(&step.action))
      append_if_absent(transcript.watched_slots, migrate->slots.first);
    for (const protocol::SlotRange& slots : send ? send->command.slots : protocol::SlotRanges())
      append_if_absent(transcript.watched_slots, slots.first);
    for (const oper::CommandArg& arg :
         send ? send->command.args : std::vector<oper::CommandArg>()) {
      if (arg.kind == oper::CommandArg::Kind::key)
        append_if_absent(transcript.inspected_keys, arg.text);
    }
  }
  for (const scenario::NodeSpec& node : scenario.nodes) {
    append_range(transcript.inspected_keys, node.key_names());
    for (const scenario::KeysInSlot& keys : node.keys)
      append_if_absent(transcript.watched_slots, keys.slot.value);
  }
  const auto scope = scenario::make_step_scope(scenario::kInTimedRun, scenario.node_names());
  for (const scenario::Step& step : scenario::parse_steps("settle; inspect", scope))
    transcript.steps.push_back({step});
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

// Returns no runs if the file is of another kind.
std::vector<Transcript> parse_own_runs(const std::string& path, const std::string& text) {
  if (!contains(scenario::parse_tree(text, path).keys, "runs", &scenario::Key::text)) return {};
  const SuiteFile file =
      parse_suite_file(text, path, parse_suite_file(read_timed_runs(), "timed.runs").definitions);
  return map_to_vector(file.entries, [&](const SuiteEntry& each) {
    return read_all_replies(make_timed_transcript(each, path));
  });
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
  std::vector<Transcript> runs = parse_text(text, path, std::bind_front(parse_own_runs, path));
  if (!runs.empty()) return {.timed = std::move(runs)};
  const scenario::Scenario scenario = scenario::load_for_serving(text, path);
  if (scenario.script) return {.timed = {make_script_transcript(scenario, path)}};
  if (const Words ignored = scenario::list_unmodelled(scenario); !ignored.empty()) {
    throw InputError(path, {},
                     fmt::format("runs of the model would ignore the scenario's {}; use a 'script' "
                                 "instead of its operators",
                                 fmt::join(ignored, ", ")));
  }
  return {.scenario = scenario};
}

}  // namespace slotlab::compare
