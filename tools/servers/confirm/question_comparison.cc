#include "tools/servers/confirm/question_comparison.h"

#include <fmt/format.h>

#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/server_options.h"
#include "models/scenario/write.h"
#include "sim/base/printable.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/question/check.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/plan.h"
#include "tools/check/question/timed_trace.h"
#include "tools/check/saved/trace_file.h"
#include "tools/check/target/initial_orders.h"
#include "tools/servers/campaign/coverage.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/confirm/counterexample.h"
#include "tools/servers/confirm/server_check.h"

namespace slotlab {
namespace {

using cluster::ServerBinaries;

constexpr std::uint64_t kMinRunsPerOrder = 24, kComparedTimedRuns = 20;

// The replays of counterexamples. If the binaries' models differ, all of them are one run, because
// a failure is not new if the old binary has it too, after other events.
class ReplayExperiment final : public run::ComparedExperiment {
 public:
  struct Entry {
    CheckTarget target;
    Counterexample counterexample;
    Finding finding;  // of the model
    std::set<std::string>
        servers;  // the paths of the binaries that have no verdict if they diverge
  };
  ReplayExperiment(Plan given, std::vector<Entry> entries)
      : ComparedExperiment(std::move(given)), entries_(std::move(entries)) {}

  run::Observation run(const ServerBinaries& binaries, std::uint64_t seed,
                       std::any&) const override {
    run::Observation all;
    for (const Entry& entry : entries_) {
      const run::Observation seen = replay(entry, binaries, seed).first;
      for (const auto& [kind, extent] : seen.damage.entries)
        all.damage.add(kind, extent - std::min(extent, all.damage.get(kind)));
      all.outcome = std::max(all.outcome, seen.outcome);
      all.has_unjudged_part |= !seen.unchecked.empty();
      if (all.unchecked.empty() && entry.servers.contains(binaries.at("").path))
        all.unchecked = seen.unchecked;
    }
    return all;
  }

  run::DamageExample make_example(const ServerBinaries& damaged, const ServerBinaries& other,
                                  std::uint64_t seed, const run::DamageKind& kind) const override {
    const auto extent = [&](const Entry& each) {
      return replay(each, damaged, seed).first.damage.get(kind);
    };
    const std::vector<std::uint64_t> extents = map_to_vector(entries_, extent);
    const Entry& entry = entries_[std::size_t(std::ranges::max_element(extents) - extents.begin())];
    run::DamageExample example{.finding = replay(entry, damaged, seed).second,
                               .other_end = replay(entry, other, seed).second.headline};
    sim::World world(entry.counterexample.system);
    for (const sim::Action action :
         std::span(entry.counterexample.actions).first(entry.counterexample.required_events)) {
      example.steps.push_back(world.describe(action).text());
      world.take(action, sim::TraceLevel::none);
    }
    example.finding.source = Finding::Source::search;
    return example;
  }

 private:
  // For a state, the binary gets the events even where it reacts differently from the model, and
  // the judge rates the end. That a past event has occurred is known only if it follows the model.
  static std::pair<run::Observation, Finding> replay(const Entry& entry,
                                                     const ServerBinaries& binaries,
                                                     std::uint64_t seed) {
    const Counterexample& counterexample = entry.counterexample;
    const auto [result, end] =
        replay_counterexample(entry.target, counterexample,
                              {.seed = seed,
                               .named_binaries = binaries,
                               .observes = counterexample.lasting_property.has_value()});
    std::optional<properties::Violation> violation;
    if (result.difference.field.kind == replay::FieldKind::crash &&
        result.status == replay::ReplayStatus::diverged) {
      violation = cluster::describe_server_failure(
          {.node = result.difference.node, .summary = result.difference.server});
    } else if (end && (end->end || !end->violations.empty())) {
      run::DamageSummary damage;
      for (const run::RunViolation& each : end->violations) {
        if (each.severity > sim::Severity::transient) damage.add(run::measure_damage(each));
      }
      if (end->end) damage.add(run::measure_damage(end->end->outcome));
      Finding finding = run::describe_run(*end, seed);
      // The judge has seen only the end, so the model has the causes, if it has the same damage.
      const bool is_alike = result.status == replay::ReplayStatus::confirmed ||
                            finding.outcome.extent() == entry.finding.outcome.extent();
      finding.story = is_alike ? entry.finding.story : std::vector<StoryLine>();
      return {{.damage = damage,
               .unchecked = end->end ? "" : "the end of a counterexample was not judged",
               .outcome = finding.kind()},
              finding};
    } else if (!end && result.status == replay::ReplayStatus::confirmed) {
      return {{run::measure_damage(*counterexample.violation)}, entry.finding};
    }
    if (violation)
      return {{run::measure_damage(*violation)}, {.headline = format_with_excuse(*violation)}};
    const std::string reason =
        end ? "the end of a counterexample was not judged"
        : result.status == replay::ReplayStatus::diverged
            ? fmt::format("the replay leaves the model's counterexample ({}) at event {}",
                          entry.finding.headline, result.event)
            : "the model's counterexample cannot be replayed: " + result.reason;
    return {{.unchecked = reason}, {.headline = reason}};
  }

  const std::vector<Entry> entries_;
};

class TimedExperiment final : public run::ComparedExperiment {
 public:
  TimedExperiment(Plan given, const Question& question, const run::DamageOptions& options)
      : ComparedExperiment(std::move(given)),
        target_(*question.target),
        fail_on_(question.search.fail_on) {
    for (const ServerBinaries* binaries : {&options.old_binaries, &options.new_binaries})
      pilots_[binaries->at("").path] = make_pilot(timed_, make_server_backend(*binaries));
  }

  run::Observation run(const ServerBinaries& binaries, std::uint64_t seed,
                       std::any&) const override {
    const timed::OrdinaryRun run = execute(binaries, seed);
    run::Observation seen{.unchecked = run.unchecked, .outcome = run.outcome.kind()};
    if (is_failed_run(run, timed_.scenario(), fail_on_))
      seen.damage = run::measure_damage(*run.violation);
    seen.damage.add(run::measure_damage(run.outcome));
    return seen;
  }

  run::DamageExample make_example(const ServerBinaries& damaged, const ServerBinaries& other,
                                  std::uint64_t seed, const run::DamageKind&) const override {
    const timed::RecordedRun run =
        record_ordinary(timed_, make_server_backend(damaged), pilots_.at(damaged.at("").path),
                        execute(damaged, seed));
    const timed::OrdinaryRun control = execute(other, seed);
    run::DamageExample example{
        .finding = make_timed_finding(run),
        .other_end = control.violation ? make_timed_finding(control).headline
                                       : "everything is served, and nothing is lost",
        .saved = {scenario::to_yaml(target_.whole()),
                  make_timed_trace(target_, run, damaged.at("").description(), fail_on_)}};
    example.finding.is_failure = true;
    example.finding.story = run.told.story;
    return example;
  }

 private:
  timed::OrdinaryRun execute(const ServerBinaries& binaries, std::uint64_t seed) const {
    return run_ordinary(timed_, make_server_backend(binaries), pilots_.at(binaries.at("").path),
                        seed);
  }

  const CheckTarget target_;
  const timed::TimedScenario timed_{target_};
  const std::optional<sim::Severity> fail_on_;
  std::map<std::string, timed::Pilot> pilots_;  // by the path of the binary
};

// Returns `scenario` in each order of the config epochs that it leaves open, or in some if there
// are many, and each of these with ascending and with descending node IDs. The search needs fewer,
// but only the model is known to treat them alike.
std::vector<scenario::Scenario> list_ordered_scenarios(const scenario::Scenario& scenario,
                                                       const CheckTarget& target,
                                                       sim::Random random) {
  constexpr std::size_t kMaxEpochOrders = 12, kAttempts = 200;
  std::vector<std::size_t> masters;  // with an open epoch
  std::vector<IdPair> descending;
  for (std::size_t i = 0, last = SIZE_MAX; i < scenario.nodes.size(); ++i) {
    const scenario::NodeSpec& node = scenario.nodes[i];
    if (!node.replica_of && !node.epoch && has_open_epochs(scenario)) masters.push_back(i);
    if (!node.id && last != SIZE_MAX) descending.push_back({i, last});
    if (!node.id) last = i;
  }
  std::vector<std::vector<std::size_t>> orders = {masters};
  for (std::size_t i = 0; i < kAttempts && orders.size() < kMaxEpochOrders && !masters.empty();
       ++i) {
    std::vector<std::size_t> order = orders.back();
    for (std::size_t j = order.size(); j > 1; --j) std::swap(order[j - 1], order[random.below(j)]);
    append_if_absent(orders, order);
  }
  const std::vector<protocol::Epoch> epochs = scenario::list_initial_epochs(scenario.nodes);
  const auto ids =
      NodeIdChooser(make_target(target.whole(), target.dialect)).choose_ids(descending);
  std::vector<scenario::Scenario> all;
  for (const std::vector<std::size_t>& order : orders) {
    scenario::Scenario ordered = scenario;
    for (std::size_t i = 0; i < masters.size(); ++i)
      ordered.nodes[order[i]].epoch = Sourced<protocol::Epoch>{epochs[masters[i]]};
    all.push_back(ordered);
    if (!ids || descending.empty()) continue;
    for (std::size_t i = 0; i < ids->size(); ++i)
      ordered.nodes[i].id = Sourced<std::string>{(*ids)[i]};
    all.push_back(ordered);
  }
  return all;
}

std::vector<run::ExperimentPtr> make_random_experiments(const Question& question,
                                                        const scenario::Scenario& scenario) {
  const std::uint64_t seed = question.seed.value_or(1);
  const std::vector<scenario::Scenario> orders =
      question.target ? list_ordered_scenarios(scenario, *question.target, sim::Random(seed))
                      : std::vector{scenario};
  const std::uint64_t wanted = question.runs.value_or(kDefaultRandomRuns);
  const std::uint64_t runs =
      std::max((wanted + orders.size() - 1) / orders.size(), std::min(wanted, kMinRunsPerOrder));
  std::vector<run::ExperimentPtr> experiments;
  for (std::size_t i = 0; i < orders.size(); ++i) {
    const std::string name = orders.size() == 1 ? "random" : fmt::format("random/order-{}", i + 1);
    experiments.push_back(run::make_scenario_experiment(
        {name, "random", seed + i * run::kSeedsPerGroup, runs, /*start=*/name},
        {.make_scenario = [ordered = orders[i]](std::uint64_t) { return ordered; },
         .fail_on = question.search.fail_on,
         .keeps_script = true}));
  }
  return experiments;
}

struct Counterexamples {
  std::vector<ReplayExperiment::Entry> entries = {};
  std::vector<std::string> doubts = {};
  bool has_two_models = false;
};

// Adds the failures that the search finds in `target`, which has the rules of `servers`.
void add_counterexamples(const Question& question, const CheckTarget& target,
                         const std::set<std::string>& servers, const AnalysisContext& context,
                         Counterexamples& found) {
  const CheckResult check = answer_question({.target = target,
                                             .search = question.search,
                                             .is_unreduced = question.is_unreduced,
                                             .timed_runs = TimedRuns::none,
                                             .wants = {.causes = true, .expected_causes = true}},
                                            context);
  if (check.decision.answer == Answer::inconclusive && check.coverage.describe_unmodelled().empty())
    append_if_absent(found.doubts, "the model gives no answer: " + describe_inconclusive(check));
  for (const Example* const example : check.list_searched_failures()) {
    const SearchedRun& run = *example->searched;
    Counterexample counterexample =
        prepare_counterexample(*run.target, run.property, *run.result.run);
    const sim::Severity fail_on =
        run::select_fail_on(*run.target->scenario, run.result.name, question.search.fail_on);
    if (counterexample.violation && counterexample.violation->severity >= fail_on)
      found.entries.push_back({*run.target, std::move(counterexample), example->finding, servers});
  }
}

Counterexamples list_counterexamples_of_both(const Question& question,
                                             const run::DamageOptions& options,
                                             const AnalysisContext& context) {
  const cluster::ServerBinary &before = options.old_binaries.at(""),
                              &after = options.new_binaries.at("");
  context.on_progress("measuring the rules of " + before.path);
  const std::string dialect =
      before.path == after.path ? question.target->dialect : replay::measure_dialect(before).name;
  Counterexamples found;
  if (protocol::is_same_dialect(dialect, question.target->dialect)) {
    add_counterexamples(question, *question.target, {before.path, after.path}, context, found);
  } else {
    add_counterexamples(question, *question.target, {after.path}, context, found);
    add_counterexamples(question, make_target(question.target->whole(), dialect),
                        {before.path, after.path}, context, found);
    found.has_two_models = true;
  }
  return found;
}

void require_compared_binary(const scenario::Scenario& scenario,
                             const run::DamageOptions& options) {
  const auto is_compared = [&](const Sourced<std::string>& name) {
    return find_binary(options.new_binaries, name.value).path == options.new_binaries.at("").path;
  };
  const scenario::Scenario named = scenario::replace_dialects_with_binaries(scenario);
  if (std::ranges::any_of(named.nodes, is_compared, &scenario::NodeSpec::binary) ||
      std::ranges::any_of(named.nodes, &scenario::NodeSpec::upgrade) ||
      std::ranges::any_of(list_binary_names(named), is_compared))
    return;
  throw InputError(scenario.file, {},
                   "--against: it replaces the --server without a name, but no node runs that");
}

}  // namespace

run::DamageComparison compare_question(const Question& given, run::DamageOptions options,
                                       const AnalysisContext& context) {
  if (!given.target && is_trace_file(given.file))
    throw InputError("a trace is a single run; omit --against");
  const Question question = prepare_question(given);
  const scenario::Scenario whole =
      question.target ? question.target->whole() : scenario::load_file(question.file);
  const scenario::Scenario scenario = whole.script ? whole : run::reduce_for_random_runs(whole);
  cluster::require_bound_binaries(scenario, options.new_binaries);
  require_compared_binary(scenario, options);
  options.threads = question.search.threads;
  options.budget = question.search.budget;
  options.max_findings = 1;
  run::DamageComparer comparer(options, context);
  const std::uint64_t seed = question.seed.value_or(1);
  std::vector<run::ExperimentPtr> experiments = make_random_experiments(question, scenario);
  std::optional<sim::StopCause> stop = sim::run_within(options.budget, [&] {
    if (!needs_timed_runs(question)) return;
    experiments.push_back(std::make_shared<TimedExperiment>(
        run::ComparedExperiment::Plan{"timed", "timed", seed,
                                      question.runs.value_or(kComparedTimedRuns)},
        question, options));
  });
  comparer.add_experiments(std::exchange(experiments, {}));
  Counterexamples found;  // The search comes last, since it can take all the time that there is.
  if (question.target && !stop && !comparer.has_stopped() && !comparer.is_worse()) {
    stop = sim::run_within(options.budget,
                           [&] { found = list_counterexamples_of_both(given, options, context); });
  }
  const std::size_t size = found.has_two_models ? found.entries.size() : 1;
  for (std::size_t i = 0; i < found.entries.size(); i += size) {
    const auto part = std::span(found.entries).subspan(i, size);
    experiments.push_back(std::make_shared<ReplayExperiment>(
        run::ComparedExperiment::Plan{fmt::format("replay/{}", i + 1), "replay", seed},
        std::vector(part.begin(), part.end())));
  }
  comparer.add_experiments(experiments);
  run::DamageComparison result = comparer.finish();
  if (!result.stopped_by) result.stopped_by = stop;
  result.doubts = found.doubts;
  const std::string gap = find_coverage_gap(
      {.binaries = options.new_binaries, .scenario = scenario, .checks_goals = false},
      result.coverage);
  if (!gap.empty()) result.doubts.push_back(gap);
  return result;
}

}  // namespace slotlab
