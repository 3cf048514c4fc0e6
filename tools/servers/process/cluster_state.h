// The private state of a ProcessCluster. It is a value, so that a snapshot can copy it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/protocol/reply_reader.h"
#include "tools/cluster/call_table.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/process/server_setup.h"

namespace slotlab::cluster {

struct ProcessCluster::ClientConnection {
  sim::process::StreamId stream = 0;  // 0 until it is opened
  protocol::ReplyReader reader = {};
  std::size_t pending_replies = 0;
  bool authenticating = false;  // the next reply answers AUTH
};

// A server, or a tool such as redis-cli that start_tool() has started.
struct ProcessCluster::Member {
  sim::process::HostId host = sim::process::kExternalHost;
  std::shared_ptr<const ServerSetup> setup = {};  // null for a tool
  std::string binary = {};
  std::size_t log_start = 0;      // where the output of the latest process on this host begins
  ClientConnection queries = {};  // used by query()
  sim::process::IpAddress ip = sim::process::kSharedIp;
  bool is_permanently_down = false;
};

struct ProcessCluster::State {
  std::vector<Endpoint> endpoints;
  unsigned new_addresses = 0;  // how many new addresses move_node() has allocated
  std::map<std::string, Member> members;
  std::map<ConnectionKey, ClientConnection> connections;
  CallTable calls;
  bool is_timed_run = false;
  // Set while query() talks to a copy of a node: its name, and its own Member::queries.
  std::optional<std::pair<std::string, ClientConnection>> inspected;
  // The value of Network::external_events() when replies were last read.
  std::uint64_t seen_external_events = 0;
  std::vector<ServerFailure> failures;
  std::size_t seen_terminations = 0;  // how many Simulation::terminations() failures() has read
};

struct ProcessCluster::SavedState {
  std::shared_ptr<const sim::process::Simulation::Snapshot> simulation;
  State state;
};

}  // namespace slotlab::cluster
