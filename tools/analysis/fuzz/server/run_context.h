// The state of one run on server binaries. Its script, operators, clients and random faults all act
// on the servers through this class, so that the monitor, the timeline and the trace miss nothing.
#pragma once

#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "models/operator/binding.h"
#include "tools/analysis/fuzz/server/direct_writes.h"
#include "tools/analysis/fuzz/server/run.h"
#include "tools/analysis/fuzz/server/sampling.h"
#include "tools/analysis/fuzz/server/timeline.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {

class RunContext {
 public:
  RunContext(const scenario::Scenario& run_scenario, const scenario::CompiledScenario& model,
             cluster::ProcessCluster& servers, const RunRequest& run_request);

  sim::Duration elapsed() const { return cluster.now() - start_; }
  sim::Duration node_timeout() const { return node_timeout_; }  // the longest on any node so far
  sim::Random make_random(std::string_view purpose) const;
  bool is_node(const std::string& name) const { return scenario.node(name) != nullptr; }
  bool is_up(const std::string& node) const { return cluster.status(node) == sim::Status::up; }
  bool is_down(const std::string& node) const { return cluster.status(node) == sim::Status::down; }

  // Returns true if a server has failed or the run has reached RunRequest::horizon.
  bool must_stop() const;
  // Runs the event loop until `time` has elapsed, `until` holds, or must_stop() is true.
  void advance(sim::Duration time, const std::function<bool()>& until = {});

  // Sends a command and records it. The reply is passed to observe_reply(), then to `on_reply`.
  void call(const std::string& caller, const std::string& node, const protocol::Args& args,
            std::uint32_t connection, cluster::ReplyHandler on_reply);
  // Passes a reply to the monitor, reports any violation, and records an acknowledged write.
  void observe_reply(const cluster::Exchange& exchange);

  // Injects a fault or a recovery. Returns false if it is impossible in the current state. A
  // network fault without a peer applies to all peers.
  bool inject(const sim::Fault& fault);
  void recover(sim::Fault fault);
  const std::vector<sim::Fault>& active_faults() const { return active_faults_; }
  bool is_partitioned(const std::string& a, const std::string& b) const;  // in either direction

  // Sends SIGTERM, or returns false if the node is down. Call record_exit() once it has exited.
  bool terminate(const std::string& node);
  void record_exit(const std::string& node);
  // As ProcessCluster::move_node(), but returns false if that is impossible.
  bool move_node(const std::string& node, const std::string& former_holder);
  void delete_files(const std::string& node, scenario::DeletedFiles files);  // REQUIRES: it is down

  // Updates the timeline, and records its new changes.
  void observe();
  // A foreign node is one outside the tested cluster. Writes to it are not tracked, so
  // this marks no-lost-writes as unchecked if one has joined with such keys.
  void note_merged_keys();
  // Adds the causes of the violations. REQUIRES: the run has ended.
  void explain_violations();
  void record(sim::EventId id, const std::string& label);  // if request.records, adds an event
  void report(RunViolation violation);  // adds it, unless it is skipped or like an earlier one
  // Replaces node IDs and addresses with names, and makes the text one short printable line.
  std::string summarize(const std::string& text) const;

  const scenario::Scenario& scenario;
  const scenario::CompiledScenario& compiled;
  cluster::ProcessCluster& cluster;
  const RunRequest request;
  cluster::EventLoop loop;
  cluster::Monitor monitor;  // decides whether the properties hold
  Timeline timeline;         // records the changes that explain a violation
  DirectWrites direct_writes;
  oper::Binding binding;  // the current ID and address of each node name
  std::list<cluster::Workload> workloads;
  RunOutcome outcome;

  std::function<void()> on_step;   // an operator's or client's command, or a script step, ended
  std::function<void()> on_fault;  // reachability may have changed

  // A slot that was open when a tool (`redis-cli --cluster`) exited with status 0. The tool is
  // blamed if it stays open, unless `setslot_times` or `last_fault` shows another possible cause.
  struct LeftOpenSlot {
    std::string node;
    protocol::Slot slot = 0;
    std::string tool;  // "step 2 (--cluster rebalance)"
    std::string last_output = {};
  };
  std::vector<LeftOpenSlot> left_open;     // a later SETSLOT removes the entries of its slot
  protocol::SlotRanges interrupted_slots;  // may stay open, as their migration was cut short
  std::map<protocol::Slot, sim::Instant> setslot_times;  // when call() last sent a SETSLOT
  std::optional<sim::Instant> last_fault;                // the time of the last fault or recovery

 private:
  std::int64_t count_keys(const std::string& node);  // 0 if it does not reply
  bool is_member(const std::string& node);           // false while it is outside the tested cluster
  void observe_foreign_write(const std::string& node, std::int64_t count_before, bool has_reply);
  void observe_command(const std::string& node, const protocol::Args& args);
  void observe_option(const std::string& name, const std::string& value);
  void update_id(const std::string& node);
  void observe_terminating_nodes();
  bool apply(const sim::Fault& fault);  // inject() for one peer, without recording an event

  sim::Instant start_;
  sim::Duration node_timeout_;
  std::vector<sim::Fault> active_faults_;
  std::set<std::string> terminating_;      // the nodes that got SIGTERM and have not exited
  std::set<std::string> foreign_writers_;  // the nodes of other clusters that have stored a key
  std::size_t recorded_changes_ = 0;
};

}  // namespace slotlab::fuzz::server
