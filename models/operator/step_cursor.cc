#include "models/operator/step_cursor.h"

#include "sim/base/text.h"

namespace slotlab::oper {
namespace {

using protocol::Reply;
using Purpose = Request::Purpose;
using Result = StepCursor::Result;

// MIGRATE reports the first error of a batch, and still moves the other keys.
// SOURCE: Redis 7.0.15, migrateCommand in src/cluster.c.
constexpr std::string_view kDuplicateError = "ERR Target instance replied with error: BUSYKEY";

// Returns the commands that read and delete the losing copy of the current key. WATCH ensures that
// only the copy that was read is deleted, however late the command arrives, and the second BUSYKEY
// shows that this copy is still a duplicate. MIGRATE REPLACE has no such protection: a source that
// executes it after a pause and a failover overwrites newer data.
std::vector<Request> make_resolution(const Step& step, const StepCursor& cursor,
                                     const std::vector<std::string>& migrate_options = {}) {
  const MigrateKeys& move = *step.move;
  const bool keeps_source = move.duplicates == OnDuplicate::keep_source;
  const std::string& loser = keeps_source ? move.to.value : move.from.value;
  const CommandArg key = key_arg(cursor.keys.back());
  std::vector<Request> requests;
  const auto add = [&](Purpose purpose, std::vector<CommandArg> args) {
    requests.push_back({purpose, loser, std::move(args)});
  };
  const auto add_asking = [&](Purpose purpose, std::vector<CommandArg> args) {
    add(Purpose::prepare, {"ASKING"});
    add(purpose, std::move(args));
  };
  if (step.each_database) add(Purpose::prepare, {"SELECT", std::to_string(cursor.database())});
  add_asking(Purpose::prepare, {"WATCH", key});
  requests.push_back({Purpose::migrate, move.from.value,
                      make_migrate_args(move, {key.text}, migrate_options, cursor.database())});
  add_asking(Purpose::read_ttl, {"PTTL", key});
  add_asking(Purpose::read_value, {"DUMP", key});
  add_asking(Purpose::prepare, {"MULTI"});
  add(Purpose::delete_copy, {"DEL", key});
  add(Purpose::delete_copy, {"EXEC"});
  return requests;
}

bool is_valid_reply(Purpose purpose, const Reply& reply) {
  switch (purpose) {
    case Purpose::command:
      return !reply.is_error();
    case Purpose::list_databases:
      return reply.type == Reply::Type::bulk && reply.text.starts_with("# Keyspace");
    case Purpose::prepare:
      return reply == Reply::ok();
    case Purpose::list_keys:
      return reply.type == Reply::Type::array;
    case Purpose::migrate:
      return reply == Reply::ok() || reply == Reply::status("NOKEY");
    case Purpose::read_value:
      return reply.type == Reply::Type::bulk || reply.type == Reply::Type::nil;
    case Purpose::read_ttl:
      return reply.type == Reply::Type::integer;
    case Purpose::delete_copy:  // after an aborted EXEC, the key is listed again
      return reply == Reply::status("QUEUED") || reply.type == Reply::Type::nil ||
             (reply.items.size() == 1 && reply.items.front().type == Reply::Type::integer);
  }
  return false;
}

// Database 0 is always visited, and last.
Result read_databases(const std::string& keyspace, StepCursor& cursor) {
  cursor.databases = {0};
  for (const std::string_view line : split_whitespace(keyspace)) {
    if (!line.starts_with("db")) continue;
    const auto database = read_digits<std::uint32_t>(line.substr(2, line.find(':') - 2));
    if (!database) return Result::failed;
    if (*database != 0) cursor.databases.push_back(*database);
  }
  return Result::more;
}

Result finish_database(StepCursor& cursor) {
  if (cursor.databases.size() <= 1) return Result::finished;
  cursor.databases.pop_back();
  cursor.selected = false;
  return Result::more;
}

Result finish_keys(StepCursor& cursor) {
  cursor.keys.resize(cursor.one_by_one ? cursor.keys.size() - 1 : 0);
  cursor.one_by_one = !cursor.keys.empty();
  cursor.resolving = 0;
  return Result::more;
}

}  // namespace

Purpose StepCursor::next_purpose(const Step& step) const {
  if (step.each_database && databases.empty()) return Purpose::list_databases;
  if (step.each_database && !selected) return Purpose::prepare;
  if (!step.move) return Purpose::command;
  if (resolving > 0) return make_resolution(step, *this)[resolving - 1u].purpose;
  return keys.empty() ? Purpose::list_keys : Purpose::migrate;
}

Request StepCursor::next_request(const Step& step,
                                 const std::vector<std::string>& migrate_options) const {
  if (resolving > 0) return make_resolution(step, *this, migrate_options)[resolving - 1u];
  const std::string& node = step.to.value;
  const Purpose purpose = next_purpose(step);
  switch (purpose) {
    case Purpose::list_databases:
      return {purpose, node, {"INFO", "keyspace"}};
    case Purpose::prepare:
      return {purpose, node, {"SELECT", std::to_string(database())}};
    case Purpose::list_keys:
      return {purpose, node, make_getkeys_args(*step.move)};
    case Purpose::migrate:
      return {purpose, node,
              make_migrate_args(*step.move, one_by_one ? std::vector{keys.back()} : keys,
                                migrate_options, database())};
    default:
      return {purpose, node, step.send->args};
  }
}

Result StepCursor::advance(const Step& step, const Reply& reply) {
  const Purpose purpose = next_purpose(step);
  if (purpose == Purpose::migrate && step.move->duplicates != OnDuplicate::fail &&
      reply.is_error() && reply.text.starts_with(kDuplicateError)) {
    if (one_by_one || keys.size() == 1) ++resolving;
    one_by_one = true;
    return Result::more;
  }
  if (!is_valid_reply(purpose, reply)) return Result::failed;
  if (resolving > 0 && purpose != Purpose::migrate) {
    return ++resolving > make_resolution(step, *this).size() ? finish_keys(*this) : Result::more;
  }
  switch (purpose) {
    case Purpose::list_databases:
      return read_databases(reply.text, *this);
    case Purpose::prepare:
      selected = true;
      return Result::more;
    case Purpose::list_keys:
      for (const Reply& item : reply.items) keys.push_back(item.text);
      return keys.empty() ? finish_database(*this) : Result::more;
    case Purpose::migrate:
      return finish_keys(*this);
    default:
      return finish_database(*this);
  }
}

}  // namespace slotlab::oper
