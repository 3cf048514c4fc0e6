// Extends TestNode to run arbitrary commands, individual handlers and timer steps.
#pragma once

#include <algorithm>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "models/node/before_sleep.h"
#include "models/node/commands/dispatch.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/peer_state.h"
#include "models/node/failover/steps.h"
#include "models/node/heartbeat.h"
#include "models/node/modules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {

// Returns options with replicas and failure detection enabled.
inline TestOptions failover_options(std::string dialect = "redis-7.0") {
  TestOptions options;
  options.dialect = std::move(dialect);
  options.replicas = true;
  options.failure_detection = true;
  return options;
}

class Harness : public TestNode {
 public:
  explicit Harness(NodeId me, const TestOptions& options = failover_options(),
                   bool timed_guards = false)
      : TestNode(me, options) {
    auto changed = std::make_shared<NodeSettings>(*settings);
    changed->timed_guards = timed_guards;
    changed->directory.after_reset[protocol::index(C)] = D;
    settings = changed;
  }

  // Runs `handler` as one event, followed by the before-sleep processing.
  template <class Handler>
  void run_handler(Handler handler) {
    effects = {};
    Context context{state, *settings, effects};
    handler(context);
    todo = context.todo;
    before_sleep(context);
  }

  // Runs a command such as "CLUSTER FORGET B". Node names are replaced with node ids.
  protocol::Reply run(std::string_view text) {
    protocol::Command command;
    std::istringstream in{std::string(text)};
    for (std::string arg; in >> arg;) {
      const NodeId node = settings->directory.by_name(arg);
      command.args.push_back(node == kNoNode ? arg : settings->directory[node].id);
    }
    protocol::Reply reply;
    run_handler([&](Context& context) {
      context.caller = {.actor = sim::ActorId{100}};
      reply = serve(context, command.args);
    });
    return reply;
  }
  std::string run_text(std::string_view text) { return run(text).text; }

  std::vector<sim::EnabledStep> enabled_steps() const {
    std::vector<sim::EnabledStep> out;
    for (const TimerHandler& handler : failover_steps())
      handler.append_enabled(state, *settings, out);
    return out;
  }
  const sim::EnabledStep* find_step(sim::StepCode code) const {
    last_steps_ = enabled_steps();
    const auto at =
        std::find_if(last_steps_.begin(), last_steps_.end(),
                     [&](const sim::EnabledStep& enabled) { return enabled.code == code; });
    return at == last_steps_.end() ? nullptr : &*at;
  }
  void take(sim::StepCode code) {
    run_handler([&](Context& context) { find_handler(code).fire(context, code); });
  }

  PeerState peer(NodeId node) const { return peer_state(state, node); }
  std::size_t count_packets(protocol::PacketType type) const {
    std::size_t count = 0;
    for (const sim::Output& output : effects.outputs) {
      const auto* packet = dynamic_cast<const protocol::Packet*>(output.message.get());
      count += packet != nullptr && packet->header.type == type ? 1u : 0u;
    }
    return count;
  }

 private:
  mutable std::vector<sim::EnabledStep> last_steps_;
};

// The steps that schedule an election and end its delay.
inline constexpr sim::StepCode kScheduleElection = make_step(StepKind::election_scheduled);
inline constexpr sim::StepCode kElectionDue = make_step(StepKind::election_due);

// Processes a FAIL packet from C about `master`.
inline void fail_master(Harness& harness, NodeId master = A) {
  harness.run_handler([&](Context& context) { on_fail_packet(context, C, master); });
}

}  // namespace slotlab::node
