// Derives each step's preconditions by tracking the slot's state through the plan.
#include "models/repair/preconditions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace slotlab::repair {
namespace {

// Returns the subcommand of CLUSTER, or the action of CLUSTER SETSLOT.
const std::string& find_action(const oper::Command& command) {
  return command.args[command.args[1].text == "SETSLOT" ? 3 : 1].text;
}

class ConditionBuilder {
 public:
  ConditionBuilder(const Evidence& evidence, const scenario::ImportResult& cluster,
                   const SlotStatus& status)
      : evidence_(evidence), cluster_(cluster), state_(status) {}

  PlanConditions build(const oper::Plan& plan) {
    const std::set<std::string> owners = state_.claimants;
    std::set<std::string> involved = owners;
    bool changes_slot = false;
    for (const oper::Step& step : plan) {
      involved.insert(step.to.value);
      if (step.move) involved.insert(step.move->to.value);
      changes_slot = changes_slot || step.move || !step.send->slots.empty();
    }
    for (const auto* open : {&state_.migrating, &state_.importing}) {
      for (const auto& [node, peer] : *open) {
        if (state_.views.contains(peer)) involved.insert(peer);
      }
    }
    const bool may_have_databases =
        evidence_.supports_databases() || evidence_.versions.size() != 1;
    PlanConditions conditions;
    for (const std::string& node : involved) {
      require(node, "master", id(node), fmt::format("is master {:.8}", id(node)));
      if (const auto& epoch = cluster_.scenario.node(node)->epoch) {
        require(node, "epoch", std::to_string(epoch->value),
                fmt::format("has config epoch {}", epoch->value));
      }
      if (changes_slot && may_have_databases) {
        require(node, "only-db0", "", "has keys in db0 only");
      }
    }
    for (const oper::Step& step : plan) {
      if (!step.move || evidence_.memory.contains(id(step.move->to.value))) continue;
      require(step.move->to.value, "no-eviction", "", "has maxmemory 0 or policy noeviction");
    }
    conditions.initial = std::exchange(required_, {});
    for (const std::string& node : involved) {
      if (changes_slot) require_initial_state(node);
    }
    for (const oper::Step& step : plan) {
      if (step.move) {
        track_migration(*step.move);
      } else {
        track_command(step.to.value, find_action(*step.send), step.send->args.back().text);
      }
      conditions.by_step.push_back(std::exchange(required_, {}));
    }
    for (const std::string& owner : owners) {
      if (released_.contains(owner)) conditions.former_owners.insert(owner);
    }
    return conditions;
  }

 private:
  const std::string& id(const std::string& node) const {
    return cluster_.scenario.node(node)->id->value;
  }
  const std::string& address(const std::string& node) const { return cluster_.addresses.at(node); }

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

  void track_migration(const oper::MigrateKeys& move) {
    require_role(move.from.value);
    require_role(move.to.value);
    drained_.insert(move.from.value);
  }

  // Adds the preconditions of a command and applies its effect. `peer` is its last argument.
  void track_command(const std::string& node, std::string_view action, const std::string& peer) {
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

  const Evidence& evidence_;
  const scenario::ImportResult& cluster_;
  SlotStatus state_;
  std::set<std::string> drained_;       // nodes whose keys earlier steps have migrated
  std::set<std::string> released_;      // nodes that have assigned the slot to another
  std::vector<Precondition> required_;  // for the current step
};

}  // namespace

PlanConditions derive_conditions(const Evidence& evidence, const scenario::ImportResult& cluster,
                                 const SlotStatus& status, const oper::Plan& plan) {
  return ConditionBuilder(evidence, cluster, status).build(plan);
}

std::vector<std::string> list_expected_replies(const oper::Step& step) {
  if (step.move) return {"OK", "NOKEY"};
  if (find_action(*step.send) == "BUMPEPOCH") return {"BUMPED", "STILL"};
  if (find_action(*step.send) == "MIGRATION") return {"<integer>"};  // number of cancelled tasks
  return {"OK"};
}

}  // namespace slotlab::repair
