// `slotlab route`: shows which node serves each key and how the other nodes reply. The commands are
// sent to model nodes that are initialized from the real cluster's state.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "models/repair/health.h"
#include "models/repair/plan.h"
#include "cli/commands/cluster_source.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/printable.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/system/world.h"

namespace slotlab::cli {
namespace {

struct RouteOptions {
  std::vector<std::string> keys;
  ClusterSource source;
  bool together = false;
  std::string by;  // "slot" or "node"; empty for no grouping
  bool json = false;
};

struct Cluster {
  scenario::Scenario scenario;
  std::string dialect;
  std::map<std::string, std::string> addresses;  // by node name; empty for a scenario file
  std::vector<std::string> refusing = {};  // addresses of nodes that report cluster_state:fail
  std::vector<std::string> unknown = {};   // reasons why real nodes may not reply as the model does
  const std::string& shown(const std::string& node) const {
    const auto known = addresses.find(node);
    return known == addresses.end() ? node : known->second;
  }
};

// The keys of one GET or MGET, and their distinct slots.
struct Question {
  std::vector<std::string> keys;
  std::vector<protocol::SlotRange> slots;
  std::string text() const { return printable(fmt::format("{}", fmt::join(keys, " "))); }
};

// Which keys of a query every node is assumed to store. The topology does not show this.
enum class Held : std::uint8_t { none, first, all };

struct Answer {
  std::string node;
  std::string none, first, all;  // the error for each value of KeysPresent; empty if served
  bool serves() const { return none.empty() || all.empty(); }
  bool is_one() const { return none == first && first == all; }
};

bool is_scenario(const std::string& file) {
  return file.ends_with(".yaml") || file.ends_with(".yml");
}

// Whether redirections lead to every key: one agreed owner, and a migration open at both ends.
bool redirects_end(Fate fate) {
  if (fate.claims.size() != 1) return false;
  const auto open = fate.migrating.find(*fate.claims.begin());
  if (open != fate.migrating.end() && fate.importing.erase(open->second) > 0) {
    fate.migrating.erase(open);
  }
  return fate.is_well();
}

Cluster cluster_of(const ClusterSource& source, const std::vector<Question>& questions) {
  require_source(source);
  if (!source.files.empty() && is_scenario(source.files.front())) {
    if (source.files.size() > 1) throw InputError("--nodes: a scenario must be the only file");
    Cluster cluster;
    cluster.scenario = scenario::load_file(source.files.front());
    cluster.dialect = source.dialect.value_or(cluster.scenario.dialects.front().value);
    return cluster;
  }
  const Evidence evidence = collect_evidence(source, ProbeScope::topology);
  if (evidence.texts.empty()) throw InputError("--nodes: the input has no CLUSTER NODES output");
  const Health health = check_health(evidence);
  scenario::ImportChoices choices{.dialect = evidence.dialect};
  for (const Question& question : questions) {
    choices.slots.insert(choices.slots.end(), question.slots.begin(), question.slots.end());
  }
  const scenario::Imported imported = scenario::import_dumps(evidence.texts, choices);
  Cluster cluster{.scenario = imported.scenario,
                  .dialect = evidence.dialect,
                  .addresses = imported.addresses,
                  .refusing = health.refusing,
                  .unknown = health.doubts};
  std::vector<std::string>& unknown = cluster.unknown;
  unknown.insert(unknown.end(), health.unknown.begin(), health.unknown.end());
  for (const NodeProblem& problem : health.problems) unknown.push_back(problem.description);
  for (const std::string& node : health.refusing) {
    unknown.push_back("the cluster is down according to " + node);
  }
  // The model omits unassigned slots, and only a live node reports their effect.
  if (!health.covered && !evidence.live) {
    unknown.emplace_back("some slots are unassigned, which by default takes the cluster down");
  }
  for (const auto& [fate, slots] : fates_of(imported, {})) {
    for (const protocol::SlotRange& range : choices.slots) {
      if (redirects_end(fate) || !std::ranges::binary_search(slots.slots, range.first)) continue;
      unknown.push_back(
          fmt::format("slot {}: {}", range.first, with_addresses(imported, describe(fate))));
    }
  }
  return cluster;
}

// Returns an operator that sends every query to every node and continues after errors.
scenario::OperatorSpec asker(const Cluster& cluster, const std::vector<Question>& questions) {
  scenario::OperatorSpec op;
  op.name.value = "client";
  for (const Question& question : questions) {
    for (const scenario::NodeSpec& node : cluster.scenario.nodes) {
      scenario::StepSpec step;
      step.label.value = fmt::format("{}", op.steps.size() + 1);
      step.to = node.name;
      step.send.emplace();
      step.send->typed.value = "MGET " + question.text();
      step.send->slots = question.slots;
      step.send->words.push_back({.text = question.keys.size() > 1 ? "MGET" : "GET"});
      for (const std::string& key : question.keys) step.send->words.push_back({.text = key});
      step.reaction = {.on_error = oper::OnError::carry_on, .on_no_answer = oper::OnNoAnswer::skip};
      op.steps.push_back(std::move(step));
    }
  }
  return op;
}

// Returns an error reply with the node's display name ("MOVED 7 10.0.0.1:7001"), or an empty string
// if the reply is not an error.
std::string told(const Cluster& cluster, const protocol::Directory& directory, std::string reply) {
  if (!reply.starts_with('-')) return {};
  reply.erase(0, 1);
  for (const protocol::Identity& node : directory.identities) {
    const std::string address = fmt::format("{}:{}", node.ip, node.port);
    const std::size_t at = reply.find(address);
    if (at == std::string::npos || at + address.size() != reply.size()) continue;
    return reply.replace(at, address.size(), cluster.shown(node.name));
  }
  return reply;
}

// Returns the replies ordered by query, then by node.
std::vector<std::string> replies(const Cluster& cluster, const std::vector<Question>& questions,
                                 Held held) {
  scenario::Scenario with = cluster.scenario;
  with.clients = {};
  with.faults.clear();
  with.checks.clear();
  with.expects.clear();
  with.operators = {asker(cluster, questions)};
  for (scenario::NodeSpec& node : with.nodes) {
    node.keys.clear();
    for (const Question& question : questions) {
      const std::size_t keys = held == Held::none  ? 0
                               : held == Held::all ? question.keys.size()
                                                   : 1;
      for (std::size_t i = 0; i < keys; ++i) {
        const protocol::Slot slot = protocol::key_slot(question.keys[i]);
        node.keys.push_back({.slot = {slot, {}}, .names = {{question.keys[i], {}}}});
      }
    }
  }
  const scenario::Built built = scenario::build(with, {.dialect = cluster.dialect});
  const sim::ActorId asks = built.cast->operators.front();
  sim::World world(built.system);
  std::vector<std::string> out;
  while (out.size() < with.operators.front().steps.size()) {
    const std::vector<sim::Action> possible = world.possible();
    const auto next = std::ranges::find_if(possible, [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.a() == index(asks);
    });
    const sim::World::Event event = world.take(*next);
    out.push_back(event.replies.empty()
                      ? "no reply"
                      : told(cluster, built.cast->directory, event.replies.front().second));
  }
  return out;
}

std::vector<std::vector<Answer>> ask(const Cluster& cluster,
                                     const std::vector<Question>& questions) {
  const std::vector<std::string> none = replies(cluster, questions, Held::none);
  const std::vector<std::string> first = replies(cluster, questions, Held::first);
  const std::vector<std::string> all = replies(cluster, questions, Held::all);
  std::vector<std::vector<Answer>> answers(questions.size());
  const std::size_t nodes = cluster.scenario.nodes.size();
  for (std::size_t i = 0; i < none.size(); ++i) {
    const std::string& node = cluster.scenario.nodes[i % nodes].name.value;
    Answer answer{cluster.shown(node), none[i], first[i], all[i]};
    if (std::ranges::count(cluster.refusing, answer.node) > 0) {
      answer.none = answer.first = answer.all = "CLUSTERDOWN The cluster is down";
    }
    answers[i / nodes].push_back(std::move(answer));
  }
  return answers;
}

std::string answer_text(const Answer& answer) {
  const auto words = [](const std::string& reply) { return reply.empty() ? "served" : reply; };
  if (answer.is_one()) return words(answer.all);
  if (answer.first == answer.all) {
    return fmt::format("{} if it has the key, else {}", words(answer.all), words(answer.none));
  }
  return fmt::format("{} if it has all keys; {} if some; {} if none", words(answer.all),
                     words(answer.first), words(answer.none));
}

std::string served_by(const std::vector<Answer>& answers) {
  std::vector<std::string> nodes;
  for (const Answer& answer : answers) {
    if (answer.serves()) nodes.push_back(answer.node);
  }
  return nodes.empty() ? "no node" : fmt::format("{}", fmt::join(nodes, " or "));
}

// Groups the keys by slot or by node, in command-line order.
std::string groups_text(const RouteOptions& options, const std::vector<Question>& questions,
                        const std::vector<std::vector<Answer>>& answers) {
  std::vector<std::pair<std::string, std::string>> groups;
  for (std::size_t i = 0; i < questions.size(); ++i) {
    std::string head = served_by(answers[i]);
    if (options.by == "slot") head += fmt::format("  slot {}", questions[i].slots.front().first);
    const auto at = std::ranges::find(groups, head, &std::pair<std::string, std::string>::first);
    if (at == groups.end()) {
      groups.emplace_back(head, questions[i].text());
    } else {
      at->second += " " + questions[i].text();
    }
  }
  std::string text;
  for (const auto& [head, keys] : groups) text += fmt::format("{}  {}\n", head, keys);
  return text;
}

std::string routes_text(const std::vector<Question>& questions,
                        const std::vector<std::vector<Answer>>& answers) {
  std::string text;
  for (std::size_t i = 0; i < questions.size(); ++i) {
    std::vector<std::string> slots;
    for (const auto& slot : questions[i].slots) slots.push_back(std::to_string(slot.first));
    const std::string by = served_by(answers[i]);
    text += fmt::format("{}  slot{} {}  {}\n", questions[i].text(), slots.size() > 1 ? "s" : "",
                        fmt::join(slots, " and "), by);
    const bool plain = std::ranges::all_of(answers[i], [&](const Answer& answer) {
      return answer.is_one() && (answer.serves() || answer.all.ends_with(" " + by));
    });
    for (const Answer& answer : answers[i]) {
      if (!plain) text += fmt::format("  {}  {}\n", answer.node, answer_text(answer));
    }
  }
  return text;
}

Json routes_json(const std::vector<Question>& questions,
                 const std::vector<std::vector<Answer>>& answers) {
  Json json = {{"format", "slotlab-route/2"}, {"routes", Json::array()}};
  for (std::size_t i = 0; i < questions.size(); ++i) {
    Json route = {
        {"keys", questions[i].keys}, {"slots", Json::array()}, {"replies", Json::array()}};
    for (const auto& slot : questions[i].slots) route["slots"].push_back(slot.first);
    for (const Answer& answer : answers[i]) {
      route["replies"].push_back({{"node", answer.node},
                                  {"serves", answer.serves()},
                                  {"has_all", answer.all},
                                  {"has_some", answer.first},
                                  {"has_none", answer.none}});
    }
    json["routes"].push_back(std::move(route));
  }
  return json;
}

ExitStatus route(const RouteOptions& options) try {
  std::vector<Question> questions;
  for (const std::string& key : options.keys) {
    if (questions.empty() || !options.together) questions.emplace_back();
    const protocol::Slot slot = protocol::key_slot(key);
    questions.back().keys.push_back(key);
    std::vector<protocol::SlotRange>& slots = questions.back().slots;
    const protocol::SlotRange range{slot, slot};
    if (std::ranges::find(slots, range) == slots.end()) slots.push_back(range);
  }
  const Cluster cluster = cluster_of(options.source, questions);
  const std::vector<std::vector<Answer>> answers = ask(cluster, questions);
  if (options.json) {
    Json json = routes_json(questions, answers);
    json["unknown"] = cluster.unknown;
    write_out(json_text(json));
  } else {
    write_out(options.by.empty() ? routes_text(questions, answers)
                                 : groups_text(options, questions, answers));
    for (const std::string& reason : cluster.unknown) write_out("Unconfirmed: " + reason + "\n");
  }
  const bool served = std::ranges::all_of(answers, [](const std::vector<Answer>& each) {
    return std::ranges::any_of(each, &Answer::serves);
  });
  if (!served) return ExitStatus::violated;
  return cluster.unknown.empty() ? ExitStatus::as_expected : ExitStatus::inconclusive;
} catch (const InputError& error) {
  throw InputError(printable(error.what()));
}

void declare(CLI::App& verb, RouteOptions& options) {
  verb.add_option("KEY", options.keys, "Key names")->required();
  add_source(verb, options.source, "--nodes",
             "Files with CLUSTER NODES output (- for standard input), or one scenario file");
  auto* together = verb.add_flag("--multi-key", options.together, "Route all keys as one multi-key command");
  verb.add_option("--by", options.by, "Group the keys by slot or by node")
      ->check(CLI::IsMember({"slot", "node"}))
      ->excludes(together);
  add_json(verb, options.json);
}

}  // namespace

void add_route(Program& program) {
  program.add({.name = "route",
               .group = kAsk,
               .question = "Show which node serves a key and how the other nodes reply",
               .examples = "  slotlab route user:1 user:2 --from 10.0.0.1:6379\n"
                           "  slotlab route user:1 user:2 --nodes nodes.txt --by node"},
              declare, route);
}

}  // namespace slotlab::cli
