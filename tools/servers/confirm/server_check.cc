#include "tools/servers/confirm/server_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/server_options.h"
#include "sim/base/quantities.h"
#include "sim/shrink.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/saved/trace_file.h"
#include "tools/servers/confirm/counterexample.h"
#include "tools/servers/replay/probes.h"
#include "tools/servers/run/reason_recorder.h"

namespace slotlab {
namespace {

using run::CampaignOptions, run::reduce_for_random_runs;

struct ServerCheckOptions {
  CampaignOptions campaign;  // without a scenario
  // The user has selected runs, so they are made even if a replay has already shown a failure.
  bool wants_runs = false;
  replay::ReplayOptions replay = {};
  SearchOptions search = {};
};

// A difference in the initial state, or a failed process, says nothing about the run.
ReplayVerdict judge_events(const replay::ReplayResult& result) {
  if (result.status == replay::ReplayStatus::confirmed) return ReplayVerdict::confirmed;
  const bool has_left = result.status == replay::ReplayStatus::diverged && result.event > 0 &&
                        result.difference.field.kind != replay::FieldKind::crash;
  return has_left ? ReplayVerdict::diverged : ReplayVerdict::inconclusive;
}

// Whether the binary has the damage of a counterexample, after it has run by itself.
Confirmation confirm_damage(const Counterexample& counterexample, ReplayedCounterexample replayed) {
  const std::optional<run::RunOutcome>& end = replayed.end;
  Confirmation result{.verdict = judge_events(replayed.replay), .replay = replayed.replay};
  if (!counterexample.lasting_property) return result;
  // The severity remains that of the model: the judge of the free run has not seen what led to it.
  const auto lasts = [](const run::RunViolation& each) {
    return each.severity > sim::Severity::transient && !each.is_server_failure();
  };
  // So it may take a lost key for one that a crashed node still has, which violates no property.
  const bool has_lost_key = end && end->end && !counterexample.violation->key.empty() &&
                            (end->end->outcome.count(&properties::SlotKeys::lost) > 0 ||
                             end->end->outcome.count(&properties::SlotKeys::lost_writes) > 0);
  if (has_lost_key || (end && std::ranges::any_of(end->violations, lasts))) {
    result.verdict = ReplayVerdict::confirmed;
  } else if (result.verdict == ReplayVerdict::confirmed) {
    result.verdict =
        end && end->is_complete ? ReplayVerdict::recovered : ReplayVerdict::inconclusive;
  } else {
    return result;
  }
  if (!end) return result;
  result.free_time = end->duration;
  result.replay.reason = end->unchecked.empty() ? "a server has failed" : *end->unchecked.begin();
  return result;
}

// `index` is the property that `run` violates or, if that is a goal, reaches.
Confirmation confirm_run(const CheckTarget& target, std::optional<std::size_t> index,
                         const sim::Run& run, const replay::ReplayOptions& options,
                         std::optional<sim::Severity> fail_on) {
  if (options.stop_at > run.actions.size()) {
    throw InputError(fmt::format("cannot stop at event {}: the run has {}", *options.stop_at,
                                 format_count(run.actions.size(), "event")));
  }
  const Counterexample counterexample = prepare_counterexample(target, index, run);
  Confirmation result =
      confirm_damage(counterexample, replay_counterexample(target, counterexample, options));
  if (index) result.property = name_property(target, *index);
  result.outcome = counterexample.violation;
  result.is_failure =
      result.outcome && result.verdict == ReplayVerdict::confirmed &&
      result.outcome->severity >= run::select_fail_on(*target.scenario, result.property, fail_on);
  return result;
}

// Replays the run that a report would show, and the counterexamples of other named properties.
std::vector<Confirmation> confirm_runs(const CheckResult& model, replay::ReplayOptions options,
                                       const SearchOptions& search) {
  const bool asks_for_run = model.question.goal || model.question.property;
  std::vector<const Example*> examples = model.list_searched_failures();
  if (asks_for_run && model.asked_witness())
    examples.insert(examples.begin(), model.asked_witness());
  if (options.stop_at && examples.empty())
    throw InputError(
        fmt::format("cannot stop at event {}: there is no counterexample", *options.stop_at));
  return map_to_vector(examples, [&](const Example* example) {
    const SearchedRun& run = *example->searched;
    Confirmation result;
    const auto stop = sim::run_within(search.budget, [&] {
      result = confirm_run(*run.target, run.property, *run.result.run, options, search.fail_on);
    });
    if (stop) result.replay.reason = format_stop_cause(*stop);
    result.property = run.result.name;
    result.example = example;
    options.stop_at.reset();
    return result;
  });
}

std::string describe_obstacle_to_model(const scenario::Scenario& scenario) {
  if (scenario.script) return "it has a script";
  const auto is_unknown = [](const auto& binary) {
    return !binary.value.empty() && binary.value != "default";
  };
  const auto lacks_dialect = [&](const auto& node) {
    return node.dialect.value.empty() && is_unknown(node.binary);
  };
  const bool has_unknown =
      std::ranges::any_of(scenario.nodes, lacks_dialect) ||
      std::ranges::any_of(scenario.faults, is_unknown, &scenario::FaultSpec::restart_binary);
  return has_unknown ? "it names a binary without a 'dialect'" : "";
}

ServerEvidence confirm_search(const CheckTarget& target, const CheckResult& model,
                              const ServerCheckOptions& options, const AnalysisContext& context) {
  context.on_progress("replaying on " + options.campaign.binaries.at("").description());
  ServerEvidence result{confirm_runs(model, options.replay, options.search)};

  CampaignOptions campaign = options.campaign;
  // Unlike the search, these runs have all nodes.
  campaign.scenario = reduce_for_random_runs(target.whole());
  if (options.replay.stop_at) campaign.breakpoint.reset();
  // Only the random runs can judge what the model lacks.
  campaign.checks_goals = !model.coverage.describe_unmodelled().empty();
  const bool is_answered = has_default_checks(target) && has_failure(model.endings);
  for (const sim::PropertyResult& property : list_verdicts(model.endings, model.coverage)) {
    if (campaign.checks_goals) break;
    result.is_model_undecided |= property.verdict == sim::Verdict::inconclusive && !is_answered;
    result.has_unexpected_goal |=
        is_goal(property) && contains(model.decision.unexpected, property.name);
  }
  const Confirmation* const failure = result.find_failure();
  const bool is_worst = failure && failure->outcome->severity == sim::Severity::permanent;
  if (!target.has_replaced_properties && target.obstacle.empty() &&
      (options.wants_runs || !is_worst))
    result.runs = fuzz_servers(campaign, context);
  return result;
}

ServerEvidence run_randomly(const scenario::Scenario& scenario, const ServerCheckOptions& options,
                            const AnalysisContext& context) {
  if (options.campaign.breakpoint && options.campaign.runs != 1)
    throw InputError("--stop-at: select a random run with --runs 1");
  CampaignOptions campaign = options.campaign;
  campaign.scenario = scenario.script ? scenario : reduce_for_random_runs(scenario);
  return {.runs = fuzz_servers(campaign, context)};
}

// A trace of the model is replayed event by event. One of binaries is repeated from its seed.
ServerEvidence confirm_trace(const std::string& path, ServerCheckOptions options,
                             const AnalysisContext& context) {
  CampaignOptions& campaign = options.campaign;
  if (options.wants_runs) throw InputError("a trace is a single run; omit --runs and --seed");
  const sim::Trace trace = read_trace_file(path);
  if (trace.driver == sim::kServerDriver) {
    campaign.runs = 1;
    campaign.seed = trace.seed.value_or(campaign.seed);
    if (!campaign.fail_on)
      campaign.fail_on = sim::parse_severity(trace.find_setting("severity").value_or(""));
    return run_randomly(scenario::load_text(trace.scenario_text, path, trace.defaults), options,
                        context);
  }
  const CheckTarget target = load_trace_target(trace, SearchKind::full);
  const sim::BudgetScope scope(options.search.budget);
  const sim::Run run = resolve_trace_actions(*target.space, trace, path);
  std::optional<std::size_t> index;  // the property that the trace declares, or else any
  if (!trace.property.empty()) index = find_trace_property(*target.space, trace);
  if (index && index != kNoProperty && !sim::extract_counterexample(*target.space, run, *index)) {
    throw InputError(fmt::format(
        "{}: the trace does not violate its declared property '{}'; expected a counterexample",
        path, trace.property));
  }
  for (std::size_t i = 0; !index && i < target.properties.size(); ++i) {
    if (sim::extract_counterexample(*target.space, run, i)) index = i;
  }
  return {{confirm_run(target, index, run, options.replay, options.campaign.fail_on)}};
}

// Returns the replay that is the answer, or null. That is a failure, unless a random run is worse.
// Without a failure or a doubt, it is a confirmed run that the user expects or has asked for.
const Confirmation* select_shown_replay(const ServerEvidence& result, const CheckResult* model,
                                        bool prefers_run) {
  const Confirmation* const failure = result.find_failure();
  if (result.runs && has_failure(result.runs->endings)) {
    const sim::Severity severity = list_worst_first(result.runs->endings).front()->severity;
    const bool is_worse =
        failure && std::pair(failure->outcome->severity, !prefers_run) > std::pair(severity, false);
    return is_worse ? failure : nullptr;
  }
  if (failure || result.replays.empty() || result.has_doubt() || result.has_unexpected_goal)
    return failure;
  const Confirmation& first = result.replays.front();
  const bool is_wanted = !model || model->decision.status == AnalysisStatus::passed;
  return is_wanted && first.verdict == ReplayVerdict::confirmed ? &first : nullptr;
}

// A run of the model that was not replayed stands only beside a failure that is confirmed.
std::vector<Example> list_unrefuted_examples(const ServerEvidence& found,
                                             const CheckResult& model) {
  std::vector<Example> examples;
  for (const Ending& ending : model.endings) {
    for (const Example& each : ending.examples) {
      const Confirmation* const replay = find_by(found.replays, &Confirmation::example, &each);
      Example example = each;
      const bool is_confirmed = replay && replay->verdict == ReplayVerdict::confirmed &&
                                (replay->is_failure || found.shown_replay);
      const bool stands = !replay && !found.shows_runs &&
                          (found.find_failure() || (!ending.is_failure && !found.has_doubt()));
      if (is_confirmed) example.finding.server = describe_binaries(found.binaries);
      if (is_confirmed || stands) examples.push_back(std::move(example));
    }
  }
  return examples;
}

// `model` may be null.
std::vector<Example> list_server_examples(const ServerEvidence& found, const CheckResult* model) {
  std::vector<Example> examples;
  if (model) examples = list_unrefuted_examples(found, *model);
  if (const Confirmation* const failure = found.find_failure(); failure && !model)
    examples = {
        {{.violation = *failure->outcome, .headline = format_with_excuse(*failure->outcome)}}};
  if (!found.runs) return examples;
  std::vector<const Ending*> endings = list_worst_first(found.runs->endings);
  const Ending* const documented =
      find_last_if(found.runs->endings, &Ending::has_documented_damage);
  if (documented && found.shows_runs && examples.empty() && endings.empty()) endings = {documented};
  for (const Ending* ending : endings) {
    Finding& finding = examples.emplace_back(ending->examples.front()).finding;
    finding.server = describe_binaries(found.binaries);
    finding.names_outcome = model && model->names_outcome();
  }
  return examples;
}

class ServerObserver final : public timed::ReasonObserver {
 public:
  // REQUIRES: the cluster of `context` is one of binaries.
  explicit ServerObserver(run::RunContext& context)
      : recorder_(static_cast<cluster::ProcessCluster&>(context.cluster), context.scenario,
                  context.monitor.history().keys()) {}

  void update() override { recorder_.update(); }
  void record_request(const std::string& node, const protocol::Args& args) override {
    recorder_.record_request(node, args);
  }
  void record_reply(const cluster::Exchange& exchange) override {
    const auto& [node, args, reply] = exchange;
    recorder_.record_reply(node, args, reply && reply->is_error());
  }
  void record_write(const std::string& node, const std::string& key,
                    const std::string& element) override {
    recorder_.record_write(node, key, element);
  }
  void record_fault(const sim::Fault& fault) override { recorder_.record_fault(fault); }
  cause::ReasonLog make_history(const properties::Violation& violation) override {
    return recorder_.make_history(violation);
  }

 private:
  run::ReasonRecorder recorder_;
};

class SimulatedServers final : public Servers {
 public:
  explicit SimulatedServers(CampaignOptions binaries) : given_(std::move(binaries)) {}

  std::string measure_dialect(const sim::Budget& budget) override {
    const cluster::ServerBinary& binary = given_.binaries.at("");
    if (!dialect_) sim::run_within(budget, [&] { dialect_ = replay::measure_dialect(binary); });
    return dialect_ ? dialect_->name : binary.dialect;
  }

  bool skips_search(const std::string& path) const override {
    if (is_textbook(path))
      throw InputError("--server: a textbook model cannot run on a server; omit the option");
    return is_trace_file(path) || !describe_obstacle_to_model(scenario::load_file(path)).empty();
  }

  ServerResult confirm(const Question& question, const CheckResult* search,
                       const AnalysisContext& context) const override {
    const ServerCheckOptions options = make_options(question);
    ServerEvidence found;
    if (search) {
      found = confirm_search(*question.target, *search, options, context);
      found.dialect = dialect_;
    } else if (is_trace_file(question.file)) {
      found = confirm_trace(question.file, options, context);
    } else {
      const scenario::Scenario scenario = scenario::load_file(question.file);
      found = run_randomly(scenario, options, context);
      found.obstacle = describe_obstacle_to_model(scenario);
    }
    found.binaries = given_.binaries;
    if (const auto* shown = select_shown_replay(found, search, question.seed.has_value())) {
      found.shown_replay = static_cast<std::size_t>(shown - found.replays.data());
    } else if (found.runs) {
      found.shows_runs = !found.has_unexpected_goal || has_failure(found.runs->endings);
    }
    return {list_server_examples(found, search),
            std::make_shared<const ServerEvidence>(found),
            describe_binaries(found.binaries),
            found.shows_runs,
            found.has_doubt(),
            found.shows_runs &&
                contains(found.replays, ReplayVerdict::diverged, &Confirmation::verdict)};
  }

  timed::Backend make_backend() const override { return make_server_backend(given_.binaries); }

 private:
  ServerCheckOptions make_options(const Question& question) const {
    ServerCheckOptions options{.campaign = given_,
                               .wants_runs = question.runs || question.seed,
                               .replay = {.named_binaries = given_.binaries},
                               .search = question.search};
    options.campaign.seed = question.seed.value_or(given_.seed);
    options.campaign.runs = question.runs.value_or(kDefaultRandomRuns);
    options.campaign.fail_on = question.search.fail_on;
    options.campaign.threads = question.search.threads;
    options.campaign.budget = question.search.budget;
    if (!given_.breakpoint || question.runs == 1u) return options;
    options.replay.stop_at = given_.breakpoint->event;
    options.replay.on_stop = [this](const auto& label, const auto& targets) {
      given_.breakpoint->on_stop(label.text(), targets);
    };
    return options;
  }

  const CampaignOptions given_;
  std::optional<replay::MeasuredDialect> dialect_;
};

}  // namespace

timed::Backend make_server_backend(const cluster::ServerBinaries& binaries) {
  const auto start = [binaries](scenario::Scenario scenario, std::uint64_t seed) {
    scenario.faults.clear();
    const auto servers = std::make_shared<cluster::ProcessCluster>(
        scenario::state_sync_delay(scenario),
        cluster::ProcessClusterOptions{.binaries = binaries, .simulation = {.seed = seed}});
    return [servers, timing = scenario.timing, seed,
            saved = servers->save()](sim::Draws*) -> cluster::Cluster& {
      servers->restore(*saved);
      servers->begin_timed_run(timing, seed);
      return *servers;
    };
  };
  return {start, binaries.at("").description(),
          [](run::RunContext& context) { return std::make_unique<ServerObserver>(context); }};
}

std::string describe_binaries(const cluster::ServerBinaries& binaries) {
  std::vector<std::string> names;
  for (const auto& [name, binary] : binaries) append_if_absent(names, binary.description());
  return join_with_and(names);
}

const Confirmation* ServerEvidence::find_failure() const {
  const Confirmation* worst = nullptr;
  for (const Confirmation& each : replays) {
    if (each.is_failure && (!worst || each.outcome->severity > worst->outcome->severity))
      worst = &each;
  }
  return worst;
}

// If the binary leaves a counterexample, it may have a fix, and the random runs decide.
bool ServerEvidence::leaves_doubt(const Confirmation& replay) const {
  return replay.verdict != ReplayVerdict::confirmed &&
         (replay.verdict != ReplayVerdict::diverged || !runs);
}

bool ServerEvidence::has_doubt() const {
  const auto is_doubtful = [&](const Confirmation& each) { return leaves_doubt(each); };
  return is_model_undecided || std::ranges::any_of(replays, is_doubtful) ||
         (runs && runs->status != AnalysisStatus::passed);
}

std::unique_ptr<Servers> make_servers(run::CampaignOptions binaries) {
  return std::make_unique<SimulatedServers>(std::move(binaries));
}

}  // namespace slotlab
