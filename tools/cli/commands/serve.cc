// `slotlab serve`: exposes a scenario's nodes to real clients and tools on loopback ports.
#include <fmt/ranges.h>
#include <unistd.h>

#include "models/scenario/load.h"
#include "models/scenario/requests.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/os/descriptors.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/commands/report/node_table.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/options.h"
#include "tools/cli/report/output.h"
#include "tools/servers/serve/session.h"
#include "tools/servers/serve/socket_frontend.h"

namespace slotlab::cli {
namespace {

struct ServeOptions {
  std::string file;
  std::uint16_t port = 0;     // port of the first node; 0 selects free ports
  std::uint16_t control = 0;  // control port; 0 selects a free port
  std::uint64_t seed = 1;
  bool manual_clock = false;
  std::optional<std::string> dialect;
  std::optional<std::string> trace;
  std::vector<std::string> servers;
};

// Returns two lines: the master addresses as a comma-separated seed list, and a JSON object with
// all addresses and the dialect.
std::string format_startup_info(const serve::SocketFrontend& frontend,
                                const serve::ClusterServerOptions& options) {
  const std::vector<std::string> seeds = frontend.server().list_seeds();
  serve::Json nodes = serve::Json::object();
  for (const auto& node : frontend.server().endpoints()) nodes[node.name] = node.address();
  serve::Json info = {{"format", "slotlab-serve/2"},
                      {"seeds", seeds},
                      {"nodes", std::move(nodes)},
                      {"control", fmt::format("127.0.0.1:{}", frontend.control_port())},
                      {"dialect", options.dialect}};
  if (!options.binaries.empty()) info["server"] = options.binaries.at("").description();
  return fmt::format("{}\n{}\n", fmt::join(seeds, ","), info.dump());
}

// Lists the parts of the scenario that `serve` would ignore. A kind of fault counts as supported if
// a control command can inject it.
std::vector<std::string> list_unserved(const scenario::Scenario& scenario, bool has_binaries) {
  using enum scenario::Feature;
  using enum sim::FaultKind;
  std::vector honoured = {client_access, power_loss};  // client_access: password and hostnames
  std::vector faults = {crash, pause, partition, drop_reply, abort};
  if (has_binaries) honoured.insert(honoured.end(), {server_options, binaries});
  if (has_binaries) faults.push_back(delay);
  if (!has_binaries) honoured.push_back(full_sync);  // 'partial-resync: false'
  return scenario::list_unhonoured(scenario, honoured, faults);
}

// Rejects nodes that need binaries, such as those with server options. `served` has no clients or
// faults left; serve() only warns that it ignores those.
void require_model_support(const scenario::Scenario& served, const std::string& file) {
  const auto ignored = list_unserved(served, /*has_binaries=*/false);
  if (ignored.empty()) return;
  throw InputError(
      file, {},
      "model nodes cannot apply " + ignored.front() + "; remove it, or use --server PATH");
}

serve::ClusterServerOptions make_cluster_server_options(const ServeOptions& args,
                                                        const scenario::Scenario& scenario) {
  serve::ClusterServerOptions options{.scenario = serve::prepare_for_serving(scenario),
                                      .seed = args.seed,
                                      .record = args.trace.has_value(),
                                      .manual_clock = args.manual_clock,
                                      .wall_clock = os::unix_time_ms,
                                      .binaries = load_servers(args.servers),
                                      .interrupt = &Interrupt::flag()};
  if (options.binaries.empty()) {
    options.dialect = args.dialect.value_or(options.scenario.dialects.front().value);
    require_model_support(options.scenario, args.file);
  } else {
    options.dialect = options.binaries.at("").dialect;  // The default binary has the empty name.
  }
  return options;
}

// Returns "" unless a person reads the reply, and it is that of `help` or `state`.
std::string format_for_terminal(const serve::ClusterServer& server, const serve::Json& reply) {
  if (isatty(STDOUT_FILENO) == 0) return "";
  if (!reply.contains("nodes")) return reply.value("help", "");
  std::string text = format_node_table(server.cluster(), server.scenario());
  for (const auto& [name, op] : server.nodes().operators()) {
    if (op->is_running())
      text += fmt::format("  next step: {} of {}\n", op->plan()[op->phase()].label.value, name);
  }
  return text;
}

ExitStatus serve(const ServeOptions& args) {
  if (args.trace) require_writable("--trace", *args.trace, sim::kTraceFile);
  const std::string text = scenario::read_file(args.file);
  const scenario::Scenario scenario = scenario::load_for_serving(text, args.file);
  const Interrupt interrupt;
  serve::ClusterServerOptions options = make_cluster_server_options(args, scenario);
  const std::vector<std::string> unserved = list_unserved(scenario, !options.binaries.empty());
  if (!unserved.empty()) {
    write_err(fmt::format("slotlab: serve ignores the scenario's {}\n", fmt::join(unserved, ", ")));
  }
  std::optional<std::string> input_error;  // The first error of a command on standard input.
  bool server_failed = false;
  options.on_failure = [&](const cluster::ServerFailure& failure) {
    server_failed = true;
    write_err(fmt::format("slotlab: server {} failed: {}\n", failure.node, failure.summary));
  };
  const bool is_stream = os::is_pipe_or_socket(STDIN_FILENO) || isatty(STDIN_FILENO) != 0;
  const sim::BudgetScope scope({.interrupt = &Interrupt::flag()});  // Starting binaries takes time.
  serve::SocketFrontend frontend(
      options, {.first_port = args.port,
                .control_port = args.control,
                .input = STDIN_FILENO,
                .input_is_stream = is_stream,  // A file is instead executed at startup.
                .format_input_reply = format_for_terminal,
                .on_input_reply = [](const std::string& line) { write_out(line); },
                .on_input_error =
                    [&](const std::string& error) { input_error = input_error.value_or(error); }});
  write_out(format_startup_info(frontend, options));
  const bool is_complete = frontend.run();
  if (args.trace) write_trace_file(serve::make_session_trace(frontend.server(), text), *args.trace);
  std::string problems = is_complete ? "" : "slotlab: a control command was interrupted\n";
  for (const serve::UnfiredFault& fault : frontend.server().unfired_faults()) {
    problems += fmt::format("slotlab: fault never fired: {}\n", fault.text);
  }
  if (frontend.server().session_truncated()) {
    problems += "slotlab: the trace is incomplete: recording stopped at 48 MiB\n";
  }
  write_err(problems);
  if (server_failed) return ExitStatus::failure;
  if (input_error) throw InputError("a control command on standard input failed: " + *input_error);
  return problems.empty() && unserved.empty() ? ExitStatus::success : ExitStatus::inconclusive;
}

void declare(CLI::App& command, ServeOptions& options) {
  command.add_option("FILE", options.file, "Scenario file that defines the nodes")->required();
  add_count(command, "--port", options.port, {.min = 1024, .max = 55000},
            "First of the nodes' consecutive ports (default: any free ports)");
  add_count(command, "--control-port", options.control, {.min = 1024, .max = 65535},
            "Control port (default: any free port)");
  command.add_flag("--manual-clock", options.manual_clock,
                   "Start with the virtual clock stopped; control commands advance it");
  add_count(command, "--seed", options.seed, {.min = 0},
            "Seed for latencies and timers (default: 1)");
  add_dialect(command, options.dialect);
  add_server(command, options.servers, "Run this Redis or Valkey binary instead of model nodes")
      ->excludes("--dialect");
  add_trace(command, options.trace);
}

}  // namespace

void add_serve(CommandRegistry& program) {
  program.add({.name = "serve",
               .group = kRegressionGroup,
               .description = "Serve a simulated cluster to real clients and tools",
               .examples = "  slotlab serve serve/six-nodes\n"
                           "  slotlab serve serve/six-nodes --server redis-server\n"
                           "  slotlab serve serve/three-nodes --manual-clock --port 7000"},
              declare, serve);
}

}  // namespace slotlab::cli
