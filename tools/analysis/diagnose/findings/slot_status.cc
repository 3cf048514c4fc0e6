#include "tools/analysis/diagnose/findings/slot_status.h"

#include <fmt/ranges.h>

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
        open_[open.slot].migrating[name] = find_or_default(topology.names, open.id);
      for (const auto& open : member.line.importing)
        open_[open.slot].importing[name] = find_or_default(topology.names, open.id);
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
      const bool has_foreign_keys = !std::ranges::all_of(holders_[slot], owns);
      if (agreed && !open_.contains(slot) && !has_foreign_keys) continue;
      SlotStatus status = find_or_default(open_, slot);
      status.claimants = ownership.claimants;
      status.views = ownership.views;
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
  using SlotOwners = std::vector<const std::string*>;  // names by slot; null if unassigned

  void add_view(const Member& master) {
    const View* view = find_or_null(topology_.views, master.name);
    if (view == nullptr) return;
    SlotOwners owners(protocol::kSlots);
    for (const protocol::NodeLine& line : view->table.nodes) {
      const std::string* owner = &topology_.names.at(line.id);
      for (const protocol::SlotRange& range : line.slots) {
        std::fill(owners.begin() + range.first, owners.begin() + range.last + 1, owner);
        boundaries_.set(range.first).set((range.last + 1u) % protocol::kSlots);
      }
    }
    owners_by_viewer_[master.name] = std::move(owners);
  }

  SlotStatus compute_ownership(protocol::Slot slot) const {
    SlotStatus status;
    Names uninformed;  // the nodes that have never heard of a claimant
    for (const Member* master : masters_) {
      if (!master->slots[slot]) continue;
      status.claimants.insert(master->name);
      uninformed.insert(master->unknown_to.begin(), master->unknown_to.end());
    }
    for (const auto& [viewer, owners] : owners_by_viewer_) {
      const std::string* owner = owners[slot];
      if (!owner && uninformed.contains(viewer)) continue;
      status.views.emplace_hint(status.views.end(), viewer, owner ? *owner : "");
    }
    return status;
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
  std::map<std::string, SlotOwners> owners_by_viewer_;  // the view of each master
  SlotSet boundaries_;  // slots whose ownership can differ from that of the previous slot
  std::map<protocol::Slot, SlotStatus> open_;  // only `migrating` and `importing` are set
  std::vector<std::vector<const Member*>> holders_{protocol::kSlots};  // by slot: masters with keys
};

// If a migration from `source` is open at both ends, removes it and the target's keys from
// `status`, and returns the target. Otherwise returns "". The target may name another source, as
// after a failover: a node serves ASKING for a slot that it imports, no matter from whom.
std::string remove_open_migration(SlotStatus& status, const std::string& source) {
  const std::string target = find_or_default(status.migrating, source);
  if (!status.importing.contains(target)) return "";
  status.migrating.erase(source);
  status.importing.erase(target);
  status.holders.erase(target);
  return target;
}

// Returns text such as "; B, C list A as owner" for the views that do not list `owner`.
std::string describe_differing_views(const SlotStatus& status, const std::string& owner) {
  std::map<std::string, Names> viewers;  // by the owner that they list
  for (const auto& [node, seen] : status.views) {
    if (seen != owner) viewers[seen].insert(node);
  }
  std::string text;
  for (const auto& [seen, nodes] : viewers) {
    text += fmt::format("; {} {} {} as owner", format_names(nodes),
                        nodes.size() == 1 ? "lists" : "list", seen.empty() ? "no node" : seen);
  }
  return text;
}

}  // namespace

bool SlotStatus::is_owner_in_some_view(const std::string& node) const {
  return contains(std::views::values(views), node);
}

bool SlotStatus::is_migrating_to(const std::string& node) const {
  return contains(std::views::values(migrating), node);
}

Names SlotStatus::list_nodes() const {
  Names nodes = claimants;
  nodes.insert(holders.begin(), holders.end());
  for (const auto* open_states : {&migrating, &importing}) {
    for (const auto& [node, peer] : *open_states) nodes.insert({node, peer});
  }
  nodes.erase("");  // an unknown peer
  return nodes;
}

bool SlotStatus::is_healthy() const {
  if (claimants.size() != 1 || is_open() || has_keys_outside_owner()) return false;
  const std::string& owner = *claimants.begin();
  return std::ranges::all_of(views, [&](const auto& each) { return each.second == owner; });
}

bool SlotStatus::can_clients_reach_all_keys() const {
  if (claimants.size() != 1) return false;
  SlotStatus rest = *this;
  remove_open_migration(rest, *claimants.begin());
  return rest.is_healthy();
}

bool SlotStatus::released_early() const {
  for (const auto& [target, source] : importing) {
    if (find_or_default(views, source) == target) return true;
  }
  return false;
}

std::map<SlotStatus, SlotGroup> group_slots_by_status(const Topology& topology) {
  return SlotClassifier(topology).run();
}

std::string describe(const SlotStatus& status) {
  SIM_ASSERT(!status.is_healthy());
  const std::string owner = fmt::format("{}", fmt::join(status.claimants, " and "));
  if (status.claimants.size() > 1) return "claimed by " + owner;
  SlotStatus rest = status;  // what remains to be described
  const std::string target = remove_open_migration(rest, owner);
  const bool is_released = owner.empty() && status.released_early();
  std::string text = owner.empty() ? "no owner" : "owned by " + owner;
  if (!target.empty()) text = fmt::format("half migrated from {} to {}", owner, target);
  if (is_released) text += ": the source released it before the target took it";
  for (const auto& [node, to] : rest.migrating)
    text += "; " + node + " is MIGRATING" + (to.empty() ? "" : " to " + to);
  for (const auto& [node, from] : rest.importing)
    text += "; " + node + " is IMPORTING" + (from.empty() ? "" : " from " + from);
  for (const std::string& node : rest.holders) {
    if (!owner.empty() && node != owner) text += "; orphaned keys on " + node;
  }
  if (is_released) return text;  // the differing views follow from the release
  return text + describe_differing_views(status, owner);
}

}  // namespace slotlab::repair
