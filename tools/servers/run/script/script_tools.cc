// Executes a step that runs a tool, such as `redis-cli --cluster reshard`. The tool's commands
// are not visible, so its effects are inferred from its exit status and output. A tool that reports
// success is blamed for the slots that it leaves open.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/servers/run/script/script_history.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::run {
namespace {

constexpr sim::Duration kToolPollInterval = sim::milliseconds(5);
constexpr sim::Duration kToolTimeout = sim::seconds(70);

std::string find_last_line(const std::string& output) {
  std::vector<std::string_view> lines = split(output, '\n');
  std::erase(lines, "");
  return std::string(lines.empty() ? "no output" : lines.back());
}

// Returns each migrating or importing slot of each master, with the name of that master.
std::vector<std::pair<std::string, protocol::Slot>> list_open_slots(cluster::Cluster& cluster) {
  std::vector<std::pair<std::string, protocol::Slot>> slots;
  for (const properties::NodeSnapshot& node : cluster.snapshot().nodes) {
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& open : node.view->myself().open_slots())
      slots.emplace_back(node.name, open.slot);
  }
  return slots;
}

// One run of a tool. Callbacks hold a copy of it. The tool's process has the name of the step.
struct ToolRun {
  const ScriptStep& step;
  ResultHandler end;
  std::string subcommand;
  ServerContext& context = step.context;
  bool is_fix = subcommand == "fix";
  bool moves_slots = is_fix || subcommand == "reshard" || subcommand == "rebalance";
  std::vector<std::string> named_nodes = {};  // by address, or as the peer in a `call` of MEET
  std::string removed_node = {};              // by del-node
  std::set<protocol::Slot> open_at_start = {};

  void start(const scenario::CliAction& cli) {
    std::vector<std::string> args = {"--cluster"};
    for (const std::string& arg : cli.args) {
      args.push_back(context.is_node(arg) ? context.cluster.endpoint(arg).address()
                                          : steps::expand_placeholders(context.binding, arg));
    }
    // Any tool but del-node may move keys unseen, so the monitor first reads where they are.
    if (subcommand != "del-node") context.monitor.history().observe_all();
    if (moves_slots) begin_slot_moves();
    for (const cluster::Endpoint& node : context.cluster.endpoints()) {
      if (contains(args, node.address())) named_nodes.push_back(node.name);
    }
    if (subcommand == "del-node") removed_node = context.find_node_name(/*id=*/args.back());
    if (subcommand == "call" && args.size() > 3)  // --cluster call ADDRESS COMMAND...
      expect_effect_on_all_nodes(protocol::Args(args.begin() + 3, args.end()));
    // The recorder reports nodes that meet by accident, so it must know which the tool may join.
    context.recorder.record_tool_start(step.name, subcommand, named_nodes);
    args.emplace_back("--cluster-yes");
    step.count_operation(subcommand.ends_with("-node") ? "membership" : subcommand);
    context.trace({.kind = sim::EventKind::step, .actor = step.name, .args = args},
                  step.name + " starts --cluster " + join_with_spaces(cli.args));
    // `fix` prompts despite --cluster-yes, once for each of three kinds of uncovered slot.
    context.servers.start_tool(step.name, args, "yes\nyes\nyes\n");
    await_exit();
  }

  // The replies to a `call` are not visible, so its command is assumed to be accepted, and even a
  // plain write cannot be judged.
  void expect_effect_on_all_nodes(const protocol::Args& command) {
    scenario::PlannedWrite write = scenario::classify_write(command);
    if (write.kind == scenario::PlannedWrite::plain) write.kind = scenario::PlannedWrite::other;
    write.command += " by --cluster call";
    context.monitor.history().values.record_request(write);
    step.script.effects.expect_effect_of(step, /*node=*/std::nullopt, command);
    if (const auto* peer = find_meet_peer(context.cluster, command))
      named_nodes.push_back(peer->name);
  }

  void await_exit() const {
    if (!context.is_up(step.name)) return finish(/*has_timed_out=*/false);
    if (context.cluster.now() < step.start + kToolTimeout)
      return context.loop.schedule(kToolPollInterval, [*this] { await_exit(); });
    context.cluster.inject({.kind = sim::FaultKind::crash, .actor = step.name});
    finish(/*has_timed_out=*/true);
  }

  void finish(bool has_timed_out) const {
    const std::string output = context.servers.log(step.name);
    const int code = context.servers.exit_status(step.name).value_or(-1);
    const std::string last_line = has_timed_out ? "" : context.summarize(find_last_line(output));
    const std::string outcome =
        has_timed_out ? "the tool timed out"
                      : fmt::format("the tool exited with status {}: {}", code, last_line);
    step.trace("ends, " + outcome);
    record_membership(code, output);
    if (moves_slots) end_slot_moves(/*reports_success=*/code == 0, last_line);
    // SOURCE: valkey-cli 9.1.0 exits with status 0 after this message. That status still makes it
    // responsible for open slots, but the step has not done its work.
    const bool has_succeeded = code == 0 && !contains_any(output, {"slot migration failed"});
    TimedStepResult result =
        has_succeeded ? TimedStepResult{} : TimedStepResult{outcome, last_line};
    if (context.request.records) result.log = output;
    end(result);
  }

  void record_membership(int code, const std::string& output) const {
    const bool has_given_up = code == 1;  // as opposed to success or being killed
    // The tool announces each MEET and FORGET. If it gives up before that, it has changed nothing.
    const bool may_have_sent_meet = !has_given_up || contains_any(output, {"CLUSTER MEET"});
    const bool may_have_sent_forget = !has_given_up || contains_any(output, {"FORGET"});
    context.recorder.record_tool_end(step.name, subcommand, may_have_sent_meet);
    if (subcommand == "del-node" && may_have_sent_forget)
      context.monitor.record_removal(removed_node);
    // The named nodes must now be in one cluster. For a `call`, that matters only after a MEET.
    const bool joins = subcommand == "create" || subcommand == "add-node" || subcommand == "call";
    if (joins && code == 0) context.monitor.record_join(named_nodes);
  }

  void begin_slot_moves() {
    if (is_fix) step.script.effects.forget_assignments();  // it may overrule a SETSLOT NODE
    for (const auto& [node, slot] : list_open_slots(context.cluster)) open_at_start.insert(slot);
    std::set<std::string>& running = step.script.slot_moving_tools;
    running.insert(step.name);
    if (running.size() > 1) step.script.overlapping_tools.insert(running.begin(), running.end());
  }

  // Who answers for a slot that is open when the tool ends, if it is still open after the run.
  enum class Blame : std::uint8_t { this_tool, excused, undecided };

  Blame assign_blame(protocol::Slot slot, bool reports_success) const {
    const bool was_open = open_at_start.contains(slot);
    // A migration that reports its failure may leave the slots open that it has opened itself.
    if (!reports_success) return is_fix || was_open ? Blame::undecided : Blame::excused;
    // Another tool or a SETSLOT may have opened the slot while this tool ran.
    if (step.script.overlapping_tools.contains(step.name)) return Blame::undecided;
    const std::optional<sim::Instant> last_setslot = context.find_last_setslot(slot);
    if (last_setslot >= step.start) return Blame::undecided;
    // `fix` must close every slot, if it can reach the nodes.
    const bool had_fault = !context.active_faults().empty() || context.last_fault() >= step.start;
    if (is_fix) return had_fault ? Blame::undecided : Blame::this_tool;
    // Other tools must close only the slots that they have opened. If A got SETSLOT 7 MIGRATING
    // and was paused when the tool started, slot 7 was open although `open_at_start` lacks it.
    const bool may_have_been_open = was_open || (last_setslot && had_fault);
    return may_have_been_open ? Blame::undecided : Blame::this_tool;
  }

  void end_slot_moves(bool reports_success, const std::string& last_line) const {
    step.script.slot_moving_tools.erase(step.name);
    const std::string tool = fmt::format("{} (--cluster {})", step.name, subcommand);
    for (const auto& [node, slot] : list_open_slots(context.cluster)) {
      const Blame blame = assign_blame(slot, reports_success);
      if (blame == Blame::this_tool)
        step.script.left_open.push_back({node, slot, tool, last_line, context.cluster.now()});
      if (blame == Blame::excused)
        step.script.interrupted_slots.push_back({.first = slot, .last = slot});
    }
  }
};

}  // namespace

void execute(const ScriptStep& step, const scenario::CliAction& cli, const ResultHandler& end) {
  ToolRun{step, end, cli.args[0]}.start(cli);
}

}  // namespace slotlab::run
