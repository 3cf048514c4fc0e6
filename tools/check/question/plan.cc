// Each rule of the Planner returns the next job that it wants, if any, and the first rule wins.
//   failure             a violation whose damage is permanent; any other violation is "mild"
//   default properties  those of a scenario without a `check` key
#include "tools/check/question/plan.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/involvement.h"
#include "tools/check/counterexample/run_clock.h"
#include "tools/check/question/search_coverage.h"
#include "tools/check/target/client_probes.h"

namespace slotlab {
namespace {

// The budgets of the searches are multiples of one unit: a share of the check's work, or this much
// for each state of --max-states.
constexpr std::uint64_t kWorkPerState = 10;
constexpr std::uint32_t kMaxDefaultDelays = 2;  // The last level, unless the user sets one.

// Whether an involved node can fail, or two faults or operators can meet. Otherwise the walks
// seldom find more than the levels.
bool has_deep_races(const CheckTarget& target) {
  const scenario::Scenario& scenario = *target.scenario;
  if (!has_default_checks(target) || scenario.faults.size() > 1) return true;
  const auto is_independent = [](const scenario::OperatorSpec& op) { return !op.wait_for; };
  const auto is_failover = [](const oper::PlanCommand& command) {
    return scenario::find_command_action(command) == "FAILOVER";
  };
  const std::set<std::string> involved = scenario::list_involved_shards(scenario);
  const auto is_involved = [&](const std::string& name) {
    return !scenario.node(name) || involved.contains(find_initial_shard(scenario, name));
  };
  const auto hits_involved = [&](const scenario::FaultSpec& fault) {
    return fault.any || std::ranges::any_of(list_named_targets(scenario, fault), is_involved);
  };
  return std::ranges::count_if(scenario.operators, is_independent) != 1 ||
         find_command_step(scenario, is_failover) || scenario.servers.max_false_suspicions > 0 ||
         std::ranges::any_of(scenario.faults, hits_involved);
}

// Whether the scenario has automatic failover on five or more nodes. A promotion then takes more
// events than the exhaustive search can reach, and each further level grows much faster.
bool has_deep_failover(const CheckTarget& target) {
  return scenario::has_failure_detection(*target.scenario) && target.scenario->nodes.size() >= 5;
}

// Whether a step can be repeated or put off without limit, although every node is up.
bool can_wait_forever(const scenario::Scenario& scenario) {
  return std::ranges::any_of(scenario.operators, [](const scenario::OperatorSpec& op) {
    return op.wait_for || std::ranges::any_of(op.steps, [](const oper::PlanStep& step) {
             return step.wait_for || step.error_policy.max_retries == 0;  // 0 means unlimited
           });
  });
}

// Chooses the searches. It has only their results, so that the timed runs cannot affect them.
class Planner {
 public:
  Planner(const Question& question, JobResults results)
      : question_(question),
        target_(question.target.value()),
        results_(results),
        bound_(find_requested_delays(question)),
        unit_(question.search.max_states
                  ? kWorkPerState * std::min<std::uint64_t>(*question.search.max_states, UINT32_MAX)
                  : question.work_share()),
        failures_(list_failures(question, results)) {}

  std::optional<SearchJob> choose() const {
    if (target_.is_textbook())
      return if_new(
          {.engine = Engine::exhaustive, .max_states = max_states(), .is_required = true});
    if (!target_.obstacle.empty()) return std::nullopt;
    if (question_.search.sample)
      return results_.empty() ? SearchJob{.engine = Engine::walks, .seed = 1} : lengthen_links();
    using Rule = std::optional<SearchJob> (Planner::*)() const;
    for (const Rule rule : {&Planner::lengthen_links, &Planner::search_levels, &Planner::prove,
                            &Planner::sample_further, &Planner::search_whole, &Planner::add_clients,
                            &Planner::complete_level_zero, &Planner::check_termination,
                            &Planner::search_open_cases, &Planner::simplify_runs}) {
      if (find_cancellation(results_)) break;
      const std::optional<SearchJob> job = (this->*rule)();
      if (job && is_affordable(*job)) return add_known_facts(limit_work(*job));
    }
    return std::nullopt;
  }

 private:
  // The rules, in their order.

  // TCP drops no messages, so a counterexample must not depend on a full link.
  std::optional<SearchJob> lengthen_links() const {
    if (results_.empty() || !results_.back().search.needs_longer_links) return std::nullopt;
    SearchJob job = results_.back().job;
    job.link_capacity = static_cast<std::uint16_t>(std::min<int>(
        8 * results_.back().target->scenario->network.link_capacity(), scenario::kMaxLinkCapacity));
    return job;
  }

  // The usual levels go on after a failure, since it need not be the worst or the clearest.
  std::optional<SearchJob> search_levels() const {
    if (has_final_failure())
      return search_or_sample_levels(make_job_after_failure(), usual_delays());
    if (is_decided({})) return std::nullopt;
    if (bound_) return find_next_level({.is_required = true}, *bound_);
    return search_or_sample_levels({.max_work = unit_}, usual_delays());
  }

  std::optional<SearchJob> search_or_sample_levels(const SearchJob& job, std::uint32_t last) const {
    if (auto next = search_levels_that_may_fit(job, last)) return next;
    return sample_incomplete_level(job, last);
  }

  std::optional<SearchJob> search_levels_that_may_fit(const SearchJob& job,
                                                      std::uint32_t last) const {
    constexpr std::uint64_t kMinGrowth = 20;
    if (auto next = find_next_level(job, 0)) return next;
    const bool may_fit = kMinGrowth * find_result(make_level(job, 0))->search.work <= job.max_work;
    return may_fit ? find_next_level(job, last) : std::nullopt;
  }

  // The runs of an incomplete level all begin alike, so a sparse level follows it. Most failures
  // need only one of the faults, and a delay just before some node learns something.
  std::optional<SearchJob> sample_incomplete_level(SearchJob job, std::uint32_t delays) const {
    const JobResult* const result = find_result(make_level(job, delays));
    if (result && result->search.is_complete) return std::nullopt;
    job.max_faults = 1;
    job.is_sparse = true;
    return find_next_level(job, delays, /*first=*/delays);
  }

  std::optional<SearchJob> prove() const { return prove_variant({}); }

  // An exhaustive search is worth trying if the levels were small.
  std::optional<SearchJob> prove_variant(const Variant& variant) const {
    constexpr std::uint64_t kTrialStates = 200'000;
    const SearchEvidence evidence = gather(variant);
    if (bound_ || evidence.exhaustive || (expects_damage() && !failures_.empty()) ||
        (is_decided(variant) && target_.search != SearchKind::full))
      return std::nullopt;
    SearchJob job{.engine = Engine::exhaustive, .variant = variant, .max_states = max_states()};
    if (target_.search == SearchKind::full || question_.search.max_states) return if_new(job);
    job.max_work = 3 * unit_;
    job.max_states = unit_ / kWorkPerState;
    const JobResult* const trial = evidence.find_latest(Engine::exhaustive);
    if (trial) return trial->search.is_nearly_complete ? if_new(job) : std::nullopt;
    if (!evidence.has_level(kUsualDelays)) return std::nullopt;
    const std::uint64_t work_per_order =
        evidence.work / evidence.levels.back()->search.orders.list.size();
    job.max_states = kTrialStates;
    if (work_per_order <= (has_deep_failover(target_) ? 5'000u : 100'000u)) return job;
    return std::nullopt;
  }

  // Searches one more level if that is likely to fit, and spends the rest on walks.
  std::optional<SearchJob> sample_further() const {
    const SearchEvidence evidence = gather({});
    if (bound_ || is_decided({}) || evidence.find_latest(Engine::walks)) return std::nullopt;
    const std::uint64_t planned = has_deep_races(target_) ? unit_ : unit_ / 3;
    std::uint64_t left = subtract_work(planned, evidence.work);
    std::uint64_t walk_work = std::max(left, planned / 2);
    if (evidence.exhaustive) {  // Only more severe runs remain to be found.
      const std::uint64_t half = evidence.exhaustive->search.work / 2;
      left = walk_work = std::clamp<std::uint64_t>(half, kMinUsefulWork, 2'000'000);
    }
    const std::uint64_t typical_growth = has_deep_failover(target_) ? 100 : 25;
    if (evidence.has_level(kUsualDelays) &&
        typical_growth * evidence.levels[kUsualDelays]->search.work <= left / 2) {
      if (auto job = if_new(make_level({.max_work = left / 2}, kMaxDefaultDelays))) return job;
    }
    // The limit by the work so far lets a small scenario end soon.
    SearchJob job{.engine = Engine::walks,
                  .max_work = std::min(walk_work, 100 * evidence.work),
                  .orders = find_known_orders(evidence),
                  .seed = unit_};  // A greater budget does not repeat the same walks.
    if (has_deep_failover(target_)) {
      // Walks build on earlier ones, so a failover needs much work in one order. If work is short,
      // use fewer orders. The first ones vary the epochs, and are always used.
      constexpr std::uint64_t kWorkPerOrder = 2'000'000;
      job.orders->list.resize(std::clamp(static_cast<std::size_t>(job.max_work / kWorkPerOrder),
                                         job.orders->epoch_orders, job.orders->list.size()));
    }
    return job;
  }

  // If the reduced scenario was small enough for an exhaustive search, the whole one may be too.
  std::optional<SearchJob> search_whole() const {
    constexpr std::size_t kMaxNodes = 8;
    const Variant whole{.is_whole = true};
    const SearchEvidence reduced = gather({});
    const bool has_all_runs =
        reduced.list_kept_runs().size() == reduced.properties.size() + target_.judges_ends;
    if (target_.is_whole() || !reduced.find_latest(Engine::exhaustive) ||
        target_.has_replaced_properties || target_.whole().nodes.size() > kMaxNodes ||
        is_decided(whole) || has_all_runs)
      return std::nullopt;
    if (gather(whole).results.empty() && !make_variant_target(target_, whole).is_whole())
      return std::nullopt;
    if (auto job = find_next_level({.variant = whole, .max_work = unit_ / 7}, kUsualDelays))
      return job;
    return prove_variant(whole);
  }

  // Each job adds a client with one command, the cheapest first. That can turn an outage into a
  // loss.
  std::optional<SearchJob> add_clients() const {
    constexpr std::uint64_t kSampleWork = 100'000, kMinFaultWork = 400'000;
    if (!has_default_checks(target_) || !question_.search.adds_clients ||
        failures_.contains(OutcomeKind::data_loss) || (question_.property && !failures_.empty()))
      return std::nullopt;
    const SearchJob model = failures_.empty() ? SearchJob() : make_job_after_failure();
    const scenario::Scenario& scenario = *target_.scenario;
    const bool has_clients = !scenario.clients.sessions.empty();
    // In a large cluster, not even the first jobs end, and each takes long to begin.
    constexpr std::ptrdiff_t kFewCommands = 3;
    const auto is_cut_short = [](const JobResult& each) {
      return !each.job.variant.added_command.empty() && each.job.delays == 0 &&
             each.job.max_faults == 0 && each.search.counts.stopped_by == sim::StopCause::states;
    };
    const bool is_large = !has_clients && scenario.nodes.size() >= 10 &&
                          std::ranges::count_if(results_, is_cut_short) >= kFewCommands;
    const std::vector<client::Args> commands = select_affordable(list_probe_commands(scenario));
    SearchJob job = model;
    job.max_faults = 0;
    for (std::uint32_t delays = 0; delays <= usual_delays() && !is_large; ++delays) {
      for (const client::Args& command : commands) {
        // A DEL with delays is meant to find a MIGRATE that times out, and leaves a copy of the
        // key. Without timeouts it is skipped, since it would report a known effect of a late
        // replica in the proposed `handover` protocol.
        if (delays > 0 && command.front() == "DEL" && scenario.servers.max_migrate_timeouts == 0)
          continue;
        job.variant.added_command = command;
        job.max_work = delays > 0 || has_clients ? kSampleWork : unit_ / 4 / commands.size();
        if (auto next = find_next_level(job, delays)) return next;
      }
    }
    // The scenario's own clients have been searched with the faults. Otherwise the writes to moving
    // slots are, which adds up to a fifth to the work.
    if (has_clients || !has_faults()) return std::nullopt;
    std::vector<client::Args> writes = select_affordable(list_writes_to_moving_slots(scenario));
    if (is_large) writes.resize(std::min<std::size_t>(writes.size(), kFewCommands));
    const std::uint64_t work = gather(model.variant).work / 10;
    job.max_faults = UINT32_MAX;
    for (const client::Args& command : writes) {
      job.variant.added_command = command;
      job.max_work = std::max(work, kMinFaultWork) / writes.size();
      if (auto next = search_levels_that_may_fit(job, usual_delays())) return next;
      job.max_work *= 2;  // If no level with delays was tried, the sample has its budget too.
      if (auto next = sample_incomplete_level(job, usual_delays())) return next;
    }
    return std::nullopt;
  }

  // Each job with a client begins by running the whole procedure. If that is too costly for all
  // commands, then of the slots with equal steps only the first and the last keep theirs.
  std::vector<client::Args> select_affordable(std::vector<client::Args> commands) const {
    constexpr std::uint64_t kWorkPerCommand = 100'000, kWorkPerStep = 6'000;
    std::uint64_t each = kWorkPerCommand;
    for (const auto& op : target_.scenario->operators) each += kWorkPerStep * op.steps.size();
    if (each * commands.size() <= std::max(unit_, kWorkShare)) return commands;
    const auto repeated =
        scenario::find_repeated_slots(*target_.scenario, /*ignores_position=*/true);
    for (const protocol::SlotRanges& alike : repeated.classes) {
      std::erase_if(commands, [&](const client::Args& command) {
        const protocol::Slot slot = protocol::key_slot(command.at(1));
        return contains_slot(alike, slot) && slot != alike.front().first &&
               slot != alike.back().last;
      });
    }
    return commands;
  }

  // There is no all-clear without level 0. If it did not fit, it gets a far greater budget, but
  // only now that the samples have found no failure.
  std::optional<SearchJob> complete_level_zero() const {
    const SearchEvidence evidence = gather({});
    if (is_decided({}) || evidence.has_level(0) || evidence.exhaustive) return std::nullopt;
    return find_next_level({.is_required = true}, 0);
  }

  // A procedure that never ends cannot be judged. One that stops is worth a sentence.
  std::optional<SearchJob> check_termination() const {
    constexpr std::uint64_t kWorkWithoutWaits = 200'000;
    const SearchEvidence evidence = gather({});
    if (!failures_.empty() || evidence.goals.empty() || target_.scenario->operators.empty() ||
        !evidence.has_level(0))
      return std::nullopt;
    const bool can_wait = can_wait_forever(*target_.scenario);
    return find_next_level({.variant = {.check = Variant::Check::termination},
                            .max_work = can_wait ? unit_ / 3 : kWorkWithoutWaits,
                            .is_required = can_wait},
                           static_cast<std::uint32_t>(evidence.levels.size() - 1));
  }

  // These come last, so that a failure needs nothing that the user has not asked about, unless
  // there is no other.
  std::optional<SearchJob> search_open_cases() const {
    const bool may_refuse = !question_.goal && add_refusal(*target_.scenario).has_value();
    const bool may_grow = !question_.goal && question_.has_open_size;
    const auto search = [&](const Variant& variant) -> std::optional<SearchJob> {
      if (is_decided(variant)) return std::nullopt;
      const SearchJob job{.variant = variant, .max_work = unit_, .is_required = true};
      return bound_ ? find_next_level(job, usual_delays())
                    : search_or_sample_levels(job, usual_delays());
    };
    std::optional<SearchJob> job = may_refuse ? search({.has_refusal = true}) : std::nullopt;
    if (!job && may_grow) job = search({.has_more_masters = true});
    if (!job || !gather(job->variant).results.empty()) return job;
    const Decision known = summarize_search(question_, results_).decision;
    return known.status == AnalysisStatus::passed && known.answer != Answer::fail ? job
                                                                                  : std::nullopt;
  }

  std::optional<SearchJob> simplify_runs() const {
    if (!failures_.empty() && !question_.property) {
      // A complete level has kept the end with the fewest faults.
      const KeptRun& worst = failures_.rbegin()->second;
      return worst.has_exact_delays && worst.result->search.is_complete ? std::nullopt
                                                                        : simplify(worst);
    }
    const std::vector<KeptRun> runs = gather({}).list_kept_runs();
    std::optional<sim::Severity> worst;
    for (const KeptRun& each : runs) worst = std::max(worst, each.severity());
    if (!worst || (has_default_checks(target_) && failures_.empty())) return std::nullopt;
    for (const KeptRun& each : runs) {
      if (auto job = each.severity() == worst ? simplify(each) : std::nullopt) return job;
    }
    return std::nullopt;
  }

  // The first counterexample may have two crashes where one suffices, and a walk does not show how
  // many delays are needed. So the low levels are searched again, with a limit on faults. The
  // verdict is already known, so this is worth only a small budget.
  std::optional<SearchJob> simplify(const KeptRun& known) const {
    std::uint64_t left = std::max(unit_ / 6, kMinUsefulWork);
    for (const JobResult& each : results_) {
      if (each.job.simplified_property) left = subtract_work(left, each.search.work);
    }
    if (left == 0) return std::nullopt;
    SearchJob job{.variant = known.result->job.variant,
                  .simplified_property = known.property,
                  .max_work = left,
                  .stop_at = known.severity()};
    const std::uint32_t faults = count_faults(known.run());
    for (job.max_faults = 0; known.found->prefers_fewer_faults && job.max_faults < faults;
         ++job.max_faults) {
      if (auto next = find_next_level(job, usual_delays(), known.min_delays)) return next;
    }
    const SearchEvidence evidence = gather(job.variant);
    if (known.has_exact_delays || evidence.levels.empty()) return std::nullopt;
    // In one order, a level is likely to cost at least twice as much as the one before it.
    const SearchRecord& last = evidence.levels.back()->search;
    if (2 * last.work / last.orders.list.size() > left) return std::nullopt;
    job.max_faults = faults;
    job.orders = InitialOrders{{known.found->order}};
    return find_next_level(job, kMaxDefaultDelays, known.min_delays);
  }

  // What the rules have in common.

  SearchEvidence gather(const Variant& variant) const { return gather_evidence(results_, variant); }
  std::uint64_t max_states() const { return choose_max_states(target_, question_.search); }
  std::uint32_t usual_delays() const {
    return std::min(bound_.value_or(question_.is_oversized() ? 0 : kUsualDelays), kUsualDelays);
  }
  bool has_faults() const {
    return !target_.scenario->faults.empty() ||
           std::ranges::any_of(target_.scenario->operators, &scenario::OperatorSpec::may_abort);
  }

  // Whether the user has said how far the job goes, so that it is outside the budget.
  bool is_requested(const SearchJob& job) const { return bound_ || job.max_work == UINT64_MAX; }

  bool is_affordable(const SearchJob& job) const {
    return !question_.is_oversized() || is_requested(job) ||
           (job.engine == Engine::level && job.delays == 0 && !job.variant.is_whole);
  }

  // The searches share what the timed runs leave. That is taken from the prediction, which depends
  // on neither the seed nor the number of runs. The jobs without which there is no verdict share a
  // second budget, and so little is spent on samples until level 0 has ended.
  SearchJob limit_work(SearchJob job) const {
    if (is_requested(job)) return job;
    if (job.is_required) {
      std::uint64_t left = kWorkShares * unit_;
      for (const JobResult& each : results_)
        left = subtract_work(left, each.job.is_required ? each.search.work : 0);
      job.max_work = std::min(job.max_work, std::max(left, unit_ / 3));
      return job;
    }
    std::uint64_t left =
        kWorkShares * unit_ - std::clamp(4 * question_.work_per_run, unit_, 4 * unit_);
    for (const JobResult& each : results_) left = subtract_work(left, each.search.work);
    if (!results_.empty() && !is_decided({}) && !gather({}).has_level(0))
      left = subtract_work(left, 5 * unit_ / 2);
    job.max_work = std::min(job.max_work, std::max(left, kMinUsefulWork));
    return job;
  }

  std::uint64_t max_work_after_failure() const { return bound_ ? 4 * unit_ : unit_ / 3; }

  // Returns a job on the cluster that has failed. REQUIRES: there is a failure.
  SearchJob make_job_after_failure() const {
    SearchJob job{.variant = failures_.begin()->second.result->job.variant,
                  .max_work = max_work_after_failure()};
    job.variant.added_command.clear();
    return job;
  }

  bool expects_damage() const { return find_expected_outcome(question_) >= OutcomeKind::outage; }
  // Whether a failure has answered the question. If damage is expected, only the worst does.
  bool has_final_failure() const {
    return expects_damage() ? failures_.contains(OutcomeKind::data_loss) : !failures_.empty();
  }

  // Whether no further run of the variant can change the verdict.
  bool is_decided(const Variant& variant) const {
    return has_final_failure() || gather(variant).is_final();
  }

  // Returns the latest result of the job, whatever its budget of work and its links were, or null.
  const JobResult* find_result(const SearchJob& job) const {
    const auto identify = [&](const SearchJob& each) {  // After a failure, no job is required.
      return std::tuple(std::tie(each.engine, each.variant, each.delays, each.max_faults,
                                 each.is_sparse, each.simplified_property, each.max_states),
                        each.is_required && failures_.empty());
    };
    return find_last_if(results_, [&](auto& each) { return identify(each.job) == identify(job); });
  }
  std::optional<SearchJob> if_new(const SearchJob& job) const {
    return find_result(job) ? std::nullopt : std::optional(job);
  }

  // Of the levels of a required `job`, only those up to the user's bound stay required, or level 0
  // if there is none. They may exceed the budget, since there is no verdict without them.
  SearchJob make_level(SearchJob job, std::uint32_t delays) const {
    job.delays = delays;
    job.is_required = job.is_required && delays <= bound_.value_or(0);
    if (delays == 0) job.max_work = std::min(job.max_work, unit_ / 3);
    if (job.is_required) job.max_work = bound_ ? UINT64_MAX : kWorkShares * unit_;
    if (job.is_required && !bound_) job.max_work_for_orders = unit_;
    if (bound_ || question_.search.max_states) job.max_states = max_states();
    return job;
  }

  // Returns the lowest level from `first` to `last` that is new, unless one before it is
  // incomplete.
  std::optional<SearchJob> find_next_level(const SearchJob& job, std::uint32_t last,
                                           std::uint32_t first = 0) const {
    for (std::uint32_t delays = first; delays <= last; ++delays) {
      const SearchJob level = make_level(job, delays);
      const JobResult* const result = find_result(level);
      if (!result) return level;
      if (!result->search.is_complete) break;
    }
    return std::nullopt;
  }

  // Returns the most orders that any level has found, so that a job can divide its budget.
  static std::optional<InitialOrders> find_known_orders(const SearchEvidence& evidence) {
    std::optional<InitialOrders> known;
    for (const JobResult* each : evidence.results) {
      if (each->job.engine == Engine::level && !each->job.simplified_property &&
          !each->job.max_work_for_orders)
        known = each->search.orders;
    }
    return known;
  }

  // Saves a search from repeating what earlier ones have settled.
  SearchJob add_known_facts(SearchJob job) const {
    if (!job.is_search()) return job;
    for (const JobResult& each : results_)
      job.link_capacity = std::max(job.link_capacity, each.job.link_capacity);
    if (job.engine == Engine::exhaustive) return job;
    SearchEvidence evidence = gather(job.variant);
    if (!job.orders) job.orders = find_known_orders(evidence);
    // The default properties ask a single question, which the first failure answers. Only the usual
    // levels and the walks then go on for a while, to find the other outcomes.
    if (has_default_checks(target_) && job.variant.check == Variant::Check::asked && !job.stop_at) {
      job.stop_at = sim::Severity::permanent;
      if (job.engine == Engine::walks || job.delays <= kUsualDelays)
        job.min_work = max_work_after_failure();
      if (expects_damage()) job.min_work = job.max_work;
    }
    append_range(evidence.properties, evidence.goals);
    job.ignored_properties.clear();
    for (std::size_t p = 0; p < evidence.properties.size(); ++p) {
      if (job.simplified_property ? p != job.simplified_property
                                  : evidence.properties[p].is_final())
        job.ignored_properties.push_back(p);
    }
    return job;
  }

  const Question& question_;
  const CheckTarget& target_;
  const JobResults results_;
  const std::optional<std::uint32_t> bound_;
  const std::uint64_t unit_;
  const Failures failures_;
};

// The first run of an outcome can hold a message back for as long as a failover takes, although a
// race would do. If the report rests on such a run, a level without long delays looks for another.
std::optional<SearchJob> search_brief_delays(const Question& question, JobResults results) {
  for (const auto& [kind, failure] : list_failures(question, results)) {
    const SearchJob& found = failure.result->job;
    const auto is_repetition = [&](const JobResult& each) {
      return each.job.has_brief_delays && each.job.variant == found.variant;
    };
    if ((found.engine == Engine::level && found.delays == 0) ||
        count_failures(find_estimate(results, found.variant.has_more_masters).get())
            .contains(kind) ||
        find_requested_delays(question) == 0u || std::ranges::any_of(results, is_repetition))
      continue;
    const CheckTarget& target = *failure.found->target;
    Continuation replay(target);
    if (list_times(target, replay, failure.run().actions).back() < kMaxRaceTime) continue;
    const std::uint64_t work = question.work_share() / 8;
    return SearchJob{.engine = Engine::level,
                     .variant = found.variant,
                     .link_capacity = found.link_capacity,
                     .delays = kUsualDelays,
                     .max_faults = count_faults(failure.run()),
                     .has_brief_delays = true,
                     .max_work = work,
                     .min_work = work,
                     .stop_at = sim::Severity::permanent,
                     .orders = failure.result->search.orders};
  }
  return std::nullopt;
}

// The timed runs come first, so that a slow search cannot hide them. If the report is about a
// larger cluster, that gets its own after the searches. A question that needs none gets them only
// to try a proof.
std::optional<SearchJob> choose_job_on_model(const Question& question, JobResults results) {
  SearchJob timed{
      .engine = Engine::timed_runs, .max_work = question.work_share(), .is_required = true};
  const bool is_timed = needs_timed_runs(question);
  if (is_timed && results.empty()) return timed;
  if (find_estimate(results, /*has_more_masters=*/is_timed)) return std::nullopt;
  if (auto job = Planner(question, results.subspan(is_timed ? 1 : 0)).choose()) return job;
  const bool is_proof_untried = !is_timed && allows_timed_runs(question) &&
                                !find_cancellation(results) &&
                                summarize_search(question, results).decision.answer == Answer::pass;
  if (is_proof_untried) return timed;
  timed.variant.has_more_masters = true;
  if (!is_timed || find_cancellation(results) ||
      gather_evidence(results, timed.variant).results.empty() ||
      !summarize_search(question, results).coverage.scope.needs_more_masters())
    return std::nullopt;
  return timed;
}

}  // namespace

std::optional<SearchJob> choose_next_job(const Question& question, JobResults results) {
  if (!results.empty() && results.back().job.engine == Engine::binaries) return std::nullopt;
  const bool has_searched = !results.empty() && results.back().job.has_brief_delays;
  std::optional<SearchJob> job =
      question.target && !has_searched ? choose_job_on_model(question, results) : std::nullopt;
  if (!job && question.target && !question.is_oversized() && !find_cancellation(results))
    job = search_brief_delays(question, results);
  if (!job && question.servers) job = SearchJob{.engine = Engine::binaries, .is_required = true};
  return job;
}

}  // namespace slotlab
