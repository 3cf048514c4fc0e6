// Records the history of a run on server binaries, for its trace and for the cause of a failure.
// The changes come from each server's log and nodes.conf, which a server rewrites with each change,
// so they are known even for a node that cannot reply. Valkey saves a SETSLOT slightly after it
// executes the command, so the recorded time of that change can be a little late.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cluster/monitor/monitor.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/run/merge_detector.h"
#include "tools/servers/run/observed_node.h"

namespace slotlab::run {

using cluster::is_call_of;

struct AcknowledgedWrite {
  std::string node;
  sim::Instant time;
  std::size_t earlier_changes = 0;
};

struct RecordedDamage {
  properties::Violation violation;
  cause::ReasonLog history;  // ends where the damage shows
};

class ReasonRecorder {
 public:
  using Node = ObservedNode;

  // `keys` lists the keys to track, and may grow. `keys` and `cluster` must outlive the recorder.
  ReasonRecorder(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
                 const std::vector<std::string>& keys);

  // Call after every event of the simulation. Cheap if nothing has changed. While
  // `redis-cli --cluster fix` runs, it reads a node with a long nodes.conf only every 50 ms.
  void update();
  // Call after the fault, after a server has exited, or after the script has edited its nodes.conf.
  void record_fault(const sim::Fault& fault);
  void record_exit(const std::string& node);
  void record_edit(const std::string& node);

  // Records that `node` acknowledges a write. `element`, if set, distinguishes the writes to `key`.
  void record_write(const std::string& node, const std::string& key, const std::string& element);

  // Call before a command is sent and after its reply, so that changes can be attributed to it.
  void record_request(const std::string& node, const protocol::Args& args);
  void record_reply(const std::string& node, const protocol::Args& args, bool is_error);
  // `tool` names a process of `redis-cli --cluster`, and `nodes` are those in its arguments.
  // If these nodes meet each other, that is deliberate, unless the tool has sent no MEET.
  void record_tool_start(const std::string& tool, const std::string& subcommand,
                         const std::vector<std::string>& nodes);
  void record_tool_end(const std::string& tool, const std::string& subcommand, bool has_sent_meet);

  // Whether `node` has known a peer at the address in `CLUSTER MEET host port` after `since`.
  bool has_met(const std::string& node, const protocol::Args& meet, sim::Instant since = {}) const;

  const cause::ReasonLog& changes() const { return changes_; }  // oldest first
  const std::vector<Node>& nodes() const { return nodes_; }
  std::vector<const Node*> list_running() const;  // the running nodes whose view is known
  // These return null or "" if nothing is found. `id` may be a former ID of a node.
  const Node* find_node(std::string_view name) const { return find_by(nodes_, &Node::name, name); }
  std::string find_name(const std::string& id) const { return find_or_default(names_by_id_, id); }
  const AcknowledgedWrite* find_write(
      const properties::Violation& violation) const;  // the lost one

  void record_other_databases(const std::string& key);  // those in which a master has the key

  // Returns the changes, between the first and the last state of the slot that is damaged. The
  // files are only sampled, so a change that is undone at once can be missing.
  cause::ReasonLog make_history(const properties::Violation& violation);
  // Returns the first failover that is undone, or else a key that no running owner has although no
  // command has deleted it. For a run whose script has stopped before the final checks.
  std::optional<RecordedDamage> find_damage();

 private:
  // What a server's log says about the next change of its view.
  struct Evidence {
    std::optional<Trigger> failover = {}, epoch = {}, gain = {}, loss = {}, role = {}, removal = {};
    std::set<protocol::Slot> assigned = {};  // by SETSLOT NODE
    bool is_from_disk = false;               // A power loss has undone the last saves.
  };

  // What has been read from the process, log and files of one node.
  struct Server {
    sim::process::HostId host = 0;
    std::uint64_t activations = 0;  // how often the process had run at the last update
    sim::Instant update_time = {};
    cluster::LogReader log;
    std::string config = {}, address = {};  // its nodes.conf and address when last read
    Evidence evidence = {};
    FailoverTracker failover = {};
    std::vector<protocol::Args> pending = {};  // the commands that await a reply
  };
  class ViewComparer;  // view_comparer.cc

  sim::Instant now() const { return cluster_.now(); }
  Node& get_node(std::string_view name) { return *find_by(nodes_, &Node::name, name); }
  void add(const Node& node, protocol::Reason reason);
  SharedView set_view(Node& node, SharedView view);  // returns the previous one
  void record_differences(Node& node, const SharedView& before, const Evidence& evidence);
  // Updates Node::keys for these slots. A key that is gone gets a copy of `removal`.
  void observe_keys(Node& node, const protocol::SlotRanges& slots, protocol::Reason removal = {});

  void observe_evictions(protocol::Slot slot);

  bool has_lost(const std::string& key) const;

  Server& get_server(const Node& node);
  void update(Node& node);
  static void read_evidence(std::string_view line, Evidence& evidence);
  void read_log_line(Node& node, std::string_view line);
  SharedView read_view(Node& node);  // null if it is unchanged or cannot be parsed
  bool is_outdated(const Node& node, const properties::LocalView& view);
  void record_view_changes(Node& node, bool is_edit = false);  // from its nodes.conf
  void record_merges(const Node& node, const SharedView& before, bool is_edit);
  void record_restart(Node& node);
  void record_moved_keys(Node& source, const protocol::Args& migrate);

  cluster::ProcessCluster& cluster_;
  const std::vector<std::string>& keys_;
  std::vector<Node> nodes_;
  std::map<std::string, std::string> names_by_id_;
  cause::ReasonLog changes_;
  std::size_t event_ = 0;  // counts the observations; see RecordedReason::event
  std::map<std::pair<std::string, std::string>, AcknowledgedWrite> writes_;  // by key and element
  unsigned shard_count_ = 0;
  std::vector<Server> servers_;  // in the order of nodes()
  unsigned running_fixes_ = 0;   // of redis-cli --cluster fix
  MergeDetector merges_;         // finds nodes of two clusters that meet without a request
  // For has_met(): until when a node knew a peer at an address, by node and address.
  std::map<std::pair<std::string, std::string>, sim::Instant> known_until_;
};

}  // namespace slotlab::run
