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

#include "tools/analysis/fuzz/server/failover_tracker.h"
#include "tools/analysis/fuzz/server/timeline_merges.h"
#include "tools/cluster/monitor/monitor.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::fuzz::server {

using cause::Change;
using cluster::is_call_of;

// The base class stores the list of changes, and a Node with the last known view and keys of each
// server. It finds changes by comparing successive views. This class supplies it with those views.
class Timeline : public cause::History {
 public:
  // `keys` lists the keys to track, and may grow. `keys` and `cluster` must outlive the timeline.
  Timeline(cluster::ProcessCluster& cluster, const scenario::Scenario& scenario,
           const std::vector<std::string>& keys);

  // Call after every event of the simulation. Cheap if nothing has changed. While
  // `redis-cli --cluster fix` runs, it reads a node with a long nodes.conf only every 50 ms.
  void update();
  // Call after the files of a node that is down have changed.
  void record_power_loss(const std::string& node);
  void record_edit(const std::string& node);
  // Records the masters that store `key` in another database than 0. Call when the run has ended.
  void record_other_databases(const std::string& key);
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

  // False, because the files are only sampled: a change that is undone at once can be missed.
  bool is_complete() const override { return false; }
  const std::vector<std::string>& keys() const override { return keys_; }
  bool is_running(const Node& node) const override;
  // Whether `line`, from the view of any server, shows the current address of `node`.
  bool has_address(const Node& node, const protocol::NodeLine& line) const override;

 private:
  // What has been read from the process, log and files of one node.
  struct Server {
    sim::process::HostId host = 0;
    std::uint64_t activations = 0;  // how often the process had run at the last update
    sim::Instant update_time = {};
    cluster::LogReader log;
    std::string config = {}, address = {};  // its nodes.conf and address when last read
    // What its log says about the reason for the next change of its view, such as a collision.
    cause::Evidence evidence = {};
    FailoverTracker failover = {};
  };

  sim::Instant now() const override { return cluster_.now(); }
  bool is_fix_running() const override { return running_fixes_ > 0; }
  std::optional<std::set<std::string>> read_keys(const Node& node,
                                                 const std::vector<std::string>& keys) override;
  void catch_up(Node& node) override;  // reads a node that update() may have skipped

  Server& get_server(const Node& node);
  void update(Node& node);
  void read_log_line(Node& node, std::string_view line);
  cause::SharedView read_view(Node& node);  // null if it is unchanged or cannot be parsed
  void record_view_changes(Node& node, bool is_edit = false);  // from its nodes.conf
  void record_merges(const Node& node, const cause::SharedView& before, bool is_edit);
  void record_restart(Node& node);
  void record_moved_keys(Node& source, const protocol::Args& migrate);

  cluster::ProcessCluster& cluster_;
  const std::vector<std::string>& keys_;
  std::vector<Server> servers_;  // in the order of nodes()
  unsigned running_fixes_ = 0;   // of redis-cli --cluster fix
  MergeDetector merges_;         // finds nodes of two clusters that meet without a request
  // For has_met(): until when a node knew a peer at an address, by node and address.
  std::map<std::pair<std::string, std::string>, sim::Instant> known_until_;
};

}  // namespace slotlab::fuzz::server
