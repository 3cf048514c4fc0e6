// Derives each step's preconditions by tracking the slot's state through the plan.
#include "models/repair/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/persistence/nodes_text.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

class PlanBuilder {
 public:
  PlanBuilder(const PlanContext& context, const SlotStatus& status, std::string slot)
      : context_(context), state_(status), slot_(std::move(slot)) {}

  RepairPlan build(const std::vector<Act>& acts) {
    const std::set<std::string> owners = state_.claimants;
    std::set<std::string> involved = owners;
    bool changes_slot = false;
    for (const Act& act : acts) {
      involved.insert(act.to);
      if (!act.move_to.empty()) involved.insert(act.move_to);
      changes_slot = changes_slot || !act.move_to.empty() || act.words.find('%') != act.words.npos;
    }
    for (const auto* open : {&state_.migrating, &state_.importing}) {
      for (const auto& [node, peer] : *open) {
        if (state_.views.contains(peer)) involved.insert(peer);
      }
    }
    RepairPlan plan;
    for (const std::string& node : involved) {
      require(node, "master", id(node), fmt::format("is master {:.8}", id(node)));
      if (const auto& epoch = context_.cluster.scenario.node(node)->epoch) {
        require(node, "epoch", std::to_string(epoch->value),
                fmt::format("has config epoch {}", epoch->value));
      }
      if (changes_slot && context_.may_have_databases) {
        require(node, "only-db0", "", "has keys in db0 only");
      }
    }
    for (const Act& act : acts) {
      if (act.move_to.empty() || context_.evidence.memory.contains(id(act.move_to))) continue;
      require(act.move_to, "no-eviction", "", "has maxmemory 0 or policy noeviction");
    }
    plan.preconditions = std::exchange(required_, {});
    for (const std::string& node : involved) {
      if (changes_slot) require_initial_state(node);
    }
    for (const Act& act : acts) {
      plan.steps.push_back(act.move_to.empty() ? send(act) : migrate(act));
      plan.steps.back().preconditions = std::exchange(required_, {});
    }
    for (const std::string& owner : owners) {
      if (released_.contains(owner)) plan.former_owners.insert(owner);
    }
    return plan;
  }

 private:
  const std::string& id(const std::string& node) const {
    return context_.cluster.scenario.node(node)->id->value;
  }
  const std::string& address(const std::string& node) const {
    return context_.cluster.addresses.at(node);
  }

  void require(const std::string& node, const char* check, std::string value, std::string text) {
    Precondition condition{address(node), check, std::move(value), std::move(text)};
    if (std::ranges::count(required_, condition) == 0) required_.push_back(std::move(condition));
  }

  void require_owner(const std::string& node, const std::string& owner) {
    require(node, "owner", owner.empty() ? "" : id(owner),
            owner.empty()   ? "lists the slot as unassigned"
            : owner == node ? "owns the slot"
                            : "lists " + address(owner) + " as owner");
  }

  void require_empty(const std::string& node) {
    require(node, "no-keys", "", "has no key in the slot");
  }

  // Requires the node's current role: whether it owns, migrates or imports the slot.
  void require_role(const std::string& node) {
    if (state_.claimants.contains(node)) require_owner(node, node);
    if (const auto to = state_.migrating.find(node); to != state_.migrating.end()) {
      require(node, "migrating", id(to->second), "is MIGRATING to " + address(to->second));
    } else if (const auto from = state_.importing.find(node); from != state_.importing.end()) {
      require(node, "importing", id(from->second), "is IMPORTING from " + address(from->second));
    } else {
      require(node, "stable", "", "is neither MIGRATING nor IMPORTING");
    }
  }

  void require_initial_state(const std::string& node) {
    if (state_.views.contains(node)) require_owner(node, state_.views.at(node));
    require_role(node);
    // Clients can add keys to an owner or an importing node at any time.
    const bool writable = state_.claimants.contains(node) || state_.importing.contains(node);
    if (!writable && !state_.holders.contains(node) && !state_.possible_holders.contains(node)) {
      require_empty(node);
    }
  }

  void append_address(const std::string& node, std::vector<std::string>& args) const {
    const auto colon = address(node).rfind(':');
    args.insert(args.end(), {address(node).substr(0, colon), address(node).substr(colon + 1)});
  }

  // CLUSTER MEET needs the bus port unless it is the default.
  void append_bus_port(const std::string& name, std::vector<std::string>& args) const {
    for (const scenario::NodesDump& dump : context_.dumps) {
      const node::NodesText view = node::parse_nodes_text(dump.text, dump.file);
      for (const node::NodeLine& line : view.nodes) {
        if (!line.myself || line.id != id(name) || line.bus_port == line.port + 10000) continue;
        args.push_back(std::to_string(line.bus_port));
      }
    }
  }

  PlanStep migrate(const Act& act) {
    require_role(act.to);
    require_role(act.move_to);
    drained_.insert(act.to);
    std::vector<std::string> args = {"MIGRATE"};
    append_address(act.move_to, args);
    args.insert(args.end(), {"", "0", "60000"});
    if (act.replace) args.emplace_back("REPLACE");
    const std::vector<std::string>& auth = context_.evidence.migrate_auth;
    args.insert(args.end(), auth.begin(), auth.end());
    args.insert(args.end(), {"KEYS", "<keys>"});
    return {.node = address(act.to),
            .command = std::move(args),
            .keys_from = {"CLUSTER", "GETKEYSINSLOT", slot_, "100"},
            .expect = {"OK", "NOKEY"}};
  }

  PlanStep send(const Act& act) {
    PlanStep step{.node = address(act.to), .expect = {act.counts ? "<integer>" : "OK"}};
    const std::vector<std::string_view> args = split_whitespace(act.words);
    const std::string_view action = args[1] == "SETSLOT" ? args[3] : args[1];
    for (const std::string_view view : args) {
      const std::string arg(view);
      if (context_.cluster.scenario.node(arg) == nullptr) {
        step.command.push_back(arg == "%" ? slot_ : arg);
      } else if (action == "MEET") {
        append_address(arg, step.command);
        append_bus_port(arg, step.command);
      } else {
        step.command.push_back(id(arg));
      }
    }
    if (action == "BUMPEPOCH") step.expect = {"BUMPED", "STILL"};
    track(act.to, action, std::string(args.back()));
    return step;
  }

  // Adds the preconditions of a command and applies its effect. `peer` is its last argument.
  void track(const std::string& node, std::string_view action, const std::string& peer) {
    if (action == "MEET") {
      require(node, "unknown-node", id(peer), "does not list " + address(peer));
    } else if (action == "MIGRATION" || action == "CANCELSLOTMIGRATIONS") {
      require(node, "no-handover", "", "lists no atomic slot migration in its handover phase");
    } else if (action == "IMPORTING" || action == "MIGRATING") {
      require_role(node);
      require_role(peer);
      (action == "IMPORTING" ? state_.importing : state_.migrating)[node] = peer;
    } else if (action == "ADDSLOTS" || (action == "NODE" && peer == node)) {
      require_role(node);
      for (const std::string& source : drained_) require_empty(source);
      state_.claimants = {node};
      state_.importing.erase(node);
    } else if (action == "BUMPEPOCH") {
      require_owner(node, node);
    } else if (action == "NODE") {
      require_owner(peer, peer);
      released_.insert(node);
      if (drained_.contains(node)) require_empty(node);
    } else {  // STABLE
      for (const std::string& owner : state_.claimants) {
        if (!drained_.contains(owner)) require_owner(owner, owner);
      }
      if (!state_.claimants.contains(node)) require_empty(node);
    }
  }

  const PlanContext& context_;
  SlotStatus state_;
  std::string slot_;
  std::set<std::string> drained_;       // nodes whose keys earlier steps have migrated
  std::set<std::string> released_;      // nodes that have assigned the slot to another
  std::vector<Precondition> required_;  // for the step that is being built
};

}  // namespace

RepairPlan make_plan(const PlanContext& context, const SlotStatus& status,
                     const std::vector<protocol::Slot>& slots, const std::vector<Act>& acts) {
  return PlanBuilder(context, status, slots.size() == 1 ? std::to_string(slots[0]) : "<slot>")
      .build(acts);
}

std::string substitute_addresses(const scenario::ImportResult& cluster, const std::string& text) {
  const auto is_name_char = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-';
  };
  std::string out;
  for (std::size_t i = 0; i < text.size();) {
    std::size_t end = i;
    while (end < text.size() && is_name_char(text[end])) ++end;
    const std::string token = text.substr(i, std::max<std::size_t>(end - i, 1));
    const auto it = cluster.addresses.find(token);
    out += it == cluster.addresses.end() ? token : it->second;
    i += token.size();
  }
  return out;
}

}  // namespace slotlab::cli
