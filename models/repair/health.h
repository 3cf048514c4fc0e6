// Node-level checks that need no model: which nodes are failing, and whether the evidence is
// complete enough for an OK result or for a repair plan.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/repair/evidence.h"

namespace slotlab::repair {

struct NodeProblem {
  std::string description;
  std::string next_step;
  std::string start_first = {};  // address of a slot owner that appears to be down
};

// Numbers of slots in a node's own view.
struct SlotCounts {
  std::size_t owned = 0;
  std::size_t unserved = 0;  // unassigned, or assigned to a failed node
};

struct Health {
  // The views of the cluster's members. Empty if they do not describe one cluster with slots.
  std::vector<scenario::NodesDump> dumps;
  std::vector<NodeProblem> problems;
  std::vector<std::string> cluster_down;  // addresses of nodes that report cluster_state:fail
  std::vector<std::string> missing;       // addresses of masters whose view was not read
  std::set<std::string> retired;       // ids of failed nodes whose slots, if any, others now claim
  bool covered = true;                 // every view assigns all 16384 slots
  bool views_agree = true;             // all views assign them to the same nodes
  std::vector<std::string> unchecked;  // addresses of the masters in `retired`
  std::map<std::string, SlotCounts> slots;  // by the id of each node in `dumps`
  // The following lists hold messages without trailing punctuation.
  std::vector<std::string> warnings;   // no slot is affected
  std::vector<std::string> unknown;    // facts that were not read; they prevent an OK result
  std::vector<std::string> anomalies;  // also prevent OK; a finding usually explains them
  std::vector<std::string> blockers;   // reasons to withhold every repair plan
};

// ERRORS: throws InputError, with file and line, for malformed CLUSTER NODES output.
Health check_health(const Evidence& evidence);

}  // namespace slotlab::repair
