// Runs the operators of a scenario against server binaries, one command at a time and on request.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "tools/cluster/workload/event_loop.h"
#include "tools/servers/process/process_cluster.h"
#include "tools/servers/serve/node_backend.h"

namespace slotlab::serve {

class OperatorGroup final : private cluster::ActorHost {
 public:
  // REQUIRES: `cluster` runs the scenario's nodes, and outlives the group.
  OperatorGroup(const scenario::Scenario& scenario, const std::string& dialect,
                cluster::ProcessCluster& cluster);

  const std::vector<NamedOperator>& operators() const { return operators_; }
  // Makes operators()[position] take its next step, as NodeBackend::step_operator() does.
  bool step(std::size_t position);
  void deliver_replies() { loop_.deliver_replies(); }  // those that have arrived

 private:
  void schedule_step(sim::ActorId actor, const sim::EnabledStep& step,
                     std::function<void()> take) override;
  void send_command(sim::ActorId actor, sim::ActorId node, const protocol::Command& command,
                    cluster::ReplyHandler on_reply) override;
  bool is_reachable(sim::ActorId actor, sim::ActorId node) const override;

  cluster::ProcessCluster& cluster_;
  std::vector<std::unique_ptr<sim::Actor>> actors_;
  std::vector<sim::ActorId> ids_;  // in the order of operators_
  std::vector<NamedOperator> operators_;
  std::optional<cluster::ActorDriver> driver_;  // unset if the scenario has no operators
  std::map<sim::ActorId, std::function<void()>> next_commands_;  // each waits for step()
  cluster::EventLoop loop_{cluster_};  // only for its calls; the caller advances time
};

}  // namespace slotlab::serve
