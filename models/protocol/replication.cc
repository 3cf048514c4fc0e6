// One-line formatting of replication messages.
#include "models/protocol/replication.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

std::string command_text(const Replicated& command) {
  switch (command.kind) {
    case Replicated::Kind::set:
      return fmt::format("SET {} {}", command.key, command.value);
    case Replicated::Kind::remove:
      return fmt::format("DEL {}", command.key);
    case Replicated::Kind::setslot:
      break;
  }
  return joined(command.words);
}

}  // namespace

std::string text(const SyncRequest& request, const Directory& directory) {
  return fmt::format("{} requests a full sync", directory[request.replica].name);
}

std::string text(const SyncData& data, const Directory& directory) {
  return fmt::format("full sync from {} at offset {}", directory[data.master].name,
                     data.offset);
}

std::string text(const Replicated& command, const Directory&) {
  std::string out = "replicated " + command_text(command);
  return append_number(out += " (offset ", command.offset) += ')';
}

std::string text(const Acknowledged& ack, const Directory& directory) {
  return fmt::format("{} acknowledges offset {}", directory[ack.replica].name, ack.offset);
}

std::string text(const Detached& detached, const Directory& directory) {
  return fmt::format("{} stops replicating", directory[detached.replica].name);
}

}  // namespace slotlab::protocol
