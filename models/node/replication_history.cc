#include "models/node/replication_history.h"

#include <algorithm>
#include <utility>

#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

// A server's default backlog of 1 MB holds this many commands of 256 bytes.
constexpr std::size_t kBacklogLength = 4096;

// A node that has won an election is promoted again after each demotion, until that election times
// out. Without a clock this can repeat forever, and a search sees the cycle only if the IDs repeat
// too. After kMaxHistories IDs, a node therefore reuses the last kReusedHistories in turn.
constexpr std::uint16_t kMaxHistories = 12, kReusedHistories = 4;

protocol::ReplicationId allocate_replication_id(Context& context) {
  NodeState& state = context.state;
  if (!context.settings.clock && state.histories_started >= kMaxHistories)
    state.histories_started = kMaxHistories - kReusedHistories;
  return {.creator = state.config.me, .number = ++state.histories_started};
}

}  // namespace

void create_history(Context& context) {
  ReplicationHistory& history = context.memory().history;
  if (!history.id.is_set()) history.id = allocate_replication_id(context);
}

void discard_history(Context& context) {
  VolatileState& memory = context.memory();
  if (context.rule(Rule::same_shard_keeps_open_slots)) {
    memory.offset = 0;
  } else if (memory.history.id.is_set()) {
    memory.offset = std::max<std::uint64_t>(memory.offset, 1);
  }
  memory.history = {};
}

bool has_zero_offset(const NodeState& state) {
  const ReplicationHistory& history = state.memory.history;
  return state.memory.offset == 0 && (!history.id.is_set() || history.from_disk);
}

void fork_history(Context& context) {
  ReplicationHistory& history = context.memory().history;
  // All other nodes are ahead of a snapshot from disk, if only by the master's periodic PINGs.
  if (history.from_disk || !context.rule(Rule::resync_across_failover)) history = {};
  if (!history.id.is_set()) return;
  adopt_history(context.state, allocate_replication_id(context));
}

void adopt_history(NodeState& state, protocol::ReplicationId id) {
  ReplicationHistory& history = state.memory.history;
  history.from_disk = false;
  if (history.id == id) return;
  history.previous_id = std::exchange(history.id, id);
  history.previous_end = state.memory.offset;
}

void append_to_backlog(Context& context, sim::MessagePtr message) {
  if (!context.settings.partial_resync) return;
  auto& backlog = context.memory().history.backlog;
  if (backlog.size() == 2 * kBacklogLength) backlog.keep_last(kBacklogLength);
  backlog.push_back({std::move(message)});
}

std::optional<std::vector<protocol::StreamEntry>> read_backlog(
    const NodeState& state, const protocol::SyncRequest& request) {
  const ReplicationHistory& history = state.memory.history;
  const bool is_prefix = request.history == history.id ? request.offset <= state.memory.offset
                                                       : request.history == history.previous_id &&
                                                             request.offset <= history.previous_end;
  if (!request.history.is_set() || !is_prefix) return std::nullopt;
  if (request.is_ahead && request.history == history.previous_id &&
      request.offset == history.previous_end) {
    return std::nullopt;
  }
  const std::uint64_t missed = state.memory.offset - request.offset;
  if (missed > history.backlog.size()) return std::nullopt;
  return history.backlog.read_last(static_cast<std::size_t>(missed));
}

}  // namespace slotlab::node
