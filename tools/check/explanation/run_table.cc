// Turns the events of a run into rows. A row has the kind of an event ("step 4"), its text ("B>
// SETSLOT 7 NODE B"), and for each selected node a cell with the owner of the slot in that node's
// view ("A migrating (1)"). A position is the number of an event; 0 is the initial state.
// history.slot() is the slot that the violation concerns.
#include "tools/check/explanation/run_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/protocol/reason_text.h"
#include "models/scenario/involvement.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/fault_text.h"
#include "tools/check/explanation/prompt_replay.h"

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
using Causes = std::vector<Finding::Link>;

bool is_data_command(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kNames = {"GET", "MGET", "SET", "MSET", "DEL", "ASKING"};
  return kNames.contains(history.command_name(position));
}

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

struct ViewColumns {
  std::set<std::size_t> nodes;
  bool shows_keys = false;
  std::set<std::size_t> epoch_nodes;  // If there are any, a last column has their config epochs.
};

// Returns the nodes whose config epochs a cause names or, without causes, that have a collision.
std::set<std::size_t> select_epoch_nodes(const RunHistory& history, const Causes& causes) {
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

ViewColumns select_view_columns(const RunHistory& history, const Causes& causes) {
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

bool has_changing_view(const RunHistory& history, ViewColumns columns) {
  columns.epoch_nodes.clear();
  const std::vector<std::string> initial = format_view_cells(history, columns, 0);
  const auto differs = [&](std::size_t p) {
    return format_view_cells(history, columns, p) != initial;
  };
  return RunHistory::find_last(history.size(), differs) > 0;
}

// Returns "MOVED 7 B", with names instead of IDs and addresses.
std::string format_row_reply(const RunHistory& history, const sim::World::Event::Reply& reply) {
  const std::vector<protocol::Identity>& nodes = history.roles().directory.identities;
  const protocol::Reply value = get_reply_value(reply);
  for (const char* code : {"TRYAGAIN", "CLUSTERDOWN", "IOERR"}) {
    if (value.is_error() && value.text.starts_with(code)) return code;  // without its long message
  }
  const bool is_simple = value.is_error() || value.type == protocol::Reply::Type::status;
  return protocol::replace_addresses(
      is_simple ? protocol::replace_ids(value.text, nodes) : reply.text, nodes);
}

// A row shows errors, the replies to reads and writes, and all that a client gets but its slot map.
bool is_shown_reply(const RunHistory& history, std::size_t position,
                    const sim::World::Event::Reply& reply) {
  if (contains(format_row_reply(history, reply), '\n')) return false;  // A row is one line.
  if (get_reply_value(reply).is_error() || is_data_command(history, position)) return true;
  return reply.caller == history.roles().clients && history.command_name(position) != "SLOTS";
}

// Returns " -> REPLY, ...", if the event has replies to show.
std::optional<std::string> format_row_replies(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  if (event.action.kind() == sim::ActionKind::drop_reply) return " -> the reply is lost";
  std::vector<std::string> texts;
  for (const sim::World::Event::Reply& reply : event.replies) {
    if (is_shown_reply(history, position, reply)) texts.push_back(format_row_reply(history, reply));
  }
  if (texts.empty()) return {};
  return fmt::format(" -> {}", fmt::join(texts, ", "));
}

// Returns "MIGRATE to B", "SETSLOT 7 NODE B" without the word CLUSTER, or else the whole command.
std::string shorten_row_command(const RunHistory& history, std::size_t position) {
  const protocol::Args& args = history.event(position).commands.front();
  // The history has a node's name in place of its address.
  if (history.command_name(position) == "MIGRATE" && args.size() > 1)
    return "MIGRATE to " + std::string(args[1]);
  if (!equals_ignore_case(args[0], "CLUSTER")) return history.event(position).label.description;
  return oper::format_args({args.begin() + 1, args.end()});
}

// Returns the name of the client, or that of one of several operators, or else a step: "step 6".
std::string name_row_caller(const RunHistory& history, std::size_t position) {
  const auto op = history.find_operator(position);
  if (!op) return history.event(position).label.instance;
  if (history.scenario().operators.size() > 1) return history.scenario().operators[*op].name.value;
  if (history.event(position).label.id.args.front() == "prefer") return "fix";
  const RunHistory::OperatorState& state = history.operator_before(position, *op);
  // The label of a step is free text, or numbered like "6 (C)", whose `step_name` is "6".
  const bool is_numbered = state.next_step.find_first_of("0123456789") == 0;
  return is_numbered ? "step " + state.step_name : state.next_step;
}

// Returns the change of role or config epoch that the event causes.
std::optional<std::string> describe_new_role(const RunHistory& history, std::size_t position) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const std::string& name = history.name(node);
    const node::NodeRecord& self = history.state(position, node).self();
    if (const auto master = history.find_replaced_master(position, node)) {
      return fmt::format("{} replaces {}", name, history.name(*master));
    }
    if (self.replica && history.state(position - 1, node).is_master()) {
      return fmt::format("{} replicates {}", name, history.name(self.master));
    }
    if (history.resolves_collision(position, node)) {
      return fmt::format("{} collides with {} and takes epoch {}", name,
                         history.event(position).label.from, self.config_epoch);
    }
  }
  return {};
}

// The first three are events of an operator or a client. A query only reads the topology, or polls
// a condition. A reply is one that comes later than its command.
enum class RowType {
  command,
  query,
  timeout,
  abandoned,
  fault,
  recovery,
  new_role,
  reply,
  message,
  timer
};

RowType classify_row(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  const bool shows_replies = format_row_replies(history, position).has_value();
  if (!event.commands.empty()) {
    const protocol::Args& args = event.commands.front();
    const bool is_query =
        scenario::is_query({{}, {args.begin(), args.end()}, {}}) && !shows_replies;
    return is_query ? RowType::query : RowType::command;
  }
  if (history.find_operator(position) || history.is_client(position))
    return event.label.id.args.front() == "poll" ? RowType::query : RowType::timeout;
  if (event.abandoned_at > 0) return RowType::abandoned;
  if (event.action.kind() == sim::ActionKind::fault) return RowType::fault;
  if (event.action.kind() == sim::ActionKind::recovery) return RowType::recovery;
  if (describe_new_role(history, position)) return RowType::new_role;
  if (shows_replies) return RowType::reply;
  return event.action.kind() == sim::ActionKind::deliver ? RowType::message : RowType::timer;
}

// The events that share a row. Its cells show the state after the last one.
struct RowEvents {
  RowType type;  // of the first event; the others are its effects or repeat it
  std::vector<std::size_t> positions = {};
};

// Whether the event at `position` joins `row`, instead of starting the next row.
bool joins_row(const RunHistory& history, std::size_t position, const RowEvents& row,
               const Causes& causes) {
  const sim::EventLabel &label = history.event(position).label,
                        &first = history.event(row.positions[0]).label;
  const bool follows_migrate = history.command_name(row.positions.front()) == "MIGRATE";
  if (classify_row(history, position) != RowType::message) {
    return follows_migrate && history.command_name(position) == "MIGRATE" &&
           label.from == first.from && label.step == first.step &&
           !format_row_replies(history, position);
  }
  const sim::LinkSpec& link = *history.find_link(position);
  const bool moves_keys = link.stream == protocol::kData || link.stream == protocol::kDataReplies;
  if (moves_keys && follows_migrate) return true;
  // On Valkey, SETSLOT takes effect when the replicas have acknowledged it.
  if (row.type == RowType::command && label.to == first.to &&
      !history.event(position).replies.empty())
    return true;
  if (contains(causes, position, &Finding::Link::event)) return false;
  if (!causes.empty()) {  // A row includes what its nodes tell the others.
    return contains(row.positions, label.from, [&](auto p) { return history.event(p).label.to; });
  }
  // Messages of one kind to different nodes share a row.
  return row.type == RowType::message &&
         std::ranges::all_of(row.positions, [&](std::size_t earlier) {
           const sim::LinkSpec& other = *history.find_link(earlier);
           return classify_link(other) == classify_link(link) && other.to != link.to &&
                  other.from == link.from;
         });
}

std::vector<RowEvents> group_into_rows(const RunHistory& history, const ViewColumns& columns,
                                       const Causes& causes) {
  const auto cells_at = [&](std::size_t p) { return format_view_cells(history, columns, p); };
  std::vector<RowEvents> rows;
  for (std::size_t position = 1; position <= history.size(); ++position) {
    const RowType type = classify_row(history, position);
    const bool is_routine =
        type == RowType::message || type == RowType::query || type == RowType::timer;
    if (is_routine && !contains(causes, position, &Finding::Link::event) &&
        cells_at(position) == cells_at(position - 1))
      continue;
    if (rows.empty() || !joins_row(history, position, rows.back(), causes))
      rows.push_back({.type = type});
    rows.back().positions.push_back(position);
  }
  return rows;
}

RunTable::Row make_message_caption(const RunHistory& history, const RowEvents& row) {
  const std::string& sender = history.event(row.positions.front()).label.from;
  std::vector<std::string> receivers;
  for (const std::size_t position : row.positions) {
    if (history.event(position).label.from == sender)
      append_if_absent(receivers, history.event(position).label.to);
  }
  const Delay::Kind kind = classify_link(*history.find_link(row.positions.front()));
  const std::string text = fmt::format("{} {}{} from {}", join_with_and(receivers),
                                       kind == Delay::Kind::bus ? "hear" : "receive",
                                       receivers.size() == 1 ? "s" : "", sender);
  if (kind == Delay::Kind::bus) return {"gossip", text};
  return {kind == Delay::Kind::replication ? "sync" : "data", text};
}

// Returns a row with only its kind and event: {"gossip", "B and C hear from A"}.
RunTable::Row make_row_caption(const RunHistory& history, const RowEvents& row) {
  const std::size_t position = row.positions.front();
  const RunHistory::Event& event = history.event(position);
  const std::string replies = format_row_replies(history, position).value_or("");
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const protocol::Reason* sync = history.find_reason(position, node, protocol::Effect::sync);
    if (sync && row.type != RowType::command)
      return {"sync", history.name(node) + " " + describe_reason(*sync)};
  }
  switch (row.type) {
    case RowType::command:
      return {name_row_caller(history, position),
              event.label.to + "> " + shorten_row_command(history, position) + replies};
    case RowType::query:
    case RowType::timeout:
      return {name_row_caller(history, position), event.label.description};
    case RowType::abandoned:
      return {"later",
              event.label.to + " gets the abandoned " + abbreviate_command(event.label.id.args)};
    case RowType::fault:
      return {"fault", describe_fault(history, position)};
    case RowType::recovery:
      return {"later", event.label.id.peer.empty() ? event.label.text() : "the partition heals"};
    case RowType::new_role:
      return {"later", *describe_new_role(history, position)};
    case RowType::reply:
      return {"later", "a reply reaches " + event.replies[0].caller_name + replies};
    case RowType::timer:
      return {"later", format_event_clause(event.label, event.action.kind())};
    case RowType::message:
      break;
  }
  return make_message_caption(history, row);
}

// Describes rows without a cause by their first change of a role or status, and by their steps or
// last command. If the table ends with them, their commands do not matter.
std::string describe_folded_rows(const RunHistory& history, std::span<const RunTable::Row> rows,
                                 bool is_end) {
  std::vector<std::string> steps;
  std::string change, text;
  for (const RunTable::Row& row : rows) {
    const std::size_t position = row.events.front();
    const RowType type = classify_row(history, position);
    if (change.empty() && (type == RowType::new_role || (type == RowType::recovery && !is_end)))
      change = row.event;
    if (!history.is_operator_command(position)) continue;
    steps.push_back(history.operator_before(position, *history.find_operator(position)).step_name);
    text = history.command_name(position);
  }
  if (is_end) return change.empty() ? "in the end" : "later, " + change;
  if (rows.size() == 1 || steps.empty()) return change.empty() ? rows.back().event : change;
  const auto& operators = history.scenario().operators;
  steps.erase(std::ranges::unique(steps).begin(), steps.end());
  if (operators.size() == 1 && !operators[0].tool && steps.size() > 1 &&
      std::set(steps.begin(), steps.end()).size() == steps.size())
    text = fmt::format("steps {} {} {}", steps[0], steps.size() == 2 ? "and" : "to", steps.back());
  return change.empty() ? text : change + "; " + text;
}

// Returns the step that the only operator has begun before the event, but not carried out.
std::optional<std::string> find_step_in_progress(const RunHistory& history, std::size_t position) {
  const auto& operators = history.scenario().operators;
  if (operators.size() != 1 || operators[0].tool) return {};
  const std::size_t sent = RunHistory::find_last(position - 1, [&](auto p) {
    return history.is_operator_command(p) && classify_row(history, p) == RowType::command;
  });
  const RunHistory::OperatorState& now = history.operator_before(position, 0);
  if (sent == 0 || history.operator_before(sent, 0).step_index != now.step_index) return {};
  return history.format_step(0, now.step_name);
}

// Numbers the rows of the causes. Those between two become one row, or none if no cell changes.
std::vector<RunTable::Row> fold_rows(const RunHistory& history, std::vector<RunTable::Row> rows,
                                     const Causes& causes) {
  for (RunTable::Row& row : rows) {
    std::vector<std::size_t> numbers;
    for (std::size_t i = 0; i < causes.size(); ++i) {
      if (contains(row.events, causes[i].event)) numbers.push_back(i + 1);
    }
    row.kind = numbers.empty() ? "" : fmt::format("{}.", fmt::join(numbers, ","));
  }
  const bool is_past_damage =  // No later state shows it.
      history.result().damage == Damage::Kind::undone_failover &&
      history.result().outcome.kind() < OutcomeKind::outage;
  std::vector<RunTable::Row> folded = {rows.front()};
  folded[0].event = "at the start";
  for (auto first = rows.begin() + 1; first != rows.end();) {
    const auto next = std::find_if(first, rows.end(), [](auto& row) { return !row.kind.empty(); });
    if (next == rows.end() && is_past_damage) break;
    if (next != first && next[-1].cells != folded.back().cells) {
      std::string text = describe_folded_rows(history, {first, next}, next == rows.end());
      if (folded.back().kind.empty()) {  // The state at the start is the usual one.
        folded.clear();
        const auto step =
            next == rows.end() ? std::nullopt : find_step_in_progress(history, next->events[0]);
        if (next - first > 1) text = step ? "during " + *step : "after " + text;
      }
      folded.push_back({"", text, next[-1].cells});
    }
    if ((first = next) != rows.end()) folded.push_back(*first++);
  }
  return folded;
}

}  // namespace

RunTable make_run_table(const RunHistory& history, const Causes& causes) {
  if (!history.has_slots()) return {};
  ViewColumns columns = select_view_columns(history, causes);
  if (!columns.epoch_nodes.empty() && !has_changing_view(history, columns)) columns.nodes.clear();
  RunTable table;
  if (!columns.nodes.empty()) {
    table.heading = fmt::format("owner of {}{} according to", history.slot_name(),
                                columns.shows_keys ? " (and keys held)" : "");
  }
  for (const std::size_t node : columns.nodes) table.columns.push_back(history.name(node));
  if (!columns.epoch_nodes.empty()) table.columns.emplace_back("epochs");
  table.rows.push_back({"start", "", format_view_cells(history, columns, 0), {0}});
  for (const RowEvents& row : group_into_rows(history, columns, causes)) {
    RunTable::Row& added = table.rows.emplace_back(make_row_caption(history, row));
    added.cells = format_view_cells(history, columns, row.positions.back());
    added.events = row.positions;
  }
  if (!causes.empty()) table.rows = fold_rows(history, table.rows, causes);
  return table;
}

}  // namespace slotlab
