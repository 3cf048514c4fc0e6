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
  // each holds the output of one or more nodes; "-" is standard input
  std::vector<std::string> files;
  std::vector<std::string> from;         // HOST:PORT
  std::vector<std::string> address_map;  // ANNOUNCED=LOCAL
  std::optional<std::string> dialect, user;
  double timeout_seconds = 5;
  bool prompt_password = false;
  bool tls = false;
  cluster::TlsOptions tls_options = {};
};

// Declares --from, the connection options and --dialect.
void add_connection_options(CLI::App& command, ClusterSource& source);
// Also declares input files. `files_option` and `help` are the name and the description of the
// option that takes the files.
void add_source_options(CLI::App& command, ClusterSource& source, const std::string& files_option,
                        const std::string& help);
// ERRORS: throws InputError if both or neither of files and an address are given, or if the dialect
// is unknown.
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
