#include "tests/properties/judged_run.h"

#include <fmt/format.h>

#include <stdexcept>

#include "models/properties/predicates.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/text.h"
#include "tools/check/timed/ordinary_run.h"
#include "tools/cluster/judge/model_run.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/run/execution.h"
#include "tools/cluster/steps/timed_executor.h"

namespace slotlab::judges {
namespace {

using cluster::Damage;
using properties::Violation;
using run::Execution, run::RunContext, run::RunOutcome;

scenario::Scenario make_scenario(const History& history) {
  std::array epochs = {1, 2, 3};
  for (std::uint64_t i = 0; i < history.seed % 6; ++i) std::ranges::next_permutation(epochs);
  std::string text = fmt::format(R"(
title: A history
servers: {{node-timeout-ms: 2000, persist-keys: {}}}
cluster:
  A: {{epoch: {}, slots: [0-5460], keys: {{3300: [b]}}}}
  B: {{epoch: {}, slots: [5461-10922]}}
  C: {{epoch: {}, slots: [10923-16383]}}
)",
                                 history.persists_keys, epochs[0], epochs[1], epochs[2]);
  for (const std::string_view name : split_whitespace(history.replicas))
    text += fmt::format("  {}: {{replica-of: {}}}\n", name, name[0]);
  if (history.sections.find("dialect:") == std::string::npos) text += "dialect: redis-7.0\n";
  return scenario::load_text(text + history.sections, "history.yaml");
}

// Each fault of the scenario occurs as soon as its window opens.
run::RunRequest make_request(const scenario::Scenario& scenario, std::uint64_t seed) {
  run::RunRequest request{.seed = seed, .ordinary = {{.is_model = true}}};
  for (const scenario::FaultSpec& rule : scenario.faults)
    request.ordinary->faults.push_back({rule, run::resolve_window(scenario, *rule.window)});
  return request;
}

scenario::Scenario remove_clients_and_checks(scenario::Scenario scenario) {
  scenario.clients = {};
  scenario.checks.clear();
  return scenario;
}

// A state as the search presents it: an actor is immutable, and shared until it changes.
struct State final : sim::SystemView {
  const sim::Actor& actor(sim::ActorId id) const override { return *actors[sim::index(id)]; }
  const sim::Environment& environment() const override { return faults; }
  const sim::System& system() const override { return *definition; }

  std::vector<std::shared_ptr<const sim::Actor>> actors;
  sim::Environment faults;
  const sim::System* definition = nullptr;
  cluster::SlotRanges added_slots = {};  // by the next command of the test, which is no operator
};

// Unlike a timed run, a search knows at a crash whether it is permanent.
void mark_permanent_crashes(std::vector<State>& states) {
  for (std::size_t node = 0; node < states.back().faults.status.size(); ++node) {
    for (auto state = states.rbegin(); state->faults.status[node] == sim::Status::down; ++state)
      state->faults.status[node] = sim::Status::permanently_down;
  }
}

// Returns the outcome, and what a Classifier selects from: the damage, and the violated properties.
std::pair<Outcome, std::vector<Violation>> judge_states(const scenario::Scenario& scenario,
                                                        const properties::ActorRoles& roles,
                                                        const std::vector<State>& states) {
  cluster::ModelRun run(roles, states.front());
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (i > 0) run.observe(states[i - 1], states[i]);
    run.record_repair(states[i], states[i].added_slots);
  }
  const State& end = states.back();
  std::vector<Violation> violated;
  for (const scenario::CheckSpec& check : scenario.checks) {
    const properties::PropertyInfo* property = properties::find_property(check.property.value);
    if (check.modality == sim::Modality::leads_to) {
      if (!property->is_true(roles, end)) continue;
      property = properties::find_property(check.then);
    }
    std::optional<Violation> violation = property->find_violation(roles, end);
    if (violation && property->scope == properties::Scope::history)
      violation = properties::find_redirection_loop(roles, end);
    if (violation && property->scope != properties::Scope::data) violated.push_back(*violation);
  }
  cluster::Judgement judgement = run.judge(end, violated);
  if (!contains(scenario.checks, "slots-served", &scenario::CheckSpec::name))
    std::erase_if(judgement.damage, [](auto& each) {
      return each.kind == Damage::Kind::unserved_slot || each.kind == Damage::Kind::lost_shard;
    });
  return {judgement.outcome, map_to_vector(judgement.damage, &Damage::violation)};
}

auto summarize(const Outcome& outcome) {
  return std::tuple(std::max(outcome.kind(), OutcomeKind::unfinished),
                    count_slots(outcome.unowned_slots), outcome.list_down_slots(),
                    outcome.count(&properties::SlotKeys::lost), outcome.count_unreadable_keys());
}

class Runner {
 public:
  explicit Runner(const History& history)
      : shuts_down_(history.shuts_down),
        scenario_(make_scenario(history)),
        compiled_(scenario::build(scenario_)),
        nodes_(remove_clients_and_checks(scenario_),
               {.seed = history.seed,
                .slots = scenario::named_slots(scenario_),
                .settle = false,
                .observer = [this](const auto&, const auto& step) { record(step.event.touched); },
                .timing = scenario_.timing}),
        context_(scenario_, compiled_, nodes_, make_request(scenario_, history.seed)) {
    context_.set_fault_handler([] {});
    record(nodes_.nodes());
  }

  void take(const std::string& text) {
    if (text == "start") return start();
    const scenario::Step step = scenario::parse_step(text, scope_);
    const auto* const send = std::get_if<scenario::SendAction>(&step.action);
    if (send != nullptr)
      append_range(states_.back().added_slots, cluster::list_added_slots(send->words()));
    const auto* const fault = std::get_if<scenario::FaultAction>(&step.action);
    if (shuts_down_ && fault != nullptr && fault->key() == "crash")
      context_.monitor.history().record_shutdown(fault->fault.actor);
    const steps::TimedStepResult result = executor_.run(step);
    if (!result.error.empty() && !step.is_optional)
      throw std::runtime_error(fmt::format("'{}' has failed: {}", text, result.error));
    if (send != nullptr) executor_.advance(sim::milliseconds(10));  // Its effects spread.
  }

  JudgedRun judge() {
    if (!execution_) start();
    execution_->finish_work();
    const std::optional<cluster::Evidence> end = execution_->observe_end();
    if (!end) return {};
    const RunOutcome outcome = execution_->judge(end);
    const timed::OrdinaryRun verdict = timed::add_verdict({}, context_, outcome);

    record(nodes_.nodes());
    mark_permanent_crashes(states_);
    properties::ActorRoles roles = *nodes_.roles();
    for (const auto& [slot, key] : compiled_.roles->initial_keys)
      roles.initial_keys.emplace_back(*roles.slots.find_class(protocol::key_slot(key)), key);
    roles.clients = compiled_.roles->clients;
    roles.can_lose_members = true;
    const auto [searched, violations] = judge_states(scenario_, roles, states_);
    JudgedRun run{.is_settled = true,
                  .search = violations,
                  .monitor = map_to_vector(judge_end_state(*end).damage, &Damage::violation),
                  .search_outcome = searched,
                  .outcome = verdict.outcome};
    for (const Violation& reported : outcome.violations) append_if_absent(run.monitor, reported);
    std::erase_if(run.monitor,
                  [](auto& each) { return each.severity == sim::Severity::transient; });
    run.do_backends_agree =
        find_worst_severity(run.search) ==
            find_worst_severity({outcome.violations.begin(), outcome.violations.end()}) &&
        summarize(run.search_outcome) == summarize(run.outcome);
    return run;
  }

 private:
  void start() {
    execution_.emplace(context_, sim::World(compiled_.system)).start();
    context_.advance(sim::milliseconds(100));
  }

  // The operators and clients run outside the cluster's world, as they do with binaries.
  void record(const std::vector<sim::ActorId>& touched) {
    State state;
    state.actors = states_.empty() ? compiled_.system->spec().actors : states_.back().actors;
    state.faults = nodes_.world().environment();
    state.definition = &nodes_.world().system();
    const std::size_t node_count = nodes_.nodes().size();
    for (const sim::ActorId id : touched) {
      if (sim::index(id) < node_count)
        state.actors[sim::index(id)] = nodes_.world().actor(id).clone();
    }
    for (std::size_t i = node_count; execution_ && i < state.actors.size(); ++i)
      state.actors[i] = execution_->actors().actor(static_cast<sim::ActorId>(i)).clone();
    states_.push_back(std::move(state));
  }

  const bool shuts_down_;
  const scenario::Scenario scenario_;
  const scenario::CompiledScenario compiled_;
  std::vector<State> states_;
  cluster::SimulatedCluster nodes_;
  RunContext context_;
  steps::MonitoredExecutor executor_{context_};
  const scenario::StepScope scope_ =
      scenario::make_step_scope(scenario::kInTest, scenario_.node_names());
  std::optional<Execution> execution_;
};

}  // namespace

JudgedRun run_and_judge(const History& history) {
  Runner runner(history);
  for (const std::string& step : scenario::split_steps(history.events)) runner.take(step);
  return runner.judge();
}

sim::Severity find_worst_severity(const std::vector<Violation>& violations) {
  if (violations.empty()) return sim::Severity::transient;
  return std::ranges::max(violations, {}, &Violation::severity).severity;
}

std::ostream& operator<<(std::ostream& out, const History& history) {
  return out << fmt::format("{{{:?}, {:?}, {:?}, {}, {}, {}}}", history.events, history.sections,
                            history.replicas, history.persists_keys, history.seed,
                            history.shuts_down);
}

std::ostream& operator<<(std::ostream& out, const JudgedRun& run) {
  if (!run.is_settled) return out << "the run has not settled\n";
  for (const auto* violations : {&run.search, &run.monitor}) {
    for (const Violation& each : *violations) {
      out << fmt::format("{}: {}, {}: {}\n", violations == &run.search ? "search" : "monitor",
                         each.detected_by(), severity_name(each.severity),
                         properties::format_with_excuse(each));
    }
  }
  return out << "search: " << describe_extent(run.search_outcome, false)
             << "\nmonitor: " << describe_extent(run.outcome, false) << "\n";
}

}  // namespace slotlab::judges
