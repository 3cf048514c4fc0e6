#include "models/node/modules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "models/node/commands/client_pause.h"
#include "models/node/commands/cluster_commands.h"
#include "models/node/commands/command_table.h"
#include "models/node/commands/dispatch.h"
#include "models/node/commands/replicated_setslot.h"
#include "models/node/commands/wait.h"
#include "models/node/failover/steps.h"
#include "models/node/heartbeat_timers.h"
#include "models/node/lag.h"
#include "models/node/migration/commands.h"
#include "models/node/migration/exchange.h"
#include "models/node/persistence/snapshot.h"
#include "models/node/receive.h"
#include "models/node/replica_validity.h"
#include "models/node/replication.h"
#include "models/node/serving/commands.h"
#include "models/node/serving/dump.h"
#include "models/node/serving/keyspace.h"
#include "models/node/serving/migrate.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

struct Module {
  std::vector<TimerHandler> (*steps)() = nullptr;
  std::vector<MessageHandler> (*messages)() = nullptr;
  std::vector<CommandSpec> (*commands)() = nullptr;
};

constexpr Module kModules[] = {
    {.steps = heartbeat_steps, .messages = bus_messages},
    {.steps = lag_steps},
    {.steps = failover_steps},
    {.steps = replication_steps, .messages = replication_messages},
    {.steps = replicated_setslot_steps, .messages = replicated_setslot_messages},
    {.steps = wait_steps, .commands = wait_commands},
    {.steps = client_pause_steps, .commands = client_pause_commands},
    {.steps = replica_validity_steps},
    {.messages = client_messages, .commands = connection_commands},
    {.steps = expiry_steps, .commands = key_commands},
    {.commands = string_commands},
    {.commands = dump_commands},
    {.steps = migrate_steps, .messages = migrate_messages, .commands = migrate_commands},
    {.commands = server_commands},
    {.steps = snapshot_steps, .commands = snapshot_commands},
    {.commands = session_commands},
    {.messages = channel_messages, .commands = channel_commands},
    {.commands = table_commands},
    {.commands = slot_commands},
    {.commands = epoch_commands},
    {.commands = node_commands},
    {.commands = info_commands},
    {.steps = job_steps, .messages = job_messages},
    {.commands = by_source_commands},
    {.commands = by_target_commands},
    {.commands = debug_commands},
    {.commands = config_commands},
    {.commands = unmodelled_commands},
};

// Packs bytes, such as node IDs, and flags into 64-bit integers.
class BitPacker {
 public:
  explicit BitPacker(std::vector<std::uint64_t>& out) : out_(out) {}
  BitPacker& add(auto byte) {
    static_assert(sizeof(byte) == 1);
    bits_ = bits_ << 8 | static_cast<std::uint8_t>(byte);
    return *this;
  }
  BitPacker& flag(bool set) {
    bits_ = bits_ << 1 | (set ? 1u : 0u);
    return *this;
  }
  void end() { out_.push_back(std::exchange(bits_, 1)); }

 private:
  std::vector<std::uint64_t>& out_;
  std::uint64_t bits_ = 1;  // sentinel bit that preserves leading zeros
};

using TimerHandlers = std::array<TimerHandler, kStepKinds>;

// Returns the handlers indexed by StepKind. Each kind has exactly one.
const TimerHandlers& timer_handlers() {
  static const TimerHandlers kHandlers = [] {
    TimerHandlers handlers{};
    for (const Module& entry : kModules) {
      if (entry.steps == nullptr) continue;
      for (const TimerHandler& handler : entry.steps()) {
        TimerHandler& registered = handlers.at(static_cast<std::size_t>(handler.kind));
        SIM_ASSERT(registered.fire == nullptr, "two modules handle the same step kind");
        registered = handler;
      }
    }
    SIM_ASSERT(std::ranges::none_of(
                   handlers, [](const TimerHandler& handler) { return handler.fire == nullptr; }),
               std::string("a step kind has no handler"));
    return handlers;
  }();
  return kHandlers;
}

// Concatenates the message handlers or the commands of all modules.
template <class Handler>
std::vector<Handler> collect_handlers(std::vector<Handler> (*Module::*member)()) {
  std::vector<Handler> all;
  for (const Module& entry : kModules) {
    if (entry.*member == nullptr) continue;
    append_range(all, (entry.*member)());
  }
  return all;
}

}  // namespace

void append_enabled_steps(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const bool busy = state.memory.migration.has_value();
  for (const TimerHandler& handler : timer_handlers()) {
    if (handler.while_blocked == busy) handler.append_enabled(state, settings, out);
  }
}

[[gnu::flatten]] void append_enabled_cache_key(const NodeState& state, const NodeSettings& settings,
                                               std::vector<std::uint64_t>& out) {
  const VolatileState& memory = state.memory;
  const bool cacheable =
      settings.timed_guards && !memory.election.scheduled && !memory.election.due &&
      !memory.manual.running && !memory.migration && !memory.loading && memory.blacklist.empty() &&
      state.expires.empty() && state.jobs.list.empty() && state.jobs.pending_trims.empty() &&
      memory.waits.empty() && !memory.client_pause && !state.pending_dump && !memory.lag.save;
  if (!cacheable) return;
  // This runs after each event, on hundreds of records. The first eight bytes of a record contain
  // every field except the epoch, so copy them directly.
  static_assert(offsetof(NodeRecord, config_epoch) == sizeof(std::uint64_t));
  const auto& nodes = state.config.nodes;
  constexpr std::size_t kSetWords = 4;  // with one bit for each NodeId
  const std::size_t before = out.size();
  out.resize(before + 2 * kSetWords + nodes.size());
  std::uint64_t *const known = out.data() + before, *const owners = known + kSetWords,
                       *next = owners + kSetWords;
  const auto insert = [](std::uint64_t* set, NodeId id) {
    set[protocol::index(id) / 64] |= std::uint64_t{1} << protocol::index(id) % 64;
  };
  const bool has_gaps = protocol::index(nodes.end()[-1].first) >= nodes.size();
  for (const auto& [id, record] : nodes) {
    if (has_gaps) insert(known, id);
    std::memcpy(next++, &record, sizeof(std::uint64_t));
  }
  for (const auto& [first, node] : state.config.owner.runs()) insert(owners, node);
  out.push_back(settings.node_timeout.us);  // CONFIG SET can change these
  out.push_back(settings.replication_timeout.us);
  out.push_back(settings.replica_validity_factor);
  BitPacker bits(out);
  bits.flag(settings.allow_replica_migration).flag(settings.upgrade != nullptr);
  bits.add(state.config.me).add(memory.replicating_from).flag(memory.data_too_old);
  bits.flag(memory.awaits_snapshot).flag(memory.is_link_reset);
  bits.flag(memory.history.id.is_set()).add(memory.history.id.creator);
  bits.flag(memory.state_ok)
      .flag(settings.full_coverage)
      .add(memory.rejoin_delay)
      .add(memory.size)
      .end();
  for (const auto& [id, peer] : memory.peers) {
    bits.add(id).flag(peer.fail_undo_elapsed).flag(peer.voted_recently);
    bits.flag(peer.migrate_target).flag(peer.no_link);
    bits.flag(peer.awaits_reply).flag(peer.no_inbound_link).end();
    for (const NodeId reporter : peer.fail_reports) bits.add(reporter).end();
  }
  for (const NodeId replica : memory.attached) bits.add(replica).end();
  for (const NodeId replica : memory.announced) bits.add(replica).flag(true).end();
  for (const PendingSetslot& pending : memory.pending)
    out.push_back(pending.timeout_ms << 8 | pending.timer);
}

const TimerHandler& find_handler(sim::StepCode code) {
  return timer_handlers().at(static_cast<std::size_t>(step_kind(code)));
}

const MessageHandler& find_handler(const sim::Message& message) {
  static const std::vector<MessageHandler> handlers = collect_handlers(&Module::messages);
  const auto at = std::ranges::find(handlers, &typeid(message), &MessageHandler::type);
  SIM_ASSERT(at != handlers.end(), "no handler for this message type");
  return *at;
}

const std::vector<CommandSpec>& command_specs() {
  static const std::vector<CommandSpec> kHandlers = collect_handlers(&Module::commands);
  return kHandlers;
}

}  // namespace slotlab::node
