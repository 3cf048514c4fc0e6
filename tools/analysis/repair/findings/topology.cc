#include "tools/analysis/repair/findings/topology.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/input_error.h"

namespace slotlab::repair {
namespace {

using protocol::NodeLine;

bool has_failure_flag(const NodeLine& line) { return line.fail || line.pfail || line.no_addr; }

// All lines about one node id.
struct NodeLines {
  const View* own_view = nullptr;
  const NodeLine* own = nullptr;
  std::vector<const NodeLine*> others;

  const NodeLine& best() const {
    if (own != nullptr) return *own;
    return **std::ranges::max_element(others, {}, [](const NodeLine* line) {
      return std::pair(line->epoch, !line->master_id.empty());
    });
  }

  // A node's own line can keep an outdated IP address, so that of a peer with a link is preferred.
  Address find_listed_address() const {
    Address found = get_address(best());
    for (const NodeLine* line : others) {
      if (!get_address(*line).is_known()) continue;
      found = get_address(*line);
      if (line->connected && !has_failure_flag(*line)) break;
    }
    return found;
  }

  // Returns the address of a running node that no other node reaches. A loopback address in a
  // cluster that uses others is a port-forward or a shell in the node's container.
  Address find_current_address() const {
    Address current = get_address(*own);
    const Address& reached = own_view->reached_at;
    const Address listed = find_listed_address();
    const bool usable = reached.is_numeric() && (!reached.is_loopback() || listed.is_loopback());
    if (reached.is_known() && (usable || !listed.is_known())) current.host = reached.host;
    return current.is_known() ? current : listed;
  }

  bool is_isolated() const {
    if (own_view == nullptr || own_view->format != View::Format::nodes) return false;
    if (!others.empty()) {
      return std::ranges::all_of(others,
                                 [](const NodeLine* line) { return has_failure_flag(*line); });
    }
    if (own_view->table.nodes.size() == 1) return false;
    return std::ranges::all_of(own_view->table.nodes, [](const NodeLine& line) {
      return line.myself || line.handshake || has_failure_flag(line);
    });
  }
};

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
    // The first node with an address gets it as its name.
    std::ranges::stable_sort(members, {}, [](const Member& member) {
      return std::pair(!member.replied, has_failure_flag(member.line));
    });
    for (Member& member : members) add_member(std::move(member));
    for (const View& view : evidence_.views) add_view(view);
    for (auto& [name, member] : out_.members) link_member(member);
    assign_slots();
    return std::move(out_);
  }

 private:
  void index_view(const View& view) {
    for (const NodeLine& line : view.table.nodes) {
      if (line.handshake && !line.myself) continue;
      NodeLines& lines = lines_[line.id];
      if (line.myself) {
        lines.own_view = &view;
        lines.own = &line;
      } else if (view.format != View::Format::check) {
        lines.others.push_back(&line);
      } else if (lines.own == nullptr) {
        lines.own = &line;
      }
    }
  }

  Member make_member(const NodeLines& lines) const {
    Member member;
    member.line = lines.best();
    member.replied = lines.own != nullptr;
    if (const auto facts = evidence_.nodes.find(member.line.id); facts != evidence_.nodes.end()) {
      member.facts = facts->second;
    }
    const Address listed = lines.find_listed_address();
    const bool relocate = lines.is_isolated() || (lines.own_view && !listed.is_known());
    member.peer_address = relocate ? lines.find_current_address() : listed;
    if (member.peer_address.is_known()) member.name = member.peer_address.text();
    member.address =
        evidence_.live && lines.own_view ? lines.own_view->reached_at : member.peer_address;
    if (lines.own_view != nullptr) {
      const auto is_peer = [](const NodeLine& line) { return !line.myself && !line.handshake; };
      const bool alone =
          lines.others.empty() && std::ranges::none_of(lines.own_view->table.nodes, is_peer);
      member.outside = alone && !lines.own_view->partial && member.line.slots.empty();
      member.moved = !alone && listed.is_known() && member.name != listed.text();
    }
    if (member.facts.peer_port != 0) member.peer_address.port = member.facts.peer_port;
    return member;
  }

  void add_member(Member member) {
    for (std::size_t digits = 8; member.name.empty() || out_.members.contains(member.name);
         ++digits) {
      member.name = "node-" + member.line.id.substr(0, digits);
    }
    const std::string& name = out_.names[member.line.id] = member.name;
    out_.members.emplace(name, std::move(member));
  }

  void add_view(View view) {
    const Member* self = view.self() ? out_.find_by_id(view.self()->id) : nullptr;
    const std::string viewer = self ? self->name : "the output at " + view.location();
    std::erase_if(view.table.nodes, [&](const NodeLine& line) {
      if (!line.handshake || line.myself) return false;
      out_.handshakes[get_address(line).text()].insert(viewer);
      return true;
    });
    if ((self && self->outside) || view.table.nodes.empty()) return;
    SlotSet served;
    int majority = 0;
    for (const NodeLine& line : view.table.nodes) {
      if (!line.slots.empty()) majority += line.fail || line.pfail ? -1 : 1;
      if (!line.fail && !line.slots.empty()) served |= make_slot_set(line);
      if (line.myself || view.format == View::Format::check) continue;
      out_.members.at(out_.names.at(line.id)).seen_by[viewer] = line;
    }
    if (self) out_.members.at(viewer).unserved = (~served).count();
    if (self && !view.partial) complete_viewers_.insert(viewer);
    if (self && !view.partial && majority <= 0) minority_viewers_.insert(viewer);
    out_.views[viewer] = std::move(view);
  }

  void link_member(Member& member) const {
    const Member* master = out_.find_by_id(member.line.master_id);
    if (member.line.replica && master != nullptr) member.master = master->name;
    bool linked = false, suspected = false;
    for (const auto& [viewer, line] : member.seen_by) {
      linked = linked || (line.connected && !has_failure_flag(line) &&
                          out_.views.at(viewer).format == View::Format::nodes);
      suspected = suspected || line.fail || (line.pfail && !minority_viewers_.contains(viewer));
      if (line.fail) member.flags.insert("fail");
      if (line.pfail) member.flags.insert("fail?");
      if (line.no_addr) member.flags.insert("noaddr");
      if (has_failure_flag(line)) member.flagged_by.insert(viewer);
    }
    member.reached = !evidence_.live && linked && !suspected;
    for (const std::string& viewer : complete_viewers_) {
      if (viewer != member.name && !member.seen_by.contains(viewer))
        member.unknown_to.insert(viewer);
    }
  }

  // A master that did not reply owns the slots that any view lists for it, unless a master that
  // replied or that has a greater epoch has them.
  void assign_slots() {
    SlotSet taken;
    std::vector<Member*> unread;
    for (auto& [name, member] : out_.members) {
      if (member.line.replica) continue;
      if (member.replied) member.slots = make_slot_set(member.line);
      if (!member.replied) unread.push_back(&member);
      taken |= member.slots;
    }
    std::ranges::stable_sort(unread, std::greater(),
                             [](const Member* member) { return member->line.epoch; });
    for (Member* member : unread) {
      for (const auto& [viewer, line] : member->seen_by) member->slots |= make_slot_set(line);
      member->slots &= ~taken;
      taken |= member->slots;
    }
    const auto is_complete = [](const auto& view) { return !view.second.partial; };
    if (std::ranges::any_of(out_.views, is_complete)) out_.unowned = ~taken;
  }

  const Evidence& evidence_;
  std::map<std::string, NodeLines> lines_;  // by id
  Names complete_viewers_;
  Names minority_viewers_;  // they flag at least half of the slot owners
  Topology out_;
};

}  // namespace

bool Member::is_retired() const {
  return is_down() && (flags.contains("fail") || flags.contains("noaddr")) && !is_owner();
}

const Member* Topology::find_by_id(const std::string& id) const {
  const auto name = names.find(id);
  return name == names.end() ? nullptr : &at(name->second);
}

std::vector<const Member*> Topology::list_replicas(const Member& master) const {
  std::vector<const Member*> replicas;
  for (const auto& [name, member] : members) {
    if (member.master == master.name) replicas.push_back(&member);
  }
  return replicas;
}

Topology merge_views(const Evidence& evidence) { return ViewMerger(evidence).run(); }

scenario::ImportResult import_topology(const Topology& topology, const std::string& dialect,
                                       std::vector<protocol::SlotRange> slots, bool letter_names) {
  std::vector<scenario::NodesTable> tables;
  for (const auto& [viewer, view] : topology.views) {
    if (view.self() != nullptr) tables.push_back({view.source, view.table});
  }
  if (tables.empty())
    throw InputError("the input has no complete CLUSTER NODES output of a cluster member");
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

SlotSet make_slot_set(const NodeLine& line) {
  constexpr std::size_t kMinShiftedRange = 256;  // shorter ones are faster bit by bit
  SlotSet slots;
  for (const protocol::SlotRange& range : line.slots) {
    const std::size_t length = range.last + 1u - range.first;
    if (length >= kMinShiftedRange) {
      slots |= ~SlotSet() >> (protocol::kSlots - length) << range.first;
      continue;
    }
    for (std::size_t slot = range.first; slot <= range.last; ++slot) slots[slot] = true;
  }
  return slots;
}

std::vector<protocol::Slot> list_slots(const SlotSet& slots) {
  std::vector<protocol::Slot> list;
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot) {
    if (slots[slot]) list.push_back(slot);
  }
  return list;
}

std::string format_names(const Names& names) {
  constexpr std::size_t kMaxListed = 6;
  if (names.size() <= kMaxListed) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more",
                     fmt::join(names.begin(), std::next(names.begin(), kMaxListed - 1), ", "),
                     names.size() - kMaxListed + 1);
}

}  // namespace slotlab::repair
