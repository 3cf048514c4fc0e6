// Records and classifies the commands of a program under test. Node names replace IDs and
// addresses, so that the results do not depend on port numbers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/test/test_run.h"
#include "tools/cluster/serve/cluster_server.h"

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
  // The keys that the program has written and not deleted by name, each with its expiry, if any.
  using Expiries = std::map<std::string, std::optional<sim::Instant>>;
  const Expiries& stored_keys() const { return stored_keys_; }
  bool has_expired(const std::string& key) const;  // REQUIRES: stored_keys() has `key`.
  // Whether stored_keys() may lack a key: one outside database 0, or on a node that did not reply.
  bool has_unobserved_write() const { return has_unobserved_write_; }
  std::string substitute_names(std::string text) const;  // for node IDs and addresses

 private:
  struct Request {
    protocol::Args args;            // in full; the logs cut long commands
    cluster::StoredKeys held = {};  // those of stored_keys() that it names and that its node has
  };
  struct Connection {
    bool is_in_database_0 = true;
    std::vector<Request> writes = {};  // of a transaction
  };

  const cluster::Endpoint* find_node(const std::string& host, const std::string& port) const;
  void update_stored_keys(const std::string& node, const Request& write);

  serve::ClusterServer& server_;
  std::vector<ToolCommand> commands_;
  std::map<std::uint64_t, Request> unanswered_;  // by number
  std::map<serve::ConnectionId, Connection> connections_;
  Expiries stored_keys_;
  bool has_unobserved_write_ = false;
};

}  // namespace slotlab::test
