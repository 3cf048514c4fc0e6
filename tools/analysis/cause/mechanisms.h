// The table of the mechanisms by which servers damage a cluster. It serves the model and binaries
// alike. Internal to this directory.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// The role of a row (a Mechanism) of the table. A row matches a Change in the history of a run, or
// the final view of a node. cause.cc decides which groups to try, in which order and on what.
enum class Group : std::uint8_t {
  // Rows that match any kind of change:
  decisive,  // The change is the decisive step of a known mechanism.
  risk,      // The change can do the damage, but also occurs in harmless runs.
  symptom,   // The change shows how the damage appears. Needs History::is_complete().
  context,   // The row adds a sentence to another mechanism. These rows have no name.
  // Rows for one kind of violation:
  joined_clusters,  // Two clusters that own the same slots have merged.
  payload,          // A node rejects the RDB version of a migrated key.
  election,         // An election has two winners or too few votes.
  // Rows that match the final view of a node. Change::peer is the slot's owner or another node:
  view,          // The node does not list the slot under its owner.
  rival,         // The node lists another owner, with a config epoch that is at least as great.
  address,       // The node lacks the address of `peer`.
  failover,      // The node is a replica of `peer`, which is down.
  master,        // The node is a replica of `peer`, which is no master any more.
  departure,     // The owner has been forgotten, or a change has given it a new ID.
  open_slot,     // The node is left in the migrating or importing state.
  topology,      // The node gives a wrong reply about the topology.
  failure_flag,  // The node has the wrong failure flag for `peer`.
  summary,       // No mechanism is known. These rows have no name.
};

// Values of Mechanism::entry: not documented, or listed in docs/campaign.md. A positive value is
// the number of a finding in docs/findings.md.
inline constexpr int kUnlisted = 0, kCampaign = -1;

struct Mechanism {
  // Identifies a failure. If docs/campaign.md lists the mechanism, this is its title there, without
  // markup. Rows that share a name are one mechanism with different effects.
  const char* name;
  int entry;  // where the mechanism is documented; see kUnlisted
  Group group;
  std::vector<Change::Kind> kinds;  // of the changes to which the row applies
  bool (*matches)(const Candidate&);
  const char* text;  // sentences, with the placeholders of mechanism_text.cc
};

// Returns the first row of the group that matches, or null.
const Mechanism* find_mechanism(Group group, const Candidate& candidate);

// Returns the text of a row for a candidate that matches it. Node names are marked by mention().
std::string describe_mechanism(const Mechanism& mechanism, const Candidate& candidate);

}  // namespace slotlab::cause
