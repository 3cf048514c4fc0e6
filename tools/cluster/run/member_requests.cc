#include "tools/cluster/run/member_requests.h"

#include "tools/cluster/run/run_context.h"

namespace slotlab::run {
namespace {

using properties::NodeSnapshot;

bool is_running_node(const NodeSnapshot& node) {
  return node.status == sim::Status::up && node.view;
}

bool is_listed_by(const std::vector<NodeSnapshot>& nodes, const std::string& id) {
  return std::ranges::any_of(nodes, [&](const NodeSnapshot& node) {
    return is_running_node(node) && node.view->find_node(id);
  });
}

bool is_serving_master(const NodeSnapshot& node) {
  return node.view && !node.view->myself().slots.empty() && node.view->myself().master;
}

}  // namespace

void MemberRequests::record(const RunContext& context, const std::string& node,
                            const protocol::Args& args) {
  if (const cluster::Endpoint* const peer = find_meet_peer(context.cluster, args)) {
    for (const std::string& name : {node, peer->name}) {
      leaving_.erase(name);
      joining_.insert(name);
    }
  } else if (is_call_of(args, "CLUSTER FORGET", /*min_operands=*/1)) {
    const std::string name = context.find_node_name(args[2]);
    if (name.empty()) return;
    joining_.erase(name);
    leaving_[name] = args[2];
    detached_.insert(name);
  } else if (is_call_of(args, "CLUSTER RESET")) {
    detached_.insert(node);
  } else if (is_call_of(args, "CLUSTER FAILOVER ABORT")) {
    promoted_.erase(node);
  } else if (is_call_of(args, "CLUSTER FAILOVER")) {
    promoted_.insert(node);
  }
}

// The cluster is that of the running nodes that have always been in it. If all of those have been
// replaced, it is that of the owners of slots. A member and such a node know each other.
MemberRequests::Nodes MemberRequests::list_staying_members(const RunContext& context,
                                                           const Nodes& all) const {
  const std::set<std::string> outside = context.scenario.list_outside_nodes();
  const Nodes staying = filter_to_vector(
      all, [&](const NodeSnapshot& node) { return !leaving_.contains(node.name); });
  Nodes core = filter_to_vector(staying, [&](const NodeSnapshot& node) {
    return is_running_node(node) && !outside.contains(node.name) && !detached_.contains(node.name);
  });
  if (core.empty()) core = filter_to_vector(staying, is_serving_master);
  return filter_to_vector(staying, [&](const NodeSnapshot& node) {
    const auto is_known = [&](const NodeSnapshot& other) {
      return node.view->find_node(other.view->myself().id) != nullptr;
    };
    const std::string& id =
        node.view ? node.view->myself().id : context.binding.find_node(node.name).id;
    return is_listed_by(core, id) &&
           (!is_running_node(node) || std::ranges::any_of(core, is_known));
  });
}

MemberRequests::Nodes MemberRequests::list_members(const RunContext& context) const {
  const Nodes all = context.cluster.snapshot().nodes;
  const Nodes staying = list_staying_members(context, all);
  return filter_to_vector(all, [&](const NodeSnapshot& node) {
    return leaving_.contains(node.name) ? is_listed_by(staying, leaving_.at(node.name))
                                        : contains(staying, node.name, &NodeSnapshot::name);
  });
}

UnmetMembers MemberRequests::find_unmet(const RunContext& context) const {
  if (leaving_.empty() && joining_.empty() && promoted_.empty()) return {};
  const Nodes staying = list_staying_members(context, context.cluster.snapshot().nodes);
  UnmetMembers unmet;
  for (const auto& [name, id] : leaving_) {
    if (is_listed_by(staying, id)) unmet.unremoved.push_back(name);
  }
  unmet.unjoined = filter_to_vector(joining_, [&](const std::string& name) {
    return !contains(staying, name, &NodeSnapshot::name);
  });
  unmet.unpromoted = filter_to_vector(promoted_, [&](const std::string& name) {
    // A later failover may have demoted it again. Or it may have had its slots from the start.
    const NodeSnapshot* const node = find_by(staying, &NodeSnapshot::name, name);
    return !contains(context.monitor.history().failovers(), name, &cluster::Failover::successor) &&
           !(node && is_serving_master(*node));
  });
  return unmet;
}

}  // namespace slotlab::run
