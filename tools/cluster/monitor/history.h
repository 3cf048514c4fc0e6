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

#include "models/properties/violation.h"
#include "models/scenario/scenario.h"
#include "tools/cluster/monitor/elections.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::cluster {

using properties::LossFacts, properties::Rating;

// What can be lost of a key: its value or one element of it ("x"), its existence with any value
// (kKeyExists), or its absence after a DEL (kKeyAbsent).
using KeyContent = std::optional<std::string>;
inline constexpr const char* kKeyExists = "\xff any value";  // no scenario can write this text
inline const KeyContent kKeyAbsent = std::nullopt;

using KeyContents = std::set<KeyContent>;

// The last known state of a node.
struct ObservedNode {
  std::optional<properties::LocalView> view = {};
  bool is_master = true;
  std::map<std::string, KeyContents> keys = {};
  std::set<std::string> unreadable = {};  // keys whose entry in `keys` may be outdated

  bool holds(const std::string& key, const KeyContent& content) const;
  bool claims(protocol::Slot slot) const { return view->find_owner(slot) == &view->myself(); }
  bool owns(const std::string& key) const;
  bool owns_or_imports(const std::string& key) const;
  // What would be lost with this node: all contents if it serves the key, else only the existence.
  KeyContents list_losable_contents(const std::string& key) const;
};

// Reads the role, the slots and the keys of a running node, in no virtual time.
class NodeObserver {
 public:
  explicit NodeObserver(Cluster& cluster) : cluster_(cluster) {}

  // Makes a key known, by the command that reads it: "GET k" or "SMEMBERS k", for example.
  void add_key(const protocol::Args& read_command);
  const std::vector<std::string>& keys() const { return keys_; }
  // Queries the node `name` for its view and `keys`. Returns false if they cannot be read.
  bool refresh(ObservedNode& node, const std::string& name, const std::vector<std::string>& keys);

 private:
  std::optional<KeyContents> find_contents(const std::string& name, const std::string& key,
                                           const StoredKey& stored, bool is_master);

  Cluster& cluster_;
  std::vector<std::string> keys_;
  std::map<std::string, protocol::Args> read_commands_;    // by key
  std::map<std::string, KeyContents> contents_by_digest_;  // of each value that has been read
};

struct Failover {  // an entry in the log of all failovers
  std::string master, successor;
  bool follows_fault = false;  // a fault was injected at `master` before the failover
};

class History final : private ClusterListener {
 public:
  // Becomes the cluster's listener. Both arguments must outlive it.
  // REQUIRES: the cluster is in the scenario's initial state.
  History(Cluster& cluster, const scenario::Scenario& scenario);
  ~History();
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  // Call before an operator's command is sent.
  void record_command(const std::string& node, const protocol::Args& args);
  // Call as soon as a client has received a reply. It records SET, MSET, DEL and workload writes.
  void record_reply(const Exchange& exchange);
  // Call when an arbitrary command has written `key`. Only the existence of the key is recorded.
  void record_key(const std::string& node, const std::string& key);
  // Call when an operator has stopped a node. That is no fault, so its absence excuses nothing.
  void record_shutdown(const std::string& node) { shut_down_.insert(node); }
  bool is_shut_down(const std::string& node) const { return shut_down_.contains(node); }
  // Call when the files of a node that is down are deleted.
  void record_deletion(const std::string& node);
  // Reads the keys of all nodes. Call before sending commands that bypass record_command().
  void observe_all();

  // Rates the loss of `content`: finds the crash or failover that excuses it, if there is one.
  // `is_final` means that the nodes that are down never return.
  Rating rate_loss(const std::string& key, const KeyContent& content, bool is_final) const;
  // Rates a read of `key` that has just returned a value other than those `expected`.
  Rating rate_wrong_read(const std::string& key, const KeyContents& expected, bool is_final);

  const std::vector<std::string>& keys() const { return observer_.keys(); }  // initial or written
  const std::vector<Failover>& failovers() const { return failovers_; }
  const std::optional<properties::Violation>& undone_failover() const { return undone_failover_; }
  const Elections& elections() const { return elections_; }
  bool was_disrupted() const { return was_disrupted_; }  // by a fault or a forced failover

 private:
  // The state of a master that a failover has replaced. Until it learns of that and gives up
  // `slot`, it is stale: it still accepts writes, which will be lost.
  struct Replacement {
    std::string master, successor;
    protocol::Slot slot = 0;         // a slot that both the old master and its successor claimed
    bool was_forced = false;         // by CLUSTER FAILOVER FORCE or TAKEOVER
    bool is_stale_by_fault = false;  // which excuses the writes that it loses
    bool was_master_of_successor = false;  // the old master listed the successor as its replica
    bool has_yielded = false;              // the old master no longer claims `slot`

    LossFacts describe_lost_write() const;
  };
  struct NodeRecord : ObservedNode {
    bool had_fault = false;                       // at any time in the run
    bool is_forcing_failover = false;             // it got CLUSTER FAILOVER FORCE or TAKEOVER
    bool previous_is_forcing = false;             // undoes a refused CLUSTER FAILOVER
    std::optional<Replacement> replacement = {};  // set from its replacement until it is promoted
    // What survives a crash:
    bool has_aof = true, syncs_aof = true;  // appendonly yes, appendfsync always
    bool saved_at_shutdown = false;
    std::map<std::string, KeyContents> saved_keys = {};  // `keys` at the last SAVE

    bool is_stale() const { return replacement && !replacement->has_yielded; }
    // Whether a write of `key` that this node has just acknowledged is lost to a failover. Either
    // the node is stale, or its reply was late and it has given up the slot in the meantime.
    bool loses_writes_of(const std::string& key) const {
      return replacement && (is_stale() || !owns_or_imports(key));
    }
  };

  void on_fault(const sim::Fault& fault) override;
  void on_event(const NodeEvent& event) override;
  void on_promotion(const std::string& successor);
  void on_demotion(const std::string& demoted);
  Rating rate_stale_read(const std::string& key, const KeyContents& expected);
  void record_failover(const std::string& old_master, const std::string& successor,
                       protocol::Slot slot);

  // To observe a node is to query it and update its NodeRecord and the risks.
  void observe(const std::string& name, const std::vector<std::string>& keys);
  void observe_stale_master(const std::string& name, const std::vector<std::string>& keys);
  void recheck_risks();
  void dismiss_risks(const std::string& name, const std::string& key);
  bool is_healthy_owner(const std::string& name, const std::string& key) const;
  void record_write(const std::string& name, const protocol::Args& read_command,
                    const KeyContent& content);
  void add_risk(const std::string& key, const KeyContent& content, LossFacts facts);
  void add_unsaved_risks(const std::string& name);

  Cluster& cluster_;
  NodeObserver observer_{cluster_};
  std::map<std::string, NodeRecord> nodes_;
  std::map<std::string, Exchange> last_reads_;  // by key, the last read and its value
  // By key, each content that a failover or a crash may have destroyed, and how.
  std::map<std::string, std::map<KeyContent, LossFacts>> risks_;
  std::vector<Failover> failovers_;
  std::optional<properties::Violation> undone_failover_;  // the first that an old master undid
  std::set<std::string> shut_down_;                       // and not started since
  Elections elections_;
  bool was_disrupted_ = false;
};

// Returns a server's setting, or nullopt for a model node or if the server does not reply.
std::optional<std::string> query_setting(Cluster& cluster, const std::string& node,
                                         const std::string& name);

}  // namespace slotlab::cluster
