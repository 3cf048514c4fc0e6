#include "models/node/commands/dispatch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/blocked_clients.h"
#include "models/node/commands/command_table.h"
#include "models/node/commands/replicated_setslot.h"
#include "models/node/failover/manual.h"
#include "models/node/modules.h"
#include "models/node/served_settings.h"
#include "models/protocol/node_names.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

Reply unknown_command(const Context& context, const Args& args) {
  const std::string_view name = std::string_view(args[0]).substr(0, 128);
  if (args.size() == 1)
    return err(format_dialect_text(context, ServerString::unknown_command_no_args, {name}));
  std::string quoted_args;
  for (std::size_t i = 1; i < args.size() && quoted_args.size() < 128; ++i) {
    quoted_args +=
        fmt::format("'{}' ", std::string_view(args[i]).substr(0, 128 - quoted_args.size()));
  }
  return err(format_dialect_text(context, ServerString::unknown_command, {name, quoted_args}));
}

void end_transaction(Connection& connection) {
  connection.in_multi = connection.dirty_exec = connection.dirty_cas = false;
  connection.queue.clear();
  connection.watched.clear();
}

// Checks the command name and arity, and the subcommand if the release's command table lists it.
std::optional<Reply> check_command_args(const Context& context, const CommandSpec* spec,
                                        const Args& args) {
  if (spec == nullptr) return unknown_command(context, args);
  if (!has_arity(*spec, args)) {
    return wrong_number_of_arguments(spec->name);
  }
  if (spec->has('o') && args.size() > 1 && context.rule(Rule::subcommands_in_table)) {
    return check_subcommand_args(context, args);
  }
  return std::nullopt;
}

Reply exec(Context& context, const Args& args);
bool is_exec(const CommandSpec& spec) { return spec.run == exec; }

// Checks for a cluster redirection. Redis 3.0 checks the cluster state first.
std::optional<Reply> check_routing(const Context& context, const CommandSpec& spec,
                                   const Args& args, const Connection& connection) {
  const bool routed_exec = is_exec(spec) && context.rule(Rule::exec_reroutes);
  if (!may_have_keys(spec) && !routed_exec) return std::nullopt;
  if (context.rule(Rule::cluster_down_checked_first) && !context.state.memory.state_ok) {
    return Reply::error("CLUSTERDOWN The cluster is down");
  }
  if (!routed_exec) {
    RoutedRequest request = make_request(spec, args);
    request.queued = connection.in_multi && !spec.has('m');
    return route(context, request, connection);
  }
  if (!connection.in_multi) return std::nullopt;
  return route(context, make_exec_request(context, connection.queue), connection);
}

bool may_write(const Context& context, const CommandSpec& spec, const Connection& connection) {
  return spec.has('w') || (is_exec(spec) && connection.in_multi &&
                           make_exec_request(context, connection.queue).has_queued_writes);
}

// SOURCE: Valkey 8.0.1, the MAY_REPLICATE flag in src/commands/cluster-setslot.json.
bool is_replicated_setslot(const Context& context, const CommandSpec& spec, const Args& args) {
  return spec.name == "cluster" && equals_ignore_case(args[1], "SETSLOT") &&
         context.rule(Rule::setslot_replicated_first);
}

// Rejects writes on a replica.
std::optional<Reply> check_replica(const Context& context, const CommandSpec& spec,
                                   const Connection& connection) {
  if (!context.my_record().replica) return std::nullopt;
  if (!may_write(context, spec, connection)) return std::nullopt;
  return Reply::error(fmt::format("READONLY You can't write against a read only {}.",
                                  context.settings.dialect.text(ServerString::replica)));
}

// A full master refuses the commands that can add data. Replicas ignore maxmemory.
// SOURCE: Redis 8.8.0, processCommand in src/server.c, with the policy noeviction. Redis 7.0 also
// refuses to queue a read, which is not modelled.
std::optional<Reply> check_memory(const Context& context, const CommandSpec& spec,
                                  const Connection& connection) {
  if (!context.state.memory.is_out_of_memory || context.my_record().replica) return std::nullopt;
  const auto adds_data = [&](const Args& args) { return find_command(context, args[0])->has('d'); };
  const bool is_denied =
      spec.has('d') || (is_exec(spec) && std::ranges::any_of(connection.queue, adds_data));
  if (!is_denied) return std::nullopt;
  return Reply::error("OOM command not allowed when used memory > 'maxmemory'.");
}

// A RESP2 subscriber is limited to a few commands because it cannot distinguish other replies from
// published messages.
std::optional<Reply> check_subscriber(const CommandSpec& spec, const Connection& connection) {
  if (connection.subscriptions.empty() || connection.protocol > 2 || spec.has('s')) {
    return std::nullopt;
  }
  return err(
      fmt::format("Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
                  "RESET are allowed in this context",
                  spec.name));
}

// A rejected command flags the transaction as failed. A rejected EXEC discards the transaction and
// returns EXECABORT, even outside MULTI.
Reply reject_command(const CommandSpec* spec, Connection& connection, Reply reply) {
  if (spec != nullptr && is_exec(*spec)) {
    end_transaction(connection);
    const std::size_t code = reply.text.starts_with("ERR ") ? 4 : 0;
    return Reply::error("EXECABORT Transaction discarded because of: " + reply.text.substr(code));
  }
  if (connection.in_multi) connection.dirty_exec = true;
  return reply;
}

Reply redirect(const CommandSpec& spec, Connection& connection, Reply reply) {
  if (is_exec(spec)) {
    end_transaction(connection);
  } else if (connection.in_multi) {
    connection.dirty_exec = true;
  }
  return reply;
}

// Runs queued commands without routing them again. Returns nullopt if one of them starts a MIGRATE;
// the remaining commands then run when it ends.
std::optional<Reply> run_queue(Context& context, const std::vector<Args>& queue,
                               std::vector<Reply> replies) {
  context.in_exec = true;
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const CommandSpec* spec = find_command(context, queue[i][0]);
    Reply reply = spec->run(context, queue[i]);
    if (context.memory().has_aborted && reply.is_error()) {
      context.in_exec = false;
      return reply;
    }
    if (context.reply_later) {
      Migration& migration = *context.memory().migration;
      migration.in_exec = true;
      migration.remaining_commands.assign(queue.begin() + static_cast<std::ptrdiff_t>(i) + 1,
                                          queue.end());
      migration.replies = std::move(replies);
      return std::nullopt;
    }
    replies.push_back(std::move(reply));
  }
  context.in_exec = false;
  return Reply::array(std::move(replies));
}

Reply asking(Context& context, const Args&) {
  context.connection().asking = true;
  return Reply::ok();
}

Reply set_readonly(Context& context, const Args& args) {
  context.connection().readonly = equals_ignore_case(args[0], "READONLY");
  return Reply::ok();
}

Reply multi(Context& context, const Args&) {
  Connection& connection = context.connection();
  if (connection.in_multi) return err("MULTI calls can not be nested");
  connection.in_multi = true;
  return Reply::ok();
}

Reply exec(Context& context, const Args&) {
  Connection& connection = context.connection();
  if (!connection.in_multi) return err("EXEC without MULTI");
  const Connection before = connection;
  end_transaction(connection);
  if (before.dirty_exec) {
    return Reply::error("EXECABORT Transaction discarded because of previous errors.");
  }
  if (before.dirty_cas) return Reply::nil().as(Reply::WireType::null_array);
  return run_queue(context, before.queue, {}).value_or(Reply::nil());
}

Reply discard(Context& context, const Args&) {
  Connection& connection = context.connection();
  if (!connection.in_multi) return err("DISCARD without MULTI");
  end_transaction(connection);
  return Reply::ok();
}

Reply watch(Context& context, const Args& args) {
  Connection& connection = context.connection();
  if (connection.in_multi) return err("WATCH inside MULTI is not allowed");
  connection.watched.insert(args.begin() + 1, args.end());
  return Reply::ok();
}

Reply unwatch(Context& context, const Args&) {
  Connection& connection = context.connection();
  connection.watched.clear();
  connection.dirty_cas = false;
  return Reply::ok();
}

Reply reset_connection(Context& context, const Args&) {
  context.connection() = {};
  return Reply::status("RESET");
}

void postpone(Context& context, const Args& args) {
  context.memory().waiting.push_back({.caller = context.caller, .args = args});
  context.reply_later = true;
}

Reply process(Context& context, const CommandSpec* spec, const Args& args, Connection& connection) {
  if (auto rejection = check_command_args(context, spec, args)) {
    return reject_command(spec, connection, *std::move(rejection));
  }
  if (connection.auth == Connection::Auth::pending && !spec->has('n')) {
    return reject_command(spec, connection, Reply::error("NOAUTH Authentication required."));
  }
  context.command = spec->name;
  if (auto rejection = check_routing(context, *spec, args, connection)) {
    return redirect(*spec, connection, *std::move(rejection));
  }
  if (auto rejection = check_memory(context, *spec, connection)) {
    return reject_command(spec, connection, *std::move(rejection));
  }
  if (auto rejection = check_replica(context, *spec, connection)) {
    return reject_command(spec, connection, *std::move(rejection));
  }
  if (auto rejection = check_subscriber(*spec, connection)) {
    return reject_command(spec, connection, *std::move(rejection));
  }
  const std::optional<ClientPause>& pause = context.memory().client_pause;
  const auto is_write = [&] {
    return may_write(context, *spec, connection) || is_replicated_setslot(context, *spec, args);
  };
  if (pause && (!pause->writes_only || is_write())) {
    postpone(context, args);
    context.record(Effect::wait);
    return Reply::nil();
  }
  if (writes_are_paused(context.state) && is_write()) {
    postpone(context, args);
    context.record(Effect::postpone,
                   pauses_writes(context.state.jobs) ? Trigger::atomic : Trigger::manual);
    return Reply::nil();
  }
  if (connection.in_multi && !spec->has('m')) {
    const bool aborted = connection.dirty_exec || connection.dirty_cas;
    if (!aborted) connection.queue.push_back(args);  // only queued commands affect EXEC routing
    return Reply::status("QUEUED");
  }
  return spec->run(context, args);
}

// ASKING applies to the next command, even one that fails, or until the end of a transaction.
void clear_asking(const CommandSpec* spec, Connection& connection) {
  const bool is_asking = spec != nullptr && spec->run == asking;
  if (!is_asking && !connection.in_multi) connection.asking = false;
}

void erase_default_connection(Context& context) {
  auto& connections = context.memory().connections;
  const auto at = connections.find(context.caller);
  if (at != connections.end() && at->second == Connection{}) connections.erase(at);
}

// Continues the enclosing transaction, if any, of a MIGRATE that ended with `reply`. Returns the
// reply for the client, or nullopt if the transaction starts another MIGRATE.
std::optional<Reply> resume_transaction(Context& context, Migration ended, Reply reply) {
  if (!ended.in_exec) return reply;
  context.caller = ended.caller;
  context.reply_later = false;
  ended.replies.push_back(std::move(reply));
  auto rest = run_queue(context, ended.remaining_commands, std::move(ended.replies));
  clear_asking(nullptr, context.connection());
  erase_default_connection(context);
  return rest;
}

// Commands on one connection stay in order, so a postponed command also blocks later ones.
bool has_postponed_command(const Context& context, const Caller& caller) {
  return std::ranges::any_of(context.state.memory.waiting,
                             [&](const WaitingCommand& each) { return each.caller == caller; });
}

void run(Context& context, const Caller& caller, const Args& args) {
  context.caller = caller;
  context.reply_later = context.in_exec = false;
  if (context.state.memory.migration) {
    context.record(Effect::postpone, Trigger::migrate);
    return postpone(context, args);
  }
  if (has_postponed_command(context, caller)) {
    context.record(Effect::wait, Trigger::command);
    return postpone(context, args);
  }
  Reply reply = serve(context, args);
  before_sleep(context);
  if (!context.reply_later) send_reply(context, caller, std::move(reply));
}

void run_postponed(Context& context, const WaitingCommand& command) {
  if (command.job_message) {
    const sim::Message& message = *command.job_message->message;
    find_handler(message).receive(context, {command.caller.actor, protocol::kMigration}, message);
    before_sleep(context);
  } else if (command.is_replicated) {
    finish_setslot(context, command.caller, command.args);
  } else {
    run(context, command.caller, command.args);
  }
}

// A connection that was used while there was no password stays authenticated.
void require_authentication(const NodeSettings& settings, Connection& connection) {
  if (connection.auth == Connection::Auth::done) return;
  connection.auth =
      requires_password(settings) ? Connection::Auth::pending : Connection::Auth::done;
}

void on_command(Context& context, Sender from, const protocol::Command& command) {
  const Caller caller{from.actor, command.connection, from.stream == protocol::kData};
  auto& connections = context.memory().connections;
  if (command.external) {
    require_authentication(context.settings, connections[caller]);
  } else if (const auto shared = connections.find(caller); shared != connections.end()) {
    shared->second.auth = Connection::Auth::not_required;  // MIGRATE reuses its connection
  }
  run(context, caller, command.args);
}

void on_connection_closed(Context& context, Sender from, const protocol::ConnectionClosed& end) {
  const Caller caller{from.actor, end.connection, false};
  context.memory().connections.erase(caller);
  std::erase_if(context.memory().waits,
                [&](const auto& entry) { return entry.second.caller == caller; });
  std::erase_if(context.memory().waiting,
                [&](const WaitingCommand& each) { return each.caller == caller; });
}

}  // namespace

Reply serve(Context& context, const Args& args) {
  if (args.empty()) return err("empty command");  // A server sends no reply.
  Connection& connection = context.connection();
  const CommandSpec* spec = find_command(context, args[0]);
  const std::size_t waiting = context.memory().waiting.size();
  const std::uint64_t offset = context.memory().offset;
  Reply reply = process(context, spec, args, connection);
  update_write_offset(context, context.caller, context.memory().offset != offset);
  // A postponed command is processed again later and must keep its ASKING flag.
  if (context.memory().waiting.size() == waiting) clear_asking(spec, connection);
  erase_default_connection(context);
  return reply;
}

void resume_after_migrate(Context& context) {
  if (!context.migrate_reply) return;
  Migration ended = *std::exchange(context.memory().migration, std::nullopt);
  Reply result = *std::exchange(context.migrate_reply, std::nullopt);
  const Caller caller = ended.caller;
  const std::uint64_t offset = context.memory().offset;
  std::optional<Reply> reply = resume_transaction(context, std::move(ended), std::move(result));
  update_write_offset(context, caller, context.memory().offset != offset);
  before_sleep(context);
  if (reply) send_reply(context, caller, *std::move(reply));
}

void run_postponed_commands(Context& context) {
  std::vector<WaitingCommand>& waiting = context.memory().waiting;
  while (!waiting.empty() && !context.memory().migration && !writes_are_paused(context.state)) {
    // Remove the later commands temporarily so that they do not block the first one.
    std::vector<WaitingCommand> later(waiting.begin() + 1, waiting.end());
    const WaitingCommand next = waiting.front();
    waiting.clear();
    run_postponed(context, next);
    append_range(waiting, later);
  }
  redirect_blocked_clients(context);
}

std::vector<CommandSpec> connection_commands() {
  return {{"cluster", -2, "o", run_subcommand},
          {"client", -2, "o", run_subcommand},
          {"config", -2, "o", run_subcommand},
          {"script", -2, "o", run_subcommand},
          with_args({"object", -2, "ro", run_subcommand}, ArgKind::keys, 2, 2),
          {"asking", 1, "", asking},
          {"readonly", 1, "", set_readonly},
          {"readwrite", 1, "", set_readonly},
          {"multi", 1, "m", multi},
          {"exec", 1, "m", exec},
          {"discard", 1, "m", discard},
          many_keys({"watch", -2, "m", watch}),
          {"unwatch", 1, "", unwatch},
          since(Release::redis_7_0, {"reset", 1, "msn", reset_connection})};
}

std::vector<MessageHandler> client_messages() {
  return {make_message_handler<protocol::Command, on_command>(),
          make_message_handler<protocol::ConnectionClosed, on_connection_closed>()};
}

}  // namespace slotlab::node
