#include "tools/servers/replay/probes.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/rules.h"
#include "sim/parallel/batch.h"
#include "tools/cluster/steps/directed_run.h"
#include "tools/servers/replay/probe_table.h"
#include "tools/servers/replay/replay.h"

namespace slotlab::replay {
namespace {

using protocol::RuleSet;

class DialectProber {
 public:
  explicit DialectProber(const cluster::ServerBinary& binary)
      : binary_(binary), table_(protocol::find_dialect(binary.dialect)->rules), rules_(table_) {
    for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
      result_.rules.push_back({.rule = static_cast<protocol::Rule>(i), .in_table = table_[i]});
    }
  }

  // Starts from another binary's measured rules. run() probes those not marked `measured` here.
  void inherit(const MeasuredDialect& other, const std::set<protocol::Rule>& suspects) {
    for (std::size_t i = 0; i < other.rules.size(); ++i) {
      const RuleMeasurement& known = other.rules[i];
      if (known.evidence != RuleEvidence::measured) continue;
      rules_[i] = known.enabled;
      // A binary can agree with the model both with and without a rule. That this binary behaves
      // like the other one then proves nothing about the rule, so it is probed again.
      const bool both_values_agreed = known.is_decided_by_count;
      if (both_values_agreed || suspects.contains(known.rule)) continue;
      result_.rules[i].evidence = RuleEvidence::measured;
    }
  }

  // A probe can fail or have no effect while another rule has the wrong value, so the probes repeat
  // until no rule changes. The loop terminates because a measured rule is not probed again.
  MeasuredDialect run() {
    for (std::optional<RuleSet> previous; previous != rules_;) {
      previous = rules_;
      for (const Probe& probe : list_probes()) {
        RuleMeasurement& measurement = result_.rules[static_cast<std::size_t>(probe.rule)];
        if (measurement.evidence != RuleEvidence::measured) measure(probe, measurement);
      }
    }
    for (std::size_t i = 0; i < result_.rules.size(); ++i) result_.rules[i].enabled = rules_[i];
    result_.name = format_name(rules_);
    return result_;
  }

 private:
  std::string format_name(const RuleSet& rules) const {
    std::string name = binary_.dialect;
    for (std::size_t i = 0; i < protocol::kReleasedRuleCount; ++i) {
      if (rules[i] == table_[i]) continue;
      name += fmt::format("{}{}", rules[i] ? '+' : '-', rule_name(static_cast<protocol::Rule>(i)));
    }
    return name;
  }

  ReplayResult replay(const Probe& probe, const scenario::Scenario& cluster, const RuleSet& rules) {
    const steps::DirectedRun run = steps::resolve_steps(
        cluster, steps::parse_directed_steps(probe.events, cluster), format_name(rules));
    try {
      return replay_on_servers(run.scenario, *run.system, run.actions, binary_, {.cache = &cache_});
    } catch (const sim::process::SimulationError&) {
      throw;  // an InputError too, but a failure of the simulator says nothing about the rule
    } catch (const InputError& error) {  // an old server lacks one of the scenario's options
      return {.reason = error.what()};
    }
  }

  // Scores a run: 0 unless the binary agrees with it. A replay ignores heartbeats and timers that
  // the model lacks, so the runs with and without a rule can both agree. The one with more packets
  // and events then explains more of what the binary does, and has the higher score.
  static std::size_t score_replay(const ReplayResult& replay) {
    const bool agrees = replay.status == ReplayStatus::confirmed;
    return agrees ? 1 + replay.packets + replay.run_length : 0;
  }

  void measure(const Probe& probe, RuleMeasurement& measurement) {
    const auto position = static_cast<std::size_t>(probe.rule);
    RuleSet on = rules_, off = rules_;
    on[position] = true;
    off[position] = false;
    // Suppose that rule X has an effect only together with rule Y. The run with X then enables Y
    // too. If that run wins, the binary must have both, whatever the probe of Y has found.
    if (probe.implies) on[static_cast<std::size_t>(*probe.implies)] = true;
    const scenario::Scenario scenario = steps::load_run_cluster(probe.scenario);
    const ReplayResult with = replay(probe, scenario, on);
    const ReplayResult without = replay(probe, scenario, off);
    using enum ReplayStatus;
    const std::size_t score_on = score_replay(with), score_off = score_replay(without);
    measurement.problem.clear();
    // An inconclusive replay scores 0 but refutes nothing, so it leaves the rule undecided.
    if (with.status == inconclusive || without.status == inconclusive) {
      measurement.evidence = RuleEvidence::undecided;
      measurement.problem = with.status == inconclusive ? with.reason : without.reason;
    } else if (score_on == 0 && score_off == 0) {
      // Both runs have diverged. Report the one with the value that the rule keeps.
      const Difference& found = rules_[position] ? with.difference : without.difference;
      measurement.evidence = RuleEvidence::undecided;
      measurement.problem = fmt::format("node {}, {}: {} in the model, {} on the server",
                                        found.node, found.field.name, found.model, found.server);
    } else if (score_on == score_off) {
      measurement.evidence = RuleEvidence::no_effect;
    } else {
      measurement.evidence = RuleEvidence::measured;
      measurement.is_decided_by_count = score_on > 0 && score_off > 0;
      rules_ = score_on > score_off ? on : off;
    }
  }

  const cluster::ServerBinary& binary_;
  const RuleSet table_;  // the built-in rules for the binary's version
  RuleSet rules_;        // the table, corrected by the probes so far
  MeasuredDialect result_;
  ServerCache cache_;
};

}  // namespace

std::size_t MeasuredDialect::count(RuleEvidence evidence) const {
  return static_cast<std::size_t>(std::ranges::count(rules, evidence, &RuleMeasurement::evidence));
}

MeasuredDialect measure_dialect(const cluster::ServerBinary& binary, const MeasuredDialect& other,
                                const std::set<protocol::Rule>& suspects) {
  MeasuredDialect result;
  sim::run_pinned([&] {
    DialectProber prober(binary);
    prober.inherit(other, suspects);
    result = prober.run();
  });
  return result;
}

}  // namespace slotlab::replay
