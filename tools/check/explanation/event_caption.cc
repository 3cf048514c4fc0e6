#include "tools/check/explanation/event_caption.h"

#include <fmt/ranges.h>

#include <set>

#include "models/protocol/node_names.h"
#include "models/protocol/reason_text.h"
#include "models/scenario/involvement.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/fault_text.h"
#include "tools/check/explanation/prompt_replay.h"

namespace slotlab {
namespace {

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

// Returns "MIGRATE to B", "SETSLOT 7 NODE B" without the word CLUSTER, or else the whole command.
std::string shorten_row_command(const RunHistory& history, std::size_t position) {
  const protocol::Args& args = history.event(position).commands.front();
  // The history has a node's name in place of its address.
  if (history.command_name(position) == "MIGRATE" && args.size() > 1)
    return "MIGRATE to " + std::string(args[1]);
  if (!equals_ignore_case(args[0], "CLUSTER")) return history.event(position).label.description;
  return oper::format_args({args.begin() + 1, args.end()});
}

// An operator's event that is no command has its kind as the first argument.
bool is_operator_event(const RunHistory::Event& event, std::string_view kind) {
  return event.label.id.args.front() == kind;
}

// Whether the command changes nothing on a node.
bool is_query_command(const protocol::Args& args) {
  oper::PlanCommand command;
  command.args = {args.begin(), args.end()};
  return scenario::is_query(command);
}

// Returns the name of the client, or that of one of several operators, or else a step: "step 6".
std::string name_row_caller(const RunHistory& history, std::size_t position) {
  const auto op = history.find_operator(position);
  if (!op) return history.event(position).label.instance;
  if (history.scenario().operators.size() > 1) return history.scenario().operators[*op].name.value;
  if (is_operator_event(history.event(position), "prefer")) return "fix";  // It chooses an owner.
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

RunTable::Row make_message_caption(const RunHistory& history, const RowEvents& row) {
  const std::string& sender = history.event(row.positions.front()).label.from;
  std::vector<std::string> receivers;
  for (const std::size_t position : row.positions) {
    if (history.event(position).label.from == sender)
      append_if_absent(receivers, history.event(position).label.to);
  }
  const RequiredDelay::Kind kind = classify_link(*history.find_link(row.positions.front()));
  const std::string text = fmt::format("{} {}{} from {}", join_with_and(receivers),
                                       kind == RequiredDelay::Kind::bus ? "hear" : "receive",
                                       receivers.size() == 1 ? "s" : "", sender);
  if (kind == RequiredDelay::Kind::bus) return {"gossip", text};
  return {kind == RequiredDelay::Kind::replication ? "sync" : "data", text};
}

}  // namespace

RowType classify_row(const RunHistory& history, std::size_t position) {
  const RunHistory::Event& event = history.event(position);
  const bool shows_replies = format_row_replies(history, position).has_value();
  if (!event.commands.empty()) {
    const bool is_query = is_query_command(event.commands.front()) && !shows_replies;
    return is_query ? RowType::query : RowType::command;
  }
  if (history.find_operator(position) || history.is_client(position))
    return is_operator_event(event, "poll") ? RowType::query : RowType::timeout;
  if (event.abandoned_at > 0) return RowType::abandoned;
  if (event.action.kind() == sim::ActionKind::fault) return RowType::fault;
  if (event.action.kind() == sim::ActionKind::recovery) return RowType::recovery;
  if (describe_new_role(history, position)) return RowType::new_role;
  if (shows_replies) return RowType::reply;
  return event.action.kind() == sim::ActionKind::deliver ? RowType::message : RowType::timer;
}

bool is_data_command(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kNames = {"GET", "MGET", "SET", "MSET", "DEL", "ASKING"};
  return kNames.contains(history.command_name(position));
}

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

RunTable::Row make_row_caption(const RunHistory& history, const RowEvents& row) {
  const std::size_t position = row.positions.front();
  const RunHistory::Event& event = history.event(position);
  const std::string replies = format_row_replies(history, position).value_or("");
  // A sync replaces the keys of a replica, which matters more than the event that has started it.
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

}  // namespace slotlab
