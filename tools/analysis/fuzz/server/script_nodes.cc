// The steps of a script that act on a node's process, address or files. A Task is a running
// step. It ends in finish_part(), or in skip() if it cannot be executed.
#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {
namespace {

constexpr sim::Duration kNodePollInterval = sim::milliseconds(1);
// SOURCE: Kubernetes, the default of terminationGracePeriodSeconds.
constexpr sim::Duration kGracePeriod = sim::seconds(30);

}  // namespace

// Injects a fault, or a recovery such as a restart. The step then passes through wait_for_exit()
// (only after SIGTERM), schedule_recovery() and wait_for_new_id().
void ScriptRunner::execute(Task& task, const scenario::FaultAction& action) {
  const sim::Fault& fault = action.fault;
  if (fault.recovery) {
    if (const std::string error = prepare_restart(action); !error.empty()) return skip(task, error);
  }
  const bool is_done =
      action.is_graceful ? context_.terminate(fault.actor) : context_.inject(fault);
  if (!is_done) {
    return skip(task, fmt::format("cannot {} {} in its current state", action.key(), fault.actor));
  }
  if (!fault.recovery) count(action.key());  // its keyword in the script, such as "crash"
  if (action.is_graceful) return wait_for_exit(task, action);
  schedule_recovery(task, action);
}

// Polls until the node has exited after SIGTERM, and kills it once the grace period is over.
void ScriptRunner::wait_for_exit(Task& task, const scenario::FaultAction& action) {
  if (context_.cluster.now() >= task.start + kGracePeriod && context_.inject(action.fault)) {
    context_.outcome.unchecked.insert(
        fmt::format("the shutdown of {}, which was killed 30 s after SIGTERM", action.fault.actor));
  }
  if (!context_.is_down(action.fault.actor)) {
    return context_.loop.schedule(kNodePollInterval,
                                  [this, &task, &action] { wait_for_exit(task, action); });
  }
  context_.record_exit(action.fault.actor);
  // A permanent shutdown is not a fault, so the node's absence must not excuse a violation.
  if (!action.duration) context_.monitor.history().record_shutdown(action.fault.actor);
  schedule_recovery(task, action);
}

// If the fault has a duration, schedules its end. A node that will return with a new address
// releases its old one at once, as a Kubernetes pod does.
void ScriptRunner::schedule_recovery(Task& task, const scenario::FaultAction& action) {
  const std::string id =  // before the restart
      context_.is_node(action.fault.actor) ? context_.binding.find_node(action.fault.actor).id : "";
  if (!action.duration) return wait_for_new_id(task, action, id, context_.cluster.now());
  if (action.address == scenario::kNewAddress) context_.move_node(action.fault.actor, "");
  context_.loop.schedule(*action.duration, [this, &task, &action, id] {
    task.error = prepare_restart(action);
    context_.recover(action.fault);
    wait_for_new_id(task, action, id, context_.cluster.now());
  });
}

// A server without nodes.conf starts with a new ID. The next step must not use the old one.
void ScriptRunner::wait_for_new_id(Task& task, const scenario::FaultAction& action,
                                   const std::string& old_id, sim::Instant start) {
  using enum scenario::DeletedFiles;
  const std::string& node = action.fault.actor;
  const bool keeps_id = action.deleted_files == none || action.deleted_files == data;
  if (keeps_id || !task.error.empty() || context_.is_down(node)) return finish_part(task);
  if (context_.binding.find_node(node).id != old_id) return finish_part(task);
  if (context_.cluster.now() >= start + kGracePeriod) return skip(task, node + " has no new ID");
  context_.loop.schedule(kNodePollInterval, [this, &task, &action, old_id, start] {
    wait_for_new_id(task, action, old_id, start);
  });
}

std::string ScriptRunner::prepare_restart(const scenario::FaultAction& action) {
  const std::string& node = action.fault.actor;
  if (action.fault.kind != sim::FaultKind::crash || !context_.is_down(node)) return "";
  if (action.address == scenario::kNewAddress) {
    // With a duration, schedule_recovery() has already moved the node.
    if (!action.duration) context_.move_node(node, "");  // "": to an unused address
    count("new-address");
  } else if (!action.address.empty()) {  // it names the node whose address this one takes
    if (!context_.move_node(node, action.address)) {
      return fmt::format("a running node has the address of {}", action.address);
    }
    count("reused-address");
  }
  if (action.deleted_files != scenario::DeletedFiles::none) {
    context_.delete_files(node, action.deleted_files);
    count("deleted-files");
  }
  return "";
}

void ScriptRunner::execute(Task& task, const scenario::EditAction& edit) {
  if (!context_.is_down(edit.node)) return skip(task, edit.node + " is running");
  sim::process::Simulation& simulation = context_.cluster.simulation();
  const sim::process::HostId host = context_.cluster.host(edit.node);
  std::string text = simulation.read_file(host, "nodes.conf").value_or("");
  const std::string old_text = expand_placeholders(edit.old_text);
  if (old_text.empty() || text.find(old_text) == std::string::npos) {
    return skip(task, fmt::format("the nodes.conf of {} lacks '{}'", edit.node, edit.old_text));
  }
  replace_all(text, old_text, expand_placeholders(edit.new_text));
  simulation.write_file(host, "nodes.conf", text);
  count("edit");
  record(task, "edits nodes.conf of " + edit.node);
  context_.timeline.record_file_change(edit.node, /*is_power_loss=*/false);
  context_.observe();  // copies the timeline's new changes to the trace
  finish_part(task);
}

}  // namespace slotlab::fuzz::server
