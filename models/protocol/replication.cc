#include "models/protocol/replication.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::protocol {

sim::MessagePtr ReplicatedCommand::share() const {
  if (auto shared = weak_from_this().lock()) return shared;
  return std::make_shared<const ReplicatedCommand>(*this);
}

std::string to_text(const SyncRequest& request, const Directory& directory) {
  return fmt::format("{} requests a {}", directory[request.replica].name,
                     request.history.is_set() ? "partial resync" : "full sync");
}

std::string to_text(const SyncContinue& reply, const Directory& directory) {
  return fmt::format("partial resync from {} with {}", directory[reply.master].name,
                     format_count(reply.commands.size(), "command"));
}

std::string to_text(const SyncData& data, const Directory& directory) {
  return fmt::format("full sync from {} at offset {}", directory[data.master].name, data.offset);
}

std::string to_text(const ReplicatedCommand& command, const Directory&) {
  using Kind = ReplicatedCommand::Kind;
  std::string out = "replicated ";
  if (command.kind == Kind::set) out += fmt::format("SET {} {}", command.key, command.value);
  if (command.kind == Kind::remove) out += fmt::format("DEL {}", command.key);
  if (command.kind == Kind::remove && !command.args.empty()) out += ' ';
  out += join_with_spaces(command.args);
  return append_number(out += " (offset ", command.offset) += ')';
}

std::string to_text(const ReplicationAck& ack, const Directory& directory) {
  return fmt::format("{} acknowledges offset {}", directory[ack.replica].name, ack.offset);
}

std::string to_text(const ReplicaDetach& detached, const Directory& directory) {
  return fmt::format("{} stops replicating", directory[detached.replica].name);
}

}  // namespace slotlab::protocol
