// Answers a question: whether a scenario can do damage, why, and how often. The commands, the page
// and the public API all get their answer here. See docs/reference/results.md.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/cause/variants.h"
#include "tools/analysis/check/alternatives.h"
#include "tools/analysis/frequency/estimate.h"

namespace slotlab {

struct Question;
struct ServerEvidence;  // see ../confirm/server_check.h

struct ServerResult {
  BriefAnswer verdict;  // It replaces that of the search.
  std::shared_ptr<const ServerEvidence> evidence;
  bool shows_runs = false;    // The verdict is that of the runs with random timing.
  bool has_diverged = false;  // The binary leaves a counterexample, so its other runs decide.
};

// The stages that need server binaries, which WebAssembly and the installed library cannot run.
// ERRORS: the functions throw InputError for an input that cannot run on the binaries.
class Servers {
 public:
  virtual ~Servers() = default;
  // Returns the dialect that has the rules of the binary. The first call takes a few seconds.
  // The rules that it cannot measure within `budget` are those of the binary's version.
  virtual std::string measure_dialect(const sim::Budget& budget) = 0;
  // Whether the file is a trace, or a scenario that only binaries can run.
  virtual bool skips_search(const std::string& path) const = 0;
  // Replays the counterexamples of the search, and makes runs with random timing.
  virtual ServerResult confirm(const Question& question, const std::optional<SearchResult>& search,
                               const AnalysisContext& context) const = 0;
  virtual frequency::Backend make_backend() const = 0;  // for the timed runs
};

enum class TimedRuns : std::uint8_t {
  none,
  // A scenario with its own properties has them only if the search drops slots or keys, or with a
  // `timed-runs` section, Question::runs or Question::seed.
  usual,
  always,
};

// The evidence that a caller wants. It takes time, but does not change the answer or the status.
struct WantedEvidence {
  bool causes = false;           // of the counterexamples, unless the check passes
  bool expected_causes = false;  // also if it passes
  bool advice = false;           // fixes, and the comparison with the documented steps
  bool frequency = false;        // timed runs even if an earlier stage has found a failure
  bool example = false;          // see CheckResult, if a timed run decides the verdict
  bool any_example = false;      // also if none does
  bool plot = false;             // of the example
  bool recoveries = false;       // only on the model
  std::optional<AlternativeRequest> alternatives = {};  // only on the model
};

struct Question {
  std::optional<CheckTarget> target = {};
  std::string file = {};  // Instead of a target: a path for which Servers::skips_search() holds.
  SearchOptions search = {};  // Its threads, budget and `fail_on` apply to all stages.
  std::optional<std::string> property = {};  // whose run is reported
  std::optional<std::string> goal = {};      // a state to reach; replaces the properties
  // The search has all nodes and, if it can hold them, all moving slots and all keys.
  bool is_unreduced = false;
  // The user has not said how large the cluster is. If the search finds no failure, it is repeated
  // with two more shards, and the result has that target if it is worse. See add_shards().
  bool has_open_size = false;
  TimedRuns timed_runs = TimedRuns::usual;
  // The number of timed and of random runs, 1..frequency::kMaxRuns, and their first seed.
  std::optional<std::uint64_t> runs = {}, seed = {};
  std::uint64_t max_default_runs = frequency::kMaxDefaultRuns;
  const Servers* servers = nullptr;  // null: only the model
  WantedEvidence wants = {};
};

// The result of each stage that has run, and the verdict of all. Callers only read it.
struct CheckResult {
  Question question;                        // with the target as it was searched
  std::optional<SearchResult> search = {};  // with the run to explain; unset without a target
  std::map<OutcomeKind, BriefAnswer> counterexamples = {};  // by the outcome of their failure
  std::string unsearched = {};  // why the search may have missed a worse outcome, or ""
  std::vector<std::string> fixes = {};
  ProcedureComparison comparison = {};
  std::optional<ServerResult> server = {};
  BriefAnswer untimed_verdict = {};  // of the stages above
  std::optional<frequency::Estimate> estimate = {};
  BriefAnswer verdict = {};  // The first line of a report and the exit status follow from this.
  // The worst timed run, if possible with the outcome of the verdict. It has no events if the
  // budget ended before it.
  std::optional<frequency::RecordedRun> example = {};
  frequency::Recoveries recoveries = {};
  std::vector<Alternative> alternatives = {};

  const CheckTarget& target() const { return question.target.value(); }
  bool is_decided_by_timed_runs() const {
    return verdict.seed || verdict.answer != untimed_verdict.answer ||
           verdict.status != untimed_verdict.status;
  }
};

// REQUIRES: the question has a target, or a file and servers.
// ERRORS: throws InputError for an unknown property or an invalid goal, and as Servers does.
CheckResult answer_question(Question question, AnalysisContext context = {});

// Returns the trace of a timed run of `target`, with the settings "backend", "answer", "outcome",
// "cause" and "unchecked". It names a property if the run is a failure.
sim::Trace make_timed_trace(const CheckTarget& target, const frequency::RecordedRun& run,
                            const std::string& server, std::optional<sim::Severity> fail_on);

}  // namespace slotlab
