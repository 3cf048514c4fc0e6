// The steps of a script that act on a node's process, address or files.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/analysis/server/script/script_runner.h"

namespace slotlab::run {
namespace {

constexpr sim::Duration kNodePollInterval = sim::milliseconds(1);
// SOURCE: Kubernetes, the default of terminationGracePeriodSeconds.
constexpr sim::Duration kGracePeriod = sim::seconds(30);
constexpr sim::Duration kNewIdTimeout = sim::seconds(30);

// Gives the node the address that `former_holder` had at the start of the run, or by default an
// unused one. Returns false if that is impossible.
bool move_node(ServerContext& context, const std::string& node,
               const std::string& former_holder = "") {
  try {
    context.servers.move_node(node, former_holder);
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

void delete_files(ServerContext& context, const std::string& node, scenario::DeletedFiles files) {
  using enum scenario::DeletedFiles;
  context.monitor.history().record_deletion(node);
  if (files != data) {  // without nodes.conf, the node restarts with a new ID and no peers
    context.monitor.record_new_identity(node);
    context.loop.foreign_nodes.insert(node);
  }
  const sim::process::HostId host = context.servers.host(node);
  for (const std::string& path : context.servers.simulation().list_files(host)) {
    const scenario::DeletedFiles kind = path == "nodes.conf" ? nodes_conf : data;
    if (files == all || files == kind) context.servers.simulation().remove_file(host, path);
  }
  const std::string name = scenario::kDeletedFilesNames[static_cast<std::size_t>(files)];
  context.trace({.kind = sim::EventKind::control, .args = {"delete", node, name}},
                fmt::format("delete {} of {}", files == all ? "all files" : name, node));
}

// A script can crash A with a duration, after which the same step restarts it. Or one step crashes
// A, and a later step is the recovery. Other faults are alike. Callbacks hold a copy of FaultStep.
struct FaultStep {
  const Step& step;
  ResultHandler end;
  const scenario::FaultAction& action;
  ServerContext& context = step.context;
  const sim::Fault& fault = action.fault;
  const std::string& node = fault.actor;

  void start_fault() const {
    const bool has_started = action.is_graceful ? context.terminate(node) : context.inject(fault);
    if (!has_started) return fail_as_impossible();
    step.count_operation(action.key());  // its keyword in the script, such as "crash"
    if (action.is_graceful) return wait_for_exit();
    finish_or_schedule_recovery();
  }

  void execute_recovery_step() const {
    if (is_crashed() && action.address == scenario::kNewAddress) move_node(context, node);
    if (const auto error = prepare_restart()) return end(step.trace_failure(*error));
    if (!context.inject(fault)) return fail_as_impossible();  // Here, `fault` is the recovery.
    wait_for_new_id(last_known_id(), context.cluster.now());
  }

  void fail_as_impossible() const {
    end(step.trace_failure(fmt::format("cannot {} {} in its current state", action.key(), node)));
  }

  bool is_crashed() const { return fault.kind == sim::FaultKind::crash && context.is_down(node); }
  bool try_kill() const { return context.inject(fault); }  // SIGKILL, as `fault.kind` is `crash`

  // Right after a restart, this is still the old ID. The context learns the new one as time passes.
  std::string last_known_id() const { return context.binding.find_node(node).id; }

  // Polls until the node has exited after SIGTERM, and kills it once the grace period is over.
  void wait_for_exit() const {
    if (context.cluster.now() >= step.start + kGracePeriod && try_kill()) {
      step.script.history.unchecked.insert(
          fmt::format("the shutdown of {}, which was killed 30 s after SIGTERM", node));
    }
    if (!context.is_down(node)) {
      return context.loop.schedule(kNodePollInterval, [*this] { wait_for_exit(); });
    }
    context.record_exit(node);
    // A permanent shutdown is not a fault, so the node's absence must not excuse a violation.
    if (!action.duration) context.monitor.history().record_shutdown(node);
    finish_or_schedule_recovery();
  }

  void finish_or_schedule_recovery() const {
    if (!action.duration) return end({});
    // A node that will return with a new address releases its old one now, like a Kubernetes pod.
    if (action.address == scenario::kNewAddress) move_node(context, node);
    context.loop.schedule(*action.duration, [*this, old_id = last_known_id()] {
      const std::optional<std::string> error = prepare_restart();
      context.recover(fault);  // even after an error, since the fault must not outlast its duration
      if (error) return end({*error});
      wait_for_new_id(old_id, context.cluster.now());
    });
  }

  // A server without nodes.conf starts with a new ID. The next step must not use the old one.
  void wait_for_new_id(const std::string& old_id, sim::Instant start) const {
    using enum scenario::DeletedFiles;
    const bool keeps_id = action.deleted_files == none || action.deleted_files == data;
    if (keeps_id || context.is_down(node)) return end({});
    if (last_known_id() != old_id) return end({});
    if (context.cluster.now() >= start + kNewIdTimeout)
      return end(step.trace_failure(node + " has no new ID"));
    context.loop.schedule(kNodePollInterval,
                          [*this, old_id, start] { wait_for_new_id(old_id, start); });
  }

  // Gives a crashed node a reused address, and deletes its files, if requested. Returns any error.
  std::optional<std::string> prepare_restart() const {
    if (!is_crashed()) return std::nullopt;
    if (action.address == scenario::kNewAddress) {  // It has that already; only count it.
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
    return std::nullopt;
  }
};

}  // namespace

void execute(const Step& step, const scenario::FaultAction& action, const ResultHandler& end) {
  if (action.fault.recovery) return FaultStep{step, end, action}.execute_recovery_step();
  FaultStep{step, end, action}.start_fault();
}

void execute(const Step& step, const scenario::EditAction& edit, const ResultHandler& end) {
  if (!step.context.is_down(edit.node)) return end(step.trace_failure(edit.node + " is running"));
  cluster::ProcessCluster& servers = step.context.servers;
  std::string text = servers.read_nodes_conf(edit.node);
  const std::string old_text = step.expand_placeholders(edit.old_text);
  if (old_text.empty() || text.find(old_text) == std::string::npos) {
    return end(step.trace_failure(
        fmt::format("the nodes.conf of {} lacks '{}'", edit.node, edit.old_text)));
  }
  replace_all(text, old_text, step.expand_placeholders(edit.new_text));
  servers.simulation().write_file(servers.host(edit.node), "nodes.conf", text);
  step.count_operation("edit");
  step.trace("edits nodes.conf of " + edit.node);
  step.context.recorder.record_edit(edit.node);
  step.context.update_reasons();  // copies the recorder's new changes to the trace
  end({});
}

}  // namespace slotlab::run
