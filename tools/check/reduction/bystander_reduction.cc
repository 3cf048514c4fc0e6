// Keeps the involved shards, groups the others by their role, and keeps a few of each group.
// A shard has the name of its initial master.
#include "tools/check/reduction/bystander_reduction.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "models/properties/names.h"
#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using protocol::Epoch;
using NodeNames = std::vector<std::string>;

bool depends_on_majorities(const Scenario& scenario) {
  return sends_command(scenario, {"CLUSTER", "FAILOVER"}) ||
         (has_failure_detection(scenario) &&
          (count_failures(scenario) > 0 || !scenario.views.empty()));
}

// Whether a replica can ask for votes. The failure of a replica alone causes no election.
bool can_start_election(const Scenario& scenario) {
  const auto is_replica = [&](const std::string& name) {
    return find_initial_shard(scenario, name) != name;
  };
  const auto can_fail_master = [&](const FaultSpec& fault) {
    return can_affect_model_nodes(fault) &&
           (fault.any || !std::ranges::all_of(list_named_targets(scenario, fault), is_replica));
  };
  return sends_command(scenario, {"CLUSTER", "FAILOVER"}) ||
         sends_command(scenario, {"CLUSTER", "RESET"}) || !scenario.views.empty() ||
         std::ranges::any_of(scenario.faults, can_fail_master);
}

// Default IDs, ports and epochs follow from the positions of the nodes, and the text of a reply can
// count or name them.
bool depends_on_all_nodes(const Scenario& scenario, const oper::PlanStep& step) {
  if (!step.send) return false;
  constexpr std::size_t kIdLength = 40;
  const std::vector<oper::CommandArg>& args = step.send->args;
  const std::string action = find_command_action(*step.send);
  if (contains(args, kIdLength, [](const auto& arg) { return arg.text.size(); })) return true;
  if (action == "MEET" || action == "MIGRATE")
    return std::ranges::none_of(args, &oper::CommandArg::is_node);
  const auto reads_cluster = [&](const oper::Condition& condition) {
    const auto is_node = [&](std::string_view word) { return scenario.node(std::string(word)); };
    const bool counts = condition.text.find("cluster_") != std::string::npos &&
                        condition.text.find("cluster_state") == std::string::npos;
    return counts || condition.test == oper::Condition::Test::epoch ||
           std::ranges::any_of(split_whitespace(condition.text), is_node);
  };
  return action == "SET-CONFIG-EPOCH" ||
         std::ranges::any_of(oper::list_conditions(step), reads_cluster);
}

bool can_prune(const Scenario& scenario) {
  // Three shards with a replica each are cheap enough, and easier to recognize with all nodes.
  constexpr std::size_t kSmallCluster = 6;
  if (has_failure_detection(scenario) && scenario.nodes.size() <= kSmallCluster) return false;
  // A view can change the quorum, as in tests/data/failover/pruning-changes-the-quorum.yaml, and
  // the other two count single voters.
  const bool counts_voters =
      std::ranges::any_of(scenario.views,
                          [](const ViewSpec& view) {
                            return view.relies_on_epochs() || !view.masters.empty() ||
                                   !view.replicas.empty() || !view.suspects.empty() ||
                                   !view.failed.empty();
                          }) ||
      scenario.servers.max_false_suspicions > 0 || !scenario.network.suppressed_heartbeats.empty();
  if (counts_voters && depends_on_majorities(scenario)) return false;
  const auto has_open_epoch = [](const NodeSpec& node) { return !node.replica_of && !node.epoch; };
  if (scenario.current_epoch && std::ranges::any_of(scenario.nodes, has_open_epoch)) return false;
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (depends_on_all_nodes(scenario, step) ||
          find_counted_state(op.steps, step) == CountedState::slots)
        return false;
    }
  }
  return has_predictable_moves(scenario) && !scenario.has_check(properties::kFailoverPossible) &&
         !scenario.has_check(properties::kFailoverImpossible);
}

// A fault window that is bounded by an erased step extends to the nearest remaining one.
void erase_steps(Scenario& scenario, const std::function<bool(const oper::PlanStep&)>& is_erased) {
  const auto widen = [&](std::optional<Sourced<std::string>>& label, auto first, auto last) {
    if (!label) return;
    const auto bound = std::ranges::find(first, last, *label, &oper::PlanStep::label);
    const auto nearest = std::find_if_not(bound, last, is_erased);
    label = nearest == last ? std::nullopt : std::optional(nearest->label);
  };
  for (FaultSpec& fault : scenario.faults) {
    if (!fault.window) continue;
    const oper::Plan& steps = scenario.get_operator(fault.window->operator_name).steps;
    bool is_always_open = false;
    for (WindowSpec* window : list_windows(*fault.window)) {
      widen(window->after, steps.rbegin(), steps.rend());
      widen(window->before, steps.begin(), steps.end());
      is_always_open |= !window->after && !window->before;
    }
    if (is_always_open) fault.window.reset();
  }
  for (OperatorSpec& op : scenario.operators) std::erase_if(op.steps, is_erased);
}

std::set<std::string> select_representatives(const Scenario& scenario, const NodeNames& masters) {
  std::set<std::string> selected;
  for (const auto& [name, other] : assign_representatives(scenario, masters))
    selected.insert(other);
  return selected;
}

// Returns the owners of `moved` slots that the search can do without. It keeps the `needed` ones,
// representatives of the others, and at least two, since one move can disturb the next.
std::set<std::string> list_spare_sources(const Scenario& scenario,
                                         const std::vector<protocol::Slot>& moved,
                                         std::set<std::string> needed) {
  NodeNames sources;
  for (const protocol::Slot slot : moved)
    append_if_absent(sources, scenario.find_owner(slot)->name.value);
  if (sources.size() <= 2) return {};
  // Sources differ in the keys that they move, and in whether they then become replicas.
  const std::map<protocol::Slot, std::uint32_t> keys = count_keys(scenario);
  std::map<std::pair<std::set<std::uint32_t>, bool>, NodeNames> alike;
  for (const std::string& name : sources) {
    std::set<std::uint32_t> counts;
    bool keeps_slot = scenario.node(name)->anchor;
    for (const protocol::Slot slot : list_owned_slots(*scenario.node(name))) {
      if (contains(moved, slot)) {
        counts.insert(find_or_default(keys, slot));
      } else {
        keeps_slot = true;
      }
    }
    alike[{counts, keeps_slot}].push_back(name);
  }
  for (const auto& [kind, names] : alike) needed.merge(select_representatives(scenario, names));
  if (needed.size() < 2) needed.insert(sources.front());
  if (needed.size() < 2) needed.insert(sources.back());
  std::set<std::string> spare(sources.begin(), sources.end());
  for (const std::string& name : needed) spare.erase(name);
  return spare;
}

// Makes a rebalance plan only the moves between the pairs of nodes in `kept`, even without the
// other masters. The weight of each master becomes the number of slots that it is to end with.
void restrict_rebalance(const std::vector<oper::SlotMove>& kept, Scenario& scenario,
                        OperatorSpec& op) {
  const auto get_nodes = [](const oper::SlotMove& move) { return std::pair(move.from, move.to); };
  std::vector<std::ptrdiff_t> gains(scenario.nodes.size());
  std::vector<protocol::Slot> others;
  for (const oper::SlotMove& move : list_all_planned_moves(scenario, op)) {
    if (contains(kept, get_nodes(move), get_nodes)) {
      --gains[move.from];
      ++gains[move.to];
    } else {
      others.push_back(move.slot);
    }
  }
  std::map<std::string, std::ptrdiff_t> shares;
  std::ptrdiff_t total_share = 0, total_weight = 0;
  for (std::size_t i = 0; i < gains.size(); ++i) {
    NodeSpec& node = scenario.nodes[i];
    if (node.replica_of) continue;
    node.omitted_slots =
        protocol::subtract_ranges(node.omitted_slots, protocol::join_slots(others));
    shares[node.name.value] = std::ssize(list_owned_slots(node)) +
                              std::ssize(protocol::list_slots(node.omitted_slots)) + gains[i];
    total_share += shares[node.name.value];
    total_weight += op.tool->get_weight(node.name.value);
  }
  const ToolSpec stated = *op.tool;
  op.tool->threshold = 0;
  op.tool->weights.clear();
  for (const std::string& name : scenario.node_names()) {
    // A replica that is promoted before the tool plans counts with its own weight.
    const std::string master = find_initial_shard(scenario, name);
    const std::ptrdiff_t weight = stated.get_weight(name);
    const std::ptrdiff_t share = weight == stated.get_weight(master)
                                     ? shares.at(master)
                                     : total_share * weight / std::max(total_weight, weight + 1);
    op.tool->weights.emplace_back(name, share);
  }
}

// Makes a reshard take from its other sources what it did, as nearly as its rounding allows.
void restrict_reshard(const std::vector<oper::SlotMove>& kept, const std::set<std::string>& spare,
                      const Scenario& scenario, OperatorSpec& op) {
  const auto remains = [&](auto move) { return contains(kept, move.from, &oper::SlotMove::from); };
  op.tool->count = static_cast<std::uint16_t>(
      std::ranges::count_if(list_all_planned_moves(scenario, op), remains));
  std::erase_if(op.tool->sources, [&](const auto& source) {
    return spare.contains(find_initial_shard(scenario, source.value));
  });
  const auto is_planned = [&](auto move) {
    return contains(list_planned_moves(scenario, op), move);
  };
  while (!std::ranges::all_of(kept, is_planned)) ++op.tool->count;
}

// The sources of a rebalance or a reshard have the same role. The spare ones keep their slots.
// REQUIRES: `op` belongs to `scenario`.
std::set<std::string> reduce_tool_sources(Scenario& scenario, OperatorSpec& op) {
  std::vector<oper::SlotMove> moves = list_planned_moves(scenario, op);
  const auto name = [&](std::uint8_t node) { return scenario.nodes[node].name.value; };
  NodeNames destinations;
  for (const oper::SlotMove& move : moves) append_if_absent(destinations, name(move.to));
  std::set<std::string> needed, missing = select_representatives(scenario, destinations);
  for (const auto& [slot, from, to] : moves) {
    if (missing.erase(name(to)) > 0) needed.insert(name(from));
  }
  const std::set<std::string> spare =
      list_spare_sources(scenario, map_to_vector(moves, &oper::SlotMove::slot), needed);
  std::erase_if(moves, [&](const auto& move) { return spare.contains(name(move.from)); });
  if (op.tool->kind == oper::ToolKind::rebalance) {
    restrict_rebalance(moves, scenario, op);
  } else if (!spare.empty()) {
    restrict_reshard(moves, spare, scenario, op);
  }
  return spare;
}

// So have the owners of a range for whose slots the only operator repeats its steps.
std::set<std::string> reduce_step_sources(Scenario& scenario) {
  const oper::Plan steps = scenario.operators.front().steps;
  const auto find_source = [&](const oper::PlanStep& step) {
    const auto slots = list_step_slots({step});
    const NodeSpec* owner = slots.size() == 1 ? scenario.find_owner(slots.begin()->first) : nullptr;
    return owner ? owner->name.value : "";
  };
  std::vector<protocol::Slot> moved;
  std::set<std::string> needed;
  for (const oper::PlanStep& step : steps) {
    const std::string source = find_source(step);
    if (step.only_if) return {};
    if (source.empty()) continue;
    append_if_absent(moved, list_step_slots({step}).begin()->first);
    if (!step.repeats) needed.insert(source);
  }
  const std::set<std::string> spare = list_spare_sources(scenario, moved, needed);
  const auto is_spare = [&](const oper::PlanStep& step) {
    return spare.contains(find_source(step));
  };
  const auto is_of_spare_slot = [&](const WindowSpec& window) {
    return window.after && is_spare(*find_by(steps, &oper::PlanStep::label, *window.after));
  };
  for (FaultSpec& fault : scenario.faults) {
    if (fault.window) std::erase_if(fault.window->others, is_of_spare_slot);
  }
  erase_steps(scenario, is_spare);
  return spare;
}

// Shards with equal roles are interchangeable. A role has one element for each node of the shard.
struct NodeRole {
  NodeSpec node;  // without what identifies it
  bool has_slots = false, has_keys = false;
  ViewSpec view = {};
  struct ReceivedStep {
    // The operator's index, and the number of its earlier steps that go to involved nodes.
    std::size_t op = 0, after = 0;
    oper::PlanStep step;
    bool operator==(const ReceivedStep&) const = default;
  };
  std::vector<ReceivedStep> steps = {};
  std::set<std::string> suppressed = {};
  std::vector<bool> is_seed = {};     // by session
  std::set<std::size_t> faults = {};  // those that can choose it as their target
  bool operator==(const NodeRole&) const = default;
};

struct ShardGroup {
  std::vector<NodeRole> role;
  NodeNames shards;  // those that are neither involved nor kept yet, the preferred first
};

class BystanderReducer {
 public:
  explicit BystanderReducer(const Scenario& full)
      : full_(full),
        has_votes_(depends_on_majorities(full)),
        involved_(list_involved_shards(full)) {
    const std::vector<Epoch> epochs = list_initial_epochs(full.nodes);
    for (std::size_t i = 0; i < epochs.size(); ++i) {
      if (!full.nodes[i].replica_of) epochs_[full.nodes[i].name.value] = epochs[i];
    }
  }

  Scenario run() {
    std::vector<ShardGroup> groups = group_bystanders();
    involve_by_faults(groups);
    for (const std::string& shard : involved_) keep(shard, kMaxNodes);
    keep_representatives(groups);
    for (const FaultSpec& fault : full_.faults) {
      if (fault.window) keep_window(*fault.window);
    }
    if (has_votes_ && can_start_election(full_)) keep_voters(groups);
    return make_reduced_scenario();
  }

 private:
  // Records the shard of node `name` as involved. Ignores other actors.
  void involve(const std::string& name) {
    if (full_.node(name) != nullptr) involved_.insert(find_initial_shard(full_, name));
  }
  bool is_involved(const std::string& name) const {
    return involved_.contains(find_initial_shard(full_, name));
  }

  NodeNames list_members(const std::string& shard) const {  // the master first
    NodeNames names = {shard};
    for (const NodeSpec& node : full_.nodes) {
      if (node.replica_of && node.replica_of->value == shard) names.push_back(node.name.value);
    }
    return names;
  }

  // Whether the fault chooses one of several nodes, and the search lets a few stand for the rest.
  bool has_representative_targets(const FaultSpec& fault) const {
    return has_votes_ && fault.groups.empty() &&
           fault_syntax(fault.kind).target_kind == FaultSyntax::TargetKind::nodes;
  }

  // Of each group, as many shards are involved as can have a fault in one run.
  void involve_by_faults(std::vector<ShardGroup>& groups) {
    for (const FaultSpec& fault : full_.faults) {
      if (has_representative_targets(fault)) continue;
      for (const std::string& name : list_named_targets(full_, fault)) involve(name);
    }
    for (auto& [role, shards] : groups) {
      const auto is_taken = [&](const std::string& shard) { return is_involved(shard); };
      std::erase_if(shards, is_taken);
      std::set<std::size_t> faults;
      for (const NodeRole& node : role) faults.insert(node.faults.begin(), node.faults.end());
      std::ptrdiff_t count = 0;
      for (const std::size_t i : faults) count += full_.faults[i].max_count;
      for (const std::string& shard : shards | std::views::take(count)) involve(shard);
      std::erase_if(shards, is_taken);
    }
  }

  NodeRole find_role(const std::string& name) const {
    const NodeSpec& node = *full_.node(name);
    NodeRole role{.node = remove_identity(node), .has_slots = !node.slots.empty() || node.anchor};
    const bool has_keys = !node.keys.empty();
    const ViewSpec* const view = find_by(full_.views, &ViewSpec::node, Sourced<std::string>{name});
    if (view != nullptr) role.view = *view;
    role.view.node = {};
    for (std::size_t i = 0; i < full_.faults.size(); ++i) {
      const FaultSpec& fault = full_.faults[i];
      if (!contains(list_fault_targets(full_, fault), name)) continue;
      if (has_representative_targets(fault)) role.faults.insert(i);
      if (!fault_syntax(fault.kind).targets_pairs()) role.has_keys = has_keys;  // It can lose them.
    }
    for (std::size_t i = 0; i < full_.operators.size(); ++i) {
      std::size_t before = 0;
      for (oper::PlanStep step : full_.operators[i].steps) {
        const std::string subject = find_step_subject(full_, step);
        if (subject == name) {
          (step.to.value == name ? step.to.value : step.until->nodes.front()).clear();
          step.label = {};
          step.repeats.reset();
          role.steps.push_back({.op = i, .after = before, .step = std::move(step)});
        } else if (is_involved(subject)) {
          ++before;
        }
      }
    }
    // Bystanders learn nothing from each other, so suppression between two of them is irrelevant.
    for (const SuppressionSpec& suppression : full_.network.suppressed_heartbeats) {
      const std::string to = suppression.to ? suppression.to->value : "all nodes";
      const auto is_relevant = [&](const std::string& other) {
        return full_.node(other) == nullptr || is_involved(other);
      };
      if (suppression.from.value == name && is_relevant(to)) role.suppressed.insert("to " + to);
      if (to == name && is_relevant(suppression.from.value)) {
        role.suppressed.insert("from " + suppression.from.value);
      }
    }
    for (const SessionSpec& session : full_.clients.sessions) {
      role.is_seed.push_back(contains(session.seed_nodes, name));
    }
    return role;
  }

  // Prefers the greatest stated epoch, since a destination tests whether its own is the greatest.
  std::vector<ShardGroup> group_bystanders() const {
    NodeNames shards = full_.master_names();
    std::ranges::stable_sort(shards, std::greater(), [&](const std::string& name) {
      return full_.node(name)->epoch ? epochs_.at(name) : 0;
    });
    std::vector<ShardGroup> groups;
    for (const std::string& shard : shards) {
      if (is_involved(shard)) continue;
      const auto role =
          map_to_vector(list_members(shard), [&](const auto& n) { return find_role(n); });
      if (!contains(groups, role, &ShardGroup::role)) groups.push_back({role, {}});
      find_by(groups, &ShardGroup::role, role)->shards.push_back(shard);
    }
    return groups;
  }

  // Returns how many shards of each group to keep.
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
      const bool disables_relay =
          !has_votes_ && fault.any && !syntax.targets_operators() && !fault.recovers;
      const bool has_sides = syntax.targets_pairs() && !fault.any;
      const std::size_t links =
          has_sides ? fault.first_side_size * (fault.actors.size() - fault.first_side_size)
                    : count_nodes_per_fault(fault);
      if (disables_relay || (needs_relay && empties_links)) relays += fault.max_count * links;
    }
    return relays;
  }

  void keep(const std::string& shard, std::size_t replicas) {
    const NodeNames members = list_members(shard);
    for (std::size_t i = 0; i < members.size() && i <= replicas; ++i) kept_.insert(members[i]);
  }

  // A bystander's replicas only observe, so one is enough. But the largest shards give a replica to
  // a master that has lost its own, and one of them must remain intact in every run.
  void keep_representatives(const std::vector<ShardGroup>& groups) {
    const auto count = static_cast<std::ptrdiff_t>(count_representatives());
    for (const ShardGroup& group : groups) {
      const auto donors = filter_to_vector(involved_, [&](const std::string& shard) {
        return list_members(shard).size() >= group.role.size();
      });
      const bool are_alike = std::ranges::adjacent_find(group.role | std::views::drop(1),
                                                        std::not_equal_to()) == group.role.end();
      const bool needs_all = !are_alike || donors.size() <= count_failures(full_);
      for (const std::string& shard : group.shards | std::views::take(count))
        keep(shard, needs_all ? kMaxNodes : 1);
    }
  }

  // Without its first and last step, a window could be empty, or extend into the next step.
  void keep_window(const WindowSpec& spec) {
    for (const WindowSpec& other : spec.others) keep_window(other);
    const oper::Plan& steps = full_.get_operator(spec.operator_name).steps;
    const sim::Window window = make_window(full_, spec, sim::kNoActor);
    for (const std::size_t i : {window.first, window.last}) {
      if (i >= steps.size()) continue;
      const std::string& subject = find_step_subject(full_, steps[i]);
      if (is_pruned(subject)) kept_.insert({subject, find_initial_shard(full_, subject)});
    }
  }

  // Once the bystanders outnumber the involved masters, they are a majority by themselves, and the
  // involved ones are none. More of them do not change that.
  void keep_voters(const std::vector<ShardGroup>& groups) {
    NodeNames voters;
    for (const ShardGroup& group : groups) {
      if (group.role.front().has_slots) append_range(voters, group.shards);
    }
    std::ranges::stable_partition(voters, [&](const auto& shard) { return kept_.contains(shard); });
    for (const std::string& shard : voters | std::views::take(std::ssize(involved_) + 1))
      keep(shard, /*replicas=*/0);
  }

  bool is_pruned(const std::string& name) const {
    return full_.node(name) != nullptr && !kept_.contains(name);
  }

  FaultSpec reduce_targets(FaultSpec fault) const {
    const bool has_representatives = has_representative_targets(fault);
    const auto is_dropped = [&](const auto& name) {
      return has_representatives ? !is_involved(name.value) : is_pruned(name.value);
    };
    if (fault.any && has_representatives) {
      for (const std::string& name : list_fault_targets(full_, fault)) {
        const bool names_shard = fault.kind == sim::FaultKind::failover;
        append_if_absent(fault.actors, Sourced<std::string>{
                                           names_shard ? find_initial_shard(full_, name) : name});
      }
      fault.any = false;
    }
    if (fault_syntax(fault.kind).targets_pairs() && !fault.any) {
      const auto side = std::span(fault.actors).first(fault.first_side_size);
      fault.first_side_size -= static_cast<std::size_t>(std::ranges::count_if(side, is_dropped));
    }
    std::erase_if(fault.actors, is_dropped);
    return fault;
  }

  // The slots of a pruned master leave the cluster with it.
  Scenario make_reduced_scenario() const {
    const auto is_gone = [&](const std::string& name) { return is_pruned(name); };
    Scenario reduced = full_;
    std::erase_if(reduced.nodes, [&](const NodeSpec& node) { return is_pruned(node.name.value); });
    std::erase_if(reduced.views, [&](const ViewSpec& view) { return is_pruned(view.node.value); });
    for (ViewSpec& view : reduced.views) std::erase_if(view.unknown, is_gone);
    std::erase_if(reduced.network.suppressed_heartbeats, [&](const SuppressionSpec& each) {
      return is_pruned(each.from.value) || (each.to && is_pruned(each.to->value));
    });
    for (SessionSpec& session : reduced.clients.sessions)
      std::erase_if(session.seed_nodes, is_gone);
    for (FaultSpec& fault : reduced.faults) fault = reduce_targets(fault);
    for (OperatorSpec& op : reduced.operators) {
      if (op.tool) std::erase_if(op.tool->weights, [&](auto& each) { return is_gone(each.first); });
    }
    erase_steps(reduced, [&](const oper::PlanStep& step) {
      return is_pruned(find_step_subject(full_, step));
    });
    return reduced;
  }

  const Scenario& full_;
  const bool has_votes_;
  std::map<std::string, Epoch> epochs_;  // by master
  std::set<std::string> involved_;       // shards
  std::set<std::string> kept_;           // nodes
};

// Returns "A to E, K, A1, B1": the nodes of `full` that `reduced` has.
std::string format_kept_nodes(const Scenario& full, const Scenario& reduced) {
  NodeNames parts;
  const auto is_kept = [&](const NodeSpec& node) { return reduced.node(node.name.value); };
  for (auto first = full.nodes.begin();
       (first = std::find_if(first, full.nodes.end(), is_kept)) != full.nodes.end();) {
    const auto end = std::find_if(first, full.nodes.end(), [&](const NodeSpec& node) {
      const auto position = static_cast<std::size_t>(&node - full.nodes.data());
      return !is_kept(node) || node.name.value != name_master(position);
    });
    if (end - first > 2) {
      parts.push_back(first->name.value + " to " + std::prev(end)->name.value);
      first = end;
    } else {
      parts.push_back((first++)->name.value);
    }
  }
  return join(parts, ", ");
}

}  // namespace

std::optional<BystanderReduction> reduce_bystanders(const Scenario& scenario) {
  SIM_ASSERT(!has_ranges(scenario));
  Scenario full = scenario;
  if (has_fixed_epochs(full)) {
    const std::vector<Epoch> epochs = list_initial_epochs(full.nodes);  // They depend on positions.
    for (std::size_t i = 0; i < epochs.size(); ++i) {
      if (!full.nodes[i].replica_of) full.nodes[i].epoch = {.value = epochs[i]};
    }
  }
  // The views of a join are the same for all members, and single out none of them.
  const bool restores_views = has_default_views(scenario) && has_predictable_moves(scenario);
  if (restores_views) full.views.clear();
  if (!can_prune(restores_views ? full : scenario)) return std::nullopt;
  std::set<std::string> spare;
  if (full.operators.size() == 1) spare = reduce_step_sources(full);
  for (OperatorSpec& op : full.operators) {
    if (op.selects_slots()) spare = reduce_tool_sources(full, op);
  }
  Scenario reduced = BystanderReducer(full).run();
  const NodeNames pruned = filter_to_vector(
      full.node_names(), [&](const std::string& name) { return reduced.node(name) == nullptr; });
  if (pruned.empty()) return std::nullopt;
  if (restores_views) separate_unjoined_nodes(reduced);
  std::string summary = fmt::format("the search keeps {} of {} nodes: {}", reduced.nodes.size(),
                                    full.nodes.size(), format_kept_nodes(full, reduced));
  if (!spare.empty())
    summary += fmt::format("; it omits the moves from {} of the sources", spare.size());
  return BystanderReduction{std::move(reduced), pruned, summary};
}

}  // namespace slotlab::scenario
