#include "tools/analysis/repair/findings/slot_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/server_text.h"

namespace slotlab::repair {
namespace {

class SlotClassifier {
 public:
  explicit SlotClassifier(const Topology& topology) : topology_(topology) {
    for (const auto& [name, member] : topology.members) {
      if (member.outside || member.line.replica) continue;
      masters_.push_back(&member);
      boundaries_ |= member.slots ^ (member.slots << 1);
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

  // Ownership is computed once for each run of slots in which it is the same.
  std::map<SlotStatus, SlotGroup> run() const {
    std::map<SlotStatus, SlotGroup> groups;
    SlotStatus ownership;
    bool agreed = false;
    for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
      if (slot == 0 || boundaries_[slot]) {
        ownership = compute_ownership(slot);
        agreed =
            ownership.is_healthy() || (ownership.claimants.empty() && !topology_.unowned[slot]);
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
    const std::string* viewer;
    bool partial;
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
    maps_.push_back({&master.name, view->second.partial, std::move(owners)});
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
      if (!owner && (map.partial || std::ranges::any_of(status.claimants, is_unknown))) continue;
      status.views.emplace_hint(status.views.end(), *map.viewer, owner ? *owner : "");
    }
    return status;
  }

  // `--cluster check` does not print the peers, but one source and one target imply them.
  void add_open_states(protocol::Slot slot, SlotStatus& status) const {
    const auto open = open_.find(slot);
    if (open == open_.end()) return;
    status.migrating = open->second.migrating;
    status.importing = open->second.importing;
    if (status.migrating.size() != 1 || status.importing.size() != 1) return;
    auto& [source, to] = *status.migrating.begin();
    auto& [target, from] = *status.importing.begin();
    if (!to.empty() || !from.empty()) return;
    to = target;
    from = source;
  }

  // A master that was not queried may have keys if it is an owner or a migration target. One that
  // released the slot has none, or SETSLOT NODE would have failed.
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
    Names involved = status.claimants;
    for (const auto& [name, from] : status.importing) involved.insert(name);
    for (const auto& [name, to] : status.migrating) involved.insert(to);
    involved.erase("");
    for (const std::string& name : involved) {
      const Member& member = topology_.at(name);
      if (member.line.replica || member.facts.keys.is_known(slot) || member.is_retired()) continue;
      status.possible_holders.insert(name);
    }
  }

  const Topology& topology_;
  std::vector<const Member*> masters_;
  std::vector<SlotMap> maps_;
  SlotSet boundaries_;  // slots whose ownership can differ from that of the previous slot
  std::map<protocol::Slot, SlotStatus> open_;
  std::vector<std::vector<const Member*>> holders_{protocol::kSlots};
};

std::string describe_open_state(const std::string& name, const char* state, const char* preposition,
                                const std::string& peer) {
  return peer.empty() ? fmt::format("; {} is {}", name, state)
                      : fmt::format("; {} is {} {} {}", name, state, preposition, peer);
}

}  // namespace

bool SlotStatus::is_healthy() const {
  if (claimants.size() != 1 || is_open()) return false;
  const std::string& owner = *claimants.begin();
  return std::ranges::all_of(views, [&](const auto& each) { return each.second == owner; }) &&
         std::ranges::all_of(holders, [&](const std::string& node) { return node == owner; });
}

bool SlotStatus::is_reachable() const {
  if (claimants.size() != 1) return false;
  SlotStatus rest = *this;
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

std::string describe(const SlotStatus& status, bool owner_unknown) {
  const std::string owner = fmt::format("{}", fmt::join(status.claimants, " and "));
  if (status.claimants.size() > 1) return "claimed by " + owner;
  const auto target = status.migrating.find(owner);
  const bool half_migrated =
      target != status.migrating.end() && status.importing.contains(target->second);
  std::string text =
      half_migrated             ? fmt::format("half migrated from {} to {}", owner, target->second)
      : !owner.empty()          ? "owned by " + owner
      : owner_unknown           ? "open"
      : status.released_early() ? "no owner: the source released it before the target took it"
                                : "no owner";
  for (const auto& [node, to] : status.migrating) {
    if (!half_migrated || node != owner) text += describe_open_state(node, "MIGRATING", "to", to);
  }
  for (const auto& [node, from] : status.importing) {
    if (!half_migrated || node != target->second)
      text += describe_open_state(node, "IMPORTING", "from", from);
  }
  for (const std::string& node : status.holders) {
    if (!owner.empty() && node != owner && (!half_migrated || node != target->second))
      text += "; orphaned keys on " + node;
  }
  std::map<std::string, Names> viewers;  // by the owner that they list
  for (const auto& [node, seen] : status.views) {
    if (seen != owner && !(owner.empty() && status.released_early())) viewers[seen].insert(node);
  }
  for (const auto& [seen, nodes] : viewers) {
    text += fmt::format("; {} list{} {} as owner", format_names(nodes),
                        nodes.size() == 1 ? "s" : "", seen.empty() ? "no node" : seen);
  }
  return text;
}

std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges) {
  std::vector<std::string> parts;
  std::size_t more = 0;
  for (std::size_t i = 0; i < slots.size();) {
    std::size_t end = i + 1;
    while (end < slots.size() && slots[end] == slots[end - 1] + 1) ++end;
    if (parts.size() == max_ranges) {
      more += end - i;
    } else {
      parts.push_back(protocol::format_slot_range({slots[i], slots[end - 1]}));
    }
    i = end;
  }
  if (more > 0) parts.push_back(fmt::format("and {} more", more));
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace slotlab::repair
