// The checkers of a running cluster, on model nodes or on server binaries. Each is a pure function
// of the evidence. A violation has an excuse if it is documented behaviour, like a slot that an
// interrupted migration has left open. Its rating is its severity and that excuse.
#pragma once

#include "tools/cluster/monitor/evidence.h"

namespace slotlab::cluster {

inline constexpr const char* kUnknownKeys = "the keys of a node are unknown";

inline bool is_satisfied(const SnapshotResult& it) { return it.verdict == sim::Verdict::holds; }
inline bool is_violated(const SnapshotResult& it) { return it.verdict == sim::Verdict::violated; }
inline bool is_down(const NodeSnapshot& node) { return node.status >= sim::Status::down; }

// Properties, at any instant (property_checks.cc).

// Returns the properties in `checks` for which Task::verdicts must have an entry: those of the
// operators and clients, and the reachability goals.
std::vector<const properties::PropertyInfo*> list_task_properties(
    const History& history, const std::vector<scenario::CheckSpec>& checks);
// Evaluates an entry of the scenario's checks, which is one property or "P leads to Q".
SnapshotResult evaluate_check(const Evidence& evidence, const scenario::CheckSpec& check);
// Evaluates a property that depends only on the nodes' views, such as views-agree, for `slots`.
SnapshotResult check_views(const Evidence& evidence, const std::string& property,
                           const SlotRanges& slots);
// Finds a key that a master stores in a slot that, in its own view, it does not own.
SnapshotResult find_orphaned_key(const ClusterSnapshot& members, const SlotRanges& ignored = {});
// Returns History::samples with the present results of `checks`.
Samples add_sample(const Evidence& evidence, const std::vector<scenario::CheckSpec>& checks);

// Keys (key_checks.cc). `lost_nodes` is as in Evidence.

// Whether a node stores a key of this slot. Returns nullopt if that is unknown.
std::optional<bool> lists_key(const NodeSnapshot& node, protocol::Slot slot,
                              const std::string& key);
// Whether a key has a copy that is served, or that a failover would serve. Returns nullopt if no
// copy was found, but the keys of some node are unknown.
std::optional<bool> has_copy(const std::string& key, const ClusterSnapshot& members);
// Returns a master, or a replica whose master is gone, that stores a key with one of these
// contents. Returns null if there is none.
const NodeSnapshot* find_holder(const Evidence& evidence, KnownKey key,
                                const KeyContents& contents);
// Returns the excuse, if any, for the fact that none of them is kept.
properties::Excuse excuse_loss(const Evidence& evidence, KnownKey key, const KeyContents& contents);
// Returns Violation::key_outcome. REQUIRES: Monitor::read_keys() has been called.
properties::OutcomeKind find_key_outcome(const Evidence& evidence, const Violation& violation);
// Checks the reply to a successful GET. REQUIRES: History::record_read() has had it.
std::optional<Violation> check_read(const History& history, const std::string& key,
                                    const protocol::Reply& reply,
                                    const std::set<std::string>& lost_nodes = {});
// Returns a violation if `key` must exist, but no member stores it, or only an old value.
std::optional<Violation> check_stored(const Evidence& evidence, const std::string& key);
// Checks a reply to PTTL for a key that should never expire.
std::optional<Violation> check_ttl(const History& history, const std::string& key,
                                   const std::optional<protocol::Reply>& ttl);
Judgement check_final_value(const Evidence& evidence, const std::string& key);  // in its `values`
Judgement check_final_values(const Evidence& evidence);  // the property no-lost-writes
Judgement check_final_ttls(const Evidence& evidence);
Judgement check_workload(const Evidence& evidence, const ValueCheck& workload);

// The end of a run (final_checks.cc and ratings.cc).
// REQUIRES: the evidence is from Monitor::observe_end().

struct FinalJudgement : Judgement {
  // Wrong CLUSTER SLOTS replies or failure flags. A caller may report only the worst of the other
  // violations, but these are separate bugs of the server, and are always reported.
  std::vector<Violation> defects = {};
};

// Returns false if waiting may still improve the result of judge_end_state(). Needs no values.
bool is_healthy(const Evidence& evidence);
bool needs_final_values(const Evidence& evidence);  // whether judge_end_state() does
// Makes all checks. REQUIRES: the cluster is quiescent, and Monitor::read_keys() has been called.
FinalJudgement judge_end_state(const Evidence& evidence);
// Returns the severity and the excuse of a property that is violated in the final state.
Rating rate_violation(const Evidence& evidence, const std::string& property);

Rating rate_unserved_slot(const Evidence& evidence, const Violation& violation);  // likewise
// Whether the remaining steps of an interrupted migration would find its source and its destination
// as the earlier steps have left them. Only then can they end an outage.
bool is_resumable(const Evidence& evidence, protocol::Slot slot);

struct LostData {
  SlotRanges slots;
  Violation violation;  // with its rating
};
// Returns, for each master that stays down without a successor, the slots for which
// properties::is_lost_with_master() holds.
std::vector<LostData> list_lost_data(const Evidence& evidence);

}  // namespace slotlab::cluster
