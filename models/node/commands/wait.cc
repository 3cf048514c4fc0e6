// SOURCE: Redis 7.0.15, waitCommand in src/replication.c.
#include "models/node/commands/wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "models/node/blocked_clients.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node {
namespace {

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
    return unmodelled_err(fmt::format("more than {} blocked clients are not modelled", kMaxWaits));
  }
  std::uint8_t number = 0;
  while (waits.contains(number)) ++number;
  waits[number] = wait;
  context.reply_later = true;
  return Reply::nil();
}

Reply wait_for_replicas(Context& context, const Args& args) {
  const protocol::Dialect& dialect = context.settings.dialect;
  if (!context.settings.uses_wait)
    return unmodelled_err("WAIT is not modelled unless a step sends it");
  if (context.my_record().replica && dialect.descends_from(Release::redis_7_0)) {
    return refuse_on_replica(dialect);
  }
  const auto needed = read_number<std::int64_t>(args[1]);
  if (!needed) return not_an_integer();
  std::uint64_t timeout_ms = 0;
  if (auto rejection = read_timeout_ms(args[2], timeout_ms)) return *std::move(rejection);
  const std::uint64_t offset = context.connection().write_offset;
  const std::int64_t count = count_replicas(context, offset);
  if (count >= *needed || context.in_exec) return Reply::integer(count);
  return block_client(context, {.caller = context.caller,
                                .offset = offset,
                                .needed = static_cast<std::uint64_t>(*needed),
                                .timeout_ms = timeout_ms});
}

Reply make_null_array() { return Reply::nil().as(Reply::WireType::null_array); }

// No list can exist, so the client waits for its timeout or a redirection.
// SOURCE: Redis 7.0.15, blockingPopGenericCommand in src/t_list.c.
Reply pop_or_block(Context& context, const Args& args) {
  char* end = nullptr;
  const double ms = std::ceil(1000 * std::strtod(args.back().c_str(), &end));
  if (args.back().empty() || *end != '\0' || !std::isfinite(ms)) {
    return err("timeout is not a float or out of range");
  }
  if (ms < 0) return err("timeout is negative");
  for (std::size_t i = 1; i + 1 < args.size(); ++i) {
    if (read_key(context, args[i]) == nullptr) continue;
    return Reply::error("WRONGTYPE Operation against a key holding the wrong kind of value");
  }
  if (context.in_exec) return make_null_array();
  return block_client(
      context, {.caller = context.caller,
                .timeout_ms = static_cast<std::uint64_t>(std::min(ms, double{kMaxTimeoutMs})),
                .slot = find_key_class(context.settings, args[1])});
}

void enable_wait_timeouts(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  for (const auto& [number, wait] : state.memory.waits) {
    if (wait.timeout_ms == 0) continue;
    out.push_back(make_timer(make_step(StepKind::wait_timeout, 0u, number), wait.timeout_ms));
  }
}

void on_wait_timeout(Context& context, sim::StepCode code) {
  const PendingWait wait = context.memory().waits.at(step_b(code));
  context.memory().waits.erase(step_b(code));
  send_reply(context, wait.caller,
             wait.slot ? make_null_array() : Reply::integer(count_replicas(context, wait.offset)));
}

std::string format_wait_timeout_step(const NodeState& state, const NodeSettings&,
                                     sim::StepCode code) {
  return fmt::format("reaches the timeout of pending {} {}",
                     state.memory.waits.at(step_b(code)).slot ? "pop" : "WAIT", step_b(code) + 1);
}

}  // namespace

std::vector<TimerHandler> wait_steps() {
  return {
      {StepKind::wait_timeout, enable_wait_timeouts, on_wait_timeout, format_wait_timeout_step}};
}

std::vector<CommandSpec> wait_commands() {
  return {{"wait", 3, "", wait_for_replicas},
          many_keys({"blpop", -3, "w", pop_or_block}, -2),
          many_keys({"brpop", -3, "w", pop_or_block}, -2)};
}

std::optional<Reply> read_timeout_ms(const std::string& text, std::uint64_t& timeout_ms) {
  const auto timeout = read_number<std::int64_t>(text);
  if (!timeout) return err("timeout is not an integer or out of range");
  if (*timeout < 0) return err("timeout is negative");
  timeout_ms = static_cast<std::uint64_t>(std::min(*timeout, kMaxTimeoutMs));
  return std::nullopt;
}

}  // namespace slotlab::node
