// Executes a step that runs a tool, such as `redis-cli --cluster reshard`. The tool's commands
// are not visible, so its effects are inferred from its exit status and output. A tool that reports
// success is blamed for the slots that it leaves open.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/excerpt.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kToolPollInterval = sim::milliseconds(5);
constexpr sim::Duration kToolTimeout = sim::seconds(70);

bool moves_slots(const std::string& subcommand) {
  return subcommand == "reshard" || subcommand == "rebalance" || subcommand == "fix";
}

std::string find_last_line(const std::string& output) {
  std::vector<std::string_view> lines = split(output, '\n');
  std::erase(lines, "");
  return std::string(lines.empty() ? "no output" : lines.back());
}

}  // namespace

void ScriptRunner::execute(Task& task, const scenario::CliAction& cli) {
  std::vector<std::string> args = {"--cluster"};
  for (const std::string& arg : cli.args) {  // a node's name becomes its address
    args.push_back(expand_placeholders(
        context_.is_node(arg) ? fmt::format("<{0}.host>:<{0}.port>", arg) : arg));
  }
  const std::string& subcommand = task.subcommand = cli.args.front();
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
  count(subcommand.ends_with("-node") ? "membership" : subcommand);  // add-node, del-node
  context_.record({.kind = sim::EventKind::step, .actor = task.name, .args = args},
                  task.name + " starts --cluster " + join_with_spaces(cli.args));
  // `fix` prompts despite --cluster-yes, once for each of three kinds of uncovered slot.
  context_.cluster.start_tool(task.name, args, "yes\nyes\nyes\n");
  wait_for_tool(task);
}

// If two tools move slots at the same time, neither is to blame for a slot that stays open.
void ScriptRunner::note_concurrent_tools(Task& task) {
  for (Task& other : tasks_) {
    if (&other == &task || other.open_parts == 0 || !moves_slots(other.subcommand)) continue;
    task.has_concurrent_tool = other.has_concurrent_tool = true;
  }
}

void ScriptRunner::note_call(Task& task, const protocol::Args& command) {
  note_accepted_command(task, /*node=*/"", command);
  if (!is_call_of(command, "CLUSTER MEET", /*min_operands=*/2)) return;
  const std::string peer = context_.cluster.find_name(command[2] + ":" + command[3]);
  if (!peer.empty()) task.nodes.push_back(peer);  // so that its joining counts as requested
}

void ScriptRunner::wait_for_tool(Task& task) {
  const bool is_running = context_.is_up(task.name);  // the tool's process has the step's name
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
  if (context_.request.records) {  // this run keeps its events and logs
    context_.outcome.logs[fmt::format("step.{}", task.index + 1)] = status.output;
  }
  record_tool_effects(task, status);
  // SOURCE: valkey-cli 9.1.0 exits with status 0 after this message.
  const bool has_failed =
      status.exit_status != 0 || status.output.find("slot migration failed") != std::string::npos;
  finish_part(task, has_failed ? outcome : "");
}

void ScriptRunner::record_tool_effects(const Task& task, const cluster::ToolStatus& status) {
  const std::string& subcommand = task.subcommand;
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
  if (joins) context_.monitor.record_link(task.nodes);  // the checks now cover all these nodes
  note_left_open_slots(task, status.output);
}

// Notes the slots that a successful tool should have closed but left open. `fix` must also close
// slots that were open before it ran, so it is exempt if a fault may have made a node unreachable.
void ScriptRunner::note_left_open_slots(const Task& task, const std::string& output) {
  const bool had_fault = !context_.active_faults().empty() || context_.last_fault >= task.start;
  if (!moves_slots(task.subcommand) || task.has_concurrent_tool) return;
  if (task.subcommand == "fix" && had_fault) return;
  for (RunContext::LeftOpenSlot& open : list_open_slots()) {
    const auto changed = context_.setslot_times.find(open.slot);
    // Skip a slot that another SETSLOT may have opened: one sent while the tool ran, or an earlier
    // one whose effect a fault hid when the tool started.
    const bool was_sent = changed != context_.setslot_times.end();
    if (was_sent && (changed->second >= task.start || had_fault)) continue;
    if (task.already_open.contains(open.slot)) continue;
    open.tool = fmt::format("{} (--cluster {})", task.name, task.subcommand);
    open.last_output = context_.summarize(find_last_line(output));
    context_.left_open.push_back(std::move(open));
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

}  // namespace slotlab::fuzz::server
