#include "tools/cluster/run/execution.h"

#include <fmt/format.h>

#include "models/operator/operator.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/quantities.h"
#include "sim/time/time_text.h"

namespace slotlab::run {
namespace {

// Whether a master with several replicas may hand one to a master that has none.
// SOURCE: Redis 8.8.0, clusterHandleSlaveMigration, with the default cluster-migration-barrier.
bool may_migrate_replica(const scenario::Scenario& scenario) {
  std::multiset<std::string> masters;  // has one entry for each replica
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (node.replica_of) masters.insert(node.replica_of->value);
  }
  const auto is_orphan = [&](const auto& node) {
    return !node.slots.empty() && !masters.contains(node.name.value);
  };
  const auto has_spare = [&](const std::string& master) { return masters.count(master) > 1; };
  return std::ranges::any_of(scenario.nodes, is_orphan) && std::ranges::any_of(masters, has_spare);
}

ActorGroup::Members clone_operators_and_clients(const properties::ActorRoles& roles,
                                                const sim::World& model) {
  ActorGroup::Members members;
  for (std::size_t i = roles.nodes.size(); i < model.system().actor_count(); ++i) {
    const sim::ActorId id{static_cast<std::uint8_t>(i)};
    members[id] = {model.system().name(id), model.actor(id).clone()};
  }
  return members;
}

using cluster::Evidence;
using properties::Violation;

// Returns the worst of the sampled violations and `at_end`, if any, and names the equally severe.
// `at_end` is in the order of the judge.
std::vector<RunViolation> select_worst(const Evidence& end, const RunRequest& request,
                                       const std::vector<Violation>& at_end) {
  std::vector<Violation> violations = end.history.samples.violations;
  append_range(violations, at_end);
  if (violations.empty()) return {};
  std::ranges::stable_sort(violations, std::greater(), [&](const Violation& each) {
    const sim::Severity fail_on =
        select_fail_on(end.history.scenario, each.property, request.fail_on);
    return std::pair(each.severity >= fail_on, each.severity);
  });
  if (request.reports_all_violations())
    return map_to_vector(violations, [](auto& v) { return RunViolation{v}; });
  RunViolation worst{violations.front()};
  for (const Violation& other : violations) {
    if (other.severity != worst.severity || other.property == worst.property) continue;
    append_if_absent(worst.other_checks, other.property);
  }
  return {worst};
}

}  // namespace

Execution::Execution(RunContext& context, const sim::World& model, sim::Duration max_actor_pause)
    : context_(context),
      actors_(context, clone_operators_and_clients(*context.compiled.roles, model),
              context.make_random("pauses"), max_actor_pause,
              {.before_step = std::bind_front(&Execution::before_step, this),
               .after_reply = [this] { record_progress(); },
               .on_client_reply =
                   [this](const cluster::Exchange& exchange) {
                     if (traffic_) traffic_->record_client_reply(exchange);
                   }}),
      faults_(context, actors_),
      participants_(context, actors_) {
  if (context.request.ordinary) traffic_.emplace(context, actors_);
  context.set_fault_handler([this] {
    if (traffic_) traffic_->update();
    sample(list_sampled_goals(history_, context_.request));
    actors_.update();
  });
}

void Execution::start() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
  faults_.on_step();
  actors_.update();
  if (traffic_) traffic_->start(context_.request.ordinary->traffic);
}

// Waits without a limit for the other work and the faults, which always end, but only for `limit`
// for operators and clients that send nothing new, since they may poll or retry forever.
void Execution::finish_work(const std::function<bool()>& is_other_work_done) {
  const auto has_ended = [&] {
    return faults_.is_idle() && (!is_other_work_done || is_other_work_done());
  };
  const auto wait_until_idle = [&] {
    // Allows for a failover, and for one command that runs into its timeout of 70 s.
    const sim::Duration limit = sim::Duration{4 * context_.node_timeout().us} + sim::seconds(70);
    // A timed run, which is one with `traffic_`, may be a long reshard. It goes on as long as the
    // second half of each wait has had a new command.
    const auto makes_progress = [&] {
      return traffic_ && !actors_.is_idle() &&
             (context_.cluster.now() - actors_.last_new_command()).us <
                 limit.us / 2 + actors_.longest_command().us;
    };
    do {
      context_.advance(limit, [&] { return has_ended() && actors_.is_idle(); });
    } while ((!has_ended() || makes_progress()) && !context_.must_stop());
  };
  wait_until_idle();
  if (context_.request.ordinary) return;  // A planned fault cannot occur later than planned.
  faults_.trigger_remaining();
  wait_until_idle();
}

// Also runs after each reply to an operator or a client.
void Execution::record_progress() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
  if (!is_recovering_) faults_.on_step();
  if (traffic_) traffic_->update();
  participants_.record_wrong_reads();
  std::vector<scenario::CheckSpec> checks = list_sampled_goals(history_, context_.request);
  append_range(checks, list_sampled_invariants(history_, context_.request));
  sample(checks);
}

void Execution::before_step(const std::string& actor) {
  if (step_times_.contains(actor)) record_phase(actor);  // It is one of the scenario's operators.
  if (!is_recovering_) faults_.before_step(actor);
}

void Execution::sample(const std::vector<scenario::CheckSpec>& checks) {
  if (checks.empty()) return;
  const auto needs_nodes = [](const scenario::CheckSpec& check) {  // A snapshot is costly.
    return !check.then.empty() ||
           properties::find_property(check.property.value)->input != properties::Input::actors;
  };
  cluster::Evidence now = std::ranges::any_of(checks, needs_nodes) ? context_.monitor.observe()
                                                                   : cluster::Evidence{history_};
  now.task = participants_.describe_task(now.members, checks);
  history_.samples = add_sample(now, checks);
}

cluster::Evidence Execution::observe(const cluster::SlotRanges& interrupted_slots) {
  cluster::Evidence end = context_.monitor.observe_end();
  end.task = participants_.describe_task(end.members, history_.checks);
  end.task.procedure.interrupted_slots = interrupted_slots;
  return end;
}

cluster::Quiescence Execution::await_quiescence(const cluster::SlotRanges& interrupted_slots) {
  const auto advance = [&](sim::Duration time) {
    context_.advance(time);
    return !context_.must_stop();
  };
  // The destination of a MIGRATE can still be busy after a timeout, and its replica after that.
  if (actors_.longest_command() > kSlowCommand) advance({2 * actors_.longest_command().us});
  return context_.monitor.await_quiescence(
      {.advance = advance,
       .is_healthy = [&] { return is_healthy(observe(interrupted_slots)); },
       .is_provisional = context_.request.is_provisional});
}

void Execution::start_operator(const oper::Operator& next) {
  actors_.replace_operators(next);
  step_times_.clear();
  phases_.clear();
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
}

void Execution::abort_operators() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) {
    sim::Actor& actor = *actors_.find_member(op.name.value).actor;
    if (actor.can_abort()) actor.abort();
  }
  actors_.update();
}

std::size_t Execution::recover(const oper::Operator& recovery) {
  await_quiescence({});
  const std::size_t start = context_.events().size();
  is_recovering_ = true;
  start_operator(recovery);
  finish_work();
  return start;
}

std::optional<cluster::Evidence> Execution::observe_end(
    const cluster::SlotRanges& interrupted_slots) {
  const cluster::Quiescence state = await_quiescence(interrupted_slots);
  if (traffic_) traffic_->stop();
  if (context_.must_stop() || state == cluster::Quiescence::unknown) return std::nullopt;
  cluster::Evidence end = observe(interrupted_slots);
  // A cluster that keeps changing can fail a check, but cannot pass one. It has no outcome,
  // which is all that a timed run is for.
  if (state == cluster::Quiescence::changing && (traffic_ || is_healthy(end))) return std::nullopt;
  sample(list_sampled_goals(history_, context_.request));
  return participants_.read_end_state(std::move(end));
}

RunOutcome Execution::summarize() const {
  RunOutcome outcome;
  outcome.violations = context_.violations();
  outcome.unchecked_keys = history_.values.describe_unchecked_keys();
  outcome.duration = context_.elapsed();
  outcome.step_times = step_times_;
  for (const auto& [name, phase] : phases_) outcome.last_steps[name] = phase.second;
  for (const std::string& goal : history_.samples.evaluated)
    outcome.achieved.insert({Goal::goal_evaluated, goal});
  for (const std::string& goal : history_.samples.reached)
    outcome.achieved.insert({Goal::state_reached, goal});
  outcome.fault_count = faults_.count();
  outcome.departure = context_.departure();
  for (const auto& [rule, fault] : faults_.injected()) {
    outcome.achieved.insert({Goal::fault_injected, scenario::format_fault_name(rule)});
    outcome.operations.emplace_back(scenario::fault_keyword(fault));
  }
  return outcome;
}

RunOutcome Execution::judge(const std::optional<cluster::Evidence>& end, const DamageNamer& name) {
  const auto give_up = [&](const std::string& reason) {
    RunOutcome outcome = summarize();
    outcome.unchecked = {reason};
    outcome.is_complete = false;
    return outcome;
  };
  if (context_.is_exhausted()) return give_up(describe_exhaustion());
  if (!end && context_.must_stop()) return summarize();
  const auto& timing = context_.request.ordinary;
  if (timing && !timing->is_model && actors_.longest_command() > kSlowCommand) {
    return give_up("a command takes over " + sim::to_text(kSlowCommand) +
                   ", and only the model can keep a destination busy; omit --server");
  }
  const EndVerdict verdict =
      end ? judge_run(*end, context_.request, name) : judge_samples(history_, context_.request);
  for (const RunViolation& violation : verdict.violations) context_.record_violation(violation);
  RunOutcome outcome = summarize();
  outcome.end = verdict.end;
  outcome.is_unstable = !end;
  outcome.unchecked = verdict.unchecked;
  outcome.open_checks = verdict.open_checks;
  outcome.is_complete = verdict.is_complete;
  return outcome;
}

std::string Execution::describe_exhaustion() const {
  if (!context_.is_exhausted()) return {};
  constexpr std::uint64_t kEventsPerCommand = 2;
  const std::uint64_t limit = context_.request.ordinary->max_events;
  const bool is_traffic = kEventsPerCommand * traffic_->count_simulated() > limit / 4;
  return fmt::format("it reaches the limit of {} after {}, {}", format_count(limit, "event"),
                     format_seconds(static_cast<double>(context_.elapsed().us) / 1e6),
                     is_traffic ? "because of the traffic; lower its rate"
                                : "because of the waits; shorten the faults or the timeouts");
}

// The phases that the actor has just reached start now.
void Execution::record_phase(const std::string& actor) {
  std::vector<sim::Duration>& times = step_times_[actor];
  const ActorGroup::Member& member = actors_.find_member(actor);
  const std::size_t phase = member.actor->phase();
  auto& last = phases_[actor];
  const bool is_running = static_cast<const oper::Operator&>(*member.actor).is_running();
  const std::size_t position = is_running ? phase : SIZE_MAX;  // Its end is progress too.
  const bool has_sent_new_command =
      is_running && !member.sent.empty() && member.repeated_steps <= 1;
  if (last.first != position || has_sent_new_command) last = {position, context_.elapsed()};
  if (phase >= times.size()) times.resize(phase + 1, context_.elapsed());
}

scenario::Scenario remove_random_faults(scenario::Scenario scenario) {
  scenario.faults.clear();
  for (scenario::OperatorSpec& spec : scenario.operators) spec.may_abort = false;
  return scenario;
}

bool has_stable_start(const scenario::Scenario& scenario, cluster::Cluster& cluster) {
  return scenario.views.empty() && !may_migrate_replica(scenario) &&
         properties::evaluate_property(properties::kUniqueEpochs, cluster.snapshot()).verdict ==
             sim::Verdict::holds;
}

sim::Severity select_fail_on(const scenario::Scenario& scenario, const std::string& check,
                             std::optional<sim::Severity> fail_on) {
  const bool is_named = !scenario::has_default_checks(scenario) &&
                        contains(scenario.checks, check, &scenario::CheckSpec::name);
  if (fail_on || !is_named) return fail_on.value_or(sim::Severity::permanent);
  const bool is_expected = std::ranges::any_of(scenario.expects, [&](const auto& each) {
    return each.check.value == check && each.expectation == scenario::Expectation::violated;
  });
  return is_expected ? sim::Severity::documented : sim::Severity::transient;
}

std::vector<scenario::CheckSpec> list_sampled_goals(const cluster::History& history,
                                                    const RunRequest& request) {
  return filter_to_vector(history.checks, [&](const scenario::CheckSpec& check) {
    if (check.modality == sim::Modality::sometimes)
      return !request.ordinary && !history.samples.reached.contains(check.name());
    // A finished procedure stays finished, so for this premise the final state suffices.
    return check.modality == sim::Modality::leads_to &&
           check.property.value != properties::kProcedureDone;
  });
}

// A snapshot is costly. Unless a transient violation is a failure, one seed of each group samples.
std::vector<scenario::CheckSpec> list_sampled_invariants(const cluster::History& history,
                                                         const RunRequest& request) {
  if (request.ordinary) return {};  // Such a run counts only lasting damage.
  const bool is_sampled_seed = request.seed % kSeedsPerGroup == 1;
  auto invariants = filter_to_vector(history.checks, [&](const scenario::CheckSpec& check) {
    if (check.modality != sim::Modality::always) return false;
    return is_sampled_seed || select_fail_on(history.scenario, check.name(), request.fail_on) ==
                                  sim::Severity::transient;
  });
  if (request.fail_on == sim::Severity::transient)
    invariants.push_back({.property = {properties::kStateOk}, .then = {}});
  return invariants;
}

EndVerdict judge_run(const Evidence& end, const RunRequest& request, const DamageNamer& name) {
  const cluster::FinalJudgement result = judge_end_state(end);
  EndVerdict verdict{.violations = select_worst(end, request, map_to_vector(result.damage, name)),
                     .is_complete = result.unchecked.empty(),
                     .end = result};
  for (const Violation& defect : result.defects) verdict.violations.push_back({defect});
  for (const cluster::Unchecked& each : result.unchecked) {
    verdict.unchecked.insert(each.check + ": " + each.reason);
    verdict.open_checks.insert(each.check);
  }
  // These notes do not affect the verdict.
  for (const std::string& node : end.foreign_nodes)
    verdict.unchecked.insert(node + ", which belongs to another cluster");
  if (end.task.slots.empty()) verdict.unchecked.insert("the owners of slots: none was assigned");
  return verdict;
}

// A sampled violation is at least transient, whether or not the cluster would recover.
EndVerdict judge_samples(const cluster::History& history, const RunRequest& request) {
  return {.violations = select_worst({history}, request, /*at_end=*/{}),
          .unchecked = {"the final state: the cluster did not become quiescent"}};
}

}  // namespace slotlab::run
