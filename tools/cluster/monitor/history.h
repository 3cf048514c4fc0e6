// Decides whether a lost write is documented behaviour or a bug. For example, A acknowledges
// SET k x and crashes, and its replica A1 is promoted without "x". History reads the nodes' keys at
// each of these moments, and records a risk: this failover may have destroyed "x". If "x" is
// missing in the end, the risk is its excuse, unless the owner was seen to have "x" in between.
// Since History sees every fault and failover, it also keeps the facts about them for other checks.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/cluster/monitor/elections.h"
#include "tools/cluster/monitor/risks.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::cluster {

class History final : private ClusterListener {
 public:
  // Becomes the cluster's listener. Both arguments must outlive it.
  // REQUIRES: the cluster is in the scenario's initial state.
  History(Cluster& cluster, const scenario::Scenario& scenario);
  ~History() { cluster_.set_listener(nullptr); }
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // Call before an operator's command is sent.
  void record_command(const std::string& node, const protocol::Args& args);
  // Call as soon as a client has received a reply. It records SET, MSET, DEL and workload writes.
  void record_reply(const Exchange& exchange);
  // Call when an operator has stopped a node. That is no fault, so its absence excuses nothing.
  void record_shutdown(const std::string& node) { shut_down_.insert(node); }
  bool is_shut_down(const std::string& node) const { return shut_down_.contains(node); }
  // Call when the files of a node that is down are deleted.
  void record_deletion(const std::string& node);
  // Reads the keys of all nodes. Call before sending commands that bypass record_command().
  void observe_all();

  // Finds the crash or failover, if any, that excuses the loss of `content`: a value, an element,
  // kKeyExists (the key itself) or kKeyAbsent (its deletion). If `is_final`, down nodes stay down.
  Rating rate_loss(const std::string& key, const KeyContent& content, bool is_final) const;
  // Rates a read of `key` that has just returned a value other than those `expected`.
  Rating rate_wrong_read(const std::string& key, const KeyContents& expected, bool is_final);

  const std::vector<std::string>& keys() const { return observer_.keys(); }  // initial or written
  const std::vector<Failover>& failovers() const { return failovers_.log(); }
  const std::optional<Violation>& undone_failover() const { return failovers_.first_undone(); }
  const Elections& elections() const { return elections_; }
  bool was_disrupted() const { return was_disrupted_; }  // by a fault or a forced failover

 private:
  struct Persistence {
    bool has_aof = true, syncs_aof = true;  // appendonly yes, appendfsync always
    bool saved_at_shutdown = false;
    Keyspace rdb = {};  // the keys at the last SAVE
  };
  struct Read {
    std::string node;
    bool is_nil = false;
  };

  void update_from(const std::string& node, const std::vector<std::string>& keys);
  bool refresh_stale_master(const std::string& node, const std::vector<std::string>& keys);
  void recheck_risks();
  void on_fault(const sim::Fault& fault) override;
  void on_event(const NodeEvent& event) override;
  void on_promotion(const std::string& node);
  void record_write(const std::string& node, const protocol::Args& read_command,
                    const KeyContent& content);
  Rating rate_stale_read(const std::string& key, const std::string& node,
                         const ObservedNode& owner) const;

  Cluster& cluster_;
  NodeObserver observer_;  // the last known state of each node
  Failovers failovers_{cluster_, observer_};
  Risks risks_{cluster_, observer_, failovers_};
  Elections elections_;
  std::map<std::string, Persistence> persistence_;  // by node
  std::map<std::string, Read> last_reads_;          // by key
  std::set<std::string> shut_down_;                 // and not started since
  bool was_disrupted_ = false;
};

}  // namespace slotlab::cluster
