// Turns the events of a run into rows. A row has the kind of an event ("step 4"), its text ("B>
// SETSLOT 7 NODE B"), and for each selected node a cell with the owner of the slot in that node's
// view ("A migrating, 1 key"). A position is the number of an event; 0 is the initial state.
#include "tools/analysis/cause/run_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "models/protocol/packet.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/prompt_replay.h"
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

// Returns " -> REPLY, ..." or "". A row shows errors, the replies to reads and writes, and all that
// a client gets except its slot map.
std::string format_row_replies(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  if (event.action.kind() == sim::ActionKind::drop_reply) return " -> the reply is lost";
  std::vector<std::string> texts;
  for (const RunHistory::Reply& reply : event.replies) {
    if (reply.text.find('\n') != std::string::npos) continue;  // A row is one line.
    const bool is_for_client =
        reply.caller == history.roles().clients && history.command_name(position) != "SLOTS";
    if (!reply.value.is_error() && !is_data_command(history, position) && !is_for_client) continue;
    texts.push_back(reply.text);
    for (const char* code : {"TRYAGAIN", "CLUSTERDOWN"}) {
      if (reply.has_error(code)) texts.back() = code;  // without its long message
    }
  }
  return texts.empty() ? "" : fmt::format(" -> {}", fmt::join(texts, ", "));
}

// Returns "MIGRATE k to B", "SETSLOT 7 NODE B" without the word CLUSTER, or else the whole command.
std::string shorten_row_command(const RunHistory& history, std::size_t position) {
  const protocol::Args& args = history.event(position).commands.front();
  const auto keys = std::ranges::find(args, "KEYS");
  if (history.command_name(position) == "MIGRATE" && keys != args.end()) {
    const std::string& target = args[1];  // The history has a node's name in place of its address.
    return fmt::format("MIGRATE {} to {}", oper::format_args({keys + 1, args.end()}), target);
  }
  if (!equals_ignore_case(args[0], "CLUSTER")) return history.event(position).label.description;
  return oper::format_args({args.begin() + 1, args.end()});
}

// Returns "B> SETSLOT 7 NODE B" and any replies, or "" if the event only reads the topology.
std::string format_row_command(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kQueries = {
      "COUNTKEYSINSLOT",   "INFO", "NODES", "PING",
      "GETSLOTMIGRATIONS", "ROLE", "SLOTS", "GETKEYSINSLOT"};
  const RunHistory::Event& event = history.event(position);
  if (event.commands.empty())  // This is a timeout, or a poll of a condition, which gets no row.
    return event.label.id.args.front() == "poll" ? "" : event.label.description;
  const std::string replies = format_row_replies(history, position);
  if (kQueries.contains(history.command_name(position)) && replies.empty()) return {};
  return event.label.to + "> " + shorten_row_command(history, position) + replies;
}

// Consecutive messages of one kind to different nodes share a row: "B and C hear from A".
struct DeliveryGroup {
  Delay::Kind kind;  // of their links: the cluster bus, replication, or any other connection
  std::vector<std::string> senders = {}, receivers = {};

  void add(const std::string& sender, const std::string& receiver) {
    if (std::ranges::count(senders, sender) == 0) senders.push_back(sender);
    receivers.push_back(receiver);
  }

  RunTable::Row make_row() const {
    const bool is_mutual = receivers.size() > 1 && std::ranges::is_permutation(receivers, senders);
    const std::string text = fmt::format(
        "{} {}{} from {}", join_with_and(receivers), kind == Delay::Kind::bus ? "hear" : "receive",
        receivers.size() == 1 ? "s" : "", is_mutual ? "each other" : join_with_and(senders));
    if (kind == Delay::Kind::bus) return {"gossip", text, /*cells=*/{}};
    return {kind == Delay::Kind::replication ? "sync" : "data", text, /*cells=*/{}};
  }
};

class RunTableBuilder {
 public:
  RunTableBuilder(const RunHistory& history, std::size_t decisive)
      : history_(history), slot_(history.slot()), decisive_(decisive) {
    const bool has_clients = history.roles().clients != sim::kNoActor;
    // Keys are left out if they would only distract from a violation that concerns ownership.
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
    ColumnRank rank = has_wrong_view(node) ? ColumnRank::wrong_view : ColumnRank::none;
    const auto raise_to = [&](ColumnRank other) { rank = std::max(rank, other); };
    for (std::size_t position = 0; position <= history_.size(); ++position) {
      const RunHistory::NodeState& state = history_.state(position, node);
      const bool moves_slot = state.is_master() && state.is_open(slot_);
      if (state.claims(slot_) || moves_slot) return ColumnRank::owns_or_moves_slot;
      if (state.status != sim::Status::up) raise_to(ColumnRank::fault_or_data);
      if (position == 0) continue;
      if (history_.find_replaced_master(position, node)) raise_to(ColumnRank::new_role_or_epoch);
      if (history_.resolves_collision(position, node)) raise_to(ColumnRank::new_role_or_epoch);
      const bool is_receiver = history_.event(position).label.to == history_.name(node);
      if (is_receiver && is_data_command(history_, position)) raise_to(ColumnRank::fault_or_data);
    }
    return rank;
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
      if (columns_.size() < limit) columns_.insert(node);
    }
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
    // The label of a step is free text, or numbered like "6 (C)", whose `step_name` is "6".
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
    table_.rows.push_back({std::move(kind), std::move(event), /*cells=*/{}});
    row_position_ = position;
    deliveries_.reset();
    show_state_in_last_row(position);
  }

  void show_state_in_last_row(std::size_t position) {
    table_.rows.back().cells = format_cells(position);
    // The decisive event may have no row, so mark the first row whose state includes that event.
    if (shown_position_ < decisive_ && decisive_ <= position) table_.rows.back().is_decisive = true;
    shown_position_ = position;
  }

  void add_delivery(std::size_t position) {
    const sim::EventLabel& message = history_.event(position).label;
    const std::uint8_t stream = history_.find_link(position)->stream;
    // The transfer of the keys only updates the row of its MIGRATE command.
    const bool is_transfer = stream == protocol::kData || stream == protocol::kDataReplies;
    if (is_transfer && history_.command_name(row_position_) == "MIGRATE")
      return show_state_in_last_row(position);
    const Delay::Kind kind = classify_link(*history_.find_link(position));
    const bool fits_last_row = deliveries_ && deliveries_->kind == kind &&
                               std::ranges::count(deliveries_->receivers, message.to) == 0;
    // The decisive event shares its row with no other.
    if (!fits_last_row || table_.rows.back().is_decisive || position == decisive_) {
      table_.rows.emplace_back();
      row_position_ = position;
      deliveries_ = DeliveryGroup{kind};
    }
    deliveries_->add(message.from, message.to);
    table_.rows.back() = deliveries_->make_row();
    show_state_in_last_row(position);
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
  const protocol::SlotClass slot_;           // the slot that the violation concerns
  const std::size_t decisive_;               // the position of the event to mark, or 0
  std::size_t shown_position_ = 0;           // of the latest state that the table shows
  std::size_t row_position_ = 0;             // of the event that has added the last row
  std::optional<DeliveryGroup> deliveries_;  // set while the last row shows messages
  bool shows_keys_ = false, shows_epochs_ = false;
  std::set<std::size_t> columns_;  // the nodes that are shown
  RunTable table_;
};

}  // namespace

RunTable make_run_table(const RunHistory& history, std::size_t decisive) {
  if (!history.has_slots()) return {};
  return RunTableBuilder(history, decisive).build();
}

}  // namespace slotlab
