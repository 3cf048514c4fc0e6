// String commands. Values are stored as bytes and parsed as integers on demand.

#include <limits>

#include "models/node/replies.h"
#include "models/node/served_settings.h"
#include "models/node/serving/commands.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kMin = std::numeric_limits<std::int64_t>::min();

Reply value_reply(const std::string* value) {
  return value == nullptr ? Reply::nil() : Reply::bulk(*value);
}

struct SetOptions {
  bool nx = false, xx = false, keep_ttl = false, get = false;
  std::optional<std::uint64_t> ttl_ms;  // 0: the deadline has passed
};

// Parses the value of `option` (ex, px, exat or pxat) into options.ttl_ms, or returns an error
// reply.
std::optional<Reply> read_ttl(const Context& context, std::string_view option,
                              const std::string& arg, SetOptions& options) {
  const auto number = read_number<std::int64_t>(arg);
  if (!number) return not_an_integer();
  const std::int64_t unit = option.starts_with("ex") ? 1000 : 1;
  if (*number <= 0 || *number > kMaxMilliseconds / unit) {
    return err(format_dialect_text(context, ServerString::invalid_expiry));
  }
  options.ttl_ms = static_cast<std::uint64_t>(*number * unit);
  if (!option.ends_with("at")) return std::nullopt;
  if (!context.settings.served) return not_modelled("an absolute expiry time");
  *options.ttl_ms -= std::min(*options.ttl_ms, context.settings.served->unix_time_ms());
  return std::nullopt;
}

std::optional<Reply> read_options(const Context& context, const Args& args, SetOptions& options) {
  const bool legacy = !context.rule(Rule::extended_command_options);
  std::optional<std::size_t> ttl_at;
  std::string ttl_option;
  for (std::size_t i = 3; i < args.size(); ++i) {
    const std::string arg = to_lower(args[i]);
    const bool sets_ttl =
        arg == "ex" || arg == "px" || (!legacy && (arg == "exat" || arg == "pxat"));
    if (arg == "nx" && !options.xx) {
      options.nx = true;
    } else if (arg == "xx" && !options.nx) {
      options.xx = true;
    } else if (arg == "get" && !legacy) {
      options.get = true;
    } else if (arg == "keepttl" && !legacy && !ttl_at) {
      options.keep_ttl = true;
    } else if (sets_ttl && i + 1 < args.size() && !options.keep_ttl &&
               (!ttl_at || arg == ttl_option)) {
      ttl_option = arg;
      ttl_at = ++i;
    } else {
      return err("syntax error");
    }
  }
  return ttl_at ? read_ttl(context, ttl_option, args[*ttl_at], options) : std::nullopt;
}

// Stores the signed increment of INCR, DECR, INCRBY or DECRBY in `out`, or returns an error reply.
std::optional<Reply> parse_increment(const Args& args, std::int64_t& out) {
  const std::string name = to_lower(args[0]);
  out = 1;
  if (args.size() > 2) {
    const auto number = read_number<std::int64_t>(args[2]);
    if (!number) return not_an_integer();
    out = *number;
  }
  if (!name.starts_with("decr")) return std::nullopt;
  if (out == kMin) return err("decrement would overflow");
  out = -out;
  return std::nullopt;
}

Reply get(Context& context, const Args& args) { return value_reply(read_key(context, args[1])); }

Reply set(Context& context, const Args& args) {
  SetOptions options;
  if (auto rejection = read_options(context, args, options)) return *std::move(rejection);
  const std::string* before = read_key(context, args[1]);
  const Reply old = value_reply(before);
  if ((options.nx && before != nullptr) || (options.xx && before == nullptr)) {
    return options.get ? old : Reply::nil();
  }
  const std::uint64_t kept = options.keep_ttl ? get_ttl(context, args[1]) : 0;
  if (options.ttl_ms == 0U) {
    remove_key(context, args[1]);
  } else {
    store_key(context, args[1], {.value = args[2], .ttl_ms = options.ttl_ms.value_or(kept)});
  }
  return options.get ? old : Reply::ok();
}

Reply setnx(Context& context, const Args& args) {
  if (read_key(context, args[1]) != nullptr) return Reply::integer(0);
  store_key(context, args[1], {.value = args[2]});
  return Reply::integer(1);
}

Reply getset(Context& context, const Args& args) {
  const Reply old = value_reply(read_key(context, args[1]));
  store_key(context, args[1], {.value = args[2]});
  return old;
}

Reply getdel(Context& context, const Args& args) {
  const Reply old = value_reply(read_key(context, args[1]));
  remove_key(context, args[1]);
  return old;
}

Reply mget(Context& context, const Args& args) {
  std::vector<Reply> values;
  for (std::size_t i = 1; i < args.size(); ++i) {
    values.push_back(value_reply(read_key(context, args[i])));
  }
  return Reply::array(std::move(values));
}

// MSET, MSETNX.
Reply mset(Context& context, const Args& args) {
  if (args.size() % 2 == 0)
    return err(format_dialect_text(context, ServerString::odd_mset, {to_lower(args[0])}));
  const bool only_new = equals_ignore_case(args[0], "MSETNX");
  for (std::size_t i = 1; i < args.size() && only_new; i += 2) {
    if (read_key(context, args[i]) != nullptr) return Reply::integer(0);
  }
  for (std::size_t i = 1; i < args.size(); i += 2) {
    store_key(context, args[i], {.value = args[i + 1]});
  }
  return only_new ? Reply::integer(1) : Reply::ok();
}

Reply append(Context& context, const Args& args) {
  const std::string* before = read_key(context, args[1]);
  std::string value = (before == nullptr ? std::string() : *before) + args[2];
  const auto size = static_cast<std::int64_t>(value.size());
  store_key(context, args[1], {.value = std::move(value), .ttl_ms = get_ttl(context, args[1])});
  return Reply::integer(size);
}

Reply strlen_command(Context& context, const Args& args) {
  const std::string* value = read_key(context, args[1]);
  return Reply::integer(value == nullptr ? 0 : static_cast<std::int64_t>(value->size()));
}

Reply incr(Context& context, const Args& args) {
  std::int64_t increment = 0;
  if (auto rejection = parse_increment(args, increment)) return *std::move(rejection);
  const std::string* before = read_key(context, args[1]);
  const auto number =
      before == nullptr ? std::optional<std::int64_t>(0) : read_number<std::int64_t>(*before);
  if (!number) return not_an_integer();
  const bool overflows = (increment > 0 && *number > kMax - increment) ||
                         (increment < 0 && *number < kMin - increment);
  if (overflows) return err("increment or decrement would overflow");
  const std::int64_t sum = *number + increment;
  store_key(context, args[1], {.value = std::to_string(sum), .ttl_ms = get_ttl(context, args[1])});
  return Reply::integer(sum);
}

}  // namespace

std::vector<CommandSpec> string_commands() {
  return {one_key({"get", 2, "r", get}),
          one_key({"set", -3, "wd", set}),
          one_key({"setnx", 3, "wd", setnx}),
          one_key({"getset", 3, "wd", getset}),
          since(protocol::Release::redis_7_0, one_key({"getdel", 2, "w", getdel})),
          many_keys({"mget", -2, "r", mget}),
          many_keys({"mset", -3, "wd", mset}, -1, 2),
          many_keys({"msetnx", -3, "wd", mset}, -1, 2),
          one_key({"append", 3, "wd", append}),
          one_key({"strlen", 2, "r", strlen_command}),
          one_key({"incr", 2, "wd", incr}),
          one_key({"decr", 2, "wd", incr}),
          one_key({"incrby", 3, "wd", incr}),
          one_key({"decrby", 3, "wd", incr})};
}

}  // namespace slotlab::node
