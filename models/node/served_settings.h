// The settings of a node that real programs connect to (`serve` and `test`). Such a node is never
// searched, so it can read a clock and change its configuration.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "models/node/config.h"

namespace slotlab::node {

struct ServedSettings {
  std::function<sim::Instant()> clock;  // the virtual time of the current event
  std::uint64_t start_ms = 0;           // the Unix time at virtual time 0
  std::uint64_t seed = 1;               // determines the order of CLUSTER NODES
  std::string password = {};            // requirepass; empty: none
  bool prefer_hostnames = false;        // cluster-preferred-endpoint-type hostname
  // The settings that a restart restores. Null unless CONFIG SET has changed them.
  Settings saved = {};

  std::uint64_t elapsed_ms() const { return clock().us / 1000; }
  std::uint64_t unix_time_ms() const { return start_ms + elapsed_ms(); }
};

inline bool requires_password(const NodeSettings& settings) {
  return settings.served && !settings.served->password.empty();
}

inline bool prefers_hostnames(const NodeSettings& settings) {
  return settings.served && settings.served->prefer_hostnames;
}

// Returns the host that redirections and CLUSTER SLOTS give for a node.
// SOURCE: Redis 7.0.15, getPreferredEndpoint in src/cluster.c.
inline std::string preferred_endpoint(const NodeSettings& settings, protocol::NodeId node) {
  const protocol::Identity& identity = settings.directory[node];
  if (!prefers_hostnames(settings)) return identity.ip;
  return identity.hostname.empty() ? "?" : identity.hostname;
}

}  // namespace slotlab::node
