// A value that differs only with some seeds is noise, but a crash of only the new binary is not.
#include "sim/parallel/batch.h"
#include "tools/cluster/monitor/server_checks.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/compare/damage_runs.h"

namespace slotlab::compare {
namespace {

// Repeats the run, and returns how often the new binary crashes, or nullopt if the old one does.
std::optional<run::DamageRates> count_new_crashes(const TestCase& run, const SideRunner& runner,
                                                  run::DamageRates rates) {
  constexpr std::uint64_t kSeeds = 16;
  const auto has_crashed = [](const Record& record) {
    return record.end && record.end->field.kind == FieldKind::crash;
  };
  runner.show_progress("repeating " + run.name);
  sim::run_pinned([&] {
    ClusterCache cache;
    for (; rates.runs < kSeeds && rates.old_runs == 0; ++rates.runs) {
      const auto [old_record, new_record] =
          runner.execute(run, runner.select_seed(rates.runs), SIZE_MAX, cache);
      rates.old_runs += has_crashed(old_record);
      rates.new_runs += has_crashed(new_record);
    }
  });
  return rates.old_runs == 0 ? std::optional(rates) : std::nullopt;
}

}  // namespace

void add_new_crash(const Occurrence& crash, const SideRunner& runner,
                   run::DamageComparison& result) {
  const auto& [test, mismatch] = crash;
  run::RunOutcome outcome;
  outcome.violations = {
      {cluster::describe_server_failure({.node = mismatch.node, .summary = mismatch.new_value})}};
  const run::DamageKind kind = run::measure_damage(outcome.violations.front()).entries.front().kind;
  const run::DamageRates once{test->name, name_damage(kind, test->group()), kind, 1, 1};
  const auto has_kind = [&](const run::DamageFinding& each) { return each.rates.kind == kind; };
  if (runner.options().accepted.contains(once.name)) {
    ++result.accepted[once.name];
  } else if (run::DamageFinding* const known = find_first_if(result.worse, has_kind)) {
    known->similar.push_back(once);
  } else if (const auto rates = count_new_crashes(*test, runner, {test->name, once.name, kind})) {
    const run::DamageExample example{.finding = describe_run(outcome, runner.options().seed),
                                     .other_end = "no server crashes",
                                     .run = test->name};
    result.worse.insert(result.worse.begin(), {*rates, example});  // No damage is worse.
  }
}

}  // namespace slotlab::compare
