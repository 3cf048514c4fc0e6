// A table is made in three stages, each of which makes it shorter:
//   1. An event is left out if it is routine, changes no cell, and is no cause.
//   2. An event joins the row before it if it is an effect or a repetition of that row's event.
//   3. If there are causes, each stretch of rows without one is folded into a single row.
// A position is the number of an event; 0 is the initial state.
#include "tools/check/explanation/run_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <span>

#include "models/protocol/packet.h"
#include "tools/check/explanation/event_caption.h"
#include "tools/check/explanation/prompt_replay.h"
#include "tools/check/explanation/table_columns.h"

namespace slotlab {
namespace {

using Causes = std::vector<Finding::Link>;
using Rows = std::span<const RunTable::Row>;

bool is_cause(const Causes& causes, std::size_t position) {
  return contains(causes, position, &Finding::Link::event);
}

// Stage 1.

bool is_shown_event(const RunHistory& history, const ViewColumns& columns, const Causes& causes,
                    std::size_t position) {
  const RowType type = classify_row(history, position);
  const bool is_routine =
      type == RowType::message || type == RowType::query || type == RowType::timer;
  return !is_routine || is_cause(causes, position) ||
         format_view_cells(history, columns, position) !=
             format_view_cells(history, columns, position - 1);
}

// Stage 2.

bool is_migrate_row(const RunHistory& history, const RowEvents& row) {
  return history.command_name(row.positions.front()) == "MIGRATE";
}

// Whether it is the next MIGRATE of the same step, and has no error.
bool repeats_migrate(const RunHistory& history, const RowEvents& row, std::size_t position) {
  const sim::EventLabel& first = history.event(row.positions.front()).label;
  const sim::EventLabel& next = history.event(position).label;
  return is_migrate_row(history, row) && history.command_name(position) == "MIGRATE" &&
         next.from == first.from && next.step == first.step &&
         !format_row_replies(history, position);
}

// Whether the message is part of the row's command. It may carry the keys of a MIGRATE, or be the
// acknowledgement after which a SETSLOT takes effect on Valkey.
bool completes_command(const RunHistory& history, const RowEvents& row, std::size_t message) {
  const auto stream = history.find_link(message)->stream;
  if (is_migrate_row(history, row) &&
      (stream == protocol::kData || stream == protocol::kDataReplies))
    return true;
  const RunHistory::Event& event = history.event(message);
  return row.type == RowType::command && !event.replies.empty() &&
         event.label.to == history.event(row.positions.front()).label.to;
}

// Whether the message comes from a node that an event of the row has changed.
bool spreads_change(const RunHistory& history, const RowEvents& row, std::size_t message) {
  return contains(row.positions, history.event(message).label.from,
                  [&](std::size_t earlier) { return history.event(earlier).label.to; });
}

// Whether the row has only messages of this kind, from the same sender to other nodes.
bool continues_broadcast(const RunHistory& history, const RowEvents& row, std::size_t message) {
  const sim::LinkSpec& link = *history.find_link(message);
  return row.type == RowType::message &&
         std::ranges::all_of(row.positions, [&](std::size_t earlier) {
           const sim::LinkSpec& other = *history.find_link(earlier);
           return classify_link(other) == classify_link(link) && other.from == link.from &&
                  other.to != link.to;
         });
}

bool joins_row(const RunHistory& history, const RowEvents& row, const Causes& causes,
               std::size_t position) {
  if (classify_row(history, position) != RowType::message)
    return repeats_migrate(history, row, position);
  if (completes_command(history, row, position)) return true;
  if (causes.empty()) return continues_broadcast(history, row, position);
  return !is_cause(causes, position) && spreads_change(history, row, position);
}

std::vector<RowEvents> group_into_rows(const RunHistory& history, const ViewColumns& columns,
                                       const Causes& causes) {
  std::vector<RowEvents> rows;
  for (std::size_t position = 1; position <= history.size(); ++position) {
    if (!is_shown_event(history, columns, causes, position)) continue;
    if (rows.empty() || !joins_row(history, rows.back(), causes, position))
      rows.push_back({.type = classify_row(history, position)});
    rows.back().positions.push_back(position);
  }
  return rows;
}

// Stage 3.

// Returns "2." or "2,3." for the causes in the row, and "" if it has none.
std::string number_causes(const RunTable::Row& row, const Causes& causes) {
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < causes.size(); ++i) {
    if (contains(row.events, causes[i].event)) numbers.push_back(i + 1);
  }
  return numbers.empty() ? "" : fmt::format("{}.", fmt::join(numbers, ","));
}

// Returns the text of the first row in which a node gets a new role or recovers, or "".
std::string find_role_change(const RunHistory& history, Rows rows, bool includes_recovery) {
  for (const RunTable::Row& row : rows) {
    const RowType type = classify_row(history, row.events.front());
    if (type == RowType::new_role || (type == RowType::recovery && includes_recovery))
      return row.event;
  }
  return {};
}

// Returns "steps 1 to 3" if the rows have a sequence of the user's steps, or else the name of their
// last command, or "".
std::string summarize_commands(const RunHistory& history, Rows rows) {
  std::vector<std::string> steps;
  std::string last_command;
  for (const RunTable::Row& row : rows) {
    const std::size_t position = row.events.front();
    if (!history.is_operator_command(position)) continue;
    const std::string step =
        history.operator_before(position, *history.find_operator(position)).step_name;
    if (steps.empty() || steps.back() != step) steps.push_back(step);
    last_command = history.command_name(position);
  }
  const auto& operators = history.scenario().operators;
  const bool is_sequence =
      steps.size() > 1 && std::set(steps.begin(), steps.end()).size() == steps.size();
  if (!is_sequence || operators.size() != 1 || operators[0].tool) return last_command;
  return fmt::format("steps {} {} {}", steps.front(), steps.size() == 2 ? "and" : "to",
                     steps.back());
}

// `cause` is the row that follows the stretch, or null. After the last cause, commands do not
// matter.
std::string describe_stretch(const RunHistory& history, Rows stretch, const RunTable::Row* cause) {
  const std::string change =
      find_role_change(history, stretch, /*includes_recovery=*/cause != nullptr);
  if (cause == nullptr) return change.empty() ? "in the end" : "later, " + change;
  const std::string commands = stretch.size() > 1 ? summarize_commands(history, stretch) : "";
  if (commands.empty()) return change.empty() ? stretch.back().event : change;
  return change.empty() ? commands : change + "; " + commands;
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

// The stretch with which the table begins says when the first cause occurs: "during step 3".
std::string describe_first_stretch(const RunHistory& history, Rows stretch,
                                   const RunTable::Row* cause) {
  const std::string text = describe_stretch(history, stretch, cause);
  if (stretch.size() == 1 || cause == nullptr) return text;
  const auto step = find_step_in_progress(history, cause->events.front());
  return step ? "during " + *step : "after " + text;
}

// Whether the state after the last cause shows the damage. That of an undone failover does not.
bool is_damage_visible_in_end(const RunHistory& history) {
  return history.result().damage != Damage::Kind::undone_failover ||
         history.result().outcome.kind() >= OutcomeKind::outage;
}

// Keeps the rows with a cause, and numbers them. A stretch between them becomes one row with its
// last cells, or none if it changes no cell. For example, with the causes X and Y:
//   start, step 1, step 2, step 3, X, gossip, Y, vote, promotion
//   after steps 1 to 3, 1. X, 2. Y, later promotion
std::vector<RunTable::Row> fold_rows(const RunHistory& history,
                                     const std::vector<RunTable::Row>& rows, const Causes& causes) {
  const auto has_cause = [&](const RunTable::Row& row) {
    return !number_causes(row, causes).empty();
  };
  std::vector<RunTable::Row> folded = {rows.front()};
  folded.front().kind = number_causes(rows.front(), causes);
  folded.front().event = "at the start";
  for (Rows rest = Rows(rows).subspan(1); !rest.empty();) {
    const Rows stretch(rest.begin(), std::ranges::find_if(rest, has_cause));
    const RunTable::Row* const cause =
        stretch.size() < rest.size() ? &rest[stretch.size()] : nullptr;
    const bool is_shown = !stretch.empty() && stretch.back().cells != folded.back().cells &&
                          (cause != nullptr || is_damage_visible_in_end(history));
    if (is_shown && has_cause(folded.back())) {
      folded.push_back({"", describe_stretch(history, stretch, cause), stretch.back().cells});
    } else if (is_shown) {  // It replaces the state at the start, which is the usual one.
      folded = {{"", describe_first_stretch(history, stretch, cause), stretch.back().cells}};
    }
    if (cause == nullptr) break;
    folded.emplace_back(*cause).kind = number_causes(*cause, causes);
    rest = rest.subspan(stretch.size() + 1);
  }
  return folded;
}

}  // namespace

RunTable make_run_table(const RunHistory& history, const Causes& causes) {
  if (!history.has_slots()) return {};
  const ViewColumns columns = select_view_columns(history, causes);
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
