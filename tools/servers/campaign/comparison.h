// The one comparison of damage, for `compare`, `check --against` and `fuzz --against`: does the new
// binary do more damage than the old one? See docs/internals/conformance.md, "Worse or better".
//
// Every release does damage in some runs, and any patch can change which runs those are. So a run
// in which only one binary has damage is merely a candidate. It becomes a finding if a statistical
// test on further runs shows that the difference is not chance.
#pragma once

#include <any>
#include <memory>
#include <mutex>
#include <set>
#include <span>

#include "tools/cluster/cause/finding.h"
#include "tools/servers/campaign/campaign.h"
#include "tools/servers/campaign/damage.h"

namespace slotlab::run {

// If two binaries do the same damage equally often, one comparison calls the new one worse in fewer
// than one of this many cases, however many experiments it has. A crash that only the new one has
// had is exempt from this.
inline constexpr std::uint64_t kComparisonsPerFalseAlarm = 10'000;

struct Observation {
  DamageSummary damage = {};
  std::string unchecked = {};  // why the run has no verdict, as a clause, or ""
  // These are as in RunOutcome.
  std::vector<Goal> achieved = {};
  std::vector<std::string> operations = {};
  bool has_failed_step = false;
  DamageSummary excused = {};   // It is not held against the binary, but the other may have it too.
  DamageSummary accepted = {};  // The comparison moves it here from `damage`.
  OutcomeKind outcome = OutcomeKind::done;  // unless the damage says that it is worse
  bool has_unjudged_part = false;           // which does not keep it from being compared

  // Whether all its damage is known, so that another run can be worse than this one.
  bool is_complete() const { return unchecked.empty() && accepted.entries.empty(); }
  bool is_worse_than(const Observation& other, const DamageKind& kind) const;
  auto members() {
    return std::tie(damage, unchecked, achieved, operations, has_failed_step, excused, accepted,
                    outcome, has_unjudged_part);
  }
};

// A run in which one binary has damage that the other one lacks.
struct DamageExample {
  Finding finding = {};                 // its headline, its causes as the story, and its seed
  std::string other_end = {};           // how the run ends on the other binary, as a clause
  std::vector<std::string> steps = {};  // what happens in the run, unless `scenario` says it
  SavedRun saved = {};
  bool has_script = false;  // Without one, `check --server` also searches the saved scenario.
  std::string run = {};     // of `compare`, if this one continues from a difference in it
};

// The first part of the family of the runs that continue from a difference between the binaries.
inline const std::string kContinuations = "after";

// A source of runs that both binaries can execute. A seed selects the timing.
// ERRORS: the functions throw InputError or sim::BudgetExceeded.
class ComparedExperiment {
 public:
  struct Plan {
    std::string name = {};             // "damage/manual/wait/..."
    std::string family = {};           // of similar experiments, whose damage is accepted together
    std::uint64_t seed = 1, runs = 1;  // that are made in any case
    // The seeds of a group (see kSeedsPerGroup) share one start of the servers, also between
    // experiments with the same value here. If it is empty, each run has a start of its own.
    std::string start = {};
  };
  explicit ComparedExperiment(Plan given) : plan(std::move(given)) {}
  virtual ~ComparedExperiment() = default;

  // `servers` is empty, or has what an earlier run with this start and these binaries has put
  // there.
  virtual Observation run(const cluster::ServerBinaries& binaries, std::uint64_t seed,
                          std::any& servers) const = 0;
  // REQUIRES: with `seed`, `damaged` has more damage of `kind` than `other`.
  virtual DamageExample make_example(const cluster::ServerBinaries& damaged,
                                     const cluster::ServerBinaries& other, std::uint64_t seed,
                                     const DamageKind& kind) const = 0;
  const Plan plan;
};
using ExperimentPtr = std::shared_ptr<const ComparedExperiment>;

// How often each binary has had a kind of damage in an experiment.
struct DamageRates {
  std::string experiment = {};
  std::string name = {};  // for accepting it: "lost-keys:manual/wait"
  DamageKind kind = {};
  std::uint64_t runs = 0;  // of each binary
  std::uint64_t new_runs = 0, old_runs = 0;
};

struct DamageFinding {
  DamageRates rates;  // in the runs of the test, which are independent of the example
  DamageExample example;
  // Further experiments with a run in which this kind of damage differs likewise. They are
  // untested.
  std::vector<DamageRates> similar = {};
};

struct DamageComparison {
  std::vector<DamageFinding> worse = {}, better = {};  // the worst kind first; one of each kind
  std::map<std::string, std::uint64_t> accepted =
      {};  // the planned runs, by the name of the damage
  // The new binary may be worse here, but the damage is too rare to tell, or a limit was reached.
  std::vector<DamageRates> undecided = {};
  std::map<std::string, std::string> unchecked = {};  // by experiment: why a run has no verdict
  std::set<std::string> accepted_runs = {};           // such experiments that are accepted
  std::vector<std::string> doubts = {};  // what else the caller has left unchecked, as clauses
  std::map<std::string, std::uint64_t> runs = {};   // the planned ones, by the experiments' family
  std::array<std::vector<Ending>, 2> endings = {};  // of those, on the old and the new binary
  std::map<DamageKind, std::uint64_t> shared = {};  // how many of them have it on both binaries
  std::uint64_t further_runs = 0;                   // of each binary, for the candidates
  CampaignResult coverage = {};  // of the new binary's planned runs, for find_coverage_gap()
  std::optional<sim::StopCause> stopped_by = {};

  std::uint64_t count_runs() const;
  AnalysisStatus status() const;  // `passed` means that the new binary is not worse
};

struct DamageOptions {
  cluster::ServerBinaries new_binaries, old_binaries;
  std::set<std::string> accepted = {};  // names of damage, and of experiments without a verdict
  bool seeks_improvements = true;  // false: nothing is called better, which saves half of the runs
  std::size_t max_findings = 3;    // in each direction
  unsigned threads = 1;            // ignored under MPI
  sim::Budget budget = {};
};

// Unless a limit ends it, the result does not depend on the number of threads or MPI ranks.
class DamageComparer {
 public:
  DamageComparer(DamageOptions options, const AnalysisContext& context)
      : options_(std::move(options)), context_(context) {}

  // Makes the planned runs, and tests their candidates. ERRORS: as an ComparedExperiment, but a
  // limit only sets DamageComparison::stopped_by.
  void add_experiments(std::span<const ExperimentPtr> experiments);
  bool is_worse() const { return !result_.worse.empty(); }
  bool is_worse(DamageKind::Rank rank) const {
    return std::ranges::any_of(result_.worse,
                               [&](auto& each) { return each.rates.kind.rank == rank; });
  }
  bool has_stopped() const { return result_.stopped_by.has_value(); }
  DamageComparison finish();

 private:
  struct Tally;
  struct Tallies;
  struct RunPair;
  struct Candidate;
  SeedPlan plan_seeds(std::uint64_t count, const sim::Budget& budget) const;
  template <class Run>
  void run_seeds(Experiment<Run>& experiment);
  std::vector<RunPair> make_pairs(std::span<const ExperimentPtr> experiments,
                                  const sim::Budget& budget, const auto& make);
  void record_planned_runs(const Candidate& candidate);
  void record_planned_run(const RunPair& pair, const std::string& family);
  std::vector<Candidate> add_old_runs(std::vector<Candidate> all);
  void examine(std::vector<Candidate> candidates, bool is_worse);
  bool skip(const Candidate& candidate, bool is_worse);
  void test(const Candidate& candidate, bool is_worse);
  // Such damage is worse however rare it is.
  bool is_new_crash(const DamageKind& kind) const {
    return kind.rank == DamageKind::Rank::server_failure && !old_kinds_.contains(kind);
  }
  void show_progress(const std::string& text);

  const DamageOptions options_;
  const AnalysisContext context_;
  DamageComparison result_;
  // What the new binary's runs have, by the Ending::cause of their worst damage.
  std::map<std::string, std::set<DamageKind>> kinds_by_ending_;
  std::set<DamageKind> old_kinds_;           // that the old binary has had in any run
  std::vector<DamageRates> unrepeated_;      // candidates for being worse that have not recurred
  std::array<std::uint64_t, 2> tests_ = {};  // so far, for being better and worse
  std::mutex progress_mutex_;
};

// A sequential sign test of the hypothesis that either binary is equally likely to be the worse one
// in a pair of independent samples. Returns the likelihood ratio of "the first is more often worse"
// to it. Under the hypothesis, that ever exceeds x with a probability of at most 1 / x.
// SOURCE: Wald, "Sequential Analysis", 1947; Ville's inequality for the mixture of alternatives.
double compute_evidence(std::uint64_t first_is_worse, std::uint64_t second_is_worse);

}  // namespace slotlab::run
