#include "tools/analysis/diagnose/findings/topology.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/server_text.h"
#include "sim/base/input_error.h"

namespace slotlab::repair {
namespace {

using protocol::NodeLine;

bool has_failure_flag(const NodeLine& line) { return line.fail || line.pfail || line.no_addr; }
bool is_handshake(const NodeLine& line) { return line.handshake && !line.myself; }

// All lines about one node id.
struct NodeLines {
  const View* own_view = nullptr;
  std::vector<const NodeLine*> others;

  // The node's own line, or else the one with the greatest epoch, preferably with a master id.
  const NodeLine& best() const {
    if (own_view != nullptr) return *own_view->self();
    return **std::ranges::max_element(others, {}, [](const NodeLine* line) {
      return std::pair(line->epoch, !line->master_id.empty());
    });
  }

  // Prefers the address that a connected peer lists, since the node's own line can be outdated.
  Address find_listed_address() const {
    Address found = get_address(best());
    for (const NodeLine* line : others) {
      if (!get_address(*line).is_known()) continue;
      found = get_address(*line);
      if (line->connected && !has_failure_flag(*line)) break;
    }
    return found;
  }
};

// Whether `master` may be the promoted replica of `failed`. Such a node owns slots, has a greater
// epoch, lists `failed` without slots, and is in the same shard. If the server does not report
// shards, the node must instead have received votes in an election.
bool may_have_replaced(const Member& master, const Member& failed) {
  const NodeLine* line = find_or_null(failed.seen_by, master.name);
  const bool lists_without_slots = line != nullptr && line->slots.empty();
  const bool is_newer_owner = master.is_owner() && master.line.epoch > failed.line.epoch;
  if (!lists_without_slots || !is_newer_owner) return false;
  const NodeFacts& facts = master.facts;
  return facts.shard.empty() ? facts.has_received_votes : facts.shard.contains(failed.line.id);
}

class ViewMerger {
 public:
  explicit ViewMerger(const Evidence& evidence) : evidence_(evidence) {}

  Topology run() {
    for (const View& view : evidence_.views) index_view(view);
    if (std::max(lines_.size(), evidence_.views.size()) > kMaxClusterNodes) {
      throw InputError(
          fmt::format("the input has more than {} nodes, the maximum", kMaxClusterNodes));
    }
    std::vector<Member> members;
    for (const auto& [id, lines] : lines_) members.push_back(make_member(lines));
    // Of nodes that share an address, the first is named by it, so sort the healthy ones first.
    std::ranges::stable_sort(members, {}, [](const Member& member) {
      return std::pair(!member.replied, has_failure_flag(member.line));
    });
    for (Member& member : members) add_member(std::move(member));
    for (const View& view : evidence_.views) add_view(view);
    for (auto& [name, member] : out_.members) set_master_and_unknown_to(member);
    assign_slots();
    return std::move(out_);
  }

 private:
  void index_view(const View& view) {
    for (const NodeLine& line : view.table.nodes) {
      if (is_handshake(line)) continue;
      NodeLines& lines = lines_[line.id];
      if (line.myself) {
        lines.own_view = &view;
      } else {
        lines.others.push_back(&line);
      }
    }
  }

  Member make_member(const NodeLines& lines) const {
    Member member;
    member.line = lines.best();
    member.replied = lines.own_view != nullptr;
    member.facts = find_or_default(evidence_.nodes, member.line.id);
    if (member.replied) member.address = lines.own_view->reached_at;
    member.peer_address = lines.find_listed_address();
    // A node learns its own IP address only from its first peer.
    if (!member.peer_address.is_known()) member.peer_address = member.address;
    if (member.peer_address.is_known()) member.name = member.peer_address.text();
    if (member.facts.peer_port != 0) member.peer_address.port = member.facts.peer_port;
    return member;
  }

  void add_member(Member member) {
    std::size_t id_digits = 8;
    while (member.name.empty() || out_.members.contains(member.name))
      member.name = "node-" + member.line.id.substr(0, id_digits++);
    const std::string name = member.name;
    out_.names[member.line.id] = name;
    out_.members.emplace(name, std::move(member));
  }

  void add_view(View view) {
    const std::string viewer = out_.names.at(view.self()->id);
    SlotSet served;
    for (const NodeLine& line : view.table.nodes) {
      if (is_handshake(line)) {
        out_.handshakes.insert(get_address(line).text());
        continue;
      }
      if (!line.fail && !line.slots.empty()) served |= make_slot_set(line.slots);
      Member& member = out_.members.at(out_.names.at(line.id));
      if (!line.myself) member.seen_by[viewer] = line;
      if (line.fail) member.flags.insert("fail");
      if (line.pfail) member.flags.insert("fail?");
      if (line.no_addr) member.flags.insert("noaddr");
      if (has_failure_flag(line)) member.flagged_by.insert(viewer);
    }
    out_.members.at(viewer).unserved = (~served).count();
    std::erase_if(view.table.nodes, is_handshake);
    out_.views[viewer] = std::move(view);
  }

  void set_master_and_unknown_to(Member& member) const {
    if (member.line.replica) member.master = find_or_default(out_.names, member.line.master_id);
    for (const auto& [viewer, view] : out_.views) {
      if (viewer != member.name && !member.seen_by.contains(viewer))
        member.unknown_to.insert(viewer);
    }
  }

  // A master that replied owns the slots that it claims. The others, by descending epoch, each get
  // the remaining slots that any view lists for them. A master that was replaced gets none.
  void assign_slots() {
    SlotSet taken;
    std::vector<Member*> without_reply;
    for (auto& [name, member] : out_.members) {
      if (member.line.replica) continue;
      if (member.replied) member.slots = make_slot_set(member.line.slots);
      if (!member.replied) without_reply.push_back(&member);
      taken |= member.slots;
    }
    std::ranges::stable_sort(without_reply, std::greater(),
                             [](const Member* member) { return member->line.epoch; });
    for (Member* member : without_reply) {
      member->successors = list_successors(*member);
      if (!member->successors.empty()) continue;
      for (const auto& [viewer, line] : member->seen_by) member->slots |= make_slot_set(line.slots);
      member->slots &= ~taken;
      taken |= member->slots;
    }
    out_.unowned = ~taken;
  }

  Names list_successors(const Member& master) const {  // "fail?" alone starts no failover
    if (!master.flags.contains("fail") && !master.flags.contains("noaddr")) return {};
    Names successors;
    for (const auto& [name, other] : out_.members) {
      if (may_have_replaced(other, master)) successors.insert(name);
    }
    return successors;
  }

  const Evidence& evidence_;
  std::map<std::string, NodeLines> lines_;  // by id
  Topology out_;
};

}  // namespace

const Member* Topology::find_by_id(const std::string& id) const {
  return names.contains(id) ? &at(names.at(id)) : nullptr;
}

std::vector<const Member*> Topology::list_replicas(const Member& master) const {
  std::vector<const Member*> replicas;
  for (const auto& [name, member] : members) {
    if (member.master == master.name) replicas.push_back(&member);
  }
  return replicas;
}

std::vector<const Member*> Topology::list_running_replicas(const Member& master) const {
  return filter_to_vector(list_replicas(master), std::not_fn(&Member::is_down));
}

bool Topology::is_running_master(const std::string& name) const {
  return members.contains(name) && at(name).is_running_master();
}

Topology merge_views(const Evidence& evidence) { return ViewMerger(evidence).run(); }

Names list_masters_without_aof(const Topology& topology) {
  Names masters;
  for (const auto& [name, member] : topology.members) {
    if (!member.line.replica && member.facts.append_only == false) masters.insert(name);
  }
  return masters;
}

std::string find_stale_view(const Topology& topology) {
  for (const auto& [name, member] : topology.members) {
    for (const auto& [viewer, line] : member.seen_by) {
      if (make_slot_set(line.slots) != member.slots) return viewer;
    }
  }
  return "";
}

scenario::ImportResult import_topology(const Topology& topology, const std::string& dialect,
                                       std::vector<protocol::SlotRange> slots, bool letter_names) {
  std::vector<scenario::NodesTable> tables;
  for (const auto& [viewer, view] : topology.views) tables.push_back({view.source, view.table});
  scenario::ImportOptions options{
      .dialect = dialect, .slots = std::move(slots), .keep_unassigned = true};
  if (!letter_names) options.names = topology.names;
  for (const auto& [name, member] : topology.members) {
    for (const auto& [slot, keys] : member.facts.keys.slots) {
      if (keys.count > 0 && !member.slots[slot]) options.slots.push_back({slot, slot});
    }
  }
  return scenario::import_tables(std::move(tables), options);
}

SlotSet make_slot_set(const std::vector<protocol::SlotRange>& ranges) {
  SlotSet slots;
  for (const protocol::SlotRange& range : ranges) {
    for (std::size_t slot = range.first; slot <= range.last; ++slot) slots[slot] = true;
  }
  return slots;
}

SlotSet make_slot_set(const std::vector<protocol::Slot>& slots) {
  SlotSet set;
  for (const protocol::Slot slot : slots) set.set(slot);
  return set;
}

std::vector<protocol::Slot> list_slots(const SlotSet& slots) {
  const auto all = std::views::iota(protocol::Slot{0}, protocol::Slot{protocol::kSlots});
  return filter_to_vector(all, [&](protocol::Slot slot) { return slots[slot]; });
}

std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges) {
  std::vector<protocol::SlotRange> ranges;
  std::size_t more = slots.size();  // the number of slots that are not in `ranges`
  for (const protocol::Slot slot : slots) {
    const bool starts_range = ranges.empty() || slot != ranges.back().last + 1;
    if (starts_range && ranges.size() == max_ranges) break;
    if (starts_range) ranges.push_back({.first = slot});
    ranges.back().last = slot;
    --more;
  }
  std::vector<std::string> parts = map_to_vector(ranges, protocol::format_slot_range);
  if (more > 0) parts.push_back(fmt::format("and {} more", more));
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string format_names(const Names& names) {
  constexpr std::size_t kMaxListed = 6;
  if (names.size() <= kMaxListed) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more",
                     fmt::join(names.begin(), std::next(names.begin(), kMaxListed - 1), ", "),
                     names.size() - kMaxListed + 1);
}

}  // namespace slotlab::repair
