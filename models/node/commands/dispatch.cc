// Pre-execution checks and MULTI/EXEC.
#include "models/node/commands/dispatch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/commands/command_table.h"
#include "models/node/failover/manual.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

using protocol::Rule;
using protocol::Text;

Reply unknown_command(const Context& context, const Words& words) {
  const std::string_view name = std::string_view(words[0]).substr(0, 128);
  if (words.size() == 1) return err(say(context, Text::unknown_lone_command, {name}));
  std::string args;
  for (std::size_t i = 1; i < words.size() && args.size() < 128; ++i) {
    args += fmt::format("'{}' ", std::string_view(words[i]).substr(0, 128 - args.size()));
  }
  return err(say(context, Text::unknown_command, {name, args}));
}

Connection& connection_of(Context& context) { return context.memory().connections[context.caller]; }

void end_transaction(Connection& connection) {
  connection.in_multi = connection.dirty_exec = connection.dirty_cas = false;
  connection.queue.clear();
  connection.watched.clear();
}

// Checks the command name and arity, and the subcommand if the release's command table lists it.
std::optional<Reply> check_words(const Context& context, const CommandRow* row,
                                 const Words& words) {
  if (row == nullptr) return unknown_command(context, words);
  if (!has_arity(*row, words)) {
    return wrong_number_of_arguments(row->name);
  }
  if (row->has('o') && words.size() > 1 && context.rule(Rule::subcommands_in_table)) {
    return check_subcommand_words(context, words);
  }
  return std::nullopt;
}

Reply exec(Context& context, const Words& words);
bool is_exec(const CommandRow& row) { return row.run == exec; }

// Checks for a cluster redirection. Redis 3.0 checks the cluster state first.
std::optional<Reply> check_routing(const Context& context, const CommandRow& row,
                                   const Words& words, const Connection& connection) {
  const bool routed_exec = is_exec(row) && context.rule(Rule::exec_reroutes);
  if (!may_have_keys(row) && !routed_exec) return std::nullopt;
  if (context.rule(Rule::cluster_down_checked_first) && !context.state.memory.state_ok) {
    return Reply::error("CLUSTERDOWN The cluster is down");
  }
  if (!routed_exec) {
    RoutedRequest request = request_of(row, words);
    request.queued = connection.in_multi && !row.has('m');
    return route(context, request, connection);
  }
  if (!connection.in_multi) return std::nullopt;
  return route(context, request_of_queue(context, connection.queue), connection);
}

bool may_write(const Context& context, const CommandRow& row, const Connection& connection) {
  return row.has('w') || (is_exec(row) && connection.in_multi &&
                          request_of_queue(context, connection.queue).writes_inside);
}

// Rejects writes on a replica.
std::optional<Reply> check_replica(const Context& context, const CommandRow& row,
                                   const Connection& connection) {
  if (!context.state.config.nodes.at(context.me()).replica) return std::nullopt;
  if (!may_write(context, row, connection)) return std::nullopt;
  return Reply::error(fmt::format("READONLY You can't write against a read only {}.",
                                  context.settings.dialect.text(Text::replica)));
}

// A RESP2 subscriber is limited to a few commands because it cannot distinguish other replies from
// published messages.
std::optional<Reply> check_subscriber(const CommandRow& row, const Connection& connection) {
  if (connection.subscriptions.empty() || connection.protocol > 2 || row.has('s')) {
    return std::nullopt;
  }
  return err(
      fmt::format("Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
                  "RESET are allowed in this context",
                  row.name));
}

// A rejected command flags the transaction as failed. A rejected EXEC discards the transaction and
// returns EXECABORT, even outside MULTI.
Reply refuse(const CommandRow* row, Connection& connection, Reply reply) {
  if (row != nullptr && is_exec(*row)) {
    end_transaction(connection);
    const std::size_t code = reply.text.starts_with("ERR ") ? 4 : 0;
    return Reply::error("EXECABORT Transaction discarded because of: " + reply.text.substr(code));
  }
  if (connection.in_multi) connection.dirty_exec = true;
  return reply;
}

Reply redirect(const CommandRow& row, Connection& connection, Reply reply) {
  if (is_exec(row)) {
    end_transaction(connection);
  } else if (connection.in_multi) {
    connection.dirty_exec = true;
  }
  return reply;
}

// Runs queued commands without routing them again. Returns nullopt if one of them starts a MIGRATE;
// the remaining commands then run when it ends.
std::optional<Reply> run_queue(Context& context, const std::vector<Words>& queue,
                               std::vector<Reply> replies) {
  context.in_exec = true;
  for (std::size_t i = 0; i < queue.size(); ++i) {
    const CommandRow* row = find_command(context, queue[i][0]);
    Reply reply = row->run(context, queue[i]);
    if (context.reply_later) {
      Migration& migration = *context.memory().migration;
      migration.in_exec = true;
      migration.rest.assign(queue.begin() + static_cast<std::ptrdiff_t>(i) + 1, queue.end());
      migration.replies = std::move(replies);
      return std::nullopt;
    }
    replies.push_back(std::move(reply));
  }
  context.in_exec = false;
  return Reply::array(std::move(replies));
}

Reply asking(Context& context, const Words&) {
  connection_of(context).asking = true;
  return Reply::ok();
}

Reply set_readonly(Context& context, const Words& words) {
  connection_of(context).readonly = same_word(words[0], "READONLY");
  return Reply::ok();
}

Reply multi(Context& context, const Words&) {
  Connection& connection = connection_of(context);
  if (connection.in_multi) return err("MULTI calls can not be nested");
  connection.in_multi = true;
  return Reply::ok();
}

Reply exec(Context& context, const Words&) {
  Connection& connection = connection_of(context);
  if (!connection.in_multi) return err("EXEC without MULTI");
  const Connection before = connection;
  end_transaction(connection);
  if (before.dirty_exec) {
    return Reply::error("EXECABORT Transaction discarded because of previous errors.");
  }
  if (before.dirty_cas) return Reply::nil().as(Reply::Shape::items);
  return run_queue(context, before.queue, {}).value_or(Reply::nil());
}

Reply discard(Context& context, const Words&) {
  Connection& connection = connection_of(context);
  if (!connection.in_multi) return err("DISCARD without MULTI");
  end_transaction(connection);
  return Reply::ok();
}

Reply watch(Context& context, const Words& words) {
  Connection& connection = connection_of(context);
  if (connection.in_multi) return err("WATCH inside MULTI is not allowed");
  connection.watched.insert(words.begin() + 1, words.end());
  return Reply::ok();
}

Reply unwatch(Context& context, const Words&) {
  Connection& connection = connection_of(context);
  connection.watched.clear();
  connection.dirty_cas = false;
  return Reply::ok();
}

Reply reset_connection(Context& context, const Words&) {
  connection_of(context) = {};
  return Reply::status("RESET");
}

void postpone(Context& context, const Words& words, std::string_view why) {
  context.memory().waiting.push_back({.caller = context.caller, .words = words});
  context.reply_later = true;
  context.effects.note(fmt::format("{}: command postponed", why));
}

Reply process(Context& context, const CommandRow* row, const Words& words, Connection& connection) {
  if (auto refused = check_words(context, row, words)) {
    return refuse(row, connection, *std::move(refused));
  }
  if (auto refused = check_routing(context, *row, words, connection)) {
    return redirect(*row, connection, *std::move(refused));
  }
  if (auto refused = check_replica(context, *row, connection)) {
    return refuse(row, connection, *std::move(refused));
  }
  if (auto refused = check_subscriber(*row, connection)) {
    return refuse(row, connection, *std::move(refused));
  }
  if (writes_are_paused(context.state) && may_write(context, *row, connection)) {
    postpone(context, words,
             pauses_writers(context.state.jobs) ? "paused for a slot handoff"
                                                : "paused for a manual failover");
    return Reply::nil();
  }
  if (connection.in_multi && !row->has('m')) {
    const bool lost = connection.dirty_exec || connection.dirty_cas;
    if (!lost) connection.queue.push_back(words);  // only queued commands affect EXEC routing
    return Reply::status("QUEUED");
  }
  return row->run(context, words);
}

// ASKING applies to the next command, even one that fails, or until the end of a transaction.
void end_asking(const CommandRow* row, Connection& connection) {
  const bool is_asking = row != nullptr && row->run == asking;
  if (!is_asking && !connection.in_multi) connection.asking = false;
}

void forget_if_new(Context& context) {
  auto& connections = context.memory().connections;
  const auto at = connections.find(context.caller);
  if (at != connections.end() && at->second == Connection{}) connections.erase(at);
}

// Continues the enclosing transaction, if any, of a MIGRATE that ended with `reply`. Returns the
// reply for the client, or nullopt if the transaction starts another MIGRATE.
std::optional<Reply> go_on(Context& context, Migration ended, Reply reply) {
  if (!ended.in_exec) return reply;
  context.caller = ended.caller;
  context.reply_later = false;
  ended.replies.push_back(std::move(reply));
  auto rest = run_queue(context, ended.rest, std::move(ended.replies));
  end_asking(nullptr, connection_of(context));
  forget_if_new(context);
  return rest;
}

// Returns the reason to postpone the caller's next command, or an empty string. Commands on one
// connection stay in order, so a postponed command also blocks later ones.
std::string_view why_wait(const Context& context, const Caller& caller) {
  const Volatile& memory = context.state.memory;
  if (memory.migration) return "blocked in MIGRATE";
  const bool behind = std::ranges::any_of(
      memory.waiting, [&](const WaitingCommand& each) { return each.caller == caller; });
  return behind ? "an earlier command is pending" : "";
}

void run(Context& context, const Caller& caller, const Words& words) {
  context.caller = caller;
  context.reply_later = context.in_exec = false;
  if (const std::string_view why = why_wait(context, caller); !why.empty()) {
    return postpone(context, words, why);
  }
  Reply reply = serve(context, words);
  finish(context);
  if (!context.reply_later) answer(context, caller, std::move(reply));
}

void on_command(Context& context, Sender from, const protocol::Command& command) {
  run(context, {from.actor, command.connection, from.stream == protocol::kData}, command.words);
}

void on_hung_up(Context& context, Sender from, const protocol::HungUp& end) {
  const Caller caller{from.actor, end.connection, false};
  context.memory().connections.erase(caller);
  std::erase_if(context.memory().waiting,
                [&](const WaitingCommand& each) { return each.caller == caller; });
}

}  // namespace

Reply serve(Context& context, const Words& words) {
  if (words.empty()) {
    context.effects.note("empty command: a real server sends no reply");
    return err("empty command");
  }
  Connection& connection = connection_of(context);
  const CommandRow* row = find_command(context, words[0]);
  const std::size_t waiting = context.memory().waiting.size();
  Reply reply = process(context, row, words, connection);
  // A postponed command is processed again later and must keep its ASKING flag.
  if (context.memory().waiting.size() == waiting) end_asking(row, connection);
  forget_if_new(context);
  return reply;
}

void after_migrate(Context& context) {
  if (!context.migrated) return;
  Migration ended = *std::exchange(context.memory().migration, std::nullopt);
  Reply result = *std::exchange(context.migrated, std::nullopt);
  const Caller caller = ended.caller;
  std::optional<Reply> reply = go_on(context, std::move(ended), std::move(result));
  finish(context);
  if (reply) answer(context, caller, *std::move(reply));
}

void run_waiting(Context& context) {
  std::vector<WaitingCommand>& waiting = context.memory().waiting;
  while (!waiting.empty() && !context.memory().migration && !writes_are_paused(context.state)) {
    // Remove the later commands temporarily so that they do not block the first one.
    std::vector<WaitingCommand> later(waiting.begin() + 1, waiting.end());
    const WaitingCommand next = waiting.front();
    waiting.clear();
    run(context, next.caller, next.words);
    waiting.insert(waiting.end(), later.begin(), later.end());
  }
}

std::vector<CommandRow> connection_commands() {
  return {{"cluster", -2, "o", run_subcommand},
          {"client", -2, "o", run_subcommand},
          {"config", -2, "o", run_subcommand},
          naming({"object", -2, "ro", run_subcommand}, CommandRow::Names::keys, 2, 2),
          {"asking", 1, "", asking},
          {"readonly", 1, "", set_readonly},
          {"readwrite", 1, "", set_readonly},
          {"multi", 1, "m", multi},
          {"exec", 1, "m", exec},
          {"discard", 1, "m", discard},
          many_keys({"watch", -2, "m", watch}),
          {"unwatch", 1, "", unwatch},
          since(protocol::Release::redis_7_0, {"reset", 1, "ms", reset_connection})};
}

std::vector<MessageRow> client_messages() {
  return {message_row<protocol::Command, on_command>(),
          message_row<protocol::HungUp, on_hung_up>()};
}

}  // namespace slotlab::node
