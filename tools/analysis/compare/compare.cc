#include "tools/analysis/compare/compare.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <numeric>
#include <span>
#include <utility>

#include "models/protocol/rules.h"
#include "sim/base/printable.h"
#include "sim/os/clock.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/compare/suite.h"

namespace slotlab::compare {
namespace {

using protocol::Rule;

// A patch that draws one more random number changes gossip and election delays. A mismatch counts
// only if the old side has the same value with all seeds, and the new side with none of them. For a
// random value, the probability of that is at most 4^-seeds. A replay leaves little to chance.
constexpr std::uint64_t kTimedSeeds = 8, kReplaySeeds = 5;
constexpr std::uint64_t kSeedsAfterFailure = 3;  // they cannot change the exit status
constexpr std::size_t kEarlyStopBatch = 16, kMaxBatch = 256;
// The number of candidates that shrinking executes for the first changes.
constexpr std::size_t kShrinkBudgets[] = {24, 8, 8};
constexpr const char* kNewProbeSuffix = "/new";  // a probe in the dialect of the new side

struct TaskOutput {
  std::vector<RunComparison> runs;
  std::string error;  // a value, so that all ranks stop together
  bool is_interrupted = false;
  auto members() { return std::tie(runs, error, is_interrupted); }
};

struct RecordPair {
  Record old_record, new_record;
  RunComparison compare() const { return compare_records(old_record, new_record); }
};

class SideComparer {
 public:
  SideComparer(const CompareOptions& options, const AnalysisContext& context)
      : options_(options),
        context_(context),
        old_(result_.old_side = options.old_side),
        new_(result_.new_side = options.new_side) {}

  Comparison run() {
    try {
      execute_suite();
      os::run_pinned_workers(1, [&](unsigned) { describe_changes(); });
    } catch (const os::Interrupted&) {
      result_.is_interrupted = true;
    }
    if (!result_.is_interrupted && result_.runs.empty()) {
      throw InputError(
          options_.only.empty()
              ? "there is nothing to compare"
              : "--only: " + quote_input(options_.only) +
                    " selects no run; expected probe, directed, generated, "
                    "transcript, walk, timed (with two binaries), or a name from a report");
    }
    if (has_failed()) {
      result_.status = Status::failed;
    } else if (!result_.is_interrupted && result_.lost.size() * 10 <= result_.count_runs()) {
      result_.status = Status::passed;
    }
    return std::move(result_);
  }

 private:
  bool has_binaries() const { return old_.binary && new_.binary; }
  bool has_failed() const {
    return std::ranges::count(result_.changes, false, &Change::is_accepted) > 0;
  }
  bool should_stop() { return result_.stopped_early = options_.stops_early && has_failed(); }
  void check_interrupt() const {
    if (options_.interrupt != nullptr && *options_.interrupt) throw os::Interrupted();
  }

  void execute_suite() {
    select_dialect();
    const SuiteOptions suite{.dialect = dialect_,
                             .only = options_.only,
                             .seed = options_.seed,
                             .walks = options_.walks,
                             .has_only_binaries = has_binaries()};
    const std::vector<TestRunPtr> probes = make_probe_runs(suite);
    const std::vector<TestRunPtr> directed = make_directed_runs(suite);
    std::vector<TestRunPtr> replayed = probes;
    replayed.insert(replayed.end(), directed.begin(), directed.end());
    // Many of these have the same cluster, so one batch is faster.
    std::vector<RunComparison> probed = execute_runs(options_.stops_early ? probes : replayed);
    const std::vector<RunComparison> others(probed.begin() + std::ssize(probes), probed.end());
    probed.resize(probes.size());
    find_changed_rules(probes, probed);
    attribute_runs(probes, probed);
    report_changed_rules(suite, probes, probed);
    options_.stops_early ? compare_runs(directed) : attribute_runs(directed, others);
    if (should_stop()) return;
    compare_runs(make_timed_runs(suite));
    if (should_stop()) return;
    context_.on_progress("selecting walks");
    const std::vector<std::uint64_t> seeds = select_walks(suite, replayed);
    for (std::size_t first = 0; first < seeds.size() && !should_stop(); first += kMaxBatch) {
      std::vector<TestRunPtr> walks;
      for (std::size_t i = first; i < std::min(first + kMaxBatch, seeds.size()); ++i) {
        check_interrupt();
        walks.push_back(std::make_shared<ReplayedRun>(seeds[i], dialect_));
      }
      compare_runs(walks);
    }
  }

  void measure(Side& side) {
    context_.on_progress("measuring the rules of " + side.binary->description());
    side.measured = replay::measure_dialect(*side.binary, options_.interrupt);
    side.dialect = side.measured->name;
    check_interrupt();
  }

  // The runs come from the model of the old side, unless only the new side is a model.
  void select_dialect() {
    if (old_.binary.has_value() != new_.binary.has_value()) {
      Side& server = old_.binary ? old_ : new_;
      Side& model = old_.binary ? new_ : old_;
      if (model.dialect.empty() || options_.only != "walk") measure(server);
      if (model.dialect.empty()) model.dialect = server.dialect;
      if (server.dialect.empty()) server.dialect = server.binary->dialect;
      dialect_ = model.dialect;
      return;
    }
    if (old_.binary) measure(old_);
    dialect_ = old_.dialect;
  }

  static std::string make_probe_name(Rule rule) { return fmt::format("probe/{}", rule_name(rule)); }
  // Whether the probe was executed, and both sides agree with the model in it.
  static bool has_equal_probe(Rule rule, const std::vector<TestRunPtr>& probes,
                              const std::vector<RunComparison>& results) {
    for (std::size_t i = 0; i < probes.size(); ++i) {
      if (probes[i]->name != make_probe_name(rule)) continue;
      return results[i].mismatches.empty() && results[i].lost.empty();
    }
    return false;
  }

  void find_changed_rules(const std::vector<TestRunPtr>& probes,
                          const std::vector<RunComparison>& results) {
    if (has_binaries()) {
      std::set<Rule> suspects;
      for (const replay::Probe& probe : replay::list_probes()) {
        if (!has_equal_probe(probe.rule, probes, results)) suspects.insert(probe.rule);
      }
      context_.on_progress("measuring the rules of " + new_.binary->description());
      new_.measured =
          replay::remeasure_dialect(*new_.binary, *old_.measured, suspects, options_.interrupt);
      new_.dialect = new_.measured->name;
      check_interrupt();
    }
    const protocol::Dialect before = *protocol::find_dialect(old_.dialect);
    const protocol::Dialect after = *protocol::find_dialect(new_.dialect);
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
      if (before.rules[i] != after.rules[i]) changed_rules_.push_back(static_cast<Rule>(i));
    }
  }

  static replay::RuleEvidence find_evidence(const Side& side, Rule rule) {
    if (!side.binary) return replay::RuleEvidence::measured;
    if (!side.measured) return replay::RuleEvidence::no_probe;
    return side.measured->rules[static_cast<std::size_t>(rule)].evidence;
  }

  // A replay ignores surplus heartbeats, so some rules show only in a run of the side that has
  // them.
  void report_changed_rules(SuiteOptions suite, const std::vector<TestRunPtr>& probes,
                            const std::vector<RunComparison>& results) {
    const bool selects_all = suite.only.empty() || suite.only == "probe";
    suite.dialect = new_.dialect;
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
      const auto rule = static_cast<Rule>(i);
      const std::string name(rule_name(rule));
      if (find_evidence(old_, rule) != replay::RuleEvidence::measured || find_change(name))
        continue;
      const bool is_changed = find_evidence(new_, rule) == replay::RuleEvidence::measured &&
                              std::ranges::count(changed_rules_, rule) > 0;
      const bool is_undecided = has_binaries() &&
                                find_evidence(new_, rule) == replay::RuleEvidence::undecided &&
                                has_equal_probe(rule, probes, results);
      suite.only = make_probe_name(rule) + kNewProbeSuffix;
      if ((!is_changed && !is_undecided) || (!selects_all && options_.only != suite.only)) continue;
      if (is_changed && old_.binary.has_value() == new_.binary.has_value()) {
        const std::vector<TestRunPtr> runs = make_probe_runs(suite, kNewProbeSuffix);
        attribute_runs(runs, execute_runs(runs));
      }
      if (find_change(name)) continue;
      add_change(name, rule, nullptr, {});
      result_.changes.back().is_undecided = is_undecided;
    }
  }

  RecordPair execute(const TestRun& run, std::uint64_t seed, std::size_t last_event,
                     ClusterCache& cache) const {
    check_interrupt();
    const Execution execution{seed, has_binaries(), last_event, options_.interrupt};
    const auto execute_side = [&](const Side& side) {
      if (side.binary) return run.execute(*side.binary, execution, cache);
      // A replay has already compared the binary with the model.
      if (!run.is_timed() && (old_.binary || new_.binary)) return Record();
      return run.execute_model(side.dialect, execution);
    };
    return {execute_side(old_), execute_side(new_)};
  }

  std::vector<RunComparison> execute_runs(std::span<const TestRunPtr> runs) {
    const std::vector<std::vector<std::size_t>> tasks = group_by_cluster(runs);
    const sim::Workers workers{
        .threads = options_.threads, .ranks = context_.communicator, .is_pinned = true};
    std::vector<TaskOutput> outputs = sim::run_batch(
        workers, tasks.size(), [&](std::size_t i) { return execute_task(runs, tasks[i]); });
    std::vector<RunComparison> results(runs.size());
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      TaskOutput& output = outputs[i];
      if (!output.error.empty()) throw InputError(output.error);
      if (output.is_interrupted) throw os::Interrupted();
      for (std::size_t j = 0; j < tasks[i].size(); ++j) {
        results[tasks[i][j]] = std::move(output.runs[j]);
      }
    }
    return results;
  }

  TaskOutput execute_task(std::span<const TestRunPtr> runs, const std::vector<std::size_t>& task) {
    TaskOutput output;
    ClusterCache cache;
    for (const std::size_t i : task) {
      const TestRunPtr& run = runs[i];
      try {
        output.runs.push_back(execute(*run, options_.seed, SIZE_MAX, cache).compare());
      } catch (const os::Interrupted&) {
        output.is_interrupted = true;
        break;
      } catch (const InputError& error) {
        output.error = fmt::format("{}: {}", run->name, error.what());
        break;
      }
      const std::lock_guard guard(progress_mutex_);
      context_.on_progress(fmt::format("run {}: {}", ++started_runs_, run->name));
    }
    return output;
  }

  void compare_runs(std::span<const TestRunPtr> runs) {
    while (!runs.empty() && !should_stop()) {
      const std::size_t size =
          std::min(runs.size(), options_.stops_early ? kEarlyStopBatch : kMaxBatch);
      attribute_runs(runs.first(size), execute_runs(runs.first(size)));
      runs = runs.subspan(size);
    }
  }

  // Assigns each run to the changes that it shows. The shortest run becomes the example.
  void attribute_runs(std::span<const TestRunPtr> runs, const std::vector<RunComparison>& results) {
    std::vector<std::size_t> order(runs.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::stable_sort(order, {}, [&](std::size_t i) {
      return results[i].mismatches.empty() ? 0 : results[i].mismatches.front().event;
    });
    os::run_pinned_workers(1, [&](unsigned) {
      ClusterCache cache;
      for (const std::size_t i : order) {
        if (!should_stop()) attribute_run(runs[i], results[i], cache);
      }
    });
  }

  // Whatever follows a run's first difference is taken for its consequence, except a crash. A field
  // that differs from the start is ignored, because it would hide all others.
  void attribute_run(const TestRunPtr& run, const RunComparison& result, ClusterCache& cache) {
    ++result_.runs[run->name.substr(0, run->name.find('/'))];
    result_.events += result.events;
    if (!result.lost.empty()) result_.lost[run->name] = result.lost;
    std::map<std::uint64_t, Repetition> repetitions;
    std::set<std::string> initial_subjects;
    bool is_explained = false, is_unstable = false;
    for (const Mismatch& mismatch : result.mismatches) {
      const std::string subject = mismatch.subject();
      if (mismatch.event == 0 && !initial_subjects.empty()) initial_subjects.insert(subject);
      if (subject != "crash" && (is_explained || initial_subjects.contains(subject))) continue;
      if (mismatch.field == kImpossibleField &&
          old_.binary.has_value() != new_.binary.has_value()) {
        result_.lost[run->name] = old_.binary ? mismatch.old_value : mismatch.new_value;
        continue;
      }
      const std::optional<Rule> rule = find_cause(*run, mismatch);
      const std::string name = rule ? std::string(rule_name(*rule)) : select_name(mismatch);
      if (!find_change(name)) {
        if (!is_repeatable(*run, mismatch, repetitions, cache)) {
          is_unstable = true;
          if (mismatch.ends_run) result_.lost[run->name] = "its end depends on the seed";
          continue;
        }
        add_change(name, rule, run, mismatch);
      }
      Change& change = *find_change(name);
      // A rule that only the probes have shown so far gets its first example.
      if (examples_.emplace(name, run).second) {
        change.run = run->name;
        change.mismatch = mismatch;
      }
      ++change.runs;
      if (mismatch.event == 0) initial_subjects.insert(subject);
      is_explained = mismatch.event > 0;
    }
    if (is_unstable) ++result_.unstable_runs;
  }

  // After a wait, the event that caused a mismatch is unknown.
  std::string select_name(const Mismatch& mismatch) const {
    for (const Change& change : result_.changes) {
      if (mismatch.event_kind != "timed" || change.runs == 0) continue;
      if (change.mismatch.subject() == mismatch.subject()) return change.name;
    }
    return mismatch.name();
  }

  // Returns a changed rule that makes the model differ at the same event.
  std::optional<Rule> find_cause(const TestRun& run, const Mismatch& mismatch) const {
    if (changed_rules_.empty() || mismatch.subject() == "crash") return std::nullopt;
    for (const Rule rule : changed_rules_) {
      const std::string probe = make_probe_name(rule);
      const bool is_probe = run.name == probe || run.name == probe + kNewProbeSuffix;
      if (is_probe && mismatch.event > 0 && (mismatch.ends_run || !old_.binary)) return rule;
    }
    const Execution execution{.seed = options_.seed, .last_event = mismatch.event};
    const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
    const Record original = run.execute_model(dialect.name, execution);
    std::optional<Rule> earlier;
    for (const Rule rule : changed_rules_) {
      const Record other =
          run.execute_model(dialect.with(rule, !dialect.has(rule)).name, execution);
      for (const Mismatch& each : compare_records(original, other).mismatches) {
        if (each.event == mismatch.event) return rule;
        // The model does not show all that a binary does, and its timers have other lengths.
        if (!earlier && each.event > 0 && (each.ends_run || run.is_timed())) earlier = rule;
      }
    }
    return earlier;
  }

  struct Repetition {
    std::size_t last_event = 0;
    std::vector<Mismatch> mismatches;
  };

  bool is_repeatable(const TestRun& run, const Mismatch& mismatch,
                     std::map<std::uint64_t, Repetition>& repetitions, ClusterCache& cache) const {
    if (!has_binaries() && !run.is_timed()) return true;  // the model determines every value
    context_.on_progress("repeating " + run.name);
    const std::uint64_t count = has_failed()     ? kSeedsAfterFailure
                                : run.is_timed() ? kTimedSeeds
                                                 : kReplaySeeds;
    for (std::uint64_t i = 1; i < count; ++i) {
      if (!repetitions.contains(i) || repetitions[i].last_event < mismatch.event) {
        // A replay may try the seeds that follow its own.
        const RecordPair records = execute(run, options_.seed + 100 * i, mismatch.event, cache);
        repetitions[i] = {mismatch.event, records.compare().mismatches};
      }
      const auto is_same = [&](const Mismatch& other) {
        return other.event == mismatch.event && other.node == mismatch.node &&
               other.field == mismatch.field && other.old_value == mismatch.old_value;
      };
      if (std::ranges::none_of(repetitions[i].mismatches, is_same)) return false;
    }
    return true;
  }

  Change* find_change(const std::string& name) {
    const auto found = std::ranges::find(result_.changes, name, &Change::name);
    return found == result_.changes.end() ? nullptr : &*found;
  }

  void add_change(const std::string& name, std::optional<Rule> rule, const TestRunPtr& run,
                  const Mismatch& mismatch) {
    result_.changes.push_back(
        {.name = name,
         .rule = rule,
         .new_has_rule = rule && !protocol::find_dialect(old_.dialect)->has(*rule),
         .is_accepted = options_.accepted.contains(name),
         .run = run ? run->name : "",
         .mismatch = mismatch});
    if (run) examples_[name] = run;
  }

  void describe_changes() {
    std::ranges::stable_sort(result_.changes, {}, [](const Change& change) {
      return std::tuple(change.is_accepted, change.mismatch.subject() != "crash", change.runs == 0,
                        !change.rule);
    });
    ClusterCache cache;
    for (std::size_t i = 0; i < result_.changes.size(); ++i) {
      Change& change = result_.changes[i];
      if (change.runs == 0) continue;
      context_.on_progress("shrinking " + change.run);
      const bool shrinks = i < std::size(kShrinkBudgets) && !change.is_accepted;
      const TestRunPtr run = describe_change(change, shrinks ? kShrinkBudgets[i] : 0, cache);
      if (i > 0 || !options_.on_stop || !new_.binary) continue;
      const std::size_t event = std::max<std::size_t>(change.mismatch.event, 1);
      run->execute(*new_.binary,
                   {options_.seed, has_binaries(), event, options_.interrupt,
                    std::bind_front(options_.on_stop, event)},
                   cache);
    }
  }

  TestRunPtr describe_change(Change& change, std::size_t budget, ClusterCache& cache) const {
    TestRunPtr run = examples_.at(change.name);
    const Mismatch original = change.mismatch;
    std::optional<RecordPair> records;  // of the last candidate that was accepted
    const auto shows_change = [&](const TestRun& candidate) {
      if (budget == 0) return false;
      if (old_.binary || new_.binary) --budget;
      RecordPair found = execute(candidate, options_.seed, SIZE_MAX, cache);
      for (const Mismatch& each : found.compare().mismatches) {
        if (each.name() != original.name() || each.field != original.field) continue;
        change.mismatch = each;
        records = std::move(found);
        return true;
      }
      return false;
    };
    const TestRunPtr shrunk = budget > 0 ? run->shrink(original.event, shows_change) : nullptr;
    if (records) run = shrunk;
    if (!records) records = execute(*run, options_.seed, original.event, cache);
    const auto& [old_record, new_record] = *records;
    const Mismatch& mismatch = change.mismatch;
    const std::vector<RecordedEvent>& events =
        (old_record.events.size() > new_record.events.size() ? old_record : new_record).events;
    for (std::size_t i = 0; i < std::min(mismatch.event, events.size()); ++i) {
      change.events[i + 1] = events[i].text;
    }
    for (const std::size_t idle : run->list_idle_events()) {
      if (idle != mismatch.event) change.events.erase(idle);
    }
    change.cluster = describe_cluster(run->scenario());
    if (const auto& binary = new_.binary ? new_.binary : old_.binary) {
      change.functions = list_server_functions(mismatch, *binary);
    }
    change.old_log = list_own_log_lines(mismatch, old_record, new_record);
    change.new_log = list_own_log_lines(mismatch, new_record, old_record);
    change.trace = run->format_trace();
    return run;
  }

  const CompareOptions& options_;
  const AnalysisContext& context_;
  Comparison result_;
  Side &old_, &new_;  // in `result_`
  std::string dialect_;
  std::vector<Rule> changed_rules_;             // measured or assumed
  std::map<std::string, TestRunPtr> examples_;  // by the name of the change
  std::mutex progress_mutex_;                   // guards the callback and `started_runs_`
  std::size_t started_runs_ = 0;
};

}  // namespace

std::size_t Comparison::count_runs() const {
  std::size_t count = 0;
  for (const auto& group : runs) count += group.second;
  return count;
}

Comparison compare_sides(const CompareOptions& options, const AnalysisContext& context) {
  if (options.walks.value_or(0) > 0 && !options.only.empty() && !options.only.starts_with("walk")) {
    throw InputError("--walks has no effect with --only " + quote_input(options.only));
  }
  return SideComparer(options, context).run();
}

}  // namespace slotlab::compare
