// The checks of a running cluster, on model nodes or on server binaries. Each is a pure function of
// the evidence. They find violations, and leave it to the judge to rate them.
#pragma once

#include "tools/cluster/monitor/evidence.h"

namespace slotlab::cluster {

inline constexpr const char* kUnknownKeys = "the keys of a node are unknown";
inline constexpr const char* kDeniedAccess = "a node denies access to a key";

inline bool is_satisfied(const SnapshotResult& it) { return it.verdict == sim::Verdict::holds; }
inline bool is_violated(const SnapshotResult& it) { return it.verdict == sim::Verdict::violated; }
inline bool is_down(const NodeSnapshot& node) { return node.status >= sim::Status::down; }

// Properties, at any instant (property_checks.cc).

// Returns the properties in `checks` for which RunTask::verdicts must have an entry: those of the
// operators and clients, and the reachability goals.
std::vector<const properties::PropertyInfo*> list_task_properties(
    const History& history, const std::vector<scenario::CheckSpec>& checks);

class PropertyChecker {
 public:
  // `evidence` must outlive the checker, and must not change.
  explicit PropertyChecker(const Evidence& evidence)
      : evidence_(evidence), views_(evidence.members) {}

  // Evaluates an entry of the scenario's checks, which is one property or "P leads to Q".
  SnapshotResult evaluate(const scenario::CheckSpec& check);
  // Of several lost keys or open slots, returns the worst.
  SnapshotResult evaluate_one(const std::string& property);
  // Evaluates a property that depends only on the nodes' views, such as views-agree, for `slots`.
  SnapshotResult check_views(const std::string& property, const SlotRanges& slots);

 private:
  SnapshotResult find_open_slot();

  const Evidence& evidence_;
  properties::SnapshotEvaluator views_;
};

// Returns those of `slots` that do not belong to another cluster.
SlotRanges remove_foreign_slots(const Evidence& evidence, const SlotRanges& slots);
SnapshotResult find_orphaned_key(const ClusterSnapshot& members);
// Returns History::samples with the present results of `checks`.
Samples add_sample(const Evidence& evidence, const std::vector<scenario::CheckSpec>& checks);

// Whether a key has a copy that is served, or that a failover would serve. Returns nullopt if no
// copy was found, but the keys of some node are unknown.
std::optional<bool> has_copy(const std::string& key, const ClusterSnapshot& members);
// Returns a violation, with its rating, if no member has a copy of `key`.
std::optional<Violation> find_missing_key(const Evidence& evidence, const std::string& key);
// Checks a reply to PTTL for a key that should never expire.
std::optional<Violation> check_ttl(const History& history, const std::string& key,
                                   const std::optional<protocol::Reply>& ttl);

// The end of a run (final_checks.cc). REQUIRES: the evidence is from Monitor::observe_end().

struct FinalJudgement : Judgement {  // Its damage is only that which the checks ask about.
  // Wrong CLUSTER SLOTS replies or failure flags. A caller may report only the worst of the other
  // violations, but these are separate bugs of the server, and are always reported.
  std::vector<Violation> defects = {};
  std::set<Unchecked> unchecked = {};
};

// Returns false if waiting may still improve the result of judge_end_state(). Needs no values.
bool is_healthy(const Evidence& evidence);
bool needs_final_values(const Evidence& evidence);  // whether judge_end_state() does
// Makes all checks. REQUIRES: the cluster is quiescent, and Monitor::read_keys() has been called.
FinalJudgement judge_end_state(const Evidence& evidence);

}  // namespace slotlab::cluster
