#include "models/repair/slot_scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "models/protocol/key_slot.h"
#include "sim/base/input_error.h"

namespace slotlab::repair {

namespace {

using protocol::Slot;
using scenario::Scenario;

constexpr std::size_t kMaxClients = 16;  // the limit of client::ClientsSpec

bool contains(const protocol::SlotRange& range, Slot slot) {
  return range.first <= slot && slot <= range.last;
}

// Removes replicas and failed masters without slots; the report lists both as assumptions.
// References to a replica are redirected to its master, and references to a failed master to the
// slot's owner: an importing node only tests whether the state is set, not which node it names.
void keep_live_masters(const SlotContext& context, Scenario& cluster) {
  std::map<std::string, std::string> omitted;  // omitted node -> its substitute
  protocol::Epoch max_epoch = cluster.current_epoch ? cluster.current_epoch->value : 0;
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (node.replica_of) omitted[node.name.value] = node.replica_of->value;
    if (node.epoch) max_epoch = std::max(max_epoch, node.epoch->value);
  }
  for (const std::string& name : context.retired) {
    omitted[name] = context.status.claimants.empty() ? "" : *context.status.claimants.begin();
    cluster.current_epoch = {{.value = max_epoch, .at = {}}};
  }
  const auto is_omitted = [&](const std::string& name) { return omitted.contains(name); };
  std::erase_if(cluster.nodes, [&](const auto& node) { return is_omitted(node.name.value); });
  std::erase_if(cluster.views, [&](const auto& view) { return is_omitted(view.node.value); });
  for (scenario::ViewSpec& view : cluster.views) {
    // A slot with a failed owner is not served, just like an unassigned one.
    for (auto& owner : view.owners) {
      if (context.retired.contains(owner.node)) owner.node.clear();
    }
    for (auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      for (auto& entry : *entries) {
        if (is_omitted(entry.node)) entry.node = omitted[entry.node];
      }
    }
    for (auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      std::erase_if(*names, is_omitted);
    }
    std::erase_if(view.epochs, [&](const auto& each) { return is_omitted(each.first); });
    std::erase_if(view.replicas, [&](const auto& each) {
      return is_omitted(each.first) || is_omitted(each.second);
    });
  }
}

}  // namespace

Scenario reduce_to_slot(const SlotContext& context) {
  Scenario out = context.cluster;
  out.checks.clear();
  out.expects.clear();
  keep_live_masters(context, out);
  const Slot slot = context.slot;
  const protocol::SlotRange single_slot{slot, slot};
  for (scenario::NodeSpec& node : out.nodes) {
    const bool owns = std::ranges::any_of(
        node.slots, [&](const auto& range) { return contains(range.value, slot); });
    const bool has_more =
        node.slots.size() > 1 || (node.slots.size() == 1 && !(node.slots[0].value == single_slot));
    node.anchor = node.anchor || (has_more || (!owns && !node.slots.empty()));
    node.slots.clear();
    if (owns) node.slots.push_back({.value = single_slot, .at = {}});
  }
  for (scenario::ViewSpec& view : out.views) {
    for (auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      std::erase_if(*entries,
                    [&](const auto& entry) { return !contains(entry.slots.value, slot); });
      for (auto& entry : *entries) entry.slots.value = single_slot;
    }
  }
  std::erase_if(out.views, [](const scenario::ViewSpec& view) {
    scenario::ViewSpec empty_view;
    empty_view.node = view.node;
    return view == empty_view;
  });
  // Give each holder a distinct key. If duplicates are possible, as after an interrupted MIGRATE,
  // also give all holders a common key.
  std::set<std::string> holders = context.status.holders;
  holders.insert(context.status.possible_holders.begin(), context.status.possible_holders.end());
  const bool shared = holders.size() > 1 && (context.status.may_have_duplicates ||
                                             !context.status.possible_holders.empty());
  int number = 0;
  for (scenario::NodeSpec& node : out.nodes) {
    if (!holders.contains(node.name.value)) continue;
    scenario::KeysInSlot keys{.slot = {.value = slot, .at = {}}, .names = {}};
    keys.names.push_back({.value = make_key_in_slot(slot, ++number), .at = {}});
    if (shared) keys.names.push_back({.value = make_key_in_slot(slot, 0), .at = {}});
    node.keys = {keys};
  }
  return out;
}

void require_representable(const Scenario& reduced) {
  const auto require = [](bool condition, const char* reason) {
    if (!condition) throw InputError(reason);
  };
  const auto require_node = [&](const std::string& name) {
    require(reduced.node(name) != nullptr, "it involves a replica or a failed master");
  };
  require(!reduced.nodes.empty(), "no master is running");
  require(reduced.clients.sessions.size() <= kMaxClients, "too many nodes have keys of the slot");
  for (const scenario::ViewSpec& view : reduced.views) {
    for (const auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      require(entries->size() <= 1, "a node lists the slot twice");
      for (const auto& entry : *entries) {
        const bool unassigned = entries == &view.owners && entry.node.empty();
        if (!unassigned) require_node(entry.node);
        require(std::ranges::count(view.unknown, entry.node) == 0,
                "a node refers to a master that it does not know");
      }
    }
    for (const auto& [replica, master] : view.replicas) {
      require(replica != master, "a node is listed as its own replica");
    }
  }
  for (const scenario::OperatorSpec& op : reduced.operators) {
    for (const oper::Step& step : op.steps) {
      require_node(step.to.value);
      for (const auto& arg :
           step.move ? oper::make_migrate_args(*step.move, {}) : step.send->args) {
        if (arg.is_node()) require_node(arg.text);
      }
    }
  }
}

std::string make_key_in_slot(Slot slot, int number) {
  for (int i = 0;; ++i) {
    const std::string key = fmt::format("key{}", i);
    if (protocol::key_slot(key) == slot && number-- == 0) return key;
  }
}

}  // namespace slotlab::repair
