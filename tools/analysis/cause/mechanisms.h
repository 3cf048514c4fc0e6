// The table of the mechanisms by which servers damage a cluster. Internal to this directory.
//
// A run is recorded as a list of changes (change.h), such as "B no longer stores k". A Candidate
// (candidate.h) is one change together with the violation that it may explain. A row of the table
// in mechanisms.cc recognizes a candidate and describes it. For example:
//
//   {"A node restarts without a key", kUnlisted, risk, {deletion},
//    [](C c) { return c.reason == Reason::restart && has_lost_key(c); },
//    "{node} restarts without {key}."}
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// The question that a row answers. cause.cc asks those that suit the violation: for a lost key,
// `decisive`, then `risk`, then `symptom`. Most new rows belong to the first two.
enum class Group : std::uint8_t {
  // Asked of each change:
  decisive,         // Is it the step at which a known failure happens?
  risk,             // Can it have done the damage, although harmless runs have it too?
  symptom,          // Does it at least show the damage? Only in the model; also asked of views.
  context,          // Does it deserve a sentence besides the cause?
  joined_clusters,  // Does it merge two clusters that own the same slots?
  payload,          // Does a node reject the RDB version of a migrated key?
  election,         // Does it give an election two winners or too few votes?

  // Asked of a node's view (its last CLUSTER NODES table). That is passed as a change of the kind
  // final_view, whose `peer` is the owner, master or other node in the question:
  view,          // Why does the node not list the slot under its owner?
  rival,         // Does it list another owner, with a config epoch that is at least as great?
  address,       // Why does it lack the address of another node?
  failover,      // Why has it not replaced its master, which is down?
  master,        // Why does it follow a node that is no master any more?
  departure,     // Has it forgotten the owner? Also asked of a change of the owner's ID.
  open_slot,     // Why is it left in the migrating or importing state?
  topology,      // Why is its reply about the topology wrong?
  failure_flag,  // Why does it have the wrong failure flag for another node?
  summary,       // What happened last before a server crashed or a script's assertion failed?
};

inline constexpr int kUnlisted = 0, kCampaign = -1;  // see Mechanism::entry

struct Mechanism {
  // Rows that share a name are one mechanism. It is empty in the groups `context` and `summary`.
  const char* name;
  // Its number in docs/findings.md, kCampaign if docs/campaign.md lists `name`, or else kUnlisted.
  int entry;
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
