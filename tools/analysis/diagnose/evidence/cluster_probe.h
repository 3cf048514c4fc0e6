// Reads the state of a running cluster. Sends read-only commands.
#pragma once

#include "sim/parallel/budget.h"
#include "tools/analysis/diagnose/evidence/evidence.h"
#include "tools/analysis/diagnose/evidence/transport.h"

namespace slotlab::repair {

// Topology is CLUSTER NODES, CLUSTER INFO and INFO. Data is key counts and atomic slot migrations.
enum class ProbeScope : std::uint8_t { topology, topology_and_data };

struct ProbeOptions {
  std::vector<Address> seeds;  // not empty
  ProbeScope scope = ProbeScope::topology_and_data;
};

// Queries the seeds, then every node that a queried node lists, in parallel. A connection error, an
// error reply or a malformed reply is recorded in NodeFacts::failure. After an error reply, the
// node's other queries continue. Once `budget` is exhausted, the remaining queries are recorded as
// failed. The address of a flagged node may have been reused, so it gets no password unless it is
// a seed. ERRORS: throws InputError if no seed returns its CLUSTER NODES.
Evidence probe_cluster(Transport& transport, const ProbeOptions& options,
                       const sim::Budget& budget = {});

// Shortens an error from a server, makes it printable and omits its final period.
std::string format_server_error(std::string_view message);

}  // namespace slotlab::repair
