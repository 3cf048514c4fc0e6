// An experiment goes through up to three stages:
//   1. Both binaries make its planned runs, with the same seeds. Equal builds end equally.
//   2. If one has done more damage, a few more such runs dismiss most of the chance differences.
//   3. The test decides, on new runs. Each of its samples has its own start of the servers, so the
//      samples are independent. The binaries get different seeds, or else the test would detect
//      that a timer which is a millisecond longer loses a race slightly more often.
#include "tools/servers/campaign/comparison.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/parallel/batch.h"

namespace slotlab::run {
namespace {

// In stage 2, a run in which the suspected binary is worse adds 1 to a score, and one in which it
// is better subtracts 2. The stage ends at a score of 0 or kDecisiveScore, or after so many runs.
constexpr std::int64_t kDecisiveScore = 4;
constexpr std::array<std::uint64_t, 2> kMaxRepetitions = {6, 16};  // for better, and for worse
constexpr std::uint64_t kMaxRepetitionsOfNewKind = 96;  // which the old binary has never had
constexpr std::size_t kCandidatesPerBatch = 12, kSamplesPerBatch = 4, kExperimentsPerTask = 48;

// The test gives up below this evidence. At its limit of runs, it is undecided above the second.
constexpr double kFutileEvidence = 0.1, kDoubtfulEvidence = 20;
constexpr std::uint64_t kMaxTestRuns = 640, kMaxRunsPerSample = 8, kExpectedDifferences = 60;

std::uint64_t get_group(std::uint64_t seed) { return seed / kSeedsPerGroup; }

// Returns the first seed of the group that lies `distance` groups after the planned runs.
std::uint64_t get_later_seed(const ComparedExperiment::Plan& plan, std::uint64_t distance) {
  return (get_group(plan.seed + plan.runs - 1) + 1 + distance) * kSeedsPerGroup;
}

// Accepted damage includes the milder kinds in the same run, which are usually its consequences.
Observation accept_damage(Observation seen, const std::string& family,
                          const std::set<std::string>& names) {
  for (const auto& [kind, extent] : seen.damage.entries) {
    if (names.contains(name_damage(kind, family))) seen.accepted.add(kind, extent);
  }
  std::erase_if(seen.damage.entries, [&](const DamageSummary::Entry& each) {
    return std::ranges::any_of(seen.accepted.entries, [&](const DamageSummary::Entry& accepted) {
      return accepted.kind == each.kind || accepted.kind.rank > each.kind.rank;
    });
  });
  return seen;
}

// Executes runs on one of the binaries, and keeps the servers for as long as the group is the same.
class BinaryRunner {
 public:
  BinaryRunner(const DamageOptions& options, bool is_new)
      : binaries_(is_new ? options.new_binaries : options.old_binaries),
        accepted_(is_new ? options.accepted : std::set<std::string>()) {}

  Observation run(const ComparedExperiment& experiment, std::uint64_t seed) try {
    sim::BudgetScope::check();
    if (std::exchange(group_, get_group(seed)) != get_group(seed)) servers_.reset();
    return accept_damage(experiment.run(binaries_, seed, servers_), experiment.plan.family,
                         accepted_);
  } catch (const InputError& error) {
    throw InputError(fmt::format("{} with seed {} on {}: {}", experiment.plan.name, seed,
                                 binaries_.at("").path, error.what()));
  }

 private:
  const cluster::ServerBinaries& binaries_;
  const std::set<std::string> accepted_;
  std::uint64_t group_ = 0;
  std::any servers_;
};

struct TestSample {
  Observation sum;
  std::uint64_t damaged_runs = 0;
  auto members() { return std::tie(sum, damaged_runs); }
};

// Makes `size` runs for stage 3. The samples with odd numbers are those of the new binary.
TestSample make_test_sample(const DamageOptions& options, const ComparedExperiment& experiment,
                            const DamageKind& kind, std::uint64_t size, std::uint64_t number) {
  const std::uint64_t distance = kMaxRepetitionsOfNewKind + number;
  BinaryRunner runner(options, /*is_new=*/number % 2 == 1);
  TestSample own;
  for (std::uint64_t run = 0; run < size; ++run) {
    const Observation seen = runner.run(experiment, get_later_seed(experiment.plan, distance) +
                                                        (distance / 2 + run) % kSeedsPerGroup);
    own.sum.damage.add(seen.damage);
    own.sum.excused.add(seen.excused);
    own.sum.accepted.add(seen.accepted);
    own.sum.unchecked += seen.unchecked;
    own.damaged_runs += seen.damage.get(kind) + seen.excused.get(kind) > 0;
  }
  return own;
}

// Partitions the indices of `experiments`, so that each part needs only one start of the servers.
std::vector<std::vector<std::size_t>> partition_by_start(
    std::span<const ExperimentPtr> experiments) {
  std::vector<std::vector<std::size_t>> parts;
  for (std::size_t i = 0; i < experiments.size(); ++i) {
    const std::string& start = experiments[i]->plan.start;
    auto* const part = find_first_if(parts, [&](const std::vector<std::size_t>& each) {
      return each.size() < kExperimentsPerTask && !start.empty() &&
             experiments[each.front()]->plan.start == start;
    });
    (part ? *part : parts.emplace_back()).push_back(i);
  }
  return parts;
}

Ending make_damage_ending(const Observation& seen) {
  using enum DamageKind::Rank;
  DamageSummary all = seen.damage.entries.empty() ? seen.accepted : seen.damage;
  if (all.entries.empty()) all = seen.excused;
  Finding finding = make_sampled_finding({}, /*is_failure=*/false, seen.outcome);
  const bool is_judged = seen.unchecked.empty() && !seen.has_unjudged_part;
  finding.headline = is_judged ? "no damage" : "the run has no verdict";
  DamageKind worst;
  if (!all.entries.empty()) {
    worst = std::ranges::max(all.entries, {}, &DamageSummary::Entry::kind).kind;
    finding.headline = describe_damage_kind(worst);
    const bool is_outage = worst.rank == unserved_keys || worst.rank == unowned_slots;
    finding.outcome.permanent =
        std::max(seen.outcome, worst.rank == lost_keys ? OutcomeKind::data_loss
                               : is_outage             ? OutcomeKind::outage
                                                       : OutcomeKind::unfinished);
  }
  Ending ending = make_sampled_ending({finding}, finding.headline);
  ending.is_unknown = all.entries.empty() ? !is_judged : worst.rank <= open_check;
  ending.is_accepted = seen.damage.entries.empty() && !seen.accepted.entries.empty();
  return ending;
}

}  // namespace

bool Observation::is_worse_than(const Observation& other, const DamageKind& kind) const {
  DamageSummary all = other.damage;
  all.add(other.excused);
  return other.is_complete() && damage.exceeds(all, kind);
}

// The runs with one kind of damage. The arrays have the old binary first.
struct DamageComparer::Tally {
  DamageKind kind = {};
  std::array<std::uint64_t, 2> damaged = {};
  std::array<std::uint64_t, 2> worse = {};  // than the other binary with the same seed
  std::array<std::uint64_t, 2> seed = {};   // of the first such run
  std::uint64_t shared = 0;

  std::int64_t score(bool is_new) const {
    return static_cast<std::int64_t>(worse[is_new]) - 2 * static_cast<std::int64_t>(worse[!is_new]);
  }
};

// One seed on both binaries, of which one may have been left out.
struct DamageComparer::RunPair {
  std::uint64_t experiment = 0, seed = 0;
  std::array<Observation, 2> seen = {};
  bool lacks_old_run = false;
  auto members() { return std::tie(experiment, seed, seen[0], seen[1], lacks_old_run); }
};

// The runs of one experiment in stages 1 and 2.
struct DamageComparer::Tallies {
  std::uint64_t runs = 0;
  std::vector<Tally> tallies = {};  // the worst kind first
  std::string unchecked = {};
  bool lacks_old_run = false;  // although the new one is complete

  void add(const RunPair& pair) {
    ++runs;
    lacks_old_run = pair.lacks_old_run && pair.seen[1].is_complete();
    for (const bool is_new : {true, false}) {
      const Observation &own = pair.seen[is_new], &other = pair.seen[!is_new];
      // How the old binary ends does not matter if the new one does no damage.
      if (unchecked.empty() && !own.unchecked.empty() && (is_new || !other.damage.entries.empty()))
        unchecked = fmt::format("on the {} build, {}", is_new ? "new" : "old", own.unchecked);
      for (const auto& [kind, extent] : own.damage.entries) {
        Tally* const known = find_by(tallies, &Tally::kind, kind);
        Tally& tally = known ? *known : tallies.emplace_back(Tally{kind});
        ++tally.damaged[is_new];
        tally.shared += is_new && other.damage.get(kind) > 0;
        if (!own.is_worse_than(other, kind)) continue;
        if (tally.worse[is_new]++ == 0) tally.seed[is_new] = pair.seed;
      }
    }
    std::ranges::sort(tallies, std::greater(), &Tally::kind);
  }
  // Returns the worst kind of damage with at least this score for the binary, or null.
  const Tally* find(bool is_new, std::int64_t score) const {
    return find_first_if(tallies, [&](const Tally& each) { return each.score(is_new) >= score; });
  }
};

struct DamageComparer::Candidate {
  ExperimentPtr experiment;
  Tallies sample = {};
  Tally tally = {};  // of the damage in question

  DamageRates rates() const {
    return {experiment->plan.name,
            name_damage(tally.kind, experiment->plan.family),
            tally.kind,
            sample.runs,
            tally.damaged[1],
            tally.damaged[0]};
  }
};

SeedPlan DamageComparer::plan_seeds(std::uint64_t count, const sim::Budget& budget) const {
  const sim::Workers workers{options_.threads, context_.communicator, /*is_pinned=*/true};
  return {.first = 0, .count = count, .workers = workers, .budget = budget};
}

template <class Run>
void DamageComparer::run_seeds(Experiment<Run>& experiment) {
  Sample sample;
  run_experiment(experiment, {}, sample);  // The runs themselves show the progress.
  if (sample.stopped_by && result_.stopped_by != sim::StopCause::interrupt)
    result_.stopped_by = sample.stopped_by;
}

// Calls make(index, run, pairs) for each experiment. That calls run(is_new, seed) to execute one of
// the binaries.
std::vector<DamageComparer::RunPair> DamageComparer::make_pairs(
    std::span<const ExperimentPtr> experiments, const sim::Budget& budget, const auto& make) {
  const std::vector<std::vector<std::size_t>> parts = partition_by_start(experiments);
  Experiment<RunPair> both{plan_seeds(parts.size(), budget)};
  both.make = [&](std::uint64_t part, std::uint64_t, std::vector<RunPair>& made) {
    BinaryRunner old_runner(options_, /*is_new=*/false), new_runner(options_, /*is_new=*/true);
    for (const std::size_t i : parts[part]) {
      const auto run = [&](bool is_new, std::uint64_t seed) {
        return (is_new ? new_runner : old_runner).run(*experiments[i], seed);
      };
      make(i, run, made);
    }
  };
  std::vector<RunPair> pairs;
  both.add = [&](RunPair pair) {
    for (const DamageSummary::Entry& each : pair.seen[0].damage.entries)
      old_kinds_.insert(each.kind);
    pairs.push_back(std::move(pair));
    return std::vector<Ending>();
  };
  run_seeds(both);
  return pairs;
}

void DamageComparer::add_experiments(std::span<const ExperimentPtr> experiments) {
  if (has_stopped()) return;
  std::uint64_t total = result_.count_runs();
  std::atomic<std::uint64_t> done = total;
  for (const ExperimentPtr& each : experiments) total += each->plan.runs;
  const auto make_planned_runs = [&](std::size_t i, const auto& run, std::vector<RunPair>& made) {
    const ComparedExperiment::Plan& plan = experiments[i]->plan;
    for (std::uint64_t seed = plan.seed; seed - plan.seed < plan.runs; ++seed) {
      show_progress(fmt::format("looking for damage, run {} of {}: {}", format_number(++done),
                                format_number(total), plan.name));
      const Observation after = run(/*is_new=*/true, seed);
      // A single run without damage cannot be worse, whatever the old binary does.
      const bool skips_old =
          plan.runs == 1 && after.damage.entries.empty() && after.excused.entries.empty();
      made.push_back(
          {i, seed, {skips_old ? Observation() : run(/*is_new=*/false, seed), after}, skips_old});
    }
  };
  auto candidates = map_to_vector(experiments, [](const auto& each) { return Candidate{each}; });
  for (const RunPair& pair :
       make_pairs(experiments, options_.budget.scale_time(kSearchShare), make_planned_runs)) {
    candidates[pair.experiment].sample.add(pair);
    record_planned_run(pair, experiments[pair.experiment]->plan.family);
  }
  for (const Candidate& each : candidates) record_planned_runs(each);
  // The rest of a time limit is for the candidates.
  const std::optional<sim::StopCause> stop = result_.stopped_by;
  if (stop == sim::StopCause::time) result_.stopped_by.reset();
  examine(candidates, /*is_worse=*/true);
  // Once the new binary is worse, it does not matter where it is better.
  if (options_.seeks_improvements && !is_worse())
    examine(add_old_runs(std::move(candidates)), /*is_worse=*/false);
  if (!result_.stopped_by) result_.stopped_by = stop;
}

std::vector<DamageComparer::Candidate> DamageComparer::add_old_runs(std::vector<Candidate> all) {
  const auto lacks_run = [](const Candidate& each) { return each.sample.lacks_old_run; };
  const auto lacking = map_to_vector(filter_to_vector(all, lacks_run), &Candidate::experiment);
  std::erase_if(all, lacks_run);
  std::atomic<std::size_t> done = 0;
  const auto make_old_run = [&](std::size_t i, const auto& run, std::vector<RunPair>& made) {
    const ComparedExperiment::Plan& plan = lacking[i]->plan;
    show_progress(fmt::format("looking for improvements, run {} of {}: {}", format_number(++done),
                              format_number(lacking.size()), plan.name));
    made.push_back({i, plan.seed, {run(/*is_new=*/false, plan.seed), Observation()}});
  };
  for (const RunPair& pair : make_pairs(lacking, options_.budget, make_old_run)) {
    all.emplace_back(Candidate{lacking[pair.experiment]}).sample.add(pair);
    count_run(make_damage_ending(pair.seen[0]), result_.endings[0]);
  }
  return all;
}

void DamageComparer::record_planned_runs(const Candidate& candidate) {
  const std::string &name = candidate.experiment->plan.name,
                    &unchecked = candidate.sample.unchecked;
  if (!unchecked.empty() && options_.accepted.contains(name)) {
    result_.accepted_runs.insert(name);
  } else if (!unchecked.empty()) {
    result_.unchecked[name] = unchecked;
  }
  for (const Tally& each : candidate.sample.tallies) {
    if (each.shared > 0) result_.shared[each.kind] += each.shared;
  }
}

void DamageComparer::record_planned_run(const RunPair& pair, const std::string& family) {
  const auto& [before, after] = pair.seen;
  ++result_.runs[family];
  if (!pair.lacks_old_run) count_run(make_damage_ending(before), result_.endings[0]);
  const Ending ending = make_damage_ending(after);
  count_run(ending, result_.endings[1]);
  for (const DamageSummary::Entry& entry : after.damage.entries)
    kinds_by_ending_[ending.cause].insert(entry.kind);
  for (const DamageSummary::Entry& entry : after.accepted.entries)
    ++result_.accepted[name_damage(entry.kind, family)];
  CampaignResult& coverage = result_.coverage;
  ++coverage.runs;
  coverage.runs_with_failed_step += after.has_failed_step;
  coverage.achieved.insert(after.achieved.begin(), after.achieved.end());
  for (const std::string& kind : after.operations) ++coverage.operations[kind];
}

// Returns whether the candidate needs no further runs, and then records it where it belongs.
bool DamageComparer::skip(const Candidate& candidate, bool is_worse) {
  std::vector<DamageFinding>& findings = is_worse ? result_.worse : result_.better;
  const DamageRates rates = candidate.rates();
  const auto has_kind = [&](const DamageFinding& each) { return each.rates.kind == rates.kind; };
  if (DamageFinding* const known = find_first_if(findings, has_kind)) {
    known->similar.push_back(rates);
  } else if (has_stopped() || findings.size() == options_.max_findings) {
    if (is_worse) result_.undecided.push_back(rates);
  } else {
    return false;
  }
  return true;
}

// Stage 2, for a few candidates at a time, since a finding makes the others of its kind needless.
void DamageComparer::examine(std::vector<Candidate> candidates, bool is_worse) {
  std::erase_if(candidates, [&](auto& each) { return !each.sample.find(is_worse, /*score=*/1); });
  for (Candidate& each : candidates) each.tally = *each.sample.find(is_worse, /*score=*/1);
  const auto rank = [&](const Candidate& each) {  // A frequent difference is the fastest to test.
    return std::pair(each.tally.kind, 100 * each.tally.worse[is_worse] / each.sample.runs);
  };
  std::ranges::stable_sort(candidates, std::greater(), rank);
  for (auto next = candidates.begin(); next != candidates.end();) {
    std::vector<Candidate> batch;
    for (; next != candidates.end() && batch.size() < kCandidatesPerBatch; ++next) {
      if (!skip(*next, is_worse)) batch.push_back(*next);
    }
    const auto repeat = [&, old_kinds = old_kinds_](std::size_t i, const auto& run,
                                                    std::vector<RunPair>& made) {
      Tallies own = batch[i].sample;
      const ComparedExperiment::Plan& plan = batch[i].experiment->plan;
      show_progress("repeating " + plan.name);
      for (std::uint64_t count = 0; !own.find(is_worse, kDecisiveScore); ++count) {
        const Tally* const open = own.find(is_worse, /*score=*/1);
        if (open == nullptr) return;
        const bool is_new_kind = open->damaged[0] == 0 && !old_kinds.contains(open->kind);
        if (count >= (is_new_kind ? kMaxRepetitionsOfNewKind : kMaxRepetitions[is_worse])) return;
        const std::uint64_t seed = get_later_seed(plan, 0) + count;
        made.push_back({i, seed, {run(/*is_new=*/false, seed), run(/*is_new=*/true, seed)}});
        own.add(made.back());
      }
    };
    for (const RunPair& pair :
         make_pairs(map_to_vector(batch, &Candidate::experiment), options_.budget, repeat)) {
      batch[pair.experiment].sample.add(pair);
      ++result_.further_runs;
    }
    std::vector<Candidate> remaining;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const Tallies& own = batch[i].sample;
      const Tally* tally = own.find(is_worse, kDecisiveScore);
      if (tally == nullptr) tally = own.find(is_worse, /*score=*/2);
      const Tally* const once = own.find(is_worse, /*score=*/1);
      if (once && is_worse && is_new_crash(once->kind)) tally = once;
      if (tally == nullptr && has_stopped()) tally = once;
      if (tally != nullptr) {
        remaining.push_back({batch[i].experiment, own, *tally});
      } else if (once && is_worse) {
        unrepeated_.push_back(Candidate{batch[i].experiment, own, *once}.rates());
      }
    }
    std::ranges::stable_sort(remaining, std::greater(), rank);
    for (const Candidate& each : remaining) {
      if (!skip(each, is_worse)) test(each, is_worse);
    }
  }
}

// Stage 3. The Nth test may err with a probability of 1 / (N (N + 1)) of the total.
void DamageComparer::test(const Candidate& candidate, bool is_worse) {
  const ComparedExperiment& experiment = *candidate.experiment;
  const DamageKind& kind = candidate.tally.kind;
  const std::array binaries = {&options_.old_binaries, &options_.new_binaries};
  const std::uint64_t number = ++tests_[is_worse];
  const auto needed = static_cast<double>(kComparisonsPerFalseAlarm * number * (number + 1));
  const std::uint64_t runs_per_difference = candidate.sample.runs / candidate.tally.worse[is_worse];
  const std::uint64_t size =
      experiment.plan.start.empty() ? 1 : std::min(runs_per_difference, kMaxRunsPerSample);
  const std::uint64_t max_runs = std::min(kMaxTestRuns, kExpectedDifferences * runs_per_difference);
  DamageRates rates = candidate.rates();
  rates.runs = rates.new_runs = rates.old_runs = 0;
  std::array<std::uint64_t, 2> worse = {};
  double evidence = 1;
  Experiment<TestSample> samples{plan_seeds(UINT64_MAX, options_.budget)};
  samples.seeds.max_batch =
      std::max<std::size_t>(1, 2 * kSamplesPerBatch / samples.seeds.workers.count());
  samples.seeds.is_counted_in_order = true;
  samples.make = [&](std::uint64_t i, std::uint64_t, std::vector<TestSample>& made) {
    made.push_back(make_test_sample(options_, experiment, kind, size, i));
  };
  std::optional<TestSample> of_old;
  samples.add = [&](const TestSample& after) {
    const std::optional<TestSample> before =
        std::exchange(of_old, of_old ? std::nullopt : std::optional(after));
    if (!before) return std::vector<Ending>();
    worse[0] += before->sum.is_worse_than(after.sum, kind);
    worse[1] += after.sum.is_worse_than(before->sum, kind);
    rates.runs += size;
    rates.old_runs += before->damaged_runs;
    rates.new_runs += after.damaged_runs;
    show_progress(
        fmt::format("testing {}, {}", experiment.plan.name, format_count(rates.runs, "run")));
    if (rates.runs / size % kSamplesPerBatch != 0) return std::vector<Ending>();
    evidence = compute_evidence(worse[is_worse], worse[!is_worse]);
    if (evidence >= needed || evidence < kFutileEvidence || rates.runs >= max_runs)
      samples.seeds.count = 0;
    return std::vector<Ending>();
  };
  run_seeds(samples);
  result_.further_runs += rates.runs;
  if (rates.old_runs > 0) old_kinds_.insert(kind);
  if (evidence < needed) {
    if (!is_worse) return;
    if (!is_new_crash(kind)) {
      if (has_stopped() || evidence >= kDoubtfulEvidence) return result_.undecided.push_back(rates);
      return unrepeated_.push_back(candidate.rates());
    }
    rates.runs += candidate.sample.runs;  // The test alone may have no crash.
    rates.new_runs += candidate.tally.damaged[1];
  }
  show_progress("shrinking " + experiment.plan.name);
  DamageFinding finding{rates, {.finding = {.seed = candidate.tally.seed[is_worse]}}};
  sim::run_pinned([&] {
    sim::finish_within(options_.budget, [&] {
      finding.example = experiment.make_example(*binaries[is_worse], *binaries[!is_worse],
                                                candidate.tally.seed[is_worse], kind);
    });
  });
  (is_worse ? result_.worse : result_.better).push_back(std::move(finding));
}

void DamageComparer::show_progress(const std::string& text) {
  const std::lock_guard guard(progress_mutex_);
  context_.on_progress((is_worse() ? "worse; " : "") + text);
}

// Damage that does not recur may be chance, but not if the old binary never has its kind.
DamageComparison DamageComparer::finish() {
  for (const DamageRates& each : unrepeated_) {
    if (!old_kinds_.contains(each.kind)) result_.undecided.push_back(each);
  }
  for (auto* findings : {&result_.worse, &result_.better}) {
    std::ranges::stable_sort(*findings, std::greater(),
                             [](const DamageFinding& each) { return each.rates.kind; });
  }
  for (Ending& each : std::views::join(result_.endings)) {
    const auto has_kind = [&](const DamageRates& rates) {
      return kinds_by_ending_[each.cause].contains(rates.kind);
    };
    each.is_failure =
        !each.is_accepted && std::ranges::any_of(result_.worse, has_kind, &DamageFinding::rates);
    each.is_unknown |= !each.is_failure && std::ranges::any_of(result_.undecided, has_kind);
  }
  return std::move(result_);
}

std::uint64_t DamageComparison::count_runs() const {
  std::uint64_t count = 0;
  for (const auto& family : runs) count += family.second;
  return count;
}

AnalysisStatus DamageComparison::status() const {
  if (!worse.empty()) return AnalysisStatus::failed;
  const bool is_complete = undecided.empty() && unchecked.empty() && doubts.empty() && !stopped_by;
  return is_complete ? AnalysisStatus::passed : AnalysisStatus::inconclusive;
}

double compute_evidence(std::uint64_t first_is_worse, std::uint64_t second_is_worse) {
  constexpr std::array kAlternatives = {0.75, 0.9, 1.0};  // how often the first is the worse one
  double sum = 0;
  for (const double share : kAlternatives) {
    double ratio = 1;  // std::pow() would differ between platforms.
    for (std::uint64_t i = 0; i < second_is_worse; ++i) ratio *= 2 * (1 - share);
    for (std::uint64_t i = 0; i < first_is_worse; ++i) ratio *= 2 * share;
    sum += ratio;
  }
  return sum / kAlternatives.size();
}

}  // namespace slotlab::run
