// The nodes of a cluster, merged from all views.
//
// A node has one name in findings, plans, scenarios and counterexamples: its HOST:PORT, or "node-"
// and the start of its id if it has no address or another node has taken that address.
#pragma once

#include <bitset>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/import.h"
#include "tools/analysis/diagnose/evidence/evidence.h"

namespace slotlab::repair {

using SlotSet = std::bitset<protocol::kSlots>;
using Names = std::set<std::string>;

struct Member {
  std::string name;
  protocol::NodeLine line;  // its own if it `replied`, else the listed one with the highest epoch
  bool replied = false;     // `line` comes from the node itself
  Address address;          // for Transport::connect()
  Address peer_address;     // for MIGRATE
  NodeFacts facts;
  std::string master;  // the name of its master; empty for a master, or if the master is unlisted
  // The slots that it claims. Without a reply: those that views list for it and no other node owns.
  SlotSet slots;
  std::size_t unserved = 0;  // slots that are unassigned or have a failed owner in its own view
  std::map<std::string, protocol::NodeLine> seen_by;  // its lines in other views, by viewer
  // The failure flags that other nodes list for it ("fail", "fail?", "noaddr"), and those nodes.
  Names flags, flagged_by;
  Names unknown_to;  // nodes whose view lacks it
  // For a failed master: the masters that may be its promoted replica. There can be several
  // candidates if the servers do not report their shards.
  Names successors;

  bool is_down() const { return !replied && !flags.empty(); }
  bool is_running_master() const { return !line.replica && !is_down(); }
  bool has_own_address() const { return parse_address(name).has_value(); }
  bool is_owner() const { return slots.any(); }
};

struct Topology {
  std::map<std::string, Member> members;     // by name
  std::map<std::string, std::string> names;  // by node id
  std::map<std::string, View> views;         // by the viewer's name; without handshakes
  Names handshakes;                          // the addresses of nodes that have not joined yet
  SlotSet unowned;                           // in no Member::slots

  const Member& at(const std::string& name) const { return members.at(name); }
  const Member* find_by_id(const std::string& id) const;  // null if no view lists it
  std::vector<const Member*> list_replicas(const Member& master) const;
  std::vector<const Member*> list_running_replicas(const Member& master) const;
  bool is_running_master(const std::string& name) const;  // false for an unknown or empty name
};

// ERRORS: throws InputError if the views list more than kMaxClusterNodes nodes.
Topology merge_views(const Evidence& evidence);

Names list_masters_without_aof(const Topology& topology);  // omits those whose INFO was not read
// Returns a node, possibly a replica, whose slot map differs from the owners' claims, or "".
std::string find_stale_view(const Topology& topology);

// Imports the views as a scenario whose nodes have the members' names (A, A1, B and so on with
// `letter_names`). These slots are modelled individually: `slots`, the open and disputed slots, and
// those with keys on a node that does not own them.
// ERRORS: as for scenario::import_tables().
scenario::ImportResult import_topology(const Topology& topology, const std::string& dialect,
                                       std::vector<protocol::SlotRange> slots,
                                       bool letter_names = false);

SlotSet make_slot_set(const std::vector<protocol::SlotRange>& ranges);
SlotSet make_slot_set(const std::vector<protocol::Slot>& slots);
std::vector<protocol::Slot> list_slots(const SlotSet& slots);
// Returns "38" or "100-103, 200": at most `max_ranges` ranges, then the number of remaining slots.
std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges = 6);
// Returns "a, b, c". A long list ends with the number of omitted names.
std::string format_names(const Names& names);

}  // namespace slotlab::repair
