// Sequences the steps of a script, and executes those that send commands or run tools. A goal, such
// as the success of step 3, is something that at least one run must achieve for a pass;
// `outcome.covered` lists those that this run has achieved. `interrupted_slots` are the slots that
// may stay open without a violation, because their migration was cut short.
#include "tools/analysis/fuzz/server/script_runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/operator/operator.h"
#include "models/properties/violation_kinds.h"
#include "models/protocol/node_names.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"
#include "tools/analysis/fuzz/server/migration_plan.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kAssertionInterval = sim::milliseconds(50);
constexpr sim::Duration kToolPollInterval = sim::milliseconds(5);
constexpr sim::Duration kMigrationPollInterval = sim::milliseconds(200);
constexpr sim::Duration kManualFailoverTimeout = sim::seconds(5);  // CLUSTER_MF_TIMEOUT
constexpr sim::Duration kToolTimeout = sim::seconds(70);

// Returns the name under which the run's statistics count a command.
std::string classify_command(const oper::Command& command) {
  if (command.args.size() < 2 || !equals_ignore_case(command.args[0].text, "CLUSTER")) {
    return "command";
  }
  const std::string name = to_lower(command.args[1].text);
  if (name == "failover") return name;
  if (name == "meet" || name == "forget" || name == "replicate" || name == "reset") {
    return "membership";
  }
  const bool cancels = to_lower(command.command_text.value).find("cancel") != std::string::npos;
  return cancels ? "cancel" : "command";
}

bool moves_slots(const std::string& subcommand) {
  return subcommand == "reshard" || subcommand == "rebalance" || subcommand == "fix";
}

bool contains_any(const std::string& text, const std::vector<std::string>& parts) {
  return std::ranges::any_of(parts, [&](const auto& part) { return text.find(part) != text.npos; });
}

// Whether "<A.old.id>", the ID of A before a reset, remains unexpanded because A has had only one.
bool lacks_old_id(const std::string& expanded) { return contains_any(expanded, {".old.id>"}); }

bool is_syntax_error(const std::string& error) {
  return contains_any(to_lower(error),
                      {"unknown command", "unknown subcommand", "unknown --cluster", "syntax error",
                       "unrecognized option", "wrong number of arg", "invalid ", "not an integer"});
}

std::string find_last_line(const std::string& output) {
  std::vector<std::string_view> lines = split(output, '\n');
  std::erase(lines, "");
  return std::string(lines.empty() ? "no output" : lines.back());
}

}  // namespace

ScriptRunner::ScriptRunner(RunContext& context)
    : context_(context),
      steps_(scenario::script_steps(context.scenario)),
      connection_(context.loop.allocate_connection()) {}

void ScriptRunner::start() {
  log_positions_[0] = measure_logs();
  schedule_step(0);
}

void ScriptRunner::schedule_step(std::size_t index) {
  if (index == steps_.size()) {
    context_.outcome.covered.insert(kScriptGoal);
    return;
  }
  ++active_steps_;
  context_.loop.schedule(steps_[index].after, [this, index] { start_step(index); });
}

void ScriptRunner::start_step(std::size_t index) {
  const scenario::ScriptStep& step = steps_[index];
  tasks_.push_back(
      {.index = index,
       .name = fmt::format("step {}", index + 1),
       .connection = step.background ? context_.loop.allocate_connection() : connection_,
       .start = context_.cluster.now()});
  log_positions_[index + 1] = measure_logs();
  std::visit([&](const auto& action) { execute(tasks_.back(), action); }, step.action);
  if (step.background) schedule_step(index + 1);
}

// After the last part, records the coverage goals and the error, and continues the script.
void ScriptRunner::finish_part(Task& task, const std::string& error) {
  if (task.error.empty()) task.error = error;
  if (--task.open_parts > 0) return;
  --active_steps_;
  context_.on_step();
  const scenario::ScriptStep& step = steps_[task.index];
  const auto* migrate = std::get_if<scenario::MigrateAction>(&step.action);
  if (migrate != nullptr && task.procedure) note_migration_end(task, *migrate);
  std::set<std::string>& covered = context_.outcome.covered;
  // Even a step that may fail must be well-formed, so that a typo does not pass as its failure.
  if (!is_syntax_error(task.error)) covered.insert(make_syntax_goal(task.index));
  if (task.error.empty()) {
    covered.insert(make_step_goal(task.index));
    if (!std::holds_alternative<scenario::SleepAction>(step.action)) covered.insert(kAnyStepGoal);
  } else if (step.ignores_errors || step.background) {
    note_error(task, context_.summarize(task.error));
  } else {
    has_stopped_ = true;
    context_.interrupted_slots = protocol::kEverySlot;
    context_.outcome.errors.insert(
        fmt::format("the script stopped at {}: {}", task.name, context_.summarize(task.error)));
    return;
  }
  if (!step.background) schedule_step(task.index + 1);
}

void ScriptRunner::note_migration_end(const Task& task, const scenario::MigrateAction& migrate) {
  if (migrate.atomic) {
    if (task.error.empty()) operations_.push_back({&task, migrate.to, migrate.slots.first});
    return;
  }
  constexpr unsigned kClosingStep = 5;  // SETSLOT NODE on the source
  const bool has_closed_slot = task.error.empty() && migrate.last_step >= kClosingStep;
  if (!has_closed_slot) context_.interrupted_slots.push_back(migrate.slots);
  if (task.error.empty()) context_.outcome.covered.insert(make_operation_goal("migration"));
}

// Records the failure of a step after which the script continues.
void ScriptRunner::note_error(const Task& task, const std::string& error) {
  context_.outcome.covered.erase(make_step_goal(task.index));
  if (steps_[task.index].ignores_errors) {
    context_.outcome.ignored_errors[task.index] = error;
  } else {
    context_.outcome.errors.insert(task.name + ": " + error);
  }
}

void ScriptRunner::record(const Task& task, const std::string& text) {
  context_.record({sim::EventKind::step, task.name}, task.name + " " + text);
}

void ScriptRunner::skip(Task& task, const std::string& reason) {
  record(task, "has no effect: " + reason);
  finish_part(task, reason);
}

std::string ScriptRunner::expand_placeholders(std::string text) const {
  if (text.find('<') == std::string::npos) return text;
  for (const auto& [name, value] :
       protocol::list_node_placeholders(context_.binding.nodes.identities)) {
    replace_all(text, "<" + name + ">", value);
  }
  return text;
}

std::vector<std::string> ScriptRunner::list_patterns(const std::string& text) const {
  const std::string literal = expand_placeholders(text);
  if (lacks_old_id(literal)) return {};
  constexpr std::size_t kMaxPatterns = 256;  // beyond this, a name expands only to its ID
  const protocol::Directory& nodes = context_.binding.nodes;
  std::vector<std::string> patterns = {""};
  // A token is a word, "NODE.old" or one other character. Each of its forms extends every pattern.
  for (std::string rest = literal; !rest.empty();) {
    std::string token(rest.begin(), std::ranges::find_if_not(rest, is_name_character));
    const bool is_old_name = rest.starts_with(token + ".old") && context_.is_node(token);
    if (is_old_name) token += ".old";
    if (token.empty()) token = rest.substr(0, 1);
    rest.erase(0, token.size());
    const protocol::NodeId node = nodes.by_name(token);
    const bool is_name = node != protocol::kNoNode;
    if (is_old_name && !is_name) return {};
    std::vector<std::string> forms = {is_name ? nodes[node].id : token};
    const bool is_whole_text = token == literal;  // `contains B` asks for the node, not its address
    if (is_name && !is_whole_text && patterns.size() < kMaxPatterns) {
      forms.push_back(fmt::format("{}:{}", nodes[node].ip, nodes[node].port));
      forms.push_back(fmt::format("{} {}", nodes[node].ip, nodes[node].port));
    }
    for (const std::string& prefix : std::exchange(patterns, {})) {
      for (const std::string& form : forms) patterns.push_back(prefix + form);
    }
  }
  patterns.push_back(literal);
  return patterns;
}

void ScriptRunner::execute(Task& task, const scenario::SendAction& send) {
  count(classify_command(send.command));
  task.open_parts = send.nodes.size();
  for (const std::string& node : send.nodes) send_to(task, send, node);
}

void ScriptRunner::send_to(Task& task, const scenario::SendAction& send, const std::string& node) {
  protocol::Args args = context_.binding.resolve(send.command.args);
  for (std::string& arg : args) {
    arg = expand_placeholders(arg);
    if (lacks_old_id(arg)) return skip(task, kNoOldId);
  }
  const auto on_result = [this, &task, &send, node, args](const auto& reply) {
    if (reply && !reply->is_error()) note_accepted_command(task, node, args);
    on_reply(task, send, node, reply);
  };
  context_.call(task.name, node, args, task.connection, on_result);
}

// Remembers the commands whose effect note_operations() verifies at the end: CLUSTER FAILOVER,
// MEET ip port, MIGRATESLOTS SLOTSRANGE slot, MIGRATION IMPORT slot, and SETSLOT slot NODE id.
void ScriptRunner::note_accepted_command(const Task& task, const std::string& node,
                                         const protocol::Args& args) {
  const std::string command = to_upper(join_with_spaces(args));
  if (command.starts_with("CLUSTER FAILOVER")) operations_.push_back({&task, node});
  if (args.size() < 4) return;
  if (command.starts_with("CLUSTER MEET") && !node.empty())
    meetings_.push_back({&task, node, args});
  if (command.starts_with("CLUSTER MIGRATESLOTS") ||
      command.starts_with("CLUSTER MIGRATION IMPORT")) {
    if (const auto slot = protocol::parse_slot(args[3])) operations_.push_back({&task, node, slot});
  }
  // A script that takes over an interrupted migration must close the slot.
  const auto slot = protocol::parse_slot(args[2]);
  if (!slot || !command.starts_with("CLUSTER SETSLOT")) return;
  context_.interrupted_slots = subtract_ranges(context_.interrupted_slots, {{*slot, *slot}});
  if (args.size() < 5 || !equals_ignore_case(args[3], "NODE")) return;
  if (const auto* named = context_.timeline.find_node(context_.timeline.find_name(args[4])))
    assignments_[*slot] = {&task, named->shard};
}

void ScriptRunner::note_call(Task& task, const protocol::Args& command) {
  note_accepted_command(task, /*node=*/"", command);
  if (!is_call_of(command, "CLUSTER MEET", /*min_operands=*/2)) return;
  for (const cluster::Endpoint& node : context_.cluster.endpoints()) {
    if (node.address() == command[2] + ":" + command[3]) task.nodes.push_back(node.name);
  }
}

std::optional<std::string> ScriptRunner::find_migration(protocol::Slot slot,
                                                        const char* state) const {
  const auto has_state = [&](const protocol::Reply& reply) {
    return oper::matches({oper::StepResult::Status::ok, oper::flatten_reply(reply)},
                         {oper::Condition::Test::migration, state, slot});
  };
  std::optional<std::string> errors;
  for (const std::string& node : context_.scenario.node_names()) {
    protocol::Args query = {"CLUSTER", "MIGRATION", "STATUS", "ALL"};
    if (context_.cluster.binary(node).product == "valkey") query = {"CLUSTER", "GETSLOTMIGRATIONS"};
    const auto reply = context_.cluster.query(node, query);
    if (!reply || !has_state(*reply)) continue;
    if (!errors) errors = "";
    const auto job = std::ranges::find_if(reply->items, has_state);
    if (job == reply->items.end()) continue;
    for (std::size_t i = 0; i + 1 < job->items.size(); i += 2) {
      const std::string &field = job->items[i].text, &value = job->items[i + 1].text;
      if ((field == "message" || field == "last_error") && !value.empty())
        *errors += fmt::format("; {} reports: {}", node, context_.summarize(value));
    }
  }
  return errors;
}

bool ScriptRunner::has_taken_effect(const Operation& operation) const {
  return std::ranges::any_of(context_.timeline.changes(), [&](const Change& change) {
    if (change.time < operation.task->start) return false;
    if (operation.slot)
      return change.kind == Change::Kind::gain && contains_slot(change.slots, *operation.slot);
    return change.kind == Change::Kind::promotion &&
           (operation.node.empty() || change.node == operation.node);
  });
}

bool ScriptRunner::is_pending(const Operation& operation) const {
  if (has_taken_effect(operation)) return false;
  if (operation.slot) return find_migration(*operation.slot, "running").has_value();
  return context_.cluster.now() < operation.task->start + kManualFailoverTimeout;
}

void ScriptRunner::await_operations() {
  const sim::Instant deadline = context_.cluster.now() + kToolTimeout;
  for (const Operation& operation : operations_) {
    const scenario::ScriptStep& step = steps_[operation.task->index];
    if (step.background && step.ignores_errors) continue;  // nothing depends on its end
    while (!context_.must_stop() && is_pending(operation)) {
      if (context_.cluster.now() >= deadline) {
        context_.outcome.covered.erase(kScriptGoal);
        break;
      }
      context_.advance(kMigrationPollInterval);
    }
  }
}

// Another shard may own the slot in the end only if a later operation has moved it there.
void ScriptRunner::check_assignment(protocol::Slot slot, const Assignment& assignment) {
  const auto is_later_move = [&](const Change& change) {
    return change.time >= assignment.task->start && change.kind == Change::Kind::gain &&
           change.shard != assignment.shard && contains_slot(change.slots, slot);
  };
  if (std::ranges::any_of(context_.timeline.changes(), is_later_move)) return;
  std::string owner;
  for (const Timeline::Node* node : context_.timeline.list_running()) {
    if (!cause::is_claimed(node->view, slot)) continue;
    if (node->shard == assignment.shard) return;
    owner = node->name;
  }
  if (owner.empty()) return;  // slot-has-owner reports that
  note_error(*assignment.task,
             fmt::format("SETSLOT NODE was accepted, but {} still owns slot {}", owner, slot));
}

void ScriptRunner::note_operations() {
  for (const auto& [slot, assignment] : assignments_) check_assignment(slot, assignment);
  for (const auto& [task, node, args] : meetings_) {
    if (!context_.timeline.has_met(node, args, task->start))
      note_error(*task, "MEET was accepted, but joined no node to " + node);
  }
  for (const Operation& operation : operations_) {
    const auto& [task, node, slot] = operation;
    if (has_taken_effect(operation)) {
      if (slot) context_.outcome.covered.insert(make_operation_goal("atomic-migration"));
      continue;
    }
    std::string error = "the failover was accepted, but did not happen";
    if (slot) {
      if (find_migration(*slot, "cancelled") || find_migration(*slot, "canceled")) continue;
      error = "the migration was accepted, but did not complete" +
              find_migration(*slot, "failed").value_or("");
    }
    for (const Change& change : context_.timeline.changes()) {
      if (change.kind != Change::Kind::logged_error || change.time < task->start) continue;
      error += "; " + printable(context_.binding.replace_ids_with_names(describe_change(change)));
      break;
    }
    note_error(*task, error);
  }
}

// Tests the step's assertion, if any, and repeats the command until it holds or `within` is over.
void ScriptRunner::on_reply(Task& task, const scenario::SendAction& send, const std::string& node,
                            const std::optional<protocol::Reply>& reply) {
  using Status = oper::StepResult::Status;
  oper::StepResult result;
  if (reply) {
    result = {reply->is_error() ? Status::error : Status::ok,
              context_.binding.replace_ids_with_names(oper::flatten_reply(*reply))};
  }
  const std::string outcome = node + (reply ? " replied " + result.text : " did not reply");
  oper::record_reported_epoch(result.text, epochs_);
  if (result.status == Status::ok) context_.outcome.covered.insert(kAnyStepGoal);
  if (!send.assertion) return finish_part(task, result.status == Status::ok ? "" : outcome);
  oper::Condition condition = *send.assertion;
  condition.text = context_.binding.replace_ids_with_names(expand_placeholders(condition.text));
  using Test = oper::Condition::Test;
  bool matches = oper::matches(result, condition, epochs_);
  // A search for the name A would also find A1 and A.old, so search the raw reply for IDs instead.
  if (reply && (condition.test == Test::contains || condition.test == Test::lacks)) {
    const std::vector<std::string> patterns = list_patterns(send.assertion->text);
    if (patterns.empty()) return skip(task, kNoOldId);
    const bool is_found = contains_any(oper::flatten_reply(*reply), patterns);
    matches = condition.test == Test::contains ? is_found : !is_found;
  }
  // A redirection or a rejected command would satisfy any negative condition.
  const bool is_vacuous = result.status == Status::error &&
                          (condition.test == Test::lacks || condition.test == Test::is_not);
  if (matches && !is_vacuous) return finish_part(task);
  if (context_.cluster.now() < task.start + send.within) {
    return context_.loop.schedule(kAssertionInterval,
                                  [this, &task, &send, node] { send_to(task, send, node); });
  }
  if (matches) return finish_part(task, outcome);  // an error reply fails only the step
  const std::string assertion = fmt::format("{}: {}", send.command.command_text.value,
                                            oper::format_condition(*send.assertion));
  const std::string excerpt = node + " replied " + select_excerpt(result.text, condition);
  fail_assertion(task, assertion, context_.summarize(reply ? excerpt : outcome));
}

void ScriptRunner::fail_assertion(Task& task, const std::string& assertion,
                                  const std::string& outcome) {
  context_.report({{.property = properties::kScriptAssertion,
                    .kind = properties::Violation::Kind::failed_assertion,
                    .values = {task.name, assertion, outcome}}});
  finish_part(task, "its assertion failed");
}

void ScriptRunner::execute(Task& task, const scenario::MigrateAction& migrate) {
  // Two tools that move the same slot key by key would lose it through no fault of the servers.
  for (const Task& other : tasks_) {
    if (migrate.atomic || !other.procedure || other.open_parts == 0) continue;
    const auto& running = std::get<scenario::MigrateAction>(steps_[other.index].action);
    if (!running.atomic && running.slots == migrate.slots) {
      return skip(task, other.name + " is migrating the slot");
    }
  }
  oper::ToolPlan plan = plan_migration(context_, migrate);
  if (!plan.error.empty()) return skip(task, plan.error);
  count(migrate.atomic ? "atomic-migration" : "migration");
  oper::OperatorConfig config;
  config.binding = context_.binding;
  auto owned = std::make_unique<oper::Operator>(std::move(plan.steps), std::move(config));
  const auto on_step = [this, &task, actor = owned.get()] {
    if (actor->is_running()) return;
    finish_part(task, actor->is_aborted() ? "a node did not reply" : actor->format_error());
  };
  ActorGroup::Members members;
  members[sim::kNoActor] = {task.name, std::move(owned)};
  // The name of the random stream omits the step number, which shrinking a script changes.
  const std::string stream = fmt::format("{} {}", migrate.slots.first, migrate.to);
  task.procedure = std::make_unique<ActorGroup>(
      context_, std::move(members), context_.make_random(stream), sim::microseconds(200), on_step);
  task.procedure->update();
}

void ScriptRunner::execute(Task& task, const scenario::CliAction& cli) {
  std::vector<std::string> args = {"--cluster"};
  for (const std::string& arg : cli.args) {
    args.push_back(expand_placeholders(
        context_.is_node(arg) ? fmt::format("<{0}.host>:<{0}.port>", arg) : arg));
  }
  const std::string& subcommand = cli.args.front();
  if (subcommand == "del-node") {
    const protocol::NodeId removed = context_.binding.nodes.by_id(args.back());
    if (removed != protocol::kNoNode) task.removed_node = context_.binding.nodes[removed].name;
  } else {
    context_.monitor.history().observe_all();  // reads all keys, as the tool may move them unseen
  }
  if (subcommand == "fix") assignments_.clear();  // `fix` may overrule an earlier SETSLOT NODE
  if (moves_slots(subcommand)) {
    for (const RunContext::LeftOpenSlot& open : list_open_slots()) {
      if (subcommand != "fix") task.already_open.insert(open.slot);  // `fix` must close all
    }
    note_concurrent_tools(task);
  }
  for (const cluster::Endpoint& node : context_.cluster.endpoints()) {
    if (std::ranges::count(args, node.address()) > 0) task.nodes.push_back(node.name);
  }
  // In "--cluster call NODE COMMAND...", the command starts at args[3].
  if (subcommand == "call" && args.size() > 3) note_call(task, {args.begin() + 3, args.end()});
  context_.timeline.record_tool_start(task.name, subcommand, task.nodes);
  args.emplace_back("--cluster-yes");
  count(subcommand.ends_with("-node") ? "membership" : subcommand);
  context_.record({.kind = sim::EventKind::step, .actor = task.name, .args = args},
                  task.name + " starts --cluster " + join_with_spaces(cli.args));
  // `fix` prompts despite --cluster-yes, once for each of three kinds of uncovered slot.
  context_.cluster.start_tool(task.name, args, "yes\nyes\nyes\n");
  wait_for_tool(task);
}

// If two tools move slots at the same time, neither is to blame for a slot that stays open.
void ScriptRunner::note_concurrent_tools(Task& task) {
  for (Task& other : tasks_) {
    const auto* tool = std::get_if<scenario::CliAction>(&steps_[other.index].action);
    if (&other == &task || other.open_parts == 0 || tool == nullptr) continue;
    if (moves_slots(tool->args.front())) task.is_undisturbed = other.is_undisturbed = false;
  }
}

std::vector<RunContext::LeftOpenSlot> ScriptRunner::list_open_slots() const {
  std::vector<RunContext::LeftOpenSlot> slots;
  for (const properties::NodeSnapshot& node : context_.cluster.snapshot().nodes) {
    if (!node.view || !node.view->myself().master) continue;
    for (const auto* list : {&node.view->myself().migrating, &node.view->myself().importing}) {
      for (const protocol::OpenSlot& open : *list) slots.push_back({node.name, open.slot, ""});
    }
  }
  return slots;
}

// Notes the slots that a successful tool should have closed but left open. `fix` must also close
// slots that were open before it ran, so it is exempt if a fault may have made a node unreachable.
void ScriptRunner::note_left_open_slots(const Task& task, const std::string& subcommand,
                                        const std::string& output) {
  const bool had_fault = !context_.active_faults().empty() || context_.last_fault >= task.start;
  if (!moves_slots(subcommand) || !task.is_undisturbed) return;
  if (subcommand == "fix" && had_fault) return;
  for (RunContext::LeftOpenSlot& open : list_open_slots()) {
    const auto changed = context_.setslot_times.find(open.slot);
    // Skip a slot that another SETSLOT may have opened: one sent while the tool ran, or an earlier
    // one whose effect a fault hid when the tool started.
    const bool was_sent = changed != context_.setslot_times.end();
    if (was_sent && (changed->second >= task.start || had_fault)) continue;
    if (task.already_open.contains(open.slot)) continue;
    open.tool = fmt::format("{} (--cluster {})", task.name, subcommand);
    open.last_output = context_.summarize(find_last_line(output));
    context_.left_open.push_back(std::move(open));
  }
}

void ScriptRunner::wait_for_tool(Task& task) {
  const bool is_running = context_.is_up(task.name);
  const bool has_timed_out = is_running && context_.cluster.now() >= task.start + kToolTimeout;
  if (is_running && !has_timed_out) {
    return context_.loop.schedule(kToolPollInterval, [this, &task] { wait_for_tool(task); });
  }
  if (has_timed_out) context_.cluster.inject({.kind = sim::FaultKind::crash, .actor = task.name});
  const cluster::ToolStatus status = context_.cluster.tool_status(task.name);
  const std::string exit_text =
      fmt::format("the tool exited with status {}: {}", status.exit_status.value_or(-1),
                  context_.summarize(find_last_line(status.output)));
  const std::string outcome = has_timed_out ? "the tool timed out" : exit_text;
  record(task, "ends, " + outcome);
  if (context_.request.records) {
    context_.outcome.logs[fmt::format("step.{}", task.index + 1)] = status.output;
  }
  record_tool_effects(task, status);
  // SOURCE: valkey-cli 9.1.0 exits with status 0 after this message.
  const bool has_failed =
      status.exit_status != 0 || status.output.find("slot migration failed") != std::string::npos;
  finish_part(task, has_failed ? outcome : "");
}

// Infers from the exit status and the output how the tool has changed the membership and the slots.
void ScriptRunner::record_tool_effects(const Task& task, const cluster::ToolStatus& status) {
  const std::string& subcommand =
      std::get<scenario::CliAction>(steps_[task.index].action).args.front();
  const bool has_given_up = status.exit_status == 1;  // as opposed to success or being killed
  const bool may_have_sent_meet = !has_given_up || contains_any(status.output, {"CLUSTER MEET"});
  context_.timeline.record_tool_end(task.name, subcommand, may_have_sent_meet);
  // The tool refuses an unknown node, and one that has slots, before it changes anything.
  const bool is_refused = has_given_up && !contains_any(status.output, {"FORGET"});
  if (subcommand == "del-node" && !is_refused) context_.monitor.record_removal(task.removed_node);
  if (status.exit_status != 0) {
    // A migration that reports its failure may leave the slots open that it has opened itself.
    if (subcommand != "reshard" && subcommand != "rebalance") return;
    for (const RunContext::LeftOpenSlot& open : list_open_slots()) {
      if (!task.already_open.contains(open.slot))
        context_.interrupted_slots.push_back({open.slot, open.slot});
    }
    return;
  }
  const bool joins = subcommand == "create" || subcommand == "add-node" || subcommand == "call";
  if (joins) context_.monitor.record_link(task.nodes);
  note_left_open_slots(task, subcommand, status.output);
}

void ScriptRunner::execute(Task& task, const scenario::WorkloadAction& spec) {
  count("workload");
  const auto observer = std::bind_front(&RunContext::observe_reply, &context_);
  cluster::Workload& workload = context_.workloads.emplace_back(
      context_.loop, spec, std::to_string(context_.workloads.size() + 1),
      context_.make_random(fmt::format("workload {}", spec.duration.us)), observer);
  record(task, "starts a workload");
  workload.start([this, &task, &workload] {
    const std::size_t writes = workload.acknowledged_writes();
    record(task, fmt::format("ends, acknowledged writes: {}", writes));
    finish_part(task, writes == 0 ? "no write was acknowledged" : "");
  });
}

}  // namespace slotlab::fuzz::server
