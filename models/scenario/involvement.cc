#include "models/scenario/involvement.h"

#include <algorithm>
#include <set>

#include "models/scenario/build.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

// The commands that read the topology or the keys of a node, and change nothing.
struct Query {
  std::string_view words;
  CountedState counted = CountedState::none;  // what the numbers and names in its reply depend on
  std::string_view fields = {};  // If the reply has named fields: the end of each name that does.
};
constexpr Query kQueries[] = {
    {"CLUSTER COUNTKEYSINSLOT", CountedState::keys},
    {"CLUSTER GETKEYSINSLOT", CountedState::keys},
    {"CLUSTER GETSLOTMIGRATIONS", CountedState::slots},
    {"CLUSTER INFO", CountedState::slots, "assigned ok fail"},
    {"CLUSTER KEYSLOT"},
    {"CLUSTER LINKS"},
    {"CLUSTER MIGRATION STATUS", CountedState::slots},
    {"CLUSTER MYID"},
    {"CLUSTER MYSHARDID"},
    {"CLUSTER NODES", CountedState::slots},
    {"CLUSTER REPLICAS"},
    {"CLUSTER SHARDS", CountedState::slots},
    {"CLUSTER SLAVES"},
    {"CLUSTER SLOTS", CountedState::slots},
    {"DBSIZE", CountedState::keys},
    {"INFO", CountedState::keys, "db0"},
    {"KEYS", CountedState::keys},
    {"PING"},
    {"ROLE"},
    {"SCAN", CountedState::keys},
};

const Query* find_query(const oper::PlanCommand& command) {
  // With an argument, PING only echoes it.
  if (command.args.size() > 1 && find_command_action(command) == "PING") return nullptr;
  return find_first_if(kQueries, [&](const Query& query) {
    const std::vector<std::string_view> words = split_whitespace(query.words);
    return std::ranges::equal(command.args | std::views::take(std::ssize(words)), words,
                              equals_ignore_case, &oper::CommandArg::text);
  });
}

// Whether the condition can distinguish a few slots or keys from many.
bool can_count(const Query& query, const oper::Condition& condition) {
  using enum oper::Condition::Test;
  if (condition.test == at_least) return condition.number > 1;
  if (condition.test > begins_with) return false;
  std::string_view text = condition.text;
  if (text == "0" && (condition.test == is || condition.test == is_not)) return false;
  if (const std::size_t colon = text.find(':'); colon != text.npos && !query.fields.empty()) {
    const auto is_field = [&](auto part) { return text.substr(0, colon).ends_with(part); };
    if (std::ranges::none_of(split_whitespace(query.fields), is_field)) return false;
    text.remove_prefix(colon + 1);
    if (text == "0") return false;
  }
  if (query.counted == CountedState::keys && query.fields.empty()) return true;  // Any name counts.
  const auto has_number = [](std::string_view word) {  // The digit in the name A1 is none.
    const std::size_t digit = word.find_first_of("0123456789");
    return digit != word.npos &&
           (digit == 0 || word[0] == '-' || !std::ranges::all_of(word, is_name_character));
  };
  return std::ranges::any_of(split_whitespace(text), has_number);
}

class InvolvementFinder {
 public:
  explicit InvolvementFinder(const Scenario& scenario)
      : scenario_(scenario), involvement_(scenario.nodes.size(), Involvement::bystander) {
    if (scenario.servers.max_false_suspicions > 0) raise_all(Involvement::failover);
    add_cluster();
    for (const ViewSpec& view : scenario.views) add_view(view);
    for (const OperatorSpec& op : scenario.operators) {
      add_dependency(op.wait_for);
      for (const oper::PlanStep& step : op.steps) add_step(step);
      if (op.tool) add_tool(op);
    }
    for (const SessionSpec& session : scenario.clients.sessions) {
      for (const auto& [slot, node] : session.map) involve(node);
      involve(session.reads_from, Involvement::source);
    }
    for (const FaultSpec& fault : scenario.faults) add_fault(fault);
  }

  const std::vector<Involvement>& by_node() const { return involvement_; }
  const std::set<std::string>& shards() const { return shards_; }

 private:
  void raise_all(Involvement minimum) {
    for (Involvement& each : involvement_) each = std::max(each, minimum);
  }

  // A fault, or a command to a replica, can change the roles in a shard and affects all of it.
  void raise(const std::string& name, Involvement minimum) {
    const NodeSpec* const named = scenario_.node(name);
    if (named == nullptr) return;
    const bool involves_shard = named->replica_of || minimum == Involvement::failover;
    for (std::size_t i = 0; i < involvement_.size(); ++i) {
      const NodeSpec& node = scenario_.nodes[i];
      const bool is_in_shard =
          node.replica_of.value_or(node.name) == named->replica_of.value_or(named->name);
      if (&node == named || (involves_shard && is_in_shard)) {
        involvement_[i] = std::max(involvement_[i], minimum);
      }
    }
  }

  // Like raise(), for a node in whose place no other can stand. Ignores other actors.
  void involve(const std::string& name, Involvement minimum = Involvement::bystander) {
    if (scenario_.node(name) != nullptr) shards_.insert(find_initial_shard(scenario_, name));
    raise(name, minimum);
  }

  void involve_owners(protocol::SlotRange slots, Involvement minimum) {
    const auto overlaps = [&](const auto& owned) { return owned.value.overlaps(slots); };
    for (const NodeSpec& node : scenario_.nodes) {
      if (std::ranges::any_of(node.slots, overlaps)) involve(node.name.value, minimum);
    }
  }

  void add_cluster() {
    Scenario without_nodes = scenario_;
    without_nodes.nodes.clear();
    for (const protocol::SlotRange named : named_slots(without_nodes))
      involve_owners(named, Involvement::source);
    // Replicas that start with different views can keep them, so none represents another.
    const bool needs_replicas = std::ranges::any_of(scenario_.views, &ViewSpec::relies_on_epochs) ||
                                !scenario_.network.suppressed_heartbeats.empty();
    const std::vector<protocol::Epoch> epochs = list_initial_epochs(scenario_.nodes);
    for (std::size_t i = 0; i < epochs.size(); ++i) {
      const NodeSpec& node = scenario_.nodes[i];
      const auto is_foreign = [&](const KeysInSlot& keys) {
        return scenario_.find_owner(keys.slot.value) != &node;
      };
      if (!node.joined || (node.replica_of && needs_replicas) ||
          std::ranges::any_of(node.keys, is_foreign))
        involve(node.name.value);
      if (!node.replica_of) masters_by_epoch_.emplace(epochs[i], node.name.value);
    }
    for (const auto& [epoch, name] : masters_by_epoch_) {
      if (masters_by_epoch_.count(epoch) > 1) involve(name);
    }
  }

  void add_view(const ViewSpec& view) {
    raise_all(Involvement::full);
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
    // A node that has not joined knows none of the others, which says nothing about any of them.
    if (!scenario_.node(view.node.value)->joined) return;
    for (const auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      for (const std::string& name : *names) involve(name);
    }
    // A node with a stale current epoch may bump its config epoch to one that is already in use.
    for (const auto& [epoch, name] : masters_by_epoch_) {
      if (view.current_epoch && epoch > *view.current_epoch) involve(name);
    }
  }

  // Without the node that receives the step `label`, nothing could wait for it or test its reply.
  void add_dependency(const std::optional<Sourced<std::string>>& label) {
    if (!label) return;
    for (const OperatorSpec& op : scenario_.operators) {
      if (const auto* step = find_by(op.steps, &oper::PlanStep::label, *label))
        involve(find_step_subject(scenario_, *step));
    }
  }

  void add_step(const oper::PlanStep& step) {
    add_dependency(step.wait_for);
    if (step.only_if) add_dependency(step.only_if->step);
    if (!is_notification(step)) involve(step.to.value);
    if (find_step_subject(scenario_, step) == step.to.value) {
      for (const std::string& node : list_named_nodes(step)) involve(node);
    }
    for (const oper::Condition& condition : oper::list_conditions(step)) {
      raise(step.to.value, Involvement::failover);  // The procedure depends on its view.
      const auto slot = static_cast<protocol::Slot>(condition.number);
      if (condition.tests_slot()) involve_owners({slot, slot}, Involvement::bystander);
      using Test = oper::Condition::Test;
      if (condition.test == Test::epoch) raise_all(Involvement::source);  // Every rank matters.
      if (condition.test != Test::greatest_epoch) continue;
      for (const std::string& node : condition.nodes) raise(node, Involvement::full);
    }
    if (step.move) return add_move(step.move->from.value, step.move->to.value);
    if (const Query* const query = find_query(*step.send)) {
      // Unlike the topology, the keys differ from one bystander to the next.
      if (query->counted == CountedState::keys && step.send->slots.empty()) involve(step.to.value);
      return;
    }
    const std::string action = find_command_action(*step.send);
    const bool is_export = action == "MIGRATING" || action == "MIGRATE" || action == "MIGRATESLOTS";
    if (action != "NODE") raise(step.to.value, is_export ? Involvement::source : Involvement::full);
    const Involvement of_peer = action == "IMPORTING" ? Involvement::source : Involvement::full;
    for (const oper::CommandArg& arg : step.send->args) {
      if (arg.is_node()) raise(arg.text, of_peer);
      constexpr std::size_t kIdLength = 40;  // A literal ID can be that of any node.
      if (arg.text.size() == kIdLength) raise_all(Involvement::full);
    }
  }

  void add_move(const std::string& from, const std::string& to) {
    involve(from, Involvement::source);
    involve(to, Involvement::full);
  }

  void add_tool(const OperatorSpec& op) {
    const ToolSpec& tool = *op.tool;
    add_move(tool.from.value, tool.to.value);
    for (const auto& source : tool.sources) add_move(source.value, tool.to.value);
    if (tool.kind == oper::ToolKind::reshard) return;
    // fix takes the list of masters from the first node.
    if (tool.kind == oper::ToolKind::fix) involve(scenario_.nodes.front().name.value);
    if (!op.selects_slots() || !has_predictable_moves(scenario_))
      return raise_all(Involvement::full);
    for (const oper::SlotMove& move : list_planned_moves(scenario_, op))
      add_move(scenario_.nodes[move.from].name.value, scenario_.nodes[move.to].name.value);
  }

  void add_fault(const FaultSpec& fault) {
    const FaultSyntax& syntax = fault_syntax(fault.kind);
    if (fault.any && !syntax.targets_operators()) raise_all(Involvement::failover);
    // A partition that cuts off one node can make only that node fail.
    const bool isolates_first = syntax.targets_pairs() && fault.first_side_size == 1 &&
                                fault.actors.size() == scenario_.nodes.size();
    for (const auto& actor : fault.actors) {
      raise(actor.value, Involvement::failover);
      if (isolates_first) break;
    }
  }

  const Scenario& scenario_;
  std::vector<Involvement> involvement_;
  std::set<std::string> shards_;
  std::multimap<protocol::Epoch, std::string> masters_by_epoch_;
};

}  // namespace

bool has_default_views(const Scenario& scenario) {
  Scenario plain = scenario;
  plain.views.clear();
  separate_unjoined_nodes(plain);
  return scenario.views == plain.views;
}

bool has_fixed_epochs(const Scenario& scenario) {
  return std::ranges::any_of(scenario.views, &ViewSpec::relies_on_epochs) &&
         !has_default_views(scenario);
}

const std::string& find_step_subject(const Scenario& scenario, const oper::PlanStep& step) {
  const NodeSpec* const receiver = scenario.node(step.to.value);
  const bool awaits_member = receiver && !receiver->joined && step.until && is_query(*step.send) &&
                             step.until->test == oper::Condition::Test::master &&
                             step.until->nodes.size() == 1 && list_named_nodes(step).size() == 1;
  return awaits_member ? step.until->nodes.front() : step.to.value;
}

std::vector<Involvement> find_involvement(const Scenario& scenario) {
  return InvolvementFinder(scenario).by_node();
}

std::set<std::string> list_involved_shards(const Scenario& scenario) {
  return InvolvementFinder(scenario).shards();
}

std::vector<std::string> list_masters_at_risk(const Scenario& scenario) {
  std::set<std::string> targets, followed;
  for (const FaultSpec& fault : scenario.faults) {
    if (fault.kind != sim::FaultKind::crash && fault.kind != sim::FaultKind::pause &&
        fault.kind != sim::FaultKind::partition)
      continue;
    for (const std::string& name : list_fault_targets(scenario, fault)) targets.insert(name);
  }
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.send && find_command_action(*step.send) == "REPLICATE")
        followed.insert(step.send->args.back().text);
    }
  }
  return filter_to_vector(scenario.node_names(), [&](const std::string& name) {
    const NodeSpec& node = *scenario.node(name);
    return targets.contains(name) && !node.slots.empty() && node.keys.empty() &&
           node.key_ranges.empty() &&
           (followed.contains(name) || scenario.servers.persistence == Persistence::none);
  });
}

std::vector<std::string> list_named_targets(const Scenario& scenario, const FaultSpec& fault) {
  const std::vector<std::string> names = map_to_vector(fault.actors, &Sourced<std::string>::value);
  const auto is_listed = [&](const NodeSpec& node) { return contains(fault.actors, node.name); };
  if (!fault_syntax(fault.kind).targets_pairs() || !std::ranges::all_of(scenario.nodes, is_listed))
    return names;
  const auto middle = names.begin() + static_cast<std::ptrdiff_t>(fault.first_side_size);
  if (2 * fault.first_side_size <= names.size()) return {names.begin(), middle};
  return {middle, names.end()};
}

NodeSpec remove_identity(NodeSpec node) {
  node.name.value = node.ip = node.hostname = "";
  node.real_address.reset();
  node.id = node.replica_of = std::nullopt;
  node.slots.clear();
  node.keys.clear();
  node.key_ranges.clear();
  node.omitted_slots.clear();
  if (node.epoch) node.epoch->value = 0;
  return node;
}

std::map<std::string, std::string> assign_representatives(const Scenario& scenario,
                                                          std::vector<std::string> masters) {
  // The procedure in question involves them all.
  Scenario rest = scenario;
  if (rest.operators.size() == 1) rest.operators.clear();
  std::erase_if(rest.operators, std::mem_fn(&OperatorSpec::selects_slots));
  std::set<std::string> special = list_involved_shards(rest);
  for (const FaultSpec& fault : scenario.faults) {
    for (const std::string& name : list_named_targets(scenario, fault))
      special.insert(find_initial_shard(scenario, name));
  }
  for (const ViewSpec& view : scenario.views)
    special.insert(find_initial_shard(scenario, view.node.value));
  // These can single out a shard without naming it, as a stale current epoch does.
  if (std::ranges::any_of(scenario.views, &ViewSpec::relies_on_epochs) ||
      !scenario.network.suppressed_heartbeats.empty())
    special.insert(masters.begin(), masters.end());
  std::map<protocol::Epoch, std::string> by_epoch;
  for (const std::string& name : masters) {
    if (const auto& epoch = scenario.node(name)->epoch) by_epoch[epoch->value] = name;
  }
  if (!by_epoch.empty()) special.insert({by_epoch.begin()->second, by_epoch.rbegin()->second});

  std::vector<std::vector<std::tuple<NodeSpec, bool, bool>>> configurations;  // by master and node
  std::map<std::string, std::string> representatives;
  for (const std::string& name : masters) representatives[name] = name;
  std::erase_if(masters, [&](const std::string& name) { return special.contains(name); });
  for (const std::string& name : masters) {
    auto& shard = configurations.emplace_back();
    for (const NodeSpec& node : scenario.nodes) {
      if (find_initial_shard(scenario, node.name.value) != name) continue;
      shard.emplace_back(remove_identity(node), node.slots.empty(),
                         node.keys.empty() && node.key_ranges.empty());
    }
    representatives[name] = masters[*find_index(configurations, shard)];
  }
  return representatives;
}

bool has_predictable_moves(const Scenario& scenario) {
  if (std::ranges::none_of(scenario.operators, &OperatorSpec::selects_slots)) return true;
  const auto changes_slot = [](const oper::PlanStep& step) {
    return step.move || (!step.send->slots.empty() && !is_query(*step.send));
  };
  const auto moves = [&](auto& op) {
    return op.tool || std::ranges::any_of(op.steps, changes_slot);
  };
  // A rebalance also depends on which nodes have joined, whose views state the current epoch.
  const bool is_reshard = std::ranges::all_of(scenario.operators, [](const OperatorSpec& op) {
    return !op.tool || op.tool->kind == oper::ToolKind::reshard;
  });
  const auto may_change_plan = [&](const ViewSpec& view) {
    return is_reshard ? !view.epochs.empty() || !view.owners.empty() : view.relies_on_epochs();
  };
  return std::ranges::count_if(scenario.operators, moves) == 1 &&
         std::ranges::none_of(scenario.nodes, &NodeSpec::anchor) &&
         std::ranges::none_of(scenario.views, may_change_plan);
}

std::string find_command_action(const oper::PlanCommand& command) {
  const auto& args = command.args;
  if (args.size() < 2 || !equals_ignore_case(args[0].text, "CLUSTER"))
    return to_upper(args[0].text);
  const bool is_setslot = args.size() > 3 && equals_ignore_case(args[1].text, "SETSLOT");
  return to_upper(args[is_setslot ? 3 : 1].text);
}

PlannedMembers list_planned_members(const Scenario& scenario, const oper::Plan& steps) {
  std::map<std::string, bool> is_member, is_promoted;  // after the last step that concerns the node
  for (const oper::PlanStep& step : steps) {
    if (!step.send || step.only_if) continue;
    const std::string action = find_command_action(*step.send);
    const oper::CommandArg* const named =
        find_first_if(step.send->args, &oper::CommandArg::is_node);
    if (action == "MEET") is_member[step.to.value] = true;
    if (named && (action == "MEET" || action == "FORGET"))
      is_member[named->text] = action == "MEET";
    if (action == "FAILOVER")
      is_promoted[step.to.value] = to_upper(step.send->args.back().text) != "ABORT";
  }
  PlannedMembers planned;
  const std::set<std::string> outside = scenario.list_outside_nodes();
  for (const std::string& node : scenario.node_names()) {
    if (is_member.contains(node) && !is_member[node]) planned.leaving.push_back(node);
    if (is_member[node] && outside.contains(node)) planned.joining.push_back(node);
    if (is_promoted[node]) planned.promoted.push_back(node);
  }
  return planned;
}

std::map<std::string, std::string> map_joining_replicas(const Scenario& scenario) {
  std::map<std::string, std::string> masters;
  const std::set<std::string> outside = scenario.list_outside_nodes();
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (step.send && outside.contains(step.to.value) && step.send->args.back().is_node() &&
          find_command_action(*step.send) == "REPLICATE")
        masters[step.to.value] = step.send->args.back().text;
    }
  }
  return masters;
}

std::set<std::string> list_stray_claims(const Scenario& scenario) {
  std::multimap<protocol::Slot, const oper::PlanStep*> claims;
  std::vector<std::pair<protocol::SlotRange, std::string>> imports;  // each with its destination
  for (const OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      if (!step.send) continue;
      const std::string action = find_command_action(*step.send);
      for (const protocol::SlotRange range : step.send->slots) {
        if (action == "NODE") claims.emplace(range.first, &step);
        if (action == "IMPORTING" || action == "MIGRATION")
          imports.emplace_back(range, step.to.value);
        if (action != "MIGRATESLOTS") continue;
        for (const std::string& node : list_named_nodes(step)) imports.emplace_back(range, node);
      }
    }
  }
  std::map<const oper::PlanStep*, std::set<std::string>> holders;  // those that import its slot
  for (const auto& [range, node] : imports) {
    const auto end = claims.upper_bound(range.last);
    for (auto claim = claims.lower_bound(range.first); claim != end; ++claim)
      holders[claim->second].insert(find_initial_shard(scenario, node));
  }
  std::set<std::string> labels;
  for (const auto& [step, shards] : holders) {
    const auto* const named = find_first_if(step->send->args, &oper::CommandArg::is_node);
    if (named == nullptr) continue;
    const std::string shard = find_initial_shard(scenario, named->text);
    if (!shards.contains(shard) && !shards.contains(find_initial_shard(scenario, step->to.value)) &&
        scenario.find_owner(step->send->slots.front().first) != scenario.node(shard))
      labels.insert(step->label.value);
  }
  return labels;
}

std::string find_initial_shard(const Scenario& scenario, const std::string& name) {
  const NodeSpec* const node = scenario.node(name);
  return node != nullptr && node->replica_of ? node->replica_of->value : name;
}

bool is_query(const oper::PlanCommand& command) { return find_query(command) != nullptr; }

CountedState find_counted_state(const oper::Plan& plan, const oper::PlanStep& step) {
  constexpr Query kTransaction = {"EXEC",
                                  CountedState::keys};  // It has the replies of any queries.
  if (!step.send) return CountedState::none;
  const bool is_transaction = find_command_action(*step.send) == kTransaction.words;
  const Query* const query = is_transaction ? &kTransaction : find_query(*step.send);
  if (query == nullptr) return CountedState::none;
  std::vector<oper::Condition> conditions = step.expect;
  if (step.until) conditions.push_back(*step.until);
  for (const oper::PlanStep& other : plan) {
    if (other.only_if && other.only_if->step == step.label)
      conditions.push_back(other.only_if->condition);
  }
  const bool counts = std::ranges::any_of(conditions, std::bind_front(can_count, *query));
  return counts ? query->counted : CountedState::none;
}

bool is_notification(const oper::PlanStep& step) {
  if (!step.send) return false;
  const std::string action = find_command_action(*step.send);
  return is_query(*step.send) || action == "NODE" || action == "FORGET";
}

std::vector<std::string> list_named_nodes(const oper::PlanStep& step) {
  std::vector<std::string> names;
  if (step.move) names = {step.move->from.value, step.move->to.value};
  for (std::size_t i = 0; step.send && i < step.send->args.size(); ++i) {
    if (step.send->args[i].is_node()) names.push_back(step.send->args[i].text);
  }
  for (const oper::Condition& condition : oper::list_conditions(step))
    append_range(names, condition.nodes);
  return names;
}

}  // namespace slotlab::scenario
