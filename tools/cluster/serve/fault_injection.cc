// The members of ClusterServer that inject faults and fire triggers.
#include <fmt/format.h>

#include "tools/cluster/serve/cluster_server.h"
#include "tools/cluster/serve/control_syntax.h"

namespace slotlab::serve {

void ClusterServer::inject(const sim::Fault& fault, PortState port_state) {
  const std::size_t node = cluster_->find_fault_target(fault.actor);
  const bool is_crash = fault.kind == sim::FaultKind::crash;
  // A restart resets the connections that the crash left hanging.
  if (is_crash && fault.recovery && status(node) == sim::Status::down) close_connections(node);
  nodes_->inject(fault);
  if (fault.kind == sim::FaultKind::pause && fault.recovery) resume_clients(node);
  if (!is_crash) return;
  if (fault.recovery) port_state = PortState::open;
  std::erase_if(pending_disconnects_, [&](const auto& entry) { return entry.first == node; });
  if (port_state != PortState::open) close_connections(node);
  transport_.set_port_state(node, port_state);
  deliver_events();
}

void ClusterServer::shut_down(ConnectionId id, Client& client) {
  try {
    inject({.kind = sim::FaultKind::crash, .actor = name(client.node)});
  } catch (const cluster::FaultError& error) {
    const std::string text = fmt::format("-ERR slotlab: {}", error.what());
    send_reply(client, {.connection = id, .bytes = text + "\r\n", .summary = text});
  }
}

void ClusterServer::add_trigger(FaultTrigger trigger) {
  if (trigger.command <= command_count_) {
    throw InputError(fmt::format("command {} has already been received", trigger.command));
  }
  triggers_.push_back({.trigger = std::move(trigger)});
}

// Applies a fault to the connection's current command.
void ClusterServer::fail_command(ConnectionId id, CommandFault::Kind kind) {
  if (!clients_.contains(id)) throw cluster::FaultError("the connection was already closed");
  if (kind == CommandFault::Kind::reject) return close_connection(id, false);
  clients_.at(id).fault = CommandFault{.kind = kind};
}

void ClusterServer::fire(ScheduledTrigger& scheduled, ConnectionId id) {
  const FaultTrigger& trigger = scheduled.trigger;
  const auto* injection = std::get_if<InjectFault>(&trigger.action);
  const auto* command_fault = std::get_if<CommandFault>(&trigger.action);
  scheduled.attempted = true;
  try {
    if (injection != nullptr && injection->fault.kind == sim::FaultKind::abort) {
      if (!transport_.kill_program()) throw cluster::FaultError("no program is running");
      if (trigger.timing == FaultTrigger::Timing::before) close_connection(id, false);
    } else if (injection != nullptr && injection->fault.kind == sim::FaultKind::drop_reply) {
      fail_command(id, CommandFault::Kind::drop_reply);
    } else if (command_fault != nullptr && command_fault->node.empty()) {
      fail_command(id, command_fault->kind);
    } else {
      apply_action(*this, trigger.action);
    }
  } catch (const sim::process::SimulationError&) {
    throw;
  } catch (const InputError& error) {
    scheduled.error = error.what();
  }
}

// Fires the triggers for the client's current command. Returns false if it can no longer execute.
bool ClusterServer::fire_triggers(ConnectionId id, Client& client) {
  // A crash destroys `client`. Later triggers, such as a restart, still fire.
  const std::uint64_t number = client.command_number;
  for (ScheduledTrigger& entry : triggers_) {
    if (entry.trigger.command == number && entry.trigger.timing != FaultTrigger::Timing::midway) {
      fire(entry, id);
    }
  }
  return clients_.contains(id) && status(client.node) == sim::Status::up;
}

std::vector<UnfiredFault> ClusterServer::unfired_faults() const {
  std::vector<UnfiredFault> out;
  for (const auto& [trigger, attempted, error] : triggers_) {
    if (attempted && error.empty()) continue;
    const bool reached = trigger.command <= command_count_;
    const std::string reason = attempted
                                   ? error
                                   : fmt::format("command {} {}", trigger.command,
                                                 reached ? "copied no key" : "was never sent");
    out.push_back({fmt::format("at {}: {}", format_trigger(trigger), reason), reached});
  }
  for (const CommandFault& fault : faults_) {
    if (fault.fired) continue;
    out.push_back({format_action(fault) + ": no such command was sent"});
  }
  return out;
}

}  // namespace slotlab::serve
