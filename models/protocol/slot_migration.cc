#include "models/protocol/slot_migration.h"

#include <fmt/format.h>

namespace slotlab::protocol {
namespace {

std::string_view describe_job_message(JobMessage::Kind kind) {
  switch (kind) {
    case JobMessage::Kind::start:
      return "requests migration of slots";
    case JobMessage::Kind::wait:
      return "not ready, retry later";
    case JobMessage::Kind::snapshot:
      return "snapshot of slots";
    case JobMessage::Kind::reject:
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

std::string format_job_id(const JobId& job) {
  return fmt::format("{:036x}{:02x}{:02x}", 0, index(job.initiator), job.number);
}

std::string to_text(const JobMessage& message, const Directory&, const SlotClasses& slots) {
  std::string out(describe_job_message(message.kind));
  if (!message.slots.empty()) out += " " + format_slots(slots, message.slots);
  if (message.kind == JobMessage::Kind::reject) out += " " + message.text;
  if (message.kind != JobMessage::Kind::write) return out;
  for (const KeyWrite& write : message.writes) {
    out += write.removed ? " DEL " + write.key : fmt::format(" SET {} {}", write.key, write.value);
  }
  return out;
}

std::string to_text(const ReplicatedJob& job, const Directory&, const SlotClasses& slots) {
  return fmt::format("migration status of slots {} (offset {})", format_slots(slots, job.slots),
                     job.offset);
}

}  // namespace slotlab::protocol
