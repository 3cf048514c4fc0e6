// The state of one run in virtual time. Its script, operators, clients and random faults all act on
// the nodes through RunContext, so that these three miss nothing:
//   the monitor    decides whether the properties hold
//   the trace      has the events that the user is shown, in RunOutcome::events
//   the timeline   of a ServerContext explains a violation
#pragma once

#include <functional>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "models/operator/binding.h"
#include "tools/analysis/fuzz/server/direct_writes.h"
#include "tools/analysis/fuzz/server/run_request.h"
#include "tools/analysis/fuzz/server/sampling.h"
#include "tools/cluster/monitor/monitor.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::fuzz::server {

using cluster::is_call_of;

// A slot that was open on `node` when a tool (`redis-cli --cluster`) reported success.
struct LeftOpenSlot {
  std::string node;
  protocol::Slot slot = 0;
  std::string tool;  // "step 2 (--cluster rebalance)"
  std::string last_output;
};

// Who is responsible if a slot is still migrating or importing at the end.
struct OpenSlotBlame {
  protocol::SlotRanges excused;  // their migration was cut short
  std::vector<LeftOpenSlot> left_by_tools;
  std::map<protocol::Slot, sim::Instant> last_setslot;  // by the script or an operator

  void record_setslot(protocol::Slot slot, sim::Instant now) {  // its sender takes over from a tool
    last_setslot[slot] = now;
    std::erase_if(left_by_tools, [&](const LeftOpenSlot& open) { return open.slot == slot; });
  }
};

class RunContext {
 public:
  RunContext(const scenario::Scenario& run_scenario, const scenario::CompiledScenario& model,
             cluster::Cluster& nodes, const RunRequest& run_request);
  virtual ~RunContext() = default;

  sim::Duration elapsed() const { return cluster.now() - start_; }
  sim::Duration node_timeout() const { return node_timeout_; }  // the longest on any node so far
  sim::Random make_random(std::string_view purpose) const;
  bool is_node(const std::string& name) const { return scenario.node(name) != nullptr; }
  std::string find_node_name(const std::string& id) const {  // "" if the ID is unknown
    const protocol::NodeId node = binding.nodes.by_id(id);
    return node == protocol::kNoNode ? "" : binding.nodes[node].name;
  }
  bool is_up(const std::string& node) const { return cluster.status(node) == sim::Status::up; }
  bool is_down(const std::string& node) const { return cluster.status(node) == sim::Status::down; }

  sim::Severity select_fail_on(const std::string& check) const {
    return server::select_fail_on(scenario, check, request.fail_on);
  }
  // Returns true if a server has failed or the run has reached RunRequest::horizon.
  bool must_stop() const;
  // Runs the event loop until `time` has elapsed, `until` holds, or must_stop() is true.
  void advance(sim::Duration time, const std::function<bool()>& until = {});

  // Sends a command, and passes it and its reply to the monitor, the timeline and the trace.
  void call(const std::string& caller, const std::string& node, const protocol::Args& args,
            std::uint32_t connection, cluster::ReplyHandler handler);
  // For a client that does not use call(): passes a reply to the monitor and the timeline.
  void observe_reply(const cluster::Exchange& exchange);

  // Injects a fault or a recovery. Returns false if it is impossible in the current state. A
  // network fault without a peer applies to all peers.
  bool inject(const sim::Fault& fault);
  void recover(sim::Fault fault);
  const std::vector<sim::Fault>& active_faults() const { return active_faults_; }
  std::optional<sim::Instant> last_fault() const { return last_fault_; }  // or recovery
  bool was_faulty(const std::string& node, sim::Instant since) const;     // at any time until now
  bool is_partitioned(const std::string& a, const std::string& b) const;  // in either direction

  virtual void update_timeline() {}  // also adds its new changes to the trace
  // Returns the slots that some member has ever seen with an owner, as far as that is known.
  virtual protocol::SlotRanges list_assigned_slots(const properties::ClusterSnapshot&) const {
    return {};
  }
  virtual void trace(sim::EventId id, const std::string& label);  // only if request.records
  void add_violation(RunViolation violation);  // unless it is skipped or like an earlier one
  // Writes to a node outside the tested cluster are not tracked. Returns the nodes that have stored
  // keys in that way, and have joined the cluster since.
  std::vector<std::string> list_members_with_untracked_keys();
  // Replaces node IDs and addresses with names, and makes the text one short printable line.
  std::string summarize(const std::string& text) const;

  const scenario::Scenario& scenario;
  const scenario::CompiledScenario& compiled;
  cluster::Cluster& cluster;
  const RunRequest request;
  cluster::EventLoop loop;
  cluster::Monitor monitor;
  DirectWrites direct_writes;  // tells the monitor what the commands of call() have written
  oper::Binding binding;       // the current ID and address of each node name
  std::list<cluster::Workload> workloads;
  OpenSlotBlame open_slots;
  RunOutcome outcome;

  std::function<void()> on_script_step;                   // a step of the script has ended
  std::function<void(const std::string&)> on_actor_step;  // it is about to take one
  std::function<void()> on_fault;                         // reachability may have changed

 protected:
  // These do nothing without a timeline.
  virtual void on_request(const std::string& /*node*/, const protocol::Args&) {}
  virtual void on_reply(const cluster::Exchange&) {}
  virtual void on_write(const std::string& /*node*/, const std::string& /*key*/,
                        const std::string& /*element*/) {}
  virtual void on_injection(const sim::Fault&) {}

  void update_id(const std::string& node);     // in `binding`
  void record_fault(const sim::Fault& fault);  // in active_faults()

  std::optional<sim::Instant> last_fault_;

 private:
  struct NodeBefore {  // the receiver of a command, at the time when that is sent
    DirectWrites::Request write = {};
    std::optional<std::size_t> key_count = {};  // only for a write outside the tested cluster
    bool was_up = false;
  };

  NodeBefore before_send(const std::string& node, const protocol::Args& args,
                         const scenario::KeyWrite& write);
  void track_admin_command(const cluster::Exchange& exchange, const NodeBefore& before);
  void track_writes(const cluster::Exchange& exchange, const NodeBefore& before);
  bool is_member(const std::string& node);  // false while it is outside the tested cluster
  void update_node_timeout(const std::string& option, const std::string& value);
  bool apply(const sim::Fault& fault);  // inject() for one peer, without recording an event

  sim::Instant start_;
  sim::Duration node_timeout_;
  std::vector<sim::Fault> active_faults_;
  std::map<std::string, sim::Instant> last_fault_by_node_;
  // By node and connection.
  std::map<std::pair<std::string, std::uint32_t>, scenario::ConnectionState> connections_;
  std::set<std::string> nodes_with_untracked_keys_;
};

}  // namespace slotlab::fuzz::server
