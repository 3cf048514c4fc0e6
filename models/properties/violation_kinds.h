// The ways in which properties are violated, each with its message. Most properties have only one
// way, Violation::Kind::general, whose message is in their row of the registry.
//
// A message refers to the members of a Violation:
//
//   {slots}         "slot 7" or "slots 0-99"; {has} is "has" or "have" to match
//   {node}, {peer}  the first and the second of `nodes`; {nodes} is all of them
//   {0}, {1}, ...   `values`; {copies} pairs them with `nodes`: "A has 'v1', B has 'v2'"
//   {key}, {epoch}, {property}
//   {defect}        see format_defect()
#pragma once

#include "models/properties/violation.h"

// clang-format off
#define SLOTLAB_VIOLATION_KINDS(X) \
  /* Slots */ \
  X(unassigned_slot, "{slots}: {node} lists no owner") \
  X(gone_owner, "{slots}: assigned to {node}, which is permanently down") \
  X(disclaimed_slot, "{slots}: assigned to {node}, which does not claim it") \
  X(unowned_in_some_order, "{slots} {has} no owner in some gossip interleaving") \
  X(unserved_slot, "{slots} is not served: its owner {node} is unavailable") \
  X(promoted_without_slot, "{slots} is not served: its owner {node} is unavailable, and {peer} " \
    "was promoted without it") \
  X(refusing_owner, "all clients of {node} get CLUSTERDOWN") \
  X(unwritable_slot, "commands for new keys of {slots} fail: {node} still migrates it to {peer}") \
  X(full_node, "{node} stays out of memory, and refuses writes to {slots}") \
  X(lost_shard, "the data on {node} is lost") \
  X(migrating_slot, "{slots} is still open on {node}: migrating to {peer}") \
  X(importing_slot, "{slots} is still open on {node}: importing from {peer}") \
  X(migrating_to_replica, "{slots} is open on {node}: migrating to {peer}, which is not a master") \
  X(importing_from_replica, "{slots} is open on {node}: importing from {peer}, which is not a " \
    "master") \
  X(left_open_by_tool, "{0} exited with status 0, but {slots} is still open on {node}") \
  /* Failover */ \
  X(needless_outage, "{node} is in cluster state fail, although the owners of all slots are " \
    "running") \
  X(no_election, "{node} is permanently down, and {peer} starts no election ({0})") \
  X(second_winner, "{node} wins the election for epoch {epoch}, which {peer} has won before") \
  X(unknown_master, "{node} is a replica with no known master") \
  X(gone_master, "{node} replicates {peer}, which is permanently down") \
  X(false_failure, "{node} is running, but {peer} flags it as {0}") \
  X(undetected_failure, "{node} is down, but {peer} does not flag it as fail") \
  /* Keys */ \
  X(lost_key, "the key {key} is lost") \
  X(unlisted_key, "no node lists the key {key}") \
  X(expiring_key, "{key} will be lost, because it has been given a TTL") \
  X(unserved_copy, "{key} is stored on a node that does not serve it") \
  X(unreachable_key, "clients cannot reach the key {key} on {nodes}") \
  X(unreadable_key, "no node lets a client read the key {key}") \
  X(unreachable_write, "clients cannot reach the last write of the key {key} on {nodes}") \
  X(lost_write, "the last write of the key {key} is lost: {copies}") \
  X(lost_deletion, "the deletion of the key {key} is lost: {copies}") \
  X(stale_reply, "a client's {1} {key} returns {2}, not the latest value {3}") \
  X(revived_key, "a client's {1} {key} returns {2}, although the key should be gone") \
  X(nil_read, "GET {key} returned nil, expected {1}") \
  X(wrong_read, "GET {key} returned {0}, expected {1}") \
  X(lost_element, "{key}: write {0}, acknowledged by {node}, is lost") \
  X(surplus_element, "{key} contains {0} more often than it was written") \
  X(gained_expiry, "{key} has gained an expiry") \
  X(lost_expiry, "{key} has lost its expiry") \
  /* Replies */ \
  X(too_many_moved, "client {0} gets too many MOVED replies (limit: {1})") \
  X(redirection_loop, "clients of {slots} are redirected in a loop") \
  X(redirection_to_itself, "{defect}: {node} replied {0} to {1}") \
  X(redirection_for_other_slot, "{defect}: {node} replied {0} to {1}") \
  X(ask_for_some_keys, "{defect}: {node} replied {0} to {1}") \
  X(topology_mismatch, "on {node}, CLUSTER {0} lists {2} with {3}, but CLUSTER NODES with {4}") \
  X(old_address, "{node} runs at {0}, but tells clients that it is at {1}") \
  X(failed_assertion, "{0} asserts '{1}', but {2}") \
  /* Processes */ \
  X(server_crash, "{node}: {0}") \
  X(idle_operator, "{0} is still at step {1}, where it may idle ('fair: true' forbids it)") \
  X(no_command, "the program sent no command") \
  X(endless_wait, "the program keeps waiting without progress") \
  X(endless_loop, "the program loops endlessly: it computes for the whole --timeout without " \
    "sending a command") \
  X(no_change, "the program changed no slot, role or membership (if that is intended, state the " \
    "goal 'unchanged')") \
  X(unstable_goal, "the controller does not reach a stable, healthy state with {0}") \
  /* The end of a run of the model */ \
  X(recovered, "the cluster recovers and nothing is lost") \
  X(not_quiescent, "the cluster is not quiescent after {0}") \
  X(still_violated, "'{property}' remains violated")
// clang-format on

namespace slotlab::properties {

enum class Violation::Kind : std::uint8_t {
  general,
#define SLOTLAB_ENUMERATOR(kind, message) kind,
  SLOTLAB_VIOLATION_KINDS(SLOTLAB_ENUMERATOR)
#undef SLOTLAB_ENUMERATOR
};

}  // namespace slotlab::properties
