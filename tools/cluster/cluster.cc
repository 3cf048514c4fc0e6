#include "tools/cluster/cluster.h"

#include "models/scenario/build.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cluster {

namespace {

constexpr const char* kNeedsBinary = "this step needs a server binary";

}  // namespace

void Cluster::terminate(const std::string&) { throw NeedsBinary(kNeedsBinary); }
void Cluster::move_node(const std::string&, const std::string&) { throw NeedsBinary(kNeedsBinary); }

void Cluster::delete_files(const std::string&, scenario::DeletedFiles) {
  throw NeedsBinary(kNeedsBinary);
}

bool Cluster::edit_nodes_conf(const std::string&, const std::string&, const std::string&) {
  throw NeedsBinary(kNeedsBinary);
}

std::optional<protocol::Reply> Cluster::send(const std::string& node, protocol::Args args,
                                             std::uint32_t connection) {
  const CallId call = send_async(node, std::move(args), connection);
  const auto is_complete = [&] { return poll(call).complete; };
  if (!is_complete() && !advance(kCommandTimeout, is_complete)) disconnect(node, connection);
  return poll(call).reply;
}

properties::ClusterSnapshot Cluster::snapshot(const std::vector<protocol::Slot>& key_slots) {
  const auto take = [&](const Endpoint& node) {
    properties::NodeSnapshot result = snapshot_node(node.name, key_slots);
    if (is_permanently_down(node.name)) result.status = sim::Status::permanently_down;
    return result;
  };
  return {.nodes = map_to_vector(endpoints(), take)};
}

const std::vector<ServerFailure>& Cluster::failures() {
  static const std::vector<ServerFailure> kNoFailures;
  return kNoFailures;
}

std::uint64_t Cluster::count_events() {
  return count_completed_calls() + endpoints().size() * (now().us / sim::milliseconds(100).us);
}

std::string Cluster::find_name(const std::string& address) const {
  const std::size_t colon = address.rfind(':');
  const auto port = read_number<std::uint16_t>(std::string_view(address).substr(colon + 1));
  const Endpoint* const node = find_first_if(endpoints(), [&](const Endpoint& each) {
    return each.port == port && each.ip == std::string_view(address).substr(0, colon);
  });
  return node ? node->name : "";
}

std::size_t Cluster::node_index(const std::string& node) const {
  const std::vector<Endpoint>& all = endpoints();
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].name[0] == node[0] && all[i].name == node) return i;  // The first saves a call.
  }
  throw FaultError("unknown node '" + node + "'");
}

bool needs_full_coverage(const scenario::Scenario& scenario) {
  std::size_t count = scenario::anchor_slots(scenario).size();  // one per node with `anchor`
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto& range : node.slots) count += range.value.last + 1U - range.value.first;
  }
  return scenario.servers.require_full_coverage && count == protocol::kSlots;
}

// A peer is suspected one node timeout after a PING, which may wait for half of one.
sim::Duration select_fallback_period(const Cluster& cluster, sim::Duration node_timeout) {
  constexpr sim::Duration kShortest = sim::seconds(8);
  const auto is_up = [&](const auto& node) { return cluster.status(node.name) == sim::Status::up; };
  if (std::ranges::all_of(cluster.endpoints(), is_up)) return kShortest;
  return std::max(kShortest, sim::Duration{2 * node_timeout.us});
}

std::optional<std::string> query_setting(Cluster& cluster, const std::string& node,
                                         const std::string& name) {
  const auto reply = cluster.query(node, {"CONFIG", "GET", name});
  if (!reply || reply->items.size() != 2) return std::nullopt;
  return reply->items[1].text;
}

std::optional<std::size_t> query_key_count(Cluster& cluster, const std::string& node) {
  const auto reply = cluster.query(node, {"DBSIZE"});
  return reply ? std::optional(static_cast<std::size_t>(reply->number)) : std::nullopt;
}

const Endpoint* find_meet_peer(const Cluster& cluster, const protocol::Args& args) {
  if (!is_call_of(args, "CLUSTER MEET", /*min_operands=*/2)) return nullptr;
  return find_by(cluster.endpoints(), &Endpoint::address, args[2] + ":" + args[3]);
}

bool is_unavailable_peer(const Cluster& cluster, const protocol::NodeLine& line) {
  return std::ranges::any_of(cluster.endpoints(), [&](const Endpoint& node) {
    return node.port == line.port && node.ip == line.ip &&
           cluster.status(node.name) != sim::Status::up;
  });
}

const protocol::Reply& find_map_value(const protocol::Reply& map, std::string_view name) {
  static const protocol::Reply kMissing = protocol::Reply::nil();
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {  // names and values alternate
    if (map.items[i].text == name) return map.items[i + 1];
  }
  return kMissing;
}

bool is_call_of(const protocol::Args& args, std::string_view name, std::size_t min_operands) {
  for (std::size_t i = 0; i + min_operands < args.size(); ++i) {
    const std::size_t end = args[i].size();
    if (end < name.size() && name[end] != ' ') return false;
    if (!equals_ignore_case(name.substr(0, end), args[i]) || contains(args[i], ' ')) return false;
    if (end == name.size()) return true;
    name.remove_prefix(end + 1);
  }
  return false;
}

std::string format_status(sim::Status status) {
  if (status == sim::Status::up) return "up";
  return status == sim::Status::paused ? "paused" : "down";
}

void check_partition(const sim::Fault& fault, bool is_open) {
  if (fault.actor == fault.peer) throw FaultError("expected two different nodes");
  if (fault.recovery && is_open) throw FaultError("the nodes are not partitioned");
  if (!fault.recovery && !is_open) throw FaultError("the nodes are already partitioned");
}

bool is_applicable(const sim::Fault& fault, sim::Status status) {
  if (fault.kind == sim::FaultKind::crash)  // a node can crash while it is up or paused
    return fault.recovery ? status == sim::Status::down : status <= sim::Status::paused;
  return status == (fault.recovery ? sim::Status::paused : sim::Status::up);
}

void check_process_fault(const sim::Fault& fault, sim::Status status) {
  if (!is_process_fault(fault.kind))
    throw FaultError("this backend does not support this kind of fault");
  if (status == sim::Status::permanently_down)
    throw FaultError(fault.actor + " is permanently down");
  if (!is_applicable(fault, status)) throw FaultError(fault.actor + " is " + format_status(status));
}

void check_process_fault(const sim::Fault& fault, const Cluster& cluster) {
  const bool is_gone = cluster.is_permanently_down(fault.actor);
  check_process_fault(fault, is_gone ? sim::Status::permanently_down : cluster.status(fault.actor));
}

}  // namespace slotlab::cluster
