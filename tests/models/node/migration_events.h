// Events and observations that the tests of atomic slot migration share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "models/protocol/replication.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node::migration_events {

using Kind = JobMessage::Kind;

// Delivers a message about slot 7 from the initiator of `job`.
inline void receive_from_initiator(MigrationHarness& node, Kind kind, JobId job) {
  node.receive_job_message(kind, job.initiator, [&](JobMessage& message) {
    message.job = job;
    message.slots.add(kSlot7);
  });
}

// Delivers a heartbeat in which `owner` claims `slot` with the greatest config epoch.
inline void receive_claim(MigrationHarness& node, NodeId owner, SlotClass slot) {
  protocol::Packet packet = node.heartbeat_from(owner);
  packet.header.config_epoch = ++packet.header.current_epoch;
  packet.header.slots.add(slot);
  node.receive(packet);
}

// Tells A1 or B1 the status of its master's job.
inline void receive_job_status(MigrationHarness& replica, JobPhase phase) {
  protocol::ReplicatedJob message;
  message.master = replica.myself().master;
  message.offset = replica.state.memory.offset + 1;
  message.job = kJob;
  message.slots.add(kSlot7);
  message.imports = message.master == B;
  message.phase = static_cast<std::uint8_t>(phase);
  replica.run_handler([&](Context& context) {
    find_handler(message).receive(context, {.actor = to_actor(message.master)}, message);
  });
}

inline void take_job_step(MigrationHarness& node, StepKind kind) {
  node.take(make_step(kind, node.job().id.initiator, node.job().id.number));
}

// Returns the first job message of the last event, or an empty message.
inline JobMessage find_sent_message(const MigrationHarness& node) {
  for (const sim::Output& output : node.effects.outputs) {
    if (const auto* message = dynamic_cast<const JobMessage*>(output.message.get()))
      return *message;
  }
  return {};
}

// Lists what the last event has replicated: "status" for a job, and the key for a write.
inline Lines list_replicated(const MigrationHarness& node) {
  Lines lines;
  for (const sim::Output& output : node.effects.outputs) {
    const sim::Message* const message = output.message.get();
    if (dynamic_cast<const protocol::ReplicatedJob*>(message) != nullptr)
      lines.emplace_back("status");
    if (const auto* write = dynamic_cast<const protocol::ReplicatedCommand*>(message))
      lines.push_back(write->key);
  }
  return lines;
}

// Returns one field of each job that the node reports to a client, newest first.
inline Lines query_jobs(MigrationHarness& node, std::string_view field) {
  const bool is_valkey = node.settings->migrations == AtomicMigration::by_source;
  const Reply jobs =
      node.run(is_valkey ? "CLUSTER GETSLOTMIGRATIONS" : "CLUSTER MIGRATION STATUS ALL");
  Lines values;
  for (const Reply& job : jobs.items) {
    for (std::size_t i = 0; i < job.items.size(); i += 2) {
      if (job.items[i].text != field) continue;
      const Reply& value = job.items[i + 1];
      values.push_back(value.type == Reply::Type::integer ? std::to_string(value.number)
                                                          : value.text);
    }
  }
  return values;
}

}  // namespace slotlab::node::migration_events
