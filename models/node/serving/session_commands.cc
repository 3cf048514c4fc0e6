// Connection setup: authentication, protocol version and client identity.
// SOURCE: Redis 7.0.15, src/networking.c, src/server.c and src/acl.c.
#include <fmt/format.h>

#include <algorithm>

#include "models/node/replies.h"
#include "models/node/served_settings.h"
#include "models/node/serving/commands.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

// A RESP2 subscriber receives the reply in Pub/Sub message format.
Reply ping(Context& context, const Args& args) {
  if (args.size() > 2) return wrong_number_of_arguments(to_lower(args[0]));
  const Connection& connection = context.connection();
  if (connection.protocol == 2 && !connection.subscriptions.empty()) {
    return Reply::array({Reply::bulk("pong"), Reply::bulk(args.size() == 2 ? args[1] : "")});
  }
  return args.size() == 2 ? Reply::bulk(args[1]) : Reply::status("PONG");
}

Reply echo(Context&, const Args& args) { return Reply::bulk(args[1]); }

Reply select(Context& context, const Args& args) {
  const auto number = read_number<std::int64_t>(args[1]);
  if (!number) return err(format_dialect_text(context, protocol::ServerString::invalid_database));
  return *number == 0 ? Reply::ok()
                      : err(format_dialect_text(context, protocol::ServerString::other_database));
}

// Model nodes have only the default user.
Reply authenticate(Context& context, std::string_view user, std::string_view password) {
  const bool is_protected = requires_password(context.settings);
  if (user != "default" || (is_protected && password != context.settings.served->password)) {
    return Reply::error("WRONGPASS invalid username-password pair or user is disabled.");
  }
  if (is_protected) context.connection().auth = Connection::Auth::done;
  return Reply::ok();
}

Reply auth(Context& context, const Args& args) {
  if (args.size() == 2 && requires_password(context.settings)) {
    return authenticate(context, "default", args[1]);
  }
  if (!context.rule(protocol::Rule::extended_command_options)) {
    return args.size() == 2 ? err("Client sent AUTH, but no password is set")
                            : wrong_number_of_arguments(to_lower(args[0]));
  }
  if (args.size() > 3) return err("syntax error");
  if (args.size() == 2) {
    return err(
        "AUTH <password> called without any password configured for the default user. Are you sure "
        "your configuration is correct?");
  }
  return authenticate(context, args[1], args[2]);
}

Reply set_name(Context& context, const std::string& name) {
  const bool printable = std::ranges::all_of(name, [](char c) { return c >= '!' && c <= '~'; });
  if (!printable) {
    return err("Client names cannot contain spaces, newlines or special characters.");
  }
  context.connection().name = name;
  return Reply::ok();
}

Reply make_hello_reply(Context& context) {
  const auto text = [&](protocol::ServerString id) {
    return Reply::bulk(format_dialect_text(context, id));
  };
  return Reply::array({Reply::bulk("server"), text(protocol::ServerString::server),
                       Reply::bulk("version"), text(protocol::ServerString::server_version),
                       Reply::bulk("proto"), Reply::integer(context.connection().protocol),
                       Reply::bulk("id"), Reply::integer(context.caller.connection),
                       Reply::bulk("mode"), Reply::bulk("cluster"), Reply::bulk("role"),
                       Reply::bulk(context.my_record().replica ? "replica" : "master"),
                       Reply::bulk("modules"), Reply::array({})})
      .as(Reply::WireType::map);
}

Reply hello(Context& context, const Args& args) {
  std::optional<std::int64_t> version = context.connection().protocol;
  if (args.size() > 1) version = read_number<std::int64_t>(args[1]);
  if (!version) return err("Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) {
    return Reply::error("NOPROTO unsupported protocol version");
  }
  for (std::size_t i = 2; i < args.size(); ++i) {
    const std::size_t remaining = args.size() - i - 1;
    if (equals_ignore_case(args[i], "AUTH") && remaining >= 2) {
      const Reply reply = authenticate(context, args[i + 1], args[i + 2]);
      if (reply.is_error()) return reply;
      i += 2;
    } else if (equals_ignore_case(args[i], "SETNAME") && remaining >= 1) {
      if (Reply rejection = set_name(context, args[++i]); rejection.is_error()) return rejection;
    } else {
      return err(fmt::format("Syntax error in HELLO option '{}'", args[i]));
    }
  }
  if (context.connection().auth == Connection::Auth::pending) {
    return Reply::error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
        "protocol version at the same time");
  }
  context.connection().protocol = static_cast<std::uint8_t>(*version);
  return make_hello_reply(context);
}

Reply client_set_name(Context& context, const Args& args) { return set_name(context, args[2]); }

Reply client_get_name(Context& context, const Args&) {
  const std::string& name = context.connection().name;
  return name.empty() ? Reply::nil() : Reply::bulk(name);
}

Reply client_id(Context& context, const Args&) { return Reply::integer(context.caller.connection); }

// Accepts and discards the library name and version.
Reply client_set_info(Context&, const Args& args) {
  if (equals_ignore_case(args[2], "LIB-NAME") || equals_ignore_case(args[2], "LIB-VER"))
    return Reply::ok();
  return err(fmt::format("Unrecognized option '{}'", args[2]));
}

}  // namespace

std::vector<CommandSpec> session_commands() {
  constexpr auto k70 = protocol::Release::redis_7_0;
  return {{"ping", -1, "s", ping},
          {"echo", 2, "", echo},
          {"select", 2, "", select},
          {"auth", -2, "n", auth},
          since(k70, {"hello", -1, "n", hello}),
          {"client|getname", 2, "", client_get_name},
          since(k70, {"client|id", 2, "", client_id}),
          since(protocol::Release::redis_7_2, {"client|setinfo", 4, "", client_set_info}),
          {"client|setname", 3, "", client_set_name}};
}

}  // namespace slotlab::node
