#include "tools/check/explanation/table_columns.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/base/text.h"
#include "tools/check/explanation/event_caption.h"

namespace slotlab {
namespace {

constexpr std::size_t kMinNodeColumns = 2, kMaxNodeColumns = 4;

// How much a node has to do with the outcome. The most involved nodes get a column.
enum class ColumnRank {
  none,
  damaged,
  fault_or_data,
  new_role_or_epoch,
  owns_or_moves_slot,
  cause
};

// Whether the run ends with differing views, and `node` disagrees with a live node's claim.
bool ends_with_wrong_view(const RunHistory& history, std::size_t node) {
  if (history.result().damage < Damage::Kind::views) return false;
  const auto& states = history.event(history.outcome_position()).nodes;
  for (const auto& owner : states) {
    if (!owner->is_live() || !owner->claims(history.slot())) continue;
    if (states[node]->config.owner[history.slot()] != owner->config.me) return true;
  }
  return false;
}

ColumnRank rate_column(const RunHistory& history, std::size_t node) {
  const bool is_named = contains(history.result().violation.nodes, history.name(node));
  ColumnRank rank =
      is_named || ends_with_wrong_view(history, node) ? ColumnRank::damaged : ColumnRank::none;
  const auto raise_to = [&](ColumnRank other) { rank = std::max(rank, other); };
  for (std::size_t position = 0; position <= history.size(); ++position) {
    const RunHistory::NodeState& state = history.state(position, node);
    const bool moves_slot = state.is_master() && state.is_open(history.slot());
    if (state.claims(history.slot()) || moves_slot) return ColumnRank::owns_or_moves_slot;
    if (state.status != sim::Status::up) raise_to(ColumnRank::fault_or_data);
    if (position == 0) continue;
    if (history.find_replaced_master(position, node)) raise_to(ColumnRank::new_role_or_epoch);
    if (history.resolves_collision(position, node)) raise_to(ColumnRank::new_role_or_epoch);
    const bool is_receiver = history.event(position).label.to == history.name(node);
    if (is_receiver && is_data_command(history, position)) raise_to(ColumnRank::fault_or_data);
  }
  return rank;
}

// Returns the nodes whose config epochs a cause names or, without causes, that have a collision.
std::set<std::size_t> select_epoch_nodes(const RunHistory& history,
                                         const std::vector<Finding::Link>& causes) {
  std::vector<std::string> names;
  for (const Finding::Link& cause : causes) append_range(names, cause.epoch_nodes);
  for (std::size_t position = 1; causes.empty() && position <= history.size(); ++position) {
    for (std::size_t node = 0; node < history.node_count(); ++node) {
      if (history.resolves_collision(position, node))
        append_range(names, std::array{history.name(node), history.event(position).label.from});
    }
  }
  std::set<std::size_t> nodes;
  for (const std::string& name : names) {
    if (const auto node = history.find_node(name)) nodes.insert(*node);
  }
  return nodes;
}

// Returns "A=3 B=2". A replica has no config epoch of its own.
std::string format_epoch_cell(const RunHistory& history, const ViewColumns& columns,
                              std::size_t position) {
  std::vector<std::string> parts;
  for (const std::size_t node : columns.epoch_nodes) {
    const RunHistory::NodeState& state = history.state(position, node);
    if (state.is_master())
      parts.push_back(fmt::format("{}={}", history.name(node), state.self().config_epoch));
  }
  return parts.empty() ? "-" : join_with_spaces(parts);
}

bool has_changing_view(const RunHistory& history, ViewColumns columns) {
  columns.epoch_nodes.clear();
  const std::vector<std::string> initial = format_view_cells(history, columns, 0);
  const auto differs = [&](std::size_t p) {
    return format_view_cells(history, columns, p) != initial;
  };
  return RunHistory::find_last(history.size(), differs) > 0;
}

}  // namespace

ViewColumns select_view_columns(const RunHistory& history,
                                const std::vector<Finding::Link>& causes) {
  ViewColumns columns;
  std::multimap<ColumnRank, std::size_t, std::greater<>> ranked;
  for (std::size_t i = 0; i < history.node_count(); ++i) {
    const bool is_cause = contains(causes, history.name(i), &Finding::Link::node);
    ranked.emplace(is_cause ? ColumnRank::cause : rate_column(history, i), i);
  }
  for (const auto& [rank, node] : ranked) {
    const auto limit = rank == ColumnRank::none ? kMinNodeColumns : kMaxNodeColumns;
    if (columns.nodes.size() < limit || rank == ColumnRank::cause) columns.nodes.insert(node);
  }
  const bool has_clients = history.roles().clients != sim::kNoActor;
  // Keys are left out if they would only distract from a violation that concerns ownership.
  const Outcome& outcome = history.result().outcome;
  const bool keys_matter = history.loses_data() || outcome.count(&properties::SlotKeys::lost) > 0 ||
                           (outcome.unowned_slots.empty() && outcome.damages_slots_or_keys()) ||
                           has_clients || !history.result().is_violation;
  columns.shows_keys = keys_matter && !history.key().empty();
  columns.epoch_nodes = select_epoch_nodes(history, causes);
  if (!columns.epoch_nodes.empty() && !has_changing_view(history, columns)) columns.nodes.clear();
  return columns;
}

std::vector<std::string> format_view_cells(const RunHistory& history, const ViewColumns& columns,
                                           std::size_t position) {
  const protocol::SlotClass slot = history.slot();
  auto cells = map_to_vector(columns.nodes, [&](std::size_t node) -> std::string {
    const RunHistory::NodeState& state = history.state(position, node);
    if (!state.is_live()) return "down";
    std::string cell = history.name(state.config.owner[slot]);
    if (state.config.migrating_to[slot] != protocol::kNoNode) cell += " migrating";
    if (state.config.importing_from[slot] != protocol::kNoNode) cell += " importing";
    if (state.config.migrating_to[slot] == state.config.me) cell += " to itself";
    if (state.config.importing_from[slot] == state.config.me) cell += " from itself";
    if (columns.shows_keys && !state.keys[slot].empty())
      cell += fmt::format(" ({})", state.keys[slot].size());
    return cell;
  });
  if (!columns.epoch_nodes.empty()) cells.push_back(format_epoch_cell(history, columns, position));
  return cells;
}

}  // namespace slotlab
