// DUMP and RESTORE with the checks in the servers' order.
#include "models/node/serving/dump.h"

#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

constexpr std::string_view kPayloadPrefix = "dump:";

struct RestoreOptions {
  bool replace = false;
};

// Validates an IDLETIME or FREQ value. It is otherwise unused, because eviction is not modelled.
std::optional<Reply> check_number(const Args& args, std::size_t at, bool idle) {
  const auto number = read_number<std::int64_t>(args[at]);
  if (!number) return not_an_integer();
  if (idle && *number < 0) return err("Invalid IDLETIME value, must be >= 0");
  if (!idle && (*number < 0 || *number > 255)) {
    return err("Invalid FREQ value, must be >= 0 and <= 255");
  }
  return std::nullopt;
}

std::optional<Reply> read_options(const Context& context, const Args& args,
                                  RestoreOptions& options) {
  const bool only_replace = !context.rule(protocol::Rule::extended_command_options);
  bool idle = false, frequency = false;
  for (std::size_t i = 4; i < args.size(); ++i) {
    const std::string arg = to_lower(args[i]);
    const bool has_next = i + 1 < args.size();
    if (arg == "replace") {
      options.replace = true;
    } else if (only_replace) {
      return err("syntax error");
    } else if (arg == "absttl") {
      return not_modelled("ABSTTL");
    } else if (arg == "idletime" && has_next && !frequency) {
      idle = true;
      if (auto rejection = check_number(args, ++i, true)) return rejection;
    } else if (arg == "freq" && has_next && !idle) {
      frequency = true;
      if (auto rejection = check_number(args, ++i, false)) return rejection;
    } else {
      return err("syntax error");
    }
  }
  return std::nullopt;
}

Reply dump(Context& context, const Args& args) {
  const std::string* value = read_key(context, args[1]);
  return value == nullptr ? Reply::nil() : Reply::bulk(make_dump_payload(*value));
}

Reply restore(Context& context, const Args& args) {
  RestoreOptions options;
  if (auto rejection = read_options(context, args, options)) return *std::move(rejection);
  if (!options.replace && read_key(context, args[1]) != nullptr) {
    return Reply::error("BUSYKEY Target key name already exists.");
  }
  const auto ttl = read_number<std::int64_t>(args[2]);
  if (!ttl) return not_an_integer();
  if (*ttl < 0) return err("Invalid TTL value, must be >= 0");
  if (!args[3].starts_with(kPayloadPrefix))
    return err("DUMP payload version or checksum are wrong");
  store_key(
      context, args[1],
      {.value = args[3].substr(kPayloadPrefix.size()), .ttl_ms = static_cast<std::uint64_t>(*ttl)});
  return Reply::ok();
}

}  // namespace

std::string make_dump_payload(std::string_view value) {
  return std::string(kPayloadPrefix) + std::string(value);
}

std::vector<CommandSpec> dump_commands() {
  return {one_key({"dump", 2, "r", dump}), one_key({"restore", -4, "w", restore}),
          one_key({"restore-asking", -4, "wa", restore})};
}

}  // namespace slotlab::node
