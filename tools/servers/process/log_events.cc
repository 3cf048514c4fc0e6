// Reads the events of the servers from their logs, for the judge and for the causes.

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/servers/process/cluster_state.h"

namespace slotlab::cluster {
namespace {

protocol::Epoch read_logged_epoch(std::string_view text) {
  constexpr std::string_view kPrefix = "for epoch ";
  const std::size_t start = text.rfind(kPrefix);
  if (start == std::string_view::npos) return 0;
  text.remove_prefix(start + kPrefix.size());
  return read_digits<protocol::Epoch>(text.substr(0, text.find_first_not_of("0123456789")))
      .value_or(0);
}

}  // namespace

// SOURCE: Redis 6.2.6 to 8.8.0 and Valkey 9.1.0, clusterHandleSlaveFailover,
// clusterSendFailoverAuthIfNeeded, clusterCommand, replicationSetMaster and finishShutdown.
std::vector<NodeEvent> parse_log_events(const Cluster& cluster, const std::string& node,
                                        std::string_view text) {
  using Kind = NodeEvent::Kind;
  constexpr std::size_t kIdLength = 40;
  constexpr std::string_view kVote = "Failover auth granted to ";
  if (text.starts_with("Ready to accept connections")) return {{Kind::start, node}};
  if (text.starts_with("Connecting to MASTER") || text.starts_with("Connecting to PRIMARY")) {
    const std::string address(text.substr(text.rfind(' ') + 1));
    return {{.kind = Kind::follow, .node = node, .master = cluster.find_name(address)}};
  }
  if (text.starts_with("Starting a failover election"))
    return {{Kind::candidacy, node, read_logged_epoch(text)}};
  if (text.starts_with(kVote))
    return {{Kind::vote, node, read_logged_epoch(text),
             std::string(text.substr(kVote.size(), kIdLength))}};
  if (text.starts_with("Failover election won"))
    return {{Kind::victory, node}, {Kind::promotion, node}};
  if (text.starts_with("Saving the final RDB snapshot")) return {{Kind::last_save, node}};
  if (text.starts_with("Taking over the ")) return {{Kind::promotion, node}};  // FAILOVER TAKEOVER
  return {};
}

LogReader ProcessCluster::follow_log(const std::string& node) const {
  return {simulation_, host(node), simulation_.output_bytes(host(node))};
}

void ProcessCluster::set_listener(ClusterListener* listener) {
  listener_ = listener;
  listener_logs_.clear();
  if (listener == nullptr) return;
  for (const Endpoint& node : endpoints()) listener_logs_.push_back(follow_log(node.name));
}

void ProcessCluster::report_log_events() {
  std::vector<NodeEvent> events;
  for (std::size_t i = 0; i < listener_logs_.size(); ++i) {
    for (const std::string& message : listener_logs_[i].take_messages())
      append_range(events, parse_log_events(*this, endpoints()[i].name, message));
  }
  for (const NodeEvent& event : events) listener_->on_event(event);
}

}  // namespace slotlab::cluster
