#include "tools/cli/report/shard_report.h"

#include <fmt/format.h>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/explanation/need_text.h"

namespace slotlab::cli {
namespace {

using timed::ClusterChange, timed::OrdinaryRun, timed::ShardState;

const OrdinaryRun* select_tabulated_run(const CheckResult& check) {
  const Ending* ending = check.told ? &check.endings[*check.told] : nullptr;
  if (!check.endings.empty() && (!ending || ending->runs == 0))
    ending = &*std::ranges::max_element(check.endings, {}, &Ending::runs);
  if (!ending || ending->runs == 0) return nullptr;
  const OrdinaryRun& run = *ending->find_example(&Example::timed)->timed;
  return run.change.shards.empty() ? nullptr : &run;
}

std::string format_change(const std::string& before, const std::string& after) {
  return before == after ? before : before + " -> " + after;
}

std::string format_shard_nodes(const ShardState& shard) {
  return shard.nodes.empty() ? "none" : join(shard.nodes, " ");
}

std::string format_key_count(const ShardState& shard) {
  return shard.keys ? format_number(*shard.keys) : "?";
}

std::string describe_unplanned_nodes(const ClusterChange& change) {
  std::string text;
  const auto add = [&](const std::vector<std::string>& nodes, const char* one, const char* more) {
    if (!nodes.empty())
      text += fmt::format(" {} {}.", join_with_and(nodes), nodes.size() == 1 ? one : more);
  };
  add(change.unmet.unremoved, "is NOT REMOVED", "are NOT REMOVED");
  add(change.unmet.unjoined, "has NOT JOINED", "have NOT JOINED");
  add(change.unmet.unpromoted, "has NOT TAKEN OVER", "have NOT TAKEN OVER");
  add(change.down_nodes, "is down", "are down");
  return text;
}

// Without this, a shard that keeps most of its slots seems to have lost all its keys.
std::string describe_keys_of(const timed::Estimate& estimate) {
  const protocol::SlotRanges moved = protocol::intersect_ranges(
      protocol::kEverySlot, scenario::list_moved_slots(estimate.scenario));
  const auto moves = [&](const auto& each) { return protocol::contains_slot(moved, each.first); };
  const auto keys = scenario::count_keys(estimate.scenario);
  const bool is_partial = !keys.empty() && keys.size() < protocol::kSlots;
  return is_partial && std::ranges::all_of(keys, moves) ? " Only the moving slots have keys here."
                                                        : "";
}

struct ShardMove {
  std::string from, to;
  protocol::SlotRanges slots;
};

std::vector<ShardMove> list_shard_moves(const ClusterChange& change) {
  std::vector<ShardMove> moves;
  for (const timed::ShardChange& from : change.shards) {
    const protocol::SlotRanges given = subtract_ranges(from.before.slots, from.after.slots);
    for (const timed::ShardChange& to : change.shards) {
      const protocol::SlotRanges slots = intersect_ranges(given, to.after.slots);
      if (!slots.empty()) moves.push_back({from.name, to.name, slots});
    }
  }
  return moves;
}

// A rebalance rounds each share down, and hands the rest to the masters in the order of its list.
std::string describe_rounding(const scenario::Scenario& scenario, const ShardMove& move) {
  const auto has_no_weight = [&](const scenario::OperatorSpec& op) {
    return op.tool && op.tool->get_weight(move.to) == 0;
  };
  if (std::ranges::none_of(scenario.operators, has_no_weight)) return {};
  return fmt::format(" ({} has the weight 0, but gets what the tool's rounding leaves)", move.to);
}

Json shard_state_to_json(const ShardState& shard) {
  return {{"nodes", shard.nodes},
          {"slots", count_slots(shard.slots)},
          {"keys", shard.keys ? Json(*shard.keys) : Json()}};
}

}  // namespace

ShardTable make_shard_table(const CheckResult& check) {
  const OrdinaryRun* const run = select_tabulated_run(check);
  if (run == nullptr) return {};
  const bool has_stopped = !run->stop.empty() && run->outcome.kind() != OutcomeKind::done;
  ShardTable table{
      fmt::format(
          "In {} (--seed {}), the shards end as follows. The last step is taken after {}.{}{}{}",
          check.told && check.told_finding()->seed == run->seed ? "that run" : "a typical run",
          run->seed, format_time({run->get(timed::Measure::duration)}),
          has_stopped ? " The operation has NOT FINISHED." : "",
          describe_unplanned_nodes(run->change), describe_keys_of(*check.estimate)),
      {{"Nodes, master first", "Slots", "Keys", "Most keys"}}};
  for (const auto& [name, before, after, most_keys] : run->change.shards) {
    table.rows.push_back({format_change(format_shard_nodes(before), format_shard_nodes(after)),
                          format_change(format_number(count_slots(before.slots)),
                                        format_number(count_slots(after.slots))),
                          format_change(format_key_count(before), format_key_count(after)),
                          format_number(most_keys)});
  }
  return table;
}

std::string describe_moved_slots(const CheckResult& check) {
  const OrdinaryRun* const run = select_tabulated_run(check);
  if (run == nullptr) return {};
  const auto describe = [&](const ShardMove& move) {
    return fmt::format("{} to {}: {}{}", move.from, move.to, format_slot_list(move.slots, ", "),
                       describe_rounding(check.estimate->scenario, move));
  };
  return join(map_to_vector(list_shard_moves(run->change), describe), "\n");
}

Json shards_to_json(const CheckResult& check) {
  const OrdinaryRun* const run = select_tabulated_run(check);
  if (run == nullptr) return {};
  const auto to_json = [](const timed::ShardChange& each) {
    return Json{{"name", each.name},
                {"before", shard_state_to_json(each.before)},
                {"after", shard_state_to_json(each.after)},
                {"most_keys", each.most_keys}};
  };
  const auto move_to_json = [](const ShardMove& each) {
    return Json{{"from", each.from}, {"to", each.to}, {"slots", format_slot_list(each.slots)}};
  };
  return {{"seed", run->seed},
          {"duration_us", run->get(timed::Measure::duration)},
          {"moves", map_to_vector(list_shard_moves(run->change), move_to_json)},
          {"shards", map_to_vector(run->change.shards, to_json)},
          {"down", run->change.down_nodes},
          {"not_removed", run->change.unmet.unremoved},
          {"not_joined", run->change.unmet.unjoined},
          {"not_promoted", run->change.unmet.unpromoted}};
}

}  // namespace slotlab::cli
