// `slotlab serve`: exposes a scenario's nodes to real clients and tools on loopback ports. This
// file starts the server (models/backend/serve/) and prints its addresses.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/backend/serve/socket_frontend.h"
#include "models/backend/serve/session.h"
#include "cli/report/output.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct ServeOptions {
  std::string file;
  std::uint16_t port = 0;  // port of the first node; 0 selects free ports
  std::uint16_t control = 0;  // control port; 0 selects a free port
  std::string bind = "127.0.0.1";
  std::uint64_t seed = 1;
  bool hold = false;
  std::optional<std::string> dialect;
  std::optional<std::string> trace;
};

std::string address(std::uint16_t port) { return fmt::format("127.0.0.1:{}", port); }

// Returns two lines: the master addresses as a comma-separated seed list, and a JSON object with
// all addresses and the dialect.
std::string greeting(const serve::Front& front, const serve::ServedOptions& options) {
  std::vector<std::string> seeds;
  serve::Json nodes = serve::Json::object();
  const auto& specs = options.scenario.nodes;
  for (std::size_t i = 0; i < specs.size(); ++i) {
    const node::Node& node = front.served().node(i);
    const std::string at = address(node.settings().directory[node.me()].port);
    nodes[specs[i].name.value] = at;
    if (!specs[i].replica_of) seeds.push_back(at);
  }
  const serve::Json all = {{"format", "slotlab-serve/1"},
                           {"seeds", seeds},
                           {"nodes", std::move(nodes)},
                           {"control", address(front.control_port())},
                           {"dialect", options.dialect}};
  return fmt::format("{}\n{}\n", fmt::join(seeds, ","), all.dump());
}

ExitStatus serve(const ServeOptions& typed) {
  if (typed.bind != "127.0.0.1") {
    throw InputError(fmt::format(
        "--bind: '{}' is not supported because the ports have no authentication; "
        "use 127.0.0.1",
        typed.bind));
  }
  if (typed.trace) require_writable("--trace", *typed.trace);
  const std::string text = scenario::read_file(typed.file);
  scenario::Scenario scenario = scenario::load_text(text, typed.file);
  serve::ServedOptions options{.scenario = {},
                               .dialect = typed.dialect.value_or(scenario.dialects.front().value),
                               .seed = typed.seed,
                               .record = typed.trace.has_value()};
  options.scenario = serve::whole_cluster(std::move(scenario));
  serve::Front front(options, {.first_port = typed.port,
                               .control_port = typed.control,
                               .held = typed.hold,
                               .say = [](const std::string& line) { write_out(line); }});
  write_out(greeting(front, options));
  front.run();
  if (typed.trace) sim::write_trace(serve::session_trace(front.served(), text), *typed.trace);
  std::string problems;
  for (const serve::UnfiredFault& fault : front.served().unfired_faults()) {
    problems += fmt::format("slotlab: fault never fired: {}\n", fault.text);
  }
  if (front.served().session_truncated()) {
    problems += "slotlab: the trace is incomplete: recording stopped at 48 MiB\n";
  }
  write_err(problems);
  return problems.empty() ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

void declare(CLI::App& verb, ServeOptions& options) {
  verb.add_option("FILE", options.file, "Scenario file that defines the nodes")
      ->required();
  verb.add_option("--port", options.port,
                  "First of the nodes' consecutive ports (default: any free ports)")
      ->type_name("N")
      ->transform(count_from(1024, 55000));
  verb.add_option("--control", options.control, "Control port (default: any free port)")
      ->type_name("N")
      ->transform(count_from(1024, 65535));
  verb.add_option("--bind", options.bind, "Listen address; must be 127.0.0.1")->type_name("ADDRESS");
  verb.add_flag("--hold", options.hold,
                "Suspend heartbeats and timers until the 'release' control command");
  verb.add_option("--seed", options.seed, "Seed for latencies and timers (default: 1)")
      ->type_name("N")
      ->transform(count_from(0));
  add_dialect(verb, options.dialect);
  add_trace(verb, options.trace);
}

}  // namespace

void add_serve(Program& program) {
  program.add({.name = "serve",
               .group = kLook,
               .question = "Serve a simulated cluster to real clients and tools",
               .examples = "  slotlab serve scenarios/serve/six-nodes.yaml\n"
                           "  slotlab serve scenarios/serve/three-nodes.yaml --hold --port 7000"},
              declare, serve);
}

}  // namespace slotlab::cli
