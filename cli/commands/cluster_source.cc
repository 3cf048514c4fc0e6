#include "cli/commands/cluster_source.h"

#include <fmt/format.h>

#include <iostream>
#include <iterator>

#include "cli/commands/options.h"
#include "cli/commands/password.h"
#include "models/protocol/dialect.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"

namespace slotlab::cli {
namespace {

// Larger than the limit for scenario files: the output grows with the square of the node count.
constexpr std::size_t kMaxPastedBytes = 16u << 20;

std::vector<scenario::NodesDump> read_files(const std::vector<std::string>& paths) {
  std::vector<scenario::NodesDump> files;
  for (const std::string& path : paths) {
    files.push_back(
        {printable(path), path == "-" ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                      : scenario::read_file(path, kMaxPastedBytes)});
  }
  return files;
}

}  // namespace

void add_source_options(CLI::App& command, ClusterSource& source, const std::string& files_option,
                        const std::string& help) {
  command.add_option(files_option, source.files, help)->type_name("FILE");
  command
      .add_option("--from", source.from, "Query this node and all nodes that it lists (read-only)")
      ->type_name("HOST:PORT");
  command.add_option("--user", source.user, "ACL user name (password: REDISCLI_AUTH)")
      ->type_name("NAME");
  command.add_flag("--askpass", source.prompt_password, "Prompt for the password");
  command.add_flag("--tls", source.tls, "Connect with TLS");
  const auto add_file = [&](const char* flag, std::string& file, const char* description) {
    command.add_option(flag, file, description)->type_name("FILE")->needs("--tls");
  };
  add_file("--cacert", source.tls_files.ca_bundle,
           "CA certificate bundle (default: system trust store)");
  add_file("--cert", source.tls_files.certificate, "Client certificate for mutual TLS");
  add_file("--key", source.tls_files.key, "Private key of the client certificate");
  add_dialect(command, source.dialect);
  command.get_option("--dialect")
      ->description("Server version (default: as reported, else redis-7.0)");
}

void validate_source(const ClusterSource& source) {
  if (source.from.has_value() == !source.files.empty()) {
    throw InputError("expected either files with CLUSTER NODES output, or --from HOST:PORT");
  }
  if (source.dialect && !protocol::find_dialect(*source.dialect)) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'; see `slotlab list dialects`",
                                 *source.dialect));
  }
}

repair::Evidence collect_evidence(const ClusterSource& source, repair::ProbeScope scope,
                                  const sim::Budget& budget) {
  repair::Evidence evidence;
  if (source.from) {
    const repair::Credentials login{
        .user = source.user.value_or(""),
        .password = read_password(source.prompt_password),
        .tls = source.tls ? std::optional(source.tls_files) : std::nullopt};
    if (source.user && login.password.empty()) {
      throw InputError("--user: no password; set REDISCLI_AUTH, or use --askpass");
    }
    evidence = repair::probe_cluster(*source.from, login, scope, budget);
  } else {
    evidence = repair::parse_evidence(read_files(source.files));
  }
  if (source.dialect) {
    evidence.dialect = *source.dialect;
    evidence.dialect_guessed = false;
  }
  return evidence;
}

}  // namespace slotlab::cli
