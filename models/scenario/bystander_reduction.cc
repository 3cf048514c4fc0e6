// Finds the involved nodes, groups the bystanders into equivalence classes and prunes each class.
#include "models/scenario/bystander_reduction.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/properties/names.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Epoch;

// Bystanders with equal signatures are equivalent.
struct BystanderSignature {
  ViewSpec view;
  struct ReceivedStep {
    // The operator's index, and the number of its earlier steps that go to involved nodes.
    std::size_t op = 0, after = 0;
    oper::Step step;
    bool operator==(const ReceivedStep&) const = default;
  };
  std::vector<ReceivedStep> steps;
  std::set<std::string> suppressed;
  std::vector<bool> is_seed;  // by session
  bool operator==(const BystanderSignature&) const = default;
};

class BystanderReducer {
 public:
  BystanderReducer(const Scenario& full, const SystemLayout& layout)
      : full_(full), layout_(layout) {
    const std::vector<Epoch> epochs = list_initial_epochs(full.nodes);
    for (std::size_t i = 0; i < epochs.size(); ++i) {
      if (!full.nodes[i].replica_of) epochs_[full.nodes[i].name.value] = epochs[i];
    }
    max_epoch_ =
        std::max(full.current_epoch ? full.current_epoch->value : 0, std::ranges::max(epochs));
  }

  std::optional<BystanderReduction> run() {
    // A tool that selects slots takes all masters into account.
    if (std::ranges::any_of(full_.operators, &OperatorSpec::selects_slots)) return std::nullopt;
    if (depends_on_majorities()) return std::nullopt;
    if (!layout_.node_dialects.empty()) return std::nullopt;  // bystanders are not equivalent
    involve_by_cluster();
    for (const ViewSpec& view : full_.views) involve_by_view(view);
    for (const OperatorSpec& op : full_.operators) involve_by_operator(op);
    for (const SessionSpec& session : full_.clients.sessions) {
      for (const auto& [slot, node] : session.map) involve(node);
      involve(session.reads_from);
    }
    for (const FaultSpec& fault : full_.faults) {
      for (const auto& actor : fault.actors) involve(actor.value);
    }
    classify_bystanders();
    const std::string summary = prune_classes();
    if (pruned_.empty()) return std::nullopt;
    const auto is_listed = [&](const std::string& name) { return is_pruned(name); };
    const Names pruned = filter_to_vector(full_.node_names(), is_listed);
    return BystanderReduction{make_reduced_scenario(), pruned, summary};
  }

 private:
  // Whether majorities can affect the result. Every master is then a voter that cannot be pruned;
  // see tests/data/failover/pruning-changes-the-quorum.yaml.
  bool depends_on_majorities() const {
    return has_failure_detection(full_) || sends_command(full_, {"CLUSTER", "FAILOVER"}) ||
           full_.has_check(properties::kFailoverPossible) ||
           full_.has_check(properties::kFailoverImpossible);
  }

  // Records the shard of node `name` as involved.
  void involve(const std::string& name) { involved_.insert(find_initial_shard(full_, name)); }

  void involve_by_cluster() {
    std::map<Epoch, std::string> seen;
    for (const NodeSpec& node : full_.nodes) {
      const bool is_master = !node.replica_of;
      // A replica has its own view and sends its own UPDATEs, so its shard is never pruned.
      if (!is_master || !node.keys.empty() || !node.slots.empty() || !node.anchor) {
        involve(node.name.value);
      }
      if (!is_master) continue;
      const auto [pos, first] = seen.emplace(epochs_[node.name.value], node.name.value);
      if (first) continue;
      involve(node.name.value);
      involve(pos->second);
    }
  }

  void involve_by_view(const ViewSpec& view) {
    for (const auto& [name, epoch] : view.epochs) involve(name);
    for (const auto& each : view.owners) involve(each.node);
    for (const auto* entries : {&view.migrating, &view.importing}) {
      for (const auto& each : *entries) involve(each.node);
      if (!entries->empty()) involve(view.node.value);
    }
    for (const auto& [name, master] : view.replicas) {
      involve(name);
      involve(master);
    }
    for (const auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      for (const std::string& name : *names) involve(name);
    }
    // A node with a stale current epoch may bump its config epoch to one that is already in use.
    for (const auto& [name, epoch] : epochs_) {
      if (view.current_epoch && epoch > *view.current_epoch) involve(name);
    }
  }

  // Pruning a step that another operator waits for would remove the dependency.
  void involve_by_dependency(const std::optional<Sourced<std::string>>& wait_for) {
    if (!wait_for) return;
    for (const OperatorSpec& op : full_.operators) {
      if (const auto* step = find_by(op.steps, &oper::Step::label, *wait_for))
        involve(step->to.value);
    }
  }

  void involve_by_operator(const OperatorSpec& op) {
    involve_by_dependency(op.wait_for);
    for (const oper::Step& step : op.steps) {
      involve_by_dependency(step.wait_for);
      if (step.move) {
        involve(step.to.value);
        involve(step.move->to.value);
      }
      if (step.send) involve_by_command(step);
      for (const oper::Condition& condition : oper::list_conditions(step)) {
        involve(step.to.value);
        for (const std::string& node : condition.nodes) involve(node);
      }
      if (!step.only_if) continue;
      const oper::Step* const tested = find_by(op.steps, &oper::Step::label, step.only_if->step);
      if (tested != nullptr) involve(tested->to.value);
    }
    if (!op.tool) return;
    involve(op.tool->from.value);
    involve(op.tool->to.value);
    involve(full_.nodes.front().name.value);  // fix prefers the first node on equal key counts
  }

  void involve_by_command(const oper::Step& step) {
    const oper::Command& command = *step.send;
    const std::string action = find_command_action(command);
    if (!is_query(command) && action != "NODE") involve(step.to.value);
    for (const oper::CommandArg& arg : command.args) {
      if (arg.is_node()) involve(arg.text);
      const protocol::NodeId id = layout_.directory.by_id(arg.text);
      if (id != protocol::kNoNode) involve(layout_.directory[id].name);
      const auto epoch = read_digits<Epoch>(arg.text);
      for (const auto& [name, own] : epochs_) {
        if (epoch == own && action == "SET-CONFIG-EPOCH") involve(name);
      }
    }
  }

  BystanderSignature compute_signature(const std::string& name) const {
    BystanderSignature signature;
    const ViewSpec* const view = find_by(full_.views, &ViewSpec::node, Sourced<std::string>{name});
    if (view != nullptr) signature.view = *view;
    signature.view.node = {};  // the only field that is specific to the node
    for (std::size_t i = 0; i < full_.operators.size(); ++i) {
      std::size_t before = 0;
      for (oper::Step step : full_.operators[i].steps) {
        if (step.to.value == name) {
          step.label = step.to = {};
          step.repeats.reset();
          signature.steps.push_back({.op = i, .after = before, .step = std::move(step)});
        } else if (involved_.contains(find_initial_shard(full_, step.to.value))) {
          ++before;
        }
      }
    }
    // Bystanders learn nothing from each other, so suppression between two of them is irrelevant.
    for (const SuppressionSpec& suppression : full_.network.suppressed_heartbeats) {
      const std::string to = suppression.to ? suppression.to->value : "all nodes";
      const auto is_relevant = [&](const std::string& other) {
        return full_.node(other) == nullptr || involved_.contains(find_initial_shard(full_, other));
      };
      if (suppression.from.value == name && is_relevant(to))
        signature.suppressed.insert("to " + to);
      if (to == name && is_relevant(suppression.from.value)) {
        signature.suppressed.insert("from " + suppression.from.value);
      }
    }
    for (const SessionSpec& session : full_.clients.sessions) {
      signature.is_seed.push_back(contains(session.seed_nodes, name));
    }
    return signature;
  }

  // Each class lists its members in descending order of config epoch.
  void classify_bystanders() {
    std::vector<std::pair<Epoch, std::string>> rest;
    for (const auto& [name, epoch] : epochs_) {
      if (!involved_.contains(name)) rest.emplace_back(epoch, name);
    }
    std::sort(rest.rbegin(), rest.rend());
    for (const auto& [epoch, name] : rest) {
      BystanderSignature signature = compute_signature(name);
      if (auto* known =
              find_by(classes_, &std::pair<BystanderSignature, Names>::first, signature)) {
        known->second.push_back(name);
      } else {
        classes_.push_back({std::move(signature), {name}});
      }
    }
  }

  // Returns how many members of each class to keep.
  std::size_t count_representatives() const {
    // Each permanent fault may disable one gossip relay. If some nodes can communicate only
    // through relays, each fault that clears a link also needs one more: one relay may have
    // received an earlier message while another has not. See
    // scenarios/bystanders/two-relays-and-a-crash.yaml. The conditions name the harmless kinds, so
    // that the reduction stays sound for a new kind.
    const bool needs_relay = !full_.network.suppressed_heartbeats.empty() ||
                             std::ranges::any_of(full_.faults, [](const FaultSpec& fault) {
                               return fault.kind != sim::FaultKind::crash && !fault.recovers;
                             });
    std::size_t relays = 1;
    for (const FaultSpec& fault : full_.faults) {
      const bool empties_links =
          can_affect_model_nodes(fault) && fault.kind != sim::FaultKind::pause;
      const FaultSyntax& syntax = fault_syntax(fault.kind);
      const bool disables_relay = fault.any && !syntax.targets_operators() && !fault.recovers;
      const bool has_sides = syntax.targets_pairs() && !fault.any;
      const std::size_t links =
          has_sides ? fault.first_side_size * (fault.actors.size() - fault.first_side_size) : 1;
      if (disables_relay || (needs_relay && empties_links)) relays += fault.max_count * links;
    }
    return relays;
  }

  bool is_pruned(const std::string& name) const { return pruned_.contains(name); }

  // Default ids, addresses, epochs and anchor slots depend on a node's position in the file. They
  // are pinned here so that events are identical in the full and the reduced cluster.
  Scenario make_reduced_scenario() {
    Scenario reduced = full_;
    std::erase_if(reduced.nodes, [&](const NodeSpec& node) { return is_pruned(node.name.value); });
    Epoch seen = 0;
    for (NodeSpec& node : reduced.nodes) {
      const protocol::Identity& identity =
          layout_.directory[layout_.directory.by_name(node.name.value)];
      node.id = {.value = identity.id};
      node.port = identity.port;
      if (const auto* slot = find_or_null(layout_.anchors, identity.name)) node.anchor_slot = *slot;
      if (node.replica_of) continue;
      node.epoch = {.value = epochs_[node.name.value]};
      seen = std::max(seen, node.epoch->value);
    }
    if (max_epoch_ > seen) reduced.current_epoch = {.value = max_epoch_};
    std::erase_if(reduced.views, [&](const ViewSpec& view) { return is_pruned(view.node.value); });
    std::erase_if(reduced.network.suppressed_heartbeats, [&](const SuppressionSpec& each) {
      return is_pruned(each.from.value) || (each.to && is_pruned(each.to->value));
    });
    for (SessionSpec& session : reduced.clients.sessions) {
      std::erase_if(session.seed_nodes, [&](const std::string& name) { return is_pruned(name); });
    }
    for (FaultSpec& fault : reduced.faults) widen_window(fault);
    for (OperatorSpec& op : reduced.operators) {
      std::erase_if(op.steps, [&](const oper::Step& step) { return is_pruned(step.to.value); });
    }
    return reduced;
  }

  // Widens a fault window that is bounded by a pruned step to the nearest remaining step.
  void widen_window(FaultSpec& fault) const {
    if (!fault.window) return;
    const oper::Plan& steps = full_.get_operator(fault.window->operator_name).steps;
    const auto is_kept = [&](const oper::Step& step) { return !is_pruned(step.to.value); };
    const auto widen = [&](std::optional<Sourced<std::string>>& label, auto first, auto last) {
      if (!label) return;
      const auto bound = std::ranges::find(first, last, *label, &oper::Step::label);
      const auto nearest = std::find_if(bound, last, is_kept);
      label = nearest == last ? std::nullopt : std::optional(nearest->label);
    };
    widen(fault.window->after, steps.rbegin(), steps.rend());
    widen(fault.window->before, steps.begin(), steps.end());
    if (!fault.window->after && !fault.window->before) fault.window.reset();
  }

  // "D to T", "D, F".
  std::string format_names(const std::set<std::string>& names) const {
    const std::vector<std::string> masters = full_.master_names();
    std::vector<std::string> out;
    const auto is_listed = [&](const std::string& name) { return names.contains(name); };
    for (auto first = masters.begin(); first != masters.end();) {
      const auto end = std::find_if_not(first, masters.end(), is_listed);
      if (end - first > 2) {
        out.push_back(*first + " to " + *std::prev(end));
      } else {
        out.insert(out.end(), first, end);
      }
      first = std::find_if(end, masters.end(), is_listed);
    }
    return fmt::format("{}", fmt::join(out, ", "));
  }

  // Returns BystanderReduction::summary.
  std::string prune_classes() {
    const auto kept = static_cast<std::ptrdiff_t>(count_representatives());
    std::vector<std::string> parts;
    for (const auto& [signature, names] : classes_) {
      if (std::ssize(names) <= kept) continue;
      const auto middle = names.begin() + kept;
      pruned_.insert(middle, names.end());
      parts.push_back(fmt::format("{} (represented by {})", format_names({middle, names.end()}),
                                  format_names({names.begin(), middle})));
    }
    return fmt::format("{}", fmt::join(parts, ", "));
  }

  using Names = std::vector<std::string>;
  const Scenario& full_;
  const SystemLayout& layout_;
  std::map<std::string, Epoch> epochs_;  // by master
  Epoch max_epoch_ = 0;
  std::set<std::string> involved_;  // masters
  std::vector<std::pair<BystanderSignature, Names>> classes_;
  std::set<std::string> pruned_;
};

}  // namespace

std::optional<BystanderReduction> reduce_bystanders(const Scenario& scenario,
                                                    const std::string& dialect) {
  const SystemLayout layout = make_layout(scenario, dialect, nullptr);
  return BystanderReducer(scenario, layout).run();
}

}  // namespace slotlab::scenario
