// Turns the events of a run into rows. A row has the kind of an event ("step 4"), its text ("B>
// SETSLOT 7 NODE B"), and for each selected node a cell with the owner of the slot in that node's
// view ("A migrating, 1 key"). A position is the number of an event; 0 is the initial state.
#include "tools/analysis/cause/run_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/packet.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

constexpr std::size_t kMinNodeColumns = 2, kMaxNodeColumns = 4;

// How much a node has to do with the outcome. The most involved nodes get a column.
enum class ColumnRank { none, wrong_view, fault_or_data, new_role_or_epoch, owns_or_moves_slot };

bool is_data_command(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kNames = {"GET", "MGET", "SET", "MSET", "DEL", "ASKING"};
  return kNames.contains(history.command_name(position));
}

// Returns " -> REPLY, ..." for errors and for the replies to reads and writes, or "" if none.
std::string format_row_replies(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  if (event.action.kind() == sim::ActionKind::drop_reply) return " -> the reply is lost";
  const bool is_slot_map = history.command_name(position) == "SLOTS";
  std::vector<std::string> texts;
  for (const RunHistory::Reply& reply : event.replies) {
    const bool is_for_client = reply.caller == history.roles().clients && !is_slot_map;
    const bool is_shown =
        reply.value.is_error() || is_for_client || is_data_command(history, position);
    if (!is_shown || reply.text.find('\n') != std::string::npos) continue;  // A row is one line.
    texts.push_back(reply.text);
    for (const char* code : {"TRYAGAIN", "CLUSTERDOWN"}) {
      if (reply.has_error(code)) texts.back() = code;  // without its long message
    }
  }
  return texts.empty() ? "" : fmt::format(" -> {}", fmt::join(texts, ", "));
}

// Returns "B> SETSLOT 7 NODE B" or "A> MIGRATE k to B", or "" if the event only reads the topology.
std::string format_row_command(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kQueries = {"COUNTKEYSINSLOT",
                                                 "GETKEYSINSLOT",
                                                 "GETSLOTMIGRATIONS",
                                                 "INFO",
                                                 "NODES",
                                                 "PING",
                                                 "ROLE",
                                                 "SLOTS"};
  const RunHistory::Event& event = history.event(position);
  std::string text = event.label.description;
  // An event without a command is a timeout, or a poll of a condition, which gets no row.
  if (event.commands.empty()) return event.label.id.args.front() == "poll" ? "" : text;
  const std::string name = history.command_name(position);
  const std::string replies = format_row_replies(history, position);
  if (kQueries.contains(name) && replies.empty()) return {};
  const protocol::Args& args = event.commands.front();
  if (equals_ignore_case(args[0], "CLUSTER"))
    text = oper::format_args({args.begin() + 1, args.end()});
  if (const auto keys = std::ranges::find(args, "KEYS"); name == "MIGRATE" && keys != args.end())
    text = fmt::format("MIGRATE {} to {}", oper::format_args({keys + 1, args.end()}), args[1]);
  return event.label.to + "> " + text + replies;
}

class RunTableBuilder {
 public:
  RunTableBuilder(const RunHistory& history, std::size_t decisive)
      : history_(history), slot_(history.slot()), decisive_(decisive) {
    const bool has_clients = history.roles().clients != sim::kNoActor;
    const bool keys_matter = history.loses_data() || has_clients || !history.result().is_violation;
    shows_keys_ = keys_matter && !history.key().empty();
    shows_epochs_ = history.result().damage == properties::Damage::Kind::undone_failover;
    for (std::size_t position = 1; position <= history.size(); ++position) {
      for (std::size_t node = 0; node < history.node_count(); ++node) {
        shows_epochs_ = shows_epochs_ || history.resolves_collision(position, node);
      }
    }
  }

  RunTable build() {
    select_columns();
    table_.heading =
        fmt::format("{}owner of {} according to", shows_epochs_ ? "own config epoch, and " : "",
                    history_.slot_name());
    table_.rows.push_back({"start", "", format_cells(0)});
    for (std::size_t position = 1; position <= history_.size(); ++position) add_event(position);
    return std::move(table_);
  }

 private:
  ColumnRank rate_node(std::size_t node) const {
    bool has_fault_or_data = false, has_new_role_or_epoch = false;
    for (std::size_t position = 0; position <= history_.size(); ++position) {
      const RunHistory::NodeState& state = history_.state(position, node);
      const bool moves_slot = state.is_master() && state.is_open(slot_);
      if (state.claims(slot_) || moves_slot) return ColumnRank::owns_or_moves_slot;
      if (state.status != sim::Status::up) has_fault_or_data = true;
      if (position == 0) continue;
      if (history_.find_replaced_master(position, node)) has_new_role_or_epoch = true;
      if (history_.resolves_collision(position, node)) has_new_role_or_epoch = true;
      const bool is_receiver = history_.event(position).label.to == history_.name(node);
      if (is_receiver && is_data_command(history_, position)) has_fault_or_data = true;
    }
    if (has_new_role_or_epoch) return ColumnRank::new_role_or_epoch;
    if (has_fault_or_data) return ColumnRank::fault_or_data;
    return has_wrong_view(node) ? ColumnRank::wrong_view : ColumnRank::none;
  }

  // Whether the run ends with differing views, and `node` disagrees with a live node's claim.
  bool has_wrong_view(std::size_t node) const {
    if (history_.result().damage != properties::Damage::Kind::views) return false;
    const auto& states = history_.event(history_.outcome_position()).nodes;
    for (const auto& owner : states) {
      if (!owner->is_live() || !owner->claims(slot_)) continue;
      if (states[node]->config.owner[slot_] != owner->config.me) return true;
    }
    return false;
  }

  void select_columns() {
    std::multimap<ColumnRank, std::size_t, std::greater<>> ranked;
    for (std::size_t i = 0; i < history_.node_count(); ++i) ranked.emplace(rate_node(i), i);
    for (const auto& [rank, node] : ranked) {
      const auto limit = rank == ColumnRank::none ? kMinNodeColumns : kMaxNodeColumns;
      if (columns_.size() < limit) columns_.push_back(node);
    }
    std::ranges::sort(columns_);
    for (const std::size_t node : columns_) table_.nodes.push_back(history_.name(node));
  }

  std::vector<std::string> format_cells(std::size_t position) const {
    std::vector<std::string> cells;
    for (const std::size_t node : columns_) {
      const RunHistory::NodeState& state = history_.state(position, node);
      std::string& cell = cells.emplace_back(state.is_live() ? "" : "down");
      if (!state.is_live()) continue;
      if (shows_epochs_) {
        cell = state.is_master() ? fmt::format("{} ", state.self().config_epoch) : "- ";
      }
      cell += history_.name(state.config.owner[slot_]);
      if (state.config.migrating_to[slot_] != protocol::kNoNode) cell += " migrating";
      if (state.config.importing_from[slot_] != protocol::kNoNode) cell += " importing";
      if (state.config.migrating_to[slot_] == state.config.me) cell += " to itself";
      if (state.config.importing_from[slot_] == state.config.me) cell += " from itself";
      if (shows_keys_ && !state.keys[slot_].empty()) {
        cell += ", " + format_count(state.keys[slot_].size(), "key");
      }
    }
    return cells;
  }

  // Returns the operator's name if there are several, else its step, such as "step 6".
  std::string format_kind(std::size_t position, std::size_t op) const {
    const auto& operators = history_.target().scenario->operators;
    if (operators.size() > 1) return operators[op].name.value;
    const RunHistory::OperatorState& state = history_.event(position - 1).operators[op];
    const bool is_numbered = state.next_step.find_first_of("0123456789") == 0;
    return is_numbered ? "step " + state.step_name : state.next_step;
  }

  // Returns the change of role or config epoch that the event causes, or "".
  std::string describe_role_change(std::size_t position) const {
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const std::string& name = history_.name(node);
      const node::NodeRecord& self = history_.state(position, node).self();
      if (const auto master = history_.find_replaced_master(position, node)) {
        return fmt::format("{} is promoted in place of {}", name, history_.name(*master));
      }
      if (self.replica && history_.state(position - 1, node).is_master()) {
        return fmt::format("{} becomes a replica of {}", name, history_.name(self.master));
      }
      if (history_.resolves_collision(position, node)) {
        return fmt::format("{} collides with {} and takes epoch {}", name,
                           history_.event(position).label.from, self.config_epoch);
      }
    }
    return {};
  }

  void add_row(std::size_t position, std::string kind, std::string event) {
    table_.rows.push_back({std::move(kind), std::move(event), format_cells(position)});
    row_position_ = position;
    senders_.clear();
    receivers_.clear();
    update_row(position);
  }

  void update_row(std::size_t position) {  // Makes the last row show the state at `position`.
    table_.rows.back().cells = format_cells(position);
    // If the decisive event has no row, mark the first row that is added or updated after it.
    if (decisive_ == 0 || position < decisive_) return;
    table_.rows.back().is_decisive = true;
    decisive_ = 0;
  }

  // Adds a row "B hears from A", or extends the last row to "B and C hear from A".
  void add_delivery(std::size_t position) {
    const RunHistory::Event& event = history_.event(position);
    const std::uint8_t stream = history_.find_link(position)->stream;
    const bool is_migrate = stream == protocol::kData || stream == protocol::kDataReplies;
    const RunTable::Row& last = table_.rows.back();
    // The transfer of the keys only updates the row of its MIGRATE command.
    if (is_migrate && history_.command_name(row_position_) == "MIGRATE")
      return update_row(position);
    const bool is_gossip = stream == protocol::kOutbound || stream == protocol::kReplies;
    const char* kind = is_gossip ? "gossip" : "data";
    if (stream == protocol::kReplication) kind = "sync";
    // Deliveries of one kind to different nodes share a row, unless one of them is decisive.
    const bool is_same_kind = last.kind == kind && !receivers_.empty();
    const bool is_new_receiver = std::ranges::count(receivers_, event.label.to) == 0;
    const bool is_decisive = last.is_decisive || position == decisive_;
    if (!is_same_kind || !is_new_receiver || is_decisive) add_row(position, kind, "");
    if (std::ranges::count(senders_, event.label.from) == 0) senders_.push_back(event.label.from);
    receivers_.push_back(event.label.to);
    const bool is_mutual =
        receivers_.size() > 1 && std::ranges::is_permutation(receivers_, senders_);
    table_.rows.back().event = fmt::format(
        "{} {}{} from {}", join_with_and(receivers_), is_gossip ? "hear" : "receive",
        receivers_.size() == 1 ? "s" : "", is_mutual ? "each other" : join_with_and(senders_));
    update_row(position);
  }

  void add_event(std::size_t position) {
    const RunHistory::Event& event = history_.event(position);
    const sim::ActionKind kind = event.action.kind();
    const bool changes_cells = format_cells(position) != table_.rows.back().cells;
    const auto op = history_.find_operator(position);
    if (op || history_.is_client(position)) {  // `label.instance` is the name of the client.
      const std::string text = format_row_command(history_, position);
      if (text.empty() && !changes_cells) return;
      return add_row(position, op ? format_kind(position, *op) : event.label.instance,
                     text.empty() ? event.label.description : text);
    }
    if (kind == sim::ActionKind::fault) return add_row(position, "fault", event.label.text());
    if (kind == sim::ActionKind::recovery) return add_row(position, "later", event.label.text());
    if (std::string change = describe_role_change(position); !change.empty()) {
      return add_row(position, "later", std::move(change));
    }
    if (const std::string replies = format_row_replies(history_, position); !replies.empty()) {
      const std::string& caller = history_.target().system->name(event.replies.front().caller);
      return add_row(position, "reply", "to " + caller + replies);
    }
    if (!changes_cells) return;
    if (kind == sim::ActionKind::deliver) return add_delivery(position);
    add_row(position, "later", format_event_clause(event.label, kind));
  }

  const RunHistory& history_;
  const protocol::SlotClass slot_;  // the slot that the violation concerns
  std::size_t decisive_;            // the position of the event to mark; 0 once a row is marked
  std::size_t row_position_ = 0;    // of the event that has added the last row
  bool shows_keys_ = false, shows_epochs_ = false;
  std::vector<std::size_t> columns_;              // the nodes that are shown
  std::vector<std::string> senders_, receivers_;  // of the last row, if it has deliveries
  RunTable table_;
};

}  // namespace

RunTable make_run_table(const RunHistory& history, std::size_t decisive) {
  if (!history.has_slots()) return {};
  return RunTableBuilder(history, decisive).build();
}

}  // namespace slotlab
