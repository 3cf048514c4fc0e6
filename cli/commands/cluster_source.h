// Where verbs that speak of a real cluster get it from: CLUSTER NODES texts as people have them, or
// the nodes themselves.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "models/repair/cluster_probe.h"

namespace slotlab::cli {

struct ClusterSource {
  std::vector<std::string> files;  // each with one text or several; "-" for standard input
  std::optional<std::string> from, dialect, user;
  bool ask_password = false;
  bool tls = false;
  live::TlsFiles tls_files = {};
};

// `files`: how the option for texts is called, and what its help says.
void add_source(CLI::App& verb, ClusterSource& source, const std::string& files,
                const std::string& help);
// ERRORS: throws InputError unless there are either files or an address, and for a dialect that is
// none.
void require_source(const ClusterSource& source);
// Reads the files, or queries the cluster with the password from the environment or the terminal.
// ERRORS: throws InputError for an unreadable or empty file, for input that has neither CLUSTER
// NODES output nor a failed cluster state, and as probe_cluster().
Evidence collect_evidence(const ClusterSource& source, ProbeScope scope);

}  // namespace slotlab::cli
