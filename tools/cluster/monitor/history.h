// What the checkers know about the past of a run: its writes, crashes, failovers and samples.
//
// Most of it serves to decide whether a lost write is documented behaviour or a bug. For example, A
// acknowledges SET k x and crashes, and its replica A1 is promoted without "x". History reads the
// nodes' keys at each of these moments, and records a risk: this failover may have destroyed "x".
// If "x" is missing in the end, the risk is its excuse, unless the owner was seen to have "x" in
// between. No const member function touches the cluster.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/registry.h"
#include "tools/cluster/monitor/elections.h"
#include "tools/cluster/monitor/risks.h"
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
  void record_shutdown(const std::string& node) { shut_down_.insert(node); }
  bool is_shut_down(const std::string& node) const { return shut_down_.contains(node); }
  // Call when the files of a node that is down are deleted.
  void record_deletion(const std::string& node);
  // Reads the keys of all nodes. Call before sending commands that bypass record_command().
  void observe_all();
  void observe_keys(const KnownKeys& keys);  // Likewise, but it leaves the risks alone.
  const ObservedNode& node(const std::string& name) const { return observer_.node(name); }

  // Call after record_reply() for a successful GET that is to be checked. If the value is wrong,
  // these read the key on all nodes, to learn whether it is lost or the read was only stale.
  void record_read(const std::string& key, const protocol::Reply& reply);
  void record_wrong_read(const std::string& key, const KeyContents& expected);

  // Finds the crash or failover, if any, that excuses the loss of `content`: a value, an element,
  // kKeyExists (the key itself) or kKeyAbsent (its deletion). `lost_nodes` are down forever.
  Rating rate_loss(const std::string& key, const KeyContent& content,
                   const std::set<std::string>& lost_nodes) const;
  // Whether even the crashed nodes have only other values of the key, and no fault explains that.
  bool is_write_destroyed(const std::string& key, const KeyContents& expected) const;
  // Rates the last read of `key`, which has returned a value other than those `expected`.
  Rating rate_wrong_read(const std::string& key, const KeyContents& expected,
                         const std::set<std::string>& lost_nodes) const;

  bool is_checked(const std::string& name) const;
  // Nodes that are down at the end of a random run stay down. In `test`, they may still return.
  bool is_tool_test() const { return subcommand == properties::kToolTest; }
  // Whether the node has crashed or changed its role.
  bool was_reset(const std::string& node) const { return reset_.contains(node); }
  bool was_down_at_repair(const std::string& node) const { return down_at_repair_.contains(node); }
  const std::vector<std::string>& keys() const {
    return values.keys.names();
  }  // initial or written
  const std::vector<Failover>& failovers() const { return failovers_.log(); }
  const std::optional<Violation>& undone_failover() const { return failovers_.first_undone(); }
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
    Keyspace rdb = {};  // the keys at the last SAVE
  };
  struct Read {
    const std::string* node = nullptr;  // null if the key has not been read
    bool is_nil = false;
  };

  const KnownKeys& all_keys() const { return values.keys.all(); }
  std::optional<KnownKeys> list_affected_keys(const protocol::Args& args) const;
  void update_from(const std::string& node, const KnownKeys& keys);
  bool refresh_stale_master(const std::string& node, const KnownKeys& keys);
  void recheck_risks(const KnownKeys& keys);
  Read find_last_read(const std::string& key) const;
  void on_fault(const sim::Fault& fault) override;
  void on_event(const NodeEvent& event) override;
  void on_promotion(const std::string& node);
  std::optional<Rating> excuse_wrong_read(const std::string& key, const KeyContents& expected,
                                          const std::set<std::string>& lost_nodes) const;
  Rating rate_stale_read(KnownKey key, const std::string& node, const ObservedNode& owner) const;

  Cluster& cluster_;
  NodeObserver observer_;  // the last known state of each node
  Failovers failovers_{cluster_, observer_};
  Risks risks_{cluster_, observer_, failovers_};
  Elections elections_;
  std::map<std::string, Persistence> persistence_;  // by node
  std::vector<Read> last_reads_;                    // by KnownKey::index
  KnownKeys last_affected_;                         // by the last command
  std::set<std::string> shut_down_;                 // and not started since
  std::set<std::string> down_at_repair_;            // when ADDSLOTS or DELSLOTS was sent
  std::set<std::string> reset_;
  bool may_be_full_ = false;
  bool was_disrupted_ = false;
};

}  // namespace slotlab::cluster
