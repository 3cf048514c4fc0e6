#include "tools/analysis/fuzz/server/server_context.h"

#include "sim/base/printable.h"

namespace slotlab::fuzz::server {

// Lets the recorder look for changes on the servers, and reacts to each new one.
void ServerContext::update_reasons() {
  recorder.update();
  while (traced_changes_ < recorder.changes().size()) {
    const RecordedReason change = recorder.changes()[traced_changes_++];
    if (change.effect == Effect::restart) update_id(change.node);  // its ID may be new
    if (change.effect == Effect::take_slot || change.effect == Effect::promote) {
      record_keys_of_exiting_nodes();  // one of them may have gained keys
    }
    const std::string text = request.records ? describe_change(change) : "";
    if (!text.empty()) trace({sim::EventKind::step, change.node}, summarize(text));
    // A node has accepted a peer from another cluster, although no command requested that.
    if (change.effect == Effect::meet && change.trigger != Trigger::command) {
      record_violation(
          {{.property = properties::kNoAccidentalMerge, .nodes = {change.node, change.peer}}});
    }
  }
}

// Reports a SHUTDOWN of each exiting server, so that the monitor records which keys it may
// lose. This is repeated until the server exits, because it can still receive keys after SIGTERM.
void ServerContext::record_keys_of_exiting_nodes() {
  for (const std::string& node : exiting_nodes_) monitor.record_command(node, {"SHUTDOWN"});
}

bool ServerContext::terminate(const std::string& node) {
  if (is_down(node) || !exiting_nodes_.insert(node).second) return false;
  record_keys_of_exiting_nodes();
  servers.terminate(node);
  last_fault_ = cluster.now();
  trace({.kind = sim::EventKind::control, .args = {"terminate", node}}, "terminate " + node);
  return true;
}

void ServerContext::record_exit(const std::string& node) {
  record_keys_of_exiting_nodes();
  exiting_nodes_.erase(node);
  record_fault({.kind = sim::FaultKind::crash, .actor = node});
  last_fault_ = cluster.now();
  trace({sim::EventKind::step, node}, node + " exits");
  recorder.record_exit(node);
  on_fault_();
}

protocol::SlotRanges ServerContext::list_assigned_slots(
    const properties::ClusterSnapshot& members) const {
  protocol::SlotRanges never_owned = protocol::kEverySlot;
  for (const ReasonRecorder::Node& node : recorder.nodes()) {
    if (never_owned.empty() || !cluster::is_member(node.name, members)) continue;
    never_owned = intersect_ranges(never_owned, node.never_owned);
  }
  return subtract_ranges(protocol::kEverySlot, never_owned);
}

void ServerContext::on_reply(const cluster::Exchange& exchange) {
  const auto& [node, args, reply] = exchange;
  recorder.record_reply(node, args, reply && reply->is_error());
  if (is_call_of(args, "MIGRATE")) record_keys_of_exiting_nodes();  // its target may be exiting
}

void ServerContext::trace(sim::EventId id, const std::string& label) {
  RunContext::trace(std::move(id), label);
  if (!request.breakpoint || request.breakpoint->event != events().size()) return;
  // The user has asked to stop at this event, in order to attach a debugger to the servers.
  request.breakpoint->on_stop(printable(label), servers.list_debug_targets());
}

}  // namespace slotlab::fuzz::server
