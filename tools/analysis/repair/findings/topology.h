// The nodes of a cluster, merged from all views.
//
// A node has one name in findings, plans, scenarios and counterexamples: its HOST:PORT, or "node-"
// and the start of its id if it has no address or another node has taken it.
#pragma once

#include <bitset>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/import.h"
#include "tools/analysis/repair/evidence/evidence.h"

namespace slotlab::repair {

using SlotSet = std::bitset<protocol::kSlots>;
using Names = std::set<std::string>;

struct Member {
  std::string name;
  protocol::NodeLine line;  // its own line if it `replied`, else the one with the highest epoch
  bool replied = false;     // `line` comes from the node itself
  Address address;          // for Transport::connect()
  Address peer_address;     // for MIGRATE and CLUSTER MEET; the bus port is line.bus_port
  NodeFacts facts;
  std::string master;  // the name of its master; empty for a master, or if no view lists that
  SlotSet slots;       // its claims; unless it `replied`, only those that no other node has taken
  std::size_t unserved = 0;  // slots that are unassigned or have a failed owner in its own view
  std::map<std::string, protocol::NodeLine> seen_by;  // its lines in other views, by viewer
  Names flags, flagged_by;                            // "fail", "fail?" and "noaddr"; viewers
  Names unknown_to;                                   // nodes whose view lacks it
  bool outside = false;  // it knows no other node, owns no slot, and no other view lists it
  bool moved = false;    // other nodes flag it at an address other than peer_address
  // In pasted views: a node reaches it, and those that flag it lack its address or a majority.
  bool reached = false;

  bool is_down() const { return !replied && !reached && !flags.empty(); }
  // Whether it is down, flagged fail or noaddr, and without slots.
  bool is_retired() const;
  // Whether it has no address, or another node has the same.
  bool has_lost_address() const { return !parse_address(name); }
  bool is_owner() const { return slots.any(); }
};

struct Topology {
  std::map<std::string, Member> members;     // by name
  std::map<std::string, std::string> names;  // by node id
  // The views of the nodes that are not `outside`, without handshakes. The key is the viewer: a
  // node name, or a location for a view without a `myself` line.
  std::map<std::string, View> views;
  std::map<std::string, Names> handshakes;  // viewers by address
  SlotSet unowned;                          // in no Member::slots; empty if all views are partial

  const Member& at(const std::string& name) const { return members.at(name); }
  const Member* find_by_id(const std::string& id) const;  // null if no view lists it
  std::vector<const Member*> list_replicas(const Member& master) const;
};

// ERRORS: throws InputError if the views list more than kMaxClusterNodes nodes.
Topology merge_views(const Evidence& evidence);

// Imports the views as a scenario whose nodes have the members' names. It models individually
// `slots`, the open and disputed slots, and those with keys on a node that does not own them.
// ERRORS: throws InputError if no view has a `myself` line, and as scenario::import_tables().
scenario::ImportResult import_topology(const Topology& topology, const std::string& dialect,
                                       std::vector<protocol::SlotRange> slots,
                                       bool letter_names = false);

SlotSet make_slot_set(const protocol::NodeLine& line);
std::vector<protocol::Slot> list_slots(const SlotSet& slots);
// Returns "a, b, c". A long list ends with the number of omitted names.
std::string format_names(const Names& names);

}  // namespace slotlab::repair
