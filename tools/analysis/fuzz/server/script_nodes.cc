// The steps of a script that act on a node's process, address or files.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kNodePollInterval = sim::milliseconds(1);
// SOURCE: Kubernetes, the default of terminationGracePeriodSeconds.
constexpr sim::Duration kGracePeriod = sim::seconds(30);

// Gives the node the first address of `former_holder`, or an unused one if that is "". Returns
// false if that is impossible.
bool move_node(RunContext& context, const std::string& node,
               const std::string& former_holder = "") {
  try {
    context.cluster.move_node(node, former_holder);
  } catch (const cluster::FaultError&) {
    return false;
  }
  protocol::Directory& nodes = context.binding.nodes;
  for (const cluster::Endpoint& endpoint : context.cluster.endpoints()) {
    protocol::Identity& identity = nodes.identities[index(nodes.by_name(endpoint.name))];
    identity.ip = endpoint.ip;
    identity.port = endpoint.port;
  }
  const std::string address =
      former_holder.empty() ? "a new address" : "the first address of " + former_holder;
  context.trace({.kind = sim::EventKind::control, .args = {"address", node, former_holder}},
                node + " gets " + address);
  return true;
}

void delete_files(RunContext& context, const std::string& node, scenario::DeletedFiles files) {
  using enum scenario::DeletedFiles;
  context.monitor.history().record_deletion(node);
  if (files != data) {  // without nodes.conf, the node restarts with a new ID and no peers
    context.monitor.record_new_identity(node);
    context.loop.foreign_nodes.insert(node);
  }
  const sim::process::HostId host = context.cluster.host(node);
  for (const std::string& path : context.cluster.simulation().list_files(host)) {
    const scenario::DeletedFiles kind = path == "nodes.conf" ? nodes_conf : data;
    if (files == all || files == kind) context.cluster.simulation().remove_file(host, path);
  }
  const std::string name = scenario::kDeletedFilesNames[static_cast<std::size_t>(files)];
  context.trace({.kind = sim::EventKind::control, .args = {"delete", node, name}},
                fmt::format("delete {} of {}", files == all ? "all files" : name, node));
}

// A step with a fault or a recovery. Callbacks hold a copy of it.
struct FaultStep {
  Step& step;
  const scenario::FaultAction& action;
  RunContext& context = step.context;
  const std::string& node = action.fault.actor;

  // Injects a fault, or a recovery such as a restart. The step then passes through wait_for_exit()
  // (only after SIGTERM), schedule_recovery() and wait_for_new_id().
  void start() const {
    const sim::Fault& fault = action.fault;
    if (fault.recovery) {
      if (const std::string error = prepare_restart(); !error.empty())
        return step.fail_without_effect(error);
    }
    const bool is_done = action.is_graceful ? context.terminate(node) : context.inject(fault);
    if (!is_done) {
      return step.fail_without_effect(
          fmt::format("cannot {} {} in its current state", action.key(), node));
    }
    if (!fault.recovery)
      step.count_operation(action.key());  // its keyword in the script, such as "crash"
    if (action.is_graceful) return wait_for_exit();
    schedule_recovery();
  }

  // Polls until the node has exited after SIGTERM, and kills it once the grace period is over.
  void wait_for_exit() const {
    if (context.cluster.now() >= step.start + kGracePeriod && context.inject(action.fault)) {
      context.outcome.unchecked.insert(
          fmt::format("the shutdown of {}, which was killed 30 s after SIGTERM", node));
    }
    if (!context.is_down(node)) {
      return context.loop.schedule(kNodePollInterval, [*this] { wait_for_exit(); });
    }
    context.record_exit(node);
    // A permanent shutdown is not a fault, so the node's absence must not excuse a violation.
    if (!action.duration) context.monitor.history().record_shutdown(node);
    schedule_recovery();
  }

  // If the fault has a duration, schedules its end. A node that will return with a new address
  // releases its old one at once, as a Kubernetes pod does.
  void schedule_recovery() const {
    const std::string id = context.is_node(node) ? context.binding.find_node(node).id : "";
    if (!action.duration) return wait_for_new_id(id, context.cluster.now());
    if (action.address == scenario::kNewAddress) move_node(context, node);
    context.loop.schedule(*action.duration, [*this, id] {
      const std::string error = prepare_restart();
      context.recover(action.fault);
      if (!error.empty()) return step.fail(error);
      wait_for_new_id(id, context.cluster.now());
    });
  }

  // A server without nodes.conf starts with a new ID. The next step must not use the old one.
  void wait_for_new_id(const std::string& old_id, sim::Instant start) const {
    using enum scenario::DeletedFiles;
    const bool keeps_id = action.deleted_files == none || action.deleted_files == data;
    if (keeps_id || context.is_down(node)) return step.succeed();
    if (context.binding.find_node(node).id != old_id) return step.succeed();
    if (context.cluster.now() >= start + kGracePeriod)
      return step.fail_without_effect(node + " has no new ID");
    context.loop.schedule(kNodePollInterval,
                          [*this, old_id, start] { wait_for_new_id(old_id, start); });
  }

  // Changes the address and the files of a node that is down. Returns an error, or "".
  std::string prepare_restart() const {
    if (action.fault.kind != sim::FaultKind::crash || !context.is_down(node)) return "";
    if (action.address == scenario::kNewAddress) {
      // With a duration, schedule_recovery() has already moved the node.
      if (!action.duration) move_node(context, node);
      step.count_operation("new-address");
    } else if (!action.address.empty()) {  // it names the node whose address this one takes
      if (!move_node(context, node, action.address)) {
        return fmt::format("a running node has the address of {}", action.address);
      }
      step.count_operation("reused-address");
    }
    if (action.deleted_files != scenario::DeletedFiles::none) {
      delete_files(context, node, action.deleted_files);
      step.count_operation("deleted-files");
    }
    return "";
  }
};

}  // namespace

void execute(Step& step, const scenario::FaultAction& action) { FaultStep{step, action}.start(); }

void execute(Step& step, const scenario::EditAction& edit) {
  if (!step.context.is_down(edit.node)) return step.fail_without_effect(edit.node + " is running");
  sim::process::Simulation& simulation = step.context.cluster.simulation();
  const sim::process::HostId host = step.context.cluster.host(edit.node);
  std::string text = simulation.read_file(host, "nodes.conf").value_or("");
  const std::string old_text = step.expand_placeholders(edit.old_text);
  if (old_text.empty() || text.find(old_text) == std::string::npos) {
    return step.fail_without_effect(
        fmt::format("the nodes.conf of {} lacks '{}'", edit.node, edit.old_text));
  }
  replace_all(text, old_text, step.expand_placeholders(edit.new_text));
  simulation.write_file(host, "nodes.conf", text);
  step.count_operation("edit");
  step.trace("edits nodes.conf of " + edit.node);
  step.context.timeline.record_edit(edit.node);
  step.context.update_timeline();  // copies the timeline's new changes to the trace
  step.succeed();
}

}  // namespace slotlab::fuzz::server
