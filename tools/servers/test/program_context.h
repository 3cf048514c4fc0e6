// The context of a run in which a foreign program is the operator. Its commands arrive at a server
// instead of passing through call(), so this class reports them. It also observes the cluster
// between them, to tell which one has begun a violation: slot 7 has had no owner since command 12.
#pragma once

#include "models/protocol/key_slot.h"
#include "tools/servers/test/client_rounds.h"
#include "tools/servers/test/command_log.h"
#include "tools/servers/test/topology.h"

namespace slotlab::test {

// Returns the checks that the scenario file lists explicitly. `sometimes` checks are omitted: they
// are about the scenario's operator, which the program under test replaces.
std::vector<scenario::CheckSpec> list_named_checks(const scenario::Scenario& scenario);
// Whether `slotlab test` can evaluate the check.
bool is_testable(const scenario::CheckSpec& check);

class ProgramContext final : public run::RunContext {
 public:
  struct ActiveViolation {
    properties::Violation violation;
    ViolationPeriod period;
  };

  // `model` is the server's scenario, compiled. REQUIRES: the cluster is in its initial state.
  ProgramContext(const ToolTestOptions& options, serve::ClusterServer& server,
                 const scenario::CompiledScenario& model);

  // Call just before a node executes the server's latest command. `args` is not truncated.
  void record_command(const ToolCommand& command, const protocol::Args& args);
  void record_reply(const serve::LogEntry& entry, const ToolCommand& command);
  void record_exit();
  // Call before the final reads. A write without a reply may or may not have taken effect.
  void finish_commands();

  // These two update active(). The members are the nodes that belong to the cluster.
  ClusterSnapshot observe_views();  // returns the views of the members
  void observe_views_and_keys();    // also detects a lost or an orphaned key, which is slow
  // Takes a sample, which is an observation and a round of the clients, and returns true.
  // Samples are expensive, so it returns false instead if it has enough since the last mutation.
  bool try_sample();
  ClusterSnapshot snapshot_with_keys() { return monitor.take_snapshot(key_slots); }

  // Notes when a violation began, unless that is known for an equally severe one of its property.
  void record_period(const properties::Violation& violation, ViolationPeriod period);
  void report(const properties::Violation& violation, ViolationPeriod period);  // records both
  ViolationPeriod find_period(const properties::Violation& violation) const;

  const ViolationPeriod& position() const { return position_; }  // of a violation that begins now
  const std::map<std::string, ActiveViolation>& active() const { return active_; }  // by property
  const std::vector<ViolationPeriod>& resolved() const { return resolved_; }
  const protocol::SlotRanges& assigned_slots() const { return assigned_slots_; }  // at any time
  // Returns the master that was seen to lose a missing key together with its slot, or "".
  std::string find_former_owner(const std::string& key) const {
    return find_or_default(former_owners_, protocol::key_slot(key));
  }

  ClientRounds clients;
  const std::vector<protocol::Slot> key_slots = monitor.history().values.list_slots();
  const ClusterSnapshot initial_state = snapshot_with_keys();

 private:
  struct PendingCommand {
    cluster::Exchange exchange;
    NodeBefore before;
  };

  bool may_last_mutation_affect_keys() const;
  void report_wrong_reply(properties::Violation violation);
  void evaluate_properties(const ClusterSnapshot& members);
  void update_property(const std::string& property, std::optional<properties::Violation> violation);

  const serve::ClusterServer& server_;
  std::map<serve::ConnectionId, scenario::ConnectionState> program_connections_;
  std::map<std::uint64_t, PendingCommand> unanswered_;  // by number
  ViolationPeriod position_{.origin = ViolationPeriod::Origin::initial_state};
  std::vector<std::string> properties_;  // the checks that need only a snapshot
  std::set<std::string> invariants_;     // those that must hold in each one, not only in the last
  protocol::SlotRanges assigned_slots_;
  std::map<std::string, ActiveViolation> active_;
  std::vector<ViolationPeriod> resolved_;
  std::map<std::pair<std::string, sim::Severity>, ViolationPeriod> periods_;
  ClusterSnapshot last_with_keys_;
  std::map<protocol::Slot, std::string> former_owners_;
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  unsigned remaining_samples_ = 1;           // until the next mutating command
};

}  // namespace slotlab::test
