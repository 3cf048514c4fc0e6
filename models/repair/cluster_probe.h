// Reads the state of a running cluster. Sends read-only commands.
#pragma once

#include <optional>
#include <string>

#include "models/backend/live/connection.h"
#include "models/repair/evidence.h"
#include "sim/search/budget.h"

namespace slotlab::repair {

struct Credentials {
  std::string user;      // empty: the default user
  std::string password;  // empty: none
  std::optional<backend::TlsFiles> tls = {};
};

// Topology is CLUSTER NODES, CLUSTER INFO and INFO. Data is key counts and atomic slot migrations.
enum class ProbeScope : std::uint8_t { topology, topology_and_data };

// Queries the node at HOST:PORT, then every node that a queried node lists. A connection error, an
// error reply or a malformed reply is recorded in Evidence::failures and ends the queries to that
// node. The password is not sent to a node that a queried node flags fail or fail?.
// Once `budget` is exhausted, the remaining queries are recorded as failed.
// ERRORS: throws InputError if the first node does not return its CLUSTER NODES.
Evidence probe_cluster(const std::string& address, const Credentials& credentials, ProbeScope scope,
                       const sim::Budget& budget = {});

}  // namespace slotlab::repair
