// SOURCE: Redis 8.8.0, saveCommand and bgsaveCommand in src/rdb.c.
#include "models/node/persistence/snapshot.h"

#include <utility>

#include "models/node/replies.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

SavedSnapshot take_snapshot(const NodeState& state) {
  return {.id = state.memory.history.id,
          .offset = state.memory.offset,
          .keys = state.keys,
          .expires = state.expires};
}

bool needs_dump(const NodeSettings& settings) {
  return settings.loads_dump() && settings.can_crash;
}

Reply save_now(Context& context, const Args&) {
  if (context.in_exec) return err("Command not allowed inside a transaction");
  if (context.state.pending_dump) return err("Background save already in progress");
  save_dump(context.state, context.settings);
  return Reply::ok();
}

Reply start_background_save(Context& context, const Args& args) {
  if (args.size() > 2 || (args.size() == 2 && !equals_ignore_case(args[1], "SCHEDULE")))
    return err("syntax error");
  if (context.state.pending_dump) return err("Background save already in progress");
  context.state.pending_dump =
      needs_dump(context.settings) ? take_snapshot(context.state) : SavedSnapshot();
  return Reply::status("Background saving started");
}

// The child takes a few milliseconds for a small data set, and the server notices in its next tick.
void enable_end_of_save(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  if (!state.pending_dump) return;
  out.push_back({.code = make_step(StepKind::end_of_save),
                 .delay_min = sim::milliseconds(3),
                 .delay_max = sim::milliseconds(100)});
}

void end_background_save(Context& context, sim::StepCode) {
  context.state.dump = std::exchange(context.state.pending_dump, std::nullopt).value();
}

std::string format_end_of_save(const NodeState&, const NodeSettings&, sim::StepCode) {
  return "finishes its BGSAVE";
}

}  // namespace

void save_dump(NodeState& state, const NodeSettings& settings) {
  state.pending_dump.reset();
  if (needs_dump(settings)) state.dump = take_snapshot(state);
}

void load_dump(NodeState& state, const NodeSettings& settings) {
  state.keys = state.dump.keys.size() > 0 ? state.dump.keys : DataSet(state.keys.size());
  state.expires = state.dump.expires;
  if (!state.config.nodes.at(state.config.me).replica || !state.dump.id.is_set() ||
      !settings.dialect.has(Rule::resync_across_failover)) {
    return;
  }
  state.memory.history = {.id = state.dump.id, .from_disk = true};
  state.memory.offset = state.dump.offset;
}

std::vector<TimerHandler> snapshot_steps() {
  return {{StepKind::end_of_save, enable_end_of_save, end_background_save, format_end_of_save}};
}

std::vector<CommandSpec> snapshot_commands() {
  return {{"save", 1, "", save_now}, {"bgsave", -1, "", start_background_save}};
}

}  // namespace slotlab::node
