// Derives the events of a ClusterListener from the servers' logs.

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

// SOURCE: Redis 6.2.6 to 8.8.0 and Valkey 9.1.0, clusterHandleSlaveFailover,
// clusterSendFailoverAuthIfNeeded, clusterCommand, replicationSetMaster and finishShutdown.
void append_log_events(const Cluster& cluster, const std::string& node, std::string_view text,
                       std::vector<NodeEvent>& out) {
  using Kind = NodeEvent::Kind;
  constexpr std::size_t kIdLength = 40;
  constexpr std::string_view kVote = "Failover auth granted to ";
  if (text.starts_with("Ready to accept connections")) {
    out.push_back({Kind::start, node});
  } else if (text.starts_with("Connecting to MASTER") ||
             text.starts_with("Connecting to PRIMARY")) {
    const std::string address(text.substr(text.rfind(' ') + 1));
    out.push_back({.kind = Kind::follow, .node = node, .master = cluster.find_name(address)});
  } else if (text.starts_with("Starting a failover election")) {
    out.push_back({Kind::candidacy, node, read_logged_epoch(text)});
  } else if (text.starts_with(kVote)) {
    out.push_back({Kind::vote, node, read_logged_epoch(text),
                   std::string(text.substr(kVote.size(), kIdLength))});
  } else if (text.starts_with("Failover election won")) {
    out.push_back({Kind::victory, node});
    out.push_back({Kind::promotion, node});
  } else if (text.starts_with("Saving the final RDB snapshot")) {
    out.push_back({Kind::last_save, node});
  } else if (text.starts_with("Taking over the ")) {  // CLUSTER FAILOVER TAKEOVER
    out.push_back({Kind::promotion, node});
  }
}

}  // namespace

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
      append_log_events(*this, endpoints()[i].name, message, events);
  }
  for (const NodeEvent& event : events) listener_->on_event(event);
}

}  // namespace slotlab::cluster
