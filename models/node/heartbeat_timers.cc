#include "models/node/heartbeat_timers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/failover/detection.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"

namespace slotlab::node {
namespace {

bool is_peer(const NodeState& state, NodeId id, const NodeRecord& record) {
  return id != state.config.me && !record.no_addr;
}

void enable_pings(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (settings.heartbeats != Heartbeats::ping_pong) return;
  const sim::Duration period = compute_ping_period(state, settings);
  const sim::EnabledStep usual{.guard = sim::Guard::can_send,
                               .stream = protocol::kOutbound,
                               .is_periodic = true,
                               .delay_min = sim::Duration{period.us / 10 * 9},
                               .delay_max = sim::Duration{period.us / 10 * 11}};
  for (const auto& [peer, record] : state.config.nodes) {
    if (!is_peer(state, peer, record)) continue;
    sim::EnabledStep& ping = out.emplace_back(usual);
    ping.code = make_step(StepKind::ping, peer);
    ping.peer = settings.directory[peer].actor;
    if (!has_link(state, peer)) {  // reconnect and ping on the next tick
      ping.delay_min = sim::Duration{};
      ping.delay_max = sim::milliseconds(100);
    }
  }
}

void enable_heartbeats(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (settings.heartbeats == Heartbeats::ping_pong) return;
  const auto enable = [&](NodeId peer, std::uint8_t stream) {
    out.push_back({.code = make_step(StepKind::heartbeat, peer, stream),
                   .guard = sim::Guard::can_send,
                   .peer = settings.directory[peer].actor,
                   .stream = stream,
                   .delay_min = sim::milliseconds(500),
                   .delay_max = sim::milliseconds(1500)});
  };
  for (const auto& [peer, record] : state.config.nodes) {
    if (!is_peer(state, peer, record)) continue;
    for (std::uint8_t stream = 0; stream < settings.streams; ++stream) enable(peer, stream);
  }
  for (const auto& [peer, memory] : state.memory.peers) {
    if (!memory.awaits_reply || state.config.nodes.contains(peer)) continue;
    enable(peer, settings.streams == 1 ? protocol::kOutbound : protocol::kReplies);
  }
}

// Sends MEET instead of the heartbeat until the peer completes the handshake.
void send_heartbeat(Context& context, sim::StepCode code) {
  const NodeId peer = step_node(code);
  const NodeRecord* record = context.find(peer);
  const bool in_handshake = record != nullptr && record->handshake;
  if (!has_link(context.state, peer) || peer_state(context.state, peer).awaits_reply) {
    update_peer_state(context, peer,
                      [](PeerState& memory) { memory.no_link = memory.awaits_reply = false; });
  }
  const PacketType default_type =
      step_kind(code) == StepKind::ping ? PacketType::ping : PacketType::heartbeat;
  const PacketType type = in_handshake ? PacketType::meet : default_type;
  send_packet(context, peer, build_packet(context, type, peer), step_b(code));
}

std::string format_heartbeat_step(const NodeState&, const NodeSettings& settings,
                                  sim::StepCode code) {
  return fmt::format("{} to {}{}", step_kind(code) == StepKind::ping ? "PING" : "heartbeat",
                     settings.directory[step_node(code)].name,
                     step_b(code) == protocol::kOutbound ? "" : " as a reply");
}

}  // namespace

std::vector<TimerHandler> heartbeat_steps() {
  return {{StepKind::heartbeat, enable_heartbeats, send_heartbeat, format_heartbeat_step},
          {StepKind::ping, enable_pings, send_heartbeat, format_heartbeat_step}};
}

void ping_all_peers(Context& context) {
  for (const auto& [id, record] : context.config().nodes) {
    if (!is_peer(context.state, id, record)) continue;
    protocol::Packet ping = build_packet(context, PacketType::ping, id);
    ping.header.first_after_start = context.settings.timed_guards;
    send_packet(context, id, std::move(ping));
  }
}

}  // namespace slotlab::node
