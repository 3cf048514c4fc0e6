// Helpers for command handlers: common error replies, release-specific texts and reply delivery.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "models/node/context.h"
#include "models/protocol/command.h"
#include "sim/base/text.h"

namespace slotlab::node {

// The maximum duration argument. The server adds the current time, which cannot overflow with this
// limit before the year 2100.
inline constexpr std::int64_t kMaxMilliseconds = INT64_MAX - 4'102'444'800'000;

// Sends the reply within the event to a client, or over the data link to a MIGRATE source.
void send_reply(Context& context, const Caller& caller, Reply reply);

// Appends an entry to the items of a reply that alternates names and values.
void add_field(std::vector<Reply>& fields, std::string_view name, Reply value);

// Returns an error reply with the prefix ERR.
Reply err(std::string_view text);
// Returns the server's arity error. `command` is the name in the command table.
Reply wrong_number_of_arguments(std::string_view command);
Reply not_an_integer();
// Returns err(text), marked as a limit of the model.
Reply unmodelled_err(std::string_view text);
// Returns that error for a feature that only a real server has. It suggests --server.
Reply not_modelled(std::string_view feature);
Reply invalid_slot();
Reply unknown_node(std::string_view id);

// Returns the node with this ID in the local view, or kNoNode. A node in a handshake is not found,
// because a server stores it under a random ID.
NodeId find_known_node(const NodeState& state, const NodeSettings& settings, std::string_view id);

// Compares an argument with a keyword as strcasecmp() does: up to the first NUL byte. valkey-cli
// 9.1.0 depends on that.
bool is_keyword(std::string_view arg, std::string_view keyword);

bool has_any_keys(const NodeState& state);

// Formats the modelled release's version of `text` with `arguments`.
std::string format_dialect_text(const Context& context, protocol::ServerString text,
                                std::initializer_list<std::string_view> arguments = {});

}  // namespace slotlab::node
