// Benchmarks timed simulation. An operator rebalances a cluster with all 16384 slots and one
// replica per master, one SETSLOT at a time. During the rebalance one master crashes and fails over
// to its replica. Prints the virtual time, the CPU time and their ratio.
//
// Usage: timed_bench [MASTERS [SLOTS [DIALECT [SEED]]]], by default 30 4096 redis-7.0 1.
#include <fmt/format.h>

#include <cstdlib>
#include <ctime>
#include <string>

#include "models/properties/registry.h"
#include "models/scenario/build.h"
#include "models/scenario/scenario.h"
#include "sim/drive/timed.h"
#include "sim/time/time_text.h"
#include "sim/trace/trace.h"

namespace slotlab {
namespace {

struct Options {
  std::size_t masters = 30;
  std::size_t slots = 4096;  // total number of slots to migrate
  std::string dialect = "redis-7.0";
  std::uint64_t seed = 1;
};

std::string master(std::size_t i) { return fmt::format("M{}", i); }
std::string replica(std::size_t i) { return fmt::format("R{}", i); }

// The first slot of the i-th master.
std::size_t first_slot(const Options& options, std::size_t i) {
  return protocol::kSlots * i / options.masters;
}

oper::Step make_step(std::size_t number, const std::string& to, std::size_t slot,
                     const std::string& subcommand, const std::string& node) {
  oper::Step spec =
      oper::make_setslot_step(to, static_cast<protocol::Slot>(slot), subcommand, node);
  spec.label.value = std::to_string(number);
  spec.error_policy.on_error = oper::OnError::proceed;
  spec.error_policy.on_no_reply = oper::OnNoReply::wait;
  return spec;
}

// Each master migrates an equal number of slots to the next master. Migrations that involve the
// last master come first, so that they finish before it crashes.
scenario::Scenario make_rebalance(const Options& options) {
  scenario::Scenario out;
  out.file = "rebalance";
  out.dialects.push_back({options.dialect, {}});
  for (std::size_t i = 0; i < options.masters; ++i) {
    scenario::NodeSpec node;
    node.name.value = master(i);
    node.slots.push_back({{static_cast<protocol::Slot>(first_slot(options, i)),
                           static_cast<protocol::Slot>(first_slot(options, i + 1) - 1)},
                          {}});
    out.nodes.push_back(node);
  }
  for (std::size_t i = 0; i < options.masters; ++i) {
    scenario::NodeSpec node;
    node.name.value = replica(i);
    node.replica_of = Sourced<std::string>{master(i), {}};
    out.nodes.push_back(node);
  }
  scenario::OperatorSpec op;
  op.name.value = "operator";
  std::size_t number = 0;
  for (std::size_t turn = 0; turn < options.masters; ++turn) {
    const std::size_t i = (turn + options.masters - 2) % options.masters;
    const std::string from = master(i);
    const std::string to = master((i + 1) % options.masters);
    const std::size_t share =
        options.slots * (i + 1) / options.masters - options.slots * i / options.masters;
    for (std::size_t k = 0; k < share; ++k) {
      const std::size_t slot = first_slot(options, i) + k;
      op.steps.push_back(make_step(++number, to, slot, "IMPORTING", from));
      op.steps.push_back(make_step(++number, from, slot, "MIGRATING", to));
      op.steps.push_back(make_step(++number, to, slot, "NODE", to));
      op.steps.push_back(make_step(++number, from, slot, "NODE", to));
    }
  }
  out.operators.push_back(std::move(op));
  scenario::FaultSpec crash;
  crash.actors.push_back({master(options.masters - 1), {}});
  out.faults.push_back(crash);
  out.network.merged_heartbeats = false;
  out.network.streams = 2;
  out.servers.failure_detection = true;
  out.servers.max_elections = 254;
  scenario::CheckSpec agreed;
  agreed.property.value = "views-agree";
  agreed.modality = sim::Modality::eventually_always;
  out.checks.push_back(agreed);
  scenario::ExpectSpec holds;
  holds.check.value = "views-agree";
  out.expects.push_back(holds);
  return out;
}

double seconds_since(std::clock_t start) {
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

int run(const Options& options) {
  const std::clock_t begin = std::clock();
  const scenario::CompiledScenario compiled = scenario::build(
      make_rebalance(options),
      {.timed_guards = true, .min_pause = sim::milliseconds(1), .max_pause = sim::milliseconds(9)});
  sim::World world(compiled.system);
  const std::clock_t start = std::clock();
  const std::string crashed_master = master(options.masters - 1);
  // Three quarters of the commands have been sent by then, on average.
  const sim::Instant crash_at{sim::milliseconds(options.slots * 4 * 5).us / 4 * 3};
  const sim::TimedOptions timed_options{
      .seed = options.seed,
      .horizon = sim::seconds(180),
      .max_events = 100'000'000,
      .recovery_delay_min = sim::seconds(60),
      .recovery_delay_max = sim::seconds(60),
      .plan = {{.at = crash_at, .event = sim::Fault{.actor = crashed_master}}},
      .record = {.keep_steps = false, .until = {}, .observer = {}}};
  const sim::RunResult result = sim::run_timed(world, timed_options);
  const double cpu_seconds = seconds_since(start);
  const double virtual_time = static_cast<double>(result.end.us) / 1e6;
  fmt::print("{} masters, {} replicas, {} slots moved, {}, seed {}\n", options.masters,
             options.masters, options.slots, options.dialect, options.seed);
  fmt::print(
      "build {:.2f} s, {} events, {} virtual, {:.3f} s of CPU time: {:.1f} times real time\n",
      static_cast<double>(start - begin) / CLOCKS_PER_SEC, result.events, sim::to_text(result.end),
      cpu_seconds, virtual_time / cpu_seconds);
  const bool agreed = compiled.properties[0].holds(world);
  fmt::print("ended: {}, all agree: {}\n", sim::to_text(result.stop_reason), agreed ? "yes" : "NO");
  if (!agreed) fmt::print("{}\n", compiled.properties[0].explain(world));
  return agreed ? 0 : 1;
}

}  // namespace
}  // namespace slotlab

int main(int argc, char** argv) {
  slotlab::Options options;
  if (argc > 1) options.masters = std::strtoull(argv[1], nullptr, 10);
  if (argc > 2) options.slots = std::strtoull(argv[2], nullptr, 10);
  if (argc > 3) options.dialect = argv[3];
  if (argc > 4) options.seed = std::strtoull(argv[4], nullptr, 10);
  return slotlab::run(options);
}
