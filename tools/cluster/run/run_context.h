// The nodes of one run in virtual time. Its script, operators, clients and random faults all act on
// them through RunContext, which only records what happens:
//   the monitor    has the history that the checkers judge
//   the events     are the trace that the user is shown
//   the reasons    of a ServerContext explain a violation
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/operator/binding.h"
#include "tools/cluster/cause/operator_command.h"
#include "tools/cluster/monitor/checks.h"
#include "tools/cluster/monitor/monitor.h"
#include "tools/cluster/run/member_requests.h"
#include "tools/cluster/run/run_request.h"
#include "tools/cluster/run/sampling.h"

namespace slotlab::run {

// Follows the writes of scripts and operators, so that no-lost-writes covers the plain ones:
//   SET k v   k must end with the value v.
//   DEL k     k must end absent. The scenario's keys are the data that the procedure must preserve,
//             so deleting the last copy of one is a loss.
//   INCR k    k is no longer checked.

class DirectWrites {
 public:
  struct Request {
    scenario::PlannedWrite write;
    // A write would hide an earlier loss, so its keys are checked when it is sent.
    std::map<std::string, cluster::CheckResults> early_checks = {};
  };

  // Records the expected values in `history`. Both arguments must outlive this object.
  DirectWrites(cluster::Cluster& cluster, cluster::History& history);

  // Call before a write is sent to `node`, and later pass the result to record_reply().
  Request record_request(const std::string& node, scenario::PlannedWrite write);
  // Returns the keys that now have a new value.
  std::vector<std::string> record_reply(const Request& request,
                                        const std::optional<protocol::Reply>& reply);

 private:
  cluster::CheckResults check_value(const std::string& node, const std::string& key);
  bool has_deleted(const std::string& key, const std::optional<protocol::Reply>& reply);

  cluster::Cluster& cluster_;
  cluster::History& history_;
  cluster::Values& values_ = history_.values;
  std::set<std::string> client_keys_;          // Their values are left to the scenario's clients.
  std::map<std::string, int> pending_writes_;  // by key, the commands that await their reply
};

using cluster::is_call_of;

// The time that nodes spend on a command under ordinary conditions.
struct CommandTime {
  sim::Duration receiver;  // before the command takes effect
  sim::Duration total;     // For MIGRATE, this includes all parts of scenario::KeyTimes.
};

// A longer command delays the timers of a server, which tick at this interval.
inline constexpr sim::Duration kSlowCommand = sim::milliseconds(100);

// Replaces node IDs and addresses with names, and makes the text one short printable line.
std::string summarize(const std::string& text, const oper::Binding& binding,
                      const cluster::Cluster& cluster);

// Binds the name of `node` to `id`. If that is new, "NAME.old" gets the previous one.
void rebind_id(oper::Binding& binding, const std::string& node, const std::string& id);

class RunContext {
 public:
  RunContext(const scenario::Scenario& run_scenario, const scenario::CompiledScenario& model,
             cluster::Cluster& nodes, const RunRequest& run_request);
  virtual ~RunContext() = default;

  sim::Duration elapsed() const { return cluster.now() - start_; }
  sim::Duration node_timeout() const { return node_timeout_; }  // the longest on any node so far
  sim::Random make_random(std::string_view purpose) const;
  sim::Duration sample_round_trip(sim::Random& random) const;  // under ordinary conditions
  bool is_node(const std::string& name) const { return scenario.node(name) != nullptr; }
  std::string find_node_name(const std::string& id) const {  // "" if the ID is unknown
    const protocol::NodeId node = binding.nodes.by_id(id);
    return node == protocol::kNoNode ? "" : binding.nodes[node].name;
  }
  bool is_up(const std::string& node) const { return cluster.status(node) == sim::Status::up; }
  bool is_down(const std::string& node) const { return cluster.status(node) == sim::Status::down; }

  bool is_exhausted() const;  // Whether the run has reached OrdinaryTiming::max_events.
  // Returns true if it has, or has reached RunRequest::horizon, or if a server has failed.
  bool must_stop() const;
  // Runs the event loop until `time` has elapsed, `until` holds, or must_stop() is true.
  void advance(sim::Duration time, const std::function<bool()>& until = {});

  // Sends a command, and passes it and its reply to the monitor, the recorder and the trace.
  void call(const std::string& caller, const std::string& node, const protocol::Args& args,
            std::uint32_t connection, cluster::ReplyHandler handler, CommandTime time = {});
  // For a client that does not use call(): passes a reply to the monitor and the recorder.
  void observe_reply(const cluster::Exchange& exchange);

  // Injects a fault or a recovery. A network fault without a peer applies to all peers.
  // ERRORS: throws scenario::ImpossibleStep if it is impossible in the current state.
  void inject(const sim::Fault& fault);
  bool try_inject(const sim::Fault& fault);  // returns false instead
  // Crashes or pauses different nodes at one instant. Returns the faults that were possible.
  std::vector<sim::Fault> inject_together(std::vector<sim::Fault> faults);
  void recover(sim::Fault fault);
  const std::vector<sim::Fault>& active_faults() const { return active_faults_; }
  std::optional<sim::Instant> last_fault() const { return last_fault_; }  // or recovery
  bool was_faulty(const std::string& node, sim::Instant since) const;     // at any time until now
  bool is_partitioned(const std::string& a, const std::string& b) const;  // in either direction

  // Called after each fault and recovery, since they may change which nodes are reachable.
  void set_fault_handler(std::function<void()> handler) { on_fault_ = std::move(handler); }
  std::optional<sim::Instant> find_last_setslot(protocol::Slot slot) const;  // that was sent

  virtual void update_reasons() {}  // also adds its new changes to the trace
  // Returns the slots that some member has ever seen with an owner, as far as that is known.
  virtual protocol::SlotRanges list_assigned_slots(const properties::ClusterSnapshot&) const {
    return {};
  }
  virtual void trace(sim::EventId id, const std::string& label);  // only if request.records
  const std::vector<sim::TraceEvent>& events() const { return events_; }
  void record_violation(RunViolation violation);  // unless it is skipped or like an earlier one
  const std::vector<RunViolation>& violations() const { return violations_; }
  void record_departure(Departure kind) {
    if (departure_ == Departure::none) departure_ = kind;
  }
  Departure departure() const { return departure_; }
  // Returns the length of the longest fault of a node. One that has not ended counts as the whole
  // run.
  sim::Duration longest_fault() const;
  // Writes to a node outside the tested cluster are not tracked. Returns the nodes that have stored
  // keys in that way, and have joined the cluster since.
  std::vector<std::string> list_members_with_untracked_keys();
  std::string summarize(const std::string& text) const {
    return run::summarize(text, binding, cluster);
  }

  const scenario::Scenario& scenario;
  const scenario::CompiledScenario& compiled;
  cluster::Cluster& cluster;
  const RunRequest request;
  cluster::EventLoop loop;
  cluster::Monitor monitor;
  oper::Binding binding;  // the current ID and address of each node name
  MemberRequests member_requests;
  std::vector<OperatorCommand> operator_commands;  // only if request.records
  bool has_failed_command = false;       // of an operator: it has got an error, or no reply
  bool has_interrupted_command = false;  // The first fault came while an operator awaited a reply.

 protected:
  // These do nothing without a recorder.
  virtual void on_request(const std::string& /*node*/, const protocol::Args&) {}
  virtual void on_reply(const cluster::Exchange&) {}
  virtual void on_write(const std::string& /*node*/, const std::string& /*key*/,
                        const std::string& /*element*/) {}
  virtual void before_crash(const std::string& /*node*/) {}
  virtual void on_injection(const sim::Fault&) {}

  struct NodeBefore {  // the receiver of a command, at the time when that is sent
    DirectWrites::Request write = {};
    std::optional<std::size_t> key_count = {};  // only for a write outside the tested cluster
    bool was_up = false;
  };

  // What call() records about a command and about its reply, apart from the trace.
  NodeBefore before_send(const std::string& node, const protocol::Args& args,
                         const scenario::PlannedWrite& write);
  void after_reply(const cluster::Exchange& exchange, const NodeBefore& before);

  void update_id(const std::string& node);     // in `binding`
  void record_fault(const sim::Fault& fault);  // in active_faults()

  std::optional<sim::Instant> last_fault_;
  std::function<void()> on_fault_;

 private:
  void track_admin_command(const cluster::Exchange& exchange, const NodeBefore& before);
  void track_writes(const cluster::Exchange& exchange, const NodeBefore& before);
  bool is_member(const std::string& node);  // false while it is outside the tested cluster
  void update_node_timeout(const std::string& option, const std::string& value);
  // Injects simultaneous faults, each with at most one peer, without recording an event.
  // ERRORS: throws cluster::FaultError.
  void apply(const std::vector<sim::Fault>& faults);
  void report_injection(const std::vector<sim::Fault>& faults, sim::Instant begin);

  DirectWrites direct_writes_{cluster, monitor.history()};
  std::set<std::string> written_keys_;  // by the operators
  std::vector<sim::TraceEvent> events_;
  std::vector<RunViolation> violations_;
  Departure departure_ = Departure::none;
  sim::Duration longest_fault_;
  std::map<protocol::Slot, sim::Instant> last_setslots_;
  sim::Instant start_;
  sim::Duration node_timeout_;
  std::vector<sim::Fault> active_faults_;
  std::map<std::string, sim::Instant> last_fault_by_node_;
  // By node and connection.
  std::map<std::pair<std::string, std::uint32_t>, scenario::ConnectionState> connections_;
  std::set<std::string> nodes_with_untracked_keys_;
};

}  // namespace slotlab::run
