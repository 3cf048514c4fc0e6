#include "tools/servers/test/documented_steps.h"

#include "models/scenario/key_writes.h"
#include "tools/cluster/cluster.h"

namespace slotlab::test {
namespace {

// How far the move of one slot has come.
struct SlotProgress {
  enum class Stage : std::uint8_t { importing, migrating, drained, taken, released };
  Stage stage = Stage::released;
  std::string slot = {}, source = {}, destination = {};
};

// Returns the progress after a command that may change something, or nullopt if it is no next step.
std::optional<SlotProgress> take_documented_step(SlotProgress move, const ToolCommand& command) {
  using enum SlotProgress::Stage;
  const protocol::Args& args = command.args;
  const bool is_on_source = command.node == move.source;
  const auto advance = [&](bool is_next, SlotProgress::Stage stage) {
    move.stage = stage;
    return is_next ? std::optional(move) : std::nullopt;
  };
  if (command.is_migrate()) {
    const bool is_open = move.stage == migrating || move.stage == drained;
    const bool moves_keys =
        args.size() > 1 && args[1] == move.destination && !contains(args, "COPY", to_upper);
    return advance(is_open && is_on_source && moves_keys, migrating);
  }
  if (!cluster::is_call_of(args, "CLUSTER SETSLOT", 3)) return std::nullopt;
  const std::string action = to_upper(args[3]);
  if (action == "IMPORTING" && move.stage == released)
    return SlotProgress{importing, args[2], args[4], command.node};
  if (args[2] != move.slot || args[4] != move.destination) return std::nullopt;
  if (action == "MIGRATING") return advance(move.stage == importing && is_on_source, migrating);
  if (action != "NODE") return std::nullopt;
  if (command.node == move.destination) return advance(move.stage == drained, taken);
  return advance(move.stage == (is_on_source ? taken : released), released);
}

bool finds_source_empty(const SlotProgress& move, const ToolCommand& command) {
  if (move.stage != SlotProgress::Stage::migrating || command.node != move.source ||
      !command.is_key_query())
    return false;
  const bool asks_for_no_key = command.args.size() > 3 && command.args[3] == "0";
  return command.args[2] == move.slot && command.has_empty_reply && !asks_for_no_key;
}

bool is_unrelated_write(const ToolCommand& command, std::span<const std::string> scenario_keys) {
  const scenario::PlannedWrite write = scenario::classify_write(command.args);
  const auto is_of_scenario = [&](const auto& entry) {
    return contains(scenario_keys, entry.first);
  };
  const bool names_its_keys =
      write.kind == scenario::PlannedWrite::plain || write.kind == scenario::PlannedWrite::other;
  return cluster::is_call_of(command.args, "CLUSTER SAVECONFIG") ||
         (names_its_keys && std::ranges::none_of(write.keys, is_of_scenario));
}

}  // namespace

bool follows_documented_steps(std::span<const ToolCommand> commands,
                              std::span<const std::string> scenario_keys) {
  std::optional<SlotProgress> move = SlotProgress();
  bool has_failed = false;
  for (const ToolCommand& command : commands) {
    if (finds_source_empty(*move, command)) move->stage = SlotProgress::Stage::drained;
    if (!command.is_mutating || is_unrelated_write(command, scenario_keys)) continue;
    move = take_documented_step(*move, command);
    if (!move || has_failed) return false;
    has_failed = !command.executed || !command.error.empty();
  }
  return true;
}

}  // namespace slotlab::test
