// The input of a check.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tools/check/answer/decision.h"
#include "tools/check/experiment/estimate.h"
#include "tools/check/target/variation.h"

namespace slotlab {

struct CheckResult;
struct Question;
struct ServerEvidence;  // see tools/servers/confirm/server_check.h

// What binaries have shown.
struct ServerResult {
  // The runs of the model that they have not refuted, and their own runs with random timing.
  std::vector<Example> examples;
  std::shared_ptr<const ServerEvidence> evidence;
  std::string name;           // "redis 8.8.0"
  bool shows_runs = false;    // See Coverage::is_server_sample.
  bool has_doubt = false;     // A replay or those runs have no result.
  bool has_diverged = false;  // The binary leaves a counterexample, so its other runs decide.
};

// The jobs that need server binaries, which WebAssembly and the installed library cannot run.
// ERRORS: the functions throw InputError for an input that cannot run on the binaries.
class Servers {
 public:
  virtual ~Servers() = default;
  // Returns the dialect that has the rules of the binary. The first call takes a few seconds.
  // The rules that it cannot measure within `budget` are those of the binary's version.
  virtual std::string measure_dialect(const sim::Budget& budget) = 0;
  // Whether the file is a trace, or a scenario that only binaries can run.
  virtual bool skips_search(const std::string& path) const = 0;
  // Replays the counterexamples of `model`, which may be null, and makes runs with random timing.
  virtual ServerResult confirm(const Question& question, const CheckResult* model,
                               const AnalysisContext& context) const = 0;
  virtual timed::Backend make_backend() const = 0;  // for the timed runs
};

enum class TimedRuns : std::uint8_t {
  none,
  // A scenario with its own properties has them only if the search drops nodes, slots or keys, or
  // with a `timed-runs` section, Question::runs or Question::seed.
  usual,
  always,
};

// See alternatives.h.
struct AlternativeRequest {
  std::optional<Variation> standard = {};  // the options of a question without a file
  bool varies_server = true;
  std::uint64_t seed = 1;
};

// The evidence that a caller wants. It takes time, but does not change the answer or the status.
struct WantedEvidence {
  bool causes = false;           // the stories and needs of the search's runs, unless it passes
  bool expected_causes = false;  // also if it passes
  bool joined_runs = false;      // Its runs are shrunk even if they join an ending of timed runs.
  bool story = false;            // of the told ending, if that has timed runs
  bool all_stories = false;      // of every ending that has some
  bool plot = false;             // of those runs
  bool comparison = false;       // of the steps with the documented ones
  bool recoveries = false;
  std::optional<AlternativeRequest> alternatives = {};  // only on the model
};

struct Question {
  std::optional<CheckTarget> target = {};
  std::string file = {};  // Instead of a target: a path for which Servers::skips_search() holds.
  SearchOptions search = {};                 // Its threads, budget and `fail_on` apply to all jobs.
  std::optional<std::string> property = {};  // whose run is reported
  std::optional<std::string> ending = {};    // whose run is reported; see name_ending()
  std::optional<std::string> goal = {};      // a state to reach; replaces the properties
  // The search has all nodes and, if it can hold them, all moving slots and all keys.
  bool is_unreduced = false;
  // The user has not said how large the cluster is. If it has no failure, one with two more shards
  // is searched too, and the result has that target if it is worse. See add_shards().
  bool has_open_size = false;
  TimedRuns timed_runs = TimedRuns::usual;
  // The number of timed and of random runs, 1..timed::kMaxRuns, and their first seed.
  std::optional<std::uint64_t> runs = {}, seed = {};
  const Servers* servers = nullptr;  // null: only the model
  WantedEvidence wants = {};
  bool drops_expect = false;       // set by prepare_question(): that of the file does not apply
  std::uint64_t work_per_run = 0;  // predicted by prepare_question(); 0 without timed runs

  std::uint64_t work_share() const { return search.work / kWorkShares; }
  // Whether one timed run and its recording leave only one share of the budget, for level 0. A user
  // who gives the number of runs has accepted their cost.
  bool is_oversized() const { return !runs && work_per_run > 2 * work_share(); }
};

bool needs_timed_runs(const Question& question);
bool allows_timed_runs(const Question& question);  // for example, to try a proof

// Returns the question with its target as the search has it: reduced, and with the goal.
// REQUIRES: it has a target, or a file and servers.
// ERRORS: throws InputError for an unknown property, an invalid goal, a bound on the delays of a
// textbook model, or too little memory for a timed run.
Question prepare_question(Question question);

// Returns the bound that the command line or the scenario gives, if any.
std::optional<std::uint32_t> find_requested_delays(const Question& question);
Expectation make_expectation(const Question& question);
timed::Backend select_backend(const Question& question);
// Returns the outcome that the scenario expects, if the question is that of its default checks.
std::optional<OutcomeKind> find_expected_outcome(const Question& question);

}  // namespace slotlab
