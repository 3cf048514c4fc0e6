// Applies faults to a served cluster: at once, to matching commands, or at the nth command.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/servers/serve/cluster_server.h"
#include "tools/servers/serve/control_syntax.h"

namespace slotlab::serve {

void ClusterServer::inject(const sim::Fault& fault, PortState port_state) {
  const std::size_t node = cluster_->node_index(fault.actor);
  const bool is_crash = fault.kind == sim::FaultKind::crash;
  // A restart resets the connections that the crash left hanging.
  if (is_crash && fault.recovery && status(node) == sim::Status::down) close_connections(node);
  nodes_->inject(fault);
  if (fault.kind == sim::FaultKind::pause && fault.recovery) resume_clients(node);
  if (!is_crash) return;
  if (fault.recovery) port_state = PortState::open;
  pending_disconnects_.erase(node);  // a crashed node has no connections left to close
  if (port_state != PortState::open) close_connections(node);  // `open` leaves them hanging
  transport_.set_port_state(node, port_state);
  deliver_output();
}

void ClusterServer::resume_clients(std::size_t node) {
  for (const ConnectionId id : pending_disconnects_[node]) nodes_->disconnect(id, node);
  pending_disconnects_.erase(node);
  deliver_output();
  for (const auto& [id, client] : std::map(clients_)) {  // a copy: a command can close connections
    if (client.node != node || !clients_.contains(id)) continue;
    if (!client.busy) transport_.notify_ready(id);
    const Args unread = std::exchange(clients_.at(id).unread_command, {});
    if (!unread.empty()) execute_or_intercept(id, unread);
  }
}

void ClusterServer::shut_down(ConnectionId id) {
  try {
    inject({.kind = sim::FaultKind::crash, .actor = name(clients_.at(id).node)});
  } catch (const cluster::FaultError& error) {
    const std::string text = fmt::format("-ERR slotlab: {}", error.what());
    send_reply({.connection = id, .bytes = text + "\r\n", .summary = text});
  }
}

std::optional<CommandFault> ClusterServer::take_fault(std::size_t node,
                                                      const std::string& command) {
  const auto it = std::ranges::find_if(faults_, [&](const CommandFault& fault) {
    return fault.node == name(node) &&
           (fault.command == "*" || equals_ignore_case(fault.command, command));
  });
  if (it == faults_.end()) return std::nullopt;
  ++it->applied;
  CommandFault fault = *it;
  if (fault.applied == fault.times) faults_.erase(it);
  return fault;
}

void ClusterServer::unblock() {
  for (BlockedCommand& blocked : std::exchange(blocked_, {})) {
    if (!clients_.contains(blocked.client)) continue;
    if (status(clients_.at(blocked.client).node) == sim::Status::up) {
      execute(blocked.client, std::move(blocked.args));
    } else {
      blocked_.push_back(std::move(blocked));
    }
  }
}

void ClusterServer::add_trigger(FaultTrigger trigger) {
  if (trigger.command <= command_count_) {
    throw InputError(fmt::format("command {} has already been received", trigger.command));
  }
  triggers_.push_back({.trigger = std::move(trigger)});
}

// Fires the command's triggers except `midway` ones, even after one of them has removed the client.
void ClusterServer::fire_triggers(ConnectionId id) {
  for (ScheduledTrigger& entry : triggers_) {
    const bool is_midway = entry.trigger.timing == FaultTrigger::Timing::midway;
    if (entry.trigger.command == command_count_ && !is_midway) fire(entry, id);
  }
}

void ClusterServer::fire(ScheduledTrigger& scheduled, ConnectionId id) {
  const FaultTrigger& trigger = scheduled.trigger;
  const auto* injection = std::get_if<scenario::FaultAction>(&trigger.action);
  const auto* command_fault = std::get_if<CommandFault>(&trigger.action);
  scheduled.attempted = true;
  try {
    if (injection != nullptr && injection->fault.kind == sim::FaultKind::abort) {  // "at 5 abort"
      if (!transport_.kill_program()) throw cluster::FaultError("no program is running");
      // Closing the connection keeps the killed program's command from being executed.
      if (trigger.timing == FaultTrigger::Timing::before) close_connection(id, /*abruptly=*/false);
    } else if (command_fault != nullptr && command_fault->node.empty()) {  // as in "at 5 close"
      disturb_current_command(id, command_fault->kind);
    } else {
      apply_action(*this, trigger.action);
    }
  } catch (const sim::process::SimulationError&) {
    throw;  // This kind of InputError leaves the cluster unusable.
  } catch (const InputError& error) {
    scheduled.error = error.what();
  }
}

void ClusterServer::disturb_current_command(ConnectionId id, CommandFault::Kind kind) {
  if (!clients_.contains(id)) throw cluster::FaultError("the connection was already closed");
  if (clients_.at(id).fault) throw cluster::FaultError("the command already has a fault");
  if (kind == CommandFault::Kind::reject) return close_connection(id, /*abruptly=*/false);
  clients_.at(id).fault = CommandFault{.kind = kind};
}

std::vector<UnfiredFault> ClusterServer::unfired_faults() const {
  std::vector<UnfiredFault> out;
  for (const auto& [trigger, attempted, error] : triggers_) {
    if (attempted && error.empty()) continue;
    const bool reached = trigger.command <= command_count_;
    // Only a `midway` trigger can remain unattempted after its command has arrived.
    const char* const miss = reached ? "copied no key" : "was never sent";
    const std::string reason =
        attempted ? error : fmt::format("command {} {}", trigger.command, miss);
    out.push_back({fmt::format("at {}: {}", format_trigger(trigger), reason), reached});
  }
  for (const CommandFault& fault : faults_) {
    if (fault.applied > 0) continue;
    out.push_back({format_action(fault) + ": no such command was sent"});
  }
  return out;
}

}  // namespace slotlab::serve
