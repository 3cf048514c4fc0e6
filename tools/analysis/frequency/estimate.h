// Estimates how often a scenario ends in each kind of damage, given that its faults occur. A search
// says only whether damage is possible. See docs/reference/results.md, "How often".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/frequency/ordinary_run.h"
#include "tools/analysis/search/brief_answer.h"

namespace slotlab::frequency {

inline constexpr std::uint64_t kMaxRuns = 1'000'000;

struct EstimateOptions {
  // 0..kMaxRuns. The default is 200 on the model and 20 on binaries. For a large operation, it is
  // as few as 20 and 5.
  std::optional<std::uint64_t> runs = {};
  std::uint64_t seed = 1;  // of the first run
  Backend backend = make_model_backend();
};

// The values of one Measure in a sample of runs.
struct Distribution {
  std::map<std::uint64_t, std::uint64_t> runs_by_value = {};

  // These return 0 for an empty sample. Of two middle values, the median is the greater.
  std::uint64_t median() const;
  std::uint64_t worst() const { return runs_by_value.empty() ? 0 : runs_by_value.rbegin()->first; }
  std::uint64_t count_above_zero() const;
};

struct Estimate {
  scenario::Scenario scenario = {};  // see TimedScenario::with_ranges()
  std::string server = {};           // see Backend
  OperationSize size = {};
  Pilot pilot = {};

  std::uint64_t runs = 0;  // with a verdict and with all faults; the following are of these
  std::map<Damage, std::uint64_t> counts = {};
  std::map<Damage, std::uint64_t> documented_counts = {};  // `documented_loss` by identify_damage()
  std::array<Distribution, kMeasureCount> extent = {};
  sim::Duration window = {};                     // the mean; see OrdinaryRun
  std::vector<sim::Duration> step_lengths = {};  // likewise

  std::uint64_t unfinished_runs = 0;  // of `runs`: an operator has stopped, or waits forever
  std::uint64_t runs_without_fault = 0;
  std::uint64_t stopped_runs = 0;  // of those and `runs`: they have an OrdinaryRun::stop
  std::string stop = {};           // that of the first
  std::string unchecked = {};      // why a run has no verdict or was not made, as a clause, or ""
  // For each damage, the first run with the greatest extent, whether or not it is counted.
  std::map<Damage, OrdinaryRun> worst_runs = {{Damage::none, {}}};

  std::uint64_t count(Damage damage) const { return find_or_default(counts, damage); }
  std::uint64_t count_permanent() const;  // without `unavailable`
  Damage find_most_frequent() const;      // of the permanent kinds; `none` if there is none
  std::uint64_t count_damaged() const { return runs - count(Damage::none); }  // of any severity
  const OrdinaryRun& worst() const;
  const Distribution& get(Measure measure) const {
    return extent[static_cast<std::size_t>(measure)];
  }
  // Whether the search has added a client to find its failure, which these runs then cannot have.
  bool lacks_client_of(const BriefAnswer& searched) const {
    return searched.has_client && scenario.clients.sessions.empty() && size.traffic == 0;
  }
  // Says that the procedure stops in most runs without a fault, as a clause, or returns "".
  std::string describe_usual_stop() const;
  // Returns the share of `count` in the runs. REQUIRES: runs > 0.
  double share(std::uint64_t count) const;
  // Returns the time per slot during which the fault does a damage that has this probability.
  sim::Duration scale_window(double probability) const;
};

// Uses the threads and the budget of `search`. The result does not depend on the number of threads
// or ranks, unless the budget ends the runs.
// REQUIRES: `target` is a scenario. ERRORS: throws InputError if the backend cannot run it.
Estimate estimate_frequency(const CheckTarget& target, const EstimateOptions& options,
                            const SearchOptions& search, const AnalysisContext& context = {});

struct DamageText {
  const char* word;    // for a table; in upper case for a failure
  const char* clause;  // "data is lost or unreadable"
};
DamageText describe_damage(Damage damage);
// Returns a short clause for all violations with this identify_damage() and property.
std::string describe_damage_kind(const properties::Violation& violation, const Extent& extent = {});

// The uncertainty of a frequency that is estimated from independent runs.

struct Interval {
  double low = 0, high = 1;  // probabilities, 0..1
};

// Returns the two-sided 95 % Clopper-Pearson interval, which UPPAAL's statistical queries also use.
// It contains the true probability in at least 95 % of all samples.
// REQUIRES: count <= runs, and runs > 0.
Interval compute_interval(std::uint64_t count, std::uint64_t runs);

// A lower bound is rounded down and an upper bound up, so that the printed claim still holds.
enum class Rounding : std::uint8_t { nearest, down, up };

// Returns "58 %". Below 2 % and above 99 %, the distance from 0 or 100 has two significant digits,
// as in "0.012 %" or "99.98 %". Only 0 and 1 are shown as "0 %" and "100 %".
// REQUIRES: 0 <= probability <= 1.
std::string format_percentage(double probability, Rounding rounding = Rounding::nearest);

}  // namespace slotlab::frequency
