// The steps that act on a node's process, links, address or files.
#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "tools/cluster/steps/step_text.h"
#include "tools/cluster/steps/timed_executor.h"

namespace slotlab::steps {
namespace {

constexpr sim::Duration kNodePollInterval = sim::milliseconds(1);
// SOURCE: Kubernetes, the default of terminationGracePeriodSeconds.
constexpr sim::Duration kGracePeriod = sim::seconds(30);
constexpr sim::Duration kNewIdTimeout = sim::seconds(30);

}  // namespace

// A script can crash A with a duration, after which the same step restarts it. Or one step crashes
// A, and a later step is the recovery. Other faults are alike. Callbacks hold a copy of FaultStep.
struct TimedExecutor::FaultStep {
  TimedExecutor& executor;
  ResultHandler end;
  const scenario::FaultAction& action;
  cluster::Cluster& cluster = executor.cluster_;
  const sim::Fault& fault = action.fault;
  const std::string& node = fault.actor;

  void start_fault() const {
    const std::string error = attempt([&] {
      executor.require_no_hold(fault);
      if (!action.is_graceful) return executor.inject(fault);
      cluster::check_process_fault(fault, cluster);
      record(HostChange::Kind::terminate);
      cluster.terminate(node);
    });
    if (!error.empty()) return end(make_impossible(error));
    if (action.is_graceful) return wait_for_exit(cluster.now() + kGracePeriod);
    finish_or_schedule_recovery();
  }

  void execute_recovery_step() const {
    const std::string old_id = last_known_id();
    const std::string error = attempt([&] {
      executor.require_no_hold(fault);
      if (is_crashed() && action.address == scenario::kNewAddress) move_node("");
      prepare_restart();
      executor.inject(fault);  // Here, `fault` is the recovery.
    });
    if (!error.empty()) return end(make_impossible(error));
    wait_for_new_id(old_id, cluster.now() + kNewIdTimeout);
  }

  // Returns why `change` is impossible, or "" if it has been made.
  static std::string attempt(const std::function<void()>& change) try {
    change();
    return {};
  } catch (const cluster::NeedsBinary&) {
    throw;
  } catch (const scenario::ImpossibleStep& error) {
    return error.message();
  }

  bool is_down() const { return cluster.status(node) == sim::Status::down; }
  bool is_crashed() const { return fault.kind == sim::FaultKind::crash && is_down(); }
  void record(HostChange::Kind kind) const { executor.record({kind, node, &action}); }

  // Right after a restart, this is still the old ID.
  std::string last_known_id() const {
    return action.deleted_files == scenario::DeletedFiles::none
               ? ""
               : executor.binding_.find_node(node).id;
  }

  // Polls until the node has exited after SIGTERM, and kills it once the grace period is over.
  void wait_for_exit(sim::Instant deadline) const {
    if (cluster.now() >= deadline && !is_down()) {
      record(HostChange::Kind::kill);
      executor.inject(fault);  // SIGKILL, as `fault.kind` is `crash`
    }
    if (!is_down()) {
      return executor.loop_.schedule(kNodePollInterval,
                                     [*this, deadline] { wait_for_exit(deadline); });
    }
    record(HostChange::Kind::exit);
    finish_or_schedule_recovery();
  }

  void finish_or_schedule_recovery() const {
    if (!action.duration) return end({});
    // A node that will return with a new address releases its old one now, like a Kubernetes pod.
    if (action.address == scenario::kNewAddress) attempt([&] { move_node(""); });
    executor.loop_.schedule(*action.duration, [*this, old_id = last_known_id()] {
      const std::string error = attempt([&] { prepare_restart(); });
      sim::Fault recovery = fault;
      recovery.recovery = true;
      // The fault must not outlast its duration, even after an error. Another step may have ended
      // it.
      attempt([&] { executor.inject(recovery); });
      if (!error.empty()) return end({error});
      wait_for_new_id(old_id, cluster.now() + kNewIdTimeout);
    });
  }

  // A server without nodes.conf starts with a new ID. The next step must not use the old one.
  void wait_for_new_id(const std::string& old_id, sim::Instant deadline) const {
    using enum scenario::DeletedFiles;
    const bool keeps_id = action.deleted_files == none || action.deleted_files == data;
    if (keeps_id || is_down()) return end({});
    executor.update_id(node);
    if (last_known_id() != old_id) return end({});
    if (cluster.now() >= deadline) return end(make_impossible(node + " has no new ID"));
    executor.loop_.schedule(kNodePollInterval,
                            [*this, old_id, deadline] { wait_for_new_id(old_id, deadline); });
  }

  // Gives the node the address that `former_holder` had at the start, or else an unused one.
  void move_node(const std::string& former_holder) const {
    cluster.move_node(node, former_holder);
    protocol::Directory& nodes = executor.binding_.nodes;
    for (const cluster::Endpoint& endpoint : cluster.endpoints()) {
      protocol::Identity& identity = nodes.identities[index(nodes.by_name(endpoint.name))];
      identity.ip = endpoint.ip;
      identity.port = endpoint.port;
    }
    record(HostChange::Kind::move);
  }

  // Gives a crashed node a reused address, and deletes its files, if requested.
  void prepare_restart() const {
    if (!is_crashed() || cluster.is_permanently_down(node)) return;
    const bool reuses_address = !action.address.empty() && action.address != scenario::kNewAddress;
    if (reuses_address && !attempt([&] { move_node(action.address); }).empty())
      throw scenario::ImpossibleStep("a running node has the address of " + action.address);
    if (action.deleted_files == scenario::DeletedFiles::none) return;
    record(HostChange::Kind::deletion);
    cluster.delete_files(node, action.deleted_files);
  }
};

void TimedExecutor::start_fault(const scenario::FaultAction& action, const ResultHandler& end) {
  if (action.fault.recovery) return FaultStep{*this, end, action}.execute_recovery_step();
  FaultStep{*this, end, action}.start_fault();
}

TimedStepResult TimedExecutor::perform(const scenario::EditAction& edit) {
  if (cluster_.status(edit.node) != sim::Status::down)
    return make_impossible(edit.node + " is running");
  if (!cluster_.edit_nodes_conf(edit.node, expand_placeholders(binding_, edit.old_text),
                                expand_placeholders(binding_, edit.new_text))) {
    return make_impossible(
        fmt::format("the nodes.conf of {} lacks '{}'", edit.node, edit.old_text));
  }
  record({HostChange::Kind::edit, edit.node});
  return {};
}

}  // namespace slotlab::steps
