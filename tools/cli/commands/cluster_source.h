// Input options of the commands that inspect a real cluster: saved CLUSTER NODES output, or the
// address of a live node.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/diagnose/evidence/cluster_probe.h"

namespace slotlab::cli {

struct ClusterSource {
  std::vector<std::string> files;        // each has the output of one or more nodes; "-" is stdin
  std::vector<std::string> from;         // HOST:PORT
  std::vector<std::string> address_map;  // --map: ANNOUNCED_HOST:PORT=REACHABLE_HOST:PORT
  std::optional<std::string> dialect, user;
  double timeout_seconds = 5;
  bool prompt_password = false;
  bool tls = false;
  cluster::TlsOptions tls_options = {};
};

// Declares --from, the connection options and --dialect.
void add_connection_options(CLI::App& command, ClusterSource& source);
// ERRORS: throws InputError for an unknown dialect, or if both or neither kind of input is given.
void validate_source(const ClusterSource& source);
// Prepares the connections, with the password from the environment or the terminal.
// ERRORS: throws InputError for a malformed --map, or for --user without a password.
std::unique_ptr<repair::Transport> make_transport(const ClusterSource& source);
// Returns the --from addresses as seeds. ERRORS: throws InputError for a malformed one.
repair::ProbeOptions make_probe_options(const ClusterSource& source);
// Reads the files, or queries the cluster.
// ERRORS: throws InputError for an unreadable file, and as parse_saved_views() and probe_cluster().
repair::Evidence collect_evidence(const ClusterSource& source, repair::ProbeScope scope,
                                  const sim::Budget& budget = {});

}  // namespace slotlab::cli
