// The command language of a session: Redis commands, the control commands of `slotlab serve`, and
// commands for single messages and events. See docs/reference/cli.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "models/operator/plan.h"
#include "tools/cluster/serve/actions.h"

namespace slotlab::learn {

inline constexpr std::size_t kMaxLineBytes = 4096;

struct RedisCommand {
  std::string node;
  oper::Command command;
  bool is_write = false;
};

// Acts on the messages from one node to another.
struct LinkCommand {
  enum class Kind : std::uint8_t { deliver, hold, release };
  Kind kind = Kind::deliver;
  std::string from = {}, to = {};
  std::string connection = {};  // `deliver` only: a result of connection_name(), or empty for any
};

// Advances time until a node changes visibly.
struct NextChange {};

// Executes one enabled event. `query` is a formatted sim::EventId, or keywords of its label.
struct TakeEvent {
  std::string query;
};

using Request = std::variant<RedisCommand, LinkCommand, NextChange, TakeEvent, sim::Fault,
                             serve::StepOperator, serve::Advance, serve::Settle>;

struct Line {
  std::string text;  // the canonical form, which always names the node: "A> GET k", "crash B"
  Request request;
};

// A Redis command goes to the node that precedes it, as in "A> GET k" or "A GET k", or else to
// `default_node`.
// ERRORS: throws InputError for any other syntax, command or node.
Line parse_line(std::string_view text, const std::vector<std::string>& nodes,
                const std::string& default_node = {});

// Returns "bus", "replication" or "migration" for a stream number of models/protocol/packet.h.
std::string_view connection_name(std::uint8_t stream);

struct ControlHelp {
  std::string_view name, arguments, description;
};
const std::vector<ControlHelp>& list_controls();
// Returns the modelled Redis commands in upper case, such as "GET" and "CLUSTER NODES".
std::vector<std::string> list_redis_commands();

}  // namespace slotlab::learn
