// An ending is a way in which runs end, and a row of every report. Each timed run is in exactly
// one. A run of the search joins one, or adds one that has its needs instead of a count.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "tools/check/target/initial_orders.h"
#include "tools/check/timed/ordinary_run.h"

namespace slotlab {

using OutcomeCounts = std::map<OutcomeKind, std::uint64_t>;  // of timed runs; none of them is 0

// A counterexample, or the witness of a `sometimes` property.
struct SearchedRun {
  std::shared_ptr<const CheckTarget> target;  // The run replays only on this.
  std::size_t property = 0;                   // of `target`, or kNoProperty
  sim::PropertyResult result = {};            // It has the run, and the name to report it under.
  InitialOrder order = {};
  std::string order_text = {};    // "config epochs B 1, A 2; node IDs A1 < B"
  std::uint32_t delays = 0;       // How many delays the run needs.
  bool has_exact_delays = false;  // If false, `delays` is only a lower bound.
};

// The files with which `check` and `show` repeat a run.
struct SavedRun {
  std::string scenario = {};  // YAML, or ""
  std::optional<sim::Trace> trace = {};
  std::map<std::string, std::string> logs = {};  // by node or tool; untrusted
};

// One run.
struct Example {
  Finding finding;
  std::optional<SearchedRun> searched = {};
  std::optional<timed::RecordedRun> timed = {};  // It has no events until it is told.
  // It is listed only for damage that Redis Cluster permits, and that is worse than the failures.
  bool is_side_risk = false;
  // The rest is about a run of `fuzz` or `test`, or one with random timing.
  std::size_t size = 0;    // its operations or faults. The smallest run is the example.
  std::size_t number = 0;  // tells it from the other runs of its seed
  std::optional<std::size_t> shrunk_size = {};
  SavedRun saved = {};
};

// What the runs of an ending have in common. The later members are set only where they tell
// endings apart for a reader.
struct EndingKind {
  enum class Damage : std::uint8_t { none, failing_commands, unreadable, lost_writes, lost_keys };

  bool is_unknown = false;  // The runs have no verdict, and so no outcome.
  OutcomeKind outcome = OutcomeKind::done;
  bool is_failure = false;
  bool is_accepted = false;                 // They would be failures without --accept.
  OutcomeKind failure = OutcomeKind::done;  // the outcome of the damage that fails the check
  Damage damage = Damage::none;             // the worst
  bool has_unowned_slot = false;
  std::string property = {};             // whose violation the damage does not show
  properties::Excuse::Kind excuse = {};  // why the damage is no failure
  // For runs that are grouped by their violation:
  sim::Severity severity = {};
  std::string cause = {};  // such as the chain of reasons, or a server's failed assertion
  // For timed runs without a violation or damage:
  std::string stop = {};  // OperatorStop::place
  bool has_open_slot = false;
  std::set<std::string> owner_shards = {};  // the initial masters of the owners of the only slot

  auto operator<=>(const EndingKind&) const = default;
};

struct Ending : EndingKind {
  std::vector<Example> examples = {};  // The first is told. The others are runs of the search.
  std::map<std::string, sim::Severity> violated = {};  // the worst violation of each property

  // The rest is about its counted runs.
  std::uint64_t runs = 0, stopped_runs = 0;
  std::array<std::uint64_t, timed::kMeasureCount> least = {}, most = {};  // by Measure
  bool has_one_end = true;  // All have the same damage, or stop for the same reason.
  std::set<std::vector<std::string>> owners = {};  // the values of SlotState::owners

  const Finding& finding() const { return examples.front().finding; }
  const Example* find_example(auto Example::* source) const {  // the first from there, or null
    return find_first_if(examples, [&](const Example& each) { return (each.*source).has_value(); });
  }
  bool has_documented_damage() const {
    return !is_failure && !violated.empty() && outcome >= OutcomeKind::outage;
  }
};
using Endings = std::span<const Ending>;

// These return the ending of one run, with a count of 1. The second is for runs without an extent.
Ending make_timed_ending(const scenario::Scenario& scenario, const timed::OrdinaryRun& run);
Ending make_sampled_ending(Example example, const std::string& cause = {});
// Returns the finding of such a run. `end` is its outcome, unless the violation makes that worse.
Finding make_sampled_finding(const properties::Violation& violation, bool is_failure,
                             OutcomeKind end);
// Adds it to the ending of its kind, of which the simplest run is the example.
void count_run(Ending run, std::vector<Ending>& endings);
Ending make_ending(Example example);  // without a count
// Returns the ending that a run without a count joins, or null if it needs one of its own.
Ending* find_ending(std::vector<Ending>& endings, const Example& example);
void add_example(Example example, std::vector<Ending>& endings);
void merge_endings(const Ending& other, Ending& ending);  // Adds the runs, but not the examples.
// Puts those with a count first, and otherwise the better and the more frequent ones.
void sort_endings(std::vector<Ending>& endings);

OutcomeCounts count_outcomes(Endings endings);
std::uint64_t count_runs(Endings endings);
// Of equally frequent outcomes, returns the worse. Returns `done` if there is none.
OutcomeKind find_most_frequent(const OutcomeCounts& counts);
inline bool has_failure(Endings endings) { return contains(endings, true, &Ending::is_failure); }

std::vector<const Ending*> list_worst_first(Endings endings);  // only the failures

// Returns "data-loss" for the first ending with that outcome, and "data-loss-2" for the second.
std::string name_ending(Endings endings, std::size_t index);
// Returns the worst run of the search that is reported under this property, or null.
const Example* find_counterexample(Endings endings, const std::string& property);

}  // namespace slotlab
