// Connection setup: authentication, protocol version and client identity.
// SOURCE: Redis 7.0.15, src/networking.c, src/server.c and src/acl.c.
#include <fmt/format.h>

#include <algorithm>

#include "models/node/replies.h"
#include "models/node/serving/commands.h"

namespace slotlab::node {
namespace {

Connection& session_of(Context& context) { return context.memory().connections[context.caller]; }

// A RESP2 subscriber receives the reply in Pub/Sub message format.
Reply ping(Context& context, const Words& words) {
  if (words.size() > 2) return wrong_number_of_arguments(lower(words[0]));
  const Connection& connection = session_of(context);
  if (connection.protocol == 2 && !connection.subscriptions.empty()) {
    return Reply::array({Reply::bulk("pong"), Reply::bulk(words.size() == 2 ? words[1] : "")});
  }
  return words.size() == 2 ? Reply::bulk(words[1]) : Reply::status("PONG");
}

Reply echo(Context&, const Words& words) { return Reply::bulk(words[1]); }

Reply select(Context& context, const Words& words) {
  const auto number = read_number<std::int64_t>(words[1]);
  if (!number) return err(say(context, protocol::Text::invalid_database));
  return *number == 0 ? Reply::ok() : err(say(context, protocol::Text::other_database));
}

// Model nodes have only the default user, with no password.
Reply log_in(std::string_view user) {
  if (user == "default") return Reply::ok();
  return Reply::error("WRONGPASS invalid username-password pair or user is disabled.");
}

Reply auth(Context& context, const Words& words) {
  if (!context.rule(protocol::Rule::later_options)) {
    return words.size() == 2 ? err("Client sent AUTH, but no password is set")
                             : wrong_number_of_arguments(lower(words[0]));
  }
  if (words.size() > 3) return err("syntax error");
  if (words.size() == 2) {
    return err(
        "AUTH <password> called without any password configured for the default user. Are you sure "
        "your configuration is correct?");
  }
  return log_in(words[1]);
}

Reply set_name(Context& context, const std::string& name) {
  const bool plain =
      std::ranges::all_of(name, [](char letter) { return letter >= '!' && letter <= '~'; });
  if (!plain) {
    return err("Client names cannot contain spaces, newlines or special characters.");
  }
  session_of(context).name = name;
  return Reply::ok();
}

Reply greeting(Context& context) {
  const auto text = [&](protocol::Text what) { return Reply::bulk(say(context, what)); };
  return Reply::array({Reply::bulk("server"), text(protocol::Text::server), Reply::bulk("version"),
                       text(protocol::Text::server_version), Reply::bulk("proto"),
                       Reply::integer(session_of(context).protocol), Reply::bulk("id"),
                       Reply::integer(context.caller.connection), Reply::bulk("mode"),
                       Reply::bulk("cluster"), Reply::bulk("role"),
                       Reply::bulk(context.my_record().replica ? "replica" : "master"),
                       Reply::bulk("modules"), Reply::array({})})
      .as(Reply::Shape::map);
}

Reply hello(Context& context, const Words& words) {
  if (words.size() == 1) return greeting(context);
  const auto version = read_number<std::int64_t>(words[1]);
  if (!version) return err("Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) {
    return Reply::error("NOPROTO unsupported protocol version");
  }
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::size_t left = words.size() - i - 1;
    if (same_word(words[i], "AUTH") && left >= 2) {
      if (Reply refused = log_in(words[i + 1]); refused.is_error()) return refused;
      i += 2;
    } else if (same_word(words[i], "SETNAME") && left >= 1) {
      if (Reply refused = set_name(context, words[++i]); refused.is_error()) return refused;
    } else {
      return err(fmt::format("Syntax error in HELLO option '{}'", words[i]));
    }
  }
  session_of(context).protocol = static_cast<std::uint8_t>(*version);
  return greeting(context);
}

Reply client_set_name(Context& context, const Words& words) { return set_name(context, words[2]); }

Reply client_get_name(Context& context, const Words&) {
  const std::string& name = session_of(context).name;
  return name.empty() ? Reply::nil() : Reply::bulk(name);
}

Reply client_id(Context& context, const Words&) {
  return Reply::integer(context.caller.connection);
}

// Accepts and discards the library name and version.
Reply client_set_info(Context&, const Words& words) {
  if (same_word(words[2], "LIB-NAME") || same_word(words[2], "LIB-VER")) return Reply::ok();
  return err(fmt::format("Unrecognized option '{}'", words[2]));
}

}  // namespace

std::vector<CommandRow> session_commands() {
  constexpr auto k70 = protocol::Release::redis_7_0;
  return {{"ping", -1, "s", ping},
          {"echo", 2, "", echo},
          {"select", 2, "", select},
          {"auth", -2, "", auth},
          since(k70, {"hello", -1, "", hello}),
          {"client|getname", 2, "", client_get_name},
          since(k70, {"client|id", 2, "", client_id}),
          since(protocol::Release::redis_7_2, {"client|setinfo", 4, "", client_set_info}),
          {"client|setname", 3, "", client_set_name}};
}

}  // namespace slotlab::node
