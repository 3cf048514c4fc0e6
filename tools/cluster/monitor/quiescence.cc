#include "tools/cluster/monitor/quiescence.h"

#include <algorithm>
#include <vector>

#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

constexpr sim::Duration kFirstPoll = sim::milliseconds(150);
constexpr sim::Duration kForgetTimeout = sim::seconds(60);  // CLUSTER_BLACKLIST_TTL

// The part of a CLUSTER NODES line on which all nodes should eventually agree.
struct AgreedEntry {
  std::string id, master_id;
  protocol::Epoch epoch = 0;  // 0 for a node without slots, whose epoch is not compared
  bool pfail = false, fail = false;
  std::vector<protocol::SlotRange> slots;
  bool operator==(const AgreedEntry&) const = default;
};

// The entries are in the order of their IDs.
std::vector<AgreedEntry> make_agreed_view(std::vector<protocol::NodeLine> lines) {
  std::vector<AgreedEntry> entries;
  entries.reserve(lines.size());
  for (protocol::NodeLine& line : lines) {
    if (line.handshake) continue;
    const protocol::Epoch epoch = line.slots.empty() ? 0 : line.epoch;
    entries.push_back({std::move(line.id), std::move(line.master_id), epoch, line.pfail, line.fail,
                       std::move(line.slots)});
  }
  std::ranges::sort(entries, {}, &AgreedEntry::id);
  return entries;
}

struct Observation {
  std::vector<std::vector<AgreedEntry>> views;  // of the running nodes
  bool is_complete = true;  // the view of every running node is known, and none of them is busy
  bool is_pending = false;  // failure detection, a failover, a handshake or a sync has yet to end

  bool has_converged() const {
    return !is_pending && std::ranges::adjacent_find(views, std::not_equal_to{}) == views.end();
  }
};

// Whether the view of a running node may still change without a further command or fault.
bool expects_change(const Cluster& cluster, const properties::NodeSnapshot& node) {
  bool lacks_owner = false;  // In this view, a node that is down or paused owns slots.
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (line.handshake) return true;
    const bool is_unavailable = is_unavailable_peer(cluster, line);
    // Failure detection has ended when PFAIL is clear and FAIL matches the peer's real status.
    if (!line.no_addr && (line.pfail || line.fail != is_unavailable)) return true;
    if (is_unavailable && !line.slots.empty()) lacks_owner = true;
  }
  const bool is_syncing = node.view->myself().replica && node.in_sync != true;
  const bool may_become_ok = !node.view->state_ok && !lacks_owner;
  return is_syncing || may_become_ok || cluster.is_partitioned(node.name);
}

Observation observe_views(Cluster& cluster, const Membership& membership) {
  Observation result;
  std::vector<properties::NodeSnapshot> others;
  properties::ClusterSnapshot members = membership.select_members(cluster.snapshot(), &others);
  for (const properties::NodeSnapshot& node : others) {
    if (node.status != sim::Status::up) continue;
    if (cluster.is_busy(node.name)) result.is_complete = false;
    const auto is_known = [&](const properties::NodeSnapshot& member) {
      return member.view && node.view->find_node(member.view->myself().id) != nullptr;
    };
    // A node outside the cluster that still knows a member may rejoin.
    if (node.view && std::ranges::any_of(members.nodes, is_known)) result.is_pending = true;
  }
  for (properties::NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::up) continue;
    if (cluster.is_busy(node.name) || !node.view) result.is_complete = false;
    if (!node.view) continue;
    result.is_pending = result.is_pending || expects_change(cluster, node);
    result.views.push_back(make_agreed_view(std::move(node.view->nodes)));
  }
  return result;
}

// Returns the time without a change after which no timeout of the protocol is pending. An election
// is retried after 4 node timeouts, and a write pause ends after 10 s.
sim::Duration compute_long_period(Cluster& cluster, const PrecedingRun& run, bool is_provisional) {
  sim::Duration timeout = run.node_timeout;
  for (const Endpoint& node : cluster.endpoints()) {
    const std::string ms = query_setting(cluster, node.name, "cluster-node-timeout").value_or("");
    timeout = std::max(timeout, sim::milliseconds(read_number<std::uint32_t>(ms).value_or(0)));
  }
  if (is_provisional) return timeout + sim::seconds(2);
  const sim::Duration period = sim::Duration{4 * timeout.us} + sim::seconds(12);
  return run.has_forgotten_node ? period + kForgetTimeout : period;
}

}  // namespace

// Sums the intervals instead of reading now(), because the model's clock stops if no timer is set.
Quiescence await_quiescence(Cluster& cluster, const PrecedingRun& run,
                            const QuiescenceOptions& options) {
  const sim::Duration long_period = compute_long_period(cluster, run, options.is_provisional);
  // A failed atomic migration is retried after 1 s, and an election starts within about 1 s.
  const sim::Duration short_period = sim::seconds(run.was_disrupted ? 2 : 1);
  const sim::Duration limit = sim::Duration{3 * long_period.us} + sim::seconds(60);
  if (!options.advance(kFirstPoll)) return Quiescence::unknown;
  Observation latest = observe_views(cluster, run.membership);
  for (sim::Duration elapsed, unchanged; elapsed < limit;) {
    // The longer nothing changes, the rarer the polls, but one falls on the end of each period.
    const sim::Duration backoff = std::max(short_period, sim::Duration{unchanged.us / 2});
    const bool may_end_early =
        unchanged + short_period <= run.node_timeout && !cluster.may_time_out();
    const sim::Duration period = may_end_early ? run.node_timeout : long_period;
    const sim::Duration interval = std::min(backoff, sim::Duration{period.us - unchanged.us});
    if (!options.advance(interval)) return Quiescence::unknown;
    elapsed = elapsed + interval;
    Observation current = observe_views(cluster, run.membership);
    const bool is_same = current.is_complete && current.views == latest.views;
    unchanged = is_same ? unchanged + interval : sim::Duration{};
    latest = std::move(current);
    if (unchanged >= long_period) return Quiescence::reached;
    // In a node timeout, all nodes have exchanged headers twice. Only which nodes they gossip about
    // is random.
    const bool knows_all = std::ranges::all_of(
        latest.views, [&](const auto& view) { return view.size() == cluster.endpoints().size(); });
    if (unchanged >= run.node_timeout && knows_all && !latest.is_pending && !cluster.may_time_out())
      return Quiescence::reached;
    if (!is_same || !latest.has_converged()) continue;
    if (!options.is_healthy || options.is_healthy()) return Quiescence::reached;
  }
  return latest.is_complete ? Quiescence::changing : Quiescence::unknown;
}

}  // namespace slotlab::cluster
