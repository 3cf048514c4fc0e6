#include "tools/servers/run/server_context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab::run {
namespace {

// Removes the nodes that have never belonged to the checked cluster, and may own the same slots.
cause::ReasonLog remove_foreign_nodes(ServerContext& context, cause::ReasonLog history) {
  for (const scenario::NodeSpec& spec : context.scenario.nodes) {
    const std::string& node = spec.name.value;
    const auto has_left = [&](const cause::RecordedReason& each) {
      return each.node == node &&
             contains(std::array{Effect::forget, Effect::new_id, Effect::crash}, each.effect);
    };
    if (spec.joined || std::ranges::any_of(history, has_left)) continue;
    if (cluster::is_member(node, context.monitor.take_members(/*key_slots=*/{}))) continue;
    std::erase_if(history, [&](const auto& each) { return each.node == node; });
  }
  return history;
}

// Returns the chain of a violation, and the words that introduce it. An assertion can test
// anything, so its chain is that of any damage that the run has had by then, which is stated as a
// fact.
std::pair<cause::Chain, std::string> find_server_chain(ServerContext& context,
                                                       const properties::Violation& violation) {
  ReasonRecorder& recorder = context.recorder;
  const bool is_assertion = violation.kind == properties::Violation::Kind::failed_assertion;
  if (const auto damage = is_assertion ? recorder.find_damage() : std::nullopt) {
    const properties::Violation& found = damage->violation;
    const cause::Chain chain = cause::find_chain(damage->history, found);
    const std::string fact = found.key.empty() ? fmt::format("the failover from {} to {} is undone",
                                                             found.nodes[0], found.nodes[1])
                                               : "no running owner has the key " + found.key;
    if (!chain.kinds.empty()) return {chain, "In this run, " + fact + ". "};
  }
  cause::ReasonLog history = recorder.make_history(violation);
  if (violation.slots) history = remove_foreign_nodes(context, std::move(history));
  const cause::Chain chain = cause::find_chain(history, violation);
  return {chain, chain.kinds.empty() && !chain.sentences.empty() ? "The last changes: " : ""};
}

void add_server_cause(ServerContext& context, RunViolation& violation) {
  auto [chain, introduction] = find_server_chain(context, violation);
  violation.causes = describe_chain(chain);
  violation.mechanism = name_chain(chain);
  violation.entry = identify_finding(
      chain, context.servers.binary(context.recorder.nodes().front().name).dialect);
  std::set<std::string> edited;  // the nodes whose nodes.conf the script has changed
  for (const RecordedReason& change : context.recorder.changes()) {
    if (change.effect == Effect::edit_config) edited.insert(change.node);
  }
  if (!edited.empty()) {
    introduction.insert(
        0, fmt::format("The script has edited nodes.conf on {}. ", fmt::join(edited, ", ")));
  }
  if (violation.causes.empty() && !introduction.empty()) violation.causes.emplace_back();
  for (std::string& each : violation.causes)
    each =
        printable(std::exchange(introduction, "") + context.binding.replace_ids_with_names(each));
}

}  // namespace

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

void ServerContext::record_termination(const std::string& node) {
  if (!exiting_nodes_.insert(node).second) throw scenario::ImpossibleStep(node + " is exiting");
  record_keys_of_exiting_nodes();
  last_fault_ = cluster.now();
  trace({.kind = sim::EventKind::control, .args = {"terminate", node}}, "terminate " + node);
}

void ServerContext::record_deletion(const std::string& node, scenario::DeletedFiles files) {
  using enum scenario::DeletedFiles;
  monitor.history().record_deletion(node);
  if (files != data) {  // without nodes.conf, the node restarts with a new ID and no peers
    monitor.record_new_identity(node);
    loop.foreign_nodes.insert(node);
  }
  const std::string name = scenario::kDeletedFilesNames[static_cast<std::size_t>(files)];
  trace({.kind = sim::EventKind::control, .args = {"delete", node, name}},
        fmt::format("delete {} of {}", files == all ? "all files" : name, node));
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

RunViolation explain_violation(ServerContext& context, RunViolation violation) {
  ReasonRecorder& recorder = context.recorder;
  if (!violation.key.empty()) recorder.record_other_databases(violation.key);
  add_server_cause(context, violation);
  if (violation.kind != RunViolation::Kind::lost_element) return violation;
  const std::string& element = violation.values[0];  // a workload's write, which no event shows
  if (const auto write = recorder.find_write(violation)) {
    context.trace({sim::EventKind::step, "workload"},
                  fmt::format("{} lacks write {}, which {} acknowledged at {}", violation.key,
                              element, write->node, sim::to_text(write->time)));
  }
  return violation;
}

}  // namespace slotlab::run
