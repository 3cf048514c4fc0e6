// The state of a cluster's slots and the health of its nodes, as far as the evidence shows them.
// diagnose() needs no model check. A key is orphaned if its master neither owns its slot nor is the
// target of the slot's migration.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tools/analysis/diagnose/findings/conditions.h"
#include "tools/analysis/diagnose/findings/slot_status.h"

namespace slotlab::repair {

enum class FindingKind : std::uint8_t {
  slot_state,        // slots that are open, unowned or disputed, or that have orphaned keys
  hidden_keys,       // orphaned keys whose slots the server does not report
  atomic_migration,  // one that has not finished
};

// A problem with slots or keys. Nodes are identified by Member::name.
struct Finding {
  FindingKind kind = FindingKind::slot_state;
  std::vector<protocol::Slot> slots = {};  // ascending; empty for hidden_keys
  Names nodes = {};                        // those involved; exactly one for hidden_keys
  std::string problem = {};  // for people only: "half migrated from 10.0.0.1:7001 to 10.0.0.2:7001"
  std::map<std::string, std::uint64_t> keys = {};  // key counts by node
  SlotStatus status = {};                          // for slot_state
  bool self_healing = false;                       // the model shows that gossip resolves it
};

// The effect on clients.
struct Impact {
  Names refusing;      // nodes that report cluster_state:fail
  SlotSet owner_down;  // slots whose owner is down; Topology::unowned has those without one
  SlotSet misrouted;   // some requests can fail, or miss keys that exist
  SlotSet redirected;  // served through ASK
};

struct Diagnosis {
  Topology topology;
  Impact impact;
  std::vector<Finding> findings;          // ordered by kind
  std::vector<UnmetCondition> unhealthy;  // see check_nodes()
  std::vector<std::string> unknown;       // gaps in the evidence, without a final period

  // Status::passed only if there is no finding, every node is healthy and nothing is unknown.
  Status status() const;
  bool has_finding(FindingKind kind) const { return contains(findings, kind, &Finding::kind); }
  // Returns the `fact` of each inconclusive entry of `unhealthy`, followed by all of `unknown`.
  std::vector<std::string> list_unknown() const;
};

// ERRORS: as for merge_views().
Diagnosis diagnose(const Evidence& evidence);

}  // namespace slotlab::repair
