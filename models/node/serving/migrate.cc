#include "models/node/serving/migrate.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "models/node/blocked_clients.h"
#include "models/node/handover_hooks.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/node/serving/dump.h"
#include "models/node/serving/keyspace.h"
#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"
#include "sim/base/quantities.h"

namespace slotlab::node {
namespace {

using Phase = Migration::Phase;

// Connection IDs distinguish late replies on a closed connection from replies on the current one. A
// small range suffices: old replies have been consumed by the time an ID is reused.
constexpr std::uint8_t kConnectionIdModulus = 8;

constexpr sim::Duration kTick = sim::milliseconds(1);

std::optional<Reply> read_options(const Context& context, const Args& args, Migration& migration) {
  const bool legacy = !context.rule(Rule::extended_command_options);
  migration.keys = {args[3]};
  for (std::size_t i = 6; i < args.size(); ++i) {
    const std::string arg = to_lower(args[i]);
    const std::size_t remaining = args.size() - i - 1;
    if (arg == "copy") {
      migration.copy = true;
    } else if (arg == "replace") {
      migration.replace = true;
    } else if (arg == "auth" && !legacy && remaining >= 1) {
      migration.preamble = {Args{"AUTH", args[i + 1]}};
      i += 1;
    } else if (arg == "auth2" && !legacy && remaining >= 2) {
      migration.preamble = {Args{"AUTH", args[i + 1], args[i + 2]}};
      i += 2;
    } else if (arg == "keys") {
      if (!args[3].empty()) {
        return err(
            "When using MIGRATE KEYS option, the key argument must be set to the empty string");
      }
      migration.keys.assign(args.begin() + static_cast<std::ptrdiff_t>(i) + 1, args.end());
      return std::nullopt;
    } else {
      return err("syntax error");
    }
  }
  return std::nullopt;
}

sim::ActorId find_target_actor(const NodeSettings& settings, const std::string& host,
                               const std::string& port) {
  const auto number = read_digits<std::uint16_t>(port);
  if (!number) return sim::kNoActor;
  const std::string ip = host == "localhost" ? "127.0.0.1" : host;
  for (const protocol::Identity& node : settings.directory.identities) {
    const bool has_host = node.ip == ip || (!host.empty() && node.hostname == host);
    if (has_host && node.port == *number) return node.actor;
  }
  return sim::kNoActor;
}

// Returns the target's scenario name, or host:port from the arguments if it has none.
std::string format_target(const NodeSettings& settings, sim::ActorId actor, const Args& args) {
  for (const protocol::Identity& identity : settings.directory.identities) {
    if (identity.actor == actor) return identity.name;
  }
  return fmt::format("{}:{}", args[1], args[2]);
}

bool is_self_migration(const NodeState& state, const NodeSettings& settings) {
  return state.memory.migration->target == settings.directory[state.config.me].actor;
}

Args make_restore_command(Context& context, const Migration& migration, const std::string& key,
                          std::uint64_t& inherited_ttl) {
  const std::uint64_t key_ttl = get_ttl(context, key);
  const bool inherits = key_ttl == 0 && !context.rule(Rule::migrate_ttl_per_key);
  const std::uint64_t ttl_ms = inherits ? inherited_ttl : key_ttl;
  inherited_ttl = ttl_ms;
  Args args = {"RESTORE-ASKING", key, std::to_string(ttl_ms),
               make_dump_payload(context.settings, context.state.keys[migration.slot].at(key))};
  if (migration.replace) args.push_back("REPLACE");
  if (context.uses_handover()) handover::append_migration(context.state, migration.slot, args);
  return args;
}

void send_to_target(Context& context, const Migration& migration, Args args) {
  auto message = std::make_shared<protocol::Command>();
  message->args = std::move(args);
  message->connection = context.memory().data_connection;
  const auto caller = context.memory().connections.find(migration.caller);
  message->external = caller != context.memory().connections.end() &&
                      caller->second.auth != Connection::Auth::not_required;
  context.effects.send(migration.target, protocol::kData, std::move(message));
}

// Pipelines all commands in one write.
void send_all(Context& context) {
  Migration& migration = *context.memory().migration;
  migration.phase = Phase::reading;
  migration.preamble_replies = 0;
  for (const Args& args : migration.preamble) send_to_target(context, migration, args);
  std::uint64_t inherited_ttl = 0;
  for (const std::string& key : migration.keys) {
    send_to_target(context, migration,
                   make_restore_command(context, migration, key, inherited_ttl));
  }
}

void close_connection(Context& context) {
  ++context.memory().data_connection;
  if (!context.uses_handover()) context.memory().data_connection %= kConnectionIdModulus;
}

// Returns the facts for a reason about the MIGRATE in progress.
ReasonFacts get_migrate_facts(const Context& context, std::optional<std::string_view> key = {}) {
  const Migration& migration = *context.state.memory.migration;
  return {.peer = context.settings.directory.by_name(migration.address),
          .slot = migration.slot,
          .key = key};
}

// Propagates all deletions to the replicas and the AOF as one DEL, at the end of the command.
// SOURCE: Redis 8.8.0, migrateCommand.
Reply finish_migrate(Context& context, Reply reply) {
  Migration& migration = *context.memory().migration;
  std::vector<std::string> keys;
  for (const auto& [key, stored] : migration.deleted_keys) {
    context.state.unlogged.erase(key);
    keys.push_back(key);
  }
  if (!keys.empty()) propagate_delete(context, migration.slot, keys);
  if (context.uses_handover()) handover::finish_export(context, migration);
  update_write_offset(context, migration.caller, !migration.deleted_keys.empty());
  migration.deleted_keys.clear();
  if (reply.is_error()) {
    ReasonFacts facts = get_migrate_facts(context);
    facts.message = reply.text;
    context.record(Effect::fail_migrate, {}, facts);
  }
  return reply;
}

Reply target_error(const std::string& error) {
  return err(fmt::format("Target instance replied with error: {}", error));
}

Reply finish_after_replies(Context& context) {
  const Migration& migration = *context.memory().migration;
  return finish_migrate(context,
                        migration.error.empty() ? Reply::ok() : target_error(migration.error));
}

Reply io_error(Context& context, std::string_view operation) {
  const Migration& migration = *context.memory().migration;
  if (migration.phase == Phase::reading) close_connection(context);
  if (!migration.error.empty() && migration.key_reply_received)
    return finish_after_replies(context);
  return finish_migrate(context, Reply::error(fmt::format("IOERR error or timeout {}", operation)));
}

// Retries once, with all keys, if the connection was reset before the first reply for a key.
std::optional<Reply> on_connection_reset(Context& context) {
  Migration& migration = *context.memory().migration;
  if (migration.key_reply_received || migration.retried) {
    return io_error(context, "reading to target instance");
  }
  close_connection(context);
  migration.retried = true;
  migration.phase = Phase::connecting;
  migration.error.clear();
  migration.preamble_failed = false;
  context.record(Effect::retry, Trigger::migrate);
  return std::nullopt;
}

void on_preamble_reply(Migration& migration, const Reply& reply) {
  ++migration.preamble_replies;
  if (!reply.is_error()) return;
  migration.preamble_failed = true;
  if (migration.error.empty()) migration.error = reply.text;
}

// Deletes an acknowledged key immediately. After an error reply the key is kept.
void on_key_reply(Context& context, const Reply& reply) {
  Migration& migration = *context.memory().migration;
  migration.key_reply_received = true;
  const std::string key = migration.keys.front();
  migration.keys.erase(migration.keys.begin());
  if (reply.is_error()) {
    if (migration.error.empty()) migration.error = reply.text;
    // In the model, an error can overtake the replies that wait for the shard.
    migration.preamble_failed |= context.uses_handover();
    return;
  }
  if (migration.preamble_failed || migration.copy) return;
  if (auto stored = remove_key_unpropagated(context, migration.slot, key)) {
    migration.deleted_keys[key] = *std::move(stored);
    context.record(Effect::remove_key, Trigger::migrate, get_migrate_facts(context, key));
  }
}

// The condition on which a MIGRATE is blocked. A MIGRATE to the node itself always times out,
// because the blocked node cannot reply.
enum class WaitState : std::uint8_t { myself, no_target, connection, replies };

WaitState wait_state(const NodeState& state, const NodeSettings& settings) {
  if (is_self_migration(state, settings)) return WaitState::myself;
  if (state.memory.migration->target == sim::kNoActor) return WaitState::no_target;
  const bool connecting = state.memory.migration->phase == Phase::connecting;
  return connecting ? WaitState::connection : WaitState::replies;
}

// One way in which a wait ends.
struct MigrateStep {
  StepKind kind;
  WaitState waiting_for;
  sim::Guard guard;
  std::optional<sim::Duration> delay = {};  // nullopt: the command's timeout
};

constexpr MigrateStep kMigrateSteps[] = {
    {StepKind::migrate_connect, WaitState::connection, sim::Guard::can_connect, sim::Duration{}},
    {StepKind::migrate_refused, WaitState::no_target, sim::Guard::none, kTick},
    {StepKind::migrate_refused, WaitState::connection, sim::Guard::dead, kTick},
    {StepKind::migrate_connect_timeout, WaitState::connection, sim::Guard::unresponsive},
    {StepKind::migrate_read_timeout, WaitState::myself, sim::Guard::none},
    {StepKind::migrate_read_timeout, WaitState::replies, sim::Guard::unresponsive},
    {StepKind::migrate_slow_target, WaitState::replies, sim::Guard::reachable},
    {StepKind::migrate_reset, WaitState::replies, sim::Guard::dead, kTick}};

template <StepKind kind>
void enable_migrate_step(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const Migration& migration = *state.memory.migration;
  const bool needs_budget = kind == StepKind::migrate_slow_target;
  if (needs_budget && settings.migrate_timeout_budget == sim::kNoBudget) return;
  for (const MigrateStep& step : kMigrateSteps) {
    if (step.kind != kind || step.waiting_for != wait_state(state, settings)) continue;
    const sim::Duration delay = step.delay.value_or(sim::milliseconds(migration.timeout_ms));
    // With clocks, a target that is merely busy can be too slow as well.
    const bool is_unguarded = settings.timed_guards && kind == StepKind::migrate_read_timeout;
    out.push_back({.code = make_step(kind),
                   .guard = is_unguarded ? sim::Guard::none : step.guard,
                   .peer = migration.target,
                   .stream = protocol::kData,
                   .budget = needs_budget ? settings.migrate_timeout_budget : sim::kNoBudget,
                   .delay_min = delay,
                   .delay_max = delay});
  }
}

void take_migrate_step(Context& context, sim::StepCode code) {
  switch (step_kind(code)) {
    case StepKind::migrate_connect:
      return send_all(context);
    case StepKind::migrate_refused:
      context.migrate_reply = io_error(context, "writing to target instance");
      return;
    case StepKind::migrate_connect_timeout:
      context.migrate_reply = io_error(context, "connecting to the client");
      return;
    case StepKind::migrate_reset:
      context.migrate_reply = on_connection_reset(context);
      return;
    default:
      context.migrate_reply = io_error(context, "reading to target instance");
  }
}

std::string format_migrate_step(const NodeState& state, const NodeSettings&, sim::StepCode code) {
  const Migration& migration = *state.memory.migration;
  const std::string& target = migration.address;
  switch (step_kind(code)) {
    case StepKind::migrate_connect:
      return fmt::format("connects to {} and sends {}", target,
                         format_count(migration.keys.size(), "key"));
    case StepKind::migrate_refused:
      return fmt::format("fails to connect to {} (connection refused)", target);
    case StepKind::migrate_connect_timeout:
      return fmt::format("cannot connect to {}", target);
    case StepKind::migrate_read_timeout:
      return fmt::format("times out waiting for {}", target);
    case StepKind::migrate_slow_target:
      return fmt::format("times out waiting for {}, although it is reachable", target);
    default:
      return fmt::format("loses its connection to {}", target);
  }
}

template <StepKind kind>
TimerHandler make_migrate_handler() {
  return {kind, enable_migrate_step<kind>, take_migrate_step, format_migrate_step, true};
}

void on_target_reply(Context& context, Sender from, const protocol::ReplyMessage& message) {
  std::optional<Migration>& migration = context.memory().migration;
  if (!migration || migration->target != from.actor || migration->phase != Phase::reading ||
      message.connection != context.memory().data_connection) {
    context.record(Effect::ignore, Trigger::late);
    return;
  }
  context.effects.rearm(make_step(StepKind::migrate_read_timeout));  // It applies to each read.
  if (migration->preamble_replies < migration->preamble.size()) {
    on_preamble_reply(*migration, message.reply);
  } else {
    on_key_reply(context, message.reply);
  }
  if (migration->keys.empty()) context.migrate_reply = finish_after_replies(context);
}

// All connections to the sender are closed: that of a MIGRATE, and that of a replica to its master.
void on_peer_disconnected(Context& context, Sender from, const protocol::Disconnected&) {
  reset_replication_links(context, from.actor);
  const std::optional<Migration>& migration = context.memory().migration;
  if (!migration || migration->target != from.actor || migration->phase != Phase::reading) return;
  context.migrate_reply = on_connection_reset(context);
}

Reply migrate(Context& context, const Args& args) {
  Migration migration;
  if (auto rejection = read_options(context, args, migration)) return *std::move(rejection);
  const auto timeout = read_number<std::int64_t>(args[5]);
  const auto db = read_number<std::int64_t>(args[4]);
  if (!timeout || !db) return not_an_integer();
  migration.caller = context.caller;
  std::erase_if(migration.keys,
                [&](const std::string& key) { return read_key(context, key) == nullptr; });
  if (migration.keys.empty()) return Reply::status("NOKEY");
  migration.slot = *find_key_class(context.settings, migration.keys.front());
  migration.target = find_target_actor(context.settings, args[1], args[2]);
  migration.address = format_target(context.settings, migration.target, args);
  migration.timeout_ms = *timeout <= 0 ? 1000 : static_cast<std::uint64_t>(*timeout);
  if (*db != 0) migration.preamble.push_back({"SELECT", std::to_string(*db)});
  context.memory().migration = std::move(migration);
  for (const std::string& key : context.memory().migration->keys)
    context.record(Effect::send_keys, {}, get_migrate_facts(context, key));
  if (is_self_migration(context.state, context.settings)) {
    context.memory().migration->phase = Phase::reading;  // connected, but blocked and cannot reply
  }
  context.reply_later = true;
  return Reply::nil();
}

}  // namespace

std::vector<CommandSpec> migrate_commands() {
  return {
      {.name = "migrate", .arity = -6, .flags = "w", .run = migrate, .arg_kind = ArgKind::migrate}};
}

std::vector<TimerHandler> migrate_steps() {
  return {make_migrate_handler<StepKind::migrate_connect>(),
          make_migrate_handler<StepKind::migrate_refused>(),
          make_migrate_handler<StepKind::migrate_connect_timeout>(),
          make_migrate_handler<StepKind::migrate_read_timeout>(),
          make_migrate_handler<StepKind::migrate_slow_target>(),
          make_migrate_handler<StepKind::migrate_reset>()};
}

std::vector<MessageHandler> migrate_messages() {
  return {make_message_handler<protocol::ReplyMessage, on_target_reply>(),
          make_message_handler<protocol::Disconnected, on_peer_disconnected>()};
}

}  // namespace slotlab::node
