// Decides which runs a comparison executes, and in which order:
//
//   1. the probes, each of which tests one rule (a behaviour that differs between releases)
//   2. the directed runs, the user's own runs, the timed runs and the random walks (see suite.h)
//   3. between two binaries, the runs that look for damage (see damage_runs.h)
//
// If a side is recorded, its transcripts are the only runs. SideRunner executes the runs, and
// ChangeFinder sorts their mismatches into groups, one for each change.
#include "tools/servers/compare/compare.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/servers/compare/change_finder.h"
#include "tools/servers/compare/damage_runs.h"
#include "tools/servers/compare/side_runner.h"
#include "tools/servers/compare/suite.h"

namespace slotlab::compare {
namespace {

constexpr std::size_t kEarlyStopBatch = 16, kMaxBatch = 256;  // in runs

// A rule of a binary is measured by comparing the binary with the model, with and without the rule.
// Where that gives no answer, the binary's dialect only assumes the rule from the version number.
enum class MeasuredChange : std::uint8_t {
  none,            // the sides agree, or the rule is only assumed
  gained_or_lost,  // one side certainly has the rule, and the other certainly lacks it
  undecided,  // the old binary fits the model, but the new one neither with nor without the rule
};

bool has_evidence(const Side& side, protocol::Rule rule, replay::RuleEvidence evidence) {
  return side.measured && side.measured->rules[static_cast<std::size_t>(rule)].evidence == evidence;
}

bool is_unobservable(const Side& side, protocol::Rule rule) {
  return has_evidence(side, rule, replay::RuleEvidence::no_effect) ||
         has_evidence(side, rule, replay::RuleEvidence::undecided);
}

MeasuredChange find_measured_change(const Comparison& sides, protocol::Rule rule) {
  const auto is_certain = [&](const Side& side) {
    return side.is_model() || has_evidence(side, rule, replay::RuleEvidence::measured);
  };
  if (!is_certain(sides.old_side)) return MeasuredChange::none;
  if (is_certain(sides.new_side) && sides.list_changed_rules().contains(rule))
    return MeasuredChange::gained_or_lost;
  if (sides.has_two_binaries() &&
      has_evidence(sides.new_side, rule, replay::RuleEvidence::undecided))
    return MeasuredChange::undecided;
  return MeasuredChange::none;
}

// Returns the rules whose probe has a mismatch, has ended early, or is not among `probes`.
std::set<protocol::Rule> find_suspect_rules(std::span<const TestCasePtr> probes,
                                            std::span<const RunComparison> results) {
  std::set<protocol::Rule> rules;
  for (const replay::Probe& probe : replay::list_probes()) rules.insert(probe.rule);
  for (std::size_t i = 0; i < probes.size(); ++i) {
    const bool is_complete = !results[i].why_incomplete && !results[i].shared_crash;
    if (is_complete && results[i].mismatches.empty()) rules.erase(*probes[i]->probed_rule);
  }
  return rules;
}

std::string name_new_side_probe(protocol::Rule rule) {
  return "probe/" + std::string(rule_name(rule)) + "/new";
}

AnalysisStatus decide_status(const Comparison& result, const CompareOptions& options) {
  if (!std::ranges::all_of(result.changes, &Change::is_accepted)) return AnalysisStatus::failed;
  if (result.damage && result.damage->status() != AnalysisStatus::passed)
    return result.damage->status();
  for (const auto& [run, reason] : result.incomplete_runs) {
    if (!options.accepted.contains(run)) return AnalysisStatus::inconclusive;
  }
  const bool both_crash_at_start = result.events == 0 && !result.shared_crashes.empty();
  return both_crash_at_start || result.is_interrupted ? AnalysisStatus::inconclusive
                                                      : AnalysisStatus::passed;
}

// Lists the runs of the group that `suite.only` starts with, or else one run of each group.
std::string suggest_runs(SuiteOptions suite, const OwnRuns& own) {
  const std::string only = std::exchange(suite.only, "");
  std::map<std::string, std::vector<std::string>> groups = {{"walk", {"walk/SEED"}}};
  for (const auto& runs : {make_probe_runs(suite), make_directed_runs(suite),
                           make_timed_runs(suite), make_own_runs(suite, own)}) {
    for (const TestCasePtr& run : runs) groups[run->group()].push_back(run->name);
  }
  if (suite.has_only_binaries) {
    for (const run::ExperimentPtr& each : make_migration_experiments(suite, true))
      append_if_absent(groups["damage"], "damage/" + each->plan.family);
  }
  if (const auto* selected = find_or_null(groups, only.substr(0, only.find('/'))))
    return "; expected " + format_alternatives(*selected);
  std::vector<std::string> examples;
  for (const auto& [group, names] : groups) examples.push_back(names.front());
  return "; expected GROUP or GROUP/NAME, such as " + format_alternatives(examples) +
         "; '--only GROUP/' lists the names" +
         (suite.has_only_binaries ? "" : "; 'timed' and 'damage' need two binaries");
}

// A binary that cannot start would fail every run for the same reason.
void require_start(const cluster::ServerBinary& binary) try {
  cluster::ProcessCluster servers(steps::load_run_cluster("cluster: {A: {slots: [0-16383]}}"),
                                  {.binaries = {{"", binary}}});
  if (!servers.failures().empty()) throw InputError(servers.failures().front().summary);
} catch (const InputError& error) {
  throw InputError(printable(fmt::format("{} cannot start: {}", binary.path, error.what())));
}

// Counts the code that the runs execute on the new binary. The sides share servers of the same
// path.
void track_new_coverage(Side& old_side, Side& new_side) {
  if (!new_side.binary) return;
  new_side.binary->coverage = sim::process::track_coverage(new_side.binary->path);
  if (old_side.binary && old_side.binary->path == new_side.binary->path)
    old_side.binary->coverage = new_side.binary->coverage;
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
    for (const Side* side : {&old_, &new_}) {
      if (side->binary) require_start(*side->binary);
    }
    track_new_coverage(old_, new_);
    try {
      const sim::BudgetScope scope({.interrupt = options_.interrupt});
      suite_.dialect = determine_dialects();
      if (result_.has_recordings()) {
        compare_runs(make_recorded_runs(suite_, (old_.is_recorded() ? old_ : new_).recordings));
      } else if (!is_only_damage()) {
        compare_suite();
      }
      prepare_for_report(finder_.groups(), runner_);
      if (result_.has_two_binaries() && !finder_.should_stop()) result_.damage = compare_damage();
      if (result_.damage && result_.damage->stopped_by) result_.is_interrupted = true;
      if (result_.has_two_binaries()) add_new_crashes();
    } catch (const sim::BudgetExceeded&) {
      result_.is_interrupted = true;
    }
    // After an interrupt, it is unknown whether a change is one of the accepted ones.
    if (!result_.is_interrupted || result_.damage || options_.accepted.empty())
      result_.changes = map_to_vector(finder_.groups(), &ChangeGroup::change);
    if (!result_.is_interrupted && result_.runs.empty() &&
        (!result_.damage || result_.damage->runs.empty())) {
      if (options_.only.empty()) throw InputError("there is nothing to compare");
      const std::string hint =
          result_.has_recordings()
              ? "; expected a recorded server such as redis-7.0.15, or SERVER/FILE"
              : suggest_runs(suite_, options_.own_runs);
      throw InputError("--only: " + quote_input(options_.only) + " selects no run" + hint);
    }
    if (new_.binary && new_.binary->coverage) {
      sim::process::save_coverage({.path = new_.binary->path,
                                   .args = {"redis-server", "--version"},
                                   .coverage = new_.binary->coverage});
      result_.has_saved_coverage = true;
    }
    result_.stopped_early = finder_.should_stop();
    result_.status = decide_status(result_, options_);
    return std::move(result_);
  }

 private:
  bool is_only_damage() const { return split(options_.only, '/').front() == "damage"; }

  // Fills in the dialects of the sides, and returns the one for which the runs are built.
  std::string determine_dialects() {
    if (result_.has_recordings()) {
      Side& other = old_.is_recorded() ? new_ : old_;
      if (other.binary) other.dialect = other.binary->dialect;
      return other.dialect;
    }
    if (old_.is_model() && new_.is_model()) return old_.dialect;
    if (result_.has_two_binaries() && is_only_damage()) {
      new_.dialect = new_.binary->dialect;
      return old_.dialect = old_.binary->dialect;
    }
    if (result_.has_two_binaries()) {
      measure_rules(old_);  // The new binary is measured later, where the probes show a difference.
      return old_.dialect;
    }
    Side& server = old_.binary ? old_ : new_;
    Side& model = old_.binary ? new_ : old_;
    // Measuring takes seconds, which a plain series of walks against a given dialect does not need.
    if (options_.only == "walk" && !model.dialect.empty()) {
      server.dialect = server.binary->dialect;  // the dialect of its version number
    } else {
      measure_rules(server);
    }
    if (model.dialect.empty()) model.dialect = server.dialect;
    return model.dialect;
  }

  void compare_suite() {
    const std::vector<TestCasePtr> probes = make_probe_runs(suite_);
    const std::vector<TestCasePtr> directed = make_directed_runs(suite_);
    std::vector<TestCasePtr> fixed_runs = probes;
    append_range(fixed_runs, directed);
    if (finder_.stops_early()) {  // A change in the probes saves the directed runs.
      compare_rules(probes, runner_.compare_batch(probes));
      compare_runs(directed);
    } else {
      // One batch is faster, because runs with the same cluster can share one start of the servers.
      const std::vector<RunComparison> results = runner_.compare_batch(fixed_runs);
      compare_rules(probes, std::span(results).first(probes.size()));
      finder_.attribute_runs(directed, std::span(results).subspan(probes.size()));
    }
    if (!finder_.should_stop()) compare_runs(make_own_runs(suite_, options_.own_runs));
    if (!finder_.should_stop()) compare_runs(make_timed_runs(suite_));
    if (!finder_.should_stop()) compare_walks(fixed_runs);
  }

  run::DamageComparison compare_damage() {
    run::DamageComparer comparer({.new_binaries = {{"", *new_.binary}},
                                  .old_binaries = {{"", *old_.binary}},
                                  .accepted = options_.accepted,
                                  .threads = options_.threads,
                                  .budget = {.interrupt = options_.interrupt}},
                                 context_);
    std::vector<run::ExperimentPtr> experiments = make_own_experiments(suite_, options_.own_runs);
    SuiteOptions suite = suite_;
    suite.dialect = new_.binary->dialect;  // It only labels the scenarios.
    append_range(experiments,
                 make_migration_experiments(suite, run::has_atomic_migration(*old_.binary) &&
                                                       run::has_atomic_migration(*new_.binary)));
    // If the cluster never becomes stable, each run is long and has no outcome, so a few come
    // first.
    const std::size_t first = std::min<std::size_t>(experiments.size(), 24);
    comparer.add_experiments(std::span(experiments).first(first));
    if (!comparer.is_worse(run::DamageKind::Rank::unstable))
      comparer.add_experiments(std::span(experiments).subspan(first));
    // A script is the better story, since `check` can repeat it.
    if (!comparer.is_worse() && !comparer.has_stopped())
      comparer.add_experiments(make_continuations(finder_.groups(), runner_));
    return comparer.finish();
  }

  // This is also done after an early stop, which leaves all other damage unknown.
  void add_new_crashes() {
    run::DamageComparison damage = result_.damage.value_or(run::DamageComparison());
    for (const Occurrence& crash : finder_.new_crashes()) add_new_crash(crash, runner_, damage);
    if (result_.damage || !damage.worse.empty()) result_.damage = std::move(damage);
  }

  // Prefers the walks that exercise behaviour which the `fixed_runs` do not.
  void compare_walks(const std::vector<TestCasePtr>& fixed_runs) {
    runner_.show_progress("selecting walks");
    const std::vector<std::uint64_t> seeds = select_walks(suite_, fixed_runs);
    // The constructor of a walk generates its events, so construct only one batch at a time.
    for (std::size_t next = 0; next < seeds.size() && !finder_.should_stop();) {
      std::vector<TestCasePtr> walks;
      for (; next < seeds.size() && walks.size() < kMaxBatch; ++next) {
        sim::BudgetScope::check();
        walks.push_back(std::make_shared<ReplayedRun>(seeds[next], suite_.dialect));
      }
      compare_runs(walks);
    }
  }

  void compare_runs(std::span<const TestCasePtr> runs) {
    const std::size_t max_size = finder_.stops_early() ? kEarlyStopBatch : kMaxBatch;
    while (!runs.empty() && !finder_.should_stop()) {
      const std::span<const TestCasePtr> batch = runs.first(std::min(runs.size(), max_size));
      finder_.attribute_runs(batch, runner_.compare_batch(batch));
      runs = runs.subspan(batch.size());
    }
  }

  // Rules outside `suspects` may be copied from `similar`, the result for another binary.
  void measure_rules(Side& side, const replay::MeasuredDialect& similar = {},
                     const std::set<protocol::Rule>& suspects = {}) {
    runner_.show_progress("measuring the rules of " + side.binary->description());
    cluster::ServerBinary binary = *side.binary;
    binary.coverage = nullptr;  // These replays are not compared with the other side.
    side.measured = replay::measure_dialect(binary, similar, suspects);
    side.dialect = side.measured->name;
    sim::BudgetScope::check();
  }

  // Reports the mismatches of the probes, and then the changes that only the measurements show.
  void compare_rules(std::span<const TestCasePtr> probes, std::span<const RunComparison> results) {
    const std::set<protocol::Rule> suspects = find_suspect_rules(probes, results);
    if (result_.has_two_binaries()) measure_rules(new_, *old_.measured, suspects);
    finder_.attribute_runs(probes, results);
    for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
      const auto rule = static_cast<protocol::Rule>(i);
      const bool is_selected = suite_.selects("probe") || suite_.only == name_new_side_probe(rule);
      const bool is_reported = finder_.find_group(result_.find_reported_rule(rule)) != nullptr;
      if (is_reported || !is_selected) continue;
      const MeasuredChange change = find_measured_change(result_, rule);
      if (change == MeasuredChange::gained_or_lost) add_gained_or_lost_rule(rule);
      // For a suspect, attribute_runs() has already reported what went wrong in the probe.
      if (change == MeasuredChange::undecided && !suspects.contains(rule))
        finder_.add_group(rule).change.is_undecided = true;
    }
  }

  // Suppose that only the new side sends a certain heartbeat. The probe was built for the old side,
  // so it ignores that heartbeat. A second probe, built for the new side, can give an example.
  void add_gained_or_lost_rule(protocol::Rule rule) {
    // To compare the model with a binary, every run must be built for the model's dialect.
    const bool is_model_against_binary = result_.count_binaries() == 1;
    if (!is_model_against_binary) {
      const SuiteOptions suite{.dialect = new_.dialect, .only = name_new_side_probe(rule)};
      const auto runs = make_probe_runs(suite, /*name_suffix=*/"/new");
      finder_.attribute_runs(runs, runner_.compare_batch(runs));
    }
    if (finder_.find_group(rule) == nullptr) finder_.add_group(rule);  // It has no example.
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

std::set<protocol::Rule> Comparison::list_changed_rules() const {
  if (has_recordings()) return {};
  std::set<protocol::Rule> changed;
  const protocol::Dialect before = *protocol::find_dialect(old_side.dialect);
  const protocol::Dialect after = *protocol::find_dialect(new_side.dialect);
  for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
    const auto rule = static_cast<protocol::Rule>(i);
    const bool is_guessed = is_unobservable(old_side, rule) || is_unobservable(new_side, rule);
    if (before.rules[i] != after.rules[i] && !(has_two_binaries() && is_guessed))
      changed.insert(rule);
  }
  return changed;
}

protocol::Rule Comparison::find_reported_rule(protocol::Rule rule) const {
  const replay::Probe* probe = find_by(replay::list_probes(), &replay::Probe::rule, rule);
  if (!has_two_binaries() || probe == nullptr || !probe->implies) return rule;
  return list_changed_rules().contains(*probe->implies) ? *probe->implies : rule;
}

Comparison compare_sides(const CompareOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(!options.old_side.is_recorded() || !options.new_side.is_recorded());
  SIM_ASSERT(options.own_runs.empty() || (options.old_side.binary && options.new_side.binary));
  if (options.walks.value_or(0) > 0 && !options.only.empty() && !options.only.starts_with("walk")) {
    throw InputError("--walks has no effect with --only " + quote_input(options.only));
  }
  return SideComparer(options, context).run();
}

}  // namespace slotlab::compare
