#include "tools/cluster/process/server_binary.h"

#include <fmt/format.h>

#include <filesystem>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/os/child_process.h"
#include "sim/os/pinned_workers.h"
#include "tools/cluster/process/process_cluster.h"
#include "tools/cluster/process/reference_run.h"
#include "tools/cluster/server_inspection.h"

namespace slotlab::cluster {
namespace {

// Debian's redis-server is a link to redis-check-rdb, and selects its mode by argv[0].
std::string simulate_version_command(const std::string& path) {
  sim::process::Simulation simulation;
  const sim::process::HostId host = simulation.add_host();
  simulation.start(host, {.path = path, .args = {"redis-server", "--version"}});
  simulation.advance(sim::seconds(1));
  return simulation.output(host);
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
  auto it = binaries.find(name);
  if (it == binaries.end() && name == "default") it = binaries.find("");
  if (it != binaries.end()) return it->second;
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
  const ServerVersion version = parse_server_version(output, program);
  ServerBinary binary{.path = path,
                      .product = version.valkey ? "valkey" : "redis",
                      .major = version.major,
                      .minor = version.minor,
                      .patch = version.patch};
  for (const std::string_view token : split_whitespace(output)) {
    if (token.starts_with("build=")) binary.build = printable(token.substr(6));
  }
  binary.cli_path = find_cli(binary);
  // Valkey 7.2 is Redis 7.2 under another name.
  for (const std::string& product : {binary.product, std::string("redis")}) {
    binary.dialect = product + "-" + binary.version();
    if (protocol::find_dialect(binary.dialect)) return binary;
  }
  throw InputError(
      fmt::format("{}: {} has no cluster mode", printable(program), binary.description()));
}

ServerBinary validate_server(const std::string& program, const std::atomic<bool>* interrupt) {
  const ServerBinary binary = identify_server(program);
  os::run_pinned_workers(1, [&](unsigned) {
    const ReferenceRun first = execute_reference_run(binary, {.interrupt = interrupt});
    const ReferenceRun second = execute_reference_run(binary, {.interrupt = interrupt});
    if (first == second) return;
    throw InputError(fmt::format(
        "{}: two runs with the same seed differ, so results would not be repeatable; the binary "
        "may "
        "read the CPU's clock or random generator directly (build it without USE_PROCESSOR_CLOCK)",
        printable(program)));
  });
  return binary;
}

}  // namespace slotlab::cluster
