// The generator avoids cases whose outcome on real servers varies between runs:
// - More than one node down or paused, or ownership changes while a node is. Which of two new
//   owners a returning master replicates depends on which contacts it first.
// - Commands between an ownership change and the gossip that reverts it. The script waits for
//   convergence after every command that can change an owner or an epoch.
// - Two replicas of one master, since either may win an election.
// - CLUSTER FORGET, whose ban expires after 60 s on a real server.
// - Three masters with the same config epoch, whose collisions resolve in an arbitrary order.
#include "models/analysis/conformance/random_script.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "sim/random/random.h"

namespace slotlab::conformance {
namespace {

constexpr std::array<int, 5> kSlots = {100, 101, 6000, 6001, 12000};  // owners: A, A, B, B, C

struct ScriptNode {
  std::string name;
  bool replica = false;
  std::string master;
};

class ScriptGenerator {
 public:
  explicit ScriptGenerator(const ScriptOptions& options)
      : options_(options), random_(sim::Random(options.seed).stream("differential")) {}

  Json generate() {
    generate_nodes();
    add({{"wait", "converged"}});
    for (std::size_t i = 0; i < options_.steps; ++i) generate_step();
    if (unavailable_) add_recovery();
    add_convergence_wait();
    return make_transcript();
  }

 private:
  using Args = std::vector<std::string>;

  void generate_nodes() {
    constexpr std::array<std::array<int, 3>, 6> kEpochs = {
        {{1, 2, 3}, {3, 1, 2}, {2, 3, 1}, {1, 1, 2}, {5, 2, 2}, {0, 1, 4}}};
    const auto& epochs = kEpochs[random_.below(kEpochs.size())];
    const std::array<std::string, 3> names = {"A", "B", "C"};
    const std::array<std::string, 3> slots = {"0-5460", "5461-10922", "10923-16383"};
    for (std::size_t i = 0; i < 3; ++i) {
      nodes_.push_back({.name = names[i], .master = {}});
      node_lines_.push_back({{"name", names[i]},
                             {"id", std::string(40, static_cast<char>('a' + i))},
                             {"role", "master"},
                             {"slots", slots[i]},
                             {"epoch", epochs[i]}});
    }
    for (std::size_t i = 0; i < 2; ++i) {
      if (random_.bernoulli(1, 3)) continue;
      const std::string name = names[i] + "1";
      nodes_.push_back({.name = name, .replica = true, .master = names[i]});
      node_lines_.push_back({{"name", name},
                             {"id", std::string(38, static_cast<char>('a' + i)) + "f1"},
                             {"role", "replica"},
                             {"of", names[i]}});
    }
  }

  void generate_step() {
    if (unavailable_ && random_.bernoulli(1, 3)) return add_recovery();
    const std::uint64_t roll = random_.below(100);
    if (roll < 30) return add_setslot_state();
    if (roll < 50) return unavailable_ ? add_query() : add_setslot_node();
    if (roll < 62) return unavailable_ ? add_query() : add_slots_command();
    if (roll < 72) return add_epoch_command();
    if (roll < 80) return unavailable_ ? add_query() : add_failover();
    if (roll < 88) return add_query();
    return unavailable_ ? add_recovery() : add_fault();
  }

  // IMPORTING, MIGRATING and STABLE do not change ownership, so no wait is needed afterwards.
  void add_setslot_state() {
    const std::uint64_t kind = random_.below(5);
    Args args = {"CLUSTER", "SETSLOT", random_slot()};
    if (kind == 0) {
      args.push_back("STABLE");
    } else {
      args.insert(args.end(), {kind < 3 ? "IMPORTING" : "MIGRATING", random_node_id()});
    }
    add_command(random_available_node(), args);
  }

  void add_setslot_node() {
    add_command(random_available_node(),
                {"CLUSTER", "SETSLOT", random_slot(), "NODE", random_node_id()});
    add_convergence_wait();
  }

  void add_slots_command() {
    static const std::array<const char*, 4> kSubcommands = {"ADDSLOTS", "DELSLOTS", "ADDSLOTSRANGE",
                                                            "DELSLOTSRANGE"};
    const std::uint64_t kind = random_.below(kSubcommands.size());
    const std::string first = random_slot();
    Args args = {"CLUSTER", kSubcommands[kind], first};
    if (kind >= 2 || random_.bernoulli(1, 4))
      args.push_back(random_.bernoulli(1, 2) ? first : random_slot());
    add_command(random_available_node(), args);
    add_convergence_wait();
  }

  void add_epoch_command() {
    if (random_.bernoulli(2, 3)) {
      add_command(random_available_node(), {"CLUSTER", "BUMPEPOCH"});
    } else {
      add_command(random_available_node(),
                  {"CLUSTER", "SET-CONFIG-EPOCH", std::to_string(random_.below(9))});
    }
    add_convergence_wait();
  }

  void add_failover() {
    static const std::array<const char*, 3> kModes = {"", "FORCE", "TAKEOVER"};
    Args args = {"CLUSTER", "FAILOVER"};
    const std::uint64_t kind = random_.below(kModes.size());
    if (kind > 0) args.push_back(kModes[kind]);
    std::vector<std::string> replicas;
    for (const ScriptNode& node : nodes_) {
      if (node.master != "") replicas.push_back(node.name);
    }
    const bool at_replica = !replicas.empty() && random_.bernoulli(4, 5);
    add_command(at_replica ? replicas[random_.below(replicas.size())] : random_available_node(),
                args);
    add_convergence_wait();
  }

  void add_query() {
    switch (random_.below(6)) {
      case 0:
        return add_command(random_available_node(), {"CLUSTER", "COUNTKEYSINSLOT", random_slot()});
      case 1:
        return add_command(random_available_node(), {"CLUSTER", "KEYSLOT", random_slot()});
      case 2:
        return add_command(random_available_node(), {"CLUSTER", "MYID"});
      case 3:
        return add_command(random_available_node(), {"CLUSTER", "SAVECONFIG"});
      case 4:
        return add_command(random_available_node(), {"CLUSTER", "SETSLOT", random_slot(), "NODE"});
      default:
        return add_command(random_available_node(), {"CLUSTER", "REPLICAS", random_node_id()},
                           "type");
    }
  }

  void add_fault() {
    unavailable_ = nodes_[random_.below(nodes_.size())].name;
    paused_ = random_.bernoulli(1, 3);
    add({{paused_ ? "pause" : "kill", *unavailable_}});
    add_convergence_wait();
  }

  void add_recovery() {
    add({{paused_ ? "resume" : "restart", *unavailable_}});
    unavailable_.reset();
    add_convergence_wait();
  }

  void add_convergence_wait() {
    if (steps_.back().contains("wait")) return;
    add({{"wait", "converged"}});
  }

  void add_command(const std::string& node, const Args& args, const char* record = nullptr) {
    Json step = {{"at", node}, {"cmd", args}};
    if (record != nullptr) step["record"] = record;
    step["reply"] = {{"type", "nil"}};
    add(std::move(step));
  }

  void add(Json step) { steps_.push_back(std::move(step)); }

  std::string random_slot() { return std::to_string(kSlots[random_.below(kSlots.size())]); }
  std::string random_node_id() { return "@" + nodes_[random_.below(nodes_.size())].name; }
  std::string random_available_node() {
    std::string name;
    do {
      name = nodes_[random_.below(nodes_.size())].name;
    } while (name == unavailable_);
    return name;
  }

  Json make_transcript() const {
    Json script;
    script["name"] = fmt::format("random-{}", options_.seed);
    script["about"] = fmt::format("{} random steps from seed {}", options_.steps, options_.seed);
    script["rule"] = "random";
    script["server"] = "";
    // Longer than in recorded transcripts, to tolerate a machine that stalls for a second.
    script["config"] = {{"cluster-node-timeout", "2500"}};
    script["watch"] = Json::array();
    for (const int slot : kSlots) script["watch"].push_back(slot);
    script["nodes"] = node_lines_;
    script["steps"] = steps_;
    for (const ScriptNode& node : nodes_) script["final"][node.name] = {{"down", true}};
    return script;
  }

  ScriptOptions options_;
  sim::Random random_;
  std::vector<ScriptNode> nodes_;
  std::vector<Json> node_lines_;
  std::vector<Json> steps_;
  std::optional<std::string> unavailable_;  // the node that is down or paused
  bool paused_ = false;
};

std::string format_list_lines(const Json& items) {
  std::string text;
  for (const auto& item : items) {
    text += fmt::format("{}    {}", text.empty() ? "" : ",\n", format_json_line(item));
  }
  return text;
}

std::string format_view_lines(const Json& views, const std::string& indent) {
  std::string text;
  for (const auto& [name, view] : views.items()) {
    text += fmt::format("{}{}{}: {}", text.empty() ? "" : ",\n", indent, Json(name).dump(),
                        format_json_line(view));
  }
  return text;
}

}  // namespace

Json generate_script(const ScriptOptions& options) { return ScriptGenerator(options).generate(); }

std::string format_script(const Json& script) {
  std::string text;
  for (const auto& [key, value] : script.items()) {
    text += text.empty() ? "{\n" : ",\n";
    if (key == "nodes" || key == "steps") {
      text += fmt::format("  \"{}\": [\n{}\n  ]", key, format_list_lines(value));
    } else if (key == "final") {
      text += fmt::format("  \"final\": {{\n{}\n  }}", format_view_lines(value, "    "));
    } else {
      text += fmt::format("  {}: {}", Json(key).dump(), format_json_line(value));
    }
  }
  return text + "\n}\n";
}

}  // namespace slotlab::conformance
