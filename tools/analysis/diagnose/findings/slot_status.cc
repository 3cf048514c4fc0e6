#include "tools/analysis/diagnose/findings/slot_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/assert.h"

namespace slotlab::repair {
namespace {

// Indexes the masters' claims, views, open slots and keys by slot, and then visits each slot once.
class SlotClassifier {
 public:
  explicit SlotClassifier(const Topology& topology) : topology_(topology) {
    for (const auto& [name, member] : topology.members) {
      if (member.line.replica) continue;
      masters_.push_back(&member);
      boundaries_ |= member.slots ^ (member.slots << 1);  // where its ranges start and end
      add_view(member);
      for (const auto& open : member.line.migrating)
        open_[open.slot].migrating[name] = find_name(open);
      for (const auto& open : member.line.importing)
        open_[open.slot].importing[name] = find_name(open);
      for (const auto& [slot, keys] : member.facts.keys.slots) {
        if (keys.count > 0) holders_[slot].push_back(&member);
      }
    }
  }

  // Ownership is recomputed only at `boundaries_`, because it is the same between two of them.
  std::map<SlotStatus, SlotGroup> run() const {
    std::map<SlotStatus, SlotGroup> groups;
    SlotStatus ownership;
    bool agreed = false;
    for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
      if (slot == 0 || boundaries_[slot]) {
        ownership = compute_ownership(slot);
        agreed = ownership.is_healthy();
      }
      const auto owns = [&](const Member* holder) { return holder->slots[slot]; };
      if (agreed && !open_.contains(slot) && std::ranges::all_of(holders_[slot], owns)) continue;
      SlotStatus status = ownership;
      add_open_states(slot, status);
      add_keys(slot, status);
      SlotGroup& group = groups[std::move(status)];
      group.slots.push_back(slot);
      for (const Member* holder : holders_[slot]) {
        group.keys[holder->name] += holder->facts.keys.slots.at(slot).count;
      }
    }
    return groups;
  }

 private:
  struct SlotMap {
    const std::string* viewer;               // the master whose view this is
    std::vector<const std::string*> owners;  // by slot; null if unassigned
  };

  std::string find_name(const protocol::OpenSlot& open) const {
    const Member* peer = topology_.find_by_id(open.id);
    return peer == nullptr ? "" : peer->name;
  }

  void add_view(const Member& master) {
    const auto view = topology_.views.find(master.name);
    if (view == topology_.views.end()) return;
    std::vector<const std::string*> owners(protocol::kSlots);
    for (const protocol::NodeLine& line : view->second.table.nodes) {
      const std::string* owner = &topology_.names.at(line.id);
      for (const protocol::SlotRange& range : line.slots) {
        std::fill(owners.begin() + range.first, owners.begin() + range.last + 1, owner);
        boundaries_.set(range.first).set((range.last + 1u) % protocol::kSlots);
      }
    }
    maps_.push_back({&master.name, std::move(owners)});
  }

  SlotStatus compute_ownership(protocol::Slot slot) const {
    SlotStatus status;
    for (const Member* master : masters_) {
      if (master->slots[slot]) status.claimants.insert(master->name);
    }
    for (const SlotMap& map : maps_) {
      const std::string* owner = map.owners[slot];
      const auto is_unknown = [&](const std::string& claimant) {
        return topology_.at(claimant).unknown_to.contains(*map.viewer);
      };
      if (!owner && std::ranges::any_of(status.claimants, is_unknown)) continue;
      status.views.emplace_hint(status.views.end(), *map.viewer, owner ? *owner : "");
    }
    return status;
  }

  void add_open_states(protocol::Slot slot, SlotStatus& status) const {
    const auto open = open_.find(slot);
    if (open == open_.end()) return;
    status.migrating = open->second.migrating;
    status.importing = open->second.importing;
  }

  void add_keys(protocol::Slot slot, SlotStatus& status) const {
    std::set<std::string_view> distinct;
    std::uint64_t total = 0;
    for (const Member* holder : holders_[slot]) {
      const SlotKeys& keys = holder->facts.keys.slots.at(slot);
      status.holders.insert(holder->name);
      total += keys.count;
      if (keys.names.size() == keys.count) distinct.insert(keys.names.begin(), keys.names.end());
    }
    // Counts without names cannot rule out duplicates.
    status.may_have_duplicates = status.holders.size() > 1 && distinct.size() != total;
  }

  const Topology& topology_;
  std::vector<const Member*> masters_;
  std::vector<SlotMap> maps_;
  SlotSet boundaries_;  // slots whose ownership can differ from that of the previous slot
  std::map<protocol::Slot, SlotStatus> open_;  // only `migrating` and `importing` are set
  std::vector<std::vector<const Member*>> holders_{protocol::kSlots};
};

std::string describe_open_state(const std::string& name, const char* state, const char* preposition,
                                const std::string& peer) {
  return peer.empty() ? fmt::format("; {} is {}", name, state)
                      : fmt::format("; {} is {} {} {}", name, state, preposition, peer);
}

}  // namespace

Names SlotStatus::list_nodes() const {
  Names nodes = claimants;
  nodes.insert(holders.begin(), holders.end());
  for (const auto* open_states : {&migrating, &importing}) {
    for (const auto& [node, peer] : *open_states) nodes.insert({node, peer});
  }
  nodes.erase("");
  return nodes;
}

bool SlotStatus::is_healthy() const {
  if (claimants.size() != 1 || is_open()) return false;
  const std::string& owner = *claimants.begin();
  return std::ranges::all_of(views, [&](const auto& each) { return each.second == owner; }) &&
         std::ranges::all_of(holders, [&](const std::string& node) { return node == owner; });
}

bool SlotStatus::is_reachable() const {
  if (claimants.size() != 1) return false;
  SlotStatus rest = *this;  // the status without a migration that is open at both ends
  const auto open = migrating.find(*claimants.begin());
  if (open != migrating.end() && rest.importing.erase(open->second) > 0) {
    rest.migrating.erase(open->first);
    rest.holders.erase(open->second);
  }
  return rest.is_healthy();
}

bool SlotStatus::released_early() const {
  return std::ranges::any_of(importing, [&](const auto& each) {
    const auto source = views.find(each.second);
    return source != views.end() && source->second == each.first;
  });
}

std::map<SlotStatus, SlotGroup> group_slots_by_status(const Topology& topology) {
  return SlotClassifier(topology).run();
}

std::string describe(const SlotStatus& status) {
  SIM_ASSERT(!status.is_healthy());
  const std::string owner = fmt::format("{}", fmt::join(status.claimants, " and "));
  if (status.claimants.size() > 1) return "claimed by " + owner;
  const auto target = status.migrating.find(owner);
  const bool half_migrated =
      target != status.migrating.end() && status.importing.contains(target->second);
  std::string text = "no owner";
  if (half_migrated) {
    text = fmt::format("half migrated from {} to {}", owner, target->second);
  } else if (!owner.empty()) {
    text = "owned by " + owner;
  } else if (status.released_early()) {
    text += ": the source released it before the target took it";
  }
  for (const auto& [node, to] : status.migrating) {
    if (!half_migrated || node != owner) text += describe_open_state(node, "MIGRATING", "to", to);
  }
  const auto is_target = [&](const std::string& node) {
    return half_migrated && node == target->second;
  };
  for (const auto& [node, from] : status.importing) {
    if (!is_target(node)) text += describe_open_state(node, "IMPORTING", "from", from);
  }
  for (const std::string& node : status.holders) {
    if (!owner.empty() && node != owner && !is_target(node)) text += "; orphaned keys on " + node;
  }
  if (owner.empty() && status.released_early()) return text;  // the differing views follow from it
  std::map<std::string, Names> viewers;  // nodes that disagree, by the owner they list
  for (const auto& [node, seen] : status.views) {
    if (seen != owner) viewers[seen].insert(node);
  }
  for (const auto& [seen, nodes] : viewers) {
    text += fmt::format("; {} list{} {} as owner", format_names(nodes),
                        nodes.size() == 1 ? "s" : "", seen.empty() ? "no node" : seen);
  }
  return text;
}

}  // namespace slotlab::repair
