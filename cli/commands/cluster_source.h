// Input options of the commands that inspect a real cluster: saved CLUSTER NODES output, or the
// address of a live node.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "models/repair/cluster_probe.h"

namespace slotlab::cli {

struct ClusterSource {
  // each holds the output of one or more nodes; "-" is standard input
  std::vector<std::string> files;
  std::optional<std::string> from, dialect, user;
  bool prompt_password = false;
  bool tls = false;
  backend::TlsFiles tls_files = {};
};

// Declares the input options. `files_option` and `help` are the name and the description of the
// option that takes the files.
void add_source_options(CLI::App& command, ClusterSource& source, const std::string& files_option,
                        const std::string& help);
// ERRORS: throws InputError if both or neither of files and an address are given, or if the dialect
// is unknown.
void validate_source(const ClusterSource& source);
// Reads the files, or queries the cluster with the password from the environment or the terminal.
// ERRORS: throws InputError for an unreadable file, and as parse_evidence() and probe_cluster().
repair::Evidence collect_evidence(const ClusterSource& source, repair::ProbeScope scope,
                                  const sim::Budget& budget = {});

}  // namespace slotlab::cli
