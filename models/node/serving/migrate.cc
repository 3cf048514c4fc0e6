// The MIGRATE state machine.
#include "models/node/serving/migrate.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/node/serving/dump.h"
#include "models/node/serving/keyspace.h"
#include "models/node/step_codes.h"
#include "models/protocol/packet.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

using protocol::Rule;
using Phase = Migration::Phase;

// Connection IDs distinguish late replies on a closed connection from replies on the current one. A
// small range suffices: old replies have been consumed by the time an ID is reused.
constexpr std::uint8_t kConnections = 8;

constexpr sim::Duration kTick = sim::milliseconds(1);

struct Options {
  bool copy = false, replace = false;
  std::vector<std::string> keys;
  bool keyed = false;
  Words auth;  // the AUTH command to send, or empty
};

std::optional<Reply> read_options(const Context& context, const Words& words, Options& options) {
  const bool old = !context.rule(Rule::later_options);
  options.keys = {words[3]};
  for (std::size_t i = 6; i < words.size(); ++i) {
    const std::string word = lower(words[i]);
    const std::size_t left = words.size() - i - 1;
    if (word == "copy") {
      options.copy = true;
    } else if (word == "replace") {
      options.replace = true;
    } else if (word == "auth" && !old && left >= 1) {
      options.auth = {"AUTH", words[i + 1]};
      i += 1;
    } else if (word == "auth2" && !old && left >= 2) {
      options.auth = {"AUTH", words[i + 1], words[i + 2]};
      i += 2;
    } else if (word == "keys") {
      if (!words[3].empty()) {
        return err(
            "When using MIGRATE KEYS option, the key argument must be set to the empty string");
      }
      options.keyed = true;
      options.keys.assign(words.begin() + static_cast<std::ptrdiff_t>(i) + 1, words.end());
      return std::nullopt;
    } else {
      return err("syntax error");
    }
  }
  return std::nullopt;
}

sim::ActorId actor_at(const NodeSettings& settings, const std::string& ip,
                      const std::string& port) {
  const auto number = read_digits<std::uint16_t>(port);
  if (!number) return sim::kNoActor;
  const NodeId node = settings.directory.by_address(ip, *number);
  return node == kNoNode ? sim::kNoActor : settings.directory[node].actor;
}

// Returns the target's scenario name, or host:port from the arguments if it has none.
std::string name_at(const NodeSettings& settings, sim::ActorId actor, const Words& words) {
  for (const protocol::Identity& identity : settings.directory.identities) {
    if (identity.actor == actor) return identity.name;
  }
  return fmt::format("{}:{}", words[1], words[2]);
}

bool goes_to_myself(const NodeState& state, const NodeSettings& settings) {
  return state.memory.migration->target == settings.directory[state.config.me].actor;
}

Words restore_words(Context& context, const Migration& migration, const std::string& key,
                    std::uint64_t& inherited_ttl) {
  const std::uint64_t own = ttl_of(context, key);
  const bool inherits = own == 0 && !context.rule(Rule::migrate_ttl_per_key);
  const std::uint64_t ttl_ms = inherits ? inherited_ttl : own;
  inherited_ttl = ttl_ms;
  Words words = {"RESTORE-ASKING", key, std::to_string(ttl_ms),
                 payload_of(context.state.keys[migration.slot].at(key))};
  if (migration.replace) words.push_back("REPLACE");
  return words;
}

void send_words(Context& context, const Migration& migration, Words words) {
  auto message = std::make_shared<protocol::Command>();
  message->words = std::move(words);
  message->connection = context.memory().data_connection;
  context.effects.send(migration.target, protocol::kData, std::move(message));
}

// Pipelines all commands in one write.
void send_all(Context& context) {
  Migration& migration = *context.memory().migration;
  migration.phase = Phase::reading;
  migration.greeted = 0;
  for (const Words& greeting : migration.greeting) send_words(context, migration, greeting);
  std::uint64_t inherited_ttl = 0;
  for (const std::string& key : migration.keys) {
    send_words(context, migration, restore_words(context, migration, key, inherited_ttl));
  }
}

void close_connection(Context& context) {
  std::uint8_t& number = context.memory().data_connection;
  number = static_cast<std::uint8_t>((number + 1) % kConnections);
}

// Propagates all deletions to the replicas and the AOF together, at the end of the command.
Reply end_with(Context& context, Reply reply) {
  Migration& migration = *context.memory().migration;
  for (const auto& [key, stored] : migration.gone) {
    context.state.unlogged.erase(key);
    propagate_delete(context, migration.slot, key);
  }
  migration.gone.clear();
  return reply;
}

Reply target_error(const std::string& error) {
  return err(fmt::format("Target instance replied with error: {}", error));
}

Reply end_of_answers(Context& context) {
  const Migration& migration = *context.memory().migration;
  return end_with(context, migration.error.empty() ? Reply::ok() : target_error(migration.error));
}

Reply io_error(Context& context, std::string_view doing) {
  const Migration& migration = *context.memory().migration;
  if (migration.phase == Phase::reading) close_connection(context);
  if (!migration.error.empty() && migration.line_read) return end_of_answers(context);
  return end_with(context, Reply::error(fmt::format("IOERR error or timeout {}", doing)));
}

// Retries once, with all keys, if the connection was reset before the first reply for a key.
std::optional<Reply> on_broken(Context& context) {
  Migration& migration = *context.memory().migration;
  if (migration.line_read || migration.retried) {
    return io_error(context, "reading to target instance");
  }
  close_connection(context);
  migration.retried = true;
  migration.phase = Phase::connecting;
  migration.error.clear();
  migration.greeting_failed = false;
  context.effects.note("connection reset; resending all keys");
  return std::nullopt;
}

void on_greeting_answer(Migration& migration, const Reply& reply) {
  ++migration.greeted;
  if (!reply.is_error()) return;
  migration.greeting_failed = true;
  if (migration.error.empty()) migration.error = reply.text;
}

// Deletes an acknowledged key immediately. After an error reply the key is kept.
void on_key_answer(Context& context, const Reply& reply) {
  Migration& migration = *context.memory().migration;
  migration.line_read = true;
  const std::string key = migration.keys.front();
  migration.keys.erase(migration.keys.begin());
  if (reply.is_error()) {
    if (migration.error.empty()) migration.error = reply.text;
    return;
  }
  if (migration.greeting_failed || migration.copy) return;
  if (auto stored = remove_key_silently(context, migration.slot, key)) {
    migration.gone[key] = *std::move(stored);
  }
}

// The condition on which a MIGRATE is blocked. A MIGRATE to the node itself always times out,
// because the blocked node cannot reply.
enum class Awaits : std::uint8_t { myself, nobody, connection, answers };

Awaits awaits(const NodeState& state, const NodeSettings& settings) {
  if (goes_to_myself(state, settings)) return Awaits::myself;
  if (state.memory.migration->target == sim::kNoActor) return Awaits::nobody;
  const bool connecting = state.memory.migration->phase == Phase::connecting;
  return connecting ? Awaits::connection : Awaits::answers;
}

sim::EnabledStep outcome(const NodeState& state, StepKind kind, sim::Guard guard,
                         sim::Duration delay) {
  return {.code = make_step(kind),
          .guard = guard,
          .peer = state.memory.migration->target,
          .stream = protocol::kData,
          .delay_min = delay,
          .delay_max = delay};
}

sim::Duration timeout_of(const NodeState& state) {
  return sim::milliseconds(state.memory.migration->timeout_ms);
}

void offer_connection(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (awaits(state, settings) != Awaits::connection) return;
  out.push_back(outcome(state, StepKind::migrate_connects, sim::Guard::connects, {}));
}

void offer_refusal(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const Awaits what = awaits(state, settings);
  if (what != Awaits::nobody && what != Awaits::connection) return;
  const sim::Guard guard = what == Awaits::nobody ? sim::Guard::nothing : sim::Guard::dead;
  out.push_back(outcome(state, StepKind::migrate_is_refused, guard, kTick));
}

void offer_no_way(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (awaits(state, settings) != Awaits::connection) return;
  out.push_back(
      outcome(state, StepKind::migrate_finds_no_way, sim::Guard::cut_off, timeout_of(state)));
}

void offer_timeout(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const Awaits what = awaits(state, settings);
  if (what != Awaits::myself && what != Awaits::answers) return;
  const sim::Guard guard = what == Awaits::myself ? sim::Guard::nothing : sim::Guard::cut_off;
  out.push_back(outcome(state, StepKind::migrate_times_out, guard, timeout_of(state)));
}

void offer_giving_up(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (awaits(state, settings) != Awaits::answers) return;
  if (settings.slow_target_budget == sim::kNoBudget) return;
  out.push_back(
      outcome(state, StepKind::migrate_gives_up, sim::Guard::reachable, timeout_of(state)));
  out.back().budget = settings.slow_target_budget;
}

void offer_break(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (awaits(state, settings) != Awaits::answers) return;
  out.push_back(outcome(state, StepKind::migrate_breaks, sim::Guard::dead, kTick));
}

void take_migrate_step(Context& context, sim::StepCode code) {
  switch (step_kind(code)) {
    case StepKind::migrate_connects:
      return send_all(context);
    case StepKind::migrate_is_refused:
      context.migrated = io_error(context, "writing to target instance");
      return;
    case StepKind::migrate_finds_no_way:
      context.migrated = io_error(context, "connecting to the client");
      return;
    case StepKind::migrate_breaks:
      context.migrated = on_broken(context);
      return;
    default:
      context.migrated = io_error(context, "reading to target instance");
  }
}

std::string migrate_text(const NodeState& state, const NodeSettings&, sim::StepCode code) {
  const Migration& migration = *state.memory.migration;
  const std::string& target = migration.address;
  switch (step_kind(code)) {
    case StepKind::migrate_connects:
      return fmt::format("connects to {} and sends {} key(s)", target, migration.keys.size());
    case StepKind::migrate_is_refused:
      return fmt::format("connection to {} is refused", target);
    case StepKind::migrate_finds_no_way:
      return fmt::format("cannot connect to {}", target);
    case StepKind::migrate_times_out:
      return fmt::format("times out waiting for {}", target);
    case StepKind::migrate_gives_up:
      return fmt::format("times out waiting for {}, although it is reachable", target);
    default:
      return fmt::format("loses its connection to {}", target);
  }
}

void on_target_answer(Context& context, Sender from, const protocol::ReplyMessage& answer) {
  std::optional<Migration>& migration = context.memory().migration;
  if (!migration || migration->target != from.actor || migration->phase != Phase::reading ||
      answer.connection != context.memory().data_connection) {
    context.effects.note("reply ignored: the MIGRATE has ended");
    return;
  }
  if (migration->greeted < migration->greeting.size()) {
    on_greeting_answer(*migration, answer.reply);
  } else {
    on_key_answer(context, answer.reply);
  }
  if (migration->keys.empty()) context.migrated = end_of_answers(context);
}

void on_target_gone(Context& context, Sender from, const protocol::Disconnected&) {
  const std::optional<Migration>& migration = context.memory().migration;
  if (!migration || migration->target != from.actor || migration->phase != Phase::reading) return;
  context.migrated = on_broken(context);
}

Reply migrate(Context& context, const Words& words) {
  Options options;
  if (auto refused = read_options(context, words, options)) return *std::move(refused);
  const auto timeout = read_number<std::int64_t>(words[5]);
  const auto db = read_number<std::int64_t>(words[4]);
  if (!timeout || !db) return not_an_integer();
  Migration migration;
  migration.caller = context.caller;
  for (const std::string& key : options.keys) {
    if (read_key(context, key) != nullptr) migration.keys.push_back(key);
  }
  if (migration.keys.empty()) return Reply::status("NOKEY");
  migration.slot = *class_of_key(context.settings, migration.keys.front());
  migration.target = actor_at(context.settings, words[1], words[2]);
  migration.address = name_at(context.settings, migration.target, words);
  migration.keyed = options.keyed;
  migration.copy = options.copy;
  migration.replace = options.replace;
  migration.timeout_ms = *timeout <= 0 ? 1000 : static_cast<std::uint64_t>(*timeout);
  if (!options.auth.empty()) migration.greeting.push_back(options.auth);
  if (*db != 0) migration.greeting.push_back({"SELECT", std::to_string(*db)});
  context.memory().migration = std::move(migration);
  if (goes_to_myself(context.state, context.settings)) {
    context.memory().migration->phase = Phase::reading;  // connected, but blocked and cannot reply
  }
  context.reply_later = true;
  return Reply::nil();
}

}  // namespace

std::vector<CommandRow> migrate_commands() {
  return {{.name = "migrate",
           .arity = -6,
           .flags = "w",
           .run = migrate,
           .names = CommandRow::Names::migrate}};
}

std::span<const StepRow> migrate_steps() {
  static constexpr auto row = [](StepKind kind, decltype(StepRow::offer) offer) {
    return StepRow{kind, offer, take_migrate_step, migrate_text, true};
  };
  static constexpr StepRow kRows[] = {row(StepKind::migrate_connects, offer_connection),
                                      row(StepKind::migrate_is_refused, offer_refusal),
                                      row(StepKind::migrate_finds_no_way, offer_no_way),
                                      row(StepKind::migrate_times_out, offer_timeout),
                                      row(StepKind::migrate_gives_up, offer_giving_up),
                                      row(StepKind::migrate_breaks, offer_break)};
  return kRows;
}

std::vector<MessageRow> migrate_messages() {
  return {message_row<protocol::ReplyMessage, on_target_answer>(),
          message_row<protocol::Disconnected, on_target_gone>()};
}

}  // namespace slotlab::node
