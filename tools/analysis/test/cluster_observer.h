// Observes the cluster between the commands of a program under test, in order to tell which command
// has begun a violation: slot 7 has had no owner since command 12.
#pragma once

#include "models/protocol/key_slot.h"
#include "tools/analysis/test/command_log.h"
#include "tools/analysis/test/program_writes.h"
#include "tools/analysis/test/traffic.h"

namespace slotlab::test {

class ClusterObserver {
 public:
  // Adds the wrong replies that clients get to `outcome`.
  // REQUIRES: the cluster is in its initial state.
  ClusterObserver(const ToolTestOptions& options, serve::ClusterServer& server,
                  TestOutcome& outcome);

  // These two advance position(). Call the first just before a node executes the command.
  void record_command(std::uint64_t number, const ToolCommand& command, const protocol::Args& args);
  void record_exit();
  void record_reply(const serve::LogEntry& entry) { writes_.record_reply(entry); }

  // These two update violations(). The members are the nodes that belong to the cluster.
  ClusterSnapshot observe_views();  // returns the views of the members
  void observe_views_and_keys();    // also detects a lost or an orphaned key, which is slow
  // Takes a sample, which is an observation and a round of client traffic, and returns true.
  // Samples are expensive, so it returns false instead if it has enough since the last mutation.
  bool try_sample();

  ClusterSnapshot snapshot_with_keys() { return monitor_.take_snapshot(traffic_.key_slots()); }
  // Returns the evidence for the final checks. This advances time in order to read every key. A
  // program that was interrupted need not finish its task.
  cluster::Evidence observe_end(bool must_finish);

  const ClusterSnapshot& initial_state() const { return initial_state_; }
  const RunPosition& position() const { return position_; }
  const InvariantMonitor& violations() const { return violations_; }
  // Returns the master that was seen to lose a missing key together with its slot, or "".
  std::string find_former_owner(const std::string& key) const {
    return find_or_default(former_owners_, protocol::key_slot(key));
  }
  cluster::Monitor& monitor() { return monitor_; }
  Traffic& traffic() { return traffic_; }

 private:
  bool may_last_mutation_affect_keys() const;
  cluster::Task describe_task(bool must_finish) const;

  serve::ClusterServer& server_;
  RunPosition position_;  // what a violation that begins now is attributed to
  cluster::Monitor monitor_;
  InvariantMonitor violations_;
  Traffic traffic_;
  ProgramWrites writes_{server_, monitor_};
  ClusterSnapshot initial_state_;
  ClusterSnapshot last_with_keys_;
  std::map<protocol::Slot, std::string> former_owners_;
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  unsigned remaining_samples_ = 1;           // until the next mutating command
};

}  // namespace slotlab::test
