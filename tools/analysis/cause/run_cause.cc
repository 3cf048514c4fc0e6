// Writes a cause such as "In a migration from A to B, B crashes after step 4, and gossip from B is
// delayed", in which each clause is a condition that ConditionFinder has confirmed by a replay.
// A position is the number of an event of the run, from 1; `op` is an index of the scenario's
// operators. mention() marks a node's name, so that introduce_nodes() can add its role.
#include "tools/analysis/cause/run_cause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "models/protocol/rules.h"
#include "models/scenario/involvement.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxNamedCommands = 2, kMaxTestedCommands = 8;
constexpr std::size_t kMaxCauseSize = 275;         // in characters; three lines of a report
constexpr std::size_t kAfterAllEvents = SIZE_MAX;  // a position in Conditions::events

// REQUIRES: `kind` delays messages, not timers.
const char* name_delayed_messages(Delay::Kind kind) {
  if (kind == Delay::Kind::bus) return "gossip";
  return kind == Delay::Kind::replication ? "replication" : "traffic";
}

const char* name_operator_tool(oper::ToolKind kind) {
  if (kind == oper::ToolKind::reshard) return "redis-cli --cluster reshard";
  if (kind == oper::ToolKind::fix) return "redis-cli --cluster fix";
  return kind == oper::ToolKind::controller ? "the controller" : "redis-cli --cluster rebalance";
}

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

// Circumstances without which a run does not have its outcome.
struct Conditions {
  std::multimap<std::size_t, std::string> events;  // by position in the run; 0 for the setup
  std::vector<std::string> rules;                  // protocol rules that differ from the release
};

// Each test_*() function changes one circumstance of the scenario or the run, and replays the run.
// If the violation is then gone, that circumstance is a condition of it. The first condition that
// has a line in the scenario file gives the summary its line. A replay repeats the `run_.events`
// events of the counterexample; `history_` continues beyond them, until the outcome shows.
class ConditionFinder {
 public:
  ConditionFinder(const ExaminedRun& run, const sim::Budget& budget, ViolationSummary& summary)
      : run_(run), budget_(budget), summary_(summary), scenario_(*history_.target().scenario) {
    scenario_.dialects = {{history_.target().dialect, {}}};
    scenario_.expects.clear();
  }

  Conditions find() {
    // The tests prove nothing if the violation is already gone in a replay without any change.
    if (is_gone_after({})) return {};
    // Unless an unfinished procedure is itself a condition, later replays finish the procedures.
    if (!test_unfinished_procedure()) {
      finishes_procedures_ = true;
      test_procedures();
    }
    test_equal_epochs();
    test_rules();
    test_setup();
    test_commands();
    test_concurrency();
    test_clients();
    test_faults();
    auto& events = conditions_.events;
    if (events.empty() && conditions_.rules.empty()) test_last_command();
    if (events.empty() && history_.run().first_violation == 0) {
      events.emplace(0, "the scenario starts in this state");
    }
    // The report already implies some conditions, so they are kept only if there is no other.
    const auto is_implied = [&](const auto& each) { return implied_.contains(each.second); };
    if (!std::ranges::all_of(events, is_implied)) std::erase_if(events, is_implied);
    return std::move(conditions_);
  }

 private:
  bool is_gone_after(Counterfactual change) {
    budget_.check();
    change.finishes_procedures = change.finishes_procedures || finishes_procedures_;
    return removes_violation(run_, change);
  }

  // Records `hypothesis` as a condition if `change`, which takes it away, removes the violation.
  bool test(const Hypothesis& hypothesis, const Counterfactual& change) {
    if (hypothesis.is_implied) implied_.insert(hypothesis.text);
    if (!is_gone_after(change)) return false;
    conditions_.events.emplace(hypothesis.position, hypothesis.text);
    if (summary_.line == 0) summary_.line = hypothesis.line;
    if (!hypothesis.advice.empty())
      summary_.changes.push_back({hypothesis.advice, change.scenario.value()});
    return true;
  }

  bool test_plan(std::size_t op, const PlanChange& change, std::size_t position = 0) {
    Hypothesis flaw{change.difference, change.line, change.advice, position};
    flaw.is_implied = change.is_unfinished;
    if (!flaw.advice.empty() && scenario_.operators.size() > 1)
      flaw.advice.insert(0, "in " + scenario_.operators[op].name.value + ", ");
    return test(flaw, {.scenario = change_plan(scenario_, op, change),
                       .changed_operator = op,
                       .step_positions = change.positions});
  }

  // Returns true if the violation is gone once the operators finish their procedures.
  bool test_unfinished_procedure() {
    const auto op = history_.find_unfinished_operator(run_.events);
    if (!op) return is_gone_after({.finishes_procedures = true});
    return test({"the operator never sends " + describe_next_step(history_, run_.events, *op)},
                {.finishes_procedures = true});
  }

  // Tests each step that is missing or out of order, compared with the documented migration.
  void test_procedures() {
    for (std::size_t op = 0; op < scenario_.operators.size(); ++op) {
      for (const PlanChange& change : list_corrections(scenario_, scenario_.operators[op].steps)) {
        if (test_plan(op, change)) break;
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
    protocol::Epoch next = 1;
    for (const auto& [epoch, node] : masters) {
      next = std::max(next, epoch);
      distinct.nodes[node].epoch = Sourced<protocol::Epoch>{next++, {}};
    }
    const char* what = shared_epochs.size() == 1 ? "the same config epoch" : "shared config epochs";
    test({.text = join_with_and(tied) + " start with " + what,
          .line = line,
          .advice = "wait until the masters have distinct config epochs"},
         {.scenario = distinct});
  }

  // Tests each protocol rule that the scenario or its dialect sets differently from the release.
  void test_rules() {
    const std::string& name = history_.target().dialect;
    const auto actual = protocol::find_dialect(name);
    const auto release = protocol::find_dialect(protocol::strip_switches(name));
    for (std::size_t i = 0; actual && release && i < protocol::kRuleCount; ++i) {
      const auto rule = static_cast<protocol::Rule>(i);
      const auto setting = std::ranges::find_if(
          scenario_.rules, [&](const scenario::RuleSetting& s) { return s.rule.value == rule; });
      const bool is_set = setting != scenario_.rules.end();
      const bool is_enabled = is_set ? setting->enabled : actual->has(rule);
      if (is_enabled == release->has(rule)) continue;
      scenario::Scenario other = scenario_;
      std::erase_if(other.rules, [&](const auto& each) { return each.rule.value == rule; });
      if (actual->has(rule) != release->has(rule)) {
        other.dialects = {{actual->with(rule, release->has(rule)).name, {}}};
      }
      if (!is_gone_after({.scenario = other})) continue;
      conditions_.rules.push_back(describe_rule(rule, !release->has(rule)));
      if (is_set && summary_.line == 0) summary_.line = setting->rule.at.line;
    }
  }

  void test_setup() {
    scenario::Scenario other = scenario_;
    for (scenario::NodeSpec& node : other.nodes) {
      node.dialect = {};
      node.upgrade = false;
    }
    if (const std::string versions = describe_versions(history_); !versions.empty()) {
      test({.text = versions, .advice = "run the same version on all nodes"}, {.scenario = other});
    }
    if (!scenario_.views.empty()) {
      other = scenario_;
      other.views.clear();
      const bool is_open = std::ranges::any_of(scenario_.views, [](const scenario::ViewSpec& view) {
        return !view.migrating.empty() || !view.importing.empty();
      });
      const std::string text =
          is_open ? "the slot is open from the start" : describe_initial_views(history_);
      const std::uint32_t line = scenario_.views.front().node.at.line;
      test({.text = text, .line = line, .is_implied = is_open}, {.scenario = other});
    }
    if (const auto& suppressed = scenario_.network.suppressed_heartbeats; !suppressed.empty()) {
      other = scenario_;
      other.network.suppressed_heartbeats.clear();
      const auto& sender = suppressed.front().from;
      const auto who =
          suppressed.size() == 1 ? mention(sender.value) + " sends" : "some nodes send";
      test({.text = who + " no periodic heartbeats", .line = sender.at.line}, {.scenario = other});
    }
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
        continue;
      }
      const std::size_t index = history_.event(position - 1).operators[*op].phase;
      const auto& command = scenario_.operators[*op].steps[index].send;
      const auto is = [&](const char* name) {
        return equals_ignore_case(command->args[0].text, name);
      };
      const bool only_reads = command && (scenario::is_query(*command) || is("WAIT") || is("INFO"));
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
    if (is_atomic_migration(command)) implied_.insert(change.difference);
    return test_plan(executed.op, change, executed.position);
  }

  // Tests the commands that are not part of the documented procedure.
  void test_commands() {
    std::size_t tested = 0, named = 0;
    for (const ExecutedStep& step : list_executed_steps()) {
      if (is_documented_step(scenario_.operators[step.op].steps, step.index)) continue;
      if (++tested > kMaxTestedCommands || named == kMaxNamedCommands) break;
      if (test_command(step)) ++named;
    }
    for (std::size_t op = 0; op < scenario_.operators.size(); ++op) {
      if (history_.is_fix(op)) test_tool(op);
    }
  }

  void test_tool(std::size_t op) {
    scenario::Scenario other = scenario_;
    const std::string tool = name_operator_tool(other.operators[op].tool->kind);
    other.operators[op].tool.reset();
    test({.text = tool + " runs", .line = other.operators[op].name.at.line}, {.scenario = other});
  }

  std::set<std::size_t> find_events(sim::ActorId actor) const {
    std::set<std::size_t> positions;
    for (std::size_t position = 1; position <= run_.events; ++position) {
      const sim::Action action = history_.event(position).action;
      if (action.kind() == sim::ActionKind::step && action.actor() == actor) {
        positions.insert(position);
      }
    }
    return positions;
  }

  // Tests whether it helps to start the operator `second` only when `first` has finished.
  bool test_overlap(std::size_t first, std::size_t second) {
    const std::vector<sim::ActorId>& actors = history_.roles().operators;
    for (const std::size_t op : {first, second}) {
      const scenario::OperatorSpec& spec = scenario_.operators[op];
      const bool waits = spec.wait_for || (!spec.steps.empty() && spec.steps.front().wait_for);
      if (waits || find_events(actors[op]).empty()) return false;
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
    return test(overlap, {.scenario = sequential, .omitted = find_events(actors[second])});
  }

  void test_concurrency() {
    for (std::size_t second = 1; second < history_.roles().operators.size(); ++second) {
      for (std::size_t first = 0; first < second; ++first) {
        if (test_overlap(first, second)) return;
      }
    }
  }

  void test_clients() {
    for (std::size_t i = 0; i < scenario_.clients.sessions.size(); ++i) {
      const scenario::SessionSpec& session = scenario_.clients.sessions[i];
      const std::uint32_t line = session.name.at.line;
      const std::string behaviour = describe_policy(session.policy);
      scenario::Scenario careful = scenario_;
      careful.clients.sessions[i].policy = {};
      const Hypothesis policy{"the client " + behaviour, line, "use the client policy 'careful'"};
      if (!behaviour.empty() && test(policy, {.scenario = careful})) return;
      careful = scenario_;
      careful.clients.sessions[i].reads_from.clear();
      const std::string replica = "the replica " + mention_without_role(session.reads_from);
      const Hypothesis reads{"the client reads from " + replica, line, "read from masters"};
      if (!session.reads_from.empty() && test(reads, {.scenario = careful})) return;
    }
    if (scenario_.clients.sessions.empty() || scenario_.operators.empty()) return;
    const std::set<std::size_t> requests = find_events(history_.roles().clients);
    if (requests.empty()) return;
    const std::size_t last = std::min(*requests.rbegin(), history_.run().first_violation);
    const std::string text =
        "a client sends a command" + describe_timing(history_, std::max<std::size_t>(last, 1));
    test({.text = text, .position = last, .is_implied = true}, {.omitted = requests});
  }

  const sim::FaultRule& get_rule(const RunHistory::Event& fault) const {
    return history_.target().system->spec().faults[fault.action.rule()];
  }

  std::string describe_fault(const RunHistory::Event& event) const {
    const sim::FaultRule& rule = get_rule(event);
    const std::string actor = mention(event.label.id.actor), &peer = event.label.id.peer;
    const std::string duration = rule.recovers ? "" : " permanently";
    if (rule.kind == sim::FaultKind::abort) return "the operator stops";
    if (rule.kind == sim::FaultKind::pause) return actor + " stalls";
    if (rule.kind == sim::FaultKind::crash) {
      return actor + (rule.crash == sim::CrashKind::power_loss ? " loses power" : " crashes") +
             duration;
    }
    if (rule.kind != sim::FaultKind::partition) return event.label.text();
    if (!rule.symmetric)
      return fmt::format("the link from {} to {} is partitioned{}", actor, mention(peer), duration);
    const std::size_t nodes = history_.node_count();
    const std::size_t peers = split(peer, '+').size();  // `peer` is a list such as "B+C"
    if (nodes > 2 && peers == nodes - 1) return actor + " is cut off" + duration;
    return fmt::format("the links between {} and {} are partitioned{}", actor, mention(peer),
                       duration);
  }

  // Whether `delay` only holds back messages of a node that the fault at `position` then stops.
  bool holds_last_messages(const Delay& delay, std::size_t position) const {
    if (delay.kind == Delay::Kind::timers || delay.end > position) return false;
    const std::size_t sender = sim::index(delay.from);
    return sender < history_.node_count() && history_.state(position - 1, sender).is_live() &&
           !history_.state(position, sender).is_live();
  }

  void test_faults() {
    bool explains_delays = false;
    for (std::size_t position = 1; position <= run_.events; ++position) {
      const RunHistory::Event& event = history_.event(position);
      if (!sim::is_fault(event.action.kind())) continue;
      if (event.action.kind() == sim::ActionKind::drop_reply) {
        const std::string reply = mention(event.label.to) + " to " + event.label.description;
        test({.text = "the reply of " + reply + " is lost", .position = position},
             {.omitted = {position}});
        continue;
      }
      // The fault explains the delays if they only hold back the last messages of a node that it
      // stops, or if it is a permanent partition and only gossip is delayed.
      const bool cuts_off_messages =
          !run_.delays.empty() && std::ranges::all_of(run_.delays, [&](const Delay& d) {
            return holds_last_messages(d, position);
          });
      const bool drops_gossip =
          get_rule(event).kind == sim::FaultKind::partition && !get_rule(event).recovers &&
          std::ranges::all_of(run_.delays,
                              [](const Delay& d) { return d.kind == Delay::Kind::bus; });
      const std::string text = describe_fault(event) + describe_timing(history_, position) +
                               (cuts_off_messages ? ", before its last messages arrive" : "");
      const bool is_needed = test({.text = text, .position = position}, {.omitted = {position}});
      if (is_needed && (cuts_off_messages || drops_gossip)) explains_delays = true;
    }
    // The delays need no test: find_needed_delays() has shown that the outcome depends on them.
    if (!run_.delays.empty() && !explains_delays)
      conditions_.events.emplace(kAfterAllEvents, summarize_delays());
  }

  std::string summarize_delays() const {
    const Delay& first = run_.delays.front();
    const auto all_share = [&](auto member) {
      return std::ranges::all_of(run_.delays,
                                 [&](const Delay& d) { return d.*member == first.*member; });
    };
    const sim::System& system = *history_.target().system;
    if (!all_share(&Delay::kind)) return "messages are delayed";
    if (first.kind == Delay::Kind::timers && !all_share(&Delay::to)) return "timers are late";
    if (first.kind == Delay::Kind::timers)
      return "a timer of " + mention(system.name(first.to)) + " is late";
    return fmt::format("{}{}{} is delayed", name_delayed_messages(first.kind),
                       all_share(&Delay::from) ? " from " + mention(system.name(first.from)) : "",
                       all_share(&Delay::to) ? " to " + mention(system.name(first.to)) : "");
  }

  // The last resort if no other condition is found: tests the latest commands, then the tools.
  void test_last_command() {
    std::size_t tested = 0;
    for (const ExecutedStep& step : list_executed_steps()) {
      if (++tested > kMaxTestedCommands || test_command(step)) return;
    }
    for (std::size_t op = scenario_.operators.size(); conditions_.events.empty() && op-- > 0;) {
      if (scenario_.operators[op].tool) test_tool(op);
    }
  }

  const ExaminedRun& run_;
  const RunHistory& history_ = run_.history;
  const sim::Budget& budget_;
  ViolationSummary& summary_;
  scenario::Scenario scenario_;       // in the checked dialect
  bool finishes_procedures_ = false;  // whether every replay lets the operators finish
  Conditions conditions_;
  std::set<std::string> implied_;  // conditions that are named only if there is no other
};

// Whether `delay` spans a fault and a later suspicion (PFAIL), and so outlasts the node timeout.
bool outlasts_detection(const RunHistory& history, const Delay& delay) {
  bool has_fault = false;
  for (std::size_t position = delay.first + 1; position <= delay.end; ++position) {
    const RunHistory::Event& event = history.event(position);
    if (sim::is_fault(event.action.kind())) has_fault = true;
    const auto& args = event.label.id.args;
    if (has_fault && !args.empty() && args.front() == "suspect") return true;
  }
  return false;
}

}  // namespace

void find_run_cause(const ExaminedRun& run, const std::string& mechanism, const sim::Budget& budget,
                    ViolationSummary& summary) {
  const Conditions conditions = ConditionFinder(run, budget, summary).find();
  if (conditions.events.empty() && conditions.rules.empty()) return;
  std::vector<std::string> triggers;
  for (const auto& [position, text] : conditions.events) {
    if (std::ranges::count(triggers, text) == 0) triggers.push_back(text);
  }
  if (triggers.size() > 1) triggers.back().insert(0, "and ");
  std::vector<std::string> sentences;
  const std::string setting = describe_setting(run.history);
  if (!triggers.empty()) {
    sentences.push_back(make_sentence(fmt::format("{}{}", setting, fmt::join(triggers, ", "))));
  } else if (!setting.empty() && !mechanism.empty()) {
    sentences.push_back(make_sentence(setting + "the following happens"));
  }
  if (!mechanism.empty()) sentences.push_back(mechanism);
  std::string text = introduce_nodes(run.history, join_with_spaces(sentences));
  // A rule is omitted if it makes the cause too long, as the report lists modified rules anyway.
  for (const std::string& rule : conditions.rules) {
    if (!triggers.empty() && text.size() + rule.size() >= kMaxCauseSize) continue;
    text += (text.empty() ? "" : " ") + make_sentence(rule);
  }
  if (summary.finding)
    text += fmt::format(" This is finding {} of docs/findings.md.", *summary.finding);
  summary.cause = text;
}

std::string describe_event(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  const sim::ActionKind kind = event.action.kind();
  // A milestone is an effect such as "B1 replaces B as master". The lowest kind matters most.
  const properties::Milestone* milestone = nullptr;
  for (const properties::Milestone& each : history.run().milestones) {
    if (each.event == position && (milestone == nullptr || each.kind < milestone->kind)) {
      milestone = &each;
    }
  }
  if (milestone != nullptr && !sim::is_fault(kind) && kind != sim::ActionKind::recovery) {
    return milestone->text +
           (event.label.step.empty() ? "" : " (" + format_operator_step(event.label) + ")");
  }
  if (kind != sim::ActionKind::deliver) return format_event_clause(event.label, kind);
  return fmt::format("{} receives a message from {}", event.label.to, event.label.from);
}

std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays) {
  const sim::System& system = *history.target().system;
  std::map<std::pair<Delay::Kind, sim::ActorId>, std::vector<Delay>> groups;
  for (const Delay& delay : delays) groups[{delay.kind, delay.from}].push_back(delay);
  std::vector<std::string> clauses;
  for (const auto& [key, group] : groups) {
    const Delay::Kind kind = key.first;
    const std::string& sender = system.name(key.second);
    std::vector<std::string> receivers;
    std::size_t end = 0;
    bool is_long = false;
    for (const Delay& delay : group) {
      receivers.push_back(system.name(delay.to));
      end = std::max(end, delay.end);
      if (outlasts_detection(history, delay)) is_long = true;
    }
    const std::string delayed = kind == Delay::Kind::timers
                                    ? "a timer of " + sender
                                    : fmt::format("{} from {} to {}", name_delayed_messages(kind),
                                                  sender, join_with_and(receivers));
    clauses.push_back(fmt::format("{}, until {}{}", delayed, describe_event(history, end),
                                  is_long ? " (longer than the node timeout)" : ""));
  }
  return clauses;
}

}  // namespace slotlab
