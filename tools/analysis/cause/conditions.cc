// Finds the conditions of a violation that the user can avoid. Each propose_*() function lists
// hypotheses, such as "step 5 runs before step 4", and a replay without that condition tests each.
// A position is the number of an event, from 1; `op` is an index of the scenario's operators.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "tools/analysis/cause/counterfactual.h"

namespace slotlab {
namespace {

// A circumstance that may be necessary for the violation.
struct Hypothesis {
  Counterfactual without = {};  // takes the circumstance away
  std::uint32_t line = 0;       // in the scenario file, or 0
  std::string advice = {};      // how the user gets `without.scenario`
};
using Hypotheses = std::vector<Hypothesis>;

scenario::Scenario copy_checked_scenario(const RunHistory& history) {
  scenario::Scenario copy = history.scenario();
  copy.dialects = {{history.target().dialect, {}}};  // The file may list several.
  return copy;
}

Hypotheses propose_equal_epochs(const RunHistory& history) {
  std::multimap<protocol::Epoch, std::size_t> masters;
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (state.is_master()) masters.emplace(state.self().config_epoch, node);
  }
  const auto* tied =
      find_first_if(masters, [&](auto& each) { return masters.count(each.first) > 1; });
  if (tied == nullptr) return {};
  scenario::Scenario distinct = copy_checked_scenario(history);
  protocol::Epoch previous = 0;
  for (const auto& [epoch, node] : masters) {  // Raise each epoch above the previous one.
    previous = std::max(previous + 1, epoch);
    distinct.nodes[node].epoch = Sourced<protocol::Epoch>{previous, {}};
  }
  return {Hypothesis{.without = {.scenario = distinct},
                     .line = history.scenario().nodes[tied->second].name.at.line,
                     .advice = "wait until the masters have distinct config epochs"}};
}

Hypotheses propose_mixed_versions(const RunHistory& history) {
  const auto has_version = [](const auto& node) { return !node.dialect.value.empty(); };
  if (std::ranges::none_of(history.scenario().nodes, has_version)) return {};
  scenario::Scenario uniform = copy_checked_scenario(history);
  for (scenario::NodeSpec& node : uniform.nodes) {
    node.dialect = {};
    node.upgrade = false;
  }
  const std::string advice = "run the same version on all nodes";
  return {Hypothesis{.without = {.scenario = uniform}, .advice = advice}};
}

Hypothesis make_plan_hypothesis(const RunHistory& history, std::size_t op,
                                const PlanChange& change) {
  return {.without = {.scenario = change_plan(copy_checked_scenario(history), op, change),
                      .new_step_indices = {{op, change.new_indices}}},
          .line = change.line,
          .advice = change.advice};
}

// Proposes each step that is missing or out of order, compared with the documented migration.
Hypotheses propose_procedure_flaws(const RunHistory& history, std::size_t op) {
  const std::vector<scenario::OperatorSpec>& operators = history.scenario().operators;
  Hypotheses flaws;
  for (const PlanChange& change : list_corrections(history.scenario(), operators[op].steps)) {
    Hypothesis& flaw = flaws.emplace_back(make_plan_hypothesis(history, op, change));
    if (operators.size() > 1) flaw.advice = "in " + operators[op].name.value + ", " + flaw.advice;
  }
  return flaws;
}

std::set<std::size_t> find_positions_of(const ExaminedRun& run, sim::ActorId actor) {
  std::set<std::size_t> positions;
  for (std::size_t position = 1; position <= run.length; ++position) {
    const sim::Action action = run.history.event(position).action;
    const bool is_step = action.kind() == sim::ActionKind::step;
    if (is_step && action.actor() == actor) positions.insert(position);
  }
  return positions;
}

// Proposes that two operators run at once. The replay leaves out the second altogether. Whether it
// is safe to run it after the first, as the advice says, is for find_fixes() to check.
Hypothesis make_overlap_hypothesis(const ExaminedRun& run, std::size_t first, std::size_t second) {
  scenario::Scenario sequential = copy_checked_scenario(run.history);
  const auto &earlier = sequential.operators[first].name,
             &later = sequential.operators[second].name;
  sequential.operators[second].wait_for = earlier;
  return {
      .without = {.scenario = sequential,
                  .omitted = find_positions_of(run, run.history.roles().operators[second])},
      .line = later.at.line,
      .advice = fmt::format("start '{}' only when '{}' has finished", later.value, earlier.value)};
}

// Proposes each pair of operators that act in the run, and do not already wait for another.
Hypotheses propose_overlaps(const ExaminedRun& run) {
  Hypotheses pairs;
  std::vector<std::size_t> earlier;
  for (std::size_t op = 0; op < run.history.roles().operators.size(); ++op) {
    const scenario::OperatorSpec& spec = run.history.scenario().operators[op];
    const bool waits = spec.wait_for || (!spec.steps.empty() && spec.steps.front().wait_for);
    if (waits || find_positions_of(run, run.history.roles().operators[op]).empty()) continue;
    for (const std::size_t first : earlier)
      pairs.push_back(make_overlap_hypothesis(run, first, op));
    earlier.push_back(op);
  }
  return pairs;
}

Hypotheses propose_client_settings(const RunHistory& history) {
  Hypotheses settings;
  for (std::size_t i = 0; i < history.scenario().clients.sessions.size(); ++i) {
    const scenario::SessionSpec& session = history.scenario().clients.sessions[i];
    if (session.policy != client::Policy()) {
      scenario::Scenario other = copy_checked_scenario(history);
      other.clients.sessions[i].policy = {};  // The default is the policy 'careful'.
      settings.push_back({.without = {.scenario = other},
                          .line = session.name.at.line,
                          .advice = "use the client policy 'careful'"});
    }
    if (!session.reads_from.empty()) {
      scenario::Scenario other = copy_checked_scenario(history);
      other.clients.sessions[i].reads_from.clear();
      settings.push_back({.without = {.scenario = other},
                          .line = session.name.at.line,
                          .advice = "read from masters"});
    }
  }
  return settings;
}

}  // namespace

std::vector<ViolationSummary::Change> find_avoiding_changes(const ExaminedRun& run) {
  // The tests prove nothing if the violation is already gone in a replay without any change.
  if (removes_violation(run, {}, ReplayEnd::as_original)) return {};
  // Unless the violation needs an operator that stops halfway, each replay lets them finish. A
  // change that merely postpones the violation to a later step then does not seem to prevent it.
  const bool needs_stop = removes_violation(run, {}, ReplayEnd::after_procedures);
  const ReplayEnd end = needs_stop ? ReplayEnd::as_original : ReplayEnd::after_procedures;
  std::vector<ViolationSummary::Change> changes;
  const auto add_first_confirmed = [&](const Hypotheses& hypotheses) {
    const auto is_confirmed = [&](auto& each) { return removes_violation(run, each.without, end); };
    if (const Hypothesis* found = find_first_if(hypotheses, is_confirmed))
      changes.push_back({found->advice, *found->without.scenario, found->line});
  };
  for (std::size_t op = 0; !needs_stop && op < run.history.scenario().operators.size(); ++op)
    add_first_confirmed(propose_procedure_flaws(run.history, op));
  add_first_confirmed(propose_equal_epochs(run.history));
  add_first_confirmed(propose_mixed_versions(run.history));
  add_first_confirmed(propose_overlaps(run));
  add_first_confirmed(propose_client_settings(run.history));
  return changes;
}

}  // namespace slotlab
