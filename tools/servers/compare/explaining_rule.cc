#include "tools/servers/compare/explaining_rule.h"

#include <set>

namespace slotlab::compare {
namespace {

// A probe is a run that is designed to depend on one rule. Its mismatches are due to that rule,
// except in the initial state and, between two binaries, in mere output such as CLUSTER SHARDS.
bool is_due_to_probed_rule(const Comparison& sides, const Mismatch& mismatch) {
  const bool is_mere_output = sides.has_two_binaries() && !mismatch.affects_state();
  return !mismatch.is_in_initial_state() && !is_mere_output;
}

// Whether a binary may show a difference at a later event than the model does. Suppose that a rule
// makes event 3 impossible, which ends the model's run. A binary goes on, and may differ only at
// event 5. A run in which the servers run freely can also fire a timer later on a binary.
bool may_show_later(const TestCase& run, const Mismatch& in_model) {
  return !in_model.is_in_initial_state() && (in_model.ends_run() || run.is_timed());
}

// Returns the rule that changes the last event of `options` in the model. If there is none, returns
// the first that changes an earlier event in a way that a binary may show late.
std::optional<protocol::Rule> find_rule_in_model(const std::set<protocol::Rule>& rules,
                                                 const TestCase& run, const RunOptions& options) {
  const protocol::Dialect dialect = *protocol::find_dialect(run.dialect);
  const Record original = run.execute_model(dialect.name, options);
  std::optional<protocol::Rule> earlier;
  for (const protocol::Rule rule : rules) {
    const Record toggled = run.execute_model(dialect.with(rule, !dialect.has(rule)).name, options);
    for (const Mismatch& in_model : compare_records(original, toggled).mismatches) {
      if (in_model.event == options.last_event) return rule;
      if (!earlier && may_show_later(run, in_model)) earlier = rule;
    }
  }
  return earlier;
}

}  // namespace

std::optional<protocol::Rule> find_explaining_rule(const Comparison& sides, const TestCase& run,
                                                   std::uint64_t seed, const Mismatch& mismatch) {
  const std::set<protocol::Rule> rules = sides.list_changed_rules();
  if (rules.empty() || mismatch.is_crash()) return std::nullopt;
  if (run.probed_rule && rules.contains(*run.probed_rule) && is_due_to_probed_rule(sides, mismatch))
    return run.probed_rule;
  return find_rule_in_model(rules, run, {.seed = seed, .last_event = mismatch.event});
}

}  // namespace slotlab::compare
