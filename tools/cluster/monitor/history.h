// The past of a run on a Cluster. History reads the nodes at the moments that matter, such as
// before a crash and after a promotion, and passes that to the Recorder. No const member function
// touches the cluster.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "models/properties/registry.h"
#include "tools/cluster/judge/judge.h"
#include "tools/cluster/monitor/elections.h"
#include "tools/cluster/monitor/node_observer.h"
#include "tools/cluster/monitor/values.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::cluster {

// The command of Slotlab that is running: kToolTest (`test`) or kServerFuzz (a random run).
using Subcommand = properties::Backends;

// What the properties were at the instants at which they were sampled. The sets have their names.
struct Samples {
  std::set<std::string> evaluated = {}, reached = {};  // the `sometimes` properties
  std::set<std::string> awaited = {};      // "P leads to Q", if P has held, and Q has not since
  std::vector<Violation> violations = {};  // the first of each invariant, rated as transient
};

struct Failover {
  std::string master, successor;
  bool follows_fault = false;  // a fault was injected at `master` before the failover
};

class History final : private ClusterListener {
 public:
  // Becomes the cluster's listener. `cluster` and `run_scenario` must outlive it. The run checks
  // the properties in `named`, and the defaults of `run_subcommand`.
  // REQUIRES: the cluster is in the scenario's initial state.
  History(Cluster& cluster, const scenario::Scenario& run_scenario, Subcommand run_subcommand,
          std::vector<scenario::CheckSpec> named);
  ~History() { cluster_.set_listener(nullptr); }
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // Call before an operator's command is sent.
  void record_command(const std::string& node, const protocol::Args& args);
  // Call as soon as a client has received a reply. It records SET, MSET, DEL and workload writes.
  void record_reply(const Exchange& exchange);
  // The same for an acknowledged write whose key is known.
  void record_write(const std::string& node, KnownKey key, const KeyContent& content);
  // Call when an operator has stopped a node. That is no fault, so its absence excuses nothing.
  void record_shutdown(const std::string& node) { recorder_.record_shutdown(index(node)); }
  // Call when the files of a node that is down are deleted.
  void record_deletion(const std::string& node);
  void record_wrong_reply(const properties::WrongReply& reply) {
    recorder_.record_wrong_reply(observer_, reply);
  }
  // Reads all nodes. Call before sending commands that bypass record_command().
  void observe_all() { observe(all_keys()); }
  void observe(const KnownKeys& keys) { recorder_.observe_all(observer_, keys); }
  void observe_keys(const KnownKeys& keys);  // It leaves the roles and the risks alone.

  // Describes a successful GET whose reply the key's register does not accept, or with a null
  // `reply` a key that no node serves. REQUIRES: record_reply() has had that GET.
  FailedRead describe_read(KnownKey key, const protocol::Reply* reply) const;
  // Returns the violation of a successful GET during the run, with its rating. If the value is
  // wrong, this reads the key on all nodes, to learn whether it is lost or the read was only stale.
  std::optional<Violation> check_read(const std::string& key, const protocol::Reply& reply);

  const Recorder& recorder() const { return recorder_; }
  NodeIndex index(const std::string& node) const { return cluster_.node_index(node); }
  bool is_checked(const std::string& name) const;
  // Nodes that are down at the end of a random run stay down. In `test`, they may still return.
  bool is_tool_test() const { return subcommand == properties::kToolTest; }
  const std::vector<std::string>& keys() const { return values.keys.names(); }
  const std::vector<Failover>& failovers() const { return failovers_; }
  const Elections& elections() const { return elections_; }
  bool may_be_full() const { return may_be_full_; }      // Some node has had a memory limit.
  bool was_disrupted() const { return was_disrupted_; }  // by a fault or a forced failover

  const scenario::Scenario& scenario;
  const Subcommand subcommand;
  // The named and the default properties. The built-in checks, such as of elections, have no entry.
  const std::vector<scenario::CheckSpec> checks;
  Values values;
  Samples samples;

 private:
  struct Persistence {
    bool has_aof = true, syncs_aof = true;  // appendonly yes, appendfsync always
    bool saved_at_shutdown = false;
    std::optional<Keyspace> rdb = {};          // the keys at the last SAVE; unset: before the run
    std::optional<Keyspace> pending_rdb = {};  // those at a later BGSAVE, which may not have ended
    sim::Instant save_start = {};

    void end_save() {
      if (pending_rdb) rdb = std::exchange(pending_rdb, std::nullopt);
    }
  };
  Keyspace read_initial_snapshot(NodeIndex node) const;

  struct Request {                     // the latest CLUSTER FAILOVER of a replica
    bool is_forced = false;            // by FORCE or TAKEOVER
    bool was_previous_forced = false;  // applies again if the latest is refused
  };

  const KnownKeys& all_keys() const { return values.keys.all(); }
  const RecordedNode& recorded(NodeIndex node) const { return recorder_.nodes()[node]; }
  std::optional<KnownKeys> list_affected_keys(const protocol::Args& args) const;
  void record_failover_request(const std::string& node, bool is_forced);
  void observe_before_command(const std::string& node, const protocol::Args& args);
  void recheck_risks(const KnownKeys& keys);
  void on_fault(const sim::Fault& fault) override;
  void on_event(const NodeEvent& event) override;

  Cluster& cluster_;
  NodeObserver observer_{cluster_, values.keys};
  Recorder recorder_{values.keys, observer_.list_initial_nodes(scenario)};
  Elections elections_;
  std::vector<Failover> failovers_;
  std::vector<Persistence> persistence_;  // by node
  std::vector<Request> requests_;         // likewise
  std::set<std::string> nodes_with_faults_;
  std::vector<std::optional<NodeIndex>> last_readers_;  // by key, the node of the last GET
  KnownKeys last_affected_;                             // by the last command
  bool may_be_full_ = false;
  bool was_disrupted_ = false;
};

}  // namespace slotlab::cluster
