// Says what kind of event a row of a run's table has, and words it. A position is the number of an
// event, from 1. Internal to this directory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/explanation/run_history.h"
#include "tools/cluster/cause/run_table.h"

namespace slotlab {

enum class RowType {
  command,    // of an operator or a client
  query,      // likewise, but it only reads the topology, or polls a condition
  timeout,    // An operator or a client gives up waiting.
  abandoned,  // A command arrives after that.
  fault,
  recovery,
  new_role,  // or a new config epoch
  reply,     // It comes later than its command.
  message,
  timer
};
RowType classify_row(const RunHistory& history, std::size_t position);

bool is_data_command(const RunHistory& history, std::size_t position);
// Returns " -> REPLY, ...", if the event has replies that a row shows.
std::optional<std::string> format_row_replies(const RunHistory& history, std::size_t position);

// The events that share a row. Its cells show the state after the last one.
struct RowEvents {
  RowType type;  // of the first event; the others are its effects or repeat it
  std::vector<std::size_t> positions = {};
};

// Returns a row with only its kind and event: {"gossip", "B and C hear from A"}.
RunTable::Row make_row_caption(const RunHistory& history, const RowEvents& row);

}  // namespace slotlab
