// This file executes kReplCommands, which inspect the session or move through its history.
// learn::Session executes all other lines: Redis commands, faults, and commands that let time pass.
#include "tools/cli/commands/repl.h"

#include <fmt/format.h>

#include <algorithm>
#include <iomanip>
#include <set>
#include <sstream>
#include <utility>

#include "models/properties/membership_change.h"
#include "models/protocol/reason_text.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/commands/report/node_table.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"
#include "tools/cluster/cluster.h"
#include "tools/learn/session/narration.h"

namespace slotlab::cli {
namespace {

struct ReplArgument {
  std::string_view usage = {};
  std::size_t min_count = 0, max_count = 1;
  bool is_number = false;
};
constexpr ReplArgument kNoArgument{.max_count = 0};
constexpr ReplArgument kOptionalNode{.usage = "[NODE]"};
constexpr ReplArgument kOptionalNumber{.usage = "[N]", .is_number = true};
constexpr ReplArgument kRequiredNumber{.usage = "N", .min_count = 1, .is_number = true};
constexpr ReplArgument kRequiredFile{.usage = "FILE", .min_count = 1};

struct ReplCommand {
  std::string_view name;
  ReplArgument argument;
  std::string_view description;
};
constexpr ReplCommand kReplCommands[] = {
    {"state", kNoArgument, "Show the nodes and the messages in flight"},
    {"view", kOptionalNode, "Show all that a node knows"},
    {"check", kNoArgument, "Evaluate the scenario's properties in this state"},
    {"events", kNoArgument, "List the enabled events, for 'take'"},
    {"log", kNoArgument, "List the commands so far"},
    {"undo", kOptionalNumber, "Undo the last N commands"},
    {"redo", kOptionalNumber, "Execute them again"},
    {"goto", kRequiredNumber, "Go to the state after command N"},
    {"reset", kNoArgument, "Go to the initial state"},
    {"save", kRequiredFile, "Save the run as a trace, or as a scenario if FILE ends in .yaml"},
    {"help", kNoArgument, "List the commands"},
    {"quit", kNoArgument, "End the session"}};

std::string format_repl_help() {
  std::vector<TableRow> rows = {
      {"[NODE>] COMMAND", "Send a Redis command; a node's name stands for its ID or address"},
      {"NODE", "Send the following commands to this node"}};
  const auto add = [&](const scenario::StepHelp& help) {
    rows.push_back(
        {fmt::format("{} {}", help.name, help.arguments), std::string(help.description)});
  };
  std::ranges::for_each(scenario::list_step_words(scenario::kInSession), add);
  for (const auto& each : kReplCommands) add({each.name, each.argument.usage, each.description});
  return format_table(rows, 2);
}

// The lines from `position` on have been undone.
std::string format_history(const std::vector<std::string>& lines, std::size_t position) {
  std::string text;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    text += fmt::format("{:4}  {}{}\n", i + 1, lines[i], i < position ? "" : "  (undone)");
  }
  return text;
}

std::string format_enabled_events(const sim::World& world) {
  std::string text;
  for (const sim::Action action : world.enabled_actions()) {
    text += wrap_text("  ", steps::format_event(world.describe(action)));
  }
  return text;
}

// Returns "owner of " and "7" for the fact "owner of 7: A".
std::pair<std::string, std::string> split_subject(const sim::Fact& fact) {
  const std::size_t start = fact.subject.rfind(' ') + 1;  // 0 if it has one word
  return {fact.subject.substr(0, start), fact.subject.substr(start)};
}

// If a tool can move any slot, each slot has facts of its own. Of so many of one kind, those with
// the same value form a range, and only the first of the remaining lines are kept.
std::string format_facts_of_one_kind(std::span<const sim::Fact> facts) {
  constexpr std::size_t kMaxLines = scenario::kMaxNodes, kKeptLines = 5;
  std::vector<std::string> lines;
  for (std::size_t first = 0, last = 0; first < facts.size(); first = ++last) {
    while (facts.size() > kMaxLines && last + 1 < facts.size() &&
           facts[last + 1].value == facts[first].value)
      ++last;
    const std::string end = split_subject(facts[last]).second;
    lines.push_back(
        first == last ? facts[first].text
                      : fmt::format("{} to {}: {}", facts[first].subject, end, facts[first].value));
  }
  if (lines.size() > kMaxLines) {
    lines[kKeptLines] =
        fmt::format("... and {} more; see 'state'", format_number(lines.size() - kKeptLines));
    lines.resize(kKeptLines + 1);
  }
  return wrap_text("    ", join(lines, "\n"));
}

std::vector<bool> evaluate_session_properties(const steps::EventExecutor& executor) {
  const auto holds = [&](const sim::Property& each) { return each.holds(executor.world()); };
  return map_to_vector(executor.model().properties, holds);
}

std::string format_changed_invariants(const steps::EventExecutor& executor,
                                      const std::vector<bool>& held_before) {
  std::string text;
  for (std::size_t i = 0; i < executor.model().properties.size(); ++i) {
    const sim::Property& property = executor.model().properties[i];
    const bool holds = property.holds(executor.world());
    if (property.modality != sim::Modality::always || holds == held_before[i]) continue;
    text += holds ? green(property.name + " is true again")
                  : red(property.name + " is now false: " + property.explain(executor.world()));
    text += '\n';
  }
  return text;
}

// Formats an event that `line` has caused. `take` shows every event and all of its changes, and
// any other line the reasons of the visible ones.
std::string format_session_event(const scenario::Step& line, const steps::EventExecutor& executor,
                                 const steps::EventRecord& record) {
  const bool shows_all = std::holds_alternative<scenario::TakeAction>(line.action);
  if (!record.is_visible && !shows_all) return "";  // a routine event
  const sim::World::Event& event = record.event;
  std::vector<std::string> lines;
  if (!shows_all) {
    for (const learn::Narration& each : learn::narrate_event(record.event, *executor.model().roles))
      lines.push_back(describe_reasons(each.reasons));
  }
  append_range(lines, format_event_effects(event));
  std::string text, indent = "  ";
  if (!std::holds_alternative<scenario::SendAction>(line.action)) {
    const double seconds = static_cast<double>(executor.now().us) / 1e6;
    text = wrap_text(fmt::format("{:8.3f} s  ", seconds), steps::format_event(event.label));
    indent += std::string(12, ' ');  // the width of the time column
  }
  for (const std::string& each : lines) text += wrap_text(indent, each);
  return text;
}

// Throws unless the words after the command's name match its usage, such as "FILE" or "[N]".
// `text` is one word, or is in quotes.
std::string read_path(const std::string& text) {
  std::istringstream in(text);
  std::string path, rest;
  in >> std::quoted(path, text.starts_with('\'') ? '\'' : '"') >> rest;
  if (!rest.empty()) throw InputError("expected 'save FILE'; quote a name that has a space");
  return path;
}

void validate_repl_arguments(const ReplCommand& command,
                             const std::vector<std::string_view>& words) {
  const auto& [usage, min_count, max_count, is_number] = command.argument;
  const std::size_t count = words.size() - 1;
  const bool has_bad_number = is_number && count > 0 && !read_number<std::size_t>(words[1]);
  if (count >= min_count && count <= max_count && !has_bad_number) return;
  throw InputError(fmt::format("expected '{}{}{}'", command.name, usage.empty() ? "" : " ", usage));
}

}  // namespace

Repl::Repl(learn::Setup setup, std::vector<std::string> future)
    : session_(std::move(setup)),
      history_(std::move(future)),
      node_(session_.scenario().nodes.front().name.value) {}

std::string Repl::format_banner() {
  std::string text =
      wrap_text("", fmt::format("{}, {}. 'help' lists the commands.", session_.scenario().title,
                                session_.executor().model().dialect)) +
      format_state();
  if (history_.empty()) return text;
  return text + fmt::format("Use 'redo', or 'goto N' with N up to {}.\n", history_.size());
}

std::string Repl::format_state() {
  steps::EventExecutor& executor = session_.executor();
  const sim::World& world = executor.world();
  std::string text = format_node_table(executor);
  for (const steps::PendingMessage& pending : executor.list_messages()) {
    const sim::LinkSpec& link = world.system().spec().links[pending.link];
    const char* status = pending.heartbeat ? "due" : "in flight";  // "due": not sent yet
    if (executor.held().contains({link.from, link.to})) status = "held";
    const sim::EventLabel delivery =
        world.system().describe_delivery(pending.link, world.actor(link.to), *pending.message);
    text += wrap_text(fmt::format("  {}: ", status), delivery.text());
  }
  for (const sim::Action action : world.enabled_actions()) {
    if (action.kind() != sim::ActionKind::step) continue;
    const bool is_node = index(action.actor()) < executor.model().roles->nodes.size();
    if (is_node) continue;  // Lists operators and clients, which are numbered after the nodes.
    text += wrap_text("  next step: ", steps::format_event(world.describe(action)));
  }
  return text;
}

std::string Repl::format_views(const std::string& actor) const {
  if (!actor.empty() && session_.executor().find_actor(actor) == sim::kNoActor) {
    throw InputError("unknown node " + quote_input(actor));
  }
  std::string text, current;
  const std::vector<sim::Fact> facts = sim::collect_local_views(session_.executor().world());
  for (auto fact = facts.begin(), end = fact; fact != facts.end(); fact = end) {
    end = std::find_if(fact, facts.end(), [&](const sim::Fact& next) {
      return next.actor != fact->actor || split_subject(next).first != split_subject(*fact).first;
    });
    if (!actor.empty() && fact->actor != actor) continue;
    if (std::exchange(current, fact->actor) != fact->actor) text += current + "\n";
    text += format_facts_of_one_kind({fact, end});
  }
  return text;
}

std::string Repl::format_properties() const {
  std::vector<TableRow> rows;
  const sim::World& world = session_.executor().world();
  for (const sim::Property& property : session_.executor().model().properties) {
    const bool holds = property.holds(world);
    const bool explains = !holds && property.modality != sim::Modality::sometimes;
    rows.push_back({property.name, holds ? "true" : "false"});
    if (explains) rows.back().back() += ": " + property.explain(world);
    if (const std::string reason = describe_inexact(property, world); holds && !reason.empty())
      rows.back().back() = "unknown: " + reason;
  }
  const bool can_restart = contains(world.environment().status, sim::Status::down);
  const char* note = "  A crashed node still counts with its slots and keys: it can restart.\n";
  return format_table(rows, 2) + (can_restart ? note : "");
}

// Returns the reply to the line, its events, and the invariants whose values it has changed.
std::string Repl::run_session_line(const std::string& text, std::string& events) {
  const scenario::Step line = session_.parse(text, node_);
  const bool is_command = std::holds_alternative<scenario::SendAction>(line.action);
  const std::vector<bool> held_before = evaluate_session_properties(session_.executor());
  std::string replies;
  const auto on_event = [&](steps::EventExecutor& executor, const steps::EventRecord& record) {
    events += format_session_event(line, executor, record);
  };
  const sim::TraceLevel level = std::holds_alternative<scenario::TakeAction>(line.action)
                                    ? sim::TraceLevel::local_views
                                    : sim::TraceLevel::notes;
  for (const auto& answer : session_.execute(line, {level, on_event})) {
    if (line.text.ends_with(answer.line)) {
      replies += answer.reply + "\n";
    } else {  // The line has let the reply to an earlier command arrive.
      events += fmt::format("{}\n{}\n", answer.line, answer.reply);
    }
  }
  if (is_command && replies.empty())
    replies = "(no reply yet; 'next' or 'settle' lets time pass)\n";
  history_.resize(session_.lines().size() - 1);  // A new line discards the undone ones.
  history_.push_back(line.text);
  events += format_changed_invariants(session_.executor(), held_before);
  const bool settles = std::holds_alternative<scenario::SettleAction>(line.action);
  if (settles && session_.executor().find_next_change())
    events += "The cluster is still changing.\n";
  events += record_omission();
  return replies + events + (settles ? format_state() : "");
}

// Returns a line for the first change of members that the dialect does not model, only once.
std::string Repl::record_omission() {
  const std::string change = properties::describe_membership_change(
      *session_.executor().model().roles, session_.executor().world());
  if (change.empty() || std::exchange(has_omission_, true)) return {};
  return fmt::format("Inconclusive from here on: {}.\n", change);
}

std::string Repl::go_to(std::size_t position) {
  if (position > history_.size()) {
    throw InputError(fmt::format("the session has {}", format_count(history_.size(), "command")));
  }
  learn::Session moved = session_;  // A copy, so that an error leaves the session unchanged.
  if (position < moved.lines().size()) moved.undo_to(position);
  while (moved.lines().size() < position) {
    moved.execute(moved.parse(history_[moved.lines().size()]));
  }
  session_ = std::move(moved);
  if (position == 0) return "initial state\n" + format_state();
  return fmt::format("after {}: {}\n", position, history_[position - 1]) + format_state();
}

std::string Repl::save(const std::string& path) const {
  const sim::Trace trace = session_.export_trace();
  if (path.ends_with(".yaml")) {
    write_file("save", path, kScenarioFile, trace.scenario_text);
    return fmt::format("saved the scenario to {}\n", path);
  }
  write_trace_file(trace, path);
  return fmt::format("saved {} to {}\n", format_count(trace.events.size(), "event"), path);
}

std::string Repl::execute(const std::string& line) {
  const std::size_t position = session_.lines().size();
  std::string events;
  try {
    const sim::BudgetScope scope({.interrupt = &Interrupt::flag()});
    return dispatch(line, events);
  } catch (const sim::BudgetExceeded&) {
    return events + (session_.lines().size() == position
                         ? "Interrupted. The cluster is as it was before this command.\n"
                         : "Interrupted after the command took effect.\n");
  }
}

std::string Repl::dispatch(const std::string& line, std::string& events) {
  const std::vector<std::string_view> words = split_whitespace(line);
  if (words.empty()) return "";
  std::string name(words[0]);
  // A line of only "B" or "B>" selects that node.
  if (words.size() == 1 && name.ends_with('>')) name.pop_back();
  if (words.size() == 1 && session_.scenario().node(name) != nullptr) {
    node_ = name;
    return "";
  }
  const ReplCommand* command = find_by(kReplCommands, &ReplCommand::name, name);
  if (command == nullptr) return run_session_line(line, events);
  if (name == "save" && words.size() > 1)
    return save(read_path(line.substr(static_cast<std::size_t>(words[1].data() - line.data()))));
  validate_repl_arguments(*command, words);
  const std::string argument(words.size() > 1 ? words[1] : "");
  const std::optional<std::size_t> count =
      argument.empty() ? 1 : read_number<std::size_t>(argument);
  const std::size_t position = session_.lines().size();
  if (name == "undo" && *count > position) {
    throw InputError(fmt::format("only {} can be undone", format_count(position, "command")));
  }
  if (name == "undo") return go_to(position - *count);
  // std::min() prevents an overflow of the sum. go_to() still rejects a count that is too large.
  if (name == "redo") return go_to(position + std::min(*count, history_.size() + 1));
  if (name == "goto") return go_to(*count);
  if (name == "reset") return go_to(0);
  if (name == "state") return format_state();
  if (name == "view") return format_views(argument);
  if (name == "check") return format_properties();
  if (name == "help") return format_repl_help();
  if (name == "log") return format_history(history_, position);
  if (name == "events") return format_enabled_events(session_.executor().world());
  has_quit_ = true;  // Only "quit" is left.
  return "";
}

std::vector<std::string> Repl::complete(const std::string& before,
                                        const std::string& prefix) const {
  const std::vector<std::string> nodes = session_.scenario().node_names();
  std::string typed;  // The words so far in upper case, without the node that they address.
  for (std::string_view word : split_whitespace(before)) {
    const bool names_node = word.ends_with('>') || contains(nodes, word);
    if (typed.empty() && names_node) continue;
    typed += to_upper(word) + " ";
  }
  std::set<std::string> words;  // The next word of each Redis command that starts with `typed`.
  for (const std::string& command : scenario::list_redis_commands()) {
    if (!command.starts_with(typed)) continue;
    const std::string rest = command.substr(typed.size());
    words.insert(rest.substr(0, rest.find(' ')));
  }
  if (typed.starts_with("CLUSTER SETSLOT ")) words = {"IMPORTING", "MIGRATING", "NODE", "STABLE"};
  // If no keyword fits, or after "CLUSTER SETSLOT 7 NODE" (four words), a node probably follows.
  if (words.empty() || split_whitespace(typed).size() > 3) words = {nodes.begin(), nodes.end()};
  if (split_whitespace(before).empty()) {
    for (const auto& each : scenario::list_step_words(scenario::kInSession))
      words.emplace(each.name);
    for (const auto& each : kReplCommands) words.emplace(each.name);
  }
  std::vector<std::string> any_case, same_case;
  for (const std::string& word : words) {
    if (to_upper(word).starts_with(to_upper(prefix))) any_case.push_back(word);
    if (word.starts_with(prefix)) same_case.push_back(word);
  }
  return same_case.empty() ? any_case : same_case;
}

}  // namespace slotlab::cli
