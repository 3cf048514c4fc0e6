// The public API of Slotlab: model-checks Redis Cluster and Valkey scenarios from C++20.
// Link the CMake target slotlab::slotlab and include <slotlab.h>.
//
//   const auto report = slotlab::check(slotlab::Scenario::from_file("migration.yaml"));
//   EXPECT_TRUE(report.passed()) << report;
//
// The library prints nothing and installs no signal handlers. Equal inputs give equal reports at
// any thread count, unless a time limit, a memory limit or cancellation stops the search.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab {

// Invalid input. For an error in a scenario, what() is "FILE:LINE:COLUMN: MESSAGE". A violated
// property or an exhausted limit is a result, not an error.
class Error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// Statistics of a running search. The counts restart if the checker has to repeat the search with
// a weaker state-space reduction.
struct SearchProgress {
  std::uint64_t states = 0;  // Distinct states found so far.
  std::uint32_t depth = 0;   // Current breadth-first level, in events from the initial state.
  double seconds = 0;        // Elapsed wall time.
};

// When a limit or cancellation stops the search, undecided properties are inconclusive.
// If no limit is set, the exhaustive search stops after at most 10 million states. A scenario that
// is too large is also searched with delay bounding and random walks. Limits are polled, so a small
// search may finish despite them.
struct CheckOptions {
  // Server version to model, such as "redis-7.0". Default: the first one that the scenario lists.
  // The scenario's expectations apply only to the dialects that it lists.
  std::optional<std::string> dialect = {};
  std::optional<std::uint64_t> max_states = {};        // Positive; may be exceeded slightly.
  std::optional<std::uint32_t> max_depth = {};         // In events from the initial state.
  std::optional<double> max_seconds = {};              // Wall time; positive.
  std::optional<std::uint64_t> max_memory_bytes = {};  // Process-wide limit; positive.
  unsigned threads = 1;                                // 1 to 64.
  // Explores only the runs with at most this many delays; 0 to 100. A delay is one deviation from a
  // default schedule, such as a slow link. Overrides the scenario's `max-delays`.
  std::optional<std::uint32_t> max_delays = {};
  // Is called about twice a second on the calling thread, and must not throw. Only the exhaustive
  // search counts states and depth.
  std::function<void(const SearchProgress&)> on_progress = {};
  // Set the flag from any thread to stop the search. It must outlive the call to check().
  const std::atomic<bool>* cancel = nullptr;
  // The number of timed runs, 0 to 1,000,000, and the seed of the first. The default is that of the
  // command: up to 200, but none for a scenario with `check` and without `timed-runs`.
  std::optional<std::uint64_t> runs = {};
  std::uint64_t seed = 1;
};

// A `sometimes` property asks whether at least one run reaches a condition.
enum class Verdict : std::uint8_t {
  holds,         // Holds in all runs under Report::assumptions. For `sometimes`: reachable.
  violated,      // There is a counterexample. For `sometimes`: no run reaches the condition.
  inconclusive,  // The search stopped early, or never reached one of the faults or steps.
  bounded,       // No violation with up to Report::completed_delays delays. This is not a proof.
};

// In ascending order. See docs/reference/results.md.
enum class Severity : std::uint8_t {
  transient,   // The cluster recovers by itself, and nothing is lost.
  documented,  // A loss that the server's documentation permits.
  permanent,   // Any other damage that remains once the cluster is quiescent.
};

// A sequence of events that starts in the initial state.
struct EventSequence {
  // Labels for display, such as "operator -> A: CLUSTER SETSLOT 7 NODE B". Their wording may change
  // between versions.
  std::vector<std::string> events;
  // Set for an infinite run: the events from this index on repeat forever.
  std::optional<std::size_t> cycle_start;
  // True if the exhaustive search found the run. Other runs are shrunk, but need not be shortest.
  bool is_shortest = false;
};

struct PropertyReport {
  std::string name;  // For example "slot-has-owner" or "crashed leads to views-agree".
  Verdict verdict = Verdict::inconclusive;
  std::optional<Verdict> expected;   // From `expect`; unset for a dialect that is not listed.
  std::string summary;               // One line, such as "holds in all 1,909 states (as expected)".
  std::optional<Severity> severity;  // That of `counterexample`, the worst violation found.
  // A violating run. Set if a property other than `sometimes` is violated.
  std::optional<EventSequence> counterexample;
  // A run that reaches the condition. Set if a `sometimes` property holds.
  std::optional<EventSequence> witness;
};

struct Report {
  // The verdicts compared with the scenario's expectations. Without expectations, every property
  // must hold. `bounded` counts as `holds`. An expected outcome is compared with the worst one.
  enum class Status : std::uint8_t {
    passed,        // All verdicts are as expected. This includes expected violations.
    failed,        // At least one verdict is conclusive and not as expected.
    inconclusive,  // No verdict is unexpected, but at least one is inconclusive.
  };

  std::string title;    // The scenario's title.
  std::string dialect;  // The server version that was modelled.
  // These three cover the search and the timed runs; `properties` has only the search's verdicts.
  Status status = Status::inconclusive;
  std::string answer;   // The first words of the report of `check`, such as "FAIL".
  std::string outcome;  // A clause for display, such as "the key k is lost (1 delay)".
  std::uint64_t timed_runs = 0, damaged_runs = 0;  // All, and those with an outage or data loss.
  std::optional<std::uint64_t>
      seed;  // Of the timed run with `outcome`, if the search has missed it.
  std::vector<PropertyReport> properties;  // One for each entry of the scenario's `check`.
  // Restrictions on the explored behaviour, such as "failure detection off (no automatic
  // failover)". A verdict of `holds` is valid only under these and the scenario's fault bounds.
  std::vector<std::string> assumptions;
  std::uint64_t states = 0;  // Distinct states explored.
  bool complete = false;     // True if all reachable states were explored.
  // The greatest number of delays for which all runs were explored; unset if there is none.
  std::optional<std::uint32_t> completed_delays;
  std::uint64_t walks = 0;  // Completed random walks.

  // Returns false for both failed and inconclusive results.
  bool passed() const { return status == Status::passed; }
  // Returns the property with this name. ERRORS: throws Error if the scenario does not check it.
  const PropertyReport& property(std::string_view name) const;
};

// A parsed scenario: a cluster, an operator's procedure, faults and properties. It is immutable and
// cheap to copy. The YAML format is described in docs/reference/scenario-format.md.
class Scenario {
 public:
  // ERRORS: throws Error if the file is missing, unreadable or invalid.
  static Scenario from_file(const std::string& path);
  // Loads a scenario listed by `slotlab list scenarios`, such as "manual/wrong-order".
  // ERRORS: throws Error for an unknown name.
  static Scenario from_builtin(std::string_view name);
  // Parses YAML. `name` is the file name in error messages.
  // ERRORS: throws Error if the text is invalid.
  static Scenario from_text(std::string_view yaml, const std::string& name = "<text>");

  // Returns the dialects that the scenario has expectations for; never empty.
  std::vector<std::string> dialects() const;

 private:
  struct Data;
  Scenario() = default;
  friend Report check(const Scenario& input, const CheckOptions& options);

  std::shared_ptr<const Data> data_;
};

// Checks the scenario in one dialect, like `slotlab check FILE`.
// ERRORS: throws Error for an unknown dialect, an option that is out of range, or a scenario that
// cannot be built in the dialect.
Report check(const Scenario& input, const CheckOptions& options = {});

// Prints the status, verdicts, assumptions and counterexamples on several lines.
std::ostream& operator<<(std::ostream& out, const Report& report);
// Prints one numbered line per event.
std::ostream& operator<<(std::ostream& out, const EventSequence& sequence);
// These two print the name of the enumerator.
std::ostream& operator<<(std::ostream& out, Report::Status status);
std::ostream& operator<<(std::ostream& out, Verdict verdict);

}  // namespace slotlab
