#include "models/repair/candidates.h"

#include <algorithm>

namespace slotlab::cli {
namespace {

// Returns the node with the highest config epoch. REQUIRES: `nodes` is not empty.
std::string greatest(const std::set<std::string>& nodes, const Epochs& masters) {
  return *std::ranges::max_element(nodes, {}, [&](const std::string& node) {
    const auto at = masters.find(node);
    return at == masters.end() ? 0 : at->second;
  });
}

// Finds a node that peers still list as the owner but that has assigned the slot to another master.
// Returns that master, or an empty string.
std::string given_to(const Fate& fate, const Epochs& masters) {
  for (const auto& [giver, taker] : fate.says) {
    if (taker == giver || !masters.contains(taker)) continue;
    const bool had_it = std::ranges::any_of(fate.says, [&, &giver = giver](const auto& each) {
      return each.first != giver && each.second == giver;
    });
    if (had_it) return taker;
  }
  return {};
}

// Chooses the owner after the repair. A migration that clients may have observed is completed, not
// rolled back: while both nodes have keys, redirections work only from the source to the target.
std::string next_owner(const Fate& fate, const Epochs& masters) {
  for (const auto& [node, from] : fate.importing) {
    if (!masters.contains(node)) continue;
    const auto gives = [&, &node = node](const auto& mark) {
      return mark.second == node && fate.claims.contains(mark.first);
    };
    // A third node may have taken the slot. A source that is now a replica has only failed over.
    const bool overtaken =
        !fate.claims.empty() && !fate.claims.contains(from) && masters.contains(from);
    if (std::ranges::any_of(fate.migrating, gives) || (fate.may_have_keys(node) && !overtaken)) {
      return node;
    }
  }
  if (!fate.claims.empty()) return greatest(fate.claims, masters);
  if (!fate.importing.empty()) return fate.importing.begin()->first;
  if (!fate.holds.empty()) return *fate.holds.begin();
  if (std::string taker = given_to(fate, masters); !taker.empty()) return taker;
  for (const auto& [node, owner] : fate.says) {
    if (masters.contains(owner)) return owner;
  }
  return masters.begin()->first;
}

// Builds a plan that assigns the slot to `owner`: set it to importing, migrate all keys to it, let
// it claim the slot, update the former owners, and close the slot on all nodes. `bump` adds CLUSTER
// BUMPEPOCH; `notify_all` sends SETSLOT NODE to every master whose view differs.
std::vector<Act> bring(Fate fate, const Epochs& masters, const std::string& owner, bool bump,
                       bool tell_all) {
  std::vector<Act> acts;
  const auto set = [&](const std::string& node, const std::string& what) {
    acts.push_back({.to = node, .words = "CLUSTER SETSLOT % " + what});
  };
  // An importing node that has no keys and receives no redirections is closed first: on Valkey it
  // could otherwise take the slot when the source releases it.
  std::erase_if(fate.importing, [&](const auto& open) {
    const std::string& node = open.first;
    const auto redirects = [&](const auto& each) { return each.second == node; };
    const bool idle = node != owner && !fate.may_have_keys(node) &&
                      std::ranges::none_of(fate.migrating, redirects);
    if (idle) set(node, "STABLE");
    return idle;
  });
  const bool claims = fate.claims.contains(owner);
  const auto says = fate.says.find(owner);
  const bool says_nobody = says == fate.says.end() || says->second.empty();
  std::set<std::string> others = fate.claims;
  others.insert(fate.holds.begin(), fate.holds.end());
  others.erase(owner);
  // An importing node that knows no live owner cannot receive keys and ignores gossip about the
  // slot, so set the current owner first.
  if (!claims && (says_nobody || !masters.contains(says->second)) && !fate.claims.empty()) {
    set(owner, "NODE " + *fate.claims.begin());
  }
  if (!claims && !others.empty() && !fate.importing.contains(owner)) {
    set(owner, "IMPORTING " + *others.begin());
  }
  // Orphaned copies are older than an owner's, so migrate them first.
  for (const std::string& other : others) {
    if (fate.claims.contains(other)) continue;
    if (!fate.importing.contains(other)) set(other, "IMPORTING " + owner);
    acts.push_back({.to = other, .move_to = owner});
  }
  for (const std::string& other : fate.claims) {
    if (other == owner) continue;
    const auto mark = fate.migrating.find(other);
    if (mark == fate.migrating.end() || mark->second != owner) set(other, "MIGRATING " + owner);
    acts.push_back({.to = other, .move_to = owner, .replace = true});
  }
  if (!claims) {
    if (says_nobody && !fate.importing.contains(owner) && others.empty()) {
      acts.push_back({.to = owner, .words = "CLUSTER ADDSLOTS %"});
    } else {
      set(owner, "NODE " + owner);
    }
  }
  if (bump) acts.push_back({.to = owner, .words = "CLUSTER BUMPEPOCH"});
  for (const auto& [node, said] : fate.says) {
    const bool lets_go = fate.claims.contains(node) || (tell_all && said != owner);
    if (node != owner && lets_go) set(node, "NODE " + owner);
  }
  std::set<std::string> marked;
  for (const auto& [node, to] : fate.migrating) {
    if (!fate.claims.contains(node) || node == owner) marked.insert(node);
  }
  for (const auto& [node, from] : fate.importing) {
    if (node != owner || claims) marked.insert(node);
  }
  for (const std::string& other : others) {
    if (!fate.claims.contains(other)) marked.insert(other);
  }
  for (const std::string& node : marked) set(node, "STABLE");
  return acts;
}

}  // namespace

std::vector<std::vector<Act>> remedies_of(const Fate& fate, const Epochs& masters) {
  if (masters.empty()) return {};
  // The owner's copy of a duplicate key is the newer one. It overwrites the other copy only if the
  // slot moves to that node, so every node with keys is a candidate owner.
  std::vector<std::string> owners = {next_owner(fate, masters)};
  for (const auto* others : {&fate.holds, &fate.claims}) {
    for (const std::string& node : *others) {
      if (std::ranges::find(owners, node) == owners.end()) owners.push_back(node);
    }
  }
  std::vector<std::vector<Act>> all;
  for (const std::string& owner : owners) {
    for (const auto& [bump, tell_all] : {std::pair(false, false), std::pair(false, true),
                                         std::pair(true, false), std::pair(true, true)}) {
      std::vector<Act> acts = bring(fate, masters, owner, bump, tell_all);
      if (!acts.empty() && std::ranges::find(all, acts) == all.end()) {
        all.push_back(std::move(acts));
      }
    }
  }
  return all;
}

std::vector<Temptation> temptations_of(const Fate& fate) {
  std::vector<Temptation> all;
  std::vector<Act> stable;
  std::set<std::string> marked;
  for (const auto* marks : {&fate.migrating, &fate.importing}) {
    for (const auto& [node, other] : *marks) marked.insert(node);
  }
  for (const std::string& node : marked) {
    stable.push_back({.to = node, .words = "CLUSTER SETSLOT % STABLE"});
  }
  if (!stable.empty())
    all.push_back({.name = "SETSLOT STABLE wherever the slot is open", .acts = stable});
  for (const auto& [node, from] : fate.importing) {
    if (fate.claims.contains(node)) continue;
    if (fate.claims.empty()) {
      all.push_back({.name = "SETSLOT NODE on " + from + " to take the slot back",
                     .acts = {{.to = from, .words = "CLUSTER SETSLOT % NODE " + from}}});
    } else {
      all.push_back({.name = "SETSLOT NODE on " + node + " before all keys are migrated",
                     .acts = {{.to = node, .words = "CLUSTER SETSLOT % NODE " + node}}});
    }
  }
  if (fate.marked()) all.push_back({.name = "redis-cli --cluster fix", .acts = {}, .fix = true});
  return all;
}

Recall recall_of(const std::string& source, const std::string& target, bool by_target) {
  if (!by_target) {
    const Act cancel{.to = source, .words = "CLUSTER CANCELSLOTMIGRATIONS"};
    return {.begin = {.to = source, .words = "CLUSTER MIGRATESLOTS SLOTSRANGE % % NODE " + target},
            .acts = {cancel},
            .unwise = {.name = cancel.words + " during the handover", .acts = {cancel}}};
  }
  // Cancel on the target first: it treats a cancellation on the source as a lost connection and
  // restarts the migration. The source rejects SETSLOT until it has cancelled as well.
  const auto cancel = [](const std::string& node) {
    return Act{.to = node, .words = "CLUSTER MIGRATION CANCEL ALL", .counts = true};
  };
  return {.begin = {.to = target, .words = "CLUSTER MIGRATION IMPORT % %"},
          .acts = {cancel(target), cancel(source)},
          .unwise = {.name = cancel(source).words + " on " + source + " first",
                     .acts = {cancel(source)}}};
}

}  // namespace slotlab::cli
