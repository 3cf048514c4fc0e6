// Runs the commands of a scenario's clients between those of the program under test, and checks
// every value that they read.
//
// One command is in progress at a time. Each written value is unique, and each write follows a read
// of its key, so that overwriting a key cannot hide the loss of its previous value.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/test/invariant_monitor.h"
#include "tools/analysis/test/options.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::test {

class Traffic {
 public:
  // Adds the violations in replies to `outcome`, at the current `position`. All arguments must
  // outlive this object.
  Traffic(const ToolTestOptions& options, cluster::Cluster& cluster, cluster::Monitor& monitor,
          const RunPosition& position, TestOutcome& outcome);

  // Sends each client command once, or only those for `slot`. If a node blocks a command, returns
  // without its reply; a later call continues with the next client command.
  void run_round(std::optional<protocol::Slot> slot);
  // From now on, checks the TTL of a key before each write, because the write would clear it.
  void watch_ttls() { watches_ttls_ = true; }
  // Completes the pending command, and returns the idle client.
  cluster::RoutingClient& finish();
  // If a client sends SET or MSET, writes one key of each slot back, and reports a violation if the
  // slot serves only reads. REQUIRES: all nodes of the cluster are up.
  void report_unwritable_slots();

  const std::vector<protocol::Slot>& key_slots() const { return key_slots_; }  // ascending
  // Returns a key of the scenario that must exist but that no master lists.
  std::optional<std::string> find_missing_key(const ClusterSnapshot& snapshot) const;
  std::uint64_t acknowledged_writes() const { return acknowledged_writes_; }

 private:
  void add_command(protocol::Args command);
  void add_default_client();
  bool await_reply(sim::Duration limit);
  bool try_read_keys(const protocol::Args& write);
  bool try_execute(protocol::Args args);
  void on_reply(const cluster::Exchange& exchange);
  void report(const std::optional<properties::Violation>& violation);

  cluster::History& history_;
  cluster::Values& values_ = history_.values;
  cluster::EventLoop loop_;
  cluster::RoutingClient client_;
  const RunPosition& position_;
  TestOutcome& outcome_;
  std::vector<protocol::Args> commands_;  // GET, SET, MSET and DEL
  std::vector<protocol::Slot> key_slots_;
  std::size_t next_command_ = 0;
  bool is_pending_ = false, has_succeeded_ = false;  // of the last command
  bool watches_ttls_ = false;
  std::uint64_t sent_values_ = 0, acknowledged_writes_ = 0;
};

}  // namespace slotlab::test
