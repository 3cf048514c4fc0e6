// Each node's own line defines its entry under 'cluster'. Its other lines become an entry under
// 'views' where they differ from that.
#include "models/scenario/import.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/protocol/reason_text.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/tree.h"
#include "sim/base/printable.h"
#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

using protocol::Epoch;
using protocol::kSlots;
using protocol::NodeLine;
using protocol::SlotRange;

struct Dump;

// A node that some dump lists.
struct ListedNode {
  const Dump* dump = nullptr;      // its own dump, or else the first one that lists it
  const NodeLine* line = nullptr;  // its line in `dump`
  const ListedNode* master = nullptr;
  std::string name = {};

  bool has_own_dump() const { return line->myself; }
  // Returns the dump that supplies its view. A node without its own prefers that of its master.
  const Dump& select_view() const {
    return !has_own_dump() && master && master->has_own_dump() ? *master->dump : *dump;
  }
};

using OwnerTable = std::vector<const ListedNode*>;  // by slot; null if unassigned

// A parsed dump, indexed by node id.
struct Dump : NodesTable {
  std::map<std::string, const NodeLine*> lines = {};  // by id
  const NodeLine* me = nullptr;
  OwnerTable owner = OwnerTable(kSlots);

  const NodeLine* line(const std::string& id) const { return find_or_default(lines, id); }
};

[[noreturn]] void fail(const std::string& file, std::size_t line, const std::string& message) {
  throw InputError(file, {.line = static_cast<std::uint32_t>(line), .column = line == 0 ? 0u : 1u},
                   message);
}

// Stores pointers to the lines, so it must be called after `dump` has reached its final address.
void index(Dump& dump) {
  for (const NodeLine& line : dump.text.nodes) {
    if (line.handshake) continue;
    if (line.id.find_first_not_of("0123456789abcdef") != std::string::npos) {
      fail(dump.file, line.line,
           "expected an id of 40 hexadecimal digits, found '" + line.id + "'");
    }
    if (!dump.lines.emplace(line.id, &line).second) {
      fail(dump.file, line.line, "the id '" + line.id + "' already appears on an earlier line");
    }
    if (!line.myself) continue;
    if (dump.me != nullptr) fail(dump.file, line.line, "a second line with the flag 'myself'");
    dump.me = &line;
  }
  if (dump.me == nullptr) {
    fail(dump.file, 0, "no line has the flag 'myself'");
  }
}

// The current epoch is in nodes.conf only.
Epoch compute_current_epoch(const Dump& dump) {
  Epoch max = dump.text.current_epoch.value_or(0);
  for (const auto& [id, line] : dump.lines) max = std::max(max, line->epoch);
  return max;
}

class DumpImporter {
 public:
  DumpImporter(std::vector<NodesTable> input, const ImportOptions& options) : options_(options) {
    for (NodesTable& each : input) dumps_.push_back({std::move(each)});
    for (const SlotRange& range : options.slots) {
      for (std::size_t slot = range.first; slot <= range.last; ++slot) requested_[slot] = true;
    }
    for (Dump& dump : dumps_) index(dump);
    out_.dialects = {{.value = options.dialect}};
    list_nodes();
    link_replicas();
    assign_names();
    list_owners();
    resolve_claims();
  }

  Scenario run() {
    out_.title = "Imported from CLUSTER NODES";
    const std::vector<SlotRange> ranges = compute_modelled_ranges();
    for (const auto& [id, node] : nodes_) out_.nodes.push_back(make_node_spec(node, ranges));
    set_current_epoch();
    for (const auto& [id, node] : nodes_) add_view(node, ranges);
    out_.checks = make_default_checks(out_);
    return std::move(out_);
  }

 private:
  const std::string& get_name(const std::string& id) const { return nodes_.at(id).name; }

  void list_nodes() {
    for (const Dump& dump : dumps_) {
      const auto [entry, is_new] = nodes_.emplace(dump.me->id, ListedNode{&dump, dump.me});
      if (is_new) continue;
      fail(dump.file, dump.me->line,
           fmt::format("'{}' is a dump of the same node", entry->second.dump->file));
    }
    for (const Dump& dump : dumps_) {
      for (const auto& [id, line] : dump.lines) nodes_.try_emplace(id, ListedNode{&dump, line});
    }
    if (nodes_.size() > kMaxNodes) {
      fail(dumps_.front().file, 0,
           fmt::format("the dumps list {} nodes; at most {} are supported", nodes_.size(),
                       kMaxNodes));
    }
  }

  // Returns the id of the node's master, or "" for a master. Chains of replicas are collapsed, as
  // the servers would soon do.
  std::string find_master(const std::string& id) const {
    const NodeLine* line = nodes_.at(id).line;
    std::string master = line->replica ? line->master_id : std::string();
    for (std::size_t i = 0; i < nodes_.size() && nodes_.contains(master); ++i) {
      line = nodes_.at(master).line;
      if (!line->replica || line->master_id == id) break;
      master = line->master_id;
    }
    return master;
  }

  void link_replicas() {
    for (auto& [id, node] : nodes_) {
      const std::string master = find_master(id);
      if (master.empty()) continue;
      if (!nodes_.contains(master) || !find_master(master).empty()) {
        fail(node.dump->file, node.line->line,
             fmt::format("its master '{}' is not listed as a master", master));
      }
      node.master = &nodes_.at(master);
    }
  }

  // By default, masters are A, B, C in the order of their ids, replicas A1, A2, B1.
  void assign_names() {
    std::size_t masters = 0;
    for (auto& [id, node] : nodes_) {
      if (node.master) continue;
      node.name = masters < 26 ? std::string(1, static_cast<char>('A' + masters))
                               : fmt::format("M{}-", masters + 1);
      ++masters;
    }
    std::map<const ListedNode*, int> replicas;  // by master
    for (auto& [id, node] : nodes_) {
      if (node.master) node.name = node.master->name + std::to_string(++replicas[node.master]);
      if (!options_.names.empty()) node.name = options_.names.at(id);
    }
  }

  void list_owners() {
    for (Dump& dump : dumps_) {
      for (const auto& [id, line] : dump.lines) {
        const ListedNode* node = &nodes_.at(id);
        for (const SlotRange& range : line->slots) {
          for (std::size_t slot = range.first; slot <= range.last; ++slot) {
            if (!dump.owner[slot]) dump.owner[slot] = node;
          }
        }
      }
    }
  }

  // The initial owner of a slot is the claimant with the highest config epoch. The claims of a node
  // without a dump come from the first dump that lists it.
  void resolve_claims() {
    for (const auto& [id, node] : nodes_) {
      if (node.line->replica) continue;
      for (const SlotRange& range : node.line->slots) {
        for (std::size_t slot = range.first; slot <= range.last; ++slot) {
          if (!owner_[slot] || node.line->epoch > owner_[slot]->line->epoch) owner_[slot] = &node;
        }
      }
    }
  }

  bool is_disputed(std::size_t slot) const {
    return std::ranges::any_of(dumps_,
                               [&](const Dump& dump) { return dump.owner[slot] != owner_[slot]; });
  }

  bool matches_previous_slot(std::size_t slot) const {
    const auto is_same = [&](const OwnerTable& owner) { return owner[slot] == owner[slot - 1]; };
    return is_same(owner_) && std::ranges::all_of(dumps_, is_same, &Dump::owner);
  }

  // Returns each open slot individually, and disputed or requested slots as ranges that are uniform
  // in every view. A master's remaining slots are represented by its anchor slot.
  std::vector<SlotRange> compute_modelled_ranges() {
    std::set<protocol::Slot> open;
    for (const Dump& dump : dumps_) {
      for (const protocol::OpenSlot& each : dump.me->migrating) open.insert(each.slot);
      for (const protocol::OpenSlot& each : dump.me->importing) open.insert(each.slot);
    }
    std::vector<SlotRange> ranges;
    bool can_extend = false;  // the last range ends at the previous slot and may be extended
    for (protocol::Slot slot = 0; slot < kSlots; ++slot) {
      if (!open.contains(slot) && !requested_[slot] && !is_disputed(slot)) {
        if (owner_[slot]) has_anchor_.insert(owner_[slot]);
        can_extend = false;
        continue;
      }
      if (can_extend && !open.contains(slot) && matches_previous_slot(slot)) {
        ranges.back().last = slot;
      } else {
        ranges.push_back({slot, slot});
      }
      can_extend = !open.contains(slot);
    }
    return ranges;
  }

  NodeSpec make_node_spec(const ListedNode& node, const std::vector<SlotRange>& ranges) {
    NodeSpec spec;
    spec.name = {.value = node.name};
    spec.id = {{.value = node.line->id}};
    spec.no_failover = node.line->no_failover;
    if (node.master) {
      spec.replica_of = {{.value = node.master->name}};
      return spec;
    }
    spec.epoch = {{.value = node.line->epoch}};
    for (const SlotRange& range : ranges) {
      if (owner_[range.first] == &node) spec.slots.push_back({.value = range});
    }
    spec.anchor = has_anchor_.contains(&node);
    return spec;
  }

  void set_current_epoch() {
    for (const Dump& dump : dumps_)
      cluster_epoch_ = std::max(cluster_epoch_, compute_current_epoch(dump));
    if (cluster_epoch_ > find_greatest_joined_epoch(out_.nodes)) {
      out_.current_epoch = {{.value = cluster_epoch_}};
    }
  }

  void add_view(const ListedNode& viewer, const std::vector<SlotRange>& ranges) {
    const Dump& dump = viewer.select_view();
    ViewSpec view;
    if (compute_current_epoch(dump) != cluster_epoch_)
      view.current_epoch = compute_current_epoch(dump);
    for (const auto& [id, peer] : nodes_) {
      if (&peer == &viewer) continue;
      // A replica always knows its master.
      if (&peer != viewer.master || dump.line(id) != nullptr) add_peer_differences(dump, id, view);
    }
    for (const SlotRange& range : ranges) {
      const ListedNode* owner = dump.owner[range.first];
      // Only a view can mention a slot that no node owns.
      const bool kept = !owner && options_.keep_unassigned && requested_[range.first];
      if (owner == owner_[range.first] && !kept) continue;
      view.owners.push_back({{.value = range}, owner ? owner->name : ""});
    }
    if (viewer.has_own_dump()) {  // open slots and votes are not taken from another node
      add_open_slots(dump, dump.me->migrating, view.migrating);
      add_open_slots(dump, dump.me->importing, view.importing);
      const Epoch voted = dump.text.last_vote_epoch.value_or(0);
      if (voted > 0) view.last_vote_epoch = voted;
    }
    if (view == ViewSpec()) return;
    view.node = {.value = viewer.name};
    out_.views.push_back(std::move(view));
  }

  void add_open_slots(const Dump& dump, const std::vector<protocol::OpenSlot>& open_slots,
                      std::vector<ViewSpec::SlotEntry>& out) {
    for (const protocol::OpenSlot& each : open_slots) {
      if (dump.line(each.id) == nullptr) {
        fail(dump.file, dump.me->line,
             fmt::format("open slot {} refers to '{}', which is not listed", each.slot, each.id));
      }
      out.push_back({{SlotRange{each.slot, each.slot}}, get_name(each.id)});
    }
  }

  // Records where the dump's line for peer `id` differs from the entry under 'cluster'.
  void add_peer_differences(const Dump& dump, const std::string& id, ViewSpec& view) {
    const std::string& name = get_name(id);
    const NodeLine* line = dump.line(id);
    if (line == nullptr) {
      view.unknown.push_back(name);
      return;
    }
    const NodeLine& own = *nodes_.at(id).line;
    if (!own.replica && !line->replica && line->epoch != own.epoch) {
      view.epochs.emplace_back(name, line->epoch);
    }
    if (!line->replica && own.replica) view.masters.push_back(name);
    if (line->replica && (!own.replica || line->master_id != own.master_id)) {
      const bool known = dump.line(line->master_id) != nullptr;
      view.replicas.emplace_back(name, known ? get_name(line->master_id) : std::string());
    }
    if (line->pfail) view.suspects.push_back(name);
    if (line->fail) view.failed.push_back(name);
  }

  const ImportOptions& options_;
  std::vector<Dump> dumps_;
  std::map<std::string, ListedNode> nodes_;  // by id
  OwnerTable owner_ = OwnerTable(kSlots);
  std::vector<bool> requested_ = std::vector<bool>(kSlots);
  std::set<const ListedNode*> has_anchor_;
  Epoch cluster_epoch_ = 0;
  Scenario out_;
};

std::string format_real_address(const NodeLine& line) {
  return RealAddress{line.ip, line.port, line.hostname}.format();
}

// Returns what the line alone shows to be wrong with its node, as a predicate, or "".
std::string describe_own_problem(const NodeLine& line) {
  if (line.fail) return "has failed (flag fail)";
  if (line.pfail) return "does not reply (flag fail?)";
  if (line.handshake) return "is still joining (flag handshake)";
  if (line.no_addr) return "has no address (flag noaddr)";
  if (!line.connected) return "is disconnected";
  if (line.master == line.replica) return "must have one of the flags master and slave";
  if (line.master && !line.master_id.empty()) return "is a master, but names a master of its own";
  if (line.replica && !line.slots.empty()) return "is a replica, but owns slots";
  if (!line.migrating.empty()) return fmt::format("is migrating slot {}", line.migrating[0].slot);
  if (!line.importing.empty()) return fmt::format("is importing slot {}", line.importing[0].slot);
  return {};
}

// Likewise for what the line shows together with the others.
std::string describe_conflict(const Dump& dump, const NodeLine& line) {
  const NodeLine* const master = dump.line(line.master_id);
  if (line.replica && !master) return "replicates a node that the file does not list";
  if (line.replica && !master->master) return "replicates another replica";
  for (const NodeLine& other : std::span(dump.text.nodes.data(), &line)) {
    if (std::tie(other.port, other.bus_port, other.ip, other.hostname) ==
        std::tie(line.port, line.bus_port, line.ip, line.hostname))
      return fmt::format("has the same address as the node in line {}", other.line);
    if (line.master && other.master && line.epoch == other.epoch)
      return fmt::format("has the same config epoch as the master in line {}", other.line);
  }
  return {};
}

void require_healthy_cluster(const Dump& dump) {
  const auto reject_if = [&](const NodeLine& line, const std::string& problem) {
    if (problem.empty()) return;
    fail(dump.file, line.line,
         fmt::format("{} {}; expected the whole CLUSTER NODES of a healthy cluster",
                     format_real_address(line), problem));
  };
  for (const NodeLine& line : dump.text.nodes) reject_if(line, describe_own_problem(line));
  std::vector<const NodeLine*> owners(kSlots);
  for (const NodeLine& line : dump.text.nodes) {
    reject_if(line, describe_conflict(dump, line));
    for (const SlotRange range : line.slots) {
      for (std::size_t slot = range.first; slot <= range.last; ++slot) {
        if (const NodeLine* const other = std::exchange(owners[slot], &line))
          reject_if(line, fmt::format("has slot {}, which line {} has too", slot, other->line));
      }
    }
  }
  const auto unowned = filter_to_vector(protocol::list_slots(protocol::kEverySlot),
                                        [&](protocol::Slot slot) { return !owners[slot]; });
  if (unowned.empty()) return;
  fail(dump.file, dump.text.nodes.back().line,
       fmt::format("the file ends without an owner of {}; it is truncated, or the cluster is not "
                   "healthy",
                   describe_slots(protocol::join_slots(unowned))));
}

NodeSpec import_node(const NodeLine& line, const std::string& name) {
  NodeSpec node;
  node.name.value = name;
  node.id = {{.value = line.id}};
  node.no_failover = line.no_failover;
  node.real_address = {line.ip, line.port, line.hostname};
  if (line.master) node.epoch = {{.value = line.epoch}};
  for (const SlotRange range : line.slots) node.slots.push_back({.value = range});
  return node;
}

}  // namespace

static NodesTable read_any_table(const std::string& file) try {
  return parse_pasted_dump(read_file(file == "-" ? "/dev/stdin" : file), file);
} catch (const InputError& error) {
  throw InputError(
      fmt::format("{}; give the whole output of 'redis-cli cluster nodes' for one node",
                  printable(error.what())));
}

NodesTable read_nodes_table(const std::string& file) {
  NodesTable table = read_any_table(file);
  if (const std::size_t count = table.text.nodes.size(); count > kMaxDumpNodes)
    fail(file, 0, fmt::format("it lists {} nodes; at most {} can be read", count, kMaxDumpNodes));
  return table;
}

Scenario import_cluster(NodesTable table) {
  Dump dump{std::move(table)};
  index(dump);
  require_healthy_cluster(dump);
  std::vector<NodeLine> lines = dump.text.nodes;
  for (NodeLine& line : lines) std::ranges::sort(line.slots);
  std::ranges::sort(lines, {}, [](const NodeLine& line) {
    return std::tuple(line.slots.empty() ? kSlots : line.slots[0].first, line.ip, line.port,
                      line.id);
  });
  Scenario cluster;
  cluster.file = dump.file;
  cluster.title = "Imported from CLUSTER NODES";
  cluster.dialects = {{protocol::kDefaultDialect}};
  const std::vector<NodeLine> masters = filter_to_vector(lines, &NodeLine::master);
  for (std::size_t i = 0; i < masters.size(); ++i)
    cluster.nodes.push_back(import_node(masters[i], name_master(i)));
  for (std::size_t i = 0; i < masters.size(); ++i) {
    std::size_t replicas = 0;
    for (const NodeLine& line : lines) {
      if (line.master_id != masters[i].id) continue;
      cluster.nodes.push_back(import_node(line, name_master(i) + std::to_string(++replicas)));
      cluster.nodes.back().replica_of = {{name_master(i)}};
    }
  }
  if (const Epoch current = compute_current_epoch(dump);
      current > find_greatest_joined_epoch(cluster.nodes))
    cluster.current_epoch = {{.value = current}};
  for (NodeSpec& node : cluster.nodes) {
    if (!dump.notes.short_id_lines.empty()) node.id.reset();
  }
  cluster.dump = dump.notes;
  cluster.checks = make_default_checks(cluster);
  return cluster;
}

std::vector<std::string> list_nodes_at(const Scenario& cluster, std::string_view address) {
  const std::string wanted = to_lower(address.substr(0, address.find('@')));
  std::vector<std::string> names;
  for (const NodeSpec& node : cluster.nodes) {
    if (!node.real_address) continue;
    const auto& [ip, port, hostname] = *node.real_address;
    for (const std::string& host : {to_lower(ip), to_lower("[" + ip + "]"), to_lower(hostname)}) {
      if (!host.empty() && (wanted == host || wanted == fmt::format("{}:{}", host, port)))
        append_if_absent(names, node.name.value);
    }
  }
  return names;
}

std::string RealAddress::format() const {
  return fmt::format("{}:{}{}", contains(ip, ':') ? "[" + ip + "]" : ip, port,
                     hostname.empty() ? "" : " (" + hostname + ")");
}

Scenario import_tables(std::vector<NodesTable> tables, const ImportOptions& options) {
  return DumpImporter(std::move(tables), options).run();
}

}  // namespace slotlab::scenario
