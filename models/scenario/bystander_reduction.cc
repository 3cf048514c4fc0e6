// Finds the involved nodes, groups the bystanders into equivalence classes and prunes each class.
#include "models/scenario/bystander_reduction.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <set>

#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Epoch;

constexpr std::size_t kTriesMax = 200'000;  // candidate class sizes to try

bool asks_only(const CommandSpec& command) {
  static const std::set<std::string> kQuestions = {
      "NODES",           "SLOTS",         "SHARDS",  "INFO",     "MYID",   "MYSHARDID",
      "COUNTKEYSINSLOT", "GETKEYSINSLOT", "KEYSLOT", "REPLICAS", "SLAVES", "LINKS"};
  const auto& words = command.words;
  if (words.size() == 1) return same_word(words[0].text, "PING");
  return words.size() > 1 && same_word(words[0].text, "CLUSTER") &&
         kQuestions.contains(upper(words[1].text));
}

// Receiving CLUSTER SETSLOT ... NODE does not make a node involved.
bool tells_of_owner(const CommandSpec& command) {
  const auto& words = command.words;
  return words.size() >= 5 && same_word(words[1].text, "SETSLOT") &&
         same_word(words[3].text, "NODE");
}

// Bystanders with equal signatures are equivalent.
struct Kind {
  ViewSpec view;
  struct Told {
    // The operator's index, and the number of its earlier steps that go to involved nodes.
    std::size_t op = 0, after = 0;
    StepSpec step;
    bool operator==(const Told&) const = default;
  };
  std::vector<Told> told;
  std::set<std::string> silent;
  std::vector<bool> asked;  // by session
  bool operator==(const Kind&) const = default;
};

class Focusing {
 public:
  Focusing(const Scenario& all, const Plan& plan) : all_(all), plan_(plan) {
    Epoch number = 0;
    for (const NodeSpec& node : all.nodes) {
      if (!node.replica_of) epochs_[node.name.value] = node.epoch ? node.epoch->value : ++number;
    }
    greatest_ = all.current_epoch ? all.current_epoch->value : 0;
    for (const auto& [name, epoch] : epochs_) greatest_ = std::max(greatest_, epoch);
  }

  std::optional<Focus> run() {
    if (chooses_slots()) return std::nullopt;
    involve_by_cluster();
    for (const ViewSpec& view : all_.views) involve_by_view(view);
    for (const OperatorSpec& op : all_.operators) involve_by_operator(op);
    for (const SessionSpec& session : all_.clients.sessions) {
      for (const auto& [slot, node] : session.map) involve(node);
      involve(session.reads_from);
    }
    for (const FaultSpec& fault : all_.faults) {
      for (const auto& actor : fault.actors) involve(actor.value);
    }
    sort_bystanders();
    if (!choose()) return std::nullopt;
    if (left_out_.empty()) return std::nullopt;
    return Focus{.scenario = without(), .left_out = in_order(left_out_), .told = told()};
  }

 private:
  // A tool that selects slots takes all masters into account.
  bool chooses_slots() const {
    return std::ranges::any_of(all_.operators,
                               [](const auto& op) { return op.tool && op.tool->chooses(); });
  }

  bool checks(std::initializer_list<const char*> names) const {
    return std::ranges::any_of(all_.checks, [&](const CheckSpec& check) {
      return std::ranges::any_of(names, [&](const char* name) {
        return check.property.value == name || check.then == name;
      });
    });
  }

  // Whether majorities can affect the result.
  bool votes() const {
    return all_.servers.failure_detection || sends(all_, {"CLUSTER", "FAILOVER"}) ||
           checks({"failover-possible", "failover-impossible"});
  }

  static bool befalls_any_node(const FaultSpec& fault) {
    return fault.any && !terms_of(fault.kind).of_operators();
  }

  const std::string& master_of(const NodeSpec& node) const {
    return node.replica_of ? node.replica_of->value : node.name.value;
  }

  // Records the shard of node `name` as involved.
  void involve(const std::string& name) {
    const NodeSpec* node = all_.node(name);
    if (node == nullptr) return;  // empty, or not a node
    involved_.insert(master_of(*node));
  }

  void involve_by_cluster() {
    std::map<Epoch, std::string> seen;
    for (const NodeSpec& node : all_.nodes) {
      const bool is_master = !node.replica_of;
      // A replica has its own view and sends its own UPDATEs, so its shard is never pruned.
      if (!is_master || !node.keys.empty() || !node.slots.empty() || !node.home) {
        involve(node.name.value);
      }
      if (!is_master) continue;
      const auto [at, first] = seen.emplace(epochs_[node.name.value], node.name.value);
      if (first) continue;
      involve(node.name.value);
      involve(at->second);
    }
  }

  void involve_by_view(const ViewSpec& view) {
    for (const auto& [name, epoch] : view.epochs) involve(name);
    for (const auto& each : view.owners) involve(each.node);
    for (const auto* marks : {&view.migrating, &view.importing}) {
      for (const auto& each : *marks) involve(each.node);
      if (!marks->empty()) involve(view.node.value);
    }
    for (const auto& [name, of] : view.replicas) {
      involve(name);
      involve(of);
    }
    for (const auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      for (const std::string& name : *names) involve(name);
    }
    // A node with a stale current epoch may bump its config epoch to one that is already in use.
    for (const auto& [name, epoch] : epochs_) {
      if (view.current_epoch && epoch > *view.current_epoch) involve(name);
    }
  }

  // Returns a node's initial view without the fields that are specific to that node.
  ViewSpec beliefs_of(const std::string& name) const {
    const auto at = std::ranges::find_if(
        all_.views, [&](const ViewSpec& view) { return view.node.value == name; });
    ViewSpec beliefs = at == all_.views.end() ? ViewSpec{} : *at;
    beliefs.node = {};
    beliefs.migrating.clear();
    beliefs.importing.clear();
    return beliefs;
  }

  void involve_by_operator(const OperatorSpec& op) {
    for (const StepSpec& step : op.steps) {
      if (step.move) {
        involve(step.to.value);
        involve(step.move->to.value);
      }
      if (step.send) involve_by_command(step);
      if (step.until) involve(step.to.value);
      if (!step.only_if) continue;
      involve(step.to.value);
      for (const StepSpec& other : op.steps) {
        if (other.label == step.only_if->step) involve(other.to.value);
      }
    }
    if (!op.tool) return;
    involve(op.tool->from.value);
    involve(op.tool->to.value);
    involve(all_.nodes.front().name.value);  // fix prefers the first node on equal key counts
  }

  void involve_by_command(const StepSpec& step) {
    const CommandSpec& command = *step.send;
    if (!asks_only(command) && !tells_of_owner(command)) involve(step.to.value);
    for (const CommandWord& word : command.words) {
      if (word.kind != CommandWord::Kind::plain) involve(word.text);
      const protocol::NodeId id = plan_.directory.by_id(word.text);
      if (id != protocol::kNoNode) involve(plan_.directory[id].name);
      const auto epoch = read_digits<Epoch>(word.text);  // CLUSTER SET-CONFIG-EPOCH
      for (const auto& [name, own] : epochs_) {
        if (epoch == own && same_word(command.words[1].text, "SET-CONFIG-EPOCH")) involve(name);
      }
    }
  }

  Kind kind_of(const std::string& name) const {
    Kind kind;
    kind.view = beliefs_of(name);
    for (std::size_t i = 0; i < all_.operators.size(); ++i) {
      std::size_t before = 0;
      for (StepSpec step : all_.operators[i].steps) {
        if (step.to.value == name) {
          step.label = step.to = {};
          kind.told.push_back({.op = i, .after = before, .step = std::move(step)});
        } else if (involved_.contains(master_of(*all_.node(step.to.value)))) {
          ++before;
        }
      }
    }
    // Bystanders learn nothing from each other, so suppression between two of them is irrelevant.
    for (const SilenceSpec& silence : all_.network.silent) {
      const std::string to = silence.to ? silence.to->value : "all nodes";
      const auto matters = [&](const std::string& other) {
        const NodeSpec* node = all_.node(other);
        return node == nullptr || involved_.contains(master_of(*node));
      };
      if (silence.from.value == name && matters(to)) kind.silent.insert("to " + to);
      if (to == name && matters(silence.from.value)) {
        kind.silent.insert("from " + silence.from.value);
      }
    }
    for (const SessionSpec& session : all_.clients.sessions) {
      kind.asked.push_back(std::ranges::find(session.asks, name) != session.asks.end());
    }
    return kind;
  }

  // Each class lists its members in descending order of config epoch.
  void sort_bystanders() {
    std::vector<std::pair<Epoch, std::string>> rest;
    for (const auto& [name, epoch] : epochs_) {
      if (!involved_.contains(name)) rest.emplace_back(epoch, name);
    }
    std::sort(rest.rbegin(), rest.rend());
    for (const auto& [epoch, name] : rest) {
      Kind kind = kind_of(name);
      const auto at = std::ranges::find(kinds_, kind, &std::pair<Kind, Names>::first);
      if (at != kinds_.end()) {
        at->second.push_back(name);
      } else {
        kinds_.push_back({std::move(kind), {name}});
      }
    }
  }

  // Decides how many members of each class to keep. Returns false if no sound choice is known.
  bool choose() {
    std::vector<std::size_t> sizes;
    for (const auto& [kind, names] : kinds_) sizes.push_back(names.size());
    if (votes()) {
      // A fault on an arbitrary node can split the votes of a class.
      if (std::ranges::any_of(all_.faults, befalls_any_node)) return false;
      const auto least = same_majorities(involved_.size(), sizes);
      if (!least) return false;
      sizes = *least;
    } else {
      // Each permanent fault may disable one gossip relay. If some nodes can communicate only
      // through relays, each fault that clears a link also needs one more: one relay may have
      // received an earlier message while another has not. See
      // scenarios/bystanders/two-relays-and-a-crash.yaml.
      const bool apart = !all_.network.silent.empty() ||
                         std::ranges::any_of(all_.faults, [](const FaultSpec& fault) {
                           return fault.kind == sim::FaultKind::cut && !fault.mends;
                         });
      std::size_t relays = 1;
      for (const FaultSpec& fault : all_.faults) {
        const bool empties_links =
            fault.kind == sim::FaultKind::crash || fault.kind == sim::FaultKind::cut;
        const bool uses_up = befalls_any_node(fault) && !fault.mends;
        const bool of_sides = fault.kind == sim::FaultKind::cut && !fault.any;
        const std::size_t links =
            of_sides ? fault.one_side * (fault.actors.size() - fault.one_side) : 1;
        if (uses_up || (apart && empties_links)) relays += fault.at_most * links;
      }
      for (std::size_t& size : sizes) size = std::min(size, relays);
    }
    for (std::size_t i = 0; i < kinds_.size(); ++i) {
      kept_.push_back(sizes[i]);
      left_out_.insert(kinds_[i].second.begin() + static_cast<std::ptrdiff_t>(sizes[i]),
                       kinds_[i].second.end());
    }
    return true;
  }

  std::vector<std::string> in_order(const std::set<std::string>& names) const {
    std::vector<std::string> out;
    for (const NodeSpec& node : all_.nodes) {
      if (names.contains(node.name.value)) out.push_back(node.name.value);
    }
    return out;
  }

  bool is_left_out(const std::string& name) const { return left_out_.contains(name); }

  // Default ids, addresses, epochs and anchor slots depend on a node's position in the file. They
  // are pinned here so that events are identical in the full and the reduced cluster.
  Scenario without() {
    Scenario few = all_;
    std::erase_if(few.nodes, [&](const NodeSpec& node) { return is_left_out(node.name.value); });
    Epoch seen = 0;
    for (NodeSpec& node : few.nodes) {
      const protocol::Identity& identity =
          plan_.directory[plan_.directory.by_name(node.name.value)];
      node.id = {.value = identity.id, .at = {}};
      node.port = identity.port;
      const auto home = plan_.homes.find(node.name.value);
      if (home != plan_.homes.end()) node.home_slot = home->second;
      if (node.replica_of) continue;
      node.epoch = {.value = epochs_[node.name.value], .at = {}};
      seen = std::max(seen, node.epoch->value);
    }
    if (greatest_ > seen) few.current_epoch = {.value = greatest_, .at = {}};
    std::erase_if(few.views, [&](const ViewSpec& view) { return is_left_out(view.node.value); });
    std::erase_if(few.network.silent, [&](const SilenceSpec& each) {
      return is_left_out(each.from.value) || (each.to && is_left_out(each.to->value));
    });
    for (SessionSpec& session : few.clients.sessions) {
      std::erase_if(session.asks, [&](const std::string& name) { return is_left_out(name); });
    }
    for (FaultSpec& fault : few.faults) move_window(fault);
    for (OperatorSpec& op : few.operators) {
      std::erase_if(op.steps, [&](const StepSpec& step) { return is_left_out(step.to.value); });
    }
    return few;
  }

  // Widens a fault window that is bounded by a pruned step to the nearest remaining step.
  void move_window(FaultSpec& fault) const {
    if (!fault.window) return;
    const auto op = std::ranges::find_if(all_.operators, [&](const OperatorSpec& each) {
      return each.name.value == fault.window->operator_name;
    });
    const auto move = [&](std::optional<Sourced<std::string>>& label, int way) {
      if (!label) return;
      const auto& steps = op->steps;
      auto at = std::ranges::find(steps, *label, &StepSpec::label) - steps.begin();
      const auto end = std::ssize(steps);
      while (at >= 0 && at < end && is_left_out(steps[static_cast<std::size_t>(at)].to.value)) {
        at += way;
      }
      if (at < 0 || at == end) {
        label.reset();
      } else {
        label = steps[static_cast<std::size_t>(at)].label;
      }
    };
    move(fault.window->after, -1);
    move(fault.window->before, +1);
  }

  // "D to T", "D, F".
  std::string list(const std::set<std::string>& names) const {
    std::vector<std::string> masters;
    for (const NodeSpec& node : all_.nodes) {
      if (!node.replica_of) masters.push_back(node.name.value);
    }
    std::vector<std::string> out;
    for (std::size_t i = 0; i < masters.size(); ++i) {
      std::size_t end = i;
      while (end < masters.size() && names.contains(masters[end])) ++end;
      if (end - i > 2) {
        out.push_back(masters[i] + " to " + masters[end - 1]);
      } else {
        out.insert(out.end(), masters.begin() + static_cast<std::ptrdiff_t>(i),
                   masters.begin() + static_cast<std::ptrdiff_t>(end));
      }
      i = end;
    }
    return fmt::format("{}", fmt::join(out, ", "));
  }

  std::string told() const {
    std::vector<std::string> parts;
    for (std::size_t i = 0; i < kinds_.size(); ++i) {
      const Names& names = kinds_[i].second;
      const auto middle = names.begin() + static_cast<std::ptrdiff_t>(kept_[i]);
      if (middle == names.end()) continue;
      parts.push_back(fmt::format("{} (represented by {})", list({middle, names.end()}),
                                  list({names.begin(), middle})));
    }
    return fmt::format("{}", fmt::join(parts, ", "));
  }

  using Names = std::vector<std::string>;
  const Scenario& all_;
  const Plan& plan_;
  std::map<std::string, Epoch> epochs_;  // by master
  Epoch greatest_ = 0;
  std::set<std::string> involved_;  // masters
  std::vector<std::pair<Kind, Names>> kinds_;
  std::vector<std::size_t> kept_;  // representatives per class
  std::set<std::string> left_out_;
};

}  // namespace

std::optional<std::vector<std::size_t>> same_majorities(std::size_t others,
                                                        const std::vector<std::size_t>& kinds) {
  const std::size_t n = kinds.size();
  if (n > 6) return std::nullopt;
  const auto total = [](const auto& sizes) {
    return std::accumulate(sizes.begin(), sizes.end(), std::size_t{0});
  };
  // Some of the other masters may have no slots yet, and therefore no vote.
  const auto wins = [&](const std::vector<std::size_t>& sizes, std::size_t voters,
                        std::size_t others_for, std::size_t set) {
    std::size_t votes = others_for;
    for (std::size_t i = 0; i < n; ++i) votes += (set >> i & 1) != 0 ? sizes[i] : 0;
    return votes > (voters + total(sizes)) / 2;
  };
  const auto suits = [&](const std::vector<std::size_t>& sizes) {
    for (std::size_t voters = 0; voters <= others; ++voters) {
      for (std::size_t some = 0; some <= voters; ++some) {
        for (std::size_t set = 0; set < std::size_t{1} << n; ++set) {
          if (wins(sizes, voters, some, set) != wins(kinds, voters, some, set)) return false;
        }
      }
    }
    return true;
  };
  std::size_t tries = 0;
  for (std::size_t sum = n; sum <= total(kinds); ++sum) {
    // Enumerate the class sizes with this sum in lexicographic order.
    std::vector<std::size_t> sizes(n, 1);
    const std::function<bool(std::size_t, std::size_t)> divide = [&](std::size_t i,
                                                                     std::size_t left) {
      if (i == n) return left == 0 && suits(sizes);
      for (sizes[i] = 1; sizes[i] <= std::min(left, kinds[i]); ++sizes[i]) {
        if (++tries > kTriesMax) return false;
        if (divide(i + 1, left - sizes[i])) return true;
      }
      return false;
    };
    if (divide(0, sum)) return sizes;
    if (tries > kTriesMax) return std::nullopt;
  }
  return kinds;
}

std::optional<Focus> focus(const Scenario& scenario, const std::string& dialect) {
  const Plan plan = make_plan(scenario, dialect, nullptr);
  return Focusing(scenario, plan).run();
}

}  // namespace slotlab::scenario
