// Gives each step of a transcript its text, and the kind by which its differences are grouped.
// kTimePasses is the kind of all steps at which any timer or packet may cause a difference.
#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/servers/compare/timed_run.h"

namespace slotlab::compare {
namespace {

const RecordedEvent kOfAtomicMigration = {"a step of an atomic migration", "job"};

std::string describe_fault_step(const sim::Fault& fault) {
  using Kind = sim::FaultKind;
  const std::string &node = fault.actor, peer = fault.peer.empty() ? "all others" : fault.peer;
  if (fault.kind == Kind::partition)
    return node + " and " + peer + (fault.recovery ? " are connected again" : " are partitioned");
  if (fault.kind == Kind::delay)
    return fmt::format("the delay from {} to {}{} becomes {} ms", node, peer,
                       fault.one_way ? "" : " and back", fault.delay.us / 1000);
  if (fault.kind == Kind::reset)
    return fmt::format("the connections between {} and {} are reset", node, peer);
  if (fault.kind == Kind::pause) return node + (fault.recovery ? " resumes" : " is paused");
  if (fault.recovery) return node + " restarts";
  return node + (fault.power_loss ? " loses power" : " crashes");
}

// Returns the text of a restart's options, as in " at a new IP address".
std::string describe_new_host(const scenario::FaultAction& action) {
  std::string text;
  if (action.address == scenario::kNewAddress) {
    text = " at a new IP address";
  } else if (!action.address.empty()) {
    text = " at the address of " + action.address;
  }
  const auto files = static_cast<std::size_t>(action.deleted_files);
  if (action.deleted_files == scenario::DeletedFiles::all) return text + " without its files";
  return files == 0 ? text : text + " without " + scenario::kDeletedFilesNames[files];
}

struct StepDescriber {
  const scenario::Step& step;

  RecordedEvent operator()(const scenario::SendAction& send) const {
    return {fmt::format("client{}{} -> {}: {}{}", send.connection.empty() ? "" : "/",
                        send.connection, send.node(), printable(send.command.command_text.value),
                        send.reply_name.empty() ? "" : ", without waiting for the reply"),
            classify_command(send.words())};
  }
  RecordedEvent operator()(const scenario::AwaitAction& await) const {
    return {fmt::format("wait up to {} s until {}", static_cast<double>(await.within.us) / 1e6,
                        await.text),
            kTimePasses};
  }
  RecordedEvent operator()(const scenario::InspectAction& inspect) const {
    return {"inspect " + join_with_spaces(inspect.nodes), kTimePasses};
  }
  RecordedEvent operator()(const scenario::AdvanceAction& advance) const {
    return {fmt::format("wait {} ms", advance.time.us / 1000), kTimePasses};
  }
  RecordedEvent operator()(const scenario::ReplyAction& reply) const {
    return {"read the reply of client/" + reply.name, "blocked-command"};
  }
  RecordedEvent operator()(const scenario::EditAction& edit) const {
    return {fmt::format("in the nodes.conf of {}, replace '{}' with '{}'", edit.node, edit.old_text,
                        edit.new_text),
            kTimePasses};
  }
  RecordedEvent operator()(const scenario::PacketAction& packet) const {
    std::string text = fmt::format("{} -> {}: PING on a new link", packet.sender, packet.node);
    for (const auto& [name, value] : packet.fields)
      text += fmt::format(", with {} set to {}", name, value);
    return {text, "heartbeat"};
  }
  RecordedEvent operator()(const scenario::FaultAction& action) const {
    if (action.is_graceful) return {action.fault.actor + " gets SIGTERM", kTimePasses};
    const bool is_crash_or_restart = action.fault.kind == sim::FaultKind::crash;
    return {describe_fault_step(action.fault) + describe_new_host(action),
            is_crash_or_restart ? "restart" : kTimePasses};
  }
  RecordedEvent operator()(const scenario::SuspendAction&) const { return kOfAtomicMigration; }
  RecordedEvent operator()(const scenario::HandoffAction&) const { return kOfAtomicMigration; }
  RecordedEvent operator()(const scenario::StoredKeysAction&) const { return kOfAtomicMigration; }
  template <class Other>
  RecordedEvent operator()(const Other&) const {
    return {step.text, kTimePasses};
  }
};

}  // namespace

RecordedEvent describe_step(const scenario::Step& step) {
  return std::visit(StepDescriber{step}, step.action);
}

}  // namespace slotlab::compare
