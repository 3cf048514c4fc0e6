// Reply handling for client sessions: results, redirections, errors and lost replies.

#include <algorithm>

#include "models/client/client.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::client {

namespace {

using protocol::Identity;
using protocol::Reply;
using Kind = PendingRequest::Kind;

// Returns the index of the node with this address, or kUnknownNode.
std::uint8_t find_node_by_address(const std::vector<Identity>& nodes, std::string_view ip,
                                  std::int64_t port) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].ip == ip && nodes[i].port == port) return static_cast<std::uint8_t>(i);
  }
  return kUnknownNode;
}

// Returns the node at an address such as "127.0.0.1:7001", or kUnknownNode.
std::uint8_t find_redirect_target(const std::vector<Identity>& nodes, std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return kUnknownNode;
  const auto port = read_number<std::int64_t>(address.substr(colon + 1));
  return port ? find_node_by_address(nodes, address.substr(0, colon), *port) : kUnknownNode;
}

RegisterValue to_register_value(const Reply& reply) {
  if (reply.type == Reply::Type::nil) return std::nullopt;
  if (reply.type == Reply::Type::integer) {
    return reply.number > 0 ? RegisterValue("1") : std::nullopt;
  }
  return reply.text;
}

void increment_up_to(std::uint8_t& counter, unsigned limit) {
  if (counter < std::min(limit, 255u)) ++counter;
}

}  // namespace

void Clients::receive(sim::ActorId from, std::uint8_t, const sim::Message& message,
                      sim::Effects& effects) {
  const auto* reply_message = dynamic_cast<const protocol::ReplyMessage*>(&message);
  const auto matches = [&](const PendingRequest& request) {
    if (spec_->nodes[request.node].actor != from) return false;
    return reply_message == nullptr ||
           connection_id(request.session, request.node) == reply_message->connection;
  };
  if (reply_message == nullptr) {  // The node closed all its connections.
    while (const auto lost = take_outstanding(matches)) on_reply_lost(*lost, effects);
  } else if (const auto request = take_outstanding(matches)) {
    on_reply(*request, reply_message->reply, effects);
  } else {
    effects.note("unexpected reply ignored");
  }
}

void Clients::on_call_failed(sim::ActorId to, const sim::Message& message, sim::Effects& effects) {
  const auto& command = static_cast<const protocol::Command&>(message);
  const auto matches = [&](const PendingRequest& request) {
    return spec_->nodes[request.node].actor == to &&
           connection_id(request.session, request.node) == command.connection;
  };
  const PendingRequest* const failed = find_first_if(state_.outstanding, matches);
  if (failed != nullptr) drop_connection(failed->session, failed->node, effects);
}

PendingCommand* Clients::find_pending(std::size_t session, std::uint8_t command) {
  return find_by(state_.sessions[session].pending, &PendingCommand::command, command);
}

void Clients::on_reply(const PendingRequest& request, const Reply& reply, sim::Effects& effects) {
  if (request.kind == Kind::ignored) return;
  if (request.kind == Kind::slots) return on_slots(request.session, reply);
  PendingCommand* pending = find_pending(request.session, request.command);
  if (pending == nullptr) return;
  if (reply.is_error()) {
    // An error in reply to MULTI or to a queued command discards the transaction.
    if (request.kind == Kind::queued) {
      send(request.session, request.node, request.command, Kind::ignored, {"DISCARD"}, effects);
    }
    on_error(request, *pending, reply.text, effects);
  } else if (request.kind == Kind::queued) {
    ++pending->stage;
  } else {
    check_reply(request, *pending, reply);
    finish(request.session, request.command);
  }
}

// Resets the command, or the whole transaction, so that the next attempt follows the slot map.
void Clients::prepare_retry(std::size_t session, PendingCommand& pending) {
  pending.node = kUnknownNode;
  pending.ask = pending.asking_sent = false;
  pending.use_master = spec_->sessions[session].reads_from != kUnknownNode;
  pending.stage = 0;
}

// Handles MOVED and ASK. Returns false if no node has the target address.
bool Clients::follow_redirect(std::size_t session, PendingCommand& pending,
                              const protocol::Redirection& redirection) {
  SessionState& current = state_.sessions[session];
  const Policy& policy = spec_->sessions[session].policy;
  const bool moved = !redirection.is_ask;
  const std::uint8_t node = find_redirect_target(spec_->nodes, redirection.address);
  // The counters saturate, so a client that retries forever produces a cycle of states.
  increment_up_to(pending.redirects, spec_->max_redirects + 1u);
  current.peak_redirects = std::max(current.peak_redirects, pending.redirects);
  if (moved && spec_->max_moved < 255) increment_up_to(current.moved, spec_->max_moved + 1u);
  if (node == kUnknownNode) return false;
  prepare_retry(session, pending);
  if (!policy.follows_unknown && !current.known_nodes.contains(node)) return true;
  const bool updates_map = moved ? policy.map_on_moved : policy.map_on_ask;
  if (updates_map) current.slot_map[redirection.slot] = node;
  if (moved && policy.refresh_on_moved) current.refresh_due = true;
  pending.node = node;
  pending.ask = !moved;
  return true;
}

void Clients::on_error(const PendingRequest& request, PendingCommand& pending,
                       const std::string& error, sim::Effects& effects) {
  const std::size_t session = request.session;
  bool retry = false;
  if (const auto redirection = protocol::parse_redirection(error)) {
    retry = follow_redirect(session, pending, *redirection);
  } else if (error.starts_with("TRYAGAIN") || error.starts_with("CLUSTERDOWN") ||
             error.starts_with("LOADING") || error.starts_with("MASTERDOWN")) {
    prepare_retry(session, pending);
    retry = true;
  }
  if (!retry || is_last_attempt(spec_->sessions[session].policy, pending.attempts)) {
    fail_command(session, pending, retry ? "too many attempts" : error, effects);
    last_failure_->error = replace_addresses(error, spec_->nodes);
  }
}

// Handles a lost reply. The client cannot determine whether the request was executed.
void Clients::on_reply_lost(const PendingRequest& request, sim::Effects& effects) {
  const std::size_t session = request.session;
  SessionState& current = state_.sessions[session];
  current.connected_node = kUnknownNode;
  if (request.kind == Kind::ignored || request.kind == Kind::slots) return;
  PendingCommand* pending = find_pending(session, request.command);
  if (pending == nullptr) return;
  const Policy& policy = spec_->sessions[session].policy;
  const bool maybe_executed = request.kind == Kind::command;
  if (maybe_executed) {
    for (const auto& [key, id] : pending->ops) state_.registers.at(key).mark_lost(id);
  }
  if ((!maybe_executed || policy.retries_lost_reply) &&
      !is_last_attempt(policy, pending->attempts)) {
    if (maybe_executed) begin_ops(session, *pending);  // The first attempt stays pending.
    prepare_retry(session, *pending);
    effects.note("no reply; will retry the command");
  } else if (maybe_executed) {
    effects.note("no reply; the outcome is unknown");
    increment_up_to(current.errors, 254);
    last_failure_ = {spec_->sessions[session].name, "no reply"};
    finish(session, request.command);
  } else {
    fail_command(session, *pending, "no reply", effects);
  }
}

void Clients::fail_command(std::size_t session, PendingCommand& pending, const std::string& reason,
                           sim::Effects& effects) {
  if (const auto redirection = protocol::parse_redirection(reason)) {
    effects.note(redirection->is_ask ? "command failed: ASK {} {}" : "command failed: MOVED {} {}",
                 std::to_string(redirection->slot),
                 replace_addresses(redirection->address, spec_->nodes));
  } else {
    effects.note("command failed: " + replace_addresses(reason, spec_->nodes));
  }
  increment_up_to(state_.sessions[session].errors, 254);
  last_failure_ = {spec_->sessions[session].name, replace_addresses(reason, spec_->nodes)};
  for (const auto& [key, id] : pending.ops) state_.registers.at(key).reject(id);
  finish(session, pending.command);
}

void Clients::finish(std::size_t session, std::uint8_t command) {
  SessionState& current = state_.sessions[session];
  std::vector<PendingCommand>& pending = current.pending;
  std::erase_if(pending, [&](const PendingCommand& each) { return each.command == command; });
  if (!pending.empty()) return;
  ++current.item;
  current.has_abandoned = false;
  if (!is_finished(session)) return;
  // Clear the routing state so that equivalent final states are merged.
  current.slot_map.clear();
  current.known_nodes.clear();
  current.connected_node = kUnknownNode;
  current.refresh_due = false;
}

// Records the results of a command or transaction in the history and checks them.
void Clients::check_reply(const PendingRequest& request, PendingCommand& pending,
                          const Reply& reply) {
  const ProgramItem& current = item(request.session);
  std::size_t op = 0;
  const bool exec = current.kind == ProgramItem::Kind::transaction;
  if (exec && reply.items.size() != current.commands.size()) {  // Nil: nothing was executed.
    for (const auto& [key, id] : pending.ops) state_.registers.at(key).reject(id);
    return;
  }
  for (std::size_t i = 0; i < current.commands.size(); ++i) {
    if (!exec && i != pending.command) continue;
    const Reply& result = exec ? reply.items[i] : reply;
    const std::size_t keys = extract_keys(current.commands[i]).size();
    for (std::size_t k = 0; k < keys; ++k, ++op) {
      const auto& [key, id] = pending.ops[op];
      Register& history = state_.registers.at(key);
      if (result.is_error()) {
        history.reject(id);
        continue;
      }
      const bool is_array = current.commands[i][0] == "MGET" && k < result.items.size();
      const RegisterValue observed = to_register_value(is_array ? result.items[k] : result);
      if (history.is_violated() || history.complete(id, observed)) continue;
      state_.wrong_replies.push_back(
          {request.session, request.node, current.commands[i][0], key, observed});
    }
  }
}

// Updates the slot map from a CLUSTER SLOTS reply, in which each range lists its master first.
void Clients::on_slots(std::size_t session, const Reply& reply) {
  SessionState& current = state_.sessions[session];
  const bool restricted = !spec_->sessions[session].policy.follows_unknown;
  for (const Reply& range : reply.items) {
    if (range.items.size() < 3 || range.items[2].items.size() < 2) continue;
    const Reply& master = range.items[2];
    const std::uint8_t node =
        find_node_by_address(spec_->nodes, master.items[0].text, master.items[1].number);
    if (node == kUnknownNode) continue;
    if (restricted) current.known_nodes.insert(node);
    // Cache only the slots of keys that have a history.
    for (const auto& [key, reg] : state_.registers) {
      const protocol::Slot slot = protocol::key_slot(key);
      if (range.items[0].number <= slot && slot <= range.items[1].number) {
        current.slot_map.insert_or_assign(slot, node);
      }
    }
  }
}

}  // namespace slotlab::client
