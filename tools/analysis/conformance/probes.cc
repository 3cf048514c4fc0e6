#include "tools/analysis/conformance/probes.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/protocol/rules.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/base/text.h"
#include "sim/os/pinned_workers.h"
#include "sim/system/world.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/conformance/probe_table.h"
#include "tools/analysis/replay/replay.h"

namespace slotlab::conformance {
namespace {

using protocol::RuleSet;
using Words = std::vector<std::string>;

std::vector<Words> split_events(const std::string& text) {
  std::vector<Words> events;
  for (const std::string_view event : split(text, ';')) {
    const auto words = split_whitespace(event);
    if (!words.empty()) events.emplace_back(words.begin(), words.end());
  }
  return events;
}

// Returns the receiver of a command, or an empty string for any other event.
std::string find_receiver(const Words& event) {
  return event[0].ends_with(':') ? event[0].substr(0, event[0].size() - 1) : "";
}

void add_command(scenario::Scenario& scenario, const Words& event) {
  std::vector<oper::CommandArg> args;
  for (const std::string& word : std::span(event).subspan(1)) {
    if (scenario.node(word) == nullptr) {
      args.emplace_back(word == "''" ? "" : word);
    } else {
      args.push_back(event[1] == "MIGRATE" ? oper::address_arg(word) : oper::id_arg(word));
    }
  }
  const Sourced<std::string> name{"to-" + find_receiver(event), {}};
  auto op = std::ranges::find(scenario.operators, name, &scenario::OperatorSpec::name);
  if (op == scenario.operators.end()) op = scenario.operators.emplace(op);
  op->name = name;
  op->steps.push_back(oper::make_command_step(find_receiver(event), std::move(args)));
  op->steps.back().error_policy.on_error = oper::OnError::proceed;
  oper::number_steps(op->steps);
}

scenario::Scenario load_probe_scenario(const Probe& probe) {
  scenario::Scenario scenario = scenario::load_for_serving(
      "title: probe\n" + probe.scenario, fmt::format("probe of {}", rule_name(probe.rule)));
  for (const Words& event : split_events(probe.events)) {
    if (!find_receiver(event).empty()) add_command(scenario, event);
  }
  return scenario;
}

std::vector<sim::Action> resolve_events(const Probe& probe, sim::World world) {
  std::vector<sim::Action> actions;
  const auto take = [&](const std::string& prefix) {
    for (const sim::Action action : world.enabled_actions()) {
      if (!sim::format_event_id(world.identify(action)).starts_with(prefix)) continue;
      world.take(action, sim::TraceLevel::none);
      actions.push_back(action);
      return true;
    }
    return false;
  };
  for (const Words& event : split_events(probe.events)) {
    if (event[0] == "gossip") {
      const std::string delivery = fmt::format("deliver {} -> {}:", event[1], event[2]);
      while (take(delivery)) {
      }
      take(fmt::format("step {}: heartbeat {}", event[1], event[2]));
      take(delivery);
    } else {
      const std::string to = find_receiver(event);
      take(to.empty() ? join_with_spaces(event) : fmt::format("step to-{} ", to));
    }
  }
  return actions;
}

class DialectProber {
 public:
  DialectProber(const cluster::ServerBinary& binary, const std::atomic<bool>* interrupt)
      : binary_(binary),
        interrupt_(interrupt),
        table_(protocol::find_dialect(binary.dialect)->rules),
        rules_(table_) {
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
      result_.rules.push_back({.rule = static_cast<protocol::Rule>(i), .in_table = table_[i]});
    }
  }

  // A probe can fail, or have no effect, because another rule is still wrong. It is repeated when
  // that may have changed. This ends, because a measured rule is not probed again.
  MeasuredDialect run() {
    const std::vector<Probe> probes = list_probes();
    for (std::optional<RuleSet> previous; previous != rules_;) {
      previous = rules_;
      for (const Probe& probe : probes) {
        RuleMeasurement& measurement = result_.rules[static_cast<std::size_t>(probe.rule)];
        if (measurement.evidence != RuleEvidence::measured) measure(probe, measurement);
      }
    }
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) result_.rules[i].enabled = rules_[i];
    result_.name = format_name(rules_);
    return result_;
  }

 private:
  std::string format_name(const RuleSet& rules) const {
    std::string name = binary_.dialect;
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
      if (rules[i] == table_[i]) continue;
      name += fmt::format("{}{}", rules[i] ? '+' : '-', rule_name(static_cast<protocol::Rule>(i)));
    }
    return name;
  }

  replay::ReplayResult replay(const Probe& probe, const scenario::Scenario& scenario,
                              const RuleSet& rules) const {
    const auto system = scenario::build(scenario, {.dialect = format_name(rules)}).system;
    try {
      return replay::replay_on_servers(scenario, *system, resolve_events(probe, sim::World(system)),
                                       binary_, {.interrupt = interrupt_});
    } catch (const InputError& error) {  // an old server lacks one of the scenario's options
      return {.reason = error.what()};
    }
  }

  // A replay ignores surplus heartbeats and timers that the model lacks. If both runs agree with
  // the binary, the one with more packets and events therefore describes it.
  static std::size_t count_evidence(const replay::ReplayResult& replay) {
    const bool agrees = replay.status == replay::ReplayStatus::confirmed;
    return agrees ? 1 + replay.packets + replay.run_length : 0;
  }

  void measure(const Probe& probe, RuleMeasurement& measurement) {
    const auto position = static_cast<std::size_t>(probe.rule);
    RuleSet on = rules_, off = rules_;
    on[position] = true;
    off[position] = false;
    if (probe.implies) on[static_cast<std::size_t>(*probe.implies)] = true;
    const scenario::Scenario scenario = load_probe_scenario(probe);
    const replay::ReplayResult with = replay(probe, scenario, on);
    const replay::ReplayResult without = replay(probe, scenario, off);
    // An inconclusive replay does not refute its run.
    const auto is_open = [](const replay::ReplayResult& each) {
      return each.status == replay::ReplayStatus::inconclusive;
    };
    const std::size_t for_on = count_evidence(with), for_off = count_evidence(without);
    measurement.problem.clear();
    if (is_open(with) || is_open(without) || for_on + for_off == 0) {
      const replay::Difference& found = (rules_[position] ? with : without).difference;
      measurement.evidence = RuleEvidence::undecided;
      measurement.problem = is_open(with) ? with.reason : without.reason;
      if (!measurement.problem.empty()) return;
      measurement.problem = fmt::format("node {}, {}: {} in the model, {} on the server",
                                        found.node, found.field, found.model, found.server);
    } else if (for_on == for_off) {
      measurement.evidence = RuleEvidence::no_effect;
    } else {
      measurement.evidence = RuleEvidence::measured;
      rules_ = for_on > for_off ? on : off;
    }
  }

  const cluster::ServerBinary& binary_;
  const std::atomic<bool>* interrupt_;
  const RuleSet table_;
  RuleSet rules_;  // the table, corrected by the probes so far
  MeasuredDialect result_;
};

}  // namespace

std::size_t MeasuredDialect::count(RuleEvidence evidence) const {
  return static_cast<std::size_t>(std::ranges::count(rules, evidence, &RuleMeasurement::evidence));
}

MeasuredDialect measure_dialect(const cluster::ServerBinary& binary,
                                const std::atomic<bool>* interrupt) {
  MeasuredDialect result;
  os::run_pinned_workers(1, [&](unsigned) { result = DialectProber(binary, interrupt).run(); });
  return result;
}

}  // namespace slotlab::conformance
