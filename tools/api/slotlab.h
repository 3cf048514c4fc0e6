// The public API of Slotlab. Link the CMake target slotlab::slotlab and include <slotlab.h>.
// TestCluster executes one run of a Redis Cluster or Valkey step by step.
// check() searches the runs of a scenario:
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

// Invalid input, or a step of a TestCluster that has failed. For an error in a scenario, what() is
// "FILE:LINE:COLUMN: MESSAGE". A violated property or an exhausted limit is a result, not an error.
class Error : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// A cluster in virtual time, which a test drives step by step. Its nodes are the model's, or
// unmodified server binaries. The options and the steps determine the run.
//
//   TestCluster cluster({.masters = 3, .replicas = 1, .seed = seed});
//   cluster.migrate(7, "A", "B").through_step(3);
//   cluster.run("hold B any; B> CLUSTER SETSLOT 7 NODE B; crash B forever");
//   cluster.run("A> CLUSTER SETSLOT 7 NODE B; settle");
//   EXPECT_THAT(cluster.claimants(7), IsEmpty());
//
// ERRORS: every function throws Error, with the story so far, if it cannot do what it says. Only
// the thread that has created a cluster may use it.
class TestCluster {
 public:
  struct Options {
    // The masters are A, B, C and so on, with the config epochs 1, 2, 3 and equal shares of the
    // slots, in this order. The replicas of A are A1, A2 and so on. No node has a key.
    unsigned masters = 3;
    unsigned replicas = 0;   // of each master
    std::uint64_t seed = 1;  // of the latencies and timers
    std::string dialect =
        {};                   // the server version to model, such as "valkey-9"; default: "redis-8"
    std::string server = {};  // a redis-server or valkey-server to run instead of the model
    // YAML with keys of a scenario file that describe the nodes, such as `servers`. If it has
    // `cluster`, that replaces `masters` and `replicas`.
    std::string scenario = {};
  };

  // From the best to the worst. See docs/reference/results.md.
  enum class Outcome : std::uint8_t {
    done,
    unfinished,  // All keys are served, but a slot is open, views differ or a read was wrong.
    outage,      // The keys exist, but some commands fail until a person repairs the cluster.
    data_loss,   // A key, an acknowledged write or a whole shard is gone.
  };

  // How a run has ended. The keys are in ascending order.
  struct Ending {
    Outcome outcome = Outcome::done;
    std::vector<std::string> lost_keys;        // No running master has their latest write.
    std::vector<std::string> unreadable_keys;  // One has it, but a client does not get it.
  };

  // What has become of a whole migration, or of a tool.
  struct Result {
    std::string stop;          // such as "at step 4, where it waits forever"; "" if it has finished
    std::uint64_t writes = 0;  // of its clients, that were acknowledged
  };

  // The time from the reply to one of the six steps until the reply to a later one.
  struct Window {
    int after = 0;   // 0: from the start
    int before = 0;  // 0: until just after the end
  };

  // The six steps that move one slot. 1: IMPORTING on the destination. 2: MIGRATING on the source.
  // 3: MIGRATE of all keys. 4, 5 and 6: SETSLOT NODE on the destination, on the source, and on the
  // other running masters. It must not outlive its cluster.
  class [[nodiscard]] Migration {
   public:
    Migration& step(int number);          // executes this one, 1 to 6, in any order
    Migration& through_step(int number);  // executes those up to it that it has not yet executed

    // These say how run() is to migrate.
    Migration& atomically();  // with CLUSTER MIGRATION or MIGRATESLOTS
    Migration& by_reshard();  // with the model of `--cluster reshard`
    // Executes `steps`, such as "crash B forever", at a random instant of the run or the window.
    Migration& with_fault(const std::string& steps);
    Migration& with_fault(const std::string& steps, Window window);
    // Clients read and write keys of the slot meanwhile, and follow redirections.
    Migration& with_clients(unsigned commands_per_second = 10'000);

    // Executes the steps that remain in their order, until one fails or waits forever.
    Result run();

   private:
    friend TestCluster;
    Migration(TestCluster& cluster, int slot, std::string from, std::string to);

    TestCluster* cluster_;
    int slot_;
    std::string from_, to_;
    std::vector<int> executed_;
    bool is_atomic_ = false, is_reshard_ = false;
    std::optional<std::string> fault_;
    Window window_;
    unsigned traffic_ = 0;
  };

  TestCluster();
  explicit TestCluster(const Options& options);
  TestCluster(const TestCluster&) = delete;
  TestCluster& operator=(const TestCluster&) = delete;
  ~TestCluster();

  // Executes steps such as "A> GET k; crash B forever; settle"; see docs/reference/api.md. A step
  // fails if it is impossible, or its command gets an error reply or none, unless it begins with
  // "try". Returns the reply to the last step, with names for IDs and addresses: "OK", "3",
  // "(nil)", "MOVED 7 B". The elements of an array are separated by spaces. Without a reply,
  // returns "".
  std::string run(std::string_view steps);
  // Sends one command, whose arguments need no quotes.
  std::string send(const std::string& node, const std::vector<std::string>& command);
  // Like run(), but the last step must get an error reply. Returns that.
  std::string expect_error(std::string_view steps);
  // Sends nothing until a step of the result is executed.
  Migration migrate(int slot, const std::string& from, const std::string& to);

  // Lets the cluster settle, and runs the model of "resume" (slotlab-resume) or "fix" (--cluster
  // fix). If a master has crashed forever, the tool gets the option that lets it go on without it.
  Result run_tool(const std::string& name);

  // Returns the owner of the slot in the view of a running node, or "" if it lists none.
  std::string owner(int slot, const std::string& in_view_of);
  // Returns the running masters that own the slot in their own view, in the order of the nodes.
  std::vector<std::string> claimants(int slot);
  // Returns the config epoch that a running master has, or that a replica lists for its master.
  std::uint64_t config_epoch(const std::string& node);
  // Evaluates a property of the nodes' present views, such as "slot-has-owner" or "views-agree".
  // A node that is down must have crashed forever, since it would otherwise count with its slots.
  bool holds(std::string_view property);
  // Lets the cluster settle, reads all keys as a client would, and judges the run. A node that is
  // down must have crashed forever. None may be paused, and no messages between two may be held.
  // The keys must have been written by SET, MSET or DEL, without options or a transaction.
  Outcome outcome();
  Ending ending();  // likewise, with the keys that are damaged

  // Returns the server version, such as "redis-8" or "valkey-9.1.0".
  const std::string& dialect() const;
  // Returns the steps so far with their times and replies, and then the state of each node.
  std::string story() const;
  // Returns a key in the slot. The keys of one slot differ in `name`.
  static std::string key(int slot, std::string_view name = "");

  // How a test framework shows the story of a failed test. The end of this file sets it.
  struct Reporter {
    int (*count_failures)();  // of the present test; null if a failure is an exception
    void (*report)(const std::string& story);
  };
  static bool add_reporter(Reporter reporter);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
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
// These three print the name of the enumerator.
std::ostream& operator<<(std::ostream& out, TestCluster::Outcome outcome);
std::ostream& operator<<(std::ostream& out, Report::Status status);
std::ostream& operator<<(std::ostream& out, Verdict verdict);

// If GoogleTest or RapidCheck is included first, a failed assertion shows the story of each
// TestCluster that exists at that time.
#ifdef GTEST_TEST
inline const bool kReportsToGoogleTest = TestCluster::add_reporter(
    {[] {
       const testing::TestInfo* const test = testing::UnitTest::GetInstance()->current_test_info();
       int failures = 0;
       for (int i = 0; test != nullptr && i < test->result()->total_part_count(); ++i)
         failures += test->result()->GetTestPartResult(i).failed();
       return failures;
     },
     [](const std::string& story) { ADD_FAILURE_AT(nullptr, -1) << story; }});
#endif
#ifdef RC_LOG
inline const bool kReportsToRapidCheck =
    TestCluster::add_reporter({nullptr, [](const std::string& story) { RC_LOG() << story; }});
#endif

}  // namespace slotlab
