// Gives each step of a transcript its text, and the kind by which its differences are grouped.
// kTimePasses is the kind of all steps at which any timer or packet may cause a difference.
#include <fmt/format.h>

#include "models/protocol/resp.h"
#include "sim/base/text.h"
#include "tools/analysis/compare/timed_run.h"

namespace slotlab::compare {
namespace {

std::string describe_host_step(const HostStep& step) {
  if (step.kind == HostStep::Kind::terminate) return step.node + " gets SIGTERM";
  if (step.kind == HostStep::Kind::wipe) return step.node + " loses all its files";
  if (step.kind == HostStep::Kind::edit) {
    return fmt::format("in the nodes.conf of {}, replace '{}' with '{}'", step.node, step.old_text,
                       step.new_text);
  }
  if (step.former_holder.empty()) return step.node + " moves to a new IP address";
  return step.node + " moves to the address of " + step.former_holder;
}

std::string describe_fault_step(const sim::Fault& fault) {
  using Kind = sim::FaultKind;
  const std::string &node = fault.actor, &peer = fault.peer;
  if (fault.kind == Kind::partition)
    return node + " and " + peer + (fault.recovery ? " are connected again" : " are partitioned");
  if (fault.kind == Kind::delay)
    return fmt::format("the delay from {} to {} becomes {} ms", node, peer, fault.delay.us / 1000);
  if (fault.kind == Kind::reset)
    return fmt::format("the connections between {} and {} are reset", node, peer);
  if (fault.kind == Kind::pause) return node + (fault.recovery ? " resumes" : " is paused");
  if (fault.recovery) return node + " restarts";
  return node + (fault.power_loss ? " loses power" : " crashes");
}

struct StepDescriber {
  RecordedEvent operator()(const CommandStep& step) const {
    const std::size_t slash = step.connection.find('/');  // "A/2" is shown as "client/2"
    const std::string suffix = slash == std::string::npos ? "" : step.connection.substr(slash);
    return {
        fmt::format("client{} -> {}: {}{}", suffix, step.node, protocol::format_quoted(step.args),
                    step.deferred_name.empty() ? "" : ", without waiting for the reply"),
        classify_command(step.args)};
  }
  RecordedEvent operator()(const WaitStep& step) const {
    return {fmt::format("wait up to {} s until {}", step.timeout_s, step.text), kTimePasses};
  }
  RecordedEvent operator()(const ViewStep& step) const {
    return {"inspect " + join_with_spaces(step.nodes), kTimePasses};
  }
  RecordedEvent operator()(const SleepStep& step) const {
    return {fmt::format("wait {} ms", step.ms), kTimePasses};
  }
  RecordedEvent operator()(const DeferredReplyStep& step) const {
    return {"read the reply of client/" + step.name, "blocked-command"};
  }
  RecordedEvent operator()(const HostStep& step) const {
    return {describe_host_step(step), kTimePasses};
  }
  RecordedEvent operator()(const PacketStep& step) const {
    std::string text = fmt::format("{} -> {}: PING on a new link", step.sender, step.node);
    for (const auto& [name, value] : step.fields)
      text += fmt::format(", with {} set to {}", name, value);
    return {text, "heartbeat"};
  }
  RecordedEvent operator()(const sim::Fault& fault) const {
    const bool is_crash_or_restart = fault.kind == sim::FaultKind::crash;
    return {describe_fault_step(fault), is_crash_or_restart ? "restart" : kTimePasses};
  }
  template <class Other>  // only in transcripts of atomic migration
  RecordedEvent operator()(const Other&) const {
    return {"a step of an atomic migration", "job"};
  }
};

}  // namespace

RecordedEvent describe_step(const Step& step) { return std::visit(StepDescriber(), step.action); }

}  // namespace slotlab::compare
