#include "tools/servers/process/server_binary.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <tuple>

#include "models/protocol/dialect.h"
#include "models/protocol/reply_reader.h"
#include "models/protocol/resp.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/os/child_process.h"
#include "sim/parallel/batch.h"
#include "sim/process/simulation.h"
#include "tools/servers/process/reference_run.h"

namespace slotlab::cluster {
namespace {

// Sets argv[0] since it selects the mode: Debian's redis-server is a link to redis-check-rdb.
std::string simulate_version_command(const std::string& path) {
  sim::process::Simulation simulation;
  const sim::process::HostId host = simulation.add_host();
  simulation.start(host, {.path = path, .args = {"redis-server", "--version"}});
  simulation.advance(sim::seconds(1));
  return simulation.output(host);
}

// Sets the product and the version from "Redis server v=7.0.15 sha=...". The patch number may have
// a suffix such as "-rc1". Returns false for any other text.
bool parse_server_version(const std::string& text, ServerBinary& binary) {
  const std::vector<std::string_view> words = split_whitespace(text);
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!equals_ignore_case(words[i - 1], "server") || !words[i].starts_with("v=")) continue;
    const std::string_view version = words[i].substr(2);
    const auto parts = split(version.substr(0, version.find_first_not_of("0123456789.")), '.');
    if (parts.size() < 3) continue;
    const auto major = read_digits<int>(parts[0]), minor = read_digits<int>(parts[1]),
               patch = read_digits<int>(parts[2]);
    if (!major || !minor || !patch) continue;
    // Valkey 7.2 prints no product name.
    binary.product = i == 1 || equals_ignore_case(words[i - 2], "valkey") ? "valkey" : "redis";
    std::tie(binary.major, binary.minor, binary.patch) = std::tie(*major, *minor, *patch);
    return true;
  }
  return false;
}

// A server with the default settings in cluster mode, and without any files.
class EmptyNode {
 public:
  explicit EmptyNode(const std::string& path) {
    simulation_.start(host_, {.path = path, .args = {"redis-server", "--cluster-enabled", "yes"}});
    simulation_.advance(sim::seconds(2));
  }

  std::string query(const std::string& command) {  // returns "" if the server has not started
    const sim::process::StreamId connection = simulation_.connect(kPort);
    simulation_.write(connection, command + "\r\n");
    simulation_.advance(sim::seconds(1));
    return simulation_.read(connection);
  }

  std::string read_nodes_conf() const {
    return simulation_.read_file(host_, "nodes.conf").value_or("");
  }

 private:
  static constexpr std::uint16_t kPort = 6379;
  sim::process::Simulation simulation_;
  const sim::process::HostId host_ = simulation_.add_host({kPort});
};

std::set<std::string> list_directives(EmptyNode& node) {
  protocol::ReplyReader reader;
  reader.feed(node.query("CONFIG GET *"));
  const protocol::Reply pairs = reader.next().value_or(protocol::Reply::nil());
  std::set<std::string> names;
  for (std::size_t i = 0; i < pairs.items.size(); i += 2) names.insert(pairs.items[i].text);
  return names;
}

// A server reads what it writes, such as "ID :0@0,,tls-port=0,shard-id=ID myself,master ...".
std::set<std::string> list_aux_fields(const std::string& nodes_conf) {
  std::set<std::string> names;
  for (const std::string_view part : split(nodes_conf, ',')) {
    if (const std::size_t end = part.find('='); end != part.npos)
      names.emplace(part.substr(0, end));
  }
  return names;
}

// A development branch reports version 255.255.255. Its release is taken to be the latest "since"
// version in COMMAND DOCS. Atomic slot migration was added late in the development of its release,
// so a build without that command counts as at most Valkey 8.1 or Redis 8.2.
// This selects only the model's rules and commands, and never how the server is started.
void infer_release(ServerBinary& binary, const std::string& docs) {
  std::pair release(6, 2);  // the result for a server without COMMAND DOCS
  const std::vector<std::string_view> words = split_whitespace(docs);
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (words[i - 2] != "since") continue;  // words[i - 1] is the RESP length of the version
    const std::vector<std::string_view> parts = split(words[i], '.');
    if (parts.size() != 3) continue;
    release = std::max(release, std::pair(read_digits<int>(parts[0]).value_or(0),
                                          read_digits<int>(parts[1]).value_or(0)));
  }
  const bool is_valkey = binary.product == "valkey";
  if (docs.find(is_valkey ? "cluster|migrateslots" : "cluster|migration") == std::string::npos) {
    release = std::min(release, is_valkey ? std::pair(8, 1) : std::pair(8, 2));
  }
  std::tie(binary.major, binary.minor) = release;
}

std::string find_cli(const ServerBinary& binary) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (const fs::path& server : {fs::canonical(binary.path, ignored), fs::path(binary.path)}) {
    for (const std::string& name : {binary.product + "-cli", std::string("redis-cli")}) {
      const fs::path cli = server.parent_path() / name;
      if (fs::is_regular_file(cli, ignored)) return cli.string();
    }
  }
  return {};
}

}  // namespace

std::string ServerBinary::version() const { return fmt::format("{}.{}.{}", major, minor, patch); }

std::string ServerBinary::description() const { return product + " " + version(); }

const ServerBinary& find_binary(const ServerBinaries& binaries, const std::string& name) {
  if (binaries.contains(name)) return binaries.at(name);
  if (name == "default" && binaries.contains("")) return binaries.at("");
  if (name.empty()) throw InputError("there is no default server binary; add --server PATH");
  throw InputError(
      fmt::format("unknown binary {}; add --server {}=PATH", quote_input(name), printable(name)));
}

ServerBinary identify_server(const std::string& program) {
  const std::string path = os::find_executable(program);
  const std::string output = simulate_version_command(path);
  if (output.starts_with("==")) {  // the prefix of a sanitizer's messages
    throw InputError(printable(program) +
                     ": its sanitizer cannot run in the simulation; rebuild it without SANITIZER");
  }
  ServerBinary binary{.path = path};
  if (!parse_server_version(output, binary)) {
    const std::string line = output.substr(0, std::min<std::size_t>(60, output.find('\n')));
    throw InputError(fmt::format("{}: not a Redis or Valkey server (--version printed {})", program,
                                 protocol::format_quoted(protocol::Args{line})));
  }
  EmptyNode node(path);
  binary.directives = list_directives(node);
  binary.aux_fields = list_aux_fields(node.read_nodes_conf());
  if (binary.major == 255)
    infer_release(binary, node.query("COMMAND DOCS"));  // a development branch
  binary.cli_path = find_cli(binary);
  // Fall back to the Redis dialect of the same version, since Valkey 7.2 is Redis 7.2 renamed.
  for (const std::string& product : {binary.product, std::string("redis")}) {
    binary.dialect = product + "-" + binary.version();
    if (protocol::find_dialect(binary.dialect)) return binary;
  }
  throw InputError(
      fmt::format("{}: {} has no cluster mode", printable(program), binary.description()));
}

ServerBinary validate_server(const std::string& program, const sim::Budget& budget) {
  const sim::BudgetScope scope(budget);
  const ServerBinary binary = identify_server(program);
  sim::run_pinned([&] {
    const ReferenceRun first = execute_reference_run(binary, {});
    const ReferenceRun second = execute_reference_run(binary, {});
    if (first == second) return;
    throw InputError(fmt::format(
        "{}: two runs with the same seed differ, so results would not be repeatable; the binary "
        "may read the CPU's clock or random generator directly (build it without "
        "USE_PROCESSOR_CLOCK)",
        printable(program)));
  });
  return binary;
}

}  // namespace slotlab::cluster
