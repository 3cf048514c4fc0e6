#include "tools/analysis/cause/model_symptoms.h"

#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/protocol/server_text.h"

namespace slotlab::cause {
namespace {

// Returns the node whose message the event delivers, if any.
std::optional<std::size_t> find_sender(const RunHistory& run, std::size_t position) {
  return run.find_link(position) ? run.find_node(run.event(position).label.from) : std::nullopt;
}

// Whether the event brings the key from a node to a master, as a MIGRATE does.
bool migrates_key(const RunHistory& run, std::size_t position) {
  const auto target = run.find_node(run.event(position).label.to);
  if (!find_sender(run, position) || !target || !run.state(position, *target).is_master())
    return false;
  return !run.find_value(position - 1, *target) && run.find_value(position, *target);
}

// Searches the whole run, because a MIGRATE can time out before or after its key arrives. As
// an approximation, any timeout is attributed to the MIGRATE of the key.
bool has_migrate_timeout(const RunHistory& run) {
  const auto is_timeout = [](const auto& reply) { return reply.has_error("IOERR"); };
  for (std::size_t position = 1; position <= run.size(); ++position) {
    if (std::ranges::any_of(run.event(position).replies, is_timeout)) return true;
  }
  return false;
}

// The target of a MIGRATE passes the payload to its replicas, which may be too old to load it.
bool rejects_payload(const RunHistory& run, std::size_t position, std::size_t replica) {
  const auto master = find_sender(run, position);
  const RunHistory::NodeState& state = run.state(position, replica);
  if (!master || !is_replication(run, position) || state.is_master()) return false;
  if (!run.find_value(position, *master) || run.find_value(position, replica)) return false;
  for (std::size_t p = position; p > 0; --p) {
    if (!migrates_key(run, p)) continue;
    const RunHistory::NodeState& source = run.state(p, find_sender(run, p).value());
    return !protocol::can_load_rdb(state.rdb_version, source.rdb_version);
  }
  return false;
}

// Whether the clients send several requests, all of them to `node`.
bool retries_only_on(const RunHistory& run, const std::string& node) {
  std::size_t requests = 0;
  for (std::size_t p = 1; p <= run.size(); ++p) {
    if (!run.is_client(p) || run.event(p).label.to.empty()) continue;
    if (run.event(p).label.to != node) return false;
    ++requests;
  }
  return requests > 1;
}

// Returns the node that has answered the wrong read, or else one that would answer a read now.
std::optional<std::size_t> find_serving_node(const RunHistory& run, const RunFocus& focus) {
  if (focus.wrong_read) return run.find_node(run.event(*focus.wrong_read).label.to);
  for (std::size_t node = 0; node < run.node_count(); ++node) {
    const RunHistory::NodeState& state = run.state(focus.end, node);
    if (state.is_live() && state.claims(run.slot())) return node;
  }
  return std::nullopt;
}

}  // namespace

bool is_replication(const RunHistory& run, std::size_t position) {
  const sim::LinkSpec* const link = run.find_link(position);
  return link && link->stream == protocol::kReplication;
}

Changes list_leftovers(const RunHistory& run) {
  Changes changes;
  for (std::size_t node = 0; node < run.node_count(); ++node) {
    const RunHistory::NodeState& state = run.state(0, node);
    const protocol::NodeId owner = state.config.owner[run.slot()];
    const bool is_foreign = owner != state.config.me && owner != protocol::kNoNode;
    if (!state.is_master() || !is_foreign || state.is_open(run.slot())) continue;
    if (state.keys[run.slot()].empty()) continue;
    changes.push_back({.kind = Kind::leftover,
                       .node = run.name(node),
                       .peer = run.name(run.to_node(owner)),
                       .slots = {run.roles().slots.range(run.slot())}});
  }
  return changes;
}

// A write is disputed if another node claims the slot. A migration allows writes on both nodes.
Changes list_disputed_writes(const RunHistory& run, const RunFocus::Write& write) {
  if (run.state(write.position, write.node).is_open(run.slot())) return {};
  const auto& commands = run.event(write.position).commands;
  const bool is_exec =
      run.is_client(write.position) && !commands.empty() && commands[0][0] == "EXEC";
  for (std::size_t other = 0; other < run.node_count(); ++other) {
    if (other == write.node || !run.state(write.position, other).claims(run.slot())) continue;
    return {{.kind = Kind::disputed_write,
             .node = run.name(write.node),
             .peer = run.name(other),
             .reason = is_exec ? Reason::transaction : Reason::other}};
  }
  return {};
}

Changes list_migrate_faults(const RunHistory& run, std::size_t position, std::size_t receiver) {
  if (migrates_key(run, position) && has_migrate_timeout(run))  // The source keeps its copy too.
    return {{.kind = Kind::stray_copy, .node = run.name(receiver)}};
  if (rejects_payload(run, position, receiver))
    return {{.kind = Kind::rejected_payload, .node = run.name(receiver)}};
  return {};
}

Changes list_redirections(const RunHistory& run, std::size_t position) {
  const std::string& node = run.event(position).label.to;
  if (!run.find_node(node)) return {};
  const Reason reason = retries_only_on(run, node) ? Reason::retry : Reason::other;
  Changes changes;
  for (const RunHistory::Reply& reply : run.event(position).replies) {
    Change change{
        .kind = Kind::redirection, .node = node, .reason = reason, .error_code = "TRYAGAIN"};
    if (reply.has_error("TRYAGAIN")) changes.push_back(change);
    const auto target = protocol::parse_redirection(reply.value.text);
    // An ASK or MOVED after the violation may be the one that ends the loop, so it is left out.
    if (!reply.value.is_error() || !target || position > run.result().first_violation) continue;
    change.peer = protocol::replace_addresses(target->address, run.roles().directory.identities);
    change.slots = {{target->slot, target->slot}};
    change.error_code = target->is_ask ? "ASK" : "MOVED";
    changes.push_back(change);
  }
  return changes;
}

// Says where the value is that the serving node should return: on the node that has executed the
// last write, or else on any master with another value.
Changes list_missed_values(const RunHistory& run, const RunFocus& focus) {
  const auto server = find_serving_node(run, focus);
  if (!server) return {};
  const auto& write = focus.last_write;
  if (write && write->node != *server && run.find_value(focus.end, write->node) == write->value) {
    const Kind kind = write->value ? Kind::missed_write : Kind::missed_deletion;
    return {{.kind = kind, .node = run.name(*server), .peer = run.name(write->node)}};
  }
  Changes changes;
  for (std::size_t node = 0; node < run.node_count(); ++node) {
    const RunHistory::NodeState& state = run.state(focus.end, node);
    const std::optional<std::string> value = run.find_value(focus.end, node);
    if (!state.is_master() || state.status == sim::Status::permanently_down) continue;
    if (!value || value == run.find_value(focus.end, *server)) continue;
    changes.push_back(
        {.kind = Kind::missed_key, .node = run.name(*server), .peer = run.name(node)});
  }
  return changes;
}

Changes list_blocked_migrates(const RunHistory& run, std::size_t end) {
  Changes changes;
  for (std::size_t node = 0; node < run.node_count(); ++node) {
    const RunHistory::NodeState& state = run.state(end, node);
    if (!state.is_live() || !state.blocked_on) continue;
    const std::size_t target = sim::index(*state.blocked_on);  // Nodes are the first actors.
    if (target >= run.node_count() || !run.state(end, target).is_live()) continue;
    const bool is_paused = run.state(end, target).pauses_writes;
    changes.push_back({.kind = Kind::blocked_migrate,
                       .node = run.name(node),
                       .peer = run.name(target),
                       .slots = {run.roles().slots.range(state.blocked_slot)},
                       .reason = is_paused ? Reason::write_pause : Reason::other});
  }
  return changes;
}

Changes list_refusals(const RunHistory& run, std::size_t end) {
  Changes changes;
  for (std::size_t op = 0; op < run.roles().operators.size(); ++op) {
    const std::string& error = run.event(end).operators[op].error;
    if (error.empty()) continue;  // Otherwise, its last command was refused.
    const auto is_its_command = [&](std::size_t p) { return run.find_operator(p) == op; };
    const sim::EventLabel& last = run.event(RunHistory::find_last(end, is_its_command)).label;
    if (!run.find_node(last.to)) continue;
    changes.push_back(
        {.kind = Kind::refusal, .node = last.to, .command = last.id.args, .error = error});
  }
  return changes;
}

}  // namespace slotlab::cause
