// Records and classifies the commands of a program under test. Node names replace IDs and
// addresses, so that the results do not depend on port numbers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/servers/serve/cluster_server.h"
#include "tools/servers/test/test_run.h"

namespace slotlab::test {

// Returns whether the command is not modelled, and is CONFIG or may change any state.
bool is_unmodelled_write(const ToolCommand& command);
// Returns the slot of CLUSTER SETSLOT or MIGRATE, or nullopt for another command.
std::optional<protocol::Slot> find_command_slot(const protocol::Args& args);

class CommandLog {
 public:
  explicit CommandLog(serve::ClusterServer& server) : server_(server) {}

  // Call for each command, before the server logs it.
  const ToolCommand& append(std::size_t node, const protocol::Args& args);
  void record_reply(const serve::LogEntry& entry);
  const std::vector<ToolCommand>& commands() const { return commands_; }
  std::string substitute_names(std::string text) const;  // for node IDs and addresses

 private:
  const cluster::Endpoint* find_node(const std::string& host, const std::string& port) const;

  serve::ClusterServer& server_;
  std::vector<ToolCommand> commands_;
};

}  // namespace slotlab::test
