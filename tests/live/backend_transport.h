// Connects a repair to a simulated cluster, at the addresses of Cluster::endpoints().
#pragma once

#include "tools/analysis/diagnose/evidence/transport.h"
#include "tools/cluster/cluster.h"

namespace slotlab::repair {

class BackendSession final : public Session {
 public:
  BackendSession(cluster::Cluster& cluster, std::string node, std::uint32_t connection,
                 sim::Duration timeout)
      : cluster_(cluster), node_(std::move(node)), connection_(connection), timeout_(timeout) {}
  ~BackendSession() override { cluster_.disconnect(node_, connection_); }

  std::vector<protocol::Reply> call_all(const std::vector<protocol::Args>& commands,
                                        sim::Duration grace) override {
    std::vector<protocol::Reply> replies;
    std::vector<cluster::CallId> calls;
    for (const protocol::Args& command : commands) {
      calls.push_back(cluster_.send_async(node_, command, connection_));
    }
    if (calls.empty()) return replies;
    cluster_.advance(timeout_ + grace, [&] { return cluster_.poll(calls.back()).complete; });
    for (const cluster::CallId call : calls) {
      std::optional<protocol::Reply> reply = cluster_.poll(call).reply;
      if (!reply) throw cluster::ConnectionError("no reply");
      replies.push_back(*std::move(reply));
    }
    return replies;
  }

 private:
  cluster::Cluster& cluster_;
  std::string node_;
  std::uint32_t connection_;
  sim::Duration timeout_;
};

class BackendTransport final : public Transport {
 public:
  BackendTransport(cluster::Cluster& cluster, sim::Duration timeout)
      : cluster_(cluster), timeout_(timeout) {}

  std::unique_ptr<Session> connect(const Address& address) override {
    const std::string node = cluster_.find_name(address.text());
    if (node.empty()) throw cluster::ConnectionError("no node has this address");
    return std::make_unique<BackendSession>(cluster_, node, next_connection_++, timeout_);
  }

  void wait(sim::Duration time) override { cluster_.advance(time); }

 private:
  cluster::Cluster& cluster_;
  std::uint32_t next_connection_ = 1000;  // leaves the lower numbers to the cluster's other users
  sim::Duration timeout_;
};

// `timeout` applies to a whole pipeline. REQUIRES: `cluster` outlives the transport.
inline std::unique_ptr<Transport> make_backend_transport(cluster::Cluster& cluster,
                                                         sim::Duration timeout) {
  return std::make_unique<BackendTransport>(cluster, timeout);
}

}  // namespace slotlab::repair
