// Finds the conditions of a violation. Each propose_*() function lists hypotheses, such as "B
// crashes after step 4", and confirm_hypotheses() tests them: if slot 7 keeps its owner in a replay
// without B's crash, then the crash is a condition.
// A position is the number of an event, from 1; `op` is an index of the scenario's operators.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/rules.h"
#include "models/scenario/involvement.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/counterfactual.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/search/event_clause.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxNamedCommands = 2, kMaxTestedCommands = 8;

// A circumstance that may be necessary for the violation.
struct Hypothesis {
  enum class Kind {
    clause,          // a part of the sentence that states the cause
    implied_clause,  // evident from the rest of the report, so stated only for lack of others
    rule,            // a modified protocol rule, which gets a sentence of its own
  };
  Kind kind = Kind::clause;
  std::string text = {};
  Counterfactual without = {};   // takes the circumstance away
  std::uint32_t line = 0;        // in the scenario file, or 0
  std::string advice = {};       // how the user gets `without.scenario`; may be empty
  std::size_t position = 0;      // orders the clauses; 0 for the setup
  bool explains_delays = false;  // If it is confirmed, the delays of the run need no clause.
};
using Hypotheses = std::vector<Hypothesis>;

scenario::Scenario copy_checked_scenario(const RunHistory& history) {
  scenario::Scenario copy = history.scenario();
  copy.dialects = {{history.target().dialect, {}}};  // The file may list several.
  return copy;
}

Hypotheses propose_equal_epochs(const RunHistory& history) {
  std::multimap<protocol::Epoch, std::size_t> masters;
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (state.is_master()) masters.emplace(state.self().config_epoch, node);
  }
  std::vector<std::string> tied;
  std::set<protocol::Epoch> shared_epochs;
  std::uint32_t line = 0;
  for (const auto& [epoch, node] : masters) {
    if (masters.count(epoch) == 1) continue;
    if (tied.empty()) line = history.scenario().nodes[node].name.at.line;
    tied.push_back(mention(history.name(node)));
    shared_epochs.insert(epoch);
  }
  if (tied.empty()) return {};
  scenario::Scenario distinct = copy_checked_scenario(history);
  protocol::Epoch previous = 0;
  for (const auto& [epoch, node] : masters) {  // Raise each epoch above the previous one.
    previous = std::max(previous + 1, epoch);
    distinct.nodes[node].epoch = Sourced<protocol::Epoch>{previous, {}};
  }
  const char* what = shared_epochs.size() == 1 ? "the same config epoch" : "shared config epochs";
  return {Hypothesis{.text = join_with_and(tied) + " start with " + what,
                     .without = {.scenario = distinct},
                     .line = line,
                     .advice = "wait until the masters have distinct config epochs"}};
}

// Proposes each protocol rule that differs from the release. A rule is set by the dialect, as in
// "redis-7.0-bump-on-import", unless the scenario has a setting that overrides it.
Hypotheses propose_modified_rules(const RunHistory& history) {
  const auto dialect = protocol::find_dialect(history.target().dialect);
  const auto release = protocol::find_dialect(protocol::strip_switches(history.target().dialect));
  if (!dialect || !release) return {};
  Hypotheses rules;
  for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
    const auto rule = static_cast<protocol::Rule>(i);
    const auto sets_rule = [&](const auto& each) { return each.rule.value == rule; };
    const auto* const setting = find_first_if(history.scenario().rules, sets_rule);
    const bool is_enabled = setting ? setting->enabled : dialect->has(rule);
    if (is_enabled == release->has(rule)) continue;
    scenario::Scenario as_released = copy_checked_scenario(history);
    std::erase_if(as_released.rules, sets_rule);
    if (dialect->has(rule) != release->has(rule))
      as_released.dialects = {{dialect->with(rule, release->has(rule)).name, {}}};
    rules.push_back({.kind = Hypothesis::Kind::rule,
                     .text = describe_rule(rule, is_enabled),
                     .without = {.scenario = as_released},
                     .line = setting ? setting->rule.at.line : 0});
  }
  return rules;
}

Hypotheses propose_mixed_versions(const RunHistory& history) {
  const std::string versions = describe_versions(history);
  if (versions.empty()) return {};
  scenario::Scenario uniform = copy_checked_scenario(history);
  for (scenario::NodeSpec& node : uniform.nodes) {
    node.dialect = {};
    node.upgrade = false;
  }
  const std::string advice = "run the same version on all nodes";
  return {Hypothesis{.text = versions, .without = {.scenario = uniform}, .advice = advice}};
}

Hypotheses propose_initial_views(const RunHistory& history) {
  const std::vector<scenario::ViewSpec>& views = history.scenario().views;
  if (views.empty()) return {};
  scenario::Scenario other = copy_checked_scenario(history);
  other.views.clear();
  const bool is_open = std::ranges::any_of(views, [](const scenario::ViewSpec& view) {
    return !view.migrating.empty() || !view.importing.empty();
  });
  return {Hypothesis{
      .kind = is_open ? Hypothesis::Kind::implied_clause : Hypothesis::Kind::clause,
      .text = is_open ? "the slot is open from the start" : describe_initial_views(history),
      .without = {.scenario = other},
      .line = views.front().node.at.line}};
}

Hypotheses propose_suppressed_heartbeats(const RunHistory& history) {
  const auto& suppressed = history.scenario().network.suppressed_heartbeats;
  if (suppressed.empty()) return {};
  scenario::Scenario other = copy_checked_scenario(history);
  other.network.suppressed_heartbeats.clear();
  const auto& sender = suppressed.front().from;
  const auto who = suppressed.size() == 1 ? mention(sender.value) + " sends" : "some nodes send";
  return {Hypothesis{.text = who + " no periodic heartbeats",
                     .without = {.scenario = other},
                     .line = sender.at.line}};
}

Hypothesis make_plan_hypothesis(const RunHistory& history, std::size_t op,
                                const PlanChange& change) {
  return {.text = change.difference,
          .without = {.scenario = change_plan(copy_checked_scenario(history), op, change),
                      .new_step_indices = {{op, change.new_indices}}},
          .line = change.line,
          .advice = change.advice};
}

// Proposes each step that is missing or out of order, compared with the documented migration.
Hypotheses propose_procedure_flaws(const RunHistory& history, std::size_t op) {
  const std::vector<scenario::OperatorSpec>& operators = history.scenario().operators;
  Hypotheses flaws;
  for (const PlanChange& change : list_corrections(history.scenario(), operators[op].steps)) {
    Hypothesis& flaw = flaws.emplace_back(make_plan_hypothesis(history, op, change));
    if (change.is_unfinished) flaw.kind = Hypothesis::Kind::implied_clause;
    if (operators.size() > 1) flaw.advice = "in " + operators[op].name.value + ", " + flaw.advice;
  }
  return flaws;
}

enum class ProposedSteps { all, undocumented };  // `undocumented`: not one of the six usual steps

// Proposes the last steps before the outcome that have sent a modifying command, the latest first.
Hypotheses propose_commands(const RunHistory& history, ProposedSteps which) {
  Hypotheses commands;
  std::set<const oper::Step*> proposed;  // A step can send several commands.
  for (std::size_t position = history.outcome_position(); position > 0; --position) {
    if (!history.is_operator_command(position)) continue;
    const std::size_t op = *history.find_operator(position);
    if (history.scenario().operators[op].tool) continue;  // A tool has no steps to drop.
    const oper::Plan& plan = history.scenario().operators[op].steps;
    const std::size_t index = history.operator_before(position, op).step_index;
    if (which == ProposedSteps::undocumented && is_documented_step(plan, index)) continue;
    const auto& sent = plan[index].send;  // unset for a step that moves keys
    const std::string name = history.command_name(position);
    const bool only_reads = sent && (scenario::is_query(*sent) || name == "WAIT" || name == "INFO");
    if (only_reads || !proposed.insert(&plan[index]).second) continue;

    Hypothesis command = make_plan_hypothesis(history, op, drop_step(plan, index));
    command.text = describe_command(history, position, sent ? sent->command_text.value : "MIGRATE");
    command.position = position;
    if (starts_atomic_migration(history, position)) command.kind = Hypothesis::Kind::implied_clause;
    commands.push_back(std::move(command));
    if (commands.size() == kMaxTestedCommands) break;
  }
  return commands;
}

Hypotheses propose_tool(const RunHistory& history, std::size_t op) {
  const scenario::OperatorSpec& spec = history.scenario().operators[op];
  if (!spec.tool) return {};
  scenario::Scenario other = copy_checked_scenario(history);
  other.operators[op].tool.reset();
  const std::string name = oper::kToolKindNames[static_cast<std::size_t>(spec.tool->kind)];
  const bool is_controller = spec.tool->kind == oper::ToolKind::controller;
  const std::string text = (is_controller ? "the " : "redis-cli --cluster ") + name + " runs";
  return {Hypothesis{.text = text, .without = {.scenario = other}, .line = spec.name.at.line}};
}

std::set<std::size_t> find_positions_of(const ExaminedRun& run, sim::ActorId actor) {
  std::set<std::size_t> positions;
  for (std::size_t position = 1; position <= run.length; ++position) {
    const sim::Action action = run.history.event(position).action;
    const bool is_step = action.kind() == sim::ActionKind::step;
    if (is_step && action.actor() == actor) positions.insert(position);
  }
  return positions;
}

// Proposes that two operators run at once. The replay leaves out the second altogether. Whether it
// is safe to run it after the first, as the advice says, is for find_fixes() to check.
Hypothesis make_overlap_hypothesis(const ExaminedRun& run, std::size_t first, std::size_t second) {
  scenario::Scenario sequential = copy_checked_scenario(run.history);
  const auto &earlier = sequential.operators[first].name,
             &later = sequential.operators[second].name;
  sequential.operators[second].wait_for = earlier;
  const std::string migration = describe_other_migration(run.history, first, second);
  return {
      .kind = migration.empty() ? Hypothesis::Kind::implied_clause : Hypothesis::Kind::clause,
      .text = migration.empty() ? "two procedures run at once" : migration,
      .without = {.scenario = sequential,
                  .omitted = find_positions_of(run, run.history.roles().operators[second])},
      .line = later.at.line,
      .advice = fmt::format("start '{}' only when '{}' has finished", later.value, earlier.value)};
}

// Proposes each pair of operators that act in the run, and do not already wait for another.
Hypotheses propose_overlaps(const ExaminedRun& run) {
  Hypotheses pairs;
  std::vector<std::size_t> earlier;
  for (std::size_t op = 0; op < run.history.roles().operators.size(); ++op) {
    const scenario::OperatorSpec& spec = run.history.scenario().operators[op];
    const bool waits = spec.wait_for || (!spec.steps.empty() && spec.steps.front().wait_for);
    if (waits || find_positions_of(run, run.history.roles().operators[op]).empty()) continue;
    for (const std::size_t first : earlier)
      pairs.push_back(make_overlap_hypothesis(run, first, op));
    earlier.push_back(op);
  }
  return pairs;
}

// Returns how a client differs from the policy 'careful', or "" if it does not.
std::string describe_policy(const client::Policy& policy) {
  if (!policy.asking) return "does not send ASKING";
  if (policy.map_on_ask) return "treats ASK like MOVED";
  if (!policy.pipeline_asking) return "sends ASKING apart from its command";
  if (!policy.follows_unknown) return "follows no redirection to a node outside its slot map";
  if (policy.retries_lost_reply) return "resends a command whose reply is lost";
  if (policy.sticky) return "sends each command to the node that it used last";
  return policy.map_on_moved ? "" : "does not update its slot map on MOVED";
}

Hypotheses propose_client_settings(const RunHistory& history) {
  Hypotheses settings;
  for (std::size_t i = 0; i < history.scenario().clients.sessions.size(); ++i) {
    const scenario::SessionSpec& session = history.scenario().clients.sessions[i];
    if (const std::string behaviour = describe_policy(session.policy); !behaviour.empty()) {
      scenario::Scenario other = copy_checked_scenario(history);
      other.clients.sessions[i].policy = {};  // The default is the policy 'careful'.
      settings.push_back({.text = "the client " + behaviour,
                          .without = {.scenario = other},
                          .line = session.name.at.line,
                          .advice = "use the client policy 'careful'"});
    }
    if (!session.reads_from.empty()) {
      scenario::Scenario other = copy_checked_scenario(history);
      other.clients.sessions[i].reads_from.clear();
      settings.push_back(
          {.text = "the client reads from the replica " + mention_without_role(session.reads_from),
           .without = {.scenario = other},
           .line = session.name.at.line,
           .advice = "read from masters"});
    }
  }
  return settings;
}

// Proposes the settings of the clients, and then that they send any command during a procedure.
Hypotheses propose_clients(const ExaminedRun& run) {
  Hypotheses clients = propose_client_settings(run.history);
  const std::set<std::size_t> requests = find_positions_of(run, run.history.roles().clients);
  if (requests.empty() || run.history.scenario().operators.empty()) return clients;
  // The clause gives the time of the last request, or of the violation if that is earlier.
  const std::size_t last = std::min(*requests.rbegin(), run.history.result().first_violation);
  const std::string timing = describe_timing(run.history, std::max<std::size_t>(last, 1));
  clients.push_back({.kind = Hypothesis::Kind::implied_clause,
                     .text = "a client sends a command" + timing,
                     .without = {.omitted = requests},
                     .position = last});
  return clients;
}

// Whether all delays only hold back messages of a node that the fault at `position` then stops.
bool cuts_off_delayed_messages(const ExaminedRun& run, std::size_t position) {
  for (const Delay& delay : run.delays) {
    if (delay.kind == Delay::Kind::timers || delay.end > position) return false;
    const std::size_t sender = sim::index(delay.from);  // Nodes are the first actors.
    const bool stops_sender = sender < run.history.node_count() &&
                              run.history.state(position - 1, sender).is_live() &&
                              !run.history.state(position, sender).is_live();
    if (!stops_sender) return false;
  }
  return !run.delays.empty();
}

// Whether only gossip is delayed, and `fault` is a permanent partition, which implies that.
bool drops_delayed_gossip(const ExaminedRun& run, const sim::FaultRule& fault) {
  const auto is_gossip = [](const Delay& delay) { return delay.kind == Delay::Kind::bus; };
  return fault.kind == sim::FaultKind::partition && !fault.recovers &&
         std::ranges::all_of(run.delays, is_gossip);
}

Hypotheses propose_fault(const ExaminedRun& run, std::size_t position) {
  const RunHistory::Event& event = run.history.event(position);
  if (!sim::is_fault(event.action.kind())) return {};
  Hypothesis fault{.without = {.omitted = {position}}, .position = position};
  if (event.action.kind() == sim::ActionKind::drop_reply) {
    fault.text = fmt::format("the reply of {} to {} is lost", mention(event.label.to),
                             event.label.description);
    return {fault};
  }
  fault.text = describe_fault(run.history, position) + describe_timing(run.history, position);
  const bool cuts_off = cuts_off_delayed_messages(run, position);
  if (cuts_off) fault.text += ", before its last messages arrive";
  fault.explains_delays = cuts_off || drops_delayed_gossip(run, *run.history.find_fault(position));
  return {fault};
}

// Collects the hypotheses without which the violation does not occur.
struct HypothesisTester {
  const ExaminedRun& run;
  const ReplayEnd end;
  Hypotheses confirmed = {};

  // Tests the hypotheses in order, until `limit` of them are confirmed.
  void test(const Hypotheses& hypotheses, std::size_t limit = SIZE_MAX) {
    for (const Hypothesis& each : hypotheses) {
      if (!removes_violation(run, each.without, end)) continue;
      confirmed.push_back(each);
      if (--limit == 0) return;
    }
  }
};

Hypotheses confirm_hypotheses(const ExaminedRun& run) {
  const RunHistory& history = run.history;
  const std::size_t operators = history.scenario().operators.size();
  // Unless the violation needs an operator that stops halfway, each replay lets them finish. A
  // change that merely postpones the violation to a later step then does not seem to prevent it.
  const bool needs_stop = removes_violation(run, {}, ReplayEnd::after_procedures);
  HypothesisTester tester{run, needs_stop ? ReplayEnd::as_original : ReplayEnd::after_procedures};
  if (!needs_stop) {
    for (std::size_t op = 0; op < operators; ++op)
      tester.test(propose_procedure_flaws(history, op), /*limit=*/1);
  } else if (const auto op = history.find_unfinished_operator(run.length)) {
    tester.confirmed.push_back(
        {.text = "the operator never sends " + describe_next_step(history, run.length, *op)});
  }
  tester.test(propose_equal_epochs(history));
  tester.test(propose_modified_rules(history));
  tester.test(propose_mixed_versions(history));
  tester.test(propose_initial_views(history));
  tester.test(propose_suppressed_heartbeats(history));
  tester.test(propose_commands(history, ProposedSteps::undocumented), kMaxNamedCommands);
  for (std::size_t op = 0; op < operators; ++op) {
    if (history.is_fix(op)) tester.test(propose_tool(history, op));  // redis-cli --cluster fix
  }
  tester.test(propose_overlaps(run), /*limit=*/1);
  tester.test(propose_clients(run), /*limit=*/1);
  for (std::size_t p = 1; p <= run.length; ++p) tester.test(propose_fault(run, p));
  // The delays come last. They need no test: `run.delays` has only those that the outcome needs.
  if (!run.delays.empty() && !run.has_default_order &&
      std::ranges::none_of(tester.confirmed, &Hypothesis::explains_delays))
    tester.confirmed.push_back(
        {.text = summarize_delays(history, run.delays), .position = SIZE_MAX});

  if (tester.confirmed.empty()) {  // As a last resort, name an ordinary command or tool.
    Hypotheses ordinary = propose_commands(history, ProposedSteps::all);
    for (std::size_t op = operators; op-- > 0;) append_range(ordinary, propose_tool(history, op));
    tester.test(ordinary, /*limit=*/1);
  }
  return tester.confirmed;
}

}  // namespace

Conditions find_conditions(const ExaminedRun& run) {
  // The tests prove nothing if the violation is already gone in a replay without any change.
  if (removes_violation(run, {}, ReplayEnd::as_original)) return {};
  Hypotheses confirmed = confirm_hypotheses(run);
  Conditions conditions;
  for (const Hypothesis& each : confirmed) {
    if (conditions.line == 0) conditions.line = each.line;
    if (!each.advice.empty()) conditions.changes.push_back({each.advice, *each.without.scenario});
  }
  std::ranges::stable_sort(confirmed, {}, &Hypothesis::position);
  std::vector<std::string> implied;
  for (const Hypothesis& each : confirmed) {
    if (each.kind == Hypothesis::Kind::clause) append_if_absent(conditions.clauses, each.text);
    if (each.kind == Hypothesis::Kind::implied_clause) append_if_absent(implied, each.text);
    if (each.kind == Hypothesis::Kind::rule) conditions.rules.push_back(each.text);
  }
  if (conditions.clauses.empty()) conditions.clauses = implied;
  if (conditions.clauses.empty() && run.history.result().first_violation == 0)
    conditions.clauses.emplace_back("the scenario starts in this state");
  return conditions;
}

}  // namespace slotlab
