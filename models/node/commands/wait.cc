// SOURCE: Redis 7.0.15, waitCommand in src/replication.c.
#include "models/node/commands/wait.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/replication.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

using protocol::Release;

constexpr std::size_t kMaxWaits = 256;  // a step code has eight bits for the timer number
constexpr std::int64_t kMaxTimeoutMs = 1'000'000'000'000;  // keeps virtual time from overflowing

Reply refuse_on_replica(const protocol::Dialect& dialect) {
  return err(fmt::format(
      "WAIT cannot be used with replica instances. Please also note that {}if a replica is "
      "configured to be writable (which is not the default) writes to replicas are just local and "
      "are not propagated.",
      dialect.descends_from(Release::valkey_8_0) ? "" : "since Redis 4.0 "));
}

std::int64_t count_replicas(const Context& context, std::uint64_t offset) {
  return static_cast<std::int64_t>(count_acknowledgements(context.state, offset));
}

Reply block_client(Context& context, const PendingWait& wait) {
  auto& waits = context.memory().waits;
  if (waits.size() == kMaxWaits) {
    return err(fmt::format("more than {} clients in WAIT are not modelled", kMaxWaits));
  }
  std::uint8_t number = 0;
  while (waits.contains(number)) ++number;
  waits[number] = wait;
  context.reply_later = true;
  return Reply::nil();
}

Reply wait_for_replicas(Context& context, const Args& args) {
  const protocol::Dialect& dialect = context.settings.dialect;
  if (!context.settings.uses_wait) return err("WAIT is not modelled unless a step sends it");
  if (context.my_record().replica && dialect.descends_from(Release::redis_7_0)) {
    return refuse_on_replica(dialect);
  }
  const auto needed = read_number<std::int64_t>(args[1]);
  if (!needed) return not_an_integer();
  const auto timeout = read_number<std::int64_t>(args[2]);
  if (!timeout) return err("timeout is not an integer or out of range");
  if (*timeout < 0) return err("timeout is negative");
  const std::uint64_t offset = context.memory().connections[context.caller].write_offset;
  const std::int64_t count = count_replicas(context, offset);
  if (count >= *needed || context.in_exec) return Reply::integer(count);
  return block_client(
      context, {.caller = context.caller,
                .offset = offset,
                .needed = static_cast<std::uint64_t>(*needed),
                .timeout_ms = static_cast<std::uint64_t>(std::min(*timeout, kMaxTimeoutMs))});
}

void enable_wait_timeouts(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  for (const auto& [number, wait] : state.memory.waits) {
    if (wait.timeout_ms == 0) continue;
    const sim::Duration timeout = sim::milliseconds(wait.timeout_ms);
    out.push_back({.code = make_step(StepKind::wait_timeout, 0u, number),
                   .delay_min = timeout,
                   .delay_max = timeout});
  }
}

void on_wait_timeout(Context& context, sim::StepCode code) {
  const PendingWait wait = context.memory().waits.at(step_b(code));
  context.memory().waits.erase(step_b(code));
  send_reply(context, wait.caller, Reply::integer(count_replicas(context, wait.offset)));
}

std::string format_wait_timeout_step(const NodeState&, const NodeSettings&, sim::StepCode code) {
  return fmt::format("reaches the timeout of pending WAIT {}", step_b(code) + 1);
}

}  // namespace

std::span<const TimerHandler> wait_steps() {
  static constexpr TimerHandler kHandlers[] = {
      {StepKind::wait_timeout, enable_wait_timeouts, on_wait_timeout, format_wait_timeout_step}};
  return kHandlers;
}

std::vector<CommandSpec> wait_commands() { return {{"wait", 3, "", wait_for_replicas}}; }

}  // namespace slotlab::node
