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
inline LabOptions failing_lab(std::string dialect = "redis-7.0") {
  LabOptions options;
  options.dialect = std::move(dialect);
  options.replicas = true;
  options.failure_detection = true;
  return options;
}

class Bench : public Lab {
 public:
  explicit Bench(NodeId me, const LabOptions& options = failing_lab(), bool timed_guards = false)
      : Lab(me, options) {
    auto changed = std::make_shared<NodeSettings>(*settings);
    changed->timed_guards = timed_guards;
    changed->directory.after_reset[protocol::index(C)] = D;
    settings = changed;
  }

  // Runs `handler` as one event, followed by the before-sleep processing.
  template <class Handler>
  void act(Handler handler) {
    effects = {};
    Context context{state, *settings, effects};
    handler(context);
    asked = context.todo;
    finish(context);
  }

  // Runs a command such as "CLUSTER FORGET B". Node names are replaced with node ids.
  protocol::Reply run(std::string_view text) {
    protocol::Command command;
    std::istringstream in{std::string(text)};
    for (std::string word; in >> word;) {
      const NodeId node = settings->directory.by_name(word);
      command.words.push_back(node == kNoNode ? word : settings->directory[node].id);
    }
    protocol::Reply reply;
    act([&](Context& context) {
      context.caller = {.actor = sim::ActorId{100}};
      reply = serve(context, command.words);
    });
    return reply;
  }
  std::string answer(std::string_view text) { return run(text).text; }

  std::vector<sim::EnabledStep> enabled_steps() const {
    std::vector<sim::EnabledStep> out;
    for (const StepRow& row : failover_steps()) row.offer(state, *settings, out);
    return out;
  }
  const sim::EnabledStep* offered(sim::StepCode code) const {
    last_steps_ = enabled_steps();
    const auto at =
        std::find_if(last_steps_.begin(), last_steps_.end(),
                     [&](const sim::EnabledStep& enabled) { return enabled.code == code; });
    return at == last_steps_.end() ? nullptr : &*at;
  }
  void take(sim::StepCode code) {
    act([&](Context& context) { row_of(code).take(context, code); });
  }

  PeerMemory remembers(NodeId node) const { return peer_memory(state, node); }
  std::size_t packets_of(protocol::PacketType type) const {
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
inline constexpr sim::StepCode kBegin = make_step(StepKind::election_scheduled);
inline constexpr sim::StepCode kDue = make_step(StepKind::election_due);

// Processes a FAIL packet from C about `master`.
inline void master_fails(Bench& bench, NodeId master = A) {
  bench.act([&](Context& context) { on_fail_packet(context, C, master); });
}

}  // namespace slotlab::node
