// A directed run is a list of steps in which the model takes no event that a step does not ask for.
// Its result is a list of actions, which a server binary can replay.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/scenario.h"
#include "models/scenario/step.h"
#include "tools/cluster/steps/event_model.h"

namespace slotlab::steps {

// Loads a cluster from YAML without title, operators or checks. A run names the link of each
// delivery, so the cluster has one bus stream unless it states `network.streams`.
// ERRORS: throws InputError.
scenario::Scenario load_run_cluster(const std::string& yaml);

// ERRORS: throws InputError, as scenario::parse_steps() does.
std::vector<scenario::Step> parse_directed_steps(std::string_view text,
                                                 const scenario::Scenario& cluster);

// Marks all steps as optional. That is for a run in a dialect for which it was not written.
std::vector<scenario::Step> make_optional(std::vector<scenario::Step> steps);

// Adds one operator for each connection of `steps`, which sends that connection's commands.
scenario::Scenario add_step_operators(scenario::Scenario cluster,
                                      const std::vector<scenario::Step>& steps);
// Returns a model without consoles. REQUIRES: `scenario` is a result of add_step_operators().
std::shared_ptr<const Model> build_directed_model(const scenario::Scenario& scenario,
                                                  const std::string& dialect);

struct DirectedRun {
  scenario::Scenario scenario;  // with the operators that send the commands
  std::shared_ptr<const sim::System> system = {};
  std::vector<sim::Action> actions = {};
};

// Executes the steps. They are written for releases, and a dialect with switched rules may lack any
// event. So there, all steps are optional. REQUIRES: `cluster` has no operators.
// ERRORS: throws InputError, which quotes the step, if one that is not optional is impossible.
DirectedRun resolve_steps(const scenario::Scenario& cluster, std::vector<scenario::Step> steps,
                          const std::string& dialect);

}  // namespace slotlab::steps
