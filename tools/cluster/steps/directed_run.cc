#include "tools/cluster/steps/directed_run.h"

#include <fmt/format.h>

#include "models/protocol/dialect.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::steps {
namespace {

// Fills `run.actions`. Stops at an optional command that cannot be sent, and returns its position.
std::optional<std::size_t> take_steps(const std::vector<scenario::Step>& steps,
                                      const std::string& dialect, DirectedRun& run) {
  EventExecutor executor(build_directed_model(run.scenario, dialect));
  run.system = executor.model().system;
  const EventExecutor::Observer observer{.on_event = [&](auto&, const EventRecord& record) {
    run.actions.push_back(record.event.action);
  }};
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const std::size_t earlier = run.actions.size();
    try {
      executor.execute(steps[i], observer);
    } catch (const InputError& error) {
      throw InputError(fmt::format("step {}, '{}', is impossible in {}: {}; mark it with 'try'",
                                   i + 1, steps[i].text, dialect, error.message()));
    }
    const bool is_command = std::holds_alternative<scenario::SendAction>(steps[i].action);
    if (is_command && run.actions.size() == earlier) return i;
  }
  return std::nullopt;
}

}  // namespace

scenario::Scenario load_run_cluster(const std::string& yaml) {
  const std::string name = "built-in run", text = "title: " + name + "\n" + yaml;
  return scenario::load_for_serving(text, name, "network.streams=1 servers.persist-keys=true");
}

std::vector<scenario::Step> parse_directed_steps(std::string_view text,
                                                 const scenario::Scenario& cluster) {
  return scenario::parse_steps(
      text, scenario::make_step_scope(scenario::kInDirectedRun, cluster.node_names()));
}

std::vector<scenario::Step> make_optional(std::vector<scenario::Step> steps) {
  for (scenario::Step& step : steps) step.is_optional = true;
  return steps;
}

scenario::Scenario add_step_operators(scenario::Scenario cluster,
                                      const std::vector<scenario::Step>& steps) {
  for (const scenario::Step& step : steps) {
    const auto* send = std::get_if<scenario::SendAction>(&step.action);
    if (send == nullptr) continue;
    const Sourced<std::string> name{name_sender(*send), {}};
    auto* op = find_by(cluster.operators, &scenario::OperatorSpec::name, name);
    if (op == nullptr) op = &cluster.operators.emplace_back();
    op->name = name;
    // The run has only the slots of its cluster, so a command must not name further ones.
    std::vector<oper::CommandArg> args = send->command.args;
    for (oper::CommandArg& arg : args) {
      if (!arg.is_node()) arg.kind = oper::CommandArg::Kind::plain;
    }
    op->steps.push_back(oper::make_command_step(send->node(), std::move(args)));
    op->steps.back().error_policy.on_error = oper::OnError::proceed;
    oper::number_steps(op->steps);
  }
  return cluster;
}

std::shared_ptr<const Model> build_directed_model(const scenario::Scenario& scenario,
                                                  const std::string& dialect) {
  const scenario::CompiledScenario compiled = scenario::build(scenario, {.dialect = dialect});
  return std::make_shared<const Model>(
      Model{.system = compiled.system, .roles = compiled.roles, .dialect = compiled.dialect});
}

DirectedRun resolve_steps(const scenario::Scenario& cluster, std::vector<scenario::Step> steps,
                          const std::string& dialect) {
  SIM_ASSERT(cluster.operators.empty());
  if (protocol::strip_switches(dialect) != dialect) steps = make_optional(std::move(steps));
  while (true) {
    DirectedRun run{add_step_operators(cluster, steps)};
    const std::optional<std::size_t> unsent = take_steps(steps, dialect, run);
    if (!unsent) return run;
    // An operator cannot skip a command, so the run is built again without it.
    steps.erase(steps.begin() + static_cast<std::ptrdiff_t>(*unsent));
  }
}

}  // namespace slotlab::steps
