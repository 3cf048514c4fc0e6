#include "models/scenario/default_checks.h"

#include <algorithm>

namespace slotlab::scenario {

void add_check(Scenario& scenario, sim::Modality modality, const std::string& property,
               const std::string& then) {
  scenario.checks.push_back({.property = {property}, .then = then, .modality = modality});
  scenario.expects.push_back({.check = {scenario.checks.back().name()},
                              .dialect = {},
                              .expectation = modality == sim::Modality::sometimes
                                                 ? Expectation::reached
                                                 : Expectation::holds});
}

std::vector<CheckSpec> make_default_checks(const Scenario& scenario) {
  std::vector<CheckSpec> checks;
  const auto add = [&](const char* name, sim::Modality modality, const char* then = "") {
    checks.push_back({.property = {name}, .then = then, .modality = modality});
  };
  add("slot-has-owner", sim::Modality::always);
  add("one-owner", sim::Modality::always);
  add("no-lost-writes", sim::Modality::always);
  if (scenario.clients.sessions.empty()) {
    add("no-key-loss", sim::Modality::always);  // A client might delete an initial key.
  } else {
    add("linearizable", sim::Modality::always);
    add("bounded-redirects", sim::Modality::always);
  }
  add("views-agree", sim::Modality::eventually_always);
  add("slots-served", sim::Modality::eventually_always);
  // The others ignore an anchor slot that no replica takes over, although it stops the cluster.
  if (std::ranges::any_of(scenario.nodes, &NodeSpec::anchor))
    add("state-ok", sim::Modality::eventually_always);
  add("replicas-have-master", sim::Modality::eventually_always);
  add("one-master-per-shard", sim::Modality::eventually_always);
  if (scenario.operators.empty()) return checks;
  add("procedure-done", sim::Modality::leads_to, "no-open-slots");
  add("procedure-done", sim::Modality::leads_to, "slots-moved");
  return checks;
}

bool has_stated_checks(const Scenario& scenario) {
  return !scenario.checks.empty() && scenario.checks.front().property.at.line != 0;
}

bool has_default_checks(const Scenario& scenario) {
  if (scenario.checks.empty() || has_stated_checks(scenario)) return false;
  return scenario.script ||
         (scenario.expects.empty() && scenario.checks == make_default_checks(scenario));
}

}  // namespace slotlab::scenario
