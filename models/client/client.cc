// The sending side of client sessions: the enabled steps and the requests sent in each event.
// Replies are handled in replies.cc.
#include "models/client/client.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <stdexcept>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::client {

namespace {

using protocol::Slot;

// Session actions, stored in the low eight bits of a step code.
constexpr sim::StepCode kSendNext = 0;         // Send the next request.
constexpr sim::StepCode kPeerUnreachable = 1;  // Detect that the node is unreachable.
constexpr sim::StepCode kAbandon = 2;          // Send to an unresponsive node, and time out.

sim::StepCode make_step_code(std::size_t session, sim::StepCode action) {
  return static_cast<sim::StepCode>(session << 8) | action;
}

Slot command_slot(const ProgramItem& item, const PendingCommand& pending) {
  return protocol::key_slot(extract_keys(item.commands[pending.command]).front());
}

Op make_op(const Args& command, std::size_t key) {
  if (command[0].ends_with("SET")) return {.kind = OpKind::write, .value = command[2 + 2 * key]};
  return {.kind = command[0] == "DEL" ? OpKind::remove : OpKind::read, .value = {}};
}

}  // namespace

Clients::Clients(ClientsConfigPtr spec) : spec_(std::move(spec)) {
  if (spec_ == nullptr || spec_->sessions.empty() || spec_->sessions.size() > 16) {
    throw std::invalid_argument("clients need 1 to 16 sessions");
  }
  for (const SessionConfig& session : spec_->sessions) {
    SessionState& start = state_.sessions.emplace_back();
    start.slot_map = session.slot_map;
    if (!session.policy.follows_unknown) {
      for (const auto& [slot, node] : session.slot_map) start.known_nodes.insert(node);
    }
    for (const ProgramItem& item : session.program) {
      for (const Args& command : item.commands) {
        const std::string error = validate_command(command);
        if (!error.empty()) throw std::invalid_argument(error);
        for (const std::string& key : extract_keys(command)) state_.registers.try_emplace(key);
      }
    }
  }
  for (const std::string& key : spec_->initial_keys) {
    state_.registers.insert_or_assign(key, Register(kInitialValue));
  }
}

bool Clients::is_finished(std::size_t session) const {
  return state_.sessions[session].item == spec_->sessions[session].program.size();
}

const ProgramItem& Clients::item(std::size_t session) const {
  return spec_->sessions[session].program[state_.sessions[session].item];
}

std::unique_ptr<sim::Actor> Clients::clone() const { return std::make_unique<Clients>(*this); }

void Clients::encode(sim::Encoder& out) const { sim::encode(out, state_); }

// Returns the unfinished commands of the current item, or all of them if it has not started.
std::vector<PendingCommand> Clients::remaining_commands(std::size_t session) const {
  if (!state_.sessions[session].pending.empty()) return state_.sessions[session].pending;
  std::vector<PendingCommand> pending(1);
  if (item(session).kind == ProgramItem::Kind::transaction) return pending;
  for (std::size_t i = 1; i < item(session).commands.size(); ++i) {
    pending.push_back({.command = static_cast<std::uint8_t>(i), .ops = {}});
  }
  return pending;
}

bool Clients::is_read_only(std::size_t session) const {
  const ProgramItem& current = item(session);
  return current.kind != ProgramItem::Kind::transaction &&
         std::ranges::all_of(current.commands, is_read);
}

// Returns the node to which the command would be sent now, or kUnknownNode.
std::uint8_t Clients::target(std::size_t session, const PendingCommand& pending) const {
  if (pending.node != kUnknownNode) return pending.node;
  const std::uint8_t replica = spec_->sessions[session].reads_from;
  if (replica != kUnknownNode && !pending.use_master && is_read_only(session)) return replica;
  const SessionState& current = state_.sessions[session];
  if (current.connected_node != kUnknownNode) return current.connected_node;
  return find_or_default(current.slot_map, command_slot(item(session), pending), kUnknownNode);
}

const PendingRequest* Clients::find_outstanding(std::size_t session) const {
  return find_by(state_.outstanding, &PendingRequest::session, session);
}

std::optional<PendingRequest> Clients::take_outstanding(
    const std::function<bool(const PendingRequest&)>& matches) {
  const auto at = std::ranges::find_if(state_.outstanding, matches);
  if (at == state_.outstanding.end()) return std::nullopt;
  const PendingRequest request = *at;
  state_.outstanding.erase(at);
  return request;
}

// The low four bits identify the session. The high four change whenever the connection is dropped.
std::uint8_t Clients::connection_id(std::size_t session, std::uint8_t node) const {
  const auto first = static_cast<std::uint8_t>(spec_->shared_connection ? 0 : session);
  const unsigned generation = find_or_default(state_.generations, std::pair(first, node));
  return static_cast<std::uint8_t>(first + 16u * generation);
}

void Clients::drop_connection(std::size_t session, std::uint8_t node, sim::Effects& effects) {
  const auto uses_connection = [&](const PendingRequest& request) {
    return request.node == node && (spec_->shared_connection || request.session == session);
  };
  const auto first = static_cast<std::uint8_t>(spec_->shared_connection ? 0 : session);
  std::uint8_t& generation = state_.generations[{first, node}];
  generation = static_cast<std::uint8_t>((generation + 1) % 16);
  while (const auto lost = take_outstanding(uses_connection)) on_reply_lost(*lost, effects);
}

void Clients::enabled_steps(std::vector<sim::EnabledStep>& out) const {
  for (std::size_t i = 0; i < state_.sessions.size(); ++i) {
    if (is_finished(i)) continue;
    sim::EnabledStep enabled{.guard = sim::Guard::reachable};
    enabled.delay_min = sim::milliseconds(1);
    enabled.delay_max = sim::milliseconds(50);
    const PendingRequest* request = find_outstanding(i);
    const std::uint8_t node = request ? request->node : target(i, remaining_commands(i).front());
    if (node != kUnknownNode) {
      enabled.peer = spec_->nodes[node].actor;
      enabled.code = make_step_code(i, kSendNext);
      if (!request) out.push_back(enabled);
      sim::EnabledStep unreachable = enabled;
      unreachable.code = make_step_code(i, kPeerUnreachable);
      unreachable.guard = sim::Guard::unreachable;
      out.push_back(unreachable);
      if (!request && can_abandon(i, enabled.peer)) {
        unreachable.code = make_step_code(i, kAbandon);
        unreachable.guard = sim::Guard::unresponsive;
        unreachable.fair = false;  // The command may never leave the sender's host.
        out.push_back(unreachable);
      }
    }
    const bool needs_refresh = !request && (node == kUnknownNode || state_.sessions[i].refresh_due);
    if (!needs_refresh) continue;
    for (const std::uint8_t each : spec_->sessions[i].seed_nodes) {
      enabled.code = make_step_code(i, kRefresh + each);
      enabled.peer = spec_->nodes[each].actor;
      out.push_back(enabled);
    }
  }
}

void Clients::take(sim::StepCode code, sim::Effects& effects) {
  const std::size_t session = code >> 8;
  const sim::StepCode action = code & 0xff;
  SIM_ASSERT(session < state_.sessions.size() && !is_finished(session));
  if (action >= kRefresh) {
    state_.sessions[session].refresh_due = false;
    send(session, static_cast<std::uint8_t>(action - kRefresh), 0, PendingRequest::Kind::slots,
         {"CLUSTER", "SLOTS"}, effects);
  } else if (action == kPeerUnreachable) {
    on_unreachable(session, effects);
  } else if (action == kAbandon) {
    abandon_commands(session, effects);
  } else {
    send_commands(session, effects);
  }
}

void Clients::begin_item(std::size_t session) {
  state_.sessions[session].pending = remaining_commands(session);
  for (PendingCommand& each : state_.sessions[session].pending) begin_ops(session, each);
}

// Records the invocation of a command, or of a whole transaction, in the history.
void Clients::begin_ops(std::size_t session, PendingCommand& pending) {
  pending.ops.clear();
  const ProgramItem& current = item(session);
  const bool is_transaction = current.kind == ProgramItem::Kind::transaction;
  for (std::size_t i = 0; i < current.commands.size(); ++i) {
    if (!is_transaction && i != pending.command) continue;
    const std::vector<std::string> keys = extract_keys(current.commands[i]);
    for (std::size_t k = 0; k < keys.size(); ++k) {
      pending.ops.emplace_back(keys[k],
                               state_.registers.at(keys[k]).begin(make_op(current.commands[i], k)));
    }
  }
}

void Clients::send(std::size_t session, std::uint8_t node, std::uint8_t command,
                   PendingRequest::Kind kind, Args args, sim::Effects& effects) {
  auto message = std::make_shared<protocol::Command>();
  message->args = std::move(args);
  message->connection = connection_id(session, node);
  state_.outstanding.push_back({.session = static_cast<std::uint8_t>(session),
                                .node = node,
                                .command = command,
                                .kind = kind});
  effects.call(spec_->nodes[node].actor, std::move(message));
}

// Returns the next requests for a command: READONLY or ASKING if needed, then the command itself or
// the next part of its transaction.
std::vector<Args> Clients::next_requests(std::size_t session, const PendingCommand& pending) const {
  const Policy& policy = spec_->sessions[session].policy;
  const ProgramItem& current = item(session);
  std::vector<Args> requests;
  const std::uint8_t replica = spec_->sessions[session].reads_from;
  if (replica != kUnknownNode && is_read_only(session) && target(session, pending) == replica) {
    requests.push_back({"READONLY"});
  }
  const bool needs_asking =
      pending.ask && policy.asking && !pending.asking_sent && pending.stage == 0;
  if (needs_asking) requests.push_back({"ASKING"});
  if (needs_asking && !policy.pipeline_asking) return requests;
  if (current.kind != ProgramItem::Kind::transaction) {
    requests.push_back(current.commands[pending.command]);
  } else if (pending.stage == 0) {
    requests.push_back({"MULTI"});
  } else if (pending.stage <= current.commands.size()) {
    requests.push_back(current.commands[pending.stage - 1u]);
  } else {
    requests.push_back({"EXEC"});
  }
  return requests;
}

void Clients::send_pending(std::size_t session, PendingCommand pending, sim::Effects& effects) {
  const std::uint8_t node = target(session, pending);
  const ProgramItem& current = item(session);
  const bool exec = pending.stage == current.commands.size() + 1;
  const bool executes = current.kind != ProgramItem::Kind::transaction || exec;
  for (Args& args : next_requests(session, pending)) {
    const bool is_preamble = args[0] == "ASKING" || args[0] == "READONLY";
    const auto kind = is_preamble ? PendingRequest::Kind::ignored
                      : executes  ? PendingRequest::Kind::command
                                  : PendingRequest::Kind::queued;
    send(session, node, pending.command, kind, std::move(args), effects);
  }
}

// Selects the commands for the next event. A pipeline is sent in full to the node of its first
// command, and its retries are sent one at a time, in order. A batch is sent one node at a time.
std::vector<PendingCommand> Clients::select_outgoing(std::size_t session) const {
  std::vector<PendingCommand> pending = remaining_commands(session);
  const PendingCommand first = pending.front();
  const std::uint8_t node = target(session, first);
  const bool is_first_send = state_.sessions[session].pending.empty();
  const bool batch = item(session).kind == ProgramItem::Kind::batch;
  std::erase_if(pending, [&](const PendingCommand& each) {
    const bool is_included =
        batch ? !first.ask && !each.ask && target(session, each) == node : is_first_send;
    return each.command != first.command && !is_included;
  });
  for (PendingCommand& each : pending) each.node = node;
  return pending;
}

void Clients::send_commands(std::size_t session, sim::Effects& effects) {
  SessionState& current = state_.sessions[session];
  const Policy& policy = spec_->sessions[session].policy;
  const std::vector<PendingCommand> outgoing = select_outgoing(session);
  if (current.pending.empty()) begin_item(session);
  if (policy.sticky) current.connected_node = outgoing.front().node;
  for (const PendingCommand& each : outgoing) {
    PendingCommand& stored = *find_pending(session, each.command);
    const bool only_asking = each.ask && policy.asking && !policy.pipeline_asking &&
                             !each.asking_sent && each.stage == 0;
    stored.asking_sent = only_asking;
    if (!only_asking && stored.stage == 0) count_attempt(policy, stored.attempts);
    send_pending(session, each, effects);
  }
}

// Only a write matters if it is late. An item abandons at most once, so that unlimited attempts do
// not fill the link.
bool Clients::can_abandon(std::size_t session, sim::ActorId node) const {
  if (state_.sessions[session].has_abandoned || !contains(spec_->linked_nodes, node)) return false;
  return std::ranges::any_of(select_outgoing(session), [&](const PendingCommand& each) {
    const Args last = next_requests(session, each).back();
    if (item(session).kind == ProgramItem::Kind::transaction) return last[0] == "EXEC";
    return last[0] != "ASKING" && !is_read(last);
  });
}

// Leaves the next requests on the link to their node, and treats their replies as lost.
void Clients::abandon_commands(std::size_t session, sim::Effects& effects) {
  sim::Effects calls;
  send_commands(session, calls);
  for (const sim::Output& call : calls.outputs)
    effects.send(call.to, protocol::kAbandoned, call.message);
  state_.sessions[session].has_abandoned = true;
  on_unreachable(session, effects);
}

// Handles an unreachable node. Outstanding requests are lost. If there are none, the next command
// uses up an attempt without being sent.
void Clients::on_unreachable(std::size_t session, sim::Effects& effects) {
  SessionState& current = state_.sessions[session];
  if (find_outstanding(session) != nullptr) {
    while (const PendingRequest* lost = find_outstanding(session))
      drop_connection(session, lost->node, effects);
    return;
  }
  if (current.pending.empty()) begin_item(session);
  PendingCommand& pending = current.pending.front();
  // The node would otherwise add the next commands to the unfinished transaction.
  if (pending.stage > 0) drop_connection(session, target(session, pending), effects);
  current.slot_map.erase(command_slot(item(session), pending));
  const Policy& policy = spec_->sessions[session].policy;
  count_attempt(policy, pending.attempts);
  prepare_retry(session, pending);
  current.connected_node = kUnknownNode;
  if (is_last_attempt(policy, pending.attempts)) {
    fail_command(session, pending, "cannot reach the node", effects);
  }
}

sim::EventLabel Clients::describe_step(sim::StepCode code) const {
  const std::size_t session = code >> 8;
  const sim::StepCode action = code & 0xff;
  const std::string& name = spec_->sessions[session].name;
  if (action >= kRefresh) {
    return {.instance = name,
            .to = spec_->nodes[action - kRefresh].name,
            .description = "CLUSTER SLOTS",
            .id = {.args = {"refresh", name}}};
  }
  const PendingRequest* request = find_outstanding(session);
  const std::vector<PendingCommand> outgoing = select_outgoing(session);
  const std::string& peer = spec_->nodes[request ? request->node : outgoing.front().node].name;
  if (action == kPeerUnreachable) {
    return {.instance = name,
            .description = request ? fmt::format("times out waiting for {}", peer)
                                   : fmt::format("cannot reach {}", peer),
            .id = {.args = {request ? "timeout" : "unreachable", name, peer}}};
  }
  sim::EventId id{.args = {"send", name}};
  std::vector<std::string> texts;
  for (const PendingCommand& each : outgoing) {
    for (const Args& args : next_requests(session, each)) {
      if (!texts.empty()) id.args.emplace_back(";");
      append_range(id.args, args);
      texts.push_back(fmt::format("{}", fmt::join(args, " ")));
    }
  }
  if (action == kAbandon) {
    return {
        .instance = name,
        .description = fmt::format("sends {} to {}, and gives up", fmt::join(texts, "; "), peer),
        .id = {.args = {"abandon", name, peer}}};
  }
  return {.instance = name,
          .to = peer,
          .description = fmt::format("{}", fmt::join(texts, "; ")),
          .id = std::move(id)};
}

std::string Clients::describe_message(const sim::Message& message) const {
  const auto* reply_message = dynamic_cast<const protocol::ReplyMessage*>(&message);
  if (reply_message == nullptr) return Actor::describe_message(message);
  return replace_addresses(protocol::to_text(reply_message->reply), spec_->nodes);
}

std::vector<sim::Fact> Clients::local_view() const {
  std::vector<sim::Fact> facts;
  for (std::size_t i = 0; i < state_.sessions.size(); ++i) {
    const SessionState& current = state_.sessions[i];
    const auto add = [&](std::string value) {
      facts.push_back(sim::make_labelled_fact(spec_->sessions[i].name, std::move(value)));
    };
    add(is_finished(i) ? "done" : fmt::format("requests completed {}", current.item));
    for (const auto& [slot, node] : current.slot_map) {
      add(fmt::format("slot {} at {}", slot, spec_->nodes[node].name));
    }
    if (current.errors > 0) add(fmt::format("errors {}", current.errors));
    if (const PendingRequest* request = find_outstanding(i)) {
      add(fmt::format("waits for {}", spec_->nodes[request->node].name));
    }
  }
  for (const auto& [key, reg] : state_.registers) {
    facts.push_back(sim::make_labelled_fact(
        "valid values of " + key,
        reg.is_violated() ? std::string("not linearizable") : format_value(reg.possible_values())));
  }
  return facts;
}

}  // namespace slotlab::client
