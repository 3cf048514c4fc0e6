// Each test_*() function takes one circumstance away from the scenario or the run, and replays the
// run. If the violation is then gone, that circumstance is a condition of it. For example, if slot
// 7 keeps its owner in a replay without B's crash, "B crashes after step 4" is a condition.
// A position is the number of an event, from 1; `op` is an index of the scenario's operators.
// A test that returns a bool returns whether it has found a condition.
//
// The counterexample has `run_.length` events, and only those are replayed. `history_` continues
// until the cluster settles. Its outcome_position() is where the violation is finally judged.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "models/protocol/rules.h"
#include "models/scenario/involvement.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/counterfactual.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxNamedCommands = 2, kMaxTestedCommands = 8;

std::string describe_policy(const client::Policy& policy) {
  if (!policy.asking) return "does not send ASKING";
  if (policy.map_on_ask) return "treats ASK like MOVED";
  if (!policy.pipeline_asking) return "sends ASKING apart from its command";
  if (!policy.follows_unknown) return "follows no redirection to a node outside its slot map";
  if (policy.retries_lost_reply) return "resends a command whose reply is lost";
  if (policy.sticky) return "sends each command to the node that it used last";
  return policy.map_on_moved ? "" : "does not update its slot map on MOVED";
}

// A circumstance that may be necessary for the violation.
struct Hypothesis {
  std::string text;          // for example "A crashes after step 4"
  std::uint32_t line = 0;    // in the scenario file, or 0
  std::string advice = {};   // how the user can avoid it; may be empty
  std::size_t position = 0;  // in the run; 0 for the setup
  bool is_implied = false;   // The report shows it anyway, so it is named only as a last resort.
};

class ConditionFinder {
 public:
  ConditionFinder(const ExaminedRun& run, const sim::Budget& budget)
      : run_(run), history_(run.history), budget_(budget), scenario_(*history_.target().scenario) {
    scenario_.dialects = {{history_.target().dialect, {}}};  // The file may list several.
  }

  Conditions find() {
    // The tests prove nothing if the violation is already gone in a replay without any change.
    if (is_gone_after({})) return {};
    if (is_gone_after({.finishes_procedures = true})) {
      add_unsent_step();  // The violation only occurs because an operator stops halfway.
    } else {
      // All further replays let the operators finish, so that a change which merely postpones the
      // violation to a later step does not seem to prevent it.
      finishes_procedures_ = true;
      test_procedures();
    }
    test_equal_epochs();
    test_rules();
    test_versions();
    test_initial_views();
    test_heartbeats();
    test_undocumented_commands();
    for (std::size_t op = 0; op < scenario_.operators.size(); ++op) {
      if (history_.is_fix(op)) test_tool(op);  // redis-cli --cluster fix
    }
    test_concurrency();
    test_clients();
    test_faults();
    if (confirmed_.empty() && conditions_.rules.empty()) test_last_command();
    if (confirmed_.empty() && history_.result().first_violation == 0)
      confirmed_.push_back({"the scenario starts in this state"});
    select_clauses();
    return std::move(conditions_);
  }

 private:
  void select_clauses() {
    const bool are_all_implied = std::ranges::all_of(confirmed_, &Hypothesis::is_implied);
    std::ranges::stable_sort(confirmed_, {}, &Hypothesis::position);
    for (const Hypothesis& each : confirmed_) {
      const bool is_new = std::ranges::count(conditions_.clauses, each.text) == 0;
      if (is_new && (!each.is_implied || are_all_implied)) conditions_.clauses.push_back(each.text);
    }
  }

  bool is_gone_after(Counterfactual change) {
    budget_.check();
    change.finishes_procedures = change.finishes_procedures || finishes_procedures_;
    return removes_violation(run_, change);
  }

  // Records `hypothesis` as a condition if `change`, which takes it away, removes the violation.
  bool test(const Hypothesis& hypothesis, const Counterfactual& change) {
    if (!is_gone_after(change)) return false;
    confirmed_.push_back(hypothesis);
    if (conditions_.line == 0) conditions_.line = hypothesis.line;
    if (!hypothesis.advice.empty())
      conditions_.changes.push_back({hypothesis.advice, change.scenario.value()});
    return true;
  }

  bool test_changed_plan(std::size_t op, const PlanChange& change, std::size_t position = 0) {
    Hypothesis flaw{change.difference, change.line, change.advice, position};
    // Other parts of the report already say that a plan ends early, or that a migration is atomic.
    flaw.is_implied = change.is_unfinished || starts_atomic_migration(history_, position);
    if (!flaw.advice.empty() && scenario_.operators.size() > 1)
      flaw.advice.insert(0, "in " + scenario_.operators[op].name.value + ", ");
    return test(flaw, {.scenario = change_plan(scenario_, op, change),
                       .changed_operator = op,
                       .new_step_indices = change.new_indices});
  }

  void add_unsent_step() {
    const auto op = history_.find_unfinished_operator(run_.length);
    if (!op) return;  // A tool plans its steps as it goes, so it has no next step to name.
    confirmed_.push_back(
        {"the operator never sends " + describe_next_step(history_, run_.length, *op)});
  }

  // Tests each step that is missing or out of order, compared with the documented migration.
  void test_procedures() {
    for (std::size_t op = 0; op < scenario_.operators.size(); ++op) {
      for (const PlanChange& change : list_corrections(scenario_, scenario_.operators[op].steps)) {
        if (test_changed_plan(op, change)) break;  // one correction per operator
      }
    }
  }

  void test_equal_epochs() {
    std::multimap<protocol::Epoch, std::size_t> masters;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const RunHistory::NodeState& state = history_.state(0, node);
      if (state.is_master()) masters.emplace(state.self().config_epoch, node);
    }
    std::vector<std::string> tied;
    std::set<protocol::Epoch> shared_epochs;
    std::uint32_t line = 0;
    for (const auto& [epoch, node] : masters) {
      if (masters.count(epoch) == 1) continue;
      if (tied.empty()) line = scenario_.nodes[node].name.at.line;
      tied.push_back(mention(history_.name(node)));
      shared_epochs.insert(epoch);
    }
    if (tied.empty()) return;
    scenario::Scenario distinct = scenario_;
    protocol::Epoch previous = 0;
    for (const auto& [epoch, node] : masters) {  // Raise each epoch above the previous one.
      previous = std::max(previous + 1, epoch);
      distinct.nodes[node].epoch = Sourced<protocol::Epoch>{previous, {}};
    }
    const char* what = shared_epochs.size() == 1 ? "the same config epoch" : "shared config epochs";
    test({.text = join_with_and(tied) + " start with " + what,
          .line = line,
          .advice = "wait until the masters have distinct config epochs"},
         {.scenario = distinct});
  }

  // Tests each protocol rule that differs from the release. A rule is set by the dialect, as in
  // "redis-7.0-bump-on-import", unless the scenario has a setting that overrides it.
  void test_rules() {
    const std::string& name = history_.target().dialect;
    const auto dialect = protocol::find_dialect(name);
    const auto release = protocol::find_dialect(protocol::strip_switches(name));
    for (std::size_t i = 0; dialect && release && i < protocol::kRuleCount; ++i) {
      const auto rule = static_cast<protocol::Rule>(i);
      test_rule(rule, *dialect, release->has(rule));
    }
  }

  void test_rule(protocol::Rule rule, const protocol::Dialect& dialect, bool is_in_release) {
    const auto sets_rule = [&](const auto& each) { return each.rule.value == rule; };
    const auto setting = std::ranges::find_if(scenario_.rules, sets_rule);
    const bool is_set = setting != scenario_.rules.end();
    const bool is_enabled = is_set ? setting->enabled : dialect.has(rule);
    if (is_enabled == is_in_release) return;
    scenario::Scenario as_released = scenario_;
    std::erase_if(as_released.rules, sets_rule);
    if (dialect.has(rule) != is_in_release)
      as_released.dialects = {{dialect.with(rule, is_in_release).name, {}}};
    if (!is_gone_after({.scenario = as_released})) return;
    conditions_.rules.push_back(describe_rule(rule, is_enabled));
    if (is_set && conditions_.line == 0) conditions_.line = setting->rule.at.line;
  }

  void test_versions() {
    const std::string versions = describe_versions(history_);
    if (versions.empty()) return;
    scenario::Scenario other = scenario_;
    for (scenario::NodeSpec& node : other.nodes) {
      node.dialect = {};
      node.upgrade = false;
    }
    test({.text = versions, .advice = "run the same version on all nodes"}, {.scenario = other});
  }

  void test_initial_views() {
    if (scenario_.views.empty()) return;
    scenario::Scenario other = scenario_;
    other.views.clear();
    const bool is_open = std::ranges::any_of(scenario_.views, [](const scenario::ViewSpec& view) {
      return !view.migrating.empty() || !view.importing.empty();
    });
    const std::string text =
        is_open ? "the slot is open from the start" : describe_initial_views(history_);
    const std::uint32_t line = scenario_.views.front().node.at.line;
    test({.text = text, .line = line, .is_implied = is_open}, {.scenario = other});
  }

  void test_heartbeats() {
    const auto& suppressed = scenario_.network.suppressed_heartbeats;
    if (suppressed.empty()) return;
    scenario::Scenario other = scenario_;
    other.network.suppressed_heartbeats.clear();
    const auto& sender = suppressed.front().from;
    const auto who = suppressed.size() == 1 ? mention(sender.value) + " sends" : "some nodes send";
    test({.text = who + " no periodic heartbeats", .line = sender.at.line}, {.scenario = other});
  }

  struct ExecutedStep {
    std::size_t op = 0, index = 0, position = 0;  // `index` is that in the operator's plan
  };

  // Returns the steps up to the outcome that have sent a modifying command, the latest first.
  std::vector<ExecutedStep> list_executed_steps() const {
    std::vector<ExecutedStep> steps;
    std::set<std::pair<std::size_t, std::size_t>> seen;
    for (std::size_t position = history_.outcome_position(); position > 0; --position) {
      const auto op = history_.find_operator(position);
      if (!op || scenario_.operators[*op].tool || history_.event(position).label.to.empty()) {
        continue;  // A tool has no steps to drop, and an event without a receiver sends nothing.
      }
      const std::size_t index = history_.event(position - 1).operators[*op].step_index;
      const auto& command = scenario_.operators[*op].steps[index].send;  // unset for a move of keys
      const std::string name = history_.command_name(position);
      const bool only_reads =
          command && (scenario::is_query(*command) || name == "WAIT" || name == "INFO");
      if (!only_reads && seen.emplace(*op, index).second)
        steps.push_back({.op = *op, .index = index, .position = position});
    }
    return steps;
  }

  bool test_command(const ExecutedStep& executed) {
    const oper::Plan& plan = scenario_.operators[executed.op].steps;
    const oper::Step& step = plan[executed.index];
    PlanChange change = drop_step(plan, executed.index);
    const std::string command = step.send ? step.send->command_text.value : "MIGRATE";
    change.difference = describe_command(history_, executed.position, command);
    return test_changed_plan(executed.op, change, executed.position);
  }

  void test_undocumented_commands() {
    std::size_t tested = 0, named = 0;
    for (const ExecutedStep& step : list_executed_steps()) {
      if (is_documented_step(scenario_.operators[step.op].steps, step.index)) continue;
      if (++tested > kMaxTestedCommands || named == kMaxNamedCommands) break;
      if (test_command(step)) ++named;
    }
  }

  void test_tool(std::size_t op) {
    scenario::Scenario other = scenario_;
    const oper::ToolKind kind = other.operators[op].tool->kind;
    const std::string name = oper::kToolKindNames[static_cast<std::size_t>(kind)];
    const auto tool = (kind == oper::ToolKind::controller ? "the " : "redis-cli --cluster ") + name;
    other.operators[op].tool.reset();
    test({.text = tool + " runs", .line = other.operators[op].name.at.line}, {.scenario = other});
  }

  std::set<std::size_t> find_actions_of(sim::ActorId actor) const {
    std::set<std::size_t> positions;
    for (std::size_t position = 1; position <= run_.length; ++position) {
      const sim::Action action = history_.event(position).action;
      const bool is_step = action.kind() == sim::ActionKind::step;
      if (is_step && action.actor() == actor) positions.insert(position);
    }
    return positions;
  }

  // Tests whether it helps to start the operator `second` only when `first` has finished.
  bool test_overlap(std::size_t first, std::size_t second) {
    const std::vector<sim::ActorId>& actors = history_.roles().operators;
    for (const std::size_t op : {first, second}) {  // Both must act, and neither already wait.
      const scenario::OperatorSpec& spec = scenario_.operators[op];
      const bool waits = spec.wait_for || (!spec.steps.empty() && spec.steps.front().wait_for);
      if (waits || find_actions_of(actors[op]).empty()) return false;
    }
    const auto &earlier = scenario_.operators[first].name,
               &later = scenario_.operators[second].name;
    scenario::Scenario sequential = scenario_;
    sequential.operators[second].wait_for = earlier;
    const std::string migration = describe_other_migration(history_, first, second);
    const Hypothesis overlap{
        .text = migration.empty() ? "two procedures run at once" : migration,
        .line = later.at.line,
        .advice = fmt::format("start '{}' only when '{}' has finished", later.value, earlier.value),
        .is_implied = migration.empty()};
    return test(overlap, {.scenario = sequential, .omitted = find_actions_of(actors[second])});
  }

  void test_concurrency() {
    for (std::size_t second = 1; second < history_.roles().operators.size(); ++second) {
      for (std::size_t first = 0; first < second; ++first) {
        if (test_overlap(first, second)) return;
      }
    }
  }

  bool test_client_policy(std::size_t client) {
    const scenario::SessionSpec& session = scenario_.clients.sessions[client];
    const std::string behaviour = describe_policy(session.policy);
    if (behaviour.empty()) return false;
    scenario::Scenario other = scenario_;
    other.clients.sessions[client].policy = {};  // The default is the policy 'careful'.
    const std::string advice = "use the client policy 'careful'";
    return test({"the client " + behaviour, session.name.at.line, advice}, {.scenario = other});
  }

  bool test_replica_reads(std::size_t client) {
    const scenario::SessionSpec& session = scenario_.clients.sessions[client];
    if (session.reads_from.empty()) return false;
    scenario::Scenario other = scenario_;
    other.clients.sessions[client].reads_from.clear();
    const std::string text =
        "the client reads from the replica " + mention_without_role(session.reads_from);
    return test({text, session.name.at.line, "read from masters"}, {.scenario = other});
  }

  void test_clients() {
    for (std::size_t client = 0; client < scenario_.clients.sessions.size(); ++client) {
      if (test_client_policy(client) || test_replica_reads(client)) return;
    }
    // No setting of a client is at fault, so test whether its requests are needed at all.
    if (scenario_.clients.sessions.empty() || scenario_.operators.empty()) return;
    const std::set<std::size_t> requests = find_actions_of(history_.roles().clients);
    if (requests.empty()) return;
    // The clause gives the time of the last request, or of the violation if that is earlier.
    const std::size_t last = std::min(*requests.rbegin(), history_.result().first_violation);
    const std::string text =
        "a client sends a command" + describe_timing(history_, std::max<std::size_t>(last, 1));
    test({.text = text, .position = last, .is_implied = true}, {.omitted = requests});
  }

  // Whether all delays only hold back messages of a node that the fault at `position` then stops.
  bool cuts_off_delayed_messages(std::size_t position) const {
    for (const Delay& delay : run_.delays) {
      if (delay.kind == Delay::Kind::timers || delay.end > position) return false;
      const std::size_t sender = sim::index(delay.from);  // Nodes are the first actors.
      const bool stops_sender = sender < history_.node_count() &&
                                history_.state(position - 1, sender).is_live() &&
                                !history_.state(position, sender).is_live();
      if (!stops_sender) return false;
    }
    return !run_.delays.empty();
  }

  // Whether only gossip is delayed, and `fault` is a permanent partition, which implies that.
  bool drops_delayed_gossip(const sim::FaultRule& fault) const {
    const auto is_gossip = [](const Delay& delay) { return delay.kind == Delay::Kind::bus; };
    return fault.kind == sim::FaultKind::partition && !fault.recovers &&
           std::ranges::all_of(run_.delays, is_gossip);
  }

  void test_faults() {
    bool has_unexplained_delays = !run_.delays.empty();
    for (std::size_t position = 1; position <= run_.length; ++position) {
      const RunHistory::Event& event = history_.event(position);
      if (event.action.kind() == sim::ActionKind::drop_reply) {
        const std::string reply = mention(event.label.to) + " to " + event.label.description;
        test({.text = "the reply of " + reply + " is lost", .position = position},
             {.omitted = {position}});
      }
      const sim::FaultRule* const fault = history_.find_fault(position);
      if (fault == nullptr) continue;
      const bool cuts_off_messages = cuts_off_delayed_messages(position);
      std::string text = describe_fault(history_, position) + describe_timing(history_, position);
      if (cuts_off_messages) text += ", before its last messages arrive";
      if (!test({.text = text, .position = position}, {.omitted = {position}})) continue;
      if (cuts_off_messages || drops_delayed_gossip(*fault)) has_unexplained_delays = false;
    }
    // The delays come last. They need no test: `run_.delays` has only those that the outcome needs.
    if (has_unexplained_delays)
      confirmed_.push_back({.text = summarize_delays(history_, run_.delays), .position = SIZE_MAX});
  }

  // The last resort if no other condition is found: tests the latest commands, then the tools.
  void test_last_command() {
    std::size_t tested = 0;
    for (const ExecutedStep& step : list_executed_steps()) {
      if (++tested > kMaxTestedCommands || test_command(step)) return;
    }
    for (std::size_t op = scenario_.operators.size(); confirmed_.empty() && op-- > 0;) {
      if (scenario_.operators[op].tool) test_tool(op);
    }
  }

  const ExaminedRun& run_;
  const RunHistory& history_;
  const sim::Budget& budget_;
  scenario::Scenario scenario_;       // in the checked dialect
  bool finishes_procedures_ = false;  // whether every replay lets the operators finish
  Conditions conditions_;
  std::vector<Hypothesis> confirmed_;
};

}  // namespace

Conditions find_conditions(const ExaminedRun& run, const sim::Budget& budget) {
  return ConditionFinder(run, budget).find();
}

}  // namespace slotlab
