// A scenario gives the slot at most one owner, and lists how each node's view deviates from that.
// In the SlotStatus, `claimants` are the masters that list themselves as the owner, `holders` those
// with keys, and `views` maps each master to the owner that it lists.
#include "tools/analysis/diagnose/plan/slot_scenario.h"

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/input_error.h"
#include "tools/analysis/diagnose/plan/steps.h"

namespace slotlab::repair {
namespace {

constexpr std::size_t kMinVoters = 3;  // the smallest cluster that can elect a replica
constexpr std::size_t kMaxModelNodes = 16;

void require(bool condition, const char* reason) {
  if (!condition) throw InputError(reason);
}

// The constructor selects the nodes of the scenario (`nodes_`). build() describes them and their
// views. map_owner() and map_peer() replace each reference to a node that was not selected.
class SlotScenarioBuilder {
 public:
  SlotScenarioBuilder(const SlotContext& context, bool with_replicas)
      : context_(context), topology_(context.topology), status_(context.status) {
    nodes_ = context.list_involved();
    select_listed_owners();
    select_one_master_per_view();
    select_voters();
    if (with_replicas) select_replicas();
    require(!nodes_.empty(), "no master is running");
    require(nodes_.size() <= kMaxModelNodes, "too many nodes are involved");
    // Of several claimants, any can be the owner: the others keep their claims in their own views.
    for (const std::string& name : status_.claimants) {
      if (nodes_.contains(name)) owner_ = name;
    }
  }

  scenario::Scenario build(const oper::Plan& plan) const {
    scenario::Scenario out;
    out.dialects = {{.value = context_.evidence.dialect, .at = {}}};
    out.current_epoch = {{.value = find_current_epoch(), .at = {}}};
    for (const bool replicas : {false, true}) {  // masters first
      for (const std::string& name : nodes_) {
        const Member& member = topology_.at(name);
        if (member.line.replica != replicas) continue;
        const int key_number = static_cast<int>(out.nodes.size()) + 1;
        out.nodes.push_back(make_node(member, key_number));
        add_view(member, out);
      }
    }
    if (plan.empty()) return out;
    scenario::OperatorSpec& op = out.operators.emplace_back();
    op.name.value = "operator";
    op.fair = true;  // it does not idle forever between two commands
    for (const oper::Step& step : plan) {
      if (nodes_.contains(step.to.value)) op.steps.push_back(restrict_step(step));
    }
    require(!op.steps.empty() && std::ranges::includes(nodes_, list_plan_nodes(op.steps)),
            "the plan involves a replica or a failed master");
    return out;
  }

 private:
  void select_listed_owners() {
    for (const auto& [viewer, owner] : status_.views) {
      if (topology_.is_running_master(owner)) nodes_.insert(owner);
    }
  }

  // If some masters list A as the owner and others B, the scenario needs a master of each group.
  void select_one_master_per_view() {
    Names represented;  // the owners that a selected master lists
    for (const auto& [viewer, owner] : status_.views) {
      if (nodes_.contains(viewer)) represented.insert(owner);
    }
    for (const auto& [viewer, owner] : status_.views) {
      if (represented.contains(owner) || !topology_.is_running_master(viewer)) continue;
      represented.insert(owner);
      nodes_.insert(viewer);
    }
  }

  void select_voters() {
    const auto is_voter = [&](const std::string& name) { return topology_.at(name).slots.any(); };
    for (const std::string& name : context_.list_voters()) {  // always adds the highest epoch
      nodes_.insert(name);
      if (static_cast<std::size_t>(std::ranges::count_if(nodes_, is_voter)) >= kMinVoters) break;
    }
  }

  // Adds one running replica of each selected master, if possible one without the nofailover flag.
  void select_replicas() {
    for (const std::string& name : Names(nodes_)) {  // a copy, because the loop inserts
      const auto replicas = topology_.list_running_replicas(topology_.at(name));
      const auto cannot_be_elected = [](const Member* each) { return each->line.no_failover; };
      if (!replicas.empty()) nodes_.insert(std::ranges::min(replicas, {}, cannot_be_elected)->name);
    }
  }

  protocol::Epoch find_current_epoch() const {
    protocol::Epoch epoch = 0;
    for (const auto& [name, member] : topology_.members) epoch = std::max(epoch, member.line.epoch);
    for (const auto& [name, view] : topology_.views) {
      epoch = std::max(epoch, view.table.current_epoch.value_or(0));
    }
    return epoch;
  }

  // Returns the unique key `number` (from 1), and the shared key 0 if duplicates are possible.
  scenario::KeysInSlot make_keys(int number) const {
    const std::string prefix = "{" + protocol::find_hash_tag(slot_range().value) + "}";
    scenario::KeysInSlot keys{.slot = {context_.slot}, .names = {}};
    keys.names.push_back({prefix + std::to_string(number)});
    if (status_.may_have_duplicates) keys.names.push_back({prefix + "0"});
    return keys;
  }

  scenario::NodeSpec make_node(const Member& member, int key_number) const {
    scenario::NodeSpec node;
    node.name.value = member.name;
    node.id = {{.value = member.line.id, .at = {}}};
    node.no_failover = member.line.no_failover;
    if (member.line.replica) {
      node.replica_of = {{.value = member.master, .at = {}}};
      return node;
    }
    node.epoch = {{.value = member.line.epoch, .at = {}}};
    // An anchor is one slot that stands for the master's other slots, so that it remains a voter.
    node.anchor = SlotSet(member.slots).reset(context_.slot).any();
    if (member.name == owner_) node.slots.push_back(slot_range());
    if (status_.holders.contains(member.name)) node.keys = {make_keys(key_number)};
    return node;
  }

  Sourced<protocol::SlotRange> slot_range() const {
    return {.value = {context_.slot, context_.slot}, .at = {}};
  }

  bool is_selected_master(const std::string& name) const {
    return nodes_.contains(name) && !topology_.at(name).line.replica;
  }

  // A slot whose owner is down or a replica is not served, just like an unassigned one.
  std::string map_owner(const std::string& name) const {
    return is_selected_master(name) ? name : "";
  }

  // A has the slot open towards B, but B is not in the scenario, for instance because it is down.
  // The plan must still close the slot on A, so the slot stays open with a substitute for B. The
  // first choice is the owner, which is the usual peer of an import, and then any other master.
  std::string map_peer(const std::string& viewer, const std::string& peer) const {
    if (peer.empty() || nodes_.contains(peer)) return peer;
    const auto is_other_master = [&](const std::string& name) {
      return is_selected_master(name) && name != viewer && name != topology_.at(viewer).master;
    };
    if (is_other_master(owner_)) return owner_;
    const std::string* other = find_first_if(nodes_, is_other_master);
    return other ? *other : viewer;  // itself, if there is no other master
  }

  void add_open_slot(const Member& member, const std::vector<protocol::OpenSlot>& open_slots,
                     std::vector<scenario::ViewSpec::SlotEntry>& entries) const {
    const auto* open = find_by(open_slots, &protocol::OpenSlot::slot, context_.slot);
    if (open == nullptr) return;
    const Member* listed = topology_.find_by_id(open->id);
    require(listed != nullptr, "an open slot refers to an unknown node");
    entries.push_back({slot_range(), map_peer(member.name, listed->name)});
  }

  // Returns, by name, how the viewer's CLUSTER NODES lists its peers among the selected masters.
  // Member::seen_by has only the lines of other nodes, so the viewer's own line is not included.
  std::map<std::string, protocol::NodeLine> list_seen_masters(const Member& viewer) const {
    std::map<std::string, protocol::NodeLine> lines;
    for (const std::string& name : nodes_) {
      const protocol::NodeLine* line = find_or_null(topology_.at(name).seen_by, viewer.name);
      if (is_selected_master(name) && line != nullptr && !line->replica) lines[name] = *line;
    }
    return lines;
  }

  // Returns the selected master that `viewer` lists as the slot's owner, or "". Unlike
  // `status_.views`, this also covers a viewer that is a replica.
  std::string find_seen_owner(const Member& viewer) const {
    if (status_.claimants.contains(viewer.name)) return viewer.name;
    if (!viewer.replied) return owner_;  // an unread view is taken as correct
    for (const auto& [name, line] : list_seen_masters(viewer)) {
      if (make_slot_set(line.slots)[context_.slot]) return name;
    }
    return "";
  }

  // Adds how the member's view deviates, if it does: stale epochs, another owner, an open slot.
  void add_view(const Member& member, scenario::Scenario& out) const {
    scenario::ViewSpec view;
    view.node.value = member.name;
    const scenario::ViewSpec converged = view;
    for (const auto& [name, line] : list_seen_masters(member)) {
      if (line.epoch != topology_.at(name).line.epoch) view.epochs.emplace_back(name, line.epoch);
    }
    // The model has only the slots that the scenario mentions, so always mention an unowned one.
    const std::string seen_owner = find_seen_owner(member);
    if (seen_owner != owner_ || owner_.empty()) view.owners.push_back({slot_range(), seen_owner});
    // Omit an open slot that only a replica has: no plan can close it, and it matters only after
    // a promotion.
    const std::string& master = member.line.replica ? member.master : member.name;
    if (status_.migrating.contains(master))
      add_open_slot(member, member.line.migrating, view.migrating);
    if (status_.importing.contains(master))
      add_open_slot(member, member.line.importing, view.importing);
    if (view != converged) out.views.push_back(std::move(view));
  }

  // Adapts the conditions of a step to the selected nodes. A condition on the receiver's view is
  // either about one node ("B has epoch 3") or about the slot ("B owns it"). If B is not selected,
  // the first kind is dropped. In the second kind, B is replaced just as it is in the views.
  oper::Step restrict_step(oper::Step step) const {
    std::erase_if(step.expect, [&](const oper::Condition& each) {
      const bool tests_one_node = each.tests_view() && !each.tests_slot();
      return tests_one_node && !nodes_.contains(each.nodes.front());
    });
    for (oper::Condition& condition : step.expect) {
      if (!condition.tests_slot()) continue;
      for (std::string& name : condition.nodes) {
        name = condition.test == Test::owner ? map_owner(name) : map_peer(step.to.value, name);
      }
    }
    return step;
  }

  const SlotContext& context_;
  const Topology& topology_;
  const SlotStatus& status_;
  Names nodes_;
  std::string owner_;  // a selected master that claims the slot, or empty
};

}  // namespace

std::vector<std::string> SlotContext::list_voters() const {
  std::vector<std::string> voters;
  for (const auto& [name, member] : topology.members) {
    if (member.is_running_master() && member.is_owner()) voters.push_back(name);
  }
  std::ranges::stable_sort(voters, std::greater(),
                           [&](const std::string& name) { return topology.at(name).line.epoch; });
  return voters;
}

Names SlotContext::list_involved() const {
  Names nodes = status.list_nodes();
  std::erase_if(nodes, [&](const std::string& name) { return !topology.is_running_master(name); });
  return nodes;
}

scenario::Scenario reduce_to_slot(const SlotContext& context, const oper::Plan& plan,
                                  bool with_replicas) {
  return SlotScenarioBuilder(context, with_replicas).build(plan);
}

}  // namespace slotlab::repair
