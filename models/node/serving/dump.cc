// DUMP and RESTORE with the checks in the servers' order.
#include "models/node/serving/dump.h"

#include <fmt/format.h>

#include "models/node/handover_hooks.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"

namespace slotlab::node {
namespace {

constexpr std::string_view kPayloadPrefix = "dump";

struct Payload {
  std::uint8_t rdb_version = 0;  // 0: every version accepts it
  std::string value;
};

std::optional<Payload> parse_payload(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (!text.starts_with(kPayloadPrefix) || colon == std::string_view::npos) return std::nullopt;
  const std::string_view digits = text.substr(0, colon).substr(kPayloadPrefix.size());
  const auto version = read_digits<std::uint8_t>(digits.empty() ? "0" : digits);
  if (!version) return std::nullopt;
  return Payload{*version, std::string(text.substr(colon + 1))};
}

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

std::optional<Reply> read_options(const Context& context, const Args& args, bool& replace) {
  const bool only_replace = !context.rule(Rule::extended_command_options);
  bool idle = false, frequency = false;
  for (std::size_t i = 4; i < args.size(); ++i) {
    const std::string arg = to_lower(args[i]);
    const bool has_next = i + 1 < args.size();
    if (arg == "replace") {
      replace = true;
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
  return value == nullptr ? Reply::nil() : Reply::bulk(make_dump_payload(context.settings, *value));
}

Reply restore(Context& context, const Args& args) {
  bool replace = false;
  if (auto rejection = read_options(context, args, replace)) return *std::move(rejection);
  if (!replace && read_key(context, args[1]) != nullptr) {
    return Reply::error("BUSYKEY Target key name already exists.");
  }
  const auto ttl = read_number<std::int64_t>(args[2]);
  if (!ttl) return not_an_integer();
  if (*ttl < 0) return err("Invalid TTL value, must be >= 0");
  const std::optional<Payload> payload = parse_payload(args[3]);
  if (!payload ||
      !protocol::can_load_rdb(context.settings.dialect.rdb_version, payload->rdb_version)) {
    return err("DUMP payload version or checksum are wrong");
  }
  store_key(context, args[1], {.value = payload->value, .ttl_ms = static_cast<std::uint64_t>(*ttl)},
            payload->rdb_version);
  return Reply::ok();
}

Reply restore_asking(Context& context, const Args& args) {
  if (context.uses_handover() && context.caller.is_node)
    return handover::import_key(context, args, restore);
  return restore(context, args);
}

}  // namespace

std::string make_dump_payload(const NodeSettings& settings, std::string_view value) {
  const std::string version =
      settings.mixed_versions ? std::to_string(settings.dialect.rdb_version) : "";
  return std::string(kPayloadPrefix).append(version).append(1, ':').append(value);
}

std::vector<CommandSpec> dump_commands() {
  return {one_key({"dump", 2, "r", dump}), one_key({"restore", -4, "wd", restore}),
          one_key({"restore-asking", -4, "wad", restore_asking})};
}

}  // namespace slotlab::node
