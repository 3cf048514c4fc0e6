// Runs the commands of a scenario's clients between those of the program under test, and checks
// every value that they read. Unlike run::Traffic, which keeps a rate, they reach every state that
// lasts for only one command of the program.
//
// One command is in progress at a time. Each written value is unique, and each write follows a read
// of its key, so that overwriting a key cannot hide the loss of its previous value.
#pragma once

#include <string>
#include <vector>

#include "tools/cluster/run/run_context.h"
#include "tools/servers/test/options.h"

namespace slotlab::test {

class ClientRounds {
 public:
  // `report` gets each wrong value and each TTL. `context` must outlive this object.
  ClientRounds(const ToolTestOptions& options, run::RunContext& context,
               std::function<void(properties::Violation)> report);

  // Sends each client command once, or only those for `slot`. If a node blocks a command, returns
  // without its reply; a later call continues with the next client command.
  void run_round(std::optional<protocol::Slot> slot);
  // From now on, checks the TTL of a key before each write, because the write would clear it.
  void watch_ttls() { watches_ttls_ = true; }
  void finish();  // completes the pending command
  // If a client sends SET or MSET, writes one key of each slot back, and reports a violation if the
  // slot serves only reads. REQUIRES: all nodes of the cluster are up.
  void report_unwritable_slots();

  std::uint64_t acknowledged_writes() const { return acknowledged_writes_; }

 private:
  void add_command(protocol::Args command);
  void add_default_client();
  bool await_reply(sim::Duration limit);
  bool try_read_keys(const protocol::Args& write);
  bool try_execute(protocol::Args args);
  void on_reply(const cluster::Exchange& exchange);

  run::RunContext& context_;
  cluster::History& history_ = context_.monitor.history();
  cluster::Values& values_ = history_.values;
  cluster::RoutingClient client_;
  std::function<void(properties::Violation)> report_;
  std::vector<protocol::Args> commands_;  // GET, SET, MSET and DEL
  std::size_t next_command_ = 0;
  bool is_pending_ = false, has_succeeded_ = false;  // of the last command
  bool watches_ttls_ = false;
  std::uint64_t sent_values_ = 0, acknowledged_writes_ = 0;
};

}  // namespace slotlab::test
