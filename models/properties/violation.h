// The only rules that give a violation its severity. The observers of a run (DamageMonitor for the
// model, cluster::Monitor for a running cluster) collect facts; they decide nothing.
// See docs/reference/results.md.
#pragma once

#include <string>

#include "sim/property/severity.h"

namespace slotlab::properties {

// The history of one lost write, key or slot, or of one unfinished task. A fact is true only if it
// was observed, so an unknown fact excuses nothing.
struct LossFacts {
  std::string subject = {};    // what is lost: "foo", "slot 7"
  std::string holder = {};     // the node that had it, or that returned an old value
  std::string successor = {};  // the replica that was promoted in place of `holder`

  bool has_recovered = false;     // the property holds again, and nothing is lost
  bool was_served_later = false;  // a healthy master had the subject after the events below

  bool holder_was_master = false;
  bool holder_failed = false;        // it was down, paused or flagged FAIL when it was replaced
  bool failover_was_forced = false;  // by CLUSTER FAILOVER FORCE or TAKEOVER
  bool was_unreplicated = false;     // `successor` lacked the subject when it was promoted
  bool was_volatile = false;         // `holder` crashed with it, and does not persist each write
  bool holder_is_gone = false;       // it is permanently down with the subject
  bool is_only_copy = false;         // no replica could take over the subject from `holder`

  bool is_stale_read = false;      // `holder` returned an old value, and the current one exists
  bool replica_is_behind = false;  // `holder` is a replica, and its master has the current value

  bool has_new_address = false;  // a node has moved, and still names its old address
  bool is_partitioned = false;   // a partition never heals, and no slot or key is lost
  bool is_unfinished = false;    // completing the operator's task would repair the damage
  bool was_interrupted = false;  // a fault stopped the operator or undid its work
  bool predates_task = false;    // the damage was there before the operator's first change
};

struct Rating {
  sim::Severity severity = sim::Severity::permanent;
  std::string excuse = {};  // the fact that makes a loss `documented`; otherwise empty
};

// SOURCE: Redis Cluster specification, "Write safety" and "Availability".
Rating classify(const LossFacts& facts);

}  // namespace slotlab::properties
