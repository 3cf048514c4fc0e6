// The checks that diagnose() runs, and the commands that they propose. Each check reads
// Diagnosis::topology and adds to the other members.
#pragma once

#include "tools/analysis/repair/findings/diagnosis.h"

namespace slotlab::repair {

// Returns false if the views belong to different clusters. No other check applies then.
bool check_one_cluster(Diagnosis& out);
// Views and queries that are missing, and inconsistencies without a known cause.
void check_completeness(const Evidence& evidence, Diagnosis& out);
// Changed addresses, partitions, lost quorum and failed masters.
void check_failures(const Evidence& evidence, Diagnosis& out);
// Nodes that have not joined or were forgotten, stale entries and handshakes.
void check_membership(const Evidence& evidence, Diagnosis& out);
// Failed replicas and wrong roles.
void check_replication(const Evidence& evidence, Diagnosis& out);
// Incompatible data formats and cluster bus protocols.
void check_versions(const Evidence& evidence, Diagnosis& out);
// Open, unowned and disputed slots, orphaned keys and atomic slot migrations.
// REQUIRES: the checks above have run.
void check_slots(const Evidence& evidence, Diagnosis& out);
// Masters that claim the same slots and cannot reach each other. Also amends the findings whose
// advice would connect such masters. REQUIRES: the checks above have run.
void check_split_brain(const Evidence& evidence, Diagnosis& out);
// CLUSTER INFO and log messages, as far as no other finding explains them.
void check_reported_state(const Evidence& evidence, Diagnosis& out);

// Each of the following appends steps to `plan`.
void add_command(oper::Plan& plan, const Member& to, std::vector<oper::CommandArg> args);
void add_meet(oper::Plan& plan, const Member& to, const Member& peer);
void add_replicate(oper::Plan& plan, const Member& to, const Member& master);
// Sends CLUSTER FORGET to every node that may be running and may list `stale`.
void add_forget(oper::Plan& plan, const Topology& topology, const Member& stale);
// `name` is ADDSLOTS or DELSLOTS. Uses the RANGE form unless the node is known to lack it.
void add_slots_command(oper::Plan& plan, const Member& to, const std::string& name,
                       const std::vector<protocol::Slot>& slots);

// Whether a server of version `reader` accepts the snapshots and MIGRATE payloads of `writer`. True
// if either is unknown.
bool can_load(const std::string& reader, const std::string& writer);
// Returns `target` or a replica of it that cannot load the keys of `source`, or null.
const Member* find_incompatible_node(const Topology& topology, const Member& source,
                                     const Member& target);

// Returns "is flagged fail by 10.0.0.1:6379".
std::string describe_flags(const Member& member);
// Returns the replicas that are not down.
std::vector<const Member*> list_running_replicas(const Topology& topology, const Member& master);
// Returns the running slot owners without a running replica.
Names list_unreplicated_owners(const Topology& topology);
// Whether joining nodes can delete keys, because two masters claim a slot.
bool has_disputed_slots(const Topology& topology);
bool has_finding(const Diagnosis& diagnosis, FindingKind kind);  // other than a warning

inline constexpr const char* kWaitForGossip =
    "Wait for one node timeout, then run slotlab diagnose again.";

}  // namespace slotlab::repair
