// Decides which runs a comparison executes, and in which order:
//
//   1. the probes, each of which tests one rule (a behaviour that differs between releases)
//   2. the directed runs, the timed runs and the random walks (see suite.h)
//
// If a side is recorded, its transcripts are the only runs. SideRunner executes the runs, and
// ChangeFinder turns their mismatches into changes.
#include "tools/analysis/compare/compare.h"

#include <algorithm>
#include <span>
#include <utility>

#include "models/protocol/rules.h"
#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/os/clock.h"
#include "tools/analysis/compare/change_finder.h"
#include "tools/analysis/compare/side_runner.h"
#include "tools/analysis/compare/suite.h"

namespace slotlab::compare {
namespace {

constexpr std::size_t kEarlyStopBatch = 16, kMaxBatch = 256;  // in runs

// Tells whether it is known if the side has `rule`. For a binary, the probe "measures" that.
replay::RuleEvidence find_evidence(const Side& side, protocol::Rule rule) {
  if (!side.binary) return replay::RuleEvidence::measured;  // the rules of the model are known
  if (!side.measured) return replay::RuleEvidence::no_probe;
  return side.measured->rules[static_cast<std::size_t>(rule)].evidence;
}

// Returns the rules whose probe has a mismatch, or was not compared to its end.
std::set<protocol::Rule> find_suspect_rules(std::span<const TestRunPtr> probes,
                                            std::span<const RunComparison> results) {
  std::set<std::string> equal_runs;
  for (std::size_t i = 0; i < probes.size(); ++i) {
    const bool is_complete = results[i].why_incomplete.empty() && results[i].shared_crash.empty();
    if (is_complete && results[i].mismatches.empty()) equal_runs.insert(probes[i]->name);
  }
  std::set<protocol::Rule> rules;
  for (const replay::Probe& probe : replay::list_probes()) {
    if (!equal_runs.contains(make_probe_name(probe.rule))) rules.insert(probe.rule);
  }
  return rules;
}

Status decide_status(const Comparison& result, const CompareOptions& options) {
  if (!std::ranges::all_of(result.changes, &Change::is_accepted)) return Status::failed;
  for (const auto& [run, reason] : result.incomplete_runs) {
    if (!options.accepted.contains(run)) return Status::inconclusive;
  }
  const bool both_crash_at_start = result.events == 0 && !result.shared_crashes.empty();
  return both_crash_at_start || result.is_interrupted ? Status::inconclusive : Status::passed;
}

// Lists the runs of the group that `suite.only` starts with, or else one run of each group.
std::string suggest_runs(SuiteOptions suite) {
  const auto find_group = [](const std::string& name) { return name.substr(0, name.find('/')); };
  const std::string only = std::exchange(suite.only, "");
  std::map<std::string, std::vector<std::string>> groups = {{"walk", {"walk/SEED"}}};
  for (const auto& runs :
       {make_probe_runs(suite), make_directed_runs(suite), make_timed_runs(suite)}) {
    for (const TestRunPtr& run : runs) groups[find_group(run->name)].push_back(run->name);
  }
  if (const auto group = groups.find(find_group(only)); group != groups.end())
    return "; expected " + format_alternatives(group->second);
  std::vector<std::string> examples;
  for (const auto& [group, names] : groups) examples.push_back(names.front());
  return "; expected GROUP or GROUP/NAME, such as " + format_alternatives(examples) +
         "; '--only GROUP/' lists the names" +
         (suite.has_only_binaries ? "" : "; the group 'timed' needs two binaries");
}

class SideComparer {
 public:
  SideComparer(const CompareOptions& options, const AnalysisContext& context)
      : options_(options),
        context_(context),
        result_{.old_side = options.old_side, .new_side = options.new_side},
        suite_{.dialect = {},
               .only = options.only,
               .seed = options.seed,
               .walks = options.walks,
               .has_only_binaries = result_.has_two_binaries()},
        runner_(result_, options, context),
        finder_(result_, runner_) {}

  Comparison run() {
    try {
      if (result_.has_recordings()) {
        compare_recordings();
      } else {
        compare_suite();
      }
      describe_changes(finder_.groups(), runner_);
    } catch (const os::Interrupted&) {
      result_.is_interrupted = true;
    }
    // After an interrupt, it is unknown whether a change is one of the accepted ones.
    if (!result_.is_interrupted || options_.accepted.empty()) {
      for (const ChangeGroup& group : finder_.groups()) result_.changes.push_back(group.change);
    }
    if (!result_.is_interrupted && result_.runs.empty()) {
      if (options_.only.empty()) throw InputError("there is nothing to compare");
      const std::string hint =
          result_.has_recordings()
              ? "; expected a recorded server such as redis-7.0.15, or SERVER/FILE"
              : suggest_runs(suite_);
      throw InputError("--only: " + quote_input(options_.only) + " selects no run" + hint);
    }
    result_.stopped_early = finder_.should_stop();
    result_.status = decide_status(result_, options_);
    return std::move(result_);
  }

 private:
  bool is_binary_against_model() const { return result_.count_binaries() == 1; }

  void compare_recordings() {
    const Side& recorded = old_.is_recorded() ? old_ : new_;
    Side& other = old_.is_recorded() ? new_ : old_;
    if (other.binary) other.dialect = other.binary->dialect;
    suite_.dialect = other.dialect;
    compare_runs(make_recorded_runs(suite_, recorded.recordings));
  }

  // The runs are generated from the model, in the dialect `suite_.dialect`.
  void compare_suite() {
    if (is_binary_against_model()) {
      Side& model = old_.binary ? new_ : old_;
      set_dialects(/*server=*/old_.binary ? old_ : new_, model);
      suite_.dialect = model.dialect;
    } else {
      if (result_.has_two_binaries()) measure_rules(old_);  // The new one follows after the probes.
      suite_.dialect = old_.dialect;
    }
    const std::vector<TestRunPtr> probes = make_probe_runs(suite_);
    const std::vector<TestRunPtr> directed = make_directed_runs(suite_);
    std::vector<TestRunPtr> replayed = probes;
    replayed.insert(replayed.end(), directed.begin(), directed.end());
    if (finder_.stops_early()) {  // A change in the probes saves the directed runs.
      evaluate_probes(probes, runner_.compare_batch(probes));
      compare_runs(directed);
    } else {
      // One batch is faster, because runs with the same cluster can share one start of the servers.
      const std::vector<RunComparison> results = runner_.compare_batch(replayed);
      evaluate_probes(probes, std::span(results).first(probes.size()));
      finder_.attribute_runs(directed, std::span(results).subspan(probes.size()));
    }
    if (!finder_.should_stop()) compare_runs(make_timed_runs(suite_));
    if (!finder_.should_stop()) compare_walks(replayed);
  }

  // Prefers the walks that exercise behaviour which the `replayed` runs do not.
  void compare_walks(const std::vector<TestRunPtr>& replayed) {
    context_.on_progress("selecting walks");
    const std::vector<std::uint64_t> seeds = select_walks(suite_, replayed);
    // The constructor of a walk generates its events, so construct only one batch at a time.
    for (std::size_t first = 0; first < seeds.size() && !finder_.should_stop();
         first += kMaxBatch) {
      std::vector<TestRunPtr> walks;
      for (std::size_t i = first; i < std::min(first + kMaxBatch, seeds.size()); ++i) {
        runner_.check_interrupt();
        walks.push_back(std::make_shared<ReplayedRun>(seeds[i], suite_.dialect));
      }
      compare_runs(walks);
    }
  }

  void compare_runs(std::span<const TestRunPtr> runs) {
    const std::size_t max_size = finder_.stops_early() ? kEarlyStopBatch : kMaxBatch;
    while (!runs.empty() && !finder_.should_stop()) {
      const std::span<const TestRunPtr> batch = runs.first(std::min(runs.size(), max_size));
      finder_.attribute_runs(batch, runner_.compare_batch(batch));
      runs = runs.subspan(batch.size());
    }
  }

  void set_dialects(Side& server, Side& model) {
    // Measuring takes seconds. Walks against a given dialect do not need the measured rules.
    if (model.dialect.empty() || options_.only != "walk") {
      measure_rules(server);
    } else {
      server.dialect = server.binary->dialect;
    }
    if (model.dialect.empty()) model.dialect = server.dialect;
  }

  void measure_rules(Side& side) {
    context_.on_progress("measuring the rules of " + side.binary->description());
    side.measured = replay::measure_dialect(*side.binary, options_.interrupt);
    side.dialect = side.measured->name;
    runner_.check_interrupt();
  }

  // Measures the `suspects` on the new binary. Its other rules are those of the old one.
  void measure_new_binary(const std::set<protocol::Rule>& suspects) {
    context_.on_progress("measuring the rules of " + new_.binary->description());
    new_.measured =
        replay::measure_dialect(*new_.binary, options_.interrupt, *old_.measured, suspects);
    new_.dialect = new_.measured->name;
    runner_.check_interrupt();
  }

  void evaluate_probes(std::span<const TestRunPtr> probes, std::span<const RunComparison> results) {
    const std::set<protocol::Rule> suspects = find_suspect_rules(probes, results);
    if (result_.has_two_binaries()) measure_new_binary(suspects);
    finder_.find_changed_rules();
    finder_.attribute_runs(probes, results);
    // The measured rules of the sides can differ although the probes had no mismatch.
    for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
      const auto rule = static_cast<protocol::Rule>(i);
      if (!is_unreported(rule)) continue;
      const replay::RuleEvidence evidence = find_evidence(new_, rule);
      if (evidence == replay::RuleEvidence::measured && finder_.differs_in(rule)) {
        // Between a binary and the model, all runs must have the dialect of the model.
        if (!is_binary_against_model()) compare_probe_in_new_dialect(rule);
        if (!finder_.is_reported(rule)) finder_.report_rule(rule);
      } else if (evidence == replay::RuleEvidence::undecided) {
        // The new binary fits the model neither with nor without the rule. If it has agreed with
        // the old binary in the probe, no mismatch tells the user that.
        const bool binaries_agree = result_.has_two_binaries() && !suspects.contains(rule);
        if (binaries_agree) finder_.report_rule(rule).change.is_undecided = true;
      }
    }
  }

  // Whether the rule is selected and known for the old side, but no run has shown a change of it.
  bool is_unreported(protocol::Rule rule) {
    const std::string& only = options_.only;
    const bool is_selected = only.empty() || only == "probe" || only == make_new_probe_name(rule);
    const bool is_known = find_evidence(old_, rule) == replay::RuleEvidence::measured;
    return is_selected && is_known && !finder_.is_reported(rule);
  }

  // Looks for an example in the run "probe/RULE/new". A replay ignores heartbeats that the model
  // does not send, so some rules show only in a run that is generated from a dialect with the rule.
  void compare_probe_in_new_dialect(protocol::Rule rule) {
    const std::vector<TestRunPtr> runs = make_probe_runs(
        {.dialect = new_.dialect, .only = make_new_probe_name(rule)}, make_new_probe_name);
    finder_.attribute_runs(runs, runner_.compare_batch(runs));
  }

  const CompareOptions& options_;
  const AnalysisContext& context_;
  Comparison result_;  // `runner_` reads its sides, and `finder_` adds to its counts and lists
  Side& old_ = result_.old_side;
  Side& new_ = result_.new_side;
  SuiteOptions suite_;
  SideRunner runner_;
  ChangeFinder finder_;
};

}  // namespace

std::size_t Comparison::count_runs() const {
  std::size_t count = 0;
  for (const auto& group : runs) count += group.second;
  return count;
}

Comparison compare_sides(const CompareOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(!options.old_side.is_recorded() || !options.new_side.is_recorded());
  if (options.walks.value_or(0) > 0 && !options.only.empty() && !options.only.starts_with("walk")) {
    throw InputError("--walks has no effect with --only " + quote_input(options.only));
  }
  return SideComparer(options, context).run();
}

}  // namespace slotlab::compare
