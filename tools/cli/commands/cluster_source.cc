#include "tools/cli/commands/cluster_source.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "models/protocol/dialect.h"
#include "models/scenario/tree.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/diagnose/evidence/saved_views.h"
#include "tools/cli/commands/options.h"

namespace slotlab::cli {
namespace {

// Exceeds the limit for scenario files, since N nodes print N lines of CLUSTER NODES output each.
constexpr std::size_t kMaxSavedBytes = 16u << 20;

std::string read_standard_input() {
  std::string text;
  for (char chunk[4096]; std::cin.read(chunk, sizeof chunk).gcount() > 0;) {
    text.append(chunk, static_cast<std::size_t>(std::cin.gcount()));
    if (text.size() > kMaxSavedBytes)
      throw InputError("standard input is larger than 16 MB; use --from HOST:PORT");
  }
  return text;
}

std::vector<scenario::NodesDump> read_files(const std::vector<std::string>& paths) {
  std::vector<scenario::NodesDump> files;
  for (const std::string& path : paths) {
    if (repair::parse_address(path) && !sim::path_exists(path))
      throw InputError(fmt::format("there is no file {0}; to query a node, use --from {0}", path));
    files.push_back({printable(path), path == "-" ? read_standard_input()
                                                  : scenario::read_file(path, kMaxSavedBytes)});
  }
  return files;
}

repair::Address parse_address_option(const char* flag, std::string_view text) {
  if (const auto address = repair::parse_address(text)) return *address;
  // Do not repeat a URI in the message: it can contain a password.
  const std::string found = text.find('@') == text.npos ? ", found " + quote_input(text) : "";
  throw InputError(fmt::format("{}: expected HOST:PORT{}", flag, found));
}

void add_tls_options(CLI::App& command, ClusterSource& source) {
  cluster::TlsOptions& tls = source.tls_options;
  command.add_flag("--tls", source.tls, "Connect with TLS");
  const auto add_file = [&](const char* flag, std::string& file, const char* description) {
    add_file_option(command, flag, file, description)->needs("--tls");
  };
  add_file("--cacert", tls.ca_bundle, "CA certificate bundle (default: system trust store)");
  add_file("--cert", tls.certificate, "Client certificate for mutual TLS");
  add_file("--key", tls.key, "Private key of the client certificate");
  add_repeatable(command, "--sni", "NAME", tls.server_names,
                 "Server name to send and verify (default: each node's)")
      ->needs("--tls");
  command
      .add_flag_callback(
          "--no-verify-name", [&tls] { tls.verify_name = false; },
          "Accept any certificate that the CA has signed")
      ->needs("--tls");
}

}  // namespace

void add_connection_options(CLI::App& command, ClusterSource& source) {
  add_repeatable(command, "--from", "HOST:PORT", source.from,
                 "Query this node and all nodes that it lists (repeatable)");
  add_repeatable(command, "--map", "FROM=TO", source.address_map,
                 "Reach an announced HOST:PORT at another (repeatable)");
  add_value(command, "--user", "NAME", source.user, "ACL user name (password: REDISCLI_AUTH)");
  command.add_flag("--askpass", source.prompt_password, "Prompt for the password");
  add_duration(command, "--timeout", source.timeout_seconds,
               "Timeout for connections and replies (default: 5s)");
  add_tls_options(command, source);
  add_dialect(
      command, source.dialect,
      fmt::format("Server version (default: as reported, else {})", protocol::kDefaultDialect));
  move_to_group(command, kExpertGroup, {"--map", "--timeout", "--sni", "--no-verify-name"});
}

void validate_source(const ClusterSource& source) {
  if (source.from.empty() == source.files.empty()) {
    throw InputError("expected either files with CLUSTER NODES output, or --from HOST:PORT");
  }
  if (source.dialect && !protocol::find_dialect(*source.dialect)) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'; see `slotlab list dialects`",
                                 *source.dialect));
  }
}

std::unique_ptr<repair::Transport> make_transport(const ClusterSource& source) {
  repair::ConnectionOptions options{
      .user = source.user.value_or(""),
      .tls = source.tls ? std::optional(source.tls_options) : std::nullopt,
      .timeout =
          static_cast<os::Milliseconds>(std::clamp(source.timeout_seconds * 1000, 1.0, 1e9))};
  for (const std::string& mapping : source.address_map) {
    const auto sides = split(mapping, '=');
    if (sides.size() != 2) throw InputError("--map: expected HOST:PORT=HOST:PORT");
    options.address_map[parse_address_option("--map", sides[0]).text()] =
        parse_address_option("--map", sides[1]);
  }
  // The password is never an argument, because other users can see those.
  const char* password =
      source.prompt_password ? getpass("Password: ") : std::getenv("REDISCLI_AUTH");
  if (password != nullptr) options.password = password;
  if (source.user && options.password.empty()) {
    throw InputError("--user: no password; set REDISCLI_AUTH, or use --askpass");
  }
  return repair::make_socket_transport(std::move(options));
}

repair::ProbeOptions make_probe_options(const ClusterSource& source) {
  repair::ProbeOptions options;
  for (const std::string& seed : source.from)
    options.seeds.push_back(parse_address_option("--from", seed));
  return options;
}

repair::Evidence collect_evidence(const ClusterSource& source, repair::ProbeScope scope,
                                  const sim::Budget& budget) {
  repair::Evidence evidence;
  if (!source.from.empty()) {
    repair::ProbeOptions options = make_probe_options(source);
    options.scope = scope;
    evidence = repair::probe_cluster(*make_transport(source), options, budget);
  } else {
    evidence = repair::parse_saved_views(read_files(source.files));
  }
  if (source.dialect) evidence.dialect = *source.dialect;
  return evidence;
}

}  // namespace slotlab::cli
