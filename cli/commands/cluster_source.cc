#include "cli/commands/cluster_source.h"

#include <fmt/format.h>

#include <iostream>
#include <iterator>

#include "cli/commands/password.h"
#include "cli/report/printable.h"
#include "cli/commands/options.h"
#include "models/node/persistence/nodes_text.h"
#include "models/protocol/dialect.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

// Larger than the limit for scenario files: the output grows with the square of the node count.
constexpr std::size_t kPastedBytesMax = 16u << 20;

// CLUSTER NODES lacks the current epoch. Appends the value from CLUSTER INFO in nodes.conf syntax.
void add_epoch(const std::map<std::string, std::string>& epochs, scenario::NodesDump& dump) {
  if (epochs.empty()) return;
  const node::NodesText text = node::parse_nodes_text(dump.text, dump.file);
  for (const node::NodeLine& line : text.nodes) {
    const auto at = epochs.find(fmt::format("{}:{}", line.ip, line.port));
    if (!line.myself || at == epochs.end() || text.current_epoch) continue;
    if (!read_digits<std::uint64_t>(at->second)) continue;
    dump.text += fmt::format("vars currentEpoch {} lastVoteEpoch 0\n", at->second);
  }
}

Evidence read_files(const std::vector<std::string>& paths) {
  Evidence evidence;
  for (const std::string& path : paths) {
    const scenario::NodesDump file{
        printable(path), path == "-" ? std::string(std::istreambuf_iterator<char>(std::cin), {})
                                     : scenario::read_file(path, kPastedBytesMax)};
    if (split_words(file.text).empty()) throw InputError(file.file, {}, "the file is empty");
    read_pasted(file, evidence.pasted);
    evidence.versions.merge(versions_in(file.text));
    for (scenario::NodesDump& dump : scenario::dumps_in(file.file, file.text)) {
      if (!dump.text.empty()) evidence.texts.push_back(std::move(dump));
    }
  }
  const Pasted& pasted = evidence.pasted;
  if (evidence.texts.empty() && pasted.refusing.empty()) {
    throw InputError(paths.front(), {},
                     "no CLUSTER NODES output found; collect it from every master, one node per "
                     "line, or use --from HOST:PORT");
  }
  evidence.refusing = pasted.refusing;
  evidence.jobs = jobs_in(pasted.texts);
  if (!evidence.versions.empty()) {
    evidence.dialect = nearest_dialect(*evidence.versions.rbegin());
  } else if (!evidence.jobs.empty()) {
    evidence.dialect = evidence.jobs.front().by_target ? "redis-8" : "valkey-9";
  }
  for (const TellsOfKeys& each : pasted.keys) {
    if (each.count > 0) evidence.suspected.push_back({each.slot, each.slot});
  }
  for (scenario::NodesDump& dump : evidence.texts) add_epoch(pasted.epochs, dump);
  return evidence;
}

}  // namespace

void add_source(CLI::App& verb, ClusterSource& source, const std::string& files,
                const std::string& help) {
  verb.add_option(files, source.files, help);
  verb.add_option("--from", source.from, "Query this node and all nodes that it lists (read-only)")
      ->type_name("HOST:PORT");
  verb.add_option("--user", source.user, "ACL user name (password: REDISCLI_AUTH)")
      ->type_name("NAME");
  verb.add_flag("--askpass", source.ask_password, "Prompt for the password");
  verb.add_flag("--tls", source.tls, "Connect with TLS");
  const auto add_file = [&](const char* flag, std::string& file, const char* what) {
    verb.add_option(flag, file, what)->type_name("FILE")->needs("--tls");
  };
  add_file("--cacert", source.tls_files.authorities,
           "CA certificate bundle (default: system trust store)");
  add_file("--cert", source.tls_files.certificate, "Client certificate for mutual TLS");
  add_file("--key", source.tls_files.key, "Private key of the client certificate");
  add_dialect(verb, source.dialect);
  verb.get_option("--dialect")
      ->description("Server version (default: as reported, else redis-7.0)");
}

void require_source(const ClusterSource& source) {
  if (source.from.has_value() == !source.files.empty()) {
    throw InputError("expected either files with CLUSTER NODES output, or --from HOST:PORT");
  }
  if (source.dialect && !protocol::dialect_named(*source.dialect)) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'; see `slotlab list dialects`",
                                 *source.dialect));
  }
}

Evidence collect_evidence(const ClusterSource& source, ProbeScope scope) {
  Evidence evidence;
  if (source.from) {
    const Login login{.user = source.user.value_or(""),
                      .password = read_password(source.ask_password),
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
