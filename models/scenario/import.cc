// Each node's own line defines its entry under 'cluster'. Its other lines become an entry under
// 'views' where they differ from that.
#include "models/scenario/import.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/properties/names.h"
#include "models/protocol/nodes_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/write.h"
#include "sim/base/quantities.h"

namespace slotlab::scenario {
namespace {

using protocol::Epoch;
using protocol::kSlots;
using protocol::NodeLine;
using protocol::SlotRange;

// A parsed dump, indexed by node id.
struct Dump {
  std::string file;
  protocol::NodesText text;
  std::map<std::string, const NodeLine*> lines = {};  // by id
  const NodeLine* me = nullptr;
  std::vector<int> owner = std::vector<int>(kSlots, -1);  // node index by slot; -1: unassigned

  const NodeLine* line(const std::string& id) const {
    const auto it = lines.find(id);
    return it == lines.end() ? nullptr : it->second;
  }
};

[[noreturn]] void fail(const std::string& file, std::size_t line, const std::string& message) {
  throw InputError(file, {.line = static_cast<std::uint32_t>(line), .column = line == 0 ? 0u : 1u},
                   message);
}

bool is_hexadecimal(const std::string& id) {
  return id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// Stores pointers to the lines, so it must be called after `dump` has reached its final address.
void index(Dump& dump) {
  for (const NodeLine& line : dump.text.nodes) {
    if (line.handshake) continue;
    if (!is_hexadecimal(line.id)) {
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
    fail(dump.file, 0, "no line has the flag 'myself'; provide the complete CLUSTER NODES output");
  }
}

class DumpImporter {
 public:
  DumpImporter(std::vector<NodesTable> input, const ImportOptions& options) : options_(options) {
    for (NodesTable& each : input) dumps_.push_back({each.file, std::move(each.text)});
    for (const SlotRange& range : options.slots) {
      for (std::size_t slot = range.first; slot <= range.last; ++slot) requested_[slot] = true;
    }
    for (Dump& dump : dumps_) index(dump);
    out_.scenario.dialects = {{.value = options.dialect, .at = {}}};
    list_nodes();
    name_nodes();
    list_owners();
  }

  ImportResult run() {
    Scenario& scenario = out_.scenario;
    scenario.title =
        fmt::format("Imported from CLUSTER NODES ({} of {} nodes)", dumps_.size(), ids_.size());
    scenario.description = "Explores the states reachable from the imported cluster state.";
    const std::vector<SlotRange> ranges = compute_modelled_ranges();
    for (const std::string& id : ids_) scenario.nodes.push_back(make_node_spec(id, ranges));
    set_current_epoch();
    for (const std::string& id : ids_) {
      const Dump* own = find_dump(id);
      add_view(id, own ? *own : find_substitute_dump(id), ranges);
    }
    add_check(scenario, sim::Modality::always, properties::kSlotHasOwner);
    add_check(scenario, sim::Modality::eventually_always, properties::kViewsAgree);
    add_check(scenario, sim::Modality::eventually_always, properties::kNoOpenSlots);
    add_note("The expected verdicts are unverified. Run `slotlab check` to verify them.");
    add_note("The scenario has no operator and no faults. Add them as needed.");
    add_note(
        "Dumps omit replication offsets, votes, failure reports and keys. The scenario assumes "
        "synchronized replicas, no votes and no keys.");
    return std::move(out_);
  }

 private:
  void add_note(std::string message) { out_.notes.push_back(std::move(message)); }

  const Dump* find_dump(const std::string& id) const {
    const auto it = by_id_.find(id);
    return it == by_id_.end() ? nullptr : &dumps_[it->second];
  }

  void list_nodes() {
    std::set<std::string> all;
    for (std::size_t i = 0; i < dumps_.size(); ++i) {
      const auto [it, first] = by_id_.emplace(dumps_[i].me->id, i);
      if (!first) {
        fail(dumps_[i].file, dumps_[i].me->line,
             fmt::format("'{}' is a dump of the same node", dumps_[it->second].file));
      }
      for (const auto& [id, line] : dumps_[i].lines) all.insert(id);
      note_handshakes(dumps_[i]);
    }
    ids_.assign(all.begin(), all.end());
    if (ids_.size() > kMaxNodes) {
      fail(
          dumps_.front().file, 0,
          fmt::format("the dumps list {} nodes; at most {} are supported", ids_.size(), kMaxNodes));
    }
  }

  void note_handshakes(const Dump& dump) {
    const auto count = std::ranges::count_if(dump.text.nodes, &NodeLine::handshake);
    if (count > 0)
      add_note(fmt::format("{}: {} skipped.", dump.file,
                           format_count(static_cast<std::uint64_t>(count), "handshake line")));
  }

  // Returns the node's own line, or its line in the first dump that lists it.
  const NodeLine& baseline(const std::string& id) const {
    if (const Dump* own = find_dump(id)) return *own->me;
    for (const Dump& dump : dumps_) {
      if (const NodeLine* line = dump.line(id)) return *line;
    }
    return *dumps_.front().me;  // unreachable: every id comes from a dump
  }

  // Returns the id of the node's master, or "" for a master. Chains of replicas are collapsed, as
  // the servers would soon do.
  std::string find_master(const std::string& id) const {
    const NodeLine* line = &baseline(id);
    std::string master = line->replica ? line->master_id : std::string();
    for (std::size_t i = 0; i < ids_.size() && std::ranges::binary_search(ids_, master); ++i) {
      line = &baseline(master);
      if (!line->replica || line->master_id == id) break;
      master = line->master_id;
    }
    return master;
  }

  // The address in the first peer's view that has one, else the node's own, which can be outdated
  // after an address change. Empty if there is none.
  std::string find_address(const std::string& id) const {
    std::string address;
    for (const Dump& dump : dumps_) {
      const NodeLine* line = dump.line(id);
      if (line == nullptr || line->ip.empty() || line->port == 0) continue;
      address = fmt::format("{}:{}", line->ip, line->port);
      if (!line->myself) break;
    }
    return address;
  }

  // By default, masters are A, B, C in the order of their ids, replicas A1, A2, B1.
  void assign_names() {
    std::size_t masters = 0;
    for (const std::string& id : ids_) {
      if (!find_master(id).empty()) continue;
      names_[id] = masters < 26 ? std::string(1, static_cast<char>('A' + masters))
                                : fmt::format("M{}-", masters + 1);
      ++masters;
    }
    std::map<std::string, int> replicas;
    for (const std::string& id : ids_) {
      const std::string master = find_master(id);
      if (!master.empty()) names_[id] = fmt::format("{}{}", names_[master], ++replicas[master]);
    }
    for (const std::string& id : ids_) {
      if (!options_.names.empty()) names_[id] = options_.names.at(id);
      const std::string address = find_address(id);
      if (!address.empty()) add_note(fmt::format("{} is {}.", names_[id], address));
    }
  }

  void name_nodes() {
    for (const std::string& id : ids_) {
      const std::string master = find_master(id);
      const bool known = std::ranges::binary_search(ids_, master);
      if (master.empty() || (known && find_master(master).empty())) continue;
      const Dump* own = find_dump(id);
      fail(own ? own->file : dumps_.front().file, baseline(id).line,
           fmt::format("its master '{}' is a replica or appears in no dump; this initial state is "
                       "not supported",
                       master));
    }
    assign_names();
    for (const std::string& id : ids_) {
      if (find_dump(id)) continue;
      add_note(
          fmt::format("No dump from {} ({}): its state is taken from its peers, and its view is "
                      "copied from {}.",
                      names_[id], id, names_[find_substitute_dump(id).me->id]));
    }
  }

  // Returns the dump that supplies the view of a node without its own: its master's dump, or the
  // first one that lists the node.
  const Dump& find_substitute_dump(const std::string& id) const {
    if (const Dump* dump = find_dump(find_master(id))) return *dump;
    return *std::ranges::find_if(dumps_,
                                 [&](const Dump& dump) { return dump.line(id) != nullptr; });
  }

  void list_owners() {
    for (Dump& dump : dumps_) {
      for (std::size_t i = 0; i < ids_.size(); ++i) {
        const NodeLine* line = dump.line(ids_[i]);
        if (line == nullptr) continue;
        for (const SlotRange& range : line->slots) {
          for (std::size_t slot = range.first; slot <= range.last; ++slot) {
            if (dump.owner[slot] < 0) dump.owner[slot] = static_cast<int>(i);
          }
        }
      }
    }
    resolve_claims();
  }

  // The initial owner of a slot is the claimant with the highest config epoch. The claims of a node
  // without a dump come from the first dump that lists it.
  void resolve_claims() {
    owner_.assign(kSlots, -1);
    for (std::size_t i = 0; i < ids_.size(); ++i) {
      const NodeLine& own_line = baseline(ids_[i]);
      if (own_line.replica) continue;
      for (const SlotRange& range : own_line.slots) {
        for (std::size_t slot = range.first; slot <= range.last; ++slot) {
          const int other = owner_[slot];
          const bool greater =
              other < 0 || own_line.epoch > baseline(ids_[static_cast<std::size_t>(other)]).epoch;
          if (greater) owner_[slot] = static_cast<int>(i);
        }
      }
    }
  }

  bool is_open(std::size_t slot) const { return open_.contains(static_cast<protocol::Slot>(slot)); }

  bool is_disputed(std::size_t slot) const {
    return std::any_of(dumps_.begin(), dumps_.end(),
                       [&](const Dump& dump) { return dump.owner[slot] != owner_[slot]; });
  }

  bool matches_previous_slot(std::size_t slot) const {
    return owner_[slot] == owner_[slot - 1] &&
           std::all_of(dumps_.begin(), dumps_.end(),
                       [&](const Dump& dump) { return dump.owner[slot] == dump.owner[slot - 1]; });
  }

  // Returns each open slot individually, and disputed or requested slots as ranges that are uniform
  // in every view. A master's remaining slots are represented by its anchor slot.
  std::vector<SlotRange> compute_modelled_ranges() {
    for (const Dump& dump : dumps_) {
      for (const protocol::OpenSlot& each : dump.me->migrating) open_.insert(each.slot);
      for (const protocol::OpenSlot& each : dump.me->importing) open_.insert(each.slot);
    }
    std::vector<SlotRange> ranges;
    std::size_t undisputed = 0, unassigned = 0;
    bool can_extend = false;  // the last range ends at the previous slot and may be extended
    for (std::size_t slot = 0; slot < kSlots; ++slot) {
      if (!is_open(slot) && !requested_[slot] && !is_disputed(slot)) {
        (owner_[slot] < 0 ? unassigned : undisputed) += 1;
        if (owner_[slot] >= 0) has_anchor_.insert(owner_[slot]);
        can_extend = false;
        continue;
      }
      if (can_extend && !is_open(slot) && matches_previous_slot(slot)) {
        ranges.back().last = static_cast<protocol::Slot>(slot);
      } else {
        ranges.push_back({static_cast<protocol::Slot>(slot), static_cast<protocol::Slot>(slot)});
      }
      can_extend = !is_open(slot);
    }
    if (undisputed > 0) {
      add_note(fmt::format(
          "{} slots are not open or disputed. They are represented by one 'anchor' slot per owner.",
          undisputed));
    }
    if (unassigned > 0) {
      add_note(
          fmt::format("{} slots are unassigned in all dumps and are omitted; they would keep the "
                      "cluster state at fail.",
                      unassigned));
    }
    return ranges;
  }

  NodeSpec make_node_spec(const std::string& id, const std::vector<SlotRange>& ranges) {
    NodeSpec spec;
    spec.name = {.value = names_[id], .at = {}};
    spec.id = {{.value = id, .at = {}}};
    spec.no_failover = baseline(id).no_failover;
    const std::string master = find_master(id);
    if (!master.empty()) {
      spec.replica_of = {{.value = names_[master], .at = {}}};
      return spec;
    }
    spec.epoch = {{.value = baseline(id).epoch, .at = {}}};
    const int index = index_of(id);
    for (const SlotRange& range : ranges) {
      if (owner_[range.first] == index) spec.slots.push_back({.value = range, .at = {}});
    }
    spec.anchor = has_anchor_.contains(index);
    return spec;
  }

  int index_of(const std::string& id) const {
    return static_cast<int>(std::lower_bound(ids_.begin(), ids_.end(), id) - ids_.begin());
  }

  static Epoch max_config_epoch(const Dump& dump) {
    Epoch max = 0;
    for (const auto& [id, line] : dump.lines) max = std::max(max, line->epoch);
    return max;
  }

  // The current epoch is in nodes.conf only.
  static Epoch compute_current_epoch(const Dump& dump) {
    return std::max(dump.text.current_epoch.value_or(0), max_config_epoch(dump));
  }

  void set_current_epoch() {
    Epoch all = 0, masters = 0;
    for (const Dump& dump : dumps_) all = std::max(all, compute_current_epoch(dump));
    for (const NodeSpec& node : out_.scenario.nodes) {
      if (node.epoch) masters = std::max(masters, node.epoch->value);
    }
    if (all > masters) out_.scenario.current_epoch = {{.value = all, .at = {}}};
    cluster_epoch_ = std::max(all, masters);
    for (const Dump& dump : dumps_) {
      if (dump.text.current_epoch) continue;
      add_note(fmt::format(
          "The current epoch of {} is not in its dump; assuming {}, the greatest config epoch "
          "that it knows.",
          names_[dump.me->id], max_config_epoch(dump)));
    }
  }

  // Adds a node's view, taken from its own dump or from a substitute.
  void add_view(const std::string& viewer, const Dump& dump, const std::vector<SlotRange>& ranges) {
    ViewSpec view;
    view.node = {.value = names_[viewer], .at = {}};
    if (compute_current_epoch(dump) != cluster_epoch_)
      view.current_epoch = compute_current_epoch(dump);
    for (const std::string& id : ids_) {
      if (id == viewer) continue;
      if (id == find_master(viewer) && dump.line(id) == nullptr) {
        add_note(fmt::format("{} does not know its master {}: the scenario assumes that it does.",
                             names_[viewer], names_[id]));
      } else {
        add_peer_differences(dump, id, view);
      }
    }
    for (const SlotRange& range : ranges) {
      const int owner = dump.owner[range.first];
      // Only a view can mention a slot that no node owns.
      const bool kept = owner < 0 && options_.keep_unassigned && requested_[range.first];
      if (owner == owner_[range.first] && !kept) continue;
      view.owners.push_back({{.value = range, .at = {}}, owner < 0 ? "" : name_at(owner)});
    }
    if (viewer == dump.me->id) {  // open slots and votes are not taken from a substitute
      add_open_slots(dump, dump.me->migrating, view.migrating);
      add_open_slots(dump, dump.me->importing, view.importing);
      const Epoch voted = dump.text.last_vote_epoch.value_or(0);
      if (voted > 0) view.last_vote_epoch = voted;
    }
    ViewSpec empty_view;
    empty_view.node = view.node;
    if (!(view == empty_view)) out_.scenario.views.push_back(std::move(view));
  }

  const std::string& name_at(int index) { return names_[ids_[static_cast<std::size_t>(index)]]; }

  void add_open_slots(const Dump& dump, const std::vector<protocol::OpenSlot>& open_slots,
                      std::vector<ViewSpec::SlotEntry>& out) {
    for (const protocol::OpenSlot& each : open_slots) {
      if (dump.line(each.id) == nullptr) {
        fail(dump.file, dump.me->line,
             fmt::format("open slot {} refers to '{}', which is not listed in this dump", each.slot,
                         each.id));
      }
      const SlotRange range{each.slot, each.slot};
      out.push_back({{.value = range, .at = {}}, names_[each.id]});
    }
  }

  // Records where the dump's line for peer `id` differs from the entry under 'cluster'.
  void add_peer_differences(const Dump& dump, const std::string& id, ViewSpec& view) {
    const std::string& name = names_[id];
    const NodeLine* line = dump.line(id);
    if (line == nullptr) {
      view.unknown.push_back(name);
      return;
    }
    const NodeLine& own = baseline(id);
    if (!own.replica && !line->replica && line->epoch != own.epoch) {
      view.epochs.emplace_back(name, line->epoch);
    }
    if (!line->replica && own.replica) view.masters.push_back(name);
    if (line->replica && (!own.replica || line->master_id != own.master_id)) {
      const bool known = dump.line(line->master_id) != nullptr;
      view.replicas.emplace_back(name, known ? names_[line->master_id] : std::string());
    }
    if (line->pfail) view.suspects.push_back(name);
    if (line->fail) view.failed.push_back(name);
  }

  const ImportOptions& options_;
  std::vector<Dump> dumps_;
  std::map<std::string, std::size_t> by_id_;  // index into dumps_
  std::vector<std::string> ids_;              // all nodes, ascending
  std::map<std::string, std::string> names_;  // by id
  std::vector<int> owner_;                    // index into ids_ by slot; -1: unassigned
  std::set<protocol::Slot> open_;
  std::vector<bool> requested_ = std::vector<bool>(kSlots);
  std::set<int> has_anchor_;
  Epoch cluster_epoch_ = 0;
  ImportResult out_;
};

}  // namespace

ImportResult import_tables(std::vector<NodesTable> tables, const ImportOptions& options) {
  return DumpImporter(std::move(tables), options).run();
}

std::string format_import(const ImportResult& imported) {
  std::string text = "# Assumptions about state that CLUSTER NODES does not report:\n";
  for (const std::string& message : imported.notes) text += "# - " + message + "\n";
  return text + to_yaml(imported.scenario);
}

}  // namespace slotlab::scenario
