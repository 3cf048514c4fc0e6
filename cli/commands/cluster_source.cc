#include "cli/commands/cluster_source.h"

#include <fmt/format.h>

#include <iostream>
#include <iterator>

#include "cli/commands/options.h"
#include "cli/commands/password.h"
#include "models/node/persistence/nodes_text.h"
#include "models/protocol/dialect.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

// Larger than the limit for scenario files: the output grows with the square of the node count.
constexpr std::size_t kMaxPastedBytes = 16u << 20;

// CLUSTER NODES lacks the current epoch. Appends the value from CLUSTER INFO in nodes.conf syntax.
void add_epoch(const std::map<std::string, std::string>& epochs, scenario::NodesDump& dump) {
  if (epochs.empty()) return;
  const node::NodesText text = node::parse_nodes_text(dump.text, dump.file);
  for (const node::NodeLine& line : text.nodes) {
    const auto it = epochs.find(fmt::format("{}:{}", line.ip, line.port));
    if (!line.myself || it == epochs.end() || text.current_epoch) continue;
    if (!read_digits<std::uint64_t>(it->second)) continue;
    dump.text += fmt::format("vars currentEpoch {} lastVoteEpoch 0\n", it->second);
  }
}

Evidence read_files(const std::vector<std::string>& paths) {
  Evidence evidence;
  for (const std::string& path : paths) {
    const scenario::NodesDump file{
        printable(path), path == "-" ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                     : scenario::read_file(path, kMaxPastedBytes)};
    if (split_whitespace(file.text).empty()) throw InputError(file.file, {}, "the file is empty");
    parse_pasted_output(file, evidence.pasted);
    evidence.versions.merge(parse_versions(file.text));
    for (scenario::NodesDump& dump : scenario::split_dumps(file.file, file.text)) {
      if (!dump.text.empty()) evidence.dumps.push_back(std::move(dump));
    }
  }
  const PastedOutput& pasted = evidence.pasted;
  if (evidence.dumps.empty() && pasted.cluster_down.empty()) {
    throw InputError(paths.front(), {},
                     "no CLUSTER NODES output found; collect it from every master, one node per "
                     "line, or use --from HOST:PORT");
  }
  evidence.cluster_down = pasted.cluster_down;
  evidence.jobs = parse_jobs(pasted.values);
  if (!evidence.versions.empty()) {
    evidence.dialect = find_nearest_dialect(*evidence.versions.rbegin());
  } else if (!evidence.jobs.empty()) {
    evidence.dialect = evidence.jobs.front().target_driven ? "redis-8" : "valkey-9";
  }
  for (const KeyCountReply& each : pasted.keys) {
    if (each.count > 0) evidence.suspect_slots.push_back({each.slot, each.slot});
  }
  for (scenario::NodesDump& dump : evidence.dumps) add_epoch(pasted.epochs, dump);
  return evidence;
}

}  // namespace

void add_source_options(CLI::App& command, ClusterSource& source, const std::string& files_option,
                        const std::string& help) {
  command.add_option(files_option, source.files, help);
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

Evidence collect_evidence(const ClusterSource& source, ProbeScope scope) {
  Evidence evidence;
  if (source.from) {
    const Credentials login{.user = source.user.value_or(""),
                            .password = read_password(source.prompt_password),
                            .tls = source.tls ? std::optional(source.tls_files) : std::nullopt};
    if (source.user && login.password.empty()) {
      throw InputError("--user: no password; set REDISCLI_AUTH, or use --askpass");
    }
    evidence = probe_cluster(*source.from, login, scope);
  } else {
    evidence = read_files(source.files);
  }
  evidence.dialect_guessed = !source.dialect && evidence.versions.empty();
  if (source.dialect) evidence.dialect = *source.dialect;
  if (evidence.dialect.empty()) evidence.dialect = "redis-7.0";
  return evidence;
}

}  // namespace slotlab::cli
