// Observes a running cluster, of model nodes or server binaries, for random runs and for `test`. It
// collects the Evidence that checks.h judges. The caller reports the run with record_*(), and at
// its end calls await_quiescence(), observe_end() and read_keys().
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tools/cluster/monitor/checks.h"
#include "tools/cluster/monitor/quiescence.h"
#include "tools/cluster/monitor/server_checks.h"

namespace slotlab::cluster {

// Returns the name of the identity that a node had before it got a new ID: "A.old".
inline std::string name_old_identity(const std::string& node) { return node + ".old"; }

enum class FinalReads : std::uint8_t {
  single,   // Each damaged key has a violation. Keys are read only if a check needs them.
  batched,  // Keys that are damaged alike share one.
};

class Monitor {
 public:
  // The arguments are those of History. REQUIRES: the cluster has no other monitor.
  Monitor(Cluster& cluster, const scenario::Scenario& scenario, Subcommand subcommand,
          std::vector<scenario::CheckSpec> named);

  // Call as soon as a client has received a reply. Returns a violation for a wrong redirection.
  std::optional<Violation> record_reply(const Exchange& exchange);
  // Call before an operator's command is sent. Faults need not be recorded.
  void record_command(const std::string& node, const protocol::Args& args);
  void record_removal(const std::string& node);  // by --cluster del-node
  // Call when a command or a tool claims to have joined these nodes, so that they are all checked.
  void record_join(const std::vector<std::string>& nodes) { membership_.record_join(nodes); }
  // Call before the nodes.conf of a node that is down is deleted. Its present identity remains in
  // snapshots as a permanently down node.
  void record_new_identity(const std::string& node);
  // Whether `loglevel` has ever hidden notices, from which elections and promotions are read.
  bool has_incomplete_log(const std::string& node);
  History& history() { return history_; }
  const History& history() const { return history_; }

  // Returns all nodes with their keys in `key_slots`, including those that Redis 8 hides.
  ClusterSnapshot take_snapshot(const std::vector<protocol::Slot>& key_slots = {});
  // Likewise, but only the nodes that belong to the checked cluster.
  ClusterSnapshot take_members(const std::vector<protocol::Slot>& key_slots);

  // Advances time until the views of the members no longer change.
  Quiescence await_quiescence(const QuiescenceOptions& options);

  // These two take no virtual time, and leave Evidence::task to the caller.
  Evidence observe();
  Evidence observe_end();
  // Returns `end` with the final values and TTLs that its checks need. This advances time.
  Evidence read_keys(Evidence end, RoutingClient& reader, FinalReads reads = FinalReads::single);

 private:
  std::set<NodeIndex> list_lost_nodes() const;
  void read_batch(const KnownKeys& batch, RoutingClient& reader, FinalReads reads, Evidence& end);

  Cluster& cluster_;
  Membership membership_;
  History history_;
  std::set<std::string> incomplete_logs_;     // see has_incomplete_log()
  std::vector<NodeSnapshot> old_identities_;  // see record_new_identity()
  bool has_forgotten_node_ = false;  // it may return when the ban of CLUSTER FORGET expires
};

}  // namespace slotlab::cluster
