// One-line formatting of atomic slot migration messages.
#include "models/protocol/slot_migration.h"

#include <fmt/format.h>

namespace slotlab::protocol {
namespace {

std::string_view name_of(JobMessage::Kind kind) {
  switch (kind) {
    case JobMessage::Kind::ask:
      return "requests migration of slots";
    case JobMessage::Kind::wait:
      return "not ready, retry later";
    case JobMessage::Kind::copy:
      return "snapshot of slots";
    case JobMessage::Kind::refuse:
      return "rejects the migration:";
    case JobMessage::Kind::ready:
      return "snapshot loaded";
    case JobMessage::Kind::write:
      return "migrated write";
    case JobMessage::Kind::paused:
      return "writes paused";
    case JobMessage::Kind::request:
      return "requests slot ownership";
    case JobMessage::Kind::grant:
      return "grants slot ownership";
    case JobMessage::Kind::close:
      return "closes the migration connection";
  }
  return "?";
}

}  // namespace

std::string job_name(const JobId& job) {
  return fmt::format("{:036x}{:02x}{:02x}", 0, index(job.maker), job.number);
}

std::string text(const JobMessage& message, const Directory&, const SlotClasses& slots) {
  std::string out(name_of(message.kind));
  if (!message.slots.empty()) out += " " + slots_text(slots, message.slots);
  if (message.kind == JobMessage::Kind::refuse) out += " " + message.text;
  if (message.kind != JobMessage::Kind::write) return out;
  for (const KeyWrite& write : message.writes) {
    out += write.removed ? " DEL " + write.key : fmt::format(" SET {} {}", write.key, write.value);
  }
  return out;
}

std::string text(const ReplicatedJob& job, const Directory&, const SlotClasses& slots) {
  return fmt::format("migration status of slots {} (offset {})", slots_text(slots, job.slots),
                     job.offset);
}

}  // namespace slotlab::protocol
