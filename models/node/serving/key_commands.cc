// Commands on keys of any type. See Expiry for the value that TTL returns.
#include <fmt/format.h>

#include "models/node/replies.h"
#include "models/node/serving/commands.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

constexpr std::int64_t kDatabases = 16;  // the server's default

// The conditional options of EXPIRE (7.0 and later).
struct ExpireCondition {
  bool nx = false, xx = false, gt = false, lt = false;
};

std::optional<Reply> parse_expire_condition(const Context& context, const Args& args,
                                            ExpireCondition& condition) {
  if (args.size() > 3 && !context.rule(Rule::extended_command_options)) {
    return wrong_number_of_arguments(to_lower(args[0]));
  }
  for (std::size_t i = 3; i < args.size(); ++i) {
    const std::string arg = to_lower(args[i]);
    if (arg != "nx" && arg != "xx" && arg != "gt" && arg != "lt") {
      return err(fmt::format("Unsupported option {}", args[i]));
    }
    condition.nx |= arg == "nx";
    condition.xx |= arg == "xx";
    condition.gt |= arg == "gt";
    condition.lt |= arg == "lt";
  }
  if (condition.nx && (condition.xx || condition.gt || condition.lt)) {
    return err("NX and XX, GT or LT options at the same time are not compatible");
  }
  if (condition.gt && condition.lt)
    return err("GT and LT options at the same time are not compatible");
  return std::nullopt;
}

bool allows(const ExpireCondition& condition, std::uint64_t before, std::uint64_t after) {
  if (condition.nx && before != 0) return false;
  if (condition.xx && before == 0) return false;
  if (condition.gt && (before == 0 || after <= before)) return false;
  return !condition.lt || before == 0 || after < before;
}

Reply del(Context& context, const Args& args) {
  std::int64_t count = 0;
  for (std::size_t i = 1; i < args.size(); ++i) {
    if (read_key(context, args[i]) == nullptr) continue;
    remove_key(context, args[i]);
    ++count;
  }
  return Reply::integer(count);
}

Reply exists(Context& context, const Args& args) {
  std::int64_t count = 0;
  for (std::size_t i = 1; i < args.size(); ++i) {
    if (read_key(context, args[i]) != nullptr) ++count;
  }
  return Reply::integer(count);
}

Reply type_command(Context& context, const Args& args) {
  return Reply::status(read_key(context, args[1]) == nullptr ? "none" : "string");
}

Reply ttl(Context& context, const Args& args) {
  if (read_key(context, args[1]) == nullptr) return Reply::integer(-2);
  if (!is_volatile(context, args[1])) return Reply::integer(-1);
  const auto ms = static_cast<std::int64_t>(get_ttl(context, args[1]));
  return Reply::integer(equals_ignore_case(args[0], "PTTL") ? ms : (ms + 500) / 1000);
}

Reply expire(Context& context, const Args& args) {
  ExpireCondition condition;
  if (auto rejection = parse_expire_condition(context, args, condition))
    return *std::move(rejection);
  const auto number = read_number<std::int64_t>(args[2]);
  if (!number) return not_an_integer();
  const std::int64_t unit = equals_ignore_case(args[0], "PEXPIRE") ? 1 : 1000;
  if (*number > kMaxMilliseconds / unit || *number < INT64_MIN / unit) {
    return err(fmt::format("invalid expire time in '{}' command", to_lower(args[0])));
  }
  if (read_key(context, args[1]) == nullptr) return Reply::integer(0);
  const auto ttl_ms = static_cast<std::uint64_t>(*number > 0 ? *number * unit : 0);
  if (!allows(condition, get_ttl(context, args[1]), ttl_ms)) return Reply::integer(0);
  if (ttl_ms == 0) {
    remove_key(context, args[1]);
  } else {
    set_ttl(context, args[1], ttl_ms);
  }
  return Reply::integer(1);
}

Reply persist(Context& context, const Args& args) {
  if (read_key(context, args[1]) == nullptr || !is_volatile(context, args[1])) {
    return Reply::integer(0);
  }
  set_ttl(context, args[1], 0);
  return Reply::integer(1);
}

Reply rename(Context& context, const Args& args) {
  const bool only_new = equals_ignore_case(args[0], "RENAMENX");
  const std::string* value = read_key(context, args[1]);
  if (value == nullptr) return err("no such key");
  if (args[1] == args[2]) return only_new ? Reply::integer(0) : Reply::ok();
  if (only_new && read_key(context, args[2]) != nullptr) return Reply::integer(0);
  StoredValue stored{.value = *value, .ttl_ms = get_ttl(context, args[1])};
  store_key(context, args[2], std::move(stored));
  remove_key(context, args[1]);
  return only_new ? Reply::integer(1) : Reply::ok();
}

Reply copy(Context& context, const Args& args) {
  bool replace = false;
  std::int64_t database = 0;
  for (std::size_t i = 3; i < args.size(); ++i) {
    if (equals_ignore_case(args[i], "REPLACE")) {
      replace = true;
    } else if (equals_ignore_case(args[i], "DB") && i + 1 < args.size()) {
      const auto number = read_number<std::int64_t>(args[++i]);
      if (!number) return not_an_integer();
      if (*number < 0 || *number >= kDatabases) return err("DB index is out of range");
      database = *number;
    } else {
      return err("syntax error");
    }
  }
  if (database != 0) return err("Copying to another database is not allowed in cluster mode");
  if (args[1] == args[2]) return err("source and destination objects are the same");
  const std::string* value = read_key(context, args[1]);
  if (value == nullptr) return Reply::integer(0);
  if (!replace && read_key(context, args[2]) != nullptr) return Reply::integer(0);
  store_key(context, args[2], {.value = *value, .ttl_ms = get_ttl(context, args[1])});
  return Reply::integer(1);
}

Reply encoding(Context& context, const Args& args) {
  const std::string* value = read_key(context, args[2]);
  if (value == nullptr) return Reply::nil();
  const std::size_t embedded = context.rule(Rule::longer_strings_embedded) ? 44 : 39;
  if (read_number<std::int64_t>(*value)) return Reply::bulk("int");
  return Reply::bulk(value->size() <= embedded ? "embstr" : "raw");
}

Reply sort(Context& context, const Args& args) {
  if (read_key(context, args[1]) == nullptr) return Reply::array({});
  return Reply::error("WRONGTYPE Operation against a key holding the wrong kind of value");
}

}  // namespace

std::vector<CommandSpec> key_commands() {
  constexpr auto k70 = Release::redis_7_0;
  return {many_keys({"del", -2, "w", del}),
          since(k70, many_keys({"unlink", -2, "w", del})),
          many_keys({"exists", -2, "r", exists}),
          since(k70, many_keys({"touch", -2, "r", exists})),
          one_key({"type", 2, "r", type_command}),
          one_key({"ttl", 2, "r", ttl}),
          one_key({"pttl", 2, "r", ttl}),
          one_key({"expire", -3, "w", expire}),
          one_key({"pexpire", -3, "w", expire}),
          one_key({"persist", 2, "w", persist}),
          many_keys({"rename", 3, "w", rename}, 2),
          many_keys({"renamenx", 3, "w", rename}, 2),
          since(k70, many_keys({"copy", -3, "wd", copy}, 2)),
          one_key({"sort", -2, "wd", sort}),  // no key holds a list
          since(k70, one_key({"sort_ro", -2, "r", sort})),
          with_args({"object|encoding", 3, "r", encoding}, ArgKind::keys, 2, 2)};
}

}  // namespace slotlab::node
