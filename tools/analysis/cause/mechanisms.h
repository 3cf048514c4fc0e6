// The table of the mechanisms by which servers damage a cluster. It serves the model and binaries
// alike. Internal to this directory.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// The role of a row. In the comments, "it" is the change or the node that the row matches. cause.cc
// decides in which order it tries the groups, and on which changes.
enum class Group : std::uint8_t {
  // On any change:
  decisive,  // It is the decisive step of a known mechanism.
  risk,      // It can do the damage, but also occurs in harmless runs.
  symptom,   // It shows how the damage appears. This needs a complete history.
  context,   // It adds a sentence to another mechanism. These rows have no name.
  // On the changes that concern one property:
  joined_clusters,
  payload,
  election,
  // On the final view of a node, where `peer` is the owner of the slot or the node in question:
  view,       // It does not list the slot under its owner.
  rival,      // It lists another owner, with a config epoch that is at least as great.
  address,    // It lacks the address of `peer`.
  failover,   // It is a replica of `peer`, which is down.
  departure,  // The owner has been forgotten, or (on a change) has a new ID.
  open_slot,
  topology,
  failure_flag,
  summary,  // No mechanism is known. These rows have no name.
};

// Values of Mechanism::entry: not documented, or listed in docs/campaign.md. A positive value is
// the number of a finding in docs/findings.md.
inline constexpr int kUnlisted = 0, kCampaign = -1;

struct Mechanism {
  // The signature of a failure. On docs/campaign.md, it is the title of a row, without markup. Rows
  // that share a name are one mechanism with different effects.
  const char* name;
  int entry;
  Group group;
  std::vector<Change::Kind> kinds;  // of the changes to which the row applies
  bool (*matches)(const Candidate&);
  const char* text;  // sentences, with the placeholders of mechanism_text.cc
};

// Returns the first row of the group that matches, or null.
const Mechanism* find_mechanism(Group group, const Candidate& candidate);

// Returns the text of a row for a candidate that matches it. Names are marked; see mention.h.
std::string describe_mechanism(const Mechanism& mechanism, const Candidate& candidate);

}  // namespace slotlab::cause
