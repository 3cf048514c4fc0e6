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
#include "sim/parallel/task_result.h"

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
std::uint64_t get_later_seed(const Experiment::Plan& plan, std::uint64_t distance) {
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

  Observation run(const Experiment& experiment, std::uint64_t seed) try {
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
  auto members() { return std::tie(kind, damaged, worse, seed, shared); }
};

// The runs of one experiment in stages 1 and 2.
struct DamageComparer::Sample {
  std::uint64_t runs = 0;
  std::vector<Tally> tallies = {};  // the worst kind first
  std::string unchecked = {};
  std::vector<Observation> planned = {};  // of the new binary
  bool lacks_old_run = false;

  void add(std::uint64_t seed, const std::array<Observation, 2>& pair) {
    ++runs;
    for (const bool is_new : {true, false}) {
      const Observation &own = pair[is_new], &other = pair[!is_new];
      // How the old binary ends does not matter if the new one does no damage.
      if (unchecked.empty() && !own.unchecked.empty() && (is_new || !other.damage.entries.empty()))
        unchecked = fmt::format("on the {} build, {}", is_new ? "new" : "old", own.unchecked);
      for (const auto& [kind, extent] : own.damage.entries) {
        Tally* const known = find_by(tallies, &Tally::kind, kind);
        Tally& tally = known ? *known : tallies.emplace_back(Tally{kind});
        ++tally.damaged[is_new];
        tally.shared += is_new && other.damage.get(kind) > 0;
        if (!own.is_worse_than(other, kind)) continue;
        if (tally.worse[is_new]++ == 0) tally.seed[is_new] = seed;
      }
    }
    std::ranges::sort(tallies, std::greater(), &Tally::kind);
  }
  // Returns the worst kind of damage with at least this score for the binary, or null.
  const Tally* find(bool is_new, std::int64_t score) const {
    return find_first_if(tallies, [&](const Tally& each) { return each.score(is_new) >= score; });
  }
  auto members() { return std::tie(runs, tallies, unchecked, planned, lacks_old_run); }
};

struct DamageComparer::Candidate {
  ExperimentPtr experiment;
  Sample sample;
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

template <class Value>
std::vector<Value> DamageComparer::run_tasks(std::size_t count, const sim::Budget& budget,
                                             const auto& task) {
  const sim::Workers workers{options_.threads, context_.communicator, /*is_pinned=*/true};
  return map_to_vector(sim::run_tasks<Value>(workers, count, budget, task), [&](const auto& each) {
    if (!each.error.empty()) throw InputError(each.error);
    if (each.stopped_by && result_.stopped_by != sim::StopCause::interrupt)
      result_.stopped_by = each.stopped_by;
    return each.value;
  });
}

// Calls continue_sample(index, sample, run) for each experiment. That calls run(is_new, seed) to
// execute one of the binaries.
std::vector<DamageComparer::Sample> DamageComparer::sample(
    std::span<const ExperimentPtr> experiments, const sim::Budget& budget,
    const auto& continue_sample) {
  const std::vector<std::vector<std::size_t>> parts = partition_by_start(experiments);
  const auto run_part = [&](std::size_t part, std::vector<Sample>& samples) {
    BinaryRunner old_runner(options_, /*is_new=*/false), new_runner(options_, /*is_new=*/true);
    for (const std::size_t i : parts[part]) {
      continue_sample(i, samples.emplace_back(), [&](bool is_new, std::uint64_t seed) {
        return (is_new ? new_runner : old_runner).run(*experiments[i], seed);
      });
    }
  };
  const auto results = run_tasks<std::vector<Sample>>(parts.size(), budget, run_part);
  std::vector<Sample> samples(experiments.size());
  for (std::size_t part = 0; part < parts.size(); ++part) {
    for (std::size_t i = 0; i < results[part].size(); ++i)
      samples[parts[part][i]] = results[part][i];
  }
  for (const Sample& each : samples) {
    for (const Tally& tally : each.tallies) {
      if (tally.damaged[0] > 0) old_kinds_.insert(tally.kind);
    }
  }
  return samples;
}

void DamageComparer::add_experiments(std::span<const ExperimentPtr> experiments) {
  if (has_stopped()) return;
  std::uint64_t total = result_.count_runs();
  std::atomic<std::uint64_t> done = total;
  for (const ExperimentPtr& each : experiments) total += each->plan.runs;
  const auto make_planned_runs = [&](std::size_t i, Sample& own, const auto& run) {
    const Experiment::Plan& plan = experiments[i]->plan;
    while (own.runs < plan.runs) {
      show_progress(fmt::format("looking for damage, run {} of {}: {}", format_number(++done),
                                format_number(total), plan.name));
      const std::uint64_t seed = plan.seed + own.runs;
      const Observation after = run(/*is_new=*/true, seed);
      // A single run without damage cannot be worse, whatever the old binary does.
      own.lacks_old_run =
          plan.runs == 1 && after.damage.entries.empty() && after.excused.entries.empty();
      own.add(seed, {own.lacks_old_run ? Observation() : run(/*is_new=*/false, seed), after});
      own.planned.push_back(after);
    }
  };
  const std::vector<Sample> samples =
      sample(experiments, options_.budget.scale_time(kSearchShare), make_planned_runs);
  // The rest of a time limit is for the candidates.
  const std::optional<sim::StopCause> stop = result_.stopped_by;
  if (stop == sim::StopCause::time) result_.stopped_by.reset();
  std::vector<Candidate> candidates;
  for (std::size_t i = 0; i < samples.size(); ++i) {
    record_planned_runs(*experiments[i], samples[i]);
    candidates.push_back({experiments[i], samples[i]});
  }
  examine(candidates, /*is_worse=*/true);
  // Once the new binary is worse, it does not matter where it is better.
  if (options_.seeks_improvements && !is_worse())
    examine(add_old_runs(std::move(candidates)), /*is_worse=*/false);
  if (!result_.stopped_by) result_.stopped_by = stop;
}

std::vector<DamageComparer::Candidate> DamageComparer::add_old_runs(std::vector<Candidate> all) {
  const auto lacks_run = [](const Candidate& each) {
    return each.sample.lacks_old_run && each.sample.planned.front().is_complete();
  };
  std::vector<Candidate> lacking = filter_to_vector(all, lacks_run);
  std::erase_if(all, lacks_run);
  std::atomic<std::size_t> done = 0;
  const auto make_old_run = [&](std::size_t i, Sample& own, const auto& run) {
    const Experiment::Plan& plan = lacking[i].experiment->plan;
    show_progress(fmt::format("looking for improvements, run {} of {}: {}", format_number(++done),
                              format_number(lacking.size()), plan.name));
    own.add(plan.seed, {run(/*is_new=*/false, plan.seed), Observation()});
  };
  const std::vector<Sample> samples =
      sample(map_to_vector(lacking, &Candidate::experiment), options_.budget, make_old_run);
  for (std::size_t i = 0; i < samples.size(); ++i)
    all.push_back({lacking[i].experiment, samples[i]});
  return all;
}

void DamageComparer::record_planned_runs(const Experiment& experiment, const Sample& sample) {
  const Experiment::Plan& plan = experiment.plan;
  if (sample.runs > 0) result_.runs[plan.family] += sample.runs;
  if (!sample.unchecked.empty() && options_.accepted.contains(plan.name)) {
    result_.accepted_runs.insert(plan.name);
  } else if (!sample.unchecked.empty()) {
    result_.unchecked[plan.name] = sample.unchecked;
  }
  for (const Tally& each : sample.tallies) {
    if (each.shared > 0) result_.shared[each.kind] += each.shared;
  }
  CampaignResult& coverage = result_.coverage;
  for (const Observation& each : sample.planned) {
    for (const DamageSummary::Entry& entry : each.accepted.entries)
      ++result_.accepted[name_damage(entry.kind, plan.family)];
    ++coverage.runs;
    coverage.runs_with_failed_step += each.has_failed_step;
    coverage.achieved.insert(each.achieved.begin(), each.achieved.end());
    for (const std::string& kind : each.operations) ++coverage.operations[kind];
  }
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
    const auto repeat = [&, old_kinds = old_kinds_](std::size_t i, Sample& own, const auto& run) {
      own = batch[i].sample;
      const Experiment::Plan& plan = batch[i].experiment->plan;
      show_progress("repeating " + plan.name);
      for (std::uint64_t count = 0; !own.find(is_worse, kDecisiveScore); ++count) {
        const Tally* const open = own.find(is_worse, /*score=*/1);
        if (open == nullptr) return;
        const bool is_new_kind = open->damaged[0] == 0 && !old_kinds.contains(open->kind);
        if (count >= (is_new_kind ? kMaxRepetitionsOfNewKind : kMaxRepetitions[is_worse])) return;
        const std::uint64_t seed = get_later_seed(plan, 0) + count;
        own.add(seed, {run(/*is_new=*/false, seed), run(/*is_new=*/true, seed)});
      }
    };
    const std::vector<Sample> samples =
        sample(map_to_vector(batch, &Candidate::experiment), options_.budget, repeat);
    std::vector<Candidate> remaining;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const Sample& own = samples[i].runs > 0 ? samples[i] : batch[i].sample;
      result_.further_runs += own.runs - batch[i].sample.runs;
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
  struct TestSample {
    Observation sum;
    std::uint64_t damaged_runs = 0;
    auto members() { return std::tie(sum, damaged_runs); }
  };
  const Experiment& experiment = *candidate.experiment;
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
  while (evidence < needed && evidence >= kFutileEvidence && rates.runs < max_runs) {
    show_progress(
        fmt::format("testing {}, {}", experiment.plan.name, format_count(rates.runs, "run")));
    const auto make_sample = [&](std::size_t i, TestSample& own) {  // The odd ones are new.
      const std::uint64_t distance = kMaxRepetitionsOfNewKind + 2 * (rates.runs / size) + i;
      BinaryRunner runner(options_, /*is_new=*/i % 2 == 1);
      for (std::uint64_t run = 0; run < size; ++run) {
        const Observation seen = runner.run(experiment, get_later_seed(experiment.plan, distance) +
                                                            (distance / 2 + run) % kSeedsPerGroup);
        own.sum.damage.add(seen.damage);
        own.sum.excused.add(seen.excused);
        own.sum.accepted.add(seen.accepted);
        own.sum.unchecked += seen.unchecked;
        own.damaged_runs += seen.damage.get(kind) + seen.excused.get(kind) > 0;
      }
    };
    const auto samples = run_tasks<TestSample>(2 * kSamplesPerBatch, options_.budget, make_sample);
    if (has_stopped()) break;
    for (std::size_t i = 0; i < samples.size(); i += 2) {
      const TestSample &before = samples[i], &after = samples[i + 1];
      worse[0] += before.sum.is_worse_than(after.sum, kind);
      worse[1] += after.sum.is_worse_than(before.sum, kind);
      rates.runs += size;
      rates.old_runs += before.damaged_runs;
      rates.new_runs += after.damaged_runs;
    }
    evidence = compute_evidence(worse[is_worse], worse[!is_worse]);
  }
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
